//! Backoff between the attempts of a call, and its overall deadline.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::{ErrorCode, Instant};
use parking_lot::Mutex;

use crate::client::Route;
use crate::{ClientConfig, ClientError, RetryClass};

/// The most recent error that any call of a client retried.
pub(crate) type LastRetried = Arc<Mutex<Option<ClientError>>>;

/// A response is arriving if it has grown within this time.
pub(crate) const RECEIVING_PAUSE_MAX: Duration = Duration::from_secs(2);

/// The attempts of one call: counts them, backs off between them, and stops at the deadline.
pub(crate) struct Attempts {
    what: &'static str,
    limit: Duration,
    deadline: Instant,
    unknown_topics_until: Instant,
    backoff_min: Duration,
    backoff_max: Duration,
    count: u32,
    grace: Option<Duration>,
    /// The error of the previous attempt.
    previous: Option<ClientError>,
    last_retried: LastRetried,
    /// Whether a response is arriving on one of the client's connections.
    is_receiving: Box<dyn Fn() -> bool + Send + Sync>,
}

impl Attempts {
    /// The attempts of a call that may take `limit` in all.
    pub(crate) fn new<E: Env>(
        env: &E,
        config: &ClientConfig,
        what: &'static str,
        limit: Duration,
        last_retried: LastRetried,
        is_receiving: Box<dyn Fn() -> bool + Send + Sync>,
    ) -> Self {
        Self {
            what,
            limit,
            deadline: env.now() + limit,
            unknown_topics_until: env.now() + config.unknown_topic_patience,
            backoff_min: config.retry_backoff_min,
            backoff_max: config.retry_backoff_max,
            count: 0,
            grace: config.deadline_grace,
            previous: None,
            last_retried,
            is_receiving,
        }
    }

    /// Runs one attempt on `route`. An attempt that outlasts [`ClientConfig::deadline_grace`] fails with the previous
    /// attempt's error. It is passed pinned because it is large: each function that owned it would hold a copy.
    pub(crate) async fn run<E: Env, T>(
        &self,
        env: &E,
        route: Route<'_>,
        attempt: Pin<&mut impl Future<Output = Result<T, ClientError>>>,
    ) -> Result<T, ClientError> {
        let outcome = self.bounded(env, attempt).await;
        outcome.unwrap_or_else(|| Err(self.previous.clone().unwrap_or_else(|| route.no_response())))
    }

    /// The output of `step`; `None` when [`ClientConfig::deadline_grace`] ends it, or no time is left for a retry.
    pub(crate) async fn bounded<E: Env, T>(
        &self,
        env: &E,
        mut step: Pin<&mut impl Future<Output = T>>,
    ) -> Option<T> {
        let Some(grace) = self.grace else { return Some(step.await) };
        if self.previous.is_some() && env.now() >= self.deadline {
            return None;
        }

        let mut limit = (self.deadline + grace).saturating_since(env.now());
        loop {
            let output = env::timeout(env, limit, step.as_mut()).await;
            if output.is_some() || !(self.is_receiving)() {
                return output;
            }
            limit = RECEIVING_PAUSE_MAX;
        }
    }

    /// The time until the deadline, at most `limit`.
    pub(crate) fn remaining<E: Env>(&self, env: &E, limit: Duration) -> Duration {
        self.deadline.saturating_since(env.now()).min(limit)
    }

    /// Whether `error` must not be retried: because of its class, or because a topic has been unknown for longer than
    /// metadata takes to propagate.
    pub(crate) fn is_final<E: Env>(&self, env: &E, error: &ClientError) -> bool {
        let unknown_topic =
            matches!(error.code(), Some(ErrorCode::UnknownTopicOrPartition | ErrorCode::UnknownTopicId));
        error.retry_class() == RetryClass::Never || (unknown_topic && env.now() >= self.unknown_topics_until)
    }

    /// Backs off before the next attempt. Returns the error instead if it is not retriable or the deadline is too close.
    pub(crate) async fn back_off<E: Env>(&mut self, env: &E, error: ClientError) -> Result<(), ClientError> {
        if self.is_final(env, &error) {
            return Err(error);
        }

        let wait = backoff(self.backoff_min, self.backoff_max, self.count, env.random_u64());
        self.count += 1;
        if env.now() + wait >= self.deadline {
            return Err(ClientError::Deadline {
                what: self.what.to_owned(),
                limit: self.limit,
                last: Box::new(error),
            });
        }

        tracing::debug!(call = self.what, attempt = self.count, %error, ?wait, "call failed; retrying");
        *self.last_retried.lock() = Some(error.clone());
        self.previous = Some(error);
        env.sleep(wait).await;
        Ok(())
    }
}

/// The backoff before retry number `count` (from 0): doubled each time up to `max`, with ±20 % of jitter.
pub(crate) fn backoff(min: Duration, max: Duration, count: u32, random: u64) -> Duration {
    let wait = min.saturating_mul(1u32 << count.min(20)).min(max);
    let per_mille = 800 + (random % 401) as u32;
    wait * per_mille / 1000
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_attempt_that_hangs_is_abandoned_and_names_what_it_waited_for() {
        let run = |env| async move {
            let config = ClientConfig { deadline_grace: Some(Duration::ZERO), ..Default::default() };
            let limit = Duration::from_millis(1);
            let mut attempts = Attempts::new(
                &env,
                &config,
                "OffsetFetch",
                limit,
                LastRetried::default(),
                Box::new(|| false),
            );

            let route = Route::Coordinator("g", crate::Lane::Shared);
            let error =
                attempts.run::<_, ()>(&env, route, std::pin::pin!(std::future::pending())).await.unwrap_err();
            assert_eq!(
                attempts.back_off(&env, error).await.unwrap_err().to_string(),
                "OffsetFetch did not succeed within 1ms; last error: no response from the coordinator of group g"
            );
        };
        env::machine::run(1, run).unwrap();
    }

    #[test]
    fn backoff_doubles_is_capped_and_jitters_by_a_fifth() {
        let min = Duration::from_millis(100);
        let max = Duration::from_secs(1);
        assert_eq!(backoff(min, max, 0, 200), Duration::from_millis(100));
        assert_eq!(backoff(min, max, 2, 200), Duration::from_millis(400));
        assert_eq!(backoff(min, max, 30, 200), Duration::from_secs(1));
        for random in 0..1000 {
            let wait = backoff(min, max, 1, random);
            assert!((Duration::from_millis(160)..=Duration::from_millis(240)).contains(&wait), "{wait:?}");
        }
    }
}

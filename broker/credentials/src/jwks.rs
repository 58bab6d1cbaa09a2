//! Keeps a listener's signing keys equal to those of its JWKS endpoint. While the endpoint fails, the last keys stay.

use std::time::Duration;

use security::oauth::{KeyFetches, KeySet};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until};

use crate::{Endpoint, file};

/// The shortest time between two refreshes that tokens with unknown keys cause. Their logins wait for it.
const EARLY_REFRESH_INTERVAL: Duration = Duration::from_secs(1);
/// The shortest time between any two requests.
const REQUEST_INTERVAL_MIN: Duration = Duration::from_millis(10);

/// The keys `sasl.oauthbearer.jwks.endpoint.*`.
#[derive(Clone, Debug)]
pub struct JwksSettings {
    /// `url`.
    pub endpoint: Endpoint,
    /// `refresh.ms`.
    pub refresh_interval: Duration,
    /// `retry.backoff.ms`.
    pub backoff_min: Duration,
    /// `retry.backoff.max.ms`.
    pub backoff_max: Duration,
}

impl JwksSettings {
    /// Fetches the keys once, and returns whether that succeeded. A failure is logged.
    pub async fn load(&self, keys: &watch::Sender<KeySet>) -> bool {
        let endpoint = &self.endpoint;
        let parse =
            |document: Vec<u8>| KeySet::parse(&document).map_err(|reason| format!("{endpoint}: {reason}"));
        match endpoint.fetch(None).await.and_then(parse) {
            Ok(fetched) if *keys.borrow() == fetched => {}
            Ok(fetched) => {
                tracing::info!(%endpoint, count = fetched.key_count(), "loaded OAuth signing keys");
                keys.send_replace(fetched);
            }
            Err(error) => {
                let kept = keys.borrow().key_count();
                tracing::warn!(
                    error,
                    kept,
                    "failed to fetch OAuth signing keys; retrying, and accepting only the keys kept from before"
                );
                return false;
            }
        }
        true
    }

    /// Refreshes the keys after the first [`load`](Self::load): regularly, and early when `fetches` has a request. It never ends.
    pub async fn follow(&self, keys: &watch::Sender<KeySet>, fetches: &watch::Sender<KeyFetches>) {
        let mut requests = fetches.subscribe();
        let interval = if self.endpoint.is_file() { file::RELOAD_INTERVAL } else { self.refresh_interval };
        let mut backoff = (keys.borrow().key_count() == 0).then_some(self.backoff_min);
        let mut next_early_refresh = Instant::now();
        loop {
            let early_refresh = async {
                sleep_until(next_early_refresh).await;
                // It cannot fail while `fetches` exists.
                let _ = requests.wait_for(|fetches| fetches.requested > fetches.served).await;
            };
            tokio::select! {
                biased;
                () = sleep(backoff.unwrap_or(interval).max(REQUEST_INTERVAL_MIN)) => {}
                () = early_refresh => next_early_refresh = Instant::now() + EARLY_REFRESH_INTERVAL,
            }

            let next_backoff = backoff
                .map_or(self.backoff_min, |last| (last.max(REQUEST_INTERVAL_MIN) * 2).min(self.backoff_max));

            let requested = fetches.borrow().requested;
            backoff = (!self.load(keys).await).then_some(next_backoff);
            fetches.send_modify(|fetches| fetches.served = requested);
        }
    }
}

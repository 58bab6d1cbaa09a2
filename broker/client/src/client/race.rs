//! Staggered connection attempts, so that one unresponsive address does not use up a call's deadline.

use std::time::Duration;

use env::Env;
use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt};

use crate::ClientError;

/// The first of `candidates` to succeed, or the last error. Each starts when another fails, or `stagger` after the one
/// before it.
pub(super) async fn first_success<E: Env, T>(
    env: &E,
    stagger: Duration,
    candidates: Vec<BoxFuture<'_, Result<T, ClientError>>>,
) -> Result<T, ClientError> {
    let mut last = ClientError::NotAvailable("no broker is known".to_owned());
    let mut running = FuturesUnordered::new();
    for candidate in candidates {
        running.push(candidate);
        match env::timeout(env, stagger, running.next()).await.flatten() {
            Some(Ok(value)) => return Ok(value),
            Some(Err(error)) => last = error,
            None => {}
        }
    }
    while let Some(outcome) = running.next().await {
        match outcome {
            Ok(value) => return Ok(value),
            Err(error) => last = error,
        }
    }
    Err(last)
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use futures::FutureExt;

    use super::*;

    #[test]
    fn a_candidate_that_hangs_or_fails_does_not_hold_up_the_next() {
        let run = |env| async move {
            let failing = || ready(Err(ClientError::ShutDown)).boxed();
            let stagger = Duration::from_millis(1);
            let candidates = vec![pending().boxed(), failing(), ready(Ok(3)).boxed(), ready(Ok(4)).boxed()];
            assert_eq!(first_success(&env, stagger, candidates).await, Ok(3));
            assert_eq!(first_success(&env, stagger, vec![failing()]).await, Err(ClientError::ShutDown));
        };
        env::machine::run(1, run).unwrap();
    }
}

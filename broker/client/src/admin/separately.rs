//! Many changes that cannot share a request, because each has [its own client id](crate::Client::on_behalf_of).

use futures::future::join_all;

use crate::ClientError;

/// Half of a connection's default in-flight limit, which leaves slots for the client's other callers.
const CONCURRENCY: usize = 8;

/// Runs calls a few at a time, and returns their results in the same order. Once a call has timed out, those that have
/// not started fail with its error, so that an unavailable controller costs one deadline, as with a single request.
pub async fn call_separately<F>(calls: Vec<F>) -> Vec<Result<(), ClientError>>
where
    F: Future<Output = Result<(), ClientError>>,
{
    let count = calls.len();
    let mut calls = calls.into_iter();
    let mut results = Vec::with_capacity(count);
    while results.len() < count {
        let finished = join_all(calls.by_ref().take(CONCURRENCY)).await;
        let timeout =
            finished.iter().find(|result| result.as_ref().is_err_and(ClientError::is_timeout)).cloned();
        results.extend(finished);
        if let Some(timeout) = timeout {
            results.resize(count, timeout);
        }
    }
    results
}

/// The result of a call on several resources, for a caller that needs all to succeed.
pub fn first_error<K, V>(outcomes: Vec<(K, Result<V, ClientError>)>) -> Result<(), ClientError> {
    outcomes.into_iter().try_for_each(|(_, outcome)| outcome.map(drop))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use futures::FutureExt;

    use super::*;

    fn successes_after(error: &ClientError) -> usize {
        let call = |index| async move { if index == 0 { Err(error.clone()) } else { Ok(()) } };
        let results = call_separately((0..100).map(call).collect()).now_or_never().unwrap();
        assert_eq!(results.len(), 100);
        results.iter().flatten().count()
    }

    #[test]
    fn only_a_timeout_stops_the_later_calls() {
        assert_eq!(successes_after(&ClientError::Invalid("refused".to_owned())), 99);

        let timeout = ClientError::RequestTimeout {
            address: "a:1".to_owned(),
            api: "CreateTopics",
            limit: Duration::ZERO,
        };
        assert_eq!(successes_after(&timeout), CONCURRENCY - 1);
    }
}

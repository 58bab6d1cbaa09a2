//! The fetch state of one partition: its position, and how long it has been failing.

use std::time::Duration;

use model::{Instant, Offset};

use crate::ClientError;
use crate::admin::OffsetSpec;

/// The fetch state of one partition.
pub(super) struct FetchState {
    pub(super) position: Position,
    pub(super) is_paused: bool,
    /// The end of the backoff; the partition is not fetched before this time.
    pub(super) not_before: Instant,
    pub(super) high_watermark: Option<Offset>,
    /// Since when no fetch has succeeded, and the most recent error.
    pub(super) failing: Option<(Instant, ClientError)>,
}

impl FetchState {
    /// Records the retriable error of an attempt that started at `began`. Returns the error to report once the partition
    /// has failed for `limit`.
    pub(super) fn retry(
        &mut self,
        error: ClientError,
        (began, now): (Instant, Instant),
        limit: Option<Duration>,
    ) -> Option<ClientError> {
        let since = self.failing.as_ref().map_or(began, |(since, _)| *since);
        self.failing = Some((since, error.clone()));
        let limit = limit.filter(|limit| now.saturating_since(since) >= *limit)?;
        Some(ClientError::Deadline { what: "Fetch".to_owned(), limit, last: Box::new(error) })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Position {
    At(Offset),
    /// To be looked up.
    Unresolved(OffsetSpec),
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retriable_errors_are_reported_once_they_have_lasted_for_the_limit() {
        let at = |seconds| Instant::from_origin(Duration::from_secs(seconds));
        let error = || ClientError::NotAvailable("no leader".to_owned());
        let limit = Some(Duration::from_secs(30));
        let mut state = FetchState {
            position: Position::At(Offset(0)),
            is_paused: false,
            not_before: at(0),
            high_watermark: None,
            failing: None,
        };
        assert_eq!(state.retry(error(), (at(100), at(110)), limit), None);
        assert_eq!(state.retry(error(), (at(129), at(129)), limit), None);

        let reported = state.retry(error(), (at(130), at(130)), limit).unwrap();
        assert_eq!(reported.to_string(), "Fetch did not succeed within 30s; last error: no leader");
        assert_eq!(state.retry(error(), (at(999), at(999)), None), None);
    }
}

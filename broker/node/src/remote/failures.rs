//! Counts the failures of repeated work, so that the status shows only those that last.

use crate::remote::{RemoteError, RemoteErrorKind};

/// A former leader sees a conflict for a moment, and any store fails now and then.
const FAILURES_TOLERATED: u32 = 2;

/// The failures of some work since its last success.
#[derive(Default)]
pub(super) struct Failures {
    pub(super) count: u32,
    /// The cause that the status shows.
    pub(super) problem: Option<RemoteError>,
    /// The last cause, even if it usually passes by itself.
    pub(super) last: Option<Box<RemoteError>>,
}

impl Failures {
    /// Records a failure, and returns whether the status shows a new kind of problem now.
    pub(super) fn add(&mut self, error: &RemoteError) -> bool {
        self.count = self.count.saturating_add(1);
        if self.count <= FAILURES_TOLERATED {
            return false;
        }

        self.last = Some(Box::new(error.clone()));
        if error.kind == RemoteErrorKind::Retry {
            return false;
        }
        let before = self.problem.replace(error.clone());
        before.is_none_or(|before| before.kind != error.kind)
    }
}

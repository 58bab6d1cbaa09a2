//! The clocks that a decision is made by.

use std::time::Duration;

use model::{Instant, TimestampMs};

/// The two clocks at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Now {
    /// For timers.
    pub instant: Instant,
    /// For timestamps in records.
    pub wall: TimestampMs,
}

/// A timeout from a request or a record; a negative one is zero.
pub(crate) fn millis(milliseconds: i32) -> Duration {
    Duration::from_millis(u64::try_from(milliseconds).unwrap_or(0))
}

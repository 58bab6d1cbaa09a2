//! Decides which fetches are verified although the log trusts their batches.
//!
//! Fetches are zero-copy, so the broker does not see a byte that changed after it wrote or verified it, and a read error only
//! closes the connection. The client does see it, and fetches the same offset again. So a fetch is verified unless it continues
//! where an earlier one ended. Sequential readers pay for their first fetch only.

use std::collections::VecDeque;
use std::time::Duration;

use model::{Instant, Offset};

/// How many readers of one partition are remembered.
const READER_COUNT_MAX: usize = 32;
/// Bounds the cost for a partition whose clients seek often, or outnumber [`READER_COUNT_MAX`].
const VERIFIED_BYTES_PER_SECOND_MAX: f64 = (32 << 20) as f64;
/// The minimum cost of one verification.
const VERIFIED_BYTES_MIN: u64 = 64 << 10;

/// The offsets at which the sequential readers of a partition will continue.
#[derive(Debug, Default)]
pub(crate) struct ReadPositions {
    /// The next offset of each reader, the least recent reader first.
    next_offsets: VecDeque<Offset>,
    /// The end of the pause that limits the rate of verifications.
    no_verification_before: Option<Instant>,
}

impl ReadPositions {
    /// Records a fetch that returns `size_bytes` from `offset` to `end`, and returns whether it must be verified.
    pub(crate) fn record(&mut self, offset: Offset, end: Offset, size_bytes: u64, now: Instant) -> bool {
        let reader = self.next_offsets.iter().position(|next| *next == offset);
        let is_sequential = reader.is_some();
        if let Some(index) = reader {
            self.next_offsets.remove(index);
        }

        if size_bytes > 0 {
            if self.next_offsets.len() == READER_COUNT_MAX {
                self.next_offsets.pop_front();
            }
            self.next_offsets.push_back(end);
        }

        if is_sequential || self.no_verification_before.is_some_and(|until| now < until) {
            return false;
        }

        let seconds = size_bytes.max(VERIFIED_BYTES_MIN) as f64 / VERIFIED_BYTES_PER_SECOND_MAX;
        self.no_verification_before = Some(now + Duration::from_secs_f64(seconds));
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LONG_PAUSE: Duration = Duration::from_millis(100);
    const SHORT_PAUSE: Duration = Duration::from_millis(1);

    #[test]
    fn only_fetches_that_seek_or_retry_are_verified() {
        let mut positions = ReadPositions::default();
        let mut now = sim::World::new(1).now();
        let mut is_verified = |offset: i64, pause: Duration| {
            now = now + pause;
            positions.record(Offset(offset), Offset(offset + 10), 1 << 20, now)
        };
        assert!(
            is_verified(0, LONG_PAUSE) && is_verified(0, LONG_PAUSE),
            "the first fetch of each of two readers"
        );

        for offset in (10..1000).step_by(10) {
            assert!(
                !is_verified(offset, LONG_PAUSE) && !is_verified(offset, LONG_PAUSE),
                "both continue at {offset}"
            );
        }

        assert!(is_verified(990, LONG_PAUSE), "a retry");
        assert!(!is_verified(990, SHORT_PAUSE), "the rate is limited");
        assert!(is_verified(990, LONG_PAUSE));
    }
}

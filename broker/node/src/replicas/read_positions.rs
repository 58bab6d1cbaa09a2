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
    /// One for each reader, oldest first.
    next_offsets: VecDeque<Offset>,
    verified_until: Option<Instant>,
}

impl ReadPositions {
    /// Records a fetch that returns `size_bytes` from `offset` to `end`, and returns whether it must be verified.
    pub(crate) fn record(&mut self, offset: Offset, end: Offset, size_bytes: u64, now: Instant) -> bool {
        let reader = self.next_offsets.iter().position(|next| *next == offset);
        let is_sequential = reader.and_then(|index| self.next_offsets.remove(index)).is_some();
        if size_bytes > 0 {
            if self.next_offsets.len() == READER_COUNT_MAX {
                self.next_offsets.pop_front();
            }
            self.next_offsets.push_back(end);
        }

        if is_sequential || self.verified_until.is_some_and(|until| now < until) {
            return false;
        }

        let seconds = size_bytes.max(VERIFIED_BYTES_MIN) as f64 / VERIFIED_BYTES_PER_SECOND_MAX;
        self.verified_until = Some(now + Duration::from_secs_f64(seconds));
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_fetches_that_seek_or_retry_are_verified() {
        let mut positions = ReadPositions::default();
        let mut now = sim::World::new(1).now();
        let mut fetch = |offset: i64, pause_ms| {
            now = now + Duration::from_millis(pause_ms);
            positions.record(Offset(offset), Offset(offset + 10), 1 << 20, now)
        };
        assert!(fetch(0, 100) && fetch(0, 100), "the first fetch of each of two readers");

        for offset in (10..1000).step_by(10) {
            assert!(!fetch(offset, 100) && !fetch(offset, 100), "both continue at {offset}");
        }

        assert!(fetch(990, 100), "a retry");
        assert!(!fetch(990, 1), "the rate is limited");
        assert!(fetch(990, 100));
    }
}

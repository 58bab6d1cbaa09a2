//! How much of the records a worker holds in memory.

use std::time::Duration;

/// From this round trip on, a cluster counts as distant.
pub(crate) const DISTANT: Duration = Duration::from_millis(4);
/// Responses of this size for each millisecond of the round trip keep a network of 1 Gbit/s busy for 90% of the time.
const BACKLOG_BYTES_PER_MS: usize = 1 << 20;
/// The memory limit that each converting thread needs, for its codecs and the records that it has decompressed.
const LIMIT_BYTES_PER_THREAD: u64 = 64 << 20;
/// A response seldom has work for more threads.
const THREAD_COUNT_MAX: u64 = 16;

/// The sizes of a worker's buffers. The default is that of a worker without a memory limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Buffers {
    /// The bytes that are buffered while both clusters are near.
    near_bytes: usize,
    /// The size of the responses from all brokers with a backlog; 0 while both clusters are near.
    pub(crate) backlog_bytes: usize,
    backlog_bytes_max: usize,
    /// The most threads that convert batches at once.
    pub(crate) thread_count_max: usize,
}

impl Buffers {
    /// The buffers for a process with this memory limit: an eighth of it, but at least 3 MiB. They take at most 12 MiB
    /// between near clusters, and 64 MiB between distant ones.
    pub fn within(limit_bytes: Option<u64>) -> Self {
        let share_bytes = (limit_bytes.unwrap_or(u64::MAX) / 8).clamp(3 << 20, 64 << 20) as usize;
        let thread_count_max =
            (limit_bytes.unwrap_or(u64::MAX) / LIMIT_BYTES_PER_THREAD).clamp(1, THREAD_COUNT_MAX) as usize;
        Self {
            near_bytes: share_bytes.min(12 << 20),
            backlog_bytes: 0,
            backlog_bytes_max: share_bytes / 2,
            thread_count_max,
        }
    }

    /// The sizes for this round trip to the more distant cluster.
    pub(crate) fn for_round_trip(self, round_trip: Duration) -> Self {
        if round_trip < DISTANT {
            return Self { backlog_bytes: 0, ..self };
        }
        let needed_bytes = BACKLOG_BYTES_PER_MS.saturating_mul(round_trip.as_millis() as usize);
        Self { backlog_bytes: needed_bytes.min(self.backlog_bytes_max), ..self }
    }

    /// The limit for all partitions together. No fetch is sent while this much is buffered.
    pub(crate) fn total_bytes(self) -> usize {
        self.near_bytes.max(2 * self.backlog_bytes)
    }

    /// The limit for one partition, which is not fetched while this much of it is buffered. The
    /// limit exceeds one response, so that the next response arrives while the previous one is
    /// written.
    pub(crate) fn partition_bytes(self) -> usize {
        (self.near_bytes / 4).max(self.backlog_bytes + self.backlog_bytes / 4)
    }

    /// The size of a fetch from a broker that is near, or has no backlog.
    pub(crate) fn fetch_bytes(self) -> usize {
        self.near_bytes / 3
    }
}

impl Default for Buffers {
    fn default() -> Self {
        Self::within(None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buffers_grow_with_the_round_trip_within_the_limit() {
        let mib = |limit_mib: Option<u64>, round_trip_ms| {
            let buffers = Buffers::within(limit_mib.map(|mib| mib << 20));
            buffers.for_round_trip(Duration::from_millis(round_trip_ms)).total_bytes() >> 20
        };
        assert_eq!([1, 10, 100, 500].map(|ms| mib(None, ms)), [12, 20, 64, 64]);
        assert_eq!([32, 128, 4096].map(|limit| mib(Some(limit), 100)), [4, 16, 64]);
    }

    #[test]
    fn buffers_shrink_only_under_a_low_limit() {
        let kib = |limit_mib: Option<u64>| {
            let buffers = Buffers::within(limit_mib.map(|mib| mib << 20));
            [buffers.total_bytes(), buffers.partition_bytes(), buffers.fetch_bytes()].map(|bytes| bytes >> 10)
        };
        assert_eq!(kib(None), [12 << 10, 3 << 10, 4 << 10]);
        assert_eq!(kib(Some(96)), kib(None));
        assert_eq!(kib(Some(48)), [6 << 10, 1536, 2 << 10]);
        assert_eq!(kib(Some(1)), [3 << 10, 768, 1 << 10]);
    }
}

//! The memory for the producer state of all logs of a broker. An entry is one producer id in one log.
//!
//! | Use of the pool | What happens |
//! |---|---|
//! | Above a half | Producers are evicted that have been idle for [`PRODUCER_IDLE_MIN`] and have no open transaction. |
//! | Full | Leaders refuse new producers, except in logs that have few. So one topic cannot block all others. |
//! | Beyond that by an eighth, the *reserve* | Leaders refuse all new producers. |
//! | Twice its size | Logs with more than their share drop their oldest producers, idle or not. |
//!
//! A rolling deployment replaces every producer, and the old ones may still retry, so it needs their entries twice. A pool
//! that is at most half full therefore has room for one. The last step exists because a follower, and a log that is being opened, cannot refuse a batch.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use crate::producer_state::PRODUCER_COUNT_MAX;

/// After this long, a producer retries no batch. `delivery.timeout.ms` is two minutes by default, and five in librdkafka.
pub const PRODUCER_IDLE_MIN: Duration = Duration::from_mins(15);

/// Counts the entries of all logs.
#[derive(Debug, Default)]
pub struct ProducerPool {
    entry_count_max: usize,
    entry_count: AtomicUsize,
    log_count: AtomicUsize,
    pub(crate) throttled_count: AtomicU64,
    pub(crate) evicted_count: AtomicU64,
    pub(crate) dropped_count: AtomicU64,
}

/// What a pool holds, and what it has done since the start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ProducerCounts {
    /// The entries now.
    pub entries: usize,
    /// Batches of new producers that were refused.
    pub throttled: u64,
    /// Entries of idle producers that were evicted.
    pub evicted: u64,
    /// Entries that were dropped although their producers might still retry.
    pub dropped: u64,
}

impl ProducerPool {
    /// The memory of an entry and its part of the reserve. One with five batches takes 250 bytes, in a tree whose nodes are
    /// half full.
    pub const ENTRY_BYTES: usize = 320;

    /// An empty pool.
    pub fn new(bytes_max: usize) -> Self {
        Self { entry_count_max: bytes_max / Self::ENTRY_BYTES, ..Self::default() }
    }

    /// Sets the number of logs that share the pool, including those that are about to be opened.
    pub fn set_log_count(&self, count: usize) {
        self.log_count.store(count, Ordering::Relaxed);
    }

    /// The counts now.
    pub fn counts(&self) -> ProducerCounts {
        ProducerCounts {
            entries: self.entry_count(),
            throttled: self.throttled_count.load(Ordering::Relaxed),
            evicted: self.evicted_count.load(Ordering::Relaxed),
            dropped: self.dropped_count.load(Ordering::Relaxed),
        }
    }

    /// Whether any log may have to evict idle producers.
    pub fn is_under_pressure(&self) -> bool {
        self.needs_evictions(self.entry_count())
    }

    /// Whether a deployment that replaces every producer would fill the pool.
    pub fn is_over_half(&self) -> bool {
        self.entry_count() > self.entry_count_max / 2
    }

    /// Whether most logs refuse new producers.
    pub fn is_full(&self) -> bool {
        self.entry_count() >= self.entry_count_max
    }

    /// Whether a log with `own_count` entries should evict its idle producers.
    pub(crate) fn needs_evictions(&self, own_count: usize) -> bool {
        self.is_over_half() || own_count > PRODUCER_COUNT_MAX / 2
    }

    /// Whether a log with `own_count` entries may accept a new producer.
    pub(crate) fn admits(&self, own_count: usize) -> bool {
        let reserve = self.reserve();
        let may_use_reserve = own_count < self.share_per_log(reserve);
        let count_max = if may_use_reserve { self.entry_count_max + reserve } else { self.entry_count_max };
        self.entry_count() < count_max && own_count < PRODUCER_COUNT_MAX
    }

    /// Whether the pool has more entries than this broker's leaders admit.
    pub(crate) fn is_exceeded(&self) -> bool {
        self.entry_count() > self.entry_count_max + self.reserve()
    }

    /// How many of its `own_count` entries a log must drop.
    pub(crate) fn excess_for(&self, own_count: usize) -> usize {
        let excess = self.entry_count().saturating_sub(self.entry_count_max.saturating_mul(2));
        if excess == 0 {
            return 0;
        }

        let beyond_share = own_count.saturating_sub(self.share_per_log(self.entry_count_max));
        if beyond_share == 0 {
            return 0;
        }
        // At least a tenth, because finding the oldest visits all.
        excess.min(beyond_share).max(own_count / 10)
    }

    /// Records that the number of a log's entries has changed.
    pub(crate) fn recount(&self, before: usize, now: usize) {
        if now >= before {
            self.entry_count.fetch_add(now - before, Ordering::Relaxed);
        } else {
            let total = self.entry_count.fetch_sub(before - now, Ordering::Relaxed);
            assert!(total >= before, "the pool counts fewer producers than one log had");
        }
    }

    fn reserve(&self) -> usize {
        self.entry_count_max / 8
    }

    fn entry_count(&self) -> usize {
        self.entry_count.load(Ordering::Relaxed)
    }

    /// One log's part of `count` entries.
    fn share_per_log(&self, count: usize) -> usize {
        count.div_ceil(self.log_count.load(Ordering::Relaxed).max(1))
    }
}

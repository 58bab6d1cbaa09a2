//! Keeps a log's producers within the broker's [pool](crate::producer_pool): admission, eviction and expiry.
//!
//! Clients choose the timestamps of their records, so idleness is measured with the monotonic clock. It counts from the first
//! check after a producer's last batch, which costs an append nothing.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use env::Env;
use model::{Instant, Offset, ProducerId, TimestampMs};
use records::BatchHeader;

use super::Log;
use crate::config::LogConfig;
use crate::error::{AppendError, StorageError};
use crate::file_ops::sync_dir;
use crate::offset_file::EVICTED_PRODUCERS;
use crate::producer_pool::{PRODUCER_IDLE_MIN, ProducerPool};

/// How long after a rejected batch its producer's later batches may still arrive.
const IN_FLIGHT_MAX: Duration = Duration::from_secs(10);

/// A log's part of the pool, which it returns when it is dropped.
pub(super) struct ProducerLimit {
    pool: Option<Arc<ProducerPool>>,
    /// How many entries the pool counts for this log.
    counted: usize,
    /// See [`EVICTED_PRODUCERS`].
    pub evicted_end: Offset,
    /// The log end offset when the log was opened.
    loaded_end: Offset,
    /// Until when a new producer must begin with sequence number 0, so that it does not overtake its own refused batch.
    ordered_until: Instant,
    /// The offset after the last marker that has left no entry.
    unrecorded_markers_end: Offset,
}

impl ProducerLimit {
    pub fn new(config: &LogConfig, evicted_end: Offset) -> Self {
        let pool = config.memory.producers.clone();
        Self {
            pool,
            counted: 0,
            evicted_end,
            loaded_end: Offset(0),
            ordered_until: Instant::default(),
            unrecorded_markers_end: Offset(0),
        }
    }

    /// Applies a new log end offset. Returns whether [`EVICTED_PRODUCERS`] must be removed.
    pub fn end_at(&mut self, end: Offset) -> bool {
        let is_outdated = self.evicted_end > end;
        self.evicted_end = self.evicted_end.min(end);
        self.loaded_end = self.loaded_end.min(end);
        self.unrecorded_markers_end = self.unrecorded_markers_end.min(end);
        is_outdated
    }
}

impl Drop for ProducerLimit {
    fn drop(&mut self) {
        if let Some(pool) = &self.pool {
            pool.recount(self.counted, 0);
        }
    }
}

impl<E: Env> Log<E> {
    /// Forgets the producers that have been idle for `producer.id.expiration.ms`, by their timestamps at `wall_clock` or by
    /// the monotonic clock.
    pub fn remove_expired_producers(&mut self, wall_clock: TimestampMs) {
        let now = self.env.now();
        let expiration_ms = self.config.producer_id_expiration_ms;
        let expiration = Duration::from_millis(expiration_ms.unsigned_abs());

        self.producers.remove_expired(wall_clock, expiration_ms);
        self.producers.evict(|entry| entry.measure_idleness(now) >= expiration);
        self.recent_markers.remove_expired(now);
        self.count_producers();
    }

    /// Evicts the producers that have been idle for `idle_min`, if the pool needs the memory.
    ///
    /// # Panics
    /// If `idle_min` is below [`PRODUCER_IDLE_MIN`].
    pub fn evict_idle_producers(&mut self, idle_min: Duration) {
        assert!(idle_min >= PRODUCER_IDLE_MIN, "a producer that may still retry must not be evicted");
        let Some(pool) = self.producer_limit.pool.clone() else { return };
        if self.check_writable().is_err() || !pool.needs_evictions(self.producers.len()) {
            return;
        }

        let mut count = self.evict_by_timestamp(&pool, idle_min);
        count += self.evict_by_clock(idle_min);
        pool.evicted_count.fetch_add(count as u64, Ordering::Relaxed);
        self.count_producers();
    }

    /// While the pool is over its limit, evicts the producers that were loaded with the log and have old timestamps.
    ///
    /// A log that was written under a higher limit would otherwise block new producers after each start. Only timestamps show
    /// how long its producers were idle before.
    fn evict_by_timestamp(&mut self, pool: &ProducerPool, idle_min: Duration) -> usize {
        let loaded_end = if pool.is_exceeded() { self.producer_limit.loaded_end } else { Offset(0) };
        let old_timestamps = 1..self.env.wall_clock().0 - idle_min.as_millis() as i64;
        self.producers
            .evict(|entry| entry.ends_by(loaded_end) && old_timestamps.contains(&entry.last_timestamp.0))
    }

    /// Evicts the producers that this process has seen idle for `idle_min`, and records that recovery need not load them.
    fn evict_by_clock(&mut self, idle_min: Duration) -> usize {
        let now = self.env.now();
        let mut evicted_end = Offset(0);
        let count = self.producers.evict(|entry| {
            let is_idle = entry.measure_idleness(now) >= idle_min;
            if is_idle {
                evicted_end = evicted_end.max(entry.end_offset().unwrap_or_default());
            }
            is_idle
        });

        if evicted_end > self.producer_limit.evicted_end {
            self.producer_limit.evicted_end = evicted_end;
            EVICTED_PRODUCERS.write(&self.env, &self.location.dir, evicted_end);
        }
        count
    }

    /// Refuses a client's batch if its producer is new to this log, and the pool has no memory for it.
    pub(super) fn admit_producer(&mut self, batch: &BatchHeader) -> Result<(), AppendError> {
        let Some(pool) = &self.producer_limit.pool else { return Ok(()) };
        if !batch.has_producer_id() || self.producers.get(batch.producer_id).is_some() {
            return Ok(());
        }

        let now = self.env.now();
        if !pool.admits(self.producers.len()) {
            self.producer_limit.ordered_until = now + IN_FLIGHT_MAX;
        } else if batch.base_sequence == 0 || now >= self.producer_limit.ordered_until {
            return Ok(());
        }
        pool.throttled_count.fetch_add(1, Ordering::Relaxed);
        Err(AppendError::TooManyProducers { producer_id: batch.producer_id })
    }

    /// Whether a batch is the marker of a producer that the pool would not admit. A throttled producer aborts, and must not
    /// get its entry that way.
    pub(super) fn is_marker_of_throttled_producer(&self, batch: &BatchHeader) -> bool {
        batch.attributes.is_control()
            && self.producers.get(batch.producer_id).is_none()
            && self.producer_limit.pool.as_ref().is_some_and(|pool| !pool.admits(self.producers.len()))
    }

    /// Removes what the marker of a throttled producer has left in memory.
    pub(super) fn forget_marker(&mut self, marker: &BatchHeader) {
        self.producers.evict_one(marker.producer_id);
        self.recent_markers.forget(marker.producer_id);
        self.producer_limit.unrecorded_markers_end = marker.next_offset();
    }

    /// Refuses a new producer's batch if a forgotten marker may have ended its transaction since its verification began at
    /// `verified_at`. The retry is verified again.
    pub(super) fn check_forgotten_markers(
        &mut self,
        producer_id: ProducerId,
        verified_at: Offset,
    ) -> Result<(), AppendError> {
        if self.producer_limit.unrecorded_markers_end <= verified_at
            || self.producers.get(producer_id).is_some()
        {
            return Ok(());
        }

        self.producer_limit.ordered_until = self.env.now() + IN_FLIGHT_MAX;
        Err(AppendError::TooManyProducers { producer_id })
    }

    /// Reports the number of producers to the pool, and drops those that it cannot hold. Called after each change.
    pub(super) fn count_producers(&mut self) {
        let ProducerLimit { pool: Some(pool), counted, .. } = &mut self.producer_limit else { return };
        let before = std::mem::replace(counted, self.producers.len());
        if before == *counted {
            return;
        }
        pool.recount(before, *counted);

        let excess = if *counted > before { pool.excess_for(*counted) } else { 0 };
        if excess > 0 {
            let dropped_count = self.producers.evict_oldest(excess);
            pool.dropped_count.fetch_add(dropped_count as u64, Ordering::Relaxed);
            pool.recount(*counted, self.producers.len());
            *counted = self.producers.len();
        }
    }

    /// Called once the log end offset is known. After a power loss, it may be before the batches of evicted producers.
    pub(super) async fn finish_loading_producers(&mut self) -> Result<(), StorageError> {
        self.producer_limit.loaded_end = self.log_end_offset;
        if self.producer_limit.end_at(self.log_end_offset) {
            self.remove_marker(EVICTED_PRODUCERS.name).await?;
            sync_dir(self.env.disk(), &self.location.dir).await?;
        }
        Ok(())
    }

    /// The offset before which the last batches of evicted producers are.
    pub fn evicted_producers_end(&self) -> Offset {
        self.producer_limit.evicted_end
    }
}

//! The two periodic checks: aborting transactions that have timed out, and deleting transactional
//! ids that have expired.
//!
//! A check is scheduled only while it has something to examine, so an idle coordinator has no
//! deadline. Both checks use the monotonic clock, so that a step of the wall clock aborts no
//! transaction. A new coordinator uses the timestamps of the records only to work out how much time
//! has already passed.

use std::ops::Bound;
use std::sync::Arc;
use std::time::Duration;

use model::{Instant, TimestampMs};

use crate::coordinator::{Decision, TransactionCoordinator};
use crate::metadata::{State, TransactionMetadata, TransactionVersion};
use crate::record::TransactionRecord;

/// The size at which a batch of tombstones ends; far below the default `max.message.bytes`.
const TOMBSTONE_BATCH_BYTES: usize = 64 << 10;
/// An upper bound for a tombstone's size without its transactional id.
const TOMBSTONE_OVERHEAD_BYTES: usize = 16;

#[derive(Clone, Copy, Debug)]
pub(crate) enum Check {
    Timeouts,
    Expiration,
}

#[derive(Debug, Default)]
pub(crate) struct Timers {
    timeouts: Option<Instant>,
    expiration: Option<Instant>,
    /// The last id that the running expiration check has deleted.
    expired_up_to: Option<Arc<str>>,
}

impl TransactionCoordinator {
    /// Starts the timers, once the log is loaded.
    pub fn on_loaded(&mut self, now: Instant, wall_clock: TimestampMs) {
        for (id, metadata) in &self.ids {
            let is_ongoing = metadata.state == State::Ongoing;
            let since = if is_ongoing { metadata.started } else { metadata.updated };
            // A timestamp in the future counts as now.
            let elapsed = Duration::from_millis(wall_clock.0.saturating_sub(since.0).max(0).unsigned_abs());

            let deadline = now + self.lifetime(metadata).saturating_sub(elapsed);
            self.deadlines.insert(Arc::clone(id), deadline);
            if is_ongoing {
                self.ongoing.insert((deadline, Arc::clone(id)));
            }
        }
        self.start_timers(now);
    }

    /// Sets the deadline for a record that is about to be applied.
    pub(crate) fn reschedule(&mut self, record: &TransactionRecord, now: Instant) {
        let id = &record.transactional_id;
        let was_ongoing = self.ids.get(id).is_some_and(|old| old.state == State::Ongoing);
        let is_ongoing = record.metadata.as_ref().is_some_and(|new| new.state == State::Ongoing);
        // The timeout runs from the start of the transaction. If each added partition renewed it, a
        // producer could hold back the last stable offset for ever.
        if was_ongoing && is_ongoing {
            return;
        }

        if let Some(deadline) = self.deadlines.remove(id) {
            self.ongoing.remove(&(deadline, Arc::clone(id)));
        }
        let Some(metadata) = &record.metadata else { return };
        let deadline = now + self.lifetime(metadata);
        self.deadlines.insert(Arc::clone(id), deadline);
        if is_ongoing {
            self.ongoing.insert((deadline, Arc::clone(id)));
        }
    }

    /// How long an id may stay in its state.
    fn lifetime(&self, metadata: &TransactionMetadata) -> Duration {
        match metadata.state {
            State::Ongoing => Duration::from_millis(u64::try_from(metadata.timeout_ms).unwrap_or(0)),
            _ => self.config.id_expiration,
        }
    }

    /// Schedules the checks that are needed and not yet scheduled.
    pub(crate) fn start_timers(&mut self, now: Instant) {
        if !self.ongoing.is_empty() {
            self.timers.timeouts.get_or_insert(now + self.config.timeout_check_interval);
        }
        if !self.ids.is_empty() {
            self.timers.expiration.get_or_insert(now + self.config.id_expiration_check_interval);
        }
    }

    /// When the next check is due.
    pub fn next_deadline(&self) -> Option<Instant> {
        self.timers.timeouts.into_iter().chain(self.timers.expiration).min()
    }

    /// The next step of a check that is due. A check stays due until one of its steps has no records.
    pub fn on_timer(
        &self,
        now: Instant,
        wall_clock: TimestampMs,
        cluster_version: TransactionVersion,
    ) -> Option<Decision> {
        let is_due = |deadline: Option<Instant>| deadline.is_some_and(|deadline| deadline <= now);
        if is_due(self.timers.timeouts) {
            let records = self.abort_timed_out(now, wall_clock, cluster_version).into_iter().collect();
            return Some(Decision { records, check: Some(Check::Timeouts) });
        }
        is_due(self.timers.expiration)
            .then(|| Decision { records: self.delete_expired(now), check: Some(Check::Expiration) })
    }

    /// Continues a check after the step that appended `records`, or ends it if there were none.
    pub(crate) fn on_checked(&mut self, check: Check, records: &[TransactionRecord]) {
        match (check, records.last()) {
            (Check::Timeouts, None) => self.timers.timeouts = None,
            (Check::Timeouts, Some(record)) => tracing::info!(
                transactional_id = &*record.transactional_id,
                timeout_ms = record.metadata.as_ref().map(|metadata| metadata.timeout_ms),
                "aborting a transaction that has exceeded its producer's transaction.timeout.ms"
            ),
            (Check::Expiration, None) => {
                self.timers.expiration = None;
                self.timers.expired_up_to = None;
            }
            (Check::Expiration, Some(last)) => {
                tracing::info!(count = records.len(), "deleted expired transactional ids");
                self.timers.expired_up_to = Some(Arc::clone(&last.transactional_id));
            }
        }
    }

    fn abort_timed_out(
        &self,
        now: Instant,
        wall_clock: TimestampMs,
        version: TransactionVersion,
    ) -> Option<TransactionRecord> {
        let (_, id) = self.ongoing.first().filter(|(timeout_at, _)| *timeout_at < now)?;
        let metadata = Some(self.ids.get(id)?.fenced(version, wall_clock));
        mistakes::inject!(TimedOutTransactionCommits => let metadata = Some(self.ids.get(id)?.prepared(true, version, wall_clock)));
        let record = TransactionRecord { transactional_id: Arc::clone(id), metadata };
        self.assert_legal(&record);
        Some(record)
    }

    fn delete_expired(&self, now: Instant) -> Vec<TransactionRecord> {
        let after = self.timers.expired_up_to.as_deref().map_or(Bound::Unbounded, Bound::Excluded);
        let mut records = Vec::new();
        let mut bytes = 0;
        for (id, deadline) in self.deadlines.range::<str, _>((after, Bound::Unbounded)) {
            if *deadline <= now && !self.ids[id].state.is_open() {
                records.push(TransactionRecord { transactional_id: Arc::clone(id), metadata: None });
                bytes += id.len() + TOMBSTONE_OVERHEAD_BYTES;
                if bytes >= TOMBSTONE_BATCH_BYTES {
                    break;
                }
            }
        }
        records
    }
}

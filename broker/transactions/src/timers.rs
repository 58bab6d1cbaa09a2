//! The two periodic checks: aborting transactions that have timed out, and deleting transactional ids that have expired.
//!
//! A check is scheduled only while it has something to examine, so an idle coordinator has no deadline.

use std::ops::Bound;
use std::sync::Arc;

use model::{Instant, TimestampMs};

use crate::coordinator::{Decision, TransactionCoordinator};
use crate::metadata::TransactionVersion;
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
    /// Schedules the checks that are needed and not yet scheduled. Call it once the log is loaded.
    pub fn start_timers(&mut self, now: Instant) {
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
            let records = self.abort_timed_out(wall_clock, cluster_version).into_iter().collect();
            return Some(Decision { records, check: Some(Check::Timeouts) });
        }
        is_due(self.timers.expiration)
            .then(|| Decision { records: self.delete_expired(wall_clock), check: Some(Check::Expiration) })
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
            (Check::Expiration, None) => (self.timers.expiration, self.timers.expired_up_to) = (None, None),
            (Check::Expiration, Some(last)) => {
                tracing::info!(count = records.len(), "deleted expired transactional ids");
                self.timers.expired_up_to = Some(Arc::clone(&last.transactional_id));
            }
        }
    }

    fn abort_timed_out(&self, now: TimestampMs, version: TransactionVersion) -> Option<TransactionRecord> {
        let (_, id) = self.ongoing.first().filter(|(timeout_at, _)| *timeout_at < now)?;
        let metadata = Some(self.ids.get(id)?.fenced(version, now));
        mistakes::inject!(TimedOutTransactionCommits => let metadata = Some(self.ids.get(id)?.prepared(true, version, now)));
        Some(TransactionRecord { transactional_id: Arc::clone(id), metadata })
    }

    fn delete_expired(&self, now: TimestampMs) -> Vec<TransactionRecord> {
        let expiration_ms = i64::try_from(self.config.id_expiration.as_millis()).unwrap_or(i64::MAX);
        let after = self.timers.expired_up_to.as_deref().map_or(Bound::Unbounded, Bound::Excluded);
        let (mut records, mut bytes) = (Vec::new(), 0);
        for (id, metadata) in self.ids.range::<str, _>((after, Bound::Unbounded)) {
            if !metadata.state.is_open() && now.0.saturating_sub(metadata.updated.0) >= expiration_ms {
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

//! Uploads a compacted log again as a whole, over several visits, and then swaps the head's objects for the new ones.

use std::time::Duration;

use env::Env;
use model::Offset;
use remote::{Entry, Head};
use storage::Log;

use super::agreement::LogShape;
use super::head_writer::HeadWriter;
use super::{RemoteError, RemoteOwner, RemoteStorage, with_log};

/// Removed records stay in the bucket for `max.compaction.lag.ms`, within these limits.
const AGE_MAX: Duration = Duration::from_hours(7 * 24);
const AGE_MIN_INTERVALS: u32 = 12;
/// A copy below this part of a full object is not replaced for its size.
const SMALL_COPY_DIVISOR: u64 = 256;
/// After this many request timeouts without a visit, the log cleaner goes on.
const PAUSED_TIMEOUTS: u32 = 10;

pub(super) struct Recopy {
    /// The new objects so far.
    head: Head,
    /// That of the log.
    generation: u64,
    /// Each removed record has its successor before this offset.
    end_min: Offset,
}

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    /// `None` unless the copy has records that compaction has removed from the log.
    pub(super) fn time_to_recopy(
        &self,
        log: &Log<E>,
        size_bytes: u64,
        oldest: Option<Entry>,
    ) -> Option<Duration> {
        let (config, oldest) = (log.config(), oldest?);
        let interval =
            config.backup_interval.filter(|_| config.cleanup_policy.compact && log.uploaded().is_some())?;
        if size_bytes > (2 * log.size_bytes()).max(self.config.object_bytes() / SMALL_COPY_DIVISOR) {
            return Some(Duration::ZERO);
        }
        let lag = Duration::from_millis(config.compaction_lag_max_ms.unsigned_abs());
        let age = Duration::from_millis(
            self.node.env.wall_clock().0.saturating_sub(oldest.created.0).max(0) as u64
        );
        let differs = size_bytes + log.pending_bytes() != log.size_bytes();
        differs.then(|| lag.max(interval * AGE_MIN_INTERVALS).min(AGE_MAX).saturating_sub(age))
    }
}

impl<E: Env, P: RemoteOwner<E>> HeadWriter<'_, E, P> {
    /// Continues or begins a new copy, if one is due or `is_needed`. Returns whether the next visit should follow at once.
    pub(super) async fn recopy(&mut self, shape: &LogShape, is_needed: bool) -> Result<bool, RemoteError> {
        let (remote, partition) = (self.remote, self.partition);
        let oldest = self.head.entries().next().copied();
        let Some((mut copy, stable_end)) = with_log(partition, |log| {
            let begun = partition.remote().progress.lock().recopy.take().filter(|it| {
                (it.generation, it.head.writer) == (shape.generation, self.writer)
                    && it.head.end() >= log.log_start_offset()
            });
            let is_due = is_needed
                || remote.time_to_recopy(log, self.head.size_bytes(), oldest) == Some(Duration::ZERO);
            (log.config().cleanup_policy.compact && (is_due || begun.is_some())).then_some(())?;
            if !remote.store.writes.is_failing() {
                log.pause_cleaning(remote.config.request_timeout * PAUSED_TIMEOUTS);
            }
            let epoch_start = shape.epochs.entries().last().map_or(Offset(0), |(_, start)| *start);
            let new = || Recopy {
                head: Head::empty(&self.head.topic, self.writer, log.log_start_offset()),
                generation: shape.generation,
                end_min: log.last_stable_offset().max(log.cleaned_end()).max(epoch_start),
            };
            Some((begun.unwrap_or_else(|| Box::new(new())), log.last_stable_offset()))
        })?
        else {
            return Ok(false);
        };
        let before = copy.head.end();
        std::mem::swap(&mut self.head, &mut copy.head);
        let uploaded = self.upload(shape, true).await;
        std::mem::swap(&mut self.head, &mut copy.head);
        let (end, has_grown) = (copy.head.end(), copy.head.end() > before);
        // The log's last offsets may have no batch.
        let is_whole = end >= copy.end_min || !has_grown && stable_end >= copy.end_min;
        if uploaded.is_err() || !is_whole || end < self.head.end() {
            partition.remote().progress.lock().recopy = Some(copy);
            return uploaded.map(|_| has_grown);
        }
        let log_start = self.head.log_start;
        self.head = Head { protected_until: self.head.protected_until, ..copy.head };
        if log_start > self.head.log_start {
            self.expire(log_start).await?;
        }
        self.commit().await?;
        self.has_orphans = true;
        with_log(partition, |log| log.pause_cleaning(Duration::ZERO))?;
        tracing::debug!(partition = %partition.at(), size_bytes = self.head.size_bytes(), "replaced the backup of a compacted partition");
        remote.set_uploaded(partition, &self.head, end, shape.generation).await.map(|()| false)
    }
}

//! Uploads a compacted log again as a whole, over several passes, and then swaps the head's objects for the new ones.
//!
//! A copy that grows by appending keeps the records that compaction removes from the log. It is replaced:
//!
//! - if the cleaner has passed its end, because the next batches may lack tombstones;
//! - if it has become much larger than the log, or too old;
//! - if the topic is no longer compacted. It may be tiered next, and consumers would then read the erased records. Until
//!   the swap, no replica deletes a segment early.
//!
//! The cleaner pauses meanwhile. Recovery points keep the copies that they name.

use std::time::Duration;

use controller::IMMUTABLE_POINTS_LEVEL;
use env::Env;
use model::Offset;
use remote::{Entry, Head};
use storage::Log;

use super::Uploads;
use super::head_writer::HeadWriter;
use super::objects::{UploadKind, UploadOutcome};
use super::pass::NextPass;
use crate::remote::context::with_log;
use crate::remote::read::LogShape;
use crate::remote::{RemoteError, RemoteOwner};

/// Removed records stay in the head for `max.compaction.lag.ms`, within these limits.
const AGE_MAX: Duration = Duration::from_hours(7 * 24);
const AGE_MIN_INTERVALS: u32 = 12;
/// A copy below this part of a full object is not replaced for its size.
const SMALL_COPY_DIVISOR: u64 = 256;
/// After this many request timeouts without a pass, the log cleaner goes on.
const PAUSED_TIMEOUTS: u32 = 10;
/// The same during a pass, whose uploads may take long on a slow line.
const PASS_PAUSE_MAX: Duration = Duration::from_hours(6);

pub(super) struct Recopy {
    /// The new objects so far.
    head: Head,
    /// That of the log.
    generation: u64,
    /// Each removed record has its successor before this offset, with the marker of the successor's transaction. A restore
    /// would abort that otherwise, and have neither value.
    end_min: Offset,
}

impl<E: Env, P: RemoteOwner<E>> Uploads<E, P> {
    /// `None` unless the copy has records that compaction has removed from the log.
    pub(super) fn time_to_recopy(
        &self,
        log: &Log<E>,
        size_bytes: u64,
        oldest: Option<Entry>,
    ) -> Option<Duration> {
        let config = log.config();
        if !config.cleanup_policy.compact || log.uploaded().is_none() {
            return None;
        }
        let interval = config.backup_interval?;
        let created = oldest?.created;

        if size_bytes > (2 * log.size_bytes()).max(self.context.config.object_bytes() / SMALL_COPY_DIVISOR) {
            return Some(Duration::ZERO);
        }
        if size_bytes + log.pending_bytes() == log.size_bytes() {
            return None;
        }

        let lag_max = Duration::from_millis(config.compaction_lag_max_ms.unsigned_abs());
        let age_max = lag_max.max(interval * AGE_MIN_INTERVALS).min(AGE_MAX);
        let age_ms = self.context.node.env.wall_clock().0.saturating_sub(created.0).max(0);
        Some(age_max.saturating_sub(Duration::from_millis(age_ms as u64)))
    }
}

/// Whether the disk has all records of a log, so that it can be copied again.
pub(super) fn is_all_local<E: Env>(log: &Log<E>) -> bool {
    log.local_start_offset() == log.log_start_offset()
}

impl<E: Env, P: RemoteOwner<E>> HeadWriter<'_, E, P> {
    /// Keeps [`Head::was_compacted`] true, which also tells the followers.
    pub(super) fn update_compaction_flag(&mut self) -> Result<(), RemoteError> {
        let is_compacted = with_log(self.partition, |log| log.config().cleanup_policy.compact)?;

        // Records that have left the disk cannot be copied again.
        if self.head.objects.is_empty() || !with_log(self.partition, |log| is_all_local(log))? {
            self.head.was_compacted = false;
            self.partition.remote().upload.progress.lock().has_erased_records = false;
        } else if is_compacted && self.uploads.context.feature_level() >= IMMUTABLE_POINTS_LEVEL {
            self.head.was_compacted = true;
        }
        Ok(())
    }

    /// A head of level 1 lacks that flag. There, a tiered log that was cleaned and is smaller than its copy shows the same.
    pub(super) async fn detect_erased_records(&self) -> Result<(), RemoteError> {
        let Some(first) = self.head.entries().next() else { return Ok(()) };
        let was_cleaned = with_log(self.partition, |log| {
            log.config().tiering.is_some() && is_all_local(log) && log.cleaned_end() > log.log_start_offset()
        })?;

        if was_cleaned && self.local_bytes(first.start..self.head.end()).await? < self.head.size_bytes() {
            self.partition.remote().upload.progress.lock().has_erased_records = true;
        }
        Ok(())
    }

    /// Continues or begins a new copy, if one is due. `appended` is the outcome of this pass's upload.
    pub(super) async fn recopy(
        &mut self,
        shape: &LogShape,
        appended: UploadOutcome,
    ) -> Result<NextPass, RemoteError> {
        let Some(mut copy) = with_log(self.partition, |log| self.take_copy(log, shape, appended))? else {
            return Ok(NextPass::WhenDue);
        };
        let stable_end = with_log(self.partition, |log| log.last_stable_offset())?;
        let end_before = copy.head.end();

        std::mem::swap(&mut self.head, &mut copy.head);
        let uploaded = self.upload(shape, UploadKind::Recopy).await;
        std::mem::swap(&mut self.head, &mut copy.head);

        // An outage of the store must not stop compaction.
        let is_store_down = self.uploads.store.writes.is_failing();
        let pause = if is_store_down {
            Duration::ZERO
        } else {
            self.uploads.context.config.request_timeout * PAUSED_TIMEOUTS
        };
        with_log(self.partition, |log| log.pause_cleaning(pause))?;

        let end = copy.head.end();
        let has_grown = end > end_before;
        // The log's last offsets may have no batch.
        let is_whole = end >= copy.end_min || !has_grown && stable_end >= copy.end_min;
        if uploaded.is_err() || !is_whole || end < self.head.end() {
            self.partition.remote().upload.progress.lock().recopy = Some(copy);
            uploaded?;
            return Ok(if has_grown { NextPass::AtOnce } else { NextPass::WhenDue });
        }

        self.swap_in(copy.head).await?;
        self.publish_end(shape).await?;
        Ok(NextPass::WhenDue)
    }

    /// The copy to work on, for which it pauses the cleaner.
    fn take_copy(&self, log: &mut Log<E>, shape: &LogShape, appended: UploadOutcome) -> Option<Box<Recopy>> {
        let uploads = self.uploads;
        let mut progress = self.partition.remote().upload.progress.lock();
        let begun = progress.recopy.take().filter(|copy| {
            copy.generation == shape.generation
                && copy.head.writer == self.writer
                && copy.head.end() >= log.log_start_offset()
        });

        let is_due = if log.config().cleanup_policy.compact {
            let oldest = self.head.entries().next().copied();
            begun.is_some()
                || appended == UploadOutcome::IsCompacted
                || uploads.time_to_recopy(log, self.head.size_bytes(), oldest) == Some(Duration::ZERO)
        } else {
            self.head.was_compacted || progress.has_erased_records
        };
        if !is_due || !is_all_local(log) || log.config().upload_interval().is_none() {
            return None;
        }

        if !uploads.store.writes.is_failing() {
            log.pause_cleaning(PASS_PAUSE_MAX);
        }
        if begun.is_some() {
            return begun;
        }

        let epoch_start = shape.epochs.entries().last().map_or(Offset(0), |(_, start)| *start);
        Some(Box::new(Recopy {
            head: Head::empty(&self.head.topic, self.writer, log.log_start_offset()),
            generation: shape.generation,
            end_min: log.high_watermark().max(log.cleaned_end()).max(epoch_start),
        }))
    }

    async fn swap_in(&mut self, copy: Head) -> Result<(), RemoteError> {
        assert!(copy.end() >= self.head.end(), "the new copy of {} ends before the old one", self.folder);

        let log_start = self.head.log_start;
        self.replace_records(copy);
        if log_start > self.head.log_start {
            self.expire(log_start).await?;
        }
        self.update_compaction_flag()?;
        self.commit().await?;

        self.partition.remote().upload.progress.lock().has_erased_records = false;
        self.note_orphans();
        tracing::debug!(partition = %self.partition.topic_partition(), size_bytes = self.head.size_bytes(), "replaced the copy of a compacted partition");
        with_log(self.partition, |log| log.pause_cleaning(Duration::ZERO))
    }
}

//! One upload pass of a partition that this broker leads.
//!
//! 1. Compare the head with the log, unless the previous pass has left it, and repair suspected damage.
//! 2. Apply a tiered topic's retention to the log, and let the head follow the log start offset.
//! 3. Upload the records that are due.
//! 4. Write the head, and a manifest if a recovery point waits for one.
//! 5. Continue a new copy of a compacted log.
//!
//! The head only follows the log. What it drops stays in the bucket for as long as a recovery point names it.

use env::Env;
use model::retention::{Expiry, Retention};
use model::{Instant, TimestampMs};
use remote::{Serving, Writer};
use storage::Log;

use super::Uploads;
use super::head_writer::{HeadWriter, Leadership};
use super::objects::{UploadKind, UploadOutcome};
use super::progress::{HeadSummary, Term};
use crate::remote::context::with_log;
use crate::remote::read::LogShape;
use crate::remote::{RemoteError, RemoteErrorKind, RemoteOwner};

/// When a partition's next pass may begin.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum NextPass {
    /// More work is waiting.
    AtOnce,
    WhenDue,
}

/// How far retention has raised the log start offset.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RetentionProgress {
    Unchanged,
    /// To the end of a page, after which more may have expired.
    Partial,
    Complete,
}

/// The total retention of a log of which `remote_bytes` are uploaded. Unless it is tiered, its own retention is all.
pub(super) fn total_retention<E: Env>(log: &Log<E>, remote_bytes: u64, now: TimestampMs) -> Expiry {
    let config = log.config();
    if !config.cleanup_policy.delete || config.tiering.is_none() {
        return Expiry::NONE;
    }

    // Uncommitted records may be truncated, but they count in any other topic too.
    let pending_bytes = if log.uploaded().is_some() { log.pending_bytes() } else { 0 };
    let retention = Retention { ms: config.retention_ms, bytes: config.retention_bytes };
    retention.expiry(remote_bytes + pending_bytes, now)
}

impl<E: Env, P: RemoteOwner<E>> Uploads<E, P> {
    /// Makes one pass. The result holds the partition's write lock, so that a sweep can follow with the same head.
    pub(crate) async fn lead<'a>(
        &'a self,
        partition: &'a P,
        writer: Writer,
        term: Term,
    ) -> Result<(HeadWriter<'a, E, P>, NextPass), RemoteError> {
        let known = partition.remote().upload.progress.lock().trusted_head();
        let leadership = Leadership { writer, is_in_bucket: term.is_in_bucket };
        let mut head = HeadWriter::open(self, partition, leadership, known.map(|it| it.random)).await?;
        head.check_leadership()?;

        let next_pass = if term.is_in_bucket { head.run_pass(known, term).await? } else { NextPass::WhenDue };
        Ok((head, next_pass))
    }
}

impl<E: Env, P: RemoteOwner<E>> HeadWriter<'_, E, P> {
    /// Steps 1 to 5. `known` is the head as the previous pass has left it.
    pub(super) async fn run_pass(
        &mut self,
        known: Option<HeadSummary>,
        term: Term,
    ) -> Result<NextPass, RemoteError> {
        let log = LogShape::from_partition(self.partition)?;
        self.compare(&log, known).await?;

        let updated = self.update(&log, known, term).await;
        updated.inspect_err(|error| self.suspect_after(error))
    }

    /// Step 1. Afterwards the head is a prefix of the log.
    pub(super) async fn compare(
        &mut self,
        log: &LogShape,
        known: Option<HeadSummary>,
    ) -> Result<(), RemoteError> {
        let is_unchanged = known.is_some_and(|known| known.random == self.head.random);
        if is_unchanged && with_log(self.partition, |log| log.uploaded().is_some())? {
            return Ok(());
        }

        self.reconcile(log, Serving::Begun).await?;
        // The write fences the cluster that was taken over, or stores the offset of a log without records.
        if self.is_takeover() || self.version.is_none() && self.head.end().0 > 0 {
            self.commit().await?;
        }

        let suspect = self.partition.remote().upload.progress.lock().suspect;
        if let Some(offset) = suspect {
            Box::pin(self.repair(offset)).await?;
            // The summary is that of the corrupt head.
            let mut progress = self.partition.remote().upload.progress.lock();
            progress.head = None;
            progress.suspect = None;
        }

        self.detect_erased_records().await?;
        self.publish_end(log).await
    }

    /// Steps 2 to 5.
    async fn update(
        &mut self,
        log: &LogShape,
        known: Option<HeadSummary>,
        term: Term,
    ) -> Result<NextPass, RemoteError> {
        let before = self.head.clone();

        let retention_at = self.retain(log, known).await?;

        let has_caught_up = self.head.end() >= with_log(self.partition, |log| log.log_start_offset())?;
        let outcome =
            if has_caught_up { self.upload(log, UploadKind::Append).await? } else { UploadOutcome::Done };
        self.update_compaction_flag()?;

        let point = self.awaiting_point();
        if self.head != before || point.is_some() {
            // The objects of this pass may now be orphans.
            self.commit_for(point).await.inspect_err(|_| self.note_orphans())?;
        }
        self.publish_end(log).await?;

        let after_recopy = Box::pin(self.recopy(log, outcome)).await?;

        let oldest = self.uploads.store.oldest_object(&self.folder, &self.head).await?;
        let mut progress = self.partition.remote().upload.progress.lock();
        if progress.term == term {
            progress.head = Some(HeadSummary::new(&self.head, oldest, retention_at));
        }
        Ok(if outcome == UploadOutcome::HasMore { NextPass::AtOnce } else { after_recopy })
    }

    /// Step 2. Returns when retention may be applied again.
    async fn retain(&mut self, log: &LogShape, known: Option<HeadSummary>) -> Result<Instant, RemoteError> {
        let node = &self.uploads.context.node;
        let now = node.env.now();
        let mut retention_at = known.map_or(now, |known| known.retention_at);

        // Deleted records go first, so that deleting them gets past a page that cannot be read.
        let is_due = now >= retention_at && log.offsets.start <= self.head.log_start;
        if is_due && self.apply_retention().await? == RetentionProgress::Complete {
            retention_at = now + node.config.retention_check_interval;
        }

        let log_start = with_log(self.partition, |log| log.log_start_offset())?;
        let may_drop = self.head.has_manifests || self.uploads.deletions.has_space();
        if log_start > self.head.log_start && may_drop {
            self.expire(log_start).await?;
        }
        Ok(retention_at)
    }

    /// Raises the log's start offset, which the head then follows.
    async fn apply_retention(&self) -> Result<RetentionProgress, RemoteError> {
        let oldest = self.uploads.store.objects_around(&self.folder, &self.head, self.head.log_start).await?;
        self.check_leadership()?;

        with_log(self.partition, |log| {
            let retention = total_retention(log, self.head.size_bytes(), log.env().wall_clock());
            let Some(start) = retention.log_start(oldest.iter()) else { return RetentionProgress::Unchanged };

            if log.delete_records(Some(start.min(log.high_watermark()))).is_err() {
                RetentionProgress::Unchanged
            } else if self.head.pages.first().is_some_and(|page| start >= page.end) {
                RetentionProgress::Partial
            } else {
                RetentionProgress::Complete
            }
        })
    }

    /// Tells the log how far the head reaches.
    pub(super) async fn publish_end(&self, log: &LogShape) -> Result<(), RemoteError> {
        self.uploads.set_uploaded(self.partition, &self.head, self.head.end(), log.generation).await
    }

    /// A pass reads the first page and the last object. If one is corrupt, the next pass of a backup repairs it.
    fn suspect_after(&self, error: &RemoteError) {
        let is_repairable = self.partition.try_with(|log| log.config().tiering.is_none()) == Some(true);
        if error.kind == RemoteErrorKind::Missing && is_repairable {
            self.partition.remote().upload.progress.lock().suspect = Some(self.head.end().plus(-1));
        }
    }
}

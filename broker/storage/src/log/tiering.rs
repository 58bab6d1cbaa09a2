//! The local part of a tiered log. Its records before the first segment are only in a bucket, of which this crate knows
//! nothing but how far it reaches.

use std::ops::Range;

use env::Env;
use model::{Offset, TimestampMs};
use records::BatchHeader;

use super::Log;
use crate::access::{LogAccess, attempt};
use crate::error::ReadError;
use crate::leader_epochs::LeaderEpochs;
use crate::pages::Pages;
use crate::producer_state::ProducerState;

/// What a bucket was found to have of a log. A truncation forgets it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Uploaded {
    /// It has the records before this offset.
    pub end: Offset,
    /// The position of that offset in its segment.
    pub position: u64,
    /// From when the retention of the newest of them counts.
    pub retained_from: TimestampMs,
    /// Whether local segments may be deleted early: the bucket is this cluster's, and has exactly their records.
    pub replaces_segments: bool,
}

/// The state with which a log continues after records that are only in a bucket.
#[derive(Clone, Debug)]
pub struct RemoteHistory {
    /// Their offsets.
    pub offsets: Range<Offset>,
    /// Their leader epochs.
    pub epochs: LeaderEpochs,
    /// The producers at their end.
    pub producers: ProducerState,
}

impl<E: Env> Log<E> {
    /// The first offset that can be read from the disk. Only in a tiered log is it after the log start offset.
    pub fn local_start_offset(&self) -> Offset {
        self.log_start_offset.max(self.segments[0].base)
    }

    /// Changes with each truncation and each replaced segment.
    pub fn generation(&self) -> u64 {
        self.generation
    }

    /// `None` if that is not known.
    pub fn uploaded(&self) -> Option<Uploaded> {
        self.uploaded.as_deref().copied()
    }

    /// Records what was found in this [generation](Log::generation).
    pub fn set_uploaded(&mut self, uploaded: Option<Uploaded>) {
        self.uploaded = uploaded.filter(|_| self.config.is_in_bucket()).map(Box::new);
    }

    /// Whether local retention has kept a segment only because it is not known to be uploaded, or a recovery point waits.
    pub fn awaits_upload(&self) -> bool {
        self.local_retention_end.max(self.backup.requested_end)
            > self.uploaded().map_or(Offset(0), |it| it.end).max(self.local_start_offset())
    }

    /// Whether local retention has kept a segment that it can delete by now.
    pub fn has_uploaded_excess(&self) -> bool {
        self.local_retention_end >= self.end_of(0) && self.count_uploaded() > 0
    }

    /// Whether a segment before the active one is not known to be uploaded.
    pub fn has_rolled_since_upload(&self) -> bool {
        let known = self.uploaded().map_or(Offset(0), |it| it.end).max(self.local_start_offset());
        self.segments[self.segments.len() - 1].base > known
    }

    /// The size of the batches that are not known to be uploaded.
    pub fn pending_bytes(&self) -> u64 {
        self.uploaded().map_or_else(|| self.size_bytes(), |it| self.bytes_from(it.end, it.position))
    }

    /// The size of the batches from an offset on, given its [position](locate).
    pub fn bytes_from(&self, offset: Offset, position: u64) -> u64 {
        let segments = &self.segments[self.segment_of(offset)..];
        // The position may be the end of a segment that was rolled since.
        let skipped = if offset > segments[0].base { position } else { 0 };
        segments.iter().map(|segment| segment.size_bytes).sum::<u64>().saturating_sub(skipped)
    }

    fn count_uploaded(&self) -> usize {
        let end = self.uploaded().filter(|it| it.replaces_segments).map(|it| it.end);
        mistakes::inject!(LocalRetentionIgnoresTheBucket => let end = Some(self.high_watermark));
        let is_uploaded = |index: &usize| self.is_removable(*index) && Some(self.end_of(*index)) <= end;
        (0..self.segments.len()).take_while(is_uploaded).count()
    }

    /// Whether `retention.ms` has ended for all records before the first segment, which must go first.
    pub(super) fn has_remote_part_expired(&self, now: TimestampMs) -> bool {
        let known =
            self.uploaded().filter(|it| it.end >= self.segments[0].base).zip(self.config.retention_ms);
        self.log_start_offset >= self.segments[0].base
            || known.is_some_and(|(it, limit)| now.0.saturating_sub(it.retained_from.0) > limit)
    }

    /// How many uploaded segments exceed the local retention; all of them if disk space is low.
    fn count_excess(&mut self, now: TimestampMs, pages: &Pages) -> Result<usize, ReadError> {
        let Some(tiering) = self.config.tiering.filter(|_| self.config.cleanup_policy.delete) else {
            return Ok(0);
        };
        let count = if self.space().is_low() {
            (0..self.segments.len()).take_while(|index| self.is_removable(*index)).count()
        } else {
            (self.count_expired((tiering.local_retention_ms, true), now, pages)?)
                .max(self.count_beyond_size(tiering.local_retention_bytes))
        };
        self.local_retention_end = count.checked_sub(1).map_or(Offset(0), |last| self.end_of(last));
        Ok(count.min(self.count_uploaded()))
    }

    /// Rolls the active segment if it exceeds the local retention too, and returns whether a flush must precede the
    /// deletion.
    pub(crate) fn prepare_local_retention(
        &mut self,
        now: TimestampMs,
        pages: &Pages,
    ) -> Result<bool, ReadError> {
        self.check_mutable()?;
        let count = self.count_excess(now, pages)?;
        if count == self.segments.len() {
            self.roll()?;
        }
        Ok(count > self.count_flushed())
    }

    /// How many segments local retention deletes now.
    pub(super) fn count_locally_expired(
        &mut self,
        now: TimestampMs,
        pages: &Pages,
    ) -> Result<usize, ReadError> {
        Ok(self.count_excess(now, pages)?.min(self.count_flushed()))
    }

    /// The segments whose epochs and producer state survive a power loss without them.
    fn count_flushed(&self) -> usize {
        self.segment_of(self.unsynced_base.min(self.recovery_point))
    }
}

/// The position of an offset's batch in its segment, and its header; without a header, the size of that segment.
pub async fn locate<E: Env>(
    log: &impl LogAccess<E>,
    offset: Offset,
) -> Result<(u64, Option<BatchHeader>), ReadError> {
    attempt(log, |log, pages| {
        log.check_mutable()?;
        let segment = &log.segments[log.segment_of(offset)];
        let found = if (segment.base..log.log_end_offset).contains(&offset) {
            segment.batch_at_or_after(&log.location, pages, offset)?
        } else {
            None
        };
        Ok(found.map_or((segment.size_bytes, None), |(position, header)| (position, Some(header))))
    })
    .await
}

/// The producer state before the batch that starts at `offset`. It may scan a segment.
pub async fn producers_at<E: Env>(
    log: &impl LogAccess<E>,
    offset: Offset,
) -> Result<ProducerState, ReadError> {
    // No file is removed or renamed meanwhile.
    let locks = log.with(|log| log.file_locks());
    let _guard = locks.io.lock().await;
    let files = log.with(|log| log.check_mutable().map(|()| log.files()))?;
    Ok(files.producers_at(offset).await?.0)
}

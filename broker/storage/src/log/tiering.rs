//! The local part of a tiered log. Its records before the first segment are only in a bucket, of which this crate knows
//! nothing but how far it reaches.
//!
//! Local retention deletes a segment from the disk without advancing the log start offset. It does so only if all of these
//! hold:
//!
//! - The segment exceeds `local.retention.ms` or `local.retention.bytes`, or disk space is low.
//! - The log's owner has reported that the bucket has all its records ([`Uploaded`]).
//! - The log is flushed beyond it, so that the leader epochs and the producer state survive a power loss without it.

use std::ops::Range;

use env::Env;
use model::{Offset, TimestampMs};
use records::BatchHeader;

use super::Log;
use super::retention::{RetentionScope, expiry_by_time};
use crate::access::{LogAccess, attempt};
use crate::error::ReadError;
use crate::leader_epochs::LeaderEpochs;
use crate::pages::Pages;
use crate::producer_state::ProducerState;

/// What a bucket was found to have of a log. A truncation forgets it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Uploaded {
    /// The bucket has the records before this offset.
    pub end: Offset,
    /// The position of that offset in its segment.
    pub position: u64,
    /// The time from which the retention of the newest uploaded records counts.
    pub retained_from: TimestampMs,
    /// Whether local segments may be deleted early: the bucket is this cluster's, and has exactly their records.
    pub replaces_segments: bool,
}

/// The state with which a log continues after records that are only in a bucket.
#[derive(Clone, Debug)]
pub struct RemoteHistory {
    /// The offsets of the records in the bucket.
    pub offsets: Range<Offset>,
    /// The leader epochs of those records.
    pub epochs: LeaderEpochs,
    /// The producer state at the end of those records.
    pub producers: ProducerState,
}

impl RemoteHistory {
    /// The history of a log that starts at `offset` without any earlier records.
    pub(crate) fn empty_at(offset: Offset) -> Self {
        Self { offsets: offset..offset, epochs: LeaderEpochs::default(), producers: ProducerState::default() }
    }
}

impl<E: Env> Log<E> {
    /// The first offset that can be read from the disk. Only in a tiered log is it after the log start offset.
    pub fn local_start_offset(&self) -> Offset {
        self.log_start_offset.max(self.segments[0].base)
    }

    /// A counter that changes with each truncation and each replaced segment, which invalidate positions in the log's files.
    pub fn generation(&self) -> u64 {
        self.generation
    }

    /// What the bucket has of this log; `None` if that is not known.
    pub fn uploaded(&self) -> Option<Uploaded> {
        self.uploaded.as_deref().copied()
    }

    /// Records what the bucket has. The caller must have compared it with this [generation](Log::generation) of the log.
    pub fn set_uploaded(&mut self, uploaded: Option<Uploaded>) {
        self.uploaded = if self.config.is_in_bucket() { uploaded.map(Box::new) } else { None };
    }

    /// Whether local retention has kept a segment only because it is not known to be uploaded, or a recovery point waits.
    pub fn awaits_upload(&self) -> bool {
        let needed_end = self.local_retention_end.max(self.backup.requested_end);
        needed_end > self.first_pending_offset()
    }

    /// Whether local retention has kept a segment that it can delete by now.
    pub fn has_uploaded_excess(&self) -> bool {
        self.local_retention_end >= self.segment_end(0) && self.count_uploaded() > 0
    }

    /// Whether a segment before the active one is not known to be uploaded.
    pub fn has_rolled_since_upload(&self) -> bool {
        self.active().base > self.first_pending_offset()
    }

    /// The first local offset that is not known to be uploaded.
    fn first_pending_offset(&self) -> Offset {
        let uploaded_end = self.uploaded().map_or(Offset(0), |uploaded| uploaded.end);
        uploaded_end.max(self.local_start_offset())
    }

    /// The size of the batches that are not known to be uploaded.
    pub fn pending_bytes(&self) -> u64 {
        match self.uploaded() {
            Some(uploaded) => self.bytes_from(uploaded.end, uploaded.position),
            None => self.size_bytes(),
        }
    }

    /// The size of the batches from an offset on, given its [position](locate).
    pub fn bytes_from(&self, offset: Offset, position: u64) -> u64 {
        let segments = &self.segments[self.segment_index(offset)..];
        // The position may be the end of a segment that was rolled since.
        let skipped = if offset > segments[0].base { position } else { 0 };
        segments.iter().map(|segment| segment.size_bytes).sum::<u64>().saturating_sub(skipped)
    }

    /// How many of the oldest segments the bucket can replace.
    fn count_uploaded(&self) -> usize {
        let end = self.uploaded().filter(|uploaded| uploaded.replaces_segments).map(|uploaded| uploaded.end);
        mistakes::inject!(LocalRetentionIgnoresTheBucket => let end = Some(self.high_watermark));
        let Some(end) = end else { return 0 };

        let is_uploaded = |index: &usize| self.is_removable(*index) && self.segment_end(*index) <= end;
        (0..self.segments.len()).take_while(is_uploaded).count()
    }

    /// Whether all records before the first segment exceed `retention.ms`. Until then, no local record may expire, because
    /// that would advance the log start offset past them.
    pub(super) fn has_remote_part_expired(&self, now: TimestampMs) -> bool {
        let first_base = self.segments[0].base;
        if self.log_start_offset >= first_base {
            return true;
        }

        let Some(uploaded) = self.uploaded() else { return false };
        let expiry = expiry_by_time(self.config.retention_ms, now);
        uploaded.end >= first_base && expiry.is_too_old(uploaded.retained_from)
    }

    /// How many uploaded segments exceed the local retention; all of them if disk space is low.
    fn count_excess(&mut self, now: TimestampMs, pages: &Pages) -> Result<usize, ReadError> {
        let Some(tiering) = self.config.tiering else { return Ok(0) };
        if !self.config.cleanup_policy.delete {
            return Ok(0);
        }

        let count = if self.space().is_low() {
            (0..self.segments.len()).take_while(|index| self.is_removable(*index)).count()
        } else {
            let expired_count =
                self.count_expired(tiering.local_retention_ms, RetentionScope::Local, now, pages)?;
            expired_count.max(self.count_beyond_size(tiering.local_retention_bytes))
        };

        // Includes the segments that are not uploaded yet, so that the log reports that it awaits their upload.
        self.local_retention_end = if count == 0 { Offset(0) } else { self.segment_end(count - 1) };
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

    /// How many of the oldest segments are not needed to rebuild the leader epochs and the producer state after a power loss.
    fn count_flushed(&self) -> usize {
        self.segment_index(self.unsynced_base.min(self.recovery_point))
    }
}

/// The position of an offset's batch in its segment, and its header; without a header, the size of that segment.
pub async fn locate<E: Env>(
    log: &impl LogAccess<E>,
    offset: Offset,
) -> Result<(u64, Option<BatchHeader>), ReadError> {
    attempt(log, |log, pages| {
        log.check_mutable()?;
        let segment = &log.segments[log.segment_index(offset)];

        if (segment.base..log.log_end_offset).contains(&offset)
            && let Some((position, header)) = segment.batch_at_or_after(&log.location, pages, offset)?
        {
            return Ok((position, Some(header)));
        }
        Ok((segment.size_bytes, None))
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
    Ok(files.producers_at(offset).await?.producers)
}

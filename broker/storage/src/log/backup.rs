//! How a backup and the log cleaner share a log. A copy that grows by appending is right only if it gets each record before
//! the cleaner does; otherwise the whole log must be copied while the cleaner pauses.
//!
//! The cleaner therefore leaves a segment alone until it is uploaded. It waits only a few upload intervals, and not at all if
//! disk space is low, so an unreachable bucket cannot fill the disk. [`Log::cleaned_end`] shows the backup whether the
//! cleaner has overtaken it.

use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

use env::Env;
use model::{Instant, LeaderEpoch, Offset, TimestampMs};

use super::Log;
use crate::LogConfig;
use crate::error::ReadError;

/// For how many upload intervals the cleaner leaves a segment that is not uploaded.
const HELD_INTERVAL_COUNT: u32 = 4;
/// The cleaner waits at least this long, however short the interval is.
const HOLD_MIN: Duration = Duration::from_secs(5);

/// What a log keeps in memory for its backup.
#[derive(Debug, Default)]
pub(super) struct BackupState {
    /// A recovery point waits for the records before this offset.
    pub(super) requested_end: Offset,
    /// The end of the furthest cleaning pass that this process has begun.
    pub(super) cleaned_end: Offset,
    /// See [`Log::pause_cleaning`].
    paused_until: Instant,
    /// See [`Log::limit_cleaning`].
    limit: Option<(Offset, Instant)>,
}

impl BackupState {
    /// Applies a truncation of the log to `offset`.
    pub(super) fn end_at(&mut self, offset: Offset) {
        self.requested_end = self.requested_end.min(offset);
        self.cleaned_end = self.cleaned_end.min(offset);
    }
}

impl LogConfig {
    /// Whether the log is tiered or backed up.
    pub fn is_in_bucket(&self) -> bool {
        self.tiering.is_some() || self.backup_interval.is_some()
    }

    /// The delay before records become eligible for an upload. A backup is never delayed.
    pub fn copy_delay(&self) -> Option<crate::CopyDelay> {
        if self.backup_interval.is_some() {
            return None;
        }
        self.tiering?.copy_delay
    }

    /// How long records wait for their upload; `None` if there is none.
    pub fn upload_interval(&self) -> Option<Duration> {
        if self.backup_interval.is_some() {
            return self.backup_interval;
        }

        let tiering = self.tiering?;
        if tiering.is_copy_disabled { None } else { Some(tiering.upload_interval) }
    }
}

impl<E: Env> Log<E> {
    /// Makes the records before `end` [await their upload](Log::awaits_upload).
    pub fn request_upload(&mut self, end: Offset) {
        self.backup.requested_end = self.backup.requested_end.max(end.min(self.high_watermark));
    }

    /// This replica's cleaner may have removed records before this offset.
    pub fn cleaned_end(&self) -> Offset {
        self.backup.cleaned_end.max(self.first_dirty_offset).min(self.log_end_offset)
    }

    /// Prevents new cleaning passes for `duration`, unless disk space is low.
    pub fn pause_cleaning(&mut self, duration: Duration) {
        self.backup.paused_until = self.env.now() + duration;
    }

    /// Keeps new cleaning passes before `end` for `duration`, unless disk space is low. It replaces an earlier limit.
    pub fn limit_cleaning(&mut self, end: Offset, duration: Duration) {
        self.backup.limit = Some((end, self.env.now() + duration));
    }

    /// Ends the effect of [`Log::limit_cleaning`].
    pub fn remove_cleaning_limit(&mut self) {
        self.backup.limit = None;
    }

    /// A file that exists while a leader downloads this log from its backup, so that a part is not taken for the whole.
    pub fn download_marker(&self) -> PathBuf {
        self.dir().join("downloading")
    }

    /// Forgets the sequence numbers of the batches that were restored from another topic, which are those before
    /// `first_epoch`. Their producers may still run, and start again at 0 here, which must not count as a duplicate.
    pub fn forget_restored_producers(&mut self, first_epoch: LeaderEpoch) {
        let own = self.leader_epochs().entries().iter().find(|(epoch, _)| *epoch >= first_epoch);
        let own_start = own.map_or(self.log_end_offset, |(_, start)| *start);
        self.producers.forget_before(own_start);
        self.count_producers();
    }

    /// The index of the first `dirty` segment that the cleaner must leave for the backup; `dirty.end` if there is none.
    pub(super) fn first_held_for_upload(
        &mut self,
        mut dirty: Range<usize>,
        now: TimestampMs,
    ) -> Result<usize, ReadError> {
        let Some(interval) = self.config.backup_interval else { return Ok(dirty.end) };
        if self.space().is_low() {
            return Ok(dirty.end);
        }
        if self.env.now() < self.backup.paused_until {
            return Ok(dirty.start.min(dirty.end));
        }

        if let Some((end, until)) = self.backup.limit
            && self.env.now() < until
        {
            dirty.end = dirty.end.min(self.segment_index(end).max(dirty.start));
        }

        let hold_ms = HOLD_MIN.max(interval * HELD_INTERVAL_COUNT).as_millis();
        let first_pending = self.uploaded().map_or(0, |uploaded| self.segment_index(uploaded.end));
        for index in first_pending.max(dirty.start)..dirty.end {
            // The distance in either direction, so that a modification time in the far future holds nothing back.
            let age_ms = self.segments[index].modified(&self.location)?.0.abs_diff(now.0);
            if u128::from(age_ms) < hold_ms {
                return Ok(index);
            }
        }
        Ok(dirty.end)
    }
}

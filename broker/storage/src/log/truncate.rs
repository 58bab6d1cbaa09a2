//! Truncates the end of a log, as a follower does when its log has diverged from the leader's.
//!
//! 1. Under the log's lock, the offsets move back and later segments leave the log ([`Log::begin_truncate_to`]).
//! 2. Without the lock, the files of those segments are deleted, newest first. The last remaining segment is scanned to
//!    rebuild its indexes and the producer state ([`Truncation::run`]).
//! 3. Under the lock, that segment's file is truncated and the state is installed ([`Log::truncate_last_segment`]).
//! 4. The file is synced ([`Truncation::sync`]), and appends are accepted again ([`Log::end_truncation`]).
//!
//! The order makes a crash at any point harmless, because recovery always finds a prefix of the old log. Appends are
//! rejected throughout, because a power loss could leave old and new batches mixed in an order that looks valid. Any disk
//! error fails the log, since its memory and its files no longer agree.
//!
//! A full truncation, or restart, deletes all segments in step 2 and creates an empty one in step 3.

use std::path::PathBuf;

use env::{Disk, Env, File, OpenMode};
use model::Offset;

use super::derivation::{DerivedSegment, LogFiles, Span};
use super::segment_list::ListUpdate;
use super::{FAILED_FSYNC_FILE_NAME, Log, LogState, RemoteHistory, Removal, TRUNCATING_FILE_NAME};
use crate::error::{LogError, StorageError};
use crate::file_cache::FileKind;
use crate::file_ops::{remove_if_exists, sync_dir};
use crate::leader_epochs::LeaderEpochs;
use crate::log_location::NamedFile;
use crate::offset_file::{EVICTED_PRODUCERS, FLUSHED_OFFSET};
use crate::producer_state::ProducerState;
use crate::segment::Segment;

/// A truncation in progress.
pub(crate) struct Truncation<E: Env> {
    /// The remaining files.
    files: LogFiles<E>,
    /// What remains of the last segment; `None` for a full truncation.
    last: Option<Span>,
    /// The files to delete, in order.
    removed: Vec<PathBuf>,
    /// The segment list without the removed segments.
    list: Option<ListUpdate<E>>,
    /// Whether [`EVICTED_PRODUCERS`] names an offset that the log no longer has.
    outdates_evictions: bool,
    /// The files that must be durable before the new segment exists, because no local record has their content.
    created: Vec<(PathBuf, bytes::Bytes)>,
}

/// What remains of a log after [`Truncation::run`].
pub(crate) struct Truncated {
    /// The rebuilt state of the last remaining segment; `None` after a full truncation.
    last_segment: Option<DerivedSegment>,
}

impl<E: Env> Log<E> {
    /// Starts truncating to `offset`; `None` if there are no records to remove.
    pub(crate) fn begin_truncate_to(&mut self, offset: Offset) -> Result<Option<Truncation<E>>, LogError> {
        if offset >= self.log_end_offset {
            mistakes::inject!(EpochWithoutRecordsIsKept => return Ok(None));
            // Removes the epoch of a leader that wrote nothing.
            self.unsynced.epochs |= self.epochs.truncate_to(self.log_end_offset);
            return Ok(None);
        }
        if offset < self.segments[0].base {
            // A tiered log keeps its start, and gets the records before `offset` from the bucket again.
            return self.begin_truncate_fully(offset.min(self.log_start_offset)).map(Some);
        }

        // A segment that starts at the offset stays, empty.
        let kept = self.segments.partition_point(|segment| segment.base <= offset);
        let truncation = self.begin_truncation(offset, kept)?;

        self.log_start_offset = self.log_start_offset.min(offset);
        self.unsynced.epochs |= self.epochs.truncate_to(offset);
        self.env.expose(self);
        Ok(Some(truncation))
    }

    /// Starts deleting all records, to restart the log at `offset`.
    pub(crate) fn begin_truncate_fully(&mut self, offset: Offset) -> Result<Truncation<E>, LogError> {
        self.begin_restart(RemoteHistory::empty_at(offset))
    }

    /// Starts deleting all local records, to continue the log after `history`.
    pub(crate) fn begin_restart(&mut self, history: RemoteHistory) -> Result<Truncation<E>, LogError> {
        let offset = history.offsets.end;
        let mut truncation = self.begin_truncation(offset, 0)?;
        if !history.offsets.is_empty() {
            self.snapshots.insert(offset);
            truncation.created = vec![
                (self.snapshot_path(offset), history.producers.to_snapshot()),
                (self.location.dir.join(LeaderEpochs::FILE_NAME), history.epochs.to_file()),
            ];
        }

        self.segments.push(Segment::empty(offset));
        self.log_start_offset = history.offsets.start;
        self.high_watermark = offset;
        // The new end is durable only after the next flush, and the old records are about to be deleted.
        self.recovery_point = self.recovery_point.min(history.offsets.start);
        self.unsynced_base = offset;

        self.unsynced.epochs |= self.epochs != history.epochs;
        self.epochs = history.epochs;
        self.producers = history.producers;
        self.env.expose(self);
        Ok(truncation)
    }

    /// Ends the log at `offset` in memory, with only its first `kept_count` segments.
    fn begin_truncation(&mut self, offset: Offset, kept_count: usize) -> Result<Truncation<E>, LogError> {
        self.check_mutable()?;
        self.state = LogState::Truncating;
        self.generation += 1;
        self.uploaded = None;
        self.local_retention_end = Offset(0);

        let removed_segments = self.segments.split_off(kept_count);
        let list =
            self.begin_unlisting(|base| removed_segments.first().is_some_and(|first| base >= first.base));
        let mut removed = Vec::new();
        for segment in removed_segments.iter().rev() {
            removed.extend(self.forget_segment(segment.base));
        }

        // A snapshot at `offset` describes only records that stay, unless none do.
        let first_outdated = if kept_count == 0 { Offset(0) } else { offset.plus(1) };
        for snapshot in self.snapshots.split_off(&first_outdated) {
            removed.push(self.snapshot_path(snapshot));
        }
        self.intact_snapshot = self.intact_snapshot.filter(|snapshot| self.snapshots.contains(snapshot));

        self.end_at(offset);
        let last_base = self.segments.last().map_or(offset, |last| last.base);
        self.unsynced_base = self.unsynced_base.min(last_base);
        let outdates_evictions = self.producer_limit.end_at(offset);

        let last = self.segments.last().map(|last| Span {
            is_partial: true,
            pending: last.transactions.pending().to_vec(),
            ..Span::whole(last.base, last.size_bytes, offset)
        });
        Ok(Truncation { files: self.files(), outdates_evictions, last, removed, list, created: Vec::new() })
    }

    /// The log file of the last segment, and its path.
    pub(super) fn last_file(&self) -> Result<NamedFile<E>, StorageError> {
        self.location.named_file(self.active().base, FileKind::Log)
    }

    /// Sets the log end offset, and moves back the offsets that must not exceed it.
    fn end_at(&mut self, offset: Offset) {
        self.log_end_offset = offset;
        self.backup.end_at(offset);
        self.high_watermark = self.high_watermark.min(offset);
        self.recovery_point = self.recovery_point.min(offset);
        self.required_flush_end = self.required_flush_end.min(offset);
        self.first_dirty_offset = self.first_dirty_offset.min(offset);
    }

    /// Finishes a truncation that leaves no old file, or fails the log when it could not be carried out.
    pub(crate) fn finish_truncation(
        &mut self,
        result: Result<Truncated, StorageError>,
    ) -> Result<(), StorageError> {
        self.truncate_last_segment(result)?;
        self.end_truncation(Ok(()))
    }

    /// Truncates the last remaining segment, or fails the log. Returns its file, which the caller syncs before
    /// [`Log::end_truncation`].
    pub(crate) fn truncate_last_segment(
        &mut self,
        result: Result<Truncated, StorageError>,
    ) -> Result<NamedFile<E>, StorageError> {
        assert!(!self.is_healthy(), "appends were accepted during a truncation");

        let installed = result.and_then(|truncated| self.install_truncated(truncated));
        let file = installed.map_err(|error| self.handle_error(error.fatal()))?;
        self.unsynced.dir = true;

        let mut batches = self.producers.entries().flat_map(|(_, producer)| &producer.batches);
        assert!(
            batches.all(|batch| batch.last_offset < self.log_end_offset),
            "the producer state has a truncated batch"
        );
        self.assert_invariants();
        Ok(file)
    }

    /// Makes the active segment and the producer state match the new end of the log. Returns the log file to sync.
    fn install_truncated(&mut self, truncated: Truncated) -> Result<NamedFile<E>, StorageError> {
        let ends_corrupt = truncated.last_segment.as_ref().is_some_and(|last| last.scanned.ends_corrupt);
        let producers = match truncated.last_segment {
            Some(last) => self.truncate_active(last)?,
            None => {
                *self.active_mut() = Segment::create(&self.location, self.log_end_offset)?;
                self.producers.clone()
            }
        };
        mistakes::inject!(TruncationKeepsProducers => let producers = self.producers.clone());
        self.install_producers(producers);

        let file = self.last_file()?;
        // No batch may be appended after corrupt bytes.
        if ends_corrupt && let Err(LogError::Storage(error)) = self.roll() {
            return Err(error);
        }
        Ok(file)
    }

    /// Truncates the active segment to the part that was scanned. Returns the producer state at its new end.
    fn truncate_active(&mut self, remaining: DerivedSegment) -> Result<ProducerState, StorageError> {
        let scan = remaining.scanned.scan;
        let corrupt = remaining.scanned.corrupt;
        self.mark_corrupt(scan.segment.base, &corrupt);

        // Batches are removed whole, so the log may end earlier than requested. Offsets that are missing
        // before a producer snapshot were compacted away.
        let snapshot = self.snapshots.last().copied().unwrap_or_default();
        let end = scan.next_offset.max(self.high_watermark).max(snapshot);
        if end < self.log_end_offset {
            self.end_at(end);
            self.unsynced.epochs |= self.epochs.truncate_to(end);
            self.env.expose(self);
        }

        // The truncation is only in the page cache until its fsync, after which the marker is removed.
        self.write_failed_fsync_marker();

        let index = self.segments.len() - 1;
        let active = &mut self.segments[index];
        active.truncate(&self.location, scan.segment.size_bytes)?;
        for range in &corrupt {
            active.verified.remove(&range.bytes);
        }
        active.install_indexes(&self.location, scan.segment)?;
        self.install_derived(index, self.log_end_offset, remaining.derived)
    }

    /// Accepts appends again, if the truncation is durable.
    pub(crate) fn end_truncation(&mut self, synced: Result<(), StorageError>) -> Result<(), StorageError> {
        synced.map_err(|error| self.handle_error(error.fatal()))?;
        if matches!(self.state, LogState::Truncating) {
            self.state = LogState::Healthy;
        }
        Ok(())
    }
}

impl<E: Env> Truncation<E> {
    /// Durably deletes the truncated segments, and rebuilds the state of the remaining log.
    pub async fn run(&self) -> Result<Truncated, StorageError> {
        let disk = self.files.env.disk();
        let dir = &self.files.location.dir;

        // First remove every statement that the records exist, or recovery would report them as lost.
        if let Some(list) = &self.list {
            list.write_or_remove().await?;
        }
        remove_if_exists(disk, &dir.join(FLUSHED_OFFSET.name)).await?;
        if self.outdates_evictions {
            remove_if_exists(disk, &dir.join(EVICTED_PRODUCERS.name)).await?;
        }
        if self.last.is_some() {
            // An error is tolerable. Without the marker, a power loss during the truncation looks like corruption, which a
            // repair or the next truncation removes.
            let _ = disk.open(&dir.join(TRUNCATING_FILE_NAME), OpenMode::Create);
        }

        let removal = Removal::new(self.removed.clone(), 0);
        removal.mark_deleted(disk).await?;
        sync_dir(disk, dir).await?;
        removal.purge(disk).await?;

        for (path, contents) in &self.created {
            disk.write_atomic(path, contents.clone()).await.map_err(StorageError::during("write", path))?;
        }

        let last_segment = match &self.last {
            Some(span) => Some(self.files.derive_segment(span).await?),
            None => None,
        };
        Ok(Truncated { last_segment })
    }

    /// Waits until the truncation is durable. This is not a full flush, which needs free disk space.
    pub async fn sync(&self, (path, file): NamedFile<E>) -> Result<(), StorageError> {
        file.sync().await.map_err(StorageError::during("fsync", &path))?;

        // A marker that stays only causes the next process some unnecessary work.
        for marker in [FAILED_FSYNC_FILE_NAME, TRUNCATING_FILE_NAME] {
            let _ = self.files.env.disk().remove_file(&self.files.location.dir.join(marker)).await;
        }
        Ok(())
    }
}

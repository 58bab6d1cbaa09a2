//! Truncates the end of a log, as a follower does when its log has diverged from the leader's.
//!
//! The order makes a crash at any point harmless: whole segments are renamed to `.deleted` first, newest first, so that
//! recovery always finds a prefix of the old log. Only then is the last remaining segment truncated. Appends are rejected
//! until that is durable, because a power loss could leave old and new batches mixed in an order that looks valid.

use std::path::PathBuf;

use env::{Disk, Env, File, OpenMode};
use model::Offset;

use super::corruption::CorruptScan;
use super::derivation::{Derived, LogFiles, Span};
use super::retention::ignore_missing;
use super::segment_list::ListUpdate;
use super::{FAILED_FSYNC_FILE_NAME, Log, LogState, RemoteHistory, Removal, TRUNCATING_FILE_NAME};
use crate::error::{LogError, StorageError};
use crate::leader_epochs::LeaderEpochs;
use crate::offset_file::{EVICTED_PRODUCERS, FLUSHED_OFFSET};
use crate::segment::{NamedFile, Segment};

/// A truncation in progress.
pub(crate) struct Truncation<E: Env> {
    /// The remaining files.
    files: LogFiles<E>,
    /// What remains of the last segment; `None` for a full truncation.
    last: Option<Span>,
    removed: Vec<PathBuf>,
    /// The segment list without the removed segments.
    list: Option<ListUpdate<E>>,
    /// Whether [`EVICTED_PRODUCERS`] names an offset that the log no longer has.
    outdates_evictions: bool,
    /// The files that must be durable before the new segment exists, because no local record has their content.
    created: Vec<(PathBuf, bytes::Bytes)>,
}

/// The rebuilt state of the last remaining segment, if there is one.
pub(crate) struct Truncated(Option<(CorruptScan, Derived)>);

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
        let (epochs, producers) = Default::default();
        self.begin_restart(RemoteHistory { offsets: offset..offset, epochs, producers })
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

    fn begin_truncation(&mut self, offset: Offset, kept: usize) -> Result<Truncation<E>, LogError> {
        self.check_mutable()?;
        self.state = LogState::Truncating;
        self.generation += 1;
        self.uploaded = None;
        self.local_retention_end = Offset(0);
        let removed = self.segments.split_off(kept);
        let list = self.begin_unlisting(|base| removed.first().is_some_and(|first| base >= first.base));
        let removed = removed.iter().rev().flat_map(|segment| self.forget_segment(segment.base));
        let mut removed: Vec<PathBuf> = removed.collect();
        let strays = self.snapshots.split_off(&if kept == 0 { Offset(0) } else { offset.plus(1) });
        self.intact_snapshot = self.intact_snapshot.filter(|snapshot| self.snapshots.contains(snapshot));
        removed.extend(strays.iter().map(|stray| self.snapshot_path(*stray)));
        self.end_at(offset);
        self.unsynced_base = self.unsynced_base.min(self.segments.last().map_or(offset, |last| last.base));
        let last = self.segments.last().map(|last| Span {
            is_partial: true,
            pending: last.transactions.pending().to_vec(),
            ..Span::whole(last.base, last.size_bytes, offset)
        });
        let outdates_evictions = self.producer_limit.end_at(offset);
        Ok(Truncation { files: self.files(), outdates_evictions, last, removed, list, created: Vec::new() })
    }

    /// The log file of the last segment, and its path.
    pub(super) fn last_file(&self) -> Result<NamedFile<E>, StorageError> {
        let last = &self.segments[self.segments.len() - 1];
        Ok((self.location.path(last.base, "log"), last.log_file(&self.location)?))
    }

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
        let mut must_roll = false;
        let finished = result.and_then(|truncated| {
            let location = self.location.clone();
            let producers = match truncated.0 {
                Some((CorruptScan { scan, corrupt, ends_corrupt, .. }, derived)) => {
                    must_roll = ends_corrupt;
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
                    self.write_failed_fsync_marker();
                    let active = self.active();
                    active.truncate(&location, scan.segment.size_bytes)?;
                    corrupt.iter().for_each(|corrupt| active.verified.remove(&corrupt.bytes));
                    active.install_indexes(&location, scan.segment)?;
                    self.install_derived((self.segments.len() - 1, self.log_end_offset), derived)?
                }
                None => {
                    *self.active() = Segment::create(&location, self.log_end_offset)?;
                    self.producers.clone()
                }
            };
            mistakes::inject!(TruncationKeepsProducers => let producers = self.producers.clone());
            self.install_producers(producers);
            let file = self.last_file()?;
            if must_roll && let Err(LogError::Storage(error)) = self.roll() {
                return Err(error);
            }
            Ok(file)
        });
        let file = finished.map_err(|error| self.handle_error(error.fatal()))?;
        self.unsynced.dir = true;
        let mut batches = self.producers.entries().flat_map(|(_, producer)| &producer.batches);
        assert!(
            batches.all(|batch| batch.last_offset < self.log_end_offset),
            "the producer state has a truncated batch"
        );
        self.assert_invariants();
        Ok(file)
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
        if let Some(list) = &self.list {
            list.write_or_remove().await?;
        }
        let flushed = self.files.location.dir.join(FLUSHED_OFFSET.name);
        ignore_missing(disk.remove_file(&flushed).await).map_err(StorageError::of("remove", &flushed))?;
        if self.outdates_evictions {
            let evicted = self.files.location.dir.join(EVICTED_PRODUCERS.name);
            ignore_missing(disk.remove_file(&evicted).await).map_err(StorageError::of("remove", &evicted))?;
        }
        if self.last.is_some() {
            // Without it, a power loss in the middle looks like corruption, which a repair or the next truncation removes.
            let _ = disk.open(&self.files.location.dir.join(TRUNCATING_FILE_NAME), OpenMode::Create);
        }
        let removal = Removal::new(self.removed.clone(), 0);
        removal.mark_deleted(disk).await?;
        disk.sync_dir(&self.files.location.dir)
            .await
            .map_err(StorageError::of("fsync", &self.files.location.dir))?;
        removal.purge(disk).await?;
        for (path, contents) in &self.created {
            disk.write_atomic(path, contents.clone()).await.map_err(StorageError::of("write", path))?;
        }
        match &self.last {
            Some(span) => Ok(Truncated(Some(self.files.derive_segment(span).await?))),
            None => Ok(Truncated(None)),
        }
    }

    /// Waits until the truncation is durable. This is not a full flush, which needs free disk space.
    pub async fn sync(&self, (path, file): NamedFile<E>) -> Result<(), StorageError> {
        file.sync().await.map_err(StorageError::of("fsync", &path))?;
        // A marker that stays only causes the next process some unnecessary work.
        let _ =
            self.files.env.disk().remove_file(&self.files.location.dir.join(FAILED_FSYNC_FILE_NAME)).await;
        let _ = self.files.env.disk().remove_file(&self.files.location.dir.join(TRUNCATING_FILE_NAME)).await;
        Ok(())
    }
}

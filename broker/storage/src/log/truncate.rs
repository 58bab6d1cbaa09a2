//! Truncates the end of a log, as a follower does when its log has diverged from the leader's.
//!
//! The order makes a crash at any point harmless: whole segments are renamed to `.deleted` first, newest first, so that
//! recovery always finds a prefix of the old log. Only then is the last remaining segment truncated. Appends are rejected
//! until that is durable, because a power loss could leave old and new batches mixed in an order that looks valid.

use std::path::PathBuf;
use std::sync::Arc;

use env::{Disk, Env, File, OpenMode};
use model::Offset;

use super::corruption::{CorruptScan, scan_past_corruption};
use super::retention::ignore_missing;
use super::scan::{ScanRange, rebuild_producers, scan_segment};
use super::{FAILED_FSYNC_FILE_NAME, Log, LogState, Removal, TRUNCATING_FILE_NAME};
use crate::aborted_transaction::AbortedTransaction;
use crate::config::LogConfig;
use crate::error::{LogError, StorageError};
use crate::flushed_offset;
use crate::index_file::entries;
use crate::leader_epochs::LeaderEpochs;
use crate::producer_state::ProducerState;
use crate::salvage::Bounds;
use crate::segment::{LogLocation, NamedFile, Segment};
use crate::small_file;

/// A truncation in progress.
pub(crate) struct Truncation<E: Env> {
    env: E,
    location: LogLocation<E>,
    config: Arc<LogConfig>,
    end_offset: Offset,
    /// The base offsets and sizes of the remaining segments; empty for a full truncation.
    segments: Vec<(Offset, u64)>,
    snapshots: Vec<Offset>,
    removed: Vec<PathBuf>,
}

/// The rebuilt state of the remaining log.
pub(crate) struct Truncated {
    last: Option<(CorruptScan, Vec<AbortedTransaction>)>,
    producers: ProducerState,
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
            return self.begin_truncate_fully(offset).map(Some);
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
        let truncation = self.begin_truncation(offset, 0)?;
        self.segments.push(Segment::empty(offset));
        self.log_start_offset = offset;
        self.high_watermark = offset;
        self.recovery_point = offset;
        self.unsynced_base = offset;
        self.unsynced.epochs |= self.epochs.truncate_to(Offset(0));
        self.producers = ProducerState::default();
        self.env.expose(self);
        Ok(truncation)
    }

    fn begin_truncation(&mut self, offset: Offset, kept: usize) -> Result<Truncation<E>, LogError> {
        self.check_mutable()?;
        if let Some(last) = kept.checked_sub(1) {
            self.segments[last].write_aborted(&self.location)?;
        }
        self.state = LogState::Truncating;
        self.generation += 1;
        let removed = self.segments.split_off(kept);
        let removed = removed.iter().rev().flat_map(|segment| self.forget_segment(segment.base));
        let mut removed: Vec<PathBuf> = removed.collect();
        let strays = self.snapshots.split_off(&if kept == 0 { Offset(0) } else { offset.plus(1) });
        self.intact_snapshot = self.intact_snapshot.filter(|snapshot| self.snapshots.contains(snapshot));
        removed.extend(strays.iter().map(|stray| self.snapshot_path(*stray)));
        self.end_at(offset);
        self.unsynced_base = self.unsynced_base.min(self.segments.last().map_or(offset, |last| last.base));
        Ok(Truncation {
            env: self.env.clone(),
            location: self.location.clone(),
            config: Arc::clone(&self.config),
            end_offset: offset,
            segments: self.segments.iter().map(|segment| (segment.base, segment.size_bytes)).collect(),
            snapshots: self.snapshots.iter().copied().collect(),
            removed,
        })
    }

    /// The log file of the last segment, and its path.
    pub(super) fn last_file(&self) -> Result<NamedFile<E>, StorageError> {
        let last = &self.segments[self.segments.len() - 1];
        Ok((self.location.path(last.base, "log"), last.log_file(&self.location)?))
    }

    fn end_at(&mut self, offset: Offset) {
        self.log_end_offset = offset;
        self.high_watermark = self.high_watermark.min(offset);
        self.recovery_point = self.recovery_point.min(offset);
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
            match truncated.last {
                Some((CorruptScan { scan, corrupt, ends_corrupt, .. }, aborted)) => {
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
                    active.install_aborted(&location, aborted)?;
                }
                None => *self.active() = Segment::create(&location, self.log_end_offset)?,
            }
            let producers = truncated.producers;
            mistakes::inject!(TruncationKeepsProducers => let producers = self.producers.clone());
            self.producers = producers;
            self.producers.commit(self.high_watermark);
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
        let disk = self.env.disk();
        let flushed = self.location.dir.join(flushed_offset::FILE_NAME);
        ignore_missing(disk.remove_file(&flushed).await).map_err(StorageError::of("remove", &flushed))?;
        if !self.segments.is_empty() {
            // Without it, a power loss in the middle looks like corruption, which a repair or the next truncation removes.
            let _ = disk.open(&self.location.dir.join(TRUNCATING_FILE_NAME), OpenMode::Create);
        }
        let removal = Removal::new(self.removed.clone(), 0);
        removal.mark_deleted(disk).await?;
        disk.sync_dir(&self.location.dir).await.map_err(StorageError::of("fsync", &self.location.dir))?;
        removal.purge(disk).await?;
        let Some((base, size_bytes)) = self.segments.last().copied() else {
            return Ok(Truncated { last: None, producers: ProducerState::default() });
        };
        let range = ScanRange { base, size_bytes, end_offset: self.end_offset, verify_from: None };
        let (env, location, config, end) = (&self.env, &self.location, &*self.config, self.end_offset);
        let producers_at = |offset| {
            let snapshots = self.snapshots.iter().copied();
            rebuild_producers(env, location, config, &self.segments, snapshots, offset)
        };
        let (last, producers) = match scan_segment(location, config, range, |_, _| {}).await {
            Ok(scan) if scan.torn.is_none() => {
                let last =
                    CorruptScan { scan, corrupt: Vec::new(), ends_corrupt: false, ends_unreadable: false };
                (last, producers_at(end).await?.0)
            }
            Err(error) if !error.is_unreadable() => return Err(error),
            _ => {
                let (mut producers, _) = producers_at(base).await?;
                let (end_offset, epochs) = (Offset(i64::MAX), &LeaderEpochs::default());
                let bounds =
                    Bounds { base, size_bytes, end_offset, batch_end: None, epochs, epochs_end: base };
                let last = scan_past_corruption((location, config), bounds, (end, end), |header, body| {
                    producers.apply(header, body);
                });
                (last.await?, producers)
            }
        };
        let aborted = small_file::read(&self.env, &self.location.path(base, "txnindex")).await?;
        let mut aborted = entries(base, &aborted.unwrap_or_default());
        aborted.retain(|transaction: &AbortedTransaction| transaction.last_offset < self.end_offset);
        Ok(Truncated { last: Some((last, aborted)), producers })
    }

    /// Waits until the truncation is durable. This is not a full flush, which needs free disk space.
    pub async fn sync(&self, (path, file): NamedFile<E>) -> Result<(), StorageError> {
        file.sync().await.map_err(StorageError::of("fsync", &path))?;
        // A marker that stays only causes the next process some unnecessary work.
        let _ = self.env.disk().remove_file(&self.location.dir.join(FAILED_FSYNC_FILE_NAME)).await;
        let _ = self.env.disk().remove_file(&self.location.dir.join(TRUNCATING_FILE_NAME)).await;
        Ok(())
    }
}

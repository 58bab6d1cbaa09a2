//! Cutting the log's end off, as a follower does when its leader's log went another way.
//!
//! The order makes a crash at any point harmless: whole segments are hidden first, newest first, so that what recovery
//! finds is always a prefix of the old log; only then the last segment that stays is cut. Appends are refused until that is on
//! disk: a power loss could leave old and new batches mixed, in an order that looks right.

use std::path::PathBuf;
use std::sync::Arc;

use env::{Disk, Env, File, OpenMode};
use model::Offset;

use super::corruption::{CorruptScan, scan_past_corruption};
use super::retention::ignore_missing;
use super::scan::{ScanRange, rebuild_producers, scan_segment};
use super::{Condition, FAILED_FSYNC_FILE_NAME, Log, Removal, TRUNCATING_FILE_NAME};
use crate::aborted_transaction::AbortedTransaction;
use crate::config::LogConfig;
use crate::error::{LogError, StorageError};
use crate::flushed_offset;
use crate::index_file::entries;
use crate::leader_epochs::LeaderEpochs;
use crate::producer_state::ProducerState;
use crate::salvage::Bounds;
use crate::segment::{NamedFile, Place, Segment};
use crate::small_file;

/// A truncation that was begun.
pub(crate) struct Truncation<E: Env> {
    env: E,
    place: Place<E>,
    config: Arc<LogConfig>,
    end_offset: Offset,
    /// What stays, by base offset and size; empty when the log starts anew.
    segments: Vec<(Offset, u64)>,
    snapshots: Vec<Offset>,
    removed: Vec<PathBuf>,
}

/// What the rest of the log turned out to be.
pub(crate) struct Truncated {
    last: Option<(CorruptScan, Vec<AbortedTransaction>)>,
    producers: ProducerState,
}

impl<E: Env> Log<E> {
    /// Begins to cut off everything from `offset` on; `None` when there is nothing.
    pub(crate) fn begin_truncate_to(&mut self, offset: Offset) -> Result<Option<Truncation<E>>, LogError> {
        if offset >= self.log_end_offset {
            mistakes::inject!(EpochWithoutRecordsIsKept => return Ok(None));
            // A leader that wrote nothing leaves its epoch behind.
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

    /// Begins to cut off everything and to start anew at `offset`.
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
        self.check_changeable()?;
        if let Some(last) = kept.checked_sub(1) {
            self.segments[last].write_aborted(&self.place)?;
        }
        self.condition = Condition::Truncating;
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
            place: self.place.clone(),
            config: Arc::clone(&self.config),
            end_offset: offset,
            segments: self.segments.iter().map(|segment| (segment.base, segment.size_bytes)).collect(),
            snapshots: self.snapshots.iter().copied().collect(),
            removed,
        })
    }

    /// The file in which a cut ends, and its path.
    pub(super) fn last_file(&self) -> Result<NamedFile<E>, StorageError> {
        let last = &self.segments[self.segments.len() - 1];
        Ok((self.place.path(last.base, "log"), last.log_file(&self.place)?))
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
        self.cut(result)?;
        self.end_truncation(Ok(()))
    }

    /// Cuts the last segment that stays, or fails the log. Answers its file, to be synced before [`Log::end_truncation`].
    pub(crate) fn cut(
        &mut self,
        result: Result<Truncated, StorageError>,
    ) -> Result<NamedFile<E>, StorageError> {
        let mut must_roll = false;
        let finished = result.and_then(|truncated| {
            let place = self.place.clone();
            match truncated.last {
                Some((CorruptScan { scan, corrupt, ends_corrupt, .. }, aborted)) => {
                    must_roll = ends_corrupt;
                    self.mark_corrupt(scan.segment.base, &corrupt);
                    // A batch goes as a whole, so the log may end earlier than was asked.
                    // What is missing before a snapshot of the producers was there, and is compacted away.
                    let snapshot = self.snapshots.last().copied().unwrap_or_default();
                    let end = scan.next_offset.max(self.high_watermark).max(snapshot);
                    if end < self.log_end_offset {
                        self.end_at(end);
                        self.unsynced.epochs |= self.epochs.truncate_to(end);
                        self.env.expose(self);
                    }
                    self.distrust_memory();
                    let active = self.active();
                    active.cut(&place, scan.segment.size_bytes)?;
                    corrupt.iter().for_each(|corrupt| active.checked.remove(&corrupt.bytes));
                    active.install_indexes(&place, scan.segment)?;
                    active.install_aborted(&place, aborted)?;
                }
                None => *self.active() = Segment::create(&place, self.log_end_offset)?,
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
        let file = finished.map_err(|error| self.note_failure(error.fatal()))?;
        self.unsynced.dir = true;
        let mut batches = self.producers.entries().flat_map(|(_, producer)| &producer.batches);
        assert!(
            batches.all(|batch| batch.last_offset < self.log_end_offset),
            "a cut off batch is remembered"
        );
        self.assert_invariants();
        Ok(file)
    }

    /// Takes appends again, if the cut is on disk.
    pub(crate) fn end_truncation(&mut self, synced: Result<(), StorageError>) -> Result<(), StorageError> {
        synced.map_err(|error| self.note_failure(error.fatal()))?;
        if matches!(self.condition, Condition::Truncating) {
            self.condition = Condition::Good;
        }
        Ok(())
    }
}

impl<E: Env> Truncation<E> {
    /// Hides what goes, for good, and finds out what the rest is. The hidden files may be purged at once.
    pub async fn run(&self) -> Result<Truncated, StorageError> {
        let disk = self.env.disk();
        let flushed = self.place.dir.join(flushed_offset::FILE_NAME);
        ignore_missing(disk.remove_file(&flushed).await).map_err(StorageError::of("remove", &flushed))?;
        if !self.segments.is_empty() {
            // Without it, a power loss in the middle looks like corruption, which a repair or the next truncation removes.
            let _ = disk.open(&self.place.dir.join(TRUNCATING_FILE_NAME), OpenMode::Create);
        }
        let removal = Removal::new(self.removed.clone(), 0);
        removal.hide(disk).await?;
        disk.sync_dir(&self.place.dir).await.map_err(StorageError::of("fsync", &self.place.dir))?;
        removal.purge(disk).await?;
        let Some((base, size_bytes)) = self.segments.last().copied() else {
            return Ok(Truncated { last: None, producers: ProducerState::default() });
        };
        let range = ScanRange { base, size_bytes, end_offset: self.end_offset, verify_from: None };
        let (env, place, config, end) = (&self.env, &self.place, &*self.config, self.end_offset);
        let producers_at = |offset| {
            let snapshots = self.snapshots.iter().copied();
            rebuild_producers(env, place, config, &self.segments, snapshots, offset)
        };
        let (last, producers) = match scan_segment(place, config, range, |_, _| {}).await {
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
                let last = scan_past_corruption((place, config), bounds, (end, end), |header, body| {
                    producers.apply(header, body);
                });
                (last.await?, producers)
            }
        };
        let aborted = small_file::read(&self.env, &self.place.path(base, "txnindex")).await?;
        let mut aborted = entries(base, &aborted.unwrap_or_default());
        aborted.retain(|transaction: &AbortedTransaction| transaction.last_offset < self.end_offset);
        Ok(Truncated { last: Some((last, aborted)), producers })
    }

    /// Waits until the cut is on disk. Not a whole flush, which needs room.
    pub async fn sync(&self, (path, file): NamedFile<E>) -> Result<(), StorageError> {
        file.sync().await.map_err(StorageError::of("fsync", &path))?;
        // If it stays, the next process does some work in vain.
        let _ = self.env.disk().remove_file(&self.place.dir.join(FAILED_FSYNC_FILE_NAME)).await;
        let _ = self.env.disk().remove_file(&self.place.dir.join(TRUNCATING_FILE_NAME)).await;
        Ok(())
    }
}

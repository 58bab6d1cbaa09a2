//! Recovery after an unclean shutdown: reads a log from its recovery point on and rebuilds what is derived from its batches.
//!
//! An invalid batch in the part that may not have been flushed is a torn write, and the log is truncated there. In the part
//! that is known to be flushed it is corruption, and nothing is truncated; see [`super::corruption`].

use std::collections::BTreeSet;
use std::io::{self, IoSlice};
use std::ops::Range;

use bytes::Bytes;
use env::{Disk, Env, File};
use model::Offset;
use records::BatchHeader;

use super::corruption::{CorruptScan, scan_past_corruption};
use super::derivation::{Derivation, IndexState, Span};
use super::open::{Listing, range_of};
use super::retention::ignore_missing;
use super::scan::{ScanRange, scan_segment};
use super::{Log, Unsynced};
use crate::error::{OpenError, StorageError};
use crate::leader_epochs::LeaderEpochs;
use crate::offset_file::FLUSHED_OFFSET;
use crate::producer_state::ProducerState;
use crate::salvage::Bounds;
use crate::segment::Segment;

/// How much is rewritten at once.
const REWRITE_BYTES: u64 = 1 << 20;

/// The state that recovery derives from the batches.
#[derive(Clone)]
struct Replay<'a> {
    /// The contents of `leader-epoch-checkpoint`.
    written: &'a LeaderEpochs,
    /// Everything before this offset is known to be flushed.
    flushed_end: Offset,
    /// Batches from this offset on are verified, and may exist only in the page cache.
    recovery_point: Offset,
    /// The producer and transaction state in the current segment.
    derivation: Derivation,
    epochs: LeaderEpochs,
    next_offset: Offset,
    /// The base offset of the last batch.
    last_base: Offset,
    /// The size of the current segment's batches that are before the recovery point.
    flushed_bytes: u64,
    /// Whether a batch starts later than the one that should have ended at `flushed_end`.
    skips_flushed_end: bool,
    /// Whether the leader epoch of some batch differs from `epochs`.
    has_epoch_conflict: bool,
}

impl Replay<'_> {
    fn apply(&mut self, header: &BatchHeader, body: &Bytes) {
        self.derivation.apply(header, body);
        let latest = self.epochs.latest();
        // The file has the epochs of flushed batches, and the CRC does not protect those in their headers.
        if header.base_offset >= self.flushed_end || self.epochs.epoch_of(header.base_offset).is_none() {
            self.assign_epoch(header);
        }
        self.has_epoch_conflict |= self.epochs.latest() < latest || self.epochs.verify(header).is_err();
        let unmoved_end = self.next_offset.plus(i64::from(header.last_offset_delta) + 1);
        self.skips_flushed_end |= unmoved_end == self.flushed_end && header.next_offset() > unmoved_end;
        self.last_base = header.base_offset;
        self.next_offset = header.next_offset();
        if header.last_offset() < self.recovery_point {
            self.flushed_bytes += header.size_bytes() as u64;
        }
    }

    fn assign_epoch(&mut self, header: &BatchHeader) {
        let epochs = &mut self.epochs;
        let epoch = header.leader_epoch;
        // Epochs never decrease, so either this batch or the previous one has a corrupt epoch. Verification finds it later.
        if epochs.latest() > Some(epoch) {
            match epochs.entries() {
                [.., (before, _), (_, start)] if *start == self.last_base && *before <= epoch => {
                    epochs.truncate_to(self.last_base);
                }
                _ => return,
            }
        }
        // Only the file knows of epochs that begin where batches were compacted away.
        if epochs.latest() < Some(epoch) {
            let hole = self.next_offset..header.base_offset;
            for (written, begin) in self.written.entries().iter().filter(|(_, begin)| hole.contains(begin)) {
                if epochs.latest() < Some(*written) && *written <= epoch {
                    epochs.assign(*written, *begin);
                }
            }
        }
        epochs.assign(epoch, header.base_offset);
    }
}

impl<E: Env> Log<E> {
    /// Reads everything from the recovery point on, and truncates a torn write. After a clean shutdown, which the files
    /// contradict, the recovery point is known to be exact.
    pub(super) async fn recover(&mut self, listing: &Listing, was_shut_down: bool) -> Result<(), OpenError> {
        let first = self.first_unclean(self.recovery_point);
        let start = self.segments[first].base;
        let recorded = if listing.has_flushed_offset {
            FLUSHED_OFFSET.read(&self.env, &self.location.dir).await.unwrap_or_default()
        } else {
            Offset(0)
        };
        // The cleaner flushes first, and its checkpoint is written more promptly than the recovery point.
        let flushed_end = self.recovery_point.max(recorded).max(self.first_dirty_offset);
        let flushed_end = if listing.was_truncating { Offset(0) } else { flushed_end };
        // A checkpoint may be older than a truncation, unless a clean shutdown wrote it.
        let certain_end = if was_shut_down { flushed_end } else { recorded.min(flushed_end) };
        let files = self.files();
        let mut producers = self.producers_at(start).await?.0;
        // They are evidence for holes, and are then replaced or removed.
        let mut old_snapshots = self.snapshots.split_off(&start.plus(1));
        let written = self.epochs.clone();
        // Epochs before the recovery point are durable, and their first batches may have been compacted away.
        self.epochs.truncate_to(start.max(self.recovery_point).max(flushed_end));
        self.unsynced = Unsynced {
            dir: true,
            parent: true,
            epochs: true,
            aborted: true,
            snapshots_from: Some(Offset(0)),
        };
        self.unsynced_base = start;
        let mut replay = Replay {
            written: &written,
            flushed_end,
            recovery_point: self.recovery_point,
            derivation: files.begin(Default::default(), start),
            epochs: std::mem::take(&mut self.epochs),
            next_offset: start,
            last_base: Offset(-1),
            flushed_bytes: 0,
            skips_flushed_end: false,
            has_epoch_conflict: false,
        };
        let mut kept = first;
        let mut is_torn = false;
        let mut must_roll = false;
        for index in first..self.segments.len() {
            let base = self.segments[index].base;
            let next_offset = replay.next_offset;
            if base < next_offset || base > next_offset && !self.is_compaction_gap(next_offset, base) {
                let dir = self.location.dir.display();
                if base < next_offset || base > flushed_end {
                    tracing::warn!(%dir, %next_offset, %base, "deleting unflushed segments that do not continue the log");
                    break;
                }
                tracing::error!(%dir, %next_offset, %base, "flushed records are missing between two segments; keeping the later ones");
                replay.next_offset = base;
            }
            replay.derivation = files.begin(producers.clone(), base);
            let CorruptScan { scan, corrupt, ends_corrupt, .. } =
                self.replay_segment(index, &mut replay).await?;
            let scanned_bytes = scan.segment.size_bytes;
            let unflushed = corrupt.last().map_or(replay.flushed_bytes, |last| last.bytes.end)..scanned_bytes;
            let must_rewrite = self.config.has_flush_policy() || listing.has_failed_fsync;
            mistakes::inject!(RecoveryTrustsThePageCache => let must_rewrite = false);
            if must_rewrite {
                self.rewrite_range(&self.segments[index], unflushed.clone()).await?;
            }
            // The first batch after a gap did not reach the disk, so the log ends before the gap.
            let reached = flushed_end.max(self.log_start_offset).max(self.first_dirty_offset);
            if scanned_bytes == 0 && base > next_offset.max(reached) {
                break;
            }
            replay.next_offset = scan.next_offset;
            kept = index + 1;
            must_roll = ends_corrupt;
            self.mark_corrupt(base, &corrupt);
            let segment = &mut self.segments[index];
            if let Some(reason) = scan.torn.as_ref().filter(|_| scanned_bytes < segment.size_bytes) {
                tracing::warn!(path = %self.location.path(base, "log").display(), reason,
                    truncated_bytes = segment.size_bytes - scanned_bytes, next_offset = %scan.next_offset,
                    "truncating the log at an incomplete write after its last known flush");
            }
            // Also releases unused preallocated space.
            segment.truncate(&self.location, scanned_bytes)?;
            if !unflushed.is_empty() && !replay.has_epoch_conflict {
                segment.verified.insert(unflushed);
            }
            segment.install_indexes(&self.location, scan.segment)?;
            // The segment is also responsible for the flushed offsets that are missing after it.
            let next = self.segments.get(index + 1).map(|next| next.base).filter(|_| scan.torn.is_none());
            let end = match next {
                Some(next) if next <= flushed_end => next.max(scan.next_offset),
                None if self.must_reach(scan.next_offset, certain_end) => certain_end.max(scan.next_offset),
                _ => scan.next_offset,
            };
            let index_state = if listing.has_bad_indexes(base) {
                IndexState::Lost
            } else {
                IndexState::FlushedUpTo(flushed_end)
            };
            let span = Span { index: index_state, ..Span::whole(base, scanned_bytes, end) };
            let derivation = std::mem::replace(&mut replay.derivation, files.begin(Default::default(), end));
            let derived = files.finish(&span, derivation, !corrupt.is_empty()).await?;
            if index > first {
                self.replace_snapshot(base, &producers, &mut old_snapshots)?;
            }
            producers = self.install_derived((index, end), derived)?;
            if scan.torn.is_some() {
                is_torn = true;
                break;
            }
        }
        let mut end = replay.next_offset;
        for path in old_snapshots.into_iter().map(|offset| self.snapshot_path(offset)).collect::<Vec<_>>() {
            ignore_missing(self.env.disk().remove_file(&path).await)
                .map_err(StorageError::of("remove", &path))?;
        }
        if end < certain_end && self.must_reach(end, certain_end) {
            self.mark_missing(kept.max(1) - 1, end..certain_end)?;
            end = certain_end;
            must_roll = true;
        }
        if end < flushed_end {
            tracing::warn!(dir = %self.location.dir.display(), log_end_offset = %end, flushed_offset = %flushed_end,
                "the log ends before its last flush: it was truncated just before the shutdown, or files were removed");
        }
        if end < recorded {
            self.remove_marker(FLUSHED_OFFSET.name).await?;
        }
        if is_torn || listing.has_failed_fsync || kept < self.segments.len() || end < recorded {
            self.remove_segments_from(kept.max(1)).await?;
            self.sync_truncation().await?;
        }
        self.log_end_offset = end;
        self.epochs = replay.epochs;
        self.epochs.truncate_to(end);
        // Not beyond the checkpoint, even if the log starts later: that segment's directory entry may not be durable.
        self.recovery_point = self.recovery_point.min(end);
        mistakes::inject!(RecoveryForgetsProducers => let producers = self.producers.clone());
        self.producers = producers;
        if must_roll {
            self.roll()?;
        }
        Ok(())
    }

    /// Writes the snapshot at the start of a recovered segment again, unless the disk is full.
    fn replace_snapshot(
        &mut self,
        base: Offset,
        producers: &ProducerState,
        old_snapshots: &mut BTreeSet<Offset>,
    ) -> Result<(), StorageError> {
        match self.write_snapshot_of(base, producers.to_snapshot()) {
            Ok(()) => {
                old_snapshots.remove(&base);
            }
            Err(error) if error.is_transient() => {
                self.snapshots.remove(&base);
                old_snapshots.insert(base);
            }
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Applies the batches of one segment. The whole segment is verified only if its flushed part has anything
    /// unexpected.
    async fn replay_segment(
        &self,
        index: usize,
        replay: &mut Replay<'_>,
    ) -> Result<CorruptScan, StorageError> {
        let segment = &self.segments[index];
        let flushed_end = replay.flushed_end;
        replay.flushed_bytes = 0;
        replay.skips_flushed_end = false;
        let before = (segment.base < flushed_end).then(|| replay.clone());
        let verify_from = Some(self.recovery_point);
        let range = ScanRange { verify_from, verifies_transactions: true, ..range_of(segment) };
        mistakes::inject!(RecoveryChecksNoChecksums => let range = range_of(segment));
        let scan =
            scan_segment(&self.location, &self.config, range, |header, body| replay.apply(header, body))
                .await;
        // An empty segment may be left from a roll that failed, after which this one grew.
        let next =
            self.segments.get(index + 1).filter(|next| next.base <= flushed_end && next.size_bytes > 0);
        let end_offset = next.map_or(Offset(i64::MAX), |next| next.base);
        // In a compacted log, the flushed part may end in a hole.
        let batch_end = (!self.config.cleanup_policy.compact).then_some(end_offset.min(flushed_end));
        let is_suspect = match &scan {
            Ok(scan) => {
                scan.torn.is_some() && scan.next_offset <= flushed_end
                    || scan.next_offset > end_offset
                    || replay.skips_flushed_end && batch_end.is_some()
            }
            Err(error) => error.is_unreadable(),
        };
        let Some(before) = before.filter(|_| is_suspect) else {
            return Ok(CorruptScan::intact(scan?));
        };
        *replay = before;
        let base = segment.base;
        let size_bytes = segment.size_bytes;
        let epochs = replay.written;
        let bounds = Bounds { base, size_bytes, end_offset, batch_end, epochs, epochs_end: flushed_end };
        let limits = (flushed_end, Offset(i64::MAX));
        let found = scan_past_corruption((&self.location, &self.config), bounds, limits, |header, body| {
            replay.apply(header, body);
        });
        let found = found.await?;
        if found.ends_unreadable {
            // Where the log ends is unknown, and a guess could reuse offsets.
            const EIO: i32 = 5;
            return Err(StorageError::new(
                "read",
                &self.location.path(base, "log"),
                io::Error::from_raw_os_error(EIO),
            ));
        }
        Ok(found)
    }

    /// Whether a gap between two segments is legitimate, and not lost records. Apache Kafka's cleaner leaves such gaps
    /// below its checkpoint; ours never does. A follower starts a segment after a gap only if the gap is too large for
    /// one segment, which is also too large for lost unflushed records.
    pub(super) fn is_compaction_gap(&self, from: Offset, to: Offset) -> bool {
        mistakes::inject!(RecoveryAcceptsHoles => return true);
        to <= self.first_dirty_offset || to.0 - from.0 > i64::from(i32::MAX / 2)
    }

    /// Rewrites part of a segment unchanged. After a failed fsync, the kernel treats unwritten pages as clean: they can
    /// be read, even by the next process, but no later fsync writes them.
    async fn rewrite_range(&self, segment: &Segment, range: Range<u64>) -> Result<(), StorageError> {
        let path = self.location.path(segment.base, "log");
        let file = segment.log_file(&self.location)?;
        let mut position = range.start;
        while position < range.end {
            let size_bytes = (range.end - position).min(REWRITE_BYTES) as usize;
            let bytes = file.read_at(position, size_bytes).await.map_err(StorageError::of("read", &path))?;
            file.write_at(&mut [IoSlice::new(&bytes)], position).map_err(StorageError::of("write", &path))?;
            self.env.settle().await;
            position += size_bytes as u64;
        }
        Ok(())
    }

    /// Makes a truncation by recovery or by the previous process durable.
    async fn sync_truncation(&mut self) -> Result<(), StorageError> {
        let (path, file) = self.last_file()?;
        file.sync().await.map_err(StorageError::of("fsync", &path))?;
        let dir = &self.location.dir;
        self.env.disk().sync_dir(dir).await.map_err(StorageError::of("fsync", dir))
    }

    async fn remove_segments_from(&mut self, kept: usize) -> Result<(), StorageError> {
        let removed = self.segments.split_off(kept);
        self.unlist_absent_segments().await?;
        for path in removed.iter().rev().flat_map(|segment| self.forget_segment(segment.base)) {
            let result = self.env.disk().remove_file(&path).await;
            ignore_missing(result).map_err(StorageError::of("remove", &path))?;
        }
        Ok(())
    }
}

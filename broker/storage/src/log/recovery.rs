//! Recovery after an unclean shutdown: reads a log from its recovery point on and rebuilds what is derived from its batches.
//!
//! An invalid batch in the part that may not have been flushed is a torn write, and the log is truncated there. In the part
//! that is known to be flushed it is corruption, and nothing is truncated; see [`super::corruption`].
//!
//! 1. The checkpoints and marker files give the offset up to which the log was flushed ([`FlushEvidence`]).
//! 2. Each segment from the recovery point on is [replayed](replay), and gets new indexes and a new producer snapshot. This
//!    stops at a torn write, or at an unflushed segment that does not continue the previous one.
//! 3. If records that were certainly flushed are missing at the end, a [placeholder](super::missing) keeps their offsets.
//! 4. The segments after the end are deleted, and the truncation is made durable before anything is appended.
//!
//! Recovery never advances the recovery point: what it has read may exist only in the page cache.

mod replay;

use std::collections::BTreeSet;
use std::io::{self, IoSlice};
use std::ops::Range;

use env::{Env, File};
use model::Offset;

use self::replay::Replay;
use super::corruption::{CorruptScan, ScanLimits, scan_past_corruption};
use super::derivation::{IndexState, LogFiles, Span};
use super::listing::Listing;
use super::open::Shutdown;
use super::scan::{ScanRange, SegmentScan, scan_segment};
use super::{Log, Unsynced};
use crate::error::{OpenError, StorageError};
use crate::file_ops::{remove_if_exists, sync_dir};
use crate::offset_file::FLUSHED_OFFSET;
use crate::producer_state::ProducerState;
use crate::salvage::Bounds;
use crate::segment::Segment;

/// How much is rewritten at once.
const REWRITE_BYTES: u64 = 1 << 20;
/// Linux's error number for a failed read.
const EIO: i32 = 5;

/// What is known about how far a log was flushed.
#[derive(Clone, Copy)]
struct FlushEvidence {
    /// The offset in the [`FLUSHED_OFFSET`] file, or 0.
    recorded_end: Offset,
    /// An invalid batch before this offset is corrupt, not torn. The log may end earlier, if it was truncated since.
    flushed_end: Offset,
    /// A log that ends before this offset has lost records.
    certain_end: Offset,
}

/// The state that recovery carries from one segment to the next.
struct Recovery<'a, E: Env> {
    listing: &'a Listing,
    evidence: FlushEvidence,
    /// The log's files as recovery found them.
    files: LogFiles<E>,
    replay: Replay<'a>,
    /// The producer state at the end of the last recovered segment.
    producers: ProducerState,
    /// The snapshots after the start of the recovery that were not written again. They are removed only at the end, because
    /// they show which transactions ended among corrupt batches.
    old_snapshots: BTreeSet<Offset>,
    /// The index of the first segment to recover.
    first_index: usize,
    /// How many segments stay in the log so far.
    kept_count: usize,
    /// Whether the last recovered segment was truncated at a torn write.
    is_torn: bool,
    /// Whether the last recovered segment ends with bytes that are no batch, after which nothing may be appended.
    ends_corrupt: bool,
}

impl<E: Env> Log<E> {
    /// Reads everything from the recovery point on, and truncates a torn write. After a clean shutdown, which the files
    /// contradict, the recovery point is known to be exact.
    pub(super) async fn recover(&mut self, listing: &Listing, shutdown: Shutdown) -> Result<(), OpenError> {
        let first_index = self.first_segment_to_recover();
        let start = self.segments[first_index].base;
        let evidence = self.flush_evidence(listing, shutdown).await;

        let files = self.files();
        let producers = self.producers_at(start).await?.producers;
        let old_snapshots = self.snapshots.split_off(&start.plus(1));

        let stored_epochs = self.epochs.clone();
        // Epochs before the recovery point are durable, and their first batches may have been compacted away.
        self.epochs.truncate_to(start.max(self.recovery_point).max(evidence.flushed_end));

        // Whatever the last process wrote from here on may not be durable, so the next flush covers all of it.
        self.unsynced = Unsynced {
            dir: true,
            parent: true,
            epochs: true,
            transaction_index: true,
            snapshots_from: Some(Offset(0)),
        };
        self.unsynced_base = start;

        let replay = Replay {
            stored_epochs: &stored_epochs,
            flushed_end: evidence.flushed_end,
            recovery_point: self.recovery_point,
            derivation: files.begin(Default::default(), start),
            epochs: std::mem::take(&mut self.epochs),
            next_offset: start,
            last_base: Offset(-1),
            flushed_bytes: 0,
            skips_flushed_end: false,
            has_epoch_conflict: false,
        };
        let mut recovery = Recovery {
            listing,
            evidence,
            files,
            replay,
            producers,
            old_snapshots,
            first_index,
            kept_count: first_index,
            is_torn: false,
            ends_corrupt: false,
        };

        for index in first_index..self.segments.len() {
            let is_kept = self.recover_segment(index, &mut recovery).await?;
            if !is_kept || recovery.is_torn {
                break;
            }
        }
        self.finish_recovery(recovery).await
    }

    async fn flush_evidence(&self, listing: &Listing, shutdown: Shutdown) -> FlushEvidence {
        let recorded_end = if listing.has_flushed_offset {
            FLUSHED_OFFSET.read(&self.env, &self.location.dir).await.unwrap_or_default()
        } else {
            Offset(0)
        };

        let flushed_end = if listing.was_truncating {
            // The interrupted truncation may have removed any of the flushed records.
            Offset(0)
        } else {
            // The cleaner flushes first, and its checkpoint is written more promptly than the recovery point.
            self.recovery_point.max(recorded_end).max(self.first_dirty_offset)
        };

        // A checkpoint may be older than a truncation, unless a clean shutdown wrote it.
        let certain_end = match shutdown {
            Shutdown::Clean => flushed_end,
            Shutdown::Crash => recorded_end.min(flushed_end),
        };
        FlushEvidence { recorded_end, flushed_end, certain_end }
    }

    /// Replays a segment and rebuilds its indexes. Returns false if the log ends before it.
    async fn recover_segment(
        &mut self,
        index: usize,
        recovery: &mut Recovery<'_, E>,
    ) -> Result<bool, StorageError> {
        assert_eq!(recovery.kept_count, index, "recovery must keep a prefix of the segments");
        let base = self.segments[index].base;
        let previous_end = recovery.replay.next_offset;
        if !self.continue_replay_at(base, &mut recovery.replay) {
            return Ok(false);
        }

        recovery.replay.derivation = recovery.files.begin(recovery.producers.clone(), base);
        let scanned = self.replay_segment(index, &mut recovery.replay).await?;
        let CorruptScan { scan, corrupt, ends_corrupt, .. } = scanned;
        let scanned_bytes = scan.segment.size_bytes;

        // The batches after the recovery point, or after the last corrupt range. The scan has checked their CRCs.
        let unflushed_start = corrupt.last().map_or(recovery.replay.flushed_bytes, |last| last.bytes.end);
        let unflushed = unflushed_start..scanned_bytes;
        let must_rewrite = self.config.has_flush_policy() || recovery.listing.has_failed_fsync;
        mistakes::inject!(RecoveryTrustsThePageCache => let must_rewrite = false);
        if must_rewrite {
            self.rewrite_range(&self.segments[index], unflushed.clone()).await?;
        }

        let reached = recovery.evidence.flushed_end.max(self.log_start_offset).max(self.first_dirty_offset);
        if scanned_bytes == 0 && base > previous_end.max(reached) {
            // The first batch after a gap did not reach the disk, so the log ends before the gap.
            return Ok(false);
        }

        recovery.replay.next_offset = scan.next_offset;
        recovery.kept_count = index + 1;
        recovery.is_torn = scan.torn.is_some();
        recovery.ends_corrupt = ends_corrupt;
        self.mark_corrupt(base, &corrupt);

        let span = self.recovered_span(index, &scan, recovery);
        self.truncate_to_scan(index, scan)?;
        if !unflushed.is_empty() && !recovery.replay.has_epoch_conflict {
            self.segments[index].verified.insert(unflushed);
        }

        let empty = recovery.files.begin(ProducerState::default(), span.end);
        let derivation = std::mem::replace(&mut recovery.replay.derivation, empty);
        let derived = recovery.files.finish(&span, derivation, &corrupt).await?;
        if index > recovery.first_index {
            self.replace_snapshot(base, &recovery.producers, &mut recovery.old_snapshots)?;
        }
        recovery.producers = self.install_derived(index, span.end, derived)?;
        Ok(true)
    }

    /// Moves the replay on to the segment at `base`. Returns false if that segment overlaps the previous one, or follows
    /// unflushed records that were lost.
    fn continue_replay_at(&self, base: Offset, replay: &mut Replay<'_>) -> bool {
        let next_offset = replay.next_offset;
        if base == next_offset || (base > next_offset && self.is_compaction_gap(next_offset, base)) {
            return true;
        }

        let dir = self.location.dir.display();
        if base < next_offset || base > replay.flushed_end {
            tracing::warn!(%dir, %next_offset, %base, "deleting unflushed segments that do not continue the log");
            return false;
        }

        tracing::error!(%dir, %next_offset, %base, "flushed records are missing between two segments; keeping the later ones");
        replay.next_offset = base;
        true
    }

    /// The offsets for which the transaction state of a scanned segment is derived. They include the flushed offsets that
    /// are missing after it, because transactions may have ended there.
    fn recovered_span(&self, index: usize, scan: &SegmentScan, recovery: &Recovery<'_, E>) -> Span {
        let FlushEvidence { flushed_end, certain_end, .. } = recovery.evidence;
        let base = self.segments[index].base;

        // The segments after a torn write are about to be deleted.
        let following = if scan.torn.is_some() { None } else { self.segments.get(index + 1) };
        let end = match following {
            Some(following) if following.base <= flushed_end => following.base.max(scan.next_offset),
            None if self.must_reach(scan.next_offset, certain_end) => certain_end.max(scan.next_offset),
            _ => scan.next_offset,
        };

        let index_state = if recovery.listing.has_bad_indexes(base) {
            IndexState::Lost
        } else {
            IndexState::FlushedUpTo(flushed_end)
        };
        Span { index: index_state, ..Span::whole(base, scan.segment.size_bytes, end) }
    }

    /// Truncates a segment where its scan ended, and installs the indexes that the scan has built.
    fn truncate_to_scan(&mut self, index: usize, scan: SegmentScan) -> Result<(), StorageError> {
        let segment = &mut self.segments[index];
        let scanned_bytes = scan.segment.size_bytes;
        if let Some(reason) = &scan.torn
            && scanned_bytes < segment.size_bytes
        {
            tracing::warn!(path = %self.location.path(segment.base, "log").display(), reason,
                truncated_bytes = segment.size_bytes - scanned_bytes, next_offset = %scan.next_offset,
                "truncating the log at an incomplete write after its last known flush");
        }

        // Also releases unused preallocated space.
        segment.truncate(&self.location, scanned_bytes)?;
        segment.install_indexes(&self.location, scan.segment)
    }

    /// Ends the log after the last recovered segment, and installs the recovered state: steps 3 and 4.
    async fn finish_recovery(&mut self, recovery: Recovery<'_, E>) -> Result<(), OpenError> {
        let FlushEvidence { recorded_end, flushed_end, certain_end } = recovery.evidence;
        let kept_count = recovery.kept_count.max(1);
        for offset in recovery.old_snapshots {
            remove_if_exists(self.env.disk(), &self.snapshot_path(offset)).await?;
        }

        let mut end = recovery.replay.next_offset;
        let has_lost_end = end < certain_end && self.must_reach(end, certain_end);
        if has_lost_end {
            self.mark_missing(kept_count - 1, end..certain_end)?;
            end = certain_end;
        }
        if end < flushed_end {
            tracing::warn!(dir = %self.location.dir.display(), log_end_offset = %end, flushed_offset = %flushed_end,
                "the log ends before its last flush: it was truncated just before the shutdown, or files were removed");
        }

        let outdates_flushed_offset = end < recorded_end;
        if outdates_flushed_offset {
            self.remove_marker(FLUSHED_OFFSET.name).await?;
        }
        let has_truncated = recovery.is_torn || recovery.kept_count < self.segments.len();
        if has_truncated || outdates_flushed_offset || recovery.listing.has_failed_fsync {
            self.remove_segments_from(kept_count).await?;
            self.sync_truncation().await?;
        }

        self.log_end_offset = end;
        self.epochs = recovery.replay.epochs;
        self.epochs.truncate_to(end);
        // The recovery point does not advance even if the log starts after it: the directory entry of the first segment may
        // not be durable.
        self.recovery_point = self.recovery_point.min(end);

        let producers = recovery.producers;
        mistakes::inject!(RecoveryForgetsProducers => let producers = self.producers.clone());
        self.producers = producers;

        if recovery.ends_corrupt || has_lost_end {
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
        match self.write_snapshot_file(base, producers.to_snapshot()) {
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
        // Only a segment with flushed records may have to be replayed a second time.
        let replay_at_start = if segment.base < flushed_end { Some(replay.clone()) } else { None };

        let verify_from = Some(self.recovery_point);
        let range = ScanRange { verify_from, verifies_transactions: true, ..ScanRange::for_segment(segment) };
        mistakes::inject!(RecoveryChecksNoChecksums => let range = ScanRange::for_segment(segment));
        let scan =
            scan_segment(&self.location, &self.config, range, |header, body| replay.apply(header, body))
                .await;

        // An empty segment may be left from a roll that failed, after which this one grew.
        let next =
            self.segments.get(index + 1).filter(|next| next.base <= flushed_end && next.size_bytes > 0);
        let end_offset = next.map_or(Offset(i64::MAX), |next| next.base);
        // In a compacted log, the flushed part may end in a hole.
        let batch_end =
            if self.config.cleanup_policy.compact { None } else { Some(end_offset.min(flushed_end)) };

        let is_suspect = match &scan {
            Ok(scan) => {
                let is_invalid_where_flushed = scan.torn.is_some() && scan.next_offset <= flushed_end;
                let overlaps_next_segment = scan.next_offset > end_offset;
                let has_moved_batch = replay.skips_flushed_end && batch_end.is_some();
                is_invalid_where_flushed || overlaps_next_segment || has_moved_batch
            }
            Err(error) => error.is_unreadable(),
        };

        if is_suspect && let Some(replay_at_start) = replay_at_start {
            *replay = replay_at_start;
            let bounds = Bounds {
                base: segment.base,
                size_bytes: segment.size_bytes,
                end_offset,
                batch_end,
                epochs: replay.stored_epochs,
                epochs_end: flushed_end,
            };
            return self.replay_corrupt_segment(bounds, replay).await;
        }
        Ok(CorruptScan::intact(scan?))
    }

    /// Verifies every batch of a segment, applies the intact ones, and keeps the corrupt ranges that were flushed.
    async fn replay_corrupt_segment(
        &self,
        bounds: Bounds<'_>,
        replay: &mut Replay<'_>,
    ) -> Result<CorruptScan, StorageError> {
        let limits = ScanLimits { kept_end: replay.flushed_end, ..ScanLimits::NONE };
        let scanned = scan_past_corruption(&self.location, &self.config, bounds, limits, |header, body| {
            replay.apply(header, body);
        })
        .await?;

        if scanned.ends_unreadable {
            // Where the log ends is unknown, and a guess could reuse offsets.
            let path = self.location.path(bounds.base, "log");
            return Err(StorageError::new("read", &path, io::Error::from_raw_os_error(EIO)));
        }
        Ok(scanned)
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
            let bytes =
                file.read_at(position, size_bytes).await.map_err(StorageError::during("read", &path))?;
            file.write_at(&mut [IoSlice::new(&bytes)], position)
                .map_err(StorageError::during("write", &path))?;
            self.env.settle().await;
            position += size_bytes as u64;
        }
        Ok(())
    }

    /// Makes a truncation by recovery or by the previous process durable.
    async fn sync_truncation(&mut self) -> Result<(), StorageError> {
        let (path, file) = self.last_file()?;
        file.sync().await.map_err(StorageError::during("fsync", &path))?;
        sync_dir(self.env.disk(), &self.location.dir).await
    }

    /// Deletes the segments from `index` on. The newest is deleted first, so that a crash leaves a prefix of the log.
    async fn remove_segments_from(&mut self, index: usize) -> Result<(), StorageError> {
        let removed = self.segments.split_off(index);
        self.unlist_absent_segments().await?;

        for path in removed.iter().rev().flat_map(|segment| self.forget_segment(segment.base)) {
            remove_if_exists(self.env.disk(), &path).await?;
        }
        Ok(())
    }
}

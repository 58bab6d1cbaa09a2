//! The log's side of cleaning: selecting segments for [`crate::cleaner`], and swapping in cleaned ones.
//!
//! A compacted log has three parts. The clean part, before the first dirty offset, has been through a pass. The dirty part
//! follows. The uncleanable part at the end has the active segment, and everything that is uncommitted, too new, or not
//! backed up yet. A pass is due once the dirty part is a large enough share of the first two.

use std::collections::BTreeMap;
use std::sync::Arc;

use env::{Env, FileOf};
use model::{Offset, ProducerEpoch, ProducerId, TimestampMs};

use super::Log;
use super::replacement::CLEANED_SUFFIX;
use crate::aborted_transaction::AbortedTransaction;
use crate::config::LogConfig;
use crate::error::{ReadError, StorageError};
use crate::leader_epochs::LeaderEpochs;
use crate::log_location::LogLocation;
use crate::pages::Pages;
use crate::segment::Segment;

/// How much of a log is waiting to be cleaned.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Dirtiness {
    /// The dirty share of the cleanable bytes.
    pub ratio: f64,
    /// Whether the log's configuration requires a cleaning.
    pub is_due: bool,
}

/// The state of a log at the start of a cleaning pass.
pub(crate) struct CleaningRound<E: Env> {
    pub env: E,
    pub location: LogLocation<E>,
    pub config: Arc<LogConfig>,
    /// Everything before this offset is clean.
    pub first_dirty: Offset,
    /// The first uncleanable offset: the active segment, unstable records and records that are too new are not cleaned.
    pub end: Offset,
    /// The log must be flushed up to here first. A power loss must lose neither the newer record of a key whose older one
    /// was removed, nor the marker of a transaction whose records were treated as committed.
    pub committed_end: Offset,
    /// The segments before `end`.
    pub segments: Vec<SourceSegment>,
    /// The aborted transactions that may have records in those segments.
    pub aborted: Vec<AbortedTransaction>,
    pub epochs: LeaderEpochs,
    pub last_batches: BTreeMap<ProducerId, LastBatch>,
    pub generation: u64,
}

/// A segment to clean.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SourceSegment {
    pub base: Offset,
    /// Where the next segment starts.
    pub end: Offset,
    pub size_bytes: u64,
    /// The size of the larger index.
    pub index_bytes: u64,
}

/// The batch of a producer that must be retained to validate its next sequence number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LastBatch {
    /// The last offset of the producer's last committed batch; later ones may be truncated. `None` if there is none, as when
    /// only a marker is known.
    pub last_offset: Option<Offset>,
    pub epoch: ProducerEpoch,
}

impl<E: Env> Log<E> {
    /// How dirty the log is; `None` when it is not compacted, or too small.
    pub fn dirtiness(&mut self, now: TimestampMs, pages: &Pages) -> Result<Option<Dirtiness>, ReadError> {
        let is_compacted = self.config.cleanup_policy.compact && self.segments.len() > 1;
        if !is_compacted || self.check_mutable().is_err() {
            return Ok(None);
        }

        let first_dirty = self.valid_first_dirty();
        let cleanable_count = self.first_uncleanable(first_dirty, now, pages)?;
        let dirty = self.segment_index(first_dirty).min(cleanable_count)..cleanable_count;
        let clean_count =
            self.segments[..cleanable_count].partition_point(|segment| segment.base < first_dirty);

        let total_bytes =
            |segments: &[Segment]| segments.iter().map(|segment| segment.size_bytes).sum::<u64>();
        let dirty_bytes = total_bytes(&self.segments[dirty.clone()]);
        let all_bytes = total_bytes(&self.segments[..clean_count]) + dirty_bytes;
        if all_bytes == 0 {
            return Ok(None);
        }

        let ratio = dirty_bytes as f64 / all_bytes as f64;
        let is_due = if ratio > self.config.cleanable_ratio_min {
            true
        } else if dirty_bytes == 0 {
            false
        } else {
            let was_last_pass_partial = first_dirty < self.cleaning_target;
            was_last_pass_partial || self.exceeds_compaction_lag(dirty, now, pages)?
        };
        Ok(Some(Dirtiness { ratio, is_due }))
    }

    /// Whether a dirty record is older than `max.compaction.lag.ms`.
    fn exceeds_compaction_lag(
        &mut self,
        dirty: std::ops::Range<usize>,
        now: TimestampMs,
        pages: &Pages,
    ) -> Result<bool, ReadError> {
        let limit_ms = self.config.compaction_lag_max_ms;
        if limit_ms == i64::MAX {
            return Ok(false);
        }

        for segment in &mut self.segments[dirty] {
            segment.load(&self.location, pages)?;
            let first = segment.first_timestamp().filter(|first| *first > 0);
            if first.is_some_and(|first| first < now.0.saturating_sub(limit_ms)) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The index of the first segment that cannot be cleaned yet: it is active, has uncommitted records or an open
    /// transaction, waits for its upload, or is newer than `min.compaction.lag.ms`.
    fn first_uncleanable(
        &mut self,
        first_dirty: Offset,
        now: TimestampMs,
        pages: &Pages,
    ) -> Result<usize, ReadError> {
        let end = self.segment_index(self.last_stable_offset()).min(self.segments.len() - 1);
        let end = self.first_held_for_upload(self.segment_index(first_dirty)..end, now)?;

        let lag_ms = self.config.compaction_lag_min_ms;
        if lag_ms <= 0 {
            return Ok(end);
        }
        for index in self.segment_index(first_dirty)..end {
            let largest = match self.segments[index].largest(&self.location, pages)?.timestamp {
                ..0 => self.segments[index].modified(&self.location)?.0,
                largest => largest,
            };
            if largest > now.0.saturating_sub(lag_ms) {
                return Ok(index);
            }
        }
        Ok(end)
    }

    /// The base offsets after `offset` of the segments from which the cleaner may have removed tombstones or markers. It
    /// removes none in its first pass over a segment.
    pub(crate) fn cleaned_segments_after(&self, offset: Offset) -> Vec<Offset> {
        self.segment_base_offsets().filter(|base| offset < *base && *base < self.first_dirty_offset).collect()
    }

    /// The first dirty offset, reset to the log start offset if it is outside the log.
    fn valid_first_dirty(&self) -> Offset {
        let is_valid = (self.log_start_offset..=self.log_end_offset).contains(&self.first_dirty_offset);
        if is_valid { self.first_dirty_offset } else { self.log_start_offset }
    }

    /// Starts a cleaning pass; `None` if nothing is cleanable, or the log is moving to another directory.
    pub(crate) fn begin_cleaning(
        &mut self,
        now: TimestampMs,
        pages: &Pages,
    ) -> Result<Option<CleaningRound<E>>, ReadError> {
        self.check_mutable()?;

        let first_dirty = self.valid_first_dirty();
        let count = self.first_uncleanable(first_dirty, now, pages)?;
        let end = self.segments[count].base;
        if first_dirty >= end || self.future.is_some() {
            return Ok(None);
        }

        let aborted = self.aborted_transactions(self.segments[0].base..end, pages)?;
        self.backup.cleaned_end = self.backup.cleaned_end.max(end);

        Ok(Some(CleaningRound {
            env: self.env.clone(),
            location: self.location.clone(),
            config: Arc::clone(&self.config),
            first_dirty,
            end,
            committed_end: self.high_watermark,
            segments: (0..count).map(|index| self.source_segment(index)).collect(),
            aborted,
            epochs: self.epochs.clone(),
            last_batches: self.last_committed_batches(),
            generation: self.generation,
        }))
    }

    /// Describes the segment at `index` for a rewrite.
    pub(super) fn source_segment(&self, index: usize) -> SourceSegment {
        let segment = &self.segments[index];
        SourceSegment {
            base: segment.base,
            end: self.segment_end(index),
            size_bytes: segment.size_bytes,
            index_bytes: segment.index_bytes(),
        }
    }

    fn last_committed_batches(&self) -> BTreeMap<ProducerId, LastBatch> {
        let last_batches = self.producers.entries().map(|(id, entry)| {
            let mut offsets = entry.batches.iter().rev().map(|batch| batch.last_offset);
            let last_offset = offsets.find(|offset| *offset < self.high_watermark);
            (id, LastBatch { last_offset, epoch: entry.epoch })
        });
        last_batches.collect()
    }

    /// The log file of a segment that is being cleaned; `None` if the log has changed since the pass began.
    pub(crate) fn source_file(
        &self,
        base: Offset,
        generation: u64,
    ) -> Result<Option<Arc<FileOf<E>>>, StorageError> {
        if self.generation != generation || self.is_retired() {
            return Ok(None);
        }
        let Some(index) = self.find_segment(base) else { return Ok(None) };
        self.segments[index].log_file(&self.location).map(Some)
    }

    /// Creates the `.cleaned` files of a segment under their own log id; `None` if the log is retired.
    pub(crate) fn create_cleaned(
        &self,
        base: Offset,
    ) -> Result<Option<(LogLocation<E>, Segment)>, StorageError> {
        if self.is_retired() {
            return Ok(None);
        }
        let log = self.location.files.register_log();
        let location = LogLocation { log, temporary_suffix: CLEANED_SUFFIX, ..self.location.clone() };
        let segment = Segment::create(&location, base)?;
        Ok(Some((location, segment)))
    }

    /// Whether the source segments of a pass are unchanged.
    pub(crate) fn has_sources(&self, sources: &[SourceSegment], generation: u64) -> bool {
        if self.generation != generation || self.is_retired() {
            return false;
        }
        let Some(first) = self.find_segment(sources[0].base) else { return false };

        // A segment must follow them, because the active segment is never replaced.
        let end = sources[sources.len() - 1].end;
        let expected_bases = sources.iter().map(|source| source.base).chain([end]);
        self.segment_base_offsets().skip(first).take(sources.len() + 1).eq(expected_bases)
    }

    /// Replaces `sources` by a cleaned segment. Its files stay open until [`Log::finish_swap`], because they are yet
    /// to be renamed.
    pub(crate) fn replace_segments(
        &mut self,
        sources: &[SourceSegment],
        cleaned_log: u64,
        mut cleaned: Segment,
    ) {
        assert_eq!(cleaned.base, sources[0].base, "a rewritten segment keeps its base offset");
        let first = self.segment_index(sources[0].base);
        cleaned.transactions.stable_end = self.segments[first + sources.len() - 1].transactions.stable_end;

        for source in sources {
            self.location.files.close_segment(self.location.log, source.base);
        }
        self.location.files.move_pinned(cleaned.base, cleaned_log, self.location.log);
        self.segments.splice(first..first + sources.len(), [cleaned]);

        // Positions in the old files are invalid in the new one.
        self.uploaded.take_if(|uploaded| uploaded.end < sources[sources.len() - 1].end);
        self.generation += 1;
        self.is_renaming = true;
        self.assert_invariants();
    }

    /// The files to delete after `sources` were replaced.
    pub(crate) fn replaced_files(&mut self, sources: &[SourceSegment]) -> Vec<std::path::PathBuf> {
        let mut files: Vec<_> = sources.iter().flat_map(|source| self.segment_files(source.base)).collect();

        // Also the producer snapshots at offsets where no segment starts any more, except for the newest snapshot.
        for source in &sources[1..] {
            if self.snapshots.last() != Some(&source.base) && self.snapshots.remove(&source.base) {
                files.push(self.snapshot_path(source.base));
            }
        }
        files
    }

    /// Completes a replacement after its files were renamed, or fails the log if renaming failed.
    pub(crate) fn finish_swap(
        &mut self,
        base: Offset,
        renamed: Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        self.is_renaming = false;
        renamed.map_err(|error| self.handle_error(error.fatal()))?;
        self.location.files.close_segment(self.location.log, base);
        Ok(())
    }

    /// Sets the first dirty offset, unless the log was truncated since the pass began. `target` is where the pass would have
    /// ended if its offset map had been large enough.
    pub(crate) fn mark_cleaned(&mut self, first_dirty: Offset, target: Offset, generation: u64) {
        if self.generation == generation {
            let was_complete = self.valid_first_dirty() >= self.cleaning_target;
            self.first_dirty_offset = first_dirty;
            // The passes that follow a full offset map do not chase the records that arrive meanwhile.
            if was_complete {
                self.cleaning_target = target;
            }
        }
    }
}

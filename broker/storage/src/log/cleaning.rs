//! What a log has for the cleaner (see [`crate::cleaner`]), and how it takes cleaned segments in.

use std::collections::BTreeMap;
use std::sync::Arc;

use env::{Env, FileOf};
use model::{Offset, ProducerEpoch, ProducerId, TimestampMs};

use super::Log;
use super::replacement::CLEANED_ENDING;
use crate::aborted_transaction::AbortedTransaction;
use crate::config::LogConfig;
use crate::error::{ReadError, StorageError};
use crate::leader_epochs::LeaderEpochs;
use crate::pages::Pages;
use crate::segment::{Place, Segment};

/// How much the cleaner would find in a log.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Dirt {
    /// The share that is dirty of all that may be cleaned, by bytes.
    pub ratio: f64,
    /// Whether the log's settings ask for a cleaning.
    pub is_due: bool,
}

/// One pass of the cleaner over a log, as it was when the pass began.
pub(crate) struct CleaningRound<E: Env> {
    pub env: E,
    pub place: Place<E>,
    pub config: Arc<LogConfig>,
    /// What is before it was cleaned already.
    pub first_dirty: Offset,
    /// What is behind it is left alone: the active segment, what is not decided, and what is too young.
    pub end: Offset,
    /// Up to here the log has to be on disk first: a loss of power must take neither the newer record of a key when the
    /// older one is gone, nor the marker of a transaction whose records have counted.
    pub committed_end: Offset,
    /// The segments before `end`.
    pub segments: Vec<SourceSegment>,
    /// The aborted transactions that may have records in them.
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
    /// Of the larger index.
    pub index_bytes: u64,
}

/// What must stay of a producer for its next batch to be recognised.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LastBatch {
    /// The last offset of its last batch that is committed, since others may be cut off; none if there is no such one, as
    /// when only a marker is known.
    pub last_offset: Option<Offset>,
    pub epoch: ProducerEpoch,
}

impl<E: Env> Log<E> {
    /// How dirty the log is; `None` when it is not compacted, or too small.
    pub fn dirt(&mut self, now: TimestampMs, pages: &Pages) -> Result<Option<Dirt>, ReadError> {
        let is_compacted = self.config.cleanup_policy.compact && self.segments.len() > 1;
        if !is_compacted || self.check_changeable().is_err() {
            return Ok(None);
        }
        let first_dirty = self.valid_first_dirty();
        let end = self.first_uncleanable(first_dirty, now, pages)?;
        let first = self.segment_of(first_dirty).min(end);
        let size_of = |segments: &[Segment]| segments.iter().map(|segment| segment.size_bytes).sum::<u64>();
        let dirty_bytes = size_of(&self.segments[first..end]);
        let clean_count = self.segments[..end].partition_point(|segment| segment.base < first_dirty);
        let all_bytes = size_of(&self.segments[..clean_count]) + dirty_bytes;
        if all_bytes == 0 {
            return Ok(None);
        }
        let ratio = dirty_bytes as f64 / all_bytes as f64;
        let is_due = ratio > self.config.cleanable_ratio_min
            || dirty_bytes > 0 && self.has_waited_too_long(first..end, now, pages)?;
        Ok(Some(Dirt { ratio, is_due }))
    }

    /// Whether a record waits for longer than `max.compaction.lag.ms`.
    fn has_waited_too_long(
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
            segment.load(&self.place, pages)?;
            let first = segment.first_timestamp().filter(|first| *first > 0);
            if first.is_some_and(|first| first < now.0.saturating_sub(limit_ms)) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The index of the first segment that is not to be cleaned yet: it is active, has something that is not committed or
    /// belongs to an open transaction, or is younger than `min.compaction.lag.ms`.
    fn first_uncleanable(
        &mut self,
        first_dirty: Offset,
        now: TimestampMs,
        pages: &Pages,
    ) -> Result<usize, ReadError> {
        let end = self.segment_of(self.last_stable_offset()).min(self.segments.len() - 1);
        let lag_ms = self.config.compaction_lag_min_ms;
        if lag_ms > 0 {
            for index in self.segment_of(first_dirty)..end {
                let largest = self.segments[index].largest(&self.place, pages)?.timestamp;
                if largest > now.0.saturating_sub(lag_ms) {
                    return Ok(index);
                }
            }
        }
        Ok(end)
    }

    /// Up to where the cleaner has come. A log that starts behind that, or ends before, begins anew.
    fn valid_first_dirty(&self) -> Offset {
        let is_valid = (self.log_start_offset..=self.log_end_offset).contains(&self.first_dirty_offset);
        if is_valid { self.first_dirty_offset } else { self.log_start_offset }
    }

    /// Begins a pass of the cleaner; `None` when there is nothing for it, or the log moves.
    pub(crate) fn begin_cleaning(
        &mut self,
        now: TimestampMs,
        pages: &Pages,
    ) -> Result<Option<CleaningRound<E>>, ReadError> {
        self.check_changeable()?;
        let first_dirty = self.valid_first_dirty();
        let count = self.first_uncleanable(first_dirty, now, pages)?;
        let end = self.segments[count].base;
        if first_dirty >= end || self.future.is_some() {
            return Ok(None);
        }
        let source = |index: usize| SourceSegment {
            base: self.segments[index].base,
            end: self.segments[index + 1].base,
            size_bytes: self.segments[index].size_bytes,
            index_bytes: self.segments[index].index_bytes(),
        };
        let last_batches = self.producers.entries().map(|(id, entry)| {
            let mut offsets = entry.batches.iter().rev().map(|batch| batch.last_offset);
            let last_offset = offsets.find(|offset| *offset < self.high_watermark);
            (id, LastBatch { last_offset, epoch: entry.epoch })
        });
        Ok(Some(CleaningRound {
            env: self.env.clone(),
            place: self.place.clone(),
            config: Arc::clone(&self.config),
            first_dirty,
            end,
            committed_end: self.high_watermark,
            segments: (0..count).map(source).collect(),
            aborted: self.aborted_transactions(self.segments[0].base..end, pages)?,
            epochs: self.epochs.clone(),
            last_batches: last_batches.collect(),
            generation: self.generation,
        }))
    }

    /// The batches of a segment that is being cleaned; `None` when the log has changed since the pass began.
    pub(crate) fn source(
        &self,
        base: Offset,
        generation: u64,
    ) -> Result<Option<Arc<FileOf<E>>>, StorageError> {
        let segment = self.segments.iter().find(|segment| segment.base == base);
        match segment {
            Some(segment) if self.generation == generation && !self.is_retired() => {
                segment.log_file(&self.place).map(Some)
            }
            _ => Ok(None),
        }
    }

    /// Creates the files for a cleaned segment, at a place of its own; `None` when the log is over.
    pub(crate) fn create_cleaned(&self, base: Offset) -> Result<Option<(Place<E>, Segment)>, StorageError> {
        if self.is_retired() {
            return Ok(None);
        }
        let log = self.place.files.register_log();
        let place = Place { log, ending: CLEANED_ENDING, ..self.place.clone() };
        let segment = Segment::create(&place, base)?;
        Ok(Some((place, segment)))
    }

    /// Whether the segments of a pass are still as they were.
    pub(crate) fn has_sources(&self, sources: &[SourceSegment], generation: u64) -> bool {
        self.generation == generation
            && !self.is_retired()
            && self.segments.windows(sources.len() + 1).any(|segments| {
                let pairs = segments.iter().zip(sources);
                pairs.clone().all(|(segment, source)| segment.base == source.base)
                    && segments[sources.len()].base == sources[sources.len() - 1].end
            })
    }

    /// Puts a cleaned segment in the place of those that it was made of. Its files stay open until
    /// [`Log::settle_cleaned`], since their names are still to change.
    pub(crate) fn replace_segments(&mut self, sources: &[SourceSegment], cleaned_log: u64, cleaned: Segment) {
        let first = self.segment_of(sources[0].base);
        for source in sources {
            self.place.files.close_segment(self.place.log, source.base);
        }
        self.place.files.move_pinned(cleaned.base, cleaned_log, self.place.log);
        self.segments.splice(first..first + sources.len(), [cleaned]);
        // Positions in the old files mean nothing in the new one.
        self.generation += 1;
        self.is_renaming = true;
        self.assert_invariants();
    }

    /// The files that go when `sources` were replaced.
    pub(crate) fn replaced_files(&mut self, sources: &[SourceSegment]) -> Vec<std::path::PathBuf> {
        let mut files: Vec<_> = sources.iter().flat_map(|source| self.segment_files(source.base)).collect();
        // Those of the producers as of where no segment starts any more, unless there is none that is newer.
        for source in &sources[1..] {
            if self.snapshots.last() != Some(&source.base) && self.snapshots.remove(&source.base) {
                files.push(self.snapshot_path(source.base));
            }
        }
        files
    }

    /// Takes note that the names of a cleaned segment's files are as they are to be, or that the disk failed before.
    pub(crate) fn settle_cleaned(
        &mut self,
        base: Offset,
        renamed: Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        self.is_renaming = false;
        renamed.map_err(|error| self.note_failure(error.fatal()))?;
        self.place.files.close_segment(self.place.log, base);
        Ok(())
    }

    /// Says up to where the log is clean now, unless it was truncated since the pass began.
    pub(crate) fn note_cleaned(&mut self, first_dirty: Offset, generation: u64) {
        if self.generation == generation {
            self.first_dirty_offset = first_dirty;
        }
    }
}

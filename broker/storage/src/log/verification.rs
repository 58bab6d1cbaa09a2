//! Tracks which batches of a log are unverified, and starts repairs; see [`crate::verification`].

use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use env::Env;
use model::Offset;

use super::{Log, SourceSegment};
use crate::config::LogConfig;
use crate::error::{ReadError, StorageError};
use crate::leader_epochs::LeaderEpochs;
use crate::pages::Pages;
use crate::verification::{Unverified, UnverifiedBatches};

/// What a verification has found in a segment.
pub(crate) struct VerifiedBatches {
    /// The positions of the intact batches.
    pub intact: Range<u64>,
    /// Whether one of the intact batches is transactional.
    pub has_transactions: bool,
    /// Whether one of them is a filler.
    pub has_fillers: bool,
    /// The positions from the first corrupt batch on, if there is one.
    pub suspect: Option<Range<u64>>,
}

/// A segment that a repair rewrites.
pub(crate) struct RepairRound<E: Env> {
    pub env: E,
    pub dir: PathBuf,
    pub config: Arc<LogConfig>,
    pub source: SourceSegment,
    /// All batches of the segment.
    pub unverified: UnverifiedBatches<E>,
    pub log_start_offset: Offset,
}

impl<E: Env> Log<E> {
    /// The base offset of the first segment with batches that this process has neither written nor verified.
    pub fn unverified_segment(&self) -> Option<Offset> {
        self.unverified_segment_from(Offset(0))
    }

    /// Like [`Log::unverified_segment`], among the segments whose base offset is at least `from`.
    pub fn unverified_segment_from(&self, from: Offset) -> Option<Offset> {
        // During a truncation the file still holds the truncated batches.
        if !self.is_healthy() {
            return None;
        }

        let unverified = self
            .segments
            .iter()
            .find(|segment| segment.base >= from && segment.verified.first_gap(segment.size_bytes).is_some());
        unverified.map(|segment| segment.base)
    }

    /// Makes every batch unverified, so that the next scrub or read verifies it again.
    pub fn forget_verified(&mut self) {
        for segment in &mut self.segments {
            segment.verified.truncate(0);
        }
    }

    /// The batches that a read of `size_bytes` at `offset` passes or returns, for each segment.
    pub(crate) fn batches_read(
        &self,
        offset: Offset,
        size_bytes: u64,
        pages: &Pages,
    ) -> Result<Vec<UnverifiedBatches<E>>, ReadError> {
        let mut batches = Vec::new();
        if !self.is_healthy() {
            return Ok(batches);
        }

        for (index, segment) in self.segments.iter().enumerate().skip(self.segment_index(offset)) {
            if segment.size_bytes == 0 {
                continue;
            }

            let start = segment.search_start(&self.location, pages, offset)?;
            let found = segment.batch_at_or_after(&self.location, pages, offset)?;
            let Some((position, header)) = found else {
                // The read passes the rest of this segment, and continues in the next.
                batches.push(self.unverified(index, start..segment.size_bytes)?);
                continue;
            };

            let end = position + size_bytes.max(header.size_bytes() as u64);
            batches.push(self.unverified(index, start..end.min(segment.size_bytes))?);
            break;
        }
        Ok(batches)
    }

    /// The first unverified batches of the segment at `base`.
    pub(crate) fn unverified_in(&self, base: Offset) -> Result<Option<UnverifiedBatches<E>>, StorageError> {
        if !self.is_healthy() {
            return Ok(None);
        }
        let Some(index) = self.find_segment(base) else { return Ok(None) };

        let segment = &self.segments[index];
        let gap = segment.verified.first_gap(segment.size_bytes);
        let Some(gap) = gap else { return Ok(None) };
        self.unverified(index, gap).map(Some)
    }

    /// The batches up to position `end` that a read of `offset` has passed in a segment, unless they are verified.
    pub(super) fn unverified_to(
        &self,
        index: usize,
        pages: &Pages,
        offset: Offset,
        end: u64,
    ) -> Result<Option<UnverifiedBatches<E>>, ReadError> {
        match self.segments[index].unverified_to(&self.location, pages, offset, end)? {
            Some(range) => Ok(Some(self.unverified(index, range)?)),
            None => Ok(None),
        }
    }

    /// The batches at the positions `range` of a segment, with all that is needed to verify them without the log's lock.
    pub(super) fn unverified(
        &self,
        index: usize,
        range: Range<u64>,
    ) -> Result<UnverifiedBatches<E>, StorageError> {
        let segment = &self.segments[index];
        let end_offset = self.segment_end(index);
        Ok(Unverified {
            file: segment.log_file(&self.location)?,
            path: self.location.path(segment.base, "log"),
            base: segment.base,
            end_offset,
            must_reach_end: !self.is_active(index) && self.must_reach(segment.base, end_offset),
            size_bytes: segment.size_bytes,
            range,
            generation: self.generation,
            epochs: self.epochs.clone(),
            repeats_read: false,
        })
    }

    /// Records the result of a verification of the segment at `base`. Returns false if anything but appends has changed the
    /// log since the batches were read.
    pub(crate) fn mark_verified(&mut self, base: Offset, batches: VerifiedBatches, generation: u64) -> bool {
        if self.generation != generation || self.is_retired() {
            return false;
        }
        // Retention may have deleted the segment. The result still holds for the open file.
        let Some(index) = self.find_segment(base) else { return true };

        let segment = &mut self.segments[index];
        segment.has_transactions |= batches.has_transactions;
        segment.has_fillers |= batches.has_fillers;
        if !batches.intact.is_empty() {
            segment.verified.insert(batches.intact);
        }
        if let Some(suspect) = batches.suspect {
            segment.verified.remove(&suspect);
        }
        true
    }

    /// Whether a segment may be replaced: the log is not being truncated or moved, and has not failed or been retired.
    pub(crate) fn may_repair(&self) -> bool {
        self.is_healthy() && self.future.is_none()
    }

    /// Starts the repair of the segment that holds `offset`, and rolls it first if it is active. Returns `None` if the
    /// segment is empty, or if the log [cannot be repaired now](Log::may_repair).
    pub(crate) fn begin_repair(&mut self, offset: Offset) -> Result<Option<RepairRound<E>>, ReadError> {
        let index = self.segment_index(offset);
        if !self.may_repair() || self.segments[index].size_bytes == 0 {
            return Ok(None);
        }

        if self.is_active(index) {
            self.roll()?;
        }

        let source = self.source_segment(index);
        Ok(Some(RepairRound {
            env: self.env.clone(),
            dir: self.location.dir.clone(),
            config: Arc::clone(&self.config),
            source,
            unverified: self.unverified(index, 0..source.size_bytes)?,
            log_start_offset: self.log_start_offset,
        }))
    }

    /// Replaces the leader epochs of `offsets` by those of their batches, unless the log has changed since they were read.
    pub(crate) fn correct_epochs(&mut self, offsets: Range<Offset>, found: &LeaderEpochs, generation: u64) {
        if self.generation == generation && self.may_repair() {
            tracing::warn!(dir = %self.location.dir.display(), first_offset = offsets.start.0,
                "{} contradicts intact batches; correcting it from them", LeaderEpochs::FILE_NAME);
            self.epochs.replace(offsets, found);
            self.unsynced.epochs = true;
        }
    }

    /// Marks the log as dirty from `offset` on.
    pub(crate) fn mark_dirty(&mut self, offset: Offset) {
        self.first_dirty_offset = self.first_dirty_offset.min(offset);
    }
}

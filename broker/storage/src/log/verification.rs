//! Tracks which batches of a log are unverified, and starts repairs; see [`crate::verification`].

use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use env::Env;
use model::Offset;

use super::{Log, LogState, SourceSegment};
use crate::config::LogConfig;
use crate::error::{ReadError, StorageError};
use crate::leader_epochs::LeaderEpochs;
use crate::pages::Pages;
use crate::verification::{Unverified, UnverifiedOf};

/// A segment that a repair rewrites.
pub(crate) struct RepairRound<E: Env> {
    pub env: E,
    pub dir: PathBuf,
    pub config: Arc<LogConfig>,
    pub source: SourceSegment,
    /// All batches of the segment.
    pub unverified: UnverifiedOf<E>,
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
        let mut segments = self.segments.iter().filter(|_| matches!(self.state, LogState::Healthy));
        let unverified = segments
            .find(|segment| segment.base >= from && segment.verified.first_gap(segment.size_bytes).is_some());
        unverified.map(|segment| segment.base)
    }

    /// Makes every batch unverified, so that the next scrub or read verifies it again.
    pub fn forget_verified(&mut self) {
        self.segments.iter_mut().for_each(|segment| segment.verified.truncate(0));
    }

    /// The batches that a read of `size_bytes` at `offset` passes or returns, for each segment.
    pub(crate) fn batches_read(
        &self,
        offset: Offset,
        size_bytes: u64,
        pages: &Pages,
    ) -> Result<Vec<UnverifiedOf<E>>, ReadError> {
        let mut batches = Vec::new();
        if !matches!(self.state, LogState::Healthy) {
            return Ok(batches);
        }
        for (index, segment) in self.segments.iter().enumerate().skip(self.segment_of(offset)) {
            if segment.size_bytes == 0 {
                continue;
            }
            let start = segment.search_start(&self.location, pages, offset)?;
            let found = segment.batch_at_or_after(&self.location, pages, offset)?;
            let end = found
                .map_or(u64::MAX, |(position, header)| position + size_bytes.max(header.size_bytes() as u64));
            batches.push(self.unverified(index, start..end.min(segment.size_bytes))?);
            if found.is_some() {
                break;
            }
        }
        Ok(batches)
    }

    /// The first unverified batches of the segment at `base`.
    pub(crate) fn unverified_in(&self, base: Offset) -> Result<Option<UnverifiedOf<E>>, StorageError> {
        let index = self.segments.iter().position(|segment| segment.base == base);
        let Some(index) = index.filter(|_| matches!(self.state, LogState::Healthy)) else {
            return Ok(None);
        };
        let segment = &self.segments[index];
        let gap = segment.verified.first_gap(segment.size_bytes);
        gap.map(|range| self.unverified(index, range)).transpose()
    }

    /// The batches up to position `end` that a read of `offset` has passed in a segment, unless they are verified.
    pub(super) fn unverified_to(
        &self,
        index: usize,
        pages: &Pages,
        offset: Offset,
        end: u64,
    ) -> Result<Option<UnverifiedOf<E>>, ReadError> {
        let range = self.segments[index].unverified_to(&self.location, pages, offset, end)?;
        Ok(range.map(|range| self.unverified(index, range)).transpose()?)
    }

    pub(super) fn unverified(
        &self,
        index: usize,
        range: Range<u64>,
    ) -> Result<UnverifiedOf<E>, StorageError> {
        let segment = &self.segments[index];
        let end = self.end_of(index);
        let unverified = segment.unverified(&self.location, range, end, (self.generation, &self.epochs))?;
        Ok(Unverified {
            must_reach_end: index + 1 < self.segments.len() && self.must_reach(segment.base, end),
            ..unverified
        })
    }

    /// Marks `intact`, which may have transactions, as verified, and `suspect`, which starts at a corrupt batch, as
    /// unverified. Returns false if anything but appends has changed the log since they were read.
    pub(crate) fn mark_verified(
        &mut self,
        base: Offset,
        (intact, has_transactions): (Range<u64>, bool),
        suspect: Option<Range<u64>>,
        generation: u64,
    ) -> bool {
        let is_same = self.generation == generation && !self.is_retired();
        if is_same && let Some(segment) = self.segments.iter_mut().find(|segment| segment.base == base) {
            segment.has_transactions |= has_transactions;
            if !intact.is_empty() {
                segment.verified.insert(intact);
            }
            if let Some(suspect) = suspect {
                segment.verified.remove(&suspect);
            }
        }
        is_same
    }

    /// Whether a segment may be replaced: the log is not being truncated or moved, and has not failed or been retired.
    pub(crate) fn may_repair(&self) -> bool {
        matches!(self.state, LogState::Healthy) && self.future.is_none()
    }

    /// Starts the repair of the segment that holds `at`, and rolls it first if it is active. Returns `None` if the
    /// segment is empty, or if the log [cannot be repaired now](Log::may_repair).
    pub(crate) fn begin_repair(&mut self, at: Offset) -> Result<Option<RepairRound<E>>, ReadError> {
        let index = self.segment_of(at);
        if !self.may_repair() || self.segments[index].size_bytes == 0 {
            return Ok(None);
        }
        if index + 1 == self.segments.len() {
            self.roll()?;
        }
        let segment = &self.segments[index];
        let source = SourceSegment {
            base: segment.base,
            end: self.end_of(index),
            size_bytes: segment.size_bytes,
            index_bytes: segment.index_bytes(),
        };
        Ok(Some(RepairRound {
            env: self.env.clone(),
            dir: self.location.dir.clone(),
            config: Arc::clone(&self.config),
            source,
            unverified: self.unverified(index, 0..segment.size_bytes)?,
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

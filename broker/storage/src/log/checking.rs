//! What of a log this process has neither written nor checked, and what is done about damage there; see [`crate::damage`].

use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use env::Env;
use model::Offset;

use super::{Condition, Log, SourceSegment};
use crate::config::LogConfig;
use crate::damage::{Unchecked, UncheckedOf};
use crate::error::{ReadError, StorageError};
use crate::leader_epochs::LeaderEpochs;
use crate::pages::Pages;

/// A segment that is to be written anew.
pub(crate) struct MendingRound<E: Env> {
    pub env: E,
    pub dir: PathBuf,
    pub config: Arc<LogConfig>,
    pub source: SourceSegment,
    /// All of it.
    pub unchecked: UncheckedOf<E>,
    pub log_start_offset: Offset,
}

impl<E: Env> Log<E> {
    /// The base offset of the first segment that has batches which this process has neither written nor checked.
    pub fn unchecked_segment(&self) -> Option<Offset> {
        self.unchecked_segment_from(Offset(0))
    }

    /// The same among the segments whose base offset is at least `from`.
    pub fn unchecked_segment_from(&self, from: Offset) -> Option<Offset> {
        // While a truncation is under way the file still holds what is cut off.
        let mut segments = self.segments.iter().filter(|_| matches!(self.condition, Condition::Good));
        let unchecked = segments
            .find(|segment| segment.base >= from && segment.checked.first_gap(segment.size_bytes).is_some());
        unchecked.map(|segment| segment.base)
    }

    /// Makes every batch unverified, so that the next scrub or read verifies it again.
    pub fn forget_checked(&mut self) {
        self.segments.iter_mut().for_each(|segment| segment.checked.cut(0));
    }

    /// The batches that a read of `size_bytes` at `offset` passes or returns, for each segment.
    pub(crate) fn batches_read(
        &self,
        offset: Offset,
        size_bytes: u64,
        pages: &Pages,
    ) -> Result<Vec<UncheckedOf<E>>, ReadError> {
        let mut batches = Vec::new();
        if !matches!(self.condition, Condition::Good) {
            return Ok(batches);
        }
        for (index, segment) in self.segments.iter().enumerate().skip(self.segment_of(offset)) {
            if segment.size_bytes == 0 {
                continue;
            }
            let start = segment.search_start(&self.place, pages, offset)?;
            let found = segment.batch_at_or_after(&self.place, pages, offset)?;
            let end = found
                .map_or(u64::MAX, |(position, header)| position + size_bytes.max(header.size_bytes() as u64));
            batches.push(self.unchecked(index, start..end.min(segment.size_bytes))?);
            if found.is_some() {
                break;
            }
        }
        Ok(batches)
    }

    /// The first batches of that kind in a segment.
    pub(crate) fn unchecked_in(&self, base: Offset) -> Result<Option<UncheckedOf<E>>, StorageError> {
        let index = self.segments.iter().position(|segment| segment.base == base);
        let Some(index) = index.filter(|_| matches!(self.condition, Condition::Good)) else {
            return Ok(None);
        };
        let segment = &self.segments[index];
        let gap = segment.checked.first_gap(segment.size_bytes);
        gap.map(|range| self.unchecked(index, range)).transpose()
    }

    /// What a read of `offset` has gone through in a segment up to the position `end`, unless it is known to be intact.
    pub(super) fn unchecked_to(
        &self,
        index: usize,
        pages: &Pages,
        offset: Offset,
        end: u64,
    ) -> Result<Option<UncheckedOf<E>>, ReadError> {
        let range = self.segments[index].unchecked_to(&self.place, pages, offset, end)?;
        Ok(range.map(|range| self.unchecked(index, range)).transpose()?)
    }

    fn unchecked(&self, index: usize, range: Range<u64>) -> Result<UncheckedOf<E>, StorageError> {
        let (segment, end) = (&self.segments[index], self.end_of(index));
        let unchecked = segment.unchecked(&self.place, range, end, (self.generation, &self.epochs))?;
        Ok(Unchecked {
            must_reach_end: index + 1 < self.segments.len() && self.must_reach(segment.base, end),
            ..unchecked
        })
    }

    /// Takes note of batches that are intact, and of those from a corrupt one on. Whether the log was not changed since they were read, but for its end.
    pub(crate) fn note_checked(
        &mut self,
        base: Offset,
        intact: Range<u64>,
        suspect: Option<Range<u64>>,
        generation: u64,
    ) -> bool {
        let is_same = self.generation == generation && !self.is_retired();
        if is_same && let Some(segment) = self.segments.iter_mut().find(|segment| segment.base == base) {
            if !intact.is_empty() {
                segment.checked.insert(intact);
            }
            if let Some(suspect) = suspect {
                segment.checked.remove(&suspect);
            }
        }
        is_same
    }

    /// Whether a segment may be replaced: the log is not being truncated or moved, and has not failed or been retired.
    pub(crate) fn may_repair(&self) -> bool {
        matches!(self.condition, Condition::Good) && self.future.is_none()
    }

    /// Begins to write the segment that holds `at` anew, which is the active one no more then; `None` when there is nothing in
    /// it, or the log is being cut, or over.
    pub(crate) fn begin_mending(&mut self, at: Offset) -> Result<Option<MendingRound<E>>, ReadError> {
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
        Ok(Some(MendingRound {
            env: self.env.clone(),
            dir: self.place.dir.clone(),
            config: Arc::clone(&self.config),
            source,
            unchecked: self.unchecked(index, 0..segment.size_bytes)?,
            log_start_offset: self.log_start_offset,
        }))
    }

    /// Replaces the leader epochs of `offsets` by those of their batches, unless the log has changed since they were read.
    pub(crate) fn correct_epochs(&mut self, offsets: Range<Offset>, found: &LeaderEpochs, generation: u64) {
        if self.generation == generation && self.may_repair() {
            tracing::warn!(dir = %self.place.dir.display(), first_offset = offsets.start.0,
                "{} contradicts intact batches; correcting it from them", LeaderEpochs::FILE_NAME);
            self.epochs.replace(offsets, found);
            self.unsynced.epochs = true;
        }
    }

    /// Says that the cleaner has work from `offset` on.
    pub(crate) fn note_dirty(&mut self, offset: Offset) {
        self.first_dirty_offset = self.first_dirty_offset.min(offset);
    }
}

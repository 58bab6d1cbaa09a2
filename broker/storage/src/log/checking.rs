//! What of a log this process has neither written nor checked, and what is done about damage there; see [`crate::damage`].

use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use env::Env;
use model::Offset;

use super::{Condition, Log, SourceSegment};
use crate::config::LogConfig;
use crate::damage::UncheckedOf;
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
    /// Of the log.
    pub epochs: LeaderEpochs,
}

impl<E: Env> Log<E> {
    /// The base offset of the first segment that has batches which this process has neither written nor checked.
    pub fn unchecked_segment(&self) -> Option<Offset> {
        // While a truncation is under way the file still holds what is cut off.
        let mut segments = self.segments.iter().filter(|_| matches!(self.condition, Condition::Good));
        let unchecked = segments.find(|segment| segment.checked.first_gap(segment.size_bytes).is_some());
        unchecked.map(|segment| segment.base)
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
        self.segments[index].unchecked(&self.place, range, self.end_of(index), self.generation)
    }

    /// Takes note of batches that are intact. Whether the log was not changed since they were read, but for its end.
    pub(crate) fn note_checked(&mut self, base: Offset, range: Range<u64>, generation: u64) -> bool {
        let is_same = self.generation == generation && !self.is_retired();
        if is_same
            && !range.is_empty()
            && let Some(segment) = self.segments.iter_mut().find(|segment| segment.base == base)
        {
            segment.checked.insert(range);
        }
        is_same
    }

    /// Begins to write the segment that holds `at` anew, which is the active one no more then; `None` when there is nothing in
    /// it, or the log is being cut, or over.
    pub(crate) fn begin_mending(&mut self, at: Offset) -> Result<Option<MendingRound<E>>, ReadError> {
        let index = self.segment_of(at);
        let may = matches!(self.condition, Condition::Good) && self.future.is_none();
        if !may || self.segments[index].size_bytes == 0 {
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
            epochs: self.epochs.clone(),
        }))
    }

    /// Says that the cleaner has work from `offset` on.
    pub(crate) fn note_dirty(&mut self, offset: Offset) {
        self.first_dirty_offset = self.first_dirty_offset.min(offset);
    }
}

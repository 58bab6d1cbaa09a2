//! The states of the records in flight, kept as spans of consecutive records that share a state.
//!
//! The spans cover the offsets from the start offset to the end without holes, and the first span is never finished. An
//! edit splits the spans at both ends of its range. Spans are never joined: they are dropped when the start offset
//! passes them. Which changes are allowed is decided in the parent module.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use model::{Instant, Offset};

use super::{DeadLetterCause, WriteNumber};
use crate::state::DeliveryState;

#[derive(Debug)]
pub(super) struct Spans {
    start: Offset,
    end: Offset,
    by_start: BTreeMap<Offset, Span>,
}

/// Consecutive records in the same state. The default describes records that were never delivered.
#[derive(Clone, Debug, Default)]
pub(super) struct Span {
    end: Offset,
    pub(super) status: Status,
    pub(super) delivery_count: i16,
    /// The number of records in the last delivery that included these.
    pub(super) last_delivery_size: i64,
    /// The write that stores the status.
    pub(super) write: WriteNumber,
}

/// The state of a record in the leader's memory.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Status {
    #[default]
    Available,
    Acquired(Lock),
    /// The record is on its way to the dead-letter queue. The cause is not stored, so a new leader lacks it.
    Archiving(Option<DeadLetterCause>),
    /// The record is never delivered again, and is stored in this state.
    Finished(DeliveryState),
}

/// A member's exclusive hold on records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Lock {
    pub(super) member_id: Arc<str>,
    pub(super) deadline: Instant,
}

impl Spans {
    pub(super) fn new(start: Offset) -> Self {
        Self { start, end: start, by_start: BTreeMap::new() }
    }

    /// The start offset: that of the first record that is not finished.
    pub(super) fn start(&self) -> Offset {
        self.start
    }

    /// The offset after the last span. No record from here on was ever acquired.
    pub(super) fn end(&self) -> Offset {
        self.end
    }

    pub(super) fn size_bytes(&self) -> usize {
        // The nodes of a B-tree may be half empty.
        self.by_start.len() * 2 * size_of::<(Offset, Span)>()
    }

    /// All spans in order, each with its offsets.
    pub(super) fn iter(&self) -> impl Iterator<Item = (Range<Offset>, &Span)> {
        self.by_start.iter().map(|(start, span)| (*start..span.end, span))
    }

    /// The spans that overlap `range`, each with those of its offsets that are in `range`.
    pub(super) fn overlapping(&self, range: Range<Offset>) -> impl Iterator<Item = (Range<Offset>, &Span)> {
        let first_span = self.by_start.range(..=range.start).next_back();
        let first_start = first_span.map_or(range.start, |(start, _)| *start);

        self.by_start
            .range(first_start..)
            .map(move |(start, span)| (range.start.max(*start)..range.end.min(span.end), span))
            .take_while(|(overlap, _)| !overlap.is_empty())
    }

    /// Edits the records of `range` from the start offset on, and then advances the start offset past finished records.
    pub(super) fn edit(&mut self, range: Range<Offset>, edit: impl Fn(&mut Span)) {
        let range = range.start.max(self.start)..range.end;
        if range.is_empty() {
            return;
        }

        self.extend_to(range.end);
        self.split_at(range.start);
        self.split_at(range.end);
        for (_, span) in self.by_start.range_mut(range) {
            edit(span);
        }

        self.advance_start();
    }

    /// Whether the spans cover exactly the offsets from the start to the end.
    pub(super) fn are_contiguous(&self) -> bool {
        let mut expected_start = self.start;
        for (offsets, _) in self.iter() {
            if offsets.start != expected_start || offsets.is_empty() {
                return false;
            }
            expected_start = offsets.end;
        }
        expected_start == self.end
    }

    fn extend_to(&mut self, end: Offset) {
        if end > self.end {
            self.by_start.insert(self.end, Span { end, ..Span::default() });
            self.end = end;
        }
    }

    /// Makes `offset` a boundary between spans, if it is inside of one.
    fn split_at(&mut self, offset: Offset) {
        let Some((_, span)) = self.by_start.range_mut(..offset).next_back() else { return };
        if span.end > offset {
            let second_half = span.clone();
            span.end = offset;
            self.by_start.insert(offset, second_half);
        }
    }

    fn advance_start(&mut self) {
        while let Some(first) = self.by_start.first_entry()
            && first.get().status.is_finished()
        {
            assert_eq!(*first.key(), self.start, "the start offset skips no record");
            self.start = first.remove().end;
        }
    }
}

impl Status {
    pub(super) const ARCHIVED: Self = Self::Finished(DeliveryState::Archived);

    pub(super) fn from_stored(state: DeliveryState) -> Self {
        match state {
            DeliveryState::Available => Self::Available,
            DeliveryState::Archiving => Self::Archiving(None),
            DeliveryState::Acknowledged | DeliveryState::Archived => Self::Finished(state),
            // The codes ascend with a record's progress.
            DeliveryState::Unknown(code) if code > DeliveryState::Archived.code() => Self::Finished(state),
            DeliveryState::Unknown(_) => Self::Available,
        }
    }

    pub(super) fn to_stored(&self) -> DeliveryState {
        match self {
            Self::Available | Self::Acquired(_) => DeliveryState::Available,
            Self::Archiving(_) => DeliveryState::Archiving,
            Self::Finished(state) => *state,
        }
    }

    pub(super) fn lock(&self) -> Option<&Lock> {
        match self {
            Self::Acquired(lock) => Some(lock),
            _ => None,
        }
    }

    pub(super) fn is_archiving(&self) -> bool {
        matches!(self, Self::Archiving(_))
    }

    pub(super) fn is_finished(&self) -> bool {
        matches!(self, Self::Finished(_))
    }
}

pub(super) fn offset_count(offsets: &Range<Offset>) -> i64 {
    offsets.end.0 - offsets.start.0
}

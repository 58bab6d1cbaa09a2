//! The stored state of one group in one partition.
//!
//! The state is a start offset, before which every record is finished, and batches that describe later records. A
//! leader writes only the batches that have changed. Where batches overlap, the one that is further along wins (see
//! [`combine`]), so a write that is repeated or arrives late takes no record back to an earlier state.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::{LeaderEpoch, Offset, Uuid};

/// The start offset until a leader has applied `share.auto.offset.reset`.
pub const UNSET_OFFSET: Offset = Offset(-1);
/// The value of [`ShareState::complete_count`] while it is not known.
pub(crate) const UNKNOWN_COUNT: i32 = -1;

/// A group and a partition. The hash of the text `group:topic id:partition` selects the share coordinator.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[allow(missing_docs)] // the names are the protocol's
pub struct ShareKey {
    pub group_id: Arc<str>,
    pub topic_id: Uuid,
    pub partition: i32,
}

impl std::fmt::Display for ShareKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}:{}:{}", self.group_id, self.topic_id, self.partition)
    }
}

impl ShareKey {
    /// Parses `group:topic id:partition`. The group id may contain colons.
    pub fn parse(text: &str) -> Option<Self> {
        let mut parts = text.rsplitn(3, ':');
        let partition = parts.next()?.parse().ok()?;
        let topic_id = parts.next()?.parse().ok()?;
        let group_id = parts.next()?;
        if group_id.trim().is_empty() {
            return None;
        }
        Some(Self { group_id: group_id.into(), topic_id, partition })
    }
}

/// The stored state of a record. Locks are not stored, so a locked record counts as available.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeliveryState {
    /// The record is still to be delivered.
    Available,
    /// A member has accepted the record.
    Acknowledged,
    /// The record is on its way to the dead-letter queue, and so not finished.
    Archiving,
    /// The record is finished, although no member has accepted it.
    Archived,
    /// Any other code in a request or in the log. It is passed on unchanged.
    Unknown(i8),
}

impl DeliveryState {
    pub(crate) fn from_code(code: i8) -> Self {
        match code {
            0 => Self::Available,
            2 => Self::Acknowledged,
            3 => Self::Archiving,
            4 => Self::Archived,
            _ => Self::Unknown(code),
        }
    }

    pub(crate) fn code(self) -> i8 {
        match self {
            Self::Available => 0,
            Self::Acknowledged => 2,
            Self::Archiving => 3,
            Self::Archived => 4,
            Self::Unknown(code) => code,
        }
    }
}

/// Consecutive records in the same state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs)] // the names are the protocol's
pub struct StateBatch {
    pub first_offset: Offset,
    pub last_offset: Offset,
    pub delivery_state: DeliveryState,
    pub delivery_count: i16,
}

/// Every message has a type of its own for a [`StateBatch`], with the same fields.
macro_rules! wire_conversions {
    ($($message:ident),*) => {$(
        impl From<&wire::$message::StateBatch> for StateBatch {
            fn from(batch: &wire::$message::StateBatch) -> Self {
                Self {
                    first_offset: Offset(batch.first_offset),
                    last_offset: Offset(batch.last_offset),
                    delivery_state: DeliveryState::from_code(batch.delivery_state),
                    delivery_count: batch.delivery_count,
                }
            }
        }

        impl From<&StateBatch> for wire::$message::StateBatch {
            fn from(batch: &StateBatch) -> Self {
                Self {
                    first_offset: batch.first_offset.0,
                    last_offset: batch.last_offset.0,
                    delivery_state: batch.delivery_state.code(),
                    delivery_count: batch.delivery_count,
                }
            }
        }
    )*};
}

wire_conversions!(
    read_share_group_state_response,
    write_share_group_state_request,
    share_snapshot_value,
    share_update_value
);

/// Converts batches to or from those of a message.
pub(crate) fn convert_batches<'a, Source, Target: From<&'a Source>>(batches: &'a [Source]) -> Vec<Target> {
    batches.iter().map(Target::from).collect()
}

/// The whole state, or a change of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShareState {
    /// The epoch that grows when the group's offsets are reset. It fences writes from before the reset.
    pub state_epoch: i32,
    /// The epoch of the last leader that has read the state. It fences earlier leaders.
    pub leader_epoch: LeaderEpoch,
    /// The offset before which all records are finished, or [`UNSET_OFFSET`].
    pub start_offset: Offset,
    /// The number of finished records after the start offset; -1 if unknown.
    pub complete_count: i32,
    /// The states of the records from the start offset on. A record in no batch is still to be delivered.
    pub batches: Vec<StateBatch>,
}

impl Default for ShareState {
    fn default() -> Self {
        Self {
            state_epoch: 0,
            leader_epoch: LeaderEpoch(0),
            start_offset: UNSET_OFFSET,
            complete_count: UNKNOWN_COUNT,
            batches: Vec::new(),
        }
    }
}

impl ShareState {
    /// The log end offset at which the group has no lag.
    pub fn position(&self) -> Option<Offset> {
        if self.start_offset < Offset(0) || self.complete_count < 0 {
            return None;
        }
        Some(Offset(self.start_offset.0.saturating_add(self.complete_count.into())))
    }

    /// The state without its batches.
    pub(crate) fn summary(&self) -> Self {
        Self { batches: Vec::new(), ..*self }
    }

    /// Applies a change. The state epoch stays as it is.
    pub(crate) fn merge(&mut self, change: &Self) {
        if change.start_offset != UNSET_OFFSET {
            self.start_offset = change.start_offset;
        }
        self.leader_epoch = self.leader_epoch.max(change.leader_epoch);
        self.complete_count = change.complete_count;
        self.batches = combine(self.batches.iter().chain(&change.batches), self.start_offset);
    }
}

/// The precedence of a batch among those that overlap it. The fields are compared in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    delivery_count: i16,
    state_code: i8,
    /// The batch's position in the input, which keeps equal batches apart.
    index: usize,
}

/// An offset at which a batch starts or ends.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Boundary {
    offset: Offset,
    batch: Rank,
}

/// Turns any batches into sorted ones without overlaps, from `start_offset` on. As in Kafka, the higher delivery count
/// wins, and then the higher state code.
///
/// The function visits the boundaries of all batches in order. The offsets between two neighbouring boundaries are
/// covered by the same batches, and get the state of the one with the highest rank.
pub(crate) fn combine<'a>(
    batches: impl IntoIterator<Item = &'a StateBatch>,
    start_offset: Offset,
) -> Vec<StateBatch> {
    let boundaries = sorted_boundaries(batches, start_offset);
    let mut covering = BTreeSet::new();
    let mut combined = Vec::new();

    for (boundary, next) in boundaries.iter().zip(boundaries.iter().skip(1)) {
        let batch_ends_here = covering.remove(&boundary.batch);
        if !batch_ends_here {
            covering.insert(boundary.batch);
        }
        if boundary.offset == next.offset {
            continue;
        }

        let Some(winner) = covering.last() else { continue };
        let batch = StateBatch {
            first_offset: boundary.offset,
            last_offset: next.offset.plus(-1),
            delivery_state: DeliveryState::from_code(winner.state_code),
            delivery_count: winner.delivery_count,
        };
        push_or_extend(&mut combined, batch);
    }
    combined
}

/// Both boundaries of each batch that has offsets from `start_offset` on.
fn sorted_boundaries<'a>(
    batches: impl IntoIterator<Item = &'a StateBatch>,
    start_offset: Offset,
) -> Vec<Boundary> {
    let mut boundaries = Vec::new();
    for (index, batch) in batches.into_iter().enumerate() {
        let start = batch.first_offset.max(start_offset);
        let end = Offset(batch.last_offset.0.saturating_add(1));
        if start >= end {
            continue;
        }

        let rank =
            Rank { delivery_count: batch.delivery_count, state_code: batch.delivery_state.code(), index };
        boundaries.push(Boundary { offset: start, batch: rank });
        boundaries.push(Boundary { offset: end, batch: rank });
    }

    boundaries.sort();
    boundaries
}

/// Appends `batch`, or extends the last batch if `batch` continues it.
fn push_or_extend(batches: &mut Vec<StateBatch>, batch: StateBatch) {
    if let Some(last) = batches.last_mut()
        && last.last_offset.plus(1) == batch.first_offset
        && last.delivery_count == batch.delivery_count
        && last.delivery_state == batch.delivery_state
    {
        last.last_offset = batch.last_offset;
    } else {
        batches.push(batch);
    }
}

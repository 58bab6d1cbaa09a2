//! The stored state of one group in one partition.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::Uuid;

/// The start offset until a leader has applied `share.auto.offset.reset`.
pub const UNSET_OFFSET: i64 = -1;

pub(crate) const AVAILABLE: i8 = 0;
pub(crate) const ACKNOWLEDGED: i8 = 2;
/// On its way to the dead-letter queue, and so not finished.
pub(crate) const ARCHIVING: i8 = 3;
pub(crate) const ARCHIVED: i8 = 4;

/// A group and a partition. Its text selects the share coordinator.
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
    /// Reads its text. The group id may contain colons.
    pub fn parse(text: &str) -> Option<Self> {
        let mut parts = text.rsplitn(3, ':');
        let partition = parts.next()?.parse().ok()?;
        let topic_id = parts.next()?.parse().ok()?;
        Some(Self { group_id: parts.next().filter(|id| !id.trim().is_empty())?.into(), topic_id, partition })
    }
}

/// Consecutive records in the same state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs)] // the names are the protocol's
pub struct StateBatch {
    pub first_offset: i64,
    pub last_offset: i64,
    pub delivery_state: i8,
    pub delivery_count: i16,
}

/// Converts between the types that each message has for a [`StateBatch`].
macro_rules! batches {
    ($batches:expr => $($path:ident)::+) => {
        Vec::from_iter($batches.iter().map(|it| $($path)::+ {
            first_offset: it.first_offset,
            last_offset: it.last_offset,
            delivery_state: it.delivery_state,
            delivery_count: it.delivery_count,
        }))
    };
}
pub(crate) use batches;

/// The whole state, or a change of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShareState {
    /// Grows when the start offset is reset.
    pub state_epoch: i32,
    /// That of the last leader that has read the state.
    pub leader_epoch: i32,
    /// All earlier records are finished.
    pub start_offset: i64,
    /// How many later ones are; -1 if unknown.
    pub complete_count: i32,
    /// Records that are in none have not been delivered.
    pub batches: Vec<StateBatch>,
}

impl Default for ShareState {
    fn default() -> Self {
        Self {
            state_epoch: 0,
            leader_epoch: 0,
            start_offset: UNSET_OFFSET,
            complete_count: -1,
            batches: Vec::new(),
        }
    }
}

impl ShareState {
    /// The log end offset at which the group has no lag.
    pub fn position(&self) -> Option<i64> {
        (self.start_offset >= 0 && self.complete_count >= 0)
            .then(|| self.start_offset.saturating_add(self.complete_count.into()))
    }

    pub(crate) fn merge(&mut self, change: &Self) {
        if change.start_offset != UNSET_OFFSET {
            self.start_offset = change.start_offset;
        }
        self.leader_epoch = self.leader_epoch.max(change.leader_epoch);
        self.complete_count = change.complete_count;
        self.batches = combine(self.batches.iter().chain(&change.batches), self.start_offset);
    }
}

/// Sorted batches without overlaps, from `start` on. As in Kafka, the higher delivery count wins, and then the higher state.
pub(crate) fn combine<'a>(batches: impl IntoIterator<Item = &'a StateBatch>, start: i64) -> Vec<StateBatch> {
    let mut edges = Vec::new();
    for (index, batch) in batches.into_iter().enumerate() {
        let from = batch.first_offset.max(start);
        let to = batch.last_offset.saturating_add(1);
        if from < to {
            edges.extend(
                [from, to].map(|offset| (offset, (batch.delivery_count, batch.delivery_state, index))),
            );
        }
    }
    edges.sort();
    let mut open = BTreeSet::new();
    let mut combined = Vec::<StateBatch>::new();
    for (&(first_offset, rank), &(end, _)) in edges.iter().zip(edges.iter().skip(1)) {
        if !open.insert(rank) {
            open.remove(&rank);
        }
        let Some(&(delivery_count, delivery_state, _)) = open.last().filter(|_| first_offset < end) else {
            continue;
        };
        match combined.last_mut() {
            Some(last)
                if (last.last_offset + 1, last.delivery_count, last.delivery_state)
                    == (first_offset, delivery_count, delivery_state) =>
            {
                last.last_offset = end - 1;
            }
            _ => combined.push(StateBatch {
                first_offset,
                last_offset: end - 1,
                delivery_state,
                delivery_count,
            }),
        }
    }
    combined
}

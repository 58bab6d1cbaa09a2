//! What the activities of a worker keep in memory during one generation.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{LeaderEpoch, TopicPartition};

/// For each partition that was found to agree with its source: the number of connections to the
/// source that had been opened by then, and its leader epoch. A change of either voids the
/// comparison.
pub(crate) type Comparisons = BTreeMap<TopicPartition, (u64, Option<LeaderEpoch>)>;

/// What a worker knows of MirrorMaker 2's topics.
#[derive(Default)]
pub(crate) struct Mm2State {
    pub(crate) created: BTreeSet<String>,
    pub(crate) peer: Option<Arc<Peer>>,
    pub(crate) unpublished: BTreeMap<TopicPartition, Copied>,
}

/// What a stopped MirrorMaker 2 has left.
#[derive(Default)]
pub(crate) struct Peer {
    pub(crate) partitions: BTreeMap<TopicPartition, PeerProgress>,
    /// The source and target offsets of the last checkpoint, by group and target partition.
    pub(crate) checkpoints: BTreeMap<(String, TopicPartition), (i64, i64)>,
}

/// MirrorMaker 2's progress in one partition.
pub(crate) struct PeerProgress {
    pub(crate) next: i64,
    pub(crate) syncs: Vec<(i64, i64)>,
}

/// The stored progress of one partition.
#[derive(Clone)]
pub(crate) struct Copied {
    pub(crate) partition: TopicPartition,
    pub(crate) next: i64,
    /// The source and target offsets of the last copied record.
    pub(crate) last: Option<(i64, i64)>,
}

/// The digests of the ACLs that other links between the same two clusters have created.
#[derive(Default)]
pub(crate) struct DerivedAcls {
    pub(crate) on_source: BTreeSet<u64>,
    pub(crate) on_target: BTreeSet<u64>,
}

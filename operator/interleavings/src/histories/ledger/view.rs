//! What a reader found in a cluster.

use std::collections::{BTreeMap, BTreeSet};

use super::{Key, Millis, RecordId, Setting};

/// A record at its position in a topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Place {
    pub partition: usize,
    pub offset: i64,
    pub record: RecordId,
}

/// The topics of one cluster.
#[derive(Clone, Debug, Default)]
pub struct ClusterView {
    /// The view reflects everything that was acknowledged before this time.
    pub began: Millis,
    /// It reflects nothing that happened after this time.
    pub ended: Millis,
    pub topics: BTreeMap<String, TopicView>,
    /// The topics that exist, but could not be read.
    pub unread: BTreeSet<String>,
    /// Whether the cluster's status says that it enforces the policy with `allowDeletion: false`.
    pub has_protection: bool,
    /// Whether the cluster's status says that its backup works, and no fault of the history stands against that.
    pub has_backup: bool,
}

/// One topic, read from its start with `read_committed`.
#[derive(Clone, Debug, Default)]
pub struct TopicView {
    pub id: String,
    pub partitions: Vec<PartitionView>,
    pub records: BTreeSet<Place>,
    /// The configs that the topic sets itself.
    pub own_configs: BTreeMap<Key, String>,
    /// The configs that it has from its cluster.
    pub default_configs: BTreeMap<Key, String>,
    /// The id in the backup, if Ottla says that the restore of a single topic has created it.
    pub restored_from: Option<String>,
    /// Whether Ottla says that its retention is held.
    pub is_held: bool,
    /// Whether the cluster's status says that a policy with `allowDeletion: false` is enforced for it.
    pub is_protected: bool,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct PartitionView {
    pub start: i64,
    /// The last stable offset, up to which the partition was read.
    pub stable_end: i64,
    /// The high watermark.
    pub end: i64,
    /// The offset of [the group](super::GROUP), fetched before the records.
    pub committed: Option<i64>,
}

impl TopicView {
    pub(super) fn setting(&self, key: Key) -> Setting {
        self.own_configs.get(&key).cloned().map_or(Setting::Default, Setting::Value)
    }

    pub(super) fn effective(&self, key: Key) -> Option<&String> {
        self.own_configs.get(&key).or(self.default_configs.get(&key))
    }

    /// Whether the record is absent for certain. One behind an open transaction may still appear.
    pub(super) fn lacks(&self, place: Place) -> bool {
        !self.records.contains(&place) && !self.hides(place)
    }

    /// Whether an open transaction hides this position from readers.
    pub(super) fn hides(&self, place: Place) -> bool {
        let partition = self.partitions.get(place.partition);
        partition.is_some_and(|it| (it.stable_end.max(it.start)..it.end).contains(&place.offset))
    }

    /// Whether the log has been deleted beyond this position.
    pub(super) fn starts_after(&self, place: Place) -> bool {
        self.partitions.get(place.partition).is_some_and(|partition| place.offset < partition.start)
    }
}

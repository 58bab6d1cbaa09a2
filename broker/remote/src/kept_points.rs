//! Which manifests the recovery points of a bucket name, or may come to name.
//!
//! A point names only manifests that were written for it, and those of its predecessor, the newest complete point when it
//! began. So a manifest is needed by no point, now or later, if no complete point names it and the point for which it was
//! written is over. That stays true however old a [`KeptPoints`] is: an old one only keeps more.

use std::collections::{BTreeMap, BTreeSet};

use model::{Offset, Uuid};

use crate::{ManifestName, PointContent, PointTopic};

/// A topic's id and a partition's index.
pub type PartitionId = (Uuid, i32);

/// Whether a bucket may have points that a [`KeptPoints`] does not know.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LaterPoints {
    /// It may.
    Possible,
    /// It had none after the folder that is swept was listed. A point has a folder before it has manifests, so every
    /// unknown point that has written one of those is over.
    None,
}

/// What all points of a bucket say about some partitions. They are read and added from the oldest on, so that a point's
/// predecessor is not deleted between the two reads unnoticed.
#[derive(Debug, Default)]
pub struct KeptPoints {
    names: Vec<String>,
    newest_complete: Option<String>,
    newest_unreadable: Option<String>,
    unfinished: BTreeSet<String>,
    partitions: BTreeMap<PartitionId, Named>,
}

#[derive(Debug, Default)]
struct Named {
    /// The random number and the end offset of each manifest.
    manifests: Vec<(u64, Offset)>,
    /// Whether a point has no manifest of the partition, so that its restore takes the head.
    needs_head: bool,
}

impl KeptPoints {
    /// No point yet. Only these partitions are remembered, which bounds the memory.
    pub fn new(partitions: impl IntoIterator<Item = PartitionId>) -> Self {
        Self {
            partitions: partitions.into_iter().map(|id| (id, Named::default())).collect(),
            ..Self::default()
        }
    }

    /// Adds a complete point, with all its topics.
    pub fn add_complete(&mut self, name: &str, topics: &[PointTopic]) {
        self.advance_to(name);
        self.newest_complete = Some(name.to_owned());

        for topic in topics {
            for (index, partition) in (0..).zip(&topic.partitions) {
                let Some(named) = self.partitions.get_mut(&(topic.id, index)) else { continue };
                named.needs_head |=
                    matches!(partition.content, PointContent::LowerBound | PointContent::Absent);

                let manifest = partition.manifest().map(|manifest| (manifest.random, partition.end));
                if manifest.as_ref() != named.manifests.last() {
                    named.manifests.extend(manifest);
                }
            }
        }
    }

    /// Adds a point without `complete`.
    pub fn add_unfinished(&mut self, name: &str) {
        self.advance_to(name);
        self.unfinished.insert(name.to_owned());
    }

    /// Adds a point with a missing or corrupt part. It may name any manifest up to its own.
    pub fn add_unreadable(&mut self, name: &str) {
        self.advance_to(name);
        self.newest_unreadable = Some(name.to_owned());
    }

    fn advance_to(&mut self, name: &str) {
        assert!(self.names.last().is_none_or(|last| last.as_str() < name), "the points are not in order");
        self.names.push(name.to_owned());
    }

    /// The points that were added.
    pub fn names(&self) -> &[String] {
        &self.names
    }

    /// Whether it remembers a partition.
    pub fn covers(&self, partition: PartitionId) -> bool {
        self.partitions.contains_key(&partition)
    }

    /// Whether the restore of some point may need the head of a covered partition.
    pub fn needs_head(&self, partition: PartitionId) -> bool {
        self.partitions[&partition].needs_head || self.newest_unreadable.is_some()
    }

    /// Whether some point may have records of a covered partition.
    pub fn has_records(&self, partition: PartitionId) -> bool {
        self.needs_head(partition) || !self.partitions[&partition].manifests.is_empty()
    }

    /// The end offsets of the manifests that complete points name of a covered partition, by their random numbers.
    pub(crate) fn named_manifests(&self, partition: PartitionId) -> BTreeMap<u64, Offset> {
        self.partitions[&partition].manifests.iter().copied().collect()
    }

    /// Whether a point that was not read, or is not complete yet, may name a manifest.
    pub(crate) fn is_undecided(&self, manifest: &ManifestName, later_points: LaterPoints) -> bool {
        let point = Some(&manifest.point);
        let may_be_later = later_points == LaterPoints::Possible && point > self.newest_complete.as_ref();
        may_be_later || point <= self.newest_unreadable.as_ref() || self.unfinished.contains(&manifest.point)
    }
}

//! Which manifests the recovery points of a bucket name, or may come to name.
//!
//! A point names only manifests that were written for it, and those of its predecessor, the newest complete point when it
//! began. So a manifest is needed by no point, now or later, if no complete point names it and the point for which it was
//! written is over. That stays true however old a [`KeptPoints`] is: an old one only keeps more.

use std::collections::{BTreeMap, BTreeSet};

use model::{Offset, Uuid};

use crate::{ManifestName, PointContent, PointPartition, PointTopic};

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
    /// The points in the names of manifests. Thousands of manifests share each, so they only have its position.
    manifest_points: Vec<String>,
}

#[derive(Debug, Default)]
struct Named {
    /// The manifests that complete points reference.
    manifests: Vec<Reference>,
    /// The manifests that revoked points have referenced.
    released: Vec<Reference>,
    /// Whether a point has no manifest of the partition, so that its restore takes the head.
    needs_head: bool,
}

/// A manifest and its end offset, in little memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Reference {
    point_position: usize,
    random: u64,
    end: Offset,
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

                add_reference(&mut named.manifests, &mut self.manifest_points, partition);
            }
        }
    }

    /// Adds a point that is being deleted, with the topics that it still has. It keeps nothing, but shows a sweep its
    /// manifests.
    pub fn add_revoked(&mut self, name: &str, topics: &[PointTopic]) {
        self.advance_to(name);

        for topic in topics {
            for (index, partition) in (0..).zip(&topic.partitions) {
                let Some(named) = self.partitions.get_mut(&(topic.id, index)) else { continue };
                add_reference(&mut named.released, &mut self.manifest_points, partition);
            }
        }
    }

    /// Adds a point that was begun, and has no `complete`.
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

    /// The manifests that complete points reference of a covered partition, with their end offsets.
    pub(crate) fn named_manifests(&self, partition: PartitionId) -> BTreeMap<ManifestName, Offset> {
        self.partitions[&partition].manifests.iter().map(|it| (self.manifest_name(it), it.end)).collect()
    }

    /// The manifests that revoked points have referenced of a covered partition. Other points may still do so.
    pub(crate) fn released_manifests(&self, partition: PartitionId) -> impl Iterator<Item = ManifestName> {
        self.partitions[&partition].released.iter().map(|it| self.manifest_name(it))
    }

    fn manifest_name(&self, reference: &Reference) -> ManifestName {
        ManifestName {
            point: self.manifest_points[reference.point_position].clone(),
            random: reference.random,
        }
    }

    /// Whether a point that was not read, or is not complete yet, may name a manifest.
    pub(crate) fn is_undecided(&self, manifest: &ManifestName, later_points: LaterPoints) -> bool {
        let point = Some(&manifest.point);

        // A point that began after the points were read is newer than every complete one among them.
        let may_be_later = later_points == LaterPoints::Possible && point > self.newest_complete.as_ref();
        // An unreadable point may have inherited any older manifest from its predecessors.
        let may_be_inherited = point <= self.newest_unreadable.as_ref();
        may_be_later || may_be_inherited || self.unfinished.contains(&manifest.point)
    }
}

/// Adds a partition's manifest, unless the previous point has had the same.
fn add_reference(references: &mut Vec<Reference>, points: &mut Vec<String>, partition: &PointPartition) {
    let Some(manifest) = partition.manifest() else { return };
    if references.last().is_some_and(|last| last.random == manifest.random) {
        return;
    }

    // A new manifest was nearly always written for the point that is being added.
    let point_position = points.iter().rposition(|point| *point == manifest.point).unwrap_or_else(|| {
        points.push(manifest.point.clone());
        points.len() - 1
    });
    references.push(Reference { point_position, random: manifest.random, end: partition.end });
}

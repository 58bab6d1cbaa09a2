//! Decides what may be deleted from a bucket: only what no live log and no kept recovery point names.
//!
//! A broker can delete nothing but a [`Garbage`], and only this file makes one.

use std::collections::{BTreeMap, BTreeSet};

use model::{Offset, Uuid};

use crate::keys::{self, ObjectKind, ObjectName};
use crate::{
    Entry, Head, KeptPoints, LaterPoints, ManifestName, Page, PartitionId, Pins, Writer, is_point_name,
};

/// An object that may be deleted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Garbage(String);

impl Garbage {
    /// The object's key.
    pub fn key(&self) -> &str {
        &self.0
    }

    /// The objects that a `stored` head has just dropped; none if a manifest may name them.
    pub fn dropped(folder: &str, stored: &Head, names: &[ObjectName]) -> Vec<Self> {
        if stored.has_manifests || names.is_empty() {
            return Vec::new();
        }

        let named = BTreeSet::from_iter(direct_names(stored));
        assert!(
            names.iter().all(|name| !named.contains(name)),
            "the head in {folder} names a dropped object"
        );
        names.iter().map(|name| Self(format!("{folder}{name}"))).collect()
    }

    /// An object in the folder of a point that has expired, or that an administrator deletes.
    pub fn in_point(point: &str, key: String, pins: &Pins) -> Self {
        assert!(
            is_point_name(point) && key.starts_with(&keys::point(point)),
            "{key} is not in point {point}"
        );
        assert!(!pins.keeps(point), "point {point} is pinned");
        Self(key)
    }

    /// The head of a deleted topic's partition, unless a point needs it.
    pub fn head_of_deleted(partition: PartitionId, points: &KeptPoints) -> Option<Self> {
        let (topic, index) = partition;
        (!points.needs_head(partition)).then(|| Self(keys::head(&keys::partition(topic, index))))
    }

    /// The mark of a deleted topic, once nothing else is left of it.
    pub fn deletion_mark(topic: Uuid) -> Self {
        Self(keys::deletion_mark(topic))
    }

    /// An object with which a broker has tested the store.
    pub fn probe(name: &str) -> Self {
        Self(format!("{}{name}", keys::PROBES))
    }
}

/// The objects in a partition's folder. Those with unknown names are not Ottla's, and are never deleted.
#[derive(Clone, Debug, Default)]
pub struct FolderListing {
    /// Whether it has the head.
    pub has_head: bool,
    /// The data objects and pages.
    pub objects: BTreeSet<ObjectName>,
    /// The manifests.
    pub manifests: Vec<ManifestName>,
    conflicts: Vec<String>,
}

impl FolderListing {
    /// Adds a name from a page of the listing.
    pub fn add(&mut self, name: &str) {
        if let Some(object) = ObjectName::parse(name) {
            self.objects.insert(object);
        } else if let Some(manifest) = ManifestName::parse(name) {
            self.manifests.push(manifest);
        } else if name.starts_with(keys::CONFLICT) {
            self.conflicts.push(name.to_owned());
        } else if name == keys::HEAD {
            self.has_head = true;
        }
    }
}

/// Finds the garbage in one partition's folder, by mark and sweep.
///
/// 1. Every listed object begins as a candidate.
/// 2. The head, and each manifest that a point needs, keep the objects that they name.
/// 3. Each page that one of them names keeps its objects.
/// 4. The remaining candidates are garbage, and so are the other manifests.
///
/// A manifest or page that is needed, but was not read, keeps every object that it could name. So the caller cannot lose
/// an object by skipping a step, and damage never spreads.
pub struct FolderSweep {
    folder: String,
    candidates: BTreeSet<ObjectName>,
    /// The listed manifests that points need.
    needed_manifests: Vec<ManifestName>,
    /// The end offsets of the needed manifests that were not read so far, by their random numbers.
    unread_manifests: BTreeMap<u64, Offset>,
    unread_pages: BTreeMap<ObjectName, Entry>,
    /// Manifests and conflicts that are garbage in any case.
    obsolete_keys: Vec<String>,
    /// That of the head, if there is one.
    fingerprint: Option<u64>,
    has_manifests: bool,
    has_outdated_manifests: bool,
}

/// What a [`FolderSweep`] has found.
#[derive(Debug)]
pub struct SweepOutcome {
    /// What may be deleted, once the head was written again. That write fails if the head has changed since the listing,
    /// and makes all earlier writes fail that are still on their way.
    pub garbage: Vec<Garbage>,
    /// Whether points need any manifest of the partition.
    pub has_manifests: bool,
    /// Whether it has kept more than the head names, so that a later sweep may find garbage although the head is the same.
    pub has_kept_more: bool,
}

impl FolderSweep {
    /// `head` is `None` once that of a deleted topic is gone. What a leader after `writer` has written is left to it.
    pub fn new(
        partition: PartitionId,
        listing: FolderListing,
        head: Option<&Head>,
        writer: Writer,
        points: &KeptPoints,
        later_points: LaterPoints,
    ) -> Self {
        assert!(head.is_some() || !listing.has_head, "a sweep ignores the head of {partition:?}");
        let folder = keys::partition(partition.0, partition.1);

        let mut unread_manifests = points.named_manifests(partition);
        let mut needed_manifests = Vec::new();
        let mut obsolete_keys =
            Vec::from_iter(listing.conflicts.iter().map(|name| format!("{folder}{name}")));
        for manifest in listing.manifests {
            if unread_manifests.contains_key(&manifest.random) || points.is_undecided(&manifest, later_points)
            {
                unread_manifests.entry(manifest.random).or_insert(Offset(i64::MAX));
                needed_manifests.push(manifest);
            } else {
                obsolete_keys.push(manifest.key(&folder));
            }
        }

        let mut candidates = listing.objects;
        candidates.retain(|name| name.writer <= writer);

        let mut sweep = Self {
            folder,
            candidates,
            needed_manifests,
            has_manifests: !unread_manifests.is_empty(),
            unread_manifests,
            unread_pages: BTreeMap::new(),
            obsolete_keys,
            fingerprint: head.map(Head::fingerprint),
            has_outdated_manifests: false,
        };
        if let Some(head) = head {
            sweep.keep_named(head);
        }
        sweep
    }

    /// The manifests to read first.
    pub fn needed_manifests(&self) -> Vec<ManifestName> {
        self.needed_manifests.clone()
    }

    /// Keeps what one of those names.
    pub fn keep_manifest(&mut self, manifest: &Head) {
        self.unread_manifests.remove(&manifest.random);
        self.has_outdated_manifests |= Some(manifest.fingerprint()) != self.fingerprint;
        self.keep_named(manifest);
    }

    fn keep_named(&mut self, head: &Head) {
        for name in direct_names(head) {
            self.candidates.remove(&name);
        }
        self.unread_pages.extend(head.pages.iter().map(|page| (page.name(ObjectKind::Page), *page)));
    }

    /// The pages to read after the manifests.
    pub fn needed_pages(&self) -> Vec<Entry> {
        self.unread_pages.values().copied().collect()
    }

    /// Keeps what one of those names.
    pub fn keep_page(&mut self, entry: &Entry, page: &Page) {
        self.unread_pages.remove(&entry.name(ObjectKind::Page));
        for object in &page.0 {
            self.candidates.remove(&object.name(ObjectKind::Data));
        }
    }

    /// Ends the sweep.
    pub fn finish(mut self) -> SweepOutcome {
        let unknown_end = self.unread_manifests.values().max();
        if let Some(end) = unknown_end {
            self.candidates.retain(|name| name.start >= *end);
        }
        for page in self.unread_pages.values() {
            self.candidates.retain(|name| !(page.start..page.end).contains(&name.start));
        }

        let objects = self.candidates.iter().map(|name| format!("{}{name}", self.folder));
        SweepOutcome {
            garbage: self.obsolete_keys.into_iter().chain(objects).map(Garbage).collect(),
            has_manifests: self.has_manifests,
            has_kept_more: self.has_outdated_manifests
                || unknown_end.is_some()
                || !self.unread_pages.is_empty(),
        }
    }
}

/// The pages and objects that a head names itself.
fn direct_names(head: &Head) -> impl Iterator<Item = ObjectName> {
    let pages = head.pages.iter().map(|page| page.name(ObjectKind::Page));
    pages.chain(head.objects.iter().map(|object| object.name(ObjectKind::Data)))
}

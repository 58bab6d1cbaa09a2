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
    /// The last manifest that the sweeping leader has written. A listing may lack it, and it may be deleted by now.
    pub last_written: Option<ManifestName>,
    /// Conflicts and former heads, which matter only until a sweep may delete.
    notes: Vec<String>,
}

impl FolderListing {
    /// Adds a name from a page of the listing.
    pub fn add(&mut self, name: &str) {
        if let Some(object) = ObjectName::parse(name) {
            self.objects.insert(object);
        } else if let Some(manifest) = ManifestName::parse(name) {
            self.manifests.push(manifest);
        } else if name.starts_with(keys::CONFLICT) || name == keys::FORMER_HEAD {
            self.notes.push(name.to_owned());
        } else if name == keys::HEAD {
            self.has_head = true;
        }
    }
}

/// Finds the garbage in one partition's folder, by mark and sweep.
///
/// 1. The head, and each manifest that a point needs, keep the objects that they reference.
/// 2. Each page that one of them references keeps its objects.
/// 3. The other manifests are *released*, and so are the objects that they and their pages reference.
/// 4. The listed and the released objects are garbage, unless they are kept.
///
/// A manifest or page that is needed, but was not read, keeps every object that it could reference. So the caller cannot lose
/// an object by skipping a step, and damage never spreads. Step 3 matters only if the listing lacks objects.
///
/// # A point in progress
///
/// Such a point references nothing yet, and still loses nothing. It will reference only two kinds of manifests:
///
/// - **Those of its predecessor,** the newest complete point. That one references them, so step 1 keeps them.
/// - **Those written for it.** Their names contain the point's, and step 1 also keeps each listed manifest whose point
///   is *undecided*: unfinished, or newer than the points that were read. In case the listing lacks it, the leader
///   adds the last one that it has written itself.
///
/// No manifest is written between the listing and the decision. This leader holds the partition's write lock, and the
/// write of the head before any deletion makes that of a former leader fail. A later manifest is a copy of a later head,
/// which references only what this sweep keeps, or newer objects.
pub struct FolderSweep {
    folder: String,
    writer: Writer,
    /// The objects that are known to exist.
    existing: BTreeSet<ObjectName>,
    existing_manifests: BTreeSet<ManifestName>,
    kept: BTreeSet<ObjectName>,
    released: BTreeSet<ObjectName>,
    /// The needed manifests that were not read so far, with their end offsets.
    unread_manifests: BTreeMap<ManifestName, Offset>,
    unread_pages: BTreeMap<ObjectName, Entry>,
    released_manifests: BTreeSet<ManifestName>,
    released_pages: BTreeMap<ObjectName, Entry>,
    notes: Vec<String>,
    /// The fingerprint of the current head; `None` for a deleted topic.
    fingerprint: Option<u64>,
    has_manifests: bool,
    has_outdated_manifests: bool,
    /// The log start of the current head; `None` for a deleted topic.
    log_start: Option<Offset>,
    has_deleted_records: bool,
    is_listing_incomplete: bool,
}

/// What a [`FolderSweep`] has found.
#[derive(Debug)]
pub struct SweepOutcome {
    /// What may be deleted, once the head was written again. That write fails if the head has changed since the listing,
    /// and makes all earlier writes fail that are still on their way.
    ///
    /// Data comes before the pages and manifests through which an interrupted deletion finds it again.
    pub garbage: Vec<Garbage>,
    /// Whether points need any manifest of the partition.
    pub has_manifests: bool,
    /// Whether it has kept more than the head references, so that a later sweep may find garbage although the head is the same.
    pub has_kept_more: bool,
    /// Whether a needed manifest has records from before the head's log start.
    pub has_deleted_records: bool,
    /// Whether a needed manifest or page could not be read.
    pub has_unread: bool,
    /// Whether an object exists that the listing lacks. There may then be more garbage.
    pub is_listing_incomplete: bool,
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

        let mut unread_manifests = points.named_manifests(partition);
        let candidates = listing.manifests.iter().chain(&listing.last_written);
        for manifest in candidates.filter(|it| points.is_undecided(it, later_points)) {
            unread_manifests.entry(manifest.clone()).or_insert(Offset(i64::MAX));
        }

        let known_manifests = listing.manifests.iter().cloned().chain(points.released_manifests(partition));
        let released_manifests = known_manifests
            .filter(|it| !unread_manifests.contains_key(it) && !points.is_undecided(it, later_points))
            .collect();

        let mut sweep = Self {
            folder: keys::partition(partition.0, partition.1),
            writer,
            existing: listing.objects,
            existing_manifests: listing.manifests.into_iter().collect(),
            kept: BTreeSet::new(),
            released: BTreeSet::new(),
            has_manifests: !unread_manifests.is_empty(),
            unread_manifests,
            unread_pages: BTreeMap::new(),
            released_manifests,
            released_pages: BTreeMap::new(),
            notes: listing.notes,
            fingerprint: head.map(Head::fingerprint),
            has_outdated_manifests: false,
            log_start: head.map(|head| head.log_start),
            has_deleted_records: false,
            is_listing_incomplete: false,
        };
        if let Some(head) = head {
            sweep.keep_referenced(head);
        }
        sweep
    }

    /// The manifests to read for step 1, whether the listing has them or not.
    pub fn needed_manifests(&self) -> Vec<ManifestName> {
        self.unread_manifests.keys().cloned().collect()
    }

    /// Marks every object that a needed manifest references as live.
    pub fn keep_manifest(&mut self, name: &ManifestName, manifest: &Head) {
        self.is_listing_incomplete |= self.existing_manifests.insert(name.clone());
        // An object with another content than its name says is as good as unread.
        if manifest.random == name.random {
            self.unread_manifests.remove(name);
        }
        self.has_outdated_manifests |= Some(manifest.fingerprint()) != self.fingerprint;
        self.has_deleted_records |=
            manifest.entries().next().is_some() && Some(manifest.log_start) < self.log_start;
        self.keep_referenced(manifest);
    }

    fn keep_referenced(&mut self, head: &Head) {
        let new_pages = named_pages(head).filter(|(name, _)| !self.kept.contains(name));
        self.unread_pages.extend(new_pages);
        self.kept.extend(direct_names(head));
    }

    /// The pages to read for step 2.
    pub fn needed_pages(&self) -> Vec<Entry> {
        self.unread_pages.values().copied().collect()
    }

    /// Marks every object that a needed page references as live.
    pub fn keep_page(&mut self, entry: &Entry, page: &Page) {
        self.unread_pages.remove(&entry.name(ObjectKind::Page));
        self.kept.extend(page.0.iter().map(|object| object.name(ObjectKind::Data)));
    }

    /// The manifests to read for step 3. Some may be deleted already.
    pub fn released_manifests(&self) -> Vec<ManifestName> {
        self.released_manifests.iter().cloned().collect()
    }

    /// Releases every object that one of the released manifests references.
    pub fn release_manifest(&mut self, name: &ManifestName, manifest: &Head) {
        self.is_listing_incomplete |= self.existing_manifests.insert(name.clone());
        self.release_head(manifest);
    }

    /// Releases every object that a head references, such as that of a deleted topic.
    pub fn release_head(&mut self, head: &Head) {
        self.released.extend(direct_names(head));
        self.released_pages.extend(named_pages(head));
    }

    /// The pages to read after the released manifests.
    pub fn released_pages(&self) -> Vec<Entry> {
        self.released_pages
            .iter()
            .filter(|(name, _)| !self.kept.contains(name))
            .map(|(_, page)| *page)
            .collect()
    }

    /// Releases every object that one of the released pages references.
    pub fn release_page(&mut self, page: &Page) {
        self.released.extend(page.0.iter().map(|object| object.name(ObjectKind::Data)));
    }

    /// The released objects that the listing lacks. Each is either deleted already, or must be [found](Self::add_found).
    pub fn unlisted_objects(&self) -> Vec<ObjectName> {
        let is_unknown = |name: &&ObjectName| !self.existing.contains(name) && !self.kept.contains(name);
        self.released.iter().filter(is_unknown).copied().collect()
    }

    /// Adds an object that exists although the listing lacks it.
    pub fn add_found(&mut self, name: ObjectName) {
        self.is_listing_incomplete |= self.existing.insert(name);
    }

    /// Ends the sweep.
    pub fn finish(self) -> SweepOutcome {
        let unknown_end = self.unread_manifests.values().max();
        let may_be_referenced = |name: &ObjectName| {
            unknown_end.is_some_and(|end| name.start < *end)
                || self.unread_pages.values().any(|page| (page.start..page.end).contains(&name.start))
        };

        let mut objects = Vec::from_iter(self.existing.difference(&self.kept));
        objects.retain(|name| name.writer <= self.writer && !may_be_referenced(name));
        objects.sort_by_key(|name| name.kind);

        let manifests = self.released_manifests.intersection(&self.existing_manifests);
        let keys = objects.iter().map(|name| format!("{}{name}", self.folder));
        let keys = keys
            .chain(manifests.map(|name| name.key(&self.folder)))
            .chain(self.notes.iter().map(|name| format!("{}{name}", self.folder)));

        let has_unread = unknown_end.is_some() || !self.unread_pages.is_empty();
        SweepOutcome {
            garbage: keys.map(Garbage).collect(),
            has_manifests: self.has_manifests,
            has_kept_more: self.has_outdated_manifests || has_unread,
            has_deleted_records: self.has_deleted_records,
            has_unread,
            is_listing_incomplete: self.is_listing_incomplete,
        }
    }
}

fn named_pages(head: &Head) -> impl Iterator<Item = (ObjectName, Entry)> {
    head.pages.iter().map(|page| (page.name(ObjectKind::Page), *page))
}

/// The pages and objects that a head names itself.
fn direct_names(head: &Head) -> impl Iterator<Item = ObjectName> {
    let pages = head.pages.iter().map(|page| page.name(ObjectKind::Page));
    pages.chain(head.objects.iter().map(|object| object.name(ObjectKind::Data)))
}

//! The object store of the clusters' buckets: a [`SimBucket`] whose listings can be as poor as those of real stores.

use std::collections::BTreeSet;
use std::fmt;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use env::{Bucket, BucketFuture, Listing, ObjectVersion, PutCondition};
use parking_lot::Mutex;
use sim::{SimBucket, World};

/// One bucket. Clones share it.
#[derive(Clone)]
pub struct Store {
    pub bucket: SimBucket,
    state: Arc<Mutex<State>>,
}

/// Which names listings leave out. They are always the same ones.
#[derive(Clone, Copy, Debug)]
pub struct Omission {
    /// Only the folders that start with this are affected.
    pub prefix: &'static str,
    pub percent: u64,
    /// Selects the names.
    pub salt: u64,
}

#[derive(Default)]
struct State {
    omission: Option<Omission>,
    /// With versioning: the keys that have been deleted, whose folders are still listed.
    deleted_keys: Option<BTreeSet<String>>,
}

impl Store {
    pub fn new(world: &World) -> Self {
        let bucket = SimBucket::new(world);
        // Folders are added and left out below, which needs the whole listing at once.
        bucket.set_page_count(usize::MAX);
        Self { bucket, state: Arc::default() }
    }

    /// Reads of the objects that are left out stay right.
    pub fn shorten_listings(&self, omission: Option<Omission>) {
        self.state.lock().omission = omission;
    }

    /// From now on a folder is still listed after its last object is deleted, as in MinIO with versioning. Returns whether
    /// that is a change.
    pub fn keep_empty_folders(&self) -> bool {
        let deleted_keys = &mut self.state.lock().deleted_keys;
        let is_change = deleted_keys.is_none();
        deleted_keys.get_or_insert_default();
        is_change
    }

    fn distort(&self, folder: &str, mut listing: Listing) -> Listing {
        let state = self.state.lock();

        let deleted = state.deleted_keys.iter().flatten();
        let emptied = deleted.filter_map(|key| Some(key.strip_prefix(folder)?.split_once('/')?.0.to_owned()));
        listing.folders = BTreeSet::from_iter(emptied.chain(listing.folders)).into_iter().collect();

        if let Some(omission) = state.omission.filter(|omission| folder.starts_with(omission.prefix)) {
            let is_listed = |name: &String| {
                let mut hasher = DefaultHasher::new();
                (omission.salt, folder, name).hash(&mut hasher);
                hasher.finish() % 100 >= omission.percent
            };
            listing.objects.retain(is_listed);
            listing.folders.retain(is_listed);
        }
        listing
    }
}

impl Bucket for Store {
    fn put<'a>(
        &'a self,
        key: &'a str,
        parts: Vec<Bytes>,
        condition: PutCondition,
    ) -> BucketFuture<'a, ObjectVersion> {
        self.bucket.put(key, parts, condition)
    }

    fn get<'a>(&'a self, key: &'a str) -> BucketFuture<'a, (Bytes, ObjectVersion)> {
        self.bucket.get(key)
    }

    fn get_range<'a>(&'a self, key: &'a str, range: Range<u64>) -> BucketFuture<'a, Bytes> {
        self.bucket.get_range(key, range)
    }

    fn list<'a>(&'a self, folder: &'a str, page: Option<&'a str>) -> BucketFuture<'a, Listing> {
        BucketFuture::new(|_| async move { Ok(self.distort(folder, self.bucket.list(folder, page).await?)) })
    }

    fn delete<'a>(&'a self, key: &'a str) -> BucketFuture<'a, ()> {
        if let Some(deleted) = &mut self.state.lock().deleted_keys {
            deleted.insert(key.to_owned());
        }
        self.bucket.delete(key)
    }
}

impl fmt::Display for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.bucket.fmt(f)
    }
}

impl fmt::Debug for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

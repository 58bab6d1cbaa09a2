//! Reads and verifies the objects of a bucket, without a cache.

use std::fmt::Display;
use std::ops::Range;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use env::Listing;
use futures::future::BoxFuture;
use model::{Offset, TimestampMs};
use remote::{
    Block, CorruptReads, Entry, FolderListing, Footer, Head, Owner, Page, PointPartition, RemoteError,
    RemoteErrorKind, containing, keys,
};
use storage::ProducerState;

/// How often a read is tried, so that one failed request or corrupt response does not undo the work before it.
const ATTEMPT_COUNT: u32 = 6;
const RETRY_BACKOFF: Duration = Duration::from_millis(50);

/// The requests of a broker or of a command to a bucket.
pub trait Store: Sync {
    /// Without credentials.
    fn url(&self) -> String;

    /// An object or a part of it. One that does not exist gives [`RemoteErrorKind::Missing`].
    fn get<'a>(
        &'a self,
        key: &'a str,
        range: Option<Range<u64>>,
    ) -> BoxFuture<'a, Result<Bytes, RemoteError>>;

    /// One page of a folder.
    fn list<'a>(
        &'a self,
        folder: &'a str,
        page: Option<&'a str>,
    ) -> BoxFuture<'a, Result<Listing, RemoteError>>;

    /// The wall clock.
    fn now(&self) -> TimestampMs;

    /// Waits before a read is repeated.
    fn sleep(&self, duration: Duration) -> BoxFuture<'_, ()>;

    /// Waits for the memory of a block, which the result holds.
    fn reserve(&self, _size_bytes: u64) -> BoxFuture<'_, Box<dyn Send>> {
        Box::pin(async { Box::new(()) as Box<dyn Send> })
    }

    /// Counts a response that could not be decoded.
    fn count_corrupt_read(&self) {}

    /// Notes that the listing of a folder has lacked an object that exists.
    fn note_incomplete_listing(&self, _folder: &str) {}

    /// Whether a recovery point's folder is known to have no objects, although listings may still show it.
    fn is_emptied_point(&self, _name: &str) -> bool {
        false
    }
}

/// Decodes the objects of a [`Store`].
#[derive(Clone, Copy)]
pub struct Reader<'a> {
    pub(crate) store: &'a dyn Store,
    attempt_count: u32,
}

/// The verified batches of a block, with their memory.
pub(crate) struct BlockBytes {
    pub(crate) batches: Bytes,
    _memory: Box<dyn Send>,
}

impl<'a> Reader<'a> {
    /// One that repeats a failed read a few times.
    pub fn new(store: &'a dyn Store) -> Self {
        Self { store, attempt_count: ATTEMPT_COUNT }
    }

    /// One whose caller repeats failed reads.
    pub fn without_retries(store: &'a dyn Store) -> Self {
        Self { store, attempt_count: 1 }
    }

    /// The bucket's URL.
    pub fn url(self) -> String {
        self.store.url()
    }

    /// Whether an object exists. Unlike a listing, this is certain.
    pub async fn exists(self, key: &str) -> Result<bool, RemoteError> {
        Ok(self.optional(key, Some(0..1), |_| Ok::<_, String>(())).await?.is_some())
    }

    /// Whether a topic has any object. A store with versioning goes on listing folders whose objects are all deleted.
    pub async fn has_topic_objects(self, id: model::Uuid) -> Result<bool, RemoteError> {
        for index in self.folders(&keys::topic(id)).await?.iter().flat_map(|name| name.parse()) {
            let listing = self.list_partition(&keys::partition(id, index)).await?;
            if listing.has_head || !listing.objects.is_empty() || !listing.manifests.is_empty() {
                return Ok(true);
            }
        }
        self.exists(&keys::head(&keys::partition(id, 0))).await
    }

    /// The generation of the stored owner, or 0.
    pub(crate) async fn owner_generation(self) -> Result<u32, RemoteError> {
        let owner = self.optional(keys::OWNER, None, |bytes| Owner::decode(bytes)).await?;
        Ok(owner.map_or(0, |owner| owner.generation))
    }

    /// The object `head` in a folder, whoever wrote it.
    pub async fn live_head(self, folder: &str) -> Result<Option<Head>, RemoteError> {
        self.optional(&keys::head(folder), None, |bytes| Head::decode(bytes)).await
    }

    /// `None` if the point names no objects of the partition.
    pub async fn manifest(
        self,
        folder: &str,
        partition: &PointPartition,
    ) -> Result<Option<Head>, RemoteError> {
        let Some(name) = partition.manifest() else { return Ok(None) };
        self.required(&name.key(folder), None, |bytes| partition.decode_manifest(bytes)).await.map(Some)
    }

    pub(crate) async fn page(self, folder: &str, entry: &Entry) -> Result<Vec<Entry>, RemoteError> {
        Ok(self.required(&entry.page_key(folder), None, |bytes| Page::decode(bytes, entry)).await?.0)
    }

    /// The objects of the page that has `offset`, or else those in the head itself.
    pub(crate) async fn objects_around(
        self,
        folder: &str,
        head: &Head,
        offset: Offset,
    ) -> Result<Vec<Entry>, RemoteError> {
        match containing(&head.pages, offset) {
            Some(page) => self.page(folder, page).await,
            None => Ok(head.objects.clone()),
        }
    }

    pub(crate) async fn object_at(
        self,
        folder: &str,
        head: &Head,
        offset: Offset,
    ) -> Result<Option<Entry>, RemoteError> {
        Ok(containing(&self.objects_around(folder, head, offset).await?, offset).copied())
    }

    pub(crate) async fn footer(self, folder: &str, entry: &Entry) -> Result<Footer, RemoteError> {
        self.required(&entry.data_key(folder), Some(entry.footer_range()), |bytes| {
            Footer::decode(bytes, entry)
        })
        .await
    }

    /// The producer snapshot with which an object ends.
    pub(crate) async fn producers(self, folder: &str, entry: &Entry) -> Result<ProducerState, RemoteError> {
        let key = entry.data_key(folder);
        self.required(&key, Some(entry.snapshot_range()), |bytes| ProducerState::from_snapshot(bytes)).await
    }

    pub(crate) async fn block(
        self,
        folder: &str,
        entry: &Entry,
        block: &Block,
    ) -> Result<BlockBytes, RemoteError> {
        let _memory = self.store.reserve(block.size_bytes()).await;
        let verify = |bytes: &Bytes| block.verify(bytes).map(|()| bytes.clone());
        let batches = self.required(&entry.data_key(folder), Some(block.bytes.clone()), verify).await?;
        Ok(BlockBytes { batches, _memory })
    }

    /// All folders in a folder.
    pub async fn folders(self, folder: &str) -> Result<Vec<String>, RemoteError> {
        let mut folders = Vec::new();
        self.for_each_page(folder, |page| folders.extend(page.folders)).await?;
        Ok(folders)
    }

    pub(crate) async fn list_partition(self, folder: &str) -> Result<FolderListing, RemoteError> {
        let mut listing = FolderListing::default();
        self.for_each_page(folder, |page| page.objects.iter().for_each(|name| listing.add(name))).await?;
        Ok(listing)
    }

    async fn for_each_page(self, folder: &str, mut visit: impl FnMut(Listing)) -> Result<(), RemoteError> {
        let mut next_page = None;
        loop {
            let mut listing = self.retrying(|| self.store.list(folder, next_page.as_deref())).await?;
            next_page = listing.next_page.take();
            visit(listing);

            if next_page.is_none() {
                return Ok(());
            }
        }
    }

    pub(crate) async fn required<T, X: Display>(
        self,
        key: &str,
        range: Option<Range<u64>>,
        decode: impl Fn(&Bytes) -> Result<T, X>,
    ) -> Result<T, RemoteError> {
        self.optional(key, range, decode).await?.ok_or_else(|| RemoteError::missing(key))
    }

    /// `None` if the object does not exist.
    pub(crate) async fn optional<T, X: Display>(
        self,
        key: &str,
        range: Option<Range<u64>>,
        decode: impl Fn(&Bytes) -> Result<T, X>,
    ) -> Result<Option<T>, RemoteError> {
        let corrupt_reads = Mutex::new(CorruptReads::default());
        let corrupt_reads = || corrupt_reads.lock().unwrap_or_else(PoisonError::into_inner);
        let read = || async {
            let bytes = match self.store.get(key, range.clone()).await {
                Err(error) if error.kind == RemoteErrorKind::Missing => return Ok(None),
                found => found?,
            };
            decode(&bytes).map(Some).map_err(|reason| {
                self.store.count_corrupt_read();
                corrupt_reads().add(key, &bytes, &reason)
            })
        };

        // A corrupt response is read again even without retries, because the network may have caused it.
        let result = self.retrying(read).await;
        let was_corrupt = !corrupt_reads().is_empty();
        if result.is_err() && was_corrupt {
            return read().await;
        }
        result
    }

    /// Repeats a read that fails.
    pub async fn retrying<T, F: Future<Output = Result<T, RemoteError>>>(
        self,
        read: impl Fn() -> F,
    ) -> Result<T, RemoteError> {
        for count in 1..self.attempt_count {
            if let Ok(value) = read().await {
                return Ok(value);
            }
            self.store.sleep(RETRY_BACKOFF * count).await;
        }
        read().await
    }
}

//! From a partition's folder to its head, and from there to pages, footers and blocks.

use std::sync::Arc;

use bytes::Bytes;
use env::{Env, ObjectVersion};
use model::Offset;
use remote::{Block, EndState, Entry, FolderListing, Footer, Head, Page, containing, keys};
use storage::ProducerState;

use super::Store;
use crate::remote::{RemoteError, RemoteErrorKind};

/// A head as it was read or written.
pub(crate) struct StoredHead {
    pub(crate) head: Head,
    /// That of the object `head`. `None` if only a recovery point has the partition.
    pub(crate) version: Option<ObjectVersion>,
}

impl<E: Env> Store<E> {
    /// The head as it was last read or written, which may be outdated.
    pub(crate) fn cached_head(&self, folder: &str) -> Option<Arc<StoredHead>> {
        self.cache.get(&keys::head(folder))
    }

    pub(crate) fn cache_head(&self, folder: &str, stored: StoredHead) -> Arc<StoredHead> {
        let size_bytes = size_of::<Entry>() * (1 + stored.head.entries().count());
        self.cache.insert(&keys::head(folder), stored, size_bytes)
    }

    /// Reads the object `head`, past the cache.
    pub(crate) async fn get_head(&self, folder: &str) -> Result<Option<StoredHead>, RemoteError> {
        let found = self.get(&keys::head(folder), Head::decode).await.map_err(|mut error| {
            if error.kind == RemoteErrorKind::Missing {
                error.message += "; or delete it, which gives up the partition's records in the bucket";
            }
            error
        })?;
        Ok(found.map(|(head, version, _)| StoredHead { head, version: Some(version) }))
    }

    /// Calls `visit` with the name of each object in a folder.
    pub(crate) async fn for_each_object(
        &self,
        folder: &str,
        mut visit: impl FnMut(&str),
    ) -> Result<(), RemoteError> {
        let mut page = None;
        loop {
            let listing = self.list(folder, page.as_deref()).await?;
            listing.objects.iter().for_each(|name| visit(name));

            page = listing.next_page;
            if page.is_none() {
                return Ok(());
            }
        }
    }

    /// All objects in a partition's folder.
    pub(crate) async fn list_partition(&self, folder: &str) -> Result<FolderListing, RemoteError> {
        let mut listing = FolderListing::default();
        self.for_each_object(folder, |name| listing.add(name)).await?;
        Ok(listing)
    }

    pub(crate) async fn page(&self, folder: &str, entry: &Entry) -> Result<Arc<Page>, RemoteError> {
        let key = entry.page_key(folder);
        if let Some(page) = self.cache.get(&key) {
            return Ok(page);
        }
        let found = self.get(&key, |bytes| Page::decode(bytes, entry)).await?;
        let (page, _, size_bytes) = found.ok_or_else(|| RemoteError::missing(&key))?;
        Ok(self.cache.insert(&key, page, size_bytes))
    }

    /// The objects of the page that has `offset`, or else those in the head itself.
    pub(crate) async fn objects_around(
        &self,
        folder: &str,
        head: &Head,
        offset: Offset,
    ) -> Result<Vec<Entry>, RemoteError> {
        Ok(match containing(&head.pages, offset) {
            Some(page) => self.page(folder, page).await?.0.clone(),
            None => head.objects.clone(),
        })
    }

    /// The object that has `offset`.
    pub(crate) async fn object_at(
        &self,
        folder: &str,
        head: &Head,
        offset: Offset,
    ) -> Result<Option<Entry>, RemoteError> {
        Ok(containing(&self.objects_around(folder, head, offset).await?, offset).copied())
    }

    /// The last object that ends at or before `end`, which is at most the head's end.
    pub(crate) async fn object_before(
        &self,
        folder: &str,
        head: &Head,
        end: Offset,
    ) -> Result<Option<Entry>, RemoteError> {
        match self.object_at(folder, head, end.plus(-1)).await? {
            Some(entry) if entry.end > end => self.object_at(folder, head, entry.start.plus(-1)).await,
            entry => Ok(entry),
        }
    }

    /// The object with a head's log start offset.
    pub(crate) async fn oldest_object(
        &self,
        folder: &str,
        head: &Head,
    ) -> Result<Option<Entry>, RemoteError> {
        self.object_at(folder, head, head.log_start).await
    }

    pub(crate) async fn footer(&self, folder: &str, entry: &Entry) -> Result<Arc<Footer>, RemoteError> {
        let key = entry.data_key(folder);
        if let Some(footer) = self.cache.get(&key) {
            return Ok(footer);
        }
        let footer = self.get_range(&key, entry.footer_range(), |bytes| Footer::decode(bytes, entry)).await?;
        Ok(self.cache.insert(&key, footer, entry.footer_bytes as usize))
    }

    /// The verified batches of a block. The caller has reserved their memory.
    pub(crate) async fn block(
        &self,
        folder: &str,
        entry: &Entry,
        block: &Block,
    ) -> Result<Bytes, RemoteError> {
        let verify = |bytes: &Bytes| {
            mistakes::inject!(DownloadsAreNotVerified => return Ok(bytes.clone()));
            block.verify(bytes).map(|()| bytes.clone())
        };
        self.get_range(&entry.data_key(folder), block.bytes.clone(), verify).await
    }

    /// The producers and aborted transactions at an object's end.
    pub(crate) async fn end_state(&self, folder: &str, entry: &Entry) -> Result<EndState, RemoteError> {
        if let Some(cached) = self.cache.get::<(u64, EndState)>(folder)
            && let (random, state) = &*cached
            && *random == entry.random
        {
            return Ok(state.clone());
        }

        let aborted = self.footer(folder, entry).await?.aborted.clone();
        let producers = self.producers(folder, entry).await?;
        Ok(EndState { offset: entry.end, producers, aborted })
    }

    /// The producer snapshot with which an object ends.
    pub(crate) async fn producers(&self, folder: &str, entry: &Entry) -> Result<ProducerState, RemoteError> {
        let key = entry.data_key(folder);
        self.get_range(&key, entry.snapshot_range(), |bytes| ProducerState::from_snapshot(bytes)).await
    }

    /// Spares the partition's next upload two requests.
    pub(crate) fn remember_end_state(&self, folder: &str, entry: &Entry, state: EndState) {
        self.cache.insert(
            folder,
            (entry.random, state),
            (entry.footer_bytes + 2 * entry.snapshot_bytes) as usize,
        );
    }
}

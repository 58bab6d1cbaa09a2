//! From a partition's folder to its head, and from there to pages, footers and blocks.

use std::sync::Arc;

use bytes::Bytes;
use env::{Env, ObjectVersion};
use model::Offset;
use remote::{Block, EndState, Entry, Footer, Head, Page, containing, keys};
use storage::ProducerState;

use super::store::Store;
use super::{RemoteError, RemoteErrorKind};

/// A head as it was read or written.
pub(super) struct StoredHead {
    pub(super) head: Head,
    pub(super) version: ObjectVersion,
}

pub(super) fn head_key(folder: &str) -> String {
    format!("{folder}{}", keys::HEAD)
}

impl<E: Env> Store<E> {
    /// It may be outdated.
    pub(super) fn cached_head(&self, folder: &str) -> Option<Arc<StoredHead>> {
        self.cache.get(&head_key(folder))
    }

    pub(super) async fn read_head(&self, folder: &str) -> Result<Option<Arc<StoredHead>>, RemoteError> {
        let key = head_key(folder);
        let found = self.get(&key, Head::decode).await.map_err(|mut error| {
            if error.kind == RemoteErrorKind::Missing {
                error.message += "; or delete it, which gives up the partition's records in the bucket";
            }
            error
        })?;
        self.cache.remove(&key);
        Ok(found.map(|(head, version, size_bytes)| {
            self.cache.insert(&key, StoredHead { head, version }, size_bytes)
        }))
    }

    pub(super) async fn page(&self, folder: &str, entry: &Entry) -> Result<Arc<Page>, RemoteError> {
        let key = entry.page_key(folder);
        if let Some(page) = self.cache.get(&key) {
            return Ok(page);
        }
        let found = self.get(&key, |bytes| Page::decode(bytes, entry)).await?;
        let (page, _, size_bytes) = found.ok_or_else(|| RemoteError::missing(&key))?;
        Ok(self.cache.insert(&key, page, size_bytes))
    }

    /// The objects of the page that has `offset`, or else those in the head itself.
    pub(super) async fn objects_around(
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
    pub(super) async fn object_at(
        &self,
        folder: &str,
        head: &Head,
        offset: Offset,
    ) -> Result<Option<Entry>, RemoteError> {
        Ok(containing(&self.objects_around(folder, head, offset).await?, offset).copied())
    }

    /// The last object that ends at or before `end`, which is at most the head's end.
    pub(super) async fn object_before(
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

    pub(super) async fn footer(&self, folder: &str, entry: &Entry) -> Result<Arc<Footer>, RemoteError> {
        let key = entry.data_key(folder);
        if let Some(footer) = self.cache.get(&key) {
            return Ok(footer);
        }
        let footer = self.get_range(&key, entry.footer_range(), |bytes| Footer::decode(bytes, entry)).await?;
        Ok(self.cache.insert(&key, footer, entry.footer_bytes as usize))
    }

    /// The verified batches of a block. The caller has reserved their memory.
    pub(super) async fn block(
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
    pub(super) async fn end_state(&self, folder: &str, entry: &Entry) -> Result<EndState, RemoteError> {
        if let Some(cached) =
            self.cache.get::<(u64, EndState)>(folder).filter(|cached| cached.0 == entry.random)
        {
            return Ok(cached.1.clone());
        }
        let aborted = self.footer(folder, entry).await?.aborted.clone();
        let (key, range) = (entry.data_key(folder), entry.snapshot_range());
        let producers = self.get_range(&key, range, |bytes| ProducerState::from_snapshot(bytes)).await?;
        Ok(EndState { offset: entry.end, producers, aborted })
    }

    /// Spares the partition's next upload two requests.
    pub(super) fn remember_end_state(&self, folder: &str, entry: &Entry, state: EndState) {
        self.cache.insert(
            folder,
            (entry.random, state),
            (entry.footer_bytes + 2 * entry.snapshot_bytes) as usize,
        );
    }
}

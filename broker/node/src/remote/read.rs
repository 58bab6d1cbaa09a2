//! Reads a partition's records from the bucket.
//!
//! - `origin` reads the head, which in a restored cluster begins as its recovery point has it.
//! - `fetch` serves consumers from the `blocks` that `downloads` fills, and `time_lookup` serves searches by timestamp.
//! - `unreadable` reports what consumers cannot get.

mod blocks;
mod downloads;
mod fetch;
mod log_shape;
mod oldest;
mod origin;
mod read_ahead;
mod time_lookup;
mod unreadable;

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use env::{Env, Listing};
use futures::future::BoxFuture;
use model::{Offset, TimestampMs};
use parking_lot::Mutex;
use restore::{Reader, Timeline};
use tokio::sync::{OnceCell, OwnedSemaphorePermit, Semaphore};

use super::context::{Partitions, RemoteContext};
use super::ownership::Ownership;
use super::store::Store;
use super::{RemoteError, RemoteErrorKind, RemoteOwner};
use blocks::Blocks;
pub(crate) use fetch::RemoteRead;
pub(super) use log_shape::LogShape;
pub(crate) use origin::{restore_end, restore_points};
pub(crate) use time_lookup::TimeQuery;
use unreadable::Unreadable;

const CONCURRENT_LOOKUPS: usize = 32;

/// What the reads keep of one partition.
#[derive(Default)]
pub(super) struct ReadState {
    unreadable: Mutex<Option<Unreadable>>,
    /// A generation of the log, and the random number that identifies its downloads.
    lineage: Mutex<Option<(u64, u64)>>,
}

/// A broker's downloads.
pub(crate) struct Reads<E: Env, P> {
    context: Arc<RemoteContext<E>>,
    partitions: Arc<Partitions<E, P>>,
    store: Arc<Store<E>>,
    ownership: Arc<Ownership<E>>,
    blocks: Blocks,
    /// Bounds the heads and footers that are in use outside the cache.
    lookups: Semaphore,
    /// The recovery points from which this cluster was restored, once they are read; `None` if they have expired.
    origin: OnceCell<Option<Timeline>>,
}

impl<E: Env, P: RemoteOwner<E>> Reads<E, P> {
    pub(super) fn new(
        context: &Arc<RemoteContext<E>>,
        partitions: &Arc<Partitions<E, P>>,
        store: &Arc<Store<E>>,
        ownership: &Arc<Ownership<E>>,
    ) -> Self {
        Self {
            context: Arc::clone(context),
            partitions: Arc::clone(partitions),
            store: Arc::clone(store),
            ownership: Arc::clone(ownership),
            blocks: Blocks::new(context.config.download_bytes()),
            lookups: Semaphore::new(CONCURRENT_LOOKUPS),
            origin: OnceCell::new(),
        }
    }

    /// A reader whose blocks count against the memory of downloads.
    pub(crate) fn reader(&self) -> Reader<'_> {
        Reader::new(self)
    }

    /// Waits for the memory of a block that no consumer waits for.
    pub(super) async fn reserve_block(&self, size_bytes: u64) -> Option<OwnedSemaphorePermit> {
        self.blocks.reserve(&self.context.node.env, size_bytes, || true).await
    }

    pub(super) fn used_bytes(&self) -> usize {
        self.blocks.used_bytes()
    }

    /// Frees the blocks whose consumers have left.
    pub(super) fn remove_unused_blocks(&self) {
        self.blocks.remove_unused(self.context.node.env.now());
    }

    /// The error for offsets that are neither local nor in the bucket. Skipping them could hide a wrong URL, and would
    /// delete them from the right bucket later.
    pub(super) fn gap(&self, partition: &P, offsets: Range<Offset>) -> RemoteError {
        let message = format!(
            "offsets {} to {} of {} are neither on this broker nor in {}; correct the bucket's URL or restore {}, or \
             accept the loss by deleting the records before offset {}",
            offsets.start,
            offsets.end.plus(-1),
            partition.topic_partition(),
            self.context.config.bucket,
            partition.folder(),
            offsets.end
        );
        RemoteError::new(RemoteErrorKind::Missing, message)
    }
}

impl<E: Env, P: RemoteOwner<E>> restore::Store for Reads<E, P> {
    fn url(&self) -> String {
        self.store.url()
    }

    fn get<'a>(
        &'a self,
        key: &'a str,
        range: Option<Range<u64>>,
    ) -> BoxFuture<'a, Result<Bytes, RemoteError>> {
        restore::Store::get(&*self.store, key, range)
    }

    fn list<'a>(
        &'a self,
        folder: &'a str,
        page: Option<&'a str>,
    ) -> BoxFuture<'a, Result<Listing, RemoteError>> {
        restore::Store::list(&*self.store, folder, page)
    }

    fn now(&self) -> TimestampMs {
        self.store.now()
    }

    fn note_incomplete_listing(&self, folder: &str) {
        self.store.note_incomplete_listing(folder);
    }

    fn is_emptied_point(&self, name: &str) -> bool {
        self.store.is_emptied_point(name)
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'_, ()> {
        self.store.sleep(duration)
    }

    fn reserve(&self, size_bytes: u64) -> BoxFuture<'_, Box<dyn Send>> {
        Box::pin(async move { Box::new(self.reserve_block(size_bytes).await) as Box<dyn Send> })
    }

    fn count_corrupt_read(&self) {
        self.store.count_corrupt_read();
    }
}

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
use storage::ReadOnly;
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
            "offsets {} to {} of {} are neither on this broker nor in {}; correct the bucket's URL or restore {}, or {}",
            offsets.start,
            offsets.end.plus(-1),
            partition.topic_partition(),
            self.context.config.bucket,
            partition.folder(),
            self.last_resort(partition, offsets.end)
        );
        RemoteError::new(RemoteErrorKind::Missing, message)
    }

    /// What a user can do about missing records before `end` without a copy of their objects.
    fn last_resort(&self, partition: &P, end: Offset) -> String {
        // Records that wait at a transaction which the other cluster has aborted are readable again after a takeover.
        // A drill on restored volumes also gets here, and must not take the bucket from production.
        if self.ownership.only_reads() && !self.ownership.is_drill() {
            return "take the bucket back before you give up any record, but only if this cluster should own it"
                .to_owned();
        }

        let image = self.context.metadata.image();
        let link = image.mirror_mark(&partition.topic_partition().topic).link;
        if link.is_empty() || ReadOnly::from_mark(link).allows_delete_records() {
            format!("accept the loss by deleting the records before offset {end}")
        } else {
            "accept the loss by deleting the topic, whose records a mirror link keeps read-only".to_owned()
        }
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

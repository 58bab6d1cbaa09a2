//! The tasks that find and download blocks. They outlive the fetch that started them, and wake the partition's fetches.

use std::sync::Arc;

use bytes::Bytes;
use env::Env;
use model::Offset;
use remote::{Block, Entry, Footer};
use tokio::sync::OwnedSemaphorePermit;

use super::agreement::LogShape;
use super::blocks::{Content, Position, Slot, UNWANTED_MAX};
use super::lookup::StoredHead;
use super::{RemoteError, RemoteErrorKind, RemoteOwner, RemoteStorage, with_log};

/// Bounds the tasks. Further partitions wait for a later fetch.
const DOWNLOAD_COUNT_MAX: usize = 1024;

/// A head that agrees with the log before `end`.
pub(super) struct Readable {
    pub(super) stored: Arc<StoredHead>,
    pub(super) end: Offset,
}

/// An object of such a head.
pub(super) struct Located {
    pub(super) entry: Entry,
    pub(super) footer: Arc<Footer>,
    pub(super) agreed_end: Offset,
}

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    /// Downloads the block at `position` for a waiting fetch, or else some blocks `ahead` of one.
    pub(super) fn start_lookup(
        self: &Arc<Self>,
        partition: &Arc<P>,
        position: Position,
        ahead: Option<usize>,
    ) {
        let mut table = self.blocks.table.lock();
        if table.slots.len() + table.lookups.len() >= DOWNLOAD_COUNT_MAX || !table.lookups.insert(position) {
            return;
        }
        drop(table);
        let (this, partition) = (Arc::clone(self), Arc::clone(partition));
        self.node.spawn("remote-lookup", async move {
            let mut next_object = None;
            let started_count = match this.locate(&partition, position.1).await {
                Ok(located) => {
                    let count = this.start_downloads(&partition, position, &located, ahead);
                    let (next, left) =
                        (located.entry.end, ahead.filter(|ahead| *ahead > count).map(|ahead| ahead - count));
                    let is_remote = partition.try_with(|log| next < log.local_start_offset()) == Some(true);
                    if left.is_some() && is_remote && count == located.footer.blocks_from(position.1).len() {
                        this.start_lookup(&partition, (position.0, next), left);
                    } else if ahead.is_some() && is_remote && position.1 == located.entry.start {
                        next_object = Some(next);
                    }
                    count
                }
                Err(error) => {
                    this.fail(&partition, position, position.1.plus(1), error);
                    0
                }
            };
            this.blocks.table.lock().lookups.remove(&position);
            if started_count == 0 {
                partition.wake_consumers();
            }
            // Caches its index, so that the downloads do not pause there. The lookup for a fetch reports a failure.
            if let Some(offset) = next_object.filter(|_| started_count > 0) {
                let _ = this.locate(&partition, offset).await;
            }
        });
    }

    /// Returns how many blocks from `offset` on it has begun to download.
    fn start_downloads(
        self: &Arc<Self>,
        partition: &Arc<P>,
        (lineage, offset): Position,
        located: &Located,
        ahead: Option<usize>,
    ) -> usize {
        let blocks = located.footer.blocks_from(offset).iter().take(ahead.unwrap_or(1));
        let mut count = 0;
        for block in blocks.take_while(|block| block.offsets.start < located.agreed_end) {
            let (key, end) = ((lineage, block.offsets.start), block.offsets.end.min(located.agreed_end));
            let (mut table, memory) =
                (self.blocks.table.lock(), self.blocks.reserve_spare(block.size_bytes()));
            let exists = table.slots.get(&key).is_some_and(|slot| slot.end > offset.max(key.1));
            if exists || ahead.is_some() && memory.is_none() {
                break;
            }
            table
                .slots
                .insert(key, Slot { end, used_at: self.node.env.now(), content: Content::Downloading });
            drop(table);
            let aborted = located.footer.aborted_in(block.offsets.clone()).into();
            let (this, partition, entry, block) =
                (Arc::clone(self), Arc::clone(partition), located.entry, block.clone());
            self.node.spawn("remote-download", async move {
                // Boxed, because most of the tasks only wait for memory.
                let outcome = match this.reserve_for(key, &block, memory).await {
                    Some(memory) => Box::pin(this.download(&partition, &entry, &block))
                        .await
                        .map(|it| it.zip(Some(memory))),
                    None => Ok(None),
                };
                match outcome {
                    Ok(Some((batches, _memory))) => {
                        let since = this.node.env.now();
                        let content = Content::Ready { batches, aborted, since, _memory };
                        this.blocks.table.lock().slots.insert(key, Slot { end, used_at: since, content });
                    }
                    Ok(None) => drop(this.blocks.table.lock().slots.remove(&key)),
                    Err(error) => this.fail(&partition, key, end, error),
                }
                partition.wake_consumers();
            });
            count += 1;
        }
        count
    }

    async fn reserve_for(
        &self,
        key: Position,
        block: &Block,
        spare: Option<OwnedSemaphorePermit>,
    ) -> Option<OwnedSemaphorePermit> {
        let env = &self.node.env;
        let is_needed = || {
            self.blocks.table.lock().slots.get(&key).is_some_and(|it| env.now() < it.used_at + UNWANTED_MAX)
        };
        match spare {
            None => self.blocks.reserve(env, block.size_bytes(), is_needed).await,
            spare => spare,
        }
    }

    /// `None` if the head no longer names the object.
    pub(super) async fn download(
        &self,
        partition: &P,
        entry: &Entry,
        block: &Block,
    ) -> Result<Option<Bytes>, RemoteError> {
        let (store, folder) = (&self.store, partition.folder());
        let quota = || self.setting("remote.log.manager.fetch.max.bytes.per.second");
        store.reads.pace(&self.node.env, block.size_bytes(), quota).await;
        match store.block(&folder, entry, block).await {
            Ok(batches) => {
                partition
                    .remote()
                    .progress
                    .lock()
                    .unreadable
                    .take_if(|(offset, _)| block.offsets.contains(offset));
                Ok(Some(batches))
            }
            Err(error) if error.kind == RemoteErrorKind::Missing => {
                let Some(stored) = store.read_head(&folder).await? else { return Ok(None) };
                if store.object_at(&folder, &stored.head, entry.start).await? == Some(*entry) {
                    Err(error)
                } else {
                    Ok(None)
                }
            }
            Err(error) => Err(error),
        }
    }

    fn fail(&self, partition: &P, key: Position, end: Offset, error: RemoteError) {
        let content = Content::Failed(error.kind.is_of_partition());
        self.blocks.table.lock().slots.insert(key, Slot { end, used_at: self.node.env.now(), content });
        self.report_unreadable(partition, end.plus(-1), error);
    }

    pub(super) fn report_unreadable(&self, partition: &P, offset: Offset, error: RemoteError) {
        if !error.kind.is_of_partition() {
            tracing::debug!(partition = %partition.at(), %error, "failed to read from the bucket; the client retries");
        } else if partition.remote().progress.lock().unreadable.replace((offset, error.clone())).is_none() {
            tracing::error!(partition = %partition.at(), offset = offset.0, %error,
                "failed to read records from the bucket; their consumers wait until they are restored or deleted");
        }
    }

    /// The head, if it has what the log has at `offset`. A cached one may be too old for that, or name a deleted object;
    /// callers then try again with `is_fresh`.
    pub(super) async fn readable(
        &self,
        partition: &P,
        offset: Offset,
        is_fresh: bool,
    ) -> Result<Readable, RemoteError> {
        let (folder, generation) = (partition.folder(), with_log(partition, |log| log.generation())?);
        let stored = match self.store.cached_head(&folder).filter(|_| !is_fresh) {
            None => self.store.read_head(&folder).await?,
            cached => cached,
        };
        let log = LogShape::of(partition)?;
        let end =
            stored.as_ref().map_or(log.offsets.start, |it| log.divergence(&it.head).unwrap_or(it.head.end()));
        match stored.filter(|_| offset < end) {
            _ if offset < log.offsets.start || log.generation != generation => {
                Err(RemoteError::retry("the log has changed"))
            }
            Some(stored) if offset >= stored.head.log_start => Ok(Readable { stored, end }),
            Some(stored) if is_fresh => {
                // The checkpoint of the log start offset is older than the head.
                let start = stored.head.log_start.min(log.local_start).min(end);
                with_log(partition, |log| {
                    (log.generation() == generation).then(|| log.delete_records(Some(start)))
                })?;
                Err(RemoteError::retry("the records are deleted"))
            }
            _ if is_fresh && offset >= log.local_start => {
                Err(RemoteError::retry("the records are not uploaded"))
            }
            _ => Err(self.gap(partition, end.max(log.offsets.start)..log.local_start)),
        }
    }

    pub(super) async fn locate(&self, partition: &P, offset: Offset) -> Result<Located, RemoteError> {
        let attempt = |is_fresh| async move {
            let (folder, Readable { stored, end }) =
                (partition.folder(), self.readable(partition, offset, is_fresh).await?);
            let entry =
                self.store.object_at(&folder, &stored.head, offset).await?.expect("the head has the offset");
            Ok(Located { entry, footer: self.store.footer(&folder, &entry).await?, agreed_end: end })
        };
        let _turn = self.lookups.acquire().await;
        // Boxed, because most of the tasks only wait for their turn.
        match Box::pin(attempt(false)).await {
            Err(RemoteError { kind: RemoteErrorKind::Missing, .. }) => Box::pin(attempt(true)).await,
            located => located,
        }
    }
}

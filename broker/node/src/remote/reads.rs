//! Serves fetches of records that are only in the bucket. A fetch takes what is downloaded and starts what is not; the
//! download outlives it, and wakes the partition's fetches.

use std::sync::Arc;

use bytes::Bytes;
use env::Env;
use model::Offset;
use records::Batches;
use remote::{Block, Entry, Footer};
use storage::{AbortedTransaction, Log, ReadRequest};
use tokio::sync::OwnedSemaphorePermit;

use super::agreement::LogShape;
use super::blocks::{Content, Position, Slot, UNWANTED_MAX};
use super::lookup::StoredHead;
use super::{RemoteError, RemoteErrorKind, RemoteOwner, RemoteStorage, with_log};

const BLOCKS_AHEAD: usize = 8;
/// Bounds the tasks. Further partitions wait for a later fetch.
const DOWNLOAD_COUNT_MAX: usize = 1024;

/// What a fetch gets of a remote offset.
pub(crate) enum RemoteRead {
    /// Whole batches, which are none if the request's limits allow none.
    Batches(Bytes, Vec<AbortedTransaction>),
    /// They are being downloaded, or the store is down.
    Pending,
    /// Their object is missing or corrupt.
    Unreadable,
}

/// A head that agrees with the log before `end`.
pub(super) struct Readable {
    pub(super) stored: Arc<StoredHead>,
    pub(super) end: Offset,
}

/// An object of such a head.
#[derive(Clone)]
struct Located {
    entry: Entry,
    footer: Arc<Footer>,
    agreed_end: Offset,
}

/// The batches of a block that a request gets, the offset after them, and whether it could get no later one.
fn select(block: &Bytes, request: &ReadRequest, block_end: Offset) -> (Bytes, Offset, bool) {
    let (mut from, mut to, mut end) = (0, 0, request.offset);
    for batch in Batches::new(block).map_while(Result::ok) {
        let (last, next) = (batch.header.last_offset(), to + batch.bytes.len());
        if last < request.offset {
            (from, to) = (next, next);
            continue;
        }
        let fits = (next - from) as u64 <= request.bytes_max || from == to && request.at_least_one;
        if !fits || last >= request.upper_bound.min(block_end) {
            break;
        }
        (to, end) = (next, last.plus(1));
    }
    // A small slice would keep the whole block alive.
    let batches = if 2 * (to - from) < block.len() {
        Bytes::copy_from_slice(&block[from..to])
    } else {
        block.slice(from..to)
    };
    (batches, end, end >= block_end)
}

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    /// A number that no other log, and no other generation of this one, has.
    pub(crate) fn lineage(&self, partition: &P, log: &Log<E>) -> u64 {
        let known = &mut partition.remote().progress.lock().lineage;
        known.take_if(|(generation, _)| *generation != log.generation());
        known.get_or_insert_with(|| (log.generation(), self.node.env.random_u64())).1
    }

    /// Never waits.
    pub(crate) fn read(
        self: &Arc<Self>,
        partition: &Arc<P>,
        (lineage, local_start): Position,
        request: &ReadRequest,
    ) -> RemoteRead {
        let found = self.blocks.table.lock().find((lineage, request.offset)).map(|(key, slot)| {
            if !matches!(slot.content, Content::Failed(_)) {
                slot.used_at = self.node.env.now();
            }
            match &slot.content {
                Content::Ready { batches, aborted, .. } => {
                    Ok((key, slot.end, batches.clone(), Arc::clone(aborted)))
                }
                Content::Failed(true) => Err(RemoteRead::Unreadable),
                _ => Err(RemoteRead::Pending),
            }
        });
        let (key, block_end, block, aborted) = match found {
            Some(Ok(ready)) => ready,
            Some(Err(read)) => return read,
            None => {
                self.start_lookup(partition, (lineage, request.offset), None);
                return RemoteRead::Pending;
            }
        };
        let (batches, end, is_exhausted) = select(&block, request, block_end);
        if is_exhausted {
            let (mut table, mut next, mut count) = (self.blocks.table.lock(), end, 0);
            table.slots.remove(&key);
            while let Some((_, slot)) = table.find((lineage, next)) {
                (next, count) = (slot.end, count + 1);
            }
            drop(table);
            // The distance grows with each block, so that a consumer of a few records downloads little.
            if next < local_start && count < BLOCKS_AHEAD && self.blocks.has_spare(block.len() as u64) {
                self.start_lookup(partition, (lineage, next), Some((BLOCKS_AHEAD - count).min(count + 2)));
            }
        }
        let overlapping =
            aborted.iter().filter(|it| !batches.is_empty() && it.overlaps(&(request.offset..end)));
        let aborted = overlapping.copied().collect();
        mistakes::inject!(RemoteReadsOmitAborts => let aborted = Vec::new());
        RemoteRead::Batches(batches, aborted)
    }

    /// Downloads the block at `position` for a waiting fetch, or else some blocks `ahead` of one.
    fn start_lookup(self: &Arc<Self>, partition: &Arc<P>, position: Position, ahead: Option<usize>) {
        let mut table = self.blocks.table.lock();
        if table.slots.len() + table.lookups.len() >= DOWNLOAD_COUNT_MAX || !table.lookups.insert(position) {
            return;
        }
        drop(table);
        let (this, partition) = (Arc::clone(self), Arc::clone(partition));
        self.node.spawn("remote-lookup", async move {
            let is_started = match this.locate(&partition, position.1).await {
                Ok(located) => this.start_downloads(&partition, position, &located, ahead),
                Err(error) => {
                    this.fail(&partition, position, position.1.plus(1), error);
                    false
                }
            };
            this.blocks.table.lock().lookups.remove(&position);
            if !is_started {
                partition.wake_consumers();
            }
        });
    }

    /// Returns whether a download of `offset` has begun.
    fn start_downloads(
        self: &Arc<Self>,
        partition: &Arc<P>,
        (lineage, offset): Position,
        located: &Located,
        ahead: Option<usize>,
    ) -> bool {
        let blocks = located.footer.blocks_from(offset).iter().take(ahead.unwrap_or(1));
        let mut is_started = false;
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
            is_started = true;
        }
        is_started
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
    async fn download(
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

    async fn locate(&self, partition: &P, offset: Offset) -> Result<Located, RemoteError> {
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

    /// Whole batches from `offset` on, for the repair of a local segment.
    pub(crate) async fn copy(&self, partition: &P, offset: Offset) -> Result<Bytes, RemoteError> {
        if !matches!(self.role(), super::ownership::Role::Owner(_)) || !self.is_healthy() {
            return Err(RemoteError::retry("it is not available"));
        }
        let Located { entry, footer, agreed_end } = self.locate(partition, offset).await?;
        let block = &footer.blocks_from(offset)[0];
        let _memory = self.blocks.reserve(&self.node.env, block.size_bytes(), || true).await;
        let batches = self
            .download(partition, &entry, block)
            .await?
            .ok_or_else(|| RemoteError::retry("the object was replaced"))?;
        let request =
            ReadRequest { offset, bytes_max: u64::MAX, upper_bound: agreed_end, at_least_one: true };
        Ok(select(&batches, &request, agreed_end).0)
    }
}

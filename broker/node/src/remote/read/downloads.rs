//! The tasks that find and download blocks. They outlive the fetch that started them, and wake the partition's fetches.

use std::sync::Arc;

use bytes::Bytes;
use controller::config::broker_settings;
use env::Env;
use model::Offset;
use remote::{Block, Entry, Footer};
use storage::AbortedTransaction;
use tokio::sync::OwnedSemaphorePermit;

use super::LogShape;
use super::Reads;
use super::blocks::{Content, Position, Slot, UNNEEDED_MAX};
use super::read_ahead::ReadAhead;
use crate::remote::context::with_log;
use crate::remote::store::StoredHead;
use crate::remote::{RemoteError, RemoteErrorKind, RemoteOwner};

/// Bounds the tasks. Further partitions wait for a later fetch.
pub(super) const DOWNLOAD_COUNT_MAX: usize = 1024;

/// Where a read takes the head from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum HeadSource {
    /// The cached head may be too old for the offset, or name a deleted object.
    Cache,
    Bucket,
}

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
    /// The transactions that began in the bucket, and that the local log aborts. If a recovery has aborted one, the footer
    /// lacks it until the leader has amended that, which in a drill never happens.
    local_aborts: Vec<AbortedTransaction>,
}

impl Located {
    /// The aborted transactions that may have records in a block.
    fn aborted_in(&self, block: &Block) -> Vec<AbortedTransaction> {
        let mut aborted = self.footer.aborted_in(block.offsets.clone());
        for local in self.local_aborts.iter().filter(|it| it.overlaps(&block.offsets)) {
            aborted.retain(|it| (it.producer_id, it.first_offset) != (local.producer_id, local.first_offset));
            aborted.push(*local);
        }
        aborted
    }
}

/// A block that is downloaded into the slot with this key and end.
struct Download {
    key: Position,
    end: Offset,
    entry: Entry,
    block: Block,
    aborted: Arc<[AbortedTransaction]>,
    /// Without it, the download waits for its memory.
    spare_memory: Option<OwnedSemaphorePermit>,
}

impl<E: Env, P: RemoteOwner<E>> Reads<E, P> {
    /// Downloads the block at `position` for a waiting fetch, or else some blocks `ahead` of one.
    pub(super) fn start_lookup(
        self: &Arc<Self>,
        partition: &Arc<P>,
        position: Position,
        ahead: Option<ReadAhead>,
    ) {
        let mut table = self.blocks.table.lock();
        if table.slots.len() + table.lookups.len() >= DOWNLOAD_COUNT_MAX || !table.lookups.insert(position) {
            return;
        }
        drop(table);

        self.context
            .node
            .spawn("remote-lookup", Arc::clone(self).lookup(Arc::clone(partition), position, ahead));
    }

    async fn lookup(self: Arc<Self>, partition: Arc<P>, position: Position, ahead: Option<ReadAhead>) {
        let (lineage, offset) = position;
        let located = self.locate(&partition, offset).await;
        let started_count = match &located {
            Ok(located) => self.start_downloads(&partition, position, located, ahead),
            Err(error) => {
                self.fail(&partition, position, offset.plus(1), error.clone());
                0
            }
        };

        self.blocks.table.lock().lookups.remove(&position);
        if started_count == 0 {
            partition.wake_consumers();
            return;
        }

        // A read ahead continues into the next object.
        let (Ok(Located { entry, footer, .. }), Some(ahead)) = (located, ahead) else { return };
        if partition.try_with(|log| entry.end < log.local_start_offset()) != Some(true) {
            return;
        }
        if let ReadAhead::Blocks(count) = ahead
            && started_count < count
            && started_count == footer.blocks_from(offset).len()
        {
            self.start_lookup(
                &partition,
                (lineage, entry.end),
                Some(ReadAhead::Blocks(count - started_count)),
            );
        } else if offset == entry.start {
            // Caches its index, so that the downloads do not pause there. The lookup for a fetch reports a failure.
            let _ = self.locate(&partition, entry.end).await;
        }
    }

    /// Returns how many blocks from `offset` on it has begun to download.
    fn start_downloads(
        self: &Arc<Self>,
        partition: &Arc<P>,
        (lineage, offset): Position,
        located: &Located,
        ahead: Option<ReadAhead>,
    ) -> usize {
        let blocks = located.footer.blocks_from(offset).iter().take(ahead.map_or(1, ReadAhead::block_count));
        let mut downloads = Vec::new();
        for block in blocks.take_while(|block| block.offsets.start < located.agreed_end) {
            let key = (lineage, block.offsets.start);
            let end = block.offsets.end.min(located.agreed_end);

            let mut table = self.blocks.table.lock();
            let spare_memory = self.blocks.reserve_spare(block.size_bytes());
            let exists = table.slots.get(&key).is_some_and(|slot| slot.end > offset.max(block.offsets.start));
            if exists || ahead.is_some() && spare_memory.is_none() {
                break;
            }
            table.slots.insert(
                key,
                Slot { end, used_at: self.context.node.env.now(), content: Content::Downloading },
            );
            drop(table);

            let aborted = located.aborted_in(block).into();
            let download =
                Download { key, end, entry: located.entry, block: block.clone(), aborted, spare_memory };
            downloads.push(download);
        }

        let count = downloads.len();
        if ahead == Some(ReadAhead::Run) && count > 1 {
            self.context
                .node
                .spawn("remote-download", Arc::clone(self).fill_run(Arc::clone(partition), downloads));
        } else {
            downloads.into_iter().for_each(|download| self.start_download(partition, download));
        }
        count
    }

    fn start_download(self: &Arc<Self>, partition: &Arc<P>, download: Download) {
        self.context
            .node
            .spawn("remote-download", Arc::clone(self).fill_slot(Arc::clone(partition), download));
    }

    /// Downloads adjacent blocks of one object, which have their memory, with one request. A block that does not arrive
    /// intact is downloaded again on its own, which finds and reports the cause.
    async fn fill_run(self: Arc<Self>, partition: Arc<P>, downloads: Vec<Download>) {
        let object_key = downloads[0].entry.data_key(&partition.folder());
        let blocks: Vec<_> = downloads.iter().map(|download| download.block.clone()).collect();
        self.pace_download(blocks.iter().map(Block::size_bytes).sum()).await;
        let mut verified = self.store.get_blocks(&object_key, &blocks).await.unwrap_or_default().into_iter();

        for download in downloads {
            let Some(batches) = verified.next() else {
                self.start_download(&partition, download);
                continue;
            };

            let Download { key, end, block, aborted, spare_memory, .. } = download;
            Self::mark_readable(&partition, &block);

            let _memory = spare_memory.expect("a block is read ahead only with spare memory");
            let since = self.context.node.env.now();
            let content = Content::Ready { batches, aborted, since, _memory };
            self.blocks.table.lock().slots.insert(key, Slot { end, used_at: since, content });
        }
        partition.wake_consumers();
    }

    async fn fill_slot(self: Arc<Self>, partition: Arc<P>, download: Download) {
        let Download { key, end, entry, block, aborted, spare_memory } = download;
        let memory = self.reserve_for(key, &block, spare_memory).await;
        // Boxed, because most of the tasks only wait for memory.
        let downloaded = if memory.is_some() {
            Box::pin(self.download(&partition, &entry, &block)).await
        } else {
            Ok(None)
        };

        match (downloaded, memory) {
            (Ok(Some(batches)), Some(_memory)) => {
                let since = self.context.node.env.now();
                let content = Content::Ready { batches, aborted, since, _memory };
                self.blocks.table.lock().slots.insert(key, Slot { end, used_at: since, content });
            }
            (Ok(_), _) => drop(self.blocks.table.lock().slots.remove(&key)),
            (Err(error), _) => self.fail(&partition, key, end, error),
        }
        partition.wake_consumers();
    }

    async fn reserve_for(
        &self,
        key: Position,
        block: &Block,
        spare: Option<OwnedSemaphorePermit>,
    ) -> Option<OwnedSemaphorePermit> {
        let env = &self.context.node.env;
        let is_needed = || {
            self.blocks.table.lock().slots.get(&key).is_some_and(|it| env.now() < it.used_at + UNNEEDED_MAX)
        };
        match spare {
            None => self.blocks.reserve(env, block.size_bytes(), is_needed).await,
            spare => spare,
        }
    }

    /// `None` if the head no longer names the object.
    pub(crate) async fn download(
        &self,
        partition: &P,
        entry: &Entry,
        block: &Block,
    ) -> Result<Option<Bytes>, RemoteError> {
        let folder = partition.folder();
        self.pace_download(block.size_bytes()).await;

        match self.store.block(&folder, entry, block).await {
            Ok(batches) => {
                Self::mark_readable(partition, block);
                Ok(Some(batches))
            }
            Err(error) if error.kind == RemoteErrorKind::Missing => {
                let Some(stored) = self.read_head(partition).await? else { return Ok(None) };
                let is_named =
                    self.store.object_at(&folder, &stored.head, entry.start).await? == Some(*entry);
                if is_named { Err(error) } else { Ok(None) }
            }
            Err(error) => Err(error),
        }
    }

    /// Waits until these bytes fit into the rate of downloads.
    pub(crate) async fn pace_download(&self, size_bytes: u64) {
        let quota = || self.context.setting(broker_settings::REMOTE_LOG_MANAGER_FETCH_MAX_BYTES_PER_SECOND);
        self.store.reads.rate_limit.pace(&self.context.node.env, size_bytes, quota).await;
    }

    fn mark_readable(partition: &P, block: &Block) {
        let mut unreadable = partition.remote().read.unreadable.lock();
        unreadable.take_if(|unreadable| block.offsets.contains(&unreadable.offset));
    }

    fn fail(&self, partition: &P, key: Position, end: Offset, error: RemoteError) {
        let content = Content::Failed(error.kind);
        self.blocks
            .table
            .lock()
            .slots
            .insert(key, Slot { end, used_at: self.context.node.env.now(), content });
        self.report_unreadable(partition, end.plus(-1), error);
    }

    /// The head, if it has what the log has at `offset`. After [`RemoteErrorKind::Missing`] with the cached one, callers try
    /// again with the bucket's.
    pub(super) async fn readable(
        &self,
        partition: &P,
        offset: Offset,
        source: HeadSource,
    ) -> Result<Readable, RemoteError> {
        let generation = with_log(partition, |log| log.generation())?;
        let stored = match self.store.cached_head(&partition.folder()) {
            Some(cached) if source == HeadSource::Cache => Some(cached),
            _ => self.read_head(partition).await?,
        };

        let log = LogShape::from_partition(partition)?;
        if offset < log.offsets.start || log.generation != generation {
            return Err(RemoteError::retry("the log has changed"));
        }

        let end =
            stored.as_ref().map_or(log.offsets.start, |it| log.divergence(&it.head).unwrap_or(it.head.end()));
        if let Some(stored) = stored
            && offset < end
        {
            if offset >= stored.head.log_start {
                return Ok(Readable { stored, end });
            }
            if !self.ownership.follows_log_start(&stored.head) {
                return Err(
                    self.gap(partition, log.offsets.start..stored.head.log_start.min(log.local_start))
                );
            }
            if source == HeadSource::Bucket {
                // The checkpoint of the log start offset is older than the head.
                let start = stored.head.log_start.min(log.local_start).min(end);
                with_log(partition, |log| {
                    (log.generation() == generation).then(|| log.delete_records(Some(start)))
                })?;
                return Err(RemoteError::retry("the records are deleted"));
            }
        }

        if source == HeadSource::Bucket && offset >= log.local_start {
            return Err(RemoteError::retry("the records are not uploaded"));
        }
        Err(self.gap(partition, end.max(log.offsets.start)..log.local_start))
    }

    pub(super) async fn locate(&self, partition: &P, offset: Offset) -> Result<Located, RemoteError> {
        let _turn = self.lookups.acquire().await;

        // Boxed, because most of the tasks only wait for their turn.
        match Box::pin(self.locate_in(partition, offset, HeadSource::Cache)).await {
            Err(error) if error.kind == RemoteErrorKind::Missing => {
                Box::pin(self.locate_in(partition, offset, HeadSource::Bucket)).await
            }
            located => located,
        }
    }

    async fn locate_in(
        &self,
        partition: &P,
        offset: Offset,
        source: HeadSource,
    ) -> Result<Located, RemoteError> {
        let folder = partition.folder();
        // This comes before the head. A marker leaves the disk only after a head with amended footers was read.
        let local_start = with_log(partition, |log| log.local_start_offset())?;
        let mut local_aborts = Vec::new();
        if offset < local_start {
            let read = storage::aborted_across(partition, local_start).await;
            local_aborts = read.map_err(|error| self.partitions.read_failed(partition, &error))?;
        }
        let Readable { stored, end } = self.readable(partition, offset, source).await?;

        let entry =
            self.store.object_at(&folder, &stored.head, offset).await?.expect("the head has the offset");
        let footer = self.store.footer(&folder, &entry).await?;

        // A cluster that has taken the bucket over aborts the transactions that were open where its restore ended. This
        // log may have committed them, so their records wait instead of being skipped.
        let mut agreed_end = end;
        if offset < local_start && end < stored.head.end() {
            let is_foreign = |it: &&AbortedTransaction| {
                it.last_offset >= end && !remote::has_transaction(&local_aborts, it)
            };
            agreed_end =
                footer.aborted.iter().filter(is_foreign).map(|it| it.first_offset).fold(end, Ord::min);
        }
        if offset >= agreed_end {
            return Err(self.gap(partition, offset..local_start));
        }
        Ok(Located { entry, footer, agreed_end, local_aborts })
    }
}

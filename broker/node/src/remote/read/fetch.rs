//! Serves fetches of records that are only in the bucket. A fetch takes what is downloaded and starts what is not.

use std::sync::Arc;

use bytes::Bytes;
use env::Env;
use model::Offset;
use records::Batches;
use storage::{AbortedTransaction, Log, ReadRequest};

use super::Reads;
use super::blocks::{Content, Position};
use super::downloads::{DOWNLOAD_COUNT_MAX, Located};
use super::read_ahead::ReadAhead;
use crate::remote::ownership::Role;
use crate::remote::{RemoteError, RemoteOwner};

/// What a fetch gets of a remote offset.
pub(crate) enum RemoteRead {
    /// Whole batches, which are none if the request's limits allow none.
    Batches(Vec<Bytes>, Vec<AbortedTransaction>),
    /// They are being downloaded, or the store is down.
    Pending,
    /// Their object is missing or corrupt.
    Unreadable,
}

struct ReadyBlock {
    key: Position,
    end: Offset,
    batches: Bytes,
    aborted: Arc<[AbortedTransaction]>,
}

/// The batches of a block that a request gets, and the offset after them.
fn select(block: &Bytes, request: &ReadRequest, block_end: Offset) -> (Bytes, Offset) {
    let mut from = 0;
    let mut to = 0;
    let mut end = request.offset;

    for batch in Batches::new(block).map_while(Result::ok) {
        let last = batch.header.last_offset();
        let next = to + batch.bytes.len();
        if last < request.offset {
            from = next;
            to = next;
            continue;
        }

        let fits = (next - from) as u64 <= request.bytes_max || from == to && request.at_least_one;
        if !fits || last >= request.upper_bound.min(block_end) {
            break;
        }
        to = next;
        end = last.plus(1);
    }

    // A small slice would keep the whole block alive.
    let batches = if 2 * (to - from) < block.len() {
        Bytes::copy_from_slice(&block[from..to])
    } else {
        block.slice(from..to)
    };
    (batches, end)
}

impl<E: Env, P: RemoteOwner<E>> Reads<E, P> {
    /// A number that no other log, and no other generation of this one, has.
    pub(crate) fn lineage(&self, partition: &P, log: &Log<E>) -> u64 {
        let mut known = partition.remote().read.lineage.lock();
        known.take_if(|(generation, _)| *generation != log.generation());
        known.get_or_insert_with(|| (log.generation(), self.context.node.env.random_u64())).1
    }

    /// Never waits.
    pub(crate) fn read(
        self: &Arc<Self>,
        partition: &Arc<P>,
        (lineage, local_start): Position,
        request: &ReadRequest,
    ) -> RemoteRead {
        let mut block = match self.ready_block((lineage, request.offset)) {
            Some(Ok(block)) => block,
            Some(Err(read)) => return read,
            None => {
                self.start_lookup(partition, (lineage, request.offset), None);
                return RemoteRead::Pending;
            }
        };

        let mut rest = *request;
        let mut parts = Vec::new();
        let mut aborted = Vec::new();
        let mut exhausted_count = 0;
        loop {
            let (batches, end) = select(&block.batches, &rest, block.end);
            if batches.is_empty() {
                break;
            }

            aborted.extend(block.aborted.iter().filter(|it| it.overlaps(&(rest.offset..end))).copied());
            rest.offset = end;
            rest.bytes_max = rest.bytes_max.saturating_sub(batches.len() as u64);
            parts.push(batches);
            if end < block.end {
                break;
            }

            self.blocks.table.lock().slots.remove(&block.key);
            exhausted_count += 1;
            match self.ready_block((lineage, end)) {
                Some(Ok(next)) if next.batches.len() as u64 <= rest.bytes_max => block = next,
                _ => break,
            }
        }

        if exhausted_count > 0 && self.blocks.has_spare(block.batches.len() as u64) {
            self.read_ahead(partition, (lineage, rest.offset), local_start, exhausted_count);
        }

        aborted.sort_by_key(|it: &AbortedTransaction| it.last_offset);
        aborted.dedup_by_key(|it| it.last_offset);
        mistakes::inject!(RemoteReadsOmitAborts => let aborted = Vec::new());
        RemoteRead::Batches(parts, aborted)
    }

    /// Like [`RemoteStorage::read`], for a reader that may use only a part. A block stays until the next one is read.
    pub(crate) fn peek(
        self: &Arc<Self>,
        partition: &Arc<P>,
        (lineage, local_start): Position,
        request: &ReadRequest,
    ) -> RemoteRead {
        let mut table = self.blocks.table.lock();
        let start = table.find((lineage, request.offset)).map_or(request.offset, |(key, _)| key.1);
        let previous = table
            .find((lineage, start.plus(-1)))
            .filter(|(_, it)| matches!(it.content, Content::Ready { .. }))
            .map(|(key, _)| key);
        let has_advanced = previous.and_then(|key| table.slots.remove(&key)).is_some();
        drop(table);

        if has_advanced && self.blocks.has_spare(self.context.config.block_bytes()) {
            self.read_ahead(partition, (lineage, request.offset), local_start, 1);
        }
        match self.ready_block((lineage, request.offset)) {
            Some(Ok(block)) => RemoteRead::Batches(
                vec![select(&block.batches, request, block.end).0],
                block.aborted.to_vec(),
            ),
            Some(Err(read)) => read,
            None => {
                self.start_lookup(partition, (lineage, request.offset), None);
                RemoteRead::Pending
            }
        }
    }

    /// The downloaded block with this offset, or what a fetch gets instead; `None` if no fetch has requested it.
    fn ready_block(&self, position: Position) -> Option<Result<ReadyBlock, RemoteRead>> {
        let mut table = self.blocks.table.lock();
        let (key, slot) = table.find(position)?;
        if !matches!(slot.content, Content::Failed(_)) {
            slot.used_at = self.context.node.env.now();
        }

        Some(match &slot.content {
            Content::Ready { batches, aborted, .. } => {
                Ok(ReadyBlock { key, end: slot.end, batches: batches.clone(), aborted: Arc::clone(aborted) })
            }
            Content::Failed(kind) if kind.affects_one_partition() => Err(RemoteRead::Unreadable),
            _ => Err(RemoteRead::Pending),
        })
    }

    /// Continues after the blocks from `next` on that are downloaded or being downloaded.
    fn read_ahead(
        self: &Arc<Self>,
        partition: &Arc<P>,
        (lineage, mut next): Position,
        local_start: Offset,
        sent_count: usize,
    ) {
        let mut table = self.blocks.table.lock();
        let mut count = 0;
        while let Some((_, slot)) = table.find((lineage, next)) {
            next = slot.end;
            count += 1;
        }
        // Small blocks use up the slots long before the memory.
        let has_spare_slots = table.slots.len() < DOWNLOAD_COUNT_MAX / 4;
        drop(table);

        let has_spare = |block_count| {
            has_spare_slots && self.blocks.has_spare(block_count as u64 * self.context.config.block_bytes())
        };
        if next < local_start
            && let Some(ahead) = ReadAhead::decide(count, sent_count, has_spare)
        {
            self.start_lookup(partition, (lineage, next), Some(ahead));
        }
    }

    /// Whole batches from `offset` on, for the repair of a local segment.
    pub(crate) async fn copy(&self, partition: &P, offset: Offset) -> Result<Bytes, RemoteError> {
        if !matches!(self.ownership.role(), Role::Owner(_)) || !self.ownership.is_healthy() {
            return Err(RemoteError::retry("it is not available"));
        }

        let Located { entry, footer, agreed_end, .. } = self.locate(partition, offset).await?;
        let block = &footer.blocks_from(offset)[0];
        let _memory = self.reserve_block(block.size_bytes()).await;
        let batches = self
            .download(partition, &entry, block)
            .await?
            .ok_or_else(|| RemoteError::retry("the object was replaced"))?;
        let request =
            ReadRequest { offset, bytes_max: u64::MAX, upper_bound: agreed_end, at_least_one: true };
        Ok(select(&batches, &request, agreed_end).0)
    }
}

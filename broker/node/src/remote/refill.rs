//! Downloads a backup into the log of an elected leader, before it serves.

use std::sync::Arc;

use env::Env;
use futures::{StreamExt, TryStreamExt};
use model::Offset;
use records::Batches;
use remote::{Entry, Head};

use super::agreement::LogShape;
use super::{RemoteError, RemoteOwner, RemoteStorage, with_log};

const CONCURRENT_BLOCKS: usize = 8;

impl<E: Env, P: RemoteOwner<E>> RemoteStorage<E, P> {
    /// The offset from which a log needs the head's batches.
    pub(super) async fn refill_start(&self, partition: &P, head: &Head) -> Result<Offset, RemoteError> {
        let folder = partition.folder();
        let agreed = LogShape::from_partition(partition)?.divergence(head).unwrap_or(head.end());

        // The owner may have replaced the copy by one that lacks the tombstones of the records so far.
        let is_other_copy = self.only_reads()
            && with_log(partition, |log| log.config().cleanup_policy.compact)?
            && partition.remote().progress.lock().refilled_from != head.entries().next().map(|it| it.created);
        if agreed > head.log_start && !is_other_copy {
            return Ok(agreed);
        }

        if head.log_start.0 == 0 {
            return Ok(head.log_start);
        }
        let Some(entry) = self.oldest_object(&folder, head).await? else { return Ok(head.log_start) };

        // The log start offset may be within a batch.
        let footer = self.store.footer(&folder, &entry).await?;
        let block = &footer.blocks_from(head.log_start)[0];
        let _memory = self.blocks.reserve(&self.node.env, block.size_bytes(), || true).await;
        let bytes = self.store.block(&folder, &entry, block).await?;
        let first = Batches::new(&bytes).flatten().find(|it| it.header.last_offset() >= head.log_start);
        Ok(first.map_or(head.log_start, |it| it.header.base_offset.min(head.log_start)))
    }

    /// Appends the head's batches after the log's end, while `is_allowed`. What it has appended stays after an error.
    pub(crate) async fn refill(
        &self,
        partition: &Arc<P>,
        head: &Head,
        is_allowed: impl Fn() -> bool + Sync,
    ) -> Result<(), RemoteError> {
        partition.remote().progress.lock().refilled_from = head.entries().next().map(|it| it.created);

        let refilling = async {
            loop {
                let next = with_log(&**partition, |log| log.log_end_offset())?.max(head.log_start);
                let Some(entry) = self.store.object_at(&partition.folder(), head, next).await? else { break };
                self.append_object(partition, head, &entry, next, &is_allowed).await?;
                self.end_claim(partition);
            }
            with_log(&**partition, |log| drop(log.delete_records(Some(head.log_start))))
        };
        refilling.await.inspect_err(|error| self.claim_failed(partition, error))
    }

    async fn append_object(
        &self,
        partition: &Arc<P>,
        head: &Head,
        entry: &Entry,
        next: Offset,
        is_allowed: &(impl Fn() -> bool + Sync),
    ) -> Result<(), RemoteError> {
        let footer = self.store.footer(&partition.folder(), entry).await?;
        let downloads = footer.blocks_from(next).to_vec().into_iter().map(|block| async move {
            let memory = self.blocks.reserve(&self.node.env, block.size_bytes(), || true).await;
            let bytes = self.download(partition, entry, &block).await?;
            Ok::<_, RemoteError>((
                bytes.ok_or_else(|| RemoteError::retry("the object was replaced"))?,
                memory,
            ))
        });

        let mut blocks = futures::stream::iter(downloads).buffered(CONCURRENT_BLOCKS);
        while let Some((bytes, _memory)) = blocks.try_next().await? {
            let known = Batches::new(&bytes).flatten().take_while(|it| it.header.last_offset() < next);
            let batches = bytes.slice(known.map(|it| it.bytes.len()).sum::<usize>()..);
            if with_log(&**partition, |log| log.space().is_low())? {
                return Err(RemoteError::retry("its log directory is full"));
            }

            let appended =
                storage::append_as_follower(&**partition, &batches, &head.epochs, is_allowed).await;
            let appended = appended.map_err(|error| {
                self.logs.failures.append_failed(partition.at(), &error);
                RemoteError::retry(error.to_string())
            })?;

            partition.with(|log| is_allowed() && log.update_high_watermark(appended.last_offset.plus(1)));
            if appended.has_rolled {
                self.logs.flush_soon(partition);
            }
        }
        Ok(())
    }
}

//! Compares a replica's log with its head. Only what they agree on may be deleted locally.

use env::Env;
use model::{Offset, TimestampMs};
use remote::{Head, shows_compaction};
use storage::Uploaded;

use super::Uploads;
use super::recopy::is_all_local;
use crate::remote::context::with_log;
use crate::remote::ownership::Role;
use crate::remote::read::LogShape;
use crate::remote::{RemoteError, RemoteOwner};

impl<E: Env, P: RemoteOwner<E>> Uploads<E, P> {
    /// Learns how much is uploaded, on a replica that does not upload.
    pub(crate) async fn follow(&self, partition: &P) -> Result<(), RemoteError> {
        let generation = with_log(partition, |log| log.generation())?;
        let Some(stored) = self.reads.read_head(partition).await? else { return Ok(()) };
        let head = &stored.head;
        let log = LogShape { generation, ..LogShape::from_partition(partition)? };

        let Some(mut end) = self.agreed_end(partition, head, &log).await? else {
            return with_log(partition, |log| log.set_uploaded(None));
        };
        // The leader is about to replace this copy, so the head must be read again.
        if head.was_compacted
            && !self.ownership.only_reads()
            && with_log(partition, |log| log.config().tiering.is_some() && is_all_local(log))?
        {
            return with_log(partition, |log| log.set_uploaded(None));
        }

        // A drill's log starts within an object once the bucket's owner has extended that.
        if let Some(divergence) = log.divergence(head) {
            end = end.max(divergence.min(log.local_start));
        }
        self.set_uploaded(partition, head, end, generation).await
    }

    /// The end of the last object that the log has too. `None` if its batch there differs although the epochs are equal,
    /// as after volumes were restored.
    pub(super) async fn agreed_end(
        &self,
        partition: &P,
        head: &Head,
        log: &LogShape,
    ) -> Result<Option<Offset>, RemoteError> {
        let divergence = log.divergence(head);
        let last =
            self.store.object_before(&partition.folder(), head, divergence.unwrap_or(head.end())).await?;
        let Some(last) = last else {
            return Ok(Some(divergence.map_or(head.log_start, |_| head.log_start.min(log.offsets.start))));
        };

        let failed = |error| self.partitions.read_failed(partition, &error);
        let offset = last.end.plus(-1);
        let (_, header) = storage::locate(partition, offset).await.map_err(failed)?;

        let is_comparable = offset >= log.local_start && last.last_crc != 0;
        let differs = header.is_some_and(|batch| {
            let is_same = batch.next_offset() == last.end && batch.crc == last.last_crc;
            !is_same && !shows_compaction(&batch, offset)
        });
        if !is_comparable || !differs {
            return Ok(Some(last.end));
        }

        // A corrupt batch is repaired instead.
        storage::verify_again(partition, offset, 0).await.map_err(failed)?;
        Ok(None)
    }

    /// Tells the log that it agrees with `head` up to `end`, unless it was truncated since `generation`.
    pub(super) async fn set_uploaded(
        &self,
        partition: &P,
        head: &Head,
        end: Offset,
        generation: u64,
    ) -> Result<(), RemoteError> {
        let (position, _) = storage::locate(partition, end)
            .await
            .map_err(|error| self.partitions.read_failed(partition, &error))?;
        let retained_from =
            head.entries().map(|entry| entry.retained_from).max().unwrap_or(TimestampMs::NONE);
        let is_owned = self.ownership.role() == Role::Owner(head.writer.generation);
        let follows_start = self.ownership.follows_log_start(head);
        let has_erased_records =
            head.was_compacted || partition.remote().upload.progress.lock().has_erased_records;

        with_log(partition, |log| {
            if log.generation() != generation {
                return Err(RemoteError::retry("the log was truncated"));
            }

            let may_differ = is_all_local(log) && (has_erased_records || log.config().cleanup_policy.compact);
            let replaces_segments = is_owned && !may_differ;
            log.set_uploaded(Some(Uploaded { end, position, retained_from, replaces_segments }));

            // The checkpoint of the log start offset may be older than the head.
            if follows_start {
                let limit = if is_owned { log.high_watermark() } else { log.local_start_offset() };
                let _ = log.delete_records(Some(head.log_start.min(end).min(limit)));
            }
            Ok(())
        })?
    }
}

//! What a mirror link does to a partition that this node leads.
//!
//! Each operation checks under the partition's lock that the topic still belongs to the link, so a link cannot write
//! after a promotion. An append also names the log end offset that it expects, so a repeated one writes nothing.

use std::sync::Arc;

use env::Env;
use model::{ErrorCode, LeaderEpoch, Offset};
use storage::{AppendError, AppendInfo, Log, LogAccess, MirroredBatches};

use super::{Partition, PartitionError};
use crate::logs::create_files;

impl<E: Env> Partition<E> {
    /// The leader epoch and log end offset, if the partition belongs to `link` and ends at `expected_end`.
    pub(crate) fn mirror_end(
        &self,
        link: &str,
        expected_end: Option<Offset>,
    ) -> Result<(LeaderEpoch, Offset), PartitionError> {
        self.with(|log| {
            let epoch = self.leader_epoch().ok_or(PartitionError::NotLeader)?;
            if self.is_truncating() {
                return Err(PartitionError::NotLeader);
            }

            log.check_mirror(link, expected_end)?;
            Ok((epoch, log.log_end_offset()))
        })
    }

    /// Appends batches at their own offsets, if enough replicas are in sync.
    pub(crate) async fn append_mirrored(
        self: &Arc<Self>,
        env: &E,
        link: &str,
        expected_end: Offset,
        batches: &MirroredBatches,
    ) -> Result<(LeaderEpoch, AppendInfo), PartitionError> {
        self.writable(env).await?;
        let epoch = self.with(|log| self.appending_epoch(log))?;
        self.lock().check_replicas()?;
        create_files(env, self).await.map_err(AppendError::from)?;

        let admit = |log: &Log<E>| {
            if self.leader_epoch() != Some(epoch) {
                return Err(AppendError::NotLeader);
            }
            log.check_mirror(link, Some(expected_end))?;
            Ok(epoch)
        };
        let appended = storage::append_mirrored(&**self, batches, admit).await;

        // Commit even after an error: the batches before a failed write are in the log.
        self.lock().commit();
        self.followers.wake_all();
        Ok((epoch, appended?))
    }

    /// Raises the log start offset, at most to the high watermark.
    pub(crate) fn raise_mirror_start(&self, link: &str, start: Offset) -> Result<(), ErrorCode> {
        self.with(|log| {
            self.check_leader(LeaderEpoch::NONE)?;
            log.check_mirror(link, None).map_err(|error| error.code())?;

            let start = start.min(log.high_watermark());
            log.delete_records(Some(start)).map_err(|error| error.code())?;
            Ok(())
        })
    }
}

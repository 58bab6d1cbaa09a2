//! Log truncation by a follower or by recovery, and the checkpoints that must follow it.
//!
//! A truncation lowers the recovery point, the first dirty offset and possibly the log start offset. Until the
//! checkpoints record that, recovery after a crash would skip the records that replace the truncated ones. So appends are
//! rejected until then, even if the leader changes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use env::Env;
use model::Offset;
use parking_lot::Mutex;
use storage::{LogAccess, LogError, OffsetCheckpoint, StorageError};

use super::partition::FollowedLeader;
use super::{Logs, Partition};
use crate::context::spawn_detached;
use crate::logs::{LogOwner, PartitionKey};

/// The checkpoints whose offsets a truncation can lower.
const CHECKPOINTS: [OffsetCheckpoint; 3] =
    [OffsetCheckpoint::RecoveryPoint, OffsetCheckpoint::Cleaner, OffsetCheckpoint::LogStart];

/// A guard that permits truncating a partition's log, and blocks appends while it exists. After truncating, pass it to
/// [`Truncations::checkpoint`].
#[must_use]
pub(crate) struct Truncation<E: Env> {
    partition: Arc<Partition<E>>,
}

impl<E: Env> Truncation<E> {
    pub(crate) fn begin(partition: &Arc<Partition<E>>) -> Self {
        partition.truncation_count.fetch_add(1, Ordering::AcqRel);
        Self { partition: Arc::clone(partition) }
    }

    /// Begins a truncation unless that epoch is over: a late response from the old leader must not block appends in
    /// the new epoch.
    pub(crate) fn begin_as_follower(
        partition: &Arc<Partition<E>>,
        following: FollowedLeader,
    ) -> Option<Self> {
        if !partition.follows(following) {
            return None;
        }
        Some(Self::begin(partition))
    }

    /// Removes the records from `offset` on, if this node still follows in that epoch.
    pub(crate) async fn truncate_to(
        &self,
        env: &E,
        following: FollowedLeader,
        offset: Offset,
    ) -> Result<(), LogError> {
        self.announce(following, offset, "truncating the log to match the leader's");

        let partition = Arc::clone(&self.partition);
        spawn_detached(env, "truncate", async move {
            storage::truncate_to(&*partition, offset, || partition.follows(following)).await
        })
        .await
    }

    /// Removes all records and restarts the log at `offset`, if this node still follows in that epoch.
    pub(crate) async fn truncate_fully_and_start_at(
        &self,
        env: &E,
        following: FollowedLeader,
        offset: Offset,
    ) -> Result<(), LogError> {
        self.announce(following, offset, "truncating the whole log to start at the leader's first offset");

        let partition = Arc::clone(&self.partition);
        spawn_detached(env, "truncate", async move {
            storage::truncate_fully_and_start_at(&*partition, offset, || partition.follows(following)).await
        })
        .await
    }

    fn announce(&self, following: FollowedLeader, offset: Offset, message: &str) {
        let from = self.partition.with(|log| log.log_end_offset()).0;
        let to = offset.0;
        tracing::info!(partition = %self.partition.topic_partition, leader = following.leader.0, from, to, "{message}");
    }
}

impl<E: Env> Drop for Truncation<E> {
    fn drop(&mut self) {
        let previous_count = self.partition.truncation_count.fetch_sub(1, Ordering::AcqRel);
        assert!(previous_count > 0, "every truncation is counted until it ends");
    }
}

/// Writes the checkpoints after truncations, and keeps those whose checkpoint has to wait for free disk space.
pub(crate) struct Truncations<E: Env> {
    logs: Arc<Logs<E>>,
    /// One deferred truncation for each log. The key is the address of its partition, because a replica that is
    /// removed and assigned again has the same name and topic id.
    waiting: Mutex<BTreeMap<usize, Truncation<E>>>,
}

impl<E: Env> Truncations<E> {
    pub(super) fn new(logs: &Arc<Logs<E>>) -> Self {
        Self { logs: Arc::clone(logs), waiting: Mutex::default() }
    }

    /// Leaves the checkpoint to [`Truncations::retry`].
    pub(super) fn defer(&self, truncation: Truncation<E>) {
        self.waiting.lock().insert(Arc::as_ptr(&truncation.partition).addr(), truncation);
    }

    pub(super) fn clear(&self) {
        self.waiting.lock().clear();
    }

    /// Checkpoints all logs after an unclean shutdown: recovery or the previous process may have truncated any of them.
    pub(crate) async fn checkpoint_recovered(&self) {
        self.checkpoint(self.logs.table.all().iter().map(Truncation::begin).collect()).await;
    }

    /// Checkpoints truncated logs and unblocks their appends. If the disk is full, they are deferred and this returns. A
    /// failed disk stops the node.
    pub(super) async fn checkpoint(&self, truncations: Vec<Truncation<E>>) {
        // Each directory is written once. Its first truncated partition stands for all in an error.
        let mut first_by_dir = BTreeMap::new();
        for truncation in truncations.iter().rev() {
            for dir in self.checkpoint_dirs(truncation) {
                first_by_dir.insert(dir, &truncation.partition.topic_partition);
            }
        }

        let keys: Vec<_> = truncations.iter().map(|truncation| truncation.partition.key()).collect();
        let mut failed_dirs = BTreeSet::new();
        for (dir, first_partition) in first_by_dir {
            if let Err(error) = self.write_checkpoints(dir, &keys).await {
                self.logs.failures.storage_failed(first_partition, &error);
                failed_dirs.insert(dir);
            }
        }

        // A guard that is not deferred is dropped here, which unblocks the appends.
        for truncation in truncations {
            if self.checkpoint_dirs(&truncation).any(|dir| failed_dirs.contains(&dir)) {
                self.defer(truncation);
            }
        }
    }

    /// Retries the checkpoints that are waiting.
    pub(crate) async fn retry(&self) {
        let waiting = std::mem::take(&mut *self.waiting.lock());
        self.checkpoint(waiting.into_values().collect()).await;
    }

    fn checkpoint_dirs(&self, truncation: &Truncation<E>) -> impl Iterator<Item = usize> + use<E> {
        truncation.partition.with(|log| self.logs.dirs.checkpoint_dirs(log))
    }

    async fn write_checkpoints(&self, dir: usize, keys: &[PartitionKey]) -> Result<(), StorageError> {
        for checkpoint in CHECKPOINTS {
            self.logs.try_checkpoint(&self.logs.dirs.all[dir], checkpoint, keys).await?;
        }
        Ok(())
    }
}

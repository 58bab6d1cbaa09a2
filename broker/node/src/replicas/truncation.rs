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
use storage::{LogAccess, LogError, OffsetCheckpoint};

use super::partition::FollowedLeader;
use super::{Logs, Partition};
use crate::context::spawn_detached;
use crate::logs::LogOwner;

/// A guard that permits truncating a partition's log, and blocks appends while it exists. After truncating, pass it to
/// [`Truncations::checkpoint`].
#[must_use]
pub(crate) struct Truncation<E: Env>(Arc<Partition<E>>);

impl<E: Env> Truncation<E> {
    pub(crate) fn begin(partition: &Arc<Partition<E>>) -> Self {
        partition.truncation_count.fetch_add(1, Ordering::AcqRel);
        Self(Arc::clone(partition))
    }

    /// `None` if that epoch is over: a late response from the old leader must not block appends in the new epoch.
    pub(crate) fn begin_as_follower(
        partition: &Arc<Partition<E>>,
        following: FollowedLeader,
    ) -> Option<Self> {
        partition.follows(following).then(|| Self::begin(partition))
    }

    /// Removes the records from `offset` on, if this node still follows in that epoch.
    pub(crate) async fn truncate_to(
        &self,
        env: &E,
        following: FollowedLeader,
        offset: Offset,
    ) -> Result<(), LogError> {
        let partition = self.announce(following, offset, "truncating the log to match the leader's");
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
        let partition = self.announce(
            following,
            offset,
            "truncating the whole log to start at the leader's first offset",
        );
        spawn_detached(env, "truncate", async move {
            storage::truncate_fully_and_start_at(&*partition, offset, || partition.follows(following)).await
        })
        .await
    }

    /// Logs a truncation, and returns its partition.
    fn announce(&self, following: FollowedLeader, offset: Offset, message: &str) -> Arc<Partition<E>> {
        let from = self.0.with(|log| log.log_end_offset()).0;
        let to = offset.0;
        tracing::info!(partition = %self.0.topic_partition, leader = following.leader.0, from, to, "{message}");
        Arc::clone(&self.0)
    }
}

impl<E: Env> Drop for Truncation<E> {
    fn drop(&mut self) {
        self.0.truncation_count.fetch_sub(1, Ordering::AcqRel);
    }
}

/// Writes the checkpoints after truncations, and keeps those whose checkpoint has to wait for free disk space.
pub(crate) struct Truncations<E: Env> {
    logs: Arc<Logs<E>>,
    /// One for each log, by the address of its partition.
    waiting: Mutex<BTreeMap<usize, Truncation<E>>>,
}

impl<E: Env> Truncations<E> {
    pub(super) fn new(logs: &Arc<Logs<E>>) -> Self {
        Self { logs: Arc::clone(logs), waiting: Mutex::default() }
    }

    /// Leaves the checkpoint to [`Truncations::retry`].
    pub(super) fn defer(&self, truncation: Truncation<E>) {
        self.waiting.lock().insert(Arc::as_ptr(&truncation.0).addr(), truncation);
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
        let mut failed = BTreeSet::new();
        let dirs_of =
            |Truncation(partition): &Truncation<E>| partition.with(|log| self.logs.dirs.checkpoint_dirs(log));
        let dirs: BTreeMap<usize, &Truncation<E>> = truncations
            .iter()
            .rev()
            .flat_map(|truncation| dirs_of(truncation).map(move |dir| (dir, truncation)))
            .collect();

        let keys: Vec<_> = truncations.iter().map(|Truncation(partition)| partition.key()).collect();
        for (dir, Truncation(first)) in dirs {
            for which in
                [OffsetCheckpoint::RecoveryPoint, OffsetCheckpoint::Cleaner, OffsetCheckpoint::LogStart]
            {
                if let Err(error) = self.logs.try_checkpoint(&self.logs.dirs.all[dir], which, &keys).await {
                    self.logs.failures.storage_failed(&first.topic_partition, &error);
                    failed.insert(dir);
                    break;
                }
            }
        }

        for truncation in
            truncations.into_iter().filter(|truncation| dirs_of(truncation).any(|dir| failed.contains(&dir)))
        {
            self.defer(truncation);
        }
    }

    /// Retries the checkpoints that are waiting.
    pub(crate) async fn retry(&self) {
        let waiting = std::mem::take(&mut *self.waiting.lock());
        self.checkpoint(waiting.into_values().collect()).await;
    }
}

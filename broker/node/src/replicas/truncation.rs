//! A log is cut, by a follower or by recovery, and that is written down.
//!
//! A cut lowers the log's recovery point, how far it is clean, and perhaps its start. Until the checkpoints say so, a crash would
//! leave unlooked at what came in the place of what was cut off. So appends are refused until then, whoever leads by that time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use env::Env;
use model::Offset;
use parking_lot::Mutex;
use storage::{LogAccess, LogError, OffsetCheckpoint};

use super::partition::Following;
use super::{Logs, Partition};
use crate::context::spawn_detached;

/// The right to cut a partition's log, which refuses appends while this is there. Who has used it gives it to
/// [`Truncations::checkpoint`].
#[must_use]
pub(crate) struct Cut<E: Env>(Arc<Partition<E>>);

impl<E: Env> Cut<E> {
    pub(crate) fn begin(partition: &Arc<Partition<E>>) -> Self {
        partition.cut_count.fetch_add(1, Ordering::AcqRel);
        Self(Arc::clone(partition))
    }

    /// `None` when that epoch is over: what its leader has said late is not to keep the next one from appending.
    pub(crate) fn begin_as_follower(partition: &Arc<Partition<E>>, following: Following) -> Option<Self> {
        partition.follows(following).then(|| Self::begin(partition))
    }

    /// Cuts off everything from `offset` on, if this node still follows in that epoch.
    pub(crate) async fn truncate_to(
        &self,
        env: &E,
        following: Following,
        offset: Offset,
    ) -> Result<(), LogError> {
        let partition = self.announce(following, offset, "truncating the log to match the leader's");
        spawn_detached(env, "truncate", async move {
            storage::truncate_to(&*partition, offset, || partition.follows(following)).await
        })
        .await
    }

    /// Cuts off everything and starts anew at `offset`, if this node still follows in that epoch.
    pub(crate) async fn truncate_fully_and_start_at(
        &self,
        env: &E,
        following: Following,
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
    fn announce(&self, following: Following, offset: Offset, message: &str) -> Arc<Partition<E>> {
        let (from, to) = (self.0.with(|log| log.log_end_offset()).0, offset.0);
        tracing::info!(partition = %self.0.at, leader = following.leader.0, from, to, "{message}");
        Arc::clone(&self.0)
    }
}

impl<E: Env> Drop for Cut<E> {
    fn drop(&mut self) {
        self.0.cut_count.fetch_sub(1, Ordering::AcqRel);
    }
}

/// Writes the checkpoints after truncations, and keeps those whose checkpoint has to wait for free disk space.
pub(crate) struct Truncations<E: Env> {
    logs: Arc<Logs<E>>,
    /// One for each log, by the address of its partition.
    waiting: Mutex<BTreeMap<usize, Cut<E>>>,
}

impl<E: Env> Truncations<E> {
    pub(super) fn new(logs: &Arc<Logs<E>>) -> Self {
        Self { logs: Arc::clone(logs), waiting: Mutex::default() }
    }

    /// Leaves the checkpoint to [`Truncations::retry`].
    pub(super) fn defer(&self, cut: Cut<E>) {
        self.waiting.lock().insert(Arc::as_ptr(&cut.0).addr(), cut);
    }

    pub(super) fn clear(&self) {
        self.waiting.lock().clear();
    }

    /// Checkpoints all logs after an unclean shutdown: recovery or the previous process may have truncated any of them.
    pub(crate) async fn checkpoint_recovered(&self) {
        self.checkpoint(self.logs.table.all().iter().map(Cut::begin).collect()).await;
    }

    /// Writes down that logs were cut, and lets them take appends again. On a full disk they wait for a later attempt, and the
    /// caller goes on; a disk that does not work fails the node.
    pub(super) async fn checkpoint(&self, cuts: Vec<Cut<E>>) {
        let mut failed = BTreeSet::new();
        let dirs_of = |Cut(partition): &Cut<E>| partition.with(|log| self.logs.dirs.naming(log));
        let dirs: BTreeMap<usize, &Cut<E>> =
            cuts.iter().rev().flat_map(|cut| dirs_of(cut).map(move |dir| (dir, cut))).collect();
        for (dir, Cut(first)) in dirs {
            for which in
                [OffsetCheckpoint::RecoveryPoint, OffsetCheckpoint::Cleaner, OffsetCheckpoint::LogStart]
            {
                if let Err(error) = self.logs.try_checkpoint(&self.logs.dirs.all[dir], which).await {
                    self.logs.failures.storage_failed(&first.at, &error);
                    failed.insert(dir);
                    break;
                }
            }
        }
        for cut in cuts.into_iter().filter(|cut| dirs_of(cut).any(|dir| failed.contains(&dir))) {
            self.defer(cut);
        }
    }

    /// Retries the checkpoints that are waiting.
    pub(crate) async fn retry(&self) {
        let waiting = std::mem::take(&mut *self.waiting.lock());
        self.checkpoint(waiting.into_values().collect()).await;
    }
}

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

use crate::broker::Broker;
use crate::replicas::partition::{Following, Partition, to_its_end};

/// The right to cut a partition's log, which refuses appends while this is there. Who has used it gives it to
/// [`Broker::checkpoint_cuts`].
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
        let partition = Arc::clone(&self.0);
        to_its_end(env, "truncate", async move {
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
        let partition = Arc::clone(&self.0);
        to_its_end(env, "truncate", async move {
            storage::truncate_fully_and_start_at(&*partition, offset, || partition.follows(following)).await
        })
        .await
    }
}

impl<E: Env> Drop for Cut<E> {
    fn drop(&mut self) {
        self.0.cut_count.fetch_sub(1, Ordering::AcqRel);
    }
}

/// The cuts that wait for [`Broker::checkpoint_waiting_cuts`], one a log, by the address of its partition.
pub(crate) struct WaitingCuts<E: Env>(Mutex<BTreeMap<usize, Cut<E>>>);

impl<E: Env> Default for WaitingCuts<E> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<E: Env> WaitingCuts<E> {
    pub(crate) fn add(&self, cut: Cut<E>) {
        self.0.lock().insert(Arc::as_ptr(&cut.0).addr(), cut);
    }

    pub(crate) fn take(&self) -> Vec<Cut<E>> {
        std::mem::take(&mut *self.0.lock()).into_values().collect()
    }
}

impl<E: Env> Broker<E> {
    /// Writes down that logs were cut, and lets them take appends again. On a full disk they wait for a later attempt, and the
    /// caller goes on; a disk that does not work fails the node.
    pub(crate) async fn checkpoint_cuts(&self, cuts: Vec<Cut<E>>) {
        let mut failed = BTreeSet::new();
        let dirs_of = |Cut(partition): &Cut<E>| partition.with(|log| self.log_dirs.naming(log));
        let dirs: BTreeMap<usize, &Cut<E>> =
            cuts.iter().rev().flat_map(|cut| dirs_of(cut).map(move |dir| (dir, cut))).collect();
        for (dir, Cut(first)) in dirs {
            for which in
                [OffsetCheckpoint::RecoveryPoint, OffsetCheckpoint::Cleaner, OffsetCheckpoint::LogStart]
            {
                if let Err(error) = self.try_checkpoint(&self.log_dirs.all[dir], which).await {
                    self.storage_failed(&first.at, &error);
                    failed.insert(dir);
                    break;
                }
            }
        }
        for cut in cuts.into_iter().filter(|cut| dirs_of(cut).any(|dir| failed.contains(&dir))) {
            self.waiting_cuts.add(cut);
        }
    }

    /// That later attempt.
    pub(crate) async fn checkpoint_waiting_cuts(&self) {
        self.checkpoint_cuts(self.waiting_cuts.take()).await;
    }
}

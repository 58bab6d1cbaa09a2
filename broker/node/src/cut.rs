//! A log is cut, by a follower or by recovery, and that is written down.
//!
//! A cut lowers the log's recovery point, how far it is clean, and perhaps its start. Until the checkpoints say so, a crash would
//! leave unlooked at what came in the place of what was cut off. So appends are refused until then, whoever leads by that time.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use env::Env;
use model::{Offset, TopicPartition};
use storage::{LogError, OffsetCheckpoint};

use crate::broker::Broker;
use crate::partition::{Following, Partition, to_its_end};

/// How long until checkpoints are tried again that the disk did not take.
const RETRY: Duration = Duration::from_secs(1);

/// The right to cut a partition's log, which refuses appends while this is there. Who has used it gives it to
/// [`Broker::checkpoint_cuts`].
#[must_use]
pub(crate) struct Cut<E: Env>(Arc<Partition<E>>);

impl<E: Env> Cut<E> {
    /// `None` while an earlier cut is not written down.
    pub(crate) fn begin(partition: &Arc<Partition<E>>) -> Option<Self> {
        (!partition.is_being_cut.swap(true, Ordering::AcqRel)).then(|| Self(Arc::clone(partition)))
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
        self.0.is_being_cut.store(false, Ordering::Release);
    }
}

impl<E: Env> Broker<E> {
    /// Writes down that logs were cut, and lets them take appends again. On a full disk they wait for a later attempt, and the
    /// caller goes on; a disk that does not work fails the node.
    pub(crate) async fn checkpoint_cuts(self: &Arc<Self>, cuts: Vec<Cut<E>>) {
        let Some(Cut(first)) = cuts.first() else { return };
        if self.checkpoint_lowered(&first.at).await {
            return;
        }
        let mut waiting = self.waiting_cuts.lock();
        if waiting.is_empty() {
            self.spawn("checkpoint-cuts", Arc::clone(self).checkpoint_waiting_cuts(first.at.clone()));
        }
        waiting.extend(cuts);
    }

    /// Runs as long as cuts wait.
    async fn checkpoint_waiting_cuts(self: Arc<Self>, first: TopicPartition) {
        loop {
            self.env.sleep(RETRY).await;
            // Those that come meanwhile may be too late for this attempt.
            let count = self.waiting_cuts.lock().len();
            if self.checkpoint_lowered(&first).await {
                let mut waiting = self.waiting_cuts.lock();
                *waiting = waiting.drain(..).skip(count).collect();
                if waiting.is_empty() {
                    return;
                }
            }
        }
    }

    /// Whether all that a cut may lower is written. A failure is told as one of `partition`.
    async fn checkpoint_lowered(&self, partition: &TopicPartition) -> bool {
        for which in [OffsetCheckpoint::RecoveryPoint, OffsetCheckpoint::Cleaner, OffsetCheckpoint::LogStart]
        {
            if let Err(error) = self.try_checkpoint(which).await {
                self.storage_failed(partition, &error);
                return false;
            }
        }
        true
    }
}

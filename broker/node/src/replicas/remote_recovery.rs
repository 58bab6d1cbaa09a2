//! Keeps a leader that may lack uploaded records from serving until it has compared its log with the bucket.
//!
//! So an unclean election keeps everything that was uploaded, an empty disk cannot erase it, and a restored partition gets
//! its records. Most elections need none of this; [`election`] decides which do. For those, the replica stays without a
//! role while a task takes these steps:
//!
//! 1. Claim the partition in the bucket for the new leader epoch, and compare its manifest with the log.
//! 2. [Adopt](adoption) the records that the log lacks.
//! 3. In a [`restore`], append the records of the origin that the manifest lacks.
//! 4. Abort the transactions that have ended, but whose markers were not uploaded.
//!
//! After a failure the task starts over, for as long as the replica is elected. Only a partition that is merely backed up
//! gives up after a while, and serves its log as it is.

mod adoption;
mod election;
mod restore;

use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use env::Env;
use image::{MetadataImage, PartitionRegistration};
use model::LeaderEpoch;
use storage::{LogAccess, ProducedBatch};
use tokio::sync::Semaphore;

use super::partition::RecoveryProgress;
use super::truncation::Truncations;
use super::{Logs, Partition, Remote};
use crate::context::NodeContext;
use crate::logs::LogOwner;
use crate::raft::MetadataCache;
use crate::remote::{LogExtent, Recovery, Tail};
use adoption::has_download_marker;
use election::{Election, Restoring};

const RETRY_BACKOFF: Duration = Duration::from_millis(300);
const CONCURRENT_RECOVERIES: usize = 32;
/// Restores have turns of their own: they are throttled, and no partition that clients use may wait for them.
const CONCURRENT_TOPIC_RESTORES: usize = 4;

type RecoveryError = Box<dyn std::error::Error + Send + Sync>;

/// Runs the recoveries of all partitions of a broker.
pub(super) struct RemoteRecovery<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    logs: Arc<Logs<E>>,
    remote: Arc<Remote<E>>,
    truncations: Arc<Truncations<E>>,
    turns: Semaphore,
    restore_turns: Semaphore,
}

impl<E: Env> RemoteRecovery<E> {
    pub(super) fn new(
        node: &Arc<NodeContext<E>>,
        metadata: &Arc<MetadataCache>,
        logs: &Arc<Logs<E>>,
        remote: &Arc<Remote<E>>,
        truncations: &Arc<Truncations<E>>,
    ) -> Arc<Self> {
        Arc::new(Self {
            node: Arc::clone(node),
            metadata: Arc::clone(metadata),
            logs: Arc::clone(logs),
            remote: Arc::clone(remote),
            truncations: Arc::clone(truncations),
            turns: Semaphore::new(CONCURRENT_RECOVERIES),
            restore_turns: Semaphore::new(CONCURRENT_TOPIC_RESTORES),
        })
    }

    /// Checks whether an elected replica may lead, and starts its recovery if it needs one.
    ///
    /// While the result is pending, the caller leaves the replica without a role. It is not woken, and must call again.
    pub(super) fn poll_recovered(
        self: &Arc<Self>,
        image: &MetadataImage,
        partition: &Arc<Partition<E>>,
        registration: &PartitionRegistration,
    ) -> Poll<()> {
        let already_leads = partition.leader_epoch().is_some();
        if already_leads || !self.uses_bucket(image, partition) {
            return Poll::Ready(());
        }

        let mut progress = partition.tiered().recovery.lock();
        if let Some(progress) = &*progress
            && progress.epoch == registration.leader_epoch
        {
            return if progress.is_done { Poll::Ready(()) } else { Poll::Pending };
        }

        let assessed = partition.try_with(|log| self.assess_election(image, partition, log, registration));
        let Some(needed_recovery) = assessed else { return Poll::Pending };
        let Some(election) = needed_recovery else { return Poll::Ready(()) };

        *progress = Some(RecoveryProgress { epoch: election.epoch, is_done: false });
        self.node.spawn("remote-recovery", Arc::clone(self).run(Arc::clone(partition), election));
        Poll::Pending
    }

    fn uses_bucket(&self, image: &MetadataImage, partition: &Partition<E>) -> bool {
        self.node.configs(image).is_in_bucket(&partition.topic_partition.topic)
            || image.restore_phase().is_some()
            || image.topic_restore(partition.topic_id).is_some()
    }

    async fn run(self: Arc<Self>, partition: Arc<Partition<E>>, election: Election) {
        while self.is_elected(&partition, election.epoch) {
            let result = match election.restore {
                Some(Restoring::Topic) => Box::pin(self.restore_topic(&partition, election)).await,
                Some(Restoring::Cluster) | None => self.recover(&partition, election).await,
            };
            let Err(error) = result else { break };

            if self.may_give_up(&partition, election) {
                tracing::warn!(partition = %partition.topic_partition, %error,
                    "failed to compare a leader's log with its backup; serving the log as it is");
                let _ = self.remove_download_marker(&partition).await;
                break;
            }

            tracing::debug!(partition = %partition.topic_partition, %error,
                "failed to compare a leader's log with the bucket; retrying");
            self.node.env.sleep(RETRY_BACKOFF).await;
        }

        // The recovery for a later election may have begun meanwhile.
        if let Some(progress) = &mut *partition.tiered().recovery.lock()
            && progress.epoch == election.epoch
        {
            progress.is_done = true;
            self.remote.restores.end_claim(&partition);
        }
    }

    fn may_give_up(&self, partition: &Partition<E>, election: Election) -> bool {
        let image = self.metadata.image();
        let needs_bucket = election.restore.is_some()
            || self.node.configs(&image).is_in_bucket(&partition.topic_partition.topic);
        !needs_bucket || election.deadline.is_some_and(|deadline| self.node.env.now() >= deadline)
    }

    /// Makes one attempt. Its steps are boxed to keep the task small, because most tasks only wait for their turn.
    async fn recover(
        self: &Arc<Self>,
        partition: &Arc<Partition<E>>,
        election: Election,
    ) -> Result<(), RecoveryError> {
        let env = &self.node.env;

        // The deadline covers the wait for a turn too.
        let claim_in_turn = async {
            let turn = self.turns.acquire().await;
            let recovery = self.claim(partition, election).await?;
            Ok::<_, RecoveryError>((turn, recovery))
        };
        let (_turn, recovery) = match election.deadline {
            Some(deadline) => {
                let time_left = deadline.saturating_since(env.now());
                env::timeout(env, time_left, claim_in_turn).await.ok_or("the store does not respond")??
            }
            None => claim_in_turn.await?,
        };

        let mut tail = None;
        if election.restore == Some(Restoring::Cluster) {
            let reading = Box::pin(self.remote.restores.origin_tail(partition));
            tail = reading.await.inspect_err(|error| self.remote.restores.claim_failed(partition, error))?;
        }
        Box::pin(self.complete_log(partition, election, recovery, tail)).await
    }

    /// Claims the partition in the bucket, and returns what its log needs.
    async fn claim(
        &self,
        partition: &Arc<Partition<E>>,
        election: Election,
    ) -> Result<Recovery, RecoveryError> {
        if !is_unused(partition) {
            return Err("the replica still has a role, or is being truncated".into());
        }

        let is_partial = election.restore.is_some() || partition.with(|log| has_download_marker(log));
        let extent = if is_partial { LogExtent::Partial } else { LogExtent::Whole };
        Ok(Box::pin(self.remote.restores.claim(partition, election.epoch, election.truncation, extent))
            .await?)
    }

    /// Adds the records and the transaction markers that the log lacks.
    async fn complete_log(
        self: &Arc<Self>,
        partition: &Arc<Partition<E>>,
        election: Election,
        recovery: Recovery,
        tail: Option<Tail>,
    ) -> Result<(), RecoveryError> {
        if let Some(adoption) = recovery.adopted {
            self.adopt(partition, election, adoption).await?;
        }
        if let Some(tail) = &tail {
            self.append_tail(partition, election.epoch, tail).await?;
        }

        let uploaded_end = tail.as_ref().map_or(recovery.uploaded_end, |tail| tail.log.end);
        let (lost_markers, config) = partition
            .with(|log| (remote::lost_markers(log.producers(), uploaded_end), Arc::clone(log.config())));
        for marker in &lost_markers {
            mistakes::inject!(TransactionWithoutItsEndIsCommitted => let marker = &storage::TransactionMarker { is_commit: true, ..*marker });
            let batch = ProducedBatch::marker(*marker, &config, self.node.env.wall_clock())?;
            self.append_marker(partition, election.epoch, &batch).await?;
        }

        if !lost_markers.is_empty() || tail.is_some() {
            self.logs.flush_all(partition).await?;
        }
        self.remove_download_marker(partition).await
    }

    async fn append_marker(
        &self,
        partition: &Partition<E>,
        epoch: LeaderEpoch,
        batch: &ProducedBatch,
    ) -> Result<(), RecoveryError> {
        let epoch_if_allowed = || if self.may_append(partition, epoch) { Some(epoch) } else { None };
        let appended = storage::append_as_leader(partition, batch, epoch_if_allowed).await;
        appended.inspect_err(|error| self.logs.failures.append_failed(&partition.topic_partition, error))?;
        Ok(())
    }

    /// Whether the recovery for `epoch` may append to the log now.
    fn may_append(&self, partition: &Partition<E>, epoch: LeaderEpoch) -> bool {
        is_unused(partition) && self.is_elected(partition, epoch)
    }

    /// Whether the replica still waits to lead in `epoch`.
    fn is_elected(&self, partition: &Partition<E>, epoch: LeaderEpoch) -> bool {
        let image = self.metadata.image();
        let Some(registration) = image.partition(partition.topic_id, partition.topic_partition.partition)
        else {
            return false;
        };

        let is_current_election =
            registration.leader == self.node.config.node_id && registration.leader_epoch == epoch;
        is_current_election && partition.leader_epoch().is_none()
    }
}

/// Whether nothing else writes to the log: the replica has no role, and is not being truncated.
fn is_unused<E: Env>(partition: &Partition<E>) -> bool {
    partition.role_epoch().is_none() && !partition.is_truncating()
}

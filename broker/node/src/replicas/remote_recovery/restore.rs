//! The steps of a recovery that only a restore needs.
//!
//! The *tail* of a restore is the records of its origin that the partition's own manifest lacks. For a new topic that is
//! not tiered, those are all. A tiered topic first copies whole objects and adopts them, and downloads only the rest.
//! Every step continues where any earlier leader has stopped.

use std::sync::Arc;

use env::Env;
use image::RestorePhase;
use model::LeaderEpoch;
use storage::LogAccess;

use super::adoption::Restart;
use super::{Election, RETRY_BACKOFF, RecoveryError, RemoteRecovery};
use crate::remote::{LogExtent, Recovery, RemoteError, Tail};
use crate::replicas::Partition;

impl<E: Env> RemoteRecovery<E> {
    /// Gets the records of a partition whose topic is being restored into this cluster.
    pub(super) async fn restore_topic(
        self: &Arc<Self>,
        partition: &Arc<Partition<E>>,
        election: Election,
    ) -> Result<(), RecoveryError> {
        self.wait_for_verification(partition).await;

        let _turn = self.restore_turns.acquire().await;
        if !self.may_append(partition, election.epoch) {
            return Err("the replica still has a role, or is no longer elected".into());
        }
        let restore =
            self.metadata.image().topic_restore(partition.topic_id).ok_or("the restore was cancelled")?;

        let report = |error: &RemoteError| self.remote.restores.claim_failed(partition, error);
        let tail = Box::pin(self.remote.restores.topic_tail(&restore, partition.topic_partition.partition.0))
            .await
            .inspect_err(report)?;
        let Some(tail) = tail else { return Ok(()) };

        let mut recovery = Recovery::default();
        let is_tiered = partition.with(|log| log.config().tiering.is_some());
        if is_tiered && !tail.ending.kept.objects.is_empty() {
            Box::pin(self.remote.restores.copy_objects(partition, election.epoch, &tail))
                .await
                .inspect_err(report)?;
            recovery =
                Box::pin(self.remote.restores.claim(partition, election.epoch, None, LogExtent::Partial))
                    .await?;
        }
        Box::pin(self.complete_log(partition, election, recovery, Some(tail))).await
    }

    /// Waits until the restore's origin is verified. That usually takes a few requests, but may take minutes.
    async fn wait_for_verification(&self, partition: &Partition<E>) {
        let restore = || self.metadata.image().topic_restore(partition.topic_id);
        let mut pause = RETRY_BACKOFF / 32;
        while restore().is_some_and(|restore| restore.phase == RestorePhase::Verifying) {
            self.node.env.sleep(pause).await;
            pause = RETRY_BACKOFF.min(pause * 2);
        }
    }

    /// Makes the log reach the end of a tail.
    pub(super) async fn append_tail(
        self: &Arc<Self>,
        partition: &Arc<Partition<E>>,
        epoch: LeaderEpoch,
        tail: &Tail,
    ) -> Result<(), RecoveryError> {
        let manifest = &tail.log.head;
        let log_end = partition.with(|log| log.log_end_offset());

        let is_incomplete = log_end < tail.log.end;
        if is_incomplete {
            self.create_files(partition).await?;
        }

        // A log without any of the records starts at their first batch, which may begin before the log start offset.
        if is_incomplete && log_end <= manifest.log_start {
            let start = self.remote.restores.first_batch_start(&tail.log.folder, manifest).await;
            let start = start.inspect_err(|error| self.remote.restores.claim_failed(partition, error))?;
            if start != log_end {
                self.restart(partition, epoch, Restart::EmptyAt(start)).await?;
            }
        }

        let is_allowed = || self.may_append(partition, epoch);
        Ok(self.remote.restores.append_tail(partition, tail, is_allowed).await?)
    }
}

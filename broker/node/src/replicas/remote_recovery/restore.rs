//! What a leader does for a restore beyond adopting its head. Every step continues where any earlier leader has stopped.

use std::sync::Arc;

use env::Env;
use image::RestorePhase;
use model::LeaderEpoch;
use storage::LogAccess;

use super::{Election, RETRY_BACKOFF, RecoveryError, RemoteRecovery, Restart};
use crate::context::spawn_detached;
use crate::remote::{LogExtent, Recovery, RemoteError, Tail};
use crate::replicas::Partition;

impl<E: Env> RemoteRecovery<E> {
    /// Gets the records of a partition whose topic is being restored into this cluster.
    pub(super) async fn restore_topic(
        self: &Arc<Self>,
        partition: &Arc<Partition<E>>,
        election: Election,
    ) -> Result<(), RecoveryError> {
        // The verification usually takes a few requests, and may take minutes.
        let restore = || self.metadata.image().topic_restore(partition.topic_id);
        let mut pause = RETRY_BACKOFF / 32;
        while restore().is_some_and(|restore| restore.phase == RestorePhase::Verifying) {
            self.node.env.sleep(pause).await;
            pause = RETRY_BACKOFF.min(pause * 2);
        }

        let _turn = self.restore_turns.acquire().await;
        if !Self::is_settled(partition) || !self.is_elected(partition, election.epoch) {
            return Err("the replica still has a role, or is no longer elected".into());
        }
        let restore = restore().ok_or("the restore was cancelled")?;

        let report = |error: &RemoteError| self.remote.claim_failed(partition, error);
        let tail = Box::pin(self.remote.topic_tail(&restore, partition.topic_partition.partition.0))
            .await
            .inspect_err(report)?;
        let Some(tail) = tail else { return Ok(()) };

        let mut recovery = Recovery::default();
        if partition.with(|log| log.config().tiering.is_some()) && !tail.ending.kept.objects.is_empty() {
            Box::pin(self.remote.copy_objects(partition, election.epoch, &tail)).await.inspect_err(report)?;
            recovery =
                Box::pin(self.remote.claim(partition, election.epoch, None, LogExtent::Partial)).await?;
        }
        Box::pin(self.apply(partition, election, recovery, Some(tail))).await
    }

    /// Makes the log reach the end of a tail.
    pub(super) async fn append_tail(
        self: &Arc<Self>,
        partition: &Arc<Partition<E>>,
        epoch: LeaderEpoch,
        tail: &Tail,
    ) -> Result<(), RecoveryError> {
        let head = &tail.log.head;
        let log_end = partition.with(|log| log.log_end_offset());

        if log_end < tail.log.end {
            let own = Arc::clone(partition);
            spawn_detached(&self.node.env, "create", async move { storage::create(&*own).await }).await?;
        }
        if log_end < tail.log.end && log_end <= head.log_start {
            let start = self.remote.first_batch_start(&tail.log.folder, head).await;
            let start = start.inspect_err(|error| self.remote.claim_failed(partition, error))?;
            if start != log_end {
                self.restart(partition, epoch, Restart::EmptyAt(start)).await?;
            }
        }

        let is_allowed = || Self::is_settled(partition) && self.is_elected(partition, epoch);
        Ok(self.remote.append_tail(partition, tail, is_allowed).await?)
    }
}

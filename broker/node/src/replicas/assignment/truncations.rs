//! Applies the truncations that a mirror link has ordered.
//!
//! Such an order is in the metadata, and names an offset and a new leader epoch. Every replica truncates its own log to
//! that offset before it leads or follows in that epoch. A log that has that epoch or a later one was truncated already,
//! so the order can stay in the metadata without effect.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use image::{MetadataImage, PartitionRegistration};
use model::Offset;
use storage::LogAccess;

use super::{Assigner, NotReady};
use crate::logs::LogOwner;
use crate::replicas::truncation::Truncation;
use crate::replicas::{Partition, ReplicaManager};

const RETRY_BACKOFF: Duration = Duration::from_secs(1);

impl<E: Env> Assigner<E> {
    /// Succeeds if the replica needs no truncation. Otherwise it loses its role, and the truncation begins if it can.
    pub(super) fn apply_mirror_truncation(
        &self,
        image: &MetadataImage,
        partition: &Arc<Partition<E>>,
        registration: &PartitionRegistration,
    ) -> Result<(), NotReady> {
        let name = &partition.topic_partition;
        let order = image.mirror_truncations(&name.topic).find(|order| order.partition == name.partition);
        let Some(order) = order else { return Ok(()) };

        let is_in_effect = order.epoch <= registration.leader_epoch;
        let is_applied = partition.role_epoch().is_some_and(|epoch| epoch >= order.epoch);
        if !is_in_effect || is_applied {
            return Ok(());
        }
        if self.truncating.lock().contains(&partition.key()) {
            return Err(NotReady);
        }

        // Resign first, so that nothing is appended after the log was found to be short enough.
        self.resign(partition)?;
        let is_too_long = partition
            .try_with(|log| {
                let predates_order = log.leader_epochs().latest().is_some_and(|epoch| epoch < order.epoch);
                predates_order && log.log_end_offset() > order.offset
            })
            .ok_or(NotReady)?;

        if is_too_long {
            self.spawn_truncation(partition, order.offset);
            return Err(NotReady);
        }
        Ok(())
    }

    fn spawn_truncation(&self, partition: &Arc<Partition<E>>, offset: Offset) {
        let is_only_task = self.truncating.lock().insert(partition.key());
        assert!(is_only_task, "one task at a time truncates a partition for a mirror link");

        let replicas = Arc::clone(&self.replicas);
        let partition = Arc::clone(partition);
        let truncating = Arc::clone(&self.truncating);
        self.replicas.node.env.spawn("cut-log", async move {
            truncate(&replicas, &partition, offset).await;
            truncating.lock().remove(&partition.key());
        });
    }
}

/// Makes one attempt. The partition is postponed meanwhile, so the assigner starts another if this one fails.
async fn truncate<E: Env>(replicas: &ReplicaManager<E>, partition: &Arc<Partition<E>>, offset: Offset) {
    let truncation = Truncation::begin(partition);
    let from = partition.with(|log| log.log_end_offset()).0;
    tracing::info!(partition = %partition.topic_partition, from, to = offset.0, "truncating the log for a mirror link");

    if let Err(error) = storage::truncate_to(&**partition, offset, || !replicas.node.is_stopping()).await {
        replicas.logs.failures.log_failed(&partition.topic_partition, &error);
        replicas.node.env.sleep(RETRY_BACKOFF).await;
    }

    replicas.logs.failures.queue_corrupt_segments(&**partition);
    replicas.truncations.checkpoint(vec![truncation]).await;
}

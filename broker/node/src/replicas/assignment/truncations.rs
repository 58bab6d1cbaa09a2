//! Truncates a replica where a mirror link has truncated its partition, before it leads or follows in the new leader epoch.
//!
//! A log that has that epoch or a later one has been truncated already, so the truncation stays in the metadata without effect.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use image::{MetadataImage, PartitionRegistration};
use model::Offset;
use storage::LogAccess;

use super::Assigner;
use crate::logs::LogOwner;
use crate::replicas::truncation::Truncation;
use crate::replicas::{Partition, ReplicaManager};

const RETRY_BACKOFF: Duration = Duration::from_secs(1);

impl<E: Env> Assigner<E> {
    /// Returns whether the replica may take its role. Otherwise it has none, and its truncation begins if it can.
    pub(super) fn apply_mirror_truncation(
        &self,
        image: &MetadataImage,
        partition: &Arc<Partition<E>>,
        registration: &PartitionRegistration,
    ) -> bool {
        let truncation = image
            .mirror_truncations(&partition.topic_partition.topic)
            .find(|truncation| truncation.partition == partition.topic_partition.partition);
        let Some(truncation) = truncation.filter(|truncation| truncation.epoch <= registration.leader_epoch)
        else {
            return true;
        };
        if partition.check_replica(-1).is_ok_and(|epoch| epoch >= truncation.epoch) {
            return true;
        }

        // Without a role, nothing is appended after the log was found to be short enough.
        if self.truncating.lock().contains(&partition.key())
            || !self.stop_leading(partition, || partition.resign())
        {
            return false;
        }

        let is_due = partition.try_with(|log| {
            log.log_end_offset() > truncation.offset
                && log.leader_epochs().latest().is_some_and(|epoch| epoch < truncation.epoch)
        });
        if is_due == Some(true) {
            self.truncating.lock().insert(partition.key());
            let replicas = Arc::clone(&self.replicas);
            let partition = Arc::clone(partition);
            let truncating = Arc::clone(&self.truncating);
            self.replicas.node.env.spawn("cut-log", async move {
                truncate(&replicas, &partition, truncation.offset).await;
                truncating.lock().remove(&partition.key());
            });
        }
        is_due == Some(false)
    }
}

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

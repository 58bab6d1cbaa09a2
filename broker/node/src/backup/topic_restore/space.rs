//! Keeps the restore of a topic from filling the disks that the cluster's producers need.

use std::collections::BTreeMap;

use env::Env;
use image::{MetadataImage, RestorePhase};
use model::{NodeId, Uuid};
use restore::{TopicPlan, reasons};
use wire::CheckBackupPartitionsRequest;
use wire::check_backup_partitions_request::BackupPartition;

use crate::backup::{Backup, Problem};

/// A restore may take this part of a broker's free space.
const USABLE_PERCENT: u64 = 90;

/// What a restore puts on one broker.
#[derive(Default)]
struct Share {
    size_bytes: u64,
    /// One of the partitions.
    index: i32,
}

impl<E: Env> Backup<E> {
    /// Fails unless each running broker has the space for its replicas, beside the restores that have begun.
    pub(super) async fn require_space(&self, topic_id: Uuid, plan: &TopicPlan) -> Result<(), Problem> {
        if plan.saved.is_tiered {
            return Ok(());
        }

        let image = self.metadata.image();
        let size_bytes =
            |index: usize| plan.partitions.get(index).map_or(0, |partition| partition.size_bytes);
        for (broker, share) in shares(&image, topic_id, size_bytes) {
            let free_bytes = self.free_bytes(broker, topic_id, share.index).await?;
            let usable_bytes = free_bytes / 100 * USABLE_PERCENT;

            if share.size_bytes > usable_bytes {
                let detail = format!(
                    "its replicas on broker {broker} need {} MiB, and may take {} MiB there; enlarge the volume, or cancel \
                     the restore with `ottla backups restore --cancel`",
                    share.size_bytes.div_ceil(1 << 20),
                    usable_bytes >> 20
                );
                return Err(Problem::new(reasons::DISK_FULL, detail));
            }
            if share.size_bytes + self.claimed_bytes(&image, broker) > usable_bytes {
                return Err(Problem::waiting(format!(
                    "other restores may still need the disk space of broker {broker}"
                )));
            }
        }
        Ok(())
    }

    /// About how much the restores that have begun put on a broker.
    fn claimed_bytes(&self, image: &MetadataImage, broker: NodeId) -> u64 {
        let begun =
            image.unfinished_topic_restores().filter(|restore| restore.phase == RestorePhase::Records);
        let claims = begun.filter_map(|restore| {
            let topic = image
                .topic_by_id(restore.topic_id)
                .filter(|it| !self.node.configs(image).is_tiered(&it.name))?;
            let mean_bytes = restore.size_bytes.checked_div(topic.partitions.len() as u64)?;
            Some(shares(image, topic.id, |_| mean_bytes).get(&broker)?.size_bytes)
        });
        claims.sum()
    }

    async fn free_bytes(&self, broker: NodeId, topic_id: Uuid, partition: i32) -> Result<u64, Problem> {
        let partitions = vec![BackupPartition { topic_id, partition, ..Default::default() }];
        let request = CheckBackupPartitionsRequest { is_restore: true, partitions, ..Default::default() };

        let results = self.send_to_leader(broker, request).await.map_err(Problem::waiting)?;
        let unknown = |_| Problem::waiting(format!("broker {broker} has not opened its replicas yet"));
        results[0].free_bytes.try_into().map_err(unknown)
    }
}

/// Those of the running brokers.
fn shares(image: &MetadataImage, topic: Uuid, size_bytes: impl Fn(usize) -> u64) -> BTreeMap<NodeId, Share> {
    let is_running = |id: &&NodeId| image.cluster.brokers.get(*id).is_some_and(|broker| broker.is_active());

    let mut shares: BTreeMap<NodeId, Share> = BTreeMap::new();
    for (index, partition) in image.topic_by_id(topic).into_iter().flat_map(|topic| &topic.partitions) {
        for broker in partition.replicas.iter().filter(is_running) {
            let share = shares.entry(*broker).or_default();
            share.size_bytes += size_bytes(index.0 as usize);
            share.index = index.0;
        }
    }
    shares
}

//! Moves committed offsets to their group's coordinator, after partitions were added to `__consumer_offsets`.
//!
//! Ottla's controller refuses to add them, but those of Apache Kafka and of earlier releases do not. The partition that
//! still has a group's offsets commits those that the new coordinator lacks, as an administrator would, and then deletes
//! its own. The new coordinator may be any broker. It refuses the commit while the group has members.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use client::{ClientError, Connection};
use coordinator::{GroupCoordinator, MisplacedOffset};
use env::Env;
use image::MetadataImage;
use model::{ErrorCode, NodeId, group_partition};
use wire::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use wire::offset_fetch_request::OffsetFetchRequestTopic;
use wire::{OffsetCommitRequest, OffsetFetchRequest};

use super::{Groups, ImageTopics, OFFSETS_TOPIC};
use crate::context::NodeContext;
use crate::coordinators::runtime::{CoordinatorRuntime, Shard};
use crate::raft::MetadataCache;
use crate::replicas::connect_to_broker;

const BACKOFF_MIN: Duration = Duration::from_millis(10);
const BACKOFF_MAX: Duration = Duration::from_secs(30);
/// The versions of the requests that move offsets. They are for one group, and identify topics by
/// name.
const OFFSET_FETCH_VERSION: i16 = 7;
const OFFSET_COMMIT_VERSION: i16 = 8;

/// Moves the misplaced offsets of one shard.
pub(super) struct OffsetMover<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    runtime: Arc<CoordinatorRuntime<E, GroupCoordinator>>,
    connections: BTreeMap<NodeId, Connection<E>>,
}

impl<E: Env> Groups<E> {
    /// Starts to move misplaced offsets, after partitions were added to the offsets topic. Shards
    /// that are still loading do so once they are loaded.
    pub(crate) fn on_partitions_added(&self) {
        for shard in self.runtime.shards() {
            self.node.spawn("move-offsets", OffsetMover::new(self).run(shard));
        }
    }
}

impl<E: Env> OffsetMover<E> {
    pub(super) fn new(groups: &Groups<E>) -> Self {
        Self {
            node: Arc::clone(&groups.node),
            metadata: Arc::clone(&groups.metadata),
            runtime: Arc::clone(&groups.runtime),
            connections: BTreeMap::new(),
        }
    }

    /// Moves the shard's misplaced offsets. Returns when it has none left, or is not loaded.
    pub(super) async fn run(mut self, shard: Arc<Shard<E, GroupCoordinator>>) {
        let mut backoff = BACKOFF_MIN;
        let mut reported = BTreeSet::new();
        loop {
            let image = self.metadata.image();
            let partition = &shard.partition().topic_partition;
            let Some(count) = image.topic(OFFSETS_TOPIC).map(|topic| topic.partitions.len() as i32) else {
                return;
            };

            let is_own = |group_id: &str| group_partition(group_id, count) == partition.partition;
            let group_ids = match self.runtime.read(&shard, |state| state.misplaced_groups(is_own)).await {
                Ok(group_ids) if !group_ids.is_empty() => group_ids,
                Err(ErrorCode::CoordinatorNotAvailable) => BTreeSet::new(),
                _ => return,
            };

            for group_id in group_ids {
                if let Err(error) = self.move_group(&shard, &group_id, &image).await
                    && backoff == BACKOFF_MAX
                    && reported.insert(Arc::clone(&group_id))
                {
                    tracing::warn!(partition = %partition, group_id = &*group_id, %error,
                        "failed to move the offsets of a group to its new coordinator, after partitions were added to \
                        {OFFSETS_TOPIC}; retrying until they expire. The group must have no members, and this broker \
                        must be allowed to read the group and its topics");
                }
            }

            self.connections.clear();
            self.node.env.sleep(backoff).await;
            backoff = BACKOFF_MAX.min(backoff * 2);
        }
    }

    async fn move_group(
        &mut self,
        shard: &Shard<E, GroupCoordinator>,
        group_id: &str,
        image: &MetadataImage,
    ) -> Result<(), ClientError> {
        let unavailable = |reason: &str| ClientError::NotAvailable(reason.to_owned());
        let limit = self.node.config.request_timeout;
        let mut moved_count = 0;
        loop {
            let read =
                self.runtime.read(shard, |state| state.misplaced_offsets(group_id, &ImageTopics(image)));
            let offsets = read.await.map_err(|_| unavailable("the partition cannot commit records"))?;
            let offsets =
                offsets.ok_or_else(|| unavailable("an open transaction has offsets of the group"))?;
            if offsets.is_empty() {
                break;
            }

            let coordinator = coordinator_of(group_id, image);
            let coordinator = coordinator.ok_or_else(|| unavailable("its new partition has no leader"))?;
            let connection = self.connection(coordinator).await?;
            let missing = missing_offsets(connection, group_id, &offsets, limit).await?;
            commit(connection, group_id, &missing, limit).await?;
            moved_count += missing.len();
            // The old offsets are deleted only after the new coordinator has committed them. A
            // crash in between leaves both copies, where the other order would leave none.
            let deleted = self.runtime.write(shard, |state, _, _| state.on_offsets_moved(group_id, &offsets));
            deleted.await.map_err(|_| unavailable("the old offsets cannot be deleted"))?;
        }

        tracing::info!(partition = %shard.partition().topic_partition, group_id, moved_count,
            "moved the offsets that a group's new coordinator lacked, after partitions were added to {OFFSETS_TOPIC}");
        Ok(())
    }

    async fn connection(&mut self, broker: NodeId) -> Result<&Connection<E>, ClientError> {
        Ok(match self.connections.entry(broker) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                entry.insert(connect_to_broker(&self.node, &self.metadata, broker, "offset-mover").await?)
            }
        })
    }
}

fn coordinator_of(group_id: &str, image: &MetadataImage) -> Option<NodeId> {
    let partitions = &image.topic(OFFSETS_TOPIC)?.partitions;
    let leader = partitions.get(&group_partition(group_id, partitions.len() as i32))?.leader;
    (leader != NodeId::NONE).then_some(leader)
}

/// The `offsets` for which the new coordinator has no committed offset. One that it has is newer,
/// and overwriting it would move the group back.
async fn missing_offsets<'a, E: Env>(
    connection: &Connection<E>,
    group_id: &str,
    offsets: &'a [MisplacedOffset],
    limit: Duration,
) -> Result<Vec<&'a MisplacedOffset>, ClientError> {
    let mut missing: Vec<_> = offsets.iter().filter(|offset| !offset.is_obsolete).collect();
    let topics = missing.chunk_by(|a, b| a.topic == b.topic).map(|offsets| OffsetFetchRequestTopic {
        name: offsets[0].topic.to_string(),
        partition_indexes: offsets.iter().map(|offset| offset.partition).collect(),
    });
    let request = OffsetFetchRequest {
        group_id: group_id.to_owned(),
        topics: Some(topics.collect()),
        require_stable: true,
        ..OffsetFetchRequest::default()
    };

    let response = connection.request_at(&request, OFFSET_FETCH_VERSION, limit).await?;
    let check = |code| ClientError::check(|| "fetch the group's offsets".to_owned(), code, None);
    check(response.error_code)?;

    let mut known = BTreeSet::new();
    for topic in &response.topics {
        for partition in &topic.partitions {
            check(partition.error_code)?;
            known.extend(
                (partition.committed_offset >= 0).then_some((&*topic.name, partition.partition_index)),
            );
        }
    }

    missing.retain(|offset| !known.contains(&(&*offset.topic, offset.partition)));
    Ok(missing)
}

async fn commit<E: Env>(
    connection: &Connection<E>,
    group_id: &str,
    offsets: &[&MisplacedOffset],
    limit: Duration,
) -> Result<(), ClientError> {
    if offsets.is_empty() {
        return Ok(());
    }

    let partition = |offset: &&MisplacedOffset| OffsetCommitRequestPartition {
        partition_index: offset.partition,
        committed_offset: offset.committed.offset,
        committed_leader_epoch: offset.committed.leader_epoch,
        committed_metadata: Some(offset.committed.metadata.to_string()),
    };

    let topics = offsets.chunk_by(|a, b| a.topic == b.topic).map(|offsets| OffsetCommitRequestTopic {
        name: offsets[0].topic.to_string(),
        partitions: offsets.iter().map(partition).collect(),
        ..OffsetCommitRequestTopic::default()
    });
    let request =
        OffsetCommitRequest { group_id: group_id.to_owned(), topics: topics.collect(), ..Default::default() };
    let response = connection.request_at(&request, OFFSET_COMMIT_VERSION, limit).await?;
    let mut results = response.topics.iter().flat_map(|topic| &topic.partitions);
    results.try_for_each(|result| {
        ClientError::check(|| "commit the group's offsets".to_owned(), result.error_code, None)
    })
}

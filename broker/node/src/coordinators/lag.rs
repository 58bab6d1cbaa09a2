//! What the lag metrics need: the committed offsets of this broker's groups, and the ends of their partitions. It is read
//! for each scrape, so it costs nothing without one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use coordinator::GroupOffsetsView;
use env::Env;
use model::{ErrorCode, Instant, NodeId, PartitionIndex};
use share::ShareKey;
use wire::ListOffsetsRequest;
use wire::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};

use super::Groups;
use super::brokers::BrokerConnections;
use crate::context::NodeContext;
use crate::raft::MetadataCache;
use crate::replicas::{LATEST, ReplicaManager};

/// How long a scrape waits for busy coordinators, and then for the other brokers.
const WAIT_MAX: Duration = Duration::from_secs(2);
/// The most partitions in one request, so that it fits any memory limit.
const REQUEST_PARTITIONS_MAX: usize = 1000;

/// A topic and the index of a partition.
type Key = (Arc<str>, i32);

/// How far the groups that a broker coordinates have read.
#[derive(Clone, Debug, Default)]
pub struct GroupPositions {
    /// The groups, with their committed offsets.
    pub groups: Vec<GroupOffsetsView>,
    /// The share groups. Each offset is the start offset plus the finished records after it, as far as they are known.
    pub share_groups: Vec<GroupOffsetsView>,
    /// The high watermarks of the groups' partitions that other brokers lead, as far as those
    /// brokers have responded.
    pub remote_ends: BTreeMap<Key, i64>,
}

/// Reads [`GroupPositions`].
pub(crate) struct LagReader<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    brokers: BrokerConnections<E>,
}

impl<E: Env> LagReader<E> {
    pub(super) fn new(ReplicaManager { node, metadata, .. }: &ReplicaManager<E>) -> Self {
        let brokers = BrokerConnections::new(node, metadata, "lag");
        Self { node: Arc::clone(node), metadata: Arc::clone(metadata), brokers }
    }

    /// Reads the groups' offsets, and then the ends of their partitions. In the other order, a
    /// group could commit an offset beyond the end that was read, and its lag would be negative.
    pub(crate) async fn read(&self, coordinators: &Groups<E>) -> GroupPositions {
        let env = &self.node.env;
        let image = self.metadata.image();
        let mut groups = Vec::new();
        let mut share_groups = BTreeMap::new();
        let mut keys = Vec::new();
        let visit = coordinators.runtime.for_each_until(env.now() + WAIT_MAX, |coordinator| {
            groups.extend(coordinator.offsets_view());
            for (id, member_count, partitions) in coordinator.share_groups_from("") {
                share_groups.insert(
                    Arc::clone(id),
                    GroupOffsetsView { group_id: Arc::clone(id), member_count, offsets: Vec::new() },
                );
                keys.extend(partitions.iter().map(|&(topic_id, partition)| ShareKey {
                    group_id: Arc::clone(id),
                    topic_id,
                    partition,
                }));
            }
        });
        visit.await;

        for (key, state) in keys.iter().zip(coordinators.store.summaries(&keys, WAIT_MAX).await) {
            let known = image.topic_by_id(key.topic_id).zip(state.ok().and_then(|it| it.position()));
            if let Some((group, (topic, position))) = share_groups.get_mut(&key.group_id).zip(known) {
                group.offsets.push((Arc::clone(&topic.name), key.partition, position.0));
            }
        }

        let mut read = BTreeSet::new();
        for group in groups.iter().chain(share_groups.values()) {
            read.extend(group.offsets.iter().map(|(topic, index, _)| (Arc::clone(topic), *index)));
            records::pause().await;
        }

        GroupPositions {
            groups,
            share_groups: share_groups.into_values().collect(),
            remote_ends: self.remote_ends(read).await,
        }
    }

    /// The high watermarks of the partitions in `keys` that other brokers lead. A broker that does
    /// not respond in time is left out.
    pub(crate) async fn remote_ends(&self, keys: BTreeSet<Key>) -> BTreeMap<Key, i64> {
        let image = self.metadata.image();
        let mut by_leader = BTreeMap::<NodeId, Vec<Key>>::new();
        for (topic, index) in keys {
            let partition =
                image.topic(&topic).and_then(|topic| topic.partitions.get(&PartitionIndex(index)));
            let leader = partition.map_or(NodeId::NONE, |partition| partition.leader);
            if ![NodeId::NONE, self.node.config.node_id].contains(&leader) {
                by_leader.entry(leader).or_default().push((topic, index));
            }
        }

        let deadline = self.node.env.now() + WAIT_MAX;
        let ends = by_leader.into_iter().map(|(leader, keys)| self.ends(leader, keys, deadline));
        futures::future::join_all(ends).await.into_iter().flatten().collect()
    }

    async fn ends(&self, leader: NodeId, keys: Vec<Key>, deadline: Instant) -> Vec<(Key, i64)> {
        let env = &self.node.env;
        let mut ends = Vec::new();
        for keys in keys.chunks(REQUEST_PARTITIONS_MAX) {
            let response = self.brokers.request(leader, |_| request(keys));
            let Some(Ok(response)) = env::timeout(env, deadline.saturating_since(env.now()), response).await
            else {
                tracing::debug!(%leader, "failed to read high watermarks; the lag of those partitions is unknown");
                break;
            };
            for topic in response.topics {
                let name = Arc::<str>::from(&*topic.name);
                let found = topic.partitions.iter().filter(|it| it.error_code == ErrorCode::None.code());
                ends.extend(found.map(|it| ((Arc::clone(&name), it.partition_index), it.offset)));
            }
        }
        ends
    }
}

/// Builds the ListOffsets request of a consumer. A follower's request would return log end offsets,
/// not high watermarks.
fn request(keys: &[Key]) -> ListOffsetsRequest {
    let partition = |(_, index): &Key| ListOffsetsPartition {
        partition_index: *index,
        timestamp: LATEST,
        ..Default::default()
    };
    let topics = keys.chunk_by(|a, b| a.0 == b.0).map(|keys| ListOffsetsTopic {
        name: (*keys[0].0).into(),
        partitions: keys.iter().map(partition).collect(),
    });
    ListOffsetsRequest { replica_id: NodeId::NONE.0, topics: topics.collect(), ..Default::default() }
}

//! What the lag metrics need: the committed offsets of this broker's groups, and the ends of their partitions. It is read
//! for each scrape, so it costs nothing without one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use coordinator::GroupOffsetsView;
use env::Env;
use model::{ErrorCode, Instant, NodeId, PartitionIndex};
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
    /// The high watermarks of those of their partitions that other brokers lead, as far as they have responded.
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

    /// The offsets are read first, so that none is beyond the end of its partition.
    pub(crate) async fn read(&self, coordinators: &Groups<E>) -> GroupPositions {
        let (env, image) = (&self.node.env, self.metadata.image());
        let (mut groups, mut by_leader) = (Vec::new(), BTreeMap::<NodeId, BTreeSet<Key>>::new());
        let visit = coordinators.runtime.for_each_until(env.now() + WAIT_MAX, |coordinator| {
            let views = coordinator.offsets_view();
            for (topic, index, _) in views.iter().flat_map(|group| &group.offsets) {
                let partition =
                    image.topic(topic).and_then(|topic| topic.partitions.get(&PartitionIndex(*index)));
                let leader = partition.map_or(NodeId::NONE, |partition| partition.leader);
                if ![NodeId::NONE, self.node.config.node_id].contains(&leader) {
                    by_leader.entry(leader).or_default().insert((Arc::clone(topic), *index));
                }
            }
            groups.extend(views);
        });
        visit.await;
        let deadline = env.now() + WAIT_MAX;
        let ends =
            by_leader.into_iter().map(|(leader, keys)| self.ends(leader, Vec::from_iter(keys), deadline));
        GroupPositions {
            groups,
            remote_ends: futures::future::join_all(ends).await.into_iter().flatten().collect(),
        }
    }

    async fn ends(&self, leader: NodeId, keys: Vec<Key>, deadline: Instant) -> Vec<(Key, i64)> {
        let (env, mut ends) = (&self.node.env, Vec::new());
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

/// A consumer's request, because a follower's would get the log end offsets.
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

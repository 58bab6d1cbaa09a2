//! Adds a partition's current leader to Produce and Fetch errors, so that the client retries there without a Metadata
//! request (KIP-951).

use std::collections::BTreeSet;
use std::sync::Arc;

use env::Env;
use image::MetadataImage;
use model::{ErrorCode, NodeId, PartitionIndex, Uuid};
use wire::{FetchResponse, ProduceResponse};

use crate::network::dispatch::RequestContext;
use crate::replicas::ReplicaManager;

/// The first Produce version with leaders.
const PRODUCE_VERSION: i16 = 10;
/// The first Fetch version with the endpoints of leaders.
const FETCH_VERSION: i16 = 16;

/// The leaders that one response names. It reads the metadata only if there are any.
pub(super) struct Leaders<'a, E: Env> {
    replicas: &'a ReplicaManager<E>,
    image: Option<Arc<MetadataImage>>,
    named: BTreeSet<NodeId>,
}

impl<'a, E: Env> Leaders<'a, E> {
    pub(super) fn new(replicas: &'a ReplicaManager<E>) -> Self {
        Self { replicas, image: None, named: BTreeSet::new() }
    }

    /// The id and epoch of a partition's leader, or -1 for what is unknown. The topic has a name or an id.
    pub(super) fn find(&mut self, name: &str, id: Uuid, partition: i32) -> (i32, i32) {
        let image = self.image.get_or_insert_with(|| self.replicas.metadata.image());
        let topic = if id == Uuid::ZERO { image.topic(name) } else { image.topic_by_id(id) };
        let Some(registration) = topic.and_then(|topic| topic.partitions.get(&PartitionIndex(partition)))
        else {
            return (-1, -1);
        };
        self.named.insert(registration.leader);
        (registration.leader.0, registration.leader_epoch.0)
    }

    /// The id, host, port and rack of each named leader that is unfenced and has the client's listener.
    pub(super) fn endpoints<T>(
        &self,
        listener: &str,
        endpoint: impl Fn(i32, String, i32, Option<String>) -> T,
    ) -> Vec<T> {
        let endpoints = self.named.iter().filter_map(|id| {
            let broker = self.image.as_ref()?.cluster.brokers.get(id).filter(|broker| !broker.fenced)?;
            let address = broker.endpoint(listener)?;
            Some(endpoint(id.0, address.host.clone(), i32::from(address.port), broker.rack.clone()))
        });
        endpoints.collect()
    }
}

/// Names the leaders of the partitions that failed with `NOT_LEADER_OR_FOLLOWER`.
pub(super) fn add_to_produce<E: Env>(
    replicas: &ReplicaManager<E>,
    version: i16,
    listener: &str,
    response: &mut ProduceResponse,
) {
    if version < PRODUCE_VERSION {
        return;
    }

    let mut leaders = Leaders::new(replicas);
    for topic in &mut response.responses {
        for partition in &mut topic.partition_responses {
            if partition.error_code == ErrorCode::NotLeaderOrFollower.code() {
                let leader = &mut partition.current_leader;
                (leader.leader_id, leader.leader_epoch) =
                    leaders.find(&topic.name, topic.topic_id, partition.index);
            }
        }
    }

    response.node_endpoints = leaders.endpoints(listener, |node_id, host, port, rack| {
        wire::produce_response::NodeEndpoint { node_id, host, port, rack }
    });
}

/// Names the leaders of the partitions that failed with `NOT_LEADER_OR_FOLLOWER` or `FENCED_LEADER_EPOCH`.
pub(super) fn add_to_fetch<E: Env>(
    replicas: &ReplicaManager<E>,
    request: &RequestContext,
    response: &mut FetchResponse,
) {
    if request.version() < FETCH_VERSION {
        return;
    }

    let errors = [ErrorCode::NotLeaderOrFollower.code(), ErrorCode::FencedLeaderEpoch.code()];
    let mut leaders = Leaders::new(replicas);
    for topic in &mut response.responses {
        for partition in
            topic.partitions.iter_mut().filter(|partition| errors.contains(&partition.error_code))
        {
            let leader = &mut partition.current_leader;
            (leader.leader_id, leader.leader_epoch) =
                leaders.find(&topic.topic, topic.topic_id, partition.partition_index);
        }
    }

    response.node_endpoints = leaders.endpoints(&request.peer.listener.name, |node_id, host, port, rack| {
        wire::fetch_response::NodeEndpoint { node_id, host, port, rack }
    });
}

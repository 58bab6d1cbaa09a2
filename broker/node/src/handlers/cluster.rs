//! DescribeCluster, DescribeQuorum, UpdateFeatures.

use env::Env;
use image::Endpoint;
use model::{ErrorCode, NodeId};
use quorum::ReplicaDescription;
use wire::describe_cluster_response::DescribeClusterBroker;
use wire::describe_quorum_response::{Listener, Node, PartitionData, ReplicaState, TopicData};
use wire::update_features_response::UpdatableFeatureResult;
use wire::{
    DescribeClusterRequest, DescribeClusterResponse, DescribeQuorumRequest, DescribeQuorumResponse,
    UpdateFeaturesRequest, UpdateFeaturesResponse,
};

use super::Call;
use super::metadata::{CLUSTER_OPERATIONS, NO_OPERATIONS, controller_id};
use super::response_size::{REPEAT_COUNT_MAX, at_most};
use crate::config::ListenerRole;
use crate::raft::METADATA_TOPIC;

/// Endpoint types (KIP-919).
const BROKERS: i8 = 1;
const CONTROLLERS: i8 = 2;
/// The first DescribeCluster that asks for one of them.
const ENDPOINT_TYPE_VERSION: i16 = 1;
/// The first DescribeQuorum with directory ids and endpoints.
const DIRECTORIES_VERSION: i16 = 2;

pub(crate) async fn describe<E: Env>(
    call: Call<E>,
    request: DescribeClusterRequest,
) -> DescribeClusterResponse {
    let role = call.peer.listener.role;
    let (offered, requested) = match role {
        ListenerRole::Broker => (BROKERS, request.endpoint_type),
        ListenerRole::Controller => (CONTROLLERS, request.endpoint_type),
    };

    if requested != offered {
        let error = match requested {
            // Version 0 has no endpoint type and always means brokers.
            _ if call.version() < ENDPOINT_TYPE_VERSION => ErrorCode::InvalidRequest,
            BROKERS | CONTROLLERS => ErrorCode::MismatchedEndpointType,
            _ => ErrorCode::UnsupportedEndpointType,
        };
        return DescribeClusterResponse {
            error_code: error.code(),
            error_message: Some(format!(
                "this listener serves endpoint type {offered}, but the request is for type {requested}; {BROKERS} means brokers and {CONTROLLERS} controllers, so check the port"
            )),
            ..DescribeClusterResponse::default()
        };
    }

    let image = call.image();
    let listener = &call.peer.listener.name;
    let node = |id: i32, endpoint: &Endpoint, rack: Option<String>, is_fenced| DescribeClusterBroker {
        broker_id: id,
        host: endpoint.host.clone(),
        port: i32::from(endpoint.port),
        rack,
        is_fenced,
    };

    let (brokers, controller) = match role {
        ListenerRole::Broker => {
            let desired = image
                .cluster
                .brokers
                .values()
                .filter(|broker| call.node().config.peer_domain.has_broker(broker));
            let desired = desired.filter(|broker| !broker.fenced || request.include_fenced_brokers);
            let brokers = desired.filter_map(|broker| {
                Some(node(broker.id.0, broker.endpoint(listener)?, broker.rack.clone(), broker.fenced))
            });
            (
                brokers.collect(),
                controller_id(
                    &image,
                    &call.peer.listener.name,
                    &call.node().config.peer_domain,
                    call.node().env.random_u64(),
                ),
            )
        }
        ListenerRole::Controller => {
            let controllers = image.cluster.controllers.values().filter_map(|controller| {
                let endpoint = controller.listeners.iter().find(|endpoint| endpoint.listener == *listener)?;
                Some(node(controller.id.0, endpoint, None, false))
            });
            (controllers.collect(), call.raft().leader().borrow().node.unwrap_or(NodeId::NONE).0)
        }
    };

    DescribeClusterResponse {
        endpoint_type: offered,
        cluster_id: call.node().cluster_id().to_owned(),
        controller_id: controller,
        brokers,
        cluster_authorized_operations: if request.include_cluster_authorized_operations {
            CLUSTER_OPERATIONS
        } else {
            NO_OPERATIONS
        },
        ..DescribeClusterResponse::default()
    }
}

pub(crate) async fn describe_quorum<E: Env>(
    call: Call<E>,
    request: DescribeQuorumRequest,
) -> DescribeQuorumResponse {
    // Only the leader knows the progress of the other replicas.
    if call.raft().describe().is_none()
        && call.listener() == wire::frame::Listener::Broker
        && let Ok(response) = call.forward(&request, std::time::Duration::ZERO).await
    {
        return response;
    }

    let version = call.version();
    let mut is_within_limit = at_most(REPEAT_COUNT_MAX);
    let topics = request.topics.into_iter().map(|mut topic| {
        let is_metadata = topic.topic_name == METADATA_TOPIC;
        topic.partitions.retain(|requested| !is_metadata || is_within_limit(requested.partition_index));
        let partitions = topic.partitions.iter().map(|requested| {
            if is_metadata && requested.partition_index == 0 {
                quorum_partition(&call)
            } else {
                PartitionData {
                    partition_index: requested.partition_index,
                    error_code: ErrorCode::UnknownTopicOrPartition.code(),
                    error_message: (version >= DIRECTORIES_VERSION)
                        .then(|| format!("{METADATA_TOPIC} has one partition, 0, and is the only quorum")),
                    ..PartitionData::default()
                }
            }
        });
        TopicData { partitions: partitions.collect(), topic_name: topic.topic_name }
    });

    let topics: Vec<TopicData> = topics.collect();
    let is_described =
        topics.iter().flat_map(|topic| &topic.partitions).any(|partition| partition.error_code == 0);
    let image = call.image();
    let nodes = image.cluster.controllers.values().map(|controller| Node {
        node_id: controller.id.0,
        listeners: controller
            .listeners
            .iter()
            .map(|endpoint| Listener {
                name: endpoint.listener.clone(),
                host: endpoint.host.clone(),
                port: endpoint.port,
            })
            .collect(),
    });
    let nodes = if version >= DIRECTORIES_VERSION && is_described { nodes.collect() } else { Vec::new() };
    DescribeQuorumResponse { topics, nodes, ..DescribeQuorumResponse::default() }
}

fn quorum_partition<E: Env>(call: &Call<E>) -> PartitionData {
    let Some(quorum) = call.raft().describe() else {
        return PartitionData {
            error_code: ErrorCode::NotLeaderOrFollower.code(),
            ..PartitionData::default()
        };
    };

    let version = call.version();
    let replica = |replica: &ReplicaDescription| ReplicaState {
        replica_id: replica.key.id.0,
        replica_directory_id: match version {
            DIRECTORIES_VERSION.. => replica.key.directory_id,
            _ => model::Uuid::ZERO,
        },
        log_end_offset: replica.log_end.0,
        last_fetch_timestamp: if version > 0 { replica.last_fetch.0 } else { -1 },
        last_caught_up_timestamp: if version > 0 { replica.last_caught_up.0 } else { -1 },
    };

    PartitionData {
        leader_id: quorum.leader.0,
        leader_epoch: quorum.epoch.0,
        high_watermark: quorum.high_watermark.map_or(-1, |offset| offset.0),
        current_voters: quorum.voters.iter().map(replica).collect(),
        observers: quorum.observers.iter().map(replica).collect(),
        ..PartitionData::default()
    }
}

pub(crate) async fn update_features<E: Env>(
    call: Call<E>,
    request: UpdateFeaturesRequest,
) -> UpdateFeaturesResponse {
    let version = call.version();
    let quorum = call.raft().describe();
    let kraft_version = call.raft().kraft_version();
    let decide = |context: &controller::Context<'_>| {
        let Some(quorum) = quorum else {
            return controller::decide_update_features(context, &request, version);
        };

        let replicas = quorum.voters.iter().chain(&quorum.observers).map(|replica| replica.key.id);
        let mut image = controller::without_former_controllers(context.image, &replicas.collect());
        image.features.levels.insert(controller::KRAFT_VERSION_FEATURE.to_owned(), kraft_version);
        controller::decide_update_features(
            &controller::Context { image: &image, ..*context },
            &request,
            version,
        )
    };

    let decided = call.decide(&request, decide).await;
    decided.unwrap_or_else(|error| UpdateFeaturesResponse {
        error_code: error.code().code(),
        error_message: Some(error.to_string()),
        results: request
            .feature_updates
            .iter()
            .map(|update| UpdatableFeatureResult {
                feature: update.feature.clone(),
                error_code: error.code().code(),
                error_message: Some(error.to_string()),
            })
            .collect(),
        ..UpdateFeaturesResponse::default()
    })
}

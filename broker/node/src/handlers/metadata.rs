//! Metadata: the brokers and the requested topics, which are auto-created where that is allowed.

use std::sync::Arc;

use env::Env;
use image::{MetadataImage, TopicImage};
use model::{ErrorCode, NodeId, Uuid, validate_topic_name};
use wire::metadata_request::MetadataRequestTopic;
use wire::metadata_response::{MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic};
use wire::{MetadataRequest, MetadataResponse};

use super::Call;
use super::response_size::at_most;
use super::topics::create_implicitly;
use crate::config::PeerDomain;
use crate::context::NodeContext;

/// From this version on a null list asks for all topics; before, an empty one does.
const NULL_IS_ALL_VERSION: i16 = 1;
/// From this version on the client says whether topics may be created.
const ALLOWS_CREATION_VERSION: i16 = 4;
/// The first version whose topics may have no name.
const NULL_NAME_VERSION: i16 = 12;
/// The operations on a topic (KIP-430), as bits: read, write, create, delete, alter, describe, describe configs, alter
/// configs. Authorization removes those that the principal lacks.
pub(super) const TOPIC_OPERATIONS: i32 =
    1 << 3 | 1 << 4 | 1 << 5 | 1 << 6 | 1 << 7 | 1 << 8 | 1 << 10 | 1 << 11;
/// The operations on the cluster: create, alter, describe, cluster action, describe configs, alter configs, idempotent
/// write.
pub(super) const CLUSTER_OPERATIONS: i32 = 1 << 5 | 1 << 7 | 1 << 8 | 1 << 9 | 1 << 10 | 1 << 11 | 1 << 12;
/// Authorized operations were not requested.
pub(super) const NO_OPERATIONS: i32 = i32::MIN;

pub(crate) async fn handle<E: Env>(call: Call<E>, request: MetadataRequest) -> MetadataResponse {
    let version = call.version();
    let lists_all_topics = match &request.topics {
        None => true,
        Some(topics) => version < NULL_IS_ALL_VERSION && topics.is_empty(),
    };
    let operations =
        if request.include_topic_authorized_operations { TOPIC_OPERATIONS } else { NO_OPERATIONS };

    let mut topics = Vec::new();
    if lists_all_topics {
        let image = call.image();
        topics.extend(
            image
                .topics
                .by_name
                .iter()
                .filter_map(|(_, id)| Some(known_topic(&image, image.topic_by_id(*id)?, &call, operations))),
        );
    } else {
        let may_create = version < ALLOWS_CREATION_VERSION || request.allow_auto_topic_creation;
        let mut requested = request.topics.unwrap_or_default();
        let mut is_first = at_most(1);
        // Each topic once, as in Kafka. With an id, the name is ignored.
        requested.retain(move |topic| {
            is_first((topic.topic_id, topic.name.clone().filter(|_| topic.topic_id == Uuid::ZERO)))
        });
        for topic in requested {
            topics.push(one_topic(&call, topic, may_create, operations).await);
        }
    }

    let image = call.image();
    let cluster_operations =
        if request.include_cluster_authorized_operations { CLUSTER_OPERATIONS } else { NO_OPERATIONS };
    MetadataResponse {
        brokers: brokers(&image, &call.peer.listener.name, &call.node().config.peer_domain),
        cluster_id: Some(call.node().cluster_id().to_owned()),
        controller_id: controller_id(
            &image,
            &call.peer.listener.name,
            &call.node().config.peer_domain,
            call.node().env.random_u64(),
        ),
        topics,
        cluster_authorized_operations: cluster_operations,
        ..MetadataResponse::default()
    }
}

async fn one_topic<E: Env>(
    call: &Call<E>,
    topic: MetadataRequestTopic,
    may_create: bool,
    operations: i32,
) -> MetadataResponseTopic {
    let image = call.image();
    let Some(name) = topic.name.filter(|_| topic.topic_id == Uuid::ZERO) else {
        return match image.topic_by_id(topic.topic_id) {
            Some(known) => known_topic(&image, known, call, operations),
            None => MetadataResponseTopic {
                // Before names became nullable, a topic without a name has an empty one.
                name: (call.version() < NULL_NAME_VERSION).then(String::new),
                ..failed_topic(String::new(), topic.topic_id, ErrorCode::UnknownTopicId)
            },
        };
    };

    if let Some(known) = image.topic(&name) {
        return known_topic(&image, known, call, operations);
    }

    let may_create = may_create && call.node().config.auto_create_topics;
    if may_create && call.access().is_some_and(|access| !access.check_topic_creation(&name)) {
        return failed_topic(name, Uuid::ZERO, ErrorCode::TopicAuthorizationFailed);
    }

    let missing = |name, error| MetadataResponseTopic {
        topic_authorized_operations: operations,
        ..failed_topic(name, Uuid::ZERO, error)
    };
    if validate_topic_name(&name).is_err() {
        return missing(name, ErrorCode::InvalidTopicException);
    }
    if !may_create {
        return missing(name, ErrorCode::UnknownTopicOrPartition);
    }

    let created = create_implicitly(call, implicit_topic(call.node(), &name)).await;
    let image = call.image();
    match (created, image.topic(&name)) {
        (ErrorCode::None | ErrorCode::TopicAlreadyExists, Some(known)) => {
            known_topic(&image, known, call, operations)
        }
        // Kafka returns this while it creates a topic, and clients retry.
        (ErrorCode::None | ErrorCode::TopicAlreadyExists, None) => {
            missing(name, ErrorCode::UnknownTopicOrPartition)
        }
        (error @ ErrorCode::InvalidTopicException, _) => missing(name, error),
        // Java's producer treats POLICY_VIOLATION in this response as temporary, and would only time out.
        (ErrorCode::PolicyViolation, _) if controller::has_topic_policies(&image) => {
            missing(name, ErrorCode::InvalidTopicException)
        }
        // Any other error would make librdkafka drop its queued messages for the topic.
        (error, _) => {
            tracing::debug!(topic = name, %error, "failed to auto-create a topic");
            missing(name, ErrorCode::UnknownTopicOrPartition)
        }
    }
}

/// The definition of an auto-created topic.
pub(super) fn implicit_topic<E: Env>(
    node: &NodeContext<E>,
    name: &str,
) -> wire::create_topics_request::CreatableTopic {
    let node_config = &node.config;
    if name == crate::coordinators::SHARE_TOPIC {
        return crate::coordinators::share_topic(node);
    }
    if name == crate::coordinators::OFFSETS_TOPIC {
        return crate::coordinators::offsets_topic(node_config);
    }
    if name == crate::coordinators::TRANSACTIONS_TOPIC {
        return crate::coordinators::transactions_topic(node_config);
    }

    wire::create_topics_request::CreatableTopic {
        name: name.to_owned(),
        num_partitions: node_config.partition_count_default.unwrap_or(-1),
        replication_factor: node_config.replication_factor_default.unwrap_or(-1),
        ..Default::default()
    }
}

fn failed_topic(name: String, topic_id: Uuid, error: ErrorCode) -> MetadataResponseTopic {
    MetadataResponseTopic {
        error_code: error.code(),
        is_internal: model::is_internal_topic(&name),
        name: Some(name),
        topic_id,
        topic_authorized_operations: NO_OPERATIONS,
        ..MetadataResponseTopic::default()
    }
}

fn known_topic<E: Env>(
    image: &MetadataImage,
    topic: &Arc<TopicImage>,
    call: &Call<E>,
    operations: i32,
) -> MetadataResponseTopic {
    let listener = &call.peer.listener.name;
    let partitions = topic.partitions.iter().map(|(index, partition)| {
        // A leader that compares logs serves nobody, and may wait for as long as another broker is away.
        let leader = image
            .cluster
            .brokers
            .get(&partition.leader)
            .filter(|broker| !broker.fenced && partition.is_available());
        let leader = leader.filter(|broker| call.node().config.peer_domain.has_broker(broker));
        let error = match leader {
            None => ErrorCode::LeaderNotAvailable,
            Some(broker) if broker.endpoint(listener).is_none() && call.version() >= 6 => {
                ErrorCode::ListenerNotFound
            }
            Some(broker) if broker.endpoint(listener).is_none() => ErrorCode::LeaderNotAvailable,
            Some(_) => ErrorCode::None,
        };

        let is_offline = |node: &&NodeId| image.cluster.brokers.get(*node).is_none_or(|broker| broker.fenced);
        let mut described = MetadataResponsePartition {
            error_code: error.code(),
            partition_index: index.0,
            leader_id: if error.is_none() { partition.leader.0 } else { NodeId::NONE.0 },
            leader_epoch: partition.leader_epoch.0,
            replica_nodes: partition.replicas.iter().map(|node| node.0).collect(),
            isr_nodes: partition.reported_isr().iter().map(|node| node.0).collect(),
            offline_replicas: partition.replicas.iter().filter(is_offline).map(|node| node.0).collect(),
        };
        if call.version() == 0 {
            omit_offline_replicas(&mut described);
        }
        described
    });
    MetadataResponseTopic {
        error_code: ErrorCode::None.code(),
        name: Some(topic.name.to_string()),
        topic_id: topic.id,
        is_internal: model::is_internal_topic(&topic.name),
        partitions: partitions.collect(),
        topic_authorized_operations: operations,
    }
}

/// Clients of version 0 expect every replica in the response's list of brokers.
fn omit_offline_replicas(partition: &mut MetadataResponsePartition) {
    let offline = &partition.offline_replicas;
    partition.replica_nodes.retain(|node| !offline.contains(node));
    partition.isr_nodes.retain(|node| !offline.contains(node));
    if !offline.is_empty() && partition.error_code == ErrorCode::None.code() {
        partition.error_code = ErrorCode::ReplicaNotAvailable.code();
    }
}

/// The unfenced brokers of the domain that have the listener.
fn brokers(image: &MetadataImage, listener: &str, domain: &PeerDomain) -> Vec<MetadataResponseBroker> {
    let unfenced =
        image.cluster.brokers.values().filter(|broker| !broker.fenced && domain.has_broker(broker));
    let reachable = unfenced.filter_map(|broker| {
        let endpoint = broker.endpoint(listener)?;
        Some(MetadataResponseBroker {
            node_id: broker.id.0,
            host: endpoint.host.clone(),
            port: i32::from(endpoint.port),
            rack: broker.rack.clone(),
        })
    });
    reachable.collect()
}

/// The broker that clients use as the controller. Any reachable broker forwards their requests (KIP-500). It is chosen at
/// random, so that a retry can reach another one.
pub(super) fn controller_id(image: &MetadataImage, listener: &str, domain: &PeerDomain, random: u64) -> i32 {
    let brokers = brokers(image, listener, domain);
    match brokers.len() as u64 {
        0 => NodeId::NONE.0,
        count => brokers[(random % count) as usize].node_id,
    }
}

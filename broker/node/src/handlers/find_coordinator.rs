//! FindCoordinator: the broker that coordinates a group or a transactional id. Creates its internal topic if that
//! is missing.

use env::Env;
use model::{ErrorCode, NodeId};
use wire::find_coordinator_response::Coordinator;
use wire::{FindCoordinatorRequest, FindCoordinatorResponse};

use super::Call;
use super::metadata::implicit_topic;
use super::topics::create_implicitly;
use crate::coordinators::{OFFSETS_TOPIC, SHARE_TOPIC, TRANSACTIONS_TOPIC};

/// The first version with several keys.
const BATCHED_VERSION: i16 = 4;
/// The first version with share coordinators.
const SHARE_VERSION: i16 = 6;
const GROUP: i8 = 0;
const TRANSACTION: i8 = 1;
const SHARE: i8 = 2;

pub(crate) async fn handle<E: Env>(
    call: Call<E>,
    request: FindCoordinatorRequest,
) -> FindCoordinatorResponse {
    let is_batched = call.version() >= BATCHED_VERSION;
    let keys = if is_batched { request.coordinator_keys } else { vec![request.key] };
    let mut coordinators = Vec::with_capacity(keys.len());
    for key in keys {
        coordinators.push(find(&call, request.key_type, key).await);
    }
    if is_batched {
        return FindCoordinatorResponse { coordinators, ..FindCoordinatorResponse::default() };
    }

    let found = coordinators.pop().unwrap_or_default();
    FindCoordinatorResponse {
        error_code: found.error_code,
        error_message: found.error_message,
        node_id: found.node_id,
        host: found.host,
        port: found.port,
        ..FindCoordinatorResponse::default()
    }
}

async fn find<E: Env>(call: &Call<E>, key_type: i8, key: String) -> Coordinator {
    let refused = |key: String, error: ErrorCode, message: &str| Coordinator {
        key,
        node_id: NodeId::NONE.0,
        host: String::new(),
        port: -1,
        error_code: error.code(),
        error_message: Some(message.to_owned()),
    };

    let (name, prefix, users) = match key_type {
        GROUP => (OFFSETS_TOPIC, "offsets.topic", "consumer groups"),
        TRANSACTION => (TRANSACTIONS_TOPIC, "transaction.state.log", "transactions"),
        SHARE if call.version() >= SHARE_VERSION && share::ShareKey::parse(&key).is_some() => {
            (SHARE_TOPIC, "share.coordinator.state.topic", "share groups")
        }
        SHARE => {
            return refused(
                key,
                ErrorCode::InvalidRequest,
                "a share coordinator needs version 6, and a key GROUP:TOPIC_ID:PARTITION",
            );
        }
        _ => return refused(key, ErrorCode::InvalidRequest, "unknown coordinator type"),
    };
    if call.node().is_restoring(&call.image()) {
        return refused(key, ErrorCode::CoordinatorNotAvailable, controller::RESTORING);
    }

    if call.image().topic(name).is_none() {
        let topic = implicit_topic(call.node(), name);
        let replication_factor = topic.replication_factor;
        let created = create_implicitly(call, topic).await;
        if !matches!(created, ErrorCode::None | ErrorCode::TopicAlreadyExists) {
            let message = creation_failure(name, prefix, created, replication_factor);
            tracing::warn!(error = %message, "failed to create {name}; {users} are unavailable");
            return refused(key, ErrorCode::CoordinatorNotAvailable, &message);
        }
    }

    let image = call.image();
    let Some(topic) = image.topic(name) else {
        return refused(key, ErrorCode::CoordinatorNotAvailable, &format!("{name} is being created"));
    };

    let partition = model::group_partition(&key, topic.partitions.len() as i32);
    let leader =
        topic.partitions.get(&partition).and_then(|partition| image.cluster.brokers.get(&partition.leader));
    let leader = leader.filter(|broker| call.node().config.peer_domain.has_broker(broker));
    let endpoint = leader.and_then(|broker| Some((broker.id, broker.endpoint(&call.peer.listener.name)?)));

    match endpoint {
        Some((node, endpoint)) => Coordinator {
            key,
            node_id: node.0,
            host: endpoint.host.clone(),
            port: i32::from(endpoint.port),
            error_code: ErrorCode::None.code(),
            error_message: Some(no_error_message(call.version()).to_owned()),
        },
        None => {
            refused(key, ErrorCode::CoordinatorNotAvailable, &format!("{name}-{partition} has no leader"))
        }
    }
}

/// Why an internal topic cannot be created, for the client and for the log. Its broker configs start with `prefix`.
fn creation_failure(name: &str, prefix: &str, error: ErrorCode, replication_factor: i16) -> String {
    match error {
        ErrorCode::InvalidReplicationFactor => format!(
            "{name} cannot be created: {prefix}.replication.factor is {replication_factor}, but \
             fewer brokers are available; start more brokers, or lower that setting and restart the broker"
        ),
        _ => format!("{name} cannot be created: {error}"),
    }
}

/// The error message of a successful response, as Kafka sends it.
fn no_error_message(version: i16) -> &'static str {
    if version < BATCHED_VERSION { "NONE" } else { "" }
}

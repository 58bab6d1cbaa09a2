//! The other brokers that have replicas of this broker's partitions.

use client::{ClientError, Connection, ConnectionConfig};
use env::Env;
use image::MetadataImage;
use model::NodeId;
use wire::FetchRequest;
use wire::fetch_request::ReplicaState;

use super::Partition;
use super::fetch_session::FINAL_EPOCH;
use crate::context::NodeContext;
use crate::raft::MetadataCache;

/// The ListOffsets timestamps for the end and the start of a log.
pub(crate) const LATEST: i64 = -1;
pub(crate) const EARLIEST: i64 = -2;
/// The ListOffsets timestamp for the last record that is uploaded to the bucket.
pub(crate) const LATEST_TIERED: i64 = -5;
/// Ottla's own ListOffsets timestamp for the end of a log that has a [proof](super::fsync_proofs).
pub(crate) const PROVEN_END: i64 = -20_000;
/// The ListOffsets replica id that any replica responds to, not only the leader (Kafka's debugging replica id).
pub(crate) const ANY_REPLICA: i32 = -2;

/// The size limit for a partition with which a follower's fetch reports that its log directory is full.
pub(super) const FULL_FOLLOWER_BYTES_MAX: i32 = 0;

/// Connects to another broker for replication.
pub(super) async fn connect<E: Env>(
    node: &NodeContext<E>,
    metadata: &MetadataCache,
    other: NodeId,
) -> Result<Connection<E>, ClientError> {
    connect_to_broker(node, metadata, other, "fetcher-0").await
}

/// Connects to another broker's inter-broker listener. `purpose` ends the client id.
pub(crate) async fn connect_to_broker<E: Env>(
    node: &NodeContext<E>,
    metadata: &MetadataCache,
    other: NodeId,
    purpose: &str,
) -> Result<Connection<E>, ClientError> {
    let image = metadata.image();
    let registration = image.cluster.brokers.get(&other);
    let endpoint = registration.and_then(|other| other.endpoint(&node.config.inter_broker_listener));
    let endpoint = endpoint.ok_or_else(|| {
        ClientError::Invalid(format!("broker {other} has no inter-broker listener registered"))
    })?;

    if !node.config.peer_domain.contains(&endpoint.host) {
        let host = &endpoint.host;
        return Err(ClientError::Invalid(format!(
            "broker {other} is registered at {host}, outside ottla.peer.domain"
        )));
    }

    let config = ConnectionConfig {
        client_id: format!("broker-{}-{purpose}", node.config.node_id),
        sasl: node.config.security.broker_login.clone(),
        connect_timeout: node.config.cluster.connect_timeout,
        ..ConnectionConfig::default()
    };

    let env = node.env.protected_as(&node.config.inter_broker_listener);
    let connection = Connection::connect(&env, &endpoint.host, endpoint.port, &config).await?;
    if !image.client_quotas.is_empty() {
        identify_as_broker(node, &connection).await?;
    }
    Ok(connection)
}

/// Sends a follower's fetch of no partitions, which exempts the connection from client quotas. The requests that follow may
/// look like a client's: those that truncate or repair a log, and those that move offsets.
async fn identify_as_broker<E: Env>(
    node: &NodeContext<E>,
    connection: &Connection<E>,
) -> Result<(), ClientError> {
    let replica_state = ReplicaState { replica_id: node.config.node_id.0, replica_epoch: node.epoch().0 };
    let request = FetchRequest { replica_state, session_epoch: FINAL_EPOCH, ..FetchRequest::default() };
    connection.request(&request, node.config.request_timeout).await.map(drop)
}

/// The other in-sync replicas whose brokers are active.
pub(super) fn others_in_sync<E: Env>(
    node: &NodeContext<E>,
    image: &MetadataImage,
    partition: &Partition<E>,
) -> Vec<NodeId> {
    let Some(registration) = image.partition(partition.topic_id, partition.topic_partition.partition) else {
        return Vec::new();
    };

    let others = registration.isr.iter().copied().filter(|id| *id != node.config.node_id);
    others.filter(|id| is_active(image, *id)).collect()
}

pub(super) fn is_active(image: &MetadataImage, broker: NodeId) -> bool {
    image.cluster.brokers.get(&broker).is_some_and(|broker| broker.is_active())
}

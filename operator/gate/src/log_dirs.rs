//! Assignment of replicas to the log directories of their broker (KIP-113).

use std::collections::BTreeMap;

use client::{AlterConfig, AlterConfigOp, Client, ClientError, ConfigResource};
use env::Env;
use model::{ErrorCode, NodeId, TopicPartition};

use crate::reassignment::alter;

/// The config key of the throttle for copies between a broker's log directories.
pub const RELOCATION_RATE: &str = "replica.alter.log.dirs.io.max.bytes.per.second";

/// Assigns replicas to log directories. An existing replica moves to its directory, and a future one is created there.
pub async fn assign_log_dirs<E: Env>(
    client: &Client<E>,
    destinations: &BTreeMap<NodeId, BTreeMap<TopicPartition, String>>,
) -> Result<(), ClientError> {
    for (broker, paths) in destinations.iter().filter(|(_, paths)| !paths.is_empty()) {
        for (_, outcome) in client.alter_replica_log_dirs(*broker, paths).await? {
            let is_absent = |error: &ClientError| {
                matches!(
                    error.code(),
                    Some(ErrorCode::ReplicaNotAvailable | ErrorCode::UnknownTopicOrPartition)
                )
            };
            outcome.or_else(|error| if is_absent(&error) { Ok(()) } else { Err(error) })?;
        }
    }
    Ok(())
}

/// Throttles each broker's copies between its log directories to `bytes_per_second`, until
/// [`crate::finish_reassignments`].
pub async fn throttle_relocations<E: Env>(
    client: &Client<E>,
    bytes_per_second: u64,
) -> Result<(), ClientError> {
    let name = RELOCATION_RATE.to_owned();
    let value = Some(bytes_per_second.to_string());
    let rate = AlterConfig { name, op: AlterConfigOp::Set, value };
    alter(client, &[(ConfigResource::broker(None), vec![rate])].into()).await
}

//! Replicas that go to a certain log directory of their broker (KIP-113).

use std::collections::BTreeMap;

use client::{AlterConfig, AlterConfigOp, Client, ClientError, ConfigResource};
use env::Env;
use model::{ErrorCode, NodeId, TopicPartition};

use crate::reassignment::alter;

/// The rate at which each broker copies between its directories.
pub const RELOCATION_RATE: &str = "replica.alter.log.dirs.io.max.bytes.per.second";

/// Tells brokers in which directories replicas shall be: those that they have move there, those that they get begin there.
pub async fn direct_replicas<E: Env>(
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

/// Lets every broker copy `bytes_per_second` at most between its directories, until [`crate::end_moves`].
pub async fn limit_relocations<E: Env>(client: &Client<E>, bytes_per_second: u64) -> Result<(), ClientError> {
    let (name, value) = (RELOCATION_RATE.to_owned(), Some(bytes_per_second.to_string()));
    let rate = AlterConfig { name, op: AlterConfigOp::Set, value };
    alter(client, &[(ConfigResource::broker(None), vec![rate])].into()).await
}

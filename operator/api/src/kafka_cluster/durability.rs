//! `spec.durability`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What an acknowledgement promises.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Durability {
    /// With `acks=all`, all in-sync replicas have the write in memory, as in Apache Kafka.
    Replication,
    /// All in-sync replicas have the write on their disks.
    Fsync,
}

//! The parts of a cluster's status that explain a rebalance.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The state of balancing by load.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BalancingStatus {
    /// With `rebalance.mode: Always`: `Measuring` until the operator has 30 minutes of traffic, then
    /// `Measured`; or `Unsupported` if a broker's image cannot report it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub traffic: Option<String>,
    /// With `rebalance.mode: Always`: imbalances that no reassignment can remove.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub warnings: Vec<String>,
}

/// The recent rebalances that limit the next ones.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct BalancingHistory {
    /// The copies that count against `rebalance.trafficBytesPerDay`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub traffic_copies: Vec<TrafficCopy>,
    /// The partitions that stay where they were moved.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub cooldowns: Vec<Cooldown>,
    /// Replaces `cooldowns` if they are too many to list: a restarted operator leaves all partitions in place
    /// until this time, in RFC 3339.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cooldown_until: Option<String>,
}

/// What one rebalance has copied to even out traffic.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TrafficCopy {
    /// Number of bytes.
    pub bytes: u64,
    /// Until when they count, in RFC 3339.
    pub until: String,
}

/// Partitions of one topic that were moved recently.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Cooldown {
    /// Name of the topic.
    pub topic: String,
    /// Indexes of the partitions.
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub partitions: Vec<i32>,
    /// Until when they stay, in RFC 3339.
    pub until: String,
}

/// The partitions that move for one reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MoveReasonStatus {
    /// Machine-readable reason, in CamelCase.
    pub reason: String,
    /// Human-readable reason.
    pub message: String,
    /// Number of partitions.
    pub partitions: u64,
    /// The partitions, in the format of `moves.names`.
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub names: Vec<String>,
}

/// What a plan does to a broker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BrokerLoadStatus {
    /// ID of the broker.
    pub id: i32,
    /// Its load when the plan was made.
    pub before: BrokerLoad,
    /// Its expected load after the plan.
    pub after: BrokerLoad,
}

/// The load of a broker.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct BrokerLoad {
    /// Number of replicas.
    pub replicas: u64,
    /// Number of partitions of which it is the preferred leader.
    pub leaders: u64,
    /// Size of the replicas on its volumes.
    pub bytes: u64,
    /// How full its volumes are, if that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub volume_percent: Option<u64>,
    /// What it receives and sends, including replication, if that was measured.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bytes_per_second: Option<u64>,
}

impl fmt::Display for BrokerLoadStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { id, before, after } = self;
        let mebibytes = |bytes: u64| bytes as f64 / f64::from(1 << 20);
        write!(f, "broker {id}: {} -> {} replicas", before.replicas, after.replicas)?;
        write!(f, ", {} -> {} leaders", before.leaders, after.leaders)?;
        write!(f, ", {} -> {} MiB", before.bytes.div_ceil(1 << 20), after.bytes.div_ceil(1 << 20))?;
        if let Some((before, after)) = before.volume_percent.zip(after.volume_percent) {
            write!(f, ", {before} -> {after}% full")?;
        }
        match before.bytes_per_second.zip(after.bytes_per_second) {
            Some((before, after)) => write!(f, ", {:.1} -> {:.1} MiB/s", mebibytes(before), mebibytes(after)),
            None => write!(f, ", traffic unknown"),
        }
    }
}

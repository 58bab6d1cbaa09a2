//! What the operator says of a resource. Shaped so that generic tools (kstatus, `kubectl wait`) see its health.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// One aspect of a resource's state, as in all of Kubernetes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Condition {
    /// `Ready`, `Reconciling`, `Stalled`, or one of the domain's.
    #[serde(rename = "type")]
    pub kind: String,
    /// `True`, `False` or `Unknown`.
    pub status: String,
    /// Why, in one CamelCase word.
    pub reason: String,
    /// Why, for people, and what to do next.
    pub message: String,
    /// When `status` changed last, in RFC 3339.
    pub last_transition_time: String,
    /// The generation of the resource that this is about.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
}

/// What the operator says of a `KafkaCluster`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct KafkaClusterStatus {
    /// The generation that the rest is about; -1 until the operator has looked.
    #[serde(default = "not_observed")]
    pub observed_generation: i64,
    /// `Ready` always; `Reconciling` while something changes; `Stalled` when a person must act.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
    /// Kafka's id of the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_id: Option<String>,
    /// Where clients connect.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]))]
    pub listeners: Vec<ListenerStatus>,
    /// The pools' nodes.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]))]
    pub pools: Vec<PoolStatus>,
    /// Ready nodes of all, as `1/1`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nodes: Option<String>,
    /// The image that all nodes have last served with.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image: Option<String>,
    /// Kafka's features, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub features: BTreeMap<String, FeatureStatus>,
    /// What is still to be done to what runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan: Option<PlanStatus>,
    /// What another spec would change, for whoever asks by the annotation `ottla.dev/preview`, as `ottla plan` does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub preview: Option<PreviewStatus>,
    /// The operator's new image that the cluster has not served with yet. Clusters that follow it get it one after the other.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub upgrading_to: Option<String>,
    /// The brokers that have got their share of the partitions. Others get theirs once all nodes are ready.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub balanced_brokers: Vec<i32>,
}

/// Where clients connect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ListenerStatus {
    /// The listener's name in the spec.
    pub name: String,
    /// `host:port`, several separated by commas.
    pub bootstrap: String,
}

/// One of Kafka's features.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct FeatureStatus {
    /// The level that the cluster uses.
    pub level: i16,
    /// The highest that `spec.features` can ask for with this image.
    pub supported: i16,
}

/// A pool's nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PoolStatus {
    /// The pool's name in the spec.
    pub name: String,
    /// How many nodes there are.
    pub replicas: u32,
    /// How many of them are ready.
    pub ready: u32,
}

/// What is still to be done to a running cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PlanStatus {
    /// Names what is wanted, for `changes.mode: Approve`.
    pub hash: String,
    /// Restarts that are to come, with their reasons.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["pod"]))]
    pub restarts: Vec<RestartStatus>,
    /// What changes without a restart, as far as it waits.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub without_restart: Vec<String>,
    /// Partitions that are to move between brokers, or between the volumes of one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub moves: Option<MovesStatus>,
    /// Partitions that are unavailable while one of their brokers restarts, as in `moves.names`: they have no more replicas
    /// than a write needs.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub unavailable: Vec<String>,
    /// What else clients will notice.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub clients: Vec<String>,
}

impl PlanStatus {
    /// The plan for people: of each thing that happens a word for its kind, and what it is.
    pub fn lines(&self) -> Vec<(&'static str, String)> {
        let restarts =
            self.restarts.iter().map(|one| ("restart", format!("{}: {}", one.pod, one.reasons.join(", "))));
        let live = self.without_restart.iter().map(|change| ("live", change.clone()));
        let moves = self.moves.iter().filter(|moves| moves.partitions > 0).map(|moves| {
            let (count, mebibytes) = (moves.partitions, moves.bytes.div_ceil(1 << 20));
            let words = format!("{mebibytes} MiB of {count} partition(s)");
            (
                "move",
                if moves.names.is_empty() { words } else { format!("{words}: {}", moves.names.join("; ")) },
            )
        });
        let unavailable = self
            .unavailable
            .iter()
            .map(|partition| ("unavailable", format!("{partition}, while a broker of it restarts")));
        let clients = self.clients.iter().map(|noticed| ("clients", noticed.clone()));
        live.chain(moves).chain(unavailable).chain(clients).chain(restarts).collect()
    }
}

/// What another spec would change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PreviewStatus {
    /// The CRC-32C of the annotation that is answered.
    pub of: String,
    /// What would be done to what runs; nothing when it would stay as it is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan: Option<PlanStatus>,
    /// What would be in the way.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub problems: Vec<String>,
}

/// A restart that is to come.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RestartStatus {
    /// The pod.
    pub pod: String,
    /// Why, most urgent first.
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub reasons: Vec<String>,
}

/// Partitions that are to move between brokers, or between the volumes of one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct MovesStatus {
    /// How many have not arrived yet.
    pub partitions: u64,
    /// Which ones, by topic, as `orders-0,3,4`; of many only the first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub names: Vec<String>,
    /// What is left to copy for them.
    pub bytes: u64,
    /// How long that takes at least, as fast as brokers may copy now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seconds: Option<u64>,
    /// Whether brokers get or lose their share, and not only topics some replicas.
    #[serde(default = "yes")]
    pub rebalance: bool,
    /// Since when the operator that wrote this looks after them, in RFC 3339.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<String>,
}

const fn yes() -> bool {
    true
}

/// What the operator says of a `KafkaTopic`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct KafkaTopicStatus {
    /// The generation that the rest is about; -1 until the operator has looked.
    #[serde(default = "not_observed")]
    pub observed_generation: i64,
    /// `Ready` always; `Reconciling` while something changes; `Stalled` when a person must act.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
    /// The topic's name in Kafka.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub topic_name: Option<String>,
    /// Kafka's id of the topic.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub topic_id: Option<String>,
    /// The last generation that was carried out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub applied_generation: Option<i64>,
    /// How many partitions the topic has.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partitions: Option<i32>,
    /// How many replicas each partition has.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replicas: Option<i16>,
}

const fn not_observed() -> i64 {
    -1
}

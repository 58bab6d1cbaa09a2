//! `KafkaCluster`: pools of nodes, listeners, configuration.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::rule::validations;
use crate::{ConfigValue, Quantity, Unbuilt};

mod rules;

pub(crate) use rules::{CLUSTER, SCHEMA, violations};

/// What is wanted of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = rules::spec_validations()))]
pub struct KafkaClusterSpec {
    /// The nodes, in groups of the same kind. At least one broker and one controller role among them.
    #[schemars(length(min = 1, max = 16))]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]))]
    pub pools: Vec<Pool>,
    /// Where clients connect. One of type internal is needed: brokers use it among themselves.
    #[schemars(length(min = 1, max = 16))]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]))]
    pub listeners: Vec<Listener>,
    /// Tells Kafka in which failure domain each broker is (`broker.rack`), and spreads them over these.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rack: Option<Rack>,
    /// Keys of `server.properties`; booleans quoted.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 200))]
    pub config: BTreeMap<String, ConfigValue>,
    /// The image of the nodes; another one restarts them, one after the other. Without it a new cluster gets the
    /// operator's own, and keeps the one that it has last served with (`status.image`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub image: Option<String>,
    /// Levels of Kafka's features, as `metadata.version: 30`; those that are not named stay as they are. A level is
    /// raised once no node has to restart any more. After that an older image may not start.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 16))]
    pub features: BTreeMap<String, u8>,
    /// The id of a broker whose process shall not run. Its pod and its volume stay, to be looked into; restarts of others
    /// and moves of partitions wait meanwhile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 1_001_000))]
    pub fenced_broker: Option<i32>,
    /// Other namespaces whose `KafkaTopic` resources may belong to this cluster; `*` stands for all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), inner(length(min = 1, max = 63)), extend("x-kubernetes-list-type" = "set"))]
    pub topic_namespaces: Vec<String>,
    /// How changes are carried out.
    #[serde(default)]
    pub changes: Changes,
    /// When partitions are moved, so that all brokers have their share.
    #[serde(default)]
    pub rebalance: Rebalance,
    /// Leaves everything that runs as it is; `status.plan` says what would be done.
    #[serde(default)]
    pub paused: bool,
    /// Whether the cluster runs.
    #[serde(default)]
    pub state: ClusterState,
    /// What becomes of the volumes when the cluster is deleted.
    #[serde(default)]
    pub deletion_policy: DeletionPolicy,
}

/// Whether a cluster runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ClusterState {
    /// It has all its pods.
    #[default]
    Running,
    /// All pods end once every replica is in sync. The volumes stay, and a cluster that runs again goes on from them.
    Stopped,
}

/// What becomes of data when the resource is deleted that they belong to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum DeletionPolicy {
    /// They stay; the same resource applied again finds them.
    #[default]
    Retain,
    /// They are deleted.
    Delete,
}

/// Nodes of the same kind.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::POOL, rules::POOL_CHANGES)))]
pub struct Pool {
    /// The pool's name within its cluster: lower-case letters, digits and '-'. Cannot be changed.
    #[schemars(length(min = 1, max = 40))]
    pub name: String,
    /// What its nodes do.
    #[schemars(length(min = 1, max = 2), extend("x-kubernetes-list-type" = "set"))]
    pub roles: Vec<Role>,
    /// How many nodes it has.
    #[schemars(range(min = 1, max = 1000))]
    pub replicas: u32,
    /// Each node's volumes.
    pub storage: Storage,
    /// The id of the pool's first node; further nodes count on from it. Cannot be changed.
    #[serde(default)]
    #[schemars(range(min = 0, max = 1_000_000))]
    pub first_node_id: i32,
    /// What each broker may use of its machine.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,
}

/// What a broker may use of its machine, as in Kubernetes' own containers: `{memory: 1Gi, cpu: 500m}`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::RESOURCES, &[])))]
pub struct Resources {
    /// What it is sure to get.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 2, "x-kubernetes-validations" = validations(rules::AMOUNTS, &[])))]
    pub requests: BTreeMap<String, ConfigValue>,
    /// What it can never exceed.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 2, "x-kubernetes-validations" = validations(rules::AMOUNTS, &[])))]
    pub limits: BTreeMap<String, ConfigValue>,
}

/// What a node does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Role {
    /// Keeps partitions and serves clients.
    Broker,
    /// Votes on the cluster's metadata.
    Controller,
}

/// A node's volumes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::STORAGE, rules::STORAGE_CHANGES)))]
pub struct Storage {
    /// The size of each; can grow, never shrink.
    pub size: Quantity,
    /// The storage class; the default one when missing. Cannot be changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub class: Option<String>,
    /// How many each node has, each a log directory of its own; partitions are shared out among them. Cannot be changed.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    #[schemars(range(min = 1, max = 16))]
    pub volumes: u8,
}

const fn one() -> u8 {
    1
}

/// One volume is not written: what an approved plan stands for is the same as before there could be more.
fn is_one(count: &u8) -> bool {
    *count == 1
}

/// Where clients connect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::LISTENER, &[])))]
pub struct Listener {
    /// The listener's name within its cluster: lower-case letters and digits, a letter first.
    #[schemars(length(min = 1, max = 11))]
    pub name: String,
    /// The port of the brokers. 9090, 9091, 9404 and 9405 are Ottla's own.
    #[schemars(range(min = 1))]
    pub port: u16,
    /// How it is reached.
    #[serde(rename = "type")]
    pub kind: ListenerType,
    /// Encrypts the connections. Not built yet.
    #[serde(default)]
    pub tls: bool,
    /// How clients prove who they are. Not built yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub authentication: Option<Unbuilt>,
}

/// How a listener is reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ListenerType {
    /// From inside the Kubernetes cluster, by the pods' names.
    Internal,
    /// From inside, by a Service each. Not built yet.
    #[serde(rename = "cluster-ip")]
    ClusterIp,
    /// From outside, by ports of the Kubernetes nodes.
    NodePort,
    /// From outside, by load balancers. Not built yet.
    LoadBalancer,
    /// From outside, by the Gateway API. Not built yet.
    Gateway,
}

/// Where the brokers' racks come from.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::RACK, &[])))]
pub struct Rack {
    /// The label of the Kubernetes nodes that names their failure domain, as in `topology.kubernetes.io/zone`.
    #[schemars(length(min = 1, max = 317))]
    pub topology_key: String,
}

/// How changes are carried out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Changes {
    /// At once, or after approval.
    #[serde(default)]
    pub mode: ChangesMode,
    /// Whether partitions may be unavailable while a broker restarts that have no more replicas than a write needs
    /// (`min.insync.replicas`). If not, such a restart waits. The default is true for clusters of one broker, else
    /// false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub allow_unavailable: Option<bool>,
    /// When changes of what runs may be made; at any time when there are none. Pods that do not get on are mended at once.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16), extend("x-kubernetes-list-type" = "atomic"))]
    pub windows: Vec<Window>,
}

/// A time that comes again and again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::WINDOW, &[])))]
pub struct Window {
    /// When it begins, as in a CronJob: minute, hour, day of the month, month, day of the week.
    #[schemars(length(min = 9, max = 100))]
    pub cron: String,
    /// How long it is, as in `90m` or `4h`.
    #[schemars(length(min = 2, max = 5))]
    pub duration: String,
    /// Where the clock is that counts, as in `Europe/Prague`; UTC when missing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub time_zone: Option<String>,
}

impl Window {
    /// Its length; `None` when it is not written as it has to be.
    pub fn minutes(&self) -> Option<i64> {
        let (number, minutes) = match (self.duration.strip_suffix('h'), self.duration.strip_suffix('m')) {
            (Some(hours), _) => (hours, 60),
            (None, minutes) => (minutes?, 1),
        };
        let is_plain = number.len() <= 4 && number.bytes().all(|byte| byte.is_ascii_digit());
        let number: i64 = number.parse().ok().filter(|_| is_plain && !number.starts_with('0'))?;
        Some(number * minutes).filter(|minutes| *minutes >= 10)
    }
}

/// Whether a plan waits for somebody.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ChangesMode {
    /// Plans are carried out at once.
    #[default]
    Automatic,
    /// A plan waits in `status.plan` until the annotation `ottla.dev/approved-plan` of the cluster is its hash.
    Approve,
}

/// When partitions are moved, so that all brokers have their share.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(extend("x-kubernetes-validations" = validations(rules::REBALANCE, &[])))]
pub struct Rebalance {
    /// What makes partitions move.
    pub mode: RebalanceMode,
    /// How many bytes a second each broker may send and receive for it, beside what clients write to the partitions that
    /// move. It is less while other replicas are not in sync.
    pub bytes_per_second: Quantity,
}

impl Default for Rebalance {
    /// Half of what a small disk or a link of 1 Gbit/s can do.
    fn default() -> Self {
        let bytes_per_second = "50Mi".parse().expect("a quantity");
        Self { mode: RebalanceMode::default(), bytes_per_second }
    }
}

/// What makes partitions move.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum RebalanceMode {
    /// Nothing: new brokers stay empty until partitions are created on them or moved by hand, and a broker that is to go
    /// stays until it is empty. In YAML it needs quotes, or kubectl takes it for false.
    Off,
    /// Brokers that come and go.
    #[default]
    OnScale,
    /// Any difference between the brokers that is worth it.
    Always,
}

//! `KafkaCluster`: pools of nodes, listeners, configuration.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::config_value::{AnyConfigValue, without_nulls};
use crate::rule::validations;
use crate::{ConfigValue, ExtraMetadata, PodTemplate, Quantity};

mod audit;
mod bootstrap_service;
mod config_rules;
mod durability;
mod kerberos;
mod listener;
mod listener_rules;
mod log_level;
mod remote_storage;
mod restore;
mod rules;
mod schema_registry;
mod security;
mod security_rules;
mod service_accounts;
mod sign_in;
mod storage;
mod topic_policy;
mod zones;

pub use audit::{Audit, AuditClass};
pub use bootstrap_service::{BootstrapService, BootstrapServiceState};
pub use durability::Durability;
pub(crate) use kerberos::NOT_A_SERVICE_NAME;
pub use kerberos::{DEFAULT_SERVICE_NAME, DelegationTokens, KeytabSource};
pub use listener::*;
pub use log_level::LogLevel;
pub use remote_storage::{
    BucketCredentials, BucketCredentialsType, BucketProxy, RemoteStorage, SecretBackupKey,
};
pub use restore::Restore;
pub use schema_registry::{RegistryIngress, RegistryService, SchemaRegistry, ServiceType};
pub(crate) use security_rules::check_grants;
pub use sign_in::SignIn;
pub use storage::*;
pub(crate) use topic_policy::check_policies;
pub use topic_policy::{ConfigLimit, CountRange, PolicyAction, TopicPolicy, TopicTotals};
pub use zones::{BucketTransport, ClientZones, ZoneSubnet};

pub(crate) use rules::{CLUSTER, SCHEMA, check_resources, is_label_key, transition_violations, violations};
pub use security::{
    CaKeySource, CaSource, CertificateAuthorities, CertificateSubject, ClusterAuthorization,
    ClusterAuthorizationType, ImportedCa, IssuerRef, ListenerAuthentication, ListenerAuthenticationType,
    ListenerCertificate, MirrorAccess, MirrorNamespace, RequiredClaim, TlsVersion, UserNamespace,
    security_protocol,
};

/// Desired state of a Kafka cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = rules::spec_validations()))]
pub struct KafkaClusterSpec {
    /// Node pools: groups of nodes with the same roles, storage and resources. At least one pool must have
    /// the broker role, and at least one the controller role.
    #[schemars(length(min = 1, max = 16))]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]))]
    pub pools: Vec<Pool>,
    /// Listeners that clients connect to. At least one must be of type `internal`; under `ottla up`, the
    /// brokers of a cluster without security settings also use it as the inter-broker listener.
    #[schemars(length(min = 1, max = 16))]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]))]
    pub listeners: Vec<Listener>,
    /// Further bootstrap Services, such as those of the cluster that this one replaces. A change restarts no pod.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]))]
    pub bootstrap_services: Vec<BootstrapService>,
    /// Enables authorization with ACLs. If not set, every client that can connect has every right.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub authorization: Option<ClusterAuthorization>,
    /// What the nodes and the schema registry write to the audit log on their standard output. A change triggers a
    /// rolling restart. If not set, they record `Changes`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub audit: Option<Audit>,
    /// `{}` enables delegation tokens, which log in with SCRAM at every SASL listener. The operator generates their
    /// key and keeps it in the Secret `<name>-delegation-tokens`. Their lifetimes are keys of `config`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub delegation_tokens: Option<DelegationTokens>,
    /// Settings of the CAs that the operator creates or imports for listeners and client certificates.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificate_authorities: Option<CertificateAuthorities>,
    /// Runs a schema registry with Confluent's REST API. In a secured cluster it serves HTTPS, and with
    /// authentication or authorization it requires the login of a Kafka user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schema_registry: Option<SchemaRegistry>,
    /// With `Fsync`, every acknowledged record, offset and transaction survives a power loss of all nodes, and each write
    /// waits for the disks of all in-sync replicas. A change triggers a rolling restart of the brokers. If not set,
    /// `Replication`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub durability: Option<Durability>,
    /// Enables tiered storage: the bucket for the records of topics with `remote.storage.enable`. A change triggers a
    /// rolling restart. An existing cluster also needs `ottla.remote.version: 2` in `features`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remote_storage: Option<Box<RemoteStorage>>,
    /// Fills a new cluster from the backup in the bucket of `remoteStorage`. `{}` restores everything from the newest
    /// recovery point, as a drill. It has no effect on a cluster that was created without it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restore: Option<Box<Restore>>,
    /// Enables rack awareness: sets each broker's `broker.rack` from a label of its Kubernetes node, and
    /// spreads the pods across those failure domains.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rack: Option<Rack>,
    /// `{}` lets topics with `ottla.transport: bucket` replicate between zones through a bucket. It needs `rack` and
    /// `remoteStorage`, and implies `rack.clientZones`. A change triggers a rolling restart of the brokers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bucket_transport: Option<BucketTransport>,
    /// Settings of the cluster's NetworkPolicy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub network_policy: Option<NetworkPolicySettings>,
    /// Settings of the PodDisruptionBudgets of the nodes and the schema registry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod_disruption_budget: Option<BudgetSettings>,
    /// Labels and annotations of every object that the operator writes for this cluster, and for its users, links and
    /// Connect workers in this namespace. More specific fields take precedence. A change restarts the pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inherited_metadata: Option<ExtraMetadata>,
    /// Labels and annotations of all Services of the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub services: Option<ExtraMetadata>,
    /// Labels and annotations of the pods' ServiceAccount.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service_account: Option<ExtraMetadata>,
    /// Broker configuration, as keys of `server.properties`. A value is a string, a number, a boolean or a list.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty", deserialize_with = "without_nulls")]
    #[schemars(with = "BTreeMap<String, AnyConfigValue>", extend("maxProperties" = 200))]
    pub config: BTreeMap<String, ConfigValue>,
    /// Log level of all brokers and controllers. A change restarts no pod. If not set, `INFO`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub log_level: Option<LogLevel>,
    /// Container image of the Kafka nodes. Changing it triggers a rolling restart. If not set, a new cluster
    /// uses the operator's image, and an existing cluster keeps the image with which all its nodes were last
    /// ready (`status.image`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub image: Option<String>,
    /// Kafka feature levels, for example `metadata.version: 30`. Features that are not listed keep their
    /// current level. A level is raised only after all pending restarts have finished. After that, an older
    /// image may be unable to start.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 16))]
    pub features: BTreeMap<String, u8>,
    /// Node ID of a broker to keep stopped. Its pod and PersistentVolumeClaims (PVCs) remain, so that its
    /// data can be inspected. While it is fenced, restarts of other nodes and partition reassignments wait.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 1_001_000))]
    pub fenced_broker: Option<i32>,
    /// Other namespaces whose `KafkaTopic` and `KafkaSchema` resources are allowed to reference this cluster.
    /// `*` allows all namespaces.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), inner(length(min = 1, max = 63)), extend("x-kubernetes-list-type" = "set"))]
    pub topic_namespaces: Vec<String>,
    /// Those of `topicNamespaces` that may also adopt topics which they never owned, and so change or delete any topic
    /// that has no `KafkaTopic`. `*` allows it to all of them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), inner(length(min = 1, max = 63)), extend("x-kubernetes-list-type" = "set"))]
    pub adoption_namespaces: Vec<String>,
    /// Other namespaces whose `KafkaUser`, `KafkaTopic`, `KafkaGroup` and `KafkaSchema` resources are allowed
    /// to reference this cluster, each limited to names with its prefixes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100))]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["namespace"]))]
    pub user_namespaces: Vec<UserNamespace>,
    /// Other namespaces whose `KafkaMirrorLink` resources are allowed to use this cluster as their source or
    /// target, each limited to the topics and groups with its prefixes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100))]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["namespace"]))]
    pub mirror_namespaces: Vec<MirrorNamespace>,
    /// Rules for the names, partitions, replicas, configs and deletion of topics. They hold for every client, and every
    /// matching policy applies. A change restarts no pod and changes no topic.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64))]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]))]
    pub topic_policies: Vec<TopicPolicy>,
    /// Controls when changes to the running cluster are applied: approval, maintenance windows, and whether a
    /// restart may make partitions unavailable.
    #[serde(default)]
    pub changes: Changes,
    /// Controls automatic partition reassignment, which balances partitions across the brokers.
    #[serde(default)]
    pub rebalance: Rebalance,
    /// If true, the operator makes no changes to the running cluster, except to renew certificates.
    /// `status.plan` lists the pending changes.
    #[serde(default)]
    pub paused: bool,
    /// Whether the cluster is running or stopped.
    #[serde(default)]
    pub state: ClusterState,
    /// What happens to the PersistentVolumeClaims (PVCs) when the `KafkaCluster` is deleted.
    #[serde(default)]
    pub deletion_policy: DeletionPolicy,
}

impl KafkaClusterSpec {
    /// Whether the operator creates PodDisruptionBudgets.
    pub fn has_budgets(&self) -> bool {
        self.pod_disruption_budget.as_ref().is_none_or(|settings| settings.enabled != Some(false))
    }
}

/// Settings of the PodDisruptionBudgets that the operator creates for a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BudgetSettings {
    /// Whether the operator creates them. If false, it deletes those that it has created, and a drain can evict
    /// several brokers at once unless you provide a budget. Defaults to true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,
}

/// Whether a cluster is running or stopped.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ClusterState {
    /// All pods run.
    #[default]
    Running,
    /// All pods are shut down once every replica is in sync. The PVCs are kept, and the cluster resumes with
    /// its data when the state is set back to `Running`. A cluster with a backup first writes a recovery point.
    Stopped,
}

/// What happens to the data when the resource that owns it is deleted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum DeletionPolicy {
    /// The data is kept, and can be used again if the resource is recreated.
    #[default]
    Retain,
    /// The data is deleted.
    Delete,
}

/// A group of nodes with the same roles, storage and resources.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::POOL, rules::POOL_CHANGES)))]
#[schemars(transform = crate::template::misplaced::pod_fields)]
pub struct Pool {
    /// Name of the pool, unique within the cluster: lowercase letters, digits and '-'. Immutable.
    #[schemars(length(min = 1, max = 40))]
    pub name: String,
    /// Roles of the pool's nodes (`process.roles`).
    #[schemars(length(min = 1, max = 2), extend("x-kubernetes-list-type" = "set"))]
    pub roles: Vec<Role>,
    /// Number of nodes in the pool.
    #[schemars(range(min = 1, max = 1000))]
    pub replicas: u32,
    /// Persistent storage of each node.
    pub storage: Storage,
    /// Node ID of the pool's first node. The other nodes are numbered consecutively from it. Immutable.
    #[serde(default)]
    #[schemars(range(min = 0, max = 1_000_000))]
    pub first_node_id: i32,
    /// CPU and memory requests and limits of each node's broker container.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,
    /// Additions to the pool's pods, such as tolerations, a node selector or the resources of the `agent`
    /// container. A change triggers a rolling restart.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub template: Option<PodTemplate>,
}

/// Resource requests and limits, as for a Kubernetes container: `{memory: 1Gi, cpu: 500m}`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::RESOURCES, &[])))]
pub struct Resources {
    /// Resource requests for `cpu` and `memory`. A request that is not set defaults to its limit, or without
    /// a limit to `cpu: 100m` and `memory: 128Mi`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 2, "x-kubernetes-validations" = validations(rules::AMOUNTS, &[])))]
    pub requests: BTreeMap<String, ConfigValue>,
    /// Resource limits for `cpu` and `memory`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 2, "x-kubernetes-validations" = validations(rules::AMOUNTS, &[])))]
    pub limits: BTreeMap<String, ConfigValue>,
}

/// The role of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Role {
    /// Stores partitions and handles client requests.
    Broker,
    /// Is a voter in the KRaft quorum that manages the cluster metadata.
    Controller,
}

/// Rack awareness settings.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::RACK, &[])))]
pub struct Rack {
    /// Key of the Kubernetes node label that identifies the failure domain, for example
    /// `topology.kubernetes.io/zone`.
    #[schemars(length(min = 1, max = 317))]
    pub topology_key: String,
    /// `{}` makes consumers read from a replica in their own zone, without `client.rack`. The operator derives the
    /// zones' subnets from the Nodes. A change restarts no pod.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_zones: Option<ClientZones>,
}

/// Controls when changes to a running cluster are applied.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Changes {
    /// Whether changes are applied automatically or need approval.
    #[serde(default)]
    pub mode: ChangesMode,
    /// Allows a broker restart that makes partitions unavailable because they have no more replicas than
    /// `min.insync.replicas`. If false, such a restart waits. Defaults to true for a single-broker cluster
    /// and to false otherwise.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub allow_unavailable: Option<bool>,
    /// Maintenance windows in which changes to the running cluster are applied. If empty, changes are applied
    /// at any time. A pod that fails to start is restarted with the corrected spec immediately, even outside
    /// a maintenance window.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16), extend("x-kubernetes-list-type" = "atomic"))]
    pub windows: Vec<Window>,
}

/// A recurring maintenance window.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::WINDOW, &[])))]
pub struct Window {
    /// Start of the window, as a CronJob schedule: minute, hour, day of month, month, day of week.
    #[schemars(length(min = 9, max = 100))]
    pub cron: String,
    /// Length of the window, for example `90m` or `4h`. At least 10 minutes.
    #[schemars(length(min = 2, max = 5))]
    pub duration: String,
    /// IANA time zone of the schedule, for example `Europe/Prague`. Defaults to UTC.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub time_zone: Option<String>,
}

impl Window {
    /// The length of the window in minutes; `None` if it is malformed or shorter than 10 minutes.
    pub fn minutes(&self) -> Option<i64> {
        minutes(&self.duration).filter(|minutes| *minutes >= 10)
    }
}

/// The minutes of a duration such as `90m` or `4h`, with at most four digits.
fn minutes(duration: &str) -> Option<i64> {
    let (number, minutes) = match (duration.strip_suffix('h'), duration.strip_suffix('m')) {
        (Some(hours), _) => (hours, 60),
        (None, minutes) => (minutes?, 1),
    };
    let is_plain = number.len() <= 4 && number.bytes().all(|byte| byte.is_ascii_digit());
    let number: i64 = number.parse().ok().filter(|_| is_plain && !number.starts_with('0'))?;
    Some(number * minutes)
}

/// Whether planned changes need approval.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ChangesMode {
    /// Changes are applied without approval.
    #[default]
    Automatic,
    /// Changes wait in `status.plan` until the cluster's `ottla.dev/approved-plan` annotation is set to
    /// `status.plan.hash`.
    Approve,
}

/// Controls automatic partition reassignment, which balances partitions across the brokers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(extend("x-kubernetes-validations" = validations(rules::REBALANCE, &[])))]
pub struct Rebalance {
    /// When the operator reassigns partitions.
    pub mode: RebalanceMode,
    /// Replication throttle for reassignments: the bytes per second that each broker may send and receive, in
    /// addition to what clients produce to the partitions being reassigned. The operator lowers the rate
    /// while replicas of other partitions are out of sync.
    pub bytes_per_second: Quantity,
    /// What is balanced. If not set, a new cluster uses `Load`, and an existing one keeps its strategy, which
    /// is `Size` if it was created before version 0.3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub strategy: Option<RebalanceStrategy>,
    /// With the strategy `Load`: the bytes that may be copied in 24 hours to even out traffic. If not set,
    /// only leaders move for traffic, which copies nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub traffic_bytes_per_day: Option<Quantity>,
}

/// What a rebalance evens out.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum RebalanceStrategy {
    /// Equal bytes, replica counts and leader counts on all brokers.
    #[default]
    Size,
    /// Also each topic's replicas and leaders, and traffic. A broker's share follows the size of its volumes,
    /// and replicas leave a volume that is more than 80% full.
    Load,
}

impl Default for Rebalance {
    /// The default throttle is half the throughput of a small disk or a 1 Gbit/s link.
    fn default() -> Self {
        let bytes_per_second = "50Mi".parse().expect("a quantity");
        Self { mode: RebalanceMode::default(), bytes_per_second, strategy: None, traffic_bytes_per_day: None }
    }
}

/// When the operator reassigns partitions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum RebalanceMode {
    /// No automatic rebalancing. New brokers stay empty until partitions are created on them or reassigned
    /// manually, and a scale-down waits until the brokers to be removed are empty. Quote the value in YAML
    /// (`"Off"`), or kubectl parses it as false.
    Off,
    /// When brokers are added or removed.
    #[default]
    OnScale,
    /// When brokers are added or removed, and whenever the brokers, or the volumes of one broker, are more
    /// than 20% out of balance.
    Always,
}

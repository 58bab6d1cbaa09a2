//! The status of clusters and topics, shaped so that generic tools (kstatus, `kubectl wait`) can read their health.

mod recovery;
mod unmanaged;

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{BalancingHistory, BalancingStatus, BrokerLoadStatus, MoveReasonStatus};

pub use recovery::{
    BackupStatus, BucketWait, PointRequestState, PointRequestStatus, RestoreStatus, SecretRestorePhase,
    SecretRestoreStatus, TopicRestoreStatus,
};
pub use unmanaged::{NamedCount, RetainedTopic, RetainedTopics, UnmanagedStatus};

/// A standard Kubernetes status condition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Condition {
    /// Type of the condition: `Ready`, `Reconciling`, `Stalled`, or a more specific type such as `Available`
    /// or `StorageReady`.
    #[serde(rename = "type")]
    pub kind: String,
    /// Status of the condition: `True`, `False` or `Unknown`.
    pub status: String,
    /// Machine-readable reason for the status, in CamelCase.
    pub reason: String,
    /// Human-readable explanation of the status, and what to do next.
    pub message: String,
    /// Time at which `status` last changed, in RFC 3339 format.
    pub last_transition_time: String,
    /// The `metadata.generation` that the condition is based on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
}

/// Observed state of a `KafkaCluster`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct KafkaClusterStatus {
    /// The `metadata.generation` that this status is based on; -1 until the first reconciliation.
    #[serde(default = "not_observed")]
    pub observed_generation: i64,
    /// Status conditions. `Ready` is always present, `Reconciling` while a change is in progress, and
    /// `Stalled` when manual intervention is required.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
    /// Kafka cluster ID.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_id: Option<String>,
    /// Bootstrap addresses of the listeners.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]))]
    pub listeners: Vec<ListenerStatus>,
    /// The CAs that the operator manages for listeners and client certificates.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]))]
    pub certificate_authorities: Vec<CaStatus>,
    /// The schema registry, once it is deployed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schema_registry: Option<SchemaRegistryStatus>,
    /// Node counts and storage of each pool.
    #[serde(default)]
    #[schemars(length(max = 128))]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]))]
    pub pools: Vec<PoolStatus>,
    /// Number of ready nodes and total number of nodes, for example `1/1`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nodes: Option<String>,
    /// The image with which all nodes were last ready.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image: Option<String>,
    /// Kafka feature levels, by feature name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub features: BTreeMap<String, FeatureStatus>,
    /// Where the objects of tiered topics are, once the cluster has owned a bucket.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remote_location: Option<String>,
    /// Present while a new cluster with a backup has not owned its bucket yet. It is not ready until then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bucket_wait: Option<BucketWait>,
    /// The newest recovery point of the backup. The condition `BackupReady` says whether it is too old.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup: Option<BackupStatus>,
    /// The recovery point that the annotation `ottla.dev/backup` has last requested.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_request: Option<PointRequestStatus>,
    /// The last recovery point before `state: Stopped`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_before_stop: Option<PointRequestStatus>,
    /// The restore that created the cluster. The condition `Restored` names its problem.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restore: Option<RestoreStatus>,
    /// With `remoteStorage.secretBackupKey`: whether this resource has got the secrets of an earlier one from the bucket.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret_restore: Option<SecretRestoreStatus>,
    /// What Kafka has, and no resource declares. That is information, and affects no condition.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unmanaged: Option<UnmanagedStatus>,
    /// Pending changes to the running cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan: Option<PlanStatus>,
    /// Dry-run result for the spec in the `ottla.dev/preview` annotation, which `ottla plan` sets.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub preview: Option<PreviewStatus>,
    /// The operator's new image, while this cluster is being upgraded to it. Clusters that follow the
    /// operator's image (the chart's `upgradeClusters`) are upgraded one at a time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub upgrading_to: Option<String>,
    /// IDs of the brokers that have received their share of the partitions. Partitions are reassigned to the
    /// other brokers once all nodes are ready.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub balanced_brokers: Vec<i32>,
    /// Present if the cluster is balanced with the strategy `Load`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub balancing: Option<BalancingStatus>,
    /// The recent rebalances that limit the next ones. A restarted operator continues from it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub balancing_history: Option<BalancingHistory>,
    /// Volumes whose I/O errors have stopped a node. Each is listed until 15 minutes after that node has
    /// last stopped and is running again, or until its pod is replaced.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["pvc"]))]
    pub failed_volumes: Vec<FailedVolume>,
    /// With `storage.autoReplace`: the local volumes that are empty, or whose Kubernetes Nodes were deleted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["pvc"]))]
    pub lost_volumes: Vec<LostVolume>,
    /// The `spec.inheritedMetadata` that users and workers have. It stays while that is invalid or the cluster is paused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inherited_metadata: Option<crate::ExtraMetadata>,
    /// Present while the operator manages the brokers' topic policies. The condition `TopicPoliciesReady` says whether
    /// those of the spec are enforced.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub topic_policies: Option<TopicPoliciesStatus>,
}

/// The topic policies that the brokers have.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct TopicPoliciesStatus {
    /// Hash of the policies that a broker has last reported, if it had any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enforced_hash: Option<String>,
}

/// What clients need to connect to the schema registry, and the number of its pods.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SchemaRegistryStatus {
    /// Value for the clients' `schema.registry.url`.
    pub url: String,
    /// The same for clients outside the Kubernetes cluster, once an Ingress, a load balancer or a node port exists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_url: Option<String>,
    /// Number of pods that should run.
    pub replicas: u32,
    /// Number of ready pods.
    pub ready_replicas: u32,
    /// The CA certificates that clients must trust, in PEM format. Empty without TLS.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub certificates: Vec<String>,
}

/// A volume whose I/O error has stopped a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FailedVolume {
    /// Name of the PersistentVolumeClaim.
    pub pvc: String,
    /// Name of the node's pod.
    pub pod: String,
    /// The error with which the container exited.
    pub message: String,
}

/// A local volume that is empty, or whose Kubernetes Node was deleted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LostVolume {
    /// Name of the PersistentVolumeClaim.
    pub pvc: String,
    /// Name of the pod that needs it.
    pub pod: String,
    /// The Kubernetes node, as the PersistentVolume's node affinity names it.
    pub machine: String,
    /// When the operator first found the Node missing or the volume empty, in RFC 3339.
    pub since: String,
}

/// What clients need to connect to a listener.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ListenerStatus {
    /// Name of the listener in `spec.listeners`.
    pub name: String,
    /// Value for the clients' `bootstrap.servers`: a comma-separated list of `host:port`.
    pub bootstrap: String,
    /// Value for the clients' `security.protocol`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub security_protocol: Option<String>,
    /// Value for the clients' `sasl.mechanism`, if the listener uses SASL.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sasl_mechanism: Option<String>,
    /// For `service-account`: the `audience` of the `serviceAccountToken` that pods must mount.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub audience: Option<String>,
    /// The CA certificates that clients must trust, in PEM format. Empty without TLS, and for a certificate
    /// whose Secret has no `ca.crt`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub certificates: Vec<String>,
    /// Time at which the listener's certificate expires, in RFC 3339 format.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificate_not_after: Option<String>,
    /// Advertised host names and addresses that the listener's certificate lacks. Clients that verify host
    /// names cannot connect to them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub missing_names: Vec<String>,
    /// For `kerberos`: the principals for which clients request tickets, one for each advertised host.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub service_principals: Vec<String>,
    /// Those of `servicePrincipals` for which the brokers have no AES key. Clients cannot log in at these hosts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub missing_principals: Vec<String>,
}

/// The state of the listener CA or the clients CA.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CaStatus {
    /// `listener` or `clients`.
    pub name: String,
    /// Time at which the CA that signs expires, in RFC 3339 format.
    pub not_after: String,
    /// `Steady`; `PublishingNew` while a new CA is trusted but does not sign yet; or `RetiringOld` while the
    /// new CA signs and the old one is still trusted.
    pub phase: String,
    /// Time at which the phase of a replacement ends, in RFC 3339 format.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_step: Option<String>,
}

/// The levels of a Kafka feature.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct FeatureStatus {
    /// Finalized level that the cluster uses.
    pub level: i16,
    /// Highest level that the current image supports, and so the maximum for `spec.features`.
    pub supported: i16,
}

/// The node counts and the storage of a pool.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PoolStatus {
    /// Name of the pool in `spec.pools`.
    pub name: String,
    /// Number of nodes in the pool.
    pub replicas: u32,
    /// Number of ready nodes in the pool.
    pub ready: u32,
    /// Size of the pool's smallest bound PersistentVolumeClaim (PVC), or `0` if none is bound. `storage.size`
    /// can be decreased to this value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 32))]
    pub bound_size: Option<String>,
    /// StorageClass of the pool's bound PVCs, if they all have the same.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 253))]
    pub bound_class: Option<String>,
    /// The value of the pod template's annotation `kubectl.kubernetes.io/restartedAt` when the operator first saw
    /// the pool, or empty. That value restarts no pod; any other does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ignored_restarted_at: Option<String>,
}

/// Pending changes to a running cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PlanStatus {
    /// Hash of the desired state. Set the `ottla.dev/approved-plan` annotation to this value to approve the plan. That is
    /// needed with `spec.changes.mode: Approve`, and for a narrower NetworkPolicy.
    pub hash: String,
    /// Whether the plan was approved and has begun. It then finishes even if the approval annotation is removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approved: Option<bool>,
    /// Pending pod restarts, with their reasons.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["pod"]))]
    pub restarts: Vec<RestartStatus>,
    /// Pending changes that do not require a restart.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub without_restart: Vec<String>,
    /// Pending and ongoing partition reassignments, between brokers or between the volumes of one broker.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub moves: Option<MovesStatus>,
    /// Partitions that will be unavailable while one of their brokers restarts, because they have no more
    /// replicas than `min.insync.replicas`. The format is that of `moves.names`.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub unavailable: Vec<String>,
    /// Other effects of the plan on clients.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub clients: Vec<String>,
}

impl PlanStatus {
    /// The plan for display: one line per change, as a label for its kind and a description.
    pub fn lines(&self) -> Vec<(&'static str, String)> {
        let restarts = self
            .restarts
            .iter()
            .map(|restart| ("restart", format!("{}: {}", restart.pod, restart.reasons.join(", "))));
        let live = self.without_restart.iter().map(|change| ("live", change.clone()));
        let moves = self.moves.iter().filter(|moves| moves.partitions > 0).map(|moves| {
            let count = moves.partitions;
            let mebibytes = moves.bytes.div_ceil(1 << 20);
            let summary = format!("{mebibytes} MiB of {count} partition(s)");
            (
                "move",
                if moves.names.is_empty() {
                    summary
                } else {
                    format!("{summary}: {}", moves.names.join("; "))
                },
            )
        });

        let unavailable = self
            .unavailable
            .iter()
            .map(|partition| ("unavailable", format!("{partition}, while one of its brokers restarts")));
        let clients = self.clients.iter().map(|effect| ("clients", effect.clone()));
        let reasons = self.moves.iter().flat_map(|moves| &moves.reasons);
        let reasons = reasons.map(|it| ("because", format!("{}: {}", it.message, it.names.join("; "))));
        let loads = self.moves.iter().flat_map(|moves| &moves.brokers).map(|it| ("load", it.to_string()));
        live.chain(moves)
            .chain(reasons)
            .chain(unavailable)
            .chain(clients)
            .chain(restarts)
            .chain(loads)
            .collect()
    }
}

/// The dry-run result for a proposed spec.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PreviewStatus {
    /// CRC-32C of the `ottla.dev/preview` annotation that this result belongs to.
    pub of: String,
    /// Changes that the proposed spec would make to the running cluster. Absent if there are none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan: Option<PlanStatus>,
    /// Problems that would block the proposed spec.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub problems: Vec<String>,
}

/// A pending pod restart.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RestartStatus {
    /// Name of the pod.
    pub pod: String,
    /// Reasons for the restart, most urgent first.
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub reasons: Vec<String>,
}

/// Pending and ongoing partition reassignments, between brokers or between the volumes of one broker.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct MovesStatus {
    /// Number of partitions whose reassignment has not completed.
    pub partitions: u64,
    /// The partitions, with one entry per topic, for example `orders-0,3,4`. Long lists are truncated.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub names: Vec<String>,
    /// Number of bytes left to copy.
    pub bytes: u64,
    /// Minimum remaining time in seconds, at the current replication throttle.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seconds: Option<u64>,
    /// True if partitions are being rebalanced across brokers; false if the reassignments only change the
    /// replication factor of topics.
    #[serde(default = "yes")]
    pub rebalance: bool,
    /// Time at which the operator process that wrote this status started to manage the reassignments, in RFC
    /// 3339 format.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<String>,
    /// Why the partitions of the whole plan move.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub reasons: Vec<MoveReasonStatus>,
    /// The load of each broker before and after the whole plan.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub brokers: Vec<BrokerLoadStatus>,
}

const fn yes() -> bool {
    true
}

/// Observed state of a `KafkaTopic`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct KafkaTopicStatus {
    /// The `metadata.generation` that this status is based on; -1 until the first reconciliation.
    #[serde(default = "not_observed")]
    pub observed_generation: i64,
    /// Status conditions. `Ready` is always present, `Reconciling` while a change is in progress, and
    /// `Stalled` when manual intervention is required. `RetentionHeld` is present with `retentionHold`.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
    /// Name of the topic in Kafka.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub topic_name: Option<String>,
    /// Kafka topic ID.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub topic_id: Option<String>,
    /// The last `metadata.generation` that was applied to the topic in Kafka.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub applied_generation: Option<i64>,
    /// Current number of partitions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partitions: Option<i32>,
    /// Current replication factor.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replicas: Option<i16>,
    /// The restore that creates or has created the topic. The condition `Ready` names its problem.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restore: Option<Box<TopicRestoreStatus>>,
    /// Present while the topic's retention is held, because it would delete records that a restore of the topic or of its
    /// cluster has brought back. The topic grows meanwhile.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retention_hold: Option<Box<RetentionHoldStatus>>,
    /// The config keys that keep their values until `spec.config` sets them: those from a restore, a mirror link or a
    /// move, and those that a topic with state needs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub inherited_config: Vec<String>,
    /// The topic's state when `inheritedConfig` last got keys from a mirror link: `Copying`, `Unlinked`, or `Switched-`
    /// and the number of the promotion or failover.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inherited_from_link: Option<String>,
    /// The deleted topic that had this name before, until `spec.restore` or `spec.replaces` deals with it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous_topic: Option<Box<PreviousTopicStatus>>,
    /// True while a namespace that may not adopt topics creates this one, until `topicId` is known.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub creating: bool,
    /// The `KafkaExternalCluster` that this status is about. While it is set, `spec.cluster` can be changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_cluster: Option<Box<crate::ExternalBinding>>,
    /// In an external cluster: the last times at which another client's change was reverted, in RFC 3339 format.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub reverted_at: Vec<String>,
}

/// A deleted topic.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PreviousTopicStatus {
    /// Its topic ID, for `spec.restore.topicId` or `spec.replaces`.
    pub topic_id: String,
    /// True if no backup has any of its records.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lost: bool,
    /// The newest recovery point that has it. Absent if it is lost, or the backup could not be checked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub point: Option<String>,
    /// When the backup was last checked, in RFC 3339 format. That is repeated every hour.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub checked_at: Option<String>,
}

/// The suspension of a restored topic's retention.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RetentionHoldStatus {
    /// When the hold began, in RFC 3339 format. Absent while brokers of 0.4.0 do not report it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<String>,
    /// When the cluster's `spec.remoteStorage.retentionHoldSeconds` ends it, in RFC 3339 format. Absent if it lasts until
    /// an administrator acts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
}

pub(crate) const fn not_observed() -> i64 {
    -1
}

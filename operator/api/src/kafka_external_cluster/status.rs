//! The status of a `KafkaExternalCluster`, and what its resources record about it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::Condition;
use crate::status::not_observed;

/// Observed state of a `KafkaExternalCluster`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct KafkaExternalClusterStatus {
    /// The `metadata.generation` that this status is based on; -1 until the first reconciliation.
    #[serde(default = "not_observed")]
    pub observed_generation: i64,
    /// Status conditions. `Ready` is always present, `Reconciling` while the brokers do not respond, and
    /// `Stalled` when manual intervention is required.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
    /// Kafka cluster ID at the first connection. The operator refuses a cluster with another ID.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_id: Option<String>,
    /// Number of brokers. It is absent while the cluster is not ready.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub brokers: Option<i32>,
    /// The certificates of `spec.tls.ca` in PEM format, for clients that may not read its Secret.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub certificates: Vec<String>,
}

/// The external cluster that the other fields of a status are about.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ExternalBinding {
    /// Name of the `KafkaExternalCluster`.
    pub name: String,
    /// Namespace of the `KafkaExternalCluster`.
    pub namespace: String,
    /// Kafka cluster ID.
    pub cluster_id: String,
}

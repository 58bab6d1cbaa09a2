//! The status of a `KafkaUser`. It is also the operator's record of what the resource owns.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::Condition;
use crate::status::not_observed;

/// Observed state of a `KafkaUser`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct KafkaUserStatus {
    /// The `metadata.generation` that this status is based on; -1 until the first reconciliation.
    #[serde(default = "not_observed")]
    pub observed_generation: i64,
    /// Status conditions. `Ready` is always present, `Reconciling` while a change is in progress, and
    /// `Stalled` when manual intervention is required.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
    /// Name of the principal that this resource owns, without `User:`. That of a group starts with `Group:`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub username: Option<String>,
    /// `Group` if that principal is a group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub principal_type: Option<super::PrincipalType>,
    /// What this resource owns of the principal, and deletes with it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "set"))]
    pub managed: Vec<UserPart>,
    /// Name of the Secret with the user's credentials.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret: Option<String>,
    /// The `metadata.resourceVersion` of the Secret whose password Kafka has.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret_version: Option<String>,
    /// The unexpired certificates that were issued to the user, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "atomic"))]
    pub certificates: Vec<IssuedCertificate>,
    /// True once the user's credentials have been saved in the cluster's backup, from which its deletion withdraws them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub saved_in_backup: bool,
    /// Outside the cluster's namespace: the operator's signature of `username`, `managed` and `certificates`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seal: Option<String>,
    /// The `KafkaExternalCluster` that this status is about. While it is set, `spec.cluster` can be changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_cluster: Option<Box<crate::ExternalBinding>>,
}

/// What Kafka stores for a principal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum UserPart {
    /// Its SCRAM credentials.
    Credentials,
    /// Its ACLs.
    Acls,
    /// Its quotas.
    Quotas,
}

impl UserPart {
    /// Every part.
    pub const ALL: [Self; 3] = [Self::Credentials, Self::Acls, Self::Quotas];
}

/// A client certificate that the operator issued.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct IssuedCertificate {
    /// The serial number, in hexadecimal.
    pub serial_number: String,
    /// Time at which the certificate expires, in RFC 3339 format.
    pub not_after: String,
    /// True from the decision to revoke the certificate until it is on the cluster's list of refused
    /// certificates.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub revoking: bool,
}

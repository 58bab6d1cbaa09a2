//! The listeners of a `KafkaCluster`, and how they are exposed.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::listener_rules as rules;
use super::{ListenerAuthentication, ListenerCertificate};
use crate::rule::validations;

/// A listener that clients connect to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::LISTENER, &[])))]
pub struct Listener {
    /// Name of the listener, unique within the cluster: lowercase letters and digits, starting with a letter.
    #[schemars(length(min = 1, max = 11))]
    pub name: String,
    /// Port that the brokers listen on. Ports 9090, 9091, 9404 and 9405 are reserved by Ottla.
    #[schemars(range(min = 1))]
    pub port: u16,
    /// How the listener is exposed.
    #[serde(rename = "type")]
    pub kind: ListenerType,
    /// Enables TLS encryption.
    #[serde(default)]
    pub tls: bool,
    /// The source of the TLS certificate. If not set, the cluster's listener CA issues it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificate: Option<ListenerCertificate>,
    /// How clients authenticate. If not set, every client is the user `ANONYMOUS`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub authentication: Option<ListenerAuthentication>,
}

/// How a listener is exposed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ListenerType {
    /// Inside the Kubernetes cluster, through the DNS names of the pods.
    Internal,
    /// Inside the Kubernetes cluster, through a ClusterIP Service per broker. Not implemented yet.
    #[serde(rename = "cluster-ip")]
    ClusterIp,
    /// Outside the Kubernetes cluster, through NodePort Services.
    NodePort,
    /// Outside the Kubernetes cluster, through LoadBalancer Services. Not implemented yet.
    LoadBalancer,
    /// Outside the Kubernetes cluster, through the Gateway API. Not implemented yet.
    Gateway,
}

/// Settings of the NetworkPolicy that the operator creates for a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct NetworkPolicySettings {
    /// Whether the operator creates the NetworkPolicy. Defaults to true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,
}

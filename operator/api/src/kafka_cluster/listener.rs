//! The listeners of a `KafkaCluster`, and how they are exposed.

mod addresses;
mod exposure;
mod network_policy;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::listener_rules as rules;
use super::{ListenerAuthentication, ListenerCertificate, TlsVersion};
use crate::rule::validations;

pub use addresses::{canonical_host, expand_placeholders};
pub use exposure::*;
pub use network_policy::*;

/// A listener that clients connect to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = rules::listener_validations()))]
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
    /// The oldest TLS version that clients may use. Defaults to `TLSv1.2`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub min_tls_version: Option<TlsVersion>,
    /// The source of the TLS certificate. If not set, the cluster's listener CA issues it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificate: Option<ListenerCertificate>,
    /// How clients authenticate. If not set, every client is the user `ANONYMOUS`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub authentication: Option<ListenerAuthentication>,
    /// Confirms that anyone who reaches the listener may use it without a login. A new listener for clients outside
    /// Kubernetes needs this or `authentication`. The NetworkPolicy then admits all, unless `networkPolicyPeers` is set.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub allow_anonymous: bool,
    /// The addresses that the brokers give to clients, if not those that follow from the type.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub advertised: Option<Advertised>,
    /// The bootstrap address and its Service.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = validations(rules::ENDPOINT, &[])))]
    pub bootstrap: Option<ListenerEndpoint>,
    /// Settings of single brokers, which override `advertised` and `service`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 128))]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["nodeId"]))]
    pub brokers: Vec<ListenerBroker>,
    /// Settings of the listener's Services. Not for the type `internal`, whose listeners share theirs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service: Option<ListenerService>,
    /// For `gateway`: the routes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gateway: Option<ListenerGateway>,
    /// For `ingress`: the Ingresses.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ingress: Option<ListenerIngress>,
    /// For `route`: the OpenShift Routes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub route: Option<ListenerRoute>,
    /// The clients that the cluster's NetworkPolicy admits to this listener. If not set, it admits all, but to an `internal`
    /// or `cluster-ip` listener without `authentication` or `allowAnonymous` only the cluster's own and granted namespaces.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 32), extend("x-kubernetes-list-type" = "atomic"))]
    pub network_policy_peers: Option<Vec<NetworkPolicyPeer>>,
}

impl Listener {
    /// Whether it is for clients outside Kubernetes.
    pub fn is_external(&self) -> bool {
        !matches!(self.kind, ListenerType::Internal | ListenerType::ClusterIp)
    }

    /// Whether the NetworkPolicy admits only the cluster's own and granted namespaces, because nothing else guards it.
    pub fn admits_only_granted_namespaces(&self) -> bool {
        self.authentication.is_none()
            && !self.allow_anonymous
            && self.network_policy_peers.is_none()
            && !self.is_external()
    }
}

/// How a listener is exposed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ListenerType {
    /// Inside the Kubernetes cluster, through the DNS names of the pods.
    Internal,
    /// Inside the Kubernetes cluster, through a ClusterIP Service per broker.
    #[serde(rename = "cluster-ip")]
    ClusterIp,
    /// Outside the Kubernetes cluster, through NodePort Services.
    NodePort,
    /// Outside the Kubernetes cluster, through LoadBalancer Services.
    LoadBalancer,
    /// Outside the Kubernetes cluster, through TLSRoutes or TCPRoutes of the Gateway API.
    Gateway,
    /// Outside the Kubernetes cluster, through Ingresses with TLS passthrough.
    Ingress,
    /// Outside an OpenShift cluster, through Routes with TLS passthrough.
    Route,
}

//! The addresses of a listener, and the Services, routes and Ingresses behind them.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::kafka_cluster::listener_rules as rules;
use crate::rule::validations;

/// The addresses that the brokers give to clients. A change is applied without a restart.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::ADVERTISED, &[])))]
pub struct Advertised {
    /// Host name or IP address of each broker. `{nodeId}` stands for its node ID and `{nodePodName}` for the
    /// name of its pod, as in `kafka-{nodeId}.example.com`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub host: Option<String>,
    /// Port of every broker. Defaults to the node port for `nodeport`, to 443 for TLSRoutes, `ingress` and
    /// `route`, and otherwise to the listener's port.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub port: Option<u16>,
    /// Gives each broker its own port: this number plus its node ID.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub base_port: Option<u16>,
    /// For `nodeport`: the preferred address of the Kubernetes node. If not set, or if the node has no such
    /// address, it is the pod's host IP, which is the node's InternalIP.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node_address_type: Option<NodeAddressType>,
    /// For `internal` and `cluster-ip`: the DNS domain of the Kubernetes cluster, such as `cluster.local`, which
    /// makes the names fully qualified. If not set, they end in `.svc`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 100))]
    pub cluster_domain: Option<String>,
}

/// A type of address in the status of a Kubernetes node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum NodeAddressType {
    /// A DNS name that resolves outside the Kubernetes cluster.
    #[serde(rename = "ExternalDNS")]
    ExternalDns,
    /// An IP address that is reachable from outside the Kubernetes cluster.
    #[serde(rename = "ExternalIP")]
    ExternalIp,
    /// A DNS name that resolves in the network of the nodes.
    #[serde(rename = "InternalDNS")]
    InternalDns,
    /// An IP address in the network of the nodes.
    #[serde(rename = "InternalIP")]
    InternalIp,
    /// The node's host name.
    Hostname,
}

/// The address and the Service of one broker, or of the bootstrap address.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ListenerEndpoint {
    /// Host name or IP address that clients connect to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub host: Option<String>,
    /// Port that clients connect to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub port: Option<u16>,
    /// For `nodeport` and `loadbalancer`: a fixed node port. If not set, Kubernetes allocates one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub node_port: Option<u16>,
    /// For `loadbalancer`: the IP address to request for the load balancer.
    #[serde(default, rename = "loadBalancerIP", skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 2, max = 45))]
    pub load_balancer_ip: Option<String>,
    /// Labels of the route or Ingress, or of the Service if there is neither.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub labels: BTreeMap<String, String>,
    /// Annotations of the route or Ingress, or of the Service if there is neither.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub annotations: BTreeMap<String, String>,
}

/// The address and the Service of one broker.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::ENDPOINT, &[])))]
pub struct ListenerBroker {
    /// Node ID of the broker.
    #[schemars(range(min = 0, max = 1_001_000))]
    pub node_id: i32,
    /// Its settings.
    #[serde(flatten)]
    pub endpoint: ListenerEndpoint,
}

/// Settings of a listener's Services.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::SERVICE, &[])))]
pub struct ListenerService {
    /// Labels of all Services of the listener.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub labels: BTreeMap<String, String>,
    /// Annotations of all Services of the listener.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub annotations: BTreeMap<String, String>,
    /// Annotations of each broker's Service. `{nodeId}` and `{nodePodName}` are replaced in the values.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub per_broker_annotations: BTreeMap<String, String>,
    /// For `loadbalancer`: one load balancer for all brokers, with a port for each. Needs
    /// `advertised.basePort`. Defaults to false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shared: Option<bool>,
    /// For `nodeport` and `loadbalancer`: fixes each broker's node port at this number plus its node ID.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub base_node_port: Option<u16>,
    /// For `loadbalancer`: the implementation of the load balancers. Kubernetes does not allow changing it on
    /// an existing Service.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 317))]
    pub load_balancer_class: Option<String>,
    /// For `loadbalancer`: the CIDR ranges of the clients that may connect.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), inner(length(min = 1, max = 49)), extend("x-kubernetes-list-type" = "atomic"))]
    pub load_balancer_source_ranges: Vec<String>,
    /// For `loadbalancer`: whether the Services get node ports. Defaults to true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub allocate_load_balancer_node_ports: Option<bool>,
    /// For `nodeport` and `loadbalancer`: which Kubernetes nodes accept connections. Defaults to `Cluster`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_traffic_policy: Option<ExternalTrafficPolicy>,
    /// Whether the Services have one IP family or both.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ip_family_policy: Option<IpFamilyPolicy>,
    /// The IP families of the Services, the primary one first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 2), extend("x-kubernetes-list-type" = "atomic"))]
    pub ip_families: Vec<IpFamily>,
}

/// The `externalTrafficPolicy` of a Service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ExternalTrafficPolicy {
    /// Every node accepts connections, and hides the client's address.
    Cluster,
    /// Only the pod's node accepts connections, and the pod sees the client's address.
    Local,
}

/// The `ipFamilyPolicy` of a Service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum IpFamilyPolicy {
    /// One family.
    SingleStack,
    /// Both families if the Kubernetes cluster has them.
    PreferDualStack,
    /// Both families.
    RequireDualStack,
}

/// An IP family.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum IpFamily {
    /// Version 4.
    IPv4,
    /// Version 6.
    IPv6,
}

/// The Gateway API routes of a listener.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::GATEWAY, &[])))]
pub struct ListenerGateway {
    /// The Gateways that the routes attach to. The operator does not create them.
    #[schemars(length(min = 1, max = 8), extend("x-kubernetes-list-type" = "atomic"))]
    pub parent_refs: Vec<ParentRef>,
    /// The kind of the routes.
    #[serde(default)]
    pub route_kind: RouteKind,
    /// Labels of the routes.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub labels: BTreeMap<String, String>,
    /// Annotations of the routes.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub annotations: BTreeMap<String, String>,
}

/// A kind of Gateway API route.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum RouteKind {
    /// TLS passthrough on one port of the Gateway, with a host name for each broker.
    #[default]
    #[serde(rename = "TLSRoute")]
    Tls,
    /// A port of the Gateway for each broker.
    #[serde(rename = "TCPRoute")]
    Tcp,
}

/// A reference to a Gateway, as in the Gateway API.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ParentRef {
    /// Name of the Gateway.
    #[schemars(length(min = 1, max = 253))]
    pub name: String,
    /// Namespace of the Gateway. Defaults to that of the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    pub namespace: Option<String>,
    /// Name of a listener of the Gateway.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub section_name: Option<String>,
    /// Port of a listener of the Gateway.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub port: Option<u16>,
    /// API group of the parent. Defaults to `gateway.networking.k8s.io`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 253))]
    pub group: Option<String>,
    /// Kind of the parent. Defaults to `Gateway`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    pub kind: Option<String>,
}

/// The Ingresses of a listener.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ListenerIngress {
    /// Name of an IngressClass whose controller supports TLS passthrough. If not set, the default class.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub class_name: Option<String>,
    /// Labels of the Ingresses.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub labels: BTreeMap<String, String>,
    /// Annotations of the Ingresses, beside those that request TLS passthrough.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub annotations: BTreeMap<String, String>,
}

/// The OpenShift Routes of a listener.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ListenerRoute {
    /// Labels of the Routes, for example those that a router shard selects.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub labels: BTreeMap<String, String>,
    /// Annotations of the Routes.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub annotations: BTreeMap<String, String>,
}

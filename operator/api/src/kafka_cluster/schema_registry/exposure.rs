//! How clients outside Kubernetes reach the schema registry.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::SchemaRegistry;
use crate::Violation;
use crate::kafka_cluster::ExternalTrafficPolicy;
use crate::kafka_cluster::listener_rules::{PEER, is_address, is_cidr, is_dns_name};
use crate::rule::{Rule, check, validations};

/// Settings of the schema registry's Service.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(SERVICE, &[])))]
pub struct RegistryService {
    /// The type of the Service.
    #[serde(default, rename = "type")]
    pub kind: ServiceType,
    /// For `NodePort` and `LoadBalancer`: a fixed node port. If not set, Kubernetes allocates one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub node_port: Option<u16>,
    /// For `NodePort` and `LoadBalancer`: `Local` keeps the clients' addresses for the NetworkPolicy, and only
    /// Kubernetes nodes with a registry pod accept connections.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_traffic_policy: Option<ExternalTrafficPolicy>,
    /// For `LoadBalancer`: the implementation of the load balancer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 317))]
    pub load_balancer_class: Option<String>,
    /// For `LoadBalancer`: the CIDR ranges of the clients that may connect.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), inner(length(min = 1, max = 49)), extend("x-kubernetes-list-type" = "atomic"))]
    pub load_balancer_source_ranges: Vec<String>,
    /// Labels of the Service.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub labels: BTreeMap<String, String>,
    /// Annotations of the Service.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub annotations: BTreeMap<String, String>,
}

/// The type of a Service.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ServiceType {
    /// Only inside the Kubernetes cluster.
    #[default]
    #[serde(rename = "ClusterIP")]
    ClusterIp,
    /// Also on a port of each Kubernetes node.
    NodePort,
    /// Also through a load balancer.
    LoadBalancer,
}

/// The Ingress of the schema registry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(INGRESS, &[])))]
pub struct RegistryIngress {
    /// The DNS name that clients connect to.
    #[schemars(length(min = 1, max = 253))]
    pub host: String,
    /// Name of an IngressClass. If not set, the default class.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub class_name: Option<String>,
    /// Name of a TLS Secret with which the Ingress terminates TLS; client certificates then do not reach the
    /// registry. If not set, the Ingress passes the registry's own HTTPS or HTTP through.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253))]
    pub secret_name: Option<String>,
    /// Labels of the Ingress.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub labels: BTreeMap<String, String>,
    /// Annotations of the Ingress. They override those that the operator sets for TLS.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 64))]
    pub annotations: BTreeMap<String, String>,
}

pub(super) const REGISTRY: &[Rule<SchemaRegistry>] = &[Rule {
    field: "alternativeNames",
    message: "use lower-case DNS names, which may start with '*.', or IP addresses, without a port",
    cel: "!has(self.alternativeNames) || self.alternativeNames.all(name, isIP(name) || \
          name.matches('^([*][.])?[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$'))",
    holds: |it| {
        it.alternative_names
            .iter()
            .all(|name| is_address(name) || is_dns_name(name.strip_prefix("*.").unwrap_or(name)))
    },
}];

const SERVICE: &[Rule<RegistryService>] = &[
    Rule {
        field: "type",
        message: "nodePort and externalTrafficPolicy need the type NodePort or LoadBalancer",
        cel: "self.type != 'ClusterIP' || !(has(self.nodePort) || has(self.externalTrafficPolicy))",
        holds: |it| {
            it.kind != ServiceType::ClusterIp
                || it.node_port.is_none() && it.external_traffic_policy.is_none()
        },
    },
    Rule {
        field: "type",
        message: "loadBalancerClass and loadBalancerSourceRanges need the type LoadBalancer",
        cel: "self.type == 'LoadBalancer' || !has(self.loadBalancerClass) && \
              (!has(self.loadBalancerSourceRanges) || size(self.loadBalancerSourceRanges) == 0)",
        holds: |it| {
            it.kind == ServiceType::LoadBalancer
                || it.load_balancer_class.is_none() && it.load_balancer_source_ranges.is_empty()
        },
    },
    Rule {
        field: "loadBalancerSourceRanges",
        message: "use CIDR ranges, such as 192.0.2.0/24 or 2001:db8::/32",
        cel: "!has(self.loadBalancerSourceRanges) || self.loadBalancerSourceRanges.all(range, isCIDR(range))",
        holds: |it| it.load_balancer_source_ranges.iter().all(|range| is_cidr(range)),
    },
];

const INGRESS: &[Rule<RegistryIngress>] = &[Rule {
    field: "host",
    message: "use a lower-case DNS name, without a scheme or a port",
    cel: "!isIP(self.host) && self.host.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')",
    holds: |it| !is_address(&it.host) && is_dns_name(&it.host),
}];

pub(super) fn check_registry(registry: &SchemaRegistry, violations: &mut Vec<Violation>) {
    let path = "spec.schemaRegistry";
    check(REGISTRY, path, registry, violations);
    if let Some(service) = &registry.service {
        check(SERVICE, &format!("{path}.service"), service, violations);
    }
    if let Some(ingress) = &registry.ingress {
        check(INGRESS, &format!("{path}.ingress"), ingress, violations);
    }
    for (index, peer) in registry.network_policy_peers.iter().flatten().enumerate() {
        check(PEER, &format!("{path}.networkPolicyPeers[{index}]"), peer, violations);
    }
}

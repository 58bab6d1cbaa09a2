//! The validation rules of listeners.

mod brokers;

use std::net::IpAddr;

use serde_json::Value;

use super::rules::is_label;
use super::{
    Advertised, ExternalTrafficPolicy, Listener, ListenerAuthenticationType, ListenerEndpoint,
    ListenerGateway, ListenerService, ListenerType, NetworkPolicyPeer, RouteKind,
};
use crate::rule::{Rule, check, validation, validations};
use crate::{KafkaCluster, KafkaClusterSpec, Violation};

const LISTENER: &[Rule<Listener>] = &[
    Rule {
        field: "name",
        message: "use lower-case letters and digits, starting with a letter",
        cel: "self.name.matches('^[a-z][a-z0-9]*$')",
        holds: |listener| {
            let name = &listener.name;
            name.starts_with(|first: char| first.is_ascii_lowercase())
                && name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit())
        },
    },
    Rule {
        field: "name",
        message: "'controller' and 'replication' are reserved for Ottla's own listeners: use another name",
        cel: "!(self.name in ['controller', 'replication'])",
        holds: |listener| !["controller", "replication"].contains(&listener.name.as_str()),
    },
    Rule {
        field: "port",
        message: "ports 9090, 9091, 9404 and 9405 are reserved by Ottla: use another port",
        cel: "!(self.port in [9090, 9091, 9404, 9405])",
        holds: |listener| ![9090, 9091, 9404, 9405].contains(&listener.port),
    },
    Rule {
        field: "certificate",
        message: "a certificate is used only with TLS: set tls: true, or remove the field",
        cel: "self.tls || !has(self.certificate)",
        holds: |listener| listener.tls || listener.certificate.is_none(),
    },
    Rule {
        field: "minTlsVersion",
        message: "a minimum version applies only with TLS: set tls: true, or remove the field",
        cel: "self.tls || !has(self.minTlsVersion)",
        holds: |listener| listener.tls || listener.min_tls_version.is_none(),
    },
    Rule {
        field: "authentication",
        message: "client certificates need TLS: set tls: true",
        cel: "self.tls || !has(self.authentication) || self.authentication.type != 'tls'",
        holds: |listener| {
            listener.tls || listener.authentication_type() != Some(ListenerAuthenticationType::Tls)
        },
    },
    Rule {
        field: "tls",
        message: "whoever reads a ServiceAccount's token can log in with it: set tls: true",
        cel: "self.tls || !has(self.authentication) || self.authentication.type != 'service-account'",
        holds: |listener| listener.tls || listener.service_accounts().is_none(),
    },
    Rule {
        field: "allowAnonymous",
        message: "a listener with authentication admits no anonymous clients: remove either field",
        cel: "!has(self.authentication) || !has(self.allowAnonymous) || !self.allowAnonymous",
        holds: |it| it.authentication.is_none() || !it.allow_anonymous,
    },
    Rule {
        field: "gateway",
        message: "type gateway needs gateway.parentRefs, and no other type uses them: change the type or the field",
        cel: "(self.type == 'gateway') == has(self.gateway)",
        holds: |it| (it.kind == ListenerType::Gateway) == it.gateway.is_some(),
    },
    Rule {
        field: "ingress",
        message: "this field applies only to type ingress: remove it",
        cel: "self.type == 'ingress' || !has(self.ingress)",
        holds: |it| it.kind == ListenerType::Ingress || it.ingress.is_none(),
    },
    Rule {
        field: "route",
        message: "this field applies only to type route: remove it",
        cel: "self.type == 'route' || !has(self.route)",
        holds: |it| it.kind == ListenerType::Route || it.route.is_none(),
    },
    Rule {
        field: "tls",
        message: "OpenShift's router finds a broker by the TLS server name: set tls: true",
        cel: "self.tls || self.type != 'route'",
        holds: |it| it.tls || it.kind != ListenerType::Route,
    },
    Rule {
        field: "tls",
        message: "Ingresses and TLSRoutes route by the TLS server name: set tls: true, or use a gateway with routeKind: TCPRoute",
        cel: "self.tls || !(self.type == 'ingress' || (has(self.gateway) && self.gateway.routeKind == 'TLSRoute'))",
        holds: |it| it.tls || !has_ingresses_or_tls_routes(it),
    },
    Rule {
        field: "bootstrap",
        message: "Ingresses and TLSRoutes need a host name for bootstrapping: set bootstrap.host",
        cel: "(has(self.bootstrap) && has(self.bootstrap.host)) || \
              !(self.type == 'ingress' || (has(self.gateway) && self.gateway.routeKind == 'TLSRoute'))",
        holds: |it| it.given_bootstrap_host().is_some() || !has_ingresses_or_tls_routes(it),
    },
    Rule {
        field: "advertised",
        message: "the types gateway and ingress need the hosts of the brokers: set advertised.host, as in kafka-{nodeId}.example.com",
        cel: "!(self.type in ['gateway', 'ingress']) || has(self.brokers) || (has(self.advertised) && has(self.advertised.host))",
        holds: |it| {
            !matches!(it.kind, ListenerType::Gateway | ListenerType::Ingress)
                || !it.brokers.is_empty()
                || it.advertised.as_ref().is_some_and(|it| it.host.is_some())
        },
    },
    Rule {
        field: "advertised",
        message: "a shared load balancer and TCPRoutes need a port for each broker: set advertised.basePort",
        cel: "has(self.brokers) || (has(self.advertised) && has(self.advertised.basePort)) || \
              !((has(self.service) && has(self.service.shared) && self.service.shared) || \
              (has(self.gateway) && self.gateway.routeKind == 'TCPRoute'))",
        holds: |it| {
            !it.is_routed_by_port()
                || !it.brokers.is_empty()
                || it.advertised.as_ref().is_some_and(|it| it.base_port.is_some())
        },
    },
    Rule {
        field: "advertised",
        message: "nodeAddressType applies only to type nodeport: remove it",
        cel: "self.type == 'nodeport' || !has(self.advertised) || !has(self.advertised.nodeAddressType)",
        holds: |it| {
            it.kind == ListenerType::NodePort
                || it.advertised.as_ref().is_none_or(|it| it.node_address_type.is_none())
        },
    },
    Rule {
        field: "advertised",
        message: "clusterDomain applies only to the types internal and cluster-ip: remove it",
        cel: "self.type in ['internal', 'cluster-ip'] || !has(self.advertised) || !has(self.advertised.clusterDomain)",
        holds: |it| {
            matches!(it.kind, ListenerType::Internal | ListenerType::ClusterIp)
                || it.advertised.as_ref().is_none_or(|it| it.cluster_domain.is_none())
        },
    },
    Rule {
        field: "type",
        message: "an internal listener has no Services of its own: use type cluster-ip, or put labels and annotations into spec.services",
        cel: "self.type != 'internal' || !(has(self.service) || \
              (has(self.bootstrap) && (has(self.bootstrap.labels) || has(self.bootstrap.annotations))) || \
              (has(self.brokers) && self.brokers.exists(it, has(it.labels) || has(it.annotations))))",
        holds: |it| {
            it.kind != ListenerType::Internal
                || (it.service.is_none()
                    && it.endpoints().all(|it| it.labels.is_empty() && it.annotations.is_empty()))
        },
    },
    Rule {
        field: "type",
        message: "nodePort, baseNodePort and externalTrafficPolicy apply only to the types nodeport and loadbalancer: remove them",
        cel: "self.type in ['nodeport', 'loadbalancer'] || !( \
              (has(self.service) && (has(self.service.baseNodePort) || has(self.service.externalTrafficPolicy))) || \
              (has(self.bootstrap) && (has(self.bootstrap.nodePort))) || \
              (has(self.brokers) && self.brokers.exists(it, has(it.nodePort))))",
        holds: |it| {
            let is_set =
                |it: &ListenerService| it.base_node_port.is_some() || it.external_traffic_policy.is_some();
            matches!(it.kind, ListenerType::NodePort | ListenerType::LoadBalancer)
                || !(it.service.as_ref().is_some_and(is_set)
                    || it.endpoints().any(|it| it.node_port.is_some()))
        },
    },
    Rule {
        field: "type",
        message: "shared and the settings of load balancers apply only to type loadbalancer: remove them",
        cel: "self.type == 'loadbalancer' || !((has(self.service) && (has(self.service.shared) || \
              has(self.service.loadBalancerClass) || has(self.service.loadBalancerSourceRanges) || \
              has(self.service.allocateLoadBalancerNodePorts))) || \
              (has(self.bootstrap) && (has(self.bootstrap.loadBalancerIP))) || \
              (has(self.brokers) && self.brokers.exists(it, has(it.loadBalancerIP))))",
        holds: |it| {
            let is_set = |it: &ListenerService| {
                it.shared.or(it.allocate_load_balancer_node_ports).is_some()
                    || it.load_balancer_class.is_some()
                    || !it.load_balancer_source_ranges.is_empty()
            };
            it.kind == ListenerType::LoadBalancer
                || !(it.service.as_ref().is_some_and(is_set)
                    || it.endpoints().any(|it| it.load_balancer_ip.is_some()))
        },
    },
    Rule {
        field: "brokers",
        message: "brokers behind a shared load balancer have no Services of their own: move loadBalancerIP, labels and annotations to bootstrap",
        cel: "!has(self.service) || !has(self.service.shared) || !self.service.shared || !has(self.brokers) || \
              !self.brokers.exists(it, has(it.loadBalancerIP) || has(it.labels) || has(it.annotations))",
        holds: |it| {
            let mut brokers = it.brokers.iter().map(|broker| &broker.endpoint);
            !it.is_shared()
                || brokers.all(|it| {
                    it.load_balancer_ip.is_none() && it.labels.is_empty() && it.annotations.is_empty()
                })
        },
    },
];

/// The rules for a listener that did not break them before. An existing one keeps running, and its manifest keeps applying.
const NEW_LISTENER: &[Rule<Listener>] = &[Rule {
    field: "authentication",
    message: "anyone who reaches this listener from outside Kubernetes could use it without a login: set authentication, \
              or confirm that with allowAnonymous: true",
    cel: "self.type in ['internal', 'cluster-ip'] || has(self.authentication) || \
          (has(self.allowAnonymous) && self.allowAnonymous) || \
          (oldSelf.hasValue() && !(oldSelf.value().type in ['internal', 'cluster-ip'] || has(oldSelf.value().authentication) || \
          (has(oldSelf.value().allowAnonymous) && oldSelf.value().allowAnonymous)))",
    holds: |it| !is_exposed_unasked(it),
}];

pub(super) const ADVERTISED: &[Rule<Advertised>] = &[
    Rule {
        field: "host",
        message: "use a lower-case DNS name, which may contain {nodeId} and {nodePodName}, or an IP address, without a port",
        cel: "!has(self.host) || isIP(self.host) || self.host.matches('^([a-z0-9.-]|[{]nodeId[}]|[{]nodePodName[}])+$')",
        holds: |it| {
            it.host.as_ref().is_none_or(|host| {
                let is_allowed =
                    |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b".-".contains(&byte);
                is_address(host) || super::expand_placeholders(host, 0, "pod").bytes().all(is_allowed)
            })
        },
    },
    Rule {
        field: "basePort",
        message: "set either port, for all brokers, or basePort, for a port each",
        cel: "!has(self.port) || !has(self.basePort)",
        holds: |it| it.port.is_none() || it.base_port.is_none(),
    },
    Rule {
        field: "clusterDomain",
        message: "use a lower-case DNS name, such as cluster.local",
        cel: "!has(self.clusterDomain) || \
              self.clusterDomain.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')",
        holds: |it| it.cluster_domain.as_deref().is_none_or(is_dns_name),
    },
];

pub(super) const ENDPOINT: &[Rule<ListenerEndpoint>] = &[
    Rule {
        field: "host",
        message: "use a lower-case DNS name or an IP address, without a port",
        cel: "!has(self.host) || isIP(self.host) || \
              self.host.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')",
        holds: |it| it.host.as_deref().is_none_or(|host| is_address(host) || is_dns_name(host)),
    },
    Rule {
        field: "loadBalancerIP",
        message: "use an IP address",
        cel: "!has(self.loadBalancerIP) || isIP(self.loadBalancerIP)",
        holds: |it| it.load_balancer_ip.as_deref().is_none_or(is_address),
    },
];

pub(super) const SERVICE: &[Rule<ListenerService>] = &[
    Rule {
        field: "loadBalancerSourceRanges",
        message: "use CIDR ranges, such as 192.0.2.0/24 or 2001:db8::/32",
        cel: "!has(self.loadBalancerSourceRanges) || self.loadBalancerSourceRanges.all(range, isCIDR(range))",
        holds: |it| it.load_balancer_source_ranges.iter().all(|range| is_cidr(range)),
    },
    Rule {
        field: "externalTrafficPolicy",
        message: "a shared load balancer sends every port to every node, so Local would lose connections: use Cluster",
        cel: "!has(self.shared) || !self.shared || !has(self.externalTrafficPolicy) || \
              self.externalTrafficPolicy != 'Local'",
        holds: |it| {
            it.shared != Some(true) || it.external_traffic_policy != Some(ExternalTrafficPolicy::Local)
        },
    },
    Rule {
        field: "perBrokerAnnotations",
        message: "brokers behind a shared load balancer have no Services of their own: use annotations",
        cel: "!has(self.shared) || !self.shared || !has(self.perBrokerAnnotations)",
        holds: |it| it.shared != Some(true) || it.per_broker_annotations.is_empty(),
    },
];

pub(super) const GATEWAY: &[Rule<ListenerGateway>] = &[Rule {
    field: "parentRefs",
    message: "each TCPRoute attaches to the Gateway's listener with its advertised port: remove sectionName and port",
    cel: "self.routeKind != 'TCPRoute' || !self.parentRefs.exists(parent, has(parent.sectionName) || has(parent.port))",
    holds: |it| {
        it.route_kind != RouteKind::Tcp
            || it.parent_refs.iter().all(|parent| parent.section_name.is_none() && parent.port.is_none())
    },
}];

pub(super) const PEER: &[Rule<NetworkPolicyPeer>] = &[
    Rule {
        field: "",
        message: "set either ipBlock, or podSelector, namespaceSelector or both",
        cel: "has(self.ipBlock) != (has(self.podSelector) || has(self.namespaceSelector))",
        holds: |it| it.ip_block.is_some() != (it.pod_selector.is_some() || it.namespace_selector.is_some()),
    },
    Rule {
        field: "ipBlock",
        message: "use CIDR ranges, such as 192.0.2.0/24 or 2001:db8::/32",
        cel: "!has(self.ipBlock) || (isCIDR(self.ipBlock.cidr) && \
              (!has(self.ipBlock.except) || self.ipBlock.except.all(range, isCIDR(range))))",
        holds: |it| {
            it.ip_block
                .iter()
                .flat_map(|block| block.except.iter().chain([&block.cidr]))
                .all(|range| is_cidr(range))
        },
    },
];

/// The `x-kubernetes-validations` of a listener.
pub(super) fn listener_validations() -> Vec<Value> {
    let mut all = validations(LISTENER, &[]);
    for rule in NEW_LISTENER {
        // With this, the API server evaluates a rule that reads `oldSelf` for a new listener too.
        let mut for_new = validation(rule.field, rule.message, rule.cel);
        for_new["optionalOldSelf"] = true.into();
        all.push(for_new);
    }
    all
}

impl KafkaClusterSpec {
    /// Why the API server refuses the listeners that are new or newly exposed. `old` is `None` for a new cluster.
    pub fn new_listener_violations(&self, old: Option<&Self>) -> Vec<Violation> {
        let old_listeners = old.map_or(&[][..], |old| &old.listeners);

        let mut violations = Vec::new();
        for (index, listener) in self.listeners.iter().enumerate() {
            let old = old_listeners.iter().find(|old| old.name == listener.name);
            if !old.is_some_and(is_exposed_unasked) {
                check(NEW_LISTENER, &format!("spec.listeners[{index}]"), listener, &mut violations);
            }
        }
        violations
    }
}

/// Adds the violations of a cluster's listeners.
pub(super) fn check_listeners(cluster: &KafkaCluster, violations: &mut Vec<Violation>) {
    let before = violations.len();
    for (index, listener) in cluster.spec.listeners.iter().enumerate() {
        let path = format!("spec.listeners[{index}]");
        check(LISTENER, &path, listener, violations);
        if let Some(advertised) = &listener.advertised {
            check(ADVERTISED, &format!("{path}.advertised"), advertised, violations);
        }
        if let Some(bootstrap) = &listener.bootstrap {
            check(ENDPOINT, &format!("{path}.bootstrap"), bootstrap, violations);
        }
        for (index, broker) in listener.brokers.iter().enumerate() {
            check(ENDPOINT, &format!("{path}.brokers[{index}]"), &broker.endpoint, violations);
        }
        if let Some(service) = &listener.service {
            check(SERVICE, &format!("{path}.service"), service, violations);
        }
        if let Some(gateway) = &listener.gateway {
            check(GATEWAY, &format!("{path}.gateway"), gateway, violations);
        }
        for (index, peer) in listener.network_policy_peers.iter().flatten().enumerate() {
            check(PEER, &format!("{path}.networkPolicyPeers[{index}]"), peer, violations);
        }
    }

    // These would only repeat a mistake in the fields.
    if violations.len() == before {
        brokers::check(cluster, violations);
    }
}

fn is_exposed_unasked(listener: &Listener) -> bool {
    listener.is_external() && listener.authentication.is_none() && !listener.allow_anonymous
}

fn has_ingresses_or_tls_routes(listener: &Listener) -> bool {
    listener.kind == ListenerType::Ingress || listener.route_kind() == Some(RouteKind::Tls)
}

pub(super) fn is_address(text: &str) -> bool {
    text.parse::<IpAddr>().is_ok()
}

pub(super) fn is_dns_name(text: &str) -> bool {
    text.split('.').all(is_label)
}

pub(super) fn is_cidr(text: &str) -> bool {
    let Some((address, prefix)) = text.split_once('/') else { return false };
    let (Ok(address), Ok(bits)) = (address.parse::<IpAddr>(), prefix.parse::<u8>()) else { return false };
    bits.to_string() == prefix && bits <= if address.is_ipv4() { 32 } else { 128 }
}

//! A cluster's NetworkPolicy.

use api::{KafkaCluster, Listener};
use k8s_openapi::api::networking::v1::{IPBlock, NetworkPolicy, NetworkPolicyIngressRule, NetworkPolicyPeer};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};

use crate::cluster::build::exposure;
use crate::cluster::live::registry;
use crate::cluster::names::{
    AGENT_PORT, CONTROLLER_PORT, HTTP_PORT, Names, REPLICATION_PORT, cluster_selector, labels,
};
use crate::kinds::links::link_preference;
use crate::objects::object::{match_labels, metadata, string_map};
use crate::objects::pod_spec::policy_port;
use crate::rules::grants::Grants;
use crate::rules::peers::{Guard, connect_workers, mirror_workers};
use crate::rules::workload::Workload;

/// The ports of the broker's and the agent's metrics. The kubelet's probes use them too, but no policy applies to those.
const METRICS_PORTS: [u16; 2] = [HTTP_PORT, AGENT_PORT];

/// Opens the internal ports to the nodes, the operators and the schema registry, listeners with `networkPolicyPeers` and
/// the metrics ports with `metricsPeers` to those, and all other ports to all. `None` if the policy is switched off.
pub(in crate::cluster) fn network_policy(cluster: &KafkaCluster) -> Option<NetworkPolicy> {
    let spec = &cluster.spec;
    let names = Names(cluster);
    let namespace = names.namespace();
    let grants = Grants::from(spec);

    let own = match_labels(cluster_selector(cluster));
    let nodes = NetworkPolicyPeer { pod_selector: Some(own.clone()), ..Default::default() };
    let operators = NetworkPolicyPeer {
        // An empty selector matches all namespaces; an absent one would match only the cluster's.
        namespace_selector: Some(LabelSelector::default()),
        pod_selector: Some(named("ottla-operator")),
        ip_block: None,
    };
    let open = spec.listeners.iter().filter(|listener| listener.network_policy_peers.is_none());
    let metrics_peers = spec.network_policy.as_ref().and_then(|settings| settings.metrics_peers.as_ref());
    let open_metrics = METRICS_PORTS.into_iter().filter(|_| metrics_peers.is_none());
    let open = open.map(|listener| listener.port).chain(open_metrics).map(policy_port).collect();
    // A rule without ports would open all of them.
    let open = listed(open).map(|ports| NetworkPolicyIngressRule { from: None, ports: Some(ports) });
    let mut ingress = Vec::from_iter(open);
    let internal = [nodes.clone(), operators];
    ingress.push(NetworkPolicyIngressRule {
        from: Some(internal.to_vec()),
        ports: Some([CONTROLLER_PORT, REPLICATION_PORT].map(policy_port).into()),
    });
    let registry = NetworkPolicyPeer {
        pod_selector: Some(match_labels(registry::selector(cluster))),
        ..Default::default()
    };
    ingress.extend(spec.enabled_registry().map(|_| NetworkPolicyIngressRule {
        from: Some(vec![registry.clone()]),
        ports: Some(vec![policy_port(REPLICATION_PORT)]),
    }));
    ingress.extend(metrics_peers.map(|peers| NetworkPolicyIngressRule {
        from: Some(peers.iter().map(peer).chain(internal).collect()),
        ports: Some(METRICS_PORTS.map(policy_port).into()),
    }));
    let enforces_acls = spec.authorization.as_ref().is_some_and(|authorization| authorization.enforce);
    let ranked = spec
        .listeners
        .iter()
        .filter_map(|listener| Some((link_preference(listener, enforces_acls)?, listener)));
    let of_links: Option<&Listener> = ranked.min_by_key(|(rank, _)| *rank).map(|(_, listener)| listener);
    for listener in &spec.listeners {
        let Some(peers) = &listener.network_policy_peers else { continue };
        let mut from: Vec<NetworkPolicyPeer> = peers.iter().map(peer).collect();
        // The agents watch the other brokers on a client port.
        from.push(nodes.clone());
        if of_links.is_some_and(|of_links| of_links.name == listener.name) {
            from.push(mirror_workers(namespace, &grants));
        }
        if spec.registry_login_listener() == Some(listener) {
            from.push(registry.clone());
        }
        if let Some(guard) = Guard::for_connect(listener, &spec.listeners) {
            from.push(connect_workers(guard, namespace, &grants));
        }

        ingress.push(NetworkPolicyIngressRule {
            from: Some(from),
            ports: Some(vec![policy_port(listener.port)]),
        });
    }

    let metadata = metadata(&cluster.metadata.name, labels(cluster));
    Workload::new(&grants.workloads, metadata, own).network_policy(ingress)
}

pub(super) fn named(name: &str) -> LabelSelector {
    match_labels(string_map([("app.kubernetes.io/name", name)]))
}

pub(in crate::cluster) fn peer(peer: &api::NetworkPolicyPeer) -> NetworkPolicyPeer {
    let block =
        |block: &api::IpBlock| IPBlock { cidr: block.cidr.clone(), except: listed(block.except.clone()) };
    NetworkPolicyPeer {
        pod_selector: peer.pod_selector.as_ref().map(selector),
        namespace_selector: peer.namespace_selector.as_ref().map(selector),
        ip_block: peer.ip_block.as_ref().map(block),
    }
}

fn selector(selector: &api::LabelSelector) -> LabelSelector {
    let requirement = |it: &api::LabelRequirement| LabelSelectorRequirement {
        key: it.key.clone(),
        operator: exposure::spelling(it.operator),
        values: listed(it.values.clone()),
    };
    LabelSelector {
        match_labels: Some(selector.match_labels.clone()).filter(|labels| !labels.is_empty()),
        match_expressions: listed(selector.match_expressions.iter().map(requirement).collect()),
    }
}

fn listed<T>(items: Vec<T>) -> Option<Vec<T>> {
    Some(items).filter(|items| !items.is_empty())
}

//! A cluster's NetworkPolicy.

use api::{KafkaCluster, Listener};
use k8s_openapi::api::networking::v1::{IPBlock, NetworkPolicy, NetworkPolicyIngressRule, NetworkPolicyPeer};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};

use crate::cluster::Facts;
use crate::cluster::build::exposure;
use crate::cluster::live::network_policy::{Admitted, NAMESPACE_NAME, ServedLogins, served_logins};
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
use crate::{Kind, ObjectId};

/// The ports of the broker's and the agent's metrics. The kubelet's probes use them too, but no policy applies to those.
const METRICS_PORTS: [u16; 2] = [HTTP_PORT, AGENT_PORT];
/// The `app.kubernetes.io/name` of the operator's pods.
pub(super) const OPERATOR: &str = "ottla-operator";
/// The `app.kubernetes.io/name` of the console that the operator's chart deploys.
pub(super) const CONSOLE: &str = "ottla-console";

/// The port of a listener or of the schema registry, and whom its policy is to admit.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::cluster) struct ClientPort {
    pub(in crate::cluster) policy: ObjectId,
    pub(in crate::cluster) number: u16,
    /// `None` for the schema registry.
    pub(in crate::cluster) listener: Option<String>,
    pub(in crate::cluster) admitted: Admitted,
    /// Whether the granted namespaces are admitted because the spec says nothing.
    pub(in crate::cluster) is_default: bool,
    pub(in crate::cluster) has_login: bool,
    pub(in crate::cluster) served: ServedLogins,
}

pub(in crate::cluster) fn id(cluster: &KafkaCluster) -> ObjectId {
    ObjectId::new(Kind::NetworkPolicy, &cluster.metadata.name)
}

/// The listeners' ports, as the spec asks for them.
pub(super) fn listener_ports(facts: &Facts) -> Vec<ClientPort> {
    let port = |listener: &Listener| ClientPort {
        policy: id(&facts.cluster),
        number: listener.port,
        listener: Some(listener.name.clone()),
        admitted: match clients(facts, listener) {
            Some(clients) => Admitted::Only([clients, own_peers(&facts.cluster, listener)].concat()),
            None => Admitted::All,
        },
        is_default: listener.admits_only_granted_namespaces(),
        has_login: listener.authentication.is_some(),
        served: served_logins(facts, listener.port),
    };
    facts.cluster.spec.listeners.iter().map(port).collect()
}

/// The clients of a listener, apart from the cluster's own pods and workers; `None` for all.
///
/// Policies add up, so admitting all would also open a listener without a login in a namespace that denies all traffic.
pub(super) fn clients(facts: &Facts, listener: &Listener) -> Option<Vec<NetworkPolicyPeer>> {
    if !listener.admits_only_granted_namespaces() {
        return Some(listener.network_policy_peers.as_ref()?.iter().map(peer).collect());
    }

    let own_namespace =
        NetworkPolicyPeer { pod_selector: Some(LabelSelector::default()), ..Default::default() };
    let mut clients = vec![own_namespace];

    // A peer for each, so that a new grant changes no other peer, and needs no approval.
    let grants = Grants::from(&facts.cluster.spec);
    let mut granted = grants.named_namespaces();
    granted.remove(Names(&facts.cluster).namespace());
    clients.extend(granted.into_iter().map(all_pods_in));

    // The operator uses a listener for a `KafkaExternalCluster` that names this cluster.
    clients.extend([OPERATOR, CONSOLE].map(|name| beside_operator(facts, name)));
    Some(clients)
}

/// The pods of Ottla that need a listener, whatever its clients are.
fn own_peers(cluster: &KafkaCluster, listener: &Listener) -> Vec<NetworkPolicyPeer> {
    let spec = &cluster.spec;
    let namespace = Names(cluster).namespace();
    let grants = Grants::from(spec);

    let enforces_acls = spec.authorization.as_ref().is_some_and(|authorization| authorization.enforce);
    let ranked = spec.listeners.iter().filter_map(|it| Some((link_preference(it, enforces_acls)?, it)));
    let for_links = ranked.min_by_key(|(rank, _)| *rank).map(|(_, listener)| listener);

    // The agents watch the other brokers on a client port.
    let mut peers = vec![nodes(cluster)];
    if for_links == Some(listener) {
        peers.push(mirror_workers(namespace, &grants));
    }
    if spec.registry_login_listener() == Some(listener) {
        peers.push(registry_pods(cluster));
    }
    if let Some(guard) = Guard::for_connect(listener, &spec.listeners) {
        peers.push(connect_workers(guard, namespace, &grants));
    }
    peers
}

/// Opens the internal ports to the nodes, the operators and the schema registry, the metrics ports to `metricsPeers` or
/// else to all, and the listeners as `ports` say. `None` if the policy is switched off.
pub(super) fn network_policy(cluster: &KafkaCluster, ports: Vec<ClientPort>) -> Option<NetworkPolicy> {
    let spec = &cluster.spec;
    let operators = NetworkPolicyPeer {
        // An empty selector matches all namespaces; an absent one would match only the cluster's.
        namespace_selector: Some(LabelSelector::default()),
        pod_selector: Some(named(OPERATOR)),
        ip_block: None,
    };
    let internal = [nodes(cluster), operators];

    let open = ports.iter().filter(|port| port.admitted == Admitted::All);
    let metrics_peers = spec.network_policy.as_ref().and_then(|settings| settings.metrics_peers.as_ref());
    let open_metrics = METRICS_PORTS.into_iter().filter(|_| metrics_peers.is_none());
    let open = open.map(|port| port.number).chain(open_metrics).map(policy_port).collect();
    // A rule without ports would open all of them.
    let open = listed(open).map(|ports| NetworkPolicyIngressRule { from: None, ports: Some(ports) });

    let mut ingress = Vec::from_iter(open);
    ingress.push(NetworkPolicyIngressRule {
        from: Some(internal.to_vec()),
        ports: Some([CONTROLLER_PORT, REPLICATION_PORT].map(policy_port).into()),
    });
    ingress.extend(spec.enabled_registry().map(|_| NetworkPolicyIngressRule {
        from: Some(vec![registry_pods(cluster)]),
        ports: Some(vec![policy_port(REPLICATION_PORT)]),
    }));
    ingress.extend(metrics_peers.map(|peers| NetworkPolicyIngressRule {
        from: Some(peers.iter().map(peer).chain(internal).collect()),
        ports: Some(METRICS_PORTS.map(policy_port).into()),
    }));
    for port in ports {
        if let Admitted::Only(peers) = port.admitted {
            let ports = Some(vec![policy_port(port.number)]);
            ingress.push(NetworkPolicyIngressRule { from: Some(peers), ports });
        }
    }

    let metadata = metadata(&cluster.metadata.name, labels(cluster));
    let own = match_labels(cluster_selector(cluster));
    Workload::new(&Grants::from(spec).workloads, metadata, own).network_policy(ingress)
}

pub(super) fn nodes(cluster: &KafkaCluster) -> NetworkPolicyPeer {
    NetworkPolicyPeer { pod_selector: Some(match_labels(cluster_selector(cluster))), ..Default::default() }
}

pub(super) fn registry_pods(cluster: &KafkaCluster) -> NetworkPolicyPeer {
    NetworkPolicyPeer { pod_selector: Some(match_labels(registry::selector(cluster))), ..Default::default() }
}

/// The pods with this name in the operator's namespace. Any pod can have the label, so it alone must not admit one.
pub(super) fn beside_operator(facts: &Facts, name: &str) -> NetworkPolicyPeer {
    NetworkPolicyPeer { pod_selector: Some(named(name)), ..all_pods_in(&facts.operator_namespace) }
}

pub(in crate::cluster) fn all_pods_in(namespace: &str) -> NetworkPolicyPeer {
    let selector = match_labels(string_map([(NAMESPACE_NAME, namespace)]));
    NetworkPolicyPeer { namespace_selector: Some(selector), ..Default::default() }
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

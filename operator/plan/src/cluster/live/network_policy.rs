//! Whom a live NetworkPolicy admits to a port, who is connected to it, and whether its clients log in.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::networking::v1::{IPBlock, NetworkPolicy, NetworkPolicyPeer};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use model::Subnet;
use render::{NodeSpec, Placement};

use super::pods;
use crate::ObjectId;
use crate::cluster::Facts;
use crate::cluster::names::{NODE_SPEC, PLACEMENT};
use crate::objects::object::{ObjectExt, StatefulSetExt, StringMap, selects};

/// The label with which Kubernetes names every namespace.
pub(in crate::cluster) const NAMESPACE_NAME: &str = "kubernetes.io/metadata.name";

/// Whom a port admits.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::cluster) enum Admitted {
    All,
    Only(Vec<NetworkPolicyPeer>),
}

/// Whether the clients of a port log in at the pods that serve it now. A rolling restart has both kinds of pod.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::cluster) struct ServedLogins {
    pub(in crate::cluster) with_login: bool,
    pub(in crate::cluster) without_login: bool,
}

/// The clients that the brokers list, while a narrower policy waits.
#[derive(Clone, Debug, Default)]
pub struct Connections {
    /// Each client once, however many connections it has.
    pub clients: BTreeSet<ConnectedClient>,
    /// The pods that were found at their addresses.
    pub pods: BTreeMap<IpAddr, ClientPod>,
    /// Why there may be other clients, or pods at other addresses.
    pub unknown: Vec<String>,
}

/// A client of a listener.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConnectedClient {
    /// The listener's name, in any case.
    pub listener: String,
    /// The address that the broker sees.
    pub address: IpAddr,
    /// The text that the client has chosen.
    pub client_id: Option<String>,
}

/// What a NetworkPolicy can select a client's pod by.
#[derive(Clone, Debug, Default)]
pub struct ClientPod {
    /// Its name.
    pub name: String,
    /// Its namespace.
    pub namespace: String,
    /// Its labels.
    pub labels: StringMap,
    /// The labels of its namespace.
    pub namespace_labels: StringMap,
}

impl ClientPod {
    /// The pod at each of its addresses. A pod in its node's network shares them, and one that has ended has lost them.
    pub fn by_address(pod: &Pod) -> Vec<(IpAddr, Self)> {
        let Some(status) = &pod.status else { return Vec::new() };
        let has_ended = matches!(status.phase.as_deref(), Some("Succeeded" | "Failed"));
        if has_ended || pod.spec.as_ref().is_some_and(|spec| spec.host_network == Some(true)) {
            return Vec::new();
        }

        let namespace = pod.metadata.namespace.clone().unwrap_or_default();
        let found = Self {
            name: pod.metadata.name.clone().unwrap_or_default(),
            labels: pod.metadata.labels.clone().unwrap_or_default(),
            namespace_labels: [(NAMESPACE_NAME.to_owned(), namespace.clone())].into(),
            namespace,
        };
        let addresses = status.pod_ips.iter().flatten().map(|it| &it.ip).chain(&status.pod_ip);
        addresses.filter_map(|address| Some((address.parse().ok()?, found.clone()))).collect()
    }
}

impl FromIterator<bool> for ServedLogins {
    fn from_iter<I: IntoIterator<Item = bool>>(has_logins: I) -> Self {
        let seen = BTreeSet::from_iter(has_logins);
        Self { with_login: seen.contains(&true), without_login: seen.contains(&false) }
    }
}

/// `None` if the cluster has no such policy, or that has no rule for the port.
pub(in crate::cluster) fn admitted(facts: &Facts, policy: &ObjectId, port: u16) -> Option<Admitted> {
    let rules = facts.own_as::<NetworkPolicy>(policy)?.spec.as_ref()?.ingress.as_ref()?;
    let number = Some(IntOrString::Int(port.into()));
    let rule = rules.iter().find(|rule| rule.ports.iter().flatten().any(|it| it.port == number))?;

    Some(match &rule.from {
        Some(peers) if !peers.is_empty() => Admitted::Only(peers.clone()),
        _ => Admitted::All,
    })
}

/// The logins at a port of the brokers. A cluster without pods would start with those of its templates.
pub(in crate::cluster) fn served_logins(facts: &Facts, port: u16) -> ServedLogins {
    let mut nodes: Vec<&ObjectMeta> = pods::all(facts).map(|(_, pod)| pod.meta()).collect();
    if nodes.is_empty() {
        nodes.extend(facts.own_stateful_sets().filter_map(|set| Some(set.template()?.meta())));
    }

    let has_login = |node: &ObjectMeta| {
        let placement = Placement::from_json(node.annotation(PLACEMENT)?).ok()?;
        let (name, _) = placement.listeners.iter().find(|(_, listener)| listener.port == port)?;
        let spec = NodeSpec::from_json(node.annotation(NODE_SPEC)?).ok()?;

        // A controller has the placement of its cluster, but no listener for clients.
        let login = spec.security.listeners.get(name).and_then(|security| security.authentication);
        spec.roles.contains(&render::NodeRole::Broker).then_some(login.is_some())
    };
    nodes.into_iter().filter_map(has_login).collect()
}

/// Whether a peer of a policy in `namespace` admits the client at this address. `pod` is `None` if none was found there.
pub(in crate::cluster) fn admits(
    peer: &NetworkPolicyPeer,
    namespace: &str,
    address: IpAddr,
    pod: Option<&ClientPod>,
) -> bool {
    if let Some(block) = &peer.ip_block {
        return contains(block, address);
    }
    let Some(pod) = pod else { return false };

    let has_namespace = match &peer.namespace_selector {
        Some(selector) => selects(selector, &pod.namespace_labels),
        None => pod.namespace == namespace,
    };
    let has_labels = |selector: &LabelSelector| selects(selector, &pod.labels);
    has_namespace && peer.pod_selector.as_ref().is_none_or(has_labels)
}

fn contains(block: &IPBlock, address: IpAddr) -> bool {
    let is_within = |range: &String| range.parse::<Subnet>().is_ok_and(|subnet| subnet.contains(address));
    is_within(&block.cidr) && !block.except.iter().flatten().any(is_within)
}

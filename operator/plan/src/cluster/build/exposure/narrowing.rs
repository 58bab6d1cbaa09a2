//! The NetworkPolicies as far as they may change now.
//!
//! No manifest shows who connects to a port, so a policy that would admit fewer clients than the live one keeps admitting them
//! until that is approved. Everything else in it changes at once.
//!
//! A port is never open to all without a login unless the spec asks for that. One that loses its login is narrowed without
//! an approval, and one that gains a login is opened only when all pods require it.

use api::SchemaRegistry;
use k8s_openapi::api::networking::v1::{NetworkPolicy, NetworkPolicyPeer};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use model::Subnet;

use super::policy::{self, CONSOLE, ClientPort, OPERATOR};
use super::registry;
use crate::cluster::Facts;
use crate::cluster::live::approval;
use crate::cluster::live::network_policy::{self, Admitted, NAMESPACE_NAME};
use crate::cluster::names::Names;
use crate::rules::peers::{CONNECT_WORKERS, MIRROR_WORKERS};
use crate::{Kind, Reason};

/// The condition that says whom the listeners without a login admit.
pub(in crate::cluster) const ANONYMOUS_ACCESS_RESTRICTED: &str = "AnonymousAccessRestricted";

/// A port whose live policy admits clients that the desired one does not.
#[derive(Clone, Debug, PartialEq)]
pub struct Narrowing {
    pub(in crate::cluster) port: ClientPort,
    /// The live peers that no desired one replaces.
    lost: Admitted,
}

impl Narrowing {
    /// Whether it is about the listener that the brokers know by this name.
    pub fn affects(&self, listener: &str) -> bool {
        self.port.listener.as_ref().is_some_and(|name| name.eq_ignore_ascii_case(listener))
    }

    /// The port, for a message.
    pub(in crate::cluster) fn subject(&self) -> String {
        match &self.port.listener {
            Some(name) => format!("listener {name}"),
            None => "the schema registry".to_owned(),
        }
    }

    /// The change, for a plan.
    pub(in crate::cluster) fn describe(&self, facts: &Facts) -> String {
        let subject = self.subject();
        match &self.lost {
            Admitted::All => {
                let kept = describe(facts, &self.port.admitted);
                format!("the NetworkPolicy of {subject} admits only {kept}, and no longer everyone")
            }
            lost => format!("the NetworkPolicy of {subject} no longer admits {}", describe(facts, lost)),
        }
    }
}

pub(in crate::cluster) fn cluster_policy(facts: &Facts) -> Option<NetworkPolicy> {
    let ports = policy::listener_ports(facts).into_iter().map(|port| as_allowed(facts, port));
    policy::network_policy(&facts.cluster, ports.collect())
}

pub(in crate::cluster) fn registry_policy(facts: &Facts, settings: &SchemaRegistry) -> Option<NetworkPolicy> {
    registry::network_policy(&facts.cluster, as_allowed(facts, registry::client_port(facts, settings)))
}

/// The narrowings that have not been applied, whether or not they are approved.
pub(in crate::cluster) fn pending(facts: &Facts) -> Vec<Narrowing> {
    if facts.workload_settings().is_switched_off(Kind::NetworkPolicy) {
        return Vec::new();
    }

    let mut ports = policy::listener_ports(facts);
    ports.extend(facts.cluster.spec.enabled_registry().map(|it| registry::client_port(facts, it)));
    ports.into_iter().filter_map(|port| Some(Narrowing { lost: lost_peers(facts, &port)?, port })).collect()
}

/// Whether only an upgrade of the operator asks for these narrowings. The cluster then stays `Ready`, whereas a spec that
/// asks for one is not carried out until its approval.
pub(in crate::cluster) fn follow_from_upgrade(facts: &Facts, narrowings: &[Narrowing]) -> bool {
    // The operators that opened every port did not write this condition.
    let reported = facts.status.conditions.iter().find(|it| it.kind == ANONYMOUS_ACCESS_RESTRICTED);
    let is_inherited = reported.is_none_or(|it| it.reason == Reason::OpenSinceUpgrade.as_str());

    is_inherited && narrowings.iter().all(|it| it.port.is_default && it.lost == Admitted::All)
}

/// Names the clients among the peers.
pub(in crate::cluster) fn describe(facts: &Facts, admitted: &Admitted) -> String {
    let Admitted::Only(peers) = admitted else { return "everyone".to_owned() };

    let clients = peers.iter().filter(|peer| !is_ottla(facts, peer));
    let names: Vec<String> = clients.map(|peer| describe_peer(facts, peer)).collect();
    if names.is_empty() { "Ottla's own pods".to_owned() } else { names.join(", ") }
}

fn describe_peer(facts: &Facts, peer: &NetworkPolicyPeer) -> String {
    if let Some(namespace) = only_namespace(facts, peer).filter(|_| selects_all(peer.pod_selector.as_ref())) {
        return format!("namespace {namespace}");
    }
    format!("the peer {}", serde_json::json!(peer))
}

/// The port with the peers that its policy may have now.
fn as_allowed(facts: &Facts, mut port: ClientPort) -> ClientPort {
    let awaits_login = port.has_login && port.served.without_login;
    if port.admitted == Admitted::All && awaits_login {
        port.admitted = network_policy::admitted(facts, &port.policy, port.number).unwrap_or(Admitted::All);
        return port;
    }

    let Some(lost) = lost_peers(facts, &port) else { return port };
    if approval::narrowing_hold(facts).is_none() {
        return port;
    }
    port.admitted = match (port.admitted, lost) {
        (Admitted::Only(desired), Admitted::Only(lost)) => Admitted::Only([lost, desired].concat()),
        _ => Admitted::All,
    };
    port
}

/// The clients whose loss needs an approval; `None` if there are none.
fn lost_peers(facts: &Facts, port: &ClientPort) -> Option<Admitted> {
    let Admitted::Only(desired) = &port.admitted else { return None };
    let loses_login = !port.has_login && port.served.with_login;
    if loses_login {
        return None;
    }

    let Admitted::Only(mut live) = network_policy::admitted(facts, &port.policy, port.number)? else {
        return Some(Admitted::All);
    };
    live.retain(|peer| !is_ottla(facts, peer) && !desired.iter().any(|other| includes(facts, other, peer)));
    (!live.is_empty()).then_some(Admitted::Only(live))
}

/// Whether a peer selects Ottla's own pods. Those are admitted only for as long as the spec lets them use the port.
fn is_ottla(facts: &Facts, peer: &NetworkPolicyPeer) -> bool {
    let programs = [OPERATOR, CONSOLE, CONNECT_WORKERS, MIRROR_WORKERS].map(policy::named);
    peer.pod_selector.as_ref().is_some_and(|selector| programs.contains(selector))
        || [policy::nodes(&facts.cluster), policy::registry_pods(&facts.cluster)].contains(peer)
}

/// Whether `outer` certainly admits every client that `inner` does. In doubt a person decides.
fn includes(facts: &Facts, outer: &NetworkPolicyPeer, inner: &NetworkPolicyPeer) -> bool {
    match (&outer.ip_block, &inner.ip_block) {
        (Some(outer), Some(inner)) => {
            let ranges = outer.cidr.parse::<Subnet>().ok().zip(inner.cidr.parse::<Subnet>().ok());
            let is_within =
                outer.cidr == inner.cidr || ranges.is_some_and(|(outer, inner)| outer.covers(inner));
            let was_excluded = |range| inner.except.iter().flatten().any(|it| it == range);
            is_within && outer.except.iter().flatten().all(was_excluded)
        }
        (None, None) => {
            let has_namespaces = outer.namespace_selector == inner.namespace_selector
                || outer.namespace_selector == Some(LabelSelector::default())
                || only_namespace(facts, outer).is_some_and(|it| only_namespace(facts, inner) == Some(it));
            let has_pods =
                selects_all(outer.pod_selector.as_ref()) || outer.pod_selector == inner.pod_selector;
            has_namespaces && has_pods
        }
        _ => false,
    }
}

/// The namespace of a peer that selects one by its name.
fn only_namespace<'a>(facts: &'a Facts, peer: &'a NetworkPolicyPeer) -> Option<&'a str> {
    let Some(selector) = &peer.namespace_selector else {
        return peer.pod_selector.as_ref().map(|_| Names(&facts.cluster).namespace());
    };
    let name = selector.match_labels.as_ref()?.get(NAMESPACE_NAME)?;
    (peer.namespace_selector == policy::all_pods_in(name).namespace_selector).then_some(name)
}

fn selects_all(pods: Option<&LabelSelector>) -> bool {
    pods.is_none_or(|selector| *selector == LabelSelector::default())
}

//! What the status says about the NetworkPolicy: whom it admits without a login, and whom a narrower one would cut off.

use api::{Condition, Listener};
use k8s_openapi::api::networking::v1::NetworkPolicyPeer;

use crate::cluster::Facts;
use crate::cluster::build::exposure::narrowing::{self, ANONYMOUS_ACCESS_RESTRICTED, Narrowing};
use crate::cluster::build::exposure::policy;
use crate::cluster::live::approval;
use crate::cluster::live::health::Finding;
use crate::cluster::live::network_policy::{self, Admitted, ConnectedClient, Connections};
use crate::cluster::names::Names;
use crate::{Kind, Reason};

/// How many clients of a listener a plan names.
const CLIENT_COUNT_MAX: usize = 20;
/// A client chooses its id, and could otherwise fill the status with it.
const CLIENT_ID_CHARS_MAX: usize = 64;

/// The condition of a cluster with a listener without a login. It describes the live policy.
pub(super) fn condition(facts: &Facts) -> Option<Condition> {
    let listeners = &facts.cluster.spec.listeners;
    let anonymous: Vec<&Listener> = listeners.iter().filter(|it| it.authentication.is_none()).collect();
    if anonymous.is_empty() {
        return None;
    }

    let finding = finding(facts, &anonymous);
    Some(finding.condition(
        ANONYMOUS_ACCESS_RESTRICTED,
        &facts.status.conditions,
        facts.generation,
        &facts.now,
    ))
}

fn finding(facts: &Facts, anonymous: &[&Listener]) -> Finding {
    let id = policy::id(&facts.cluster);
    if facts.workload_settings().is_switched_off(Kind::NetworkPolicy) || facts.own(&id).is_none() {
        let message = format!("there is no {id}, so only other policies limit who connects without a login");
        return Finding::new(None, Reason::NotProbed, message);
    }

    let mut is_open = false;
    let mut parts = Vec::new();
    for listener in anonymous {
        let admitted =
            network_policy::admitted(facts, &id, listener.port).unwrap_or(Admitted::Only(Vec::new()));
        is_open |= admitted == Admitted::All;

        let only = if admitted == Admitted::All { "" } else { "only " };
        let clients = narrowing::describe(facts, &admitted);
        parts.push(format!("listener {} has no login, and admits {only}{clients}", listener.name));
    }
    let message = parts.join("; ");

    if !is_open {
        let advice = "that holds if the network plugin enforces NetworkPolicies; for other clients, set networkPolicyPeers";
        return Finding::new(true, Reason::AsWanted, format!("{message}; {advice}"));
    }

    let pending = narrowing::pending(facts);
    if pending.is_empty() || !narrowing::follow_from_upgrade(facts, &pending) {
        let advice =
            if pending.is_empty() { "set authentication or networkPolicyPeers" } else { "see status.plan" };
        return Finding::new(false, Reason::OpenWithoutLogin, format!("{message}: {advice}"));
    }
    let hold = approval::narrowing_hold(facts).map(|hold| format!("; {}", hold.message)).unwrap_or_default();
    let message = format!("{message}; to keep that, set allowAnonymous: true{hold}");
    Finding::new(false, Reason::OpenSinceUpgrade, message)
}

/// The lines for `status.plan.clients`.
pub(super) fn client_impact(facts: &Facts, narrowing: &Narrowing) -> Vec<String> {
    let subject = narrowing.subject();
    let unknown = |cause: &str| format!("of {subject} may be cut off, and it is unknown which: {cause}");
    let (Some(_), Admitted::Only(peers)) = (&narrowing.port.listener, &narrowing.port.admitted) else {
        return vec![unknown("it does not list them")];
    };
    let Some(connections) = &facts.exposure.connections else { return vec![unknown("no broker is ready")] };

    let clients = connections.clients.iter().filter(|client| narrowing.affects(&client.listener));
    let cut_off = clients.filter(|client| !is_admitted(facts, peers, connections, client));
    let mut names: Vec<String> = cut_off.map(|client| describe(connections, client)).collect();
    if names.len() > CLIENT_COUNT_MAX {
        let more = names.len() - CLIENT_COUNT_MAX;
        names.truncate(CLIENT_COUNT_MAX);
        names.push(format!("and {more} more"));
    }

    let mut lines = Vec::new();
    if !names.is_empty() {
        lines.push(format!("would be cut off from {subject}: {}", names.join(", ")));
    }
    if !connections.unknown.is_empty() {
        lines.push(unknown(&connections.unknown.join("; ")));
    }
    if lines.is_empty() {
        lines.push(format!(
            "that are connected to {subject} now stay admitted; check those that connect rarely"
        ));
    }
    lines
}

fn is_admitted(
    facts: &Facts,
    peers: &[NetworkPolicyPeer],
    connections: &Connections,
    client: &ConnectedClient,
) -> bool {
    let namespace = Names(&facts.cluster).namespace();
    let pod = connections.pods.get(&client.address);

    // No policy applies within a pod, where `kubectl exec` and port forwards connect.
    client.address.is_loopback()
        || peers.iter().any(|peer| network_policy::admits(peer, namespace, client.address, pod))
}

fn describe(connections: &Connections, client: &ConnectedClient) -> String {
    let place = match connections.pods.get(&client.address) {
        Some(pod) => format!("pod {}/{}", pod.namespace, pod.name),
        None => format!("{} (no pod found)", client.address),
    };
    let Some(id) = &client.client_id else { return place };

    let id: String = id.chars().take(CLIENT_ID_CHARS_MAX).collect();
    format!("'{}' at {place}", id.escape_debug())
}

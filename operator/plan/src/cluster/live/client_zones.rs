//! Whether the brokers have the current table of their clients' zones, and the condition that says so.
//!
//! The table is a dynamic cluster-wide default. It follows the Nodes, so it waits for no approval and no maintenance
//! window. A wrong zone only costs money, so the condition does not affect `Ready`. While no new table can be derived, the
//! brokers keep the one that they have.

mod table;

use std::sync::Arc;

use api::{ClusterState, Condition};
use model::zones::CLIENT_ZONES_KEY;

pub use self::table::NodeNetwork;
use super::{image, pods};
use crate::Reason;
use crate::cluster::{BrokerConfigs, Facts};

const CONDITION: &str = "ClientZonesReady";

/// The Nodes that have a zone, or why they could not be listed.
pub type NodeNetworks = Result<Arc<[NodeNetwork]>, String>;

/// How the brokers' table compares with the desired one.
enum State {
    Current,
    Outdated(String),
    Blocked(Reason, String),
}

/// The table to set now.
pub(in crate::cluster) fn due_table(facts: &Facts) -> Option<String> {
    match state(facts)? {
        State::Outdated(table) => Some(table),
        State::Current | State::Blocked(..) => None,
    }
}

pub(in crate::cluster) fn condition(facts: &Facts) -> Option<Condition> {
    let (reason, message) = match state(facts)? {
        State::Current => (Reason::AsWanted, "the brokers have the subnets of the clients' zones".to_owned()),
        State::Outdated(_) => {
            (Reason::ClientZonesPending, "the brokers do not have the newest subnets yet".to_owned())
        }
        State::Blocked(reason, message) => (reason, message),
    };

    let is_true = reason == Reason::AsWanted;
    let previous = &facts.status.conditions;
    Some(crate::condition(
        previous,
        CONDITION,
        is_true,
        reason.as_str(),
        &message,
        facts.generation,
        &facts.now,
    ))
}

/// Whether to ask the controller if it knows the table's key, which a broker describes only once it is set. During an
/// upgrade, the controller's response would say nothing about the new image.
pub fn needs_zones_probe(facts: &Facts) -> bool {
    facts.cluster.spec.detects_client_zones()
        && pods::all(facts).all(|(_, pod)| image::requested(pod) == Some(facts.image()))
}

/// Whether the broker is of a release without the table, and so without the bucket transport.
pub(in crate::cluster) fn is_unsupported(configs: &BrokerConfigs) -> bool {
    configs.known_keys.get(CLIENT_ZONES_KEY) == Some(&None)
}

/// `None` if the cluster needs no table.
fn state(facts: &Facts) -> Option<State> {
    let spec = &facts.cluster.spec;
    let label = &spec.rack.as_ref()?.topology_key;
    if !spec.detects_client_zones() || spec.state == ClusterState::Stopped {
        return None;
    }
    let blocked = |reason, message: &str| Some(State::Blocked(reason, message.to_owned()));

    let nodes = match facts.node_networks.as_ref()? {
        Ok(nodes) => nodes,
        Err(error) => return blocked(Reason::NodesNotListed, error),
    };
    let Some(table) = table::derive(nodes, &spec.declared_client_zones()) else {
        let message = "the Nodes have more subnets than a broker config holds, so the brokers keep their table: list \
                       wider subnets in spec.rack.clientZones.subnets";
        return blocked(Reason::TooManySubnets, message);
    };
    if table.is_empty() {
        let message = format!(
            "no Node has both the label {label} and a podCIDR or an InternalIP: label the Nodes, or set \
             spec.rack.clientZones.subnets"
        );
        return blocked(Reason::NoClientZones, &message);
    }

    let Some(configs) = &facts.configs else {
        return blocked(Reason::ClientZonesPending, "no broker is reachable to report its subnets");
    };
    if is_unsupported(configs) {
        blocked(
            Reason::ImageTooOld,
            "the brokers' image does not detect zones: set spec.image to a newer image",
        )
    } else if configs.defaults.get(CLIENT_ZONES_KEY) == Some(&table) {
        Some(State::Current)
    } else if let Some(error) = facts.refused_configs.get(CLIENT_ZONES_KEY) {
        blocked(Reason::ClientZonesPending, &format!("failed to set {CLIENT_ZONES_KEY}: {error}; retrying"))
    } else if spec.paused {
        blocked(Reason::Paused, "the brokers get the newest subnets once spec.paused is false")
    } else {
        Some(State::Outdated(table))
    }
}

//! How the advertised addresses reach the brokers.
//!
//! They are part of the placement in the pod template, so a new pod has them even while the operator is down. Running
//! pods follow the template as it is stored, and so never get an address that waits for approval: the operator patches
//! their annotation, the agent rewrites the configuration, and the broker registers again.

use std::collections::{BTreeMap, BTreeSet};

use api::{Listener, ListenerType, Pool, Role};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use render::{Address, ListenerPlacement, Placement, RELOAD_ADDRESSES_KEY};

use super::{addresses, spelling};
use crate::cluster::Facts;
use crate::cluster::change::ObjectChange;
use crate::cluster::live::{configuration, image, listeners, pods};
use crate::cluster::names::{Names, PLACEMENT, broker_pools, brokers, node_ids};
use crate::objects::object::{ObjectExt, Patch, PodExt, StatefulSetExt, string_map};
use crate::{Kind, ObjectId};

/// The placement of a pod or a pod template.
pub(super) fn from_pod(pod: &impl ObjectExt) -> Option<Placement> {
    Placement::from_json(pod.annotation(PLACEMENT)?).ok()
}

/// The placement in a pool's live StatefulSet.
pub(super) fn applied(facts: &Facts, pool: &Pool) -> Option<Placement> {
    let id = ObjectId::new(Kind::StatefulSet, Names(&facts.cluster).stateful_set(pool));
    from_pod(facts.own_as::<StatefulSet>(&id)?.template()?)
}

/// The listeners of a pool's placement; `None` until all node ports are allocated. A missing load balancer address is not
/// waited for, so that the other listeners work without it.
pub(in crate::cluster) fn listeners(
    facts: &Facts,
    pool: &Pool,
) -> Option<BTreeMap<String, ListenerPlacement>> {
    let mut placed = BTreeMap::new();
    for listener in &facts.cluster.spec.listeners {
        let mut placement = ListenerPlacement { port: listener.port, ..ListenerPlacement::default() };
        if pool.roles.contains(&Role::Broker) {
            placement.source = listeners::address_source(listener);
            placement.node_address_type = addresses::node_address_type(listener).map(spelling);
            for id in node_ids(pool) {
                if listener.kind == ListenerType::NodePort {
                    placement.node_ports.insert(id, addresses::node_port_of_broker(facts, listener, id)?);
                }
                let address =
                    addresses::for_broker(facts, listener, pool, id).filter(|_| placement.source.is_some());
                placement.addresses.extend(address.map(|address| (id, address.to_string())));
            }
        }
        placed.insert(listener.name.clone(), placement);
    }
    Some(placed)
}

/// Gives a held placement the addresses that Kubernetes has changed, of the listeners whose spec is the same.
pub(in crate::cluster) fn update_held(held: &mut Placement, desired: &Placement) {
    for (name, placement) in &mut held.listeners {
        let is_same = |desired: &&ListenerPlacement| {
            placement.source.is_some()
                && (placement.port, &placement.source) == (desired.port, &desired.source)
        };
        if let Some(desired) = desired.listeners.get(name).filter(is_same) {
            placement.addresses.extend(desired.addresses.clone());
            placement.node_ports.extend(&desired.node_ports);
        }
    }
}

/// Whether the spec gives an existing listener other addresses than the pod templates have.
pub(super) fn is_pending(facts: &Facts, listener: &Listener) -> bool {
    let desired = (listeners::address_source(listener), listener.kind == ListenerType::NodePort);
    let pools = broker_pools(&facts.cluster).filter(|pool| pool.replicas > 0);
    let mut applied = pools.filter_map(|pool| applied(facts, pool)?.listeners.remove(&listener.name));
    applied.any(|placement| (placement.source, !placement.node_ports.is_empty()) != desired)
}

/// The changes of addresses that are not applied yet, for the plan in the status.
pub(in crate::cluster) fn pending(facts: &Facts) -> Vec<String> {
    let pending = facts.cluster.spec.listeners.iter().filter(|listener| is_pending(facts, listener));
    pending.map(|listener| format!("listener {} advertises other addresses", listener.name)).collect()
}

/// What a listener has in the pod templates and in the brokers' pods, each with the nodes that it applies to.
pub(in crate::cluster) fn in_use(facts: &Facts, listener: &Listener) -> Vec<(ListenerPlacement, Vec<i32>)> {
    let from_templates = broker_pools(&facts.cluster)
        .filter_map(|pool| Some((applied(facts, pool)?, node_ids(pool).collect())));
    let of_pods = broker_pods(facts).filter_map(|(_, id, _, pod)| Some((from_pod(pod)?, vec![id])));
    let all = from_templates.chain(of_pods);
    all.filter_map(|(mut placement, ids): (Placement, Vec<i32>)| {
        Some((placement.listeners.remove(&listener.name)?, ids))
    })
    .collect()
}

/// The pool, node ID, name and pod of each broker that has a pod.
fn broker_pods(facts: &Facts) -> impl Iterator<Item = (&Pool, i32, String, &Pod)> {
    brokers(&facts.cluster).filter_map(|(pool, id)| {
        let name = Names(&facts.cluster).pod(pool, id);
        pods::find(facts, &name).map(|pod| (pool, id, name, pod))
    })
}

/// The Kubernetes nodes whose addresses are needed, for [`crate::cluster::live::listeners::Exposure::node_addresses`].
pub fn nodes_with_addresses(facts: &Facts) -> BTreeSet<String> {
    let is_desired =
        facts.cluster.spec.listeners.iter().any(|listener| addresses::node_address_type(listener).is_some());
    let is_applied = |pod: &Pod| {
        from_pod(pod)
            .is_some_and(|it| it.listeners.values().any(|placement| placement.node_address_type.is_some()))
    };
    let pods = broker_pods(facts).filter(|(.., pod)| is_desired || is_applied(pod));
    pods.filter_map(|(.., pod)| pod.node_name().map(str::to_owned)).collect()
}

/// Whether a pod's image applies new addresses while it runs; `None` while the brokers do not tell.
fn follows(facts: &Facts, pod: &Pod, placement: &Placement) -> Option<bool> {
    if placement.has_assigned_addresses() {
        return Some(true);
    }
    let Some(configs) = &facts.configs else { return (!pods::is_ready(pod)).then_some(false) };
    let reporting = configuration::reporting_pod(facts)?;
    Some(
        configs.known_keys.contains_key(RELOAD_ADDRESSES_KEY)
            && image::requested(reporting) == image::requested(pod),
    )
}

/// What one node takes from a listener's placement. It does not use the other nodes' addresses.
fn own(placement: &ListenerPlacement, id: i32) -> (Option<&u16>, Option<&String>, Option<&String>) {
    (placement.node_ports.get(&id), placement.addresses.get(&id), placement.node_address_type.as_ref())
}

/// Whether a pod with the placement `was` must restart to get the listeners of `is`.
pub(in crate::cluster) fn needs_restart(
    facts: &Facts,
    pod: &Pod,
    id: i32,
    was: &Placement,
    is: &Placement,
) -> bool {
    let ports = |placement: &Placement| -> Vec<(String, u16)> {
        placement
            .listeners
            .iter()
            .map(|(name, listener_placement)| (name.clone(), listener_placement.port))
            .collect()
    };
    let mut pairs = was.listeners.values().zip(is.listeners.values());
    ports(was) != ports(is)
        || (pairs.any(|(was, is)| own(was, id) != own(is, id)) && follows(facts, pod, was) == Some(false))
}

/// The patches that give running pods the addresses of their template, and those of their Kubernetes nodes.
pub(in crate::cluster) fn pod_changes(facts: &Facts) -> Vec<ObjectChange> {
    let change = |(pool, id, name, pod): (&Pool, i32, String, &Pod)| {
        let was = from_pod(pod).filter(|_| !pod.is_terminating())?;
        let template = applied(facts, pool)?;
        let mut is = was.clone();
        for (name, placement) in &mut is.listeners {
            let desired = template.listeners.get(name).filter(|desired| desired.port == placement.port);
            let Some(desired) = desired.and_then(|desired| for_pod(facts, pod, id, desired)) else {
                continue;
            };
            if own(placement, id) != own(&desired, id)
                || placement.source.is_some() != desired.source.is_some()
            {
                *placement = desired;
            }
        }

        if is == was || follows(facts, pod, &was) != Some(true) {
            return None;
        }

        is.update_version();
        let annotations = string_map([(PLACEMENT, is.to_json().as_str())]);
        // The next pod of this name may run elsewhere.
        let patch = Patch::Metadata { uid: pod.metadata.uid.clone(), labels: BTreeMap::new(), annotations };
        Some(ObjectChange { id: ObjectId::new(Kind::Pod, name), patch })
    };
    broker_pods(facts).filter_map(change).collect()
}

/// A template's listener with the address of the pod's Kubernetes node, if it needs that; `None` while it is not known.
fn for_pod(facts: &Facts, pod: &Pod, id: i32, template: &ListenerPlacement) -> Option<ListenerPlacement> {
    let mut placement = template.clone();
    if !placement.node_ports.is_empty() {
        let port = *placement.node_ports.get(&id)?;
        if let Some(kind) = template.node_address_type.as_ref().filter(|_| template.awaits_node_address(id)) {
            placement
                .addresses
                .insert(id, Address::new(addresses::node_host(facts, pod, kind)?, port).to_string());
        }
    }
    Some(placement)
}

//! The pods of a cluster's nodes: their addresses, whether they are ready, and what was requested for them.

use std::collections::BTreeMap;

use api::{KafkaClusterStatus, Role};
use k8s_openapi::api::core::v1::{ContainerStatus, Pod, ResourceRequirements};
use render::Address;
use serde::{Deserialize, Serialize};

use super::fence::is_fenced;
use super::health;
use super::ownership::belongs_to_stateful_set;
use crate::cluster::Facts;
use crate::cluster::names::{BROKER, CONTROLLER_PORT, Names, REPLICATION_PORT, broker_pools, node_ids};
use crate::objects::object::{ObjectExt, PodExt, TypedObject};
use crate::rules::workload::lost_node;
use crate::{Kind, ObjectId};

/// A broker that the operator can connect to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Broker {
    /// Its id.
    pub node_id: i32,
    /// `host:port` of the inter-broker listener.
    pub address: String,
    /// Whether its pod is ready.
    pub is_ready: bool,
}

/// A pod of this cluster.
pub(in crate::cluster) fn find<'a>(facts: &'a Facts, name: &str) -> Option<&'a Pod> {
    facts
        .objects
        .get(&ObjectId::new(Kind::Pod, name))
        .and_then(Pod::from_object)
        .filter(|pod| belongs_to_stateful_set(facts, *pod))
}

/// All pods of this cluster.
pub(in crate::cluster) fn all(facts: &Facts) -> impl Iterator<Item = (&ObjectId, &Pod)> {
    facts.objects_of::<Pod>().filter(|(_, pod)| belongs_to_stateful_set(facts, *pod))
}

/// The brokers whose pods are ready.
pub fn ready_brokers(facts: &Facts) -> Vec<Broker> {
    brokers(facts).into_iter().filter(|broker| broker.is_ready).collect()
}

/// The brokers whose pods have an address.
pub fn brokers(facts: &Facts) -> Vec<Broker> {
    let cluster = &facts.cluster;
    let mut brokers = Vec::new();
    for pool in broker_pools(cluster) {
        for node_id in node_ids(pool) {
            let name = Names(cluster).pod(pool, node_id);
            let Some(pod) = find(facts, &name) else { continue };
            if let Some(address) = address(pod, REPLICATION_PORT) {
                brokers.push(Broker { node_id, address: address.to_string(), is_ready: is_ready(pod) });
            }
        }
    }
    brokers
}

/// Each node's address that requires a node certificate: the replication listener of a broker, or else the controller
/// listener. `None` for a scheduled pod that has no IP address yet.
pub fn internal_addresses(facts: &Facts) -> Vec<(i32, Option<Address>)> {
    let cluster = &facts.cluster;
    let nodes = cluster.spec.pools.iter().flat_map(|pool| node_ids(pool).map(move |id| (pool, id)));
    let found = nodes.filter_map(|(pool, id)| {
        let is_broker = pool.roles.contains(&Role::Broker);
        let port = if is_broker { REPLICATION_PORT } else { CONTROLLER_PORT };
        // A fenced broker never responds, and its replacement pod gets the newest files.
        let pod = find(facts, &Names(cluster).pod(pool, id))
            .filter(|pod| is_broker_running(pod) || !is_fenced(*pod, id))?;
        // An unscheduled pod has not mounted any files yet.
        pod.node_name().map(|_| (id, address(pod, port)))
    });
    found.collect()
}

/// A port of a pod, once it has an address.
fn address(pod: &Pod, port: u16) -> Option<Address> {
    pod.pod_ip().map(|ip| Address::new(ip, port))
}

/// The status message for a pod that is stuck terminating, if it is.
pub(in crate::cluster) fn stuck_terminating(facts: &Facts, name: &str) -> Option<String> {
    let message = lost_node::stuck_terminating(find(facts, name)?, facts.now.parse().ok()?)?;
    Some(format!("{message}; if its volume is lost too, see docs/operations/replace-a-volume.md"))
}

pub(in crate::cluster) fn is_ready(pod: &Pod) -> bool {
    pod.condition("Ready", "True").is_some() && !pod.is_terminating()
}

/// Whether the broker container is running.
pub(in crate::cluster) fn is_broker_running(pod: &Pod) -> bool {
    let is_running =
        |container: &ContainerStatus| container.state.as_ref().is_some_and(|state| state.running.is_some());
    is_ready(pod)
        || pod
            .container_statuses()
            .iter()
            .any(|container| container.name == "broker" && is_running(container))
}

/// Whether all nodes in the spec are ready.
pub fn are_all_ready(facts: &Facts) -> bool {
    desired_pods(facts).all(|pod| pod.is_some_and(is_ready))
}

/// Whether every node in the spec is ready, or responds and only has replicas outside the ISR.
pub fn are_all_serving(facts: &Facts) -> bool {
    let lags = |pod: &Pod| !pod.is_terminating() && health::lags(facts, pod.name());
    desired_pods(facts).all(|pod| pod.is_some_and(|pod| is_ready(pod) || lags(pod)))
}

/// The pod of each node in the spec, if it exists.
pub(super) fn desired_pods(facts: &Facts) -> impl Iterator<Item = Option<&Pod>> {
    facts.cluster.spec.pools.iter().flat_map(move |pool| {
        let ids = node_ids(pool).filter(|id| !facts.leaving.contains(id));
        ids.map(move |id| find(facts, &Names(&facts.cluster).pod(pool, id)))
    })
}

/// The value of the annotation [`BROKER`]: what the operator requested for a pod, before admission webhooks changed it.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(in crate::cluster) struct BrokerRequest {
    pub(in crate::cluster) image: Option<String>,
    pub(in crate::cluster) resources: Option<ResourceRequirements>,
    /// The value of the cluster's annotation [`RESTART`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(in crate::cluster) restart: Option<String>,
    /// A checksum of each part of the pool's `template`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(in crate::cluster) template: BTreeMap<String, String>,
}

impl BrokerRequest {
    /// Reads it from a pod or a pod template.
    pub(in crate::cluster) fn from_pod(pod: &impl ObjectExt) -> Option<Self> {
        serde_json::from_str(pod.annotation(BROKER)?).ok()
    }
}

/// Whether all nodes were ready when a status was written.
pub fn were_all_nodes_ready(status: &KafkaClusterStatus) -> bool {
    !status.pools.is_empty() && status.pools.iter().all(|pool| pool.ready == pool.replicas)
}

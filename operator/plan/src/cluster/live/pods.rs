//! The state of a pod, with the messages from the scheduler, the kubelet, the agent or the broker.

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
use crate::object::{ObjectExt, PodExt, TypedObject, termination_messages};
use crate::workload::lost_node;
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

/// The state of a pod.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PodState {
    /// It is ready.
    Ready,
    /// It is starting; with details.
    Starting(String),
    /// It is terminating.
    Stopping,
    /// It is not becoming ready.
    Failing {
        /// What keeps it from running.
        reason: PodFailure,
        /// The error message from the scheduler, the kubelet or the container.
        details: String,
    },
}

/// The reason that the scheduler or the kubelet reports for a pod that cannot run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PodFailure {
    /// No Kubernetes node fits the pod. The scheduler keeps retrying.
    Unschedulable,
    /// Any other reason. The set is open, because third-party schedulers have their own.
    Other(String),
}

impl PodFailure {
    /// The reason as Kubernetes spells it.
    pub(crate) fn as_str(&self) -> &str {
        match self {
            PodFailure::Unschedulable => "Unschedulable",
            PodFailure::Other(reason) => reason,
        }
    }
}

/// Container waiting reasons that indicate a permanent or repeated failure.
const FAILURES: [&str; 7] = [
    "ImagePullBackOff",
    "InvalidImageName",
    "ErrImageNeverPull",
    "CreateContainerConfigError",
    "CreateContainerError",
    "RunContainerError",
    "CrashLoopBackOff",
];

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

pub(crate) fn state(pod: &Pod) -> PodState {
    if pod.is_terminating() {
        return PodState::Stopping;
    }
    if pod.condition("Ready", "True").is_some() {
        return PodState::Ready;
    }
    if lost_node::has_unready_node(pod) {
        let node = pod.node_name().unwrap_or_default();
        return PodState::Starting(format!("its Kubernetes node {node} is not ready"));
    }

    if let Some(scheduled) = pod.condition("PodScheduled", "False") {
        let reason = match scheduled.reason.as_deref().unwrap_or_default() {
            "Unschedulable" => PodFailure::Unschedulable,
            other => PodFailure::Other(other.to_owned()),
        };
        return PodState::Failing { reason, details: scheduled.message.clone().unwrap_or_default() };
    }

    for container in pod.init_container_statuses().iter().chain(pod.container_statuses()) {
        let Some(state) = &container.state else { continue };
        let waiting = state.waiting.as_ref().and_then(|waiting| waiting.reason.as_deref());
        if let Some(reason) = waiting.filter(|reason| FAILURES.contains(reason)) {
            return PodState::Failing {
                reason: PodFailure::Other(reason.to_owned()),
                details: failure_message(container),
            };
        }
        if state.terminated.as_ref().is_some_and(|terminated| terminated.exit_code != 0) {
            return PodState::Starting(failure_message(container));
        }
    }

    PodState::Starting("waiting for its containers to become ready".to_owned())
}

/// Why a container is not running: its termination message, or else the kubelet's message.
fn failure_message(container: &ContainerStatus) -> String {
    let reported = termination_messages(container).map(str::trim).find(|details| !details.is_empty());
    let details = reported.or_else(|| container.state.as_ref()?.waiting.as_ref()?.message.as_deref());
    // The last line has the cause.
    let line = details.and_then(|details| details.lines().last());
    format!("{}: {}", container.name, line.unwrap_or("no error message was reported"))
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

//! How a pod is, in the words of whoever knows: the scheduler, the kubelet, the agent, the broker.

use api::Role;
use jiff::{SignedDuration, Timestamp};
use render::Address;
use serde_json::Value;

use super::Facts;
use super::fence::is_fenced;
use super::names::{CONTROLLER_PORT, Names, REPLICATION_PORT, broker_pools, node_ids};
use super::ownership::is_of_set;
use crate::object::{list, text};
use crate::{Kind, ObjectId};

/// A broker that can be asked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Broker {
    /// Its id.
    pub node_id: i32,
    /// `host:port` of the listener that brokers use among themselves.
    pub address: String,
    /// Whether its pod is ready.
    pub is_ready: bool,
}

/// A pod of this cluster.
pub(super) fn find<'a>(facts: &'a Facts, name: &str) -> Option<&'a Value> {
    facts.objects.get(&ObjectId::new(Kind::Pod, name)).filter(|pod| is_of_set(facts, pod))
}

/// All pods of this cluster.
pub(super) fn all(facts: &Facts) -> impl Iterator<Item = (&ObjectId, &Value)> {
    facts.objects.iter().filter(|(id, pod)| id.kind == Kind::Pod && is_of_set(facts, pod))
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

/// Where nodes ask who comes: brokers by their replication, the others by the quorum. `None` of those that have begun and
/// have no address yet.
pub fn guarded_addresses(facts: &Facts) -> Vec<(i32, Option<Address>)> {
    let cluster = &facts.cluster;
    let nodes = cluster.spec.pools.iter().flat_map(|pool| node_ids(pool).map(move |id| (pool, id)));
    let found = nodes.filter_map(|(pool, id)| {
        let is_broker = pool.roles.contains(&Role::Broker);
        let port = if is_broker { REPLICATION_PORT } else { CONTROLLER_PORT };
        // One that is fenced never answers; the pod that takes its place has the newest files.
        let pod =
            find(facts, &Names(cluster).pod(pool, id)).filter(|pod| runs(pod) || !is_fenced(pod, id))?;
        // One without a place has no files yet either.
        (!text(pod, "/spec/nodeName").is_empty()).then(|| (id, address(pod, port)))
    });
    found.collect()
}

/// A port of a pod, once it has an address.
fn address(pod: &Value, port: u16) -> Option<Address> {
    let ip = text(pod, "/status/podIP");
    (!ip.is_empty()).then(|| Address::new(ip, port))
}

/// How a pod is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PodState {
    /// It serves.
    Ready,
    /// It will serve soon.
    Starting(String),
    /// It was told to end.
    Stopping,
    /// It does not get on.
    Failing {
        /// What keeps it from running.
        reason: PodFailure,
        /// The words of whoever knows.
        words: String,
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

/// What a kubelet does not get over by itself, at once or again and again.
const FAILURES: [&str; 7] = [
    "ImagePullBackOff",
    "InvalidImageName",
    "ErrImageNeverPull",
    "CreateContainerConfigError",
    "CreateContainerError",
    "RunContainerError",
    "CrashLoopBackOff",
];

/// Why a pod that was to end long ago is still there, if one is, and what a person can do.
pub(super) fn overdue(facts: &Facts, name: &str) -> Option<String> {
    /// How long a node may take to tell.
    const PATIENCE: SignedDuration = SignedDuration::from_secs(60);
    let pod = find(facts, name)?;
    let due: Timestamp = text(pod, "/metadata/deletionTimestamp").parse().ok()?;
    let now: Timestamp = facts.now.parse().ok()?;
    (now.duration_since(due) > PATIENCE).then(|| {
        format!(
            "pod {name} was to end at {due}, and its node {} does not say that it has: if that never comes back, \
             kubectl delete pod {name} --force --grace-period=0, and the pod's claim if its volume is lost too",
            text(pod, "/spec/nodeName")
        )
    })
}

pub(super) fn is_ready(pod: &Value) -> bool {
    is_true(pod, "Ready") && text(pod, "/metadata/deletionTimestamp").is_empty()
}

/// Whether the broker's process is there.
pub(super) fn runs(pod: &Value) -> bool {
    let mut containers = list(pod, "/status/containerStatuses").iter();
    is_ready(pod)
        || containers
            .any(|container| container["name"] == "broker" && container.pointer("/state/running").is_some())
}

/// Whether all nodes that stay are ready.
pub fn are_all_ready(facts: &Facts) -> bool {
    staying(facts).all(|pod| pod.is_some_and(is_ready))
}

/// The pod of each node that stays, where it has one.
pub(super) fn staying(facts: &Facts) -> impl Iterator<Item = Option<&Value>> {
    facts.cluster.spec.pools.iter().flat_map(move |pool| {
        let ids = node_ids(pool).filter(|id| !facts.leaving.contains(id));
        ids.map(move |id| find(facts, &Names(&facts.cluster).pod(pool, id)))
    })
}

pub(crate) fn state(pod: &Value) -> PodState {
    if !text(pod, "/metadata/deletionTimestamp").is_empty() {
        return PodState::Stopping;
    }
    if is_true(pod, "Ready") {
        return PodState::Ready;
    }
    let conditions = list(pod, "/status/conditions");
    let scheduled = conditions.iter().find(|one| one["type"] == "PodScheduled" && one["status"] == "False");
    if let Some(scheduled) = scheduled {
        let reason = match text(scheduled, "/reason") {
            "Unschedulable" => PodFailure::Unschedulable,
            other => PodFailure::Other(other.to_owned()),
        };
        return PodState::Failing { reason, words: text(scheduled, "/message").to_owned() };
    }
    let containers = ["/status/initContainerStatuses", "/status/containerStatuses"]
        .into_iter()
        .flat_map(|at| list(pod, at));
    for container in containers {
        let waiting = text(container, "/state/waiting/reason");
        if FAILURES.contains(&waiting) {
            return PodState::Failing {
                reason: PodFailure::Other(waiting.to_owned()),
                words: last_words(container),
            };
        }
        let exit_code = container.pointer("/state/terminated/exitCode").and_then(Value::as_i64);
        if exit_code.is_some_and(|code| code != 0) {
            return PodState::Starting(last_words(container));
        }
    }
    PodState::Starting("its containers start".to_owned())
}

/// Why a container does not run, as it said itself, or else as the kubelet says.
fn last_words(container: &Value) -> String {
    let ended =
        ["/state/terminated/message", "/lastState/terminated/message"].map(|at| text(container, at).trim());
    let said = ended.into_iter().find(|words| !words.is_empty());
    let name = text(container, "/name");
    let words = said.unwrap_or_else(|| text(container, "/state/waiting/message"));
    // The last line is the one that says why.
    format!("{name}: {}", words.lines().last().unwrap_or("it ended without a word"))
}

fn is_true(pod: &Value, condition: &str) -> bool {
    list(pod, "/status/conditions").iter().any(|one| one["type"] == condition && one["status"] == "True")
}

//! Invariant checks on each write of the operator, and on the state that the cluster converges to. They use the nodes'
//! own state, not what was reported to the operator.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, ensure};
use client::Client;
use image::ConfigResource;
use model::NodeId;
use node::QuorumRole;
use serde_json::Value;
use sim::SimEnv;
use storage::{Format, InitialControllers};

use crate::call::{CLUSTER, Call, POD, PVC, SERVICE, STATEFUL_SET, TOPIC, Verb};
use crate::desired::{BOOTSTRAP, DYNAMIC_KEY, DesiredSpec, NOTES, ORDERS, STATIC_KEY};
use crate::harness::Harness;
use crate::object::{is_ready, is_terminating, name, ordinal, ordinals, readiness, text};
use crate::pod;

/// The history that the checks need.
#[derive(Default)]
pub struct InvariantChecker {
    cluster_id: Option<String>,
    initial_voters: Option<Vec<NodeId>>,
    /// The desired values of the fields whose change restarts pods.
    pod_inputs: Value,
    /// The desired value of [`DYNAMIC_KEY`].
    dynamic_value: u64,
    /// The operator's writes that changed an object.
    pub sent: Vec<Call>,
    pub round: Round,
}

/// What has happened since the cluster last converged.
#[derive(Default)]
pub struct Round {
    /// The number of changes that justify a pod restart.
    pub reason_count: usize,
    restarts: BTreeMap<NodeId, usize>,
    /// Whether the user has asked to stop the cluster.
    may_stop: bool,
    /// The operator's last write.
    pub written: Option<String>,
}

impl InvariantChecker {
    /// Invariant: all volumes are formatted with the same cluster ID and initial voters.
    pub fn check_format(&mut self, format: &Format) {
        let first = self.cluster_id.get_or_insert_with(|| format.cluster_id.clone());
        assert!(*first == format.cluster_id, "two clusters: {first} and {}", format.cluster_id);
        if let InitialControllers::Listed(voters) = &format.controllers {
            let voters: Vec<NodeId> = voters.iter().map(|voter| voter.node_id).collect();
            let first = self.initial_voters.get_or_insert_with(|| voters.clone());
            assert!(*first == voters, "two quorums: {first:?} and {voters:?}");
        }
    }

    pub fn set_desired(&mut self, pod_inputs: Value, dynamic_value: u64, is_stopped: bool) {
        self.round.reason_count += usize::from(self.pod_inputs != pod_inputs);
        self.round.may_stop |= is_stopped;
        self.pod_inputs = pod_inputs;
        self.dynamic_value = dynamic_value;
    }
}

/// Checks a write that the operator has just made.
pub fn check_write(harness: &Harness, call: &Call, before: Option<&Value>, after: &Value) {
    let InvariantChecker { round, sent, dynamic_value, .. } = &mut *harness.checker.lock();
    if before != Some(after) {
        sent.push(call.clone());
    }

    round.written = Some(call.to_string());
    let Some(before) = before.filter(|before| !is_terminating(before)) else { return };
    match (call.verb, call.kind) {
        (Verb::Evict | Verb::Delete, POD) => {
            harness.count("restarts");
            let id = NodeId(ordinal(&call.name));
            let count = round.restarts.entry(id).or_default();

            // Until a broker reports the key as dynamic, its new value may be what a failing pod needs.
            let may_fix =
                !is_ready(before) && pod::node_spec(before).config[DYNAMIC_KEY].parse() != Ok(*dynamic_value);
            *count += usize::from(!may_fix);
            assert!(
                *count <= round.reason_count,
                "repeated restart: restart {count} of node {id} has no reason"
            );

            if !round.may_stop {
                check_min_isr(harness, id);
            }
        }
        (Verb::Apply, STATEFUL_SET) if !(round.may_stop && ordinals(after).is_empty()) => {
            for id in ordinals(before).filter(|id| !ordinals(after).contains(id)) {
                harness.count("ended nodes");
                check_unused(harness, NodeId(id), call);
            }
        }
        (Verb::Delete, STATEFUL_SET) => assert!(ordinals(before).is_empty(), "in use: {call}"),
        (Verb::Delete, PVC) => {
            harness.count("deleted claims");
            check_unused(harness, NodeId(ordinal(&call.name)), call);
        }
        _ => {}
    }
}

/// Invariant: no restart takes a partition below `min.insync.replicas`.
fn check_min_isr(harness: &Harness, id: NodeId) {
    let metadata = harness.metadata();
    let remaining = harness.all(POD).into_iter().filter(|pod| !is_terminating(pod));
    let remaining: BTreeSet<NodeId> = remaining.map(|pod| NodeId(ordinal(name(&pod)))).collect();
    let nodes = harness.nodes.lock();
    for (topic, index, partition) in metadata.topics.partitions() {
        let needed = if *topic.name == *ORDERS { 2 } else { 1 };
        let left = partition.isr.iter().filter(|id| remaining.contains(id) && nodes.contains_key(id)).count();
        let is_needed = left < needed && partition.isr.contains(&id) && nodes.contains_key(&id);
        assert!(!is_needed, "too few replicas: node {id} restarts, {}-{index} is {partition:?}", topic.name);
    }
}

/// Invariant: a node or its volume is removed only if the node has no replicas and is not a voter.
fn check_unused(harness: &Harness, id: NodeId, call: &Call) {
    let role = harness.nodes.lock().get(&id).map(|node| node.view().quorum_state.role);
    assert!(
        !matches!(role, Some(QuorumRole::Leader | QuorumRole::Follower)),
        "in use: {call}, and node {id} is a voter"
    );
    for (topic, index, partition) in harness.metadata().topics.partitions() {
        assert!(
            !partition.replicas.contains(&id),
            "in use: {call}, and node {id} has {}-{index}",
            topic.name
        );
    }
}

/// Invariant: no work is skipped and nothing is left behind. The error names the first difference from the desired spec.
pub async fn check_converged(
    harness: &Harness,
    desired: &DesiredSpec,
    client: &Client<SimEnv>,
) -> Result<()> {
    check_objects(harness, desired)?;
    check_metadata(harness, desired)?;
    let voters: BTreeSet<NodeId> =
        client.describe_quorum().await?.voters.iter().map(|voter| voter.id).collect();
    ensure!(voters == desired.nodes(&["controller"]), "the voters are {voters:?}");
    Ok(())
}

fn check_objects(harness: &Harness, desired: &DesiredSpec) -> Result<()> {
    for resource in harness.all(CLUSTER).into_iter().chain(harness.all(TOPIC)) {
        let is_observed = resource["status"]["observedGeneration"] == resource["metadata"]["generation"];
        ensure!(
            is_observed && is_ready(&resource),
            "{} reports {}",
            name(&resource),
            readiness(&resource)["message"]
        );
    }

    let balanced = &harness.all(CLUSTER)[0]["status"]["balancedBrokers"];
    ensure!(
        *balanced == desired.nodes(&["broker"]).iter().map(|id| id.0).collect::<Value>(),
        "the balanced brokers are {balanced}"
    );

    for (kind, count_each) in [(POD, 1), (PVC, desired.volume_count.into())] {
        let mut ids: Vec<NodeId> =
            harness.all(kind).iter().map(|object| NodeId(ordinal(name(object)))).collect();
        ids.sort();
        let target = desired.nodes(&["broker", "controller"]).into_iter().flat_map(|id| vec![id; count_each]);
        ensure!(target.eq(ids.iter().copied()), "{} exist for nodes {ids:?}", kind.plural);
    }

    ensure!(
        harness.all(STATEFUL_SET).iter().all(|set| !ordinals(set).is_empty()),
        "an empty StatefulSet was not deleted"
    );
    ensure!(harness.get(SERVICE, BOOTSTRAP).is_some(), "a Service is missing");

    for pod in harness.all(POD) {
        let broker: Value = serde_json::from_str(text(&pod["metadata"]["annotations"]["ottla.dev/broker"]))?;
        let is_new = pod::image(&pod) == desired.image
            && pod::node_spec(&pod).config[STATIC_KEY].parse() == Ok(desired.static_value)
            && text(&broker["restart"]).parse() == Ok(desired.restart);
        ensure!(is_new && is_ready(&pod), "pod {} is outdated or not ready", name(&pod));
    }
    Ok(())
}

fn check_metadata(harness: &Harness, desired: &DesiredSpec) -> Result<()> {
    let metadata = harness.metadata();
    let brokers: BTreeSet<NodeId> = metadata.cluster.brokers.keys().copied().collect();
    ensure!(brokers == desired.nodes(&["broker"]), "{brokers:?} are registered");

    for (id, broker) in &metadata.cluster.brokers {
        ensure!(broker.is_active() && !broker.is_cordoned(), "broker {id} is fenced or cordoned");
        let has_share = metadata.topics.partitions().any(|(.., partition)| partition.replicas.contains(id));
        ensure!(has_share, "broker {id} has no replica");
    }

    for (topic, index, partition) in metadata.topics.partitions() {
        let target =
            if *topic.name == *ORDERS { Some(3) } else { desired.notes.map(|(_, replicas)| replicas) };
        let is_fully_replicated =
            [&partition.replicas, &partition.isr].iter().all(|ids| Some(ids.len()) == target);
        ensure!(is_fully_replicated, "{}-{index} is {partition:?}", topic.name);
    }

    let count = metadata.topic(NOTES).map(|topic| topic.partitions.len());
    ensure!(count == desired.notes.map(|(partitions, _)| partitions), "{NOTES} has {count:?} partitions");
    let mut keys = metadata.configs.values().flat_map(|config| config.keys());
    let is_throttle = |key: &str| key.contains("throttled") || key == gate::RELOCATION_RATE;
    ensure!(!keys.any(|key| is_throttle(key)), "a throttle was not removed: {:?}", metadata.configs);

    let live = metadata.config(&ConfigResource::cluster_default()).get(DYNAMIC_KEY).cloned();
    for pod in harness.all(POD) {
        let value = live.clone().unwrap_or_else(|| pod::node_spec(&pod).config[DYNAMIC_KEY].clone());
        ensure!(value.parse() == Ok(desired.dynamic_value), "{DYNAMIC_KEY} of {} is {value}", name(&pod));
    }
    Ok(())
}

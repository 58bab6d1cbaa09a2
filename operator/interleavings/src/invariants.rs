//! The verdicts: on each write of the operator as it happens, and on what a cluster has become. They rest on what the nodes
//! themselves take for true, not on what the operator was told.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, ensure};
use client::Client;
use image::ConfigResource;
use model::NodeId;
use node::QuorumRole;
use serde_json::Value;
use sim::SimEnv;
use storage::{Format, InitialControllers};

use crate::call::{CLAIM, CLUSTER, Call, POD, SERVICE, SET, TOPIC, Verb};
use crate::harness::Lab;
use crate::object::{is_going, is_ready, name, ordinal, ordinals, readiness, text};
use crate::pod;
use crate::desired::{BOOTSTRAP, LIVE_KEY, NOTES, ORDERS, STATIC_KEY, Wish};

/// What verdicts have to remember.
#[derive(Default)]
pub struct Judge {
    volumes: BTreeSet<String>,
    cluster_id: Option<String>,
    first_voters: Option<Vec<NodeId>>,
    /// What pods shall run with.
    of_pods: Value,
    /// What [`LIVE_KEY`] shall be.
    live_value: u64,
    /// The writes of operators that have changed something.
    pub sent: Vec<Call>,
    pub round: Round,
}

/// What has happened since the cluster last was as wanted.
#[derive(Default)]
pub struct Round {
    /// How often something has changed for which pods restart.
    pub reason_count: usize,
    restarts: BTreeMap<NodeId, usize>,
    /// Whether somebody has asked for all nodes to end.
    may_rest: bool,
    /// The operator's last write.
    pub written: Option<String>,
}

impl Judge {
    pub fn is_formatted(&self, volume: &str) -> bool {
        self.volumes.contains(volume)
    }

    /// Goal: all volumes are of one cluster, which began with one quorum.
    pub fn formats(&mut self, volume: &str, format: &Format) {
        self.volumes.insert(volume.to_owned());
        let first = self.cluster_id.get_or_insert_with(|| format.cluster_id.clone());
        assert!(*first == format.cluster_id, "two clusters: {first} and {}", format.cluster_id);
        if let InitialControllers::Listed(voters) = &format.controllers {
            let voters: Vec<NodeId> = voters.iter().map(|voter| voter.node_id).collect();
            let first = self.first_voters.get_or_insert_with(|| voters.clone());
            assert!(*first == voters, "two quorums: {first:?} and {voters:?}");
        }
    }

    pub fn wishes(&mut self, of_pods: Value, live_value: u64, rests: bool) {
        self.round.reason_count += usize::from(self.of_pods != of_pods);
        self.round.may_rest |= rests;
        (self.of_pods, self.live_value) = (of_pods, live_value);
    }
}

/// Judges a write of the operator that has just been made.
pub fn write(lab: &Lab, call: &Call, before: Option<&Value>, after: &Value) {
    let Judge { round, sent, live_value, .. } = &mut *lab.judge.lock();
    if before != Some(after) {
        sent.push(call.clone());
    }
    round.written = Some(call.to_string());
    let Some(before) = before.filter(|before| !is_going(before)) else { return };
    match (call.verb, call.kind) {
        (Verb::Evict | Verb::Delete, POD) => {
            lab.count("restarts");
            let id = NodeId(ordinal(&call.name));
            let count = round.restarts.entry(id).or_default();
            // While no broker says that a key is taken live, its new value may be what a failing pod needs.
            let may_mend =
                !is_ready(before) && pod::node_spec(before).config[LIVE_KEY].parse() != Ok(*live_value);
            *count += usize::from(!may_mend);
            assert!(*count <= round.reason_count, "repeated: restart {count} of node {id}");
            if !round.may_rest {
                is_spared(lab, id);
            }
        }
        (Verb::Apply, SET) if !(round.may_rest && ordinals(after).is_empty()) => {
            for id in ordinals(before).filter(|id| !ordinals(after).contains(id)) {
                lab.count("ended nodes");
                has_nothing(lab, NodeId(id), call);
            }
        }
        (Verb::Delete, SET) => assert!(ordinals(before).is_empty(), "in use: {call}"),
        (Verb::Delete, CLAIM) => {
            lab.count("deleted claims");
            has_nothing(lab, NodeId(ordinal(&call.name)), call);
        }
        _ => {}
    }
}

/// Goal: no restart leaves a partition fewer replicas in sync than a write needs.
fn is_spared(lab: &Lab, id: NodeId) {
    let metadata = lab.metadata();
    let staying = lab.all(POD).into_iter().filter(|pod| !is_going(pod));
    let staying: BTreeSet<NodeId> = staying.map(|pod| NodeId(ordinal(name(&pod)))).collect();
    let nodes = lab.nodes.lock();
    for (topic, index, partition) in metadata.topics.partitions() {
        let needed = if *topic.name == *ORDERS { 2 } else { 1 };
        let left = partition.isr.iter().filter(|id| staying.contains(id) && nodes.contains_key(id)).count();
        let is_missed = left < needed && partition.isr.contains(&id) && nodes.contains_key(&id);
        assert!(!is_missed, "too few replicas: node {id} restarts, {}-{index} is {partition:?}", topic.name);
    }
}

/// Goal: nodes and volumes go only when they have no replica and no vote.
fn has_nothing(lab: &Lab, id: NodeId, call: &Call) {
    let role = lab.nodes.lock().get(&id).map(|node| node.view().place.role);
    assert!(
        !matches!(role, Some(QuorumRole::Leader | QuorumRole::Follower)),
        "in use: {call}, and node {id} votes"
    );
    for (topic, index, partition) in lab.metadata().topics.partitions() {
        assert!(
            !partition.replicas.contains(&id),
            "in use: {call}, and node {id} has {}-{index}",
            topic.name
        );
    }
}

/// Goal: nothing is skipped, and nothing is left behind. The error is the first thing that is not as wanted.
pub async fn is_as_wanted(lab: &Lab, wish: &Wish, client: &Client<SimEnv>) -> Result<()> {
    objects_are(lab, wish)?;
    metadata_is(lab, wish)?;
    let voters: BTreeSet<NodeId> =
        client.describe_quorum().await?.voters.iter().map(|voter| voter.id).collect();
    ensure!(voters == wish.nodes(&["controller"]), "{voters:?} vote");
    Ok(())
}

fn objects_are(lab: &Lab, wish: &Wish) -> Result<()> {
    for resource in lab.all(CLUSTER).into_iter().chain(lab.all(TOPIC)) {
        let is_seen = resource["status"]["observedGeneration"] == resource["metadata"]["generation"];
        ensure!(
            is_seen && is_ready(&resource),
            "{} says {}",
            name(&resource),
            readiness(&resource)["message"]
        );
    }
    let balanced = &lab.all(CLUSTER)[0]["status"]["balancedBrokers"];
    ensure!(
        *balanced == wish.nodes(&["broker"]).iter().map(|id| id.0).collect::<Value>(),
        "{balanced} have their share"
    );
    for (kind, count_each) in [(POD, 1), (CLAIM, wish.volume_count.into())] {
        let mut ids: Vec<NodeId> = lab.all(kind).iter().map(|object| NodeId(ordinal(name(object)))).collect();
        ids.sort();
        let wanted = wish.nodes(&["broker", "controller"]).into_iter().flat_map(|id| vec![id; count_each]);
        ensure!(wanted.eq(ids.iter().copied()), "there are {} of {ids:?}", kind.plural);
    }
    ensure!(lab.all(SET).iter().all(|set| !ordinals(set).is_empty()), "a StatefulSet is left");
    ensure!(lab.get(SERVICE, BOOTSTRAP).is_some(), "a Service is missing");
    for pod in lab.all(POD) {
        let broker: Value = serde_json::from_str(text(&pod["metadata"]["annotations"]["ottla.dev/broker"]))?;
        let is_new = pod::image(&pod) == wish.image
            && pod::node_spec(&pod).config[STATIC_KEY].parse() == Ok(wish.static_value)
            && text(&broker["restart"]).parse() == Ok(wish.restart);
        ensure!(is_new && is_ready(&pod), "pod {} is old or not ready", name(&pod));
    }
    Ok(())
}

fn metadata_is(lab: &Lab, wish: &Wish) -> Result<()> {
    let metadata = lab.metadata();
    let brokers: BTreeSet<NodeId> = metadata.cluster.brokers.keys().copied().collect();
    ensure!(brokers == wish.nodes(&["broker"]), "{brokers:?} are registered");
    for (id, broker) in &metadata.cluster.brokers {
        ensure!(broker.is_active() && !broker.is_cordoned(), "broker {id} is fenced or cordoned");
        let has_share = metadata.topics.partitions().any(|(.., partition)| partition.replicas.contains(id));
        ensure!(has_share, "broker {id} has no replica");
    }
    for (topic, index, partition) in metadata.topics.partitions() {
        let wanted = if *topic.name == *ORDERS { Some(3) } else { wish.notes.map(|(_, replicas)| replicas) };
        let is_whole = [&partition.replicas, &partition.isr].iter().all(|ids| Some(ids.len()) == wanted);
        ensure!(is_whole, "{}-{index} is {partition:?}", topic.name);
    }
    let count = metadata.topic(NOTES).map(|topic| topic.partitions.len());
    ensure!(count == wish.notes.map(|(partitions, _)| partitions), "{NOTES} has {count:?} partitions");
    let mut keys = metadata.configs.values().flat_map(|config| config.keys());
    let is_throttle = |key: &str| key.contains("throttled") || key == gate::RELOCATION_RATE;
    ensure!(!keys.any(|key| is_throttle(key)), "a throttle is left: {:?}", metadata.configs);
    let live = metadata.config(&ConfigResource::cluster_default()).get(LIVE_KEY).cloned();
    for pod in lab.all(POD) {
        let value = live.clone().unwrap_or_else(|| pod::node_spec(&pod).config[LIVE_KEY].clone());
        ensure!(value.parse() == Ok(wish.live_value), "{LIVE_KEY} of {} is {value}", name(&pod));
    }
    Ok(())
}

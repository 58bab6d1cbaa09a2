//! The progress of reassignments.

use std::collections::{BTreeMap, BTreeSet};

use client::{Client, Reassignment};
use env::machine::Machine;
use model::{NodeId, TopicPartition};
use serde_json::json;

use super::format::Target;
use super::log_dirs::{Placement, State};
use crate::terminal::failure::{CommandError, note};
use crate::terminal::output::{Row, View, counted, join};
use crate::terminal::size::format_bytes;

/// The progress of one partition.
#[derive(Clone, Debug)]
pub struct Progress {
    pub tp: TopicPartition,
    /// The target replicas.
    pub target: Vec<NodeId>,
    /// The current replicas; empty if the partition does not exist.
    pub replicas: Vec<NodeId>,
    /// The replicas being added that are not in sync yet.
    pub missing: Vec<NodeId>,
    pub state: State,
    /// The bytes of the leader's log that those replicas still have to copy; `None` if a broker did not report its size.
    pub bytes_left: Option<i64>,
}

/// The log sizes that the brokers reported.
#[derive(Default)]
struct Sizes {
    known: BTreeMap<TopicPartition, BTreeMap<NodeId, i64>>,
    /// The brokers that did not respond.
    unresponsive: BTreeSet<NodeId>,
}

/// The progress of each partition in `plan`.
pub async fn measure(client: &Client<Machine>, plan: &Target) -> Result<Vec<Progress>, CommandError> {
    let desired = &plan.replicas;
    let moving = client.list_partition_reassignments().await?;
    let metadata = client.all_topics().await?;
    let partition = |tp: &TopicPartition| metadata.topics.get(&tp.topic)?.partition(tp.partition);
    let missing = |tp: &TopicPartition, moving: &Reassignment| -> Vec<NodeId> {
        let isr = partition(tp).map(|partition| partition.isr.as_slice()).unwrap_or_default();
        moving.adding.iter().copied().filter(|id| !isr.contains(id)).collect()
    };

    let mut nodes = BTreeSet::new();
    for (tp, moving) in moving.iter().filter(|(tp, _)| desired.contains_key(tp)) {
        nodes.extend(missing(tp, moving));
        nodes.extend(partition(tp).map(|partition| partition.leader));
    }

    let sizes = sizes(client, nodes).await?;
    let placement = Placement::describe(client, &plan.log_dirs).await?;
    if let Some(error) = placement.dirs.values().find_map(|dirs| dirs.as_ref().err()) {
        return Err(error.clone().into());
    }

    let log_dirs_state = |tp: &TopicPartition| {
        let states =
            plan.log_dirs.iter().filter_map(|(id, paths)| Some(placement.state(*id, tp, paths.get(tp)?)));
        let states: Vec<State> = states.collect();
        [State::Moving, State::Different]
            .into_iter()
            .find(|state| states.contains(state))
            .unwrap_or(State::Done)
    };

    let one = |(tp, target): (&TopicPartition, &Vec<NodeId>)| {
        let replicas = partition(tp).map(|partition| partition.replicas.clone()).unwrap_or_default();
        let (state, missing) = match moving.get(tp) {
            Some(moving) => (State::Moving, missing(tp, moving)),
            None if replicas == *target => (log_dirs_state(tp), Vec::new()),
            None => (State::Different, Vec::new()),
        };

        let bytes_left = || {
            let known = sizes.known.get(tp)?;
            let leader_bytes = known.get(&partition(tp)?.leader)?;
            if missing.iter().any(|id| sizes.unresponsive.contains(id)) {
                return None;
            }
            // A broker that has not created the log yet has size 0.
            let left = missing.iter().map(|id| (leader_bytes - known.get(id).unwrap_or(&0)).max(0));
            Some(left.sum())
        };
        let bytes_left = if state == State::Moving { bytes_left() } else { Some(0) };
        Progress { tp: tp.clone(), target: target.clone(), replicas, missing, state, bytes_left }
    };
    Ok(desired.iter().map(one).collect())
}

/// The size of each partition's log at its leader, where that is known.
pub async fn leader_sizes(
    client: &Client<Machine>,
    partitions: impl Iterator<Item = &TopicPartition>,
) -> Result<BTreeMap<TopicPartition, i64>, CommandError> {
    let metadata = client.all_topics().await?;
    let leaders: BTreeMap<&TopicPartition, NodeId> =
        partitions.filter_map(|tp| Some((tp, metadata.leader(&tp.topic, tp.partition)?.0))).collect();
    let sizes = sizes(client, leaders.values().copied().collect()).await?;
    let for_leader =
        |(tp, leader): (&TopicPartition, NodeId)| Some((tp.clone(), *sizes.known.get(tp)?.get(&leader)?));
    Ok(leaders.into_iter().filter_map(for_leader).collect())
}

/// The sizes of all logs on the live brokers among `nodes`.
async fn sizes(client: &Client<Machine>, nodes: BTreeSet<NodeId>) -> Result<Sizes, CommandError> {
    let alive = client.refresh().await?;
    let nodes: Vec<NodeId> = nodes.into_iter().filter(|id| alive.brokers.contains_key(id)).collect();
    let mut sizes = Sizes::default();
    for (id, outcome) in client.describe_log_dirs(&nodes).await {
        let dirs = match outcome {
            Ok(dirs) => dirs,
            // Missing sizes must not abort the wait for a reassignment.
            Err(error) => {
                note(&format!("the sizes of the replicas on broker {id} are unknown: {error}"));
                sizes.unresponsive.insert(id);
                continue;
            }
        };
        for replica in dirs.into_iter().flat_map(|dir| dir.replicas).filter(|replica| !replica.is_future) {
            sizes.known.entry(replica.partition).or_default().insert(id, replica.size_bytes);
        }
    }
    Ok(sizes)
}

/// One line about the partitions that are moving.
pub fn summary(progress: &[Progress]) -> String {
    let moving = progress.iter().filter(|progress| progress.state == State::Moving);
    let bytes = moving.clone().filter_map(|progress| progress.bytes_left).sum();
    let count = counted(moving.count(), "partition");
    format!("moving {count}, {} left to copy", format_bytes(Some(bytes)))
}

pub fn view(progress: &[Progress]) -> View {
    let ids = |nodes: &[NodeId]| nodes.iter().map(|id| id.0).collect::<Vec<_>>();
    let row = |progress: &Progress| {
        let state = match progress.state {
            State::Done => "done",
            State::Moving => "moving",
            State::Different => "different",
        };
        Row {
            name: progress.tp.to_string(),
            cells: vec![
                progress.tp.topic.clone(),
                progress.tp.partition.to_string(),
                join(&progress.replicas),
                join(&progress.target),
                state.to_owned(),
                join(&progress.missing),
                format_bytes(progress.bytes_left),
            ],
            json: json!({
                "topic": progress.tp.topic,
                "partition": progress.tp.partition.0,
                "currentReplicas": ids(&progress.replicas),
                "replicas": ids(&progress.target),
                "state": state,
                "missing": ids(&progress.missing),
                "bytesLeft": progress.bytes_left,
            }),
        }
    };
    View {
        kind: "Reassignment",
        columns: &["TOPIC", "PARTITION", "REPLICAS", "TARGET", "STATE", "MISSING", "LEFT"],
        wide_columns: &[],
        rows: progress.iter().map(row).collect(),
    }
}

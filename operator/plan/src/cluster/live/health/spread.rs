//! The condition `ReplicasSpread`: whether the loss of one Kubernetes node would take several replicas of a partition, or
//! the majority of the metadata quorum.

use std::collections::{BTreeMap, BTreeSet};

use model::TopicPartition;

use super::{Finding, Probe, Topology, listed};
use crate::Reason;
use crate::objects::partitions::summarize_partitions;

/// The condition; `None` if the probe does not tell.
pub(super) fn assess(topology: &Topology, probe: &Probe) -> Option<Finding> {
    let (voters, partitions) = probe.voters.as_ref().zip(probe.partitions.as_ref())?;
    let pods = |ids: &BTreeSet<i32>| {
        let pods = ids.iter().filter_map(|id| Some(topology.nodes.get(id)?.pod.clone()));
        listed(&pods.collect::<Vec<_>>(), ", ")
    };

    let mut findings = Vec::new();
    for (machine, ids) in shared(topology, voters).filter(|(_, ids)| ids.len() > voters.len() / 2) {
        findings
            .push(format!("Kubernetes node {machine} runs a majority of the voters (pods {})", pods(&ids)));
    }

    let reason = if findings.is_empty() { Reason::ReplicasShareNode } else { Reason::VotersShareNode };
    let mut machines: BTreeMap<&str, (BTreeSet<i32>, Vec<&TopicPartition>)> = BTreeMap::new();
    for partition in partitions {
        for (machine, ids) in shared(topology, &partition.replicas) {
            let (brokers, affected) = machines.entry(machine).or_default();
            brokers.extend(ids);
            affected.push(&partition.topic_partition);
        }
    }

    findings.extend(machines.into_iter().map(|(machine, (brokers, affected))| {
        let names = summarize_partitions(affected).join(", ");
        format!("Kubernetes node {machine} runs several replicas of {names} (pods {})", pods(&brokers))
    }));
    if !findings.is_empty() {
        let advice = "add Kubernetes nodes, or keep the pods apart with the pool's template.spec.affinity";
        return Some(Finding::new(false, reason, format!("{}: {advice}", listed(&findings, "; "))));
    }

    // A pod that is being recreated may return to the Kubernetes node that it shared.
    let are_scheduled = topology.nodes.values().all(|node| node.kubernetes_node.is_some());
    let message = "no Kubernetes node runs several replicas of a partition, or a majority of several voters";
    are_scheduled.then(|| Finding::new(true, Reason::Spread, message))
}

/// The Kubernetes nodes that run more than one of these Kafka nodes, with those that they run.
fn shared<'a, 'b>(
    topology: &'a Topology,
    ids: impl IntoIterator<Item = &'b i32>,
) -> std::vec::IntoIter<(&'a str, BTreeSet<i32>)> {
    let mut machines: BTreeMap<&str, BTreeSet<i32>> = BTreeMap::new();
    for id in ids {
        if let Some(machine) = topology.nodes.get(id).and_then(|node| node.kubernetes_node.as_deref()) {
            machines.entry(machine).or_default().insert(*id);
        }
    }
    machines.into_iter().filter(|(_, ids)| ids.len() > 1).collect::<Vec<_>>().into_iter()
}

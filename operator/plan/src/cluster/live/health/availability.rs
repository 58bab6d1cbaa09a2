//! Whether clients can read and write: the metadata quorum responds, and every partition has a leader that responds,
//! enough in-sync replicas and disk space.

use std::collections::BTreeSet;
use std::time::Duration;

use super::{Finding, Node, Probe, ProbedPartition, Topology, listed};
use crate::Reason;
use crate::objects::outage::Outage;
use crate::objects::partitions::summarize_partitions;

/// How long an outage must last to be reported. Controller elections and leader changes, as in a rolling restart, are
/// shorter.
pub(super) const FAILOVER_MAX: Duration = Duration::from_secs(10);

/// The condition `Available`, and the outage if it is not true.
pub(super) fn assess(topology: &Topology, probe: &Probe) -> (Finding, Option<Outage>) {
    let down: Vec<String> = topology.nodes.iter().filter_map(|(id, node)| down(probe, *id, node)).collect();
    let with_down = |what: &str| {
        if down.is_empty() { what.to_owned() } else { format!("{what}; {}", listed(&down, ", ")) }
    };
    let failure = |holds: Option<bool>, reason, what: &str| {
        Finding::new(holds, reason, format!("{}; see docs/runbooks/unavailable-cluster.md", with_down(what)))
    };
    let total = |finding| (finding, Some(Outage::Cluster));
    let brokers = || topology.nodes.iter().filter(|(_, node)| node.is_broker);
    if !topology.has_running_broker() {
        return total(if topology.is_stopped {
            Finding::new(false, Reason::Stopped, "spec.state is Stopped")
        } else {
            Finding::new(false, Reason::NodesNotReady, with_down("no broker is running"))
        });
    }
    if !brokers().any(|(id, _)| probe.responding.contains(id)) {
        return total(if brokers().any(|(_, node)| node.is_ready) {
            // The fault may be in the operator's own network.
            let cause = probe.broker_error.as_ref().map(|error| format!(" ({error})")).unwrap_or_default();
            failure(None, Reason::BrokerUnreachable, &format!("no broker responds to the operator{cause}"))
        } else {
            Finding::new(false, Reason::NodesNotReady, with_down("no broker is ready"))
        });
    }
    if probe.voters.is_none() {
        let what = "the metadata quorum has no leader, so no partition can change its leader or its ISR";
        return total(failure(Some(false), Reason::QuorumLost, what));
    }
    let Some(partitions) = &probe.partitions else {
        return total(failure(None, Reason::BrokerUnreachable, "no broker reports the partitions' leaders"));
    };

    let writable = probe.writable();
    let cause = |partition: &ProbedPartition| {
        let Some(leader) = partition.leader.filter(|leader| probe.responding.contains(leader)) else {
            return Some(Reason::PartitionsWithoutLeader);
        };
        let are_too_few = |brokers: &BTreeSet<i32>| {
            let in_sync = partition.isr.iter().filter(|id| brokers.contains(id)).count();
            in_sync < partition.min_isr.min(partition.replicas.len())
        };
        if are_too_few(&probe.responding) {
            return Some(Reason::PartitionsUnderMinIsr);
        }
        (!writable.contains(&leader) || are_too_few(&writable)).then_some(Reason::VolumeFull)
    };
    let failing: Vec<(&ProbedPartition, Reason)> =
        partitions.iter().filter_map(|partition| Some((partition, cause(partition)?))).collect();
    let causes = [
        (Reason::PartitionsWithoutLeader, "partitions without a leader that responds"),
        (Reason::PartitionsUnderMinIsr, "partitions with fewer in-sync replicas than min.insync.replicas"),
        (Reason::VolumeFull, "partitions that reject writes because volumes are full"),
    ];
    let described = causes.into_iter().filter_map(|(reason, what)| {
        let of_reason = failing.iter().filter(|(_, cause)| *cause == reason);
        let names = summarize_partitions(of_reason.map(|(partition, _)| &partition.topic_partition));
        (!names.is_empty()).then(|| (reason, format!("{what}: {}", names.join(", "))))
    });
    let (reasons, texts): (Vec<Reason>, Vec<String>) = described.unzip();
    if let Some(reason) = reasons.first() {
        let topics = failing.iter().map(|(partition, _)| partition.topic_partition.topic.clone()).collect();
        return (failure(Some(false), *reason, &texts.join("; ")), Some(Outage::Topics(topics)));
    }
    let reason = if down.is_empty() { Reason::AllNodesReady } else { Reason::AllPartitionsLed };
    (Finding::new(true, reason, with_down("clients can read and write")), None)
}

/// What is wrong with a node, if anything.
fn down(probe: &Probe, id: i32, node: &Node) -> Option<String> {
    let state = match node {
        Node { has_pod: false, .. } => "does not exist",
        Node { address: None, .. } => "is not running",
        _ if probe.unresponsive.contains(&id) => "does not respond",
        Node { is_ready: false, .. } => "is not ready",
        _ => return None,
    };
    Some(match &node.kubernetes_node {
        Some(machine) => format!("pod {} on Kubernetes node {machine} {state}", node.pod),
        None => format!("pod {} {state}", node.pod),
    })
}

//! The condition `ReplicasInSync`: which brokers are behind, and why.

use std::collections::BTreeSet;

use super::{Finding, Probe, Topology, listed};
use crate::Reason;

/// A broker's own explanation of why it is behind one leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProbedLag {
    /// The leader.
    pub leader: i32,
    /// Whether it stays behind until something is repaired.
    pub is_failing: bool,
    /// The explanation.
    pub cause: String,
}

/// The brokers that have a replica outside its ISR.
pub(super) fn brokers_behind(probe: &Probe) -> BTreeSet<i32> {
    let partitions = probe.partitions.iter().flatten();
    partitions.flat_map(|it| it.replicas.iter().filter(|id| !it.isr.contains(id))).copied().collect()
}

pub(super) fn assess(topology: &Topology, probe: &Probe) -> Finding {
    if probe.partitions.is_none() {
        return Finding::new(None, Reason::NotProbed, "no broker reports the in-sync replicas");
    }
    let behind = brokers_behind(probe);
    if behind.is_empty() {
        return Finding::new(true, Reason::AllReplicasInSync, "all replicas are in sync");
    }

    let name = |id: i32| match topology.nodes.get(&id) {
        Some(node) => format!("pod {}", node.pod),
        None => format!("broker {id}"),
    };
    let mut failures = Vec::new();
    let mut others = Vec::new();
    for id in behind {
        let lags = probe.lags.get(&id).map(Vec::as_slice).unwrap_or_default();
        let follower = name(id);
        if let Some(lag) = lags.iter().find(|lag| lag.is_failing) {
            failures.push(format!("{follower} is behind {}: {}", name(lag.leader), lag.cause));
        } else if let Some(lag) = lags.first() {
            others.push(format!("{follower} is behind: {}", lag.cause));
        } else if probe.responding.contains(&id) {
            others.push(format!("{follower} is behind, and reports no cause"));
        } else {
            others.push(format!("{follower} is behind, and does not respond"));
        }
    }

    let reason = if failures.is_empty() { Reason::ReplicasBehind } else { Reason::ReplicationFailing };
    Finding::new(false, reason, listed(&[failures, others].concat(), "; "))
}

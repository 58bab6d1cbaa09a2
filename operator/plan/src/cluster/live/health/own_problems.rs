//! The condition `BrokersHealthy`: what brokers report about themselves.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::{Finding, Probe, Topology, listed};
use crate::Reason;

/// A problem that a broker reports about itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProbedProblem {
    /// The cause in CamelCase.
    pub reason: String,
    /// Whether clients fail because of it.
    pub is_error: bool,
    /// What is wrong and what to do.
    pub message: String,
}

/// What a probe says about the brokers' own problems.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Report {
    Found(Finding),
    /// Every broker has reported that it has none.
    NoProblems,
    /// A broker has not reported, and a problem does not end because its broker is down.
    Unknown,
}

pub(super) fn assess(topology: &Topology, probe: &Probe) -> Report {
    // Errors come first, so that one of them gives the reason.
    let mut pods: BTreeMap<(Reverse<bool>, &str, &str), Vec<String>> = BTreeMap::new();
    let mut is_complete = true;
    for (id, node) in topology.nodes.iter().filter(|(_, node)| node.is_broker) {
        is_complete &= probe.problems.contains_key(id);
        for ProbedProblem { reason, is_error, message } in probe.problems.get(id).into_iter().flatten() {
            pods.entry((Reverse(*is_error), reason, message)).or_default().push(node.pod.clone());
        }
    }

    let Some((_, reason, _)) = pods.keys().next() else {
        return if is_complete { Report::NoProblems } else { Report::Unknown };
    };
    let reason = Reason::parse(reason).unwrap_or(Reason::BrokerProblem);
    let entries = Vec::from_iter(
        pods.iter().map(|((_, _, message), pods)| format!("{}: {message}", listed(pods, ", "))),
    );
    Report::Found(Finding::new(false, reason, listed(&entries, ". ")))
}

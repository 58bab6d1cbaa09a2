//! The effects of a change on a running cluster, and whether the change is allowed now.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use api::{ChangesMode, PlanStatus, RestartStatus};
use model::TopicPartition;
use serde_json::json;

use super::{features, windows};
use crate::Reason;
use crate::cluster::compare::rollout;
use crate::cluster::names::{APPROVED, RESTART};
use crate::cluster::{ConfigChange, Facts, Held, ObjectChange, Plan, Problem, Progress, RestartReason};
use crate::object::Patch;

/// The plan for `status.plan`; `None` if there is nothing to do.
pub(in crate::cluster) fn plan_status(facts: &Facts, plan: &Plan, progress: &Progress) -> Option<PlanStatus> {
    let restarts = plan.restarts.iter().map(|restart| RestartStatus {
        pod: restart.pod.clone(),
        reasons: restart.reasons.iter().map(ToString::to_string).collect(),
    });
    let restarts: Vec<RestartStatus> = restarts.collect();
    let features = features::changes(facts).into_iter().map(|change| change.to_string());
    let without_restart: Vec<String> = plan.held.iter().flat_map(without_restart).chain(features).collect();
    let moves = progress.moves.clone();
    if restarts.is_empty() && without_restart.is_empty() && moves.is_none() {
        return None;
    }
    let unavailable = if restarts.is_empty() { Vec::new() } else { progress.unavailable.clone() };
    Some(PlanStatus {
        hash: hash(facts),
        restarts,
        without_restart,
        moves,
        unavailable,
        clients: client_impact(facts, plan, progress),
    })
}

/// Formats partitions with one entry per topic, such as `orders-0,3,4`. Long lists are truncated.
pub fn summarize_partitions<'a>(partitions: impl IntoIterator<Item = &'a TopicPartition>) -> Vec<String> {
    const COUNT_MAX: usize = 10;
    let mut topics: BTreeMap<&str, BTreeSet<i32>> = BTreeMap::new();
    for at in partitions {
        topics.entry(&at.topic).or_default().insert(at.partition.0);
    }
    let beyond = |count: usize| count.checked_sub(COUNT_MAX).filter(|more| *more > 0);
    let names = topics.iter().take(COUNT_MAX).map(|(topic, indexes)| {
        let first: Vec<String> = indexes.iter().take(COUNT_MAX).map(ToString::to_string).collect();
        let more = beyond(indexes.len()).map(|more| format!(" and {more} more"));
        format!("{topic}-{}{}", first.join(","), more.unwrap_or_default())
    });
    names.chain(beyond(topics.len()).map(|more| format!("partitions of {more} more topic(s)"))).collect()
}

/// The effects on clients, apart from unavailable partitions.
fn client_impact(facts: &Facts, plan: &Plan, progress: &Progress) -> Vec<String> {
    let brokers = || plan.restarts.iter().filter(|restart| restart.is_broker);
    let all = [
        (brokers().next().is_some(), "see leaders move before each restart, and resume after a brief pause"),
        (
            brokers().any(|restart| restart.reasons.contains(&RestartReason::Listeners)),
            "need another address if their listener is changed or removed: see status.listeners",
        ),
        (
            brokers().any(|restart| restart.reasons.contains(&RestartReason::ListenerSecurity)),
            "need new security settings if those of their listener change: see status.listeners",
        ),
        (
            facts.cluster.spec.authorization.as_ref().is_some_and(|authorization| authorization.enforce)
                && brokers().any(|restart| restart.reasons.contains(&RestartReason::Authorization)),
            "are denied every request that no ACL allows, unless they are super users",
        ),
        (
            progress.moves.as_ref().is_some_and(|moves| moves.partitions > 0),
            "share disk and network bandwidth with the reassignment, and follow partitions to other brokers",
        ),
        (
            plan.held.as_ref().is_some_and(|held| !held.addresses.is_empty()),
            "reconnect to the new addresses, and may need another bootstrap address: see status.listeners",
        ),
        (plan.held.as_ref().is_some_and(|held| held.stops), "can neither read nor write"),
    ];
    all.into_iter().filter(|(applies, _)| *applies).map(|(_, effect)| effect.to_owned()).collect()
}

fn without_restart(held: &Held) -> impl Iterator<Item = String> {
    let leaving = held
        .leaving
        .iter()
        .map(|id| format!("node {id} is removed once it has no replicas and is not a voter"));
    let stops = held.stops.then(|| "all pods are deleted; the PVCs are kept".to_owned());
    held.configs
        .iter()
        .map(ToString::to_string)
        .chain(held.volumes.iter().filter_map(volume))
        .chain(held.certificates.iter().chain(&held.addresses).cloned())
        .chain(leaving)
        .chain(stops)
}

impl fmt::Display for ConfigChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let value = self.value.as_deref().unwrap_or("the value that the brokers started with");
        write!(f, "config {} becomes {value}", self.key)
    }
}

fn volume(change: &ObjectChange) -> Option<String> {
    let Patch::Storage(size) = &change.patch else { return None };
    Some(format!("{} grows to {size}", change.id))
}

/// Why the running cluster must not be changed now, if it must not.
pub(in crate::cluster) fn hold(facts: &Facts) -> Option<Problem> {
    let (spec, metadata) = (&facts.cluster.spec, &facts.cluster.metadata);
    if spec.paused {
        let message = "spec.paused is true; status.plan lists the pending changes";
        return Some(Problem::transient(Reason::Paused, message));
    }
    let hash = hash(facts);
    if spec.changes.mode == ChangesMode::Automatic || metadata.annotations.get(APPROVED) == Some(&hash) {
        let opening = windows::next_opening(&spec.changes.windows, &facts.now).ok()??;
        let message = format!("status.plan waits for the maintenance window that opens at {opening}");
        return Some(Problem::transient(Reason::WaitingForWindow, message));
    }
    let namespace = metadata.namespace.as_deref().unwrap_or("default");
    let message = format!(
        "status.plan waits for approval: kubectl annotate --overwrite -n {namespace} kafkacluster {} {APPROVED}={hash}",
        metadata.name
    );
    Some(Problem::transient(Reason::WaitingForApproval, message))
}

/// The approval token: a hash of the spec (without the fields that need no approval), the image and the restart
/// annotations. It does not change while a plan is applied.
fn hash(facts: &Facts) -> String {
    let mut spec = json!(facts.desired_cluster().spec);
    if let Some(fields) = spec.as_object_mut() {
        fields.remove("changes");
        fields.remove("paused");
        fields.remove("topicNamespaces");
        fields.remove("userNamespaces");
        fields.remove("mirrorNamespaces");
        fields.remove("certificateAuthorities");
    }
    let restart = facts.cluster.metadata.annotations.get(RESTART).map_or("", String::as_str);
    let rollouts: String =
        facts.cluster.spec.pools.iter().filter_map(|pool| rollout::requested(facts, pool)).collect();
    let wanted = json!({"spec": spec, "image": facts.image()}).to_string() + restart + &rollouts;
    format!("{:08x}", crc32c::crc32c(wanted.as_bytes()))
}

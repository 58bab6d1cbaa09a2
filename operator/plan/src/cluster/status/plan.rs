//! `status.plan`: the effects of a change on a running cluster.

use api::{PlanStatus, RestartStatus};

use super::{Progress, network};
use crate::cluster::build::Held;
use crate::cluster::change::ObjectChange;
use crate::cluster::compare::Plan;
use crate::cluster::decide::features;
use crate::cluster::live::approval::{hash, is_under_way, narrowing_hash};
use crate::cluster::live::point_requests::{WAIT_MAX, needs_last_point};
use crate::cluster::{Facts, RestartReason};
use crate::objects::object::Patch;

/// The plan for `status.plan`; `None` if there is nothing to do.
pub(in crate::cluster) fn plan_status(facts: &Facts, plan: &Plan, progress: &Progress) -> Option<PlanStatus> {
    let restarts = plan.restarts.iter().map(|restart| RestartStatus {
        pod: restart.pod.clone(),
        reasons: restart.reasons.iter().map(ToString::to_string).collect(),
    });
    let restarts: Vec<RestartStatus> = restarts.collect();
    let features = features::changes(facts).into_iter().map(|change| change.to_string());
    let expansions =
        progress.expansions.iter().filter_map(volume).map(|text| text + " before replicas are copied to it");
    let mut without_restart: Vec<String> = plan
        .held
        .iter()
        .flat_map(|held| without_restart(facts, held))
        .chain(features)
        .chain(expansions)
        .collect();

    let moves = progress.moves.clone();
    let has_other_changes = !restarts.is_empty() || !without_restart.is_empty() || moves.is_some();
    if !has_other_changes && plan.narrowings.is_empty() {
        return None;
    }

    let mut clients = client_impact(facts, plan, progress);
    for narrowing in &plan.narrowings {
        without_restart.push(narrowing.describe(facts));
        clients.extend(network::client_impact(facts, narrowing));
    }

    let unavailable = if restarts.is_empty() { Vec::new() } else { progress.unavailable.clone() };
    Some(PlanStatus {
        hash: if plan.narrowings.is_empty() { hash(facts) } else { narrowing_hash(facts) },
        approved: (has_other_changes && is_under_way(facts)).then_some(true),
        restarts,
        without_restart,
        moves,
        unavailable,
        clients,
    })
}

/// The effects on clients, apart from unavailable partitions.
fn client_impact(facts: &Facts, plan: &Plan, progress: &Progress) -> Vec<String> {
    let brokers = || plan.restarts.iter().filter(|restart| restart.is_broker);
    let changes_durability = brokers().any(|restart| restart.reasons.contains(&RestartReason::Durability));
    let is_fsync = facts.cluster.spec.durability == Some(api::Durability::Fsync);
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
            !facts.cluster.spec.has_delegation_tokens()
                && brokers().any(|restart| restart.reasons.contains(&RestartReason::DelegationTokens)),
            "can no longer log in with delegation tokens",
        ),
        (changes_durability && is_fsync, "wait for the disks of all in-sync replicas, also with acks=1"),
        (changes_durability && !is_fsync, "can lose acknowledged writes if all replicas lose power"),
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

fn without_restart(facts: &Facts, held: &Held) -> impl Iterator<Item = String> {
    let leaving = held
        .leaving
        .iter()
        .map(|id| format!("node {id} is removed once it has no replicas and is not a voter"));
    let last_point = (held.stops && needs_last_point(facts)).then(|| {
        format!(
            "a last recovery point is written; the stop waits at most {} minutes for it",
            WAIT_MAX.as_mins()
        )
    });

    let stops = held.stops.then(|| "all pods are deleted; the PVCs are kept".to_owned());
    held.configs
        .iter()
        .map(ToString::to_string)
        .chain(held.volumes.iter().filter_map(volume))
        .chain(held.certificates.iter().chain(&held.addresses).cloned())
        .chain(held.services.iter().map(|switch| format!("{} is switched to this cluster", switch.id)))
        .chain(leaving)
        .chain(last_point)
        .chain(stops)
}

fn volume(change: &ObjectChange) -> Option<String> {
    match &change.patch {
        Patch::Storage(size) => Some(format!("{} grows to {size}", change.id)),
        Patch::AttributesClass(name) => Some(format!("{} gets VolumeAttributesClass {name}", change.id)),
        _ => None,
    }
}

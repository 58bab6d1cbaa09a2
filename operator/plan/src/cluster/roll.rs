//! The order of a rolling restart.
//!
//! A pod whose broker is not running restarts immediately. The others restart one at a time, unready pods first. A ready
//! pod restarts only while all others are ready, so a pod that does not become ready stops the roll. Controllers restart
//! before brokers, and the active controller after the other controllers, so that there is only one election. Brokers in
//! one rack may restart together, because partitions have replicas in other racks, but only after one updated broker has
//! become ready. The reconciler still checks with the brokers that each restart is safe.

use api::Role;

use super::live::pods::{PodFailure, PodState, find, is_ready, state};
use super::names::{Names, RACK, node_ids};
use super::{Facts, Problem, Restart, RestartReason};
use crate::Reason;
use crate::object::ObjectExt;

/// The candidates for the next restart, best first, or the problem that blocks them. `active_controller` is the leader of
/// the metadata quorum, if known.
pub fn restart_candidates<'a>(
    facts: &Facts,
    restarts: &'a [Restart],
    active_controller: Option<i32>,
) -> Result<Vec<&'a Restart>, Problem> {
    let of = |may: fn(&&Restart) -> bool| restarts.iter().filter(may).collect::<Vec<_>>();
    let down = of(|restart| !restart.is_running);
    if !down.is_empty() {
        return Ok(down);
    }

    let unready = of(|restart| !restart.is_ready);
    match blocking_pod(facts, restarts.len(), !unready.is_empty()) {
        Some(problem) => return Err(problem),
        None if !unready.is_empty() => return Ok(unready),
        None => {}
    }

    let rank = |restart: &Restart| {
        if restart.reasons.contains(&RestartReason::Fence) {
            0
        } else if restart.is_controller {
            1 + u8::from(Some(restart.node_id) == active_controller)
        } else {
            3
        }
    };
    let first = restarts.iter().map(rank).min();
    Ok(restarts.iter().filter(|restart| Some(rank(restart)) == first).collect())
}

/// The pods that may restart together with `first`, which is the first of them: up to half of its pool's brokers in its rack.
pub fn restart_group<'a>(
    facts: &Facts,
    restarts: &[Restart],
    first: &'a Restart,
    others: &[&'a Restart],
) -> Vec<&'a Restart> {
    let mut group = vec![first];
    // The others would be deleted, which bypasses the user's own PDB.
    if !facts.cluster.spec.has_budgets() {
        return group;
    }

    let mut pools = facts.cluster.spec.pools.iter().filter(|pool| !pool.roles.contains(&Role::Controller));
    let pool = pools.find(|pool| node_ids(pool).any(|id| id == first.node_id));
    let names = Names(&facts.cluster);
    let staying = |id: &i32| !facts.leaving.contains(id);
    let pods = pool.into_iter().flat_map(|pool| node_ids(pool).filter(staying).map(|id| names.pod(pool, id)));
    let pods: Vec<String> = pods.collect();
    let has_updated_pod = pods.iter().any(|pod| {
        find(facts, pod).is_some_and(is_ready) && restarts.iter().all(|restart| restart.pod != *pod)
    });
    let rack_of = |pod: &str| find(facts, pod).and_then(|pod| pod.annotation(RACK));
    let Some(rack) = rack_of(&first.pod).filter(|_| has_updated_pod && pods.contains(&first.pod)) else {
        return group;
    };

    let size = pods.iter().filter(|pod| rack_of(pod) == Some(rack)).count();
    let companions = others.iter().filter(|other| {
        other.pod != first.pod
            && other.is_ready
            && pods.contains(&other.pod)
            && rack_of(&other.pod) == Some(rack)
    });
    group.extend(companions.take((size / 2).saturating_sub(1)));
    group
}

/// The problem of the first unready pod. If `others_may_fail`, only a missing or terminating pod counts.
fn blocking_pod(facts: &Facts, waiting: usize, others_may_fail: bool) -> Option<Problem> {
    let names = Names(&facts.cluster);
    let pools = facts.cluster.spec.pools.iter();
    let staying = |id: &i32| !facts.leaving.contains(id);
    let mut pods = pools.flat_map(|pool| node_ids(pool).filter(staying).map(move |id| names.pod(pool, id)));
    pods.find_map(|pod| match find(facts, &pod).map(state) {
        Some(PodState::Ready) => None,
        Some(PodState::Starting(_) | PodState::Failing { .. }) if others_may_fail => None,
        Some(PodState::Failing { reason, details }) if reason != PodFailure::Unschedulable => {
            let message = format!(
                "rolling restart stopped with {waiting} pod(s) left, because pod {pod} is not \
                 becoming ready: {details}"
            );
            Some(Problem::stalled(Reason::RollStopped, message))
        }
        _ => {
            let message =
                format!("rolling restart is waiting for pod {pod} to become ready; {waiting} pod(s) left");
            Some(Problem::transient(Reason::Restarting, message))
        }
    })
}

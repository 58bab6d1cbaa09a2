//! The order of a rolling restart.
//!
//! A pod whose broker is not running restarts immediately. The others restart one at a time, unready pods first. A ready
//! pod restarts only while all others are ready, so a pod that does not become ready stops the roll. Controllers restart
//! before brokers, and the active controller after the other controllers, so that there is only one election. Brokers in
//! one rack may restart together, because partitions have replicas in other racks, but only after one updated broker has
//! become ready. The reconciler still checks with the brokers that each restart is safe.

use api::{Pool, Role};

use super::live::pods::{find, is_ready};
use super::names::{Names, RACK, node_ids};
use super::{Facts, Problem, Restart, RestartReason};
use crate::Reason;
use crate::objects::object::ObjectExt;
use crate::rules::workload::pod_state::{PodFailure, PodState, pod_state};

/// The turns of the ready pods, in order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Turn {
    /// A user has asked to take this broker out of service.
    FencedBroker,
    StandbyControllers,
    ActiveController,
    Brokers,
}

/// What a restart requires of every pod that is not being removed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Requirement {
    /// The pod exists and is not terminating, so the previous restart is over.
    Present,
    Ready,
}

/// The candidates for the next restart, best first, or the problem that blocks them. `active_controller` is the leader of
/// the metadata quorum, if known.
pub fn restart_candidates<'a>(
    facts: &Facts,
    restarts: &'a [Restart],
    active_controller: Option<i32>,
) -> Result<Vec<&'a Restart>, Problem> {
    let down: Vec<&Restart> = restarts.iter().filter(|restart| !restart.is_running).collect();
    if !down.is_empty() {
        return Ok(down);
    }

    let unready: Vec<&Restart> = restarts.iter().filter(|restart| !restart.is_ready).collect();
    if !unready.is_empty() {
        check_pods(facts, Requirement::Present, restarts.len())?;
        return Ok(unready);
    }

    check_pods(facts, Requirement::Ready, restarts.len())?;
    let first_turn = restarts.iter().map(|restart| turn(restart, active_controller)).min();
    Ok(restarts.iter().filter(|restart| Some(turn(restart, active_controller)) == first_turn).collect())
}

fn turn(restart: &Restart, active_controller: Option<i32>) -> Turn {
    if restart.reasons.contains(&RestartReason::Fence) {
        Turn::FencedBroker
    } else if !restart.is_controller {
        Turn::Brokers
    } else if Some(restart.node_id) == active_controller {
        Turn::ActiveController
    } else {
        Turn::StandbyControllers
    }
}

/// The pods that may restart together with `first`, which is the first of them: up to half of its pool's brokers in its rack.
pub fn restart_group<'a>(
    facts: &Facts,
    restarts: &[Restart],
    first: &'a Restart,
    others: &[&'a Restart],
) -> Vec<&'a Restart> {
    let rack_pods = pods_that_may_join(facts, restarts, first);
    let companions = others
        .iter()
        .filter(|other| other.pod != first.pod && other.is_ready && rack_pods.contains(&other.pod));
    let companion_count_max = (rack_pods.len() / 2).saturating_sub(1);

    let mut group = vec![first];
    group.extend(companions.take(companion_count_max));
    group
}

/// The pods of the pool and rack of `first`, including its own; none if it has to restart alone.
fn pods_that_may_join(facts: &Facts, restarts: &[Restart], first: &Restart) -> Vec<String> {
    // Only the first pod of a group is evicted. The others are deleted, which would bypass the user's own PDB.
    if !facts.cluster.spec.has_budgets() {
        return Vec::new();
    }

    let mut broker_pools =
        facts.cluster.spec.pools.iter().filter(|pool| !pool.roles.contains(&Role::Controller));
    let Some(pool) = broker_pools.find(|pool| node_ids(pool).any(|id| id == first.node_id)) else {
        return Vec::new();
    };
    let mut pods = staying_pods(facts, pool);

    // One pod must have shown that the new settings work.
    let is_updated = |pod: &String| restarts.iter().all(|restart| restart.pod != *pod);
    let has_updated_pod = pods.iter().any(|pod| is_updated(pod) && find(facts, pod).is_some_and(is_ready));
    if !has_updated_pod || !pods.contains(&first.pod) {
        return Vec::new();
    }

    let rack_of = |pod: &str| find(facts, pod)?.annotation(RACK);
    let Some(rack) = rack_of(&first.pod) else { return Vec::new() };
    pods.retain(|pod| rack_of(pod) == Some(rack));
    pods
}

/// Fails with the problem of the first pod that does not meet the requirement.
fn check_pods(facts: &Facts, requirement: Requirement, waiting_count: usize) -> Result<(), Problem> {
    for pod in facts.cluster.spec.pools.iter().flat_map(|pool| staying_pods(facts, pool)) {
        match find(facts, &pod).map(pod_state) {
            Some(PodState::Ready) => {}
            Some(PodState::Starting(_) | PodState::Failing { .. }) if requirement == Requirement::Present => {
            }
            Some(PodState::Failing { reason, details }) if reason != PodFailure::Unschedulable => {
                let message = format!(
                    "rolling restart stopped with {waiting_count} pod(s) left, because pod {pod} is not \
                     becoming ready: {details}"
                );
                return Err(Problem::stalled(Reason::RollStopped, message));
            }
            _ => {
                let message = format!(
                    "rolling restart is waiting for pod {pod} to become ready; {waiting_count} pod(s) left"
                );
                return Err(Problem::transient(Reason::Restarting, message));
            }
        }
    }
    Ok(())
}

/// The names of a pool's pods, without those of the nodes that are being removed.
fn staying_pods(facts: &Facts, pool: &Pool) -> Vec<String> {
    let staying = node_ids(pool).filter(|id| !facts.leaving.contains(id));
    staying.map(|id| Names(&facts.cluster).pod(pool, id)).collect()
}

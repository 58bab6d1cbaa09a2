//! Whether a restore created the cluster, and how far it is. The brokers know; the status remembers.

use api::RestoreStatus;
use render::{NodeRole, NodeSpec};

use super::health::{ProbedRecovery, RESTORED};
use super::pods;
use crate::Reason;
use crate::cluster::Facts;
use crate::cluster::names::NODE_SPEC;
use crate::object::{ObjectExt, StatefulSetExt};

/// The phase until a broker reports one.
pub(in crate::cluster) const PENDING: &str = "Pending";

pub(in crate::cluster) fn probed(facts: &Facts) -> Option<&ProbedRecovery> {
    facts.health.as_ref()?.recovery.as_ref()
}

/// The restore; `None` if no restore created the cluster.
pub(in crate::cluster) fn status(facts: &Facts) -> Option<RestoreStatus> {
    let spec = &facts.cluster.spec;
    let stored = facts.status.restore.clone().filter(|stored| stored.phase != PENDING);
    match (stored, probed(facts).and_then(|it| it.restore.clone())) {
        // A broker that starts may report an earlier phase.
        (Some(stored), probed) if stored.is_complete() => {
            let newest = probed.filter(RestoreStatus::is_complete).unwrap_or_else(|| stored.clone());
            Some(RestoreStatus {
                drill: newest.drill && spec.remote_storage.is_some(),
                warning: newest.warning,
                held_topics: newest.held_topics,
                ..stored
            })
        }
        (None, None) => is_pending(facts).then(|| RestoreStatus {
            phase: PENDING.to_owned(),
            drill: spec.restore.as_ref().is_none_or(|restore| !restore.take_over),
            ..RestoreStatus::default()
        }),
        (stored, probed) => probed.or(stored),
    }
}

/// Whether the nodes have or will get the keys of a restore, and no broker has said that it ignores them.
fn is_pending(facts: &Facts) -> bool {
    let is_ignored =
        |it: &api::Condition| it.kind == RESTORED && it.reason == Reason::RestoreIgnored.as_str();
    let spec = &facts.cluster.spec;
    if spec.remote_storage.is_none()
        || probed(facts).is_some()
        || facts.status.conditions.iter().any(is_ignored)
    {
        return false;
    }
    let of_sets = facts.own_stateful_sets().filter_map(|set| set.template()?.annotation(NODE_SPEC));
    let mut all = of_sets.chain(pods::all(facts).filter_map(|(_, pod)| pod.annotation(NODE_SPEC))).peekable();
    match all.peek() {
        None => spec.restore.is_some(),
        Some(_) => all.any(|text| NodeSpec::from_json(text).is_ok_and(|it| it.restore.is_some())),
    }
}

/// The restore, unless it is known to be complete.
pub(in crate::cluster) fn unfinished(facts: &Facts) -> Option<RestoreStatus> {
    status(facts).filter(|restore| !restore.is_complete())
}

/// Whether the brokers report an unfinished restore. They then have no record that the bucket lacks, and no clients.
pub fn is_restoring(facts: &Facts) -> bool {
    probed(facts).is_some_and(|it| it.restore.is_some()) && unfinished(facts).is_some()
}

/// Whether reassignments and feature updates wait. Brokers for which the restore itself waits can still be scaled away.
pub(in crate::cluster) fn holds_scaling(facts: &Facts) -> bool {
    facts.cluster.spec.state == api::ClusterState::Running
        && unfinished(facts).is_some_and(|it| facts.leaving.is_empty() || it.phase == "Records")
}

/// Whether a node must restart for `spec.restore`. Once the restore is complete, only a takeover matters.
pub(in crate::cluster) fn needs_restart(facts: &Facts, running: &NodeSpec, wanted: &NodeSpec) -> bool {
    let takes_over = |spec: &NodeSpec| spec.restore.as_ref().is_some_and(|it| it.take_over);
    wanted.restore.is_some()
        && wanted.roles.contains(&NodeRole::Broker)
        && status(facts).is_some_and(|restore| match restore.is_complete() {
            true => takes_over(wanted) && !takes_over(running),
            false => running.restore != wanted.restore || running.broker_count > wanted.broker_count,
        })
}

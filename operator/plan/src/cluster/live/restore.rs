//! Whether a restore created the cluster, and how far it is. The brokers know; the status remembers.

use api::{Restore, RestoreStatus};
use render::{NodeRole, NodeSpec};

use super::health::{ProbedRecovery, RESTORED};
use super::pods;
use crate::Reason;
use crate::cluster::Facts;
use crate::cluster::names::NODE_SPEC;
use crate::objects::object::{ObjectExt, StatefulSetExt};

/// The phase until a broker reports one.
pub(in crate::cluster) const PENDING: &str = "Pending";

pub(in crate::cluster) fn backup_and_restore_report(facts: &Facts) -> Option<&ProbedRecovery> {
    facts.health.as_ref()?.recovery.as_ref()
}

/// The restore; `None` if no restore created the cluster.
pub(in crate::cluster) fn status(facts: &Facts) -> Option<RestoreStatus> {
    if has_started_empty(facts) {
        return None;
    }

    let spec = &facts.cluster.spec;
    let stored = facts.status.restore.clone().filter(|stored| stored.phase != PENDING);
    match (stored, backup_and_restore_report(facts).and_then(|it| it.restore.clone())) {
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
            drill: spec.restore.as_ref().is_none_or(|restore| !restore.takes_over()),
            ..RestoreStatus::default()
        }),
        (stored, probed) => probed.or(stored),
    }
}

/// Whether `ifBackupExists` has found no backup.
fn has_started_empty(facts: &Facts) -> bool {
    let Some(probed) = backup_and_restore_report(facts) else { return false };

    // A broker that restarts with the keys may report the first phase until it has read the metadata.
    let is_verifying = probed.restore.as_ref().is_some_and(|restore| restore.phase == "Verifying");
    let has_owned_bucket = facts.status.remote_location.is_some();
    probed.has_started_empty || (is_verifying && has_owned_bucket && has_run_without_restore(facts))
}

/// Whether the stored status is that of a cluster which has had a ready pod, and no restore.
fn has_run_without_restore(facts: &Facts) -> bool {
    facts.status.image.is_some() && facts.status.restore.is_none()
}

/// Whether the nodes have or will get the keys of a restore, and no broker has said that it ignores them.
fn is_pending(facts: &Facts) -> bool {
    let is_ignored =
        |it: &api::Condition| it.kind == RESTORED && it.reason == Reason::RestoreIgnored.as_str();
    let spec = &facts.cluster.spec;
    if spec.remote_storage.is_none()
        || backup_and_restore_report(facts).is_some()
        || facts.status.conditions.iter().any(is_ignored)
    {
        return false;
    }

    let of_sets = facts.own_stateful_sets().filter_map(|set| set.template()?.annotation(NODE_SPEC));
    let mut all = of_sets.chain(pods::all(facts).filter_map(|(_, pod)| pod.annotation(NODE_SPEC))).peekable();
    match all.peek() {
        None => spec.restore.is_some(),
        Some(_) => {
            // The pods of a cluster that has started empty keep the keys until their next restart.
            let mut restores = all.filter_map(|text| NodeSpec::from_json(text).ok()?.restore);
            restores.any(|restore| !restore.if_backup_exists || !has_run_without_restore(facts))
        }
    }
}

/// The part of `spec.restore` that new pods get.
pub(in crate::cluster) fn for_pods(facts: &Facts) -> Option<Box<Restore>> {
    let status = status(facts)?;
    let mut restore = facts.cluster.spec.restore.clone()?;

    // Only `takeOver` ends a drill.
    if status.is_complete() && status.drill {
        restore.if_backup_exists = false;
    }
    Some(restore)
}

/// The restore, unless it is known to be complete.
pub(in crate::cluster) fn unfinished(facts: &Facts) -> Option<RestoreStatus> {
    status(facts).filter(|restore| !restore.is_complete())
}

/// Whether the brokers report an unfinished restore. They then have no record that the bucket lacks, and no clients.
pub fn is_restoring(facts: &Facts) -> bool {
    backup_and_restore_report(facts).is_some_and(|it| it.restore.is_some()) && unfinished(facts).is_some()
}

/// Whether reassignments and feature updates wait. Brokers for which the restore itself waits can still be scaled away.
pub(in crate::cluster) fn holds_scaling(facts: &Facts) -> bool {
    facts.cluster.spec.state == api::ClusterState::Running
        && unfinished(facts).is_some_and(|it| facts.leaving.is_empty() || it.phase == "Records")
}

/// Whether a node must restart for `spec.restore`. Once the restore is complete, only a takeover matters.
pub(in crate::cluster) fn needs_restart(facts: &Facts, running: &NodeSpec, target: &NodeSpec) -> bool {
    let Some(desired) = &target.restore else { return false };
    let Some(status) = status(facts) else { return false };
    if !target.roles.contains(&NodeRole::Broker) {
        return false;
    }

    if !status.is_complete() {
        return running.restore != target.restore || running.broker_count > target.broker_count;
    }
    let requests_takeover = desired.take_over && !desired.if_backup_exists;
    let has_request = |restore: &Restore| if status.drill { restore.take_over } else { restore.takes_over() };
    requests_takeover && !running.restore.as_ref().is_some_and(has_request)
}

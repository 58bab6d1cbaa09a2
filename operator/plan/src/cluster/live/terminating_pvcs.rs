//! PVCs that were deleted while their pods run.
//!
//! Kubernetes keeps such a PVC `Terminating` until its pod is gone, and then deletes the volume. Until then every record is
//! there and the volume can be saved, so nothing that the operator does may end that pod unless other nodes have its data.

use std::collections::BTreeSet;

use super::lost_volumes::{Symptom, stuck_nodes};
use super::pvcs::is_unused;
use super::{identity, pods};
use crate::cluster::names::Names;
use crate::cluster::problem::listed_pvcs;
use crate::cluster::{Concern, Facts, Problem};
use crate::objects::object::{ObjectExt, PodExt};
use crate::{ObjectId, Reason};

const RUNBOOK: &str = "docs/runbooks/volume-problems.md#a-pvc-is-terminating";

/// A deleted PVC that only its pod keeps.
struct TerminatingPvc {
    id: ObjectId,
    node_id: i32,
}

/// The nodes that lose a volume when their pods terminate.
pub fn nodes_with_terminating_pvcs(facts: &Facts) -> BTreeSet<i32> {
    all(facts).iter().map(|pvc| pvc.node_id).collect()
}

/// Whether the cluster's PDBs allow no eviction, because a drain would delete a volume.
pub fn blocks_evictions(facts: &Facts) -> bool {
    facts.cluster.spec.has_budgets() && !all(facts).is_empty()
}

/// Why the cluster must not be stopped. The brokers could prove nothing once the first pool is down.
pub fn stop_problem(facts: &Facts) -> Option<Problem> {
    let message =
        format!("the cluster is not stopped, because that would delete the volumes of {}", listed(facts)?);
    Some(Problem::stalled(Reason::VolumeTerminating, message))
}

/// The problem that reports them, with the cure.
pub(in crate::cluster) fn problem(facts: &Facts) -> Option<Problem> {
    let message = format!(
        "{} is Terminating, and Kubernetes deletes the volume as soon as its pod terminates: to keep the records, set \
         persistentVolumeReclaimPolicy of the PersistentVolume to Retain now, and bind a new PVC to it; see {RUNBOOK}",
        listed(facts)?
    );
    let message = if all(facts).len() > 1 { format!("each of the {message}") } else { message };
    Some(Problem::stalled(Reason::VolumeTerminating, message).concerning(Concern::Storage))
}

/// Whether a node that stays has one. No replica and no vote may move to it from a node whose volume is safe.
pub(in crate::cluster) fn affects_staying_node(facts: &Facts) -> bool {
    all(facts).iter().any(|pvc| !facts.leaving.contains(&pvc.node_id))
}

fn listed(facts: &Facts) -> Option<String> {
    let pvcs = all(facts);
    (!pvcs.is_empty()).then(|| listed_pvcs(&Vec::from_iter(pvcs.iter().map(|pvc| &pvc.id))))
}

fn all(facts: &Facts) -> Vec<TerminatingPvc> {
    let names = Names(&facts.cluster);
    let mut found = Vec::new();
    for (pool, node_id) in identity::nodes(facts) {
        // Only a scheduled pod keeps a PVC, and one that is terminating cannot be held.
        let pod = pods::find(facts, &names.pod(pool, node_id));
        if !pod.is_some_and(|pod| pod.node_name().is_some() && !pod.is_terminating()) {
            continue;
        }

        let has_data = |id: &ObjectId| {
            facts.own_as(id).is_some_and(|pvc| !is_unused(pvc) && pvc.is_terminating())
                && !is_replaced(facts, id)
        };
        found.extend(names.pvcs(pool, node_id).filter(has_data).map(|id| TerminatingPvc { id, node_id }));
    }
    found
}

/// Whether `storage.autoReplace` replaces the PVC, because its volume is empty.
fn is_replaced(facts: &Facts, id: &ObjectId) -> bool {
    stuck_nodes(facts).any(|node| matches!(&node.symptom, Symptom::EmptyVolume(empty) if empty == id))
}

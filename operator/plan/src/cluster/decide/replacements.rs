//! The steps of `storage.autoReplace`.
//!
//! 1. The status lists a lost volume for the pool's delay.
//! 2. Its PVC is deleted, if the brokers prove that other nodes have all of the node's data, and a
//!    [machine is free](super::free_machines) for the new volume.
//! 3. The pod is deleted, so that the StatefulSet creates it again with a new PVC.
//! 4. The node starts empty after a second proof, as when a user has deleted the PVC.
//!
//! Each step follows from what is observed, so the operator may stop between any two. The node is down already, so the
//! first three wait for neither an approval nor a maintenance window.

use api::{ClusterState, LostVolume};
use jiff::{SignedDuration, Timestamp};

use crate::cluster::live::lost_volumes::{StuckNode, Symptom, stuck_nodes};
use crate::cluster::live::terminating_pvcs::nodes_with_terminating_pvcs;
use crate::cluster::validate::validate;
use crate::cluster::{Concern, Facts, Problem};
use crate::objects::object::ObjectExt;
use crate::{Kind, ObjectId, Reason};

/// The next step for a lost volume.
#[derive(Clone, Debug, PartialEq)]
pub enum Replacement {
    /// Nothing happens yet.
    Wait(Problem),
    /// Deletes a PVC, if the node may start empty.
    DeletePvc {
        /// The Kafka node ID.
        node_id: i32,
        /// The volume.
        volume: LostVolume,
    },
    /// Deletes a pod that cannot start because one of its PVCs no longer exists, or that keeps its deleted PVC in use.
    DeletePod(ObjectId),
}

/// The next steps for all lost volumes.
pub fn replacements(facts: &Facts) -> Vec<Replacement> {
    let mut steps = Vec::new();
    for node in stuck_nodes(facts) {
        let lost = node.lost_volumes(facts);
        let lacks_pvc = match &node.symptom {
            Symptom::Unschedulable => node.pvcs.iter().any(|pvc| !facts.objects.contains_key(pvc)),
            // Kubernetes keeps a deleted PVC for as long as a scheduled pod uses it.
            Symptom::EmptyVolume(pvc) => facts.objects.get(pvc).is_some_and(ObjectExt::is_terminating),
        };
        if lost.is_empty() && lacks_pvc && hold(facts, &node).is_none() {
            steps.push(Replacement::DeletePod(ObjectId::new(Kind::Pod, &node.pod)));
        }
        steps.extend(lost.into_iter().map(|volume| step(facts, &node, volume)));
    }
    steps
}

fn step(facts: &Facts, node: &StuckNode, volume: LostVolume) -> Replacement {
    let next = if let Some(hold) = hold(facts, node) {
        format!("it is not replaced while {hold}")
    } else if is_due(facts, node, &volume) {
        return Replacement::DeletePvc { node_id: node.id, volume };
    } else {
        format!(
            "storage.autoReplace replaces it unless its data returns within {} seconds",
            node.delay_seconds
        )
    };

    let LostVolume { pvc, machine, since, .. } = volume;
    let cause = match node.symptom {
        Symptom::Unschedulable => "which has been missing",
        Symptom::EmptyVolume(_) => "where its volume has been empty",
    };
    let message = format!("PVC {pvc} is on Kubernetes node {machine}, {cause} since {since}; {next}");
    Replacement::Wait(Problem::transient(Reason::ReplacingVolume, message).concerning(Concern::Storage))
}

fn is_due(facts: &Facts, node: &StuckNode, volume: &LostVolume) -> bool {
    let Ok(since) = volume.since.parse::<Timestamp>() else { return false };
    let Ok(now) = facts.now.parse::<Timestamp>() else { return false };
    now.duration_since(since) >= SignedDuration::from_secs(node.delay_seconds.into())
}

/// Why the node must be left as it is.
fn hold(facts: &Facts, node: &StuckNode) -> Option<&'static str> {
    let spec = &facts.cluster.spec;
    if spec.paused {
        Some("spec.paused is true")
    } else if spec.state == ClusterState::Stopped {
        Some("spec.state is Stopped")
    } else if spec.fenced_broker == Some(node.id) {
        Some("its broker is spec.fencedBroker")
    } else if nodes_with_terminating_pvcs(facts).contains(&node.id) {
        Some("another PVC of its node is Terminating")
    } else if validate(facts).is_err() {
        Some("the spec is invalid")
    } else {
        None
    }
}

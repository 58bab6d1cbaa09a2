//! Volumes that have lost their data, and those among them that `storage.autoReplace` replaces.
//!
//! It replaces a volume whose PersistentVolume is tied to one machine, if that machine has no Node object, or has returned
//! under its name with an empty disk. A Node that is only not ready may return, and so may the Nodes of a zone, so neither
//! loses a volume.

use api::{LostVolume, Pool};
use k8s_openapi::api::core::v1::{PersistentVolume, PersistentVolumeClaim, Pod};

use super::{identity, pods};
use crate::cluster::names::{FORMED, Names};
use crate::cluster::{Concern, Facts, Problem};
use crate::objects::object::{ObjectExt, PodExt};
use crate::{ObjectId, Reason};

/// How the labels end that name one machine: Kubernetes' own, and those of drivers such as TopoLVM and OpenEBS.
const MACHINE_LABELS: [&str; 4] = ["/hostname", "/node", "/nodename", "/nodeid"];
/// The exit code of the agent for an empty volume of a node that has had data.
const DATA_MISSING: i32 = 21;

/// The machine of a local volume. It exists if a Node has this name, or this label with the name as its value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Machine {
    /// The label; `None` if the volume selects its Node by name.
    pub label: Option<String>,
    /// The name.
    pub name: String,
}

impl Machine {
    /// The only machine that can use a volume; `None` if there may be several.
    pub fn from_volume(volume: &PersistentVolume) -> Option<Self> {
        let affinity = volume.spec.as_ref()?.node_affinity.as_ref()?.required.as_ref()?;
        let [term] = affinity.node_selector_terms.as_slice() else { return None };

        let mut requirements = term.match_fields.iter().chain(&term.match_expressions).flatten();
        requirements.find_map(|requirement| {
            let key = &requirement.key;
            let ("In", [name]) = (requirement.operator.as_str(), requirement.values.as_deref()?) else {
                return None;
            };
            if key == "metadata.name" {
                return Some(Self { label: None, name: name.clone() });
            }
            let names_machine = MACHINE_LABELS.iter().any(|end| key.ends_with(end));
            names_machine.then(|| Self { label: Some(key.clone()), name: name.clone() })
        })
    }
}

/// A node of a pool with `storage.autoReplace` whose pod cannot start, possibly because a volume is lost.
pub(in crate::cluster) struct StuckNode {
    pub(in crate::cluster) id: i32,
    pub(in crate::cluster) pod: String,
    pub(in crate::cluster) pvcs: Vec<ObjectId>,
    pub(in crate::cluster) symptom: Symptom,
    /// `storage.autoReplace.afterSeconds` of its pool.
    pub(in crate::cluster) delay_seconds: u32,
}

/// Why a pod cannot start.
pub(in crate::cluster) enum Symptom {
    /// It fits on no Kubernetes node.
    Unschedulable,
    /// Its agent has found the volume of this PVC empty.
    EmptyVolume(ObjectId),
}

impl StuckNode {
    /// The node's lost volumes. One that the stored status lists keeps its time.
    pub(in crate::cluster) fn lost_volumes(&self, facts: &Facts) -> Vec<LostVolume> {
        let lost = self.pvcs.iter().filter_map(|pvc| {
            let machine = self.machine_of_lost_volume(facts, pvc)?;
            let stored =
                facts.status.lost_volumes.iter().find(|it| it.pvc == pvc.name && it.machine == *machine);
            let since = stored.map_or(&facts.now, |stored| &stored.since).clone();
            Some(LostVolume { pvc: pvc.name.clone(), pod: self.pod.clone(), machine: machine.clone(), since })
        });
        lost.collect()
    }

    fn machine_of_lost_volume<'a>(&self, facts: &'a Facts, pvc: &ObjectId) -> Option<&'a String> {
        let volume = volume_name(facts, pvc)?;
        match &self.symptom {
            Symptom::Unschedulable => facts.deleted_machines.get(volume),
            Symptom::EmptyVolume(empty) if empty == pvc => facts.wiped_machines.get(volume),
            Symptom::EmptyVolume(_) => None,
        }
    }
}

/// The names of the PersistentVolumes that may be lost, for [`Facts::deleted_machines`]. A healthy cluster has none.
pub fn unschedulable_volumes(facts: &Facts) -> Vec<String> {
    let nodes = stuck_nodes(facts).filter(|node| matches!(node.symptom, Symptom::Unschedulable));
    nodes.flat_map(|node| node.pvcs).filter_map(|pvc| volume_name(facts, &pvc).cloned()).collect()
}

/// The names of the PersistentVolumes that have lost their data, for [`Facts::wiped_machines`].
pub fn empty_volumes(facts: &Facts) -> Vec<String> {
    let volumes = stuck_nodes(facts).filter_map(|node| match &node.symptom {
        Symptom::EmptyVolume(pvc) => volume_name(facts, pvc).cloned(),
        Symptom::Unschedulable => None,
    });
    volumes.collect()
}

/// For `status.lostVolumes`.
pub(in crate::cluster) fn statuses(facts: &Facts) -> Vec<LostVolume> {
    stuck_nodes(facts).flat_map(|node| node.lost_volumes(facts)).collect()
}

pub(in crate::cluster) fn stuck_nodes(facts: &Facts) -> impl Iterator<Item = StuckNode> {
    identity::nodes(facts).filter_map(|(pool, id): (&Pool, i32)| {
        let delay_seconds = pool.storage.auto_replace.as_ref()?.after_seconds;
        let names = Names(&facts.cluster);
        let pod = names.pod(pool, id);
        let symptom = if is_unschedulable(pods::find(facts, &pod)?) {
            Symptom::Unschedulable
        } else {
            Symptom::EmptyVolume(empty_pvc(facts, pool, id)?)
        };
        Some(StuckNode { id, pod, pvcs: names.pvcs(pool, id).collect(), symptom, delay_seconds })
    })
}

/// The problem of a node whose volume is empty, unless that is being replaced.
pub(super) fn empty_volume_problem(facts: &Facts, pool: &Pool, node_id: i32) -> Option<Problem> {
    let pvc = empty_pvc(facts, pool, node_id)?;
    if facts.wiped_machines.contains_key(volume_name(facts, &pvc)?) {
        return None;
    }

    let message = format!(
        "the volume of PVC {} is empty, although node {node_id} has had data: bind the PVC to the volume that has the \
         data, or replace it as docs/operations/replace-a-volume.md describes",
        pvc.name
    );
    Some(Problem::stalled(Reason::VolumeLost, message).concerning(Concern::Storage))
}

/// The PVC that has had the node's data, and that its agent now finds empty.
fn empty_pvc(facts: &Facts, pool: &Pool, node_id: i32) -> Option<ObjectId> {
    let names = Names(&facts.cluster);
    let pod = pods::find(facts, &names.pod(pool, node_id)).filter(|pod| !pod.is_terminating())?;

    // A node with a new PVC fails in the same way until it may start empty, which is a replacement's last step.
    let is_formed = |pvc: ObjectId| facts.own(&pvc).is_some_and(|pvc| pvc.annotation(FORMED) == Some("true"));
    if !names.pvcs(pool, node_id).all(is_formed) {
        return None;
    }

    // Every run of a crash loop counts, or the delay would start again with each. Only an agent that has accepted its
    // volumes passes its startup probe.
    let agent = pod.init_container_statuses().iter().find(|container| container.name == "agent")?;
    let mut states = agent.state.iter().chain(&agent.last_state);
    let exit = states.find_map(|state| state.terminated.as_ref())?;
    if exit.exit_code != DATA_MISSING || agent.started == Some(true) {
        return None;
    }

    // The code does not say which of several volumes it is, but the message has the name of its PVC.
    let is_named =
        |pvc: &ObjectId| exit.message.iter().flat_map(|it| it.split(' ')).any(|word| word == pvc.name);
    names.pvcs(pool, node_id).find(|pvc| pool.storage.volumes <= 1 || is_named(pvc))
}

fn is_unschedulable(pod: &Pod) -> bool {
    pod.node_name().is_none() && pod.condition("PodScheduled", "False").is_some() && !pod.is_terminating()
}

fn volume_name<'a>(facts: &'a Facts, pvc: &ObjectId) -> Option<&'a String> {
    let pvc = facts.own_as::<PersistentVolumeClaim>(pvc).filter(|pvc| !pvc.is_terminating())?;
    pvc.spec.as_ref()?.volume_name.as_ref()
}

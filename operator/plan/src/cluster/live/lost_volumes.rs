//! Local volumes that have gone with their machines, in pools with `storage.autoReplace`.
//!
//! A volume is lost if its PersistentVolume is tied to one machine, and that machine has no Node object. A Node that is
//! only not ready may return, and so may the Nodes of a zone, so neither loses a volume.

use api::{LostVolume, Pool};
use k8s_openapi::api::core::v1::{PersistentVolume, PersistentVolumeClaim, Pod};

use super::{identity, pods};
use crate::ObjectId;
use crate::cluster::Facts;
use crate::cluster::names::Names;
use crate::object::{ObjectExt, PodExt};

/// How the labels end that name one machine: Kubernetes' own, and those of drivers such as TopoLVM and OpenEBS.
const MACHINE_LABELS: [&str; 4] = ["/hostname", "/node", "/nodename", "/nodeid"];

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

/// A node of a pool with `storage.autoReplace` whose pod fits on no Kubernetes node.
pub(in crate::cluster) struct UnschedulableNode {
    pub(in crate::cluster) id: i32,
    pub(in crate::cluster) pod: String,
    pub(in crate::cluster) pvcs: Vec<ObjectId>,
    /// `storage.autoReplace.afterSeconds` of its pool.
    pub(in crate::cluster) delay_seconds: u32,
}

impl UnschedulableNode {
    /// The node's lost volumes. One that the stored status lists keeps its time.
    pub(in crate::cluster) fn lost_volumes(&self, facts: &Facts) -> Vec<LostVolume> {
        let lost = self.pvcs.iter().filter_map(|pvc| {
            let machine = facts.deleted_machines.get(volume_name(facts, pvc)?)?;
            let stored =
                facts.status.lost_volumes.iter().find(|it| it.pvc == pvc.name && it.machine == *machine);
            let since = stored.map_or(&facts.now, |stored| &stored.since).clone();
            Some(LostVolume { pvc: pvc.name.clone(), pod: self.pod.clone(), machine: machine.clone(), since })
        });
        lost.collect()
    }
}

/// The names of the PersistentVolumes that may be lost, for [`Facts::deleted_machines`]. A healthy cluster has none.
pub fn unschedulable_volumes(facts: &Facts) -> Vec<String> {
    let pvcs = unschedulable_nodes(facts).flat_map(|node| node.pvcs);
    pvcs.filter_map(|pvc| volume_name(facts, &pvc).cloned()).collect()
}

/// For `status.lostVolumes`.
pub(in crate::cluster) fn statuses(facts: &Facts) -> Vec<LostVolume> {
    unschedulable_nodes(facts).flat_map(|node| node.lost_volumes(facts)).collect()
}

pub(in crate::cluster) fn unschedulable_nodes(facts: &Facts) -> impl Iterator<Item = UnschedulableNode> {
    identity::nodes(facts).filter_map(|(pool, id): (&Pool, i32)| {
        let delay_seconds = pool.storage.auto_replace.as_ref()?.after_seconds;
        let names = Names(&facts.cluster);
        let pod = names.pod(pool, id);
        if !is_unschedulable(pods::find(facts, &pod)?) {
            return None;
        }
        Some(UnschedulableNode { id, pod, pvcs: names.pvcs(pool, id).collect(), delay_seconds })
    })
}

fn is_unschedulable(pod: &Pod) -> bool {
    pod.node_name().is_none() && pod.condition("PodScheduled", "False").is_some() && !pod.is_terminating()
}

fn volume_name<'a>(facts: &'a Facts, pvc: &ObjectId) -> Option<&'a String> {
    let pvc = facts.own_as::<PersistentVolumeClaim>(pvc).filter(|pvc| !pvc.is_terminating())?;
    pvc.spec.as_ref()?.volume_name.as_ref()
}

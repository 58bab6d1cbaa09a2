//! What keeps the data and the running pods intact. It follows from the live objects, whatever the spec's problems are.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{Pod, Secret};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use render::NodeSpec;

use super::exposure::{placement, slices};
use super::{pvcs, registry, retention, secrets, stateful_set};
use crate::cluster::change::ObjectChange;
use crate::cluster::live::listeners::Files;
use crate::cluster::live::{certificates, pods};
use crate::cluster::names::NODE_SPEC;
use crate::cluster::{Facts, Owner, owner};
use crate::objects::object::{ObjectExt, Patch};

/// The desired state that is never held.
pub(in crate::cluster) struct Upkeep {
    /// The patches that decide whether PVCs are deleted with the cluster.
    pub(in crate::cluster) retention: Vec<ObjectChange>,
    /// The StatefulSets that would delete their PVCs, changed so that they retain them.
    pub(in crate::cluster) sets: Vec<StatefulSet>,
    /// The other patches of pods and PVCs.
    pub(in crate::cluster) patches: Vec<ObjectChange>,
    pub(in crate::cluster) slices: Vec<EndpointSlice>,
    /// The node certificates. Nodes with expired ones cannot connect to each other.
    pub(in crate::cluster) certificates: Option<Secret>,
}

pub(super) fn upkeep(facts: &Facts) -> Upkeep {
    let sets = facts.objects_of::<StatefulSet>().filter(|(_, live)| owner(facts, *live) == Owner::Us);
    let patches = [
        refreshes(facts),
        registry::refreshes(facts),
        placement::pod_changes(facts),
        pvcs::image_marks(facts),
        pvcs::bucket_owner_marks(facts),
    ];
    Upkeep {
        retention: retention::changes(facts),
        sets: sets.filter_map(|(id, live)| stateful_set::with_retention(id, live)).collect(),
        patches: patches.concat(),
        slices: slices::all(facts),
        certificates: secrets::for_certificates(facts).filter(|_| certificates::are_stored(facts)),
    }
}

/// On a pod: the version of the Secret with the listeners' files.
const FILES_VERSION: &str = "ottla.dev/listener-files";

/// Annotates the pods whose files have changed. That makes the kubelet update their volumes at once, instead of at its
/// next periodic sync.
pub(in crate::cluster) fn refreshes(facts: &Facts) -> Vec<ObjectChange> {
    let Some(secret) = facts.own(&Files::id(facts)) else { return Vec::new() };
    let version = secret.resource_version();
    let is_stale = |pod: &Pod| {
        let spec = pod.annotation(NODE_SPEC).and_then(|text| NodeSpec::from_json(text).ok());
        spec.is_some_and(|spec| spec.security.files().next().is_some())
            && pod.annotation(FILES_VERSION).unwrap_or_default() != version
            && !pod.is_terminating()
    };
    let patch = Patch::annotate(FILES_VERSION, version);
    let stale = pods::all(facts).filter(|(_, pod)| is_stale(pod));
    stale.map(|(id, _)| ObjectChange { id: id.clone(), patch: patch.clone() }).collect()
}

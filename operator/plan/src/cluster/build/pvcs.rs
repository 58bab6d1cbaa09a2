//! The patches of PVCs: the operator expands and modifies them, and marks whose data they hold.

use api::{Pool, Quantity};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;

use crate::cluster::change::ObjectChange;
use crate::cluster::live::bucket_owner::{self, BUCKET_OWNER};
use crate::cluster::live::image::{IMAGE, last_ready_image, pvcs_with_data};
use crate::cluster::live::pods::{find, is_ready};
use crate::cluster::live::pvcs::{capacity, is_unused, requested};
use crate::cluster::live::volume_attributes;
use crate::cluster::names::{CLUSTER_ID, FORMED, Names, node_ids, pool_selector};
use crate::cluster::{Facts, Identity};
use crate::objects::labels::CLUSTER;
use crate::objects::object::{ObjectExt, Patch, StringMap};

/// The patches of the PVCs. Without an identity they are only expanded.
pub(in crate::cluster) fn changes(facts: &Facts, identity: Option<&Identity>) -> Vec<ObjectChange> {
    let names = Names(&facts.cluster);
    let mut changes = Vec::new();
    // Until a pool has its StatefulSet, a PVC with a matching name is not known to be the pool's.
    for pool in facts.cluster.spec.pools.iter().filter(|pool| facts.running(pool).is_some()) {
        let pvcs = |node_id| names.pvcs(pool, node_id).map(move |id| (node_id, id));
        for (node_id, id) in node_ids(pool).flat_map(pvcs) {
            let Some(pvc) = facts.own_as::<PersistentVolumeClaim>(&id) else { continue };
            let found = pvc.annotation(CLUSTER_ID);
            if found.zip(identity).is_some_and(|(found, identity)| found != identity.cluster_id) {
                continue;
            }

            // The data is known to be this cluster's once a broker is ready on the volume.
            let is_pod_ready = find(facts, &names.pod(pool, node_id)).is_some_and(is_ready);
            let is_labelled = pvc.label(CLUSTER).is_some();
            let mut labels = StringMap::new();
            let mut annotations = StringMap::new();
            if let Some(identity) = identity.filter(|_| is_pod_ready) {
                if found.is_none() {
                    annotations.insert(CLUSTER_ID.into(), identity.cluster_id.clone());
                }
                if pvc.annotation(FORMED) != Some("true") {
                    annotations.insert(FORMED.into(), "true".into());
                }
                // A PVC that a user has created needs the label too, or another cluster could take it over.
                if !is_labelled {
                    labels = pool_selector(&facts.cluster, pool);
                }
            }

            // The remaining PVCs of a node that starts empty must not keep its new volume from being formatted.
            if !is_pod_ready
                && facts.starting_empty.contains(&node_id)
                && pvc.annotation(FORMED) == Some("true")
            {
                annotations.insert(FORMED.into(), "false".into());
            }

            if !labels.is_empty() || !annotations.is_empty() {
                let patch = Patch::Metadata { uid: None, labels, annotations };
                changes.push(ObjectChange { id: id.clone(), patch });
            }

            // These cannot be undone, so an unmarked PVC waits until a broker has accepted it.
            if is_labelled || found.is_some() {
                let size = growth(pool, pvc).map(|size| Patch::Storage(size.to_string()));
                let patches = size.into_iter().chain(attributes_class(pool, pvc).map(Patch::AttributesClass));
                changes.extend(patches.map(|patch| ObjectChange { id: id.clone(), patch }));
            }
        }
    }
    changes
}

/// Whether a change expands or modifies a volume.
pub(in crate::cluster) fn changes_volume(change: &ObjectChange) -> bool {
    matches!(change.patch, Patch::Storage(_) | Patch::AttributesClass(_))
}

/// The VolumeAttributesClass to change to. Kubernetes allows that only for a bound PVC, and never its removal.
fn attributes_class(pool: &Pool, pvc: &PersistentVolumeClaim) -> Option<String> {
    let desired = pool.storage.volume_attributes_class_name.clone();
    desired.filter(|desired| volume_attributes::class(pvc) != Some(desired) && !is_unused(pvc))
}

/// The size to expand to. A PVC that is already larger than the spec stays as it is.
fn growth<'a>(pool: &'a Pool, pvc: &PersistentVolumeClaim) -> Option<&'a Quantity> {
    let requested = requested(pvc)?.bytes();
    let desired = pool.storage.size.bytes();
    // Kubernetes allows lowering the request of an expansion that has not happened, if it stays above the capacity.
    let is_lowered = pool.storage.auto_expand.is_none()
        && requested > desired
        && capacity(pvc).is_some_and(|capacity| capacity.bytes() < desired);
    // It expands only a bound PVC.
    ((requested < desired || is_lowered) && !is_unused(pvc)).then_some(&pool.storage.size)
}

/// The patches that record the image on the PVCs.
pub(in crate::cluster) fn image_marks(facts: &Facts) -> Vec<ObjectChange> {
    let Some(image) = last_ready_image(facts) else { return Vec::new() };
    let outdated = pvcs_with_data(facts).filter(|pvc| pvc.object.annotation(IMAGE) != Some(image.as_str()));
    outdated.map(|pvc| ObjectChange { id: pvc.id.clone(), patch: Patch::annotate(IMAGE, &image) }).collect()
}

/// The patches that record the bucket's owner on the PVCs.
pub(in crate::cluster) fn bucket_owner_marks(facts: &Facts) -> Vec<ObjectChange> {
    if facts.cluster.spec.remote_storage.is_none() {
        return Vec::new();
    }

    let owner = bucket_owner::name(facts);
    let mut marks = Vec::new();
    for pvc in pvcs_with_data(facts) {
        let mark = format!("{owner}/{}", pvc.object.uid());
        if pvc.object.annotation(BUCKET_OWNER) != Some(&mark) {
            marks.push(ObjectChange { id: pvc.id.clone(), patch: Patch::annotate(BUCKET_OWNER, &mark) });
        }
    }
    marks
}

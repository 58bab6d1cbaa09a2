//! Whether PVCs have the VolumeAttributesClass of their pool.

use api::Pool;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;

use super::diagnosis::VOLUME_RUNBOOK;
use crate::cluster::{Concern, ObjectChange, Problem};
use crate::objects::object::{Object, Patch, TypedObject};
use crate::{ObjectId, Reason};

/// The class that a PVC or a claim template requests.
pub(in crate::cluster) fn class(pvc: &PersistentVolumeClaim) -> Option<&String> {
    pvc.spec.as_ref()?.volume_attributes_class_name.as_ref()
}

/// Whether a PVC or a claim template requests another class than its pool. One without a class is patched once it is bound.
pub(super) fn has_other_class(pool: &Pool, pvc: &PersistentVolumeClaim) -> bool {
    class(pvc).is_some_and(|class| pool.storage.volume_attributes_class_name.as_ref() != Some(class))
}

/// The problem of a patch that the API server has accepted without storing its class. `stored` is its response.
pub fn dropped_attributes_class(change: &ObjectChange, stored: &Object) -> Option<Problem> {
    let Patch::AttributesClass(desired) = &change.patch else { return None };
    (class(PersistentVolumeClaim::from_object(stored)?) != Some(desired)).then(|| {
        let message = format!(
            "the API server does not store volumeAttributesClassName {desired} in PVCs: upgrade to Kubernetes 1.34, \
             enable the feature gate VolumeAttributesClass, or remove storage.volumeAttributesClassName"
        );
        Problem::stalled(Reason::VolumeNotModified, message).concerning(Concern::Storage)
    })
}

/// What the storage driver reports about a change to the pool's class.
pub(super) fn problem(pool: &Pool, id: &ObjectId, pvc: &PersistentVolumeClaim) -> Option<Problem> {
    let desired = pool.storage.volume_attributes_class_name.as_ref()?;
    let status = pvc.status.as_ref()?;
    let change = status.modify_volume_status.as_ref();
    let change =
        change.filter(|change| change.target_volume_attributes_class_name.as_ref() == Some(desired))?;
    let error = status
        .conditions
        .iter()
        .flatten()
        .find(|one| one.type_ == "ModifyVolumeError" && one.status == "True");

    let what = format!("VolumeAttributesClass {desired} to PVC {}", id.name);
    let cause = match (change.status.as_str(), error.and_then(|error| error.message.as_deref())) {
        ("Pending", _) => "the class does not exist",
        (_, Some(error)) => error.trim(),
        ("Infeasible", None) => "the storage driver rejects its parameters",
        _ => {
            return Some(
                Problem::transient(Reason::ModifyingVolume, format!("applying {what}"))
                    .concerning(Concern::Storage),
            );
        }
    };
    let message = format!("failed to apply {what}: {cause}; {VOLUME_RUNBOOK}");
    Some(Problem::stalled(Reason::VolumeNotModified, message).concerning(Concern::Storage))
}

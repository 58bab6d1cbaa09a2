//! What may delete a cluster's PVCs: the deletion of the `KafkaCluster` under `deletionPolicy: Delete`, and nothing else.
//!
//! StatefulSets always retain their PVCs. Under `Delete` the `KafkaCluster` owns the PVCs, and Kubernetes' garbage collector
//! deletes them with it. The owner reference is patched onto each PVC. It cannot be part of `volumeClaimTemplates`, which are
//! immutable and would outlast a change of the policy.

use api::DeletionPolicy;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;

use crate::cluster::Facts;
use crate::cluster::change::ObjectChange;
use crate::cluster::live::ownership::{is_being_deleted, owner_reference};
use crate::cluster::live::pvcs::{self, Pvc};
use crate::cluster::live::{adoption, identity};
use crate::cluster::names::CLUSTER_ID;
use crate::cluster::validate::conflicts;
use crate::objects::labels::CLUSTER;
use crate::objects::object::{ObjectExt, Patch, StatefulSetExt, StringMap};

/// Annotations that keep GitOps tools from deleting a PVC. Argo CD's label tracking takes an object without an owner for
/// part of the application that its label `app.kubernetes.io/instance` names. Each value is a comma-separated list.
pub(in crate::cluster) const NO_PRUNE: [(&str, &str); 3] = [
    ("argocd.argoproj.io/compare-options", "IgnoreExtraneous"),
    ("argocd.argoproj.io/sync-options", "Prune=false,Delete=false"),
    ("kustomize.toolkit.fluxcd.io/prune", "disabled"),
];

/// The patches of owner references and of [`NO_PRUNE`] annotations. They do not depend on a valid spec.
pub(in crate::cluster) fn changes(facts: &Facts) -> Vec<ObjectChange> {
    let cluster_id = identity::stored_id(facts);
    let mut changes = Vec::new();
    let live = facts.objects_of::<PersistentVolumeClaim>();
    for (id, object) in live.filter(|(_, object)| !object.is_terminating()) {
        let pvc = pvcs::parse(facts, id, object);
        let is_owned = facts.cluster.spec.deletion_policy == DeletionPolicy::Delete
            && pvc.as_ref().is_some_and(|pvc| is_deleted_with_cluster(facts, pvc, cluster_id.as_deref()));
        let owners = owners(facts, object, is_owned);
        if owners != object.owners() {
            changes.push(ObjectChange { id: id.clone(), patch: Patch::Owners(owners) });
        }

        if pvc.is_some() && is_labelled(facts, object) && !is_being_deleted(facts, object) {
            let annotations = missing_annotations(object);
            if !annotations.is_empty() {
                changes.push(ObjectChange {
                    id: id.clone(),
                    patch: Patch::Metadata { uid: None, labels: StringMap::new(), annotations },
                });
            }
        }
    }
    changes
}

impl ObjectChange {
    /// Whether the `KafkaCluster` owns the object after this change of its owner references.
    pub fn adopts(&self, facts: &Facts) -> bool {
        matches!(&self.patch, Patch::Owners(owners) if owners.iter().any(|owner| owner.uid == facts.uid))
    }

    /// Whether the change removes the owner reference to the `KafkaCluster`.
    pub fn releases(&self, facts: &Facts) -> bool {
        let was_owned = facts.objects.get(&self.id).is_some_and(|live| live.is_owned_by(&facts.uid));
        was_owned && matches!(self.patch, Patch::Owners(_)) && !self.adopts(facts)
    }
}

fn is_labelled(facts: &Facts, object: &PersistentVolumeClaim) -> bool {
    object.label(CLUSTER) == Some(&facts.cluster.metadata.name)
}

/// Whether the policy `Delete` applies to a PVC. A cluster adopts only the PVCs of its StatefulSets, so one that stalled
/// before it had any can be deleted and recreated without losing the data that it found.
fn is_deleted_with_cluster(facts: &Facts, pvc: &Pvc<'_>, cluster_id: Option<&str>) -> bool {
    if pvc.object.is_owned_by(&facts.uid) {
        return !conflicts::is_orphaned(facts, pvc);
    }
    let Some(set) = pvc.stateful_set(facts).filter(|_| !adoption::is_pending(facts)) else { return false };
    let cluster_id = cluster_id.or_else(|| set.claim_templates().first()?.annotation(CLUSTER_ID));
    let has_own_data = match pvc.object.annotation(CLUSTER_ID) {
        Some(found) => Some(found) == cluster_id,
        None => is_labelled(facts, pvc.object),
    };
    has_own_data && !is_being_deleted(facts, pvc.object)
}

/// The owner references that a PVC should have. Those of other owners are kept.
fn owners(facts: &Facts, pvc: &PersistentVolumeClaim, is_owned: bool) -> Vec<OwnerReference> {
    // The StatefulSet controller restores its reference for as long as the StatefulSet has `whenDeleted: Delete`.
    let is_obsolete = |owner: &OwnerReference| {
        let mut sets = facts.own_stateful_sets();
        sets.any(|set| owner.uid == set.uid() && pvcs::retains_pvcs(set))
    };
    let mut owners = pvc.owners().to_vec();
    owners.retain(|owner| owner.uid != facts.uid && !is_obsolete(owner));

    if is_owned {
        let mut reference = owner_reference(facts);
        // An object has at most one controller.
        reference.controller = Some(owners.iter().all(|owner| owner.controller != Some(true)));
        owners.push(reference);
    }
    owners
}

/// The [`NO_PRUNE`] annotations that lack an option, with their new values. An option that the user has set is kept.
fn missing_annotations(pvc: &PersistentVolumeClaim) -> StringMap {
    fn key(option: &str) -> &str {
        option.split_once('=').map_or(option, |(key, _)| key).trim()
    }

    let mut annotations = StringMap::new();
    for (name, desired) in NO_PRUNE {
        let found = pvc.annotation(name).filter(|found| !found.trim().is_empty());
        let is_missing = |option: &&str| match found {
            None => true,
            // Flux's annotation is a single word, not a list.
            Some(found) => name.starts_with("argocd.") && found.split(',').all(|set| key(set) != key(option)),
        };
        let missing: Vec<&str> = desired.split(',').filter(is_missing).collect();
        if !missing.is_empty() {
            let options: Vec<&str> = found.into_iter().chain(missing).collect();
            annotations.insert(name.to_owned(), options.join(","));
        }
    }
    annotations
}

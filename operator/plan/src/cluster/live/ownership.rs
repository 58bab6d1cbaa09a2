//! The ownership of live objects.

use std::collections::BTreeSet;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;

use super::listeners::ROUTE_VERSIONS;
use crate::cluster::{Concern, Facts, Problem};
use crate::objects::labels::CLUSTER;
use crate::objects::object::{Object, ObjectExt, TypedObject, controller_reference, volume_reference};
use crate::{Kind, ObjectId, Reason};

/// The owner of an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Owner {
    /// This cluster.
    Us,
    /// A deleted cluster with the same name. Kubernetes will garbage collect the object.
    Former,
    /// Any other owner, or none.
    Other,
}

/// The owner of a live object.
pub fn owner(facts: &Facts, live: &impl ObjectExt) -> Owner {
    let owners = live.owners();
    let name = &facts.cluster.metadata.name;
    if live.is_owned_by(&facts.uid) {
        return Owner::Us;
    }

    // A CA is kept by the cluster's volumes, whether or not the garbage collector has removed its former owner yet.
    let is_labelled = live.label("app.kubernetes.io/managed-by") == Some("ottla-operator")
        && live.label(CLUSTER) == Some(name);
    if is_labelled && owners.iter().any(|owner| owner.kind == "PersistentVolumeClaim") {
        return Owner::Us;
    }
    if owners.iter().any(|owner| owner.kind == "KafkaCluster" && owner.name == *name) {
        return Owner::Former;
    }

    // Orphaned by a non-cascading deletion of the cluster.
    if is_labelled && owners.is_empty() { Owner::Us } else { Owner::Other }
}

impl Facts {
    /// A live object that this cluster may use and change. [`Facts::objects`] are found by name, so they include those of
    /// other clusters. A PVC needs no owner: it is usable unless it names another cluster. For pods, see `pods::find`.
    pub(in crate::cluster) fn own(&self, id: &ObjectId) -> Option<&Object> {
        self.objects.get(id).filter(|live| match id.kind {
            Kind::PersistentVolumeClaim => other_cluster(self, *live).is_none(),
            _ => owner(self, *live) == Owner::Us,
        })
    }

    /// [`Facts::own`] with the object's type.
    pub(in crate::cluster) fn own_as<T: TypedObject>(&self, id: &ObjectId) -> Option<&T> {
        self.own(id).and_then(T::from_object)
    }

    /// The observed objects of one type, whoever owns them.
    pub(in crate::cluster) fn objects_of<'a, T: TypedObject + 'a>(
        &'a self,
    ) -> impl Iterator<Item = (&'a ObjectId, &'a T)> {
        self.objects.iter().filter_map(|(id, object)| Some((id, T::from_object(object)?)))
    }

    /// The cluster's live StatefulSets.
    pub(in crate::cluster) fn own_stateful_sets(&self) -> impl Iterator<Item = &StatefulSet> {
        // This runs for every pod, so it does not scan all objects.
        let all = self.objects.range(ObjectId::new(Kind::StatefulSet, "")..);
        all.map_while(|(_, set)| StatefulSet::from_object(set)).filter(|set| owner(self, *set) == Owner::Us)
    }
}

/// The name of the other `KafkaCluster` that an object belongs to, according to its owner references or its label.
pub(in crate::cluster) fn other_cluster<'a>(facts: &Facts, live: &'a impl ObjectExt) -> Option<&'a str> {
    let owners = live.owners();
    if live.is_owned_by(&facts.uid) {
        return None;
    }
    let clusters =
        owners.iter().filter(|owner| owner.kind == "KafkaCluster").map(|owner| owner.name.as_str());
    let mut names = clusters.chain(live.label(CLUSTER));
    names.find(|name| *name != facts.cluster.metadata.name)
}

/// Why the cluster must not write an object, if its name is in use.
pub(in crate::cluster) fn conflict(facts: &Facts, id: &ObjectId) -> Option<Problem> {
    let live = facts.objects.get(id)?;
    match owner(facts, live) {
        Owner::Us => None,
        Owner::Former => Some(waiting_for_deletion(facts, id)),
        Owner::Other => Some(name_taken(facts, id, live)),
    }
}

/// The problem of an object that the cluster needs and that has another owner.
pub(in crate::cluster) fn name_taken(facts: &Facts, id: &ObjectId, live: &impl ObjectExt) -> Problem {
    let message = match other_cluster(facts, live) {
        Some(other) => format!(
            "{id} already exists and belongs to KafkaCluster {other}, which generates the same name: use another \
             cluster, pool or listener name"
        ),
        None => {
            format!("{id} already exists and has another owner: use another cluster, pool or listener name")
        }
    };
    Problem::stalled(Reason::NameTaken, message).concerning(Concern::for_object(facts, id))
}

/// The problem of an object that the cluster needs and that belongs to a deleted cluster of the same name.
pub(in crate::cluster) fn waiting_for_deletion(facts: &Facts, id: &ObjectId) -> Problem {
    let message = format!("{id} of a previous cluster with this name is still being deleted");
    Problem::transient(Reason::WaitingForDeletion, message).concerning(Concern::for_object(facts, id))
}

/// The owner reference to the `KafkaCluster`.
pub(in crate::cluster) fn owner_reference(facts: &Facts) -> OwnerReference {
    controller_reference("KafkaCluster", &facts.cluster.metadata.name, &facts.uid)
}

/// Whether a PVC is being deleted, or will be because the `KafkaCluster` or the StatefulSet that owns it is gone.
pub(in crate::cluster) fn is_being_deleted(facts: &Facts, pvc: &impl ObjectExt) -> bool {
    let is_of_any_set = pvc.owners().iter().any(|owner| owner.kind == "StatefulSet");
    let is_garbage = match owner(facts, pvc) {
        Owner::Us => false,
        Owner::Former => true,
        Owner::Other => is_of_any_set && !belongs_to_stateful_set(facts, pvc),
    };
    is_garbage || pvc.is_terminating()
}

/// Whether one of this cluster's live StatefulSets owns an object. A previous cluster's pods and PVCs have the same
/// names.
pub(in crate::cluster) fn belongs_to_stateful_set(facts: &Facts, live: &impl ObjectExt) -> bool {
    facts.own_stateful_sets().any(|set| live.is_owned_by(set.uid()))
}

/// The cluster's Services, routes, Ingresses and NetworkPolicy that are not `desired` any more.
pub(in crate::cluster) fn obsolete_objects(facts: &Facts, desired: &BTreeSet<ObjectId>) -> Vec<ObjectId> {
    let services = facts.objects.iter().filter(|(id, _)| is_disposable(id.kind) && !desired.contains(id));
    // A user's copy has the cluster's labels too, but the operator is not one of its field managers.
    let is_written = |live: &Object| {
        let mut managed = live.meta().managed_fields.iter().flatten();
        managed.any(|fields| fields.manager.as_deref() == Some("ottla-operator"))
    };
    let ours = services
        .filter(|(_, live)| owner(facts, *live) == Owner::Us && is_written(live) && !live.is_terminating());
    ours.map(|(id, _)| id.clone()).collect()
}

/// Makes the cluster the object's owner, so that it is garbage collected with the cluster.
pub(in crate::cluster) fn owned(facts: &Facts, object: impl Into<Object>) -> Object {
    let mut object = object.into();
    let metadata = object.meta_mut();
    metadata.namespace.clone_from(&facts.cluster.metadata.namespace);
    metadata.owner_references = Some(vec![owner_reference(facts)]);
    facts.workload_settings().add_metadata(metadata);
    object
}

/// Like [`owned`], but the cluster's PVCs own the object too. Kubernetes deletes it only once all its owners are gone.
pub(in crate::cluster) fn kept_with_volumes(facts: &Facts, object: impl Into<Object>) -> Object {
    let volumes = super::pvcs::all(facts).filter(|pvc| !is_being_deleted(facts, pvc.object));
    let mut object = owned(facts, object);
    let owners = object.meta_mut().owner_references.get_or_insert_default();
    owners.extend(volumes.map(|pvc| volume_reference(pvc.object)));
    object
}

/// Whether objects of this kind are deleted when the spec no longer needs them.
pub fn is_disposable(kind: Kind) -> bool {
    matches!(kind, Kind::Service | Kind::NetworkPolicy) || is_route(kind)
}

pub(in crate::cluster) fn is_route(kind: Kind) -> bool {
    matches!(kind, Kind::Ingress | Kind::Route) || ROUTE_VERSIONS.as_flattened().contains(&kind)
}

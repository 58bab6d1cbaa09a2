//! StatefulSets and pods that cannot run this cluster's brokers, and are replaced without a rolling restart.
//!
//! Either they were copied from another namespace, and have the addresses of the original's nodes; or they were made for
//! the other side of an [adoption](super::adoption), and their immutable PVC templates have the wrong cluster ID. None of
//! them serves a client of this cluster, so replacing them needs neither a safety check nor an approval.

use k8s_openapi::api::apps::v1::StatefulSet;
use render::{Placement, UNKNOWN_CLUSTER_ID};

use super::{identity, pods, pvcs, terminating_pvcs};
use crate::cluster::Facts;
use crate::cluster::names::PLACEMENT;
use crate::objects::object::{ObjectExt, StatefulSetExt};
use crate::{Kind, ObjectId};

/// The stale objects to delete next.
pub(in crate::cluster) fn ids(facts: &Facts) -> Vec<&ObjectId> {
    let sets = facts.objects_of::<StatefulSet>().map(|(id, _)| id);
    let mut stale: Vec<&ObjectId> = sets.filter(|id| is_stale(facts, id)).collect();
    // The garbage collector deletes the pods of a deleted StatefulSet.
    if stale.is_empty() {
        let pods = pods::all(facts).filter(|(_, pod)| !pod.is_terminating()).map(|(id, _)| id);
        stale.extend(pods.filter(|id| is_stale(facts, id)));
    }
    stale
}

/// Whether an object is a stale StatefulSet or pod of this cluster that can be deleted now, without any PVC.
pub fn is_stale(facts: &Facts, id: &ObjectId) -> bool {
    if !terminating_pvcs::nodes_with_terminating_pvcs(facts).is_empty() {
        return false;
    }
    match id.kind {
        Kind::Pod => pods::find(facts, &id.name).is_some_and(|pod| has_stale_placement(facts, pod)),
        Kind::StatefulSet => facts.own_as::<StatefulSet>(id).is_some_and(|set| {
            set.template().is_some_and(|template| has_stale_placement(facts, template))
                && !set.is_terminating()
                && pvcs::retains_pvcs(set)
                && pvcs::all(facts).all(|pvc| !pvc.object.is_owned_by(set.uid()))
        }),
        _ => false,
    }
}

/// Whether a pod or a pod template was made for another namespace.
pub(in crate::cluster) fn is_copied(facts: &Facts, pod: &impl ObjectExt) -> bool {
    let namespace = facts.cluster.metadata.namespace.as_deref().unwrap_or("default");
    placement(pod)
        .is_some_and(|placement| placement.domain.split('.').nth(1).is_some_and(|of| of != namespace))
}

/// Nothing is stale before the identity is stored, because a restored StatefulSet may be its only record.
fn has_stale_placement(facts: &Facts, pod: &impl ObjectExt) -> bool {
    let (Some(placement), Some(stored)) = (placement(pod), identity::stored_text(facts)) else {
        return false;
    };
    (placement.cluster_id == UNKNOWN_CLUSTER_ID) != (stored == UNKNOWN_CLUSTER_ID) || is_copied(facts, pod)
}

/// The placement of a pod or a pod template.
pub(in crate::cluster) fn placement(pod: &impl ObjectExt) -> Option<Placement> {
    Placement::from_json(pod.annotation(PLACEMENT)?).ok()
}

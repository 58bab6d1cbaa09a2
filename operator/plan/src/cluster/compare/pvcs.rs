//! The cluster's PVCs. The StatefulSet controller creates them; the operator expands them and marks whose data they hold.

use api::{Pool, Quantity};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;

use crate::cluster::names::{CLUSTER, CLUSTER_ID, FORMED, Names, node_ids, pool_selector};
use crate::cluster::pods::{find, is_ready};
use crate::cluster::{Facts, Identity, ObjectChange};
use crate::object::{ObjectExt, Patch, StringMap, requested_storage};
use crate::{Kind, ObjectId};

/// A live PVC that has the name of a volume of this cluster and does not belong to another cluster.
pub(in crate::cluster) struct Pvc<'a> {
    pub(in crate::cluster) id: &'a ObjectId,
    pub(in crate::cluster) object: &'a PersistentVolumeClaim,
    /// The name of its pool, which the spec may not have.
    pub(in crate::cluster) pool: &'a str,
    pub(in crate::cluster) node_id: i32,
    /// Its position among the node's volumes, from 0.
    pub(in crate::cluster) volume: u8,
}

impl Pvc<'_> {
    /// The cluster's live StatefulSet of the PVC's pool.
    pub(in crate::cluster) fn stateful_set<'a>(&self, facts: &'a Facts) -> Option<&'a StatefulSet> {
        facts.own_as(&ObjectId::new(Kind::StatefulSet, Names(&facts.cluster).stateful_set_of(self.pool)))
    }
}

/// The cluster's live PVCs.
pub(in crate::cluster) fn all(facts: &Facts) -> impl Iterator<Item = Pvc<'_>> {
    facts.objects_of().filter_map(|(id, object)| parse(facts, id, object))
}

/// The object as a PVC of this cluster, if it is one.
pub(in crate::cluster) fn parse<'a>(
    facts: &Facts,
    id: &'a ObjectId,
    object: &'a PersistentVolumeClaim,
) -> Option<Pvc<'a>> {
    let (pool, node_id, volume) = Names(&facts.cluster).parse_pvc(id)?;
    facts.own(id).map(|_| Pvc { id, object, pool, node_id, volume })
}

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
            let (mut labels, mut annotations) = (StringMap::new(), StringMap::new());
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
            // Growth cannot be undone, so an unmarked PVC waits until a broker has accepted it.
            if let Some(size) = growth(pool, pvc).filter(|_| is_labelled || found.is_some()) {
                changes.push(ObjectChange { id, patch: Patch::Storage(size.to_string()) });
            }
        }
    }
    changes
}

/// Whether a change expands a PVC.
pub(in crate::cluster) fn is_growth(change: &ObjectChange) -> bool {
    matches!(change.patch, Patch::Storage(_))
}

/// The size to expand to. A PVC that is already larger than the spec stays as it is.
fn growth<'a>(pool: &'a Pool, pvc: &PersistentVolumeClaim) -> Option<&'a Quantity> {
    let (requested, wanted) = (requested(pvc)?.bytes(), pool.storage.size.bytes());
    // Kubernetes allows lowering the request of an expansion that has not happened, if it stays above the capacity.
    let is_lowered = pool.storage.auto_expand.is_none()
        && requested > wanted
        && capacity(pvc).is_some_and(|capacity| capacity.bytes() < wanted);
    // It expands only a bound PVC.
    ((requested < wanted || is_lowered) && !is_unused(pvc)).then_some(&pool.storage.size)
}

/// The size that a PVC requests.
pub(in crate::cluster) fn requested(pvc: &PersistentVolumeClaim) -> Option<Quantity> {
    requested_storage(pvc)?.parse().ok()
}

/// The size that a bound PVC has.
pub(in crate::cluster) fn capacity(pvc: &PersistentVolumeClaim) -> Option<Quantity> {
    pvc.status.as_ref()?.capacity.as_ref()?.get("storage")?.0.parse().ok()
}

/// Whether a PVC has never had a volume, and so has no data.
pub(in crate::cluster) fn is_unused(pvc: &PersistentVolumeClaim) -> bool {
    pvc.status.as_ref().and_then(|status| status.phase.as_deref()) == Some("Pending")
        && pvc.spec.as_ref().is_some_and(|spec| spec.volume_name.as_deref().unwrap_or_default().is_empty())
        && pvc.annotation(FORMED) != Some("true")
}

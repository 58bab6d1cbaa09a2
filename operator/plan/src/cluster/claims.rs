//! The cluster's PVCs. The StatefulSet controller creates them; the operator expands them and marks whose data they hold.

use api::{Pool, Quantity};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;

use super::names::{CLUSTER, CLUSTER_ID, FORMED, Names, node_ids, pool_selector};
use super::pods::{find, is_ready};
use super::{Facts, Identity, ObjectChange};
use crate::object::{ObjectExt, Patch, StringMap, requested_storage};
use crate::{Kind, ObjectId};

/// A live PVC that has the name of a volume of this cluster and does not belong to another cluster.
pub(super) struct Claim<'a> {
    pub(super) id: &'a ObjectId,
    pub(super) object: &'a PersistentVolumeClaim,
    /// The name of its pool, which the spec may not have.
    pub(super) pool: &'a str,
    pub(super) node_id: i32,
    /// Its position among the node's volumes, from 0.
    pub(super) volume: u8,
}

impl Claim<'_> {
    /// The cluster's live StatefulSet of the PVC's pool.
    pub(super) fn stateful_set<'a>(&self, facts: &'a Facts) -> Option<&'a StatefulSet> {
        facts.own_as(&ObjectId::new(Kind::StatefulSet, Names(&facts.cluster).stateful_set_of(self.pool)))
    }
}

/// The cluster's live PVCs.
pub(super) fn all(facts: &Facts) -> impl Iterator<Item = Claim<'_>> {
    facts.objects_of().filter_map(|(id, object)| parse(facts, id, object))
}

/// The object as a PVC of this cluster, if it is one.
pub(super) fn parse<'a>(
    facts: &Facts,
    id: &'a ObjectId,
    object: &'a PersistentVolumeClaim,
) -> Option<Claim<'a>> {
    let (pool, node_id, volume) = Names(&facts.cluster).parse_claim(id)?;
    facts.own(id).map(|_| Claim { id, object, pool, node_id, volume })
}

/// The patches of the PVCs. Without an identity they are only expanded.
pub(super) fn changes(facts: &Facts, identity: Option<&Identity>) -> Vec<ObjectChange> {
    let names = Names(&facts.cluster);
    let mut changes = Vec::new();
    // Until a pool has its StatefulSet, a PVC with a matching name is not known to be the pool's.
    for pool in facts.cluster.spec.pools.iter().filter(|pool| facts.running(pool).is_some()) {
        let claims = |node_id| names.claims(pool, node_id).map(move |id| (node_id, id));
        for (node_id, id) in node_ids(pool).flat_map(claims) {
            let Some(claim) = facts.own_as::<PersistentVolumeClaim>(&id) else { continue };
            let found = claim.annotation(CLUSTER_ID);
            if found.zip(identity).is_some_and(|(found, identity)| found != identity.cluster_id) {
                continue;
            }
            // The data is known to be this cluster's once a broker is ready on the volume.
            let is_pod_ready = find(facts, &names.pod(pool, node_id)).is_some_and(is_ready);
            let is_labelled = claim.label(CLUSTER).is_some();
            let (mut labels, mut annotations) = (StringMap::new(), StringMap::new());
            if let Some(identity) = identity.filter(|_| is_pod_ready) {
                if found.is_none() {
                    annotations.insert(CLUSTER_ID.into(), identity.cluster_id.clone());
                }
                if claim.annotation(FORMED) != Some("true") {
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
                && claim.annotation(FORMED) == Some("true")
            {
                annotations.insert(FORMED.into(), "false".into());
            }
            if !labels.is_empty() || !annotations.is_empty() {
                let patch = Patch::Metadata { uid: None, labels, annotations };
                changes.push(ObjectChange { id: id.clone(), patch });
            }
            // Growth cannot be undone, so an unmarked PVC waits until a broker has accepted it.
            if let Some(size) = growth(pool, claim).filter(|_| is_labelled || found.is_some()) {
                changes.push(ObjectChange { id, patch: Patch::Storage(size.to_string()) });
            }
        }
    }
    changes
}

/// Whether a change expands a PVC.
pub(super) fn is_growth(change: &ObjectChange) -> bool {
    matches!(change.patch, Patch::Storage(_))
}

/// The size to expand to. A PVC that is already larger than the spec stays as it is.
fn growth<'a>(pool: &'a Pool, claim: &PersistentVolumeClaim) -> Option<&'a Quantity> {
    let (requested, wanted) = (requested(claim)?.bytes(), pool.storage.size.bytes());
    // Kubernetes allows lowering the request of an expansion that has not happened, if it stays above the capacity.
    let is_lowered = pool.storage.auto_expand.is_none()
        && requested > wanted
        && capacity(claim).is_some_and(|capacity| capacity.bytes() < wanted);
    // It expands only a bound PVC.
    ((requested < wanted || is_lowered) && !is_unused(claim)).then_some(&pool.storage.size)
}

/// The size that a PVC requests.
pub(super) fn requested(claim: &PersistentVolumeClaim) -> Option<Quantity> {
    requested_storage(claim)?.parse().ok()
}

/// The size that a bound PVC has.
pub(super) fn capacity(claim: &PersistentVolumeClaim) -> Option<Quantity> {
    claim.status.as_ref()?.capacity.as_ref()?.get("storage")?.0.parse().ok()
}

/// Whether a PVC has never had a volume, and so has no data.
pub(super) fn is_unused(claim: &PersistentVolumeClaim) -> bool {
    claim.status.as_ref().and_then(|status| status.phase.as_deref()) == Some("Pending")
        && claim.spec.as_ref().is_some_and(|spec| spec.volume_name.as_deref().unwrap_or_default().is_empty())
        && claim.annotation(FORMED) != Some("true")
}

//! The cluster's PVCs, which the StatefulSet controller creates.

use api::Quantity;
use k8s_openapi::api::apps::v1::{
    StatefulSet, StatefulSetPersistentVolumeClaimRetentionPolicy as RetentionPolicy,
};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;

use crate::cluster::Facts;
use crate::cluster::names::{FORMED, Names};
use crate::objects::object::{ObjectExt, requested_storage};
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

/// A StatefulSet never deletes PVCs, whatever the cluster's `deletionPolicy` is: see [`crate::cluster::build::retention`].
pub(in crate::cluster) fn retention() -> RetentionPolicy {
    RetentionPolicy { when_deleted: Some("Retain".into()), when_scaled: Some("Retain".into()) }
}

/// Whether a live StatefulSet leaves its PVCs alone.
pub(in crate::cluster) fn retains_pvcs(live: &StatefulSet) -> bool {
    live.spec.as_ref().is_some_and(|spec| spec.persistent_volume_claim_retention_policy == Some(retention()))
}

//! Corrects a storage size or class that never took effect.
//!
//! A StatefulSet's claim templates are immutable, and so is a PVC that is not bound. Both are therefore replaced: first
//! the StatefulSet is deleted, which would recreate the PVCs; then the PVCs that were never bound; and then the plan creates
//! the StatefulSet anew. A PVC that is or was bound is never deleted.

use api::{Pool, Quantity};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use super::pvcs::{self, Pvc, capacity, is_unused, requested};
use super::volume_attributes::has_other_class;
use super::{approval, pods};
use crate::cluster::names::{Names, node_ids};
use crate::cluster::{Concern, Facts, Problem, is_reassigning};
use crate::objects::labels::CLUSTER;
use crate::objects::object::{ObjectExt, StatefulSetExt};
use crate::{Kind, ObjectId, Reason};

/// An object to delete, so that it is created again from the current spec. It must still be as it was observed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Correction {
    /// A StatefulSet, or a PVC that was never bound.
    pub id: ObjectId,
    /// Whether the StatefulSet's pods must keep running. Its successor adopts them.
    pub keeps_pods: bool,
}

/// The correction that deletes an object, if one is due.
pub fn correction(facts: &Facts, id: &ObjectId) -> Option<Correction> {
    let mut all = facts.cluster.spec.pools.iter().flat_map(|pool| for_pool(facts, pool));
    all.find(|correction| correction.id == *id)
}

/// Reports that a pool is being corrected.
pub(in crate::cluster) fn problem(facts: &Facts, pool: &Pool) -> Option<Problem> {
    let id = for_pool(facts, pool).into_iter().next()?.id;
    let message = format!("replacing {id}, which has an outdated storage size or class");
    Some(Problem::transient(Reason::CorrectingStorage, message).concerning(Concern::Storage))
}

pub(in crate::cluster) fn for_pool(facts: &Facts, pool: &Pool) -> Vec<Correction> {
    if facts.cluster.spec.paused || facts.desired_replicas(pool) == 0 {
        return Vec::new();
    }

    let id = ObjectId::new(Kind::StatefulSet, Names(&facts.cluster).stateful_set(pool));
    if !facts.objects.contains_key(&id) {
        let stale =
            pvcs_of(facts, pool).filter(|pvc| is_replaceable(facts, pvc.object) && differs(pool, pvc.object));
        return stale.map(|pvc| Correction { id: pvc.id.clone(), keeps_pods: false }).collect();
    }

    let set = facts.own_as::<StatefulSet>(&id);
    let set = set.filter(|set| !set.is_terminating() && pvcs::retains_pvcs(set));
    let Some(template) = set.and_then(|set| set.claim_templates().first()) else { return Vec::new() };

    // The previous StatefulSet may have recreated a PVC just before it was deleted. A newer PVC with another class was
    // changed by an admission webhook, which would change its replacement too.
    let created = |metadata: &ObjectMeta| metadata.creation_timestamp.as_ref().map(|time| time.0);
    let has_leftover = pvcs_of(facts, pool).any(|Pvc { object, .. }| {
        is_replaceable(facts, object)
            && (pool.storage.class.as_deref().is_some_and(|desired| class(object) != Some(desired))
                || has_other_class(pool, object))
            && set.is_some_and(|set| created(&object.metadata) < created(&set.metadata))
    });
    if !differs(pool, template) && !has_leftover {
        return Vec::new();
    }

    let is_running =
        |id| pods::find(facts, &Names(&facts.cluster).pod(pool, id)).is_some_and(pods::is_broker_running);
    let keeps_pods = used_pvcs(facts, pool).next().is_some() || node_ids(pool).any(is_running);

    // A smaller template does no harm, because a new PVC is expanded once it is bound.
    let is_harmful = class(template) != pool.storage.class.as_deref()
        || has_other_class(pool, template)
        || requested(template).is_some_and(|size| size.bytes() > pool.storage.size.bytes());

    // The new StatefulSet has the whole current spec, so no other change may be waiting.
    let may_replace =
        || approval::hold(facts).is_none() && facts.leaving.is_empty() && !is_reassigning(facts);
    let is_due = !keeps_pods || is_harmful && may_replace();
    is_due.then_some(Correction { id, keeps_pods }).into_iter().collect()
}

/// For the status, where the CRD's rules read them: the size below which `storage.size` cannot be corrected, which is 0
/// without a bound PVC; and the class of the bound PVCs, if they agree.
pub(in crate::cluster) fn bound_storage(facts: &Facts, pool: &Pool) -> (Option<String>, Option<String>) {
    let used: Vec<Pvc<'_>> = used_pvcs(facts, pool).collect();
    let Some(first) = used.first() else { return (Some("0".to_owned()), None) };
    let sizes = used.iter().flat_map(|pvc| [requested(pvc.object), capacity(pvc.object)]).flatten();
    let common = class(first.object).filter(|name| used.iter().all(|pvc| class(pvc.object) == Some(name)));
    (sizes.min_by_key(Quantity::bytes).map(|size| size.to_string()), common.map(str::to_owned))
}

fn pvcs_of<'a>(facts: &'a Facts, pool: &'a Pool) -> impl Iterator<Item = Pvc<'a>> {
    pvcs::all(facts).filter(|pvc| pvc.pool == pool.name)
}

pub(in crate::cluster) fn used_pvcs<'a>(facts: &'a Facts, pool: &'a Pool) -> impl Iterator<Item = Pvc<'a>> {
    pvcs_of(facts, pool).filter(|pvc| !is_unused(pvc.object))
}

pub(in crate::cluster) fn class(pvc: &PersistentVolumeClaim) -> Option<&str> {
    pvc.spec.as_ref()?.storage_class_name.as_deref()
}

/// Whether a PVC or a claim template has another size or class than the pool.
fn differs(pool: &Pool, pvc: &PersistentVolumeClaim) -> bool {
    class(pvc) != pool.storage.class.as_deref()
        || has_other_class(pool, pvc)
        || requested(pvc).is_some_and(|size| size.bytes() != pool.storage.size.bytes())
}

/// Whether a PVC was never bound, and a StatefulSet of this cluster created it. One that a user has created may wait for a
/// snapshot or for a particular volume.
fn is_replaceable(facts: &Facts, pvc: &PersistentVolumeClaim) -> bool {
    is_unused(pvc)
        && !pvc.is_terminating()
        && pvc.label(CLUSTER) == Some(&facts.cluster.metadata.name)
        && pvc.label("app.kubernetes.io/managed-by") == Some("ottla-operator")
        && pvc.spec.as_ref().is_some_and(|spec| {
            spec.data_source.is_none() && spec.data_source_ref.is_none() && spec.selector.is_none()
        })
}

//! Changes of pools that conflict with what is running.

use std::collections::BTreeSet;

use api::{Pool, Role};
use k8s_openapi::api::apps::v1::StatefulSet;

use crate::cluster::live::corrections::{class, used_pvcs};
use crate::cluster::live::pools::removed_pool;
use crate::cluster::live::pvcs::Pvc;
use crate::cluster::names::{Names, node_ids};
use crate::cluster::{Facts, Problem};
use crate::objects::object::StatefulSetExt;
use crate::{Kind, ObjectId, Reason};

/// The problem of a pool whose name or node IDs are still used by a removed pool. The ambiguity blocks the whole spec.
pub(super) fn pool_conflict(facts: &Facts) -> Option<Problem> {
    let pools = &facts.cluster.spec.pools;
    let names = Names(&facts.cluster);
    let set_of = |pool: &Pool| {
        facts.own_as::<StatefulSet>(&ObjectId::new(Kind::StatefulSet, names.stateful_set(pool)))
    };

    // A removed pool has a StatefulSet and no desired nodes.
    let is_new = |pool: &&Pool| facts.desired_replicas(pool) > 0 || set_of(pool).is_none();
    let problem = |message| Some(Problem::stalled(Reason::PoolTaken, message));
    for pool in pools.iter().filter(is_new) {
        let before = set_of(pool).and_then(removed_pool);
        let is_other = |before: &Pool| {
            let roles = |pool: &Pool| pool.roles.iter().copied().collect::<BTreeSet<Role>>();
            (before.first_node_id, before.storage.volumes, roles(before))
                != (pool.first_node_id, pool.storage.volumes, roles(pool))
        };

        if before.is_some_and(|before| is_other(&before)) {
            return problem(format!(
                "pool {} still has a StatefulSet with different node IDs, roles or volumes: remove the \
                pool from spec.pools until its StatefulSet is deleted, or use another name",
                pool.name
            ));
        }

        // The nodes of a removed pool, and their remaining PVCs.
        let uses_id = |other: &&Pool, id| {
            node_ids(other).any(|pool_conflict| pool_conflict == id)
                || names.pvcs(other, id).any(|pvc| facts.own(&pvc).is_some())
        };
        let others = pools.iter().filter(|other| !is_new(other));

        if let Some(other) = others.into_iter().find(|other| node_ids(pool).any(|id| uses_id(other, id))) {
            let free = pools.iter().filter_map(|pool| node_ids(pool).last()).max().unwrap_or_default() + 1;
            return problem(format!(
                "pool {} reuses node IDs of pool {}, which is still being removed: take the new pool out of spec.pools, \
                and add it again after the removal or with firstNodeId: {free}",
                pool.name, other.name
            ));
        }
    }
    None
}

/// The problem of a pool whose `storage.class` was changed although it has volumes of another class.
pub(in crate::cluster) fn class_conflict(facts: &Facts) -> Option<Problem> {
    facts.cluster.spec.pools.iter().find_map(|pool| changed_class(facts, pool))
}

fn changed_class(facts: &Facts, pool: &Pool) -> Option<Problem> {
    let id = ObjectId::new(Kind::StatefulSet, Names(&facts.cluster).stateful_set(pool));
    let before = class(facts.own_as::<StatefulSet>(&id)?.claim_templates().first()?);
    let desired = pool.storage.class.as_deref();

    // Without a class in the spec, a PVC may have whichever was the default.
    let conflicts = |pvc: &Pvc<'_>| match desired {
        Some(_) => class(pvc.object) != desired,
        None => class(pvc.object) == before,
    };
    let pvc = used_pvcs(facts, pool).find(conflicts).filter(|_| before != desired)?;
    let message = format!(
        "the storage class of pool {} cannot be changed, because PVC {} is bound with StorageClass {}: restore \
         storage.class, and add a pool with the new class to move the data",
        pool.name,
        pvc.id.name,
        class(pvc.object).unwrap_or("\"\"")
    );
    Some(Problem::stalled(Reason::PoolTaken, message))
}

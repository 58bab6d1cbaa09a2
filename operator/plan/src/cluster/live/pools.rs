//! The sizes of the pools, including the nodes and pools that still run although they were removed from the spec.

use api::{KafkaCluster, Pool, Role, Storage};
use k8s_openapi::api::apps::v1::StatefulSet;
use render::{NodeRole, NodeSpec};
use serde_json::json;

use super::pods::BrokerRequest;
use super::pvcs;
use crate::cluster::Facts;
use crate::cluster::names::{
    CLUSTER_ID, DRAINED, FORMED, NODE_SPEC, Names, POOL, controller_pools, node_ids,
};
use crate::objects::object::{ObjectExt, StatefulSetExt, requested_storage};
use crate::{Kind, ObjectId};

impl Facts {
    /// Adds the nodes that still run although they were removed from the spec. This extends [`crate::cluster::object_ids`].
    pub(in crate::cluster) fn retain_running_nodes(&mut self) {
        let is_desired =
            |pool: &Pool| self.cluster.spec.pools.iter().any(|desired| desired.name == pool.name);
        let removed: Vec<Pool> =
            self.own_stateful_sets().filter_map(removed_pool).filter(|pool| !is_desired(pool)).collect();
        self.cluster.spec.pools.extend(removed);
        let sizes: Vec<u32> = self.cluster.spec.pools.iter().map(|pool| self.size(pool)).collect();
        for (pool, size) in sizes.into_iter().enumerate() {
            self.keep(pool, size);
        }
    }

    /// The current size of a pool: the replicas of its StatefulSet or, if there are none because the cluster was stopped
    /// or deleted, the number of nodes whose PVCs are marked as formed.
    fn size(&self, pool: &Pool) -> u32 {
        let id = ObjectId::new(Kind::StatefulSet, Names(&self.cluster).stateful_set(pool));
        let running = self.running(pool).unwrap_or_default();
        if running > 0 || self.own(&id).is_some_and(|set| set.annotation(DRAINED).is_some()) {
            return running;
        }
        let pvc = |id: i32| {
            let id = Names(&self.cluster).pvc(pool, id, 0);
            self.own(&id).filter(|pvc| pvc.annotation(FORMED) == Some("true"))
        };

        let Some(first) = pvc(pool.first_node_id) else { return 0 };
        let ids = pool.first_node_id..;
        let for_cluster =
            |id: &i32| pvc(*id).is_some_and(|pvc| pvc.annotation(CLUSTER_ID) == first.annotation(CLUSTER_ID));
        ids.take_while(for_cluster).count() as u32
    }

    /// The replicas of the pool's StatefulSet; `None` if the cluster has no such StatefulSet.
    pub(in crate::cluster) fn running(&self, pool: &Pool) -> Option<u32> {
        let id = ObjectId::new(Kind::StatefulSet, Names(&self.cluster).stateful_set(pool));
        u32::try_from(self.own_as::<StatefulSet>(&id)?.replicas()?).ok()
    }

    pub(in crate::cluster) fn keep(&mut self, pool: usize, size: u32) {
        let pool = &mut self.cluster.spec.pools[pool];
        if size > pool.replicas {
            let desired = pool.replicas;
            pool.replicas = size;
            self.leaving.extend(node_ids(pool).skip(desired as usize));
        }
    }

    /// The cluster as its spec defines it, without the nodes that are being removed.
    pub(in crate::cluster) fn desired_cluster(&self) -> KafkaCluster {
        let mut desired = self.cluster.clone();
        desired.spec.pools.iter_mut().for_each(|pool| pool.replicas = self.desired_replicas(pool));
        // A spec cannot have an empty pool.
        desired.spec.pools.retain(|pool| pool.replicas > 0);
        desired
    }

    /// The number of nodes that the spec requests for a pool.
    pub(in crate::cluster) fn desired_replicas(&self, pool: &Pool) -> u32 {
        let leaving = node_ids(pool).filter(|id| self.leaving.contains(id)).count();
        pool.replicas - leaving as u32
    }
}

/// Reconstructs a pool from its StatefulSet, with zero replicas.
pub(in crate::cluster) fn removed_pool(set: &StatefulSet) -> Option<Pool> {
    let template = set.template()?;
    let spec = NodeSpec::from_json(template.annotation(NODE_SPEC)?).ok()?;
    let broker = BrokerRequest::from_pod(template)?;
    let role = |role: &NodeRole| match role {
        NodeRole::Broker => Role::Broker,
        NodeRole::Controller => Role::Controller,
    };
    let pvc = set.claim_templates().first()?;
    Some(Pool {
        name: set.label(POOL).unwrap_or_default().to_owned(),
        roles: spec.roles.iter().map(role).collect(),
        replicas: 0,
        template: None,
        storage: Storage {
            metadata: None,
            auto_expand: None,
            auto_replace: None,
            volume_attributes_class_name: None,
            size: requested_storage(pvc)?.parse().ok()?,
            class: pvc.spec.as_ref()?.storage_class_name.clone(),
            volumes: u8::try_from(set.claim_templates().len()).ok()?,
        },
        first_node_id: set.first_ordinal()?,
        resources: serde_json::from_value(json!(broker.resources)).ok()?,
    })
}

/// The StatefulSets of removed pools that have no pods and no PVCs left.
pub(in crate::cluster) fn empty_sets(facts: &Facts) -> impl Iterator<Item = ObjectId> {
    let pools = facts.cluster.spec.pools.iter().filter(|pool| pool.replicas == 0);
    let sets =
        pools.map(|pool| (ObjectId::new(Kind::StatefulSet, Names(&facts.cluster).stateful_set(pool)), pool));
    let is_empty = |(id, pool): &(ObjectId, &Pool)| {
        let status = facts.own_as::<StatefulSet>(id).and_then(|set| set.status.as_ref());
        let has_no_pods = status.is_some_and(|status| status.replicas == 0);
        has_no_pods && pvcs::all(facts).all(|pvc| pvc.pool != pool.name)
    };
    sets.filter(is_empty).map(|(id, _)| id)
}

/// Whether the stored status reports a reassignment.
pub fn is_reassigning(facts: &Facts) -> bool {
    facts.status.plan.as_ref().is_some_and(|plan| plan.moves.is_some())
}

pub(in crate::cluster) fn loses_controllers(facts: &Facts) -> bool {
    controller_pools(&facts.cluster).flat_map(node_ids).any(|id| facts.leaving.contains(&id))
}

//! Scaling up and down.
//!
//! New nodes are simply created; new controllers are observers until they are added to the quorum. A node that is removed
//! from the spec keeps running until it has no replicas and is not a voter: its pool is planned at its current size, and
//! only the reconciler scales the StatefulSet down, after the brokers confirm that it is safe. The node's PVCs and
//! registration remain at first, so that it can be brought back if it was assigned partitions at the last moment.
//! Removing a pool removes all its nodes, and then its StatefulSet.

pub(super) mod batches;
pub(super) mod reassignment;

use std::collections::{BTreeMap, BTreeSet};

use api::{ClusterState, KafkaCluster, Pool, RebalanceMode, Role, Storage};
use k8s_openapi::api::apps::v1::StatefulSet;
use model::{NodeId, TopicPartition};
use render::{Address, NodeRole, NodeSpec};
use serde_json::json;

use super::build::pod_template::BrokerRequest;
use super::compare::pvcs;
use super::names::{
    CLUSTER_ID, DRAINED, FORMED, NODE_SPEC, Names, POOL, broker_pools, controller_pools, node_ids,
};
use super::{Facts, ObjectChange, Problem, pods, were_all_nodes_ready};
use crate::balance::{LogDirs, Moves, PlacedPartition, TooFewBrokers, balance, resize};
use crate::object::{Object, ObjectExt, Patch, StatefulSetExt, requested_storage, string_map};
use crate::{Kind, ObjectId, Reason};

/// A StatefulSet scaled down by the nodes that are being removed.
#[derive(Clone, Debug, PartialEq)]
pub struct Shrink {
    /// The StatefulSet.
    pub id: ObjectId,
    /// The object to apply.
    pub object: Object,
    /// The nodes that are removed.
    pub nodes: BTreeSet<NodeId>,
}

/// The remains of a removed node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Retired {
    /// Its id.
    pub node: NodeId,
    /// Its first PVC, whose annotations record the node's state.
    pub pvc: ObjectId,
    /// Its other PVCs.
    pub other_pvcs: Vec<ObjectId>,
    /// Whether the volume may hold data that is still needed.
    pub is_formed: bool,
    /// Whether it had the broker role.
    pub is_broker: bool,
    /// The position of its pool among the cluster's.
    pool: usize,
}

impl Facts {
    /// Adds the nodes that still run although they were removed from the spec. This extends [`super::object_ids`].
    pub(super) fn retain_running_nodes(&mut self) {
        let is_wanted = |pool: &Pool| self.cluster.spec.pools.iter().any(|wanted| wanted.name == pool.name);
        let removed: Vec<Pool> =
            self.own_stateful_sets().filter_map(removed_pool).filter(|pool| !is_wanted(pool)).collect();
        self.cluster.spec.pools.extend(removed);
        let sizes: Vec<u32> = self.cluster.spec.pools.iter().map(|pool| self.size(pool)).collect();
        for (pool, size) in sizes.into_iter().enumerate() {
            self.keep(pool, size);
        }
    }

    /// Restores a removed node that turned out to have replicas.
    pub fn bring_back(&mut self, retired: &Retired) {
        let first = self.cluster.spec.pools[retired.pool].first_node_id;
        self.keep(retired.pool, u32::try_from(retired.node.0 - first + 1).unwrap_or_default());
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
        let of_cluster =
            |id: &i32| pvc(*id).is_some_and(|pvc| pvc.annotation(CLUSTER_ID) == first.annotation(CLUSTER_ID));
        ids.take_while(of_cluster).count() as u32
    }

    /// The replicas of the pool's StatefulSet; `None` if the cluster has no such StatefulSet.
    pub(super) fn running(&self, pool: &Pool) -> Option<u32> {
        let id = ObjectId::new(Kind::StatefulSet, Names(&self.cluster).stateful_set(pool));
        u32::try_from(self.own_as::<StatefulSet>(&id)?.replicas()?).ok()
    }

    fn keep(&mut self, pool: usize, size: u32) {
        let pool = &mut self.cluster.spec.pools[pool];
        if size > pool.replicas {
            let wanted = pool.replicas;
            pool.replicas = size;
            self.leaving.extend(node_ids(pool).skip(wanted as usize));
        }
    }

    /// The cluster as its spec defines it, without the nodes that are being removed.
    pub(super) fn desired_cluster(&self) -> KafkaCluster {
        let mut desired = self.cluster.clone();
        desired.spec.pools.iter_mut().for_each(|pool| pool.replicas = self.desired_replicas(pool));
        // A spec cannot have an empty pool.
        desired.spec.pools.retain(|pool| pool.replicas > 0);
        desired
    }

    /// The number of nodes that the spec requests for a pool.
    pub(super) fn desired_replicas(&self, pool: &Pool) -> u32 {
        let leaving = node_ids(pool).filter(|id| self.leaving.contains(id)).count();
        pool.replicas - leaving as u32
    }
}

/// Reconstructs a pool from its StatefulSet, with zero replicas.
fn removed_pool(set: &StatefulSet) -> Option<Pool> {
    let template = set.template()?;
    let spec = NodeSpec::from_json(template.annotation(NODE_SPEC)?).ok()?;
    let broker = BrokerRequest::of(template)?;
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
            size: requested_storage(pvc)?.parse().ok()?,
            class: pvc.spec.as_ref()?.storage_class_name.clone(),
            volumes: u8::try_from(set.claim_templates().len()).ok()?,
        },
        first_node_id: set.first_ordinal()?,
        resources: serde_json::from_value(json!(broker.resources)).ok()?,
    })
}

/// The StatefulSets of removed pools that have no pods and no PVCs left.
pub(super) fn empty_sets(facts: &Facts) -> impl Iterator<Item = ObjectId> {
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

/// The problem of a pool whose name or node IDs are still used by a removed pool. The ambiguity blocks the whole spec.
pub(super) fn pool_conflict(facts: &Facts) -> Option<Problem> {
    let (pools, names) = (&facts.cluster.spec.pools, Names(&facts.cluster));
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

/// The removed nodes that still have PVCs, last first. Their IDs directly follow those of a pool.
pub fn retired(facts: &Facts, cluster_id: &str) -> Vec<Retired> {
    let pools = &facts.cluster.spec.pools;
    let is_ours = |pvc: &Object| pvc.annotation(CLUSTER_ID) == Some(cluster_id);
    let mut retired = Vec::new();
    for (index, pool) in pools.iter().enumerate() {
        let beyond = pool.first_node_id.saturating_add_unsigned(pool.replicas)..;
        let unused = beyond.take_while(|id| !pools.iter().flat_map(node_ids).any(|used| used == *id));
        retired.extend(unused.map_while(|id| {
            // PVCs are created and deleted one by one, so the first may be missing.
            let mut pvcs = Names(&facts.cluster).pvcs(pool, id);
            let pvc = pvcs.find(|pvc| facts.own(pvc).is_some())?;
            let live = &facts.objects[&pvc];
            let is_formed = live.annotation(FORMED) == Some("true");
            let is_broker = pool.roles.contains(&Role::Broker);
            let other_pvcs = pvcs.filter(|pvc| facts.own(pvc).is_some_and(is_ours)).collect();
            is_ours(live).then_some(Retired {
                node: NodeId(id),
                pvc,
                other_pvcs,
                is_formed,
                is_broker,
                pool: index,
            })
        }));
    }
    retired.reverse();
    retired.retain(|retired| !facts.objects[&retired.pvc].is_terminating());
    retired
}

/// Marks the PVCs of a removed node as safe to delete. The first PVC is patched last, so its mark implies all others.
pub fn release_pvcs(retired: &Retired) -> Vec<ObjectChange> {
    let patch = Patch::annotate(FORMED, "false");
    let pvcs = retired.other_pvcs.iter().chain([&retired.pvc]);
    pvcs.map(|id| ObjectChange { id: id.clone(), patch: patch.clone() }).collect()
}

/// The StatefulSets without the nodes that are being removed.
pub fn shrinks(facts: &Facts) -> Vec<Shrink> {
    let mut shrinks = Vec::new();
    for pool in &facts.cluster.spec.pools {
        let id = ObjectId::new(Kind::StatefulSet, Names(&facts.cluster).stateful_set(pool));
        let leaving = node_ids(pool).filter(|id| facts.leaving.contains(id));
        let nodes: BTreeSet<NodeId> = leaving.map(NodeId).collect();
        if let Some(live) = facts.own_as(&id).filter(|_| !nodes.is_empty()) {
            let replicas = facts.desired_replicas(pool);
            let mut object = super::build::stateful_set::with_replicas(&id, live, replicas.cast_signed());
            if replicas == 0 {
                object.metadata.annotations = Some(string_map([(DRAINED, "true")]));
            }
            let object = super::owned(facts, object);
            shrinks.push(Shrink { id, object, nodes });
        }
    }
    shrinks
}

/// The StatefulSets to scale to zero for a stopped cluster; empty once that is done. Controllers stop after the brokers,
/// which need them to shut down.
pub fn stopped_sets(facts: &Facts) -> Vec<(ObjectId, Object)> {
    let (names, spec) = (Names(&facts.cluster), &facts.cluster.spec);
    if spec.state == ClusterState::Running {
        return Vec::new();
    }
    let is_broker_only = |pool: &&Pool| !pool.roles.contains(&Role::Controller);
    let mut broker_pods = spec
        .pools
        .iter()
        .filter(is_broker_only)
        .flat_map(|pool| node_ids(pool).map(|id| names.pod(pool, id)));
    let has_broker_pods = broker_pods.any(|pod| pods::find(facts, &pod).is_some());
    let pools = spec.pools.iter().filter(|pool| !has_broker_pods || is_broker_only(pool));
    let sets = pools.map(|pool| ObjectId::new(Kind::StatefulSet, names.stateful_set(pool)));
    let ends = sets.filter_map(|id| {
        let live = facts.own_as::<StatefulSet>(&id).filter(|live| live.replicas() != Some(0))?;
        let object = super::owned(facts, super::build::stateful_set::with_replicas(&id, live, 0));
        Some((id, object))
    });
    ends.collect()
}

/// The brokers whose StatefulSets still have pods, except `spec.fencedBroker`.
pub fn running_brokers(facts: &Facts) -> BTreeSet<NodeId> {
    let pools = broker_pools(&facts.cluster).filter(|pool| facts.running(pool).is_some_and(|size| size > 0));
    pools.flat_map(node_ids).filter(|id| facts.cluster.spec.fenced_broker != Some(*id)).map(NodeId).collect()
}

/// Whether a reassignment may be needed, so that the partition assignments are worth fetching.
pub fn may_need_reassignment(facts: &Facts) -> bool {
    let became_ready = || !were_all_nodes_ready(&facts.status) && pods::are_all_ready(facts);
    is_reassigning(facts)
        || !facts.replication_factors.is_empty()
        || match facts.cluster.spec.rebalance.mode {
            RebalanceMode::Off => false,
            RebalanceMode::Always => true,
            RebalanceMode::OnScale => loses_brokers(facts) || gains_brokers(facts) || became_ready(),
        }
}

/// Whether the stored status reports a reassignment.
pub fn is_reassigning(facts: &Facts) -> bool {
    facts.status.plan.as_ref().is_some_and(|plan| plan.moves.is_some())
}

/// The brokers that have their share of partitions; all desired brokers if the partitions `have_arrived`. The status
/// stores them, so a new broker is rebalanced even if the operator missed its start or a new topic already uses it.
pub fn balanced_brokers(facts: &Facts, have_arrived: bool) -> Vec<i32> {
    let before = &facts.status.balanced_brokers;
    match have_arrived || before.is_empty() || facts.cluster.spec.rebalance.mode == RebalanceMode::Off {
        true => desired_brokers(facts).map(|id| id.0).collect(),
        false => before.clone(),
    }
}

fn gains_brokers(facts: &Facts) -> bool {
    let balanced = balanced_brokers(facts, false);
    desired_brokers(facts).any(|id| !balanced.contains(&id.0))
}

fn loses_brokers(facts: &Facts) -> bool {
    broker_pools(&facts.cluster).flat_map(node_ids).any(|id| facts.leaving.contains(&id))
}

pub(super) fn loses_controllers(facts: &Facts) -> bool {
    controller_pools(&facts.cluster).flat_map(node_ids).any(|id| facts.leaving.contains(&id))
}

/// The address of each controller's quorum listener, including controllers that are being removed.
pub fn controllers(facts: &Facts) -> BTreeMap<NodeId, Address> {
    let names = Names(&facts.cluster);
    let pools = controller_pools(&facts.cluster);
    pools.flat_map(|pool| node_ids(pool).map(move |id| (NodeId(id), names.controller(pool, id)))).collect()
}

/// The brokers in the spec.
pub(super) fn desired_brokers(facts: &Facts) -> impl Iterator<Item = NodeId> {
    let ids = broker_pools(&facts.cluster).flat_map(node_ids);
    ids.filter(|id| !facts.leaving.contains(id)).map(NodeId)
}

/// Whether enough brokers remain for every partition's replication factor.
pub fn has_enough_brokers(facts: &Facts, partitions: &BTreeMap<TopicPartition, PlacedPartition>) -> bool {
    let count = desired_brokers(facts).count();
    partitions.values().all(|placed| placed.replication_factor <= count)
}

/// The problem of a scale-down that would leave a partition in fewer racks. `brokers` are the registered brokers with
/// their racks. With rebalancing off, rack placement is the user's decision.
pub fn lost_rack(
    facts: &Facts,
    brokers: &BTreeMap<NodeId, Option<String>>,
    partitions: &BTreeMap<TopicPartition, PlacedPartition>,
) -> Option<Problem> {
    if facts.cluster.spec.rebalance.mode == RebalanceMode::Off {
        return None;
    }
    let rack = |id: &NodeId| brokers.get(id)?.as_ref();
    // A broker whose rack is not known yet may be in any.
    let left: BTreeSet<&String> = desired_brokers(facts).map(|id| rack(&id)).collect::<Option<_>>()?;
    partitions.iter().filter(|(_, placed)| placed.replication_factor > left.len()).find_map(|(at, placed)| {
        let now: BTreeSet<&String> = placed.replicas.iter().filter_map(rack).collect();
        let lost = now.difference(&left).next().filter(|_| now.len() > left.len())?;
        let message = format!(
            "cannot scale down: partition {at} is in {} racks, and without rack {lost} only {} would be left: keep a \
            broker in that rack, lower the replication factor, or reassign the partitions with ottla reassign",
            now.len(),
            left.len()
        );
        Some(Problem::stalled(Reason::TooFewRacks, message))
    })
}

/// Whether to balance replicas across brokers now, in addition to changing replication factors.
pub fn rebalances(facts: &Facts, partitions: &BTreeMap<TopicPartition, PlacedPartition>) -> bool {
    let is_in_progress = || {
        let moves = facts.status.plan.as_ref().and_then(|plan| plan.moves.as_ref());
        moves.is_some_and(|moves| moves.rebalance)
    };
    let is_empty = |id: NodeId| !partitions.values().any(|placed| placed.replicas.contains(&id));
    match facts.cluster.spec.rebalance.mode {
        RebalanceMode::Off => false,
        RebalanceMode::OnScale => {
            is_in_progress()
                || loses_brokers(facts)
                || gains_brokers(facts)
                || desired_brokers(facts).any(is_empty)
        }
        RebalanceMode::Always => true,
    }
}

/// The reassignments to make. `brokers` are the active brokers with their racks.
pub fn moves(
    facts: &Facts,
    brokers: &BTreeMap<NodeId, Option<String>>,
    (partitions, log_dirs): (&BTreeMap<TopicPartition, PlacedPartition>, &LogDirs),
) -> Result<Moves, Problem> {
    let mut racks = BTreeMap::new();
    for id in desired_brokers(facts) {
        let Some(rack) = brokers.get(&id) else {
            let message = format!("partition reassignment is waiting for broker {id} to become ready");
            return Err(Problem::transient(Reason::WaitingForBroker, message));
        };
        racks.insert(id, rack.clone());
    }
    let should_balance = rebalances(facts, partitions);
    let place = if should_balance { balance } else { resize };
    let mut moves = place(partitions, &racks).map_err(|TooFewBrokers { partition: at, replication_factor, brokers }| {
        let message = format!(
            "partition {at} has {replication_factor} replicas, but only {brokers} broker(s) would be left: keep more \
            brokers, or lower the topic's replication factor"
        );
        Problem::stalled(Reason::TooFewBrokers, message)
    })?;
    moves.choose_log_dirs(partitions, log_dirs, should_balance);
    Ok(moves)
}

//! Scaling up and down.
//!
//! New nodes are simply created; new controllers are observers until they are added to the quorum. A node that is removed
//! from the spec keeps running until it has no replicas and is not a voter: its pool is planned at its current size, and
//! only the reconciler scales the StatefulSet down, after the brokers confirm that it is safe. The node's PVCs and
//! registration remain at first, so that it can be brought back if it was assigned partitions at the last moment.
//! Removing a pool removes all its nodes, and then its StatefulSet.

pub(super) mod balancing;
pub(super) mod batches;
pub(super) mod expansion;
pub(super) mod reassignment;

use std::collections::{BTreeMap, BTreeSet};

use api::{RebalanceMode, Role};
use model::{NodeId, TopicPartition};
use render::Address;

use super::build::stateful_set;
use super::change::ObjectChange;
use super::live::pods;
use super::live::pools::is_reassigning;
use super::names::{CLUSTER_ID, DRAINED, FORMED, Names, broker_pools, controller_pools, node_ids};
use super::{Facts, Problem, owned, were_all_nodes_ready};
use crate::cluster::balance::PlacedPartition;
use crate::objects::object::{Object, ObjectExt, Patch, string_map};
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
    /// The node's id.
    pub node: NodeId,
    /// The node's first PVC, whose annotations record the node's state.
    pub pvc: ObjectId,
    /// The node's other PVCs.
    pub other_pvcs: Vec<ObjectId>,
    /// Whether the volume may hold data that is still needed.
    pub is_formed: bool,
    /// Whether it had the broker role.
    pub is_broker: bool,
    /// The position of its pool among the cluster's.
    pool: usize,
}

impl Facts {
    /// Restores a removed node that turned out to have replicas.
    pub fn bring_back(&mut self, retired: &Retired) {
        let first = self.cluster.spec.pools[retired.pool].first_node_id;
        self.keep(retired.pool, u32::try_from(retired.node.0 - first + 1).unwrap_or_default());
    }
}

/// The removed nodes that still have PVCs, last first. Their IDs directly follow those of a pool.
pub fn retired(facts: &Facts, cluster_id: &str) -> Vec<Retired> {
    let pools = &facts.cluster.spec.pools;
    let is_in_use = |id: i32| pools.iter().flat_map(node_ids).any(|used| used == id);

    let mut retired = Vec::new();
    for (pool_index, pool) in pools.iter().enumerate() {
        let first_removed = pool.first_node_id.saturating_add_unsigned(pool.replicas);
        for id in (first_removed..).take_while(|id| !is_in_use(*id)) {
            let Some(node) = retired_node(facts, cluster_id, pool_index, id) else { break };
            if !facts.objects[&node.pvc].is_terminating() {
                retired.push(node);
            }
        }
    }

    retired.reverse();
    retired
}

/// `None` if the node has no PVC, or if its volume is not this cluster's.
fn retired_node(facts: &Facts, cluster_id: &str, pool_index: usize, id: i32) -> Option<Retired> {
    let pool = &facts.cluster.spec.pools[pool_index];
    let has_cluster_id = |pvc: &Object| pvc.annotation(CLUSTER_ID) == Some(cluster_id);

    // PVCs are created and deleted one by one, so the first may be missing.
    let mut pvcs = Names(&facts.cluster).pvcs(pool, id);
    let pvc = pvcs.find(|pvc| facts.own(pvc).is_some())?;
    let live = &facts.objects[&pvc];
    if !has_cluster_id(live) {
        return None;
    }

    Some(Retired {
        node: NodeId(id),
        pvc,
        other_pvcs: pvcs.filter(|pvc| facts.own(pvc).is_some_and(has_cluster_id)).collect(),
        is_formed: live.annotation(FORMED) == Some("true"),
        is_broker: pool.roles.contains(&Role::Broker),
        pool: pool_index,
    })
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
        let nodes: BTreeSet<NodeId> =
            node_ids(pool).filter(|id| facts.leaving.contains(id)).map(NodeId).collect();
        if nodes.is_empty() {
            continue;
        }

        let id = ObjectId::new(Kind::StatefulSet, Names(&facts.cluster).stateful_set(pool));
        let Some(live) = facts.own_as(&id) else { continue };

        let replicas = facts.desired_replicas(pool);
        let mut set = stateful_set::with_replicas(&id, live, replicas.cast_signed());
        if replicas == 0 {
            set.metadata.annotations = Some(string_map([(DRAINED, "true")]));
        }
        shrinks.push(Shrink { id, object: owned(facts, set), nodes });
    }
    shrinks
}

/// The brokers whose StatefulSets still have pods, except `spec.fencedBroker`.
pub fn running_brokers(facts: &Facts) -> BTreeSet<NodeId> {
    let pools = broker_pools(&facts.cluster).filter(|pool| facts.running(pool).is_some_and(|size| size > 0));
    pools.flat_map(node_ids).filter(|id| facts.cluster.spec.fenced_broker != Some(*id)).map(NodeId).collect()
}

/// Whether a reassignment may be needed, so that the partition assignments are worth fetching.
pub fn may_need_reassignment(facts: &Facts) -> bool {
    if is_reassigning(facts) || !facts.replication_factors.is_empty() {
        return true;
    }

    match facts.cluster.spec.rebalance.mode {
        RebalanceMode::Off => false,
        RebalanceMode::Always => true,
        RebalanceMode::OnScale => {
            let became_ready = !were_all_nodes_ready(&facts.status) && pods::are_all_ready(facts);
            loses_brokers(facts) || gains_brokers(facts) || became_ready
        }
    }
}

/// The brokers that are known to have their share of partitions. The status stores them, so a new broker is rebalanced
/// even if the operator missed its start or a new topic already uses it.
pub fn balanced_brokers(facts: &Facts) -> Vec<i32> {
    let stored = &facts.status.balanced_brokers;
    if stored.is_empty() || facts.cluster.spec.rebalance.mode == RebalanceMode::Off {
        return brokers_after_rebalance(facts);
    }
    stored.clone()
}

/// What [`balanced_brokers`] becomes once every partition is in place.
pub fn brokers_after_rebalance(facts: &Facts) -> Vec<i32> {
    desired_brokers(facts).map(|id| id.0).collect()
}

fn gains_brokers(facts: &Facts) -> bool {
    let balanced = balanced_brokers(facts);
    desired_brokers(facts).any(|id| !balanced.contains(&id.0))
}

fn loses_brokers(facts: &Facts) -> bool {
    broker_pools(&facts.cluster).flat_map(node_ids).any(|id| facts.leaving.contains(&id))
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

    let mut racks_left = BTreeSet::new();
    for id in desired_brokers(facts) {
        // A broker whose rack is not known yet may be in any, so no rack is known to be lost.
        racks_left.insert(rack(&id)?);
    }

    for (partition, placed) in partitions {
        let racks_now: BTreeSet<&String> = placed.replicas.iter().filter_map(rack).collect();
        if racks_now.len().min(placed.replication_factor) <= racks_left.len() {
            continue;
        }

        let lost = racks_now.difference(&racks_left).next().expect("the larger set has a rack of its own");
        let message = format!(
            "cannot scale down: partition {partition} is in {} racks, and without rack {lost} only {} would be left: keep a \
            broker in that rack, lower the replication factor, or reassign the partitions with ottla reassign",
            racks_now.len(),
            racks_left.len()
        );
        return Some(Problem::stalled(Reason::TooFewRacks, message));
    }
    None
}

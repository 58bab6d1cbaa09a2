//! Checks whether nodes may be removed from their cluster permanently.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use client::{Client, ClientError};
use env::Env;
use model::{ErrorCode, NodeId};

use crate::view::is_caught_up;

/// How long a metadata change may take to reach all brokers.
const PROPAGATION_DELAY: Duration = Duration::from_secs(2);

/// The lowest `metadata.version` at which controllers can be unregistered.
const UNREGISTERS_CONTROLLERS_FROM: i16 = 33;

/// The proof that a node can be removed: it has no replica, is not the target of a reassignment, and is not a voter.
#[derive(Debug)]
pub struct MayRemove {
    node: NodeId,
}

impl MayRemove {
    /// The node that may be removed.
    pub fn node(&self) -> NodeId {
        self.node
    }
}

/// The proof that a node is unregistered and has no replicas, so that its volumes can be deleted.
#[derive(Debug)]
pub struct Unregistered {
    node: NodeId,
}

impl Unregistered {
    /// The removed node.
    pub fn node(&self) -> NodeId {
        self.node
    }
}

/// Returns a proof for each of `nodes` that can be removed, and the number of replicas on each of the others.
pub async fn may_remove<E: Env>(
    client: &Client<E>,
    nodes: &BTreeSet<NodeId>,
) -> Result<(Vec<MayRemove>, BTreeMap<NodeId, usize>), ClientError> {
    let metadata = client.all_topics().await?;
    let voters = client.describe_quorum().await?.voters;
    let partitions = metadata.topics.values().flat_map(|topic| &topic.partitions);
    let mut replica_counts: BTreeMap<NodeId, usize> = BTreeMap::new();
    for id in partitions.flat_map(|partition| &partition.replicas).filter(|id| nodes.contains(id)) {
        *replica_counts.entry(*id).or_default() += 1;
    }
    for voter in voters.iter().filter(|voter| nodes.contains(&voter.id)) {
        // The entry withholds the proof from a voter, even if it has no replicas.
        replica_counts.entry(voter.id).or_default();
    }

    let free = nodes.iter().filter(|id| !replica_counts.contains_key(id));
    Ok((free.map(|id| MayRemove { node: *id }).collect(), replica_counts))
}

/// A node's state in the cluster metadata.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeState {
    /// The node is an unfenced broker, or an observer of the quorum that has caught up.
    Active,
    /// The node is registered as a broker, and fenced.
    Fenced,
    /// The node is not registered as a broker, and is not an observer that has caught up.
    Unregistered,
}

/// Looks up a node's state. A controller-only node has no broker registration, but may be an active observer.
pub async fn node_state<E: Env>(client: &Client<E>, node: NodeId) -> Result<NodeState, ClientError> {
    let brokers = client.describe_cluster().await?.brokers;
    if let Some((_, is_fenced)) = brokers.iter().find(|(broker, _)| broker.id == node) {
        return Ok(if *is_fenced { NodeState::Fenced } else { NodeState::Active });
    }
    let quorum = client.describe_quorum().await?;
    let follows = quorum.observers.iter().filter(|observer| observer.id == node).any(is_caught_up(&quorum));
    Ok(if follows { NodeState::Active } else { NodeState::Unregistered })
}

/// Unregisters a node, if it is registered. Returns `None` while the node is active, or if it was
/// assigned replicas after the check that gave `proof`.
pub async fn unregister<E: Env>(
    client: &Client<E>,
    proof: MayRemove,
) -> Result<Option<Unregistered>, ClientError> {
    let node = proof.node;
    match node_state(client, node).await? {
        NodeState::Active => return Ok(None),
        NodeState::Fenced => client.unregister_broker(node).await?,
        NodeState::Unregistered => {}
    }
    unregister_controller(client, node).await?;

    // The controller could assign replicas to the broker until it was unregistered, so the first
    // proof is not enough to delete its volumes. Check again, after a delay in which the broker
    // that responds learns of any such assignment.
    client.env().sleep(PROPAGATION_DELAY).await;
    let (free, _) = may_remove(client, &[node].into()).await?;
    Ok((!free.is_empty()).then_some(Unregistered { node }))
}

/// Removes the node's registration as a controller, if it has one and the cluster's
/// `metadata.version` allows that.
async fn unregister_controller<E: Env>(client: &Client<E>, node: NodeId) -> Result<(), ClientError> {
    if client.metadata_version().await? < Some(UNREGISTERS_CONTROLLERS_FROM) {
        return Ok(());
    }

    match client.unregister_controller(node).await {
        Err(error) if error.code() == Some(ErrorCode::ControllerIdNotRegistered) => Ok(()),
        outcome => outcome,
    }
}

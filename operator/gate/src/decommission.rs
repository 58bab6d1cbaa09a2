//! Whether nodes may leave their cluster for good.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use client::{Client, ClientError};
use env::Env;
use model::NodeId;

use crate::view::is_caught_up;

/// How long brokers may take to hear of a change.
const SPREAD: Duration = Duration::from_secs(2);

/// The proof that a node keeps nothing for its cluster: it has no replica of any partition, gets none, and does not vote.
#[derive(Debug)]
pub struct MayLeave {
    node: NodeId,
}

impl MayLeave {
    /// The node.
    pub fn node(&self) -> NodeId {
        self.node
    }
}

/// The proof that nothing in a cluster remembers a node: its volume is of no use any more.
#[derive(Debug)]
pub struct Forgotten {
    node: NodeId,
}

impl Forgotten {
    /// The node that was.
    pub fn node(&self) -> NodeId {
        self.node
    }
}

/// Those of `nodes` that may leave, and how many partitions each of the others has.
pub async fn may_leave<E: Env>(
    client: &Client<E>,
    nodes: &BTreeSet<NodeId>,
) -> Result<(Vec<MayLeave>, BTreeMap<NodeId, usize>), ClientError> {
    let metadata = client.all_topics().await?;
    let voters = client.describe_quorum().await?.voters;
    let partitions = metadata.topics.values().flat_map(|topic| &topic.partitions);
    let mut held: BTreeMap<NodeId, usize> = BTreeMap::new();
    for id in partitions.flat_map(|partition| &partition.replicas).filter(|id| nodes.contains(id)) {
        *held.entry(*id).or_default() += 1;
    }
    for voter in voters.iter().filter(|voter| nodes.contains(&voter.id)) {
        held.entry(voter.id).or_default();
    }
    let free = nodes.iter().filter(|id| !held.contains_key(id));
    Ok((free.map(|id| MayLeave { node: *id }).collect(), held))
}

/// What a cluster knows of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// It is heard.
    Serves,
    /// It has served, and is not heard any more.
    Silent,
    /// It is not registered.
    Unknown,
}

/// What the cluster knows of a node. A controller that is no broker is not registered, but may be heard.
pub async fn standing<E: Env>(client: &Client<E>, node: NodeId) -> Result<Standing, ClientError> {
    let brokers = client.describe_cluster().await?.brokers;
    if let Some((_, is_fenced)) = brokers.iter().find(|(broker, _)| broker.id == node) {
        return Ok(if *is_fenced { Standing::Silent } else { Standing::Serves });
    }
    let quorum = client.describe_quorum().await?;
    let follows = quorum.observers.iter().filter(|one| one.id == node).any(is_caught_up(&quorum));
    Ok(if follows { Standing::Serves } else { Standing::Unknown })
}

/// Removes a node's registration, if there is one; `None` while the node is heard, or when it has got partitions in the
/// last moment.
pub async fn forget<E: Env>(client: &Client<E>, proof: MayLeave) -> Result<Option<Forgotten>, ClientError> {
    let node = proof.node;
    match standing(client, node).await? {
        Standing::Serves => return Ok(None),
        Standing::Silent => client.unregister_broker(node).await?,
        Standing::Unknown => {}
    }
    // Nobody gives anything to a broker that is not registered. What it got before, every broker has heard of by then.
    client.env().sleep(SPREAD).await;
    let (free, _) = may_leave(client, &[node].into()).await?;
    Ok((!free.is_empty()).then_some(Forgotten { node }))
}

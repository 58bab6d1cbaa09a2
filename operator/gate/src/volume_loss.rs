//! Checks whether pods may terminate although their volumes are deleted with them.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use client::{Client, ClientError};
use env::Env;
use model::{NodeId, TopicPartition};

use crate::view;

/// The proof that nodes whose volumes stay have all the data of some others.
#[derive(Debug)]
pub struct MayLoseVolumes(());

/// Why nodes may not lose their volumes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LossRefusal {
    /// No node whose volume stays is known to have all records of this partition.
    OnlyCopy(TopicPartition),
    /// The caught-up voters whose volumes stay are no majority of the metadata quorum.
    Quorum,
    /// The brokers could not be queried.
    Unknown(ClientError),
}

/// A partition with a replica on a node that is to lose its volume.
struct Hosted {
    partition: TopicPartition,
    /// The replicas that are known to have all its records. Without a leader there are none.
    complete: BTreeSet<NodeId>,
}

/// Checks whether `nodes` may lose their volumes now. A copy on one of the `doomed` nodes does not count, because its
/// volume is being deleted too. Unlike a restart, this is never safe just because the nodes are down.
pub async fn may_lose_volumes<E: Env>(
    client: Option<&Client<E>>,
    nodes: &BTreeSet<NodeId>,
    doomed: &BTreeSet<NodeId>,
) -> Result<MayLoseVolumes, LossRefusal> {
    assert!(nodes.is_subset(doomed), "a node that loses its volume counts as keeping it");
    if nodes.is_empty() {
        return Ok(MayLoseVolumes(()));
    }

    let unready = || LossRefusal::Unknown(ClientError::NotAvailable("no broker is ready".to_owned()));
    let client = client.ok_or_else(unready)?;
    let hosted = hosted_partitions(client, nodes).await.map_err(LossRefusal::Unknown)?;
    let voters = view::voters(client).await.map_err(LossRefusal::Unknown)?;

    refusal(&hosted, &voters, nodes, doomed).map_or(Ok(MayLoseVolumes(())), Err)
}

async fn hosted_partitions<E: Env>(
    client: &Client<E>,
    nodes: &BTreeSet<NodeId>,
) -> Result<Vec<Hosted>, ClientError> {
    let metadata = client.all_topics().await?;

    let mut hosted = Vec::new();
    for (name, topic) in &metadata.topics {
        for partition in topic.partitions.iter().filter(|it| it.replicas.iter().any(|id| nodes.contains(id)))
        {
            let in_sync = partition.isr.iter().copied().filter(|_| partition.leader != NodeId::NONE);
            let partition = TopicPartition::new(name.clone(), partition.index);
            hosted.push(Hosted { partition, complete: in_sync.collect() });
        }
    }
    Ok(hosted)
}

/// `voters` says of each whether it has caught up.
fn refusal(
    hosted: &[Hosted],
    voters: &BTreeMap<NodeId, bool>,
    nodes: &BTreeSet<NodeId>,
    doomed: &BTreeSet<NodeId>,
) -> Option<LossRefusal> {
    if let Some(only) = hosted.iter().find(|hosted| hosted.complete.is_subset(doomed)) {
        return Some(LossRefusal::OnlyCopy(only.partition.clone()));
    }

    let loses_voter = nodes.iter().any(|id| voters.contains_key(id));
    let staying_count =
        voters.iter().filter(|(id, is_caught_up)| **is_caught_up && !doomed.contains(id)).count();
    (loses_voter && staying_count <= voters.len() / 2).then_some(LossRefusal::Quorum)
}

impl fmt::Display for LossRefusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::OnlyCopy(partition) => {
                write!(f, "partition {partition} has no in-sync replica on a volume that stays")
            }
            Self::Quorum => f.write_str("the metadata quorum has no majority on volumes that stay"),
            Self::Unknown(error) => {
                write!(f, "the brokers cannot confirm that other nodes have its data: {error}")
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use model::PartitionIndex;

    use super::*;

    fn ids(numbers: &[i32]) -> BTreeSet<NodeId> {
        numbers.iter().copied().map(NodeId).collect()
    }

    /// The verdict on node 1, which has a partition with these `complete` replicas. All voters have caught up.
    fn verdict(complete: &[i32], voters: &[i32], doomed: &[i32]) -> Option<LossRefusal> {
        let hosted =
            Hosted { partition: TopicPartition::new("orders", PartitionIndex(0)), complete: ids(complete) };
        let voters = voters.iter().map(|id| (NodeId(*id), true)).collect();
        refusal(&[hosted], &voters, &ids(&[1]), &ids(doomed))
    }

    #[test]
    fn only_copies_and_votes_on_volumes_that_stay_count() {
        let only_copy = Some(LossRefusal::OnlyCopy(TopicPartition::new("orders", PartitionIndex(0))));
        let all = [1, 2, 3];

        assert_eq!(verdict(&all, &all, &[1]), None);
        assert_eq!(verdict(&[2], &[7], &[1]), None);
        assert_eq!(verdict(&[1], &all, &[1]), only_copy);
        assert_eq!(verdict(&[], &all, &[1]), only_copy);
        assert_eq!(verdict(&all, &all, &all), only_copy);
        assert_eq!(verdict(&all, &all, &[1, 2]), Some(LossRefusal::Quorum));
        assert_eq!(verdict(&all, &[1], &[1]), Some(LossRefusal::Quorum));
    }
}

//! Checks whether a broker's replicas are in sync.

use std::collections::{BTreeMap, BTreeSet};

use client::{Client, ClientError};
use env::Env;
use model::{NodeId, TopicPartition};

/// Finds a partition that keeps `node` from being ready: it has a leader and an out-of-sync replica on `node`. Replicas
/// that a reassignment is still adding do not count.
///
/// If every live broker lags, as when all volumes are full, the one with the lowest ID is exempt. Otherwise the bootstrap
/// Service would have no endpoint, and no client could delete a topic. The others still use up the disruption budget.
pub async fn lagging_partition<E: Env>(
    client: &Client<E>,
    node: NodeId,
) -> Result<Option<TopicPartition>, ClientError> {
    let metadata = client.all_topics().await?;
    let mut lagging: BTreeMap<NodeId, Vec<TopicPartition>> = BTreeMap::new();
    for (name, topic) in &metadata.topics {
        for partition in topic.partitions.iter().filter(|partition| partition.leader != NodeId::NONE) {
            for id in partition.replicas.iter().filter(|id| !partition.isr.contains(id)) {
                lagging.entry(*id).or_default().push(TopicPartition::new(name.clone(), partition.index));
            }
        }
    }

    if !lagging.contains_key(&node) {
        return Ok(None);
    }

    let reassignments = client.list_partition_reassignments().await?;
    let first = lagging.into_iter().filter_map(|(id, partitions)| {
        let is_added = |topic_partition: &TopicPartition| {
            reassignments.get(topic_partition).is_some_and(|reassignment| reassignment.adding.contains(&id))
        };
        Some((id, partitions.into_iter().find(|topic_partition| !is_added(topic_partition))?))
    });
    Ok(unless_exempt(node, &metadata.brokers.keys().copied().collect(), first.collect()))
}

fn unless_exempt(
    node: NodeId,
    live: &BTreeSet<NodeId>,
    mut lagging: BTreeMap<NodeId, TopicPartition>,
) -> Option<TopicPartition> {
    let is_exempt = live.first() == Some(&node) && live.iter().all(|id| lagging.contains_key(id));
    lagging.remove(&node).filter(|_| !is_exempt)
}

#[cfg(test)]
mod tests {
    use model::PartitionIndex;

    use super::*;

    #[test]
    fn one_broker_stays_ready_when_all_lag() {
        let unready = |live: &[i32], lagging: &[i32]| -> Vec<i32> {
            let live = live.iter().copied().map(NodeId).collect();
            let partition = TopicPartition::new("t", PartitionIndex(0));
            let lagging: BTreeMap<_, _> = lagging.iter().map(|id| (NodeId(*id), partition.clone())).collect();
            (0..3).filter(|id| unless_exempt(NodeId(*id), &live, lagging.clone()).is_some()).collect()
        };
        assert_eq!(unready(&[0, 1, 2], &[0, 1]), [0, 1]);
        assert_eq!(unready(&[0, 1, 2], &[0, 1, 2]), [1, 2]);
        assert_eq!(unready(&[1, 2], &[0, 1, 2]), [0, 2]);
    }
}

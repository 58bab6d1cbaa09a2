//! Checks whether a broker's replicas are in sync.

use client::{Client, ClientError};
use env::Env;
use model::{NodeId, TopicPartition};

/// Finds a partition that has a leader and an out-of-sync replica on `node`. Replicas that a reassignment is still adding
/// do not count.
pub async fn lagging_partition<E: Env>(
    client: &Client<E>,
    node: NodeId,
) -> Result<Option<TopicPartition>, ClientError> {
    let metadata = client.all_topics().await?;
    let mut lagging = Vec::new();
    for (name, topic) in &metadata.topics {
        let behind = topic.partitions.iter().filter(|partition| {
            partition.leader != NodeId::NONE
                && partition.replicas.contains(&node)
                && !partition.isr.contains(&node)
        });
        lagging.extend(behind.map(|partition| TopicPartition::new(name.clone(), partition.index)));
    }
    if lagging.is_empty() {
        return Ok(None);
    }
    let reassignments = client.list_partition_reassignments().await?;
    let is_added = |at: &TopicPartition| {
        reassignments.get(at).is_some_and(|reassignment| reassignment.adding.contains(&node))
    };
    Ok(lagging.into_iter().find(|at| !is_added(at)))
}

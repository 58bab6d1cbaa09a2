//! Finds the leaders of partitions that have none.

use std::collections::BTreeSet;
use std::time::Duration;

use env::Env;
use futures::future::BoxFuture;
use model::{LeaderEpoch, NodeId, TopicPartition, Uuid};

use crate::Client;

/// The wait before each lookup, which limits the rate of retries.
const BACKOFF: Duration = Duration::from_millis(100);

/// The leader of a partition in the client's cache, if the topic there has this id.
pub(super) fn leader<E: Env>(
    client: &Client<E>,
    partition: &TopicPartition,
    topic_id: Uuid,
) -> Option<(NodeId, LeaderEpoch)> {
    let metadata = client.metadata();
    metadata.topics.get(&partition.topic).filter(|topic| topic.id == topic_id)?;
    metadata.leader(&partition.topic, partition.partition)
}

/// Refreshes the metadata of the partitions' topics once, and then yields `done`.
pub(super) fn refresh<E: Env, T: Send + 'static>(
    client: &Client<E>,
    partitions: &BTreeSet<TopicPartition>,
    done: T,
) -> BoxFuture<'static, T> {
    let mut topics: Vec<String> = partitions.iter().map(|partition| partition.topic.clone()).collect();
    topics.dedup();
    let client = client.clone();
    Box::pin(async move {
        client.env().sleep(BACKOFF).await;
        if let Err(error) = client.fetch_topics(&topics).await {
            tracing::debug!(%error, "failed to look up partition leaders; retrying");
        }
        done
    })
}

/// Groups items that are sorted by topic.
pub(super) fn by_topic<T>(items: Vec<(&TopicPartition, Uuid, T)>) -> Vec<(String, Uuid, Vec<T>)> {
    let mut topics: Vec<(String, Uuid, Vec<T>)> = Vec::new();
    for (partition, id, item) in items {
        match topics.last_mut() {
            Some((name, _, items)) if *name == partition.topic => items.push(item),
            _ => topics.push((partition.topic.clone(), id, vec![item])),
        }
    }
    topics
}

//! The requests that carry out the plan of a topic in Kafka, for the operator and for `ottla up`.
//!
//! Invariant: translates between `plan::kinds::topics` and the client, and decides nothing. What a failure means is left
//! to the caller: the operator reports it for one resource and goes on, while `ottla up` stops at it.
//!
//! Each change has a request of its own, so that its client id can name the resource for the audit log.

use std::collections::BTreeMap;
use std::slice::from_ref;

use client::{
    AlterConfig, AlterConfigOp, AttributedTopic, Client, ClientError, ConfigEntry, ConfigResource,
    CreateTopic, NewPartitions, Reassignment, first_error,
};
use env::Env;
use model::{NodeId, PartitionIndex, TopicPartition};
use plan::kinds::topics::Change;
use plan::objects::topic::Topic;

/// An existing topic with these partitions and their replicas. Its configs come from [`own_configs`].
///
/// `reassignments` are those in progress, because a partition that moves has more replicas than its topic's factor.
pub fn live_topic<'a>(
    name: &str,
    partitions: impl ExactSizeIterator<Item = (PartitionIndex, &'a [NodeId])>,
    reassignments: &BTreeMap<TopicPartition, Reassignment>,
) -> Topic {
    Topic {
        partition_count: i32::try_from(partitions.len()).unwrap_or(i32::MAX),
        replication_factor: gate::replication_factor(name, partitions, reassignments),
        configs: BTreeMap::new(),
    }
}

/// The described configs that are set on the topic itself. A plan resets only those.
pub fn own_configs(entries: Vec<ConfigEntry>) -> BTreeMap<String, String> {
    let own = entries.into_iter().filter(|entry| entry.source.is_own());
    own.map(|entry| (entry.name, entry.value.unwrap_or_default())).collect()
}

/// The request for a new topic.
pub fn creation(name: &str, topic: &Topic) -> CreateTopic {
    CreateTopic {
        name: name.to_owned(),
        partition_count: topic.requested_partitions(),
        replication_factor: topic.replication_factor,
        assignments: Vec::new(),
        configs: topic.configs.clone(),
    }
}

/// Creates topics, and returns the failures.
pub async fn create<E: Env>(client: &Client<E>, topics: &[AttributedTopic]) -> BTreeMap<String, ClientError> {
    // Kafka limits the partitions of one request, and counts those that get the brokers' default too.
    let uses_default = topics.iter().any(|entry| entry.topic.partition_count.is_none());
    let default_count = if uses_default { gate::default_partition_count(client).await } else { 1 };
    client.create_attributed_topics(topics, default_count).await
}

/// The request that adds partitions to a topic, if `changes` grow it.
pub fn growth(name: &str, changes: &[Change]) -> Option<NewPartitions> {
    changes.iter().find_map(|change| match change {
        Change::Grow { to, .. } => {
            Some(NewPartitions { topic: name.to_owned(), count: *to, assignments: None })
        }
        _ => None,
    })
}

/// Adds partitions to a topic.
///
/// # Errors
/// Kafka refuses the request, or does not respond.
pub async fn grow<E: Env>(client: &Client<E>, growth: &NewPartitions) -> Result<(), ClientError> {
    first_error(client.create_partitions(from_ref(growth), /* validate_only */ false).await)
}

/// The configs that `changes` set or reset.
pub fn config_alterations(changes: &[Change]) -> Vec<AlterConfig> {
    let alteration = |change: &Change| match change {
        Change::Set { key, value, .. } => {
            Some(AlterConfig { name: key.clone(), op: AlterConfigOp::Set, value: Some(value.clone()) })
        }
        Change::Reset { key, .. } => {
            Some(AlterConfig { name: key.clone(), op: AlterConfigOp::Delete, value: None })
        }
        Change::Grow { .. } | Change::Resize { .. } => None,
    };
    changes.iter().filter_map(alteration).collect()
}

/// Sets and resets configs of a topic, all or none.
///
/// # Errors
/// Kafka refuses the request, or does not respond.
pub async fn alter_configs<E: Env>(
    client: &Client<E>,
    name: &str,
    alterations: Vec<AlterConfig>,
) -> Result<(), ClientError> {
    let request = BTreeMap::from([(ConfigResource::topic(name), alterations)]);
    first_error(client.incremental_alter_configs(&request, /* validate_only */ false).await)
}

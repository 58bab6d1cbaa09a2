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
use model::retention::Loss;
use model::{NodeId, PartitionIndex, TopicPartition};
use plan::kinds::topics::{Change, DefaultConfigs};
use plan::objects::topic::Topic;

/// The maximum number of partitions that one request may create, as in Kafka.
const CREATED_PARTITIONS_MAX: i64 = 10_000;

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

/// What the described topic would have without configs of its own. A key whose default is not reported is left out.
pub fn default_configs(entries: &[ConfigEntry]) -> DefaultConfigs {
    let relevant = entries.iter().filter(|entry| Loss::ALL.iter().any(|loss| loss.key() == entry.name));
    relevant.filter_map(|entry| Some((entry.name.clone(), default_value(entry)?))).collect()
}

fn default_value(entry: &ConfigEntry) -> Option<String> {
    if !entry.source.is_own() {
        return entry.value.clone();
    }

    // A synonym has the value of a broker's key, in the unit of that key.
    let mut synonyms = entry.synonyms.iter().filter(|(name, ..)| *name != entry.name);
    let (name, value) = synonyms.find_map(|(name, value, _)| Some((name, value.as_ref()?)))?;
    let unit_ms: i64 = match name.as_str() {
        "log.retention.hours" => 3_600_000,
        "log.retention.minutes" => 60_000,
        _ => return Some(value.clone()),
    };
    Some(value.parse::<i64>().ok()?.saturating_mul(unit_ms).max(-1).to_string())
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

/// Has Kafka check new topics without creating them, and returns the failures.
pub async fn validate<E: Env>(client: &Client<E>, topics: &[CreateTopic]) -> BTreeMap<String, ClientError> {
    let uses_default = topics.iter().any(|topic| topic.partition_count.is_none());
    let default_count = if uses_default { gate::default_partition_count(client).await } else { 1 };

    let mut failures = BTreeMap::new();
    let mut rest = topics;
    while !rest.is_empty() {
        let mut partitions = 0;
        let fits = rest.iter().take_while(|topic| {
            partitions += i64::from(topic.partition_count.unwrap_or(default_count));
            partitions <= CREATED_PARTITIONS_MAX
        });

        // A topic that is too large for any request is sent alone, and Kafka rejects it.
        let (now, later) = rest.split_at(fits.count().max(1));
        rest = later;

        let outcomes = client.create_topics(now, /* validate_only */ true).await;
        failures.extend(outcomes.into_iter().filter_map(|(name, outcome)| Some((name, outcome.err()?))));
    }
    failures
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

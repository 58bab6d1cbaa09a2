//! The requests that describe, create, change and delete topics. Each change and deletion has its own request, whose
//! client id names the resource for the audit log.

use std::collections::BTreeMap;
use std::time::Duration;

use api::Violation;
use client::{
    AlterConfig, AlterConfigOp, AttributedTopic, Client, ClientError, ConfigEntry, ConfigResource,
    CreateTopic, NewPartitions, RetryClass, first_error,
};
use env::Env;
use model::{ErrorCode, NodeId};
use plan::topics::{Change, LiveTopic, RISK_KEYS, Topic, refused_by_kafka};

/// The maximum number of topics per DescribeConfigs request. The response has every config, about 10 kB per topic in
/// memory.
const DESCRIBED_MAX: usize = 50;
/// The maximum number of partitions that one request may create, as in Kafka.
const CREATED_PARTITIONS_MAX: i64 = 10_000;
/// How long new partitions may take to get their leaders.
const LEADER_LIMIT: Duration = Duration::from_secs(5);
const LEADER_INTERVAL: Duration = Duration::from_millis(10);

/// An existing topic.
#[derive(Clone, Debug)]
pub(super) struct Found {
    pub(super) live: LiveTopic,
    /// Whether every partition has a leader.
    pub(super) has_leaders: bool,
    /// The effective values of the [`RISK_KEYS`], as far as they were read.
    pub(super) risk_configs: BTreeMap<String, String>,
}

/// What is known of some topics. One that is in neither map does not exist.
#[derive(Default)]
pub(super) struct Described {
    pub(super) found: BTreeMap<String, Found>,
    /// The topics that the cluster refuses to describe.
    pub(super) refused: BTreeMap<String, ClientError>,
}

/// Why a request for a topic failed.
#[derive(Clone, Debug)]
pub(super) enum TopicError {
    /// Kafka rejects it until a user changes something.
    Refused(Violation),
    /// Kafka rejects it with `POLICY_VIOLATION`, which is also the code of some built-in limits.
    Policy(Violation),
    /// A retry may succeed.
    Transient(String),
}

/// A topic's name and desired state.
pub(super) type DesiredTopic<'a> = (&'a str, &'a Topic);

/// Those of the named topics that exist, with their own configs.
pub(super) async fn describe<E: Env>(client: &Client<E>, names: &[String]) -> Result<Described, ClientError> {
    let Described { mut found, mut refused } = partitions(client, names).await?;
    let resources: Vec<ConfigResource> = found.keys().map(ConfigResource::topic).collect();
    for resources in resources.chunks(DESCRIBED_MAX) {
        for (resource, outcome) in
            client.describe_configs(resources, None, /* with_documentation */ false).await
        {
            match outcome {
                Ok(entries) => {
                    let risk_configs = risk_configs(&entries);
                    let own = entries.into_iter().filter(|entry| entry.source.is_own());
                    if let Some(found) = found.get_mut(&resource.name) {
                        found.risk_configs = risk_configs;
                        found.live.topic.configs =
                            own.map(|entry| (entry.name, entry.value.unwrap_or_default())).collect();
                    }
                }
                Err(error) if is_not_found(&error) => drop(found.remove(&resource.name)),
                Err(error) if error.is_refusal() => {
                    found.remove(&resource.name);
                    refused.insert(resource.name, error);
                }
                Err(error) => return Err(error),
            }
        }
    }
    Ok(Described { found, refused })
}

/// Reads the [`Found::risk_configs`] of topics that were just created or changed. A broker may not know of the change
/// yet, so the desired values win, and a failure is left to the next reconciliation.
pub(super) async fn describe_risk_configs<E: Env>(
    client: &Client<E>,
    target: &[DesiredTopic<'_>],
    found: &mut BTreeMap<String, Found>,
) {
    let resources: Vec<ConfigResource> = found.keys().map(ConfigResource::topic).collect();
    let keys = RISK_KEYS.map(str::to_owned);
    for (resource, outcome) in
        client.describe_configs(&resources, Some(&keys), /* with_documentation */ false).await
    {
        if let (Some(found), Ok(entries)) = (found.get_mut(&resource.name), outcome) {
            found.risk_configs = risk_configs(&entries);
        }
    }

    for (name, topic) in target {
        let desired = keys.iter().filter_map(|key| Some((key.clone(), topic.configs.get(key)?.clone())));
        if let Some(found) = found.get_mut(*name) {
            found.risk_configs.extend(desired);
        }
    }
}

fn risk_configs(entries: &[ConfigEntry]) -> BTreeMap<String, String> {
    let entries = entries.iter().filter(|entry| RISK_KEYS.contains(&entry.name.as_str()));
    entries.filter_map(|entry| Some((entry.name.clone(), entry.value.clone()?))).collect()
}

/// Those of the named topics that exist, without their configs.
async fn partitions<E: Env>(client: &Client<E>, names: &[String]) -> Result<Described, ClientError> {
    let moving = match client.list_partition_reassignments().await {
        // A hosted service may hide them. They only refine the replication factor.
        Err(error) if error.is_refusal() => BTreeMap::new(),
        moving => moving?,
    };

    let Described { mut found, mut refused } = Described::default();
    for (name, outcome) in client.describe_topics(names).await {
        match outcome {
            Ok(topic) => {
                let replicas = topic.partitions.iter().map(|one| (one.index, one.replicas.as_slice()));
                let live = LiveTopic {
                    id: topic.id.to_string(),
                    topic: Topic {
                        partition_count: i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX),
                        replication_factor: gate::replication_factor(&name, replicas, &moving),
                        configs: BTreeMap::new(),
                    },
                    copy_of: None,
                };
                let has_leaders = topic.partitions.iter().all(|partition| partition.leader != NodeId::NONE);
                found.insert(name, Found { live, has_leaders, risk_configs: BTreeMap::new() });
            }
            Err(error) if is_not_found(&error) => {}
            Err(error) if error.is_refusal() => drop(refused.insert(name, error)),
            Err(error) => return Err(error),
        }
    }
    Ok(Described { found, refused })
}

/// Whether an error means that the topic does not exist. An invalid name counts too: creating the topic reports it.
pub(super) fn is_not_found(error: &ClientError) -> bool {
    matches!(
        error.code(),
        Some(
            ErrorCode::UnknownTopicOrPartition | ErrorCode::UnknownTopicId | ErrorCode::InvalidTopicException
        )
    )
}

/// Waits until the topics have all their partitions, each with a leader. Topics that time out are omitted.
pub(super) async fn wait_for_leaders<E: Env>(
    client: &Client<E>,
    desired: &[DesiredTopic<'_>],
) -> Result<BTreeMap<String, Found>, ClientError> {
    let env = client.env();
    let deadline = env.now() + LEADER_LIMIT;
    let mut pending: BTreeMap<&str, i32> =
        desired.iter().map(|(name, topic)| (*name, topic.partition_count)).collect();
    let mut done = BTreeMap::new();
    while !pending.is_empty() {
        let names: Vec<String> = pending.keys().map(|name| (*name).to_owned()).collect();
        for (name, found) in partitions(client, &names).await?.found {
            let count = pending.get(name.as_str()).copied().unwrap_or_default();
            if found.has_leaders && found.live.topic.partition_count >= count {
                pending.remove(name.as_str());
                done.insert(name, found);
            }
        }

        if env.now() >= deadline {
            break;
        }
        if !pending.is_empty() {
            env.sleep(LEADER_INTERVAL).await;
        }
    }
    Ok(done)
}

/// Validates new topics. Returns the failures.
pub(super) async fn validate<E: Env>(
    client: &Client<E>,
    desired: &[DesiredTopic<'_>],
) -> BTreeMap<String, TopicError> {
    let mut failures = BTreeMap::new();
    let default_count = if desired.iter().any(|(_, topic)| topic.requested_partitions().is_none()) {
        gate::default_partition_count(client).await
    } else {
        1
    };

    let mut rest = desired;
    while !rest.is_empty() {
        let mut partitions = 0;
        let fits = rest.iter().take_while(|(_, topic)| {
            partitions += i64::from(topic.requested_partitions().unwrap_or(default_count));
            partitions <= CREATED_PARTITIONS_MAX
        });

        // A topic that is too large for any request is sent alone, and Kafka rejects it.
        let (now, later) = rest.split_at(fits.count().max(1));
        rest = later;

        let creations: Vec<CreateTopic> = now.iter().copied().map(creation).collect();
        let outcomes = client.create_topics(&creations, /* validate_only */ true).await;
        for (name, outcome) in outcomes {
            let topic = now.iter().find(|(desired, _)| *desired == name);
            if let (Err(error), Some((_, topic))) = (outcome, topic) {
                failures.insert(name, TopicError::new(&error, topic));
            }
        }
    }
    failures
}

/// Creates topics. Returns the failures.
pub(super) async fn create<E: Env>(
    client: &Client<E>,
    topics: &[AttributedTopic],
) -> BTreeMap<String, ClientError> {
    let uses_default = topics.iter().any(|entry| entry.topic.partition_count.is_none());
    let default_count = if uses_default { gate::default_partition_count(client).await } else { 1 };
    client.create_attributed_topics(topics, default_count).await
}

pub(super) fn creation((name, topic): DesiredTopic<'_>) -> CreateTopic {
    CreateTopic {
        name: name.to_owned(),
        partition_count: topic.requested_partitions(),
        replication_factor: topic.replication_factor,
        assignments: Vec::new(),
        configs: topic.configs.clone(),
    }
}

/// Applies changes to a topic. After a failure it may have been changed in part.
pub(super) async fn change<E: Env>(
    client: &Client<E>,
    name: &str,
    changes: &[Change],
) -> Result<(), ClientError> {
    let mut grown = Ok(());
    let mut configs = Vec::new();
    for change in changes {
        match change {
            Change::Grow { to, .. } => {
                let growth = NewPartitions { topic: name.to_owned(), count: *to, assignments: None };
                grown = first_error(client.create_partitions(&[growth], /* validate_only */ false).await);
            }
            // The cluster controller does this, together with the cluster's other reassignments.
            Change::Resize { .. } => {}
            Change::Set { key, value, .. } => configs.push(AlterConfig {
                name: key.clone(),
                op: AlterConfigOp::Set,
                value: Some(value.clone()),
            }),
            Change::Reset { key, .. } => {
                configs.push(AlterConfig { name: key.clone(), op: AlterConfigOp::Delete, value: None });
            }
        }
    }
    if configs.is_empty() {
        return grown;
    }

    let alteration = BTreeMap::from([(ConfigResource::topic(name), configs)]);
    let altered = first_error(client.incremental_alter_configs(&alteration, /* validate_only */ false).await);
    grown.and(altered)
}

/// Deletes a topic.
pub(super) async fn delete<E: Env>(client: Client<E>, name: &str) -> Result<(), ClientError> {
    first_error(client.delete_topics(&[name.to_owned()]).await)
}

impl TopicError {
    /// What the error of a request means for the `topic` that it was made for.
    pub(super) fn new(error: &ClientError, topic: &Topic) -> Self {
        match error {
            // Another client created it first. The next reconciliation finds it.
            ClientError::Broker(response) if response.code == ErrorCode::TopicAlreadyExists => {
                Self::Transient(error.to_string())
            }
            ClientError::Broker(response) if error.retry_class() == RetryClass::Never => {
                let violation = refused_by_kafka(topic, response.code, response.message.as_deref());
                if response.code == ErrorCode::PolicyViolation {
                    Self::Policy(violation)
                } else {
                    Self::Refused(violation)
                }
            }
            _ => Self::Transient(error.to_string()),
        }
    }
}

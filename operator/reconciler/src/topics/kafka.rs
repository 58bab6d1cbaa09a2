//! Describes, validates, changes and deletes the topics of a batch, and says what a failure means for each resource.
//! [`topic_requests`] has the requests that `ottla up` sends too.

use std::collections::BTreeMap;
use std::time::Duration;

use api::Violation;
use client::{Client, ClientError, ConfigEntry, ConfigResource, CreateTopic, RetryClass};
use env::Env;
use model::{ErrorCode, NodeId};
use plan::kinds::topics::{Change, DefaultConfigs, LiveTopic, RISK_KEYS, refused_by_kafka};
use plan::objects::topic::Topic;

/// The maximum number of topics per DescribeConfigs request. The response has every config, about 10 kB per topic in
/// memory.
const DESCRIBED_MAX: usize = 50;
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
    /// What a reset of its configs would give it, as far as that was read.
    pub(super) defaults: DefaultConfigs,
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
                    if let Some(found) = found.get_mut(&resource.name) {
                        found.risk_configs = risk_configs;
                        found.defaults = topic_requests::default_configs(&entries);
                        found.live.topic.configs = topic_requests::own_configs(entries);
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
                    topic: topic_requests::live_topic(&name, replicas, &moving),
                    copy_of: None,
                };
                let has_leaders = topic.partitions.iter().all(|partition| partition.leader != NodeId::NONE);
                found.insert(
                    name,
                    Found { live, has_leaders, risk_configs: BTreeMap::new(), defaults: BTreeMap::new() },
                );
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
    let creations: Vec<CreateTopic> =
        desired.iter().map(|(name, topic)| topic_requests::creation(name, topic)).collect();
    let failures = topic_requests::validate(client, &creations).await;

    let explain = |(name, topic): &DesiredTopic<'_>| {
        Some(((*name).to_owned(), TopicError::new(failures.get(*name)?, topic)))
    };
    desired.iter().filter_map(explain).collect()
}

/// Applies changes to a topic. After a failure it may have been changed in part.
///
/// A new replication factor is left to the cluster controller, which starts it with the cluster's other reassignments.
pub(super) async fn change<E: Env>(
    client: &Client<E>,
    name: &str,
    changes: &[Change],
) -> Result<(), ClientError> {
    let grown = match topic_requests::growth(name, changes) {
        Some(growth) => topic_requests::grow(client, &growth).await,
        None => Ok(()),
    };

    let alterations = topic_requests::config_alterations(changes);
    if alterations.is_empty() {
        return grown;
    }
    let altered = topic_requests::alter_configs(client, name, alterations).await;
    grown.and(altered)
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

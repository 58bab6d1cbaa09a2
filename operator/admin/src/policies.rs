//! Reads a cluster's topic policies, and finds the topics that violate them.
//!
//! Only the topics that the client's user may describe are checked and counted.

use std::collections::BTreeMap;

use client::{Client, ClientError, ConfigEntry, ConfigResource, Reassignment};
use env::Env;
use model::{ErrorCode, TopicPartition};
use security::topic_policy::{
    CONFIG_KEY, InvalidPolicies, Policies, Source, Sourced, Topic, Violation, refusal,
};
use serde_json::{Value, json};

const TOPICS_PER_REQUEST: usize = 500;

/// Why a cluster's policies are not known.
#[derive(Clone, Debug, thiserror::Error)]
pub enum PolicyError {
    /// A request failed.
    #[error("cannot check the topic policies: {0}")]
    Client(#[from] ClientError),
    /// The broker stores the config without knowing it.
    #[error("the topic policies are not enforced, because a broker does not support them; upgrade all nodes")]
    NotEnforced,
    /// This release cannot read the stored value.
    #[error(
        "the topic policies are unreadable ({0}); use a newer release, or replace or delete the config {CONFIG_KEY}"
    )]
    Invalid(#[from] InvalidPolicies),
}

/// The policies and their violations, for `ottla status` and the console. Null if there is no policy, or if the user may
/// not see whether there is one. What is unknown is null, and `error` says why.
pub async fn summary<E: Env>(client: &Client<E>) -> Value {
    let policies = match describe(client).await {
        Ok(Some(policies)) if !policies.is_empty() => policies,
        Ok(_) => return Value::Null,
        Err(PolicyError::Client(error)) if error.is_denied() => return Value::Null,
        Err(error) => return json!({"names": null, "violations": null, "error": error.to_string()}),
    };

    let names: Vec<&str> = policies.iter().map(|policy| policy.name.as_str()).collect();
    match violations(client, &policies).await {
        Ok(violations) => {
            let violations: Vec<Value> = violations.iter().map(violation_json).collect();
            json!({"names": names, "violations": violations, "error": null})
        }
        Err(error) => {
            json!({"names": names, "violations": null, "error": PolicyError::Client(error).to_string()})
        }
    }
}

/// The stored policies; `None` if the config is not set. This needs DescribeConfigs on the cluster.
///
/// # Errors
/// See [`PolicyError`].
pub async fn describe<E: Env>(client: &Client<E>) -> Result<Option<Policies>, PolicyError> {
    let resources = [ConfigResource::broker(None)];
    let keys = [CONFIG_KEY.to_owned()];
    let mut entries = Vec::new();
    for (_, outcome) in client.describe_configs(&resources, Some(&keys), /* with_documentation */ false).await
    {
        entries.extend(outcome?);
    }
    let Some(entry) = entries.into_iter().find(|entry| entry.name == CONFIG_KEY) else { return Ok(None) };

    // A broker hides the value of a key that it does not know.
    let json = entry.value.ok_or(PolicyError::NotEnforced)?;
    if json.is_empty() {
        return Ok(None);
    }
    Ok(Some(Policies::parse(&json)?))
}

/// The exceeded totals, and then the violations of each topic by name.
///
/// # Errors
/// The topics, their reassignments or their configs cannot be read.
pub async fn violations<E: Env>(
    client: &Client<E>,
    policies: &Policies,
) -> Result<Vec<Violation>, ClientError> {
    let metadata = client.all_topics().await?;
    let reassignments = client.list_partition_reassignments().await?;
    let covered = metadata.topics.values().filter(|topic| policies.applies_to(&topic.name));
    let mut topics: Vec<Topic> = covered.map(|topic| without_configs(topic, &reassignments)).collect();

    let keys: Vec<String> = policies.rule_config_names().into_iter().map(str::to_owned).collect();
    if !keys.is_empty() {
        for chunk in topics.chunks_mut(TOPICS_PER_REQUEST) {
            add_configs(client, chunk, &keys).await?;
        }
    }

    let totals = policies.totals(topics.iter().map(|topic| (topic.name.as_str(), topic.partitions.value)));
    let mut violations = policies.exceeded_totals(&totals);
    violations.extend(topics.iter().flat_map(|topic| policies.violations(topic)));
    Ok(violations)
}

/// Why the brokers will refuse to delete a topic's records, which their response cannot say. `None` also if the policies
/// cannot be read.
pub async fn deletion_refusal<E: Env>(client: &Client<E>, topic: &str) -> Option<String> {
    let policies = describe(client).await.ok()??;
    refusal(&policies.check_deletion(topic))
}

fn violation_json(violation: &Violation) -> Value {
    json!({
        "policy": violation.policy,
        "action": violation.action.name(),
        "topic": violation.topic,
        "detail": violation.detail,
        "message": violation.to_string(),
    })
}

fn without_configs(topic: &client::Topic, reassignments: &BTreeMap<TopicPartition, Reassignment>) -> Topic {
    let replica_counts = topic.partitions.iter().map(|partition| {
        match reassignments.get(&TopicPartition::new(&topic.name, partition.index)) {
            Some(reassignment) => reassignment.target().len() as i64,
            None => partition.replicas.len() as i64,
        }
    });
    let fewest = replica_counts.clone().min().unwrap_or(0);
    let most = replica_counts.max().unwrap_or(0);

    Topic {
        replicas: Sourced { value: fewest..=most, source: Source::Topic },
        ..Topic::new(&topic.name, topic.partitions.len() as i64, fewest)
    }
}

async fn add_configs<E: Env>(
    client: &Client<E>,
    topics: &mut [Topic],
    keys: &[String],
) -> Result<(), ClientError> {
    let resources: Vec<ConfigResource> =
        topics.iter().map(|topic| ConfigResource::topic(&topic.name)).collect();
    let outcomes = client.describe_configs(&resources, Some(keys), /* with_documentation */ false).await;

    for (topic, (_, outcome)) in topics.iter_mut().zip(outcomes) {
        match outcome {
            Ok(entries) => topic.configs = entries.into_iter().filter_map(sourced).collect(),
            // The topic was deleted since it was listed.
            Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

fn sourced(entry: ConfigEntry) -> Option<(String, Sourced<String>)> {
    let source = if entry.source == client::ConfigSource::Topic { Source::Topic } else { Source::Default };
    Some((entry.name, Sourced { value: entry.value?, source }))
}

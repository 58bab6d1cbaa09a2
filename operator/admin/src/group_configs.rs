//! Reads the configs of groups and the state of their dead-letter queues, as `plan::kinds::groups` needs them.

use std::collections::{BTreeMap, BTreeSet};

use client::{Client, ClientError, ConfigEntry, ConfigResource, OffsetKind};
use env::Env;
use model::ErrorCode;
use plan::kinds::groups::{Configs, LiveQueue, QUEUE_ENABLE_KEY, QUEUE_TOPIC_KEY};

/// The configs that are set on a group, which need not exist.
///
/// # Errors
/// The request failed.
pub async fn read<E: Env>(client: &Client<E>, group_id: &str) -> Result<Configs, ClientError> {
    let mut entries = describe(client, ConfigResource::group(group_id), None).await?;
    entries.retain(|entry| entry.source.is_own());
    Ok(values(entries))
}

/// What decides whether a topic gets dead letters.
///
/// # Errors
/// A request failed.
pub async fn read_queue<E: Env>(client: &Client<E>, topic: String) -> Result<LiveQueue, ClientError> {
    let share_version = client.describe_features().await?.get("share.version").map_or(0, |it| it.finalized);

    let topic_configs = match describe(client, ConfigResource::topic(&topic), None).await {
        Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => None,
        entries => Some(values(entries?)),
    };

    let mut metadata = client.metadata();
    if metadata.brokers.is_empty() {
        metadata = client.refresh().await?;
    }
    let broker = ConfigResource::broker(metadata.brokers.keys().next().copied());
    let broker_configs =
        values(describe(client, broker, Some(&LiveQueue::BROKER_KEYS.map(str::to_owned))).await?);

    Ok(LiveQueue { topic, topic_configs, broker_configs, share_version })
}

/// The share groups of each dead-letter topic. A group without members counts too, since it needs its queue when they return.
///
/// # Errors
/// The groups, or the configs of one, cannot be read.
pub async fn read_queue_users<E: Env>(
    client: &Client<E>,
) -> Result<BTreeMap<String, BTreeSet<String>>, ClientError> {
    let groups = client.list_groups(&[], &["share".to_owned()]).await?;
    let share_groups =
        groups.iter().filter(|group| OffsetKind::for_group_kind(&group.kind) == OffsetKind::Share);
    let resources = Vec::from_iter(share_groups.map(|group| ConfigResource::group(&group.id)));

    let mut users: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let keys = [QUEUE_TOPIC_KEY.to_owned()];
    for (group, entries) in
        client.describe_configs(&resources, Some(&keys), /* with_documentation */ false).await
    {
        if let Some(topic) = values(entries?).get(QUEUE_TOPIC_KEY) {
            users.entry(topic.trim().to_owned()).or_default().insert(group.name);
        }
    }
    Ok(users)
}

/// Whether one of `topics` accepts dead letters, or cannot be described. A missing topic accepts none.
pub async fn may_have_queue<E: Env>(client: &Client<E>, topics: &[String]) -> bool {
    let resources = Vec::from_iter(topics.iter().map(ConfigResource::topic));
    let keys = [QUEUE_ENABLE_KEY.to_owned()];
    let described = client.describe_configs(&resources, Some(&keys), /* with_documentation */ false).await;
    described.into_iter().any(|(_, entries)| match entries {
        Ok(entries) => values(entries).get(QUEUE_ENABLE_KEY).is_some_and(|value| value == "true"),
        Err(error) => error.code() != Some(ErrorCode::UnknownTopicOrPartition),
    })
}

async fn describe<E: Env>(
    client: &Client<E>,
    resource: ConfigResource,
    keys: Option<&[String]>,
) -> Result<Vec<ConfigEntry>, ClientError> {
    let outcome = client
        .describe_configs(std::slice::from_ref(&resource), keys, /* with_documentation */ false)
        .await
        .pop();
    let (_, entries) =
        outcome.ok_or_else(|| ClientError::Invalid(format!("the response lacks {resource}")))?;
    entries
}

fn values(entries: Vec<ConfigEntry>) -> Configs {
    entries.into_iter().filter_map(|entry| Some((entry.name, entry.value?))).collect()
}

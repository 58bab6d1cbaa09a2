//! Reads the configs of groups and the state of their dead-letter queues, as `plan::groups` needs them.

use client::{Client, ClientError, ConfigEntry, ConfigResource};
use env::Env;
use model::ErrorCode;
use plan::groups::{Configs, LiveQueue};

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

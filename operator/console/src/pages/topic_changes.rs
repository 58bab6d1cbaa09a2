//! Creates, configures and deletes the topics that no resource owns.

use std::collections::BTreeMap;
use std::time::Duration;

use client::{AlterConfig, AlterConfigOp, ConfigResource, CreateTopic, Metadata};
use serde::Deserialize;
use serde_json::{Value, json};

use super::ownership::require_unowned;
use crate::call::{Call, parse_body};
use crate::error::{Kind, Result, needing, only};

/// Brokers learn of a change after the controller has responded.
const PROPAGATION_POLLS: u32 = 20;
const PROPAGATION_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Deserialize)]
struct Creation {
    name: String,
    partitions: Option<i32>,
    replicas: Option<i16>,
}

/// Without a value, the config is reset to its default.
#[derive(Deserialize)]
struct Setting {
    key: String,
    value: Option<String>,
}

#[derive(Deserialize)]
struct Deletion {
    /// The topic's name, as the user typed it.
    confirmation: String,
}

pub async fn create(call: &Call<'_>) -> Result<Value> {
    let Creation { name, partitions, replicas } = parse_body(&call.body)?;
    model::validate_topic_name(&name).map_err(|error| Kind::Invalid.error(error.to_string()))?;
    require_unowned(call, &name).await?;
    let topic = CreateTopic {
        name: name.clone(),
        partition_count: partitions,
        replication_factor: replicas,
        ..Default::default()
    };
    only(call.client.create_topics(&[topic], false).await)
        .map_err(needing(format!("Create on topic {name}")))?;
    wait_until(call, |metadata| metadata.topics.contains_key(&name)).await;
    call.record_change("created a topic", &name);
    Ok(json!({}))
}

pub async fn set_config(call: &Call<'_>) -> Result<Value> {
    let (Setting { key, value }, name) = (parse_body(&call.body)?, &call.topic().await?.name);
    require_unowned(call, name).await?;
    let op = if value.is_some() { AlterConfigOp::Set } else { AlterConfigOp::Delete };
    let changes =
        BTreeMap::from([(ConfigResource::topic(name), vec![AlterConfig { name: key.clone(), op, value }])]);
    let outcomes = call.client.incremental_alter_configs(&changes, false).await;
    only(outcomes).map_err(needing(format!("AlterConfigs on topic {name}")))?;
    call.record_change("changed a topic's config", &format!("{name} {key}"));
    Ok(json!({}))
}

pub async fn delete(call: &Call<'_>) -> Result<Value> {
    let (Deletion { confirmation }, name) = (parse_body(&call.body)?, &call.topic().await?.name);
    if confirmation != *name {
        return Err(Kind::Invalid
            .error(format!("Type {name} to confirm that the topic and its records are deleted.")));
    }
    require_unowned(call, name).await?;
    let outcomes = call.client.delete_topics(std::slice::from_ref(name)).await;
    only(outcomes).map_err(needing(format!("Delete on topic {name}")))?;
    wait_until(call, |metadata| !metadata.topics.contains_key(name)).await;
    call.record_change("deleted a topic", name);
    Ok(json!({}))
}

/// Gives the brokers a moment to show a change, so that the next page does.
async fn wait_until(call: &Call<'_>, is_shown: impl Fn(&Metadata) -> bool) {
    for _ in 0..PROPAGATION_POLLS {
        if call.client.all_topics().await.map_or(true, |metadata| is_shown(&metadata)) {
            return;
        }
        tokio::time::sleep(PROPAGATION_INTERVAL).await;
    }
}

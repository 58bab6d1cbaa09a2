//! Creates, configures and deletes the topics that no resource owns.
//!
//! With the parameter `validate`, a creation or a setting only returns its warnings.

use std::collections::BTreeMap;
use std::time::Duration;

use admin::risks;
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
    #[serde(default)]
    configs: BTreeMap<String, String>,
}

/// Without a value, the config is reset to its default.
#[derive(Deserialize)]
struct Setting {
    key: String,
    value: Option<String>,
}

pub async fn create(call: &Call<'_>) -> Result<Value> {
    let Creation { name, partitions, replicas, configs } = parse_body(&call.body)?;
    model::validate_topic_name(&name).map_err(|error| Kind::Invalid.error(error.to_string()))?;
    require_unowned(call, &name).await?;

    let topic = CreateTopic {
        name: name.clone(),
        partition_count: partitions,
        replication_factor: replicas,
        configs,
        ..Default::default()
    };

    let is_dry_run = call.query.contains_key("validate");
    let created = only(call.client.create_topics(std::slice::from_ref(&topic), is_dry_run).await)
        .map_err(needing(format!("Create on topic {name}")))?;
    if !is_dry_run {
        wait_until(call, |metadata| metadata.topics.contains_key(&name)).await;
        call.record_change("created a topic", &name);
    }

    Ok(json!({"warnings": risks::for_new(&call.client, &topic, &created)}))
}

pub async fn set_config(call: &Call<'_>) -> Result<Value> {
    let Setting { key, value } = parse_body(&call.body)?;
    let name = &call.topic().await?.name;
    require_unowned(call, name).await?;

    let op = if value.is_some() { AlterConfigOp::Set } else { AlterConfigOp::Delete };
    let change = [AlterConfig { name: key.clone(), op, value }];
    let is_dry_run = call.query.contains_key("validate");
    let changes = BTreeMap::from([(ConfigResource::topic(name), change.to_vec())]);
    let outcomes = call.client.incremental_alter_configs(&changes, is_dry_run).await;
    only(outcomes).map_err(needing(format!("AlterConfigs on topic {name}")))?;
    if !is_dry_run {
        call.record_change("changed a topic's config", &format!("{name} {key}"));
    }

    let warnings = risks::for_altered(&call.client, name, &change).await;
    Ok(json!({"warnings": warnings}))
}

pub async fn delete(call: &Call<'_>) -> Result<Value> {
    let name = &call.topic().await?.name;
    call.require_confirmation(name, "the topic and its records are deleted")?;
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

//! The configs of a topic or a broker.

use client::{ConfigEntry, ConfigResource, ConfigSource};
use model::NodeId;
use serde_json::{Value, json};

use crate::call::Call;
use crate::error::{Kind, Result, needing, only};

pub async fn for_topic(call: &Call<'_>) -> Result<Value> {
    let name = &call.topic().await?.name;
    describe(call, ConfigResource::topic(name), &format!("DescribeConfigs on topic {name}")).await
}

pub async fn for_broker(call: &Call<'_>) -> Result<Value> {
    let id = call.text("broker");
    let snapshot = call.snapshot().await?;
    match snapshot.brokers.iter().find(|(broker, _)| id.parse().map(NodeId) == Ok(broker.id)) {
        None => Err(Kind::NotFound.error(format!("There is no broker {id}. Choose one from the list."))),
        Some((broker, is_fenced)) if *is_fenced || snapshot.unresponsive.contains(&broker.id) => {
            Err(Kind::Unavailable
                .error(format!("Broker {id} is down or restarting, and only it knows its configs.")))
        }
        Some((broker, _)) => {
            describe(call, ConfigResource::broker(Some(broker.id)), "DescribeConfigs on the cluster").await
        }
    }
}

/// The configs that the parameter `q` selects: the resource's own first, and the defaults last.
async fn describe(call: &Call<'_>, resource: ConfigResource, right: &str) -> Result<Value> {
    let mut entries =
        only(call.client.describe_configs(&[resource], None, /* with_documentation */ true).await)
            .map_err(needing(right))?;
    let selects = call.selector();
    entries.retain(|entry| selects(&entry.name));
    entries
        .sort_by_cached_key(|it| (!it.source.is_own(), it.source == ConfigSource::Default, it.name.clone()));

    let entry = |entry: ConfigEntry| {
        json!({
            "name": entry.name,
            "value": entry.value,
            "source": entry.source.name(),
            "isOwn": entry.source.is_own(),
            "isSensitive": entry.is_sensitive,
            "isReadOnly": entry.is_read_only,
            "documentation": entry.documentation,
        })
    };
    Ok(entries.into_iter().map(entry).collect())
}

//! One connector: its config, tasks, stack traces and offsets, and the requests to restart, pause and resume it.
//!
//! Everything is read from and written to the workers' storage topics as the user, so nobody gains a permission through
//! the console. A config is never changed, and neither is a state that a `KafkaConnector` declares.

use std::time::Duration;

use admin::connect::{Action, Live, Redacted};
use admin::objects::{items, text};
use admin::unread::within;
use client::{Producer, ProducerConfig};
use serde::Deserialize;
use serde_json::{Value, json};

use super::connect::{Workers, all_workers};
use crate::call::{Call, parse_body};
use crate::error::{Error, Kind, Result, needing};

const OFFSETS_TIME_MAX: Duration = Duration::from_secs(20);
const DELIVERY_TIME_MAX: Duration = Duration::from_secs(10);

#[derive(Deserialize)]
struct Request {
    action: Action,
}

pub async fn get(call: &Call<'_>) -> Result<Value> {
    let name = call.text("connector");
    let workers = workers(call).await?;
    let live = match stored(call, &workers).await {
        Ok(live) => live,
        Err(error) if workers.declared.contains_key(name) => {
            let mut row = workers.connector_row(name, None);
            row["failure"] = json!(error);
            return Ok(row);
        }
        Err(error) => return Err(error),
    };

    let redacted = redacted(&workers, &live);
    let mut row = workers.connector_row(name, Some(&live));
    row["details"] = json!({
        "config": redacted.config(),
        "instances": call.page(&redacted.instances(), Value::clone),
        "hidesMessages": redacted.hides_messages,
    });
    Ok(row)
}

/// A sink's offsets are those of its group instead.
pub async fn source_offsets(call: &Call<'_>) -> Result<Value> {
    let workers = workers(call).await?;
    let live = stored(call, &workers).await?;

    let client = call.session.reading_client()?;
    let request = admin::connect::source_offsets(&client, workers.storage()?, &live);
    let offsets = within(&client, OFFSETS_TIME_MAX, request).await;
    let offsets = offsets.map_err(|cause| Error::from_unread("The offsets", &cause))?;

    let redacted = redacted(&workers, &live);
    Ok(call.page(
        &Vec::from_iter(offsets),
        |(partition, offset)| json!({"partition": redacted.text(partition), "offset": redacted.text(offset)}),
    ))
}

pub async fn act(call: &Call<'_>) -> Result<Value> {
    let Request { action } = parse_body(&call.body)?;
    let workers = workers(call).await?;
    let live = stored(call, &workers).await?;
    require_effect(action, &workers, &live)?;

    let storage = workers.storage()?;
    let config =
        ProducerConfig { linger: Duration::ZERO, delivery_timeout: DELIVERY_TIME_MAX, ..Default::default() };
    let producer = Producer::new(call.client.clone(), config);
    let delivery = async { producer.send(action.record(storage, &live.info.name)).await?.wait().await };
    delivery.await.map_err(needing(format!("Write on topic {}", storage.configs)))?;

    let change = match action {
        Action::Restart => "requested the restart of a connector",
        Action::RestartFailed => "requested the restart of a connector's failed tasks",
        Action::Pause => "paused a connector",
        Action::Resume => "resumed a connector",
    };
    call.record_change(change, &format!("{}/{}", workers.key, live.info.name));
    Ok(json!({}))
}

/// Refuses an action that would be reverted or ignored.
fn require_effect(action: Action, workers: &Workers, live: &Live) -> Result<()> {
    let name = &live.info.name;
    let is_restart = matches!(action, Action::Restart | Action::RestartFailed);

    let refusal = if !is_restart && live.is_managed() {
        let state = if action == Action::Pause { "Paused" } else { "Running" };
        format!(
            "KafkaConnector {name} declares this connector's state, so a change here would be reverted. Set its spec.state to {state}."
        )
    } else if !workers.is_running {
        format!("No worker of {} is running. Start one first.", workers.key)
    } else if is_restart && live.state() == "STOPPED" {
        format!("Connector {name} is stopped, so it has nothing to restart. Resume it instead.")
    } else {
        return Ok(());
    };
    Err(Kind::Conflict.error(refusal))
}

/// The workers that the parameter `connect` names.
async fn workers(call: &Call<'_>) -> Result<Workers> {
    let key = call.text("connect");
    let (all, failure) = all_workers(call).await?;
    let missing = || {
        Kind::NotFound.error(format!("There is no Kafka Connect {key}. Choose a connector from the list."))
    };
    all.into_iter().find(|workers| workers.key == key).ok_or_else(|| failure.unwrap_or_else(missing))
}

/// The connector that the parameter `connector` names.
async fn stored(call: &Call<'_>, workers: &Workers) -> Result<Live> {
    let name = call.text("connector");
    let missing =
        || Kind::NotFound.error(format!("The workers of {} have no connector {name}.", workers.key));
    workers.connectors(call).await?.remove(name).ok_or_else(missing)
}

fn redacted<'a>(workers: &Workers, live: &'a Live) -> Redacted<'a> {
    let resource = workers.declared.get(&live.info.name).unwrap_or(&Value::Null);
    let password_keys = items(&resource["status"]["passwordKeys"]).iter().map(|key| text(key).to_owned());
    Redacted::new(live, &Vec::from_iter(password_keys))
}

//! Deletes a topic's oldest records in two requests. The second deletes exactly what the first has shown, and so no
//! record that has arrived since.

use std::collections::BTreeMap;

use admin::counted;
use admin::log_range::{look_up, ranges};
use client::{ConfigResource, OffsetSpec};
use env::Env;
use model::{Offset, PartitionIndex, TimestampMs, TopicPartition};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::ownership::require_unowned;
use crate::call::{Call, parse_body};
use crate::error::{Kind, Result, needing, only};

/// A partition's start offset before and after. They are text, because JavaScript's numbers cannot hold every one.
#[derive(Deserialize, Serialize)]
struct Change {
    partition: i32,
    from: String,
    to: String,
}

#[derive(Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
struct Plan {
    topic_id: String,
    changes: Vec<Change>,
}

pub async fn preview(call: &Call<'_>) -> Result<Value> {
    let (offset, time) = match (call.text("before"), call.number::<i64>("at")?) {
        ("end", _) => (None, None),
        ("offset", Some(offset @ 0..)) => (Some(Offset(offset)), None),
        ("time", Some(time_ms @ 0..)) if time_ms <= call.client.env().wall_clock().0 => {
            (None, Some(TimestampMs(time_ms)))
        }
        _ => {
            return Err(
                Kind::Invalid.error("Choose all records, an offset of 0 or more, or a time in the past.")
            );
        }
    };

    let topic = call.current_topic().await?;
    let chosen = call.number::<i32>("partition")?;
    let name = &topic.name;
    require_unowned(call, name).await?;
    require_delete_policy(call, name).await?;
    if let Some(refusal) = admin::policies::deletion_refusal(&call.client, name).await {
        return Err(Kind::Invalid.error(format!("The {refusal}.")));
    }

    let mut partitions: Vec<_> =
        topic.partitions.iter().map(|it| TopicPartition::new(name, it.index)).collect();
    partitions.retain(|it| chosen.is_none_or(|chosen| it.partition.0 == chosen));
    if partitions.is_empty() {
        let last = topic.partitions.len().saturating_sub(1);
        return Err(Kind::Invalid.error(format!("Topic {name} has only the partitions 0 to {last}.")));
    }

    // Before the lookup by time, so that a record that arrives in between is never deleted for its age.
    let ranges = ranges(&call.client, &partitions).await?;
    let at_time = match time {
        Some(time) => look_up(&call.client, &partitions, OffsetSpec::At(time)).await?,
        None => BTreeMap::new(),
    };

    let mut changes = Vec::new();
    for (partition, range) in ranges {
        if offset.is_some_and(|offset| offset > range.end) {
            let end = range.end;
            return Err(Kind::Invalid.error(format!(
                "Partition {partition} ends at offset {end}. Choose a lower offset, or another partition."
            )));
        }
        let to =
            range.nearest(offset.or(at_time.get(&partition).copied().flatten()).unwrap_or(range.end)).offset;
        if to > range.start {
            changes.push(Change {
                partition: partition.partition.0,
                from: range.start.to_string(),
                to: to.to_string(),
            });
        }
    }

    Ok(json!(Plan { topic_id: topic.id.to_string(), changes }))
}

pub async fn commit(call: &Call<'_>) -> Result<Value> {
    let topic = call.current_topic().await?;
    let name = &topic.name;
    call.require_confirmation(name, "the records are deleted")?;
    require_unowned(call, name).await?;

    let Plan { topic_id, changes } = parse_body(&call.body)?;
    if topic_id != topic.id.to_string() {
        return Err(Kind::Conflict.error(format!(
            "Topic {name} was created again since the preview. Nothing was deleted; preview again."
        )));
    }

    let mut before = BTreeMap::new();
    for change in changes {
        let partition = TopicPartition::new(name, PartitionIndex(change.partition));
        let Ok(offset @ 0..) = change.to.parse::<i64>() else {
            return Err(Kind::Invalid.error(format!("The new start offset of {partition} is not valid.")));
        };
        before.insert(partition, Some(Offset(offset)));
    }

    let outcomes = call.client.delete_records(&before).await;
    let done = outcomes.iter().filter(|(_, outcome)| outcome.is_ok()).count();
    if done > 0 {
        call.record_change("deleted records of a topic", name);
    }
    let Some(error) = outcomes.into_iter().find_map(|(_, outcome)| outcome.err()) else {
        return Ok(json!({"count": done}));
    };

    let error = needing(format!("Delete on topic {name}"))(error);
    let all = counted(before.len(), "partition");
    if done == 0 && error.kind == Kind::Denied {
        return Err(error.kind.error(format!("Nothing was deleted. {}", error.message)));
    }

    Err(error.kind.error(format!("The deletion was confirmed in {done} of {all}. {}", error.message)))
}

/// Brokers refuse to delete the records of a topic that is only compacted, and a preview must say so too.
async fn require_delete_policy(call: &Call<'_>, name: &str) -> Result<()> {
    let resources = [ConfigResource::topic(name)];
    let keys = ["cleanup.policy".to_owned()];
    let entries =
        only(call.client.describe_configs(&resources, Some(&keys), /* with_documentation */ false).await);
    match entries.ok().and_then(|mut entries| entries.pop()?.value) {
        Some(policy) if policy.contains("compact") && !policy.contains("delete") => Err(Kind::Invalid.error(format!(
            "Topic {name} has cleanup.policy={policy}, which does not allow deleting records. Produce tombstones instead."
        ))),
        _ => Ok(()),
    }
}

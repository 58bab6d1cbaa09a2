//! Resets a group's offsets in two requests. The second commits exactly what the first has shown.

use std::collections::BTreeMap;

use admin::counted;
use admin::reset::{ResetTo, bounds, new_offset};
use client::{OffsetCommit, OffsetKind};
use model::{Offset, PartitionIndex, TimestampMs, TopicPartition};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::groups;
use crate::call::{Call, parse_body};
use crate::error::{Kind, Result, needing};

/// Offsets are text, because JavaScript's numbers cannot hold every one.
#[derive(Deserialize, Serialize)]
struct Change {
    topic: String,
    partition: i32,
    from: Option<String>,
    to: String,
    remark: Option<String>,
}

#[derive(Deserialize)]
struct Plan {
    changes: Vec<Change>,
}

pub async fn preview(call: &Call<'_>) -> Result<Value> {
    let number = || {
        call.number::<i64>("at")?.ok_or_else(|| Kind::Invalid.error("Enter where to reset the offsets to."))
    };
    let to = match call.text("to") {
        "earliest" => ResetTo::Earliest,
        "latest" => ResetTo::Latest,
        "offset" => ResetTo::Offset(number()?),
        "time" => ResetTo::Time(TimestampMs(number()?.max(0))),
        "shift" => ResetTo::ShiftBy(number()?),
        _ => return Err(Kind::Invalid.error("Reset to earliest, latest, offset, time or shift.")),
    };

    let group = groups::describe(call).await?;
    let current = groups::positions(call, &group).await?;
    let mut partitions: Vec<TopicPartition> = match call.text("topic") {
        "" => current.partitions().into_iter().cloned().collect(),
        name => call.topic().await?.partitions.iter().map(|it| TopicPartition::new(name, it.index)).collect(),
    };
    if let Some(only) = call.number::<i32>("partition")? {
        partitions.retain(|partition| partition.partition.0 == only);
    }

    current.require_known(&partitions)?;
    let bounds = bounds(&call.client, &partitions, &current.offsets, to).await?;
    let snapshot = call.snapshot().await?;
    let copies = super::copies::read(call, &snapshot, /* is_for_change */ true).await.links;
    let change = |(partition, bounds): (TopicPartition, admin::reset::Bounds)| {
        let position = new_offset(to, bounds)?;
        let copied =
            copies.get(&partition.topic).map(|link| format!("mirror link {link} may overwrite this offset"));
        Some(Change {
            from: bounds.committed.map(|offset| offset.to_string()),
            to: position.offset.to_string(),
            remark: copied.or(position.remark),
            partition: partition.partition.0,
            topic: partition.topic,
        })
    };

    let changes: Vec<Change> = bounds.into_iter().filter_map(change).collect();
    if changes.is_empty() {
        return Err(Kind::Invalid
            .error("The group has no offset to reset there. Name a topic, or another partition."));
    }

    Ok(json!({"changes": changes, "memberCount": group.members.len(), "kind": group.kind}))
}

pub async fn commit(call: &Call<'_>) -> Result<Value> {
    let Plan { changes } = parse_body(&call.body)?;
    let group = groups::describe(call).await?;
    let id = &group.id;
    if !group.members.is_empty() {
        let members = counted(group.members.len(), "member");
        return Err(
            Kind::Conflict.error(format!("Group {id} has {members}. Stop its consumers, and preview again."))
        );
    }

    let current = groups::positions(call, &group).await?;
    let mut offsets = BTreeMap::<TopicPartition, OffsetCommit>::new();
    for change in changes {
        let partition = TopicPartition::new(change.topic, PartitionIndex(change.partition));
        current.require_known(std::slice::from_ref(&partition))?;
        if current.offsets.get(&partition).map(|it| it.offset.to_string()) != change.from {
            let message = format!(
                "The offset of {partition} has changed since the preview. Nothing was reset; preview again."
            );
            return Err(Kind::Conflict.error(message));
        }

        let offset = change.to.parse().ok().filter(|offset| *offset >= 0);
        let offset = offset
            .ok_or_else(|| Kind::Invalid.error(format!("The new offset of {partition} is not valid.")))?;
        offsets.insert(partition, Offset(offset).into());
    }

    let outcomes = call.client.set_group_offsets(OffsetKind::for_group_kind(group.kind), id, &offsets).await;
    let done = outcomes.iter().filter(|(_, outcome)| outcome.is_ok()).count();
    if done > 0 {
        call.record_change("reset a group's offsets", id);
    }
    let Some((partition, Err(error))) = outcomes.into_iter().find(|(_, outcome)| outcome.is_err()) else {
        return Ok(json!({"count": done}));
    };

    let error = needing(format!("Read on group {id} and on topic {}", partition.topic))(error);
    Err(error.kind.error(format!(
        "{done} of {} were reset. {}",
        counted(offsets.len(), "offset"),
        error.message
    )))
}

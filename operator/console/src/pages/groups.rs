//! The list of groups, and one group's members, offsets and deletion.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use admin::positions::{Positions, add_sibling_partitions};
use client::{DescribedGroup, IsolationLevel, OffsetKind};
use model::TopicPartition;
use serde_json::{Value, json};

use crate::call::{Call, PAGE_ROWS};
use crate::error::{Kind, Result, needing, only};
use crate::resources::Owner;
use crate::snapshot::{self, total};

const TOPICS_NAMED_MAX: usize = 3;

pub async fn list(call: &Call<'_>) -> Result<Value> {
    let owners = owners(call).await;
    let snapshot = call.snapshot().await?;
    let selects = call.selector();
    let groups = snapshot.groups.as_ref().map_err(Clone::clone)?.iter().filter(|it| selects(&it.listed.id));
    let mut groups: Vec<_> = groups.map(|group| (group, snapshot.group_lag(group))).collect();
    groups.sort_by_key(|(group, _)| &group.listed.id);

    match call.text("sort") {
        "lag" => groups.sort_by_key(|(_, lag)| Reverse(*lag)),
        "state" => groups.sort_by_key(|(group, _)| &group.listed.state),
        _ => {}
    }

    Ok(call.page(&groups, |(group, lag)| {
        let topics = snapshot.lags(group);
        json!({
            "id": group.listed.id,
            "owner": owners.get(&group.listed.id),
            "state": group.listed.state,
            "kind": group.listed.kind,
            "protocol": group.listed.protocol_type,
            "topics": topics.keys().take(TOPICS_NAMED_MAX).collect::<Vec<_>>(),
            "topicCount": topics.len(),
            "isKnown": group.is_known(),
            "lag": lag,
        })
    }))
}

/// The `KafkaGroup`s by their groups, as far as they can be listed. They are only labels: no page changes a group's configs.
async fn owners(call: &Call<'_>) -> BTreeMap<String, Owner> {
    let Some((resources, cluster)) = call.resources() else { return BTreeMap::new() };
    resources.group_owners(cluster).await.unwrap_or_default()
}

/// The group that the parameter `group` names.
pub async fn describe(call: &Call<'_>) -> Result<DescribedGroup> {
    let id = call.text("group");
    let missing = || {
        Kind::NotFound
            .error(format!("There is no group {id}. It may have expired; choose one from the list."))
    };
    match call.client.describe_any_group(id).await.map_err(needing(format!("Describe on group {id}"))) {
        Ok(group) if group.state == "Dead" => Err(missing()),
        Err(error) if error.kind == Kind::NotFound => Err(missing()),
        described => described,
    }
}

pub async fn positions(call: &Call<'_>, group: &DescribedGroup) -> Result<Positions> {
    Ok(Positions::read(&call.client, OffsetKind::for_group_kind(group.kind), &group.id).await?)
}

pub async fn get(call: &Call<'_>) -> Result<Value> {
    let group = describe(call).await?;
    let positions = positions(call, &group).await?;
    let mut assigned = BTreeMap::<&TopicPartition, Vec<&str>>::new();
    for member in &group.members {
        for partition in member.assignment.iter().flatten() {
            assigned.entry(partition).or_default().push(&member.client_id);
        }
    }

    let mut partitions =
        positions.partitions().into_iter().chain(assigned.keys().copied()).cloned().collect();
    add_sibling_partitions(&call.client, &mut partitions).await?;
    let partitions = Vec::from_iter(partitions);
    if partitions
        .iter()
        .any(|partition| call.client.metadata().leader(&partition.topic, partition.partition).is_none())
    {
        call.client.all_topics().await?;
    }

    let ranges = snapshot::ranges(&call.client, &partitions, IsolationLevel::ReadUncommitted).await;
    let metadata = call.client.metadata();
    let backlogs =
        ranges.iter().filter_map(|(partition, range)| positions.backlog(partition, *range)).collect();
    let overheads = snapshot::overheads(&call.session, &metadata, backlogs).await;
    let lag_of = |partition: &TopicPartition| positions.lag(partition, *ranges.get(partition)?, &overheads);

    let rows = call.page(&partitions, |partition| {
        json!({
            "topic": partition.topic,
            "partition": partition.partition.0,
            "committed": positions.offset(partition).map(|offset| offset.0),
            "start": ranges.get(partition).map(|it| it.start.0),
            "end": ranges.get(partition).map(|it| it.end.0),
            "lag": lag_of(partition),
            "client": assigned.get(partition).and_then(|clients| clients.last()),
            "clientCount": assigned.get(partition).map_or(0, Vec::len),
            "error": positions.share.get(partition).and_then(|it| it.as_ref().err()).map(ToString::to_string),
        })
    });

    let members = group.members.iter().take(PAGE_ROWS).map(|member| {
        json!({
            "id": member.instance_id.as_ref().unwrap_or(&member.id),
            "client": member.client_id,
            "host": member.client_host,
            "partitions": member.assignment.as_ref().map(Vec::len),
            "active": member.tasks.as_ref().map(|it| &it.active),
            "standby": member.tasks.as_ref().map(|it| &it.standby),
        })
    });

    let history = call.session.snapshots.history.lock();
    let points =
        history.points.iter().map(|it| json!({"timeMs": it.time_ms, "lag": it.group_lags.get(&group.id)}));
    Ok(json!({
        "state": group.state,
        "kind": group.kind,
        "assignor": group.assignor,
        "coordinator": group.coordinator.0,
        "lag": total(partitions.iter().filter(|partition| metadata.topics.contains_key(&partition.topic)).map(lag_of)),
        "topics": partitions.iter().map(|partition| &partition.topic).collect::<BTreeSet<_>>(),
        "partitions": rows,
        "members": members.collect::<Vec<_>>(),
        "memberCount": group.members.len(),
        "history": points.collect::<Vec<_>>(),
    }))
}

/// What a deletion would meet: members, and the mirror links that may write the group's offsets again.
pub async fn preview_deletion(call: &Call<'_>) -> Result<Value> {
    let group = describe_empty(call).await?;
    let positions = positions(call, &group).await?;
    let snapshot = call.snapshot().await?;
    let partitions = positions.partitions();
    let copies = super::copies::read(call, &snapshot, /* is_for_change */ true).await.links;
    let links: BTreeSet<&String> =
        partitions.iter().filter_map(|partition| copies.get(&partition.topic)).collect();
    Ok(json!({"offsets": partitions.len(), "links": links, "kind": group.kind}))
}

pub async fn delete(call: &Call<'_>) -> Result<Value> {
    let id = describe_empty(call).await?.id;
    call.require_confirmation(&id, "the group and its offsets are deleted")?;
    only(call.client.delete_groups(std::slice::from_ref(&id)).await)
        .map_err(needing(format!("Delete on group {id}")))?;
    call.record_change("deleted a group", &id);
    Ok(json!({}))
}

async fn describe_empty(call: &Call<'_>) -> Result<DescribedGroup> {
    let group = describe(call).await?;
    if group.members.is_empty() {
        return Ok(group);
    }
    let members = admin::counted(group.members.len(), "member");
    Err(Kind::Conflict
        .error(format!("Group {} has {members}. Stop its consumers before you delete it.", group.id)))
}

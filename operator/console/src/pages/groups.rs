//! The list of groups, and one group's members, offsets and deletion.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use client::{DescribedGroup, IsolationLevel};
use model::TopicPartition;
use serde_json::{Value, json};

use crate::call::{Call, PAGE_ROWS};
use crate::error::{Kind, Result, needing, only};
use crate::snapshot::{self, backlog, lag, total};

const TOPICS_NAMED_MAX: usize = 3;

pub async fn list(call: &Call<'_>) -> Result<Value> {
    let (snapshot, selects) = (call.snapshot().await?, call.selector());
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

/// The group that the parameter `group` names.
pub async fn describe(call: &Call<'_>) -> Result<DescribedGroup> {
    let id = call.text("group");
    let missing = || {
        Kind::NotFound
            .error(format!("There is no group {id}. It may have expired; choose one from the list."))
    };
    match only(call.client.describe_groups(&[id.to_owned()]).await)
        .map_err(needing(format!("Describe on group {id}")))
    {
        Ok(group) if group.state == "Dead" => Err(missing()),
        Err(error) if error.kind == Kind::NotFound => Err(missing()),
        described => described,
    }
}

pub async fn get(call: &Call<'_>) -> Result<Value> {
    let group = describe(call).await?;
    let committed = call.client.fetch_offsets(&group.id, None).await?;
    let members = group.members.iter();
    let assigned: BTreeMap<&TopicPartition, &str> =
        members.flat_map(|it| it.assignment.iter().flatten().map(|at| (at, it.client_id.as_str()))).collect();
    let partitions: BTreeSet<&TopicPartition> = committed.keys().chain(assigned.keys().copied()).collect();
    let partitions: Vec<TopicPartition> = partitions.into_iter().cloned().collect();
    if partitions.iter().any(|at| call.client.metadata().leader(&at.topic, at.partition).is_none()) {
        call.client.all_topics().await?;
    }
    let ranges = snapshot::ranges(&call.client, &partitions, IsolationLevel::ReadUncommitted).await;
    let metadata = call.client.metadata();
    let backlogs =
        committed.iter().filter_map(|(at, it)| Some(backlog(at, it.offset, *ranges.get(at)?))).collect();
    let overheads = snapshot::overheads(&call.session, &metadata, backlogs).await;
    let lag_of =
        |at: &TopicPartition| lag(at, committed.get(at).map(|it| it.offset), *ranges.get(at)?, &overheads);
    let rows = call.page(&partitions, |at| {
        json!({
            "topic": at.topic,
            "partition": at.partition.0,
            "committed": committed.get(at).map(|it| it.offset.0),
            "start": ranges.get(at).map(|it| it.start.0),
            "end": ranges.get(at).map(|it| it.end.0),
            "lag": lag_of(at),
            "client": assigned.get(at),
        })
    });
    let members = group.members.iter().take(PAGE_ROWS).map(|member| {
        json!({
            "id": member.instance_id.as_ref().unwrap_or(&member.id),
            "client": member.client_id,
            "host": member.client_host,
            "partitions": member.assignment.as_ref().map(Vec::len),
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
        "lag": total(partitions.iter().filter(|at| metadata.topics.contains_key(&at.topic)).map(lag_of)),
        "topics": partitions.iter().map(|at| &at.topic).collect::<BTreeSet<_>>(),
        "partitions": rows,
        "members": members.collect::<Vec<_>>(),
        "memberCount": group.members.len(),
        "history": points.collect::<Vec<_>>(),
    }))
}

/// What a deletion would meet: members, and the mirror links that may write the group's offsets again.
pub async fn preview_deletion(call: &Call<'_>) -> Result<Value> {
    let group = describe_empty(call).await?;
    let (committed, snapshot) = (call.client.fetch_offsets(&group.id, None).await?, call.snapshot().await?);
    let copies = super::copies::read(call, &snapshot, true).await.links;
    let links: BTreeSet<&String> = committed.keys().filter_map(|at| copies.get(&at.topic)).collect();
    Ok(json!({"offsets": committed.len(), "links": links}))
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

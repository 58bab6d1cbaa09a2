//! The list of topics, and one topic's partitions and groups.

use std::collections::BTreeMap;
use std::time::Duration;

use client::{ConfigResource, Partition, Topic};
use model::retention::{CleanupPolicy, Retention};
use model::{NodeId, TopicPartition};
use serde::Serialize;
use serde_json::{Value, json};

use super::ownership::TopicOwners;
use crate::call::{Call, no_topic};
use crate::error::Result;
use crate::snapshot::{Health, Snapshot, total};

/// The most groups that a row of the list names.
const GROUPS_NAMED_MAX: usize = 2;
/// How long a topic's page waits for its configs.
const CONFIGS_TIME_MAX: Duration = Duration::from_secs(2);

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Summary<'a> {
    name: &'a str,
    partition_count: usize,
    replicas: usize,
    health: Option<Health>,
    /// The offsets between the starts and the ends.
    records: Option<i64>,
    bytes: Option<i64>,
    tiered: Option<Value>,
    rate: Option<f64>,
    /// The largest lag of a group, unless that of one is unknown.
    lag: Option<i64>,
    /// What it holds, if it is internal.
    internal: Option<&'static str>,
}

/// The groups that have offsets or assigned partitions in each topic, the slowest first.
type Readers<'a> = BTreeMap<&'a str, Vec<(&'a str, Option<i64>)>>;

fn readers(snapshot: &Snapshot) -> Readers<'_> {
    let mut readers = Readers::new();
    for group in snapshot.groups.iter().flatten() {
        for (topic, lag) in snapshot.lags(group) {
            readers.entry(topic).or_default().push((&group.listed.id, lag));
        }
    }
    readers.values_mut().for_each(|groups| groups.sort_by_key(|(id, lag)| (std::cmp::Reverse(*lag), *id)));
    readers
}

fn summary<'a>(
    snapshot: &Snapshot,
    topic: &'a Topic,
    readers: &Readers<'_>,
    rates: &BTreeMap<String, f64>,
) -> Summary<'a> {
    let partitions: Vec<_> =
        topic.partitions.iter().map(|it| (TopicPartition::new(&topic.name, it.index), it)).collect();
    Summary {
        name: &topic.name,
        partition_count: partitions.len(),
        replicas: topic.partitions.iter().map(|it| it.replicas.len()).min().unwrap_or(0),
        health: partitions.iter().map(|(partition, it)| snapshot.health(partition, it)).max(),
        records: total(
            partitions
                .iter()
                .map(|(partition, _)| snapshot.ranges.get(partition).map(|it| it.end.0 - it.start.0)),
        ),
        bytes: total(partitions.iter().map(|(partition, it)| snapshot.size(partition, it.leader))),
        tiered: snapshot.tiered(&topic.name, &topic.partitions),
        rate: rates.get(&topic.name).copied(),
        lag: readers.get(topic.name.as_str()).and_then(|groups| groups.last()?.1.and(groups.first()?.1)),
        internal: admin::state_topics::contents(&topic.name),
    }
}

pub async fn list(call: &Call<'_>) -> Result<Value> {
    let snapshot = call.snapshot().await?;
    let owners = TopicOwners::read(call, &snapshot, /* is_for_change */ false).await;
    let readers = readers(&snapshot);
    let selects = call.selector();
    let rates = call.session.snapshots.history.lock().rates.clone();
    let is_hidden =
        |name: &str| call.text("internal").is_empty() && admin::state_topics::contents(name).is_some();
    let topics = snapshot.metadata.topics.values().filter(|topic| selects(&topic.name));
    let (hidden, topics): (Vec<_>, Vec<_>) = topics.partition(|topic| is_hidden(&topic.name));
    let mut topics: Vec<Summary<'_>> =
        topics.into_iter().map(|it| summary(&snapshot, it, &readers, &rates)).collect();
    let key = |topic: &Summary<'_>| match call.text("sort") {
        "partitions" => Some(topic.partition_count as i64),
        "health" => topic.health.map(|health| health as i64),
        "records" => topic.records,
        "bytes" => topic.bytes,
        "remote" => topic.tiered.as_ref().and_then(|it| it["remoteBytes"].as_i64()),
        "rate" => topic.rate.map(|rate| (rate * 1000.0) as i64),
        "lag" => topic.lag,
        _ => None,
    };
    topics.sort_by_cached_key(|topic| std::cmp::Reverse(key(topic)));

    let mut page = call.page(&topics, |topic| {
        let groups = readers.get(topic.name).map_or(&[][..], Vec::as_slice);
        let mut row = json!(topic);
        row["owner"] = json!(owners.owner(topic.name));
        row["groups"] = groups.iter().take(GROUPS_NAMED_MAX).map(|(id, _)| json!(id)).collect();
        row["groupCount"] = json!(groups.len());
        row
    });
    page["groupsFailure"] = json!(snapshot.groups_failure());
    page["hasTiered"] = json!(topics.iter().any(|topic| topic.tiered.is_some()));
    page["hidden"] = json!(hidden.len());
    page["ownersFailure"] = json!(owners.failure);
    Ok(page)
}

pub async fn get(call: &Call<'_>) -> Result<Value> {
    let name = call.text("topic");
    let mut snapshot = call.snapshot().await?;
    if !snapshot.metadata.topics.contains_key(name) {
        call.topic().await?;
        call.session.snapshots.forget();
        snapshot = call.snapshot().await?;
    }

    let topic = snapshot.metadata.topics.get(name).ok_or_else(|| no_topic(name))?;
    let owners = TopicOwners::read(call, &snapshot, /* is_for_change */ false).await;
    let readers = readers(&snapshot);
    let mut value = json!(summary(&snapshot, topic, &readers, &call.session.snapshots.history.lock().rates));
    value["owner"] = json!(owners.owner(name));
    value["groups"] = json!(readers.get(name).map_or(&[][..], Vec::as_slice));
    value["groupsFailure"] = json!(snapshot.groups_failure());
    value["ownersFailure"] = json!(owners.failure);

    let risks = tokio::time::timeout(CONFIGS_TIME_MAX, admin::risks::for_altered(&call.client, name, &[]));
    let retention = tokio::time::timeout(CONFIGS_TIME_MAX, retention(call, name));
    let (risks, retention) = futures::future::join(risks, retention).await;
    value["warnings"] = json!(risks.ok());
    value["retention"] = json!(retention.ok().flatten());

    value["hasRegistry"] = json!(call.target.registry.is_some());
    value["isKubernetes"] = json!(call.resources().is_some_and(|(resources, _)| resources.is_kubernetes()));
    value["partitions"] =
        call.page(&topic.partitions, |it| partition(&snapshot, &TopicPartition::new(name, it.index), it));
    Ok(value)
}

/// What a topic keeps; `None` if its configs cannot be read.
async fn retention(call: &Call<'_>, topic: &str) -> Option<Value> {
    let keys = ["cleanup.policy", "retention.ms", "retention.bytes"].map(str::to_owned);
    let resources = [ConfigResource::topic(topic)];
    let described =
        call.client.describe_configs(&resources, Some(&keys), /* with_documentation */ false).await;
    let entries = described.into_iter().next()?.1.ok()?;

    let value = |key: &str| entries.iter().find(|entry| entry.name == key)?.value.as_deref();
    let number = |key: &str| value(key)?.parse::<i64>().ok();
    let policy = CleanupPolicy::parse(value("cleanup.policy")?);
    let mut retention = Retention::from_configs(policy, number("retention.ms")?, number("retention.bytes")?);
    if retention.keeps_everything() {
        retention = Retention::UNLIMITED;
    }
    Some(
        json!({"ms": retention.ms, "bytes": retention.bytes, "deletes": policy.delete, "compacts": policy.compact}),
    )
}

pub fn ids(nodes: &[NodeId]) -> Vec<i32> {
    nodes.iter().map(|node| node.0).collect()
}

pub fn partition(snapshot: &Snapshot, topic_partition: &TopicPartition, partition: &Partition) -> Value {
    let range = snapshot.ranges.get(topic_partition);
    let reassignment = snapshot.reassignment(topic_partition);
    json!({
        "topic": topic_partition.topic,
        "partition": topic_partition.partition.0,
        "leader": (partition.leader != NodeId::NONE).then_some(partition.leader.0),
        "replicas": ids(&partition.replicas),
        "isr": ids(&partition.isr),
        "adding": reassignment.map(|it| ids(&it.adding)).unwrap_or_default(),
        "removing": reassignment.map(|it| ids(&it.removing)).unwrap_or_default(),
        "health": snapshot.health(topic_partition, partition),
        "start": range.map(|range| range.start.0),
        "end": range.map(|range| range.end.0),
        "bytes": snapshot.size(topic_partition, partition.leader),
        "tiered": snapshot.tiered(&topic_partition.topic, std::slice::from_ref(partition)),
    })
}

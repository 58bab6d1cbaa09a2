//! Reading records: newest first, from a position, filtered, or as they arrive.
//!
//! Each request is one step with a budget of bytes and time. It returns the matches and a cursor, from which the page
//! continues while it is open and its own budget lasts. The console keeps nothing between steps.

mod compare;
mod condition;
mod cursor;
mod decoded;
mod export;
mod filter;
mod json_text;
mod lane;
mod one;
mod part;
mod query;
mod reader;
mod scan;
pub mod selection;
mod start;
mod text;
mod transactions;

use std::collections::BTreeMap;

use admin::log_range::LogRange;
use client::{IsolationLevel, OffsetSpec};
use model::{Offset, TopicPartition};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::call::{Call, parse_body};
use crate::error::{Kind, Result};
use crate::snapshot;
use cursor::Cursor;
use lane::Lane;
pub use one::{fetch_one, one};
use query::Query;

const RECORDS_MAX: usize = 200;
const PLACES_MAX: usize = 2000;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Step {
    cursor: Option<String>,
    /// The id of the topic that the cursor is of.
    topic_id: Option<String>,
    limit: Option<usize>,
}

fn isolation(call: &Call<'_>) -> IsolationLevel {
    if call.text("uncommitted").is_empty() {
        IsolationLevel::ReadCommitted
    } else {
        IsolationLevel::ReadUncommitted
    }
}

/// One step of a search. `from` is `newest`, `oldest`, `offset`, `time` or `live`.
pub async fn step(call: &Call<'_>) -> Result<Value> {
    if !call.text("export").is_empty() {
        return export::lines(call).await;
    }

    let limit_max = if call.text("places").is_empty() { RECORDS_MAX } else { PLACES_MAX };
    let Step { cursor, topic_id, limit } = parse_body(&call.body)?;
    let cursor = cursor.map(|cursor| cursor.parse()).transpose();
    let limit = limit.unwrap_or(50).clamp(1, limit_max);
    let mut cursor: Option<Cursor> = cursor.map_err(|error| Kind::Invalid.error(error))?;
    let mut query = Query::new(call, call.text("topic"))?;
    let topic = call.current_topic().await?;
    let only = call.number::<i32>("partition")?;
    let isolation = isolation(call);
    let is_recreated = topic_id.is_some_and(|id| id != topic.id.to_string());
    if is_recreated {
        cursor = Some(Cursor::default());
    }

    let partitions = topic.partitions.iter().filter(|it| only.is_none_or(|only| it.index.0 == only));
    let partitions: Vec<_> = partitions.map(|it| TopicPartition::new(&topic.name, it.index)).collect();
    if let ([], Some(only)) = (&partitions[..], only) {
        return Err(
            Kind::NotFound.error(format!("Topic {} has no partition {only}. Choose another.", topic.name))
        );
    }

    let _permit = call.console.reads.acquire().await;
    let ranges = snapshot::ranges(&call.client, &partitions, isolation).await;
    let (direction, mut cursor) = start::complete(call, cursor, &partitions).await?;
    let is_whole_tail = call.text("from") == "live" && query.takes_all();
    let skipped = if is_whole_tail { start::catch_up(&mut cursor, &ranges, limit) } else { 0 };
    let lane = |(partition, range): (&TopicPartition, &LogRange)| {
        Some(Lane::new(partition.clone(), *range, Offset(*cursor.0.get(&partition.partition.0)?), direction))
    };
    let mut lanes: Vec<Lane> = ranges.iter().filter_map(lane).collect();
    cursor.0.extend(lanes.iter().map(|lane| (lane.topic_partition.partition.0, lane.position().0)));

    let start = cursor.to_string();
    let mut found = scan::run(&call.client, isolation, &mut lanes, &mut query, limit).await?;
    transactions::complete(&call.client, &topic.name, &mut found.records).await;
    cursor.0.extend(lanes.iter().map(|lane| (lane.topic_partition.partition.0, lane.position().0)));

    let unread = partitions
        .iter()
        .filter(|partition| lanes.binary_search_by(|lane| lane.topic_partition.cmp(partition)).is_err());
    let mut problems: Vec<String> = unread
        .map(|partition| format!("Partition {}: its leader is not available.", partition.partition))
        .collect();
    problems.extend(lanes.iter().filter_map(|lane| {
        Some(format!("Partition {}: {}", lane.topic_partition.partition, lane.failure.as_ref()?))
    }));

    let is_incomplete = !problems.is_empty();
    problems.truncate(10);
    problems.extend(query.reader.problem());
    Ok(json!({
        "records": found.records,
        "columns": query.columns.iter().map(|field| &field.name).collect::<Vec<_>>(),
        "fields": query.seen,
        "start": start,
        "cursor": cursor.to_string(),
        "scanned": snapshot::total(lanes.iter().map(|lane| Some(lane.scanned()))),
        "remaining": snapshot::total(lanes.iter().filter(|lane| lane.failure.is_none()).map(|lane| Some(lane.remaining()))),
        "topicId": topic.id.to_string(),
        "isRecreated": is_recreated,
        "skipped": skipped,
        "bytes": found.bytes,
        "hasOpenTransaction": has_open_transaction(call, &ranges).await,
        "isIncomplete": is_incomplete,
        "problems": problems,
    }))
}

/// Whether records are hidden behind an open transaction.
async fn has_open_transaction(call: &Call<'_>, ranges: &BTreeMap<TopicPartition, LogRange>) -> bool {
    if isolation(call) == IsolationLevel::ReadUncommitted {
        return false;
    }
    let partitions: Vec<_> = ranges.keys().cloned().collect();
    let ends = |isolation| snapshot::offsets(&call.client, &partitions, OffsetSpec::Latest, isolation);
    // In this order, new records cannot be mistaken for it.
    let all = ends(IsolationLevel::ReadUncommitted).await;
    let stable = ends(IsolationLevel::ReadCommitted).await;
    stable.iter().any(|(partition, stable)| all.get(partition).is_some_and(|end| end > stable))
}

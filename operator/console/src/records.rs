//! Reading records: newest first, from a position, filtered, or as they arrive.
//!
//! Each request is one step with a budget of bytes and time. It returns the matches and a cursor, from which the page
//! continues while it is open and its own budget lasts. The console keeps nothing between steps.

mod cursor;
mod lane;
mod scan;
mod start;
mod text;

use std::collections::BTreeMap;

use admin::log_range::LogRange;
use bytes::Bytes;
use client::{IsolationLevel, OffsetSpec};
use hyper::header::{CONTENT_DISPOSITION, CONTENT_TYPE, HeaderValue};
use model::{ErrorCode, Offset, PartitionIndex, TopicPartition};
use process::http::{Response, StatusCode};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::call::{Call, parse_body, reply};
use crate::error::{Kind, Result, needing};
use crate::snapshot;
use cursor::Cursor;
use lane::Lane;
use text::{Filter, Reader};

const RECORDS_MAX: usize = 200;
/// How much of a key or value a list shows, and how much the page of one record does.
const PREVIEW_BYTES: usize = 400;
const DETAIL_BYTES: usize = 128 << 10;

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
    let Step { cursor, topic_id, limit } = parse_body(&call.body)?;
    let (cursor, limit) =
        (cursor.map(|cursor| cursor.parse()).transpose(), limit.unwrap_or(50).clamp(1, RECORDS_MAX));
    let mut cursor: Option<Cursor> = cursor.map_err(|error| Kind::Invalid.error(error))?;
    let filter = Filter::new(call.text("filter"), call.text("in"), !call.text("regex").is_empty())?;
    let (topic, only, isolation) =
        (call.current_topic().await?, call.number::<i32>("partition")?, isolation(call));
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
    let is_whole_tail = call.text("from") == "live" && filter.is_none();
    let skipped = if is_whole_tail { start::catch_up(&mut cursor, &ranges, limit) } else { 0 };
    let lane = |(at, range): (&TopicPartition, &LogRange)| {
        Some(Lane::new(at.clone(), *range, Offset(*cursor.0.get(&at.partition.0)?), direction))
    };
    let mut lanes: Vec<Lane> = ranges.iter().filter_map(lane).collect();
    let mut reader = Reader::new(call.session.registry(call.target)?, &topic.name, filter);
    let found = scan::run(&call.client, isolation, &mut lanes, &mut reader, limit).await?;
    cursor.0.extend(lanes.iter().map(|lane| (lane.at.partition.0, lane.position().0)));
    let unread = partitions.iter().filter(|at| lanes.binary_search_by(|lane| lane.at.cmp(at)).is_err());
    let mut problems: Vec<String> =
        unread.map(|at| format!("Partition {}: its leader is not available.", at.partition)).collect();
    problems.extend(
        lanes
            .iter()
            .filter_map(|lane| Some(format!("Partition {}: {}", lane.at.partition, lane.failure.as_ref()?))),
    );
    let is_incomplete = !problems.is_empty();
    problems.truncate(10);
    problems.extend(reader.problem());
    Ok(json!({
        "records": found.records,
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
    let (all, stable) =
        (ends(IsolationLevel::ReadUncommitted).await, ends(IsolationLevel::ReadCommitted).await);
    stable.iter().any(|(at, stable)| all.get(at).is_some_and(|end| end > stable))
}

/// One record. With `download`, all of its key or value: as stored, or with `decoded` as JSON.
pub async fn one(call: &Call<'_>) -> Result<Response> {
    let topic = call.topic().await?;
    let place = call.number::<i32>("partition")?.zip(call.number::<i64>("offset")?);
    let (partition, offset) = place.ok_or_else(|| Kind::Invalid.error("Name a partition and an offset."))?;
    let at = TopicPartition::new(&topic.name, PartitionIndex(partition));
    let missing = || {
        Kind::NotFound.error(format!(
            "Partition {at} has no record at offset {offset}. It may have been deleted by retention or compaction, or \
             belong to a transaction that is not committed."
        ))
    };
    topic.partition(at.partition).ok_or_else(missing)?;
    let _permit = call.console.reads.acquire().await;
    let fetched = call.client.fetch_batches_at(isolation(call), &at, Offset(offset)).await.map_err(
        |error| match error.code() {
            Some(ErrorCode::OffsetOutOfRange) => missing(),
            _ => needing(format!("Read on topic {}", topic.name))(error),
        },
    )?;
    let record =
        fetched.records().next().transpose()?.filter(|it| it.offset.0 == offset).ok_or_else(missing)?;
    let mut reader = Reader::new(call.session.registry(call.target)?, &topic.name, None);
    let shown = reader.decode(record).await;
    let (name, part) = match call.text("download") {
        "" => {
            return Ok(reply(
                &json!({"record": shown.json(partition, DETAIL_BYTES), "problem": reader.problem()}),
            ));
        }
        "key" => ("key", &shown.key),
        _ => ("value", &shown.value),
    };
    let decoded = part.decoded.clone().filter(|_| !call.text("decoded").is_empty());
    let extension = if decoded.is_some() { "json" } else { "bin" };
    let mut response = process::http::text(
        StatusCode::OK,
        decoded.map(Bytes::from).or(part.bytes.clone()).unwrap_or_default(),
    );
    let attachment = format!("attachment; filename=\"{at}-{offset}-{name}.{extension}\"");
    response
        .headers_mut()
        .extend(HeaderValue::try_from(attachment).map(|value| (CONTENT_DISPOSITION, value)));
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/octet-stream"));
    Ok(response)
}

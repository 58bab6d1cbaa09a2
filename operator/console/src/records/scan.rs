//! One step of a search: fetches what the lanes need, and merges their matches by timestamp.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use client::{Client, ClientError, FetchedPartition, IsolationLevel};
use env::machine::Machine;
use serde_json::Value;

use super::lane::{Chunk, Direction, Lane, Match, next_in_order};
use super::query::Query;
use super::transactions;
use crate::error::{Error, Kind, Result, denied};

/// A step ends when it has used one of these and made any progress.
const STEP_TIME: Duration = Duration::from_secs(1);
const STEP_BYTES: usize = 32 << 20;
/// At one of these it ends in any case, with the matches that it has, although other partitions may have earlier ones.
const STEP_TIME_MAX: Duration = Duration::from_secs(15);
const STEP_BYTES_MAX: usize = 512 << 20;
/// The bytes of one fetch, which the partitions share.
const FETCH_BYTES: usize = 2 << 20;
const EMPTY_ROUNDS_MAX: u32 = 10;
const EMPTY_ROUND_DELAY: Duration = Duration::from_millis(200);
/// After this long, other requests get the thread.
const TURN_TIME: Duration = Duration::from_millis(10);

#[derive(Default)]
pub struct Found {
    pub records: Vec<Value>,
    pub bytes: usize,
}

pub async fn run(
    client: &Client<Machine>,
    isolation: IsolationLevel,
    lanes: &mut [Lane],
    query: &mut Query,
    limit: usize,
) -> Result<Found> {
    let started = Instant::now();
    let mut found = Found::default();
    let mut empty_rounds = 0;
    loop {
        let is_over = started.elapsed() > STEP_TIME_MAX || found.bytes > STEP_BYTES_MAX;
        let mut next = next_in_order(lanes);
        while let Some((index, rank)) = next
            && found.records.len() < limit
            && (is_over || !lanes.iter().any(|lane| lane.blocks(Some(rank))))
        {
            found.records.extend(lanes[index].pending.pop_front().map(|first| first.item));
            next = next_in_order(lanes);
        }

        let is_spent = started.elapsed() > STEP_TIME || found.bytes > STEP_BYTES;
        let has_progressed = lanes.iter().any(|lane| lane.scanned() > 0);
        let mut blocking: Vec<_> =
            lanes.iter_mut().filter(|lane| lane.blocks(next.map(|(_, rank)| rank))).collect();
        if blocking.is_empty() || found.records.len() == limit || is_over || is_spent && has_progressed {
            return Ok(found);
        }

        let share = (2 * limit / blocking.len()).clamp(2, limit.max(2));
        let offsets: BTreeMap<_, _> =
            blocking.iter_mut().map(|lane| (lane.topic_partition.clone(), lane.next_fetch(share))).collect();
        let bytes = (FETCH_BYTES / blocking.len()).clamp(16 << 10, 512 << 10) as i32;
        let mut outcomes: BTreeMap<_, _> =
            client.fetch_each_up_to(isolation, &offsets, bytes).await.into_iter().collect();
        let fetched_bytes: usize = outcomes.values().flatten().map(|fetched| fetched.bytes.len()).sum();
        found.bytes += fetched_bytes;

        // A throttled fetch is empty, which must not be taken for the end of the log.
        empty_rounds = if fetched_bytes == 0 { empty_rounds + 1 } else { 0 };
        if empty_rounds > 0 {
            tokio::time::sleep(EMPTY_ROUND_DELAY).await;
        }

        for lane in blocking {
            let chunk = match outcomes.remove(&lane.topic_partition) {
                Some(Ok(fetched)) => read(&fetched, isolation, lane, query, share).await,
                Some(Err(error)) => Err(error),
                None => continue,
            };
            match chunk.map_err(Error::from) {
                Ok(_) if empty_rounds > EMPTY_ROUNDS_MAX => {
                    let offset = offsets[&lane.topic_partition];
                    lane.failure =
                        Some(format!("its leader returns nothing at offset {offset}; a quota may apply."));
                }
                Ok(chunk) => lane.add(chunk, share),
                Err(error) if error.kind == Kind::Denied => {
                    return Err(denied(&format!("Read on topic {}", lane.topic_partition.topic)));
                }
                Err(error) => lane.failure = Some(error.message),
            }
        }
    }
}

/// Filters the records of a fetch, and keeps the `matches_max` that come first in the order of the search.
async fn read(
    fetched: &FetchedPartition,
    isolation: IsolationLevel,
    lane: &Lane,
    query: &mut Query,
    matches_max: usize,
) -> std::result::Result<Chunk<Value>, ClientError> {
    let mut kept = VecDeque::new();
    let mut has_more = false;
    let mut times = None;
    let mut turn = Instant::now();
    let mut records = fetched.records();
    while let Some(record) = records.next() {
        let record = record?;
        if record.offset >= lane.stop() {
            break;
        }

        times = Some((times.map_or(record.timestamp.0, |(first, _)| first), record.timestamp.0));
        if query.matches(&record).await {
            has_more = kept.len() == matches_max;
            match lane.direction() {
                Direction::Forward if has_more => break,
                Direction::Backward if has_more => drop(kept.pop_front()),
                _ => {}
            }
            kept.push_back((record, transactions::for_last(&records, isolation)));
        }

        if turn.elapsed() > TURN_TIME {
            tokio::task::yield_now().await;
            turn = Instant::now();
        }
    }

    let mut matches = Vec::new();
    for (record, transaction) in kept {
        let offset = record.offset;
        let timestamp = record.timestamp.0;
        matches.push(Match {
            offset,
            timestamp,
            item: query.row(lane.topic_partition.partition.0, record, transaction).await,
        });
    }

    Ok(Chunk { matches, has_more, times, next: fetched.next_offset, bytes: fetched.bytes.len() })
}

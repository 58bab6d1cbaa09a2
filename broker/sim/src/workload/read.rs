//! Readers outside of groups: one that follows the logs, one that watches their bounds, and the last one of a run,
//! which reads everything.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use client::{Client, FetchedPartition, Fetcher, FetcherConfig, IsolationLevel, Lane, OffsetSpec};
use env::Env;
use model::{LeaderEpoch, NodeId, Offset, TopicPartition};
use records::Batches;
use wire::fetch_request::{FetchPartition, FetchTopic};
use wire::{FetchRequest, Records};

use super::{Desk, REQUEST_TIMEOUT, SharedTopic};
use crate::rng::Rng;
use crate::sim_env::SimEnv;
use crate::value::Value;

/// How long a reader rests between two polls, at most.
pub(super) const PAUSE_MAX: Duration = Duration::from_millis(250);

/// How long the last reader waits for something that it can read.
const DRAIN_LIMIT: Duration = Duration::from_secs(30);

/// Reads all partitions from some place on, and from another once in a while.
pub(crate) async fn read_along(desk: Desk, topics: Vec<SharedTopic>) {
    let mut rng = desk.rng();
    let client = desk.client();
    let partitions: Vec<TopicPartition> = topics.iter().flat_map(SharedTopic::partitions).collect();
    while desk.is_running() {
        let mut fetcher = Fetcher::new(client.clone(), fetcher_config(&mut rng));
        let mut positions = BTreeMap::new();
        for partition in &partitions {
            let known = desk.history.known_bounds(partition);
            let start = Offset(rng.range(known.start.0 as u64..known.end.0 as u64 + 1) as i64);
            fetcher.assign(partition.clone(), start);
            positions.insert(partition.clone(), start);
        }
        while desk.is_running() && !rng.one_in(300) {
            let fetched = fetcher.poll(Duration::from_millis(500)).await;
            for partition in &fetched.partitions {
                take_in(&desk, partition, &mut positions, |_, _| {});
                desk.succeeded("fetch");
            }
            // Records were deleted; or a former leader answers, which does not know yet how far the log goes.
            if !fetched.errors.is_empty() {
                desk.pause(&mut rng, Duration::from_millis(100)).await;
                break;
            }
            desk.pause(&mut rng, PAUSE_MAX).await;
        }
    }
}

/// Reads a topic from one node, be it leader or follower, as far as that gives it away: no batch may be damaged.
pub(crate) async fn read_replicas(desk: Desk, node: NodeId, topic: SharedTopic) -> Option<()> {
    let client = desk.client();
    let topic_id = client.topic(&topic.name).await.ok()?.id;
    let connection = client.broker(node, Lane::Produce).await.ok()?;
    let from_start =
        |partition| FetchPartition { partition, partition_max_bytes: i32::MAX, ..Default::default() };
    let mut open: Vec<FetchPartition> = (0..topic.partitions_count).map(from_start).collect();
    while let Some(mut wanted) = open.pop() {
        let topics =
            vec![FetchTopic { topic: topic.name.clone(), topic_id, partitions: vec![wanted.clone()] }];
        let request = FetchRequest { topics, ..FetchRequest::default() };
        let mut response = connection.request(&request, REQUEST_TIMEOUT).await.ok()?;
        let Some(Records::Bytes(bytes)) = response.responses.pop()?.partitions.pop()?.records else {
            continue;
        };
        for batch in Batches::new(&bytes) {
            let next = batch.and_then(|batch| batch.verify_crc().map(|()| batch.header.next_offset()));
            wanted.fetch_offset =
                next.unwrap_or_else(|error| panic!("changed: {node} serves damage: {error}")).0;
        }
        open.extend((!bytes.is_empty()).then_some(wanted));
    }
    Some(())
}

/// Settings that hit the limits of single answers now and then.
pub(super) fn fetcher_config(rng: &mut Rng) -> FetcherConfig {
    FetcherConfig {
        wait_max: rng.duration(Duration::from_millis(1)..Duration::from_millis(500)),
        fetch_bytes_max: rng.range(100..100_000) as i32,
        partition_bytes_max: rng.range(100..50_000) as i32,
        reset: None,
        ..FetcherConfig::default()
    }
}

/// Observes each record of an answer, and that none was left out.
pub(super) fn take_in(
    desk: &Desk,
    fetched: &FetchedPartition,
    positions: &mut BTreeMap<TopicPartition, Offset>,
    mut each: impl FnMut(Offset, Value),
) {
    let partition = &fetched.partition;
    for record in fetched.records() {
        let record = record.unwrap_or_else(|error| panic!("changed: {error}"));
        let position = positions.entry(partition.clone()).or_default();
        desk.history.read_on(partition, *position, record.offset);
        *position = record.offset.plus(1);
        let value = desk.history.read(partition, record.offset, record.value.as_deref());
        each(record.offset, value);
    }
}

/// Asks where logs start and end, again and again.
pub(crate) async fn watch_bounds(desk: Desk, topics: Vec<SharedTopic>) {
    let mut rng = desk.rng();
    let client = desk.client();
    let partitions: Vec<TopicPartition> = topics.iter().flat_map(SharedTopic::partitions).collect();
    while desk.is_running() {
        for partition in &partitions {
            if bounds(&desk, &client, partition).await.is_some() {
                desk.succeeded("list-offsets");
            }
            desk.pause(&mut rng, PAUSE_MAX).await;
        }
    }
}

/// The offsets that a log has; `None` when no answer came.
pub(super) async fn bounds(
    desk: &Desk,
    client: &Client<SimEnv>,
    partition: &TopicPartition,
) -> Option<Range<Offset>> {
    let known = desk.history.known_bounds(partition);
    let (start, _) = offset_of(client, partition, OffsetSpec::Earliest).await?;
    desk.history.started_at(partition, known, start);
    let (end, epoch) = offset_of(client, partition, OffsetSpec::Latest).await?;
    if end < known.end && desk.is_outdated(partition, epoch).await {
        return None;
    }
    desk.history.ended_at(partition, known, end);
    Some(start..end)
}

/// An offset, and the epoch of the leader that says so.
async fn offset_of(
    client: &Client<SimEnv>,
    partition: &TopicPartition,
    spec: OffsetSpec,
) -> Option<(Offset, LeaderEpoch)> {
    let wanted = BTreeMap::from([(partition.clone(), spec)]);
    let answers = client.list_offsets(&wanted, IsolationLevel::ReadUncommitted).await;
    let (_, answer) = answers.into_iter().next()?;
    let answer = answer.ok()?;
    Some((answer.offset?, answer.leader_epoch))
}

/// Reads everything that there is, and gives the verdict on it.
pub(crate) async fn drain(desk: &Desk, topics: &[SharedTopic]) {
    let client = desk.client();
    for partition in topics.iter().flat_map(SharedTopic::partitions) {
        let offsets = loop {
            match bounds(desk, &client, &partition).await {
                Some(offsets) => break offsets,
                None => desk.env.sleep(Duration::from_millis(100)).await,
            }
        };
        let start = offsets.start;
        let mut positions = BTreeMap::from([(partition.clone(), start)]);
        let mut records = BTreeMap::new();
        let read = read_to_end(desk, &client, &partition, offsets, |fetched| {
            take_in(desk, fetched, &mut positions, |offset, value| {
                records.insert(offset, value);
            });
        });
        read.await.unwrap_or_else(|reason| panic!("unreadable: {partition} {reason}"));
        desk.history.drained(&partition, start, &records);
    }
}

/// Reads these offsets of a partition, and what may be behind them.
///
/// # Errors
/// Where it stands when nothing has come for a while.
pub(super) async fn read_to_end(
    desk: &Desk,
    client: &Client<SimEnv>,
    partition: &TopicPartition,
    offsets: Range<Offset>,
    mut each: impl FnMut(&FetchedPartition),
) -> Result<(), String> {
    let mut fetcher = Fetcher::new(client.clone(), FetcherConfig { reset: None, ..FetcherConfig::default() });
    fetcher.assign(partition.clone(), offsets.start);
    let mut read_at = desk.env.now();
    while fetcher.position(partition).is_some_and(|position| position < offsets.end) {
        let fetched = fetcher.poll(Duration::from_millis(500)).await;
        if !fetched.partitions.is_empty() {
            read_at = desk.env.now();
        } else if desk.env.now().saturating_since(read_at) > DRAIN_LIMIT {
            let position = fetcher.position(partition);
            return Err(format!("at {position:?} of {offsets:?}: {:?}", fetched.errors));
        }
        if !fetched.errors.is_empty() {
            desk.env.sleep(PAUSE_MAX).await;
        }
        fetched.partitions.iter().for_each(&mut each);
    }
    Ok(())
}

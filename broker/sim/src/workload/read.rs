//! Consumers without a group: one tails the logs, one polls their start and end offsets, and a final one reads
//! everything.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use client::{Client, FetchedPartition, Fetcher, FetcherConfig, IsolationLevel, Lane, OffsetSpec};
use env::Env;
use model::{LeaderEpoch, NodeId, Offset, TopicPartition};
use records::Batches;
use sim_world::{Rng, SimEnv};
use wire::fetch_request::{FetchPartition, FetchTopic};
use wire::{FetchRequest, Records};

use super::{REQUEST_TIMEOUT, SharedTopic, WorkloadContext};
use crate::value::Value;

/// A reader's maximum pause between two polls.
pub(super) const PAUSE_MAX: Duration = Duration::from_millis(250);

/// How long the final reader waits for more records.
const DRAIN_LIMIT: Duration = Duration::from_secs(30);

/// Reads all partitions from random offsets, and occasionally restarts from new ones.
pub(crate) async fn tail_partitions(context: WorkloadContext, topics: Vec<SharedTopic>) {
    let mut rng = context.rng();
    let client = context.client();
    let partitions: Vec<TopicPartition> = topics.iter().flat_map(SharedTopic::partitions).collect();
    while context.is_running() {
        let mut fetcher = Fetcher::new(client.clone(), fetcher_config(&mut rng));
        let mut positions = BTreeMap::new();
        for partition in &partitions {
            let known = context.history.known_bounds(partition);
            let start = Offset(rng.range(known.start.0 as u64..known.end.0 as u64 + 1) as i64);
            fetcher.assign(partition.clone(), start);
            positions.insert(partition.clone(), start);
        }

        while context.is_running() && !rng.one_in(300) {
            let fetched = fetcher.poll(Duration::from_millis(500)).await;
            for partition in &fetched.partitions {
                check_fetched(&context, partition, &mut positions, |_, _| {});
                context.succeeded("fetch");
            }
            // Records were deleted, or the response is from a deposed leader with a stale log end offset.
            if !fetched.errors.is_empty() {
                context.pause(&mut rng, Duration::from_millis(100)).await;
                break;
            }
            context.pause(&mut rng, PAUSE_MAX).await;
        }
    }
}

/// Reads as much of a topic as one node serves, whether leader or follower, and checks that no batch is corrupt.
pub(crate) async fn read_replicas(context: WorkloadContext, node: NodeId, topic: SharedTopic) -> Option<()> {
    let client = context.client();
    let topic_id = client.topic(&topic.name).await.ok()?.id;
    let connection = client.broker(node, Lane::Produce).await.ok()?;
    let from_start =
        |partition| FetchPartition { partition, partition_max_bytes: i32::MAX, ..Default::default() };

    let mut open: Vec<FetchPartition> = (0..topic.partitions_count).map(from_start).collect();
    while let Some(mut expected) = open.pop() {
        let topics =
            vec![FetchTopic { topic: topic.name.clone(), topic_id, partitions: vec![expected.clone()] }];
        let request = FetchRequest { topics, ..FetchRequest::default() };
        let mut response = connection.request(&request, REQUEST_TIMEOUT).await.ok()?;
        let Some(Records::Bytes(bytes)) = response.responses.pop()?.partitions.pop()?.records else {
            continue;
        };

        for batch in Batches::new(&bytes) {
            let next = batch.and_then(|batch| batch.verify_crc().map(|()| batch.header.next_offset()));
            expected.fetch_offset =
                next.unwrap_or_else(|error| panic!("changed: node {node} served a corrupt batch: {error}")).0;
        }

        open.extend((!bytes.is_empty()).then_some(expected));
    }
    Some(())
}

/// Random settings that sometimes hit the size limits of a response.
pub(super) fn fetcher_config(rng: &mut Rng) -> FetcherConfig {
    FetcherConfig {
        wait_max: rng.duration(Duration::from_millis(1)..Duration::from_millis(500)),
        fetch_bytes_max: rng.range(100..100_000) as i32,
        partition_bytes_max: rng.range(100..50_000) as i32,
        reset: None,
        ..FetcherConfig::default()
    }
}

/// Records each fetched record in the history, and checks that none was skipped.
pub(super) fn check_fetched(
    context: &WorkloadContext,
    fetched: &FetchedPartition,
    positions: &mut BTreeMap<TopicPartition, Offset>,
    mut each: impl FnMut(Offset, Value),
) {
    let partition = &fetched.partition;
    for record in fetched.records() {
        let record = record.unwrap_or_else(|error| panic!("changed: {error}"));
        let position = positions.entry(partition.clone()).or_default();
        context.history.check_next_offset(partition, *position, record.offset);
        *position = record.offset.plus(1);
        let value = context.history.read(partition, record.offset, record.value.as_deref());
        each(record.offset, value);
    }
}

/// Repeatedly lists the start and end offsets of the logs.
pub(crate) async fn poll_log_offsets(context: WorkloadContext, topics: Vec<SharedTopic>) {
    let mut rng = context.rng();
    let client = context.client();
    let partitions: Vec<TopicPartition> = topics.iter().flat_map(SharedTopic::partitions).collect();
    while context.is_running() {
        for partition in &partitions {
            if bounds(&context, &client, partition).await.is_some() {
                context.succeeded("list-offsets");
            }
            context.pause(&mut rng, PAUSE_MAX).await;
        }
    }
}

/// The offset range of a log; `None` if a request failed or the leader was deposed.
pub(super) async fn bounds(
    context: &WorkloadContext,
    client: &Client<SimEnv>,
    partition: &TopicPartition,
) -> Option<Range<Offset>> {
    let known = context.history.known_bounds(partition);
    let (start, _) = offset_of(client, partition, OffsetSpec::Earliest).await?;
    context.history.started_at(partition, known, start);
    let (end, epoch) = offset_of(client, partition, OffsetSpec::Latest).await?;
    if end < known.end && context.is_deposed(partition, epoch).await {
        return None;
    }
    context.history.ended_at(partition, known, end);
    Some(start..end)
}

/// An offset, and the epoch of the leader that reported it.
pub(super) async fn offset_of(
    client: &Client<SimEnv>,
    partition: &TopicPartition,
    spec: OffsetSpec,
) -> Option<(Offset, LeaderEpoch)> {
    let expected = BTreeMap::from([(partition.clone(), spec)]);
    let results = client.list_offsets(&expected, IsolationLevel::ReadUncommitted).await;
    let (_, result) = results.into_iter().next()?;
    let result = result.ok()?;
    Some((result.offset?, result.leader_epoch))
}

/// Reads every partition to its end, and checks it against the history.
pub(crate) async fn drain(context: &WorkloadContext, topics: &[SharedTopic]) {
    let client = context.client();
    for partition in topics.iter().flat_map(SharedTopic::partitions) {
        let offsets = loop {
            match bounds(context, &client, &partition).await {
                Some(offsets) => break offsets,
                None => context.env.sleep(Duration::from_millis(100)).await,
            }
        };

        let start = offsets.start;
        let mut positions = BTreeMap::from([(partition.clone(), start)]);
        let mut records = BTreeMap::new();
        let read =
            read_to_end(context, &client, &partition, offsets, IsolationLevel::ReadUncommitted, |fetched| {
                check_fetched(context, fetched, &mut positions, |offset, value| {
                    records.insert(offset, value);
                });
            });
        read.await.unwrap_or_else(|reason| panic!("unreadable: {partition} {reason}"));
        context.history.drained(&partition, start, &records);
    }
}

/// Reads these offsets of a partition, and possibly some after them.
///
/// # Errors
/// The current position, if no records have arrived for a while.
pub(super) async fn read_to_end(
    context: &WorkloadContext,
    client: &Client<SimEnv>,
    partition: &TopicPartition,
    offsets: Range<Offset>,
    isolation: IsolationLevel,
    mut each: impl FnMut(&FetchedPartition),
) -> Result<(), String> {
    let mut fetcher =
        Fetcher::new(client.clone(), FetcherConfig { isolation, reset: None, ..FetcherConfig::default() });
    fetcher.assign(partition.clone(), offsets.start);

    let mut read_at = context.env.now();
    while fetcher.position(partition).is_some_and(|position| position < offsets.end) {
        let fetched = fetcher.poll(Duration::from_millis(500)).await;
        if !fetched.partitions.is_empty() {
            read_at = context.env.now();
        } else if context.env.now().saturating_since(read_at) > DRAIN_LIMIT {
            let position = fetcher.position(partition);
            return Err(format!("at {position:?} of {offsets:?}: {:?}", fetched.errors));
        }
        if !fetched.errors.is_empty() {
            context.env.sleep(PAUSE_MAX).await;
        }
        fetched.partitions.iter().for_each(&mut each);
    }
    Ok(())
}

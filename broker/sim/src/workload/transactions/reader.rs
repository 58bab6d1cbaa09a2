//! Consumers with `read_committed`: one tails the input and the output, and a final one reads everything.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use client::{Client, FetchedPartition, Fetcher, FetcherConfig, IsolationLevel};
use env::Env;
use model::{Offset, TopicPartition};
use sim_world::{Rng, SimEnv};

use super::{CHECK_INTERVAL, Transactions};
use crate::value::Value;
use crate::workload::read::{PAUSE_MAX, bounds, fetcher_config, read_to_end};

/// How long a poll, and a fetch at the broker, wait for records.
const WAIT_MAX: Duration = Duration::from_millis(500);

/// How many offsets the tailing consumer seeks back at most, often into the middle of a transaction.
const SEEK_BACK_MAX: u64 = 100;

/// A `read_committed` fetcher with random size limits.
pub(super) fn committed_fetcher(client: &Client<SimEnv>, rng: &mut Rng) -> Fetcher<SimEnv> {
    let isolation = IsolationLevel::ReadCommitted;
    Fetcher::new(client.clone(), FetcherConfig { isolation, wait_max: WAIT_MAX, ..fetcher_config(rng) })
}

/// Checks fetched records against both histories, and returns them.
pub(super) fn check_committed(shared: &Transactions, fetched: &FetchedPartition) -> BTreeMap<Offset, Value> {
    let partition = &fetched.partition;
    let records = fetched.records().map(|record| {
        let record = record.unwrap_or_else(|error| panic!("changed: {error}"));
        (record.offset, shared.context.history.read(partition, record.offset, record.value.as_deref()))
    });
    let records = records.collect();
    shared.history.read(partition, fetched.first_offset..fetched.next_offset, &records);
    records
}

fn partitions(shared: &Transactions) -> Vec<TopicPartition> {
    shared.input.partitions().chain(shared.output.partitions()).collect()
}

/// Reads all partitions from their start, and until the last fault occasionally reads some records again.
pub(super) async fn tail_committed(shared: Transactions) {
    let context = &shared.context;
    let mut rng = context.rng();
    let client = context.client();
    let mut positions: BTreeMap<_, _> =
        partitions(&shared).into_iter().map(|topic_partition| (topic_partition, Offset(0))).collect();
    while context.is_running() {
        let mut fetcher = committed_fetcher(&client, &mut rng);
        for (partition, position) in &positions {
            // In tiered records with tiny blocks, the seeks can undo more than the polls between them read.
            let seek_back = rng.below(SEEK_BACK_MAX) as i64;
            let must_catch_up = shared.is_healed.load(Ordering::Relaxed);
            let start = if must_catch_up { position.0 } else { (position.0 - seek_back).max(0) };
            fetcher.assign(partition.clone(), Offset(start));
        }
        while context.is_running() && !rng.one_in(30) {
            for fetched in fetcher.poll(WAIT_MAX).await.partitions {
                check_committed(&shared, &fetched);
                positions.insert(fetched.partition, fetched.next_offset);
                context.succeeded("read-committed");
            }
            shared.sleep_up_to(&mut rng, 2 * PAUSE_MAX).await;
        }
    }
}

/// Reads every partition to its end. No transaction may be open.
pub(super) async fn drain_committed(shared: &Transactions) {
    let context = &shared.context;
    let client = shared.context.client();
    for partition in partitions(shared) {
        let offsets = loop {
            match bounds(context, &client, &partition).await {
                Some(offsets) => break offsets,
                None => context.env.sleep(CHECK_INTERVAL).await,
            }
        };
        let isolation = IsolationLevel::ReadCommitted;
        let read = read_to_end(context, &client, &partition, offsets, isolation, |fetched| {
            check_committed(shared, fetched);
        });
        read.await.unwrap_or_else(|reason| panic!("unreadable: {partition} {reason}"));
    }
}

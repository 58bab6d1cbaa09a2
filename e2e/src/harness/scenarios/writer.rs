//! An idempotent producer that writes to every partition of the large cluster during a scenario, and the check of its
//! records.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use client::{Client, ClientConfig, Producer, ProducerConfig, ProducerRecord};
use env::Env;
use env::machine::Machine;

use super::replicated::{CLUSTER, TOPIC};
use crate::harness::lab::{LIMIT, Lab};
use crate::harness::{timing, wait};

/// The longest that a record should wait for its acknowledgement.
const GAP_TARGET: Duration = Duration::from_secs(5);
/// How long the producer waits for a broker before it refreshes its metadata. A powered-off machine sends no reset, so
/// with the default of 30 s the scenario would only measure this timeout.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(500);
const PAUSE: Duration = Duration::from_millis(50);

/// The state that the producer shares with the scenario.
#[derive(Default)]
pub struct Writer {
    /// How many rounds, of one record for each partition, were acknowledged.
    rounds: AtomicU64,
    is_over: AtomicBool,
}

impl Writer {
    /// Waits until every partition has acknowledged a record that was sent after this call.
    pub fn wait_for_progress(&self) -> Result<()> {
        // The current round may have started before the call.
        let expected = self.rounds.load(Ordering::Relaxed) + 2;
        wait::until("every partition to acknowledge a new record", LIMIT, || {
            Ok((self.rounds.load(Ordering::Relaxed) >= expected).then_some(()))
        })
    }
}

/// Runs `act` while a client writes, waits until all replicas are in sync, and checks that every record exists exactly
/// once.
pub fn while_writing(lab: &Lab, act: impl FnOnce() -> Result<()>) -> Result<()> {
    with_writer(lab, |_| act())
}

/// [`while_writing`] for a scenario that waits for the producer's progress.
pub fn with_writer(lab: &Lab, act: impl FnOnce(&Writer) -> Result<()>) -> Result<()> {
    let existing = lab.consume(CLUSTER, TOPIC)?.len();
    let bootstrap = lab.bootstrap(CLUSTER)?;
    let shared = Arc::new(Writer::default());
    let (written, gap) = std::thread::scope(|scope| {
        let writer =
            scope.spawn(|| env::machine::run(1, |env| write(env, bootstrap, existing, Arc::clone(&shared)))?);
        let acted = act(&shared).and_then(|()| wait_in_sync(lab));
        shared.is_over.store(true, Ordering::Relaxed);
        let written = writer.join().map_err(|_| anyhow::anyhow!("the writer panicked"))?;
        acted.and(written).with_context(|| lab.describe())
    })?;

    let read = lab.consume(CLUSTER, TOPIC)?;
    let is_same = read.len() == written && read.iter().enumerate().all(|(n, line)| *line == line_of(n));
    ensure!(is_same, "wrote {written} records, but read back {}", read.len());

    println!("         {} records were written meanwhile", written - existing);
    timing::record("slowest produce acknowledgement during a change or fault", gap, GAP_TARGET);
    Ok(())
}

/// Runs an `act` that makes the cluster unavailable, and checks that the earlier records survive.
pub fn without_writing(lab: &Lab, act: impl FnOnce() -> Result<()>) -> Result<()> {
    let before = lab.consume(CLUSTER, TOPIC)?;
    act()?;
    wait_in_sync(lab)?;
    let after = lab.consume(CLUSTER, TOPIC)?;
    ensure!(
        !after.is_empty() && after == before,
        "the topic had {} records, and now has {}",
        before.len(),
        after.len()
    );
    Ok(())
}

fn wait_in_sync(lab: &Lab) -> Result<()> {
    wait::until_slowly("all replicas to be in sync", LIMIT, || {
        // The command fails while any partition is under-replicated.
        Ok(lab.ottla(CLUSTER, &["topics", "describe", "--under-replicated"], "").ok().map(drop))
    })
}

fn line_of(number: usize) -> String {
    format!("{number:08}")
}

/// Writes records from number `next` on until `is_over` is set. Returns the total count and the slowest round's duration.
async fn write(
    env: Machine,
    bootstrap: String,
    mut next: usize,
    shared: Arc<Writer>,
) -> Result<(usize, Duration)> {
    let mut config = ClientConfig {
        bootstrap: bootstrap.split(',').map(str::to_owned).collect(),
        request_timeout: REQUEST_TIMEOUT,
        retry_backoff_max: Duration::from_millis(100),
        ..ClientConfig::default()
    };
    config.connection.connect_timeout = REQUEST_TIMEOUT;

    let client = Client::new(env.clone(), config)?;
    let topic = client.topic(TOPIC).await?;
    let producer = Producer::new(client, ProducerConfig::default());
    let mut slowest = Duration::ZERO;
    loop {
        let started = Instant::now();
        let mut deliveries = Vec::new();
        for partition in &topic.partitions {
            let partition = Some(partition.index);
            let value = Some(line_of(next).into());
            let record = ProducerRecord { topic: TOPIC.to_owned(), partition, value, ..Default::default() };
            deliveries.push(producer.send(record).await?);
            next += 1;
        }

        for delivery in deliveries {
            delivery.wait().await?;
        }

        slowest = slowest.max(started.elapsed());
        shared.rounds.fetch_add(1, Ordering::Relaxed);
        if shared.is_over.load(Ordering::Relaxed) {
            return Ok((next, slowest));
        }
        env.sleep(PAUSE).await;
    }
}

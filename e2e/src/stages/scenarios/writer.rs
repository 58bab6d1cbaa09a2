//! An idempotent producer that writes to every partition while something happens to the larger cluster, and the verdict on
//! what became of its records.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use client::{Client, ClientConfig, Producer, ProducerConfig, ProducerRecord};
use env::Env;
use env::machine::Machine;

use super::lab::{LIMIT, Lab};
use super::replicated::{CLUSTER, TOPIC};
use crate::harness::{process, timing};

/// The longest that a record should wait for its acknowledgement.
const GAP_TARGET: Duration = Duration::from_secs(5);
/// How long the producer waits for a broker before it asks who leads now. A machine that is switched off says nothing, so that
/// with the usual 30 s it would be this number that is measured.
const PATIENCE: Duration = Duration::from_millis(500);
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
        let wanted = self.rounds.load(Ordering::Relaxed) + 2;
        process::wait_for("every partition to acknowledge a new record", LIMIT, || {
            Ok((self.rounds.load(Ordering::Relaxed) >= wanted).then_some(()))
        })
    }
}

/// Lets something happen while a client writes, and waits until all is in sync again. What was written is all there, once.
pub fn while_writing(lab: &Lab, act: impl FnOnce() -> Result<()>) -> Result<()> {
    with_writer(lab, |_| act())
}

/// [`while_writing`] for a scenario that waits for the producer's progress.
pub fn with_writer(lab: &Lab, act: impl FnOnce(&Writer) -> Result<()>) -> Result<()> {
    let there = lab.consume(CLUSTER, TOPIC)?.len();
    let (bootstrap, shared) = (lab.bootstrap(CLUSTER)?, Arc::new(Writer::default()));
    let (written, gap) = std::thread::scope(|scope| {
        let writer =
            scope.spawn(|| env::machine::run(1, |env| write(env, bootstrap, there, Arc::clone(&shared)))?);
        let acted = act(&shared).and_then(|()| wait_in_sync(lab));
        shared.is_over.store(true, Ordering::Relaxed);
        let written = writer.join().map_err(|_| anyhow::anyhow!("the writer has panicked"))?;
        acted.and(written).with_context(|| lab.describe())
    })?;
    let read = lab.consume(CLUSTER, TOPIC)?;
    let is_same = read.len() == written && read.iter().enumerate().all(|(n, line)| *line == line_of(n));
    ensure!(is_same, "{written} records were written, {} are there", read.len());
    println!("         {} records were written meanwhile", written - there);
    timing::record("slowest produce acknowledgement during a change or fault", gap, GAP_TARGET);
    Ok(())
}

/// Lets something happen during which nobody could write. What was written before is all there.
pub fn without_writing(lab: &Lab, act: impl FnOnce() -> Result<()>) -> Result<()> {
    let before = lab.consume(CLUSTER, TOPIC)?;
    act()?;
    wait_in_sync(lab)?;
    let after = lab.consume(CLUSTER, TOPIC)?;
    ensure!(
        !after.is_empty() && after == before,
        "there were {} records, and are {}",
        before.len(),
        after.len()
    );
    Ok(())
}

fn wait_in_sync(lab: &Lab) -> Result<()> {
    process::wait_for_slowly("all replicas to be in sync", LIMIT, || {
        // It ends with an error while there are such partitions.
        Ok(lab.ottla(CLUSTER, &["topics", "describe", "--under-replicated"], "").ok().map(drop))
    })
}

fn line_of(number: usize) -> String {
    format!("{number:08}")
}

/// Writes records from number `next` on until told to end. Says how many there are then, and how long the slowest took.
async fn write(
    env: Machine,
    bootstrap: String,
    mut next: usize,
    shared: Arc<Writer>,
) -> Result<(usize, Duration)> {
    let mut config = ClientConfig {
        bootstrap: bootstrap.split(',').map(str::to_owned).collect(),
        request_timeout: PATIENCE,
        retry_backoff_max: Duration::from_millis(100),
        ..ClientConfig::default()
    };
    config.connection.connect_timeout = PATIENCE;
    let client = Client::new(env.clone(), config)?;
    let topic = client.topic(TOPIC).await?;
    let producer = Producer::new(client, ProducerConfig::default());
    let mut slowest = Duration::ZERO;
    loop {
        let (started, mut deliveries) = (Instant::now(), Vec::new());
        for partition in &topic.partitions {
            let (partition, value) = (Some(partition.index), Some(line_of(next).into()));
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

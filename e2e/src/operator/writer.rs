//! An idempotent producer that writes to every partition while something happens to the larger cluster, and the verdict on
//! what became of its records.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use client::{Client, ClientConfig, Producer, ProducerConfig, ProducerRecord};
use env::Env;
use env::machine::Machine;

use super::lab::{LIMIT, Lab};
use super::replicated::{CLUSTER, TOPIC};
use crate::process;

/// How long a record may wait for its acknowledgement: with `--full` what is promised. The gate runs on machines that have other
/// work, and looks only for a cluster that stands still.
const GAP_MAX_FULL: Duration = Duration::from_secs(5);
const GAP_MAX: Duration = Duration::from_secs(10);
/// How long the producer waits for a broker before it asks who leads now. A machine that is switched off says nothing, so that
/// with the usual 30 s it would be this number that is measured.
const PATIENCE: Duration = Duration::from_millis(500);
const PAUSE: Duration = Duration::from_millis(50);

/// Lets something happen while a client writes, and waits until all is in sync again. What was written is all there, once, and
/// nothing has waited long.
pub fn while_writing(lab: &Lab, act: impl FnOnce() -> Result<()>) -> Result<()> {
    let there = lab.consume(CLUSTER, TOPIC)?.len();
    let (bootstrap, is_over) = (lab.bootstrap(CLUSTER)?, Arc::new(AtomicBool::new(false)));
    let (written, gap) = std::thread::scope(|scope| {
        let writer =
            scope.spawn(|| env::machine::run(1, |env| write(env, bootstrap, there, Arc::clone(&is_over)))?);
        let acted = act().and_then(|()| wait_in_sync(lab));
        is_over.store(true, Ordering::Relaxed);
        let written = writer.join().map_err(|_| anyhow::anyhow!("the writer has panicked"))?;
        acted.and(written).with_context(|| lab.describe())
    })?;
    let read = lab.consume(CLUSTER, TOPIC)?;
    let is_same = read.len() == written && read.iter().enumerate().all(|(n, line)| *line == line_of(n));
    ensure!(is_same, "{written} records were written, {} are there", read.len());
    println!(
        "         {} records were written meanwhile, each within {:.1} s",
        written - there,
        gap.as_secs_f64()
    );
    let gap_max = if lab.context.full() { GAP_MAX_FULL } else { GAP_MAX };
    ensure!(gap <= gap_max, "a record has waited for {gap:?}{}", lab.describe());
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
    is_over: Arc<AtomicBool>,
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
        if is_over.load(Ordering::Relaxed) {
            return Ok((next, slowest));
        }
        env.sleep(PAUSE).await;
    }
}

//! `cargo demo`: runs the quickstart with `ottla up`, produces and consumes a million records, and reports what that took.

pub mod kubernetes;

use std::net::{Ipv4Addr, TcpListener};
use std::ops::RangeInclusive;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use bytes::Bytes;
use client::{
    Client, ClientConfig, Consumer, ConsumerConfig, OffsetSpec, Producer, ProducerConfig, ProducerRecord,
    StartAt,
};
use env::machine::Machine;
use indicatif::{ProgressBar, ProgressStyle};
use model::TopicPartition;
use rustix::process::Signal;

use crate::harness::context::Context;
use crate::harness::up::Up;
use crate::harness::{process, usage};

const RECORDS: u64 = 1_000_000;
/// The size of a record's value, which is its zero-padded number.
const VALUE_BYTES: usize = 100;
/// The quickstart's listener, controller and metrics ports.
const PORTS: RangeInclusive<u16> = 9092..=9094;
/// How long one poll waits, and how many consecutive polls may be empty.
const POLL_LIMIT: Duration = Duration::from_secs(5);
const EMPTY_POLLS_MAX: u32 = 24;

/// Runs the demo. With `keep` the cluster runs until interrupted.
pub fn run(context: &Context, keep: bool) -> Result<()> {
    context.programs_named(&["ottla", "ottla-broker"])?;
    let mut command = Command::new(context.cli()?);
    command.arg("up").arg("--data-dir").arg(context.scratch("demo")?.join("data"));
    println!("ottla up");
    if let Some(port) =
        PORTS.into_iter().find(|port| TcpListener::bind((Ipv4Addr::LOCALHOST, *port)).is_err())
    {
        println!("port {port} is in use; taking free ports");
        command.arg("--free-ports");
    }
    let up = Up::spawn(context, &mut command)?;
    let (address, topic) = (up.text("/bootstrap")?, up.text("/topics/0/name")?);
    let ready_ms: f64 = up.text("/readyMs")?.parse()?;

    let bootstrap = address.clone();
    let timings = env::machine::run(2, move |machine| round_trip(machine, bootstrap, topic))??;
    let memory = usage::memory(up.text("/nodes/0/pid")?.parse()?)?;

    let rate = |took: Duration| RECORDS as f64 / took.as_secs_f64();
    println!();
    println!("time to ready      {ready_ms:.0} ms (cluster and topic)");
    println!("written            {RECORDS} records, {:.0} per second", rate(timings.written));
    println!("read back          {RECORDS} records, {:.0} per second, each exactly once", rate(timings.read));
    println!(
        "broker memory      {:.1} MiB resident, {:.1} MiB of it anonymous",
        memory.resident as f64 / f64::from(1 << 20),
        memory.anonymous as f64 / f64::from(1 << 20)
    );
    println!("bootstrap address  {address}");
    println!();
    println!(
        "This is a lightly optimised build; docs/reference/benchmarks.md has the figures of the release build."
    );
    println!("The same manifest on Kubernetes: cargo demo --kubernetes");
    if keep {
        println!("serving until Ctrl-C");
        process::expect_interruption();
        bail!("ottla up has exited:\n{}", up.wait()?);
    }
    up.stop(Signal::TERM)
}

/// How long producing and consuming took.
#[derive(Debug)]
struct Timings {
    written: Duration,
    read: Duration,
}

async fn round_trip(machine: Machine, address: String, topic: String) -> Result<Timings> {
    let config = ClientConfig { bootstrap: vec![address], ..ClientConfig::default() };
    let client = Client::new(machine, config)?;

    let bar = progress("writing");
    let started = Instant::now();
    let config = ProducerConfig { batch_bytes_max: 128 << 10, ..ProducerConfig::default() };
    let producer = Producer::new(client.clone(), config);
    for number in 0..RECORDS {
        let record =
            ProducerRecord { topic: topic.clone(), value: Some(value(number)), ..ProducerRecord::default() };
        producer.send(record).await?;
        bar.inc(1);
    }
    producer.flush().await;
    let written = started.elapsed();
    bar.finish();

    let bar = progress("reading");
    let started = Instant::now();
    let partitions = client.topic(&topic).await?.partitions.len();
    let start = (0..partitions).map(|index| {
        let partition = TopicPartition::new(topic.clone(), model::PartitionIndex(index as i32));
        (partition, StartAt::Spec(OffsetSpec::Earliest))
    });
    let mut consumer = Consumer::of_partitions(client, ConsumerConfig::default(), start);
    let mut seen = vec![false; RECORDS as usize];
    let mut count = 0;
    let mut empty_polls = 0;
    while count < RECORDS {
        let fetched = consumer.poll(POLL_LIMIT).await?;
        if let Some((partition, error)) = fetched.errors.into_iter().next() {
            bail!("{partition}: {error}");
        }
        empty_polls = if fetched.partitions.is_empty() { empty_polls + 1 } else { 0 };
        ensure!(empty_polls < EMPTY_POLLS_MAX, "consumed only {count} of {RECORDS} records");
        for partition in fetched.partitions {
            for record in partition.records() {
                let number = number(&record?.value.context("a record without a value")?)?;
                let first = seen.get_mut(number as usize).context("a record that was never written")?;
                ensure!(!std::mem::replace(first, true), "record {number} was consumed twice");
                count += 1;
                bar.inc(1);
            }
        }
    }
    let read = started.elapsed();
    bar.finish();
    Ok(Timings { written, read })
}

/// A record's value: its zero-padded number.
fn value(number: u64) -> Bytes {
    Bytes::from(format!("{number:0VALUE_BYTES$}"))
}

fn number(value: &[u8]) -> Result<u64> {
    Ok(std::str::from_utf8(value)?.parse()?)
}

fn progress(what: &'static str) -> ProgressBar {
    let style = ProgressStyle::with_template("{msg:8} {bar:40} {human_pos:>9} {per_sec}");
    ProgressBar::new(RECORDS).with_message(what).with_style(style.expect("the template is valid"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_read_back() {
        assert_eq!(value(123_456).len(), VALUE_BYTES);
        assert_eq!(number(&value(123_456)).expect("a number"), 123_456);
        assert_eq!(number(&value(0)).expect("zero"), 0);
    }
}

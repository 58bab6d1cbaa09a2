//! Runs Apache Kafka's verifiable producer and consumer, and checks their output.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use records::{Batches, RecordViews};
use serde::Deserialize;

use super::host::Network;
use crate::harness::context::Context;
use crate::harness::process::Process;
use crate::harness::wait;

pub const TOPIC: &str = "workload";
pub const PARTITION_COUNT: i32 = 6;
const RECORDS_PER_SECOND: u32 = 500;
const LIMIT: Duration = Duration::from_secs(180);

/// A producer and a consumer group that run continuously.
pub struct Workload {
    producer: Producer,
    consumer: Process,
}

/// An idempotent producer with `acks=all` that sends numbered records at a steady rate, whether or not they are
/// acknowledged.
pub struct Producer {
    process: Process,
    records_per_second: u32,
}

/// A line of their output.
#[derive(Debug, Deserialize)]
#[serde(tag = "name", rename_all = "snake_case")]
enum Line {
    ProducerSendSuccess {
        timestamp: i64,
        value: String,
        partition: i32,
        offset: i64,
    },
    ProducerSendError {
        message: String,
    },
    RecordData {
        value: String,
        partition: i32,
        offset: i64,
    },
    OffsetsCommitted {
        success: bool,
        #[serde(default)]
        offsets: Vec<Committed>,
    },
    #[serde(other)]
    Other,
}

#[derive(Debug, Deserialize)]
struct Committed {
    partition: i32,
    offset: i64,
}

/// The offset and value of each acknowledged record, by partition.
#[derive(Default)]
pub struct Acknowledged {
    records: BTreeMap<i32, BTreeMap<i64, String>>,
    /// For each acknowledgement, its time and its delay after the scheduled send time, in milliseconds.
    times: Vec<(i64, i64)>,
}

impl Acknowledged {
    pub fn count(&self) -> usize {
        self.times.len()
    }

    /// The longest time without an acknowledgement after `since` (milliseconds since 1970).
    pub fn longest_gap(&self, since: i64) -> Duration {
        let mut last = since;
        let mut longest = 0;
        for (time, _) in self.times.iter().filter(|(time, _)| *time >= since) {
            longest = longest.max(time - last);
            last = *time;
        }
        Duration::from_millis(longest.unsigned_abs())
    }

    /// The longest latency of a record that was acknowledged in this interval (milliseconds since 1970).
    pub fn longest_wait(&self, when: Range<i64>) -> Duration {
        let waits = self.times.iter().filter(|(time, _)| when.contains(time)).map(|(_, wait)| wait);
        Duration::from_millis(waits.max().map_or(0, |wait| wait.unsigned_abs()))
    }
}

impl Producer {
    /// Starts the producer with additional command line `options`.
    pub fn start(
        context: &Context,
        network: &Network,
        bootstrap: &str,
        topic: &str,
        records_per_second: u32,
        options: &[&str],
    ) -> Result<Producer> {
        let config = context.scratch("producer")?.join("producer.properties");
        // Retry for longer than any fault lasts.
        std::fs::write(&config, "retries=2147483647\ndelivery.timeout.ms=300000\n")?;
        let rate = records_per_second.to_string();
        let config = config.display().to_string();
        let mut arguments = vec!["--topic", topic, "--throughput", &rate, "--command-config", &config];
        arguments.extend(options);
        let process =
            start(context, network, bootstrap, "org.apache.kafka.tools.VerifiableProducer", &arguments)?;
        Ok(Producer { process, records_per_second })
    }

    /// The records acknowledged so far.
    pub fn acknowledged(&self) -> Result<Acknowledged> {
        let mut acknowledged = Acknowledged::default();
        let mut schedule = Vec::new();
        for line in lines(&self.process)? {
            match line {
                Line::ProducerSendSuccess { timestamp, value, partition, offset } => {
                    schedule
                        .push((timestamp, value.parse::<i64>()? * 1000 / i64::from(self.records_per_second)));
                    let records = acknowledged.records.entry(partition).or_default();
                    if let Some(other) = records.insert(offset, value) {
                        bail!(
                            "two records were acknowledged at offset {offset} of partition {partition}, one is {other}"
                        );
                    }
                }
                // The producer was stopped while its buffer was full.
                Line::ProducerSendError { message } if message.starts_with("Producer closed") => {}
                Line::ProducerSendError { message } => bail!("a send failed: {message}"),
                _ => {}
            }
        }

        // Assume that the record with the lowest latency was sent on schedule.
        let begin = schedule.iter().map(|(time, scheduled)| time - scheduled).min().unwrap_or(0);
        acknowledged.times =
            schedule.into_iter().map(|(time, scheduled)| (time, time - scheduled - begin)).collect();
        Ok(acknowledged)
    }

    /// Waits for one more acknowledgement.
    pub fn wait_for_progress(&self) -> Result<()> {
        let before = self.acknowledged()?.count();
        wait::until_slowly("an acknowledgement", LIMIT, || {
            Ok((self.acknowledged()?.count() > before).then_some(()))
        })
    }

    /// Flushes and stops the producer, and returns the acknowledged records.
    pub fn finish(mut self) -> Result<Acknowledged> {
        self.process.stop(LIMIT)?;
        self.acknowledged()
    }
}

impl Workload {
    pub fn start(context: &Context, network: &Network, bootstrap: &str) -> Result<Workload> {
        let reader = ["--topic", TOPIC, "--group-id", "readers", "--verbose"];
        // Without keys the sticky partitioner stays on one partition for long, and never reaches some.
        let keys = ["--repeating-keys", "60"];
        Ok(Workload {
            producer: Producer::start(context, network, bootstrap, TOPIC, RECORDS_PER_SECOND, &keys)?,
            consumer: start(
                context,
                network,
                bootstrap,
                "org.apache.kafka.tools.VerifiableConsumer",
                &reader,
            )?,
        })
    }

    /// The records acknowledged so far.
    pub fn acknowledged(&self) -> Result<Acknowledged> {
        self.producer.acknowledged()
    }

    /// Waits for one more acknowledgement.
    pub fn wait_for_progress(&self) -> Result<()> {
        self.producer.wait_for_progress()
    }

    /// Stops the producer, waits until the consumer has read everything, and returns the acknowledged records.
    ///
    /// # Errors
    /// If the consumer misses a record, or is rewound to before an offset that it had committed.
    pub fn finish(self) -> Result<Acknowledged> {
        let Workload { producer, mut consumer } = self;
        let acknowledged = producer.finish()?;
        let mut missing = 0;
        let read = wait::until_slowly("the consumer to read everything", LIMIT, || {
            let consumed = consumed(&consumer)?;
            let all = acknowledged.records.iter().flat_map(|(partition, records)| {
                records.iter().map(|(offset, value)| (*partition, *offset, value.clone()))
            });
            missing = all.filter(|record| !consumed.contains(record)).count();
            Ok((missing == 0).then_some(()))
        });
        read.with_context(|| format!("{missing} acknowledged records are missing"))?;
        consumer.stop(LIMIT)?;
        Ok(acknowledged)
    }
}

/// Starts one of Apache Kafka's programs in the network.
fn start(
    context: &Context,
    network: &Network,
    bootstrap: &str,
    main_class: &str,
    arguments: &[&str],
) -> Result<Process> {
    let java = context.kafka()?.java(256);
    let mut command: Command = network.command(java.get_program());
    command.args(java.get_args()).args(["-XX:TieredStopAtLevel=1", main_class]);
    command.args(["--bootstrap-server", bootstrap]).args(arguments);
    Process::spawn(main_class, &mut command, &context.scratch("workload")?.join("log"))
}

fn consumed(consumer: &Process) -> Result<BTreeSet<(i32, i64, String)>> {
    let mut consumed = BTreeSet::new();
    let mut committed: BTreeMap<i32, i64> = BTreeMap::new();
    for line in lines(consumer)? {
        match line {
            Line::RecordData { value, partition, offset } => {
                let from = committed.get(&partition).copied().unwrap_or(0);
                ensure!(
                    offset >= from,
                    "the group committed offset {from} of partition {partition}, but then consumed offset {offset}"
                );
                consumed.insert((partition, offset, value));
            }
            Line::OffsetsCommitted { success: true, offsets } => {
                committed.extend(offsets.into_iter().map(|one| (one.partition, one.offset)));
            }
            _ => {}
        }
    }
    Ok(consumed)
}

fn lines(process: &Process) -> Result<Vec<Line>> {
    let text = std::fs::read_to_string(process.log())?;
    // The last line may be half written.
    let whole = text.split_inclusive('\n').filter(|line| line.starts_with('{') && line.ends_with('\n'));
    whole.map(|line| serde_json::from_str(line).with_context(|| line.to_owned())).collect()
}

/// Checks one partition's log: it contains every acknowledged record, without duplicates and in the producer's order.
pub fn check_log(acknowledged: &Acknowledged, partition: i32, log: &[u8]) -> Result<()> {
    let mut found: BTreeMap<i64, i64> = BTreeMap::new();
    for batch in Batches::new(log) {
        let batch = batch.map_err(|error| anyhow::anyhow!("{error}"))?;
        batch.verify_crc().map_err(|error| anyhow::anyhow!("{error}"))?;
        for record in RecordViews::new(&batch.header, batch.body()) {
            let record = record.map_err(|error| anyhow::anyhow!("{error}"))?;
            let value = std::str::from_utf8(record.value.context("a record without a value")?)?.parse()?;
            if let Some((offset, last)) = found.last_key_value() {
                ensure!(value > *last, "{value} at offset {} follows {last} at {offset}", record.offset);
            }
            found.insert(record.offset.0, value);
        }
    }

    let empty = BTreeMap::new();
    for (offset, value) in acknowledged.records.get(&partition).unwrap_or(&empty) {
        let stored = found.get(offset).map(i64::to_string);
        ensure!(
            stored.as_ref() == Some(value),
            "{value} was acknowledged at offset {offset}, but the log has {stored:?} there"
        );
    }
    Ok(())
}

//! The cases whose load is JSON events from Kafka's Java clients (`e2e/programs/benchmarks/EventLoad.java`).

use std::collections::BTreeMap;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context as _, Result};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::cases::{RECORD_BYTES, TOPIC, reading};
use super::load::{self, Load};
use super::pauses::Pauses;
use super::{Reading, Scale, logs};
use crate::harness::broker::{Broker, Kind};
use crate::harness::clients::java_driver::JavaDriver;
use crate::harness::context::Context;

pub const CPU: &str = "broker CPU per GB of events";
pub const END_TO_END: [&str; 4] = ["p50 end to end", "p90 end to end", "p99 end to end", "p99.9 end to end"];
pub const ACK_P99: &str = "producer p99 beside the reader";
const UNEXPLAINED: &str = "the same without the machine's pauses";

const SLOW_MS: f64 = 20.0;
const PARTITION_COUNT: i32 = 16;
const BULK: [(&str, &str); 2] = [("batch.size", "131072"), ("linger.ms", "10")];

#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Plan {
    pub records: u64,
    /// How many of them the latencies omit.
    pub lead_in_records: u64,
    pub record_bytes: u64,
    /// The number of distinct keys, or 0 for none.
    pub keys: u64,
    /// Records per second by the clock, or 0 for as many as possible.
    pub per_second: u64,
    pub consumes: bool,
    pub producer: BTreeMap<&'static str, String>,
}

/// The latencies are p50, p90, p99 and p99.9.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Sent {
    pub seconds: f64,
    ack_ms: [f64; 4],
    end_to_end_ms: [f64; 4],
    delays: Vec<Delay>,
}

/// The slowest record of a series that took over [`SLOW_MS`].
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Delay {
    due_ms: f64,
    received_ms: f64,
}

impl Plan {
    pub fn bulk(records: u64) -> Self {
        Self {
            records: records.max(1),
            record_bytes: RECORD_BYTES,
            producer: BULK.map(|(key, value)| (key, value.to_owned())).into(),
            ..Default::default()
        }
    }

    pub fn paced(per_second: u64, seconds: u64, scale: Scale) -> Self {
        let records = (per_second * seconds / scale.divisor).max(1);
        Self {
            per_second,
            lead_in_records: records / 10,
            producer: [("linger.ms", "0".to_owned())].into(),
            ..Self::bulk(records)
        }
    }

    pub fn send(
        &self,
        clients: &mut JavaDriver,
        broker: &Broker,
        topic: &str,
        partitions: i32,
    ) -> Result<Sent> {
        self.send_to(clients, &broker.bootstrap(), topic, partitions)
    }

    /// Like [`Plan::send`], for the cluster at `bootstrap`.
    pub fn send_to(
        &self,
        clients: &mut JavaDriver,
        bootstrap: &str,
        topic: &str,
        partitions: i32,
    ) -> Result<Sent> {
        let request = json!({"topics": [topic], "partitionsEach": partitions, "plan": self});
        clients.call("send-events", bootstrap, request)
    }
}

/// A broker with the topic, and clients for it.
fn start(context: &Context, kind: Kind, settings: &[(&str, &str)]) -> Result<(Broker, JavaDriver)> {
    let broker = Broker::start(context, kind, settings)?;
    broker.create_topic(TOPIC, PARTITION_COUNT, &[])?;
    Ok((broker, load::fast_java_clients(context, |java| Command::new(java))?))
}

/// Bulk produce with `codec`.
pub fn compressed(context: &Context, kind: Kind, scale: Scale, codec: &str) -> Result<Vec<Reading>> {
    let (broker, mut clients) = start(context, kind, &[])?;
    let mut plan = Plan::bulk(2_000_000 / scale.divisor);
    plan.producer.insert("compression.type", codec.to_owned());
    broker.create_topic("warm-up", PARTITION_COUNT, &[])?;

    let warm_up = Plan { records: (2_000_000 / load::warm_up_divisor(kind, scale)).max(1), ..plan.clone() };
    warm_up.send(&mut clients, &broker, "warm-up", PARTITION_COUNT)?;
    load::touch_memory(plan.records * RECORD_BYTES / 4)?;

    let before = broker.cpu()?;
    plan.send(&mut clients, &broker, TOPIC, PARTITION_COUNT)?;
    let cpu = broker.cpu()?.since(before).total();
    let bytes = (plan.records * RECORD_BYTES) as f64;
    let (volume, ..) = broker.stop(&[])?;
    let stored = (0..PARTITION_COUNT)
        .map(|index| logs::size_bytes(&volume.partition(TOPIC, index)))
        .sum::<Result<u64>>()?;
    volume.remove()?;
    Ok(vec![
        reading(CPU, "s", cpu.as_secs_f64() * 1e9 / bytes),
        reading("compression ratio", "x", bytes / stored as f64),
    ])
}

/// Measures both brokers, even with `--only`, because Apache Kafka's maximum decides the rate. The maximum is that of an
/// unpaced producer while the consumer runs.
pub fn latency(context: &Context, _: Kind, scale: Scale) -> Result<Vec<Reading>> {
    let mut readings = Vec::new();
    let mut rate = None;
    for kind in [Kind::Kafka, Kind::Ottla] {
        let (broker, mut clients) = start(context, kind, &[("socket.receive.buffer.bytes", "-1")])?;
        let mut send =
            |plan: Plan| Plan { consumes: true, ..plan }.send(&mut clients, &broker, TOPIC, PARTITION_COUNT);
        let unpaced = Plan { per_second: 0, ..Plan::paced(50_000, 10, scale) };

        // The first run warms up the JIT compilers.
        send(unpaced.clone())?;
        let maximum = unpaced.records as f64 / send(unpaced)?.seconds;
        let rate = *rate.get_or_insert((maximum / 2.0) as u64);
        send(Plan::paced(rate, 15, scale))?;

        let (sent, pauses) = Pauses::during(|| send(Plan::paced(rate, 30, scale)))?;
        broker.stop(&[])?.0.remove()?;
        let rates = [reading("highest rate", "1/s", maximum), reading("rate", "1/s", rate as f64)];
        let latencies =
            END_TO_END.into_iter().zip(sent.end_to_end_ms).map(|(name, ms)| reading(name, "ms", ms));
        let unexplained =
            sent.delays.iter().filter(|it| pauses.running_ms(it.due_ms..it.received_ms) > SLOW_MS);
        let delays = [
            reading("delays above 20 ms", "", sent.delays.len() as f64),
            reading(UNEXPLAINED, "", unexplained.count() as f64),
        ];
        readings.extend(
            rates.into_iter().chain(latencies).chain(delays).map(|it| Reading { kind: Some(kind), ..it }),
        );
    }
    Ok(readings)
}

/// A paced producer, alone and while a consumer reads a backlog from the disk again and again.
pub fn cold_reader(context: &Context, kind: Kind, scale: Scale) -> Result<Vec<Reading>> {
    const BACKLOG: &str = "backlog";
    let (broker, mut clients) = start(context, kind, &[])?;
    let records = 2_000_000 / scale.divisor;
    let plan = Plan::paced(10_000, 15, scale);
    broker.create_topic(BACKLOG, 1, &[])?;
    Plan::bulk(records).send(&mut clients, &broker, BACKLOG, 1)?;

    let mut reader = Load::consume(&broker, BACKLOG, records);
    reader.options(&["-p", "0", "-o", "beginning"]);
    let dir = broker.volume().partition(BACKLOG, 0);
    let read_cold = || logs::evict(&dir).and_then(|()| load::finish(&reader));

    // Warms up the JIT compilers, and writes the backlog to the disk.
    read_cold()?;
    plan.send(&mut clients, &broker, TOPIC, PARTITION_COUNT)?;

    let alone = plan.send(&mut clients, &broker, TOPIC, PARTITION_COUNT)?;
    let is_done = AtomicBool::new(false);
    let beside = std::thread::scope(|scope| {
        let reading = scope.spawn(|| {
            while !is_done.load(Ordering::Relaxed) {
                read_cold()?;
            }
            anyhow::Ok(())
        });
        let sent = plan.send(&mut clients, &broker, TOPIC, PARTITION_COUNT);
        is_done.store(true, Ordering::Relaxed);
        reading.join().ok().context("the reader panicked")?.and(sent)
    })?;
    broker.stop(&[])?.0.remove()?;
    Ok(vec![reading("producer p99 alone", "ms", alone.ack_ms[2]), reading(ACK_P99, "ms", beside.ack_ms[2])])
}

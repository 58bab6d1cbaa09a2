//! Mirror links: `ottla-mirror` as a process, with Apache Kafka and MirrorMaker 2 as its peers.
//!
//! Records are written and compared by Kafka's Java clients, so no check relies on the worker's own client.

pub mod clients;
mod crashes;
mod formats;
mod kafka_source;
mod kafka_target;
pub mod maker;
mod secured;
mod takeover;
pub mod up;
pub mod worker;
mod zookeeper;

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};

use crate::broker::{Broker, Kind, Volume};
use crate::context::Context;
use crate::process;
use crate::tally::{Checks, Tally};
use clients::Clients;

/// How long any one condition may take.
const LIMIT: Duration = Duration::from_secs(120);

/// Links tell clusters apart by id, so a target needs another id than [`crate::broker::CLUSTER_ID`].
pub const TARGET_CLUSTER_ID: &str = "b3R0bGEtZTJlLXRhcmdldA";

/// Settings of Apache Kafka for a prompt log cleaner and small internal topics.
const KAFKA_SETTINGS: &[(&str, &str)] = &[
    ("auto.create.topics.enable", "false"),
    ("log.cleaner.backoff.ms", "100"),
    ("log.cleaner.dedupe.buffer.size", "4194304"),
    ("offsets.topic.num.partitions", "1"),
    ("transaction.state.log.num.partitions", "1"),
];

/// The stage `mirror`: links of both modes from Apache Kafka to Ottla.
pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let mut clients = Clients::start(context)?;
    let source = start_broker(context, Kind::Kafka, crate::broker::CLUSTER_ID)?;
    let target = start_broker(context, Kind::Ottla, TARGET_CLUSTER_ID)?;
    let (from, to) = (source.bootstrap(), target.bootstrap());
    let formats = formats::run(context, &mut clients, &from, &to);
    checks.check("MirrorMaker 2's classes read what a link writes", formats);
    kafka_source::run(context, &mut clients, &from, &to, &mut checks)?;
    Ok(checks.tally())
}

/// The stage `mirror-peers`. Each scenario has its own clusters.
pub fn peers(context: &Context) -> Result<Tally> {
    type Scenario = fn(&Context, &mut Clients) -> Result<()>;
    let scenarios: [(&str, Scenario); 6] = [
        ("Apache Kafka as the target", kafka_target::run),
        ("TLS and SASL on both sides", secured::run),
        ("Kafka 2.8 with ZooKeeper as the source", zookeeper::run),
        ("a link and MirrorMaker 2 take over from each other", takeover::run),
        ("killed workers in mode OffsetPreserving", crashes::offset_preserving),
        ("killed workers in mode MirrorMaker2", crashes::mirror_maker2),
    ];
    let mut checks = Checks::new();
    for (name, scenario) in scenarios {
        let started = Instant::now();
        checks.check(name, scenario(context, &mut Clients::start(context)?));
        println!("  {name}: {:.0} s", started.elapsed().as_secs_f64());
    }
    Ok(checks.tally())
}

/// A cluster of one broker.
fn start_broker(context: &Context, kind: Kind, cluster_id: &str) -> Result<Broker> {
    let mut volume = Volume::new(context, if kind == Kind::Kafka { KAFKA_SETTINGS } else { &[] })?;
    volume.add_java_option("-XX:TieredStopAtLevel=1");
    // Ottla's tool saves the start of a JVM, and writes the same files.
    volume.format_as(context, Kind::Ottla, cluster_id, &[])?.success("storage format")?;
    volume.start(context, kind)
}

/// Repeats `check` until it succeeds. After [`LIMIT`], fails with its last error.
pub fn eventually<T>(what: &str, mut check: impl FnMut() -> Result<T>) -> Result<T> {
    let mut last = None;
    let result =
        process::wait_for_slowly(what, LIMIT, || Ok(check().map_err(|error| last = Some(error)).ok()));
    match (result, last) {
        (Err(timeout), Some(last)) => Err(last).context(timeout),
        (result, _) => result,
    }
}

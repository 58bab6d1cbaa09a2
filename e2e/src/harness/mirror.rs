//! Mirror links: `ottla-mirror` as a process, with Apache Kafka and MirrorMaker 2 as its peers.
//!
//! Records are written and compared by Kafka's Java clients, so no check relies on the worker's own client.

pub mod clients;
pub mod formats;
pub mod maker;
pub mod worker;

use anyhow::Result;

use super::broker::{Broker, Kind, Volume};
use super::context::Context;

/// Links tell clusters apart by id, so a target needs another id than [`crate::harness::broker::CLUSTER_ID`].
pub const TARGET_CLUSTER_ID: &str = "b3R0bGEtZTJlLXRhcmdldA";

/// Settings of Apache Kafka for a prompt log cleaner and small internal topics.
const KAFKA_SETTINGS: &[(&str, &str)] = &[
    ("auto.create.topics.enable", "false"),
    ("log.cleaner.backoff.ms", "100"),
    ("log.cleaner.dedupe.buffer.size", "4194304"),
    ("offsets.topic.num.partitions", "1"),
    ("transaction.state.log.num.partitions", "1"),
];

/// A cluster of one broker.
pub fn start_broker(context: &Context, kind: Kind, cluster_id: &str) -> Result<Broker> {
    let mut volume = Volume::new(context, if kind == Kind::Kafka { KAFKA_SETTINGS } else { &[] })?;
    volume.add_java_option("-XX:TieredStopAtLevel=1");
    // Ottla's tool saves the start of a JVM, and writes the same files.
    volume.format_as(context, Kind::Ottla, cluster_id, &[])?.success("storage format")?;
    volume.start(context, kind)
}

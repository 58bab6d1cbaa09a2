//! Kafka's Java clients in one JVM, `e2e/programs/mirror/MirrorClients.java`, and comparisons of what they read.

use anyhow::{Context as _, Result, bail, ensure};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::maker;
use crate::harness::clients::java_driver::JavaDriver;
use crate::harness::context::Context;
use crate::harness::wait::eventually;

/// The running JVM.
pub struct Clients {
    driver: JavaDriver,
}

/// A record as a consumer sees it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Record {
    pub partition: i32,
    pub offset: i64,
    pub timestamp: i64,
    pub timestamp_type: String,
    /// Its key, and hashes of its value and headers.
    pub content: String,
}

impl Record {
    /// What a copy in mode `MirrorMaker2` keeps.
    pub fn without_offset(&self) -> (i32, i64, &str) {
        (self.partition, self.timestamp, &self.content)
    }
}

impl Clients {
    pub fn start(context: &Context) -> Result<Clients> {
        let mut java =
            maker::jars(context)?.program("MirrorClients", &context.root().join("e2e/programs/mirror"))?;
        Ok(Clients { driver: JavaDriver::start(context, "MirrorClients", &mut java)? })
    }

    /// Runs a command against the cluster at `bootstrap`. The JVM limits the time of each command.
    pub fn call<T: DeserializeOwned>(&mut self, command: &str, bootstrap: &str, request: Value) -> Result<T> {
        self.driver.call(command, bootstrap, request)
    }

    /// Creates a topic, and waits until its partitions have leaders.
    pub fn create(&mut self, bootstrap: &str, topic: &str, partitions: i32, configs: Value) -> Result<()> {
        let request = json!({"topic": topic, "partitions": partitions, "configs": configs});
        self.call::<()>("create", bootstrap, request)?;
        eventually("the topic's leaders", || self.ends(bootstrap, topic)).map(drop)
    }

    /// Writes `count` small records, in turn to each partition, and returns the offset of the first.
    pub fn produce(&mut self, bootstrap: &str, topic: &str, count: u32) -> Result<i64> {
        self.call("produce", bootstrap, json!({"topic": topic, "count": count}))
    }

    /// Writes records in a transaction of the producer `id`, leaves it open, and returns the offset of the first.
    pub fn begin(&mut self, bootstrap: &str, id: &str, topic: &str, count: u32) -> Result<i64> {
        self.call("begin", bootstrap, json!({"id": id, "topic": topic, "count": count}))
    }

    /// Commits or aborts the open transaction of the producer `id`.
    pub fn end(&mut self, id: &str, commits: bool) -> Result<()> {
        self.call(if commits { "commit-transaction" } else { "abort-transaction" }, "", json!({"id": id}))
    }

    /// Fills a topic with committed and aborted transactions, of which the last is aborted, between plain records.
    pub fn produce_transactions(&mut self, bootstrap: &str, topic: &str) -> Result<()> {
        self.produce(bootstrap, topic, 5)?;
        // Interleaved, so that an aborted range contains committed batches.
        self.begin(bootstrap, "first", topic, 7)?;
        self.begin(bootstrap, "second", topic, 4)?;
        self.produce(bootstrap, topic, 3)?;
        self.end("second", true)?;
        self.end("first", false)?;
        for commits in [true, false] {
            self.begin(bootstrap, "first", topic, 6)?;
            self.end("first", commits)?;
        }

        eventually("the transaction markers", || self.has_no_open_transaction(bootstrap, topic))
    }

    /// Creates a topic and waits until compaction has left gaps between and inside its batches.
    pub fn create_compacted(&mut self, bootstrap: &str, topic: &str) -> Result<()> {
        let configs = json!({"cleanup.policy": "compact", "segment.ms": 1, "min.cleanable.dirty.ratio": 0});
        self.create(bootstrap, topic, 1, configs)?;
        for count in [20, 20, 20, 2] {
            self.produce(bootstrap, topic, count)?;
        }
        eventually("compaction", || {
            // 31 unique keys, 3 repeated ones, and one of those again in the active segment.
            let count = self.read(bootstrap, topic)?.len();
            ensure!(count == 35, "{topic} has {count} records");
            Ok(())
        })
    }

    /// The committed records of a topic, by partition and offset.
    pub fn read(&mut self, bootstrap: &str, topic: &str) -> Result<Vec<Record>> {
        self.call("read", bootstrap, json!({"topic": topic, "isolation": "read_committed"}))
    }

    /// All records of a topic, including those of aborted and open transactions.
    pub fn read_uncommitted(&mut self, bootstrap: &str, topic: &str) -> Result<Vec<Record>> {
        self.call("read", bootstrap, json!({"topic": topic, "isolation": "read_uncommitted"}))
    }

    /// The high watermark of each partition.
    pub fn ends(&mut self, bootstrap: &str, topic: &str) -> Result<Vec<i64>> {
        self.call("ends", bootstrap, json!({"topic": topic, "isolation": "read_uncommitted"}))
    }

    /// The last stable offset of each partition.
    pub fn stable_ends(&mut self, bootstrap: &str, topic: &str) -> Result<Vec<i64>> {
        self.call("ends", bootstrap, json!({"topic": topic, "isolation": "read_committed"}))
    }

    pub fn has_no_open_transaction(&mut self, bootstrap: &str, topic: &str) -> Result<()> {
        let stable = self.stable_ends(bootstrap, topic)?;
        let ends = self.ends(bootstrap, topic)?;
        ensure!(stable == ends, "{topic} has the last stable offsets {stable:?} and ends at {ends:?}");
        Ok(())
    }

    /// Commits a group's offset of partition 0.
    pub fn commit(&mut self, bootstrap: &str, group: &str, topic: &str, offset: i64) -> Result<()> {
        self.call("commit", bootstrap, json!({"group": group, "topic": topic, "offset": offset}))
    }

    /// A group's committed offset of partition 0.
    pub fn committed(&mut self, bootstrap: &str, group: &str, topic: &str) -> Result<Option<i64>> {
        let offsets: Value = self.call("committed", bootstrap, json!({"group": group}))?;
        Ok(offsets[format!("{topic}-0")].as_i64())
    }

    /// A group's offset of partition 0 of `copy`, as `RemoteClusterUtils` translates it from the cluster `a`.
    pub fn translated(&mut self, bootstrap: &str, group: &str, copy: &str) -> Result<Option<i64>> {
        let offsets: Value = self.call("translate", bootstrap, json!({"alias": "a", "group": group}))?;
        Ok(offsets[format!("{copy}-0")].as_i64())
    }

    /// Waits until the target has exactly the source's committed records, at the same offsets.
    pub fn wait_for_identical(&mut self, source: &str, target: &str, topic: &str) -> Result<()> {
        let expected = self.read(source, topic)?;
        ensure!(!expected.is_empty(), "{topic} is empty on the source");
        eventually(&format!("an identical copy of {topic}"), || {
            same(&expected, &self.read_uncommitted(target, topic)?)?;
            same(&self.stable_ends(source, topic)?, &self.ends(target, topic)?).context("end offsets")
        })
    }

    /// Waits until `a.TOPIC` on the target has exactly the source's committed records, at any offsets.
    pub fn wait_for_copy(&mut self, source: &str, target: &str, topic: &str) -> Result<()> {
        let records = self.read(source, topic)?;
        ensure!(!records.is_empty(), "{topic} is empty on the source");
        let expected: Vec<_> = records.iter().map(Record::without_offset).collect();
        eventually(&format!("a copy of {topic}"), || {
            let copied = self.read_uncommitted(target, &format!("a.{topic}"))?;
            same(&expected, &copied.iter().map(Record::without_offset).collect::<Vec<_>>())
        })
    }
}

/// Fails with the first difference.
pub fn same<T: PartialEq + std::fmt::Debug>(expected: &[T], found: &[T]) -> Result<()> {
    match (0..expected.len().max(found.len())).find(|index| expected.get(*index) != found.get(*index)) {
        None => Ok(()),
        Some(index) => bail!(
            "expected {} items and found {}; item {index} is {:?} instead of {:?}",
            expected.len(),
            found.len(),
            found.get(index),
            expected.get(index)
        ),
    }
}

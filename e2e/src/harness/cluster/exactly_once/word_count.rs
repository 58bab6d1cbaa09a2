//! The topics of `e2e/programs/exactly-once/WordCount.java`, and the check of its results.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::kills::Instance;
use super::{Record, Testbed};
use crate::harness::context::Context;
use crate::harness::mirror::clients::same;
use crate::harness::wait::eventually;

pub const APPLICATION: &str = "word-count";
pub const INPUT: &str = "lines";
pub const OUTPUT: &str = "counts";
pub const PARTITION_COUNT: i32 = 3;
pub const REPARTITION: &str = "word-count-words-repartition";

/// Runs a command of `ExactlyOnceClients.java` on one cluster.
pub type Call<'a> = &'a mut dyn FnMut(&str, Value) -> Result<Value>;

/// Starts an instance with this `group.protocol`. Its state and its log are in `dir`.
pub fn start(context: &Context, testbed: &Testbed, protocol: &str, dir: &Path) -> Result<Instance> {
    let mut command = testbed.cluster.network.wrap(&super::program(context, "WordCount")?);
    command.arg(testbed.cluster.bootstrap()).arg(APPLICATION).arg(dir).arg(protocol);
    // A killed JVM does not delete the library that RocksDB has unpacked.
    command.env("ROCKSDB_SHAREDLIB_DIR", dir);
    Instance::start(format!("the Streams instance in {}", dir.display()), command, dir.join("log"))
}

fn read(call: Call<'_>, topic: &str) -> Result<Vec<Record>> {
    Ok(serde_json::from_value(call("read", json!({"topic": topic, "isolation": "read_committed"}))?)?)
}

/// A word that occurs n times in the input must have exactly the committed counts 1, 2, …, n.
pub fn check(call: Call<'_>, line_count: usize) -> Result<()> {
    let lines = read(call, INPUT)?;
    ensure!(lines.len() == line_count, "{line_count} lines were sent, and {INPUT} has {}", lines.len());
    let mut expected: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for word in lines.iter().flat_map(|line| line.value.split(' ')) {
        let counts = expected.entry(word).or_default();
        counts.push((counts.len() + 1).to_string());
    }

    let word_count: usize = expected.values().map(Vec::len).sum();
    // Records that Streams has yet to process twice would not be in the output yet.
    eventually("Streams to commit all of its input", || has_no_lag(call))?;

    let updates = eventually("the last counts", || {
        let updates = read(call, OUTPUT)?;
        ensure!(updates.len() >= word_count, "{OUTPUT} has {} of {word_count} records", updates.len());
        Ok(updates)
    })?;
    ensure!(updates.len() == word_count, "{OUTPUT} has {} records for {word_count} words", updates.len());

    for (word, expected) in &expected {
        let found = updates.iter().filter(|update| update.key == *word).map(|update| update.value.clone());
        same(expected, &found.collect::<Vec<_>>()).with_context(|| format!("the counts of {word}"))?;
    }

    println!("  {word_count} words were counted");
    Ok(())
}

/// Fails unless the application's stable offsets are past every committed record of the topics that it consumes.
fn has_no_lag(call: Call<'_>) -> Result<()> {
    for topic in [INPUT, REPARTITION] {
        let request =
            json!({"group": APPLICATION, "topic": topic, "partitions": PARTITION_COUNT, "stable": true});
        let offsets: Vec<Option<i64>> = serde_json::from_value(call("offsets", request)?)?;
        for record in read(call, topic)? {
            let offset = offsets[usize::try_from(record.partition)?];
            ensure!(offset > Some(record.offset), "{topic} has {record:?}, and the offsets are {offsets:?}");
        }
    }
    Ok(())
}

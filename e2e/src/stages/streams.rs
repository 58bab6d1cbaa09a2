//! The stage `streams`: two instances of a Kafka Streams word count with `exactly_once_v2` give exact counts, although they
//! and the brokers are killed during transactions.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use client::IsolationLevel::ReadCommitted;
use model::{PartitionIndex, TopicPartition};
use serde_json::{Value, json};

use crate::harness::context::Context;
use crate::harness::exactly_once::kills::{self, Application, Instance, Producer};
use crate::harness::exactly_once::{self, Testbed};
use crate::harness::mirror::clients::same;
use crate::harness::mirror::eventually;
use crate::harness::tally::{Checks, Tally};

const APPLICATION: &str = "word-count";
const INPUT: &str = "lines";
const OUTPUT: &str = "counts";
const PARTITION_COUNT: i32 = 3;

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    let mut testbed = Testbed::start(context, kills::SETTINGS)?;
    testbed.cluster.create_topic(INPUT, PARTITION_COUNT)?;
    testbed.cluster.create_topic(OUTPUT, PARTITION_COUNT)?;
    let mut application = start(context, &testbed)?;
    testbed.call::<()>("feed-topic", json!({"topic": INPUT}))?;
    let has_passed = application.survives_kills(context, &mut testbed, &mut checks)
        && checks.check("every word is counted exactly once", check_counts(&mut testbed))
        && checks.check("no process has failed", application.alive(&mut testbed));
    if !has_passed {
        application.print_logs(&testbed)?;
    }
    Ok(checks.tally())
}

fn start(context: &Context, testbed: &Testbed) -> Result<Application> {
    let java = exactly_once::program(context, "WordCount")?;
    let dirs: [PathBuf; 2] = [context.scratch("streams")?, context.scratch("streams")?];
    let mut instances = Vec::new();
    for (index, dir) in dirs.iter().enumerate() {
        let mut command = testbed.cluster.network.wrap(&java);
        command.arg(testbed.cluster.bootstrap()).arg(APPLICATION).arg(dir);
        // A killed JVM does not delete the library that RocksDB has unpacked.
        command.env("ROCKSDB_SHAREDLIB_DIR", dir);
        instances.push(Instance::start(format!("Streams instance {index}"), command, dir.join("log"))?);
    }
    let output = |index| TopicPartition::new(OUTPUT, PartitionIndex(index));
    Ok(Application {
        instances,
        group: APPLICATION,
        outputs: (0..PARTITION_COUNT).map(output).collect(),
        find_producers: Box::new(move |_| {
            let producer = |(instance, dir): (usize, &PathBuf)| {
                Some(Producer { instance, transactional_id: transactional_id(dir)? })
            };
            dirs.iter().enumerate().filter_map(producer).collect()
        }),
    })
}

/// The transactional id of an instance's only stream thread, once the instance has stored its process id.
fn transactional_id(state_dir: &Path) -> Option<String> {
    let file = std::fs::read(state_dir.join(APPLICATION).join("kafka-streams-process-metadata")).ok()?;
    let metadata: Value = serde_json::from_slice(&file).ok()?;
    Some(format!("{APPLICATION}-{}-1", metadata["processId"].as_str()?))
}

/// Stops the input. A word that occurs n times in it must then have exactly the committed counts 1, 2, …, n.
fn check_counts(testbed: &mut Testbed) -> Result<()> {
    let line_count: usize = testbed.call("stop-feed", json!({}))?;
    let lines = testbed.read(INPUT, ReadCommitted)?;
    ensure!(lines.len() == line_count, "{line_count} lines were sent, and {INPUT} has {}", lines.len());
    let mut expected: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for word in lines.iter().flat_map(|line| line.value.split(' ')) {
        let counts = expected.entry(word).or_default();
        counts.push((counts.len() + 1).to_string());
    }
    let word_count: usize = expected.values().map(Vec::len).sum();
    // Records that Streams has yet to process twice would not be in the output yet.
    eventually("Streams to commit all of its input", || has_no_lag(testbed))?;
    let updates = eventually("the last counts", || {
        let updates = testbed.read(OUTPUT, ReadCommitted)?;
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
fn has_no_lag(testbed: &mut Testbed) -> Result<()> {
    for topic in [INPUT, &format!("{APPLICATION}-words-repartition")] {
        let request =
            json!({"group": APPLICATION, "topic": topic, "partitions": PARTITION_COUNT, "stable": true});
        let offsets: Vec<Option<i64>> = testbed.call("offsets", request)?;
        for record in testbed.read(topic, ReadCommitted)? {
            let offset = offsets[usize::try_from(record.partition)?];
            ensure!(offset > Some(record.offset), "{topic} has {record:?}, and the offsets are {offsets:?}");
        }
    }
    Ok(())
}

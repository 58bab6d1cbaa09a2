//! The stage `streams`: two instances of a Kafka Streams word count with `exactly_once_v2` give exact counts, although they
//! and the brokers are killed during transactions. It runs once with each group protocol.

use std::path::{Path, PathBuf};

use anyhow::Result;
use model::{PartitionIndex, TopicPartition};
use serde_json::{Value, json};

use crate::harness::cluster::exactly_once::Testbed;
use crate::harness::cluster::exactly_once::kills::{self, Application, Producer};
use crate::harness::cluster::exactly_once::word_count::{self, APPLICATION, INPUT, OUTPUT, PARTITION_COUNT};
use crate::harness::context::Context;
use crate::harness::tally::{Checks, Tally};

pub fn run(context: &Context) -> Result<Tally> {
    let mut checks = Checks::new();
    for protocol in ["streams", "classic"] {
        println!("  group.protocol={protocol}");
        checks.add(run_with(context, protocol)?);
    }
    Ok(checks.tally())
}

fn run_with(context: &Context, protocol: &str) -> Result<Tally> {
    let mut checks = Checks::new();
    let mut testbed = Testbed::start(context, kills::SETTINGS)?;
    testbed.cluster.create_topic(INPUT, PARTITION_COUNT)?;
    testbed.cluster.create_topic(OUTPUT, PARTITION_COUNT)?;

    let mut application = start(context, &testbed, protocol)?;
    testbed.call::<()>("feed-topic", json!({"topic": INPUT}))?;
    let has_passed = application.survives_kills(context, &mut testbed, &mut checks)
        && checks.check("every word is counted exactly once", check_counts(&mut testbed))
        && checks.check("no process has failed", application.alive(&mut testbed));
    if !has_passed {
        application.print_logs(&testbed)?;
    }
    Ok(checks.tally())
}

fn start(context: &Context, testbed: &Testbed, protocol: &str) -> Result<Application> {
    let dirs: [PathBuf; 2] = [context.scratch("streams")?, context.scratch("streams")?];
    let instances =
        dirs.iter().map(|dir| word_count::start(context, testbed, protocol, dir)).collect::<Result<_>>()?;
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

fn check_counts(testbed: &mut Testbed) -> Result<()> {
    let line_count: usize = testbed.call("stop-feed", json!({}))?;
    word_count::check(&mut |command, request| testbed.call(command, request), line_count)
}

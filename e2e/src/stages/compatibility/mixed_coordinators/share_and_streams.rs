//! The three roles of a share group, and the coordinator of a streams group, move between Apache Kafka and Ottla.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::placement::{CONSUMER_OFFSETS, KAFKA, OTTLA};
use crate::harness::clients::share::{Queue, STATE_TOPIC};
use crate::harness::cluster::exactly_once::Testbed;
use crate::harness::cluster::exactly_once::kills::Instance;
use crate::harness::cluster::exactly_once::word_count::{self, APPLICATION, INPUT, OUTPUT, PARTITION_COUNT};
use crate::harness::context::Context;
use crate::harness::wait::eventually;

/// One role moves at a time, through all eight placements. A released record is pending during each move.
pub fn share_group(queue: &mut Queue) -> Result<()> {
    let topic = queue.name.clone();
    queue.has_kafka = true;
    queue.create(&json!({}))?;
    queue.produce("z")?;
    queue.lead(&topic, OTTLA)?;
    queue.join("one")?;
    queue.drains("one", "z1", &[1])?;
    queue.lead(STATE_TOPIC, OTTLA)?;
    queue.lead(CONSUMER_OFFSETS, OTTLA)?;

    let members: Vec<String> = queue.call("members", json!({}))?;
    ensure!(members.len() == 1, "the members with partitions are {members:?}");
    let moves = [
        (topic.as_str(), KAFKA),
        (STATE_TOPIC, KAFKA),
        (&topic, OTTLA),
        (CONSUMER_OFFSETS, KAFKA),
        (&topic, KAFKA),
        (STATE_TOPIC, OTTLA),
        (&topic, OTTLA),
        (CONSUMER_OFFSETS, OTTLA),
    ];

    for (offset, (role, node)) in (1..).step_by(4).zip(moves) {
        let mut hand_over = || {
            queue.release_one_of_four("one", offset)?;
            queue.lead(role, node)?;
            queue.is_at(offset + 1, 1)?;
            queue.drains("one", "b2", &[offset + 4])?;
            let found: Vec<String> = queue.call("members", json!({}))?;
            ensure!(found == members, "the members were {members:?}, and are {found:?}");
            Ok(())
        };
        hand_over().with_context(|| format!("{role} moves to node {node} at offset {offset}"))?;
    }
    queue.leave()
}

/// Each coordinator loads the other's members and tasks, and rebalances them, while the word count stays exact.
pub fn streams_group(context: &Context, testbed: &mut Testbed, clients: &mut Queue) -> Result<()> {
    testbed.cluster.create_topic(INPUT, PARTITION_COUNT)?;
    testbed.cluster.create_topic(OUTPUT, PARTITION_COUNT)?;
    testbed.call::<()>("feed-topic", json!({"topic": INPUT}))?;

    let start = || -> Result<Instance> {
        word_count::start(context, testbed, "streams", &context.scratch("streams")?)
    };
    let mut instances = vec![start()?];
    for node in [KAFKA, OTTLA] {
        let before = balanced_tasks(clients, instances.len())?;
        clients.lead(CONSUMER_OFFSETS, node)?;
        let after = balanced_tasks(clients, instances.len())?;
        ensure!(after == before, "the tasks were {before:?}, and node {node} has {after:?}");
        instances.push(start()?);
    }

    balanced_tasks(clients, instances.len())?;
    let line_count = testbed.call("stop-feed", json!({}))?;
    word_count::check(&mut |command, request| testbed.call(command, request), line_count)
}

/// Waits until the tasks of both subtopologies are spread evenly, and returns them by member id.
fn balanced_tasks(clients: &mut Queue, member_count: usize) -> Result<BTreeMap<String, Vec<String>>> {
    const TASK_COUNT: usize = 2 * PARTITION_COUNT as usize;
    eventually(&format!("{member_count} members to share the tasks"), || {
        let tasks: BTreeMap<String, Vec<String>> = clients.call("tasks", json!({"group": APPLICATION}))?;
        let is_balanced = tasks.len() == member_count
            && tasks.values().all(|owned| owned.len() == TASK_COUNT / member_count)
            && tasks.values().flatten().collect::<BTreeSet<_>>().len() == TASK_COUNT;
        ensure!(is_balanced, "{tasks:?}");
        Ok(tasks)
    })
}

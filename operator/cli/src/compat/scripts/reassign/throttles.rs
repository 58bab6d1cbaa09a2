//! The throttles of `kafka-reassign-partitions`. They are configs of single brokers, where `ottla reassign` sets the
//! cluster's default.

use std::collections::{BTreeMap, BTreeSet};

use client::{AlterConfig, AlterConfigOp, Client, ConfigResource, Reassignment};
use env::machine::Machine;
use model::{NodeId, TopicPartition};

use super::plural;
use crate::compat::scripts::java::name_order;
use crate::compat::scripts::{Error, joined, print_line};
use crate::operations::reassignment::format::{Assignment, LogDirs};

const COPY_RATES: [&str; 2] = ["leader.replication.throttled.rate", "follower.replication.throttled.rate"];
const RELOCATION_RATE: &str = "replica.alter.log.dirs.io.max.bytes.per.second";
const THROTTLED_REPLICAS: [&str; 2] =
    ["leader.replication.throttled.replicas", "follower.replication.throttled.replicas"];

/// Sets a key, or removes it.
fn change(key: &str, value: Option<String>) -> AlterConfig {
    AlterConfig {
        name: key.to_owned(),
        op: if value.is_some() { AlterConfigOp::Set } else { AlterConfigOp::Delete },
        value,
    }
}

async fn alter(
    client: &Client<Machine>,
    changes: BTreeMap<ConfigResource, Vec<AlterConfig>>,
) -> Result<(), Error> {
    client
        .incremental_alter_configs(&changes, /* validate_only */ false)
        .await
        .into_iter()
        .try_for_each(|(_, outcome)| Ok(outcome?))
}

fn on_brokers<'a>(
    brokers: impl IntoIterator<Item = &'a NodeId>,
    keys: &[&str],
    rate: Option<i64>,
) -> BTreeMap<ConfigResource, Vec<AlterConfig>> {
    let changes: Vec<AlterConfig> =
        keys.iter().map(|key| change(key, rate.map(|rate| rate.to_string()))).collect();
    brokers.into_iter().map(|id| (ConfigResource::broker(Some(*id)), changes.clone())).collect()
}

/// Throttles the copies of the `running` reassignments and of those from `current` to `desired`.
pub async fn limit_copies(
    client: &Client<Machine>,
    running: &BTreeMap<TopicPartition, Reassignment>,
    current: &Assignment,
    desired: &Assignment,
    rate: i64,
) -> Result<(), Error> {
    let mut topics: BTreeMap<&str, [BTreeSet<String>; 2]> = BTreeMap::new();
    let mut brokers = BTreeSet::new();
    for partition in running.keys().chain(desired.keys()) {
        let (mut sources, mut destinations) = match running.get(partition) {
            Some(moving) => (moving.replicas.clone(), moving.adding.clone()),
            None => (current[partition].clone(), Vec::new()),
        };
        sources.retain(|id| !destinations.contains(id));
        if let Some(replicas) = desired.get(partition) {
            destinations = replicas.iter().copied().filter(|id| !sources.contains(id)).collect();
        }

        for (listed, ids) in
            topics.entry(&partition.topic).or_default().iter_mut().zip([sources, destinations])
        {
            listed.extend(ids.iter().map(|id| format!("{}:{id}", partition.partition)));
            brokers.extend(ids);
        }
    }

    let topics = topics.into_iter().map(|(topic, lists)| {
        let changes =
            THROTTLED_REPLICAS.iter().zip(lists).map(|(key, list)| change(key, Some(joined(list, ","))));
        (ConfigResource::topic(topic), changes.collect())
    });
    alter(client, topics.collect()).await?;
    alter(client, on_brokers(&brokers, &COPY_RATES, Some(rate))).await?;
    print_line(&format!("The inter-broker throttle limit was set to {rate} B/s"));
    Ok(())
}

pub async fn limit_relocations(client: &Client<Machine>, log_dirs: &LogDirs, rate: i64) -> Result<(), Error> {
    alter(client, on_brokers(log_dirs.keys(), &[RELOCATION_RATE], Some(rate))).await?;
    print_line(&format!("The replica-alter-dir throttle limit was set to {rate} B/s"));
    Ok(())
}

/// Removes the throttles of all brokers, and of the topics in `plan`.
pub async fn clear(client: &Client<Machine>, plan: &Assignment) -> Result<(), Error> {
    let metadata = client.refresh().await?;
    let brokers: BTreeSet<&NodeId> = metadata.brokers.keys().chain(plan.values().flatten()).collect();
    print_line(&format!(
        "Clearing broker-level throttles on broker{} {}",
        plural(brokers.len()),
        joined(&brokers, ",")
    ));
    alter(client, on_brokers(brokers, &[COPY_RATES[0], COPY_RATES[1], RELOCATION_RATE], None)).await?;

    let topics =
        name_order(plan.keys().map(|partition| partition.topic.as_str()).collect::<BTreeSet<_>>(), |topic| {
            topic
        });
    print_line(&format!(
        "Clearing topic-level throttles on topic{} {}",
        plural(topics.len()),
        topics.join(",")
    ));

    let removals = THROTTLED_REPLICAS.map(|key| change(key, None));
    alter(client, topics.into_iter().map(|topic| (ConfigResource::topic(topic), removals.to_vec())).collect())
        .await
}

//! Chooses the nodes that lead the coordinators' partitions, and those of the output topic.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, ensure};
use client::ElectionType;
use model::{ErrorCode, NodeId, PartitionIndex, TopicPartition};

use super::transactions::{OUTPUT, OUTPUT_PARTITION_COUNT};
use crate::harness::cluster::exactly_once::Testbed;
use crate::harness::cluster::nodes::COUNT;
use crate::harness::wait::eventually;

/// The node that runs Apache Kafka.
pub const KAFKA: u8 = 1;
/// The Ottla node that gets the coordinators.
pub const OTTLA: u8 = 2;

/// The coordinators' topics, with one partition each.
const TRANSACTION_STATE: &str = "__transaction_state";
pub const CONSUMER_OFFSETS: &str = "__consumer_offsets";

/// The node of each coordinator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Coordinators {
    pub transactions: u8,
    pub groups: u8,
}

/// Where the coordinators are now.
pub fn coordinators(testbed: &Testbed) -> Result<Coordinators> {
    let leader = |topic| testbed.cluster.leaders(topic).map(|leaders| leaders[0]);
    Ok(Coordinators { transactions: leader(TRANSACTION_STATE)?, groups: leader(CONSUMER_OFFSETS)? })
}

pub fn wait_for(testbed: &Testbed, expected: Coordinators) -> Result<()> {
    eventually("the coordinators to move", || {
        let found = coordinators(testbed)?;
        ensure!(found == expected, "they are on {found:?}");
        Ok(())
    })
}

pub fn elect(testbed: &Testbed, coordinators: Coordinators) -> Result<()> {
    elect_first(testbed, &[coordinators.transactions], &[coordinators.groups])
}

/// Moves both coordinators to `node`, with `successor` as the next replica.
pub fn elect_with_successor(testbed: &Testbed, node: u8, successor: u8) -> Result<()> {
    elect_first(testbed, &[node, successor], &[node, successor])
}

/// Puts the given nodes first among the replicas of each coordinator, gives the output's partitions to all nodes in turn,
/// and elects the preferred leaders.
fn elect_first(testbed: &Testbed, transactions: &[u8], groups: &[u8]) -> Result<()> {
    let replicas = |first: &[u8]| {
        let others = (1..=COUNT).filter(|node| !first.contains(node));
        Some(first.iter().copied().chain(others).map(|node| NodeId(node.into())).collect::<Vec<_>>())
    };
    let mut targets = BTreeMap::from([
        (TopicPartition::new(TRANSACTION_STATE, PartitionIndex(0)), replicas(transactions)),
        (TopicPartition::new(CONSUMER_OFFSETS, PartitionIndex(0)), replicas(groups)),
    ]);
    let leaders: Vec<u8> =
        (0..OUTPUT_PARTITION_COUNT).zip((1..=COUNT).cycle()).map(|(_, node)| node).collect();
    for (index, leader) in (0..).zip(&leaders) {
        targets.insert(TopicPartition::new(OUTPUT, PartitionIndex(index)), replicas(&[*leader]));
    }

    eventually("the preferred leaders", || {
        let targets = targets.clone();
        testbed.cluster.with_client(|client| async move {
            for (_, reassigned) in client.alter_partition_reassignments(&targets, false).await {
                reassigned?;
            }
            let partitions: BTreeSet<TopicPartition> = targets.into_keys().collect();
            for (_, elected) in client.elect_leaders(ElectionType::Preferred, Some(&partitions)).await? {
                match elected {
                    Err(error) if error.code() == Some(ErrorCode::ElectionNotNeeded) => {}
                    elected => elected?,
                }
            }
            Ok(())
        })?;

        let found = testbed.cluster.leaders(OUTPUT)?;
        ensure!(found == leaders, "the leaders of {OUTPUT} are {found:?}");
        Ok(())
    })?;
    wait_for(testbed, Coordinators { transactions: transactions[0], groups: groups[0] })
}

//! Assigns a broker's replicas to its log directories. They are balanced like single-replica partitions over brokers,
//! with the same guarantees. A new replica goes straight to its final directory, so it is not copied twice.

use std::collections::{BTreeMap, BTreeSet};

use model::{NodeId, TopicPartition};

use super::{Moves, PlacedPartition, balance, resize};

/// For each broker with several log directories: the path of each, with the replicas that are in it or moving to it.
pub type LogDirs = BTreeMap<NodeId, BTreeMap<String, BTreeSet<TopicPartition>>>;

/// For each broker, the target log directory of each replica.
pub type Destinations = BTreeMap<NodeId, BTreeMap<TopicPartition, String>>;

impl Moves {
    /// Chooses a log directory for each replica of `partitions` as assigned after these reassignments. Existing replicas
    /// move between directories only if `rebalance` is set.
    pub fn choose_log_dirs(
        &mut self,
        partitions: &BTreeMap<TopicPartition, PlacedPartition>,
        log_dirs: &LogDirs,
        rebalance: bool,
    ) {
        let mut hosted: BTreeMap<NodeId, BTreeMap<TopicPartition, PlacedPartition>> = BTreeMap::new();
        for (at, placed) in partitions {
            for broker in self.targets.get(at).unwrap_or(&placed.replicas) {
                let Some(dirs) = log_dirs.get(broker) else { continue };
                let current_dir = (0..).zip(dirs.values()).find(|(_, replicas)| replicas.contains(at));
                let replicas = current_dir.map(|(dir, _)| NodeId(dir)).into_iter().collect();
                let replica = PlacedPartition { replicas, replication_factor: 1, bytes: placed.bytes };
                hosted.entry(*broker).or_default().insert(at.clone(), replica);
            }
        }
        for (broker, replicas) in hosted {
            let paths: BTreeMap<NodeId, &String> = (0..).map(NodeId).zip(log_dirs[&broker].keys()).collect();
            let place = if rebalance { balance } else { resize };
            let moves = place(&replicas, &paths.keys().map(|dir| (*dir, None)).collect());
            for (at, dirs) in moves.unwrap_or_default().targets {
                let PlacedPartition { replicas: current_dir, bytes, .. } = &replicas[&at];
                let destinations = if current_dir.is_empty() {
                    &mut self.new_replica_dirs
                } else {
                    self.bytes += bytes;
                    &mut self.relocations
                };
                destinations.entry(broker).or_default().insert(at, paths[&dirs[0]].clone());
            }
        }
    }

    /// The partitions that have a replica moving between brokers or between log directories.
    pub fn partitions(&self) -> BTreeSet<&TopicPartition> {
        self.targets.keys().chain(self.relocations.values().flat_map(BTreeMap::keys)).collect()
    }
}

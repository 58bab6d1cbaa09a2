//! Assigns a broker's replicas to its log directories. They are balanced like single-replica partitions over brokers,
//! by size and count. A new replica goes straight to its final directory, so it is not copied twice.

use std::collections::{BTreeMap, BTreeSet};

use model::{NodeId, TopicPartition};

use super::{Cause, Draft, Measure, Moves, Options, PlacedPartition};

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
        options: &Options,
        rebalance: bool,
    ) {
        let mut hosted: BTreeMap<NodeId, BTreeMap<TopicPartition, PlacedPartition>> = BTreeMap::new();
        for (partition, placed) in partitions {
            for broker in self.targets.get(partition).unwrap_or(&placed.replicas) {
                let Some(dirs) = log_dirs.get(broker) else { continue };
                let current_dir = (0..).zip(dirs.values()).find(|(_, replicas)| replicas.contains(partition));
                let replicas = current_dir.map(|(dir, _)| NodeId(dir)).into_iter().collect();
                let replica = PlacedPartition { replicas, replication_factor: 1, bytes: placed.bytes };
                hosted.entry(*broker).or_default().insert(partition.clone(), replica);
            }
        }
        for (broker, replicas) in hosted {
            let paths: BTreeMap<NodeId, &String> = (0..).map(NodeId).zip(log_dirs[&broker].keys()).collect();
            let volumes = paths.iter().filter_map(|(dir, path)| {
                Some((*dir, [((*path).clone(), *options.volumes.get(&broker)?.get(*path)?)].into()))
            });
            let Options { strategy, threshold, .. } = *options;
            let options = Options { strategy, threshold, volumes: volumes.collect(), ..Options::default() };
            let mut draft =
                Draft::without_topics(&replicas, &paths.keys().map(|dir| (*dir, None)).collect(), &options);
            draft.resize();

            if rebalance {
                draft.relieve_volumes();
                draft.level(Measure::Bytes);
                draft.level(Measure::Replicas);
            }

            let Moves { targets, causes, .. } = draft.moves(|_| true);
            for ((partition, dirs), cause) in targets.into_iter().zip(causes.into_values()) {
                let PlacedPartition { replicas: current_dir, bytes, .. } = &replicas[&partition];
                let destinations = if current_dir.is_empty() {
                    &mut self.new_replica_dirs
                } else {
                    self.bytes += bytes;
                    self.causes.entry(partition.clone()).or_insert(if cause == Cause::VolumeFull {
                        cause
                    } else {
                        Cause::LogDirs
                    });
                    &mut self.relocations
                };
                destinations.entry(broker).or_default().insert(partition, paths[&dirs[0]].clone());
            }
        }
    }

    /// The partitions that have a replica moving between brokers or between log directories.
    pub fn partitions(&self) -> BTreeSet<&TopicPartition> {
        self.targets.keys().chain(self.relocations.values().flat_map(BTreeMap::keys)).collect()
    }
}

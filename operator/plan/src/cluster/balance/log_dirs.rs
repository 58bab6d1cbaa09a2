//! Assigns a broker's replicas to its log directories. They are balanced like single-replica partitions over brokers,
//! by size and count. A new replica goes straight to its final directory, so it is not copied twice.
//!
//! In such a plan, a [`NodeId`] stands for the position of a directory among the sorted paths of its broker.

use std::collections::{BTreeMap, BTreeSet};

use model::{NodeId, TopicPartition};

use super::{Cause, Draft, Measure, Moves, Options, Partitions, PlacedPartition};

/// For each broker with several log directories: the path of each, with the replicas that are in it or moving to it.
pub type LogDirs = BTreeMap<NodeId, BTreeMap<String, BTreeSet<TopicPartition>>>;

/// For each broker, the target log directory of each replica.
pub type Destinations = BTreeMap<NodeId, BTreeMap<TopicPartition, String>>;

/// Whether a plan may move replicas for the sake of balance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExistingReplicas {
    /// Only new replicas are placed.
    Stay,
    /// Any replica may get another place.
    MayMove,
}

impl Moves {
    /// Chooses a log directory for each replica of `partitions` as assigned after these reassignments.
    pub fn choose_log_dirs(
        &mut self,
        partitions: &Partitions,
        log_dirs: &LogDirs,
        options: &Options,
        existing: ExistingReplicas,
    ) {
        for (broker, replicas) in self.replicas_by_broker(partitions, log_dirs) {
            let paths: BTreeMap<NodeId, &String> = (0..).map(NodeId).zip(log_dirs[&broker].keys()).collect();
            let plan = plan_directories(broker, &paths, &replicas, options, existing);

            for (partition, dirs) in plan.targets {
                let path = paths[&dirs[0]].clone();
                let current = &replicas[&partition];
                if current.replicas.is_empty() {
                    self.new_replica_dirs.entry(broker).or_default().insert(partition, path);
                    continue;
                }

                let cause = match plan.causes[&partition] {
                    Cause::VolumeFull => Cause::VolumeFull,
                    _ => Cause::LogDirs,
                };
                self.bytes += current.bytes;
                self.causes.entry(partition.clone()).or_insert(cause);
                self.relocations.entry(broker).or_default().insert(partition, path);
            }
        }
    }

    /// The future replicas of each broker in `log_dirs`, each placed in its current directory, or in none if it is new.
    fn replicas_by_broker(
        &self,
        partitions: &Partitions,
        log_dirs: &LogDirs,
    ) -> BTreeMap<NodeId, Partitions> {
        let mut by_broker: BTreeMap<NodeId, Partitions> = BTreeMap::new();
        for (partition, placed) in partitions {
            for broker in self.targets.get(partition).unwrap_or(&placed.replicas) {
                let Some(dirs) = log_dirs.get(broker) else { continue };

                let position = dirs.values().position(|replicas| replicas.contains(partition));
                let current_dir = position.map(|position| NodeId(position as i32));
                let replica = PlacedPartition {
                    replicas: Vec::from_iter(current_dir),
                    replication_factor: 1,
                    bytes: placed.bytes,
                };
                by_broker.entry(*broker).or_default().insert(partition.clone(), replica);
            }
        }
        by_broker
    }

    /// The partitions that have a replica moving between brokers or between log directories.
    pub fn partitions(&self) -> BTreeSet<&TopicPartition> {
        self.targets.keys().chain(self.relocations.values().flat_map(BTreeMap::keys)).collect()
    }
}

/// Plans one broker as if it were a cluster, and its directories were brokers without racks.
fn plan_directories(
    broker: NodeId,
    paths: &BTreeMap<NodeId, &String>,
    replicas: &Partitions,
    cluster_options: &Options,
    existing: ExistingReplicas,
) -> Moves {
    let mut options = Options {
        strategy: cluster_options.strategy,
        threshold: cluster_options.threshold,
        ..Options::default()
    };
    for (&dir, &path) in paths {
        if let Some(space) = cluster_options.volumes.get(&broker).and_then(|volumes| volumes.get(path)) {
            options.volumes.insert(dir, [(path.clone(), *space)].into());
        }
    }

    let dirs = paths.keys().map(|dir| (*dir, None)).collect();
    let mut draft = Draft::without_topics(replicas, &dirs, &options);
    draft.resize();
    if existing == ExistingReplicas::MayMove {
        draft.relieve_volumes();
        draft.level(Measure::Bytes);
        draft.level(Measure::Replicas);
    }
    draft.moves(|_| true)
}

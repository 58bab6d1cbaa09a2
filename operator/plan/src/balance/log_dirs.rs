//! In which of a broker's log directories its replicas shall be. They are shared out as partitions of one replica are among
//! brokers, with the same promises; what a broker gets goes to the right one at once, and is not copied twice.

use std::collections::{BTreeMap, BTreeSet};

use model::{NodeId, TopicPartition};

use super::{Moves, Placed, balance, resize};

/// The brokers that have several log directories: the path of each, with the replicas that are in it or on their way there.
pub type LogDirs = BTreeMap<NodeId, BTreeMap<String, BTreeSet<TopicPartition>>>;

/// Of each broker, replicas with the paths of the log directories that they shall be in.
pub type Destinations = BTreeMap<NodeId, BTreeMap<TopicPartition, String>>;

impl Moves {
    /// Adds directories for what brokers have of `partitions` after these moves. Unless it `levels`, replicas that they have
    /// already stay where they are.
    pub fn choose_log_dirs(
        &mut self,
        partitions: &BTreeMap<TopicPartition, Placed>,
        log_dirs: &LogDirs,
        levels: bool,
    ) {
        let mut held: BTreeMap<NodeId, BTreeMap<TopicPartition, Placed>> = BTreeMap::new();
        for (at, placed) in partitions {
            for broker in self.targets.get(at).unwrap_or(&placed.replicas) {
                let Some(dirs) = log_dirs.get(broker) else { continue };
                let home = (0..).zip(dirs.values()).find(|(_, replicas)| replicas.contains(at));
                let replicas = home.map(|(dir, _)| NodeId(dir)).into_iter().collect();
                let replica = Placed { replicas, replication_factor: 1, bytes: placed.bytes };
                held.entry(*broker).or_default().insert(at.clone(), replica);
            }
        }
        for (broker, replicas) in held {
            let paths: BTreeMap<NodeId, &String> = (0..).map(NodeId).zip(log_dirs[&broker].keys()).collect();
            let place = if levels { balance } else { resize };
            let moves = place(&replicas, &paths.keys().map(|dir| (*dir, None)).collect());
            for (at, dirs) in moves.unwrap_or_default().targets {
                let Placed { replicas: home, bytes, .. } = &replicas[&at];
                let destinations = if home.is_empty() {
                    &mut self.arrivals
                } else {
                    self.bytes += bytes;
                    &mut self.relocations
                };
                destinations.entry(broker).or_default().insert(at, paths[&dirs[0]].clone());
            }
        }
    }

    /// The partitions of which something moves, between brokers or within one.
    pub fn partitions(&self) -> BTreeSet<&TopicPartition> {
        self.targets.keys().chain(self.relocations.values().flat_map(BTreeMap::keys)).collect()
    }
}

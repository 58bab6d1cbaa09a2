//! The moves that no threshold defers: for replication factors, removed brokers and racks.

use std::cmp::Reverse;

use super::Cause;
use super::draft::{Broker, Draft, Role};

impl Draft<'_> {
    /// Gives every partition its replication factor. The largest are placed first, so that smaller ones fill the gaps.
    pub(super) fn resize(&mut self) {
        let resized = self
            .partitions
            .iter()
            .enumerate()
            .filter(|(_, it)| it.replicas.len() != it.placed.replication_factor);
        let mut order = Vec::from_iter(
            resized.map(|(index, it)| (Reverse(it.bytes), index, it.placed.replication_factor)),
        );
        order.sort_unstable();

        for (_, partition, replication_factor) in order {
            while self.partitions[partition].replicas.len() > replication_factor {
                // Keep the preferred leader above all, and then replicas that are alone in their rack.
                let replicas = self.partitions[partition].replicas.iter().copied().enumerate();
                let dropped = replicas.max_by_key(|&(position, broker)| {
                    let in_rack = self.count_in_rack_of(partition, broker);
                    let surplus = self.brokers[broker].bytes.surplus();
                    (position > 0, in_rack, -self.cost_for_topic(partition, broker, -1), surplus)
                });
                let Some((position, _)) = dropped else { break };
                self.change(partition, Cause::ReplicationFactor, |replicas| _ = replicas.remove(position));
            }
            while self.partitions[partition].replicas.len() < replication_factor {
                let Some(broker) = self.best_host(partition) else { break };
                self.change(partition, Cause::ReplicationFactor, |replicas| replicas.push(broker));
            }
        }
    }

    /// Moves replicas out of racks that hold at least two more replicas of the partition than another rack with a free
    /// broker.
    pub(super) fn spread_over_racks(&mut self) {
        self.crowded.clear();
        let rack_count = self.brokers.iter().enumerate().filter(|(index, it)| it.rack == *index).count();
        for partition in (0..self.partitions.len()).filter(|_| rack_count > 1) {
            loop {
                let in_rack = |broker: &usize| self.count_in_rack_of(partition, *broker);
                let crowded = self.partitions[partition].replicas.iter().copied().max_by_key(in_rack);
                let Some(from) = crowded.filter(|from| in_rack(from) >= 2) else { break };
                let Some(to) = self.best_host(partition).filter(|to| in_rack(&from) >= in_rack(to) + 2)
                else {
                    break;
                };

                if self.brokers[to].bytes.load + self.partitions[partition].bytes
                    > self.brokers[to].limits.full
                {
                    self.crowded.push(partition);
                    break;
                }

                self.transfer(partition, from, to, Cause::Racks);
            }
        }
    }

    fn cost_for_topic(&self, partition: usize, broker: usize, added: i64) -> i128 {
        self.partitions[partition]
            .topic
            .map_or(0, |topic| self.for_topic(topic, Role::Replica, broker).cost(added))
    }

    /// The broker for one more replica.
    fn best_host(&self, partition: usize) -> Option<usize> {
        let others =
            (0..self.brokers.len()).filter(|broker| !self.partitions[partition].replicas.contains(broker));
        others.min_by_key(|&broker| {
            let Broker { bytes, replicas, limits, .. } = &self.brokers[broker];
            let overflow =
                (bytes.load + self.partitions[partition].bytes).saturating_sub(limits.relieved).max(0);
            let cost = self.cost_for_topic(partition, broker, 1);
            (self.count_in_rack_of(partition, broker), overflow, cost, bytes.surplus(), replicas.surplus())
        })
    }
}

//! The moves that no threshold defers: for replication factors, removed brokers, leader zones and racks.

use std::cmp::Reverse;

use super::Cause;
use super::draft::{Broker, Draft, Role};

impl Draft<'_> {
    /// Gives every partition its replication factor. The largest are placed first, so that smaller ones fill the gaps.
    pub(super) fn resize(&mut self) {
        let mut order: Vec<usize> = (0..self.partitions.len()).collect();
        order.retain(|index| {
            let partition = &self.partitions[*index];
            partition.replicas.len() != partition.placed.replication_factor
        });
        order.sort_by_key(|index| Reverse(self.partitions[*index].bytes));

        for partition in order {
            let replication_factor = self.partitions[partition].placed.replication_factor;

            while self.partitions[partition].replicas.len() > replication_factor
                && let Some(position) = self.most_dispensable_replica(partition)
            {
                self.change(partition, Cause::ReplicationFactor, |replicas| {
                    replicas.remove(position);
                });
            }
            while self.partitions[partition].replicas.len() < replication_factor
                && let Some(broker) = self.best_host(partition)
            {
                self.change(partition, Cause::ReplicationFactor, |replicas| replicas.push(broker));
            }
        }
    }

    /// Moves one replica into the leader zone of each partition that has none there, if a broker there has the space.
    pub(super) fn enter_leader_zones(&mut self) {
        for partition in 0..self.partitions.len() {
            if self.lacks_leader_zone(partition)
                && let Some(to) = self.best_host(partition)
                && self.is_in_leader_zone(partition, to)
                && self.overflow_bytes(partition, to) == 0
                && let Some(position) = self.most_dispensable_replica(partition)
            {
                self.transfer(
                    partition,
                    self.partitions[partition].replicas[position],
                    to,
                    Cause::LeaderZone,
                );
            }
        }
    }

    /// Moves replicas out of racks that hold at least two more replicas of the partition than another rack with a free
    /// broker.
    pub(super) fn spread_over_racks(&mut self) {
        self.crowded.clear();
        if self.brokers.iter().all(|broker| broker.rack == self.brokers[0].rack) {
            return;
        }

        for partition in 0..self.partitions.len() {
            while let Some((from, to)) = self.move_to_emptier_rack(partition) {
                let receiver = &self.brokers[to];
                if receiver.bytes.load + self.partitions[partition].bytes > receiver.limits.full {
                    self.crowded.push(partition);
                    break;
                }
                self.transfer(partition, from, to, Cause::Racks);
            }
        }
    }

    /// The donor and the receiver of a move that spreads a partition better.
    fn move_to_emptier_rack(&self, partition: usize) -> Option<(usize, usize)> {
        let in_rack = |broker: usize| self.count_in_rack_of(partition, broker);

        let from = *self.partitions[partition].replicas.iter().max_by_key(|broker| in_rack(**broker))?;
        if in_rack(from) < 2 {
            return None;
        }

        let to = self.best_host(partition)?;
        if in_rack(from) < in_rack(to) + 2 {
            return None;
        }
        Some((from, to))
    }

    /// The position of the replica to drop. The criteria are listed by importance.
    fn most_dispensable_replica(&self, partition: usize) -> Option<usize> {
        let replicas = &self.partitions[partition].replicas;

        (0..replicas.len()).max_by_key(|&position| {
            let broker = replicas[position];
            let is_follower = position > 0;
            let replicas_in_rack = self.count_in_rack_of(partition, broker);
            let gain_for_topic = -self.cost_for_topic(partition, broker, -1);
            (is_follower, replicas_in_rack, gain_for_topic, self.brokers[broker].bytes.surplus())
        })
    }

    /// The broker for one more replica. The criteria are listed by importance.
    fn best_host(&self, partition: usize) -> Option<usize> {
        let others =
            (0..self.brokers.len()).filter(|broker| !self.partitions[partition].replicas.contains(broker));
        let lacks_zone = self.lacks_leader_zone(partition);

        others.min_by_key(|&broker| {
            let Broker { bytes, replicas, .. } = &self.brokers[broker];
            let replicas_in_rack = self.count_in_rack_of(partition, broker);
            let overflow_bytes = self.overflow_bytes(partition, broker);
            let misses_zone = lacks_zone && !self.is_in_leader_zone(partition, broker);
            let cost_for_topic = self.cost_for_topic(partition, broker, 1);
            (
                replicas_in_rack,
                overflow_bytes,
                misses_zone,
                cost_for_topic,
                bytes.surplus(),
                replicas.surplus(),
            )
        })
    }

    /// How far one more replica would fill a broker beyond the level to which a full one is relieved.
    fn overflow_bytes(&self, partition: usize, broker: usize) -> i64 {
        let Broker { bytes, limits, .. } = &self.brokers[broker];
        (bytes.load + self.partitions[partition].bytes).saturating_sub(limits.relieved).max(0)
    }

    /// How much worse the partition's topic is spread if `broker` gets this many more of its replicas.
    fn cost_for_topic(&self, partition: usize, broker: usize, added_count: i64) -> i128 {
        match self.partitions[partition].topic {
            Some(topic) => self.topic_gauge(topic, Role::Replica, broker).cost(added_count),
            None => 0,
        }
    }
}

//! Balances the number of preferred leaders, within each topic and then in total. That copies nothing.
//!
//! A leadership can only go to a follower. Direct handovers come first: those that help both brokers, then those that harm
//! neither, then all that help on the whole. Two brokers that share no partition are evened out by a *chain* of handovers
//! through others. Every step lowers the cost, so this ends.

use std::collections::VecDeque;
use std::ops::Range;

use api::RebalanceStrategy;

use super::draft::{Draft, Role};
use super::shares::Gauge;
use super::{Cause, Threshold};

/// More partitions than this offer enough direct transfers.
pub(super) const CHAINED_PARTITIONS_MAX: usize = 2000;

/// The partitions of a topic, or all.
struct Scope {
    topic: Option<usize>,
    partitions: Range<usize>,
    cause: Cause,
}

/// How the search for a chain has come to a broker.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reached {
    Not,
    AsDonor,
    ByHandover { partition: usize, from: usize },
}

impl Draft<'_> {
    pub(super) fn balance_leaders(&mut self) {
        for topic in 0..self.topics.len() {
            let partitions = self.topics[topic].partitions.clone();
            self.spread_leaders(&Scope { topic: Some(topic), partitions, cause: Cause::TopicLeaders });
        }
        self.spread_leaders(&Scope {
            topic: None,
            partitions: 0..self.partitions.len(),
            cause: Cause::LeaderCount,
        });
    }

    fn leaders(&self, scope: &Scope, broker: usize) -> Gauge {
        scope
            .topic
            .map_or(self.brokers[broker].leaders, |topic| self.topic_gauge(topic, Role::Leader, broker))
    }

    fn is_off(&self, scope: &Scope, threshold: Threshold) -> bool {
        (0..self.brokers.len()).any(|broker| self.leaders(scope, broker).excess(threshold) != 0)
    }

    fn spread_leaders(&mut self, scope: &Scope) {
        if !self.is_off(scope, self.options.threshold) {
            return;
        }

        // Quiet partitions first, whose moves disturb the fewest clients.
        let mut order = Vec::from_iter(scope.partitions.clone());
        order.sort_by_key(|partition| self.partitions[*partition].traffic.leadership);

        if self.options.strategy == RebalanceStrategy::Size {
            let is_far_apart = |from: Gauge, to: Gauge| from.load >= to.load + 2 + from.share as i64 / 10;
            while self.hand_over(scope, &order, is_far_apart) {}
            return;
        }

        let helps = |from: Gauge, to: Gauge| from.cost_of_giving(1, to) < 0;
        let helps_both = |from: Gauge, to: Gauge| from.cost(-1) < 0 && to.cost(1) < 0;
        let harms_neither = |from: Gauge, to: Gauge| helps(from, to) && from.cost(-1) <= 0 && to.cost(1) <= 0;
        self.hand_over(scope, &order, helps_both);
        self.hand_over(scope, &order, harms_neither);

        while self.is_off(scope, Threshold::Stop) {
            if self.hand_over(scope, &order, helps) {
                continue;
            }
            if order.len() > CHAINED_PARTITIONS_MAX || !self.chain(scope, &order) {
                break;
            }
        }
    }

    /// The followers that may become the partition's leader.
    fn successors(&self, scope: &Scope, partition: usize) -> impl Iterator<Item = usize> {
        let replicas = &self.partitions[partition].replicas;
        let followers = replicas.iter().copied().skip(1).filter(move |to| self.may_lead(partition, *to));
        followers.filter(move |to| {
            scope.topic.is_some() || self.keeps_topic(partition, Role::Leader, replicas[0], *to)
        })
    }

    /// Gives each partition to the follower with the fewest leaders, if that `helps`. Returns whether any has moved.
    fn hand_over(&mut self, scope: &Scope, order: &[usize], helps: impl Fn(Gauge, Gauge) -> bool) -> bool {
        let before = self.journal.len();
        for &partition in order {
            let load = |to: &usize| (self.leaders(scope, *to).load, self.brokers[*to].leaders.load);
            let Some(to) = self.successors(scope, partition).min_by_key(load) else { continue };
            let from = self.leader(partition);
            if helps(self.leaders(scope, from), self.leaders(scope, to)) {
                self.transfer(partition, from, to, scope.cause);
            }
        }
        self.journal.len() > before
    }

    /// Passes one leadership on through brokers whose counts stay the same. Returns whether there was such a path.
    fn chain(&mut self, scope: &Scope, order: &[usize]) -> bool {
        let mut handovers_by_leader = vec![Vec::new(); self.brokers.len()];
        for &partition in order {
            for to in self.successors(scope, partition) {
                handovers_by_leader[self.leader(partition)].push((partition, to));
            }
        }

        let gauges: Vec<Gauge> = (0..self.brokers.len()).map(|broker| self.leaders(scope, broker)).collect();
        let mut fullest_first: Vec<usize> = (0..self.brokers.len()).collect();
        fullest_first.sort_by_key(|broker| -gauges[*broker].load);

        // One breadth-first search for each donor. They share their marks, because a broker that could not relieve a fuller donor
        // cannot relieve the next.
        let mut reached = vec![Reached::Not; self.brokers.len()];
        for donor in fullest_first {
            reached[donor] = Reached::AsDonor;

            let mut queue = VecDeque::from([donor]);
            while let Some(broker) = queue.pop_front() {
                if gauges[donor].cost_of_giving(1, gauges[broker]) < 0 {
                    self.apply_chain(&reached, broker, scope.cause);
                    return true;
                }

                for &(partition, follower) in &handovers_by_leader[broker] {
                    if reached[follower] == Reached::Not {
                        reached[follower] = Reached::ByHandover { partition, from: broker };
                        queue.push_back(follower);
                    }
                }
            }
        }
        false
    }

    /// Makes the handovers that have led to `receiver`, the last one first.
    fn apply_chain(&mut self, reached: &[Reached], mut receiver: usize, cause: Cause) {
        while let Reached::ByHandover { partition, from } = reached[receiver] {
            self.transfer(partition, from, receiver, cause);
            receiver = from;
        }
        assert!(reached[receiver] == Reached::AsDonor, "a chain starts at its donor");
    }
}

//! Balances the number of preferred leaders, within each topic and then in total. That copies nothing.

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
        scope.topic.map_or(self.brokers[broker].leaders, |topic| self.for_topic(topic, Role::Leader, broker))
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
        order.sort_by_key(|it| self.partitions[*it].burden.leadership);

        if self.options.strategy == RebalanceStrategy::Size {
            while self.hand_over(scope, &order, |from, to| from.load >= to.load + 2 + from.share as i64 / 10)
            {
            }
            return;
        }

        let helps = |from: Gauge, to: Gauge| from.cost_of_giving(1, to) < 0;
        self.hand_over(scope, &order, |from, to| from.cost(-1) < 0 && to.cost(1) < 0);
        self.hand_over(scope, &order, |from, to| helps(from, to) && from.cost(-1) <= 0 && to.cost(1) <= 0);
        while self.is_off(scope, Threshold::Stop)
            && (self.hand_over(scope, &order, helps)
                || order.len() <= CHAINED_PARTITIONS_MAX && self.chain(scope, &order))
        {}
    }

    /// The followers that may become the partition's leader.
    fn successors(&self, scope: &Scope, partition: usize) -> impl Iterator<Item = usize> {
        let replicas = &self.partitions[partition].replicas;
        let followers = replicas.iter().copied().skip(1);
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
            let from = self.partitions[partition].replicas[0];
            if helps(self.leaders(scope, from), self.leaders(scope, to)) {
                self.transfer(partition, from, to, scope.cause);
            }
        }
        self.journal.len() > before
    }

    /// Passes one leadership on through brokers whose counts stay the same. Returns whether there was such a path.
    fn chain(&mut self, scope: &Scope, order: &[usize]) -> bool {
        let mut edges = vec![Vec::new(); self.brokers.len()];
        for &partition in order {
            for to in self.successors(scope, partition) {
                edges[self.partitions[partition].replicas[0]].push((partition, to));
            }
        }

        let gauges = Vec::from_iter((0..edges.len()).map(|broker| self.leaders(scope, broker)));
        let mut sources = Vec::from_iter(0..edges.len());
        sources.sort_by_key(|it| -gauges[*it].load);

        // What a fuller broker has reached in vain is of no use to the next.
        let mut reached_by: Vec<Option<(usize, usize)>> = vec![None; edges.len()];
        for source in sources {
            reached_by[source].get_or_insert((0, source));
            let mut queue = VecDeque::from([source]);
            while let Some(mut broker) = queue.pop_front() {
                if gauges[source].cost_of_giving(1, gauges[broker]) < 0 {
                    while let Some((partition, from)) = reached_by[broker].filter(|_| broker != source) {
                        self.transfer(partition, from, broker, scope.cause);
                        broker = from;
                    }
                    return true;
                }
                for &(partition, to) in &edges[broker] {
                    if reached_by[to].is_none() {
                        reached_by[to] = Some((partition, broker));
                        queue.push_back(to);
                    }
                }
            }
        }
        false
    }
}

//! Spreads the replicas of each topic over the brokers.

use std::collections::{BTreeSet, VecDeque};

use super::Cause;
use super::draft::{Draft, Role};

/// A move takes the best of this many replicas.
const CANDIDATE_COUNT: usize = 16;

impl Draft<'_> {
    pub(super) fn spread_topics(&mut self) {
        for topic in 0..self.topics.len() {
            let is_off =
                |broker| self.for_topic(topic, Role::Replica, broker).excess(self.options.threshold) != 0;
            if (0..self.brokers.len()).any(is_off) {
                self.spread_topic(topic);
            }
        }
    }

    fn spread_topic(&mut self, topic: usize) {
        let partitions = self.topics[topic].partitions.clone();
        let mean_bytes = self.partitions[partitions.clone()].iter().map(|it| it.bytes).sum::<i64>()
            / partitions.len() as i64;
        let mut hosted = vec![VecDeque::new(); self.brokers.len()];
        for partition in partitions {
            self.partitions[partition]
                .replicas
                .iter()
                .for_each(|broker| hosted[*broker].push_back(partition));
        }

        // Among equal brokers, a move also evens out the bytes.
        let rank = |draft: &Self, broker: usize, added: i64| {
            let cost = draft.for_topic(topic, Role::Replica, broker).cost(added);
            let surplus =
                [draft.brokers[broker].bytes, draft.brokers[broker].replicas].map(|it| added * it.surplus());
            (cost, surplus, broker)
        };

        let [mut donors, mut receivers] =
            [-1, 1].map(|added| BTreeSet::from_iter((0..self.brokers.len()).map(|it| rank(self, it, added))));
        let mut exhausted = BTreeSet::new();
        loop {
            let mut pairs = donors.iter().flat_map(|from| {
                receivers.iter().take_while(|to| from.0 + to.0 < 0).map(|to| (from.2, to.2))
            });
            let Some((from, to)) = pairs.find(|pair| !exhausted.contains(pair)) else { return };

            // A broker that lacks bytes would get them anyway.
            let ideal_bytes = (-self.brokers[to].bytes.excess(super::Threshold::Stop)).clamp(0, mean_bytes);
            let candidates =
                hosted[from].iter().copied().enumerate().filter(|(_, it)| self.may_move(*it, from, to));
            let best = candidates.take(CANDIDATE_COUNT).min_by_key(|(_, partition)| {
                let partition = &self.partitions[*partition];
                // Redirecting a planned copy costs nothing.
                (
                    partition.placed.replicas.contains(&self.brokers[from].id),
                    partition.bytes.abs_diff(ideal_bytes),
                )
            });

            let Some((position, partition)) = best else {
                exhausted.insert((from, to));
                continue;
            };

            hosted[from].rotate_left(position);
            hosted[from].pop_front();
            hosted[to].push_front(partition);
            for broker in [from, to] {
                donors.remove(&rank(self, broker, -1));
                receivers.remove(&rank(self, broker, 1));
            }

            self.transfer(partition, from, to, Cause::TopicReplicas);
            donors.extend([from, to].map(|it| rank(self, it, -1)));
            receivers.extend([from, to].map(|it| rank(self, it, 1)));
        }
    }
}

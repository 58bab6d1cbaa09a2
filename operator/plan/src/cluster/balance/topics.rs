//! Spreads the replicas of each topic over the brokers.
//!
//! The brokers are ranked twice: by what it costs the topic's spread to take a replica from them, and to give them one. A
//! replica moves between the best pair as long as the two costs together are negative.

use std::collections::{BTreeSet, VecDeque};

use super::draft::{Draft, Role};
use super::{Cause, Threshold};

/// A move takes the best of this many replicas.
const CANDIDATE_COUNT: usize = 16;

/// The change in a broker's number of replicas.
#[derive(Clone, Copy)]
enum Side {
    Donor = -1,
    Receiver = 1,
}

/// How well a broker suits a side; lower is better. Among brokers of equal cost, a move also evens out the totals.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    cost: i128,
    by_bytes: i64,
    by_replicas: i64,
    broker: usize,
}

impl Draft<'_> {
    pub(super) fn spread_topics(&mut self) {
        for topic in 0..self.topics.len() {
            let is_off =
                |broker| self.topic_gauge(topic, Role::Replica, broker).excess(self.options.threshold) != 0;
            if (0..self.brokers.len()).any(is_off) {
                self.spread_topic(topic);
            }
        }
    }

    fn spread_topic(&mut self, topic: usize) {
        let partitions = self.topics[topic].partitions.clone();
        let total_bytes: i64 =
            self.partitions[partitions.clone()].iter().map(|partition| partition.bytes).sum();
        let mean_bytes = total_bytes / partitions.len() as i64;

        let mut hosted = vec![VecDeque::new(); self.brokers.len()];
        for partition in partitions {
            for broker in &self.partitions[partition].replicas {
                hosted[*broker].push_back(partition);
            }
        }

        let mut donors = self.ranking(topic, Side::Donor);
        let mut receivers = self.ranking(topic, Side::Receiver);
        let mut exhausted = BTreeSet::new();
        while let Some((from, to)) = best_pair(&donors, &receivers, &exhausted) {
            let Some(position) = self.best_replica(&hosted[from], from, to, mean_bytes) else {
                exhausted.insert((from, to));
                continue;
            };

            // The replicas that were passed over go to the back, so that the next search does not start with them.
            hosted[from].rotate_left(position);
            let partition = hosted[from].pop_front().expect("the position is that of a replica");
            hosted[to].push_front(partition);

            for broker in [from, to] {
                donors.remove(&self.rank(topic, broker, Side::Donor));
                receivers.remove(&self.rank(topic, broker, Side::Receiver));
            }
            self.transfer(partition, from, to, Cause::TopicReplicas);
            for broker in [from, to] {
                donors.insert(self.rank(topic, broker, Side::Donor));
                receivers.insert(self.rank(topic, broker, Side::Receiver));
            }
            assert_eq!(
                donors.len(),
                self.brokers.len(),
                "a transfer changes only the ranks of its two brokers"
            );
        }
    }

    /// The position in `hosted` of the replica that is cheapest to move.
    fn best_replica(
        &self,
        hosted: &VecDeque<usize>,
        from: usize,
        to: usize,
        mean_bytes: i64,
    ) -> Option<usize> {
        // The smallest is best, unless the receiver lacks bytes and would get them anyway.
        let lacking_bytes = -self.brokers[to].bytes.excess(Threshold::Stop);
        let ideal_bytes = lacking_bytes.clamp(0, mean_bytes);

        let movable = (0..hosted.len()).filter(|position| self.may_move(hosted[*position], from, to));
        movable.take(CANDIDATE_COUNT).min_by_key(|position| {
            let partition = &self.partitions[hosted[*position]];
            // Redirecting a copy that is only planned costs nothing.
            let adds_a_copy = partition.placed.replicas.contains(&self.brokers[from].id);
            (adds_a_copy, partition.bytes.abs_diff(ideal_bytes))
        })
    }

    fn ranking(&self, topic: usize, side: Side) -> BTreeSet<Rank> {
        (0..self.brokers.len()).map(|broker| self.rank(topic, broker, side)).collect()
    }

    fn rank(&self, topic: usize, broker: usize, side: Side) -> Rank {
        let sign = side as i64;
        Rank {
            cost: self.topic_gauge(topic, Role::Replica, broker).cost(sign),
            by_bytes: sign * self.brokers[broker].bytes.surplus(),
            by_replicas: sign * self.brokers[broker].replicas.surplus(),
            broker,
        }
    }
}

/// The best donor and receiver whose move would improve the spread, and that are not known to lack a movable replica.
fn best_pair(
    donors: &BTreeSet<Rank>,
    receivers: &BTreeSet<Rank>,
    exhausted: &BTreeSet<(usize, usize)>,
) -> Option<(usize, usize)> {
    for donor in donors {
        for receiver in receivers.iter().take_while(|receiver| donor.cost + receiver.cost < 0) {
            let pair = (donor.broker, receiver.broker);
            if !exhausted.contains(&pair) {
                return Some(pair);
            }
        }
    }
    None
}

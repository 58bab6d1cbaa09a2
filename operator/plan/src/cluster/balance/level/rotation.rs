//! Relieves a broker that has no partner for a swap: it gives a busy leadership away, and gets a quiet one of the same topic
//! back through other brokers. No count changes.

use std::collections::VecDeque;

use super::Measure;
use crate::cluster::balance::draft::Draft;
use crate::cluster::balance::leaders::CHAINED_PARTITIONS_MAX;
use crate::cluster::balance::traffic::IGNORED_BYTES_PER_SECOND;
use crate::cluster::balance::{Cause, Threshold};

/// The most leaders that move for one busy partition.
const LENGTH_MAX: usize = 6;

/// One step of a rotation.
#[derive(Clone, Copy)]
struct Handover {
    partition: usize,
    new_leader: usize,
}

impl Draft<'_> {
    /// Rotates the broker's leaderships, busiest first, until it is no longer overloaded. The `fixed` partitions stay.
    pub(super) fn rotate_leaders(&mut self, broker: usize, fixed: &[usize]) {
        if !self.is_overloaded(broker) {
            return;
        }

        // A rotation takes several moves, so the partition must have at least the traffic of an average replica.
        let busy_min = 10 * self.amount_min(Measure::LeaderTraffic, broker);
        let mut busy: Vec<usize> =
            self.brokers[broker].hosted.iter().map(|(_, partition)| *partition).collect();
        busy.retain(|partition| {
            self.leader_load(*partition) >= busy_min && self.leader(*partition) == broker
        });
        busy.sort_unstable_by_key(|partition| (self.leader_load(*partition), *partition));

        while self.is_overloaded(broker)
            && let Some(busiest) = busy.pop()
        {
            for Handover { partition, new_leader } in self.find_rotation(busiest, fixed).unwrap_or_default() {
                self.transfer(partition, self.leader(partition), new_leader, Cause::LeaderTraffic);
            }
        }
    }

    /// Searches breadth first for a circle of handovers that starts with `busy`, and in which no broker becomes overloaded.
    fn find_rotation(&self, busy: usize, fixed: &[usize]) -> Option<Vec<Handover>> {
        let may_move =
            |partition: usize| !self.partitions[partition].is_pinned && !fixed.contains(&partition);
        let siblings = self.topics[self.partitions[busy].topic?].partitions.clone();
        if !may_move(busy) || siblings.len() > CHAINED_PARTITIONS_MAX {
            return None;
        }

        // A partition is quiet if it has at most three quarters of the busy one's traffic.
        let mut quiet_by_leader = vec![Vec::new(); self.brokers.len()];
        for partition in siblings {
            if self.leader_load(partition) * 4 <= self.leader_load(busy) * 3 && may_move(partition) {
                quiet_by_leader[self.leader(partition)].push(partition);
            }
        }

        let mut paths: VecDeque<Vec<Handover>> = self.handovers(busy).map(|first| vec![first]).collect();
        while let Some(path) = paths.pop_front()
            && path.len() < LENGTH_MAX
        {
            let Handover { partition: received, new_leader: broker } = path[path.len() - 1];

            // Taking the list makes the search visit each broker once.
            for given in std::mem::take(&mut quiet_by_leader[broker]) {
                let added_load = self.leader_load(received) - self.leader_load(given);
                if self.brokers[broker].traffic.cost(added_load) > 0 {
                    continue;
                }

                for next in self.handovers(given) {
                    let extended = || [&path[..], &[next]].concat();
                    if next.new_leader == self.leader(busy) {
                        return Some(extended());
                    }
                    if !quiet_by_leader[next.new_leader].is_empty() {
                        paths.push_back(extended());
                    }
                }
            }
        }
        None
    }

    /// A handover to each follower that may lead the partition.
    fn handovers(&self, partition: usize) -> impl Iterator<Item = Handover> {
        self.partitions[partition].replicas[1..]
            .iter()
            .filter(move |follower| self.may_lead(partition, **follower))
            .map(move |&new_leader| Handover { partition, new_leader })
    }

    /// The traffic that moves with a partition's leadership.
    fn leader_load(&self, partition: usize) -> i64 {
        self.partitions[partition].traffic.leadership
    }

    fn is_overloaded(&self, broker: usize) -> bool {
        let traffic = self.brokers[broker].traffic;
        traffic.excess(Threshold::Stop) > 0 && traffic.load >= IGNORED_BYTES_PER_SECOND
    }
}

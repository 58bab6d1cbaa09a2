//! Relieves a broker that has no partner for a swap: it gives a busy leadership away, and gets a quiet one of the same topic
//! back through other brokers. No count changes.

use std::collections::VecDeque;

use super::Measure;
use crate::balance::draft::Draft;
use crate::balance::leaders::CHAINED_PARTITIONS_MAX;
use crate::balance::traffic::IGNORED_BYTES_PER_SECOND;
use crate::balance::{Cause, Threshold};

/// The most leaders that move for one busy partition.
const LENGTH_MAX: usize = 6;

impl Draft<'_> {
    pub(super) fn rotate_leaders(&mut self, broker: usize, fixed: &[usize]) {
        let is_overloaded = |draft: &Self| {
            let traffic = draft.brokers[broker].traffic;
            traffic.excess(Threshold::Stop) > 0 && traffic.load >= IGNORED_BYTES_PER_SECOND
        };
        if !is_overloaded(self) {
            return;
        }

        let hosted = self.brokers[broker]
            .hosted
            .iter()
            .map(|(_, index)| (self.partitions[*index].burden.leadership, *index));

        // A rotation takes several moves, so the partition must be well above the average.
        let busy_min = 10 * self.amount_min(Measure::LeaderTraffic, broker);
        let mut busy = Vec::from_iter(
            hosted.filter(|it| it.0 >= busy_min && self.partitions[it.1].replicas[0] == broker),
        );
        busy.sort_unstable();

        while is_overloaded(self)
            && let Some((_, partition)) = busy.pop()
        {
            for (partition, to) in self.find_rotation(partition, fixed).unwrap_or_default() {
                self.transfer(partition, self.partitions[partition].replicas[0], to, Cause::LeaderTraffic);
            }
        }
    }

    /// The partitions with their new leaders, none of which becomes overloaded.
    fn find_rotation(&self, busy: usize, fixed: &[usize]) -> Option<Vec<(usize, usize)>> {
        let source = self.partitions[busy].replicas[0];
        let weight = |it: usize| self.partitions[it].burden.leadership;
        let is_free = |it: &usize| !self.partitions[*it].is_pinned && !fixed.contains(it);
        let topic = self.topics[self.partitions[busy].topic?].partitions.clone();
        if !is_free(&busy) || topic.len() > CHAINED_PARTITIONS_MAX {
            return None;
        }

        let mut led = vec![Vec::new(); self.brokers.len()];
        for quiet in topic.filter(|it| weight(*it) * 4 <= weight(busy) * 3).filter(is_free) {
            led[self.partitions[quiet].replicas[0]].push(quiet);
        }

        let mut paths =
            VecDeque::from_iter(self.partitions[busy].replicas[1..].iter().map(|to| vec![(busy, *to)]));
        while let Some(path) = paths.pop_front().filter(|it| it.len() < LENGTH_MAX) {
            let (received, broker) = path[path.len() - 1];
            let traffic = self.brokers[broker].traffic;
            // Taking the partitions visits each broker once.
            for given in std::mem::take(&mut led[broker])
                .into_iter()
                .filter(|it| traffic.cost(weight(received) - weight(*it)) <= 0)
            {
                for &to in &self.partitions[given].replicas[1..] {
                    let longer = || [&path[..], &[(given, to)]].concat();
                    if to == source {
                        return Some(longer());
                    }
                    paths.extend((!led[to].is_empty()).then(longer));
                }
            }
        }
        None
    }
}

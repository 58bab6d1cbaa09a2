//! Evens out bytes, replica counts and traffic, by moves from the brokers with the most to those with the least.

mod rotation;
mod search;

use api::RebalanceStrategy;

use super::draft::Draft;
use super::shares::Gauge;
use super::traffic::IGNORED_BYTES_PER_SECOND;
use super::{Cause, Threshold};
use search::Need;

/// A drift is corrected only if some broker gets closer to its share by this part of it.
const GAIN_MIN: f64 = 0.05;

/// The quantity to even out.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Measure {
    Bytes,
    Replicas,
    /// Traffic, by moving leaders.
    LeaderTraffic,
    /// Traffic, by moving replicas.
    ReplicaTraffic,
}

impl Measure {
    fn is_traffic(self) -> bool {
        matches!(self, Measure::LeaderTraffic | Measure::ReplicaTraffic)
    }

    /// Too little traffic is not corrected, because that lowers no broker's peak.
    fn excess(self, gauge: Gauge, threshold: Threshold) -> i64 {
        if self.is_traffic() { gauge.excess(threshold).max(0) } else { gauge.excess(threshold) }
    }

    fn cause(self) -> Cause {
        match self {
            Measure::Bytes => Cause::Bytes,
            Measure::Replicas => Cause::ReplicaCount,
            Measure::LeaderTraffic => Cause::LeaderTraffic,
            Measure::ReplicaTraffic => Cause::ReplicaTraffic,
        }
    }
}

impl Draft<'_> {
    fn gauge(&self, measure: Measure, broker: usize) -> Gauge {
        let broker = &self.brokers[broker];
        match measure {
            Measure::Bytes => broker.bytes,
            Measure::Replicas => broker.replicas,
            Measure::LeaderTraffic | Measure::ReplicaTraffic => broker.traffic,
        }
    }

    /// Terminates because every move narrows the gap between two brokers.
    pub(super) fn level(&mut self, measure: Measure) {
        let threshold = self.options.threshold;
        let before = Vec::from_iter((0..self.brokers.len()).map(|it| self.gauge(measure, it)));
        let is_off = Vec::from_iter(before.iter().zip(&self.brokers).map(|(gauge, broker)| {
            // A burst or an hourly job is over before a move has helped.
            let usual = if measure.is_traffic() { broker.usual_traffic } else { *gauge };
            threshold == Threshold::Stop
                || measure.excess(*gauge, threshold).signum() * usual.excess(threshold).signum() > 0
        }));
        if measure == Measure::ReplicaTraffic && self.options.traffic_bytes_max == 0 {
            return;
        }

        let change_count = self.journal.len();
        let traffic_bytes = self.traffic_bytes;
        let mut is_corrected = is_off.clone();
        let oversized = if measure.is_traffic() { self.oversized() } else { Vec::new() };

        // Without topics, nothing but their sizes keeps single replicas from moving.
        let swaps = measure.is_traffic() || measure == Measure::Bytes && !self.topics.is_empty();
        while self.pass(measure, &mut is_corrected, &oversized, false)
            || swaps && self.pass(measure, &mut is_corrected, &oversized, true)
        {}
        for broker in (0..before.len()).filter(|it| measure == Measure::LeaderTraffic && is_corrected[*it]) {
            self.rotate_leaders(broker, &oversized);
        }

        let has_gained = before.iter().enumerate().any(|(broker, before)| {
            let gain = before.surplus().abs() - self.gauge(measure, broker).surplus().abs();
            is_off[broker] && gain as f64 >= GAIN_MIN * before.share
        });
        if threshold == Threshold::Start && !has_gained {
            self.undo(change_count);
            self.traffic_bytes = traffic_bytes;
        }
    }

    /// Each broker's busiest partition, if that alone exceeds its share. It would overload any other broker too.
    fn oversized(&self) -> Vec<usize> {
        let mut all = Vec::from_iter(self.partitions.iter().enumerate().filter_map(|(index, it)| {
            let leader = *it.replicas.first()?;
            let load = it.burden.for_role(true);
            (load as f64 > self.brokers[leader].traffic.share).then_some((leader, -load, index))
        }));
        all.sort_unstable();
        all.dedup_by_key(|(leader, ..)| *leader);
        all.into_iter().map(|(.., index)| index).collect()
    }

    /// The partitions of each leader and follower.
    fn links(&self) -> Vec<Vec<Vec<usize>>> {
        let mut links = vec![vec![Vec::new(); self.brokers.len()]; self.brokers.len()];
        for (index, partition) in self.partitions.iter().enumerate() {
            partition.replicas.iter().skip(1).for_each(|it| links[partition.replicas[0]][*it].push(index));
        }
        links
    }

    /// Moves between each pair of brokers until that fails. Returns whether anything has moved.
    fn pass(&mut self, measure: Measure, is_corrected: &mut [bool], fixed: &[usize], swaps: bool) -> bool {
        let count = self.brokers.len();
        let change_count = self.journal.len();
        let mut order = Vec::from_iter(0..count);
        let mut is_exhausted = vec![false; count * count];
        let excess_of = |draft: &Self, it: usize| measure.excess(draft.gauge(measure, it), Threshold::Stop);
        let mut excess =
            Vec::from_iter((0..count).map(|it| i64::from(is_corrected[it]) * excess_of(self, it)));
        let needs_links = measure == Measure::LeaderTraffic && excess.iter().any(|it| *it != 0);
        let links = &if needs_links { self.links() } else { Vec::new() };

        loop {
            order.sort_by_key(|broker| self.gauge(measure, *broker).surplus());
            let lacking = Vec::from_iter(order.iter().copied().filter(|it| excess[*it] < 0));
            let mut pairs = order.iter().rev().flat_map(|&from| {
                (if excess[from] > 0 { &order } else { &lacking }).iter().map(move |&to| (from, to))
            });
            let found = pairs.find_map(|(from, to)| {
                if is_exhausted[from * count + to] {
                    return None;
                }

                let above = excess[from].max(0);
                let below = -excess[to].min(0);
                // Prefer a move that corrects both brokers at once.
                let desired = if above > 0 && below > 0 { above.min(below) } else { above.max(below) };
                let need = self.amount_max(measure, from, to).map(|most| Need {
                    measure,
                    from,
                    to,
                    desired,
                    most,
                    links,
                    fixed,
                });
                let found =
                    need.and_then(|need| if swaps { self.find_swap(&need) } else { self.find_move(&need) });
                is_exhausted[from * count + to] = found.is_none();
                found.map(|exchange| (from, to, exchange))
            });

            let Some((from, to, (given, returned))) = found else { return self.journal.len() > change_count };
            for (partition, from, to) in
                [(given, from, to)].into_iter().chain(returned.map(|it| (it, to, from)))
            {
                self.transfer(partition, from, to, measure.cause());
                if measure == Measure::ReplicaTraffic {
                    self.traffic_bytes += self.partitions[partition].placed.bytes;
                }
            }

            // No broker is left just below the threshold that starts the next rebalance.
            is_corrected[from] = true;
            is_corrected[to] = true;
            excess[from] = excess_of(self, from);
            excess[to] = excess_of(self, to);
        }
    }

    /// The most that may move, such that the receiver stays clearly below where the donor is now. Otherwise noise would
    /// move it back.
    fn amount_max(&self, measure: Measure, from: usize, to: usize) -> Option<i64> {
        let from = self.gauge(measure, from);
        let to = self.gauge(measure, to);
        let gap = (from.load - to.load) as f64 - (from.share - to.share);
        let most = match (measure, self.options.threshold) {
            // Version 0.2 rounded the shares. What it has left in place must not move after an upgrade.
            (Measure::Replicas, Threshold::Start) if self.options.strategy == RebalanceStrategy::Size => {
                gap - 2.001
            }
            (Measure::Replicas, _) => gap - 0.999,
            _ if measure.is_traffic() && from.load < IGNORED_BYTES_PER_SECOND => 0.0,
            (_, Threshold::Start) => (gap / 1.25).min(gap - GAIN_MIN * from.share.min(to.share)),
            (_, Threshold::Stop) => gap / 1.1,
        };
        Some(most as i64).filter(|most| *most > 0)
    }
}

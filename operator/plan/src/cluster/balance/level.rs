//! Evens out bytes, replica counts and traffic, by moves from the brokers with the most to those with the least.
//!
//! 1. The brokers beyond the threshold are chosen for correction.
//! 2. A *pass* takes the most unequal pair in which one broker needs correction, and moves a partition between them
//!    ([`search`]), until no pair has such a move. Passes of single moves come first, and swaps only when those fail.
//! 3. A broker that still leads too much traffic hands leaderships around a circle of brokers ([`rotation`]).
//! 4. The correction of a drift is taken back if it has gained too little.
//!
//! This ends, because every move narrows the gap between two brokers.

mod rotation;
mod search;

use api::RebalanceStrategy;

use super::draft::Draft;
use super::shares::Gauge;
use super::traffic::IGNORED_BYTES_PER_SECOND;
use super::{Cause, Threshold};
use search::{Exchange, LedPartitions, Need};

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

/// What a pass looks for.
#[derive(Clone, Copy)]
enum Search {
    Moves,
    Swaps,
}

/// The evening out of one measure.
struct Leveling {
    measure: Measure,
    /// For each broker, whether it is to be brought within [`Threshold::Stop`].
    is_corrected: Vec<bool>,
    /// The partitions that must stay where they are.
    fixed: Vec<usize>,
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

    pub(super) fn level(&mut self, measure: Measure) {
        if measure == Measure::ReplicaTraffic && self.options.traffic_bytes_max == 0 {
            return;
        }

        let brokers = 0..self.brokers.len();
        let gauges_before: Vec<Gauge> = brokers.clone().map(|broker| self.gauge(measure, broker)).collect();
        let was_off: Vec<bool> =
            brokers.clone().map(|broker| self.needs_correction(measure, broker)).collect();
        let change_count_before = self.journal.len();
        let traffic_bytes_before = self.traffic_bytes;

        let fixed = if measure.is_traffic() { self.oversized() } else { Vec::new() };
        self.correct(Leveling { measure, is_corrected: was_off.clone(), fixed });

        let has_gained = brokers.filter(|broker| was_off[*broker]).any(|broker| {
            let before = gauges_before[broker];
            let gain = before.surplus().abs() - self.gauge(measure, broker).surplus().abs();
            gain as f64 >= GAIN_MIN * before.share
        });
        if self.options.threshold == Threshold::Start && !has_gained {
            self.undo(change_count_before);
            self.traffic_bytes = traffic_bytes_before;
        }
    }

    fn needs_correction(&self, measure: Measure, broker: usize) -> bool {
        if self.options.threshold == Threshold::Stop {
            return true;
        }

        let excess = self.gauge(measure, broker).excess(Threshold::Start);
        if !measure.is_traffic() {
            return excess != 0;
        }

        // A burst or an hourly job is over before a move has helped.
        excess > 0 && self.brokers[broker].usual_traffic.excess(Threshold::Start) > 0
    }

    fn correct(&mut self, mut leveling: Leveling) {
        let measure = leveling.measure;

        // Without topics, nothing but their sizes keeps single replicas from moving.
        let may_swap = measure.is_traffic() || (measure == Measure::Bytes && !self.topics.is_empty());
        loop {
            while self.pass(&mut leveling, Search::Moves) {}
            if !may_swap || !self.pass(&mut leveling, Search::Swaps) {
                break;
            }
        }

        if measure == Measure::LeaderTraffic {
            for broker in (0..self.brokers.len()).filter(|broker| leveling.is_corrected[*broker]) {
                self.rotate_leaders(broker, &leveling.fixed);
            }
        }
    }

    /// Each broker's busiest partition, if that alone exceeds its share. It would overload any other broker too.
    fn oversized(&self) -> Vec<usize> {
        let mut busiest: Vec<Option<usize>> = vec![None; self.brokers.len()];
        for (index, partition) in self.partitions.iter().enumerate() {
            let Some(&leader) = partition.replicas.first() else { continue };

            let load = partition.traffic.on_leader();
            let is_busiest =
                busiest[leader].is_none_or(|other| load > self.partitions[other].traffic.on_leader());
            if is_busiest && load as f64 > self.brokers[leader].traffic.share {
                busiest[leader] = Some(index);
            }
        }
        busiest.into_iter().flatten().collect()
    }

    /// Moves between each pair of brokers until that fails. Returns whether anything has moved.
    fn pass(&mut self, leveling: &mut Leveling, search: Search) -> bool {
        let measure = leveling.measure;
        let broker_count = self.brokers.len();

        let mut excess: Vec<i64> =
            (0..broker_count).map(|broker| self.excess_to_correct(leveling, broker)).collect();
        if excess.iter().all(|excess| *excess == 0) {
            return false;
        }

        let led = (measure == Measure::LeaderTraffic).then(|| LedPartitions::new(self));
        let mut emptiest_first: Vec<usize> = (0..broker_count).collect();
        let mut is_exhausted = vec![vec![false; broker_count]; broker_count];
        let mut has_moved = false;

        loop {
            emptiest_first.sort_by_key(|broker| self.gauge(measure, *broker).surplus());

            let found = find_in_pairs(&emptiest_first, &excess, &mut is_exhausted, |from, to| {
                let need = Need {
                    measure,
                    from,
                    to,
                    desired: desired_amount(excess[from], excess[to]),
                    amount_max: self.amount_max(measure, from, to)?,
                    led: led.as_ref(),
                    fixed: &leveling.fixed,
                };
                match search {
                    Search::Moves => self.find_move(&need),
                    Search::Swaps => self.find_swap(&need),
                }
            });
            let Some(Exchange { from, to, given, returned }) = found else { return has_moved };

            self.transfer_for(measure, given, from, to);
            if let Some(returned) = returned {
                self.transfer_for(measure, returned, to, from);
            }
            has_moved = true;

            // Both are corrected from now on, so that neither is left just below the threshold that starts the next rebalance.
            for broker in [from, to] {
                leveling.is_corrected[broker] = true;
                excess[broker] = self.excess_to_correct(leveling, broker);
            }
        }
    }

    fn excess_to_correct(&self, leveling: &Leveling, broker: usize) -> i64 {
        if !leveling.is_corrected[broker] {
            return 0;
        }
        leveling.measure.excess(self.gauge(leveling.measure, broker), Threshold::Stop)
    }

    fn transfer_for(&mut self, measure: Measure, partition: usize, from: usize, to: usize) {
        self.transfer(partition, from, to, measure.cause());
        if measure == Measure::ReplicaTraffic {
            self.traffic_bytes += self.partitions[partition].placed.bytes;
        }
    }

    /// The most that may move, such that the receiver stays clearly below where the donor is now. Otherwise noise would
    /// move it back.
    fn amount_max(&self, measure: Measure, from: usize, to: usize) -> Option<i64> {
        let from = self.gauge(measure, from);
        let to = self.gauge(measure, to);
        let gap = (from.load - to.load) as f64 - (from.share - to.share);

        // The fractions beside whole numbers absorb rounding errors of the shares.
        let amount = match (measure, self.options.threshold) {
            // Version 0.2 rounded the shares. What it has left in place must not move after an upgrade.
            (Measure::Replicas, Threshold::Start) if self.options.strategy == RebalanceStrategy::Size => {
                gap - 2.001
            }
            (Measure::Replicas, _) => gap - 0.999,
            _ if measure.is_traffic() && from.load < IGNORED_BYTES_PER_SECOND => 0.0,
            (_, Threshold::Start) => (gap / 1.25).min(gap - GAIN_MIN * from.share.min(to.share)),
            (_, Threshold::Stop) => gap / 1.1,
        };
        if amount >= 1.0 { Some(amount as i64) } else { None }
    }
}

/// The first exchange that `find` has for a donor and a receiver, of which one has an excess to correct. The fullest donor and
/// the emptiest receiver come first. A pair without an exchange is marked, and not tried again.
fn find_in_pairs(
    emptiest_first: &[usize],
    excess: &[i64],
    is_exhausted: &mut [Vec<bool>],
    find: impl Fn(usize, usize) -> Option<Exchange>,
) -> Option<Exchange> {
    let lacking: Vec<usize> = emptiest_first.iter().copied().filter(|broker| excess[*broker] < 0).collect();

    for &from in emptiest_first.iter().rev() {
        let receivers = if excess[from] > 0 { emptiest_first } else { &lacking };
        for &to in receivers {
            if is_exhausted[from][to] {
                continue;
            }
            match find(from, to) {
                Some(exchange) => return Some(exchange),
                None => is_exhausted[from][to] = true,
            }
        }
    }
    None
}

/// The amount that brings one of two brokers within its bounds. If both are off, all of it should help both.
fn desired_amount(donor_excess: i64, receiver_excess: i64) -> i64 {
    let above = donor_excess.max(0);
    let below = -receiver_excess.min(0);
    if above > 0 && below > 0 { above.min(below) } else { above.max(below) }
}

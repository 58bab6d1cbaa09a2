//! The share of a load that each broker should have, and how far it may be off.

use std::collections::BTreeMap;

/// How far a broker may be off its share. The gap between the two keeps small changes from starting a rebalance again.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Threshold {
    /// 20%. A broker beyond it is brought within `Stop`.
    Start,
    /// 10%.
    #[default]
    Stop,
}

impl Threshold {
    pub(super) fn tolerance(self) -> f64 {
        if self == Threshold::Start { 0.2 } else { 0.1 }
    }
}

/// What a broker has of some quantity, and what it should have.
#[derive(Clone, Copy, Debug)]
pub(super) struct Gauge {
    pub(super) load: i64,
    pub(super) share: f64,
}

impl Gauge {
    /// The lowest and highest tolerated load. They include the whole numbers next to the share.
    pub(super) fn bounds(self, threshold: Threshold) -> (i64, i64) {
        // Keeps a whole share whole despite rounding errors.
        const EPSILON: f64 = 1e-6;
        let floor = |it: f64| (it + EPSILON) as i64;
        let ceil = |it: f64| (it + 1.0 - EPSILON) as i64;
        let tolerance = self.share * threshold.tolerance();
        (
            ceil(self.share - tolerance).min(floor(self.share)),
            floor(self.share + tolerance).max(ceil(self.share)),
        )
    }

    /// How far the load is above its bounds; negative if it is below them.
    pub(super) fn excess(self, threshold: Threshold) -> i64 {
        let (least, most) = self.bounds(threshold);
        self.load - self.load.clamp(least, most)
    }

    /// How far the load is above the share.
    pub(super) fn surplus(self) -> i64 {
        self.load - (self.share + 0.5) as i64
    }

    /// How much worse it gets by `amount` more: the growth of the squared excess.
    pub(super) fn cost(self, amount: i64) -> i128 {
        let (least, most) = self.bounds(Threshold::Stop);
        let penalty = |load: i64| i128::from(load - load.clamp(least, most)).pow(2);
        penalty(self.load + amount) - penalty(self.load)
    }

    /// The cost for both brokers of giving `amount` to the other.
    pub(super) fn cost_of_giving(self, amount: i64, to: Gauge) -> i128 {
        self.cost(-amount) + to.cost(amount)
    }
}

/// Divides a load among `brokers`, each with its rack and weight. `loads` has the sum over one replica of each partition,
/// by replication factor. Racks come before weights: if every partition has a replica in every rack, the brokers of a small
/// rack carry more than the others.
pub(super) fn divide(loads: &BTreeMap<usize, f64>, brokers: &[(usize, f64)]) -> Vec<f64> {
    let mut racks: BTreeMap<usize, Vec<f64>> = BTreeMap::new();
    brokers.iter().for_each(|(rack, weight)| racks.entry(*rack).or_default().push(*weight));
    let sizes = Vec::from_iter(racks.values().map(Vec::len));
    let ranges = Vec::from_iter(sizes.iter().map(|size| {
        loads.iter().fold((0.0, 0.0), |sum, (count, load)| {
            let (least, most) = replicas_in_rack(*count, *size, &sizes);
            (sum.0 + least as f64 * load, sum.1 + most as f64 * load)
        })
    }));

    // A broker has at most one replica of each partition.
    let share_max: f64 = loads.values().sum();
    let share = |level: f64, weight: f64| (level * weight).min(share_max);
    let held = |level: f64, weights: &[f64]| weights.iter().map(|weight| share(level, *weight)).sum::<f64>();
    let of_racks = |level: f64| {
        racks
            .values()
            .zip(&ranges)
            .map(move |(weights, (least, most))| held(level, weights).clamp(*least, *most))
    };

    let level_max = brokers.iter().map(|(_, weight)| share_max / weight).fold(0.0, f64::max);
    let total = loads.iter().map(|(count, load)| *count as f64 * load).sum();
    let level = solve(level_max, total, |level| of_racks(level).sum());
    let levels = racks.iter().zip(of_racks(level));
    let levels = BTreeMap::from_iter(
        levels.map(|((rack, weights), load)| (*rack, solve(level_max, load, |it| held(it, weights)))),
    );
    brokers.iter().map(|(rack, weight)| share(levels[rack], *weight)).collect()
}

/// The lowest level up to `high` at which a rising function reaches `total`.
fn solve(mut high: f64, total: f64, function: impl Fn(f64) -> f64) -> f64 {
    let mut low = 0.0;
    for _ in 0..64 {
        let level = f64::midpoint(low, high);
        if function(level) < total { low = level } else { high = level }
    }
    high
}

/// The minimum and maximum number of a partition's `count` replicas in a rack of `size` brokers, when they are spread
/// over as many racks as possible.
fn replicas_in_rack(count: usize, size: usize, sizes: &[usize]) -> (usize, usize) {
    let held = |level: usize| sizes.iter().map(|size| level.min(*size)).sum::<usize>();
    let level = (0..count).take_while(|level| held(level + 1) <= count).count();
    let most = if held(level) < count { level + 1 } else { level };
    (level.min(size), most.min(size))
}

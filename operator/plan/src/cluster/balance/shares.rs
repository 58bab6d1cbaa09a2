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

/// A range of amounts, with both ends.
#[derive(Clone, Copy, Default)]
pub(super) struct Bounds<T> {
    pub(super) min: T,
    pub(super) max: T,
}

/// What a broker's share depends on.
#[derive(Clone, Copy)]
pub(super) struct Capacity {
    pub(super) rack: usize,
    /// The size of its volumes, or 1 for all brokers.
    pub(super) weight: f64,
}

impl Gauge {
    /// The lowest and highest tolerated load. They include the whole numbers next to the share.
    pub(super) fn bounds(self, threshold: Threshold) -> Bounds<i64> {
        // Keeps a whole share whole despite rounding errors.
        const EPSILON: f64 = 1e-6;
        let floor = |share: f64| (share + EPSILON) as i64;
        let ceil = |share: f64| (share + 1.0 - EPSILON) as i64;

        let tolerance = self.share * threshold.tolerance();
        Bounds {
            min: ceil(self.share - tolerance).min(floor(self.share)),
            max: floor(self.share + tolerance).max(ceil(self.share)),
        }
    }

    /// How far the load is above its bounds; negative if it is below them.
    pub(super) fn excess(self, threshold: Threshold) -> i64 {
        let Bounds { min, max } = self.bounds(threshold);
        self.load - self.load.clamp(min, max)
    }

    /// How far the load is above the share.
    pub(super) fn surplus(self) -> i64 {
        self.load - (self.share + 0.5) as i64
    }

    /// How much worse the balance gets by `amount` more load: the growth of the squared excess. Negative is better.
    pub(super) fn cost(self, amount: i64) -> i128 {
        let Bounds { min, max } = self.bounds(Threshold::Stop);
        let penalty = |load: i64| i128::from(load - load.clamp(min, max)).pow(2);
        penalty(self.load + amount) - penalty(self.load)
    }

    /// The cost for both brokers of giving `amount` to the other.
    pub(super) fn cost_of_giving(self, amount: i64, to: Gauge) -> i128 {
        self.cost(-amount) + to.cost(amount)
    }
}

/// Divides a load among `brokers`. `loads` has the sum over one replica of each partition, by replication factor.
///
/// This works like pouring water. A broker's share is its weight times a *level*, which rises until all of the load is
/// placed. Racks come before weights: the spread of replicas gives each rack a minimum and a maximum, and a rack that is held
/// at one of them gets a level of its own. So if every partition has a replica in every rack, the brokers of a small rack
/// carry more than the others.
pub(super) fn divide(loads: &BTreeMap<usize, f64>, brokers: &[Capacity]) -> Vec<f64> {
    let racks = racks(loads, brokers);

    // A broker has at most one replica of each partition.
    let share_max: f64 = loads.values().sum();
    let share = |level: f64, weight: f64| (level * weight).min(share_max);
    let share_sum =
        |level: f64, rack: &Rack| rack.weights.iter().map(|weight| share(level, *weight)).sum::<f64>();
    let rack_share = |level: f64, rack: &Rack| share_sum(level, rack).clamp(rack.load.min, rack.load.max);

    let level_max = brokers.iter().map(|broker| share_max / broker.weight).fold(0.0, f64::max);
    let total = loads.iter().map(|(replication_factor, load)| *replication_factor as f64 * load).sum();
    let common_level =
        solve(level_max, total, |level| racks.values().map(|rack| rack_share(level, rack)).sum());

    let mut levels = BTreeMap::new();
    for (index, rack) in &racks {
        let level = solve(level_max, rack_share(common_level, rack), |level| share_sum(level, rack));
        levels.insert(index, level);
    }
    brokers.iter().map(|broker| share(levels[&broker.rack], broker.weight)).collect()
}

#[derive(Default)]
struct Rack {
    /// One for each broker.
    weights: Vec<f64>,
    /// What the spread of replicas over racks allows.
    load: Bounds<f64>,
}

fn racks(loads: &BTreeMap<usize, f64>, brokers: &[Capacity]) -> BTreeMap<usize, Rack> {
    let mut racks: BTreeMap<usize, Rack> = BTreeMap::new();
    for broker in brokers {
        racks.entry(broker.rack).or_default().weights.push(broker.weight);
    }

    let sizes: Vec<usize> = racks.values().map(|rack| rack.weights.len()).collect();
    for rack in racks.values_mut() {
        for (replication_factor, load) in loads {
            let replicas = replicas_in_rack(*replication_factor, rack.weights.len(), &sizes);
            rack.load.min += replicas.min as f64 * load;
            rack.load.max += replicas.max as f64 * load;
        }
    }
    racks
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
fn replicas_in_rack(count: usize, size: usize, all_sizes: &[usize]) -> Bounds<usize> {
    // Replicas are dealt in rounds, in each of which every rack with a free broker gets one.
    let dealt_after = |rounds: usize| all_sizes.iter().map(|size| rounds.min(*size)).sum::<usize>();
    let full_rounds = (1..=count).take_while(|rounds| dealt_after(*rounds) <= count).count();
    let begun_rounds = if dealt_after(full_rounds) < count { full_rounds + 1 } else { full_rounds };

    Bounds { min: full_rounds.min(size), max: begun_rounds.min(size) }
}

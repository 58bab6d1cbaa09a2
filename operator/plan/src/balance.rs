//! Plans replica placement so that brokers hold equal shares of bytes, replicas and leaders, copying as little as
//! possible.
//!
//! Guarantees:
//! - Every partition gets its replication factor, on distinct remaining brokers, in as many racks as possible.
//! - A replica is copied only if that rule requires it, or if a broker is more than [`TOLERANCE_PERCENT`] off its share.
//! - Once a plan has been executed, the next plan moves nothing.
//!
//! Steps:
//! 1. Assign unplaced replicas to the emptiest broker.
//! 2. Spread partitions that have more replicas in one rack than necessary.
//! 3. Move replicas from the fullest brokers to the emptiest: first by bytes, then small replicas by count.
//! 4. Balance preferred leaders, which copies nothing.
//! 5. On brokers with several log directories, balance the replicas across those.

mod log_dirs;

use std::collections::{BTreeMap, BTreeSet};

use model::{NodeId, TopicPartition};

pub use self::log_dirs::{Destinations, LogDirs};

/// How far a broker may be above or below its share before replicas are moved.
pub const TOLERANCE_PERCENT: u64 = 10;

/// A partition's current assignment, desired replication factor and size.
#[derive(Clone, Debug)]
pub struct PlacedPartition {
    /// Its replicas, the preferred leader first.
    pub replicas: Vec<NodeId>,
    /// The desired replication factor.
    pub replication_factor: usize,
    /// The size of one replica.
    pub bytes: u64,
}

/// A partition's replication factor exceeds the number of brokers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TooFewBrokers {
    /// The partition.
    pub partition: TopicPartition,
    /// The desired replication factor.
    pub replication_factor: usize,
    /// The number of remaining brokers.
    pub brokers: usize,
}

/// The planned reassignments, between brokers and between log directories.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Moves {
    /// The target replicas of each reassigned partition, the preferred leader first.
    pub targets: BTreeMap<TopicPartition, Vec<NodeId>>,
    /// The log directories of new replicas, set by [`Self::choose_log_dirs`].
    pub new_replica_dirs: Destinations,
    /// The target log directories of existing replicas that move within their broker.
    pub relocations: Destinations,
    /// The total number of bytes to copy.
    pub bytes: u64,
}

/// Balances `partitions` over `brokers`, which maps each broker to its rack. Replicas on other brokers are moved off.
pub fn balance(
    partitions: &BTreeMap<TopicPartition, PlacedPartition>,
    brokers: &BTreeMap<NodeId, Option<String>>,
) -> Result<Moves, TooFewBrokers> {
    let ids: Vec<NodeId> = brokers.keys().copied().collect();
    check_replication_factors(partitions, ids.len(), |_| true)?;
    let mut draft = Draft::new(partitions.values(), &ids, brokers);
    draft.resize();
    draft.spread_over_racks();
    draft.balance(Measure::Bytes);
    draft.balance(Measure::Replicas);
    draft.balance_leaders();
    Ok(draft.moves(partitions, &ids, |_| true))
}

/// Adds or removes replicas until each partition has its replication factor. Partitions that have it already do not move.
pub fn resize(
    partitions: &BTreeMap<TopicPartition, PlacedPartition>,
    brokers: &BTreeMap<NodeId, Option<String>>,
) -> Result<Moves, TooFewBrokers> {
    let ids: Vec<NodeId> = brokers.keys().copied().collect();
    let needs_resize = |placed: &PlacedPartition| placed.replicas.len() != placed.replication_factor;
    check_replication_factors(partitions, ids.len(), needs_resize)?;
    let mut draft = Draft::new(partitions.values(), &ids, brokers);
    draft.resize();
    Ok(draft.moves(partitions, &ids, needs_resize))
}

fn check_replication_factors(
    partitions: &BTreeMap<TopicPartition, PlacedPartition>,
    brokers: usize,
    is_included: impl Fn(&PlacedPartition) -> bool,
) -> Result<(), TooFewBrokers> {
    let is_impossible = |placed: &PlacedPartition| placed.replication_factor > brokers && is_included(placed);
    match partitions.iter().find(|(_, placed)| is_impossible(placed)) {
        None => Ok(()),
        Some((at, PlacedPartition { replication_factor, .. })) => {
            Err(TooFewBrokers { partition: at.clone(), replication_factor: *replication_factor, brokers })
        }
    }
}

/// The quantity to balance.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Measure {
    Bytes,
    Replicas,
}

/// The assignment being planned. Brokers are identified by their index in ID order, partitions by their index in name
/// order.
struct Draft {
    partitions: Vec<Partition>,
    brokers: Vec<Broker>,
}

struct Partition {
    replicas: Vec<usize>,
    replication_factor: usize,
    bytes: u64,
}

struct Broker {
    /// The rack's index. A broker without a rack counts as a rack of its own.
    rack: usize,
    bytes: u64,
    /// The size and index of each hosted partition, sorted so that a replica can be found by size.
    replicas: BTreeSet<(u64, usize)>,
}

impl Broker {
    fn load(&self, measure: Measure) -> u64 {
        match measure {
            Measure::Bytes => self.bytes,
            Measure::Replicas => self.replicas.len() as u64,
        }
    }
}

impl Draft {
    fn new<'a>(
        placed: impl Iterator<Item = &'a PlacedPartition>,
        ids: &[NodeId],
        racks: &BTreeMap<NodeId, Option<String>>,
    ) -> Draft {
        let racks: Vec<&Option<String>> = racks.values().collect();
        let rack = |broker: usize| match racks[broker] {
            Some(_) => racks.iter().position(|other| *other == racks[broker]).unwrap_or(broker),
            None => broker,
        };
        let broker = |broker| Broker { rack: rack(broker), bytes: 0, replicas: BTreeSet::new() };
        let mut draft = Draft { partitions: Vec::new(), brokers: (0..ids.len()).map(broker).collect() };
        for (partition, placed) in placed.enumerate() {
            let PlacedPartition { replication_factor, bytes, .. } = *placed;
            draft.partitions.push(Partition { replicas: Vec::new(), replication_factor, bytes });
            let remaining = placed.replicas.iter().filter_map(|id| ids.binary_search(id).ok());
            remaining.for_each(|broker| draft.add(partition, broker));
        }
        draft
    }

    /// The reassignments that turn `partitions` into this draft, limited to those that `is_included` accepts.
    fn moves(
        &self,
        partitions: &BTreeMap<TopicPartition, PlacedPartition>,
        ids: &[NodeId],
        is_included: impl Fn(&PlacedPartition) -> bool,
    ) -> Moves {
        let mut moves = Moves::default();
        let drafted = partitions.iter().zip(&self.partitions);
        for ((at, placed), partition) in drafted.filter(|((_, placed), _)| is_included(placed)) {
            let target: Vec<NodeId> = partition.replicas.iter().map(|broker| ids[*broker]).collect();
            if target != placed.replicas {
                let copied = target.iter().filter(|id| !placed.replicas.contains(id)).count();
                moves.bytes += copied as u64 * placed.bytes;
                moves.targets.insert(at.clone(), target);
            }
        }
        moves
    }

    fn add(&mut self, partition: usize, broker: usize) {
        let bytes = self.partitions[partition].bytes;
        self.partitions[partition].replicas.push(broker);
        self.brokers[broker].replicas.insert((bytes, partition));
        self.brokers[broker].bytes += bytes;
    }

    fn remove(&mut self, partition: usize, broker: usize) {
        let bytes = self.partitions[partition].bytes;
        self.partitions[partition].replicas.retain(|other| *other != broker);
        self.brokers[broker].replicas.remove(&(bytes, partition));
        self.brokers[broker].bytes -= bytes;
    }

    /// Keeps the position in the replica list, so the preferred leader may move too.
    fn move_replica(&mut self, partition: usize, from: usize, to: usize) {
        let position = self.partitions[partition].replicas.iter().position(|broker| *broker == from);
        self.remove(partition, from);
        self.add(partition, to);
        let replicas = &mut self.partitions[partition].replicas;
        if let (Some(position), Some(last)) = (position, replicas.pop()) {
            replicas.insert(position, last);
        }
    }

    fn count_in_rack(&self, partition: usize, rack: usize) -> usize {
        let replicas = &self.partitions[partition].replicas;
        replicas.iter().filter(|broker| self.brokers[**broker].rack == rack).count()
    }

    /// Gives every partition its replication factor. The largest are placed first, so that smaller ones fill the gaps.
    fn resize(&mut self) {
        let bounds = self.bounds(Measure::Bytes);
        let mut order: Vec<usize> = (0..self.partitions.len()).collect();
        order.sort_by_key(|partition| std::cmp::Reverse(self.partitions[*partition].bytes));
        for partition in order {
            let replication_factor = self.partitions[partition].replication_factor;
            while self.partitions[partition].replicas.len() > replication_factor {
                // Keep the preferred leader above all, and then replicas that are alone in their rack.
                let replicas = self.partitions[partition].replicas.iter().enumerate();
                let dropped = replicas.max_by_key(|(position, broker)| {
                    let in_rack = self.count_in_rack(partition, self.brokers[**broker].rack);
                    (*position > 0, in_rack, self.surplus(Measure::Bytes, &bounds, **broker))
                });
                let Some((_, broker)) = dropped else { break };
                self.remove(partition, *broker);
            }
            while self.partitions[partition].replicas.len() < replication_factor {
                let others = (0..self.brokers.len())
                    .filter(|broker| !self.partitions[partition].replicas.contains(broker));
                let emptiest = others.min_by_key(|broker| {
                    let Broker { rack, replicas, .. } = &self.brokers[*broker];
                    let surplus = self.surplus(Measure::Bytes, &bounds, *broker);
                    (self.count_in_rack(partition, *rack), surplus, replicas.len())
                });
                let Some(broker) = emptiest else { break };
                self.add(partition, broker);
            }
        }
    }

    /// Twice the amount by which a broker's load exceeds the middle of its bounds.
    fn surplus(&self, measure: Measure, bounds: &[(u64, u64)], broker: usize) -> i128 {
        let (below, above) = bounds[broker];
        i128::from(self.brokers[broker].load(measure)) * 2 - i128::from(below) - i128::from(above)
    }

    /// Moves replicas out of racks that hold at least two more replicas of the partition than another rack with a free
    /// broker.
    fn spread_over_racks(&mut self) {
        for partition in 0..self.partitions.len() {
            loop {
                let replicas = &self.partitions[partition].replicas;
                let in_rack = |broker: usize| self.count_in_rack(partition, self.brokers[broker].rack);
                let crowded = replicas.iter().copied().max_by_key(|broker| in_rack(*broker));
                let crowded = crowded.filter(|broker| in_rack(*broker) >= 2);
                if crowded.is_none() {
                    break;
                }
                let others = (0..self.brokers.len()).filter(|broker| !replicas.contains(broker));
                let sparse = others.min_by_key(|broker| (in_rack(*broker), self.brokers[*broker].bytes));
                match (crowded, sparse) {
                    (Some(from), Some(to)) if in_rack(from) >= in_rack(to) + 2 => {
                        self.move_replica(partition, from, to);
                    }
                    _ => break,
                }
            }
        }
    }

    /// The minimum and maximum load of each broker. Shares are as equal as racks allow: if every partition has a replica
    /// in every rack, the brokers of a small rack carry more than the others.
    fn bounds(&self, measure: Measure) -> Vec<(u64, u64)> {
        let racks: BTreeSet<usize> = self.brokers.iter().map(|broker| broker.rack).collect();
        let size = |rack: usize| self.brokers.iter().filter(|broker| broker.rack == rack).count();
        let sizes: BTreeMap<usize, usize> = racks.into_iter().map(|rack| (rack, size(rack))).collect();
        // The total weight of the partitions, by replication factor.
        let mut weights: BTreeMap<usize, u64> = BTreeMap::new();
        for partition in &self.partitions {
            let weight = if measure == Measure::Bytes { partition.bytes } else { 1 };
            *weights.entry(partition.replication_factor).or_default() += weight;
        }
        let total: u64 = weights.iter().map(|(count, weight)| *count as u64 * weight).sum();
        let of_rack = |size: usize| {
            let ranges = weights.iter().map(|(count, weight)| {
                let (least, most) = replicas_in_rack(*count, size, &sizes);
                (least as u64 * weight, most as u64 * weight)
            });
            ranges.fold((0, 0), |(least, most), range| (least + range.0, most + range.1))
        };
        let ranges: BTreeMap<usize, (u64, u64)> =
            sizes.iter().map(|(rack, size)| (*rack, of_rack(*size))).collect();
        let in_rack = |rack: &usize, share: u64| {
            let (least, most) = ranges[rack];
            (share * sizes[rack] as u64).clamp(least, most)
        };
        // Binary search for the smallest share that distributes the whole load.
        let (mut low, mut high) = (0, total);
        while low < high {
            let share = low + (high - low) / 2;
            let assigned: u64 = sizes.keys().map(|rack| in_rack(rack, share)).sum();
            if assigned < total { low = share + 1 } else { high = share }
        }
        let bounds = self.brokers.iter().map(|broker| {
            let share = in_rack(&broker.rack, low) / sizes[&broker.rack] as u64;
            let tolerance = share * TOLERANCE_PERCENT / 100;
            (share - tolerance, share + tolerance)
        });
        bounds.collect()
    }

    /// Moves replicas from brokers above their share to brokers below it. Terminates because every move narrows the gap
    /// between the two.
    fn balance(&mut self, measure: Measure) {
        let bounds = self.bounds(measure);
        let byte_bounds = self.bounds(Measure::Bytes);
        let mut order: Vec<usize> = (0..self.brokers.len()).collect();
        loop {
            let surplus = |broker: usize| self.surplus(measure, &bounds, broker);
            order.sort_by_key(|broker| surplus(*broker));
            let pairs = order.iter().rev().flat_map(|from| order.iter().map(move |to| (*from, *to)));
            let found = pairs.into_iter().find_map(|(from, to)| {
                let excess = self.brokers[from].load(measure).saturating_sub(bounds[from].1);
                let deficit = bounds[to].0.saturating_sub(self.brokers[to].load(measure));
                // Prefer a move that corrects both brokers at once.
                let wanted =
                    if excess > 0 && deficit > 0 { excess.min(deficit) } else { excess.max(deficit) };
                let difference = u64::try_from((surplus(from) - surplus(to)) / 2).ok()?;
                let keeps_bytes = |bytes: u64| {
                    let is_kept = self.brokers[to].bytes + bytes <= byte_bounds[to].1
                        && self.brokers[from].bytes >= byte_bounds[from].0 + bytes;
                    bytes == 0 || is_kept
                };
                let partition = match measure {
                    _ if wanted == 0 => None,
                    Measure::Bytes => self.best_fit(from, to, wanted, difference),
                    Measure::Replicas if difference < 2 => None,
                    Measure::Replicas => self.smallest(from, to, keeps_bytes),
                }?;
                Some((partition, from, to))
            });
            let Some((partition, from, to)) = found else { return };
            self.move_replica(partition, from, to);
        }
    }

    /// Finds a replica to move that is at most `wanted` bytes, or else exceeds that as little as possible, and is smaller
    /// than the `difference` between the brokers. An average size is preferred, which keeps replica counts proportional.
    fn best_fit(&self, from: usize, to: usize, wanted: u64, difference: u64) -> Option<usize> {
        let Broker { bytes, replicas, .. } = &self.brokers[from];
        let middle = wanted.min(bytes / replicas.len().max(1) as u64).min(difference.checked_sub(1)?);
        let mut smaller = replicas.range((1, 0)..(middle + 1, 0)).rev().peekable();
        let mut larger = replicas.range((middle, usize::MAX)..(difference, 0)).peekable();
        std::iter::from_fn(|| match (smaller.peek(), larger.peek()) {
            (Some((less, _)), Some((more, _))) if *more > wanted || middle - less <= more - middle => {
                smaller.next()
            }
            (Some(_), None) => smaller.next(),
            _ => larger.next(),
        })
        .map(|(_, partition)| *partition)
        .find(|partition| self.may_move(*partition, from, to))
    }

    /// The smallest replica that can move from one broker to another.
    fn smallest(&self, from: usize, to: usize, is_allowed: impl Fn(u64) -> bool) -> Option<usize> {
        let mut smallest = self.brokers[from].replicas.iter().take_while(|(bytes, _)| is_allowed(*bytes));
        smallest.find(|(_, partition)| self.may_move(*partition, from, to)).map(|(_, partition)| *partition)
    }

    /// Whether a replica can move without undoing the spread over racks.
    fn may_move(&self, partition: usize, from: usize, to: usize) -> bool {
        let (from, to_rack) = (self.brokers[from].rack, self.brokers[to].rack);
        !self.partitions[partition].replicas.contains(&to)
            && (from == to_rack
                || self.count_in_rack(partition, to_rack) < self.count_in_rack(partition, from))
    }

    /// Changes a partition's preferred leader if another replica's broker leads clearly fewer partitions.
    fn balance_leaders(&mut self) {
        let mut leader_counts = vec![0usize; self.brokers.len()];
        let leaders = self.partitions.iter().filter_map(|partition| partition.replicas.first());
        leaders.for_each(|broker| leader_counts[*broker] += 1);
        let slack = leader_counts.iter().sum::<usize>() / leader_counts.len().max(1)
            * TOLERANCE_PERCENT as usize
            / 100;
        let mut is_done = false;
        while !is_done {
            is_done = true;
            for Partition { replicas, .. } in &mut self.partitions {
                let least = (0..replicas.len()).min_by_key(|position| leader_counts[replicas[*position]]);
                let Some(least) = least.filter(|least| {
                    leader_counts[replicas[0]] >= leader_counts[replicas[*least]] + 2 + slack
                }) else {
                    continue;
                };
                leader_counts[replicas[0]] -= 1;
                leader_counts[replicas[least]] += 1;
                replicas.swap(0, least);
                is_done = false;
            }
        }
    }
}

/// The minimum and maximum number of a partition's `count` replicas in a rack of `size` brokers, when they are spread
/// over as many racks as possible.
fn replicas_in_rack(count: usize, size: usize, sizes: &BTreeMap<usize, usize>) -> (usize, usize) {
    let held = |level: usize| sizes.values().map(|size| level.min(*size)).sum::<usize>();
    let level = (0..count).take_while(|level| held(level + 1) <= count).count();
    let most = if held(level) < count { level + 1 } else { level };
    (level.min(size), most.min(size))
}

#[cfg(test)]
mod tests;

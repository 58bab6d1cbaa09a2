//! Where replicas shall be, so that brokers have equal shares of bytes, replicas and leaders, and little is copied.
//!
//! Promises: every partition has the replicas that it shall have, each on another one of the brokers that stay, in as many
//! racks as there can be; a replica is copied only where one of these needs it, or where a broker has more or less than
//! its share by more than [`TOLERANCE_PERCENT`]; and where a plan was carried out, the next one moves nothing.
//!
//! The steps: what has no place yet goes to the emptiest broker. Partitions with needlessly many replicas in one rack are
//! spread. The fullest brokers give to the emptiest, first by bytes, then small replicas by their number. In the end
//! preferred leaders are shared out, which copies nothing. Then brokers with several log directories share out among those.

mod log_dirs;

use std::collections::{BTreeMap, BTreeSet};

use model::{NodeId, TopicPartition};

pub use self::log_dirs::{Destinations, LogDirs};

/// How much more or less than its share a broker may have before something is moved.
pub const TOLERANCE_PERCENT: u64 = 10;

/// A partition as it is.
#[derive(Clone, Debug)]
pub struct Placed {
    /// Its replicas, the preferred leader first.
    pub replicas: Vec<NodeId>,
    /// How many it shall have.
    pub replication_factor: usize,
    /// The size of each.
    pub bytes: u64,
}

/// A partition shall have more replicas than there are brokers for them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TooFewBrokers {
    /// Which one.
    pub at: TopicPartition,
    /// How many replicas it shall have.
    pub replication_factor: usize,
    /// How many brokers stay.
    pub brokers: usize,
}

/// What shall be moved.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Moves {
    /// The replicas of each partition that changes, the preferred leader first.
    pub targets: BTreeMap<TopicPartition, Vec<NodeId>>,
    /// The log directories of replicas that brokers get, once they are [chosen](Moves::choose_log_dirs).
    pub arrivals: Destinations,
    /// The same of replicas that they have in another one.
    pub relocations: Destinations,
    /// What is to be copied.
    pub bytes: u64,
}

/// Balances `partitions` over `brokers`, each given with its rack; replicas on any other broker leave it.
pub fn balance(
    partitions: &BTreeMap<TopicPartition, Placed>,
    brokers: &BTreeMap<NodeId, Option<String>>,
) -> Result<Moves, TooFewBrokers> {
    let ids: Vec<NodeId> = brokers.keys().copied().collect();
    check(partitions, ids.len(), |_| true)?;
    let mut draft = Draft::new(partitions.values(), &ids, brokers);
    draft.resize();
    draft.spread();
    draft.level(Measure::Bytes);
    draft.level(Measure::Replicas);
    draft.level_leaders();
    Ok(draft.moves(partitions, &ids, |_| true))
}

/// Gives each partition as many replicas as it shall have, on these brokers; those that have as many stay where they are.
pub fn resize(
    partitions: &BTreeMap<TopicPartition, Placed>,
    brokers: &BTreeMap<NodeId, Option<String>>,
) -> Result<Moves, TooFewBrokers> {
    let ids: Vec<NodeId> = brokers.keys().copied().collect();
    let has_others = |placed: &Placed| placed.replicas.len() != placed.replication_factor;
    check(partitions, ids.len(), has_others)?;
    let mut draft = Draft::new(partitions.values(), &ids, brokers);
    draft.resize();
    Ok(draft.moves(partitions, &ids, has_others))
}

fn check(
    partitions: &BTreeMap<TopicPartition, Placed>,
    brokers: usize,
    counts: impl Fn(&Placed) -> bool,
) -> Result<(), TooFewBrokers> {
    let is_impossible = |placed: &Placed| placed.replication_factor > brokers && counts(placed);
    match partitions.iter().find(|(_, placed)| is_impossible(placed)) {
        None => Ok(()),
        Some((at, Placed { replication_factor, .. })) => {
            Err(TooFewBrokers { at: at.clone(), replication_factor: *replication_factor, brokers })
        }
    }
}

/// What is shared out.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Measure {
    Bytes,
    Replicas,
}

/// Brokers are positions in the order of their ids, partitions in the order of their names.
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
    /// As a number; a broker without a rack is one of its own.
    rack: usize,
    bytes: u64,
    /// The size and position of each partition that it has, so that one that fits is found.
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
        placed: impl Iterator<Item = &'a Placed>,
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
            let Placed { replication_factor, bytes, .. } = *placed;
            draft.partitions.push(Partition { replicas: Vec::new(), replication_factor, bytes });
            let staying = placed.replicas.iter().filter_map(|id| ids.binary_search(id).ok());
            staying.for_each(|broker| draft.add(partition, broker));
        }
        draft
    }

    /// What makes `partitions` as they are drafted, as far as they count.
    fn moves(
        &self,
        partitions: &BTreeMap<TopicPartition, Placed>,
        ids: &[NodeId],
        counts: impl Fn(&Placed) -> bool,
    ) -> Moves {
        let mut moves = Moves::default();
        let drafted = partitions.iter().zip(&self.partitions);
        for ((at, placed), partition) in drafted.filter(|((_, placed), _)| counts(placed)) {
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

    /// In its old place among the replicas: the preferred leader may move too.
    fn move_replica(&mut self, partition: usize, from: usize, to: usize) {
        let place = self.partitions[partition].replicas.iter().position(|broker| *broker == from);
        self.remove(partition, from);
        self.add(partition, to);
        let replicas = &mut self.partitions[partition].replicas;
        if let (Some(place), Some(last)) = (place, replicas.pop()) {
            replicas.insert(place, last);
        }
    }

    fn count_in_rack(&self, partition: usize, rack: usize) -> usize {
        let replicas = &self.partitions[partition].replicas;
        replicas.iter().filter(|broker| self.brokers[**broker].rack == rack).count()
    }

    /// Gives every partition as many replicas as it shall have, the largest first: the others fill the gaps.
    fn resize(&mut self) {
        let bounds = self.bounds(Measure::Bytes);
        let mut order: Vec<usize> = (0..self.partitions.len()).collect();
        order.sort_by_key(|partition| std::cmp::Reverse(self.partitions[*partition].bytes));
        for partition in order {
            let replication_factor = self.partitions[partition].replication_factor;
            while self.partitions[partition].replicas.len() > replication_factor {
                // The preferred leader last of all; before it who is alone in its rack.
                let replicas = self.partitions[partition].replicas.iter().enumerate();
                let dropped = replicas.max_by_key(|(place, broker)| {
                    let in_rack = self.count_in_rack(partition, self.brokers[**broker].rack);
                    (*place > 0, in_rack, self.surplus(Measure::Bytes, &bounds, **broker))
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

    /// Twice what a broker has beyond the middle of its bounds.
    fn surplus(&self, measure: Measure, bounds: &[(u64, u64)], broker: usize) -> i128 {
        let (below, above) = bounds[broker];
        i128::from(self.brokers[broker].load(measure)) * 2 - i128::from(below) - i128::from(above)
    }

    /// Moves replicas out of racks that have two more of their partition than another could have.
    fn spread(&mut self) {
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
                let lonely = others.min_by_key(|broker| (in_rack(*broker), self.brokers[*broker].bytes));
                match (crowded, lonely) {
                    (Some(from), Some(to)) if in_rack(from) >= in_rack(to) + 2 => {
                        self.move_replica(partition, from, to);
                    }
                    _ => break,
                }
            }
        }
    }

    /// The least and the most that each broker shall have. Shares are equal as far as racks allow: where each partition has
    /// a replica in every rack, brokers of a small rack have more than others.
    fn bounds(&self, measure: Measure) -> Vec<(u64, u64)> {
        let racks: BTreeSet<usize> = self.brokers.iter().map(|broker| broker.rack).collect();
        let size = |rack: usize| self.brokers.iter().filter(|broker| broker.rack == rack).count();
        let sizes: BTreeMap<usize, usize> = racks.into_iter().map(|rack| (rack, size(rack))).collect();
        // What partitions with equally many replicas have together.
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
        // The share with which all is given away.
        let (mut low, mut high) = (0, total);
        while low < high {
            let share = low + (high - low) / 2;
            let given: u64 = sizes.keys().map(|rack| in_rack(rack, share)).sum();
            if given < total { low = share + 1 } else { high = share }
        }
        let bounds = self.brokers.iter().map(|broker| {
            let share = in_rack(&broker.rack, low) / sizes[&broker.rack] as u64;
            let tolerance = share * TOLERANCE_PERCENT / 100;
            (share - tolerance, share + tolerance)
        });
        bounds.collect()
    }

    /// Moves replicas from brokers with more than their share to brokers with less. Ends because every move makes the two
    /// more equal.
    fn level(&mut self, measure: Measure) {
        let bounds = self.bounds(measure);
        let byte_bounds = self.bounds(Measure::Bytes);
        let mut order: Vec<usize> = (0..self.brokers.len()).collect();
        loop {
            let surplus = |broker: usize| self.surplus(measure, &bounds, broker);
            order.sort_by_key(|broker| surplus(*broker));
            let pairs = order.iter().rev().flat_map(|from| order.iter().map(move |to| (*from, *to)));
            let found = pairs.into_iter().find_map(|(from, to)| {
                let excess = self.brokers[from].load(measure).saturating_sub(bounds[from].1);
                let lack = bounds[to].0.saturating_sub(self.brokers[to].load(measure));
                // What serves both is moved once.
                let wanted = if excess > 0 && lack > 0 { excess.min(lack) } else { excess.max(lack) };
                let difference = u64::try_from((surplus(from) - surplus(to)) / 2).ok()?;
                let keeps_bytes = |bytes: u64| {
                    let is_kept = self.brokers[to].bytes + bytes <= byte_bounds[to].1
                        && self.brokers[from].bytes >= byte_bounds[from].0 + bytes;
                    bytes == 0 || is_kept
                };
                let partition = match measure {
                    _ if wanted == 0 => None,
                    Measure::Bytes => self.fitting(from, to, wanted, difference),
                    Measure::Replicas if difference < 2 => None,
                    Measure::Replicas => self.smallest(from, to, keeps_bytes),
                }?;
                Some((partition, from, to))
            });
            let Some((partition, from, to)) = found else { return };
            self.move_replica(partition, from, to);
        }
    }

    /// A replica whose move from one broker to another brings no more than `wanted` bytes to the other side, or as little
    /// more as can be, but less than their `difference`. One of middle size leaves the numbers of replicas in proportion.
    fn fitting(&self, from: usize, to: usize, wanted: u64, difference: u64) -> Option<usize> {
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
    fn smallest(&self, from: usize, to: usize, may: impl Fn(u64) -> bool) -> Option<usize> {
        let mut smallest = self.brokers[from].replicas.iter().take_while(|(bytes, _)| may(*bytes));
        smallest.find(|(_, partition)| self.may_move(*partition, from, to)).map(|(_, partition)| *partition)
    }

    /// Whether a replica can move without undoing the spread over racks.
    fn may_move(&self, partition: usize, from: usize, to: usize) -> bool {
        let (from, to_rack) = (self.brokers[from].rack, self.brokers[to].rack);
        !self.partitions[partition].replicas.contains(&to)
            && (from == to_rack
                || self.count_in_rack(partition, to_rack) < self.count_in_rack(partition, from))
    }

    /// Makes another replica the first where its broker is that of clearly fewer first ones.
    fn level_leaders(&mut self) {
        let mut leads = vec![0usize; self.brokers.len()];
        let firsts = self.partitions.iter().filter_map(|partition| partition.replicas.first());
        firsts.for_each(|broker| leads[*broker] += 1);
        let slack = leads.iter().sum::<usize>() / leads.len().max(1) * TOLERANCE_PERCENT as usize / 100;
        let mut is_done = false;
        while !is_done {
            is_done = true;
            for Partition { replicas, .. } in &mut self.partitions {
                let least = (0..replicas.len()).min_by_key(|place| leads[replicas[*place]]);
                let Some(least) =
                    least.filter(|least| leads[replicas[0]] >= leads[replicas[*least]] + 2 + slack)
                else {
                    continue;
                };
                leads[replicas[0]] -= 1;
                leads[replicas[least]] += 1;
                replicas.swap(0, least);
                is_done = false;
            }
        }
    }
}

/// The least and the most replicas of a partition with `count` of them in a rack of this size, when they are spread as far
/// as there are racks.
fn replicas_in_rack(count: usize, size: usize, sizes: &BTreeMap<usize, usize>) -> (usize, usize) {
    let held = |level: usize| sizes.values().map(|size| level.min(*size)).sum::<usize>();
    let level = (0..count).take_while(|level| held(level + 1) <= count).count();
    let most = if held(level) < count { level + 1 } else { level };
    (level.min(size), most.min(size))
}

#[cfg(test)]
mod tests;

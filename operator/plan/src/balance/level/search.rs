//! Finds what one broker can give to another without undoing an earlier rule.

use super::Measure;
use crate::balance::Threshold;
use crate::balance::draft::{Draft, Role};

/// A swap is sought for this many of the donor's heaviest partitions.
const SWAP_CANDIDATE_COUNT: usize = 32;

pub(super) struct Need<'a> {
    pub(super) measure: Measure,
    pub(super) from: usize,
    pub(super) to: usize,
    /// The amount that would bring a broker within its bounds.
    pub(super) desired: i64,
    /// The largest amount that helps.
    pub(super) most: i64,
    /// For moves of leaders: the partitions of each leader and follower when the pass began.
    pub(super) links: &'a [Vec<Vec<usize>>],
    /// The partitions that must stay.
    pub(super) fixed: &'a [usize],
}

/// The partition that the donor gives, and the one that it gets for it.
type Exchange = (usize, Option<usize>);

impl Need<'_> {
    /// How well an amount meets it; lower is better. Of those that suffice, the best leaves both brokers level.
    fn misfit(&self, amount: i64) -> u64 {
        amount.abs_diff(if self.measure == Measure::Bytes { self.desired } else { self.most / 2 })
    }
}

impl Draft<'_> {
    pub(super) fn find_move(&self, need: &Need<'_>) -> Option<Exchange> {
        let Need { measure, from, to, desired, most, .. } = *need;
        let is_allowed = |it| self.may_move(it, from, to) && self.keeps_topic(it, Role::Replica, from, to);
        let partition = match measure {
            Measure::Bytes => self.best_fit(from, desired, most, is_allowed),
            Measure::Replicas => {
                let donor = self.brokers[from].bytes;
                let receiver = self.brokers[to].bytes;
                let spare = (donor.load - donor.bounds(Threshold::Stop).0)
                    .min(receiver.bounds(Threshold::Stop).1 - receiver.load);
                let smallest =
                    self.brokers[from].hosted.iter().take_while(|(bytes, _)| *bytes <= spare.max(0));
                smallest.map(|(_, partition)| *partition).find(|it| is_allowed(*it))
            }
            Measure::LeaderTraffic | Measure::ReplicaTraffic => {
                let offers = self
                    .offers(need, from, to)
                    .filter(|it| (self.amount_min(need.measure, need.from)..=most).contains(&it.0));
                let mut offers =
                    Vec::from_iter(offers.map(|(amount, partition)| (need.misfit(amount), partition)));
                offers.sort_unstable();
                offers.into_iter().map(|it| it.1).find(|it| self.keeps_rules(need, (*it, None)))
            }
        };
        partition.map(|partition| (partition, None))
    }

    /// Exchanges a heavy partition for a clearly lighter one, which keeps the counts.
    pub(super) fn find_swap(&self, need: &Need<'_>) -> Option<Exchange> {
        let mut given = Vec::from_iter(self.offers(need, need.from, need.to));
        given.sort_unstable_by(|a, b| b.cmp(a));
        given.first()?;
        let returned = Vec::from_iter(self.offers(need, need.to, need.from));
        given.into_iter().take(SWAP_CANDIDATE_COUNT).find_map(|(heavy, given)| {
            let useful = self.amount_min(need.measure, need.from).max(heavy / 4)..=need.most;
            let swaps = returned.iter().map(|(light, returned)| (heavy - light, (given, Some(*returned))));
            let swaps =
                swaps.filter(|(amount, swap)| useful.contains(amount) && self.keeps_rules(need, *swap));
            swaps.min_by_key(|(amount, _)| need.misfit(*amount)).map(|(_, swap)| swap)
        })
    }

    /// Less than this is not worth a move: a tenth of the donor's average replica.
    pub(super) fn amount_min(&self, measure: Measure, from: usize) -> i64 {
        (self.gauge(measure, from).load / self.brokers[from].replicas.load.max(1) / 10).max(1)
    }

    /// The partitions that one broker could give to the other, each with the amount that would move.
    fn offers<'a>(
        &'a self,
        need: &'a Need<'a>,
        from: usize,
        to: usize,
    ) -> impl Iterator<Item = (i64, usize)> {
        let linked = need.links.get(from).into_iter().flat_map(move |it| &it[to]);
        let hosted = self.brokers[from].hosted.iter().take_while(|_| need.links.is_empty()).map(|it| &it.1);
        linked.chain(hosted).filter_map(move |&index| {
            let partition = &self.partitions[index];
            let is_leader = partition.replicas[0] == from;
            let (is_possible, amount) = match need.measure {
                Measure::Bytes | Measure::Replicas => (self.may_move(index, from, to), partition.bytes),
                _ if partition.is_pinned || need.fixed.contains(&index) => return None,
                Measure::LeaderTraffic => (is_leader, partition.burden.leadership),
                Measure::ReplicaTraffic => {
                    (self.may_move(index, from, to), partition.burden.for_role(is_leader))
                }
            };
            is_possible.then_some((amount, index))
        })
    }

    fn keeps_rules(&self, need: &Need<'_>, (given, returned): Exchange) -> bool {
        let Need { measure, from, to, .. } = *need;
        let donor = &self.brokers[from];
        let receiver = &self.brokers[to];
        let keeps_topics = |role, given: Option<usize>, returned: Option<usize>| {
            let topic = |partition: Option<usize>| self.partitions[partition?].topic;
            topic(given) == topic(returned)
                || given.is_none_or(|it| self.keeps_topic(it, role, from, to))
                    && returned.is_none_or(|it| self.keeps_topic(it, role, to, from))
        };

        let keeps_leaders = || {
            let led = |partition: Option<usize>, broker| {
                partition.filter(|it| self.partitions[*it].replicas[0] == broker)
            };
            let given = led(Some(given), from);
            let returned = led(returned, to);
            let count = i64::from(given.is_some()) - i64::from(returned.is_some());
            donor.leaders.cost_of_giving(count, receiver.leaders) <= 0
                && keeps_topics(Role::Leader, given, returned)
        };

        match measure {
            Measure::Bytes | Measure::Replicas => keeps_topics(Role::Replica, Some(given), returned),
            Measure::LeaderTraffic => keeps_leaders(),
            Measure::ReplicaTraffic => {
                let out = self.partitions[given].bytes;
                let back = returned.map_or(0, |it| self.partitions[it].bytes);
                self.traffic_bytes + (out + back) as u64 <= self.options.traffic_bytes_max
                    && donor.bytes.cost_of_giving(out - back, receiver.bytes) <= 0
                    && donor.replicas.cost_of_giving(returned.is_none().into(), receiver.replicas) <= 0
                    && keeps_topics(Role::Replica, Some(given), returned)
                    && keeps_leaders()
            }
        }
    }

    /// Finds a replica of at most `desired` bytes, or else one that exceeds that as little as possible and has at `most`
    /// that size. An average size is preferred, which keeps replica counts proportional.
    pub(in crate::balance) fn best_fit(
        &self,
        from: usize,
        desired: i64,
        most: i64,
        is_allowed: impl Fn(usize) -> bool,
    ) -> Option<usize> {
        let hosted = &self.brokers[from].hosted;
        let most = most.max(0);
        let middle = desired.min(self.brokers[from].bytes.load / hosted.len().max(1) as i64).min(most);
        let mut smaller = hosted.range((1, 0)..(middle + 1, 0)).rev().peekable();
        let mut larger = hosted.range((middle, usize::MAX)..=(most, usize::MAX)).peekable();
        std::iter::from_fn(|| match (smaller.peek(), larger.peek()) {
            (Some((less, _)), Some((more, _))) if *more > desired || middle - less <= more - middle => {
                smaller.next()
            }
            (Some(_), None) => smaller.next(),
            _ => larger.next(),
        })
        .map(|(_, partition)| *partition)
        .find(|partition| is_allowed(*partition))
    }
}

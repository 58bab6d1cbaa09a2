//! Finds what one broker can give to another without undoing an earlier rule.
//!
//! An *amount* is in the unit of the measure: bytes, replicas, or bytes per second. A rule counts as kept if the exchange does
//! not raise its [cost](crate::cluster::balance::shares::Gauge::cost).

use super::Measure;
use crate::cluster::balance::Threshold;
use crate::cluster::balance::draft::{Draft, Role};

/// A swap is sought for this many of the donor's heaviest partitions.
const SWAP_CANDIDATE_COUNT: usize = 32;

/// What a donor, `from`, should give to a receiver, `to`.
pub(super) struct Need<'a> {
    pub(super) measure: Measure,
    pub(super) from: usize,
    pub(super) to: usize,
    /// The amount that would bring a broker within its bounds.
    pub(super) desired: i64,
    /// The largest amount that helps.
    pub(super) amount_max: i64,
    /// The candidates if leaders move. Otherwise all replicas are.
    pub(super) led: Option<&'a LedPartitions>,
    /// The partitions that must stay.
    pub(super) fixed: &'a [usize],
}

/// A replica or leadership that the donor gives, and in a swap the one that it gets back.
#[derive(Clone, Copy)]
pub(super) struct Exchange {
    pub(super) from: usize,
    pub(super) to: usize,
    pub(super) given: usize,
    pub(super) returned: Option<usize>,
}

/// The partitions by leader and then by follower, as they were when a pass began.
pub(super) struct LedPartitions(Vec<Vec<Vec<usize>>>);

/// A partition that a broker could give, and the amount that would move with it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Offer {
    amount: i64,
    partition: usize,
}

impl LedPartitions {
    pub(super) fn new(draft: &Draft<'_>) -> Self {
        let broker_count = draft.brokers.len();
        let mut led = vec![vec![Vec::new(); broker_count]; broker_count];
        for (index, partition) in draft.partitions.iter().enumerate() {
            for follower in partition.replicas.iter().skip(1) {
                led[draft.leader(index)][*follower].push(index);
            }
        }
        Self(led)
    }
}

impl Need<'_> {
    /// How far an amount is from the ideal. Bytes are expensive to copy, so just enough should move. Traffic should leave both
    /// brokers level.
    fn misfit(&self, amount: i64) -> u64 {
        let ideal = if self.measure == Measure::Bytes { self.desired } else { self.amount_max / 2 };
        amount.abs_diff(ideal)
    }

    fn giving(&self, given: usize) -> Exchange {
        Exchange { from: self.from, to: self.to, given, returned: None }
    }
}

impl Draft<'_> {
    pub(super) fn find_move(&self, need: &Need<'_>) -> Option<Exchange> {
        let Need { from, to, .. } = *need;
        let is_allowed = |partition| {
            self.may_move(partition, from, to) && self.keeps_topic(partition, Role::Replica, from, to)
        };

        let given = match need.measure {
            Measure::Bytes => self.best_fit(from, need.desired, need.amount_max, is_allowed)?,
            Measure::Replicas => self.small_replicas(from, to).find(|partition| is_allowed(*partition))?,
            Measure::LeaderTraffic | Measure::ReplicaTraffic => self.best_traffic_offer(need)?.partition,
        };
        Some(need.giving(given))
    }

    /// Exchanges a heavy partition for one that is at least a quarter lighter, which keeps the counts.
    pub(super) fn find_swap(&self, need: &Need<'_>) -> Option<Exchange> {
        let mut donor_offers = self.offers(need, need.from, need.to);
        if donor_offers.is_empty() {
            return None;
        }
        donor_offers.sort_unstable();
        let receiver_offers = self.offers(need, need.to, need.from);

        for heavy in donor_offers.iter().rev().take(SWAP_CANDIDATE_COUNT) {
            let useful = self.amount_min(need.measure, need.from).max(heavy.amount / 4)..=need.amount_max;
            let swap_with =
                |light: &Offer| Exchange { returned: Some(light.partition), ..need.giving(heavy.partition) };

            let best = receiver_offers
                .iter()
                .filter(|light| useful.contains(&(heavy.amount - light.amount)))
                .filter(|light| self.keeps_rules(need.measure, swap_with(light)))
                .min_by_key(|light| need.misfit(heavy.amount - light.amount));
            if let Some(light) = best {
                return Some(swap_with(light));
            }
        }
        None
    }

    /// Less than this is not worth a move: a tenth of the donor's average replica.
    pub(super) fn amount_min(&self, measure: Measure, from: usize) -> i64 {
        let average = self.gauge(measure, from).load / self.brokers[from].replicas.load.max(1);
        (average / 10).max(1)
    }

    /// The donor's replicas that would leave the bytes of both brokers within their bounds, smallest first.
    fn small_replicas(&self, from: usize, to: usize) -> impl Iterator<Item = usize> {
        let donor = self.brokers[from].bytes;
        let receiver = self.brokers[to].bytes;
        let dispensable_bytes = donor.load - donor.bounds(Threshold::Stop).min;
        let acceptable_bytes = receiver.bounds(Threshold::Stop).max - receiver.load;
        let bytes_max = dispensable_bytes.min(acceptable_bytes).max(0);

        let small = self.brokers[from].hosted.iter().take_while(move |(bytes, _)| *bytes <= bytes_max);
        small.map(|(_, partition)| *partition)
    }

    fn best_traffic_offer(&self, need: &Need<'_>) -> Option<Offer> {
        let useful = self.amount_min(need.measure, need.from)..=need.amount_max;

        let mut offers = self.offers(need, need.from, need.to);
        offers.retain(|offer| useful.contains(&offer.amount));
        offers.sort_unstable_by_key(|offer| (need.misfit(offer.amount), offer.partition));
        offers.into_iter().find(|offer| self.keeps_rules(need.measure, need.giving(offer.partition)))
    }

    /// What the broker `from` could give to `to`.
    fn offers(&self, need: &Need<'_>, from: usize, to: usize) -> Vec<Offer> {
        let offer = |partition: usize| self.offer(need, partition, from, to);
        match need.led {
            Some(LedPartitions(led)) => led[from][to].iter().copied().filter_map(offer).collect(),
            None => self.brokers[from].hosted.iter().filter_map(|(_, partition)| offer(*partition)).collect(),
        }
    }

    fn offer(&self, need: &Need<'_>, index: usize, from: usize, to: usize) -> Option<Offer> {
        let partition = &self.partitions[index];
        if need.measure.is_traffic() && (partition.is_pinned || need.fixed.contains(&index)) {
            return None;
        }

        let is_leader = self.leader(index) == from;
        let is_possible = if need.measure == Measure::LeaderTraffic {
            is_leader && self.may_lead(index, to)
        } else {
            self.may_move(index, from, to)
        };
        if !is_possible {
            return None;
        }

        let amount = match need.measure {
            Measure::Bytes | Measure::Replicas => partition.bytes,
            Measure::LeaderTraffic => partition.traffic.leadership,
            Measure::ReplicaTraffic if is_leader => partition.traffic.on_leader(),
            Measure::ReplicaTraffic => partition.traffic.replica,
        };
        Some(Offer { amount, partition: index })
    }

    /// Whether an exchange keeps the rules that come before `measure`.
    fn keeps_rules(&self, measure: Measure, exchange: Exchange) -> bool {
        let keeps_replicas_spread = || self.keeps_topics(Role::Replica, exchange);
        let keeps_leaders =
            || self.keeps_leader_counts(exchange) && self.keeps_topics(Role::Leader, exchange);

        match measure {
            Measure::Bytes | Measure::Replicas => keeps_replicas_spread(),
            Measure::LeaderTraffic => keeps_leaders(),
            Measure::ReplicaTraffic => {
                self.may_copy_for_traffic(exchange) && keeps_replicas_spread() && keeps_leaders()
            }
        }
    }

    /// The given and the returned partition, each only if this role moves with it.
    fn moving(&self, role: Role, exchange: Exchange) -> (Option<usize>, Option<usize>) {
        let has_role =
            |partition: usize, broker: usize| role == Role::Replica || self.leader(partition) == broker;
        let given = Some(exchange.given).filter(|given| has_role(*given, exchange.from));
        let returned = exchange.returned.filter(|returned| has_role(*returned, exchange.to));
        (given, returned)
    }

    fn keeps_topics(&self, role: Role, exchange: Exchange) -> bool {
        let Exchange { from, to, .. } = exchange;
        let (given, returned) = self.moving(role, exchange);

        // A swap within one topic changes none of its counts.
        let topic = |partition: Option<usize>| self.partitions[partition?].topic;
        if topic(given) == topic(returned) {
            return true;
        }

        given.is_none_or(|given| self.keeps_topic(given, role, from, to))
            && returned.is_none_or(|returned| self.keeps_topic(returned, role, to, from))
    }

    fn keeps_leader_counts(&self, exchange: Exchange) -> bool {
        let (given, returned) = self.moving(Role::Leader, exchange);
        let net_count = i64::from(given.is_some()) - i64::from(returned.is_some());
        self.brokers[exchange.from].leaders.cost_of_giving(net_count, self.brokers[exchange.to].leaders) <= 0
    }

    /// Whether the copies are within the budget, and leave bytes and replica counts as even as they are.
    fn may_copy_for_traffic(&self, exchange: Exchange) -> bool {
        let given_bytes = self.partitions[exchange.given].bytes;
        let returned_bytes = exchange.returned.map_or(0, |returned| self.partitions[returned].bytes);
        if self.traffic_bytes + (given_bytes + returned_bytes) as u64 > self.options.traffic_bytes_max {
            return false;
        }

        let donor = &self.brokers[exchange.from];
        let receiver = &self.brokers[exchange.to];
        let net_count = if exchange.returned.is_some() { 0 } else { 1 };
        donor.bytes.cost_of_giving(given_bytes - returned_bytes, receiver.bytes) <= 0
            && donor.replicas.cost_of_giving(net_count, receiver.replicas) <= 0
    }

    /// Finds a replica that is not empty and has at most `desired_bytes`, or else the smallest one up to `bytes_max`. An average
    /// size is preferred, which keeps replica counts proportional.
    pub(in crate::cluster::balance) fn best_fit(
        &self,
        from: usize,
        desired_bytes: i64,
        bytes_max: i64,
        is_allowed: impl Fn(usize) -> bool,
    ) -> Option<usize> {
        let hosted = &self.brokers[from].hosted;
        let bytes_max = bytes_max.max(0);
        let average_bytes = self.brokers[from].bytes.load / hosted.len().max(1) as i64;
        let ideal_bytes = desired_bytes.min(average_bytes).min(bytes_max);

        // Walk outwards from the ideal size. The set is ordered by size and then by index.
        let mut smaller = hosted.range((1, 0)..(ideal_bytes + 1, 0)).rev().peekable();
        let mut larger = hosted.range((ideal_bytes, usize::MAX)..=(bytes_max, usize::MAX)).peekable();
        loop {
            let prefers_smaller = match (smaller.peek(), larger.peek()) {
                (Some((less, _)), Some((more, _))) => {
                    *more > desired_bytes || ideal_bytes - less <= more - ideal_bytes
                }
                (Some(_), None) => true,
                (None, _) => false,
            };

            let &(_, partition) = if prefers_smaller { smaller.next()? } else { larger.next()? };
            if is_allowed(partition) {
                return Some(partition);
            }
        }
    }
}

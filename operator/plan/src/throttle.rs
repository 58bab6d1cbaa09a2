//! How fast partitions are copied while they move.
//!
//! Kafka's throttle (KIP-73) counts all that a new replica gets, also what clients write meanwhile: under a fixed rate a busy
//! partition never arrives. So the rate is what clients write to the partitions that move, and on top of that a share of the
//! limit that the resource names. The share halves while replicas of other partitions are not in sync, and grows back step
//! by step once they are.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use model::{Instant, NodeId, TopicPartition};

/// How long a rate holds before its effect is looked at.
const INTERVAL: Duration = Duration::from_secs(10);
/// Into how many steps the limit is divided. One is always left, so that every move ends.
const STEPS: u64 = 8;

/// What is to be copied of a partition.
#[derive(Clone, Debug)]
pub struct Transfer {
    /// Its leader.
    pub from: NodeId,
    /// The replicas that do not have it yet.
    pub to: Vec<NodeId>,
    /// The size of the leader's log.
    pub bytes: u64,
    /// What these lack together, once it is under way.
    pub left_bytes: Option<u64>,
}

/// The transfers of a cluster, under way or to come.
pub type Transfers = BTreeMap<TopicPartition, Transfer>;

/// What is known of a cluster's load. It may be forgotten at any time.
#[derive(Debug)]
pub struct Throttle {
    /// How many of [`STEPS`] may be used.
    steps: u64,
    /// What the busiest broker sends or receives of the clients' writes.
    written_bytes_per_second: u64,
    /// The partitions that are under way, or have been.
    throttled: BTreeSet<TopicPartition>,
    /// The sizes of logs when they were last looked at.
    measured: Option<(Instant, BTreeMap<TopicPartition, u64>)>,
}

impl Default for Throttle {
    fn default() -> Self {
        Self { steps: STEPS, written_bytes_per_second: 0, throttled: BTreeSet::new(), measured: None }
    }
}

impl Throttle {
    /// Takes note of the load; `is_strained` says that replicas lag behind which the rate does not hold for.
    pub fn adapt(&mut self, now: Instant, transfers: &Transfers, is_strained: bool) {
        let under_way = transfers.iter().filter(|(_, transfer)| transfer.left_bytes.is_some());
        self.throttled.extend(under_way.clone().map(|(at, _)| at.clone()));
        if let Some((then, sizes)) = &self.measured {
            let passed = now.saturating_since(*then);
            if passed < INTERVAL {
                return;
            }
            let grown = under_way
                .filter_map(|(at, transfer)| Some((transfer, transfer.bytes.checked_sub(*sizes.get(at)?)?)));
            self.written_bytes_per_second = of_busiest(grown) / passed.as_secs();
            self.steps = if is_strained { self.steps / 2 } else { self.steps + 1 }.clamp(1, STEPS);
        }
        self.measured =
            Some((now, transfers.iter().map(|(at, transfer)| (at.clone(), transfer.bytes)).collect()));
    }

    /// Whether the rate holds for any replica of a partition that lags: it does until the last of all moves has ended.
    pub fn holds_for(&self, at: &TopicPartition) -> bool {
        self.throttled.contains(at)
    }

    /// The rate of every broker, where the resource allows `limit` bytes a second.
    pub fn bytes_per_second(&self, limit: u64) -> u64 {
        self.share(limit).saturating_add(self.written_bytes_per_second)
    }

    /// How long the busiest broker needs at that rate.
    pub fn seconds_left(&self, limit: u64, transfers: &Transfers) -> u64 {
        let left = transfers.values().map(|transfer| {
            let of_each = |left: u64| left / transfer.to.len().max(1) as u64;
            (transfer, transfer.left_bytes.map_or(transfer.bytes, of_each))
        });
        of_busiest(left).div_ceil(self.share(limit))
    }

    fn share(&self, limit: u64) -> u64 {
        (limit.saturating_mul(self.steps) / STEPS).max(1)
    }
}

/// The most that one broker sends, or receives, where each new replica of a transfer gets so many bytes.
fn of_busiest<'a>(transfers: impl Iterator<Item = (&'a Transfer, u64)>) -> u64 {
    let (mut sent, mut received) = (BTreeMap::<NodeId, u64>::new(), BTreeMap::new());
    for (transfer, bytes) in transfers {
        for to in &transfer.to {
            *sent.entry(transfer.from).or_default() += bytes;
            *received.entry(*to).or_default() += bytes;
        }
    }
    sent.into_values().chain(received.into_values()).max().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use model::PartitionIndex;
    use proptest::prelude::*;

    use super::*;

    const LIMIT: u64 = 800;

    fn at(second: u64) -> Instant {
        Instant::from_origin(Duration::from_secs(second))
    }

    fn one(to: &[i32], bytes: u64, left_bytes: Option<u64>) -> Transfers {
        let to = to.iter().copied().map(NodeId).collect();
        [(TopicPartition::new("t", PartitionIndex(0)), Transfer { from: NodeId(0), to, bytes, left_bytes })]
            .into()
    }

    #[test]
    fn the_rate_falls_fast_under_strain_and_comes_back_slowly() {
        let mut throttle = Throttle::default();
        let rates =
            [(0, true), (5, true), (10, true), (20, true), (30, true), (40, true), (50, false), (60, false)];
        let rates = rates.map(|(second, is_strained)| {
            throttle.adapt(at(second), &one(&[1], 9_000, Some(9_000)), is_strained);
            throttle.bytes_per_second(LIMIT)
        });
        assert_eq!(rates, [800, 800, 400, 200, 100, 100, 200, 300]);
    }

    #[test]
    fn a_leader_needs_twice_as_long_for_two_copies() {
        let left = |to, left_bytes| Throttle::default().seconds_left(LIMIT, &one(to, 8_000, left_bytes));
        assert_eq!([left(&[1], None), left(&[1, 2], None), left(&[1, 2], Some(1_600))], [10, 20, 2]);
    }

    proptest! {
        /// However much clients write and whenever others lag, a copy catches up, and never faster than the limit.
        #[test]
        fn every_move_ends(written in 0..10 * LIMIT, mut bytes in 1..100 * LIMIT, strains: u64) {
            let (mut throttle, mut copied, mut second) = (Throttle::default(), 0, 0);
            while copied < bytes {
                let is_strained = strains >> (second / 10 % 64) & 1 == 1;
                throttle.adapt(at(second), &one(&[1], bytes, Some(bytes - copied)), is_strained);
                let rate = throttle.bytes_per_second(LIMIT);
                prop_assert!(rate <= LIMIT + written && second < 2_000);
                (bytes, copied, second) = (bytes + written, copied + rate, second + 1);
            }
        }
    }
}

//! The replication throttle for partition reassignments.
//!
//! Kafka's throttle (KIP-73) counts everything that a new replica fetches, including what clients produce meanwhile, so
//! under a fixed rate a busy partition never catches up. The rate here is therefore the produce rate of the reassigned
//! partitions plus a share of the limit in the resource's spec. The share halves while replicas of other partitions are
//! out of sync, and grows back step by step once they are in sync.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use model::{Instant, NodeId, TopicPartition};

/// How long a rate stays in effect before it is adjusted.
const INTERVAL: Duration = Duration::from_secs(10);
/// The number of steps into which the limit is divided. At least one is always used, so that every reassignment finishes.
const STEPS: u64 = 8;

/// The copying that one partition's reassignment requires.
#[derive(Clone, Debug)]
pub struct Transfer {
    /// The partition's leader.
    pub from: NodeId,
    /// The replicas that have yet to catch up.
    pub to: Vec<NodeId>,
    /// The size of the leader's log.
    pub bytes: u64,
    /// The total lag of those replicas; `None` until the reassignment has started.
    pub remaining_bytes: Option<u64>,
}

/// A cluster's running and pending transfers.
pub type Transfers = BTreeMap<TopicPartition, Transfer>;

/// The measured load of a cluster. This state can safely be lost at any time.
#[derive(Debug)]
pub struct Throttle {
    /// How many of [`STEPS`] may be used.
    steps: u64,
    /// The produce traffic that the busiest broker sends to new replicas or receives as one.
    written_bytes_per_second: u64,
    /// The partitions whose reassignment is running or has run.
    throttled: BTreeSet<TopicPartition>,
    /// The time of the last measurement, and the log sizes then.
    measured: Option<(Instant, BTreeMap<TopicPartition, u64>)>,
}

impl Default for Throttle {
    fn default() -> Self {
        Self { steps: STEPS, written_bytes_per_second: 0, throttled: BTreeSet::new(), measured: None }
    }
}

impl Throttle {
    /// Measures the load and adjusts the rate. `others_lag` means that unthrottled replicas are out of sync.
    pub fn adapt(&mut self, now: Instant, transfers: &Transfers, others_lag: bool) {
        let running = transfers.iter().filter(|(_, transfer)| transfer.remaining_bytes.is_some());
        self.throttled.extend(running.clone().map(|(partition, _)| partition.clone()));
        if let Some((then, sizes)) = &self.measured {
            let elapsed = now.saturating_since(*then);
            if elapsed < INTERVAL {
                return;
            }
            let grown = running.filter_map(|(partition, transfer)| {
                Some((transfer, transfer.bytes.checked_sub(*sizes.get(partition)?)?))
            });
            self.written_bytes_per_second = busiest_broker_bytes(grown) / elapsed.as_secs();
            self.steps = if others_lag { self.steps / 2 } else { self.steps + 1 }.clamp(1, STEPS);
        }

        self.measured = Some((
            now,
            transfers.iter().map(|(partition, transfer)| (partition.clone(), transfer.bytes)).collect(),
        ));
    }

    /// Whether the throttle applies to a partition's lagging replicas. It does until the last reassignment has finished.
    pub fn applies_to(&self, partition: &TopicPartition) -> bool {
        self.throttled.contains(partition)
    }

    /// The throttle rate for every broker, given the spec's `limit` in bytes per second.
    pub fn bytes_per_second(&self, limit: u64) -> u64 {
        self.share(limit).saturating_add(self.written_bytes_per_second)
    }

    /// The time that the busiest broker needs to finish at that rate.
    pub fn seconds_left(&self, limit: u64, transfers: &Transfers) -> u64 {
        let left = transfers.values().map(|transfer| {
            let per_replica = |left: u64| left / transfer.to.len().max(1) as u64;
            (transfer, transfer.remaining_bytes.map_or(transfer.bytes, per_replica))
        });
        busiest_broker_bytes(left).div_ceil(self.share(limit))
    }

    fn share(&self, limit: u64) -> u64 {
        (limit.saturating_mul(self.steps) / STEPS).max(1)
    }
}

/// The most bytes that any broker sends or receives, given the bytes for each new replica of each transfer.
fn busiest_broker_bytes<'a>(transfers: impl Iterator<Item = (&'a Transfer, u64)>) -> u64 {
    let mut sent = BTreeMap::<NodeId, u64>::new();
    let mut received = BTreeMap::new();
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

    fn one(to: &[i32], bytes: u64, remaining_bytes: Option<u64>) -> Transfers {
        let to = to.iter().copied().map(NodeId).collect();
        [(
            TopicPartition::new("t", PartitionIndex(0)),
            Transfer { from: NodeId(0), to, bytes, remaining_bytes },
        )]
        .into()
    }

    #[test]
    fn the_rate_drops_fast_while_others_lag_and_recovers_slowly() {
        let mut throttle = Throttle::default();
        let rates =
            [(0, true), (5, true), (10, true), (20, true), (30, true), (40, true), (50, false), (60, false)];
        let rates = rates.map(|(second, others_lag)| {
            throttle.adapt(at(second), &one(&[1], 9_000, Some(9_000)), others_lag);
            throttle.bytes_per_second(LIMIT)
        });
        assert_eq!(rates, [800, 800, 400, 200, 100, 100, 200, 300]);
    }

    #[test]
    fn a_leader_needs_twice_as_long_for_two_copies() {
        let left =
            |to, remaining_bytes| Throttle::default().seconds_left(LIMIT, &one(to, 8_000, remaining_bytes));
        assert_eq!([left(&[1], None), left(&[1, 2], None), left(&[1, 2], Some(1_600))], [10, 20, 2]);
    }

    proptest! {
        /// Whatever the produce rate and whenever other replicas lag, a new replica catches up, never faster than the
        /// limit.
        #[test]
        fn every_reassignment_finishes(written in 0..10 * LIMIT, mut bytes in 1..100 * LIMIT, lag_pattern: u64) {
            let mut throttle = Throttle::default();
            let mut copied = 0;
            let mut second = 0;
            while copied < bytes {
                let others_lag = lag_pattern >> (second / 10 % 64) & 1 == 1;
                throttle.adapt(at(second), &one(&[1], bytes, Some(bytes - copied)), others_lag);
                let rate = throttle.bytes_per_second(LIMIT);
                prop_assert!(rate <= LIMIT + written && second < 2_000);
                (bytes, copied, second) = (bytes + written, copied + rate, second + 1);
            }
        }
    }
}

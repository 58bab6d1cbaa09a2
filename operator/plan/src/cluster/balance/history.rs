//! The recent rebalances of a cluster: what they have spent of the daily budget, and which partitions they have moved.
//!
//! The cluster's status stores the history, so that a restarted operator keeps to the same limits.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use api::{BalancingHistory, Cooldown, TrafficCopy};
use jiff::Timestamp;
use model::{Instant, PartitionIndex, TopicPartition};

use super::Partitions;

/// How long a partition stays where it was moved.
const COOLDOWN: Duration = Duration::from_secs(6 * 3600);
const BUDGET_PERIOD: Duration = Duration::from_secs(24 * 3600);
/// These two keep the stored cooldowns below about 40 KiB.
const STORED_ENTRY_COUNT_MAX: usize = 100;
const STORED_PARTITION_COUNT_MAX: usize = 2000;

#[derive(Clone, Debug, Default)]
pub(super) struct History {
    clocks: Clocks,
    /// Until when each copy for traffic counts, and its bytes.
    traffic_copies: Vec<(Instant, u64)>,
    pinned_until: BTreeMap<TopicPartition, Instant>,
    /// Set if an earlier process has moved more partitions than the status can list.
    all_pinned_until: Option<Instant>,
}

/// One moment on both clocks. It is read only once, so that the stored times do not change with every status.
#[derive(Clone, Copy, Debug, Default)]
struct Clocks {
    monotonic: Instant,
    wall: Timestamp,
}

impl History {
    pub(super) fn from_status(stored: &BalancingHistory, now: Instant, wall_clock: Timestamp) -> Self {
        let clocks = Clocks { monotonic: now, wall: wall_clock };
        let mut history = Self { clocks, ..Self::default() };

        for copy in &stored.traffic_copies {
            history.traffic_copies.push((clocks.parse(&copy.until, BUDGET_PERIOD), copy.bytes));
        }
        for Cooldown { topic, partitions, until } in &stored.cooldowns {
            let until = clocks.parse(until, COOLDOWN);
            for index in partitions {
                history.pinned_until.insert(TopicPartition::new(topic, PartitionIndex(*index)), until);
            }
        }
        history.all_pinned_until = stored.cooldown_until.as_ref().map(|until| clocks.parse(until, COOLDOWN));
        history
    }

    pub(super) fn to_status(&self, now: Instant) -> BalancingHistory {
        let mut stored = BalancingHistory::default();
        for &(until, bytes) in self.traffic_copies.iter().filter(|(until, _)| *until > now) {
            stored.traffic_copies.push(TrafficCopy { bytes, until: self.clocks.format(until) });
        }

        let mut entries: BTreeMap<(Instant, &String), Vec<i32>> = BTreeMap::new();
        for (partition, until) in self.pinned_until.iter().filter(|(_, until)| **until > now) {
            entries.entry((*until, &partition.topic)).or_default().push(partition.partition.0);
        }

        let mut all_until = self.all_pinned_until.filter(|until| *until > now);
        let partition_count: usize = entries.values().map(Vec::len).sum();
        if entries.len() > STORED_ENTRY_COUNT_MAX || partition_count > STORED_PARTITION_COUNT_MAX {
            all_until = all_until.max(self.pinned_until.values().max().copied());
            entries.clear();
        }

        stored.cooldown_until = all_until.map(|until| self.clocks.format(until));
        for ((until, topic), partitions) in entries {
            stored.cooldowns.push(Cooldown {
                topic: topic.clone(),
                partitions,
                until: self.clocks.format(until),
            });
        }
        stored
    }

    /// Forgets what no longer limits a rebalance.
    pub(super) fn expire(&mut self, now: Instant) {
        self.traffic_copies.retain(|(until, _)| *until > now);
        self.pinned_until.retain(|_, until| *until > now);
        self.all_pinned_until.take_if(|until| *until <= now);
    }

    pub(super) fn spend(&mut self, bytes: u64, now: Instant) {
        self.traffic_copies.push((now + BUDGET_PERIOD, bytes));
    }

    pub(super) fn spent_bytes(&self) -> u64 {
        self.traffic_copies.iter().map(|(_, bytes)| *bytes).fold(0, u64::saturating_add)
    }

    /// Starts the cooldown of those partitions that have none.
    pub(super) fn pin(&mut self, partitions: Vec<TopicPartition>, now: Instant) {
        for partition in partitions {
            self.pinned_until.entry(partition).or_insert(now + COOLDOWN);
        }
    }

    /// Starts the cooldown of all these partitions again.
    pub(super) fn pin_again(&mut self, partitions: Vec<TopicPartition>, now: Instant) {
        self.pinned_until.extend(partitions.into_iter().map(|partition| (partition, now + COOLDOWN)));
    }

    /// The partitions that stay where they are.
    pub(super) fn pinned(&self, all: &Partitions) -> BTreeSet<TopicPartition> {
        if self.all_pinned_until.is_some() {
            return all.keys().cloned().collect();
        }
        self.pinned_until.keys().cloned().collect()
    }
}

impl Clocks {
    /// The end of a period. A time that is unreadable or too far ahead, as from a wrong clock, counts as one whole period.
    fn parse(self, until: &str, period: Duration) -> Instant {
        let Ok(until) = until.parse::<Timestamp>() else { return self.monotonic + period };
        let left = Duration::try_from(until.duration_since(self.wall)).unwrap_or_default();
        self.monotonic + left.min(period)
    }

    fn format(self, time: Instant) -> String {
        let whole_seconds = Duration::from_secs(time.saturating_since(self.monotonic).as_secs());
        self.wall.checked_add(whole_seconds).unwrap_or(Timestamp::MAX).to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::balance::PlacedPartition;

    fn hour(count: u64) -> Instant {
        Instant::from_origin(Duration::from_secs(count * 3600))
    }

    #[test]
    fn cooldowns_end_at_the_same_time_after_a_restart_however_many_they_are() {
        let placed = PlacedPartition { replicas: Vec::new(), replication_factor: 1, bytes: 0 };
        let names = (0..3000).map(|index| TopicPartition::new("t", PartitionIndex(index)));
        let all: Partitions = names.map(|name| (name, placed.clone())).collect();

        for (moved, pinned) in [(2000, 2000), (2001, 3000)] {
            let mut history = History::default();
            history.pin(all.keys().take(moved).cloned().collect(), hour(0));
            let stored = history.to_status(hour(0));

            let mut resumed = History::from_status(&stored, hour(0), "1970-01-01T04:00:00Z".parse().unwrap());
            resumed.expire(hour(1));
            assert_eq!(resumed.pinned(&all).len(), pinned);
            assert_eq!(resumed.to_status(hour(1)), stored);

            assert_eq!(resumed.to_status(hour(2)), BalancingHistory::default());
            resumed.expire(hour(2));
            assert_eq!(resumed.pinned(&all).len(), 0);
        }
    }

    #[test]
    fn a_wrong_time_counts_for_one_period() {
        for until in ["9000-01-01T00:00:00Z", "tomorrow"] {
            assert_eq!(Clocks::default().parse(until, BUDGET_PERIOD), hour(24));
        }
    }
}

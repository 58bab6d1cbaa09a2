//! Turns the brokers' counters into average rates. They are kept by partition, so a partition's history follows its moves.
//!
//! Each counter has two averages. The *recent* one is over a sliding window of five-minute buckets. The *usual* one decays
//! exponentially over hours, which hides bursts.

use std::collections::BTreeMap;
use std::time::Duration;

use model::{ClientTraffic, Instant, NodeId, TopicPartition};

/// A broker with less traffic is never overloaded.
pub(super) const IGNORED_BYTES_PER_SECOND: i64 = 1 << 20;
/// The time over which recent traffic is averaged.
pub(super) const WINDOW: Duration = Duration::from_secs(30 * 60);
/// The time constant of the usual traffic.
const USUAL_SECONDS: f64 = 6.0 * 3600.0;
const BUCKET_SECONDS: f64 = 300.0;
/// The buckets of a window, and the one that is being filled.
const BUCKET_COUNT: usize = 7;

/// Bytes per second between clients and brokers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Rates {
    /// What each partition's leader receives and sends.
    pub partitions: BTreeMap<TopicPartition, [u64; 2]>,
    /// What stays with a broker whatever moves, such as its consumers' fetches from followers.
    pub brokers: BTreeMap<NodeId, u64>,
}

/// The measured traffic of a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Traffic {
    /// The average of the last 30 minutes, which a plan evens out.
    pub recent: Rates,
    /// The average of several hours, which must show an imbalance too.
    pub usual: Rates,
}

/// The bytes per second that a partition causes on its brokers.
#[derive(Clone, Copy, Default)]
pub(super) struct TrafficLoad {
    /// Every replica receives the records.
    pub(super) replica: i64,
    /// The leader also sends them to its followers and consumers.
    pub(super) leadership: i64,
}

impl TrafficLoad {
    pub(super) fn on_leader(self) -> i64 {
        self.replica + self.leadership
    }

    /// The load on the broker at this position in the list of replicas.
    pub(super) fn on_replica(self, position: usize) -> i64 {
        if position == 0 { self.on_leader() } else { self.replica }
    }

    pub(super) fn total(self, replica_count: usize) -> i64 {
        self.replica * replica_count as i64 + self.leadership
    }
}

impl Rates {
    pub(super) fn traffic_load(&self, partition: &TopicPartition, replica_count: usize) -> TrafficLoad {
        let [bytes_in, bytes_out] =
            self.partitions.get(partition).map_or([0; 2], |it| it.map(|rate| rate as i64));
        TrafficLoad { replica: bytes_in, leadership: bytes_out + bytes_in * (replica_count as i64 - 1) }
    }

    pub(super) fn for_broker(&self, broker: NodeId) -> i64 {
        self.brokers.get(&broker).map_or(0, |rate| *rate as i64)
    }

    /// Charges the traffic of a partition that is not planned to its brokers.
    pub(super) fn charge_to_brokers(&mut self, partition: &TopicPartition, replicas: &[NodeId]) {
        let traffic_load = self.traffic_load(partition, replicas.len());
        for (position, broker) in replicas.iter().enumerate() {
            *self.brokers.entry(*broker).or_default() += traffic_load.on_replica(position) as u64;
        }
    }
}

/// The samples of one cluster.
#[derive(Clone, Debug, Default)]
pub struct Meter {
    last: Option<(Instant, BTreeMap<NodeId, ClientTraffic>)>,
    /// The time that each bucket covers, the newest first.
    seconds: [f64; BUCKET_COUNT],
    total_seconds: f64,
    partitions: BTreeMap<TopicPartition, [History; 2]>,
    followers: BTreeMap<NodeId, History>,
}

#[derive(Clone, Copy, Debug, Default)]
struct History {
    bytes: [f32; BUCKET_COUNT],
    usual_rate: f32,
}

impl Meter {
    /// Adds the counters of all brokers. An interval in which a broker started or left is not counted.
    pub fn record(&mut self, now: Instant, sample: BTreeMap<NodeId, ClientTraffic>) {
        if let Some((time, before)) = self.last.take() {
            let interval = now.saturating_since(time);
            let is_continuous = before.keys().eq(sample.keys())
                && before
                    .values()
                    .zip(sample.values())
                    .all(|(old, new)| new.elapsed >= old.elapsed.max(interval));
            if interval > 2 * WINDOW {
                *self = Self::default();
            } else if is_continuous && !interval.is_zero() {
                self.add(interval.as_secs_f64(), &before, &sample);
            }
        }
        self.last = Some((now, sample));
    }

    fn add(
        &mut self,
        seconds: f64,
        before: &BTreeMap<NodeId, ClientTraffic>,
        after: &BTreeMap<NodeId, ClientTraffic>,
    ) {
        self.total_seconds += seconds;
        let memory_seconds = self.total_seconds.min(USUAL_SECONDS);
        let rolls = self.seconds[0] >= BUCKET_SECONDS;
        for history in self.partitions.values_mut().flatten().chain(self.followers.values_mut()) {
            history.usual_rate *= (1.0 - seconds / memory_seconds) as f32;
            if rolls {
                roll(&mut history.bytes);
            }
        }

        if rolls {
            roll(&mut self.seconds);
        }

        self.seconds[0] += seconds;
        // A lower counter is that of a new replica.
        let count = |history: &mut History, old: u64, new: u64| {
            let bytes = new.checked_sub(old).unwrap_or(new) as f32;
            history.bytes[0] += bytes;
            history.usual_rate += bytes / memory_seconds as f32;
        };

        for ((broker, old), new) in before.iter().zip(after.values()) {
            count(self.followers.entry(*broker).or_default(), old.follower_bytes_out, new.follower_bytes_out);
            for (partition, new) in
                new.led.iter().filter(|(partition, new)| old.led.get(partition) != Some(new))
            {
                let old = old.led.get(partition).copied().unwrap_or_default();
                let [bytes_in, bytes_out] = self.partitions.entry(partition.clone()).or_default();
                count(bytes_in, old[0], new[0]);
                count(bytes_out, old[1], new[1]);
            }
        }

        self.partitions.retain(|_, both| both.iter().any(|it| it.usual_rate >= 1.0));
    }

    /// Whether the samples cover `duration`, and the last one is not older than a window.
    pub(super) fn covers(&self, duration: Duration, now: Instant) -> bool {
        self.total_seconds > 0.0
            && self.total_seconds >= duration.as_secs_f64()
            && self.last.as_ref().is_some_and(|(time, _)| now <= *time + WINDOW)
    }

    /// The averages, if the samples cover `duration`.
    pub fn traffic(&self, duration: Duration, now: Instant) -> Option<Traffic> {
        if !self.covers(duration, now) {
            return None;
        }

        // The fewest buckets that make a window.
        let covered = |count: usize| self.seconds[..count].iter().sum::<f64>();
        let count =
            (1..BUCKET_COUNT).find(|count| covered(*count) >= WINDOW.as_secs_f64()).unwrap_or(BUCKET_COUNT);

        let rates = |rate: &dyn Fn(History) -> u64| Rates {
            partitions: self
                .partitions
                .iter()
                .map(|(partition, both)| (partition.clone(), both.map(rate)))
                .collect(),
            brokers: self.followers.iter().map(|(broker, history)| (*broker, rate(*history))).collect(),
        };
        let recent_rate =
            |history: History| f64::from(history.bytes[..count].iter().sum::<f32>()) / covered(count);
        Some(Traffic {
            recent: rates(&|history| recent_rate(history) as u64),
            usual: rates(&|history| history.usual_rate as u64),
        })
    }
}

/// Drops the oldest bucket, and starts an empty one.
fn roll<T: Default>(buckets: &mut [T]) {
    buckets.rotate_right(1);
    buckets[0] = T::default();
}

//! Where the time of requests goes, in the phases that Apache Kafka reports.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// Buckets of a histogram: powers of two of microseconds, from 1 µs to over half an hour.
const BUCKET_COUNT: usize = 32;

/// A part of a request's life.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    /// Waiting for request memory, or behind earlier requests of its connection.
    Queue,
    /// In its handler, until it has a response or has to wait.
    Local,
    /// Waiting for followers, records, the controller, a group or the disk.
    Remote,
    /// Its response waits for earlier responses of its connection.
    ResponseQueue,
    /// Its response is written to the socket.
    ResponseSend,
    /// The sum of the phases above.
    Total,
    /// After the response, the connection is not read because of a quota.
    Throttle,
}

const PHASE_COUNT: usize = Phase::Throttle as usize + 1;

#[derive(Debug, Default)]
struct Histogram {
    /// The first bucket is not counted: it has all requests that the others lack.
    buckets: [AtomicU64; BUCKET_COUNT],
    sum_micros: AtomicU64,
}

/// A histogram for each phase of one API's requests. They are allocated at the first request.
#[derive(Debug, Default)]
pub struct RequestTimes {
    count: AtomicU64,
    phases: OnceLock<Box<[Histogram; PHASE_COUNT]>>,
}

impl RequestTimes {
    /// Counts one request. A phase that is not listed took no time; those below a microsecond cost no write.
    pub fn record(&self, times: &[(Phase, Duration)]) {
        let phases = self.phases.get_or_init(Box::default);
        self.count.fetch_add(1, Ordering::Relaxed);
        for (phase, time) in times {
            let histogram = &phases[*phase as usize];
            let micros = time.as_micros() as u64;
            if micros > 0 {
                let bucket = (micros.ilog2() as usize + 1).min(BUCKET_COUNT - 1);
                histogram.buckets[bucket].fetch_add(1, Ordering::Relaxed);
                histogram.sum_micros.fetch_add(micros, Ordering::Relaxed);
            }
        }
    }

    /// The times of one phase so far.
    pub fn get(&self, phase: Phase) -> Durations {
        let Some(phases) = self.phases.get() else { return Durations::default() };
        let Histogram { buckets, sum_micros } = &phases[phase as usize];
        Durations {
            buckets: std::array::from_fn(|bucket| buckets[bucket].load(Ordering::Relaxed)),
            sum_micros: sum_micros.load(Ordering::Relaxed),
            count: self.count.load(Ordering::Relaxed),
        }
    }
}

/// A snapshot of a histogram of durations.
#[derive(Clone, Copy, Debug, Default)]
pub struct Durations {
    buckets: [u64; BUCKET_COUNT],
    sum_micros: u64,
    count: u64,
}

impl Durations {
    /// How many were recorded.
    pub fn count(&self) -> u64 {
        self.count
    }

    /// Their sum.
    pub fn sum(&self) -> Duration {
        Duration::from_micros(self.sum_micros)
    }

    /// Those that were recorded after the snapshot `earlier`.
    pub fn since(&self, earlier: &Self) -> Self {
        Self {
            buckets: std::array::from_fn(|bucket| {
                self.buckets[bucket].saturating_sub(earlier.buckets[bucket])
            }),
            sum_micros: self.sum_micros.saturating_sub(earlier.sum_micros),
            count: self.count.saturating_sub(earlier.count),
        }
    }

    /// The given quantile (0 to 1), accurate to a factor of two; zero if nothing was recorded.
    pub fn quantile(&self, quantile: f64) -> Duration {
        let longer_count_max = self.count.saturating_sub((self.count as f64 * quantile).ceil() as u64);
        let mut seen = 0;
        for (bucket, count) in self.buckets.iter().enumerate().rev() {
            seen += count;
            if seen > longer_count_max {
                return Duration::from_micros((1 << bucket) - 1);
            }
        }
        Duration::ZERO
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantiles_are_right_to_a_factor_of_two() {
        let times = RequestTimes::default();
        assert_eq!(times.get(Phase::Local).quantile(0.5), Duration::ZERO);
        (1..=1000).for_each(|micros| times.record(&[(Phase::Local, Duration::from_micros(micros))]));
        let local = times.get(Phase::Local);
        assert_eq!((local.count(), local.sum().as_micros()), (1000, 500_500));
        assert_eq!([0.5, 0.99].map(|quantile| local.quantile(quantile).as_micros()), [511, 1023]);

        (0..9).for_each(|_| times.record(&[]));
        times.record(&[(Phase::Local, Duration::from_micros(5))]);
        let recent = times.get(Phase::Local).since(&local);
        assert_eq!([0.5, 0.99].map(|quantile| recent.quantile(quantile).as_micros()), [0, 7]);
        assert_eq!(
            (times.get(Phase::Remote).count(), times.get(Phase::Remote).sum()),
            (1010, Duration::ZERO)
        );
    }
}

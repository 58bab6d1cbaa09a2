//! How much of their quotas clients have used: a token bucket for each budget.

use std::collections::BTreeMap;
use std::hash::BuildHasher;
use std::time::Duration;

use model::Instant;

use super::{Quota, QuotaKind};

/// The most budgets that are tracked. Clients choose their ids, so beyond this all new budgets of a kind share one bucket.
const BUCKET_COUNT_MAX: usize = 100_000;
/// How often buckets that have filled up again are dropped.
const SWEEP_INTERVAL: Duration = Duration::from_secs(10);
/// Throttle times are 32-bit milliseconds.
const THROTTLE_MAX: Duration = Duration::from_millis(i32::MAX as u64);

/// What was consumed and is not yet paid off at the quota's rate.
#[derive(Debug)]
struct Bucket {
    consumed: f64,
    rate: f64,
    updated: Instant,
}

impl Bucket {
    fn consumed_at(&self, now: Instant) -> f64 {
        (self.consumed - self.rate * now.saturating_since(self.updated).as_secs_f64()).max(0.0)
    }
}

/// The usage of all budgets on one node.
#[derive(Debug)]
pub struct Usage {
    burst: Duration,
    /// Keyed by a hash of the names, so that a bucket's size does not depend on them.
    hasher: foldhash::quality::FixedState,
    buckets: BTreeMap<(QuotaKind, u64), Bucket>,
    next_sweep: Instant,
}

impl Usage {
    /// A client that was idle may use `burst` times its rate at once. `seed` is random.
    pub fn new(burst: Duration, seed: u64, now: Instant) -> Self {
        let hasher = foldhash::quality::FixedState::with_seed(seed);
        Self { burst, hasher, buckets: BTreeMap::new(), next_sweep: now + SWEEP_INTERVAL }
    }

    /// Adds `amount` (negative to refund it) to the quota's usage, and returns how long its clients must pause.
    pub fn record(&mut self, quota: &Quota<'_>, amount: f64, now: Instant) -> Duration {
        let rate = quota.rate;
        let excess = self.add(quota, amount, now) - rate * self.burst.as_secs_f64();
        if excess <= 0.0 {
            return Duration::ZERO;
        }
        Duration::try_from_secs_f64(excess / rate).map_or(THROTTLE_MAX, |pause| pause.min(THROTTLE_MAX))
    }

    /// How much may be used before the quota is exceeded; negative if it is exceeded already.
    pub fn remaining(&mut self, quota: &Quota<'_>, now: Instant) -> f64 {
        quota.rate * self.burst.as_secs_f64() - self.add(quota, 0.0, now)
    }

    fn add(&mut self, quota: &Quota<'_>, amount: f64, now: Instant) -> f64 {
        if now >= self.next_sweep {
            self.buckets.retain(|_, bucket| bucket.consumed_at(now) > 0.0);
            self.next_sweep = now + SWEEP_INTERVAL;
        }

        let mut key = (quota.kind, self.hasher.hash_one((quota.user, quota.client)));
        if self.buckets.len() >= BUCKET_COUNT_MAX && !self.buckets.contains_key(&key) {
            key.1 = 0;
        }

        let bucket =
            self.buckets.entry(key).or_insert(Bucket { consumed: 0.0, rate: quota.rate, updated: now });
        *bucket =
            Bucket { consumed: (bucket.consumed_at(now) + amount).max(0.0), rate: quota.rate, updated: now };
        bucket.consumed
    }
}

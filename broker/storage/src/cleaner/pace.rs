//! The rate limit of a cleaning pass, and its progress.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use env::Env;
use model::Instant;
use records::PAUSE_BYTES;

/// A pass checks the clock after the bytes of this many seconds.
const STEP_SECONDS: f64 = 0.01;
/// How much of the time that it has spent below its rate a pass may make up for.
const CREDIT_SECONDS: f64 = 0.1;
/// How often a throttled pass checks whether its rate has changed.
const SLEEP_SECONDS_MAX: f64 = 1.0;

/// What a pass shares with the task that has started it.
#[derive(Debug, Default)]
pub struct CleanerPace {
    /// The bits of an `f64`.
    bytes_per_second_max: AtomicU64,
    step_count: AtomicU64,
}

impl CleanerPace {
    /// A pace of at most this many bytes read and written per second.
    pub fn new(bytes_per_second_max: f64) -> Arc<Self> {
        let pace = Arc::<Self>::default();
        pace.set_rate(bytes_per_second_max);
        pace
    }

    /// Changes the rate, which is at least one byte per second.
    pub fn set_rate(&self, bytes_per_second_max: f64) {
        let rate = if bytes_per_second_max >= 1.0 { bytes_per_second_max.min(f64::MAX) } else { 1.0 };
        self.bytes_per_second_max.store(rate.to_bits(), Ordering::Relaxed);
    }

    /// A number that grows while the pass works or is throttled, and stands still while it waits for its disk.
    pub fn step_count(&self) -> u64 {
        self.step_count.load(Ordering::Relaxed)
    }

    fn rate(&self) -> f64 {
        f64::from_bits(self.bytes_per_second_max.load(Ordering::Relaxed))
    }
}

/// Throttles the cleaner's reads and writes, and yields to other tasks.
pub(super) struct Throttler<E: Env> {
    env: E,
    pace: Arc<CleanerPace>,
    /// The bytes in excess of the rate; negative if the pass is below it.
    debt_bytes: f64,
    /// When the debt was computed.
    debt_time: Instant,
    /// The bytes since the pass last yielded, which are not in the debt yet.
    unpaused_bytes: usize,
}

impl<E: Env> Throttler<E> {
    pub fn new(env: &E, pace: Arc<CleanerPace>) -> Self {
        Self { env: env.clone(), pace, debt_bytes: 0.0, debt_time: env.now(), unpaused_bytes: 0 }
    }

    /// Counts `size_bytes` of work, and waits while the pass is above its rate.
    pub async fn throttle(&mut self, size_bytes: usize) {
        self.unpaused_bytes += size_bytes;
        if self.unpaused_bytes < PAUSE_BYTES.min((self.pace.rate() * STEP_SECONDS) as usize) {
            return;
        }

        self.debt_bytes += std::mem::take(&mut self.unpaused_bytes) as f64;
        records::pause().await;

        loop {
            self.pace.step_count.fetch_add(1, Ordering::Relaxed);
            let rate = self.pace.rate();
            let now = self.env.now();
            let paid_bytes = now.saturating_since(self.debt_time).as_secs_f64() * rate;
            self.debt_bytes = (self.debt_bytes - paid_bytes).max(-rate * CREDIT_SECONDS);
            self.debt_time = now;

            let seconds = self.debt_bytes / rate;
            if seconds < STEP_SECONDS {
                return;
            }
            self.env.sleep(Duration::from_secs_f64(seconds.min(SLEEP_SECONDS_MAX))).await;
        }
    }
}

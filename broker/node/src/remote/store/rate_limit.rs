//! Spreads bytes or requests over time.

use std::time::Duration;

use env::Env;
use model::Instant;
use parking_lot::Mutex;

#[derive(Default)]
pub(crate) struct RateLimit {
    /// Until when it is used up.
    paced_until: Mutex<Instant>,
}

impl RateLimit {
    /// Waits until `count` units fit into a rate per second. A raised rate applies within a second.
    pub(crate) async fn pace(&self, env: &impl Env, mut count: u64, rate: impl Fn() -> u64) {
        while count > 0 {
            let rate = rate().max(1);
            let part = count.min(rate);
            let now = env.now();

            let start = self.reserve(now, Duration::from_secs_f64(part as f64 / rate as f64));
            if start.saturating_since(now) >= Duration::from_millis(1) {
                env.sleep_until(start).await;
            }
            count -= part;
        }
    }

    /// Uses up the rate limit for `duration`, and returns when that time starts.
    fn reserve(&self, now: Instant, duration: Duration) -> Instant {
        let mut paced_until = self.paced_until.lock();
        let start = now.max(*paced_until);
        *paced_until = start + duration;
        start
    }
}

//! Decides when a retry loop reports its failures: once they have lasted, and then at a limited rate.

use std::time::Duration;

use model::Instant;

/// A peer that has stopped is fenced within this time, and is then no longer contacted.
const FIRST_REPORT_AFTER: Duration = Duration::from_secs(10);
const REPORT_INTERVAL: Duration = Duration::from_secs(60);
/// Failures that are further apart are unrelated. It is longer than any timeout with its backoff.
const GAP_MAX: Duration = Duration::from_secs(90);
/// Fewer failures may each have met another restart of the peer.
const COUNT_MIN: u32 = 3;

/// The failures of one operation since it last succeeded.
#[derive(Clone, Debug, Default)]
pub struct FailureStreak {
    count: u32,
    first: Instant,
    last: Instant,
    reported_at: Option<Instant>,
}

impl FailureStreak {
    /// Records a failure. If it is to be reported, returns how long the operation has been failing.
    pub fn record_failure(&mut self, now: Instant) -> Option<Duration> {
        if !self.is_current(now) {
            *self = Self { first: now, ..Self::default() };
        }
        self.count = self.count.saturating_add(1);
        self.last = now;

        let duration = now.saturating_since(self.first);
        let is_due = match self.reported_at {
            Some(reported_at) => now >= reported_at + REPORT_INTERVAL,
            None => duration >= FIRST_REPORT_AFTER && self.count >= COUNT_MIN,
        };
        if !is_due {
            return None;
        }
        self.reported_at = Some(now);
        Some(duration)
    }

    /// Ends the streak. Returns whether it was reported, in which case its end should be too.
    pub fn record_success(&mut self) -> bool {
        std::mem::take(self).reported_at.is_some()
    }

    /// Whether the operation has failed recently, and not succeeded since.
    pub fn is_current(&self, now: Instant) -> bool {
        self.count > 0 && now <= self.last + GAP_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Which of the failures at these seconds are reported.
    fn reported(streak: &mut FailureStreak, seconds: impl IntoIterator<Item = u64>) -> Vec<u64> {
        let at = |second| Instant::from_origin(Duration::from_secs(second));
        seconds.into_iter().filter(|second| streak.record_failure(at(*second)).is_some()).collect()
    }

    #[test]
    fn only_a_lasting_failure_is_reported_and_once_a_minute() {
        let mut streak = FailureStreak::default();
        assert!(reported(&mut streak, 0..10).is_empty());
        assert!(!streak.record_success());

        assert_eq!(reported(&mut streak, 10..150), [20, 80, 140]);
        assert!(streak.record_success());

        assert!(reported(&mut streak, [200, 300, 400, 500]).is_empty());
    }
}

//! Decides when a connection has been silent for too long.
//!
//! A timeout belongs to the connection, not to the caller, so it also expires if the caller has stopped waiting. It counts
//! from the last progress: bytes that arrive, or a backlog of written bytes that shrinks. So a slow line never times out.
//! Small requests that the peer's kernel acknowledges at once are no progress, because that of a stuck proxy does so too.

use std::time::Duration;

use env::SendProgress;
use model::Instant;

/// How often the outgoing direction is sampled within one timeout.
const SAMPLE_COUNT: u32 = 4;

/// The timeout of one request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Timeout {
    pub(super) api: &'static str,
    pub(super) since: Instant,
    pub(super) limit: Duration,
}

/// The progress of one connection, and when to check it.
#[derive(Debug, Default)]
pub(super) struct Silence {
    last_progress: Instant,
    last_sample: Option<SendProgress>,
    next_check: Option<Instant>,
}

impl Silence {
    pub(super) fn next_check(&self) -> Option<Instant> {
        self.next_check
    }

    pub(super) fn last_progress(&self) -> Instant {
        self.last_progress
    }

    pub(super) fn record_progress(&mut self, now: Instant) {
        self.last_progress = now;
    }

    /// Makes sure that `timeout` is checked in time. Returns whether that has moved the next check.
    pub(super) fn schedule(&mut self, timeout: Timeout, now: Instant) -> bool {
        let check = self.deadline(timeout).min(now + timeout.limit / SAMPLE_COUNT + Duration::from_millis(1));
        let is_earlier = self.next_check.is_none_or(|next| check < next);
        if is_earlier {
            self.next_check = Some(check);
        }
        is_earlier
    }

    /// Fails with the first timeout that has expired, and otherwise schedules the next check.
    pub(super) fn check(
        &mut self,
        timeouts: impl Iterator<Item = Timeout>,
        sample: Option<SendProgress>,
        now: Instant,
    ) -> Result<(), Timeout> {
        let previous = std::mem::replace(&mut self.last_sample, sample);
        if let (Some(previous), Some(sample)) = (previous, sample)
            && previous.has_backlog
            && sample.acknowledged_bytes > previous.acknowledged_bytes
        {
            self.record_progress(now);
        }

        self.next_check = None;
        for timeout in timeouts {
            if self.deadline(timeout) <= now {
                return Err(timeout);
            }
            self.schedule(timeout, now);
        }
        Ok(())
    }

    fn deadline(&self, timeout: Timeout) -> Instant {
        timeout.since.max(self.last_progress) + timeout.limit
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The second in which a timeout of 8 seconds expires, given the sample of each second.
    fn expiry(sample: impl Fn(u64) -> (u64, bool)) -> u64 {
        let timeout = Timeout { api: "Produce", since: Instant::default(), limit: Duration::from_secs(8) };
        let mut silence = Silence::default();
        silence.schedule(timeout, timeout.since);

        loop {
            let now = silence.next_check().unwrap();
            let second = now.since_origin().as_secs();
            let (acknowledged_bytes, has_backlog) = sample(second);
            let sample = Some(SendProgress { acknowledged_bytes, has_backlog });
            if silence.check([timeout].into_iter(), sample, now).is_err() {
                return second;
            }
        }
    }

    #[test]
    fn only_a_shrinking_backlog_extends_a_timeout() {
        assert_eq!(expiry(|second| (second.min(100), second < 100)), 108, "a slow upload");
        assert_eq!(expiry(|_| (0, true)), 8, "packets are dropped");
        assert_eq!(expiry(|second| (second.min(100), false)), 8, "a stuck proxy acknowledges small requests");
    }
}

//! A pause after a failure, which doubles with each further failure.

use std::ops::RangeInclusive;
use std::time::Duration;

use model::Instant;

pub(super) struct Backoff {
    /// The time of the next attempt.
    pub(super) until: Instant,
    /// The length of this pause.
    pub(super) delay: Duration,
}

impl Backoff {
    /// The pause that follows `previous`, if there was one. Its length stays within `delays`.
    pub(super) fn after_failure(
        previous: Option<&Self>,
        delays: RangeInclusive<Duration>,
        now: Instant,
    ) -> Self {
        let delay = previous.map_or(*delays.start(), |previous| previous.delay * 2);
        let delay = delay.min(*delays.end());
        Self { until: now + delay, delay }
    }

    pub(super) fn is_over(&self, now: Instant) -> bool {
        self.until <= now
    }

    /// The earliest end among the pauses that are not over.
    pub(super) fn next_end<'a>(backoffs: impl Iterator<Item = &'a Self>, now: Instant) -> Option<Instant> {
        backoffs.filter(|backoff| !backoff.is_over(now)).map(|backoff| backoff.until).min()
    }
}

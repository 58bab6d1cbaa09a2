//! How long a request may be silent.
//!
//! A proxy or a store can accept much of an upload into a buffer at once, and pass it on slowly. That looks like
//! silence, and would fail every attempt alike. So the limit of large uploads doubles whenever one exceeds it, until
//! one is quick again. Other requests keep the configured limit, so an outage is noticed as soon as ever.

use std::time::Duration;

use parking_lot::Mutex;

const LARGE_UPLOAD_BYTES_MIN: usize = 64 << 10;
const GROWTH_MAX: u32 = 8;

pub(super) struct SilenceLimit {
    configured: Duration,
    for_large_uploads: Mutex<Duration>,
}

impl SilenceLimit {
    pub(super) fn new(configured: Duration) -> Self {
        Self { configured, for_large_uploads: Mutex::new(configured) }
    }

    pub(super) fn for_request(&self, upload_bytes: usize) -> Duration {
        if upload_bytes >= LARGE_UPLOAD_BYTES_MIN { *self.for_large_uploads.lock() } else { self.configured }
    }

    pub(super) fn record_success(&self, upload_bytes: usize, elapsed: Duration) {
        if upload_bytes >= LARGE_UPLOAD_BYTES_MIN && elapsed < self.configured {
            *self.for_large_uploads.lock() = self.configured;
        }
    }

    /// Doubles the request's own limit, because a smaller upload may have reset the shared one meanwhile.
    pub(super) fn record_failure(&self, upload_bytes: usize, elapsed: Duration, limit: Duration) {
        if upload_bytes >= LARGE_UPLOAD_BYTES_MIN && elapsed >= limit {
            *self.for_large_uploads.lock() = (limit * 2).min(self.configured * GROWTH_MAX);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);
    const LARGE: usize = 1 << 20;
    const SMALL: usize = 100;

    #[test]
    fn only_large_uploads_get_more_time_and_only_while_they_need_it() {
        let limit = SilenceLimit::new(SECOND);
        limit.record_failure(SMALL, SECOND, SECOND);
        limit.record_failure(LARGE, SECOND / 2, SECOND);

        for expected in [1, 2, 4, 8, 8].map(Duration::from_secs) {
            assert_eq!(limit.for_request(LARGE), expected);
            assert_eq!(limit.for_request(SMALL), SECOND);
            limit.record_failure(LARGE, expected, expected);
        }

        limit.record_success(SMALL, SECOND / 2);
        limit.record_success(LARGE, 5 * SECOND);
        assert_eq!(limit.for_request(LARGE), 8 * SECOND);

        limit.record_success(LARGE, SECOND / 2);
        assert_eq!(limit.for_request(LARGE), SECOND);
    }
}

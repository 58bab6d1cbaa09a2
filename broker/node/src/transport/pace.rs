//! Finds the producers that cannot keep their rate at the latency of packs, so that they *overflow* onto the direct route.
//!
//! A producer that limits its requests in flight, and the size of its batches, sends that much for each round trip. Java's
//! defaults allow five batches of 16 KiB for each partition. With a backlog, such a producer sends equally large batches, each
//! as soon as it may. One that keeps up sends them when its own timer fires, or lets them grow while it waits.

use std::time::Duration;

use model::Instant;

/// The most requests that an idempotent producer has in flight. This many equal ones in a row show a backlog.
const IN_FLIGHT_COUNT: usize = 5;
/// A request that comes within this time of an event is taken to have waited for it.
const PROMPT: Duration = Duration::from_millis(40);
/// A producer with fewer requests in flight counts as behind only with batches of up to this size. Larger ones may be equal
/// because it collects for the same time in each round trip.
const UNTUNED_BATCH_BYTES_MAX: usize = 32 << 10;
/// A producer that pauses for this long has no backlog.
const PAUSE: Duration = Duration::from_secs(1);

/// How one connection produces to topics with bucket transport.
#[derive(Debug, Default)]
pub(crate) struct Pace {
    /// How many requests in a row look like those of a backlog.
    run_length: usize,
    /// The largest batch of the latest of them.
    batch_bytes: usize,
    last_request: Instant,
    last_append: Instant,
    /// Whether it has had more requests in flight than an idempotent producer, so that waiting does not slow it down.
    is_unlimited: bool,
    /// The bytes that have overflowed.
    pub(crate) overflow_bytes: u64,
}

impl Pace {
    /// Counts a request that would wait for a pack, behind `waiting_count` others. Returns whether it overflows instead.
    pub(crate) fn overflows(&mut self, batch_bytes: usize, waiting_count: usize, now: Instant) -> bool {
        self.is_unlimited |= waiting_count >= IN_FLIGHT_COUNT;
        let since_request = now.saturating_since(std::mem::replace(&mut self.last_request, now));
        if self.is_unlimited {
            return false;
        }

        // A return to packs stalls the producer for two round trips, so only a clear change ends an overflow.
        let is_alike = batch_bytes <= self.batch_bytes * 2 && self.batch_bytes <= batch_bytes * 2;
        if self.run_length > IN_FLIGHT_COUNT && is_alike && since_request < PAUSE {
            return true;
        }

        let is_equal = batch_bytes.abs_diff(self.batch_bytes) <= self.batch_bytes / 8;
        let follows_request = since_request <= PROMPT && waiting_count > 0;
        let follows_response = now.saturating_since(self.last_append) <= PROMPT
            && (self.run_length == IN_FLIGHT_COUNT || batch_bytes <= UNTUNED_BATCH_BYTES_MAX);

        let continues = is_equal && (follows_request || follows_response);
        self.run_length = if continues { self.run_length + 1 } else { 1 };
        self.batch_bytes = batch_bytes;
        self.run_length > IN_FLIGHT_COUNT
    }

    /// Notes that a request has ended its wait for a pack.
    pub(crate) fn on_appended(&mut self, now: Instant) {
        self.last_append = now;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KIB: usize = 1 << 10;

    /// Sends requests at these times in milliseconds. Each waits for 300 ms unless it overflows. Returns those that do.
    fn overflowing(requests: impl IntoIterator<Item = (u64, usize)>) -> Vec<usize> {
        let at = |millis| Instant::default() + Duration::from_secs(10) + Duration::from_millis(millis);
        let mut pace = Pace::default();
        let mut appends = std::collections::VecDeque::new();
        let mut overflowing = Vec::new();

        for (index, (millis, batch_bytes)) in requests.into_iter().enumerate() {
            while appends.front().is_some_and(|time| *time <= millis) {
                pace.on_appended(at(appends.pop_front().unwrap()));
            }
            if pace.overflows(batch_bytes, appends.len(), at(millis)) {
                overflowing.push(index);
            } else {
                appends.push_back(millis + 300);
            }
        }
        overflowing
    }

    #[test]
    fn a_backlog_overflows_until_its_batches_shrink() {
        let full = [0, 1, 2, 3, 4, 305, 306, 400].map(|millis| (millis, 16 * KIB));
        assert_eq!(overflowing(full.into_iter().chain([(401, 4 * KIB), (402, 4 * KIB)])), [5, 6, 7]);
        assert_eq!(overflowing(full.into_iter().chain([(2000, 16 * KIB)])), [5, 6, 7]);
    }

    #[test]
    fn a_producer_that_awaits_each_response_overflows() {
        assert_eq!(overflowing((0..6).map(|round| (round * 305, 200))), [5]);
    }

    #[test]
    fn producers_that_keep_up_never_overflow() {
        let with_linger = (0..50).map(|index| (index * 100, 80 * KIB));
        let unlimited = (0..500).map(|index| (index * 5, 4 * KIB));
        let one_growing_batch = (0..50).map(|round| (round * 305, 250 * KIB));
        let slow = (0..50).map(|index| (index * 1000, 10 * KIB));
        let growing_after_a_wait = [(0, 99), (5, 99), (10, 99), (15, 99), (20, 99), (305, 6000), (310, 99)];

        assert_eq!(overflowing(with_linger), [0; 0]);
        assert_eq!(overflowing(unlimited), [0; 0]);
        assert_eq!(overflowing(one_growing_batch), [0; 0]);
        assert_eq!(overflowing(slow), [0; 0]);
        assert_eq!(overflowing(growing_after_a_wait), [0; 0]);
    }
}

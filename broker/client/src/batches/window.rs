//! How many bytes to have under way to or from one broker.

use std::time::Duration;

/// How much longer than the quickest transfer a full window should take.
const PERIOD: Duration = Duration::from_secs(2);
const BYTES_MIN: usize = 32 << 10;
const BYTES_INITIAL: usize = 256 << 10;
/// A window is at most this many times what was seen to arrive, because a rate limiter lets a short burst pass at once.
const GROWTH: usize = 4;

/// The bytes that the network carries in about two seconds, learnt from the transfers that have ended.
///
/// On a slow network, that keeps progress steady and loses little with a connection. On a fast one, it grows until its
/// user's memory is the limit.
#[derive(Clone, Copy, Debug)]
pub struct TransferWindow {
    size_bytes: usize,
    /// The time of the quickest transfer, at most [`PERIOD`]. It stands for the delay that does not depend on the size.
    quickest: Duration,
}

impl Default for TransferWindow {
    fn default() -> Self {
        Self { size_bytes: BYTES_INITIAL, quickest: PERIOD }
    }
}

impl TransferWindow {
    /// The current size.
    pub fn size_bytes(&self) -> usize {
        self.size_bytes
    }

    /// Notes that `size_bytes` have arrived in `time`.
    pub fn on_transferred(&mut self, size_bytes: usize, time: Duration) {
        self.quickest = self.quickest.min(time);
        let period = PERIOD + self.quickest;
        let factor = period.div_duration_f64(time).min(GROWTH as f64);
        let carried_bytes = (size_bytes as f64 * factor) as usize;
        if time > period {
            self.size_bytes = self.size_bytes.min(carried_bytes).max(BYTES_MIN);
        } else {
            self.size_bytes = self.size_bytes.max(carried_bytes);
        }
    }

    /// Notes that a transfer has failed, possibly because of its size.
    pub fn on_failed(&mut self) {
        self.size_bytes = (self.size_bytes / GROWTH).clamp(BYTES_MIN, BYTES_INITIAL);
    }

    /// A generous estimate of the time that `size_bytes` take.
    pub(super) fn time_for(&self, size_bytes: usize) -> Duration {
        (2 * PERIOD).mul_f64(size_bytes as f64 / self.size_bytes as f64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_window_follows_the_rate_of_its_network_up_and_down() {
        let round_trip = Duration::from_millis(100);
        let mut window = TransferWindow::default();
        window.on_transferred(0, round_trip);

        for rate in [300e3, 50e6, 40e3, 2e6] {
            for _ in 0..6 {
                let size_bytes = window.size_bytes();
                window.on_transferred(
                    size_bytes,
                    round_trip + Duration::from_secs_f64(size_bytes as f64 / rate),
                );
            }
            let seconds = window.size_bytes() as f64 / rate;
            assert!((1.9..2.1).contains(&seconds), "{seconds} s at {rate} bytes a second");
        }
    }

    #[test]
    fn small_transfers_prove_nothing_and_failures_shrink_it() {
        let mut window = TransferWindow::default();
        window.on_transferred(1000, Duration::ZERO);
        assert_eq!(window.size_bytes(), BYTES_INITIAL);
        (0..3).for_each(|_| window.on_failed());
        assert_eq!(window.size_bytes(), BYTES_MIN);
    }
}

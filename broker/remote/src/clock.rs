//! The time by which things in the bucket expire.
//!
//! A broker that starts with its clock two days ahead cannot tell that from two days of downtime, and would expire nearly
//! all recovery points. So the cluster keeps a time of its own in the metadata log, which advances only while brokers run.
//!
//! It takes over the wall clock's time once that has been steady for a whole deletion delay. Whatever existed before has
//! then really been kept for the delay, even if the wall clock is wrong. After a downtime, things expire later by as much,
//! until the cluster has run for two delays at most.

use std::fmt;
use std::str::FromStr;

use model::TimestampMs;

/// A cluster's own time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BackupClock {
    /// The time.
    pub time: TimestampMs,
    /// Its value when it was last compared with the wall clock.
    compared_at: TimestampMs,
    /// The wall clock at that moment.
    compared_with: TimestampMs,
}

impl BackupClock {
    /// One that begins at `time`.
    pub fn new(time: TimestampMs) -> Self {
        Self { time, compared_at: time, compared_with: time }
    }

    /// The clock after `elapsed_ms` of a monotonic one.
    #[must_use]
    pub fn advanced(self, elapsed_ms: i64, wall_clock: TimestampMs, delay_ms: i64) -> Self {
        let time = TimestampMs(self.time.0.saturating_add(elapsed_ms));
        let waited_ms = time.0.saturating_sub(self.compared_at.0);
        if waited_ms < delay_ms {
            return Self { time, ..self };
        }

        // The median moves only as far as both readings of the wall clock agree.
        let mut opinions = [time, wall_clock, TimestampMs(self.compared_with.0.saturating_add(waited_ms))];
        opinions.sort();
        Self { time: opinions[1], compared_at: opinions[1], compared_with: wall_clock }
    }
}

/// As the metadata stores it.
impl fmt::Display for BackupClock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {}", self.time.0, self.compared_at.0, self.compared_with.0)
    }
}

impl FromStr for BackupClock {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let [time, compared_at, compared_with] = text.split(' ').collect::<Vec<_>>()[..] else {
            return Err(());
        };
        let parse = |text: &str| text.parse().map(TimestampMs).map_err(drop);
        Ok(Self {
            time: parse(time)?,
            compared_at: parse(compared_at)?,
            compared_with: parse(compared_with)?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// How far the clock is ahead of the true time after each step of 10 ms, with a delay of 30 ms.
    fn errors(wall_clock_errors: &[i64]) -> Vec<i64> {
        let mut clock = BackupClock::new(TimestampMs(0));
        let step = |(now, error): (i64, &i64)| {
            clock = clock.advanced(10, TimestampMs(now + error), 30).to_string().parse().unwrap();
            clock.time.0 - now
        };
        (10..).step_by(10).zip(wall_clock_errors).map(step).collect()
    }

    #[test]
    fn a_wall_clock_counts_only_after_it_was_steady_for_the_delay() {
        assert_eq!(errors(&[0, 500, 500, 500, 0, 0, 0, 0, 0]), [0; 9]);
        assert_eq!(errors(&[0, 0, -500, 0, 0, 500, 0, 0, 0]), [0; 9]);
        assert_eq!(errors(&[500; 7]), [0, 0, 0, 0, 0, 500, 500]);
        assert_eq!(errors(&[-500; 7]), [0, 0, 0, 0, 0, -500, -500]);
    }
}

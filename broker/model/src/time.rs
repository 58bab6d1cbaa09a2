//! Points in time: wall-clock milliseconds as Kafka stores them, and a monotonic instant for timers.

use std::fmt;
use std::ops::Add;
use std::time::Duration;

/// Milliseconds since 1970-01-01 UTC, as in records and files; -1 means "none".
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TimestampMs(pub i64);

impl TimestampMs {
    /// "No timestamp".
    pub const NONE: TimestampMs = TimestampMs(-1);

    /// The year, and the month and the day from 1.
    pub fn utc_date(self) -> (i64, i64, i64) {
        // Years are counted from March, so that the leap day is a year's last, in eras of 400 years from the year 0.
        let shifted = self.0.div_euclid(86_400_000) + 719_468;
        let era = shifted.div_euclid(146_097);
        let day_of_era = shifted.rem_euclid(146_097);
        let year_of_era =
            (day_of_era - day_of_era / 1_460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
        let day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
        let month_from_march = (5 * day_of_year + 2) / 153;
        let day = day_of_year - (153 * month_from_march + 2) / 5 + 1;
        let month = (month_from_march + 2) % 12;
        let year = era * 400 + year_of_era + i64::from(month < 2);
        (year, month + 1, day)
    }

    /// Reads a time since 1970 such as `2027-01-31T12:00:00Z`. Of a fraction of up to nine digits, three count.
    pub fn parse_utc(text: &str) -> Option<Self> {
        let text = text.strip_suffix('Z')?;
        let (whole, fraction) = text.split_once('.').unwrap_or((text, "0"));
        if !(1..=9).contains(&fraction.len()) || !fraction.bytes().all(|byte| byte.is_ascii_digit()) {
            return None;
        }

        let canonical = format!("{whole}.{fraction:0<3.3}Z");
        let field = |start: usize, len: usize| canonical.get(start..start + len)?.parse::<i64>().ok();
        let days = days_since_1970(field(0, 4)?, field(5, 2)?, field(8, 2)?);
        let seconds = ((days * 24 + field(11, 2)?) * 60 + field(14, 2)?) * 60 + field(17, 2)?;
        let time = Self(seconds * 1000 + field(20, 3)?);

        // This refuses other separators, and fields beyond their range.
        (time.0 >= 0 && time.utc_text() == canonical).then_some(time)
    }

    /// Such as `2027-01-31T12:00:00.000Z`.
    pub fn utc_text(self) -> String {
        let (year, month, day) = self.utc_date();
        let ms = self.0.rem_euclid(86_400_000);
        let hour = ms / 3_600_000;
        let minute = ms / 60_000 % 60;
        let second = ms / 1000 % 60;
        format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{:03}Z", ms % 1000)
    }
}

/// The inverse of [`TimestampMs::utc_date`].
fn days_since_1970(year: i64, month: i64, day: i64) -> i64 {
    let year_from_march = year - i64::from(month <= 2);
    let leap_day_count = year_from_march / 4 - year_from_march / 100 + year_from_march / 400;
    let day_of_year = (153 * ((month + 9) % 12) + 2) / 5 + day - 1;
    year_from_march * 365 + leap_day_count + day_of_year - 719_468
}

impl fmt::Display for TimestampMs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// A point on a monotonic clock with an arbitrary origin; only differences and order are meaningful.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Instant {
    nanos: u64,
}

impl Instant {
    /// The instant `since_origin` after the clock's origin.
    pub const fn from_origin(since_origin: Duration) -> Self {
        Self { nanos: since_origin.as_nanos() as u64 }
    }

    /// How long after the clock's origin this is.
    pub const fn since_origin(self) -> Duration {
        Duration::from_nanos(self.nanos)
    }

    /// How long after `earlier` this is; zero when it is not after.
    pub const fn saturating_since(self, earlier: Instant) -> Duration {
        Duration::from_nanos(self.nanos.saturating_sub(earlier.nanos))
    }
}

impl Add<Duration> for Instant {
    type Output = Instant;

    /// Saturates at the end of the clock, so that "never" can be added.
    fn add(self, duration: Duration) -> Instant {
        let nanos = u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX);
        Instant { nanos: self.nanos.saturating_add(nanos) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_in_utc_is_read_to_the_millisecond() {
        let noon = 1_801_396_800_000;
        for (fraction, ms) in [("", 0), (".5", 500), (".007", 7), (".123999999", 123)] {
            let parsed = TimestampMs::parse_utc(&format!("2027-01-31T12:00:00{fraction}Z"));
            assert_eq!(parsed, Some(TimestampMs(noon + ms)));
        }
        for time in (0..60_000).map(|day| TimestampMs(day * 86_400_001)) {
            assert_eq!(TimestampMs::parse_utc(&time.utc_text()), Some(time));
        }

        for text in [
            "",
            "Z",
            "2027-02-29T12:00:00Z",
            "2027-01-31T24:00:00Z",
            "2027-01-31 12:00:00Z",
            "2027-01-31T12:00:00",
            "2027-01-31T12:00:00.Z",
            "1969-12-31T23:59:59Z",
            "2027-01-31T12:00:0éZ",
        ] {
            assert_eq!(TimestampMs::parse_utc(text), None, "{text}");
        }
    }
}

//! Parses and formats times and durations.

mod parse;

use std::time::Duration;

use jiff::SignedDuration;
use jiff::civil::{self, DateTime};
use jiff::fmt::friendly::SpanParser;
use model::TimestampMs;

use crate::terminal::failure::{CommandError, note};
use crate::terminal::output::counted;
pub use parse::parse_time;

const EPOCH: DateTime = civil::datetime(1970, 1, 1, 0, 0, 0, 0);
const DAY_SECONDS: i64 = 86_400;
/// The Gregorian calendar repeats every 400 years.
const CALENDAR_CYCLE_MS: i64 = 146_097 * DAY_SECONDS * 1_000;

/// `500ms`, `10s`, `5m`, `2h`, `1h30m`, `7d`, or a plain number of seconds.
pub fn parse_duration(text: &str) -> Result<Duration, String> {
    // jiff's durations have no default unit, and no unit longer than an hour.
    let duration = match (text.parse::<u64>(), text.strip_suffix('d').map(str::parse::<u64>)) {
        (Ok(seconds), _) => Some(Duration::from_secs(seconds)),
        (_, Some(Ok(days))) => days.checked_mul(DAY_SECONDS as u64).map(Duration::from_secs),
        _ => SpanParser::new().parse_unsigned_duration(text).ok(),
    };
    duration
        .filter(|duration| u64::try_from(duration.as_millis()).is_ok())
        .ok_or_else(|| "write it as 500ms, 10s, 5m, 2h or 7d".to_owned())
}

/// Reads the value of a time option, and prints the time that was understood. `command` has the option.
pub fn read_option(
    command: &str,
    option: &str,
    text: &str,
    now: TimestampMs,
) -> Result<TimestampMs, CommandError> {
    let time = parse_time(text, now).map_err(|reason| {
        CommandError::usage(format!("{option} '{text}': {reason}"), format!("{command} --help"))
    })?;
    note(&format!("{option} {text} is {} ({})", format_time(time), relative(time, now)));
    Ok(time)
}

/// The time `duration` before `now`, but not before 1970: in a request, a negative timestamp is not a time.
pub fn before(now: TimestampMs, duration: Duration) -> TimestampMs {
    TimestampMs(now.0.saturating_sub(i64::try_from(duration.as_millis()).unwrap_or(i64::MAX)).max(0))
}

/// `3 hours ago`, or `2 days in the future`.
fn relative(time: TimestampMs, now: TimestampMs) -> String {
    let seconds = time.0.abs_diff(now.0) as f64 / 1_000.0;
    let units = [("year", 365.25 * 86_400.0), ("day", 86_400.0), ("hour", 3_600.0), ("minute", 60.0)];
    let (unit, length) =
        units.into_iter().find(|(_, length)| seconds >= 2.0 * length).unwrap_or(("second", 1.0));
    let direction = if time > now { "in the future" } else { "ago" };
    format!("{} {direction}", counted((seconds / length).round() as usize, unit))
}

/// `2026-11-22T18:30:00.000Z`; `-` for no timestamp.
pub fn format_time(time: TimestampMs) -> String {
    if time.0 < 0 {
        return "-".to_owned();
    }
    // A record may have any timestamp, but jiff's calendar ends with the year 9999.
    let in_cycle = EPOCH + SignedDuration::from_millis(time.0 % CALENDAR_CYCLE_MS);
    let year = i64::from(in_cycle.year()) + 400 * (time.0 / CALENDAR_CYCLE_MS);
    format!("{year}-{}", in_cycle.strftime("%m-%dT%H:%M:%S%.3fZ"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_round_trip() {
        for (text, millis) in [
            ("1970-01-01T00:00:00.000Z", 0),
            ("2000-02-29T23:59:59.999Z", 951_868_799_999),
            ("2026-11-22T18:30:00.000Z", 1_795_372_200_000),
        ] {
            assert_eq!(parse_time(text, TimestampMs(0)), Ok(TimestampMs(millis)));
            assert_eq!(format_time(TimestampMs(millis)), text);
        }

        assert_eq!(
            parse_time("2026-11-22T19:30:00+01:00", TimestampMs(0)),
            Ok(TimestampMs(1_795_372_200_000))
        );
        assert_eq!(parse_time("2026-11-22", TimestampMs(0)), Ok(TimestampMs(1_795_305_600_000)));
        assert_eq!(parse_time("-2m", TimestampMs(120_001)), Ok(TimestampMs(1)));

        for bad in ["", "yesterday", "2026-13-01", "2026-11-22T25:00:00Z", "-x"] {
            assert!(parse_time(bad, TimestampMs(0)).is_err(), "{bad}");
        }
    }

    #[test]
    fn lenient_forms_of_a_time_are_accepted() {
        for (text, expected) in [
            ("2026-1-5 8:5", "2026-01-05T08:05:00.000Z"),
            ("2026-11-22T18:30:00.5", "2026-11-22T18:30:00.500Z"),
            ("2026-11-22T18:30:00.123999Z", "2026-11-22T18:30:00.123Z"),
            ("2026-11-22T18:30-5:30", "2026-11-23T00:00:00.000Z"),
            ("9999-12-31T23:59:59-01:00", "10000-01-01T00:59:59.000Z"),
        ] {
            assert_eq!(parse_time(text, TimestampMs(0)).map(format_time).as_deref(), Ok(expected), "{text}");
        }
        for bad in ["1969-12-31", "10000-01-01", "2026-01-32", "2026-01-00", "2026-11-22T23:59:60Z"] {
            assert!(parse_time(bad, TimestampMs(0)).is_err(), "{bad}");
        }
    }

    #[test]
    fn any_record_timestamp_can_be_formatted() {
        assert_eq!(format_time(TimestampMs::NONE), "-");
        assert_eq!(format_time(TimestampMs(i64::MAX)), "292278994-08-17T07:12:55.807Z");
    }

    #[test]
    fn a_time_is_put_in_relation_to_now() {
        let now = TimestampMs(1_795_372_200_000);
        assert_eq!(relative(TimestampMs(now.0 - 1_000), now), "1 second ago");
        assert_eq!(relative(TimestampMs(now.0 + 3 * 3_600_000), now), "3 hours in the future");
        assert_eq!(relative(TimestampMs(0), now), "57 years ago");
    }

    #[test]
    fn durations() {
        for (text, millis) in [
            ("0", 0),
            ("90", 90_000),
            ("500ms", 500),
            ("007s", 7_000),
            ("1m", 60_000),
            ("2h", 7_200_000),
            ("1h30m", 5_400_000),
            ("7d", 604_800_000),
            ("99999999d", 99_999_999 * 86_400_000),
            ("9223372036854775807ms", i64::MAX as u64),
            ("18446744073709551615ms", u64::MAX),
        ] {
            assert_eq!(parse_duration(text), Ok(Duration::from_millis(millis)), "{text}");
        }
        for bad in ["", "s", "1w", "1M", "-1s", "1s ago", "18446744073709551615s", "99999999999999999999d"] {
            assert!(parse_duration(bad).is_err(), "{bad}");
        }
    }
}

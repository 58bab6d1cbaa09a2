//! Reads a point in time as people type it. A text that could mean several times is refused.

use std::ops::RangeInclusive;
use std::time::Duration;

use jiff::civil::{Date, Time};
use model::TimestampMs;

use super::{DAY_SECONDS, EPOCH, before, parse_duration};

const FORMS: &str =
    "write it as 2026-11-22T18:30:00Z, as seconds or milliseconds since 1970, or as -1h for an hour ago";
/// The negative numbers that need no unit. Kafka's special timestamps are smaller, and larger ones may be milliseconds.
const SECONDS_AGO: RangeInclusive<u64> = 7..=7 * DAY_SECONDS as u64;
const YEAR_MS: i64 = 366 * DAY_SECONDS * 1_000;

/// A point in time: a date with an optional time of day and UTC offset; seconds, milliseconds, microseconds or
/// nanoseconds since 1970; `now`; or `-1h` for an hour before `now`. The result is never negative.
pub fn parse_time(text: &str, now: TimestampMs) -> Result<TimestampMs, String> {
    let text = text.trim();
    if text == "now" {
        return Ok(now);
    }
    if let Some(ago) = text.strip_prefix('-') {
        return parse_ago(ago).map(|ago| before(now, ago));
    }

    // `date` reads `@SECONDS`, and prints a fraction with `+%s.%N`.
    let number = text.strip_prefix('@').unwrap_or(text);
    let millis = match number.split_once('.') {
        None if is_digits(number) => parse_number(number, now)?,
        Some((seconds, fraction)) if seconds.len() == 10 && is_digits(seconds) => {
            digits::<i64>(seconds)? * 1_000 + fraction_millis(fraction)?
        }
        _ if parse_duration(text).is_ok() => {
            return Err(format!("it is a duration; write -{text} for that long ago"));
        }
        _ => parse_calendar(&text.to_ascii_uppercase())?,
    };
    Ok(TimestampMs(millis.max(0)))
}

fn parse_ago(text: &str) -> Result<Duration, String> {
    let duration = parse_duration(text).map_err(|_| FORMS)?;
    match text {
        "1" => Err("Kafka's -1 is the latest offset, not a time; write now, or a unit as in -1h".to_owned()),
        "2" => Err("Kafka's -2 is the earliest offset, not a time; write 0, or a unit as in -2h".to_owned()),
        _ if is_digits(text) && !SECONDS_AGO.contains(&duration.as_secs()) => {
            Err(format!("it needs a unit, as in -{text}ms, -{text}s or -{text}h"))
        }
        _ => Ok(duration),
    }
}

/// The number of digits gives the unit. Each unit covers the years 2001 to 2262.
fn parse_number(text: &str, now: TimestampMs) -> Result<i64, String> {
    let number: i64 = digits(text)?;
    let has_century = text.starts_with("19") || text.starts_with("20");
    let as_date = || parse_calendar(&format!("{}T{:0<4}", &text[..8], &text[8..]));
    match text.len() {
        _ if number == 0 => Ok(0),
        4 if has_century => Err(format!("a year is not a time; write {text}-01-01 for its start")),
        8 | 12 | 14 if has_century => as_date(),
        10 if has_century && number * 1_000 > now.0 + YEAR_MS && as_date().is_ok() => {
            Err(format!("it can be seconds since 1970, or a date and an hour; write {text}000 or {text}00"))
        }
        10 => Ok(number * 1_000),
        12 | 13 => Ok(number),
        16 => Ok(number / 1_000),
        19 => Ok(number / 1_000_000),
        _ => Err(format!(
            "it is not a date, and has too few or too many digits for a time since 1970; {FORMS}"
        )),
    }
}

/// The fields are split here because jiff's parser rejects numbers without leading zeros.
fn parse_calendar(text: &str) -> Result<i64, String> {
    let text = text.strip_suffix("UTC").unwrap_or(text).trim_end();
    let (day, time) = text.split_once(['T', ' ']).unwrap_or((text, "00:00"));
    let (year, month, day_of_month) = match day.split('-').collect::<Vec<_>>()[..] {
        [year, month, day] if year.len() == 4 => (year, month, day),
        [all] if all.len() == 8 && is_digits(all) => (&all[..4], &all[4..6], &all[6..]),
        _ => return Err(FORMS.to_owned()),
    };

    let date = Date::new(digits(year)?, digits(month)?, digits(day_of_month)?)
        .map_err(|_| format!("there is no day {year}-{month}-{day_of_month} (year, month, day)"))?;
    if date < EPOCH.date() {
        return Err("it is before 1970".to_owned());
    }

    let (clock, zone) = time.split_at(time.find(['Z', '+', '-']).unwrap_or(time.len()));
    let (clock, fraction) = clock.trim().split_once(['.', ',']).unwrap_or((clock.trim(), ""));
    let (hour, minute, second, millis) = match (&clock_fields(clock)?[..], fraction) {
        (&[hour, minute], "") => (hour, minute, 0, 0),
        (&[hour, minute, second], "") => (hour, minute, second, 0),
        (&[hour, minute, second], _) => (hour, minute, second, fraction_millis(fraction)?),
        _ => return Err(FORMS.to_owned()),
    };
    let time = Time::new(hour, minute, second, 0).map_err(|_| format!("there is no time of day {clock}"))?;
    Ok((date.to_datetime(time).duration_since(EPOCH).as_secs() - offset_seconds(zone)?) * 1_000 + millis)
}

/// `Z`, `+01`, `+0100`, `-5:30`, or nothing for UTC.
fn offset_seconds(zone: &str) -> Result<i64, String> {
    let Some(offset) = zone.strip_prefix(['+', '-']) else {
        return if matches!(zone, "" | "Z") { Ok(0) } else { Err(FORMS.to_owned()) };
    };
    let minutes = match clock_fields(offset)?[..] {
        [hours @ 0..=18] => i64::from(hours) * 60,
        [hours @ 0..=18, minutes @ 0..=59] => i64::from(hours) * 60 + i64::from(minutes),
        _ => return Err(format!("there is no UTC offset {zone}")),
    };
    Ok(if zone.starts_with('-') { -60 * minutes } else { 60 * minutes })
}

/// The numbers of `8:05:30` or `080530`.
fn clock_fields(text: &str) -> Result<Vec<i8>, String> {
    if is_digits(text) && text.len().is_multiple_of(2) {
        (0..text.len()).step_by(2).map(|position| digits(&text[position..position + 2])).collect()
    } else {
        text.split(':').map(digits).collect()
    }
}

fn fraction_millis(fraction: &str) -> Result<i64, String> {
    if is_digits(fraction) { digits(&format!("{fraction:0<3}")[..3]) } else { Err(FORMS.to_owned()) }
}

/// A number without a sign.
fn digits<T: std::str::FromStr>(text: &str) -> Result<T, String> {
    text.parse().ok().filter(|_| is_digits(text)).ok_or_else(|| FORMS.to_owned())
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::terminal::time::format_time;

    /// 2026-11-22T18:30:00Z.
    const NOW: TimestampMs = TimestampMs(1_795_372_200_000);

    #[test]
    fn one_time_in_many_spellings() {
        for text in [
            "now",
            "1795372200",
            "@1795372200",
            "1795372200.000123456",
            "1795372200000",
            "1795372200000123",
            "1795372200000123456",
            "202611221830",
            "20261122183000",
            "20261122T183000Z",
            "2026-11-22t18:30z",
            "2026-11-22 18:30:00 UTC",
            "2026-11-22 19:30:00 +0100",
            "2026-11-22T19:30:00,000+01",
            " 2026-11-22T18:30:00Z\r",
        ] {
            assert_eq!(parse_time(text, NOW), Ok(NOW), "{text}");
        }
    }

    #[test]
    fn numbers_and_times_before_1970() {
        for (text, expected) in [
            ("20261230", "2026-12-30T00:00:00.000Z"),
            ("946684800000", "2000-01-01T00:00:00.000Z"),
            ("-3600", "2026-11-22T17:30:00.000Z"),
            ("0", "1970-01-01T00:00:00.000Z"),
            ("-99999999d", "1970-01-01T00:00:00.000Z"),
            ("1970-01-01T00:00+01:00", "1970-01-01T00:00:00.000Z"),
        ] {
            assert_eq!(parse_time(text, NOW).map(format_time).as_deref(), Ok(expected), "{text}");
        }
    }

    #[test]
    fn what_is_ambiguous_or_does_not_exist_is_refused() {
        for (text, reason) in [
            ("2026-02-31", "no day 2026-02-31"),
            ("20260229", "no day 2026-02-29"),
            ("2026-30-12", "no day"),
            ("2026-11-22T24:00", "no time of day"),
            ("2026-11-22T18:30+25:00", "no UTC offset"),
            ("2026", "write 2026-01-01"),
            ("2026123012", "a date and an hour"),
            ("17", "digits"),
            ("202612", "digits"),
            ("30122026", "digits"),
            ("17953722000", "digits"),
            ("-1", "latest offset"),
            ("-2", "earliest offset"),
            ("-3", "needs a unit"),
            ("-3600000", "needs a unit"),
            ("1h", "write -1h"),
            ("2026-12", FORMS),
            ("30.12.2026", FORMS),
            ("2026-11-22T18.30", FORMS),
            ("2026-11-22 06:30 PM", FORMS),
            ("2026-11-22 18:30 CET", FORMS),
            ("2026-11-22T18:30:00.123é", FORMS),
            ("99999999999999999999", FORMS),
        ] {
            let refused = parse_time(text, NOW).expect_err(text);
            assert!(refused.contains(reason), "{text}: {refused}");
        }
    }
}

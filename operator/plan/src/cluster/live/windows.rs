//! Maintenance windows.

use api::Window;
use croner::Cron;
use croner::errors::CronError;
use croner::parser::{CronParser, Seconds, Year};
use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan, Zoned};

use crate::Reason;
use crate::cluster::Problem;

/// When the next window opens after `now` (RFC 3339), if none is open; `None` when one is, or when there are no windows.
pub(in crate::cluster) fn next_opening(windows: &[Window], now: &str) -> Result<Option<Zoned>, Problem> {
    let now: Timestamp = now.parse().unwrap_or_default();
    let mut next: Option<Zoned> = None;
    for (index, window) in windows.iter().enumerate() {
        let problem = |field: &str, details: String| {
            Problem::stalled(Reason::InvalidSpec, format!("spec.changes.windows[{index}].{field}: {details}"))
        };
        let zone = window.time_zone.as_deref().unwrap_or("UTC");
        let zone = TimeZone::get(zone).map_err(|_| {
            problem("timeZone", format!("unknown time zone '{zone}': use an IANA name such as Europe/Prague"))
        })?;
        let now = now.to_zoned(zone);
        let cron = parse(&window.cron).map_err(|error| problem("cron", error.to_string()))?;
        let never = |_| problem("cron", "the schedule matches no date".to_owned());
        let last = cron.find_previous_occurrence(&now, true).map_err(never)?;
        let minutes = window.minutes().unwrap_or_default();
        if last.checked_add(minutes.minutes()).is_ok_and(|end| end > now) {
            return Ok(None);
        }

        let opening = cron.find_next_occurrence(&now, false).map_err(never)?;
        next = Some(next.map_or(opening.clone(), |next| next.min(opening)));
    }
    Ok(next)
}

fn parse(cron: &str) -> Result<Cron, CronError> {
    CronParser::builder().seconds(Seconds::Disallowed).year(Year::Disallowed).build().parse(cron)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn window(cron: &str, duration: &str, time_zone: Option<&str>) -> Window {
        let time_zone = time_zone.map(str::to_owned);
        Window { cron: cron.to_owned(), duration: duration.to_owned(), time_zone }
    }

    fn next(windows: &[Window], now: &str) -> String {
        match next_opening(windows, now) {
            Ok(None) => "open".to_owned(),
            Ok(Some(opening)) => opening.to_string(),
            Err(problem) => problem.message,
        }
    }

    #[test]
    fn windows_open_in_their_time_zone() {
        // Saturdays from two to six in Prague, and the night before the first of a month in London.
        let windows = [
            window("0 2 * * 6", "4h", Some("Europe/Prague")),
            window("30 23 1 * *", "90m", Some("Europe/London")),
        ];
        assert_eq!(next(&[], "2026-12-22T12:00:00Z"), "open");
        assert_eq!(next(&windows, "2026-12-22T12:00:00Z"), "2026-12-26T02:00:00+01:00[Europe/Prague]");
        assert_eq!(next(&windows, "2026-12-26T01:00:00Z"), "open");
        assert_eq!(next(&windows, "2026-12-26T04:59:59Z"), "open");
        assert_eq!(next(&windows, "2026-12-26T05:00:00Z"), "2027-01-01T23:30:00+00:00[Europe/London]");
        assert_eq!(next(&windows, "2027-01-02T00:59:00Z"), "open");

        // With daylight saving time, 02:00 in Prague is an hour earlier in UTC.
        assert_eq!(next(&windows, "2026-07-04T00:00:00Z"), "open");
    }

    #[test]
    fn an_invalid_window_is_reported_with_its_field() {
        let now = "2026-12-22T12:00:00Z";
        let zone = next(&[window("0 2 * * 6", "4h", Some("Prague"))], now);
        assert!(zone.starts_with("spec.changes.windows[0].timeZone: unknown time zone 'Prague'"), "{zone}");
        for (cron, suffix) in [("0 25 * * *", ""), ("0 0 30 2 *", "the schedule matches no date")] {
            let message = next(&[window(cron, "4h", None)], now);
            assert!(
                message.starts_with("spec.changes.windows[0].cron: ") && message.ends_with(suffix),
                "{message}"
            );
        }
    }
}

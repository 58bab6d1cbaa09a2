//! The names of recovery points, and how a restore chooses one.
//!
//! Names give the points' order, but not their times. A name has the latest time that any point so far has had, so after a
//! clock that was ahead, names stay in the future. Only [`RecoveryPoint::time`] says when a point was begun.

use std::fmt;
use std::str::FromStr;

use model::TimestampMs;

use crate::RecoveryPoint;

/// The length of a name's time, such as `20270131T120000Z`.
const TIME_LEN: usize = 16;
/// How far the clocks of two machines may differ without one being wrong.
const CLOCK_SKEW_MAX_MS: i64 = 5000;

/// Whether `text` is `shape` with a decimal digit for each `9`, and a hexadecimal one for each `f`.
fn has_shape(text: &str, shape: &str) -> bool {
    text.len() == shape.len()
        && text.bytes().zip(shape.bytes()).all(|(byte, expected)| match expected {
            b'9' => byte.is_ascii_digit(),
            b'f' => matches!(byte, b'0'..=b'9' | b'a'..=b'f'),
            _ => byte == expected,
        })
}

/// Whether a folder of `points/` is that of a recovery point.
pub fn is_point_name(text: &str) -> bool {
    has_shape(text, "99999999T999999Z-ffffffffffff")
}

/// A name that sorts after `newest`, even if the clock has gone back.
pub fn point_name(time: TimestampMs, newest: Option<&str>, random: u64) -> String {
    let (year, month, day) = time.utc_date();
    let second = time.0.div_euclid(1000).rem_euclid(86_400);
    let time =
        format!("{year:04}{month:02}{day:02}T{:02}{:02}{:02}Z", second / 3600, second / 60 % 60, second % 60);
    let later = newest.and_then(|name| name.split_once('-')).filter(|(newest, _)| **newest >= *time);
    match later.and_then(|(time, number)| Some((time, u64::from_str_radix(number, 16).ok()?))) {
        Some((time, number)) => format!("{time}-{:012x}", number + 1 + (random >> 40)),
        None => format!("{time}-{:012x}", random >> 17),
    }
}

/// Whether only a wrong clock can have shown `time` so far.
pub fn is_in_future(time: TimestampMs, now: TimestampMs) -> bool {
    time.0 > now.0.saturating_add(CLOCK_SKEW_MAX_MS)
}

/// Whether a point's name is clearly after `time`.
pub fn has_future_name(name: &str, time: TimestampMs) -> bool {
    let latest = TimestampMs(time.0.saturating_add(CLOCK_SKEW_MAX_MS));
    name[..TIME_LEN] > point_name(latest, None, 0)[..TIME_LEN]
}

/// Whether the later of two points may have got its name from the other, and not from its clock.
pub fn has_same_name_time(one: &str, other: &str) -> bool {
    one[..TIME_LEN] == other[..TIME_LEN]
}

impl RecoveryPoint {
    /// Whether an earlier point has a later time, which may have been the right one. This point may then be newer than it
    /// says. If that time is still in the future, it is the wrong one.
    pub fn is_backdated(&self, now: TimestampMs) -> bool {
        has_future_name(&self.name, self.time) && !has_future_name(&self.name, now)
    }
}

/// Which recovery point to restore.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PointChoice {
    /// The newest.
    Latest,
    /// This one.
    Named(String),
    /// The newest before this time, which has the form `2027-01-31T12:00:00Z`.
    Before(String),
    /// The one with this time, which is written with a fraction as in `ottla backups list`; or else the newest that had
    /// ended by then.
    At(TimestampMs),
    /// The one with this pin, written as `pin:NAME` or `NAME`. [`Pins::resolve`](crate::Pins::resolve) finds its name.
    Pinned(String),
}

impl PointChoice {
    /// Whether it depends on the points' times.
    pub fn is_time(&self) -> bool {
        matches!(self, Self::Before(_) | Self::At(_))
    }

    /// Whether a point may be chosen by its own time, whatever its name says.
    pub fn accepts(&self, point: &RecoveryPoint) -> bool {
        if !self.is_time() {
            return self.allows(&point.name);
        }
        self.allows(&point_name(point.time, None, 0)) && !self.is_too_early_for(point)
    }

    /// Whether a name alone shows that its point may be chosen.
    pub fn allows(&self, name: &str) -> bool {
        is_point_name(name)
            && match self {
                Self::Latest => true,
                Self::Named(named) => named == name,
                Self::Before(time) => name[..TIME_LEN] < *time.replace(['-', ':'], ""),
                Self::At(time) => name[..TIME_LEN] <= point_name(*time, None, 0)[..TIME_LEN],
                Self::Pinned(_) => false,
            }
    }

    /// Whether an allowed point was still being written after the chosen second, so that it may have a later mistake.
    fn is_too_early_for(&self, point: &RecoveryPoint) -> bool {
        if let Self::At(time) = self {
            return point.time != *time && point.finished() > *time;
        }
        let (Self::Before(_), Some(details)) = (self, &point.details) else { return false };

        let second_before = TimestampMs(details.finished.0.saturating_sub(1000));
        !self.allows(&point_name(second_before, None, 0))
    }
}

impl FromStr for PointChoice {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if let Some(pin) = text.strip_prefix("pin:").filter(|pin| crate::is_pin_name(pin)) {
            return Ok(Self::Pinned(pin.to_owned()));
        }

        if let Some(time) = TimestampMs::parse_utc(text).filter(|_| text.contains('.')) {
            return Ok(Self::At(time));
        }

        let fields =
            [(5, "01"..="12"), (8, "01"..="31"), (11, "00"..="23"), (14, "00"..="59"), (17, "00"..="59")];
        let is_time = has_shape(text, "9999-99-99T99:99:99Z")
            && fields.iter().all(|(start, range)| range.contains(&&text[*start..start + 2]));
        match text {
            "latest" => Ok(Self::Latest),
            _ if is_point_name(text) => Ok(Self::Named(text.to_owned())),
            _ if is_time => Ok(Self::Before(text.to_owned())),
            _ if crate::is_pin_name(text) => Ok(Self::Pinned(text.to_owned())),
            _ => Err(format!(
                "{text:?} is no recovery point; use latest, a name from `ottla backups list`, pin:NAME, or a time in \
                 UTC such as 2027-01-31T12:00:00Z"
            )),
        }
    }
}

/// Completes "has no".
impl fmt::Display for PointChoice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Latest => write!(f, "complete recovery point"),
            Self::Named(name) => write!(f, "complete recovery point {name}"),
            Self::Before(time) => write!(f, "complete recovery point before {time}"),
            Self::At(time) => write!(f, "complete recovery point at or before {}", time.utc_text()),
            Self::Pinned(pin) => write!(f, "recovery point with the name or pin {pin}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOON: TimestampMs = TimestampMs(1_801_396_800_000);

    #[test]
    fn names_sort_in_their_order_whatever_the_clock_does() {
        let mut newest = point_name(NOON, None, u64::MAX);
        assert_eq!(newest, "20270131T120000Z-7fffffffffff");
        for step_ms in [1, -3_600_000, 0, 1000] {
            let next = point_name(TimestampMs(NOON.0 + step_ms), Some(&newest), 0);
            assert!(is_point_name(&next) && next > newest, "{next} after {newest}");
            newest = next;
        }
    }

    #[test]
    fn a_time_excludes_a_point_that_was_still_being_written() {
        let mut point = RecoveryPoint::new(point_name(NOON, None, 0), NOON, 1, String::new());
        point.details = Some(crate::PointDetails {
            finished: TimestampMs(NOON.0 + 30_500),
            lacking_partition_count: 0,
            lacking_offsets_partitions: Vec::new(),
            excluded_topics: Vec::new(),
            delete_delay_ms: 0,
        });

        let is_too_early = |text: &str| text.parse::<PointChoice>().unwrap().is_too_early_for(&point);
        assert!(is_too_early("2027-01-31T12:00:29Z"));
        assert!(!is_too_early("2027-01-31T12:00:30Z") && !is_too_early("latest"));

        assert!(!is_too_early("2027-01-31T12:00:00.000Z"), "its own time names it");
        assert!(is_too_early("2027-01-31T12:00:30.499Z") && !is_too_early("2027-01-31T12:00:30.500Z"));
    }

    #[test]
    fn a_time_allows_only_earlier_points() {
        let allows = |text: &str| text.parse::<PointChoice>().unwrap().allows(&point_name(NOON, None, 0));
        assert!(allows("2027-01-31T12:00:01Z") && allows("latest") && !allows("2027-01-31T12:00:00Z"));
        assert!(allows("2027-01-31T12:00:00.000Z") && !allows("2027-01-31T11:59:59.999Z"));
        assert_eq!("good".parse(), Ok(PointChoice::Pinned("good".to_owned())));
        for text in ["", "../owner", "2027-31-01T12:00:00Z", "2027-01-31T12:00:00+01:00", "2027-01-31 12"] {
            assert!(text.parse::<PointChoice>().is_err(), "{text}");
        }
    }
}

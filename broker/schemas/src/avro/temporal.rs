//! The logical types for dates and times, to and from ISO 8601.

use jiff::Timestamp;
use jiff::civil::{Date, DateTime, Time};
use jiff::tz::Offset;

use super::{Primitive, Shape, Type};

const DAY_NANOS: i128 = 86_400 * 1_000_000_000;

#[derive(Clone, Copy)]
pub(super) struct Temporal {
    kind: Kind,
    /// What the stored number counts, in nanoseconds.
    unit: i128,
}

#[derive(Clone, Copy)]
enum Kind {
    Date,
    Time,
    Instant,
    Local,
}

impl Temporal {
    /// Avro ignores a logical type on the wrong primitive.
    pub(super) fn from_type(current: &Type) -> Option<Self> {
        let Shape::Primitive(primitive) = current.shape else { return None };
        let (kind, unit) = match (primitive, current.properties.text("logicalType")?) {
            (Primitive::Int, "date") => (Kind::Date, DAY_NANOS),
            (Primitive::Int, "time-millis") => (Kind::Time, 1_000_000),
            (Primitive::Long, "time-micros") => (Kind::Time, 1000),
            (Primitive::Long, "timestamp-millis") => (Kind::Instant, 1_000_000),
            (Primitive::Long, "timestamp-micros") => (Kind::Instant, 1000),
            (Primitive::Long, "timestamp-nanos") => (Kind::Instant, 1),
            (Primitive::Long, "local-timestamp-millis") => (Kind::Local, 1_000_000),
            (Primitive::Long, "local-timestamp-micros") => (Kind::Local, 1000),
            (Primitive::Long, "local-timestamp-nanos") => (Kind::Local, 1),
            _ => return None,
        };
        Some(Self { kind, unit })
    }

    /// With all digits of the unit, so that texts sort by time. `None` outside the day, or the years 0 to 9999.
    pub(super) fn text(self, number: i64) -> Option<String> {
        let nanos = i128::from(number) * self.unit;
        let days = jiff::Span::new().try_days(i64::try_from(nanos.div_euclid(DAY_NANOS)).ok()?).ok()?;
        let date = EPOCH.date().checked_add(days).ok().filter(|date| date.year() >= 0)?;
        let time =
            Offset::UTC.to_datetime(Timestamp::from_nanosecond(nanos.rem_euclid(DAY_NANOS)).ok()?).time();
        let digits = 9_usize.saturating_sub(self.unit.ilog10() as usize);

        match self.kind {
            Kind::Date => Some(date.to_string()),
            Kind::Time => (date == EPOCH.date()).then(|| format!("{time:.digits$}")),
            Kind::Instant => Some(format!("{date}T{time:.digits$}Z")),
            Kind::Local => Some(format!("{date}T{time:.digits$}")),
        }
    }

    /// `None` also if the type would lose a part of the text: digits, a time of day, or an offset.
    pub(super) fn number(self, text: &str) -> Option<i64> {
        let has_offset = |text: &str| text.get(10..).is_some_and(|time| time.contains(['+', '-', '[']));
        let civil = |text: &str| text.parse::<DateTime>().ok().filter(|_| !has_offset(text));
        // ISO 8601 also has forms without separators, which a number in quotes would match.
        let at = match self.kind {
            Kind::Time if text.contains(':') && !text.contains(['+', '-', '[']) => {
                EPOCH.date().to_datetime(text.parse::<Time>().ok()?)
            }
            Kind::Date | Kind::Local if text.get(4..5) == Some("-") => civil(text)?,
            // A `Timestamp` cannot hold 9999-12-31, which databases use for "never".
            Kind::Instant => match text.strip_suffix('Z') {
                Some(utc) => civil(utc)?,
                None => Offset::UTC.to_datetime(text.parse().ok()?),
            },
            _ => return None,
        };
        let nanos = at.duration_since(EPOCH).as_nanos();
        i64::try_from(nanos / self.unit).ok().filter(|_| nanos % self.unit == 0)
    }

    pub(super) fn example(self) -> String {
        self.text(0).unwrap_or_default()
    }
}

const EPOCH: DateTime = Date::constant(1970, 1, 1).at(0, 0, 0, 0);

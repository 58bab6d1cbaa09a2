//! How the restore of a cluster or of a topic names its recovery point, or the time at which it ends.

use crate::rule::Rule;

macro_rules! time_pattern {
    () => {
        "[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?Z"
    };
}

/// The name of the newest point.
pub(crate) const LATEST: &str = "latest";

/// A restore with the fields `point` and `until`.
pub(crate) trait PointChoice: Sized {
    const POINT_FORMAT: Rule<Self> = Rule {
        field: "point",
        message: "use latest, a name or a pin from 'ottla backups list', or a time in UTC such as 2027-01-31T12:00:00Z",
        cel: concat!(
            "!has(self.point) || self.point.matches('^((pin:)?[A-Za-z0-9._-]{1,63}|",
            time_pattern!(),
            ")$')"
        ),
        holds: |restore| restore.named_point().is_none_or(is_point),
    };

    const UNTIL_FORMAT: Rule<Self> = Rule {
        field: "until",
        message: "use a time in UTC such as 2027-01-31T12:00:00Z",
        cel: concat!("!has(self.until) || self.until.matches('^", time_pattern!(), "$')"),
        holds: |restore| restore.until().is_none_or(is_time),
    };

    const POINT_OR_UNTIL: Rule<Self> = Rule {
        field: "until",
        message: "the time chooses the recovery point: remove either point or until",
        cel: "!has(self.until) || !has(self.point) || self.point == 'latest'",
        holds: |restore| {
            restore.until().is_none() || restore.named_point().is_none_or(|point| point == LATEST)
        },
    };

    fn named_point(&self) -> Option<&str>;

    fn until(&self) -> Option<&str>;
}

/// Whether brokers before 0.4.0 understand this `point`. They know neither pins nor fractions of a second.
pub(crate) fn is_known_to_older_brokers(point: &str) -> bool {
    point == LATEST
        || has_shape(point, "99999999T999999Z-ffffffffffff")
        || has_shape(point, "9999-99-99T99:99:99Z")
}

/// Whether a text has only the characters of a topic's or a pin's name.
pub(crate) fn has_name_characters(text: &str) -> bool {
    text.chars().all(|character| character.is_ascii_alphanumeric() || "._-".contains(character))
}

/// [`LATEST`] and the names of points have the form of a pin's name too.
fn is_point(text: &str) -> bool {
    let name = text.strip_prefix("pin:").unwrap_or(text);
    let is_name = (1..=63).contains(&name.len()) && has_name_characters(name);
    is_name || is_time(text)
}

fn is_time(text: &str) -> bool {
    let Some(text) = text.strip_suffix('Z') else { return false };
    let (seconds, fraction) = text.split_once('.').unwrap_or((text, "0"));
    if !(1..=9).contains(&fraction.len()) || !fraction.bytes().all(|byte| byte.is_ascii_digit()) {
        return false;
    }

    let fields =
        [(5, "01"..="12"), (8, "01"..="31"), (11, "00"..="23"), (14, "00"..="59"), (17, "00"..="59")];
    has_shape(seconds, "9999-99-99T99:99:99")
        && fields.iter().all(|(start, range)| range.contains(&&seconds[*start..start + 2]))
}

/// In `shape`, `9` stands for a decimal digit and `f` for a hexadecimal one.
fn has_shape(text: &str, shape: &str) -> bool {
    text.len() == shape.len()
        && text.bytes().zip(shape.bytes()).all(|(byte, expected)| match expected {
            b'9' => byte.is_ascii_digit(),
            b'f' => matches!(byte, b'0'..=b'9' | b'a'..=b'f'),
            _ => byte == expected,
        })
}

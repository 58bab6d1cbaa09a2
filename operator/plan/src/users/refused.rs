//! A cluster's list of refused certificates: one hexadecimal serial number on each line, and `#` starts a comment.

use std::collections::BTreeSet;

use api::IssuedCertificate;
use jiff::{SignedDuration, Timestamp};
pub use security::certificate::Serial;

/// Precedes the expiry in the comment of a line that the operator wrote.
const EXPIRES: &str = " expires ";
/// An expired certificate stays listed for this long, for brokers whose clocks are behind.
const CLOCK_SKEW: SignedDuration = SignedDuration::from_hours(24);

/// The serial numbers in a list. Other lines are ignored.
pub fn serials(list: &str) -> BTreeSet<Serial> {
    Serial::parse_list(list).0
}

/// The list with these certificates, each given with its principal's name, and without those of the operator's lines
/// that have expired. Other lines are kept.
pub fn with(list: &str, certificates: &[(String, IssuedCertificate)], now: Timestamp) -> String {
    let is_obsolete = |line: &str| {
        let expiry = line.split_once('#').and_then(|(_, comment)| comment.rsplit_once(EXPIRES));
        expiry.is_some_and(|(_, time)| has_expired(time, now))
    };
    let mut text: String =
        list.lines().filter(|line| !is_obsolete(line)).flat_map(|line| [line, "\n"]).collect();
    let mut listed = serials(&text);
    for (name, IssuedCertificate { serial_number, not_after, .. }) in certificates {
        if Serial::parse(serial_number).is_some_and(|serial| listed.insert(serial)) {
            text += &format!("{serial_number} # {name}{EXPIRES}{not_after}\n");
        }
    }
    text
}

/// Whether no broker accepts a certificate that is valid until this time, in RFC 3339.
pub(super) fn has_expired(not_after: &str, now: Timestamp) -> bool {
    not_after.parse().is_ok_and(|not_after: Timestamp| now.duration_since(not_after) > CLOCK_SKEW)
}

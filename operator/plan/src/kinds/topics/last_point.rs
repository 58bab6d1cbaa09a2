//! The recovery point that is written before a deleted resource's topic is deleted, so that a restore has its last records.
//!
//! The status remembers the request. The deletion never waits for a backup that does not work, nor longer than a minute.

use api::PointRequestStatus;
use jiff::{SignedDuration, Timestamp};

use crate::Reason;
use crate::objects::verdict::Verdict;

const WAIT_MAX: SignedDuration = SignedDuration::from_secs(60);

/// How far a requested point is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LastPoint {
    /// The deletion waits.
    Pending,
    /// The topic can be deleted.
    Written,
    /// The topic is deleted without it.
    TimedOut,
}

/// The state of a request. `newest` is the name of the cluster's newest point.
pub fn state(request: &PointRequestStatus, newest: Option<&str>, now: Timestamp) -> LastPoint {
    if newest > request.after.as_deref() {
        return LastPoint::Written;
    }

    let waited = request.request_time.parse().map(|requested| now.duration_since(requested));
    if waited.is_ok_and(|waited| waited.abs() < WAIT_MAX) { LastPoint::Pending } else { LastPoint::TimedOut }
}

/// The verdict while the point is pending.
pub fn waiting() -> Verdict {
    let message = "the topic will be deleted once a recovery point has its last records, or in a minute; to keep it, set \
                   spec.deletionPolicy to Retain";
    Verdict::reconciling(Reason::WaitingForBackup, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_deletion_waits_for_a_later_point_but_only_for_a_minute() {
        let request = PointRequestStatus {
            request_time: "2027-01-31T12:00:00Z".to_owned(),
            after: Some("b".to_owned()),
            ..PointRequestStatus::default()
        };
        let at = |time, newest| state(&request, newest, format!("2027-01-31T{time}Z").parse().unwrap());

        assert_eq!(at("12:00:01", None), LastPoint::Pending);
        assert_eq!(at("12:00:59", Some("b")), LastPoint::Pending);
        assert_eq!(at("12:00:01", Some("c")), LastPoint::Written);
        assert_eq!(at("12:01:00", Some("b")), LastPoint::TimedOut);
    }
}

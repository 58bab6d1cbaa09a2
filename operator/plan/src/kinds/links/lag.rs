//! The lag of a whole link, from the last measurements of its topics.

use api::mirror_worker::{KnownLag, Reason, Report};

use super::Stored;
use super::status::is_switched;

/// The lag of the topics that are still copied, with the time of the oldest measurement. `None` if one is unknown, or if
/// all have been switched: their last lag is then what a failover lost.
pub(super) fn for_link(report: &Report, stored: Option<&Stored>) -> Option<KnownLag> {
    let is_read_only = |name: &String| !stored.and_then(|stored| stored.get(name)).is_some_and(is_switched);
    let mut lags = Vec::new();
    // Workers of the first release do not say when they measured, and repeat their figures during an outage.
    let is_outage = report.problems.iter().any(|problem| {
        problem.topic.is_none()
            && matches!(problem.reason, Reason::SourceUnavailable | Reason::SourceAuthenticationFailed)
    });

    for (name, topic) in report.topics.iter().filter(|(_, topic)| !is_switched(&topic.state)) {
        match report.known_lag(name) {
            Some(_) if is_outage && topic.partitions > 0 && topic.measured_at_ms.is_none() => return None,
            Some(lag) => lags.push(lag),
            // It has no copy, and a problem says why.
            None if report.is_current && topic.partitions == 0 => {}
            None => return None,
        }
    }

    if !report.is_current || report.topics.is_empty() {
        let earlier = report.earlier_lags.iter();
        let unreported = earlier.filter(|(name, _)| !report.topics.contains_key(*name) && is_read_only(name));
        lags.extend(unreported.map(|(_, lag)| *lag));
    }

    let has_nothing_to_copy = report.is_current
        && report.topics.is_empty()
        && report.problems.is_empty()
        && stored.is_none_or(Stored::is_empty);
    let sum = lags.into_iter().reduce(|sum, lag| KnownLag {
        records: sum.records.saturating_add(lag.records),
        seconds: sum.seconds.max(lag.seconds),
        measured_at_ms: sum.measured_at_ms.min(lag.measured_at_ms),
    });
    sum.or(has_nothing_to_copy.then(|| KnownLag { measured_at_ms: report.time_ms, ..KnownLag::default() }))
}

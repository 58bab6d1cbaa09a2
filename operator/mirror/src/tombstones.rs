//! Warns when the copy of a compacted partition may keep keys that its source has deleted.
//!
//! A source keeps a tombstone for at least `delete.retention.ms`. A copy is therefore safe while it was last complete
//! less than that time ago. The time before a worker starts counts too: for a link back, all the time since the switch.

use api::mirror_worker::{KnownLag, Reason};
use env::Env;
use model::TopicPartition;

use crate::findings::Finding;
use crate::link::Session;
use crate::partition::PartitionState;

/// What is known about the past of a copy that has records. Times are milliseconds since 1970.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct History {
    /// When this link began the copy; 0 if it adopted the topic earlier, and `None` if it is
    /// adopting it now.
    pub(crate) began_at_ms: Option<i64>,
    pub(crate) switched_at_ms: Option<i64>,
    /// The topic's lag, as an earlier worker has measured it.
    pub(crate) lag: Option<KnownLag>,
    /// The timestamp of the copy's last record. Producers choose it, so it counts only if nothing else is known.
    pub(crate) last_timestamp: Option<i64>,
}

impl History {
    /// The time from which the copy may lack tombstones; 0 if nothing limits that.
    pub(crate) fn behind_since_ms(self) -> i64 {
        let Some(began_at_ms) = self.began_at_ms else {
            return self.switched_at_ms.or(self.last_timestamp).unwrap_or(0);
        };
        let measured = self.lag.map(|lag| lag.measured_at_ms.saturating_sub((lag.seconds * 1000.0) as i64));
        let complete_at_ms = measured.or(self.last_timestamp).max(self.switched_at_ms);
        complete_at_ms.unwrap_or(0).max(began_at_ms)
    }
}

/// Stores the warning if a partition has been behind for longer than its source keeps tombstones.
pub(crate) fn check<E: Env>(session: &Session<'_, E>, partition: &TopicPartition) {
    let state = session.link.monitor.lock();
    let Some(PartitionState { route, lag, progress: Some(progress), tombstone_ms: Some(limit), .. }) =
        state.partitions.get(partition)
    else {
        return;
    };
    if lag.behind_ms() <= *limit {
        return;
    }

    let is_going_back = session.link.keeps_offsets() && progress.is_adopted();
    let since =
        if is_going_back && progress.is_catching_up_after_adoption() { " since the switch" } else { "" };
    let cause = format!(
        "the copy of {partition} has been behind{since} for longer than delete.retention.ms ({limit})"
    );
    let finding = warning(partition, (progress.next, lag.source_end), &cause, is_going_back);
    let known = session.findings(&route.copy_id).get(finding.partition, finding.reason);
    if known.is_none() {
        session.raise(&route.copy_id, &finding);
    }
}

/// The warning about the tombstones at `offsets`. A link back may be promoted within seconds of its start, after which no
/// new copy is possible, so its promotion waits for a decision.
pub(crate) fn warning(
    partition: &TopicPartition,
    offsets: (i64, i64),
    cause: &str,
    is_going_back: bool,
) -> Finding {
    let message = format!(
        "{cause}, so it may lack tombstones and keep keys that were deleted on the source; approve the new copy that the \
         link's status offers until the topic is promoted (docs/concepts/mirroring.md#copying-a-topic-again)"
    );
    Finding {
        blocks_promotion: is_going_back,
        ..Finding::new(Reason::TombstonesAtRisk, partition, offsets, message)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_is_behind_since_it_was_last_known_to_be_complete() {
        let lag = Some(KnownLag { records: 1, seconds: 1.0, measured_at_ms: 9000 });
        for (case, began_at_ms, switched_at_ms, lag, last_timestamp, expected) in [
            ("a link back", None, Some(5000), lag, Some(7000), 5000),
            ("a switch without a time", None, None, lag, Some(3000), 3000),
            ("nothing is known", None, None, None, None, 0),
            ("a restart", Some(0), Some(5000), lag, Some(9900), 8000),
            ("a topic that was excluded", Some(1000), None, None, Some(3000), 3000),
            ("a first copy of old records", Some(8500), None, lag, Some(10), 8500),
        ] {
            let history = History { began_at_ms, switched_at_ms, lag, last_timestamp };
            assert_eq!(history.behind_since_ms(), expected, "{case}");
        }
    }
}

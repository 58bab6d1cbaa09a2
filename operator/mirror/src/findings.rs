//! Findings: stored problems and warnings about what has made a copy differ from its source, or may
//! have.
//!
//! A finding is stored under the copy's id, so it outlasts workers and ends with the copy. It also
//! outlasts its own symptom: a source that was truncated and has grown again would otherwise look
//! intact to the next worker.

mod difference;

use std::collections::BTreeSet;

use api::kafka_mirror_link::MirrorMode;
use api::mirror_worker::{Problem, Reason};
use env::Env;
use model::TopicPartition;
use serde::{Deserialize, Serialize};

use crate::store::Store;
pub(crate) use difference::{Difference, finding};

/// The prefix of an approval that clears the warnings up to a time. The time follows, in
/// milliseconds since 1970.
const ACCEPT: &str = "accept-";

/// The time up to which an approval clears warnings, if it is of that kind.
pub(crate) fn accepted_until(approval: &str) -> Option<i64> {
    approval.strip_prefix(ACCEPT)?.parse().ok()
}

/// A stored problem, which stops its partition or topic, or a stored warning.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Finding {
    pub(crate) reason: Reason,
    /// The partition; `None` if the finding concerns the whole topic.
    pub(crate) partition: Option<i32>,
    pub(crate) message: String,
    /// When the finding was raised, in milliseconds since 1970.
    pub(crate) at_ms: i64,
    /// The first offset that the finding concerns, and the one after the last. These are the
    /// source's offsets, except for `TargetTruncated`, `RecordsCopiedAgain` and `LocalRecords`,
    /// which have the copy's.
    pub(crate) offsets: (i64, i64),
    /// Whether the finding stays even if the last copied record turns out to be the same on both
    /// sides.
    #[serde(default)]
    pub(crate) is_final: bool,
    /// Whether no promotion begins while the finding stands, although it is only a warning.
    #[serde(default)]
    pub(crate) blocks_promotion: bool,
    /// For `CopyStartsLater`: whether a new copy would keep the records that this one lacks.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) needs_new_copy: bool,
    /// For `CopyStartsLater`: the groups that have not read those records.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) groups: BTreeSet<String>,
}

impl Finding {
    pub(crate) fn new(
        reason: Reason,
        partition: &TopicPartition,
        offsets: (i64, i64),
        message: String,
    ) -> Self {
        Self { partition: Some(partition.partition.0), offsets, ..Self::for_topic(reason, message) }
    }

    pub(crate) fn for_topic(reason: Reason, message: String) -> Self {
        Self {
            reason,
            partition: None,
            message,
            at_ms: 0,
            offsets: (0, 0),
            is_final: false,
            blocks_promotion: false,
            needs_new_copy: false,
            groups: BTreeSet::new(),
        }
    }

    pub(crate) fn is_problem(&self) -> bool {
        use Reason::{RecordsLost, SourceChanged, SourceTruncated, TargetTruncated};
        matches!(self.reason, SourceChanged | SourceTruncated | TargetTruncated | RecordsLost)
    }

    /// Whether this is a warning that a promotion waits for. `CopyStartsLater` is one, but is
    /// stored without `blocks_promotion`, because a worker of an earlier release would obey the
    /// flag and could never clear the finding.
    pub(crate) fn holds_promotion(&self) -> bool {
        self.blocks_promotion || self.reason == Reason::CopyStartsLater
    }

    /// Whether this is a warning that a new copy would end.
    pub(crate) fn asks_for_new_copy(&self) -> bool {
        self.needs_new_copy || self.reason == Reason::TombstonesAtRisk
    }

    /// Whether this is a warning that the link's `approval` clears.
    pub(crate) fn is_accepted(&self, approval: Option<&str>) -> bool {
        !self.is_problem() && approval.and_then(accepted_until).is_some_and(|until| self.at_ms <= until)
    }

    /// The finding's entry in a report. `topic` is the name on the source.
    pub(crate) fn reported(&self, topic: &str) -> Problem {
        let message = if self.is_problem() {
            self.message.clone()
        } else {
            format!("{}; the approval '{ACCEPT}{}' clears this and older warnings", self.message, self.at_ms)
        };
        Problem { reason: self.reason, topic: Some(topic.to_owned()), partition: self.partition, message }
    }
}

/// How a user ends the problem of a copy without deleting the copy, which may have the only
/// remaining records.
pub(crate) fn keep_advice(mode: MirrorMode) -> &'static str {
    match mode {
        MirrorMode::OffsetPreserving => "fail the topic over to keep the copy",
        MirrorMode::MirrorMaker2 => "exclude the topic to keep the copy",
    }
}

/// What a user can do about a copy that cannot continue.
pub(crate) fn recovery_advice(mode: MirrorMode) -> String {
    format!("{}, or approve a new copy (docs/concepts/mirroring.md#copying-a-topic-again)", keep_advice(mode))
}

/// What remains of a cleared finding: the end of its offsets, and its groups. It keeps the same
/// finding from being raised again.
#[derive(Serialize, Deserialize)]
struct Cleared {
    until: i64,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    groups: BTreeSet<String>,
}

/// The findings of one copy.
pub(crate) struct Findings<'a, E: Env> {
    pub(crate) store: &'a Store<E>,
    pub(crate) copy_id: &'a str,
}

impl<E: Env> Findings<'_, E> {
    fn key(&self, partition: Option<i32>, reason: Reason) -> String {
        format!("finding/{}/{}/{reason:?}", self.copy_id, partition.unwrap_or(-1))
    }

    pub(crate) fn all(&self) -> Vec<Finding> {
        self.store.values(&format!("finding/{}/", self.copy_id))
    }

    pub(crate) fn get(&self, partition: Option<i32>, reason: Reason) -> Option<Finding> {
        self.store.get(&self.key(partition, reason))
    }

    /// The end of the offsets of a cleared finding with this partition and reason, if there is one.
    pub(crate) fn cleared_until(&self, partition: Option<i32>, reason: Reason) -> Option<i64> {
        self.store.get::<Cleared>(&self.key(partition, reason)).map(|cleared| cleared.until)
    }

    /// Whether a finding with all offsets and groups of this one was cleared.
    pub(crate) fn was_cleared(&self, finding: &Finding) -> bool {
        let cleared = self.store.get::<Cleared>(&self.key(finding.partition, finding.reason));
        cleared.is_some_and(|it| finding.offsets.1 <= it.until && finding.groups.is_subset(&it.groups))
    }

    /// Makes a finding cover the offsets up to `end`.
    pub(crate) fn extend(&self, finding: Finding, end: i64) {
        if end > finding.offsets.1 {
            let offsets = (finding.offsets.0, end);
            self.store.stage(self.key(finding.partition, finding.reason), &Finding { offsets, ..finding });
        }
    }

    /// The problems that stop a partition.
    pub(crate) fn problems(&self, partition: i32) -> Vec<Finding> {
        let all: Vec<Finding> = self.store.values(&format!("finding/{}/{partition}/", self.copy_id));
        all.into_iter().filter(Finding::is_problem).collect()
    }

    /// Notes a finding in place of an earlier one of its reason. The next write to the state topic stores it.
    pub(crate) fn raise(&self, finding: &Finding, now: i64) {
        let known = self.get(finding.partition, finding.reason);
        if known.is_none_or(|known| known.message != finding.message || known.groups != finding.groups) {
            self.store.stage(
                self.key(finding.partition, finding.reason),
                &Finding { at_ms: now, ..finding.clone() },
            );
        }
    }

    pub(crate) fn clear(&self, finding: &Finding) {
        tracing::info!(reason = ?finding.reason, "cleared: {}", finding.message);
        let cleared = Cleared { until: finding.offsets.1, groups: finding.groups.clone() };
        self.store.stage(self.key(finding.partition, finding.reason), &cleared);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_acceptance_clears_only_warnings_up_to_its_time() {
        let found = |reason| Finding { at_ms: 100, ..Finding::for_topic(reason, String::new()) };
        let approvals =
            [Some("accept-100"), Some("accept-99"), Some("accept-"), Some("lose-3-00000100"), None];
        assert_eq!(
            approvals.map(|it| found(Reason::RecordsSkipped).is_accepted(it)),
            [true, false, false, false, false]
        );
        assert!(!found(Reason::RecordsLost).is_accepted(Some("accept-100")));
    }
}

//! What the group is owed: its offset is never beyond a record that it has not read, and survives a restore or a promotion.

use std::collections::BTreeSet;

use super::log::Log;
use super::topics::described;
use super::{GROUP, Ledger, LogId, Millis, Place, TopicView};
use crate::histories::finding::Symptom;
use crate::histories::site::TOPICS;

impl Log {
    pub fn note_group_offsets(&mut self, now: Millis, view: &TopicView) {
        for (index, partition) in view.partitions.iter().enumerate() {
            if partition.committed.is_some() {
                self.committed_since.entry(index).or_insert(now);
            } else {
                self.committed_since.remove(&index);
            }
        }
    }

    /// The partitions in which the group has had an offset since before `time`.
    pub fn partitions_committed_before(&self, time: Millis) -> BTreeSet<usize> {
        self.committed_since.iter().filter(|(_, since)| **since < time).map(|(index, _)| *index).collect()
    }
}

impl Ledger {
    /// A copy's offsets take effect only with the switch, and a drill's never do.
    pub(super) fn is_read_by_group(&self, log: LogId) -> bool {
        let topic = &self.logs[log].topic;
        TOPICS.contains(&topic.name.as_str()) && self.home(&topic.name) == topic.site
    }

    /// Rule 3: the group has consumed every record below its offset.
    pub(super) fn check_group(&mut self, log: LogId, view: &TopicView) {
        let is_behind_group =
            |place: &&Place| view.partitions[place.partition].committed > Some(place.offset);
        let behind = Vec::from_iter(view.records.iter().filter(is_behind_group).copied());

        // A restore can bring back records that had been compacted away when the group passed them.
        let may_be_compacted = |place: Place| {
            let is_tombstone = self.records.get(place.record).is_tombstone;
            self.logs[log].has_compacted
                && (is_tombstone || self.logs[log].is_superseded(&self.records, place))
        };
        // As in Kafka, a broker that is killed can show records again that were deleted just before.
        let was_deleted = |place| self.was_deletion_requested(&self.logs[log].topic, place);
        let is_skipped = |place: &&Place| {
            !self.records.passed.contains(&place.record)
                && !may_be_compacted(**place)
                && !was_deleted(**place)
        };
        let skipped = Vec::from_iter(behind.iter().filter(is_skipped).copied());
        self.count("records behind the group", behind.len());

        if !skipped.is_empty() {
            self.records.passed.extend(skipped.iter().map(|place| place.record));
            let message =
                format!("the offset of group {GROUP} is beyond {} that it never got", described(&skipped));
            self.report_for(log, Symptom::GroupSkips, message);
        }
    }

    /// Rule 3: the group still has an offset in these partitions. Without one, a client starts at the end by default.
    pub(super) fn check_group_keeps_offsets(
        &mut self,
        log: LogId,
        partitions: &BTreeSet<usize>,
        view: &TopicView,
    ) {
        if !self.is_read_by_group(log) {
            return;
        }
        self.count("group offsets handed over", partitions.len());

        let is_skipped = |place: &&Place| {
            partitions.contains(&place.partition)
                && view.partitions[place.partition].committed.is_none()
                && !self.records.passed.contains(&place.record)
        };
        let skipped = Vec::from_iter(view.records.iter().filter(is_skipped).copied());
        if !skipped.is_empty() {
            let message = format!(
                "group {GROUP} has lost its offset, so with auto.offset.reset=latest it skips {}",
                described(&skipped)
            );
            self.report_for(log, Symptom::GroupLosesOffset, message);
        }
    }
}

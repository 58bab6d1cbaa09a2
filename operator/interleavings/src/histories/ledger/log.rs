//! The records of one topic between its creation and its deletion, and the reasons for which it may lose them.

use std::collections::{BTreeMap, BTreeSet};

use super::protection::Protection;
use super::records::Records;
use super::statements::Allowance;
use super::{Key, Ledger, LogId, Millis, Place, SECOND, Setting, TopicView, Waiver};
use crate::histories::finding::Circumstance;
use crate::histories::scale::TOMBSTONE_RETENTION;
use crate::histories::site::TopicAt;

/// How long a restore or a switch may take to fix the records that it has. Retention goes on meanwhile.
const HANDOVER_TIME_MAX: Millis = 30 * SECOND;

pub(super) struct Log {
    pub topic: TopicAt,
    /// The topic's id. A restored cluster keeps the ids, so several logs can have the same.
    pub id: String,
    pub entries: BTreeMap<Place, Entry>,
    /// The configs that were stated, which need not be those that the topic has.
    pub accepted: BTreeMap<Key, Setting>,
    /// Whether a link writes it. Such a topic owes nothing until the link is switched.
    pub is_copy: bool,
    /// When a switch last ended its time as a copy.
    pub last_copied_at: Option<Millis>,
    /// The id of the topic whose clients it got in that switch.
    pub switched_from: Option<String>,
    /// Whether compaction was ever stated for it.
    pub has_compacted: bool,
    /// Whether a loss of its records has been reported.
    pub has_reported_loss: bool,
    /// Whether a deleted key that it has again has been reported.
    pub has_reported_revival: bool,
    /// When it was first seen.
    pub found_at: Millis,
    pub viewed_at: Millis,
    /// The last view, without its records.
    pub last_view: TopicView,
    /// Set while every view has found it protected by a policy.
    pub protection: Option<Protection>,
    /// Set once the topic or its cluster is gone: the records that it had for certain until then.
    pub final_records: Option<BTreeSet<Place>>,
    /// Whether it has ended with its cluster, and not by a deletion.
    pub is_lost: bool,
    /// Whether its cluster's backup worked at the last view. After a deletion, whether it did so around that.
    pub is_backed_up: bool,
    /// When a view first lacked it.
    pub deleted_by: Option<Millis>,
    /// Since when every view has found an offset of the group, for each partition that has one.
    pub committed_since: BTreeMap<usize, Millis>,
    pub circumstances: BTreeSet<Circumstance>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Entry {
    /// When this topic first acknowledged or showed the record.
    pub since: Millis,
    /// When it last did.
    pub seen_at: Millis,
    /// Whether a view has lacked it. Each loss is judged once.
    pub is_gone: bool,
}

impl Entry {
    pub fn owed_since(now: Millis) -> Self {
        Self { since: now, seen_at: now, is_gone: false }
    }
}

impl Log {
    pub fn new(topic: TopicAt, id: String, now: Millis) -> Self {
        Self {
            topic,
            id,
            entries: BTreeMap::new(),
            accepted: BTreeMap::new(),
            is_copy: false,
            last_copied_at: None,
            switched_from: None,
            has_reported_loss: false,
            has_reported_revival: false,
            has_compacted: false,
            found_at: now,
            viewed_at: now,
            last_view: TopicView::default(),
            protection: None,
            final_records: None,
            is_lost: false,
            is_backed_up: false,
            deleted_by: None,
            committed_since: BTreeMap::new(),
            circumstances: BTreeSet::new(),
        }
    }

    /// The records that readers must get if they began at `time`.
    pub fn owed(&self, records: &Records, time: Millis) -> impl Iterator<Item = Place> {
        let is_due = move |place, entry| records.due_at(place, entry).is_some_and(|due| due < time);
        let owed = self.entries.iter().filter(move |(place, entry)| !entry.is_gone && is_due(**place, entry));
        owed.map(|(place, _)| *place)
    }

    /// Whether compaction may remove a record: the partition has had a later one with its key.
    pub fn is_superseded(&self, records: &Records, place: Place) -> bool {
        let key = records.get(place.record).key;
        let later = self.entries.range(place..).take_while(|(later, _)| later.partition == place.partition);
        later.filter(|(later, _)| later.offset > place.offset).any(|(later, _)| {
            records.get(later.record).key == key
                && records.outcome(later.record) != Some(super::Outcome::NotCommitted)
        })
    }
}

impl Ledger {
    /// Whether an allowance lets a log lose a record by `time`.
    pub(super) fn may_lose(&self, log: LogId, allowance: &Allowance, place: Place, time: Millis) -> bool {
        let age = time + self.clock_ahead_max - self.records.get(place.record).timestamp;
        let has_expired = allowance.retention.is_some_and(|retention| age >= retention);
        let is_old_tombstone = self.records.get(place.record).is_tombstone && age >= TOMBSTONE_RETENTION;
        let is_compacted =
            allowance.compacts && (is_old_tombstone || self.logs[log].is_superseded(&self.records, place));
        let is_waived = allowance.waivers.iter().any(|waiver| match *waiver {
            Waiver::Deletion | Waiver::Untiering => true,
            Waiver::RecordsBefore { partition, offset } => {
                partition == place.partition && place.offset < offset
            }
        });
        has_expired || is_compacted || is_waived
    }

    /// The committed records that a log has for certain, now and for the time that a handover takes. For a log that has
    /// ended, they are those that it had until then.
    pub(super) fn certain_records(&self, now: Millis, id: LogId) -> BTreeSet<Place> {
        let log = &self.logs[id];
        if let Some(records) = &log.final_records {
            return records.clone();
        }
        // A copy follows the deletions of its source, and a config that was reset deletes more than was stated.
        if log.is_copy || log.circumstances.contains(&Circumstance::ConfigReset) {
            return BTreeSet::new();
        }

        let mut allowance = self.allowance(&log.topic, log.viewed_at);
        allowance.waivers.remove(&Waiver::Deletion);
        if log.last_view.is_held {
            allowance.retention = None;
        }
        let owed = log.owed(&self.records, Millis::MAX);
        owed.filter(|place| !self.may_lose(id, &allowance, *place, now + HANDOVER_TIME_MAX)).collect()
    }
}

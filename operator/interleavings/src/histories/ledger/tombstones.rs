//! A deleted key stays deleted: no topic has a key's value without the tombstone that followed it.

use std::collections::{BTreeMap, BTreeSet};

use super::log::Entry;
use super::topics::described;
use super::{Ledger, LogId, Millis, Place, TopicView};
use crate::histories::finding::Symptom;

impl Ledger {
    /// Every tombstone that a log has had, also those that compaction has removed.
    pub(super) fn tombstones(&self, log: LogId) -> BTreeSet<Place> {
        let places = self.logs[log].entries.keys();
        places.filter(|place| self.records.get(place.record).is_tombstone).copied().collect()
    }

    /// A promoted topic continues its source's history. It need not have these tombstones, but their keys stay deleted.
    pub(super) fn inherit_tombstones(&mut self, now: Millis, log: LogId, tombstones: &BTreeSet<Place>) {
        for place in tombstones {
            self.logs[log].entries.entry(*place).or_insert(Entry { is_gone: true, ..Entry::owed_since(now) });
        }
    }

    /// Rule 2: a view that lacks a tombstone also lacks the earlier values of its key.
    pub(super) fn check_deleted_keys_stay_deleted(&mut self, id: LogId, view: &TopicView) {
        let log = &self.logs[id];
        if log.is_copy || log.has_reported_revival {
            return;
        }

        let key_of = |place: &Place| (place.partition, self.records.get(place.record).key);
        let removed =
            self.tombstones(id).into_iter().filter(|place| log.entries[place].is_gone && view.lacks(*place));
        let removed = BTreeMap::from_iter(removed.map(|place| (key_of(&place), place.offset)));
        let is_revived =
            |place: &&Place| removed.get(&key_of(place)).is_some_and(|offset| place.offset < *offset);
        let revived = Vec::from_iter(view.records.iter().filter(is_revived).copied());
        self.count("removed tombstones", removed.len());

        if !revived.is_empty() {
            self.logs[id].has_reported_revival = true;
            let message = format!("it has {} without the tombstones that deleted them", described(&revived));
            self.report_for(id, Symptom::DeletedKeyReturns, message);
        }
    }
}

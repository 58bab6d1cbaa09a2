//! What an erasure promises: the records leave the bucket in the stated time.

use std::collections::{BTreeMap, BTreeSet};

use super::log::Log;
use super::{Ledger, Millis, RecordId};
use crate::histories::finding::Symptom;
use crate::histories::site::{Site, TopicAt};

pub(super) struct Erasure {
    records: BTreeSet<RecordId>,
    requested_at: Millis,
    deadline: Millis,
}

impl Ledger {
    /// The manual's erasure has succeeded for a topic that is empty or deleted. By the deadline, the bucket must lack that
    /// topic's records and those of every other deleted topic.
    pub fn erase(&mut self, topic: &TopicAt, requested_at: Millis, deadline: Millis) {
        let mut records = BTreeSet::new();
        let mut elsewhere = BTreeSet::new();

        // A restored topic's objects are copies, and can have records that it has never shown.
        let others = self.live_logs(Site::Main).into_iter().map(|log| &self.logs[log]);
        let mut kept_ids = BTreeSet::from_iter(others.filter(|log| log.topic != *topic).map(|log| &log.id));
        for log in self.logs.iter().rev().filter(|log| log.topic.site == Site::Main) {
            let all = log.entries.keys().map(|place| place.record);
            if kept_ids.contains(&log.id) {
                kept_ids.extend(&log.last_view.restored_from);
                elsewhere.extend(all);
            } else {
                records.extend(all);
            }
        }

        records.retain(|record| !elsewhere.contains(record));
        self.count("erased records", records.len());
        self.erasure = Some(Erasure { records, requested_at, deadline });
    }

    /// Ottla says that its erasure of this `time` has ended and left nothing, so the records are due now. A time in the
    /// future is that of a wrong clock, and may belong to an earlier erasure.
    pub fn end_erasure(&mut self, now: Millis, time: Millis) {
        if let Some(erasure) =
            self.erasure.as_mut().filter(|erasure| (erasure.requested_at..=now).contains(&time))
        {
            erasure.deadline = now;
        }
    }

    /// The cluster that was to delete the erased records has lost its bucket, or says why it keeps them.
    pub fn cancel_erasure(&mut self) {
        self.erasure = None;
    }

    /// Gives an erasure more time, because a fault has interrupted it.
    pub fn postpone_erasure(&mut self, deadline: Millis) {
        if let Some(erasure) = &mut self.erasure {
            erasure.deadline = erasure.deadline.max(deadline);
        }
    }

    /// Rule 6: erased records have left the bucket. `in_bucket` is called only once they are due.
    pub fn judge_erasure(&mut self, now: Millis, in_bucket: impl FnOnce() -> BTreeSet<(RecordId, String)>) {
        let Some(erasure) = self.erasure.take_if(|erasure| now >= erasure.deadline) else { return };

        // A link back copies erased records into the cluster again.
        let live =
            self.live_logs(Site::Main).into_iter().flat_map(|log| self.logs[log].owed(&self.records, now));
        let returned = BTreeSet::from_iter(live.map(|place| place.record));
        // A new copy uploads them even if it loses them before any view.
        let is_new_copy = |log: &Log| {
            let was_copy = log.is_copy || log.last_copied_at.is_some();
            log.topic.site == Site::Main && was_copy && log.found_at > erasure.requested_at
        };
        let mut new_copies = BTreeSet::new();
        for log in &self.logs {
            let is_restored_copy =
                log.last_view.restored_from.as_ref().is_some_and(|id| new_copies.contains(id));
            if is_new_copy(log) || is_restored_copy {
                new_copies.insert(&log.id);
            }
        }

        let mut left = in_bucket();
        left.retain(|(record, _)| erasure.records.contains(record) && !returned.contains(record));
        left.retain(|(_, key)| !new_copies.iter().any(|id| key.contains(*id)));
        let left = BTreeMap::from_iter(left);

        self.count("erasures", 1);
        if let Some((_, key)) = left.first_key_value() {
            let message =
                format!("{} erased record(s) are still in the bucket, such as in {key}", left.len());
            self.report(Symptom::ErasedRecordsRemain, message);
        }
    }
}

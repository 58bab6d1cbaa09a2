//! What a promotion or a failover promises: the records that the source owed are now owed by the target.

use std::collections::BTreeSet;

use super::topics::described;
use super::{GROUP, Ledger, LogId, Millis, Place, TopicView};
use crate::histories::finding::{Circumstance, Symptom};
use crate::histories::site::{Site, TOPICS, TopicAt};

/// The records that the next view of a topic must have, unless a statement excuses them.
#[derive(Default)]
pub(super) struct Handover {
    pub records: BTreeSet<Place>,
    /// The partitions in which the group must have an offset.
    pub committed: BTreeSet<usize>,
    /// After a promotion: the source's tombstones.
    pub tombstones: BTreeSet<Place>,
    /// After a failover: all the source's records, of which it may lack the last.
    pub on_source: BTreeSet<Place>,
    pub circumstances: BTreeSet<Circumstance>,
    /// After a promotion: what the copy lacked when it was last seen.
    pub copy_start: Option<CopyStart>,
}

/// The source's records before the start of a copy.
pub(super) struct CopyStart {
    log: LogId,
    before_start: Vec<Place>,
    /// Those of them that the group had not read.
    unread: Vec<Place>,
}

/// What a link's resource said before its failover.
#[derive(Clone, Copy, Default)]
pub struct FailoverPromise {
    /// Everything that was committed before this time is copied.
    pub copied_until: Option<Millis>,
    /// Whether the link may delete records on its target, to copy them again.
    pub has_approval: bool,
}

impl Ledger {
    /// A link begins to copy to this cluster, and so makes copies of the topics whose clients are on the other one.
    pub fn begin_link(&mut self, target: Site) {
        self.link_target = Some(target);
        for log in self.live_logs(target) {
            let name = self.logs[log].topic.name.as_str();
            if TOPICS.contains(&name) && self.home(name) != target {
                self.logs[log].is_copy = true;
            }
        }
    }

    /// A commit switches the link. Only an adoption from now on applies to the topics after the switch.
    pub fn request_switch(&mut self, now: Millis, target: Site) {
        self.switch_requested_at = now;
        for name in TOPICS {
            self.statements_of(&TopicAt::new(target, name)).forget_adoption();
        }
    }

    /// Ottla says that a topic is promoted, which loses nothing.
    pub fn promote(&mut self, now: Millis, source: Site, target: &TopicAt) {
        let records = self.source_records(now, source, target, Millis::MAX);
        self.count("promoted topics", 1);

        // Whatever retention the copy had, a group must not be moved past records that were there for it.
        let start = self.live.get(target).map(|&log| {
            let never_copied = |place: &&Place| self.logs[log].last_view.starts_after(**place);
            let before_start = Vec::from_iter(records.iter().filter(never_copied).copied());
            let is_unread = |place: &&Place| !self.records.passed.contains(&place.record);
            let unread = Vec::from_iter(before_start.iter().filter(is_unread).copied());
            CopyStart { log, before_start, unread }
        });

        let mut handover = Handover { records, copy_start: start, ..Handover::default() };
        if let Some(&log) = self.live.get(&TopicAt::new(source, &target.name)) {
            // An offset that the source got after the promotion began is not copied any more.
            handover.committed = self.logs[log].partitions_committed_before(self.switch_requested_at);
            handover.tombstones = self.tombstones(log);
        }
        self.switch(now, source, target, handover);
    }

    /// Judges the start of a promoted copy, at the first view after the promotion. The link may have replaced the copy
    /// since the view before, with one that starts early enough, so only this view tells which topic was promoted.
    pub(super) fn check_copy_start(&mut self, log: LogId, mut start: CopyStart, view: &TopicView) {
        if log != start.log {
            start.before_start.retain(|place| view.starts_after(*place));
            start.unread.retain(|place| view.starts_after(*place));
        }

        if !start.before_start.is_empty() {
            self.note_for(log, Circumstance::CopyStartsLater);
        }
        if !start.unread.is_empty() {
            let message = format!(
                "a safe promotion has moved group {GROUP} past {}, which the source has and the copy lacks",
                described(&start.unread)
            );
            self.report_for(log, Symptom::GroupSkips, message);
        }
    }

    /// Ottla says that a topic has failed over.
    pub fn fail_over(&mut self, now: Millis, source: Site, target: &TopicAt, promise: FailoverPromise) {
        let mut records =
            self.source_records(now, source, target, promise.copied_until.unwrap_or(Millis::MIN));
        let on_source = self.source_records(now, source, target, Millis::MAX);
        self.count("topics that failed over", 1);

        if let Some(copy) = self.live.get(target).map(|log| &self.logs[*log]) {
            // The lag says nothing about the start of a copy.
            records.retain(|place| !copy.last_view.starts_after(*place));

            // Whatever the lag, the copy keeps what it has shown, unless its source may have deleted that.
            if !promise.has_approval {
                records.extend(copy.owed(&self.records, now).filter(|place| on_source.contains(place)));
            }
        }
        self.switch(now, source, target, Handover { records, on_source, ..Handover::default() });
    }

    /// The records that the source had for certain, even if it is lost, and that were committed before a time.
    fn source_records(&self, now: Millis, source: Site, target: &TopicAt, before: Millis) -> BTreeSet<Place> {
        let topic = TopicAt::new(source, &target.name);
        let Some(log) = self.logs.iter().rposition(|log| log.topic == topic) else { return BTreeSet::new() };
        if !self.exists(&topic) && !self.logs[log].is_lost {
            return BTreeSet::new();
        }

        let certain = self.certain_records(now, log);
        self.logs[log].owed(&self.records, before).filter(|place| certain.contains(place)).collect()
    }

    fn switch(&mut self, now: Millis, source: Site, target: &TopicAt, mut handover: Handover) {
        self.homes.insert(target.name.clone(), target.site);

        // An old topic can have older records than its new source. The group had no way to read those.
        let source_log = self.live.get(&TopicAt::new(source, &target.name));
        if let Some((source_log, log)) = source_log.zip(self.live.get(target)) {
            let source_view = &self.logs[*source_log].last_view;
            let older = self.logs[*log].entries.keys().filter(|place| source_view.starts_after(**place));
            self.records.passed.extend(older.map(|place| place.record));
        }

        let source_topic = TopicAt::new(source, &target.name);
        let source_id = self.logs.iter().rfind(|log| log.topic == source_topic).map(|log| log.id.clone());
        if let Some(&log) = self.live.get(target) {
            let log = &mut self.logs[log];
            log.switched_from = source_id;
            log.is_copy = false;
            log.last_copied_at = Some(now);
            // While it was a copy, it lost whatever its source lost, for reasons that were stated there.
            log.entries.values_mut().for_each(|entry| entry.is_gone = true);

            let inherited = Vec::from_iter(log.last_view.own_configs.keys().copied());
            let viewed_at = log.viewed_at;
            self.statements_of(target).guard_inherited(inherited.into_iter());
            self.copy_stated_values(now, &source_topic, target, viewed_at);
        }
        handover.circumstances.insert(Circumstance::Switched);
        self.handovers.insert(target.clone(), handover);
    }
}

//! Compares the view of a cluster with what its topics owe: no record is lost, and none is invented.

use std::collections::BTreeMap;

use super::handover::Handover;
use super::log::{Entry, Log};
use super::{ClusterView, Ledger, LogId, Millis, Outcome, Place, TopicView, Waiver};
use crate::histories::finding::{Circumstance, Symptom};
use crate::histories::site::{Site, TopicAt};

impl Ledger {
    /// Judges a view, and updates what the cluster's topics owe.
    pub fn judge(&mut self, site: Site, view: &ClusterView) {
        self.end_deleted_topics(site, view);

        let restored = self.begin_restored_topics(site, view);
        for (name, topic_view) in &view.topics {
            let topic = TopicAt::new(site, name);
            let log = match self.live.get(&topic) {
                Some(&log) => log,
                None => self.begin_new_topic(view.began, &topic, topic_view),
            };
            self.judge_topic(log, view, topic_view);
        }
        self.check_transactions_are_whole(&restored, view);
    }

    /// A cluster's volumes are gone. Only its backup or its standby can owe its records now.
    pub fn lose_cluster(&mut self, now: Millis, site: Site) {
        for log in self.live_logs(site) {
            self.logs[log].is_lost = true;
            self.end_log(now, log);
        }
        self.cluster_restores.remove(&site);
        self.handovers.retain(|topic, _| topic.site != site);
        if site == Site::Main {
            self.cancel_erasure();
            self.end_uploads(now);
        }
    }

    /// The committed records that an open transaction hides from readers of the last view.
    pub fn hidden_record_count(&self, topic: &TopicAt, committed_before: Millis) -> usize {
        let Some(log) = self.live.get(topic).map(|log| &self.logs[*log]) else { return 0 };
        log.owed(&self.records, committed_before).filter(|place| log.last_view.hides(*place)).count()
    }

    /// Whether a topic has a config that nobody stated, and has not lost a record by it yet.
    pub(super) fn has_unstated_config(&self) -> bool {
        let is_undecided =
            |log: &Log| log.circumstances.contains(&Circumstance::ConfigReset) && !log.has_reported_loss;
        self.live.values().any(|log| is_undecided(&self.logs[*log]))
    }

    /// Whether the last view of any topic said that its retention is held.
    pub fn has_holds(&self) -> bool {
        self.live.values().any(|log| self.logs[*log].last_view.is_held)
    }

    pub(super) fn live_logs(&self, site: Site) -> Vec<LogId> {
        self.live.iter().filter(|(topic, _)| topic.site == site).map(|(_, log)| *log).collect()
    }

    pub(super) fn begin_log(&mut self, now: Millis, topic: &TopicAt, view: &TopicView) -> LogId {
        let mut log = Log::new(topic.clone(), view.id.clone(), now);
        log.is_copy = self.link_target == Some(topic.site) && self.home(&topic.name) != topic.site;
        log.last_view.is_held = view.is_held;

        self.logs.push(log);
        let replaced = self.live.insert(topic.clone(), self.logs.len() - 1);
        assert!(replaced.is_none(), "{topic} has two live logs");
        self.logs.len() - 1
    }

    fn begin_new_topic(&mut self, now: Millis, topic: &TopicAt, view: &TopicView) -> LogId {
        let is_deletion_pending = self.waived_at(topic, Waiver::Deletion) >= Some(now);
        self.statements_of(topic).forget_predecessor(is_deletion_pending);
        self.begin_log(now, topic, view)
    }

    fn end_log(&mut self, now: Millis, log: LogId) {
        self.logs[log].final_records = Some(self.certain_records(now, log));
        self.live.remove(&self.logs[log].topic);
    }

    /// Ends the logs of the topics that are absent, or have another id.
    fn end_deleted_topics(&mut self, site: Site, view: &ClusterView) {
        for id in self.live_logs(site) {
            let log = &mut self.logs[id];
            let successor = view.topics.get(&log.topic.name);
            if view.unread.contains(&log.topic.name) || successor.is_some_and(|it| it.id == log.id) {
                continue;
            }

            // A producer cannot tell which of the two topics has acknowledged its record.
            if let Some(successor) = successor {
                log.entries.retain(|place, _| !successor.records.contains(place));
            }
            log.is_backed_up &= view.has_backup && !self.backup.excluded.contains(&log.topic.name);
            log.deleted_by = Some(view.ended);

            let absent = TopicView { is_protected: view.has_protection, ..TopicView::default() };
            self.check_losses(id, view, &absent, "the topic is deleted");
            self.end_log(view.ended, id);
        }
    }

    fn judge_topic(&mut self, id: LogId, cluster: &ClusterView, view: &TopicView) {
        // A handover names the configs that the topic had before, so it goes first.
        if let Some(mut handover) = self.handovers.remove(&self.logs[id].topic) {
            if let Some(start) = handover.copy_start.take() {
                self.check_copy_start(id, start, view);
            }
            self.check_group_keeps_offsets(id, &handover.committed, view);
            self.inherit_tombstones(cluster.began, id, &handover.tombstones);
            let on_source = std::mem::take(&mut handover.on_source);
            self.receive(cluster.began, id, handover);
            self.note_uncopied(id, &on_source, view);
        }
        self.accept_configs(cluster.ended, id, view);
        self.logs[id].has_compacted |= self.allowance(&self.logs[id].topic, self.logs[id].viewed_at).compacts;
        self.check_no_record_is_invented(cluster.ended, id, view);
        for place in &view.records {
            // A deleted record that a kill has brought back is not owed again.
            let is_owed = self.logs[id].entries.get(place).is_some_and(|entry| !entry.is_gone);
            if !is_owed && self.was_deletion_requested(&self.logs[id].topic, *place) {
                continue;
            }

            let entry = self.logs[id].entries.entry(*place).or_insert(Entry::owed_since(cluster.ended));
            entry.seen_at = cluster.began;
            entry.is_gone = false;
        }

        for place in self.check_losses(id, cluster, view, "they are not at their offsets") {
            self.logs[id].entries.get_mut(&place).expect("an owed record").is_gone = true;
            if self.is_read_by_group(id) {
                self.records.passed.insert(place.record);
            }
        }
        self.check_deleted_keys_stay_deleted(id, view);
        if self.is_read_by_group(id) {
            self.check_group(id, view);
        }

        self.note_protection(cluster.ended, id, view.is_protected);
        let log = &mut self.logs[id];
        log.viewed_at = cluster.began;
        log.is_backed_up = cluster.has_backup;
        log.note_group_offsets(cluster.ended, view);
        log.last_view = TopicView { records: Default::default(), ..view.clone() };
        self.count("records read", view.records.len());
    }

    fn receive(&mut self, now: Millis, log: LogId, handover: Handover) {
        self.count("records handed over", handover.records.len());
        let log = &mut self.logs[log];
        log.circumstances.extend(handover.circumstances);
        for place in handover.records {
            // The view that is being judged must have it.
            log.entries.entry(place).or_insert(Entry::owed_since(now - 1)).is_gone = false;
        }
    }

    /// Rule 2: an aborted record never appears. Seeing one record of a transaction also shows that it is committed.
    fn check_no_record_is_invented(&mut self, now: Millis, log: LogId, view: &TopicView) {
        let mut uncommitted = Vec::new();
        for place in &view.records {
            let Some(transaction) = self.records.get(place.record).transaction else { continue };
            match self.records.outcome(place.record) {
                Some(Outcome::NotCommitted) => uncommitted.push(*place),
                Some(Outcome::Unknown) => self.set_outcome(transaction, Outcome::Committed(now)),
                _ => {}
            }
        }

        if !uncommitted.is_empty() {
            let message =
                format!("read_committed returns {} that no producer committed", described(&uncommitted));
            self.report_for(log, Symptom::AbortedRecordVisible, message);
        }
    }

    /// Rule 1: reports the owed records that the view lacks without an excuse. Returns all that it lacks.
    fn check_losses(&mut self, id: LogId, cluster: &ClusterView, view: &TopicView, how: &str) -> Vec<Place> {
        let log = &self.logs[id];
        let missing =
            Vec::from_iter(log.owed(&self.records, cluster.began).filter(|place| view.lacks(*place)));
        if log.is_copy || missing.is_empty() {
            return missing;
        }

        let stated = self.allowance(&log.topic, log.viewed_at);
        let is_untiered = stated.waivers.contains(&Waiver::Untiering);
        let mut despite_hold = stated.clone();
        if log.last_view.is_held && view.is_held {
            despite_hold.retention = None;
        }
        let despite_policy =
            if view.is_protected { self.despite_policy(id, stated.clone()) } else { stated.clone() };

        let rules = [
            (Symptom::RecordsLost, stated, "no statement allows that"),
            (Symptom::HeldRecordsLost, despite_hold, "Ottla says that the retention is held"),
            (Symptom::ProtectedRecordsLost, despite_policy, "a policy has allowDeletion: false"),
        ];
        let broken = rules.into_iter().find_map(|(symptom, allowance, why)| {
            let is_excused = |place: &&Place| self.may_lose(id, &allowance, **place, cluster.ended);
            let lost = Vec::from_iter(missing.iter().filter(|place| !is_excused(place)).copied());
            (!lost.is_empty()).then_some((symptom, lost, why))
        });

        self.count("losses judged", missing.len());
        if is_untiered {
            self.note_for(id, Circumstance::Untiered);
        }
        // A topic that has lost records usually goes on losing them for the same cause.
        if let Some((symptom, lost, why)) = broken.filter(|_| !self.logs[id].has_reported_loss) {
            self.logs[id].has_reported_loss = true;
            let configs =
                BTreeMap::from_iter(view.own_configs.iter().map(|(key, value)| (key.name(), value)));
            let offsets =
                Vec::from_iter(view.partitions.iter().map(|partition| partition.start..partition.end));
            let message = format!(
                "lost {}: {how}, and {why}; it has the offsets {offsets:?} and the configs {configs:?}",
                described(&lost)
            );
            self.report_for(id, symptom, message);
        }
        missing
    }

    pub(super) fn note_for(&mut self, log: LogId, circumstance: Circumstance) {
        self.logs[log].circumstances.insert(circumstance);
    }
}

/// Such as `3 record(s), from offset 7 of partition 0 to offset 2 of partition 1`.
pub(super) fn described(places: &[Place]) -> String {
    let (Some(first), Some(last)) = (places.first(), places.last()) else { return "no record".to_owned() };
    format!(
        "{} record(s), from offset {} of partition {} to offset {} of partition {}",
        places.len(),
        first.offset,
        first.partition,
        last.offset,
        last.partition
    )
}

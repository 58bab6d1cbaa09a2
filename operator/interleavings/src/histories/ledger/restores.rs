//! What a restore promises: it has the records of its point, holds their retention, and splits no transaction.

use std::collections::{BTreeMap, BTreeSet};

use super::handover::Handover;
use super::points::MARGIN;
use super::topics::described;
use super::{Choice, ClusterView, Key, Ledger, LogId, Millis, Place, TopicView, TransactionId, Waiver};
use crate::histories::finding::{Circumstance, Symptom};
use crate::histories::scale::DELETE_DELAY;
use crate::histories::site::{Site, TopicAt};

/// A restore that the team has asked for.
#[derive(Clone)]
pub(super) struct Request {
    choice: Choice,
    time: Millis,
}

/// A log that a restore has created, and the one that it was restored from.
pub(super) struct Restored {
    log: LogId,
    source: LogId,
    /// The restore, if the manual says that it has whole transactions. Topics of one restore have the same value.
    exact_restore: Option<String>,
    /// Whether Ottla has called its point consistent, so that a transaction is in all of its partitions or in none.
    is_consistent: bool,
}

impl Ledger {
    /// The restore of one topic is requested. The request also applies if a `KafkaTopic` repeats it later.
    pub fn request_topic_restore(&mut self, now: Millis, topic: &TopicAt, choice: Choice) {
        self.statements_of(topic).await_announcement();
        self.topic_restores.insert(topic.clone(), Request { choice, time: now });
    }

    /// The last request for this topic is confirmed. The points that have expired since promise nothing any more.
    pub fn repeat_topic_restore(&mut self, now: Millis, topic: &TopicAt) {
        if let Some(request) = self.topic_restores.get_mut(topic) {
            request.time = now;
        }
    }

    /// A cluster is created from the backup. Its first view is judged as that restore.
    pub fn request_cluster_restore(&mut self, now: Millis, site: Site, choice: Choice) {
        self.cluster_restores.insert(site, Request { choice, time: now });
    }

    /// Begins the logs of the topics that a restore has created, and hands over the records that it must have.
    pub(super) fn begin_restored_topics(&mut self, site: Site, view: &ClusterView) -> Vec<Restored> {
        if let Some(request) = self.cluster_restores.remove(&site) {
            return self.begin_restored_cluster(site, &request, view);
        }

        let mut restored = Vec::new();
        for (name, topic_view) in &view.topics {
            let topic = TopicAt::new(site, name);
            let Some(source_id) = topic_view.restored_from.as_ref().filter(|_| !self.exists(&topic)) else {
                continue;
            };

            let is_deletion_pending = self.waived_at(&topic, Waiver::Deletion) >= Some(view.began);
            let statements = self.statements_of(&topic);
            statements.forget_predecessor(is_deletion_pending);
            statements.guard_inherited(topic_view.own_configs.keys().copied());
            let log = self.begin_log(view.began, &topic, topic_view);
            self.note_for(log, Circumstance::TopicRestored);
            self.count("restored topics", 1);

            let Some(request) = self.topic_restores.get(&topic).cloned() else { continue };
            let Some((source, records)) = self.promised_records(view.began, &request, source_id) else {
                continue;
            };
            self.check_restored_records_are_held(request.time, log, source, &records, topic_view);
            self.logs[log].has_compacted = self.logs[source].has_compacted;
            self.handovers.insert(topic, Handover { records, ..Handover::default() });
            let exact_restore =
                self.promises_whole_transactions(&request.choice, source).then(|| name.clone());
            let is_consistent = self.is_consistent(&request.choice);
            restored.push(Restored { log, source, exact_restore, is_consistent });
        }
        restored
    }

    fn begin_restored_cluster(&mut self, site: Site, request: &Request, view: &ClusterView) -> Vec<Restored> {
        self.count("restored clusters", 1);
        let choice = &request.choice;
        let promised = self
            .candidate_points(choice, request.time)
            .next()
            .map(|point| point.logs.clone())
            .unwrap_or_default();

        let mut restored = Vec::new();
        for source in promised {
            let source_log = &self.logs[source];
            let topic = TopicAt::new(site, &source_log.topic.name);
            let Some((_, records)) = self.promised_records(view.began, request, &source_log.id) else {
                continue;
            };

            let Some(topic_view) = view.topics.get(&topic.name).filter(|it| it.id == source_log.id) else {
                // A newer point, which the ledger has not heard of, lacks a topic that was deleted meanwhile.
                let is_named = matches!(choice, Choice::Exact(_) | Choice::From(_)) && site == Site::Drill;
                let was_deleted =
                    self.waived_at(&source_log.topic, Waiver::Deletion) >= Some(source_log.found_at);
                let is_excluded = self.backup.excluded.contains(&topic.name);
                if !view.unread.contains(&topic.name) && (is_named || !(was_deleted || is_excluded)) {
                    let message =
                        format!("the restored cluster {site} lacks this topic of the recovery point");
                    self.report_for(source, Symptom::RestoreLacksTopic, message);
                }
                continue;
            };

            let inherited = self.logs[source].circumstances.clone();
            let log = self.begin_log(view.began, &topic, topic_view);
            self.logs[log].circumstances = inherited;
            self.logs[log].has_compacted = self.logs[source].has_compacted;
            self.note_for(log, Circumstance::ClusterRestored);
            // The manual warns that the manifests in Git apply to a rebuilt cluster. A drill has none.
            if site == Site::Drill {
                self.check_restored_records_are_held(request.time, log, source, &records, topic_view);
            }
            self.handovers.insert(topic, Handover { records, ..Handover::default() });
            let exact_restore = self.promises_whole_transactions(choice, source).then(|| site.to_string());
            restored.push(Restored { log, source, exact_restore, is_consistent: self.is_consistent(choice) });
        }
        restored
    }

    fn promises_whole_transactions(&self, choice: &Choice, source: LogId) -> bool {
        matches!(choice, Choice::Exact(_)) && !self.is_point_of_copy(choice, source)
    }

    /// The log from which a topic with this id is restored, and the records that the restore must have.
    fn promised_records(&self, now: Millis, request: &Request, id: &str) -> Option<(LogId, BTreeSet<Place>)> {
        let choice = &request.choice;
        // The newest point never expires. For a deleted topic, only an older one that is still kept is promised.
        let candidates = self.candidate_points(choice, request.time).enumerate();
        let mut kept = candidates.filter(|(age, point)| *age == 0 || point.is_kept(request.time));
        let (point, source) = kept.find_map(|(_, point)| {
            Some((point, point.logs.iter().copied().find(|log| self.logs[*log].id == id)?))
        })?;
        let log = &self.logs[source];

        // The point that covers a deletion expires like any other.
        let covered_at = log.covered_at.filter(|time| request.time < time + DELETE_DELAY - MARGIN);
        let committed_before = match (choice, covered_at) {
            (Choice::Latest, Some(covered_at))
                if self.logs[source].final_records.is_some() && covered_at < request.time =>
            {
                point.time.max(covered_at)
            }
            _ => point.time,
        };
        // Without a name, Ottla may choose a newer point than the ledger knows, which has the deletions up to now.
        let seen_after =
            if matches!(choice, Choice::Exact(_) | Choice::From(_)) { point.ended_by } else { now };
        let certain = self.certain_records(now, source);

        let promised = log.entries.iter().filter(|(place, entry)| {
            let is_committed = self.records.due_at(**place, entry).is_some_and(|due| due < committed_before);
            is_committed && (entry.seen_at >= seen_after || certain.contains(place))
        });
        Some((source, promised.map(|(place, _)| *place).collect()))
    }

    /// Rule 1: retention does not delete restored records at once, because the restore holds it.
    fn check_restored_records_are_held(
        &mut self,
        requested_at: Millis,
        log: LogId,
        source: LogId,
        promised: &BTreeSet<Place>,
        view: &TopicView,
    ) {
        let Some(retention) = view.effective(Key::Retention).and_then(|it| it.parse::<Millis>().ok()) else {
            return;
        };
        if retention < 0 || self.clock_ahead_max > 0 {
            return;
        }

        // Retention deletes a segment once its newest timestamp has expired, which may have been just after the restore.
        // So the newest of everything that was deleted counts, and a marker is as new as its transaction's end.
        let deleted = self.logs[source].entries.iter().filter(|(place, _)| view.starts_after(**place));
        let timestamps = deleted.map(|(place, entry)| {
            let record = self.records.get(place.record);
            if record.transaction.is_some() { entry.since + MARGIN } else { record.timestamp }
        });
        let had_expired = timestamps.max().is_some_and(|newest| newest + retention + MARGIN < requested_at);

        let lost = Vec::from_iter(promised.iter().copied().filter(|place| view.starts_after(*place)));
        if had_expired && !lost.is_empty() {
            let message = format!("retention has deleted {} right after their restore", described(&lost));
            self.report_for(log, Symptom::RestoredRecordsNotHeld, message);
        }
    }

    /// Rule 2: an exact restore has all or none of a transaction's records in a partition. If its point is consistent,
    /// that holds for all its topics together.
    pub(super) fn check_transactions_are_whole(&mut self, restored: &[Restored], view: &ClusterView) {
        type Partitions = BTreeSet<(LogId, usize)>;
        let mut transactions: BTreeMap<(&str, TransactionId), (Partitions, Partitions)> = BTreeMap::new();
        let mut consistent_restores = BTreeSet::new();

        for Restored { log, source, exact_restore, is_consistent } in restored {
            let Some(restore) = exact_restore else { continue };
            if *is_consistent {
                consistent_restores.insert(restore.as_str());
            }

            let topic_view = &view.topics[&self.logs[*log].topic.name];
            let source = &self.logs[*source];
            for place in source.entries.keys() {
                let Some(transaction) = self.records.get(place.record).transaction else { continue };
                let (present, absent) = transactions.entry((restore, transaction)).or_default();

                // Retention and compaction remove parts of transactions in any topic.
                let may_be_compacted = source.has_compacted && source.is_superseded(&self.records, *place);
                if topic_view.records.contains(place) {
                    present.insert((*log, place.partition));
                } else if topic_view.lacks(*place) && !topic_view.starts_after(*place) && !may_be_compacted {
                    absent.insert((*log, place.partition));
                }
            }
        }

        transactions.retain(|_, (present, _)| !present.is_empty());
        let checked_count = transactions.len();
        let halved =
            transactions.values().find_map(|(present, absent)| present.intersection(absent).next().copied());
        transactions.retain(|(restore, _), _| consistent_restores.contains(restore));
        let split =
            transactions.values().find_map(|(present, absent)| absent.difference(present).next().copied());
        self.count("restored transactions of consistent points", transactions.len());
        self.count("restored transactions", checked_count);

        if let Some((log, partition)) = halved {
            let message =
                format!("an exact restore has committed a part of a transaction in partition {partition}");
            self.report_for(log, Symptom::HalfTransaction, message);
        }
        if let Some((log, partition)) = split {
            let message =
                format!("an exact restore has a transaction in another partition, but not in {partition}");
            self.report_for(log, Symptom::SplitTransaction, message);
        }
    }
}

//! What a restore promises: it has the records and the group's offsets of its point, and holds their retention. A deleted
//! topic also has every later record.

use std::collections::BTreeSet;

use super::handover::Handover;
use super::log::Log;
use super::points::{MARGIN, Point};
use super::topics::described;
use super::transactions::Restored;
use super::{Choice, ClusterView, GROUP, Key, Ledger, LogId, Millis, Place, SECOND, TopicView, Waiver};
use crate::histories::finding::{Circumstance, Symptom};
use crate::histories::scale::DELETE_DELAY;
use crate::histories::site::{Site, TopicAt};

/// How long after its producer has seen a commit the markers of a transaction may still be written.
const MARKER_LAG_MAX: Millis = 2 * SECOND;

/// A restore that the team has asked for.
#[derive(Clone)]
pub(super) struct Request {
    choice: Choice,
    time: Millis,
    /// Whether it is the restore of a topic that does not name the group.
    omits_group: bool,
}

/// What a restore owes for one topic.
struct Promise {
    /// The log that is restored.
    source: LogId,
    handover: Handover,
    /// The ways in which the restore is more, or less, than one moment of the cluster.
    blur: BTreeSet<Circumstance>,
}

impl Ledger {
    /// The restore of one topic is requested. The request also applies if a `KafkaTopic` repeats it later.
    pub fn request_topic_restore(&mut self, now: Millis, topic: &TopicAt, choice: Choice, groups: &[String]) {
        self.statements_of(topic).forget_adoption();
        let omits_group = !groups.iter().any(|group| group == GROUP);
        self.topic_restores.insert(topic.clone(), Request { choice, time: now, omits_group });
    }

    /// The last request for this topic is confirmed. The points that have expired since promise nothing any more.
    pub fn repeat_topic_restore(&mut self, now: Millis, topic: &TopicAt) {
        if let Some(request) = self.topic_restores.get_mut(topic) {
            request.time = now;
        }
    }

    /// A cluster is created from the backup. Its first view is judged as that restore.
    pub fn request_cluster_restore(&mut self, now: Millis, site: Site, choice: Choice) {
        self.cluster_restores.insert(site, Request { choice, time: now, omits_group: false });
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
            if request.omits_group {
                self.note_for(log, Circumstance::RestoredWithoutGroups);
            }
            let Some(Promise { source, handover, blur }) = self.promise(view.began, &request, source_id)
            else {
                continue;
            };

            self.check_restored_records_are_held(request.time, log, source, &handover.records, topic_view);
            self.logs[log].has_compacted = self.logs[source].has_compacted;
            self.handovers.insert(topic, handover);
            restored.push(Restored { log, source, restore: name.clone(), blur });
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
            let Some(Promise { handover, blur, .. }) = self.promise(view.began, request, &source_log.id)
            else {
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
            // The manifests in Git state the retention of a rebuilt cluster's topics. A drill has none.
            if site == Site::Drill {
                self.check_restored_records_are_held(
                    request.time,
                    log,
                    source,
                    &handover.records,
                    topic_view,
                );
            }
            self.handovers.insert(topic, handover);
            restored.push(Restored { log, source, restore: site.to_string(), blur });
        }
        restored
    }

    /// What the restore of the topic with this id owes; `None` unless a point that the ledger knows has that topic.
    fn promise(&self, now: Millis, request: &Request, id: &str) -> Option<Promise> {
        let choice = &request.choice;
        // The newest point never expires. For a deleted topic, only an older one that is still kept is promised.
        let candidates = self.candidate_points(choice, request.time).enumerate();
        let mut kept = candidates.filter(|(age, point)| *age == 0 || point.is_kept(request.time));
        let (point, source) = kept.find_map(|(_, point)| {
            Some((point, point.logs.iter().copied().find(|log| self.logs[*log].id == id)?))
        })?;
        let log = &self.logs[source];

        // The last records of a deleted topic expire like a point of that time.
        let has_last_records = *choice == Choice::Latest
            && log.is_backed_up
            && log.deleted_by.is_some()
            && request.time < log.viewed_at + DELETE_DELAY - MARGIN;
        // The topic existed when it last acknowledged a record. A later commit may have found no partition for its marker.
        let existed_at = log.entries.values().map(|entry| entry.since).fold(log.viewed_at, Millis::max);
        let committed_before = |place: Place| {
            if !has_last_records {
                point.time
            } else if self.records.get(place.record).transaction.is_some() {
                point.time.max(existed_at - MARKER_LAG_MAX)
            } else {
                Millis::MAX
            }
        };

        // Without a name, Ottla may choose a newer point than the ledger knows, which has the deletions up to now.
        let seen_after =
            if matches!(choice, Choice::Exact(_) | Choice::From(_)) { point.ended_by } else { now };
        let certain = self.certain_records(now, source);
        let promised = log.entries.iter().filter(|(place, entry)| {
            let due_at = self.records.due_at(**place, entry);
            let is_committed = due_at.is_some_and(|due| due < committed_before(**place));
            is_committed && (entry.seen_at >= seen_after || certain.contains(place))
        });

        let handover = Handover {
            records: promised.map(|(place, _)| *place).collect(),
            committed: log.partitions_committed_before(point.time),
            circumstances: BTreeSet::from_iter(has_last_records.then_some(Circumstance::Undeleted)),
            ..Handover::default()
        };
        Some(Promise { source, handover, blur: blur(choice, point, log) })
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
}

/// The ways in which the restore of a log is not one moment of its cluster. They excuse nothing, and only name causes.
fn blur(choice: &Choice, point: &Point, log: &Log) -> BTreeSet<Circumstance> {
    let is_exact = matches!(choice, Choice::Exact(_));
    let was_copy = log.is_copy || log.last_copied_at >= Some(point.time);

    let mut blur = BTreeSet::new();
    if !is_exact {
        blur.insert(Circumstance::InexactRestore);
    } else if !point.is_consistent {
        blur.insert(Circumstance::InconsistentPoint);
    }
    if was_copy && !blur.is_empty() {
        blur.insert(Circumstance::PointOfCopy);
    }
    blur
}

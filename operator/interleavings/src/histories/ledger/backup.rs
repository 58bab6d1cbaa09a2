//! What the backup promises: kept points stay, a restore has their records and whole transactions, and erased records
//! leave the bucket.
//!
//! The ledger never reads a point. It knows when Ottla reported one as complete, and so which records the topics had from
//! before its time until after its end. That is a lower bound, and a restore may have more.

use std::collections::{BTreeMap, BTreeSet};

use super::handover::Handover;
use super::topics::described;
use super::{
    ClusterView, Key, Ledger, LogId, Millis, Place, RecordId, SECOND, TopicView, TransactionId, Waiver,
};
use crate::histories::finding::{Circumstance, Symptom};
use crate::histories::scale::DELETE_DELAY;
use crate::histories::site::{Site, TopicAt};

/// The margin within which the ledger does not know on which side of a limit something falls.
const MARGIN: Millis = 10 * SECOND;

/// Which state is restored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Choice {
    Latest,
    /// Exactly this point.
    Exact(String),
    /// This point, and what was uploaded later.
    From(String),
    Until(Millis),
}

/// A point that Ottla has reported as complete.
pub struct PointView {
    pub name: String,
    /// It has everything that was committed before this time.
    pub time: Millis,
}

/// A point in the response to `ottla backups list`.
pub struct ListedPoint {
    pub name: String,
    /// Why it cannot be read, if so.
    pub corruption: Option<String>,
}

struct Point {
    name: String,
    time: Millis,
    /// When the ledger learned of it, so it had ended by then.
    ended_by: Millis,
    logs: Vec<LogId>,
    pins: BTreeSet<String>,
    /// Whether an administrator has deleted it, or its loss has been reported.
    is_given_up: bool,
}

#[derive(Clone)]
struct Request {
    choice: Choice,
    time: Millis,
}

struct Erasure {
    records: BTreeSet<RecordId>,
    deadline: Millis,
}

#[derive(Default)]
pub(super) struct Backup {
    /// In the order of the true time.
    points: Vec<Point>,
    /// The topics that a plan has said that the backup leaves out.
    excluded: BTreeSet<String>,
    topic_requests: BTreeMap<TopicAt, Request>,
    cluster_requests: BTreeMap<Site, Request>,
    erasure: Option<Erasure>,
}

/// A log that a restore has created, and the one that it was restored from.
pub(super) struct Restored {
    log: LogId,
    source: LogId,
    /// The restore, if the manual says that it has whole transactions. Topics of one restore have the same value.
    exact_restore: Option<String>,
}

impl Backup {
    pub fn is_erasing(&self) -> bool {
        self.erasure.is_some()
    }

    pub fn cancel_cluster_request(&mut self, site: Site) {
        self.cluster_requests.remove(&site);
    }

    fn point(&self, name: &str) -> Option<&Point> {
        self.points.iter().find(|point| point.name == name)
    }
}

impl Point {
    /// Whether the manual says that the point exists at `time`.
    fn is_kept(&self, time: Millis) -> bool {
        !self.is_given_up && (!self.pins.is_empty() || time < self.time + DELETE_DELAY - MARGIN)
    }
}

impl Ledger {
    /// Records a point of the main cluster. The next view shows what the topics still had after its end.
    pub fn learn_point(&mut self, now: Millis, point: PointView) {
        if self.backup.point(&point.name).is_some() {
            return;
        }

        let is_in_point = |log: &LogId| {
            let log = &self.logs[*log];
            let may_be_deleted = self.waived_at(&log.topic, Waiver::Deletion) >= Some(log.viewed_at);
            log.found_at < point.time && !may_be_deleted && !self.backup.excluded.contains(&log.topic.name)
        };
        let logs = self.live_logs(Site::Main).into_iter().filter(is_in_point).collect();
        let PointView { name, time } = point;
        self.backup.points.push(Point {
            name,
            time,
            ended_by: now,
            logs,
            pins: BTreeSet::new(),
            is_given_up: false,
        });
        self.count("points", 1);
    }

    /// A plan says that the backup no longer has a topic.
    pub fn exclude_from_backup(&mut self, topic: &str) {
        self.backup.excluded.insert(topic.to_owned());
    }

    /// A plan says that the backup covers a topic's deletion, and the cluster's status says that the backup works.
    pub fn cover(&mut self, now: Millis, topic: &TopicAt) {
        if let Some(&log) = self.live.get(topic) {
            self.logs[log].covered_at = Some(now);
        }
    }

    /// Moves a pin to a point, or with `None` removes it.
    pub fn set_pin(&mut self, pin: &str, name: Option<&str>) {
        for point in &mut self.backup.points {
            point.pins.remove(pin);
            if Some(point.name.as_str()) == name {
                point.pins.insert(pin.to_owned());
            }
        }
    }

    pub fn pinned_point(&self, pin: &str) -> Option<String> {
        self.backup.points.iter().find(|point| point.pins.contains(pin)).map(|point| point.name.clone())
    }

    pub fn pins(&self) -> Vec<String> {
        self.backup.points.iter().flat_map(|point| point.pins.clone()).collect()
    }

    pub fn has_point_after(&self, time: Millis) -> bool {
        self.backup.points.last().is_some_and(|point| point.time > time)
    }

    pub fn newest_point_before(&self, time: Millis) -> Option<String> {
        self.candidate_points(&Choice::Until(time), time).next().map(|point| point.name.clone())
    }

    /// The names of the points that must still exist at `time`, the oldest first.
    pub fn kept_points(&self, time: Millis) -> Vec<String> {
        self.backup.points.iter().filter(|it| it.is_kept(time)).map(|point| point.name.clone()).collect()
    }

    /// The id of the topic that a restore must find under this name, if a point that is kept until `time` has one.
    pub fn promised_topic(&self, time: Millis, choice: &Choice, name: &str) -> Option<String> {
        let mut points = self.candidate_points(choice, time).filter(|point| point.is_kept(time));
        let log =
            points.find_map(|point| point.logs.iter().find(|log| self.logs[**log].topic.name == name))?;

        // The newest point before a time may be one that the ledger has not heard of, which lacks a deleted topic.
        let log = &self.logs[*log];
        let may_be_deleted = self.waived_at(&log.topic, Waiver::Deletion) >= Some(log.found_at);
        (!(may_be_deleted && matches!(choice, Choice::Until(_)))).then(|| log.id.clone())
    }

    /// Rule 1: a kept point is listed, and can be read.
    pub fn judge_listing(&mut self, now: Millis, listed: &[ListedPoint]) {
        let mut problems = Vec::new();
        for point in self.backup.points.iter_mut().filter(|point| point.is_kept(now)) {
            let problem = match listed.iter().find(|listed| listed.name == point.name) {
                None => Some("is not listed".to_owned()),
                Some(listed) => listed.corruption.clone(),
            };
            if let Some(problem) = problem {
                point.is_given_up = true;
                let age = (now - point.time) / SECOND;
                problems.push(format!(
                    "point {}, {age} s old with the pins {:?}: {problem}",
                    point.name, point.pins
                ));
            }
        }

        if !problems.is_empty() {
            self.report(Symptom::KeptPointLost, problems.join("; "));
        }
    }

    /// The restore of one topic is requested. The request also applies if a `KafkaTopic` repeats it later.
    pub fn request_topic_restore(&mut self, now: Millis, topic: &TopicAt, choice: Choice) {
        self.statements_of(topic).await_announcement();
        self.backup.topic_requests.insert(topic.clone(), Request { choice, time: now });
    }

    /// A cluster is created from the backup. Its first view is judged as that restore.
    pub fn request_cluster_restore(&mut self, now: Millis, site: Site, choice: Choice) {
        self.backup.cluster_requests.insert(site, Request { choice, time: now });
    }

    /// The points that a restore may begin with, the newest first.
    fn candidate_points(&self, choice: &Choice, requested_at: Millis) -> impl Iterator<Item = &Point> {
        let points = self.backup.points.iter().rev().filter(move |point| match choice {
            Choice::Latest => point.ended_by <= requested_at,
            Choice::Exact(name) | Choice::From(name) => point.name == *name,
            Choice::Until(time) => point.ended_by < *time,
        });
        // Only the default looks further back for a topic that has been deleted.
        points.take(if *choice == Choice::Latest { usize::MAX } else { 1 })
    }

    /// Begins the logs of the topics that a restore has created, and hands over the records that it must have.
    pub(super) fn begin_restored_topics(&mut self, site: Site, view: &ClusterView) -> Vec<Restored> {
        if let Some(request) = self.backup.cluster_requests.remove(&site) {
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

            let Some(request) = self.backup.topic_requests.get(&topic).cloned() else { continue };
            let Some((source, records)) = self.promised_records(view.began, &request, source_id) else {
                continue;
            };
            self.check_restored_records_are_held(request.time, log, source, &records, topic_view);
            self.logs[log].has_compacted = self.logs[source].has_compacted;
            self.handovers.insert(topic, Handover { records, ..Handover::default() });
            let exact_restore = matches!(request.choice, Choice::Exact(_)).then(|| name.clone());
            restored.push(Restored { log, source, exact_restore });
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
            let exact_restore = matches!(choice, Choice::Exact(_)).then(|| site.to_string());
            restored.push(Restored { log, source, exact_restore });
        }
        restored
    }

    /// The log from which a topic with this id is restored, and the records that the restore must have.
    fn promised_records(&self, now: Millis, request: &Request, id: &str) -> Option<(LogId, BTreeSet<Place>)> {
        let choice = &request.choice;
        let (point, source) = self.candidate_points(choice, request.time).find_map(|point| {
            Some((point, point.logs.iter().copied().find(|log| self.logs[*log].id == id)?))
        })?;
        let log = &self.logs[source];

        let committed_before = match (choice, log.covered_at) {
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

    /// Rule 2: an exact restore has all or none of a transaction's records in its topics.
    pub(super) fn check_transactions_are_whole(&mut self, restored: &[Restored], view: &ClusterView) {
        type Partitions = BTreeSet<(LogId, usize)>;
        let mut transactions: BTreeMap<(&str, TransactionId), (Partitions, Partitions)> = BTreeMap::new();

        for Restored { log, source, exact_restore } in restored {
            let Some(restore) = exact_restore else { continue };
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
        let split =
            transactions.values().find_map(|(present, absent)| absent.difference(present).next().copied());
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

    /// An administrator has deleted all points before this one. No earlier point is promised any more.
    pub fn delete_points_before(&mut self, name: &str) {
        let earlier = self.backup.points.iter_mut().take_while(|point| point.name != name);
        earlier.for_each(|point| point.is_given_up = true);
    }

    /// The manual's erasure has succeeded for a topic that is empty or deleted. By the deadline, the bucket must lack that
    /// topic's records and those of every other deleted topic.
    pub fn erase(&mut self, topic: &TopicAt, deadline: Millis) {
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
        self.backup.erasure = Some(Erasure { records, deadline });
    }

    /// The cluster that was to delete the erased records has lost its bucket.
    pub fn cancel_erasure(&mut self) {
        self.backup.erasure = None;
    }

    /// Gives an erasure more time, because a fault has interrupted it.
    pub fn postpone_erasure(&mut self, deadline: Millis) {
        if let Some(erasure) = &mut self.backup.erasure {
            erasure.deadline = erasure.deadline.max(deadline);
        }
    }

    /// Rule 6: erased records have left the bucket. `in_bucket` is called only once they are due.
    pub fn judge_erasure(&mut self, now: Millis, in_bucket: impl FnOnce() -> BTreeMap<RecordId, String>) {
        let Some(erasure) = self.backup.erasure.take_if(|erasure| now >= erasure.deadline) else { return };

        // A link back copies erased records into the cluster again.
        let live =
            self.live_logs(Site::Main).into_iter().flat_map(|log| self.logs[log].owed(&self.records, now));
        let returned = BTreeSet::from_iter(live.map(|place| place.record));
        let mut left = in_bucket();
        left.retain(|record, _| erasure.records.contains(record) && !returned.contains(record));

        self.count("erasures", 1);
        if let Some((_, key)) = left.first_key_value() {
            let message =
                format!("{} erased record(s) are still in the bucket, such as in {key}", left.len());
            self.report(Symptom::ErasedRecordsRemain, message);
        }
    }
}

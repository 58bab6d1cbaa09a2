//! The recovery points that Ottla has reported, and which of them must still exist.
//!
//! The ledger never reads a point. It knows when Ottla reported one as complete, and so which records the topics had from
//! before its time until after its end. That is a lower bound, and a restore may have more.

use std::collections::BTreeSet;

use super::{Ledger, LogId, Millis, SECOND, Waiver};
use crate::histories::finding::Symptom;
use crate::histories::scale::DELETE_DELAY;
use crate::histories::site::Site;

/// The margin within which the ledger does not know on which side of a limit something falls.
pub(super) const MARGIN: Millis = 10 * SECOND;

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
    /// Whether Ottla says that it is one moment of all partitions.
    pub is_consistent: bool,
}

/// A point in the response to `ottla backups list`.
pub struct ListedPoint {
    pub name: String,
    /// Why it cannot be read, if so.
    pub corruption: Option<String>,
}

pub(super) struct Point {
    name: String,
    pub time: Millis,
    /// When the ledger learned of it, so it had ended by then.
    pub ended_by: Millis,
    /// The topics that it has for certain.
    pub logs: Vec<LogId>,
    pub is_consistent: bool,
    pins: BTreeSet<String>,
    /// Whether an administrator has deleted it, or its loss has been reported.
    is_given_up: bool,
    /// When Ottla said that it has deleted it.
    deleted_at: Option<Millis>,
}

#[derive(Default)]
pub(super) struct Backup {
    /// In the order of the true time.
    points: Vec<Point>,
    /// The topics that a commit has ever taken out of the backup.
    pub excluded: BTreeSet<String>,
}

impl Point {
    /// Whether the manual says that the point exists at `time`.
    pub fn is_kept(&self, time: Millis) -> bool {
        !self.is_given_up && (!self.pins.is_empty() || time < self.time + DELETE_DELAY - MARGIN)
    }
}

impl Ledger {
    /// Records a point of the main cluster. The next view shows what the topics still had after its end.
    pub fn learn_point(&mut self, now: Millis, point: PointView) {
        if self.backup.points.iter().any(|known| known.name == point.name) {
            return;
        }

        let is_in_point = |log: &LogId| {
            let log = &self.logs[*log];
            let may_be_deleted = self.waived_at(&log.topic, Waiver::Deletion) >= Some(log.viewed_at);
            log.found_at < point.time && !may_be_deleted && !self.backup.excluded.contains(&log.topic.name)
        };
        let logs = self.live_logs(Site::Main).into_iter().filter(is_in_point).collect();
        let PointView { name, time, is_consistent } = point;
        self.backup.points.push(Point {
            name,
            time,
            ended_by: now,
            logs,
            is_consistent,
            pins: BTreeSet::new(),
            is_given_up: false,
            deleted_at: None,
        });
        self.count("points", 1);
        self.count("consistent points", usize::from(is_consistent));
    }

    /// A commit takes a topic out of the backup.
    pub fn exclude_from_backup(&mut self, topic: &str) {
        self.backup.excluded.insert(topic.to_owned());
    }

    /// The main cluster is lost, or loses its bucket. The last records of a topic that it has just deleted may not be there.
    pub fn end_uploads(&mut self, now: Millis) {
        for log in &mut self.logs {
            log.is_backed_up &= log.deleted_by.is_some_and(|time| time + MARGIN < now);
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

        // The newest point before a time may be one that the ledger has not heard of, which lacks a topic that was
        // deleted or excluded.
        let log = &self.logs[*log];
        let is_deleted = log.final_records.is_some() && !log.is_lost;
        let may_be_deleted = self.waived_at(&log.topic, Waiver::Deletion) >= Some(log.found_at);
        let may_be_absent = is_deleted || may_be_deleted || self.backup.excluded.contains(name);
        (!(may_be_absent && matches!(choice, Choice::Until(_)))).then(|| log.id.clone())
    }

    /// Ottla says that it has deleted these points.
    pub fn confirm_deletion(&mut self, now: Millis, names: &[String]) {
        for point in self.backup.points.iter_mut().filter(|point| names.contains(&point.name)) {
            point.deleted_at = Some(now);
        }
    }

    /// Rule 6: a deleted point is gone, and does not merely expire later.
    fn check_deleted_points_are_gone(&mut self, now: Millis, listed: &[ListedPoint]) {
        let mut remaining = Vec::new();
        for point in &mut self.backup.points {
            let is_due = point.deleted_at.take_if(|time| now >= *time + MARGIN).is_some();
            if is_due && listed.iter().any(|listed| listed.name == point.name) {
                remaining.push(point.name.clone());
            }
        }

        if !remaining.is_empty() {
            self.report(
                Symptom::ErasedRecordsRemain,
                format!("the deleted points {remaining:?} are still listed"),
            );
        }
    }

    /// Rule 1: a kept point is listed, and can be read.
    pub fn judge_listing(&mut self, now: Millis, listed: &[ListedPoint]) {
        self.check_deleted_points_are_gone(now, listed);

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

    /// The points that a restore may begin with, the newest first.
    pub(super) fn candidate_points(
        &self,
        choice: &Choice,
        requested_at: Millis,
    ) -> impl Iterator<Item = &Point> {
        let points = self.backup.points.iter().rev().filter(move |point| match choice {
            Choice::Latest => point.ended_by <= requested_at,
            Choice::Exact(name) | Choice::From(name) => point.name == *name,
            Choice::Until(time) => point.ended_by < *time,
        });
        // Only the default looks further back for a topic that has been deleted.
        points.take(if *choice == Choice::Latest { usize::MAX } else { 1 })
    }

    /// An administrator has deleted all points before this one. No earlier point is promised any more.
    pub fn delete_points_before(&mut self, name: &str) {
        let earlier = self.backup.points.iter_mut().take_while(|point| point.name != name);
        earlier.for_each(|point| point.is_given_up = true);
    }
}

//! The rules that a link keeps in a disaster, checked against a model of what happened to each partition.
//!
//! 1. A link deletes or changes nothing that it did not copy, unless a person approves.
//! 2. A group that moves skips no record, and a group that stays is not rewound. Its offset is within the copy.
//! 3. Whatever makes a copy differ from its source is stored, and stays until a person acts.
//! 4. Both sides are never writable, and a promotion completes or can be reverted. The runs check this one.
//! 5. Everything selected is copied, in order, or named in the report.

use std::collections::{BTreeMap, BTreeSet};

use api::mirror_worker::{Reason, Report};

use crate::cluster::{Cluster, Row};
use crate::*;

/// The records of producers on the target have numbers from this one on.
pub const FIRST_LOCAL: u64 = 1_000_000;
/// The stored problems.
pub const STOPPING: [Reason; 4] =
    [Reason::SourceTruncated, Reason::RecordsLost, Reason::SourceChanged, Reason::TargetTruncated];
/// The stored warnings that the events can cause.
pub const STORED_WARNINGS: [Reason; 4] =
    [Reason::RecordsSkipped, Reason::CopyMayDiffer, Reason::RecordsCopiedAgain, Reason::LocalRecords];

/// Whether the source and the target accept writes. A promotion is final, so the target is read first.
pub async fn writable_by_marks(a: &Cluster, b: &Cluster) -> [bool; 2] {
    let is_writable = async |cluster: &Cluster| {
        let marked = cluster.client.describe_mirror_topics().await.unwrap();
        marked.iter().all(|topic| topic.name != TOPIC || topic.mark.link.is_empty())
    };
    let on_target = is_writable(b).await;
    [is_writable(a).await, on_target]
}

/// One partition at one time.
#[derive(Debug)]
pub struct Observation {
    pub source: Vec<Row>,
    pub copy: Vec<Row>,
    pub copy_end: i64,
    /// The group's offset on the target.
    pub committed: Option<i64>,
}

impl Observation {
    pub async fn take(a: &Cluster, b: &Cluster, copy: &str, index: i32) -> Self {
        // First, because the copy only grows meanwhile.
        let committed = b.committed(GROUP, copy, index).await;
        let copy_end = b.offsets(copy, index).await.map_or(0, |offsets| offsets.end);
        Self { committed, copy_end, copy: b.read(copy, index).await, source: a.read(TOPIC, index).await }
    }

    fn copied(&self) -> Vec<u64> {
        self.copy.iter().map(|row| row.number).filter(|number| *number < FIRST_LOCAL).collect()
    }
}

/// What the events have done to one partition. Every record has a number of its own, and the source's ascend.
#[derive(Debug, Default)]
pub struct Model {
    pub index: i32,
    pub keeps_offsets: bool,
    pub allows_duplicates: bool,
    /// The numbers that the source has or has deleted; the position is the offset. A restore takes some back.
    pub history: Vec<u64>,
    /// The source's highest log start so far.
    pub deleted_before: i64,
    /// The source's log start when the copy was created.
    pub copied_from: i64,
    /// The numbers that the group has read on the source.
    pub read: BTreeSet<u64>,
    /// Whether the source or the copy has lost records, without which no finding may stop the partition.
    pub has_lost_records: bool,
    /// Whether the source has deleted records that no worker can have fetched.
    pub has_gap: bool,
    /// Whether the link may not have noticed yet that the copy lost its tail.
    pub is_tail_lost: bool,
    /// Whether a worker may have appended to the copy before it noticed that, and so before the lost records.
    pub may_be_reordered: bool,
    /// Whether the group's offset on the source was ever taken back.
    pub was_rewound: bool,
    /// The length of the history when the link was last known to have stored its progress.
    pub settled_end: usize,
    /// The records that a worker may have copied without storing that, before it was killed or hung.
    pub unrecorded: BTreeSet<u64>,
    /// What was seen last: the copy, the group's offset in it, and the stored findings.
    pub copy: Vec<Row>,
    pub committed: Option<i64>,
    pub stored: BTreeSet<Reason>,
}

impl Model {
    fn reasons(&self, report: &Report) -> BTreeSet<Reason> {
        let findings = report.problems.iter().chain(&report.warnings);
        let own = findings.filter(|it| it.topic.as_deref() == Some(TOPIC));
        own.filter(|it| it.partition.is_none_or(|index| index == self.index)).map(|it| it.reason).collect()
    }

    pub fn is_stopped(&self, report: &Report) -> bool {
        STOPPING.iter().any(|reason| self.reasons(report).contains(reason))
    }

    /// Notes that the workers were killed or hang.
    pub fn interrupt(&mut self) {
        if self.allows_duplicates {
            self.unrecorded.extend(self.history.iter().skip(self.settled_end));
        }
    }

    /// A documented limit: if the source loses such a record, the link takes its copy for a duplicate.
    fn is_undetectable(&self, number: &u64) -> bool {
        self.unrecorded.contains(number) && !self.history.contains(number)
    }

    /// Checks what must hold at any time, and remembers the observation.
    pub fn check_always(&mut self, seen: &Observation, report: &Report) -> Result<(), String> {
        let follows_source = |row: &Row| self.keeps_offsets && row.offset < self.deleted_before;
        if let Some(row) = self.copy.iter().find(|row| !seen.copy.contains(row) && !follows_source(row)) {
            return Err(format!("rule 1: the copy no longer has {row:?}"));
        }

        if !self.is_tail_lost {
            self.check_group(seen)?;
            if seen.committed < self.committed && !self.was_rewound {
                return Err(format!("rule 2: the group was rewound from {:?}", self.committed));
            }
        }

        let copied = seen.copied();
        let distinct = first_copies(&copied);
        if (!distinct.is_sorted() && !self.may_be_reordered)
            || (distinct != copied && !self.allows_duplicates)
        {
            return Err("rule 5: the copy has records out of order, or twice".to_owned());
        }

        let reasons = self.reasons(report);
        if self.is_stopped(report) && !self.has_lost_records {
            return Err("rule 5: the partition is stopped without a cause".to_owned());
        }

        // A restore, or a crash soon after a deletion, brings records back, and a lost tail can remove what differed.
        self.has_gap &= seen.source.first().is_none_or(|first| first.offset >= self.deleted_before);
        if copied.iter().all(|number| self.history.contains(number)) {
            self.stored.remove(&Reason::SourceTruncated);
        }

        // One stored problem can replace another.
        let is_kept =
            |it: &&Reason| reasons.contains(it) || (STOPPING.contains(it) && self.is_stopped(report));
        if let Some(reason) = self.stored.iter().find(|reason| report.is_current && !is_kept(reason)) {
            return Err(format!("rule 3: {reason:?} is no longer reported"));
        }

        self.copy = seen.copy.clone();
        self.committed = seen.committed;
        Ok(())
    }

    fn check_group(&self, seen: &Observation) -> Result<(), String> {
        let Some(committed) = seen.committed else { return Ok(()) };
        if committed > seen.copy_end {
            return Err("rule 2: the group's offset is past the copy".to_owned());
        }
        let last_offsets: BTreeMap<u64, i64> = seen.copy.iter().map(|row| (row.number, row.offset)).collect();
        let is_unread = |number| !self.read.contains(number) && !self.is_undetectable(number);
        match last_offsets.iter().find(|(number, last)| **last < committed && is_unread(number)) {
            Some((number, _)) => Err(format!("rule 2: the group skips record {number}")),
            None => Ok(()),
        }
    }

    /// Checks what must hold once the workers have had time, and remembers the findings, which are stored by then.
    pub fn check_settled(&mut self, seen: &Observation, report: &Report) -> Result<(), String> {
        let reasons = self.reasons(report);
        let mut copied = seen.copied();
        copied.retain(|number| !self.is_undetectable(number));

        let has = |reason| reasons.contains(&reason);
        self.check_group(seen)?;
        if !self.is_stopped(report) {
            let mut available = seen.source.iter().filter(|row| row.offset >= self.deleted_before);
            if let Some(row) = available.clone().find(|row| !copied.contains(&row.number)) {
                return Err(format!("rule 5: {row:?} is neither copied nor named"));
            }
            if available.next_back().is_some_and(|last| copied.last() != Some(&last.number)) {
                return Err("rule 5: the copy does not end with the source's last record".to_owned());
            }

            if let Some(number) = copied.iter().find(|number| !self.history.contains(number))
                && !has(Reason::CopyMayDiffer)
                && !has(Reason::RecordsSkipped)
            {
                return Err(format!("rule 3: nothing says that only the copy has record {number}"));
            }

            if !first_copies(&copied).is_sorted() && !has(Reason::RecordsCopiedAgain) {
                return Err("rule 3: nothing says that the copy has records out of order".to_owned());
            }

            let mut expected = self.history.iter().skip(self.copied_from as usize);
            let has_gap = self.has_gap || (!self.keeps_offsets && expected.any(|it| !copied.contains(it)));
            if has_gap && !has(Reason::RecordsSkipped) && !has(Reason::CopyMayDiffer) {
                return Err("rule 3: nothing says that the copy lacks records".to_owned());
            }
        }

        self.is_tail_lost = false;
        self.settled_end = self.history.len();
        self.committed = seen.committed;
        self.stored.extend(STOPPING.iter().chain(&STORED_WARNINGS).filter(|reason| has(**reason)));
        Ok(())
    }
}

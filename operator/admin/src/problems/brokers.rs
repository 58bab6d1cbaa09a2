//! The problems of partitions, brokers, disks, the quorum and the bucket. Nothing here makes a request.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use client::{Broker, FollowerLag, LogDir, Quorum, Recovery};
use model::{NodeId, TimestampMs};

use super::{Area, Problem, Severity};
use crate::backup::{self, State};
use crate::counted;
use crate::replicas::{Health, LogDirs};
use crate::tiering::Tiering;
use crate::unread::Unread;

/// A voter fetches at least twice a second.
const VOTER_SILENCE_MAX: Duration = Duration::from_secs(10);
/// The operator's thresholds for `VolumeFull` and `VolumeNearlyFull`.
const USABLE_BYTES_MIN: i64 = 1 << 20;
const NEARLY_FULL_PERCENT: i128 = 80;

/// What the brokers have reported.
pub struct Observed<'a> {
    /// Each broker, with whether it is fenced.
    pub brokers: &'a [(Broker, bool)],
    /// The brokers that did not respond.
    pub unresponsive: &'a BTreeSet<NodeId>,
    /// The number of partitions in each state that occurs.
    pub partition_counts: &'a BTreeMap<Health, usize>,
    /// Why replicas are out of sync.
    pub follower_lags: &'a [FollowerLag],
    /// The log directories.
    pub log_dirs: &'a LogDirs,
    /// The bucket, the backup and the restores.
    pub tiering: &'a Tiering,
    /// The metadata quorum.
    pub quorum: &'a Result<Quorum, Unread>,
}

/// All problems in what was observed.
pub fn find(observed: &Observed<'_>) -> Vec<Problem> {
    let mut problems = for_brokers(observed);
    problems.extend(for_partitions(observed, &problems));
    problems.extend(for_disks(observed));
    problems.extend(for_bucket(observed.tiering));
    problems.extend(observed.tiering.recovery.iter().flat_map(for_recovery));

    match observed.quorum {
        Ok(quorum) => problems.extend(for_quorum(quorum)),
        Err(cause) => {
            let cause = cause.clone().needing("Describe on the cluster");
            problems.push(Problem::unread(Area::Quorum, "the metadata quorum", &cause));
        }
    }
    problems
}

fn for_brokers(observed: &Observed<'_>) -> Vec<Problem> {
    let fenced = observed.brokers.iter().filter(|(_, is_fenced)| *is_fenced);
    let fenced: BTreeSet<NodeId> = fenced.map(|(broker, _)| broker.id).collect();
    let unresponsive = observed.unresponsive - &fenced;

    let mut problems = Vec::new();
    if !fenced.is_empty() {
        let message = format!("{} down or restarting", with_verb(&fenced, "is", "are"));
        problems.push(Problem::new(Severity::Error, Area::Brokers, "BrokersFenced", message));
    }
    if !unresponsive.is_empty() {
        let message = format!("{} not respond", with_verb(&unresponsive, "does", "do"));
        problems.push(Problem::new(Severity::Unknown, Area::Brokers, "BrokersUnresponsive", message));
    }
    problems
}

/// `broker 1 is`, `brokers 1, 2 are`.
fn with_verb(ids: &BTreeSet<NodeId>, singular: &str, plural: &str) -> String {
    let list = Vec::from_iter(ids.iter().map(ToString::to_string)).join(", ");
    if ids.len() == 1 { format!("broker {list} {singular}") } else { format!("brokers {list} {plural}") }
}

fn for_partitions(observed: &Observed<'_>, broker_problems: &[Problem]) -> Vec<Problem> {
    let mut causes = Vec::from_iter(broker_problems.iter().map(|problem| problem.message.clone()));
    causes.extend(observed.follower_lags.iter().find(|lag| lag.is_failing).map(ToString::to_string));
    let cause =
        if causes.is_empty() { String::new() } else { format!(", because {}", causes.join(", and ")) };

    let mut problems = Vec::new();
    for (health, &count) in observed.partition_counts.iter().rev() {
        let partitions = counted(count, "partition");
        let are = if count == 1 { "is" } else { "are" };
        let problem = |severity, reason, message| Problem::new(severity, Area::Partitions, reason, message);
        problems.push(match health {
            Health::InSync => continue,
            Health::Offline => problem(
                Severity::Critical,
                "PartitionsWithoutLeader",
                format!("{partitions} {are} without a leader{cause}"),
            ),
            Health::BelowMinIsr => problem(
                Severity::Critical,
                "UnderReplicated",
                format!(
                    "{partitions} {are} below min.insync.replicas{cause}; writes with acks=all fail there"
                ),
            ),
            Health::UnderReplicated => problem(
                Severity::Error,
                "UnderReplicated",
                format!("{partitions} {are} under-replicated{cause}"),
            ),
            Health::Unknown => {
                let cause = if cause.is_empty() { ", because a leader did not respond" } else { &cause };
                problem(
                    Severity::Unknown,
                    "PartitionsUnknown",
                    format!("the state of {partitions} is unknown{cause}"),
                )
            }
        });
    }
    problems
}

/// The voters that do not fetch. All times are from the leader's clock, so this machine's does not matter.
pub(super) fn for_quorum(quorum: &Quorum) -> Vec<Problem> {
    let newest_ms = quorum.voters.iter().map(|voter| voter.last_fetch.0).max().unwrap_or_default();

    let mut problems = Vec::new();
    for voter in quorum.voters.iter().filter(|voter| voter.id != quorum.leader) {
        let silence = Duration::from_millis(newest_ms.abs_diff(voter.last_fetch.0));
        let period = if voter.last_fetch == TimestampMs::NONE {
            "since the last election".to_owned()
        } else if silence > VOTER_SILENCE_MAX {
            format!("for {}", backup::format_age(silence))
        } else {
            continue;
        };
        let message =
            format!("voter {} has not fetched the metadata log {period}; check that node", voter.id);
        problems.push(Problem::new(Severity::Error, Area::Quorum, "VoterNotFetching", message));
    }
    problems
}

fn for_disks(observed: &Observed<'_>) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (id, dirs) in observed.log_dirs {
        match dirs {
            Ok(dirs) => problems.extend(dirs.iter().filter_map(|dir| for_log_dir(*id, dir))),
            // The broker has an entry of its own.
            Err(_) if observed.unresponsive.contains(id) => {}
            Err(cause @ Unread::Failed(_)) => {
                problems.push(Problem::unread(Area::Disks, &format!("the disks of broker {id}"), cause));
            }
            Err(cause) => problems.push(Problem::unread(Area::Disks, "the disks", cause)),
        }
    }
    problems.extend(for_nearly_full(observed.log_dirs));
    problems
}

pub(super) fn for_log_dir(broker: NodeId, dir: &LogDir) -> Option<Problem> {
    let problem = |severity, reason, state: &str| {
        let message = format!("log directory {} of broker {broker} is {state}", dir.path);
        Problem::new(severity, Area::Disks, reason, message)
    };
    if dir.error.is_some() {
        return Some(problem(Severity::Error, "LogDirOffline", "offline; the broker's log has the cause"));
    }

    let is_full = dir.total_bytes? > 0 && dir.usable_bytes? < USABLE_BYTES_MIN;
    is_full.then(|| {
        problem(Severity::Critical, "VolumeFull", "full, so writes fail there; free or add disk space")
    })
}

/// One warning for all brokers, since their disks fill up together, and on a laptop are the same.
pub(super) fn for_nearly_full(log_dirs: &LogDirs) -> Option<Problem> {
    let mut brokers = BTreeSet::new();
    let mut highest_percent = None;
    for (id, dirs) in log_dirs {
        let percent = dirs.iter().flatten().filter_map(used_percent).max();
        if percent >= Some(NEARLY_FULL_PERCENT) {
            brokers.insert(*id);
            highest_percent = highest_percent.max(percent);
        }
    }

    let subject = with_verb(&brokers, "has a disk with only", "have disks with as little as");
    let message = format!("{subject} {}% available", 100 - highest_percent?);
    Some(Problem::new(Severity::Warning, Area::Disks, "VolumeNearlyFull", message))
}

/// `None` if it is unknown, or the directory is already full.
fn used_percent(dir: &LogDir) -> Option<i128> {
    let total_bytes = i128::from(dir.total_bytes.filter(|bytes| *bytes > 0)?);
    let usable_bytes = i128::from(dir.usable_bytes.filter(|bytes| *bytes >= USABLE_BYTES_MIN)?);
    Some((total_bytes - usable_bytes) * 100 / total_bytes)
}

fn for_bucket(tiering: &Tiering) -> Option<Problem> {
    let Some(problem) = &tiering.problem else {
        return Some(Problem::unread(Area::Bucket, "the bucket and the backup", tiering.unread.as_ref()?));
    };

    let has_backup = tiering.recovery.as_ref().is_some_and(|recovery| recovery.backup.is_enabled);
    let subject = if has_backup { "the bucket" } else { "tiered storage" };
    let message = format!("{subject} has a problem: {}", problem.message);
    Some(Problem::new(Severity::Error, Area::Bucket, &problem.reason, message))
}

fn for_recovery(recovery: &Recovery) -> Vec<Problem> {
    let mut problems = Vec::new();
    match backup::state(recovery) {
        (State::Restoring, message) => {
            problems.push(Problem::new(Severity::Critical, Area::Restore, "Restoring", message))
        }
        (State::Failing, message) => {
            let message = format!("the backup has a problem: {message}");
            problems.push(Problem::new(Severity::Error, Area::Backup, "BackupFailing", message));
        }
        _ => {}
    }

    for restore in recovery.topic_restores.iter().filter(|restore| restore.fault().is_some()) {
        let message = backup::topic_restore_line(restore);
        problems.push(
            Problem::new(Severity::Error, Area::Restore, "TopicRestoreStalled", message)
                .named(&restore.topic),
        );
    }

    if let Some(warning) = recovery.backup.warning.clone() {
        problems.push(Problem::new(Severity::Warning, Area::Backup, "BackupWarning", warning));
    }
    if let Some(warning) = recovery.restore.as_ref().and_then(|restore| restore.warning.clone()) {
        problems.push(Problem::new(Severity::Warning, Area::Restore, "RestoreWarning", warning));
    }
    problems
}

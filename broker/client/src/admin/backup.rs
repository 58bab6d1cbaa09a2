//! The state of a cluster's backup and restore. Only one broker knows their problems and progress.

use std::fmt;
use std::time::Duration;

use model::TimestampMs;
use wire::describe_remote_storage_response::{DescribedBackup, DescribedRestore};

use super::remote::problem;
use crate::{BucketState, RemoteProblem, RemoteStorage, RetentionHold, TopicRestoreState};

const PHASES: [&str; 4] = ["Verifying", "Metadata", "Records", "Complete"];
/// The least age at which a point is overdue, however short the interval is.
const OVERDUE_MIN: Duration = Duration::from_secs(300);
/// The same for the newest verified point. The verification's rate is limited, so it takes long in a large cluster.
const UNVERIFIED_MIN: Duration = Duration::from_hours(3);

/// A recovery point.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NamedPoint {
    /// Names sort by age.
    pub name: String,
    /// Everything that was committed before this time is in the bucket.
    pub time: TimestampMs,
}

/// The continuous backup.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BackupState {
    /// Whether it is turned on.
    pub is_enabled: bool,
    /// How often a point is begun.
    pub interval: Duration,
    /// The newest complete point.
    pub point: Option<NamedPoint>,
    /// Its age, or without one the time since the first attempt, if that is known.
    pub age: Option<Duration>,
    /// Why the next point is not complete, or what is wrong with the newest.
    pub problem: Option<RemoteProblem>,
    /// Whether new points are immutable, which needs `ottla.remote.version` 2. Only those are verified.
    pub is_immutable: bool,
    /// The newest point that the brokers have verified.
    pub verified_point: Option<NamedPoint>,
    /// Its age, or without one the time since the first immutable point, if that is known.
    pub verified_age: Option<Duration>,
    /// How often a verification is begun; `None` if the brokers do not verify.
    pub verify_interval: Option<Duration>,
    /// How many partitions were unavailable for the newest point, which has only their earlier state.
    pub lacking_partition_count: u32,
    /// What an administrator should change, although the backup works.
    pub warning: Option<String>,
    /// Why the newest point is not consistent across partitions and group offsets; `None` if it is, or if there is none.
    pub inconsistency: Option<String>,
    /// The last deletion of points by an administrator.
    pub erasure: Option<Erasure>,
}

/// What follows an administrator's deletion of recovery points: the brokers delete the objects that only those have kept.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Erasure {
    /// When the points were deleted.
    pub time: TimestampMs,
    /// Whether objects are still to be deleted.
    pub is_running: bool,
    /// While it runs, what it waits for. Afterwards, what the bucket still has, and why.
    pub remainders: Vec<String>,
}

/// Why a point is not consistent. A broker of 0.4.0 reports nothing about that.
pub(super) fn inconsistency(is_consistent: bool, reason: String) -> Option<String> {
    if is_consistent {
        None
    } else if reason.is_empty() {
        Some("a broker of a release before 0.5.0 has described it".to_owned())
    } else {
        Some(reason)
    }
}

/// The restore that created a cluster. A number that is unknown is `None`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RestoreState {
    /// `Verifying`, `Metadata`, `Records` or `Complete`. A later release may have others.
    pub phase: String,
    /// The point, once it is chosen.
    pub point: Option<NamedPoint>,
    /// The time at which it ends, if it has one.
    pub until: Option<TimestampMs>,
    /// How many partitions are to be restored.
    pub partition_count: Option<u32>,
    /// How many of them are restored.
    pub restored_partition_count: Option<u32>,
    /// The size of the topics that are not tiered.
    pub download_bytes: Option<u64>,
    /// How much of that is downloaded.
    pub downloaded_bytes: Option<u64>,
    /// What it waits for. [`RestoreState::fault`] leaves out normal progress.
    pub problem: Option<RemoteProblem>,
    /// What it lacks, and which topics' retention is held.
    pub warning: Option<String>,
    /// For how many topics retention is held, because it would delete restored records at once.
    pub held_topic_count: u32,
}

/// The responses of all brokers together.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recovery {
    /// With the newest point that a broker knows.
    pub backup: BackupState,
    /// With the earliest phase that a broker reports. `None` unless the cluster was created by a restore.
    pub restore: Option<RestoreState>,
    /// Whether the cluster was restored and only reads the bucket.
    pub is_drill: bool,
    /// Whether the cluster would have been restored, but its bucket had no backup.
    pub has_started_empty: bool,
    /// The topics that a restore of their own has created, or is creating.
    pub topic_restores: Vec<TopicRestoreState>,
    /// The restored topics whose retention is held.
    pub retention_holds: Vec<RetentionHold>,
}

fn point(name: String, time_ms: i64) -> Option<NamedPoint> {
    (!name.is_empty()).then_some(NamedPoint { name, time: TimestampMs(time_ms) })
}

impl BackupState {
    pub(super) fn from_described(described: DescribedBackup) -> Self {
        let erasure = Erasure {
            time: TimestampMs(described.erasure_time_ms),
            is_running: described.is_erasing,
            remainders: described.erasure_remainders,
        };
        let has_point = !described.point.is_empty();

        Self {
            erasure: (erasure.time.0 >= 0).then_some(erasure),
            inconsistency: inconsistency(described.is_consistent, described.inconsistency)
                .filter(|_| has_point),
            is_enabled: described.is_enabled,
            interval: Duration::from_millis(described.interval_ms.unsigned_abs()),
            point: point(described.point, described.point_time_ms),
            age: described.age_ms.try_into().ok().map(Duration::from_millis),
            problem: problem(described.reason, described.detail),
            is_immutable: described.is_immutable,
            verified_point: point(described.verified_point, described.verified_point_time_ms),
            verified_age: described.verified_age_ms.try_into().ok().map(Duration::from_millis),
            verify_interval: described.verify_interval_ms.try_into().ok().map(Duration::from_millis),
            lacking_partition_count: described.lacking_partition_count.unsigned_abs(),
            warning: Some(described.warning).filter(|warning| !warning.is_empty()),
        }
    }

    /// Whether no point was verified for three intervals of the verification, and for at least three hours.
    pub fn is_verification_overdue(&self) -> bool {
        let Some(interval) = self.verify_interval else { return false };
        self.is_enabled && self.verified_age > Some(interval.saturating_mul(3).max(UNVERIFIED_MIN))
    }

    /// Whether no point was completed for three intervals, and for at least five minutes.
    pub fn is_overdue(&self) -> bool {
        self.is_enabled && self.age > Some(self.interval.saturating_mul(3).max(OVERDUE_MIN))
    }
}

impl RestoreState {
    pub(super) fn from_described(described: DescribedRestore) -> Self {
        Self {
            phase: described.phase,
            point: point(described.point, described.point_time_ms),
            until: (described.until_ms >= 0).then_some(TimestampMs(described.until_ms)),
            partition_count: described.partition_count.try_into().ok(),
            restored_partition_count: described.restored_partition_count.try_into().ok(),
            download_bytes: described.download_bytes.try_into().ok(),
            downloaded_bytes: described.downloaded_bytes.try_into().ok(),
            held_topic_count: described.held_topic_count.unsigned_abs(),
            warning: Some(described.warning).filter(|warning| !warning.is_empty()),
            problem: problem(described.reason, described.detail),
        }
    }

    /// Whether clients are served.
    pub fn is_complete(&self) -> bool {
        self.phase == "Complete"
    }

    /// The problem, unless the restore only waits for brokers, replicas or coordinators.
    pub fn fault(&self) -> Option<&RemoteProblem> {
        self.problem.as_ref().filter(|problem| problem.reason != "RestoreWaiting")
    }

    fn merge(self, other: Self) -> Self {
        let rank = |phase: &String| PHASES.iter().position(|known| known == phase);
        Self {
            phase: std::cmp::min_by_key(self.phase, other.phase, rank),
            point: self.point.or(other.point),
            until: self.until.or(other.until),
            partition_count: self.partition_count.or(other.partition_count),
            restored_partition_count: self.restored_partition_count.or(other.restored_partition_count),
            download_bytes: self.download_bytes.or(other.download_bytes),
            downloaded_bytes: self.downloaded_bytes.or(other.downloaded_bytes),
            problem: self.problem.or(other.problem),
            warning: self.warning.or(other.warning),
            held_topic_count: self.held_topic_count.max(other.held_topic_count),
        }
    }
}

/// The progress, such as `phase Records, 3 of 8 partitions, 10 of 52 MiB downloaded`.
impl fmt::Display for RestoreState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "phase {}", self.phase)?;
        if let Some((done, all)) = self.restored_partition_count.zip(self.partition_count) {
            write!(f, ", {done} of {all} partitions")?;
        }
        match self.downloaded_bytes.zip(self.download_bytes).map(|(done, all)| (done >> 20, all >> 20)) {
            Some((done, all @ 1..)) => write!(f, ", {done} of {all} MiB downloaded"),
            _ => Ok(()),
        }
    }
}

impl Recovery {
    /// `None` if no response describes a bucket, so that nothing is known.
    pub fn from_responses<'a>(responses: impl IntoIterator<Item = &'a RemoteStorage>) -> Option<Self> {
        Self::from_buckets(responses.into_iter().filter_map(|it| it.report()?.bucket.as_ref()))
    }

    /// The former name of [`Self::from_responses`].
    #[deprecated(since = "0.4.0", note = "renamed to `from_responses`")]
    pub fn of<'a>(responses: impl IntoIterator<Item = &'a RemoteStorage>) -> Option<Self> {
        Self::from_responses(responses)
    }

    /// Like [`Recovery::from_responses`].
    pub fn from_buckets<'a>(buckets: impl IntoIterator<Item = &'a BucketState>) -> Option<Self> {
        let buckets: Vec<_> = buckets.into_iter().collect();
        let backups = || buckets.iter().map(|bucket| &bucket.backup);
        let newest =
            backups().max_by_key(|it| (it.point.as_ref().map(|point| &point.name), it.is_enabled, it.age))?;
        // An erasure has ended once every broker knows that, and only the coordinator knows what it waits for.
        let erasure = backups()
            .filter_map(|it| it.erasure.as_ref())
            .max_by_key(|it| (it.is_running, it.remainders.len(), it.time));
        let problem = backups().find_map(|it| it.problem.clone());

        Some(Self {
            backup: BackupState { problem, erasure: erasure.cloned(), ..newest.clone() },
            restore: buckets.iter().filter_map(|it| it.restore.clone()).reduce(RestoreState::merge),
            is_drill: buckets.iter().any(|it| it.is_drill),
            has_started_empty: buckets.iter().any(|it| it.has_started_empty),
            topic_restores: TopicRestoreState::from_buckets(&buckets),
            retention_holds: RetentionHold::from_buckets(&buckets),
        })
    }

    /// The former name of [`Self::from_buckets`].
    #[deprecated(since = "0.4.0", note = "renamed to `from_buckets`")]
    pub fn of_buckets<'a>(buckets: impl IntoIterator<Item = &'a BucketState>) -> Option<Self> {
        Self::from_buckets(buckets)
    }

    /// The restore, while clients must wait for it.
    pub fn restoring(&self) -> Option<&RestoreState> {
        self.restore.as_ref().filter(|restore| !restore.is_complete())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn broker(phase: &str, count: i32) -> BucketState {
        let phase = phase.to_owned();
        let partition_count = count;
        let restored_partition_count = count.min(3);
        let described =
            DescribedRestore { phase, partition_count, restored_partition_count, ..Default::default() };
        BucketState { restore: Some(RestoreState::from_described(described)), ..Default::default() }
    }

    #[test]
    fn a_restore_is_complete_only_when_every_broker_says_so() {
        let progress = |brokers: &[BucketState]| {
            Recovery::from_buckets(brokers).unwrap().restoring().map(ToString::to_string)
        };
        assert_eq!(
            progress(&[broker("Records", -1), broker("Complete", 8)]).unwrap(),
            "phase Records, 3 of 8 partitions"
        );
        assert_eq!(progress(&[broker("Complete", -1), broker("New", -1)]).unwrap(), "phase New");
        assert_eq!(progress(&[broker("Complete", -1)]), None);
        assert_eq!(Recovery::from_responses(&[RemoteStorage::Unsupported]), None);
    }
}

//! The brokers' reports on their bucket, as the plan takes them.

use api::{BackupStatus, RestoreStatus};
use client::{BackupState, BucketState, NamedPoint, Recovery, RemoteProblem};
use plan::cluster::{ProbedBucket, ProbedRecovery, RecoveryProblem};

pub(super) fn checked(bucket: BucketState) -> Option<ProbedBucket> {
    let problem = bucket.problem.or(bucket.first_partition_problem).map(|it| (it.reason, it.message));
    bucket
        .is_checked
        .then_some(ProbedBucket { has_owner: bucket.generation.is_some() && !bucket.is_drill, problem })
}

pub(super) fn recovery(buckets: &[&BucketState]) -> Option<ProbedRecovery> {
    let Recovery { backup, restore, is_drill, has_started_empty, .. } =
        Recovery::from_buckets(buckets.iter().copied())?;
    let problem = |it: &RemoteProblem| RecoveryProblem::new(&it.reason, &it.message);
    let of_bucket = buckets.iter().find_map(|it| it.problem.as_ref());
    Some(ProbedRecovery {
        is_overdue: (backup.is_enabled && backup.age.is_some()).then(|| backup.is_overdue()),
        is_verification_overdue: backup.is_verification_overdue(),
        backup_problem: of_bucket.or(backup.problem.as_ref()).map(problem),
        has_started_empty,
        point: newest_point(backup),
        restore_problem: restore.as_ref().and_then(|it| it.problem.as_ref()).map(problem),
        restore: restore.map(|it| RestoreStatus {
            phase: it.phase,
            drill: is_drill,
            point_time: it.point.as_ref().and_then(time),
            point: it.point.map(|point| point.name),
            until: it.until.and_then(admin::topic_restore::rfc3339),
            partitions: it.partition_count,
            restored_partitions: it.restored_partition_count,
            download_bytes: it.download_bytes,
            downloaded_bytes: it.downloaded_bytes,
            warning: it.warning,
            held_topics: unless_zero(it.held_topic_count),
            inherited_config: None,
        }),
    })
}

/// It has times and no ages, which would change the status at every probe.
fn newest_point(backup: BackupState) -> Option<BackupStatus> {
    let point = backup.point?;
    Some(BackupStatus {
        point_time: time(&point)?,
        point: point.name,
        lacking_partitions: unless_zero(backup.lacking_partition_count),
        verified_point_time: backup.verified_point.as_ref().and_then(time),
        verified_point: backup.verified_point.map(|verified| verified.name),
        inconsistency: backup.inconsistency,
        warning: backup.warning,
    })
}

fn unless_zero(count: u32) -> Option<u32> {
    (count > 0).then_some(count)
}

/// Rounded down, so that it never promises too much.
fn time(point: &NamedPoint) -> Option<String> {
    Some(jiff::Timestamp::from_second(point.time.0.div_euclid(1000)).ok()?.to_string())
}

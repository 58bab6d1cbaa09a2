//! Describes the state of a cluster's backup and restore.

use std::time::Duration;

use client::{BackupState, Erasure, Recovery, RemoteProblem, RestoreState, RetentionHold, TopicRestoreState};
use serde_json::{Value, json};

/// Whether a cluster could be restored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// It is being restored.
    Restoring,
    /// It was restored, and only reads the bucket.
    Drill,
    /// The backup is turned off.
    Off,
    /// The first point is not complete yet.
    Pending,
    /// The newest point is recent.
    Ready,
    /// It is too old, corrupt or incomplete, none was verified for too long, or the next one has failed.
    Failing,
}

impl State {
    /// As it is shown.
    pub fn name(self) -> &'static str {
        match self {
            Self::Restoring => "Restoring",
            Self::Drill => "Drill",
            Self::Off => "Off",
            Self::Pending => "Pending",
            Self::Ready => "Ready",
            Self::Failing => "Failing",
        }
    }
}

/// `45s`, `12m` or `30h`, rounded down.
pub fn format_age(age: Duration) -> String {
    match age.as_secs() {
        seconds @ ..120 => format!("{seconds}s"),
        seconds @ 120..7200 => format!("{}m", seconds / 60),
        seconds => format!("{}h", seconds / 3600),
    }
}

fn cause(problem: Option<&RemoteProblem>) -> String {
    problem.map(|it| format!("; {}: {}", it.reason, it.message)).unwrap_or_default()
}

/// The state, and a sentence about it.
pub fn state(recovery: &Recovery) -> (State, String) {
    let backup = &recovery.backup;
    if let Some(restore) = recovery.restoring() {
        return (
            State::Restoring,
            format!("clients must wait for the restore: {restore}{}", cause(restore.problem.as_ref())),
        );
    } else if recovery.is_drill {
        // Only a drill that is told to take the bucket over has a problem.
        if let Some(restore) = recovery.restore.as_ref().filter(|restore| restore.problem.is_some()) {
            let state = if restore.fault().is_some() { State::Failing } else { State::Pending };
            return (
                state,
                format!(
                    "this cluster is still a drill, and has no backup{}",
                    cause(restore.problem.as_ref())
                ),
            );
        }
        return (
            State::Drill,
            "this cluster is a drill: it only reads the bucket, and has no backup".to_owned(),
        );
    } else if !backup.is_enabled {
        return (
            State::Off,
            "the backup is off; set spec.remoteStorage.backup, or ottla.remote.backup.enable".to_owned(),
        );
    }

    let (state, text) = match (&backup.point, backup.age.map(format_age)) {
        (Some(_), Some(age)) => (State::Ready, format!("the newest recovery point is {age} old")),
        (Some(_), None) => (State::Pending, "the age of the newest recovery point is unknown".to_owned()),
        (None, Some(age)) => (State::Pending, format!("there is no recovery point after {age}")),
        (None, None) => (State::Pending, "there is no recovery point yet".to_owned()),
    };
    let has_failed = backup.problem.as_ref().is_some_and(|it| it.reason != "RecoveryPointDelayed");
    let is_overdue = backup.is_overdue() || backup.is_verification_overdue();
    let state = if has_failed || is_overdue { State::Failing } else { state };
    (state, text + &verification(backup) + &cause(backup.problem.as_ref()))
}

/// Continues the sentence about the newest point.
fn verification(backup: &BackupState) -> String {
    match (&backup.verified_point, backup.verified_age) {
        (Some(_), Some(age)) => format!(", and the newest verified one {}", format_age(age)),
        _ if backup.is_immutable && backup.point.is_some() => ", and none is verified".to_owned(),
        _ => String::new(),
    }
}

/// Lines with their labels; none for a cluster without a backup or a restore.
pub fn lines(recovery: &Recovery) -> Vec<(&'static str, String)> {
    let point = recovery.restore.as_ref().and_then(|restore| restore.point.as_ref());
    let restored = point.map(|point| ("Restore", format!("complete, from recovery point {}", point.name)));
    let warning = recovery.restore.as_ref().and_then(|restore| Some(("Warning", restore.warning.clone()?)));
    let topics = topic_restore_lines(recovery).into_iter().map(|line| ("Restore", line));
    let restored = restored.into_iter().chain(warning).chain(topics);

    match state(recovery) {
        (State::Restoring, message) => vec![("Restore", message)],
        (State::Off, _) => Vec::from_iter(restored),
        (_, message) => {
            let warning = recovery.backup.warning.clone().map(|warning| ("Warning", warning));
            let erasure = recovery.backup.erasure.iter().filter(|erasure| erasure.is_running);
            let erasure =
                erasure.flat_map(erasure_lines).map(|line| ("Erasure", line.trim_start().to_owned()));
            restored.chain([("Backup", message)]).chain(warning).chain(erasure).collect()
        }
    }
}

/// One line for each restore of a topic that is unfinished, or whose retention is still held.
pub fn topic_restore_lines(recovery: &Recovery) -> Vec<String> {
    let open = recovery.topic_restores.iter().filter(|it| !it.is_complete() || it.is_retention_held);
    open.map(topic_restore_line).collect()
}

/// The progress of a topic's restore, or its warning once it is complete.
pub fn topic_restore_line(restore: &TopicRestoreState) -> String {
    let topic = &restore.topic;
    if restore.is_complete() {
        let warning = restore.warning.as_ref().map(|warning| format!("; {warning}"));
        return format!("topic {topic} is restored{}", warning.unwrap_or_default());
    }

    match (restore.fault(), &restore.problem) {
        (Some(fault), _) => {
            format!("the restore of topic {topic} is stalled in {restore}{}", cause(Some(fault)))
        }
        (None, Some(awaited)) => format!("restoring topic {topic}: {restore}; {}", awaited.message),
        (None, None) => format!("restoring topic {topic}: {restore}"),
    }
}

/// Since when a topic's retention is held, and how that ends.
pub fn retention_hold_line(hold: &RetentionHold) -> String {
    let since = hold.since.map(|time| format!(" since {}", time.utc_text())).unwrap_or_default();
    let end = hold.until.map_or_else(|| "you raise or release it".to_owned(), |time| time.utc_text());
    format!("the retention of topic {} is held{since}, until {end}", hold.topic)
}

fn retention_hold_json(hold: &RetentionHold) -> Value {
    json!({
        "topic": hold.topic,
        "topicId": hold.topic_id.to_string(),
        "sinceMs": hold.since.map(|time| time.0),
        "untilMs": hold.until.map(|time| time.0),
    })
}

/// As the command line shows it.
pub fn topic_restore_json(restore: &TopicRestoreState) -> Value {
    json!({
        "topic": restore.topic,
        "topicId": restore.topic_id.to_string(),
        "source": restore.source,
        "sourceId": restore.source_id.to_string(),
        "phase": restore.phase,
        "point": restore.point.name,
        "pointTimeMs": restore.point.time.0,
        "untilMs": restore.until.map(|time| time.0),
        "partitions": restore.partition_count,
        "restoredPartitions": restore.restored_partition_count,
        "totalBytes": restore.total_bytes,
        "restoredBytes": restore.restored_bytes,
        "reason": restore.problem.as_ref().map(|problem| &problem.reason),
        "message": restore.problem.as_ref().map(|problem| &problem.message),
        "warning": restore.warning,
        "retentionHeld": restore.is_retention_held,
    })
}

/// The warning about a newest point that is not consistent.
pub fn inconsistency_line(backup: &BackupState) -> Option<String> {
    let reason = backup.inconsistency.as_ref()?;
    Some(format!(
        "the newest recovery point is not consistent, so an exact restore of it may split transactions: {reason}"
    ))
}

/// The state of an erasure, and a line for each thing that it waits for or has left.
pub fn erasure_lines(erasure: &Erasure) -> Vec<String> {
    let time = erasure.time.utc_text();
    let (state, label) = if erasure.is_running {
        (format!("the erasure of {time} is still running"), "waiting for")
    } else {
        (
            format!(
                "the erasure of {time} has ended; a store with versioning keeps the old versions until you delete them"
            ),
            "remaining",
        )
    };

    let remainders = erasure.remainders.iter().map(|remainder| format!("  {label} {remainder}"));
    std::iter::once(state).chain(remainders).collect()
}

/// As the command line and the console show it.
pub fn erasure_json(erasure: &Erasure) -> Value {
    json!({
        "state": if erasure.is_running { "Running" } else { "Complete" },
        "timeMs": erasure.time.0,
        "remaining": erasure.remainders,
    })
}

/// As the command line and the console show it.
pub fn to_json(recovery: &Recovery) -> Value {
    let (state, message) = state(recovery);
    let backup = &recovery.backup;
    let restore = |it: &RestoreState| {
        json!({
            "phase": it.phase,
            "point": it.point.as_ref().map(|point| &point.name),
            "pointTimeMs": it.point.as_ref().map(|point| point.time.0),
            "untilMs": it.until.map(|time| time.0),
            "partitions": it.partition_count,
            "restoredPartitions": it.restored_partition_count,
            "downloadBytes": it.download_bytes,
            "downloadedBytes": it.downloaded_bytes,
            "reason": it.problem.as_ref().map(|problem| &problem.reason),
            "warning": it.warning,
            "heldTopics": it.held_topic_count,
        })
    };

    json!({
        "state": state.name(),
        "message": message,
        "reason": backup.problem.as_ref().map(|problem| &problem.reason),
        "point": backup.point.as_ref().map(|point| &point.name),
        "pointTimeMs": backup.point.as_ref().map(|point| point.time.0),
        "ageSeconds": backup.point.as_ref().and(backup.age).map(|age| age.as_secs()),
        "intervalSeconds": backup.interval.as_secs(),
        "immutable": backup.is_immutable,
        "verifiedPoint": backup.verified_point.as_ref().map(|point| &point.name),
        "verifiedPointTimeMs": backup.verified_point.as_ref().map(|point| point.time.0),
        "verifiedAgeSeconds": backup.verified_point.as_ref().and(backup.verified_age).map(|age| age.as_secs()),
        "lackingPartitions": backup.point.as_ref().map(|_| backup.lacking_partition_count),
        "consistent": backup.point.as_ref().map(|_| backup.inconsistency.is_none()),
        "inconsistency": backup.inconsistency,
        "erasure": backup.erasure.as_ref().map(erasure_json),
        "warning": backup.warning,
        "restore": recovery.restore.as_ref().map(restore),
        "topicRestoreMessages": topic_restore_lines(recovery),
        "topicRestores": Value::from_iter(recovery.topic_restores.iter().map(topic_restore_json)),
        "retentionHolds": Value::from_iter(recovery.retention_holds.iter().map(retention_hold_json)),
    })
}

#[cfg(test)]
mod tests {
    use client::NamedPoint;

    use super::*;

    #[test]
    fn a_recent_point_is_not_enough_if_none_was_verified_for_long() {
        let point = Some(NamedPoint { name: "p".to_owned(), time: model::TimestampMs(1) });
        let backup = BackupState {
            is_enabled: true,
            point: point.clone(),
            age: Some(Duration::from_secs(10)),
            verified_point: point,
            verified_age: Some(Duration::from_hours(4)),
            verify_interval: Some(Duration::from_hours(1)),
            ..Default::default()
        };

        let message = "the newest recovery point is 10s old, and the newest verified one 4h".to_owned();
        assert_eq!(state(&Recovery { backup, ..Default::default() }), (State::Failing, message));
    }

    #[test]
    fn only_a_recent_point_is_ready() {
        for (has_point, seconds, reason, expected) in [
            (true, 600, Some("RecoveryPointDelayed"), State::Ready),
            (true, 600, Some("BucketAccessDenied"), State::Failing),
            (true, 901, None, State::Failing),
            (false, 10, None, State::Pending),
            (false, 901, None, State::Failing),
        ] {
            let backup = BackupState {
                is_enabled: true,
                interval: Duration::from_secs(300),
                point: has_point.then(|| NamedPoint { name: "p".to_owned(), time: model::TimestampMs(1) }),
                age: Some(Duration::from_secs(seconds)),
                problem: reason.map(|it| RemoteProblem { reason: it.to_owned(), message: String::new() }),
                ..Default::default()
            };
            let recovery = Recovery { backup, ..Default::default() };
            assert_eq!(state(&recovery).0, expected, "{recovery:?}");
            assert_eq!(to_json(&recovery)["ageSeconds"].is_u64(), has_point);
            assert_eq!(state(&Recovery { is_drill: true, ..recovery }).0, State::Drill);
        }
    }
}

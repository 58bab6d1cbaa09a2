//! Describes the state of a cluster's backup and restore.

use std::time::Duration;

use client::{Recovery, RemoteProblem, RestoreState};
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
    /// It is too old, or the next one has failed.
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
    (
        if has_failed || backup.is_overdue() { State::Failing } else { state },
        text + &cause(backup.problem.as_ref()),
    )
}

/// Lines with their labels; none for a cluster without a backup or a restore.
pub fn lines(recovery: &Recovery) -> Vec<(&'static str, String)> {
    let point = recovery.restore.as_ref().and_then(|restore| restore.point.as_ref());
    let restored = point.map(|point| ("Restore", format!("complete, from recovery point {}", point.name)));
    let warning = recovery.restore.as_ref().and_then(|restore| Some(("Warning", restore.warning.clone()?)));
    let restored = restored.into_iter().chain(warning);
    match state(recovery) {
        (State::Restoring, message) => vec![("Restore", message)],
        (State::Off, _) => Vec::from_iter(restored),
        (_, message) => restored.chain([("Backup", message)]).collect(),
    }
}

/// As the command line and the console show it.
pub fn to_json(recovery: &Recovery) -> Value {
    let ((state, message), backup) = (state(recovery), &recovery.backup);
    let restore = |it: &RestoreState| {
        json!({
            "phase": it.phase,
            "point": it.point.as_ref().map(|point| &point.name),
            "pointTimeMs": it.point.as_ref().map(|point| point.time.0),
            "partitions": it.partition_count,
            "restoredPartitions": it.restored_partition_count,
            "downloadBytes": it.download_bytes,
            "downloadedBytes": it.downloaded_bytes,
            "reason": it.problem.as_ref().map(|problem| &problem.reason),
            "warning": it.warning,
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
        "restore": recovery.restore.as_ref().map(restore),
    })
}

#[cfg(test)]
mod tests {
    use client::{BackupState, NamedPoint};

    use super::*;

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

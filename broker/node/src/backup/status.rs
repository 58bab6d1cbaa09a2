//! What a broker reports of the backup and of a restore. Only the one that drives them knows problems and progress.

use std::time::Duration;

use env::Env;
use image::BackupKey;
use model::Instant;
use wire::describe_remote_storage_response::{DescribedBackup, DescribedRestore};

use super::Backup;
use crate::remote::{RemoteError, RemoteErrorKind};

/// A point that takes less time is not delayed.
const DELAY_TOLERATED: std::ops::RangeInclusive<Duration> = Duration::from_secs(5)..=Duration::from_secs(60);
const DETAIL_BYTES_MAX: usize = 1000;

/// What a point or a restore waits for.
#[derive(Clone, Debug)]
pub(super) struct Problem {
    /// Empty if it may pass by itself.
    pub(super) reason: String,
    pub(super) detail: String,
}

impl Problem {
    pub(super) fn new(reason: &str, detail: impl Into<String>) -> Self {
        Self { reason: reason.to_owned(), detail: detail.into() }
    }

    pub(super) fn waiting(detail: impl Into<String>) -> Self {
        Self::new("", detail)
    }

    pub(super) fn of_partition(self, topic: &str, index: usize) -> Self {
        Self { detail: format!("partition {topic}-{index}: {}", self.detail), ..self }
    }

    fn fields(&self, waiting: &str) -> (String, String) {
        let reason = if self.reason.is_empty() { waiting } else { &self.reason };
        (reason.to_owned(), self.detail[..self.detail.floor_char_boundary(DETAIL_BYTES_MAX)].to_owned())
    }
}

impl From<RemoteError> for Problem {
    fn from(error: RemoteError) -> Self {
        Self::new(if error.kind == RemoteErrorKind::Retry { "" } else { error.kind.name() }, error.message)
    }
}

#[derive(Default)]
pub(super) struct Report {
    /// The last problem, and since when there has been any.
    problem: Option<(Problem, Instant)>,
    logged_reason: Option<String>,
    /// Only the numbers are set.
    pub(super) progress: DescribedRestore,
}

impl<E: Env> Backup<E> {
    fn is_lasting(&self, problem: &Problem, since: Instant) -> bool {
        let tolerated = self.interval().clamp(*DELAY_TOLERATED.start(), *DELAY_TOLERATED.end());
        !problem.reason.is_empty() || self.node.env.now() >= since + tolerated
    }

    pub(super) fn report(&self, problem: Problem) {
        let mut report = self.report.lock();
        let since = report.problem.as_ref().map_or(self.node.env.now(), |(_, since)| *since);
        if self.is_lasting(&problem, since)
            && report.logged_reason.replace(problem.reason.clone()).as_ref() != Some(&problem.reason)
        {
            let error = &problem.detail;
            match (self.metadata.image().is_restoring(), &*problem.reason) {
                (true, "") => tracing::info!(detail = error, "the restore is still running"),
                (true, _) => tracing::error!(error, "the restore cannot continue; retrying"),
                // The check of the bucket has logged it.
                _ if self.remote.owned_generation().is_none() => {}
                _ => tracing::warn!(error, "the next recovery point is delayed; retrying"),
            }
        }
        report.problem = Some((problem, since));
    }

    pub(crate) fn backup_status(&self) -> DescribedBackup {
        let image = self.metadata.image();
        let configs = self.node.configs(&image);
        let (is_enabled, interval_ms) = (configs.requests_backup(), self.interval().as_millis() as i64);
        let mut status = DescribedBackup { is_enabled, interval_ms, ..Default::default() };
        if is_enabled && !configs.is_tiering_enabled() {
            status.reason = "RemoteStorageNotEnabled".to_owned();
            status.detail =
                format!("once every node has the bucket, run: {}", controller::ENABLE_REMOTE_COMMAND);
        } else if is_enabled && !image.is_restoring() {
            let time: Option<i64> = image.backup_value(BackupKey::PointTime);
            (status.point, status.point_time_ms) =
                (image.backup_value(BackupKey::Point).unwrap_or_default(), time.unwrap_or(-1));
            let since = time.or(image.backup_value(BackupKey::Since));
            status.age_ms =
                since.map_or(-1, |since| self.node.env.wall_clock().0.saturating_sub(since).max(0));
            if let Some((problem, _)) =
                self.report.lock().problem.as_ref().filter(|(it, since)| self.is_lasting(it, *since))
            {
                (status.reason, status.detail) = problem.fields("RecoveryPointDelayed");
            }
        }
        status
    }

    /// `None` unless the cluster was created by a restore.
    pub(crate) fn restore_status(&self) -> Option<DescribedRestore> {
        let (image, report) = (self.metadata.image(), self.report.lock());
        let report = image.is_restoring().then_some(&*report);
        let (reason, detail) =
            report.and_then(|it| Some(it.problem.as_ref()?.0.fields("RestoreWaiting"))).unwrap_or_default();
        Some(DescribedRestore {
            phase: image.restore_phase()?.name().to_owned(),
            is_drill: self.remote.is_drill(),
            point: image.backup_value(BackupKey::RestorePoint).unwrap_or_default(),
            point_time_ms: image.backup_value(BackupKey::RestorePointTime).unwrap_or(-1),
            reason,
            detail,
            warning: image
                .backup_value(BackupKey::RestoreTruncated)
                .map(truncation_warning)
                .unwrap_or_default(),
            ..report.map(|it| it.progress.clone()).unwrap_or_default()
        })
    }
}

fn truncation_warning(partition_count: usize) -> String {
    format!(
        "records of the recovery point are missing in {partition_count} partition(s) that the original cluster truncated \
         afterwards; `ottla backups verify` names them"
    )
}

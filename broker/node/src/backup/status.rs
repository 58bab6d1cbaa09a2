//! What a broker reports of the backup and of a restore. Results are in the metadata, so every broker has them. Only the
//! coordinator knows the progress, and what the work waits for.

use std::time::Duration;

use controller::ENABLE_REMOTE_COMMAND;
use env::Env;
use image::{BackupKey, MetadataImage};
use model::Instant;
use restore::{Problem, listed, reasons, truncation_warning};
use wire::describe_remote_storage_response::{DescribedBackup, DescribedRestore};

use super::Backup;
use super::takeover::superseded_warning;
use super::verification::Finding;

/// A point that takes less time is not delayed.
const DELAY_TOLERATED: std::ops::RangeInclusive<Duration> = Duration::from_secs(5)..=Duration::from_secs(60);
const DETAIL_BYTES_MAX: usize = 1000;

/// The reason and the message. `waiting` is the reason if the problem may pass by itself.
pub(super) fn fields(problem: &Problem, waiting: &str) -> (String, String) {
    let reason = if problem.reason.is_empty() { waiting } else { &problem.reason };
    (reason.to_owned(), shortened(&problem.detail))
}

/// A text of a size that fits into a status or the metadata.
pub(super) fn shortened(text: &str) -> String {
    text[..text.floor_char_boundary(DETAIL_BYTES_MAX)].to_owned()
}

#[derive(Default)]
pub(super) struct Report {
    /// The last problem, and since when there has been any.
    problem: Option<(Problem, Instant)>,
    logged_reason: Option<String>,
    /// Why old points are not deleted.
    pub(super) expiry_problem: Option<Problem>,
    /// What a running erasure waits for.
    pub(super) erasure_waits: Vec<String>,
    /// Only the numbers are set.
    pub(super) progress: DescribedRestore,
}

impl Report {
    pub(super) fn clear_problem(&mut self) {
        self.problem = None;
        self.logged_reason = None;
    }
}

impl<E: Env> Backup<E> {
    fn is_lasting(&self, problem: &Problem, since: Instant) -> bool {
        let tolerated = self.interval().clamp(*DELAY_TOLERATED.start(), *DELAY_TOLERATED.end());
        !problem.reason.is_empty() || self.node.env.now() >= since + tolerated
    }

    pub(super) fn report(&self, problem: Problem) {
        let mut report = self.report.lock();
        let since = report.problem.as_ref().map_or(self.node.env.now(), |(_, since)| *since);

        if self.is_lasting(&problem, since) && report.logged_reason.as_ref() != Some(&problem.reason) {
            report.logged_reason = Some(problem.reason.clone());
            self.log(&problem);
        }
        report.problem = Some((problem, since));
    }

    fn log(&self, Problem { reason, detail }: &Problem) {
        let is_restoring = self.metadata.image().is_restoring();
        if is_restoring && reason.is_empty() {
            tracing::info!(detail, "the restore is still running");
        } else if is_restoring {
            tracing::error!(error = detail, "the restore cannot continue; retrying");
        } else if self.remote.ownership.owned_generation().is_some() {
            // Otherwise the check of the bucket has logged the cause.
            tracing::warn!(error = detail, "the next recovery point is delayed; retrying");
        }
    }

    pub(crate) fn backup_status(&self) -> DescribedBackup {
        let image = self.metadata.image();
        let configs = self.node.configs(&image);
        let mut status = DescribedBackup {
            is_enabled: configs.requests_backup(),
            interval_ms: self.interval().as_millis() as i64,
            is_immutable: configs.has_immutable_points(),
            ..Default::default()
        };

        self.add_erasure(&image, &mut status);
        if !status.is_enabled || image.is_restoring() {
            return status;
        }
        if !configs.is_tiering_enabled() {
            status.reason = reasons::NOT_ENABLED.to_owned();
            status.detail = format!("once every node has the bucket, run: {ENABLE_REMOTE_COMMAND}");
            return status;
        }

        let point_time = image.backup_value(BackupKey::PointTime);
        status.point = image.backup_value(BackupKey::Point).unwrap_or_default();
        status.point_time_ms = point_time.unwrap_or(-1);
        status.age_ms = self.age_ms(point_time.or(image.backup_value(BackupKey::Since)));
        status.lacking_partition_count = lack(&image).map_or(0, |(count, _)| count);

        if !status.point.is_empty() {
            status.inconsistency = inconsistency(&image, &status.point).to_owned();
            status.is_consistent = status.inconsistency.is_empty();
        }

        if status.is_immutable {
            self.add_verification(&image, &mut status);
        } else {
            status.warning = format!(
                "recovery points are not immutable yet, so what retention or compaction deletes also leaves the backup; \
                 once every node runs Ottla 0.4.0 or later, set {}: 2 in spec.features, or run: {ENABLE_REMOTE_COMMAND}",
                controller::REMOTE_FEATURE
            );
        }

        if let Some(problem) = self.gravest_problem(&image) {
            (status.reason, status.detail) = fields(&problem, "RecoveryPointDelayed");
        }
        status
    }

    /// -1 if the time is unknown.
    fn age_ms(&self, time_ms: Option<i64>) -> i64 {
        time_ms.map_or(-1, |time_ms| self.node.env.wall_clock().0.saturating_sub(time_ms).max(0))
    }

    fn add_verification(&self, image: &MetadataImage, status: &mut DescribedBackup) {
        let time = image.backup_value(BackupKey::VerifiedTime);
        status.verify_interval_ms = self.verification_interval().as_millis() as i64;
        status.verified_age_ms = self.age_ms(time);

        if let Some((point, finding)) = self.corrupt_pin() {
            let pins = Vec::from_iter(self.copied_pins().for_point(&point).map(str::to_owned));
            status.warning = format!(
                "recovery point {point} of the pin {} is damaged: {}",
                listed(&pins),
                finding.problem.detail
            );
        }

        if let Some(point) = image.backup_value(BackupKey::VerifiedPoint) {
            status.verified_point = point;
            status.verified_point_time_ms = time.unwrap_or(-1);
        }
    }

    /// A failure of the next point, or else what is wrong with the newest or the old ones, or else a delay.
    fn gravest_problem(&self, image: &MetadataImage) -> Option<Problem> {
        let reported = self.report.lock().problem.clone();
        let of_next =
            reported.filter(|(problem, since)| self.is_lasting(problem, *since)).map(|(problem, _)| problem);
        if of_next.as_ref().is_some_and(|problem| !problem.reason.is_empty()) {
            return of_next;
        }

        let corruption = image.backup_value::<Finding>(BackupKey::Damage).map(|finding| finding.problem);
        let incomplete = lack(image).map(|(count, example)| {
            let detail =
                format!("the newest point lacks the last records of {count} partition(s), such as {example}");
            Problem::new("RecoveryPointIncomplete", detail)
        });
        let of_expiry = self.report.lock().expiry_problem.clone();
        corruption.or(incomplete).or(of_expiry).or(of_next)
    }

    /// `None` unless the cluster was created by a restore.
    pub(crate) fn restore_status(&self) -> Option<DescribedRestore> {
        let image = self.metadata.image();
        let phase = image.restore_phase()?;

        let mut status = DescribedRestore::default();
        if image.is_restoring() {
            let report = self.report.lock();
            status = report.progress.clone();
            if let Some((problem, _)) = &report.problem {
                (status.reason, status.detail) = fields(problem, reasons::WAITING);
            }
        }

        if !image.is_restoring()
            && let Some(problem) = self.drill_takeover_problem()
        {
            (status.reason, status.detail) = fields(&problem, reasons::WAITING);
        }

        let held = Vec::from_iter(self.retention_holds(&image).into_iter().map(|hold| hold.topic));
        let mut warnings = Vec::from_iter((!held.is_empty()).then(|| self.hold_warning(&image, &held)));
        warnings.extend(restore_warnings(&image));
        if self.remote.ownership.is_drill() {
            warnings.extend(superseded_warning(&image));
        }

        Some(DescribedRestore {
            phase: phase.name().to_owned(),
            is_drill: self.remote.ownership.is_drill(),
            point: image.backup_value(BackupKey::RestorePoint).unwrap_or_default(),
            point_time_ms: image.backup_value(BackupKey::RestorePointTime).unwrap_or(-1),
            until_ms: image.backup_value(BackupKey::RestoreUntil).unwrap_or(-1),
            warning: warnings.join("; "),
            held_topic_count: held.len() as i32,
            ..status
        })
    }
}

/// Why the newest point is not consistent; empty if it is. A coordinator of 0.4.0 stores nothing about its points.
fn inconsistency<'a>(image: &'a MetadataImage, point: &str) -> &'a str {
    let stored = image.backup_text(BackupKey::Consistency.name()).and_then(|text| text.strip_prefix(point));
    stored.map_or(remote::PointCut::UNRECORDED, str::trim_start)
}

/// How many partitions the newest point lacks, and one of them with its cause.
fn lack(image: &MetadataImage) -> Option<(i32, &str)> {
    let (count, example) = image.backup_text(BackupKey::LackingCount.name())?.split_once(' ')?;
    Some((count.parse().ok()?, example))
}

fn restore_warnings(image: &MetadataImage) -> Vec<String> {
    let mut sentences = Vec::new();
    sentences.extend(image.backup_value(BackupKey::RestoreWarning));
    // A restore by 0.3.0 has stored only this number.
    sentences.extend(image.backup_value(BackupKey::RestoreTruncated).map(truncation_warning));
    sentences
}

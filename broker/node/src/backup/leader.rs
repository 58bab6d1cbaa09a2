//! CheckBackupPartitions on a leader: whether its partitions are saved for a recovery point, or restored. The response
//! never waits; the coordinator polls.

use env::Env;
use model::{LeaderEpoch, Offset, TimestampMs};
use storage::Log;
use wire::check_backup_partitions_request::BackupPartition;
use wire::check_backup_partitions_response::CheckedBackupPartition;
use wire::{CheckBackupPartitionsRequest, CheckBackupPartitionsResponse};

use super::{Backup, Problem};
use crate::logs::LogOwner;
use crate::remote::{RemoteErrorKind, SaveRequest, SavedHead};
use crate::replicas::Partition;

pub(super) const COPYING: &str = "its followers are copying it";

/// Why a partition is not done, which decides how long a point waits for it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Obstacle {
    /// It makes progress.
    Transfer = 0,
    /// It is offline, or its uploads fail.
    Unavailable = 1,
    OpenTransaction = 2,
    /// Marks every result for an erasure. A broker of 0.4.0 takes that request for one of a point.
    Erasure = 3,
}

impl Obstacle {
    pub(super) fn from_code(code: i8) -> Self {
        match code {
            1 => Self::Unavailable,
            2 => Self::OpenTransaction,
            3 => Self::Erasure,
            _ => Self::Transfer,
        }
    }

    /// The result for a partition that must reach `end`.
    pub(super) fn result(self, end: Offset, problem: Problem) -> CheckedBackupPartition {
        CheckedBackupPartition {
            end_offset: end.0,
            obstacle: self as i8,
            reason: problem.reason,
            detail: problem.detail,
            ..Default::default()
        }
    }
}

fn done(end: Offset) -> CheckedBackupPartition {
    CheckedBackupPartition { is_done: true, end_offset: end.0, ..Default::default() }
}

pub(super) fn unavailable(requested: &BackupPartition, detail: &str) -> CheckedBackupPartition {
    let result = Obstacle::Unavailable.result(Offset(requested.end_offset), Problem::waiting(detail));
    CheckedBackupPartition { awaits_markers: requested.awaits_markers, ..result }
}

/// An earlier leader may have committed more than a new one knows, until its followers have reached its epoch.
pub(super) fn knows_high_watermark<E: Env>(log: &Log<E>) -> bool {
    log.leader_epochs().entries().last().is_none_or(|(_, start)| log.high_watermark() >= *start)
}

impl<E: Env> Backup<E> {
    pub(crate) fn check_partitions(
        &self,
        request: &CheckBackupPartitionsRequest,
    ) -> CheckBackupPartitionsResponse {
        let partitions = request.partitions.iter().map(|requested| self.check_partition(request, requested));
        CheckBackupPartitionsResponse { partitions: partitions.collect(), ..Default::default() }
    }

    fn check_partition(
        &self,
        request: &CheckBackupPartitionsRequest,
        requested: &BackupPartition,
    ) -> CheckedBackupPartition {
        let Some(partition) = self.logs.table.by_id(requested.topic_id, requested.partition) else {
            return unavailable(requested, "its leader has not opened its log");
        };

        let checked = partition.try_with(|log| {
            let result = if request.is_restore {
                self.check_restored(&partition, log, requested)
            } else if request.erased_time_ms >= 0 {
                self.check_erased(&partition, log, requested, TimestampMs(request.erased_time_ms))
            } else {
                self.check_saved(&partition, log, requested, &request.point)
            };
            CheckedBackupPartition { size_bytes: log.size_bytes() as i64, ..result }
        });
        let Some(mut result) = checked else {
            return unavailable(requested, "its leader's disk does not respond");
        };
        if self.metadata.is_hidden(partition.topic_id) {
            result.size_bytes += self.remote.restores.copied_bytes(&partition) as i64;
            result.free_bytes = self.usable_bytes().try_into().unwrap_or(i64::MAX);
        }
        if result.is_done {
            return result;
        }

        let upload_failure = if request.is_restore { None } else { self.remote.upload_failure(&partition) };
        if upload_failure.is_some() {
            result.obstacle = Obstacle::Unavailable as i8;
        }
        if let Some(problem) = self.remote.problem(&partition).or(upload_failure).map(Problem::from) {
            result.reason = problem.reason;
            result.detail = problem.detail;
        }
        result
    }

    /// The free space for records in all log directories.
    fn usable_bytes(&self) -> u64 {
        let spaces = self.logs.dirs.all.iter().map(|dir| dir.log_dir.space());
        spaces.map(|space| space.usable_for_records(space.free_bytes())).fold(0, u64::saturating_add)
    }

    /// `point` is empty for a point of level 1, which has no manifests.
    fn check_saved(
        &self,
        partition: &Partition<E>,
        log: &mut Log<E>,
        requested: &BackupPartition,
        point: &str,
    ) -> CheckedBackupPartition {
        if !point.is_empty() && !remote::is_point_name(point) {
            return unavailable(requested, "the name of the recovery point is invalid");
        }
        if partition.leader_epoch() != Some(LeaderEpoch(requested.leader_epoch)) {
            return unavailable(requested, "its leader does not serve yet");
        }
        if log.config().backup_interval.is_none() {
            return unavailable(
                requested,
                "its leader does not back it up; compare the brokers' ottla.remote.backup.* configs",
            );
        }
        if !knows_high_watermark(log) {
            return unavailable(requested, "its new leader has too few replicas in sync");
        }

        // The first poll fixes the end, so that a busy partition gets done too.
        let mut end =
            if requested.end_offset < 0 { log.high_watermark() } else { Offset(requested.end_offset) };

        // Without a cut, a transaction that is open before that end may be committed already, and its offsets saved. A
        // restore would abort it, so the end moves once more, past the markers of all those.
        let awaits_markers = requested.awaits_markers && log.last_stable_offset() < end;
        if requested.awaits_markers && !awaits_markers {
            end = log.high_watermark();
        }
        log.request_upload(end);
        mistakes::inject!(PointDoesNotAwaitUploads => let end = log.uploaded().map_or(end, |it| it.end));

        if log.last_stable_offset() < end {
            let problem = Problem::waiting("a transaction is open; see `ottla transactions list`");
            return CheckedBackupPartition {
                awaits_markers,
                ..Obstacle::OpenTransaction.result(end, problem)
            };
        }

        let saved = if point.is_empty() {
            self.remote.uploads.uploaded_up_to(partition, log, end).map(done)
        } else {
            let request = SaveRequest {
                point,
                end,
                known_fingerprint: requested.known_fingerprint as u64,
                corrupt_offset: (requested.damaged_offset >= 0).then_some(Offset(requested.damaged_offset)),
            };
            self.remote.uploads.save_head(partition, log, &request).map(saved_result)
        };

        let Some(result) = saved else {
            return Obstacle::Transfer.result(end, Problem::waiting("its records are still being uploaded"));
        };
        log.remove_cleaning_limit();
        CheckedBackupPartition { cleaned_end_offset: log.cleaned_end().0, ..result }
    }

    /// A result that is done may still have a detail, about deleted records that points or the log's own objects have.
    fn check_erased(
        &self,
        partition: &Partition<E>,
        log: &Log<E>,
        requested: &BackupPartition,
        erased: TimestampMs,
    ) -> CheckedBackupPartition {
        if partition.leader_epoch() != Some(LeaderEpoch(requested.leader_epoch)) {
            return unavailable(requested, "its leader does not serve yet");
        }

        let checked = self.remote.collector.check_erasure(partition, log, erased);
        let is_done = checked.is_ok();
        let detail = match checked {
            Ok(in_points) => in_points
                .or_else(|| self.remote.uploads.deleted_records_cause(partition, log))
                .map(str::to_owned),
            Err(cause) => Some(cause),
        };
        CheckedBackupPartition {
            is_done,
            obstacle: Obstacle::Erasure as i8,
            detail: detail.unwrap_or_default(),
            ..Default::default()
        }
    }

    fn check_restored(
        &self,
        partition: &Partition<E>,
        log: &Log<E>,
        requested: &BackupPartition,
    ) -> CheckedBackupPartition {
        let end = Offset(requested.end_offset);
        let serves = partition.leader_epoch() == Some(LeaderEpoch(requested.leader_epoch));

        let problem = if !serves && log.space().is_low() {
            let detail =
                format!("the disk of broker {} is full; enlarge its volume", self.node.config.node_id);
            Problem::new(restore::reasons::DISK_FULL, detail)
        } else if !serves {
            Problem::waiting("its leader is reading the bucket")
        } else if log.log_end_offset() < end {
            let detail = format!(
                "it ends at offset {}, and the recovery point at {end}, because its head has changed during the restore; \
                 check the bucket with `ottla backups verify`, and begin a new restore",
                log.log_end_offset()
            );
            Problem::new(RemoteErrorKind::Missing.name(), detail)
        } else if log.last_stable_offset() != log.log_end_offset() {
            Problem::waiting(COPYING)
        } else {
            return done(end);
        };
        Obstacle::Transfer.result(end, problem)
    }
}

fn saved_result(saved: SavedHead) -> CheckedBackupPartition {
    CheckedBackupPartition {
        start_offset: saved.offsets.start.0,
        fingerprint: saved.fingerprint as i64,
        manifest_id: saved.manifest.unwrap_or(0) as i64,
        ..done(saved.offsets.end)
    }
}

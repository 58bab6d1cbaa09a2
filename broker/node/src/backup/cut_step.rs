//! CutBackup on a broker: its part in each step of a recovery point's [cut](super::cut).

use std::time::Duration;

use controller::config::broker_settings;
use env::Env;
use model::{LeaderEpoch, PartitionIndex};
use wire::CutBackupRequest;
use wire::cut_backup_response::CutPartition;

use super::Backup;
use crate::coordinators::{OFFSETS_TOPIC, TRANSACTIONS_TOPIC};
use crate::logs::LogOwner;
use crate::replicas::Partition;

/// For how long the log cleaner stays before a cut whose partition no point collects.
const CLEANING_LIMIT_MAX: Duration = Duration::from_secs(600);

/// The steps of a cut, in their order. All brokers end one before any begins the next.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CutStep {
    /// Does what needs no pause, and finds out whether one could succeed.
    Prepare = 0,
    PauseCommits = 1,
    NoteOffsets = 2,
    NoteEnds = 3,
    ResumeCommits = 4,
}

impl CutStep {
    fn from_code(code: i8) -> Option<Self> {
        let all = [Self::Prepare, Self::PauseCommits, Self::NoteOffsets, Self::NoteEnds, Self::ResumeCommits];
        all.into_iter().find(|step| *step as i8 == code)
    }
}

impl<E: Env> Backup<E> {
    /// `ottla.remote.backup.commit.pause.ms`.
    pub(super) fn commit_pause_max(&self) -> Duration {
        let limit_ms = self
            .node
            .configs(&self.metadata.image())
            .broker_value(broker_settings::OTTLA_REMOTE_BACKUP_COMMIT_PAUSE_MS);
        Duration::from_millis(limit_ms.unsigned_abs().into())
    }

    /// Returns the partitions that this broker leads, and for which it has done the step.
    pub(crate) async fn take_cut_step(
        &self,
        request: &CutBackupRequest,
    ) -> Result<Vec<CutPartition>, String> {
        let step =
            CutStep::from_code(request.step).ok_or("it does not know a step of the cut; upgrade it")?;
        let transactions = &self.coordinators.transactions;
        let groups = &self.coordinators.groups;
        // This broker's own limit holds whatever another one asks for.
        let limit = Duration::from_millis(request.pause_ms.max(0) as u64).min(self.commit_pause_max());

        match step {
            CutStep::Prepare if limit.is_zero() => {
                Err("its ottla.remote.backup.commit.pause.ms is 0".to_owned())
            }
            CutStep::Prepare => {
                transactions.require_no_stalled_commit(limit).await?;
                let noted = groups.note_start_offsets(request.cut_id).await;
                noted.map_err(|code| format!("it cannot read the offsets of its groups: {code}"))?;
                Ok(Vec::new())
            }
            CutStep::PauseCommits => {
                let paused = transactions.pause_commits(request.cut_id, limit).await?;
                Ok(self.internal_partitions(TRANSACTIONS_TOPIC, paused))
            }
            CutStep::NoteOffsets => {
                Ok(self
                    .internal_partitions(OFFSETS_TOPIC, groups.note_committed_offsets(request.cut_id).await))
            }
            CutStep::NoteEnds => Ok(self.logs.table.all().iter().filter_map(|it| note_end(it)).collect()),
            CutStep::ResumeCommits => transactions.resume_commits(request.cut_id).map(|()| Vec::new()),
        }
    }

    fn internal_partitions(&self, topic: &str, led: Vec<(PartitionIndex, LeaderEpoch)>) -> Vec<CutPartition> {
        let Some(topic_id) = self.metadata.image().topic(topic).map(|topic| topic.id) else {
            return Vec::new();
        };
        let partition = |(index, epoch): (PartitionIndex, LeaderEpoch)| CutPartition {
            topic_id,
            partition: index.0,
            leader_epoch: epoch.0,
            ..Default::default()
        };
        led.into_iter().map(partition).collect()
    }
}

/// `None` unless this broker leads a backed-up partition, and knows all that is committed in it.
fn note_end<E: Env>(partition: &Partition<E>) -> Option<CutPartition> {
    partition.leader_epoch()?;
    partition.try_with(|log| {
        log.config().backup_interval?;
        let epoch = partition.leader_epoch()?;
        if !super::leader::knows_high_watermark(log) {
            return None;
        }

        // The cleaner would remove a value for a successor that the restore leaves out or aborts.
        let stable_end = log.last_stable_offset();
        log.limit_cleaning(stable_end, CLEANING_LIMIT_MAX);

        Some(CutPartition {
            topic_id: partition.topic_id,
            partition: partition.topic_partition.partition.0,
            leader_epoch: epoch.0,
            start_offset: log.log_start_offset().0,
            stable_offset: stable_end.0,
            end_offset: log.high_watermark().0,
            is_mirrored: log.config().mirror_link.is_some(),
        })
    })?
}

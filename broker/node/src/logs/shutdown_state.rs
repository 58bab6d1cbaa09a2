//! What the last shutdown left in the log directories.

use env::Env;
use model::BrokerEpoch;
use storage::{FileError, LogDir, OffsetCheckpoint};

use crate::logs::checkpoints::Offsets;

/// The clean shutdown markers and checkpoints that the node finds at startup.
#[derive(Debug, Default)]
pub(crate) struct ShutdownState {
    /// Whether everything was flushed and closed.
    pub(crate) is_clean: bool,
    /// The broker epoch at the last shutdown, if all directories have a clean shutdown marker with the same one, and no
    /// log was lost since. Only then does the controller count on this broker's records.
    pub(crate) previous_epoch: Option<BrokerEpoch>,
    /// The checkpoints of each log directory, in the order of `log.dirs`.
    pub(crate) checkpointed: Vec<Checkpointed>,
}

/// The contents of one directory's checkpoint files.
#[derive(Debug, Default)]
pub(crate) struct Checkpointed {
    pub(crate) recovery_points: Offsets,
    pub(crate) log_starts: Offsets,
    pub(crate) high_watermarks: Offsets,
    pub(crate) first_dirty_offsets: Offsets,
}

impl ShutdownState {
    /// Reads the checkpoints, and removes the clean shutdown markers. This must happen before any
    /// log is written: with a marker left in place, a later crash would count as a clean shutdown,
    /// and no log would be recovered.
    pub(crate) async fn read_and_clear<E: Env>(log_dirs: &[LogDir<E>]) -> Result<ShutdownState, FileError> {
        let mut shutdown_state = ShutdownState { is_clean: true, ..ShutdownState::default() };
        for log_dir in log_dirs {
            let high_watermarks = log_dir.read_checkpoint(OffsetCheckpoint::HighWatermark).await?;
            let recovery_points = or_none(log_dir.read_checkpoint(OffsetCheckpoint::RecoveryPoint).await)?;
            let log_starts = or_none(log_dir.read_checkpoint(OffsetCheckpoint::LogStart).await)?;
            let first_dirty_offsets = or_none(log_dir.read_checkpoint(OffsetCheckpoint::Cleaner).await)?;

            // Without recovery points, even cleanly closed logs must be recovered.
            shutdown_state.is_clean &= recovery_points.is_some();
            shutdown_state.checkpointed.push(Checkpointed {
                recovery_points: recovery_points.unwrap_or_default(),
                log_starts: log_starts.unwrap_or_default(),
                high_watermarks,
                first_dirty_offsets: first_dirty_offsets.unwrap_or_default(),
            });
        }

        let mut epochs = Vec::new();
        for log_dir in log_dirs {
            let clean = log_dir.take_clean_shutdown().await?;
            shutdown_state.is_clean &= clean.is_some();
            epochs.push(clean.and_then(|clean| clean.broker_epoch));
        }

        epochs.dedup();
        if let [epoch] = epochs[..]
            && epoch.is_some()
            && !shutdown_state.report_lost_logs(log_dirs)
        {
            shutdown_state.previous_epoch = epoch;
        }
        Ok(shutdown_state)
    }

    /// The checkpointed high watermarks of all directories.
    pub(crate) fn high_watermarks(&self) -> Offsets {
        self.checkpointed.iter().flat_map(|dir| dir.high_watermarks.clone()).collect()
    }

    /// Logs each partition that had records and whose directory is missing or empty. Returns
    /// whether there is one.
    fn report_lost_logs<E: Env>(&self, log_dirs: &[LogDir<E>]) -> bool {
        let mut has_lost_logs = false;
        for Checkpointed { recovery_points, log_starts, .. } in &self.checkpointed {
            for (partition, end) in recovery_points {
                let start = log_starts.get(partition).copied().unwrap_or_default();
                if start < *end && log_dirs.iter().all(|log_dir| log_dir.lacks_partition(partition)) {
                    tracing::error!(%partition, first_offset = start.0, last_offset = end.0 - 1,
                        "the directory of a partition is lost; fetching its records from another replica or the bucket, \
                         if there is one");
                    has_lost_logs = true;
                }
            }
        }
        has_lost_logs
    }
}

/// Treats a corrupt checkpoint file as missing, so that the node can still start. Recovery or
/// cleaning then takes longer, and without its log start offset a log starts at its first segment.
fn or_none<T>(read: Result<T, FileError>) -> Result<Option<T>, FileError> {
    match read {
        Ok(offsets) => Ok(Some(offsets)),
        Err(error @ FileError::Corrupt { .. }) => {
            tracing::warn!(%error, "ignoring a corrupt checkpoint file; log recovery or compaction may take longer");
            Ok(None)
        }
        Err(error) => Err(error),
    }
}

//! What the last shutdown left in the log directories.

use env::Env;
use model::BrokerEpoch;
use storage::{FileError, LogDir, OffsetCheckpoint};

use crate::logs::checkpoints::Offsets;

/// See the module.
#[derive(Debug, Default)]
pub(crate) struct Boot {
    /// Whether everything was flushed and closed.
    pub(crate) is_clean: bool,
    /// The epoch that the node had, when it was shut down cleanly with all of these directories.
    pub(crate) previous_epoch: Option<BrokerEpoch>,
    /// Of each directory.
    pub(crate) checkpointed: Vec<Checkpointed>,
}

/// What the checkpoints of one directory said.
#[derive(Debug, Default)]
pub(crate) struct Checkpointed {
    pub(crate) recovery_points: Offsets,
    pub(crate) log_starts: Offsets,
    pub(crate) high_watermarks: Offsets,
    pub(crate) first_dirty_offsets: Offsets,
}

impl Boot {
    /// Reads the checkpoints, and takes the marks of a clean shutdown away: from now on nothing is clean.
    pub(crate) async fn take<E: Env>(log_dirs: &[LogDir<E>]) -> Result<Boot, FileError> {
        let mut boot = Boot { is_clean: true, ..Boot::default() };
        for log_dir in log_dirs {
            let high_watermarks = log_dir.read_checkpoint(OffsetCheckpoint::HighWatermark).await?;
            let recovery_points = or_none(log_dir.read_checkpoint(OffsetCheckpoint::RecoveryPoint).await)?;
            let log_starts = or_none(log_dir.read_checkpoint(OffsetCheckpoint::LogStart).await)?;
            let first_dirty_offsets = or_none(log_dir.read_checkpoint(OffsetCheckpoint::Cleaner).await)?;
            // Without its recovery points nothing is known of a log, however it was closed.
            boot.is_clean &= recovery_points.is_some();
            boot.checkpointed.push(Checkpointed {
                recovery_points: recovery_points.unwrap_or_default(),
                log_starts: log_starts.unwrap_or_default(),
                high_watermarks,
                first_dirty_offsets: first_dirty_offsets.unwrap_or_default(),
            });
        }
        let mut epochs = Vec::new();
        for log_dir in log_dirs {
            let clean = log_dir.take_clean_shutdown().await?;
            boot.is_clean &= clean.is_some();
            epochs.push(clean.and_then(|clean| clean.broker_epoch));
        }
        epochs.dedup();
        if let [epoch] = epochs[..] {
            boot.previous_epoch = epoch;
        }
        Ok(boot)
    }
}

/// A damaged file that only makes recovery or a cleaning longer is taken as missing.
fn or_none<T>(read: Result<T, FileError>) -> Result<Option<T>, FileError> {
    match read {
        Ok(offsets) => Ok(Some(offsets)),
        Err(error @ FileError::Damaged { .. }) => {
            tracing::warn!(%error, "recover without this checkpoint");
            Ok(None)
        }
        Err(error) => Err(error),
    }
}

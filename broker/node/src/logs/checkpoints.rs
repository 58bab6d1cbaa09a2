//! The checkpoint files of a log directory, which store offsets by topic name and partition.
//!
//! A topic that is deleted and created again must not inherit the old one's offsets: the old log
//! start offset would delete its records, and the old recovery point would let recovery skip
//! records that were never flushed. So [`Checkpoints::forget`] runs before a log is created. Once
//! it has returned, no restart finds an offset of an older log with that name.

use std::collections::{BTreeMap, BTreeSet};

use env::Env;
use model::{Offset, TopicPartition};
use storage::{Log, LogCheckpoint, LogDir, OffsetCheckpoint, StorageError};
use tokio::sync::Mutex;

use super::changes::Visits;
use super::shutdown_state::Checkpointed;
use super::{Directory, LogManager, LogOwner, PartitionKey};
use crate::context::{STALL_CHECK_INTERVAL, Turn};

/// The contents of one checkpoint file.
pub(crate) type Offsets = BTreeMap<TopicPartition, Offset>;

/// The four checkpoint files of one log directory.
pub(crate) struct Checkpoints {
    files: [(OffsetCheckpoint, Mutex<CheckpointFile>); 4],
}

/// The offsets that a file should contain.
struct CheckpointFile {
    offsets: Offsets,
    /// Whether the file is known to contain exactly `offsets`. A failed write may or may not have
    /// taken effect.
    is_certain: bool,
    /// The partitions for which the file may still have a non-zero offset, although `offsets` has none.
    outdated: BTreeSet<TopicPartition>,
    /// The logs whose offsets may differ from `offsets`.
    visits: Visits,
}

impl Checkpoints {
    /// The offsets that the files have for a name. A missing one is 0.
    pub(super) async fn stored(&self, partition: &TopicPartition) -> LogCheckpoint {
        let mut stored = LogCheckpoint {
            recovery_point: Offset(0),
            log_start_offset: Offset(0),
            high_watermark: Offset(0),
            first_dirty_offset: Offset(0),
        };
        for (which, file) in &self.files {
            let field = match which {
                OffsetCheckpoint::RecoveryPoint => &mut stored.recovery_point,
                OffsetCheckpoint::LogStart => &mut stored.log_start_offset,
                OffsetCheckpoint::HighWatermark => &mut stored.high_watermark,
                OffsetCheckpoint::Cleaner => &mut stored.first_dirty_offset,
            };
            *field = file.lock().await.offsets.get(partition).copied().unwrap_or_default();
        }
        stored
    }

    /// Starts from the contents that the files had at startup.
    pub(crate) fn new(shutdown_state: &Checkpointed) -> Self {
        let file = |which, offsets: &Offsets| {
            (
                which,
                Mutex::new(CheckpointFile {
                    offsets: offsets.clone(),
                    is_certain: Default::default(),
                    outdated: Default::default(),
                    visits: Default::default(),
                }),
            )
        };
        Self {
            files: [
                file(OffsetCheckpoint::RecoveryPoint, &shutdown_state.recovery_points),
                file(OffsetCheckpoint::LogStart, &shutdown_state.log_starts),
                file(OffsetCheckpoint::HighWatermark, &shutdown_state.high_watermarks),
                file(OffsetCheckpoint::Cleaner, &shutdown_state.first_dirty_offsets),
            ],
        }
    }

    /// Removes partitions, and writes the files that may have a non-zero offset for them.
    pub(crate) async fn forget<E: Env>(
        &self,
        log_dir: &LogDir<E>,
        partitions: &[TopicPartition],
    ) -> Result<(), StorageError> {
        let mut result = Ok(());
        for (which, file) in &self.files {
            let mut file = file.lock().await;
            partitions.iter().for_each(|partition| file.set(partition, None));
            if result.is_ok() && partitions.iter().any(|partition| file.outdated.contains(partition)) {
                result = file.write(log_dir, *which).await;
            }
        }
        result
    }

    /// Leaves the partitions that fail `is_kept` out of the next checkpoints.
    pub(super) async fn retain(&self, is_kept: impl Fn(&TopicPartition) -> bool) {
        for (_, file) in &self.files {
            let mut file = file.lock().await;
            let others: Vec<TopicPartition> =
                file.offsets.keys().filter(|partition| !is_kept(partition)).cloned().collect();
            others.iter().for_each(|partition| file.set(partition, None));
        }
    }

    /// Writes the final offsets of the closed `logs`, which are `None` for a log in another
    /// directory. Returns whether all files were written.
    pub(super) async fn write_last<E: Env>(
        &self,
        log_dir: &LogDir<E>,
        logs: &[(&TopicPartition, Option<LogCheckpoint>)],
    ) -> bool {
        let mut is_written = true;
        for (which, file) in &self.files {
            let mut file = file.lock().await;
            logs.iter().for_each(|(partition, checkpoint)| file.set(partition, entry(*which, *checkpoint)));
            is_written &=
                file.write(log_dir, *which).await.inspect_err(|error| report(*which, error)).is_ok();
        }
        is_written
    }
}

impl CheckpointFile {
    fn set(&mut self, partition: &TopicPartition, offset: Option<Offset>) {
        let before = match (self.offsets.get_mut(partition), offset) {
            (Some(known), Some(offset)) => Some(std::mem::replace(known, offset)),
            (None, Some(offset)) => self.offsets.insert(partition.clone(), offset),
            (_, None) => self.offsets.remove(partition),
        };
        self.is_certain &= before == offset;
        if before > Some(Offset(0)) && offset <= Some(Offset(0)) {
            self.outdated.insert(partition.clone());
        }
    }

    async fn write<E: Env>(
        &mut self,
        log_dir: &LogDir<E>,
        which: OffsetCheckpoint,
    ) -> Result<(), StorageError> {
        assert!(
            !self.is_certain || self.outdated.is_empty(),
            "a checkpoint file counts as current although it may have the offsets of a removed log"
        );

        if !self.is_certain {
            log_dir.write_checkpoint(which, &self.offsets).await?;
            self.is_certain = true;
            self.outdated.clear();
        }
        Ok(())
    }
}

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Writes the logs' current offsets in one directory. A stalled log keeps its entry.
    pub(super) async fn checkpoint(&self, dir: &Directory<E>, which: OffsetCheckpoint) {
        // The error is logged, and the next checkpoint retries.
        let _ = self.try_checkpoint(dir, which, &[]).await;
    }

    /// Like [`LogManager::checkpoint`], for a caller that depends on the entries of the `needed`
    /// logs. It waits while one of those logs is stalled, and returns the error of the write.
    pub(crate) async fn try_checkpoint(
        &self,
        dir: &Directory<E>,
        which: OffsetCheckpoint,
        needed: &[PartitionKey],
    ) -> Result<(), StorageError> {
        let file = dir.checkpoints.files.iter().find(|(kind, _)| *kind == which);
        let (_, file) = file.expect("every kind of checkpoint has a file");
        loop {
            let mut file = file.lock().await;
            let mut turn = Turn::default();
            for key in file.visits.take_due(&self.changed, self.node.env.wall_clock()) {
                turn.step().await;
                let Some(partition) = self.table.by_id(key.0, key.1) else { continue };
                match partition.try_with(|log| self.checkpoint_in(dir, log)) {
                    Some(checkpoint) => file.set(partition.topic_partition(), entry(which, checkpoint)),
                    None => file.visits.repeat(key),
                }
            }

            if !needed.iter().any(|key| file.visits.is_repeated(key)) {
                return file.write(&dir.log_dir, which).await.inspect_err(|error| report(which, error));
            }

            drop(file);
            self.node.env.sleep(STALL_CHECK_INTERVAL).await;
        }
    }

    fn checkpoint_in(&self, dir: &Directory<E>, log: &Log<E>) -> Option<LogCheckpoint> {
        self.dirs.checkpoint_dirs(log).any(|index| index == dir.index).then(|| log.checkpoint())
    }
}

fn report(which: OffsetCheckpoint, error: &StorageError) {
    tracing::warn!(file = which.file_name(), %error,
        "failed to write a checkpoint file; it may have outdated offsets until a later write succeeds");
}

/// A log's entry in one of the files.
fn entry(which: OffsetCheckpoint, checkpoint: Option<LogCheckpoint>) -> Option<Offset> {
    let checkpoint = checkpoint?;
    // As in Kafka, a log that starts at 0 needs no entry, nor does one that was never cleaned.
    let if_positive = |offset: Offset| (offset.0 > 0).then_some(offset);
    match which {
        OffsetCheckpoint::HighWatermark => Some(checkpoint.high_watermark),
        OffsetCheckpoint::RecoveryPoint => Some(checkpoint.recovery_point),
        OffsetCheckpoint::LogStart => if_positive(checkpoint.log_start_offset),
        OffsetCheckpoint::Cleaner => if_positive(checkpoint.first_dirty_offset),
    }
}

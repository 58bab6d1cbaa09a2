//! The checkpoint files of a log directory, which store offsets by topic name and partition.
//!
//! A topic that is deleted and created again must not inherit the old one's offsets. So [`Checkpoints::forget`] runs
//! before a log is created: once it has returned, no restart finds an offset of an older log with that name.

use std::collections::{BTreeMap, BTreeSet};

use env::Env;
use model::{Offset, TopicPartition};
use storage::{Log, LogCheckpoint, LogDir, OffsetCheckpoint, StorageError};
use tokio::sync::Mutex;

use super::shutdown_state::Checkpointed;
use super::{Directory, LogManager, LogOwner};

/// The contents of one checkpoint file.
pub(crate) type Offsets = BTreeMap<TopicPartition, Offset>;

/// The four checkpoint files of one log directory.
pub(crate) struct Checkpoints {
    files: [(OffsetCheckpoint, Mutex<CheckpointFile>); 4],
}

/// The offsets that a file may contain.
struct CheckpointFile {
    offsets: Offsets,
    /// Whether the file contains exactly these. A failed write may or may not have taken effect.
    is_certain: bool,
}

impl Checkpoints {
    /// The files as the last shutdown left them.
    pub(crate) fn new(shutdown_state: &Checkpointed) -> Self {
        let file = |which, offsets: &Offsets| {
            (which, Mutex::new(CheckpointFile { offsets: offsets.clone(), is_certain: false }))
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

    /// Replaces a file with the result of `offsets` on its contents, unless nothing changes.
    pub(crate) async fn write<E: Env>(
        &self,
        log_dir: &LogDir<E>,
        which: OffsetCheckpoint,
        offsets: impl FnOnce(&Offsets) -> Offsets,
    ) -> Result<(), StorageError> {
        let file = self.files.iter().find(|(kind, _)| *kind == which);
        let (_, file) = file.expect("every kind of checkpoint has a file");
        let mut written = file.lock().await;
        let offsets = offsets(&written.offsets);
        if written.is_certain && written.offsets == offsets {
            return Ok(());
        }
        written.replace(log_dir, which, offsets).await
    }

    /// Removes partitions from all files that have a non-zero offset for them.
    pub(crate) async fn forget<E: Env>(
        &self,
        log_dir: &LogDir<E>,
        partitions: &BTreeSet<TopicPartition>,
    ) -> Result<(), StorageError> {
        for (which, file) in &self.files {
            let mut written = file.lock().await;
            let has_offset = |at| written.offsets.get(at).is_some_and(|offset| *offset > Offset(0));
            if partitions.iter().any(has_offset) {
                let mut offsets = written.offsets.clone();
                offsets.retain(|at, _| !partitions.contains(at));
                written.replace(log_dir, *which, offsets).await?;
            }
        }
        Ok(())
    }
}

impl CheckpointFile {
    async fn replace<E: Env>(
        &mut self,
        log_dir: &LogDir<E>,
        which: OffsetCheckpoint,
        offsets: Offsets,
    ) -> Result<(), StorageError> {
        self.is_certain = false;
        self.offsets.extend(offsets.iter().map(|(at, offset)| (at.clone(), *offset)));
        log_dir.write_checkpoint(which, &offsets).await?;
        *self = Self { offsets, is_certain: true };
        Ok(())
    }
}

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Writes the logs' current offsets in all directories.
    pub(super) async fn checkpoint(&self, which: OffsetCheckpoint) {
        for dir in &self.dirs.all {
            // The error is logged, and the next checkpoint retries.
            let _ = self.try_checkpoint(dir, which).await;
        }
    }

    /// Writes the logs' current offsets in one directory. A stalled log keeps its entry.
    pub(super) async fn checkpoint_responsive(&self, dir: &Directory<E>, which: OffsetCheckpoint) {
        let offsets = |written: &Offsets| {
            let mut stalled = Vec::new();
            let here = self.table.all().into_iter().filter_map(|partition| {
                let checkpoint = partition.try_with(|log| self.checkpoint_in(dir, log));
                stalled.extend(checkpoint.is_none().then(|| partition.at().clone()));
                Some((partition.at().clone(), checkpoint??))
            });
            let mut offsets = select(which, here);
            offsets.extend(stalled.into_iter().filter_map(|at| written.get(&at).map(|offset| (at, *offset))));
            offsets
        };
        // The error is logged, and the next checkpoint retries.
        let _ = self.write_checkpoint(dir, which, offsets).await;
    }

    fn checkpoint_in(&self, dir: &Directory<E>, log: &Log<E>) -> Option<LogCheckpoint> {
        self.dirs.checkpoint_dirs(log).any(|index| index == dir.index).then(|| log.checkpoint())
    }

    /// Writes the logs' current offsets in one directory, for callers that depend on the result.
    pub(crate) async fn try_checkpoint(
        &self,
        dir: &Directory<E>,
        which: OffsetCheckpoint,
    ) -> Result<(), StorageError> {
        let offsets = |_: &Offsets| {
            let here = self.table.all().into_iter().filter_map(|partition| {
                let checkpoint = partition.with(|log| self.checkpoint_in(dir, log))?;
                Some((partition.at().clone(), checkpoint))
            });
            select(which, here)
        };
        self.write_checkpoint(dir, which, offsets).await
    }

    pub(super) async fn write_checkpoint(
        &self,
        dir: &Directory<E>,
        which: OffsetCheckpoint,
        offsets: impl FnOnce(&Offsets) -> Offsets,
    ) -> Result<(), StorageError> {
        let with_unopened = |written: &Offsets| {
            // Read before the table: a log that is opened meanwhile enters the table before it leaves this list.
            let unopened = self.unopened.all().into_iter();
            let unopened: Vec<_> =
                unopened.filter_map(|at| written.get(&at).map(|offset| (at, *offset))).collect();
            let mut merged = offsets(written);
            for (at, offset) in unopened {
                merged.entry(at).or_insert(offset);
            }
            merged
        };
        let written = dir.checkpoints.write(&dir.log_dir, which, with_unopened).await;
        written.inspect_err(|error| {
            tracing::warn!(file = which.file_name(), %error,
            "failed to write a checkpoint file; it may have outdated offsets until a later write succeeds");
        })
    }
}

pub(super) fn select(
    which: OffsetCheckpoint,
    logs: impl Iterator<Item = (TopicPartition, LogCheckpoint)>,
) -> Offsets {
    let offsets = logs.filter_map(|(at, checkpoint)| {
        let offset = match which {
            OffsetCheckpoint::HighWatermark => checkpoint.high_watermark,
            OffsetCheckpoint::RecoveryPoint => checkpoint.recovery_point,
            OffsetCheckpoint::LogStart => checkpoint.log_start_offset,
            OffsetCheckpoint::Cleaner => checkpoint.first_dirty_offset,
        };
        // As Kafka: a log that starts at 0 needs no entry, nor does one that was never cleaned.
        let is_sparse = matches!(which, OffsetCheckpoint::LogStart | OffsetCheckpoint::Cleaner);
        (!is_sparse || offset.0 > 0).then_some((at, offset))
    });
    offsets.collect()
}

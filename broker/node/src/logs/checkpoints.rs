//! The checkpoint files of a log directory: offsets of each partition, by its name.
//!
//! A topic that is deleted and created again has the name of the old one, and none of its offsets. So
//! [`Checkpoints::forget`] goes before a new log: once it has returned, no start of the node finds an offset of an older
//! log of that name, whatever becomes of this one.

use std::collections::{BTreeMap, BTreeSet};

use env::Env;
use model::{Offset, TopicPartition};
use storage::{Log, LogCheckpoint, LogDir, OffsetCheckpoint, StorageError};
use tokio::sync::Mutex;

use super::boot::Checkpointed;
use super::{Directory, LogManager, LogOwner};

/// Offsets of partitions, as one file has them.
pub(crate) type Offsets = BTreeMap<TopicPartition, Offset>;

/// See the module.
pub(crate) struct Checkpoints {
    files: [(OffsetCheckpoint, Mutex<Written>); 4],
}

/// What a file may say.
struct Written {
    offsets: Offsets,
    /// Whether it says just that; a write that failed may have happened or not.
    is_certain: bool,
}

impl Checkpoints {
    /// The files as the last shutdown left them.
    pub(crate) fn new(boot: &Checkpointed) -> Self {
        let file = |which, offsets: &Offsets| {
            (which, Mutex::new(Written { offsets: offsets.clone(), is_certain: false }))
        };
        Self {
            files: [
                file(OffsetCheckpoint::RecoveryPoint, &boot.recovery_points),
                file(OffsetCheckpoint::LogStart, &boot.log_starts),
                file(OffsetCheckpoint::HighWatermark, &boot.high_watermarks),
                file(OffsetCheckpoint::Cleaner, &boot.first_dirty_offsets),
            ],
        }
    }

    /// Replaces a file by what `offsets` makes of its contents, if that is anything new.
    pub(crate) async fn write<E: Env>(
        &self,
        log_dir: &LogDir<E>,
        which: OffsetCheckpoint,
        offsets: impl FnOnce(&Offsets) -> Offsets,
    ) -> Result<(), StorageError> {
        let file = self.files.iter().find(|(kind, _)| *kind == which);
        let (_, file) = file.expect("all files are kept here");
        let mut written = file.lock().await;
        let offsets = offsets(&written.offsets);
        if written.is_certain && written.offsets == offsets {
            return Ok(());
        }
        written.replace(log_dir, which, offsets).await
    }

    /// Takes partitions out of all files that say something of them: the offset 0 is as good as none.
    pub(crate) async fn forget<E: Env>(
        &self,
        log_dir: &LogDir<E>,
        partitions: &BTreeSet<TopicPartition>,
    ) -> Result<(), StorageError> {
        for (which, file) in &self.files {
            let mut written = file.lock().await;
            let says_something = |at| written.offsets.get(at).is_some_and(|offset| *offset > Offset(0));
            if partitions.iter().any(says_something) {
                let mut offsets = written.offsets.clone();
                offsets.retain(|at, _| !partitions.contains(at));
                written.replace(log_dir, *which, offsets).await?;
            }
        }
        Ok(())
    }
}

impl Written {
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
    /// Writes what the logs say now, in all directories.
    pub(super) async fn checkpoint(&self, which: OffsetCheckpoint) {
        for dir in &self.dirs.all {
            // It is in the log, and the next time may be better.
            let _ = self.try_checkpoint(dir, which).await;
        }
    }

    /// The same in one, for who cannot do without.
    pub(crate) async fn try_checkpoint(
        &self,
        dir: &Directory<E>,
        which: OffsetCheckpoint,
    ) -> Result<(), StorageError> {
        let offsets = || {
            let here = self.table.all().into_iter().filter_map(|partition| {
                let is_here = |log: &Log<E>| self.dirs.naming(log).any(|index| index == dir.index);
                let checkpoint = partition.with(|log| is_here(log).then(|| log.checkpoint()))?;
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
        offsets: impl FnOnce() -> Offsets,
    ) -> Result<(), StorageError> {
        let with_unopened = |written: &Offsets| {
            // Before the partitions: one that is opened in between is listed there before it is taken out here.
            let unopened = self.unopened.all().into_iter();
            let mut kept: Offsets =
                unopened.filter_map(|at| written.get(&at).map(|offset| (at, *offset))).collect();
            kept.extend(offsets());
            kept
        };
        let written = dir.checkpoints.write(&dir.log_dir, which, with_unopened).await;
        written.inspect_err(|error| tracing::warn!(file = which.file_name(), %error, "write checkpoint"))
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

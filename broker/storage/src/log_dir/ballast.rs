//! Disk space for a log directory whose volume something else has filled: a preallocated file that is deleted in need, and
//! the removal of files that a node can do without.

use std::cmp::Reverse;
use std::path::{Path, PathBuf};

use env::{Disk, Env, File, OpenMode};

use super::{LogDir, PartitionDirState};
use crate::error::StorageError;
use crate::file_ops::remove_if_exists;
use crate::leader_epochs::LeaderEpochs;
use crate::log::is_leftover;

/// An empty file with preallocated blocks. Apache Kafka and earlier releases ignore it.
const BALLAST_FILE_NAME: &str = ".reserve";

/// The free space below which a node may fail to open its metadata log.
const START_BYTES_MIN: u64 = 64 << 10;

impl<E: Env> LogDir<E> {
    /// Sets disk space aside that no other program can take, if the file system supports preallocation.
    pub fn hold_ballast(&self, size_bytes: u64) -> Result<(), StorageError> {
        let path = self.path.join(BALLAST_FILE_NAME);
        let file =
            self.env.disk().open(&path, OpenMode::Create).map_err(StorageError::during("create", &path))?;
        file.reserve(size_bytes);
        self.space.count_written(size_bytes);
        Ok(())
    }

    /// Frees the space that [`LogDir::hold_ballast`] has set aside.
    pub async fn release_ballast(&self) -> Result<(), StorageError> {
        self.remove_file(&self.path.join(BALLAST_FILE_NAME)).await
    }

    /// Frees disk space without losing a record, before any log is opened: removes deleted partitions and segments and
    /// unfinished compactions, and releases preallocated space. If that is too little for a start, it also removes indexes
    /// and empty leader epoch files, which are rebuilt when their logs are opened.
    pub async fn free_space_for_start(&self) -> Result<(), StorageError> {
        let mut rebuildable = Vec::new();
        for partition in self.list().await?.partitions {
            match partition.state {
                PartitionDirState::Deleted => self.remove(&partition).await?,
                PartitionDirState::Current => {
                    rebuildable.extend(self.trim(&self.path.join(&partition.name)).await?)
                }
                _ => {}
            }
        }

        rebuildable.sort_by_key(|(size_bytes, _)| Reverse(*size_bytes));
        for (_, path) in rebuildable {
            let usage = self.env.disk().usage(&self.path).await;
            let usage = usage.map_err(StorageError::during("get the disk usage of", &self.path))?;
            if usage.usable_bytes >= START_BYTES_MIN {
                break;
            }

            tracing::warn!(file = %path.display(),
                "no disk space is left to start the node; removing a file that is rebuilt when its log is opened");
            self.remove_file(&path).await?;
        }
        Ok(())
    }

    /// Frees the unused space of one partition. Returns the sizes and paths of the files that can be rebuilt.
    async fn trim(&self, dir: &Path) -> Result<Vec<(u64, PathBuf)>, StorageError> {
        let disk = self.env.disk();
        let entries = disk.list(dir).await.map_err(StorageError::during("list", dir))?;
        // Opening the log completes an interrupted replacement of segments, and needs all its files for that.
        if entries.iter().any(|entry| entry.name.ends_with(".swap")) {
            return Ok(Vec::new());
        }

        for entry in entries.iter().filter(|entry| is_leftover(&entry.name)) {
            self.remove_file(&dir.join(&entry.name)).await?;
        }
        if let Some(active) = entries.iter().rfind(|entry| entry.name.ends_with(".log")) {
            let path = dir.join(&active.name);
            let trimmed = disk.open(&path, OpenMode::Write).and_then(|file| file.set_size(active.size_bytes));
            trimmed.map_err(StorageError::during("trim", &path))?;
        }

        let rebuildable = entries.iter().filter(|entry| match &*entry.name {
            // The batches of a compacted log do not show where each epoch starts.
            LeaderEpochs::FILE_NAME => entry.size_bytes == LeaderEpochs::default().to_file().len() as u64,
            name => entry.size_bytes > 0 && (name.ends_with(".index") || name.ends_with(".timeindex")),
        });
        Ok(rebuildable.map(|entry| (entry.size_bytes, dir.join(&entry.name))).collect())
    }

    async fn remove_file(&self, path: &Path) -> Result<(), StorageError> {
        remove_if_exists(self.env.disk(), path).await
    }
}

//! A snapshot file that is being written under a temporary name.

use std::io::IoSlice;
use std::path::{Path, PathBuf};

use env::{Disk, Env, File, FileOf, OpenMode};

use super::SnapshotId;
use crate::error::StorageError;

/// Receives the bytes of a snapshot from a writer or from another node. If it is dropped before
/// [`PartialSnapshot::finish`], it leaves a partial file that is ignored.
pub struct PartialSnapshot<E: Env> {
    env: E,
    file: FileOf<E>,
    path: PathBuf,
    partial_path: PathBuf,
    size_bytes: u64,
}

impl<E: Env> PartialSnapshot<E> {
    /// Starts the file of the snapshot `id` in the directory `dir`, which exists.
    pub fn create(env: &E, dir: &Path, id: SnapshotId) -> Result<Self, StorageError> {
        Self::create_at(env, id.path(dir))
    }

    pub(crate) fn create_at(env: &E, path: PathBuf) -> Result<Self, StorageError> {
        let mut partial_path = path.clone().into_os_string();
        partial_path.push(".part");
        let partial_path = PathBuf::from(partial_path);

        let file = env.disk().open(&partial_path, OpenMode::Create);
        let file = file.map_err(StorageError::during("create", &partial_path))?;
        file.set_size(0).map_err(StorageError::during("truncate", &partial_path))?;
        Ok(Self { env: env.clone(), file, path, partial_path, size_bytes: 0 })
    }

    /// The number of bytes written.
    pub fn size_bytes(&self) -> u64 {
        self.size_bytes
    }

    /// Appends bytes.
    pub async fn append(&mut self, bytes: &[u8]) -> Result<(), StorageError> {
        let written = self.file.write_at(&mut [IoSlice::new(bytes)], self.size_bytes);
        written.map_err(StorageError::during("write", &self.partial_path))?;
        self.env.settle().await;
        self.size_bytes += bytes.len() as u64;
        Ok(())
    }

    /// Durably renames the file to its final name.
    pub async fn finish(self) -> Result<(), StorageError> {
        self.file.sync().await.map_err(StorageError::during("sync", &self.partial_path))?;

        let disk = self.env.disk();
        disk.rename(&self.partial_path, &self.path)
            .await
            .map_err(StorageError::during("rename", &self.partial_path))?;

        let dir = self.path.parent().unwrap_or(Path::new("."));
        disk.sync_dir(dir).await.map_err(StorageError::during("sync", dir))
    }
}

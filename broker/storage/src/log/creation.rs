//! Creates a log's files lazily, before its first record, so that thousands of partitions can be created and reopened
//! without any files.

use std::io::IoSlice;

use env::{Disk, Env, File, OpenMode};
use model::{Offset, Uuid};

use super::{Log, Unsynced};
use crate::error::{LogError, StorageError};
use crate::leader_epochs::LeaderEpochs;
use crate::log_location::LogLocation;
use crate::partition_metadata::write_partition_metadata;
use crate::segment::Segment;

/// A creation in progress.
pub(crate) struct Creation<E: Env> {
    env: E,
    location: LogLocation<E>,
    base: Offset,
    topic: Option<Uuid>,
}

impl<E: Env> Log<E> {
    /// Sets the topic id of a log without records. It is written to `partition.metadata` before the first record, so that
    /// a restart knows which topic the records belong to.
    pub fn set_topic(&mut self, id: Uuid) {
        self.topic = Some(id);
        self.is_created = false;
    }

    /// Whether the log's files exist.
    pub fn has_files(&self) -> bool {
        self.is_created
    }

    /// Starts creating the files; `None` if they exist.
    pub(crate) fn begin_creation(&mut self) -> Result<Option<Creation<E>>, LogError> {
        self.check_mutable()?;
        if self.is_created {
            return Ok(None);
        }

        Ok(Some(Creation {
            env: self.env.clone(),
            location: self.location.clone(),
            base: self.active().base,
            topic: self.topic,
        }))
    }

    /// Applies the result of a creation. A failed one may be retried, unless the error is fatal.
    pub(crate) fn finish_creation(&mut self, result: Result<(), StorageError>) -> Result<(), LogError> {
        if self.is_retired() {
            return Err(LogError::NotLeader);
        }
        result.map_err(|error| self.handle_error(error))?;

        self.is_created = true;
        self.unsynced = Unsynced { dir: true, parent: true, ..self.unsynced };
        Ok(())
    }
}

impl<E: Env> Creation<E> {
    /// Creates the files, and makes durable what must be on disk before the first record.
    pub async fn run(&self) -> Result<(), StorageError> {
        let dir = &self.location.dir;
        let disk = self.env.disk();
        disk.create_dir_all(dir).await.map_err(StorageError::during("create", dir))?;

        let path = dir.join(LeaderEpochs::FILE_NAME);
        let contents = LeaderEpochs::default().to_file();
        let file = self.location.files.open(&path, OpenMode::Create)?;
        let write = || {
            file.write_at(&mut [IoSlice::new(&contents)], 0)?;
            file.set_size(contents.len() as u64)
        };
        write().map_err(StorageError::during("write", &path))?;

        Segment::create(&self.location, self.base)?;
        match self.topic {
            Some(topic) => write_partition_metadata(&self.env, dir, topic).await,
            None => Ok(()),
        }
    }
}

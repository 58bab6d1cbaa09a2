//! An open log directory: locked, verified to belong to this node, and able to list its partitions.
//!
//! It handles directory names and small files, not the logs. A partition is deleted in two steps: its directory is
//! renamed, which takes it out of use immediately and survives a crash, and is removed later, when nothing reads from it
//! any more.

mod ballast;
mod partition_dir;

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use env::{DirEntry, Disk, Env};
use model::{BrokerEpoch, NodeId, Offset, TopicPartition, Uuid};

use crate::checkpoint::OffsetCheckpoint;
use crate::clean_shutdown::CleanShutdown;
use crate::disk_space::DiskSpace;
use crate::error::StorageError;
use crate::file_ops::ignore_missing;
use crate::log::SUPERSEDES_FILE_NAME;
use crate::meta_properties::MetaProperties;
use crate::small_file::FileError;

pub use partition_dir::{PartitionDir, PartitionDirState};

const LOCK_FILE_NAME: &str = ".lock";
/// The metadata log's directory; it belongs to the quorum.
pub(crate) const METADATA_PARTITION_DIR_NAME: &str = "__cluster_metadata-0";
/// Kafka's cache of indexes of tiered segments.
const REMOTE_INDEX_DIR_NAME: &str = "remote-log-index-cache";

/// Where the metadata log is within its log directory.
pub fn metadata_partition_dir(log_dir: &Path) -> PathBuf {
    log_dir.join(METADATA_PARTITION_DIR_NAME)
}

/// Why a partition's directory was not renamed, or not durably.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{source}")]
pub struct RetireError {
    /// What failed.
    pub source: StorageError,
    /// The directory under its new name, which a power loss may undo.
    pub renamed: Option<PartitionDir>,
}

/// Why a log directory cannot be used.
#[derive(Clone, Debug, thiserror::Error)]
pub enum LogDirError {
    /// The directory has no `meta.properties`, or does not exist.
    #[error("log directory {} is not formatted (run `ottla storage format`)", .0.display())]
    NotFormatted(PathBuf),
    /// Another process uses it.
    #[error("log directory {} is in use by another process", .0.display())]
    Locked(PathBuf),
    /// This process may not write to it.
    #[error("log directory {} is not writable: {reason}", dir.display())]
    NotWritable {
        /// The directory.
        dir: PathBuf,
        /// The error from the operating system.
        reason: String,
    },
    /// The directory belongs to another cluster.
    #[error("log directory {} belongs to cluster {found}, not to {expected}", dir.display())]
    OtherCluster {
        /// The directory.
        dir: PathBuf,
        /// This node's cluster.
        expected: String,
        /// The cluster id in `meta.properties`.
        found: String,
    },
    /// The directory belongs to another node.
    #[error("log directory {} belongs to node {found}, but node.id is {expected}", dir.display())]
    OtherNode {
        /// The directory.
        dir: PathBuf,
        /// This node.
        expected: NodeId,
        /// The node id in `meta.properties`.
        found: NodeId,
    },
    /// Two log directories of a node have a log of the same partition, and neither supersedes the other.
    #[error(
        "{} and {} are logs of the same partition: move the one that is out of date out of its log directory",
        .0.display(),
        .1.display()
    )]
    Duplicate(PathBuf, PathBuf),
    /// A file of it could not be read or written.
    #[error(transparent)]
    File(#[from] FileError),
}

impl From<StorageError> for LogDirError {
    fn from(error: StorageError) -> Self {
        LogDirError::File(error.into())
    }
}

/// What is in a log directory.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogDirContents {
    /// The partition directories in every state, sorted by name; the metadata log's is not among them.
    pub partitions: Vec<PartitionDir>,
    /// Unrecognized directories, for a warning: Kafka refuses to start with them.
    pub unknown: Vec<String>,
}

/// A locked log directory. Dropping it releases the lock.
pub struct LogDir<E: Env> {
    env: E,
    path: PathBuf,
    cluster_id: String,
    directory_id: Uuid,
    space: Arc<DiskSpace>,
    _lock: <E::Disk as Disk>::Lock,
}

impl<E: Env> LogDir<E> {
    /// Locks the directory for `node_id`. A node's first directory determines the cluster id (`cluster_id` is `None`),
    /// and the others must match it. A directory without a directory id, as formatted by Kafka before 3.7, is assigned
    /// one.
    pub async fn open(
        env: &E,
        path: &Path,
        node_id: NodeId,
        cluster_id: Option<&str>,
    ) -> Result<Self, LogDirError> {
        let dir = path.to_owned();
        let Some(mut meta) = MetaProperties::read(env, path).await? else {
            return Err(LogDirError::NotFormatted(dir));
        };
        if let Some(expected) = cluster_id
            && expected != meta.cluster_id
        {
            return Err(LogDirError::OtherCluster {
                dir,
                expected: expected.to_owned(),
                found: meta.cluster_id,
            });
        }
        if meta.node_id != node_id {
            return Err(LogDirError::OtherNode { dir, expected: node_id, found: meta.node_id });
        }

        let lock_path = path.join(LOCK_FILE_NAME);
        let lock = env.disk().lock(&lock_path).await.map_err(|error| match error.kind() {
            io::ErrorKind::WouldBlock => LogDirError::Locked(dir.clone()),
            io::ErrorKind::PermissionDenied | io::ErrorKind::ReadOnlyFilesystem => {
                LogDirError::NotWritable { dir: dir.clone(), reason: error.to_string() }
            }
            _ => StorageError::new("lock", &lock_path, error).into(),
        })?;

        let directory_id = match meta.directory_id {
            Some(directory_id) => directory_id,
            None => {
                let directory_id = Uuid::from_random(|| env.random_u64());
                meta.directory_id = Some(directory_id);
                meta.write(env, path).await?;
                directory_id
            }
        };

        Ok(Self {
            env: env.clone(),
            path: dir,
            cluster_id: meta.cluster_id,
            directory_id,
            space: Arc::default(),
            _lock: lock,
        })
    }

    /// The directory's path.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The cluster that it belongs to.
    pub fn cluster_id(&self) -> &str {
        &self.cluster_id
    }

    /// The directory id.
    pub fn directory_id(&self) -> Uuid {
        self.directory_id
    }

    /// The free space of its volume, which the caller keeps up to date.
    pub fn space(&self) -> &Arc<DiskSpace> {
        &self.space
    }

    /// Where the log of a partition is.
    pub fn partition_path(&self, partition: &TopicPartition) -> PathBuf {
        self.path.join(partition.to_string())
    }

    /// Whether a partition's directory is missing, or has neither its topic id nor its leader epochs.
    pub fn lacks_partition(&self, partition: &TopicPartition) -> bool {
        let dir = self.partition_path(partition);
        [crate::partition_metadata::FILE_NAME, crate::LeaderEpochs::FILE_NAME].iter().all(|name| {
            let opened = self.env.disk().open(&dir.join(name), env::OpenMode::Read);
            opened.is_err_and(|error| error.kind() == std::io::ErrorKind::NotFound)
        })
    }

    /// Whether a partition has a directory here.
    pub async fn has(&self, partition: &TopicPartition) -> Result<bool, StorageError> {
        Ok(self.partition_files(partition).await?.is_some())
    }

    async fn partition_files(
        &self,
        partition: &TopicPartition,
    ) -> Result<Option<Vec<DirEntry>>, StorageError> {
        let path = self.partition_path(partition);
        match self.env.disk().list(&path).await {
            Ok(entries) => Ok(Some(entries)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(StorageError::new("list", &path, error)),
        }
    }

    /// Whether the partition's directory here is the destination of a committed move.
    async fn supersedes(&self, partition: &TopicPartition) -> Result<bool, StorageError> {
        let files = self.partition_files(partition).await?.unwrap_or_default();
        Ok(files.iter().any(|entry| entry.name == SUPERSEDES_FILE_NAME))
    }

    /// Lists the partition directories and the unrecognized ones.
    pub async fn list(&self) -> Result<LogDirContents, StorageError> {
        let entries =
            self.env.disk().list(&self.path).await.map_err(StorageError::during("list", &self.path))?;

        let mut contents = LogDirContents::default();
        for entry in entries {
            if !entry.is_dir || [METADATA_PARTITION_DIR_NAME, REMOTE_INDEX_DIR_NAME].contains(&&*entry.name) {
                continue;
            }
            match PartitionDir::from_name(&entry.name) {
                Some(partition) => contents.partitions.push(partition),
                None => contents.unknown.push(entry.name),
            }
        }
        Ok(contents)
    }

    /// Takes a partition out of use by durably renaming its directory, and returns the new name. The log must be closed
    /// to writes. `state` is `Deleted`, or `Stray` for a partition that the cluster no longer assigns to this node.
    ///
    /// # Errors
    /// [`RetireError`]; the directory may have been renamed anyway.
    pub async fn retire(
        &self,
        partition: &TopicPartition,
        state: PartitionDirState,
    ) -> Result<PartitionDir, RetireError> {
        let renamed = self.retire_without_sync(partition, state).await;
        let retired = renamed.map_err(|source| RetireError { source, renamed: None })?;
        match self.sync().await {
            Ok(()) => Ok(retired),
            Err(source) => Err(RetireError { source, renamed: Some(retired) }),
        }
    }

    /// Like [`LogDir::retire`], for many partitions: the new name is durable after [`LogDir::sync`].
    pub async fn retire_without_sync(
        &self,
        partition: &TopicPartition,
        state: PartitionDirState,
    ) -> Result<PartitionDir, StorageError> {
        let retired = PartitionDir::retired(partition, state, Uuid::from_random(|| self.env.random_u64()));
        let path = self.partition_path(partition);
        let renamed = self.env.disk().rename(&path, &self.path.join(&retired.name)).await;
        renamed.map(|()| retired).map_err(StorageError::during("rename", &path))
    }

    /// Makes the names of the partition directories durable.
    pub async fn sync(&self) -> Result<(), StorageError> {
        self.env.disk().sync_dir(&self.path).await.map_err(StorageError::during("sync", &self.path))
    }

    /// Removes a retired partition directory and its contents. Panics for a current one.
    pub async fn remove(&self, partition: &PartitionDir) -> Result<(), StorageError> {
        assert_ne!(partition.state, PartitionDirState::Current, "only retired partitions are removed");
        let path = self.path.join(&partition.name);
        ignore_missing(self.env.disk().remove_dir_all(&path).await)
            .map_err(StorageError::during("remove", &path))
    }

    /// Reads one of the checkpoints.
    pub async fn read_checkpoint(
        &self,
        which: OffsetCheckpoint,
    ) -> Result<BTreeMap<TopicPartition, Offset>, FileError> {
        which.read(&self.env, &self.path).await
    }

    /// Replaces one of the checkpoints.
    pub async fn write_checkpoint(
        &self,
        which: OffsetCheckpoint,
        offsets: &BTreeMap<TopicPartition, Offset>,
    ) -> Result<(), StorageError> {
        which.write(&self.env, &self.path, offsets).await
    }

    /// See [`CleanShutdown::take`].
    pub async fn take_clean_shutdown(&self) -> Result<Option<CleanShutdown>, StorageError> {
        CleanShutdown::take(&self.env, &self.path).await
    }

    /// See [`CleanShutdown::write`].
    pub async fn write_clean_shutdown(&self, broker_epoch: BrokerEpoch) -> Result<(), StorageError> {
        CleanShutdown::write(&self.env, &self.path, broker_epoch).await
    }
}

/// Leaves each partition with one directory on this node: a crash at the end of a [move](crate::Relocation) leaves two.
///
/// # Errors
/// [`LogDirError::Duplicate`] if a partition has two directories for another reason.
pub async fn retire_superseded<E: Env>(log_dirs: &[LogDir<E>]) -> Result<(), LogDirError> {
    if log_dirs.len() < 2 {
        return Ok(());
    }

    let mut dir_by_partition: BTreeMap<TopicPartition, &LogDir<E>> = BTreeMap::new();
    for log_dir in log_dirs {
        // Renames by the previous process may not be durable. They must be before anything is decided from them, and
        // before opening a log removes its marker.
        log_dir.sync().await?;

        for PartitionDir { partition, state, .. } in log_dir.list().await?.partitions {
            if state != PartitionDirState::Current {
                continue;
            }
            let kept = match dir_by_partition.get(&partition) {
                Some(other) => retire_one(&partition, other, log_dir).await?,
                None => log_dir,
            };
            dir_by_partition.insert(partition, kept);
        }
    }
    Ok(())
}

/// Retires the superseded one of a partition's two directories, and returns the log directory that keeps the partition.
async fn retire_one<'a, E: Env>(
    partition: &TopicPartition,
    first: &'a LogDir<E>,
    second: &'a LogDir<E>,
) -> Result<&'a LogDir<E>, LogDirError> {
    let second_supersedes = second.supersedes(partition).await?;
    let first_supersedes = first.supersedes(partition).await?;
    if first_supersedes == second_supersedes {
        return Err(LogDirError::Duplicate(
            first.partition_path(partition),
            second.partition_path(partition),
        ));
    }

    let (kept, superseded) = if first_supersedes { (first, second) } else { (second, first) };
    superseded.retire(partition, PartitionDirState::Deleted).await.map_err(|error| error.source)?;
    Ok(kept)
}

#[cfg(test)]
mod tests;

//! The log directories of a node (`log.dirs`), and the placement of logs in them. The first also has the metadata log.
//!
//! A new log is placed in the directory that was requested for it, or else in the one with the fewest logs that is not
//! full. Logs [move](crate::logs::relocation) only on request.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use controller::config::broker_settings;
use env::Env;
use model::{NodeId, TopicPartition, Uuid};
use parking_lot::Mutex;
use storage::{Log, LogDir, LogDirError, StorageError};
use tokio::sync::{Notify, Semaphore};

use super::checkpoints::Checkpoints;
use super::{LogManager, LogOwner, PartitionKey, ShutdownState};

/// How many deletions run at the same time in one log directory.
const DELETION_COUNT_MAX: usize = 2;

/// One log directory.
pub(crate) struct Directory<E: Env> {
    /// The position of this directory in `log.dirs`.
    pub(crate) index: usize,
    pub(crate) log_dir: LogDir<E>,
    pub(super) checkpoints: Checkpoints,
    /// Notified after each measurement that finds little free space.
    pub(super) space_low: Notify,
    /// Keeps the deletion of many files from taking all threads of the directory.
    pub(super) deletions: Semaphore,
    /// The size of the removed logs whose files are still there.
    pub(crate) reclaimable_bytes: Arc<AtomicU64>,
}

/// All log directories, and the pending moves between them.
pub(crate) struct LogDirs<E: Env> {
    pub(crate) all: Vec<Directory<E>>,
    /// The directories that AlterReplicaLogDirs has requested for logs that are not there yet.
    pub(crate) requested_dirs: Mutex<BTreeMap<PartitionKey, usize>>,
    /// Notified when a log may have to move to another directory.
    pub(crate) move_due: Notify,
    /// Notified when a log may be in another directory than the metadata says.
    pub(crate) report_due: Notify,
    /// Notified when a directory has too little free space to wait for the next retention check.
    pub(super) retention_due: Notify,
}

/// Locks the directories of a node, and cleans up after moves between them that a crash interrupted.
pub(crate) async fn lock_directories<E: Env>(
    env: &E,
    paths: &[PathBuf],
    node_id: NodeId,
) -> Result<Vec<LogDir<E>>, LogDirError> {
    let mut all: Vec<LogDir<E>> = Vec::new();
    for path in paths {
        let opened = LogDir::open(env, path, node_id, all.first().map(LogDir::cluster_id)).await?;
        all.push(opened);
    }
    storage::retire_superseded(&all).await?;
    Ok(all)
}

impl<E: Env> LogDirs<E> {
    pub(crate) fn new(all: Vec<LogDir<E>>, shutdown_state: &ShutdownState) -> Self {
        let all = all.into_iter().zip(&shutdown_state.checkpointed).enumerate();
        let all = all.map(|(index, (log_dir, checkpointed))| Directory {
            index,
            log_dir,
            reclaimable_bytes: Arc::default(),
            checkpoints: Checkpoints::new(checkpointed),
            space_low: Notify::new(),
            deletions: Semaphore::new(DELETION_COUNT_MAX),
        });
        let requested = Default::default();
        Self {
            all: all.collect(),
            requested_dirs: requested,
            move_due: Default::default(),
            report_due: Default::default(),
            retention_due: Default::default(),
        }
    }

    /// The directory that a log is in.
    pub(crate) fn containing(&self, log: &Log<E>) -> &Directory<E> {
        let found = self.all.iter().find(|dir| log.dir().parent() == Some(dir.log_dir.path()));
        found.expect("a log is in a log directory")
    }

    /// The directory that a log is being moved to.
    pub(crate) fn future_of(&self, log: &Log<E>) -> Option<&Directory<E>> {
        let future = log.future()?;
        self.all.iter().find(|dir| dir.log_dir.path() == future.log_dir)
    }

    /// The indexes of the directories whose checkpoints must list a log. During a move, a restart may find it in either.
    pub(crate) fn checkpoint_dirs(&self, log: &Log<E>) -> impl Iterator<Item = usize> + use<E> {
        std::iter::once(self.containing(log).index).chain(self.future_of(log).map(|dir| dir.index))
    }

    /// Whether any directory is full, and so rejects records.
    pub(crate) fn is_any_full(&self) -> bool {
        self.all.iter().any(|dir| dir.log_dir.space().is_full())
    }

    /// The directory ids.
    pub(crate) fn ids(&self) -> Vec<Uuid> {
        self.all.iter().map(|dir| dir.log_dir.directory_id()).collect()
    }
}

/// Chooses the directories of logs that are opened together.
pub(crate) struct LogPlacement {
    /// The number of logs in each directory, counted on first use.
    counts: Mutex<Option<Vec<usize>>>,
}

impl LogPlacement {
    pub(crate) fn new() -> Self {
        Self { counts: Mutex::new(None) }
    }

    /// The directory that has a partition's files, or else should get them. `assigned` is its
    /// directory in the metadata, which is needed because an empty log has no files.
    ///
    /// Existing files take precedence over everything else. In any other directory the replica
    /// would start empty.
    pub(super) async fn place<'a, E: Env, P: LogOwner<E>>(
        &self,
        logs: &'a LogManager<E, P>,
        (topic_partition, topic_id): (&TopicPartition, Uuid),
        assigned: Option<Uuid>,
    ) -> Result<&'a Directory<E>, StorageError> {
        let all = &logs.dirs.all;
        if let [only] = &all[..] {
            return Ok(only);
        }

        let mut found = None;
        for dir in all {
            if found.is_none() && dir.log_dir.has(topic_partition).await? {
                found = Some(dir);
            }
        }

        let mut counts = self.counts.lock();
        let counts = counts.get_or_insert_with(|| {
            let mut counts = vec![0; all.len()];
            for partition in logs.table.all() {
                partition.try_with(|log| counts[logs.dirs.containing(log).index] += 1);
            }
            counts
        });

        let dir = found.unwrap_or_else(|| {
            let requested =
                logs.dirs.requested_dirs.lock().get(&(topic_id, topic_partition.partition.0)).copied();
            let best = all.iter().min_by_key(|dir| {
                let is_assigned = assigned == Some(dir.log_dir.directory_id());
                (
                    logs.is_cordoned(dir),
                    requested != Some(dir.index),
                    !is_assigned,
                    dir.log_dir.space().is_full(),
                    counts[dir.index],
                )
            });
            best.expect("a node has a log directory")
        });
        counts[dir.index] += 1;
        Ok(dir)
    }
}

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// The name by which clients know a directory.
    pub(crate) fn dir_name(&self, dir: &Directory<E>) -> String {
        self.node.config.log_dir_name(dir.log_dir.path())
    }

    /// Whether `cordoned.log.dirs` lists a directory and the metadata version supports cordons. A
    /// cordoned directory gets no new partitions (KIP-1066).
    pub(crate) fn is_cordoned(&self, dir: &Directory<E>) -> bool {
        let image = self.metadata.image();
        let cordoned = self.node.configs(&image).broker_value(broker_settings::CORDONED_LOG_DIRS);
        let names_dir = |path: &str| self.node.config.log_dir_name(Path::new(path)) == self.dir_name(dir);
        cordoned.iter().any(|path| path == "*" || names_dir(path))
            && image.features.metadata_version().is_some_and(|version| version.has_cordoned_log_dirs())
    }
}

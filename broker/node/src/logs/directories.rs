//! The log directories of a node (`log.dirs`), and which of them a log is in. The first one has the metadata too.
//!
//! A new log goes where it was asked for, else to the directory with the fewest. Logs [move](crate::logs::relocation) when asked to.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use controller::config::ConfigValue;
use env::Env;
use model::{NodeId, TopicPartition, Uuid};
use parking_lot::Mutex;
use storage::{Log, LogDir, LogDirError, StorageError};
use tokio::sync::Notify;

use super::checkpoints::Checkpoints;
use super::{Boot, LogManager, LogOwner, PartitionKey};

/// One of them.
pub(crate) struct Directory<E: Env> {
    /// Which one, in the order of `log.dirs`.
    pub(crate) index: usize,
    pub(crate) log_dir: LogDir<E>,
    pub(super) checkpoints: Checkpoints,
}

/// See the module.
pub(crate) struct LogDirs<E: Env> {
    pub(crate) all: Vec<Directory<E>>,
    /// Where logs shall be that are not there yet, by topic id and partition.
    pub(crate) wanted: Mutex<BTreeMap<PartitionKey, usize>>,
    /// A log may have to move.
    pub(crate) move_due: Notify,
    /// A log may be elsewhere than the controller believes.
    pub(crate) report_due: Notify,
}

/// Locks the directories of a node, and ends what a crash has left of a move between them.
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
    pub(crate) fn new(all: Vec<LogDir<E>>, boot: &Boot) -> Self {
        let all = all.into_iter().zip(&boot.checkpointed).enumerate();
        let all = all.map(|(index, (log_dir, checkpointed))| Directory {
            index,
            log_dir,
            checkpoints: Checkpoints::new(checkpointed),
        });
        let (wanted, move_due, report_due) = Default::default();
        Self { all: all.collect(), wanted, move_due, report_due }
    }

    /// The one that a log is in.
    pub(crate) fn of(&self, log: &Log<E>) -> &Directory<E> {
        let found = self.all.iter().find(|dir| log.dir().parent() == Some(dir.log_dir.path()));
        found.expect("a log is in a log directory")
    }

    /// The one that a log moves to.
    pub(crate) fn ahead_of(&self, log: &Log<E>) -> Option<&Directory<E>> {
        let future = log.future()?;
        self.all.iter().find(|dir| dir.log_dir.path() == future.log_dir)
    }

    /// Those whose checkpoints name a log: a start may find it in either.
    pub(crate) fn naming(&self, log: &Log<E>) -> impl Iterator<Item = usize> + use<E> {
        std::iter::once(self.of(log).index).chain(self.ahead_of(log).map(|dir| dir.index))
    }

    /// Their ids.
    pub(crate) fn ids(&self) -> Vec<Uuid> {
        self.all.iter().map(|dir| dir.log_dir.directory_id()).collect()
    }
}

/// Finds the directories of logs that are opened together.
pub(crate) struct Placer {
    /// How many logs each has; counted when it matters first.
    counts: Mutex<Option<Vec<usize>>>,
}

impl Placer {
    pub(crate) fn new() -> Self {
        Self { counts: Mutex::new(None) }
    }

    /// The directory that has files of a partition, or else shall have them. `believed` is where the controller thinks it is: a
    /// log without records has no files to say so.
    pub(super) async fn place<'a, E: Env, P: LogOwner<E>>(
        &self,
        logs: &'a LogManager<E, P>,
        (at, topic_id): (&TopicPartition, Uuid),
        believed: Option<Uuid>,
    ) -> Result<&'a Directory<E>, StorageError> {
        let all = &logs.dirs.all;
        if let [only] = &all[..] {
            return Ok(only);
        }
        let mut found = None;
        for dir in all {
            if found.is_none() && dir.log_dir.has(at).await? {
                found = Some(dir);
            }
        }
        let mut counts = self.counts.lock();
        let counts = counts.get_or_insert_with(|| {
            let mut counts = vec![0; all.len()];
            for partition in logs.table.all() {
                counts[partition.with(|log| logs.dirs.of(log).index)] += 1;
            }
            counts
        });
        let dir = found.unwrap_or_else(|| {
            let wanted = logs.dirs.wanted.lock().get(&(topic_id, at.partition.0)).copied();
            let best = all.iter().min_by_key(|dir| {
                let is_believed = believed == Some(dir.log_dir.directory_id());
                (logs.is_cordoned(dir), wanted != Some(dir.index), !is_believed, counts[dir.index])
            });
            best.expect("a node has a log directory")
        });
        counts[dir.index] += 1;
        Ok(dir)
    }
}

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// Whether `cordoned.log.dirs` names a directory, and the metadata can say so: then no new partitions are placed in it
    /// (KIP-1066).
    pub(crate) fn is_cordoned(&self, dir: &Directory<E>) -> bool {
        let image = self.metadata.image();
        let named = self.node.configs(&image).effective_broker("cordoned.log.dirs");
        let Some(ConfigValue::List(named)) = named else { return false };
        named.iter().any(|named| named == "*" || Path::new(named) == dir.log_dir.path())
            && image.features.metadata_version().is_some_and(|version| version.has_cordoned_log_dirs())
    }
}

//! The logs of a node on disk: directories, recovery, checkpoints, flushing, retention, cleaning
//! and disk failures.
//!
//! A *log directory* is an entry of `log.dirs`, and has a subdirectory for the *log* of each
//! partition.
//!
//! - A *flush* makes a log's records durable with fsync. The log's *recovery point* is the offset
//!   before which all records are flushed. (The recovery points of a backup are unrelated.)
//! - *Recovery* validates a log from that offset on after a crash. A *clean shutdown marker* lets
//!   the next start skip it.
//! - The *checkpoint files* of a log directory store the recovery point, log start offset, high
//!   watermark and first uncompacted offset of each log.
//! - *Retention* deletes old segments, the *cleaner* compacts logs, and the *scrub* reads old
//!   segments to find corruption.
//! - A log is *retired* when nothing may use it any more. Its directory is then renamed, and
//!   deleted later. That of a deleted topic is *kept* until the backup has its last records.
//! - A *stray* is a log on disk that the metadata does not assign to this node. It is renamed and
//!   normally kept, because it may have the only copy of its records.
//! - A log is *stalled* while a disk call under its lock does not return. Work on many logs skips a
//!   stalled one and returns to it later, so that one bad file delays no other partition.
//!
//! This layer knows nothing of leaders and followers. It reaches each log through its [`LogOwner`].

mod changes;
mod checkpoints;
mod cleaner;
mod close;
mod directories;
mod directory_report;
mod failure;
mod file_check;
mod flush_rules;
mod flusher;
mod housekeeping;
mod kept;
mod open;
mod producers;
mod relocation;
mod remove;
mod retention;
mod scrub;
mod shutdown_state;
mod space;
mod stalls;
mod table;
mod topic_config;
mod unopened;

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use env::Env;
use model::{TopicPartition, Uuid};
use storage::{FileCache, Log, LogAccess, ProducerPool};

use crate::context::NodeContext;
use crate::raft::MetadataCache;
use flusher::Flusher;
use kept::KeptLogs;
use table::LogTable;
use unopened::Unopened;

pub(crate) use changes::{ChangeEntry, ChangedLogs, Visits};
pub(crate) use directories::{Directory, LogDirs, LogPlacement, lock_directories};
pub(crate) use failure::{CorruptSegment, DiskFailures};
pub(crate) use flush_rules::TOPICS_WITH_FLUSH_RULES;
pub(crate) use kept::KeptLog;
pub(crate) use open::{Opening, create_files, create_files_with};
pub(crate) use remove::Retired;
pub(crate) use shutdown_state::ShutdownState;
pub(crate) use space::prepare_space;
pub(crate) use stalls::{STALLED_CALL_COUNT_MAX, is_directory_stalled, responsive};

/// A topic id and a partition index. A topic that is deleted and created again has other keys.
pub(crate) type PartitionKey = (Uuid, i32);

/// Holds a log under its lock; in a broker, that is the partition.
pub(crate) trait LogOwner<E: Env>: LogAccess<E> + 'static {
    fn topic_partition(&self) -> &TopicPartition;

    fn key(&self) -> PartitionKey;

    /// Like [`LogAccess::with`], but `None` while a disk call under the lock is stalled. For work on many logs.
    fn try_with<R>(&self, operation: impl FnOnce(&mut Log<E>) -> R) -> Option<R>;

    /// Called after each successful flush.
    fn on_flushed(&self);

    fn into_log(self) -> Log<E>;
}

/// Opens, maintains and closes the logs in `log.dirs`.
pub(crate) struct LogManager<E: Env, P> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    pub(crate) dirs: LogDirs<E>,
    /// The logs that are open.
    pub(crate) table: LogTable<P>,
    pub(crate) changed: Arc<ChangedLogs>,
    pub(crate) unopened: Unopened,
    pub(crate) kept: KeptLogs,
    pub(crate) failures: Arc<DiskFailures<E>>,
    files: Arc<FileCache<E>>,
    flusher: Flusher<P>,
    pub(crate) producers: Arc<ProducerPool>,
    /// Whether a batch of a new producer was rejected within the last minute.
    has_refused_producers: AtomicBool,
    /// Whether `ottla.durability` is `fsync`, so that every write is flushed before it is
    /// acknowledged.
    pub(crate) flushes_every_write: bool,
    /// Whether any log has ever had `flush.ms`.
    has_timed_flushes: AtomicBool,
}

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    pub(crate) fn new(
        node: Arc<NodeContext<E>>,
        metadata: Arc<MetadataCache>,
        dirs: LogDirs<E>,
        files: Arc<FileCache<E>>,
    ) -> Self {
        let failures = Arc::new(DiskFailures::new(Arc::clone(&node)));
        let flusher = Flusher::new(&dirs);
        let producers = Arc::new(ProducerPool::new(node.config.memory.producer_state_bytes));
        let flushes_every_write = controller::config::is_fsync_durability(&node.config.static_config);
        Self {
            node,
            metadata,
            dirs,
            table: Default::default(),
            changed: Default::default(),
            unopened: Default::default(),
            kept: Default::default(),
            failures,
            files,
            flusher,
            producers,
            has_refused_producers: AtomicBool::new(false),
            flushes_every_write,
            has_timed_flushes: Default::default(),
        }
    }

    pub(crate) fn open_file_count(&self) -> usize {
        self.files.open_file_count()
    }

    pub(crate) fn open_file_count_max(&self) -> usize {
        self.files.open_file_count_max()
    }

    pub(crate) fn file_lock_wait_count(&self) -> u64 {
        self.files.lock_wait_count()
    }
}

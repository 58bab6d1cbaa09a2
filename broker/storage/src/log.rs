//! The log of one partition: its segments and the state that is checkpointed with them.
//!
//! A log is protected by its owner's lock. The methods here run inline: they never wait, change nothing when they fail,
//! and return `Missing` if data is not in the page cache. The functions in [`crate::access`] fetch that data without the
//! lock and retry. Offsets always satisfy `log start <= high watermark <= log end` and `recovery point <= log end`.
//!
//! A log knows nothing of replicas or clients. Its owner advances the high watermark, supplies the leader epoch, and
//! schedules flushes, retention and the removal of files.

mod append;
mod backup;
mod cleaning;
mod corruption;
mod creation;
mod derivation;
mod flush;
mod lost_at_open;
mod lost_in_use;
mod mirror;
mod missing;
mod open;
mod producer_limit;
mod read;
mod rebuild;
mod recovery;
mod rederive;
mod relocation;
mod replacement;
mod retention;
mod scan;
mod segment_list;
mod space;
mod tiering;
mod transactions;
mod truncate;
mod verification;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use env::{Disk, Env, OpenMode};
use model::{Instant, LeaderEpoch, Offset, Uuid};

use crate::config::LogConfig;
use crate::error::{LogError, StorageError};
use crate::leader_epochs::LeaderEpochs;
use crate::producer_state::ProducerState;
use crate::segment::{LogLocation, Segment};

pub use append::AppendInfo;
pub use cleaning::Dirtiness;
pub(crate) use cleaning::{CleaningRound, LastBatch, SourceSegment};
pub(crate) use corruption::SET_ASIDE_SUFFIX;
pub(crate) use derivation::{Derived, LostMarker, Outcome, is_filler};
pub(crate) use lost_in_use::replace_lost_files;
pub use lost_in_use::segments_without_files;
pub use open::OpenLog;
pub(crate) use open::{is_leftover, parse_offset};
use producer_limit::ProducerLimit;
pub(crate) use read::{FoundBatch, SearchRange};
pub use read::{ReadRequest, ReadSlice};
pub(crate) use rederive::{Reach, derive_transactions};
pub(crate) use relocation::SUPERSEDES_FILE_NAME;
pub use relocation::{FutureLog, Relocation};
pub(crate) use replacement::{commit_cleaned, drop_cleaned, finish_committed};
pub use retention::Removal;
pub(crate) use retention::{ignore_missing, scan_for_unset_timestamps};
use segment_list::ListState;
pub use segment_list::SegmentList;
pub(crate) use segment_list::unlist_segments;
pub use tiering::{RemoteHistory, Uploaded, locate, producers_at};
use transactions::RecentMarkers;
pub use transactions::{TransactionCheck, VerificationGuard};
pub(crate) use verification::RepairRound;

/// A marker for the next recovery: an fsync of this log failed, or the fsync of a truncation did not complete.
const FAILED_FSYNC_FILE_NAME: &str = "failed-fsync";

/// Exists while a truncation changes the last segment: the checkpointed recovery point may then be beyond the end of the
/// log.
const TRUNCATING_FILE_NAME: &str = "truncating";

/// The log of one partition.
pub struct Log<E: Env> {
    pub(crate) env: E,
    location: LogLocation<E>,
    config: Arc<LogConfig>,
    /// By base offset; never empty. The last one is active.
    segments: Vec<Segment>,
    /// The durable segments, for the [`segment_list`].
    listed: SegmentList,
    list_state: ListState,
    log_start_offset: Offset,
    high_watermark: Offset,
    log_end_offset: Offset,
    recovery_point: Offset,
    /// The end of the last batch that [must be flushed](LogConfig::must_flush).
    required_flush_end: Offset,
    /// The offset up to which the log is cleaned.
    first_dirty_offset: Offset,
    /// Where the last cleaning pass would have ended if all keys had fitted into its offset map.
    cleaning_target: Offset,
    /// The base offset of the first segment whose complete indexes have not been flushed.
    unsynced_base: Offset,
    producers: ProducerState,
    producer_limit: ProducerLimit,
    recent_markers: RecentMarkers,
    epochs: LeaderEpochs,
    /// The offsets for which a producer snapshot file may exist.
    snapshots: BTreeSet<Offset>,
    /// The newest snapshot, if it was written or read without an error.
    intact_snapshot: Option<Offset>,
    /// The topic id, if [`Log::set_topic`] has set it.
    topic: Option<Uuid>,
    /// Whether the log's files exist; see [`creation`].
    is_created: bool,
    /// The jitter that is subtracted from `segment.ms` for the active segment.
    jitter_ms: i64,
    /// When the active segment was created or opened.
    active_since: Instant,
    unsynced: Unsynced,
    /// What the last flush had to write, until it succeeds. Otherwise the next flush writes it too.
    syncing: Unsynced,
    last_flush: Instant,
    /// The segment and the generation in which the directory entry of a transaction index was last flushed.
    linked_transaction_index: Option<(Offset, u64)>,
    file_locks: Arc<FileLocks>,
    /// Incremented by each truncation and segment replacement, which invalidate file positions.
    pub(crate) generation: u64,
    state: LogState,
    /// Whether the files of a cleaned segment still have their temporary names.
    is_renaming: bool,
    /// See [`Log::corrupt_segments`].
    corrupt_segments: BTreeSet<Offset>,
    /// The first offsets of the corrupt ranges that a repair has set aside, as far as their files still exist.
    pub(crate) set_aside: BTreeSet<Offset>,
    /// See [`relocation`].
    future: Option<Box<FutureLog>>,
    /// See [`tiering`].
    uploaded: Option<Box<Uploaded>>,
    /// Where the segments ended that exceeded the local retention when it was last applied.
    local_retention_end: Offset,
    backup: backup::BackupState,
}

/// What a flush has to write besides batches.
#[derive(Clone, Copy, Debug, Default)]
struct Unsynced {
    /// The entries of the log's directory.
    dir: bool,
    /// The directory's entry in its parent.
    parent: bool,
    /// The leader epochs.
    epochs: bool,
    /// The transaction index of the active segment.
    aborted: bool,
    /// The offset of the oldest producer snapshot that has been written.
    snapshots_from: Option<Offset>,
}

/// Serializes work on the log's files that runs outside the log's lock.
#[derive(Debug, Default)]
pub(crate) struct FileLocks {
    /// Held by a flush, a truncation or a removal of segments.
    pub io: tokio::sync::Mutex<()>,
    /// Held while the cleaner or a repair rewrites segments, because both use the same file names.
    pub rewriting: tokio::sync::Mutex<()>,
    /// Held while transaction indexes are [derived](rederive), which takes `io` in between.
    pub deriving: tokio::sync::Mutex<()>,
    /// Held while retention is applied, including its wait for `io`.
    pub deleting: tokio::sync::Mutex<()>,
    /// Whether the log is retired, so that running work can stop early.
    is_retired: AtomicBool,
}

impl Unsynced {
    fn union(self, other: Self) -> Self {
        Self {
            dir: self.dir || other.dir,
            parent: self.parent || other.parent,
            epochs: self.epochs || other.epochs,
            aborted: self.aborted || other.aborted,
            snapshots_from: self.snapshots_from.into_iter().chain(other.snapshots_from).min(),
        }
    }
}

#[derive(Debug)]
enum LogState {
    Healthy,
    Truncating,
    /// The state on disk is unknown, so the log rejects all changes.
    Failed(StorageError),
    /// The log is out of use. Its directory is gone, or belongs to another log.
    Retired,
}

/// A log's entries in the broker's checkpoint files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogCheckpoint {
    /// For `recovery-point-offset-checkpoint`: everything before it is durable.
    pub recovery_point: Offset,
    /// For `log-start-offset-checkpoint`.
    pub log_start_offset: Offset,
    /// For `replication-offset-checkpoint`.
    pub high_watermark: Offset,
    /// For `cleaner-offset-checkpoint`: the offset up to which the log is cleaned.
    pub first_dirty_offset: Offset,
}

impl<E: Env> Log<E> {
    /// The log's directory.
    pub fn dir(&self) -> &Path {
        &self.location.dir
    }

    /// The environment that the log runs in.
    pub fn env(&self) -> &E {
        &self.env
    }

    /// The settings.
    pub fn config(&self) -> &Arc<LogConfig> {
        &self.config
    }

    /// Changes the settings, from the next operation on.
    pub fn set_config(&mut self, config: Arc<LogConfig>) {
        self.config = config;
        if self.config.flush_rule.is_some() {
            // The new rule may select batches that the old one did not.
            self.required_flush_end = self.log_end_offset;
        }
        if self.config.tiering.is_none() {
            self.set_uploaded(self.uploaded());
            self.local_retention_end = Offset(0);
            self.move_log_start(self.segments[0].base.min(self.high_watermark));
        }
    }

    /// The first offset that can be read.
    pub fn log_start_offset(&self) -> Offset {
        self.log_start_offset
    }

    /// The next offset to be written.
    pub fn log_end_offset(&self) -> Offset {
        self.log_end_offset
    }

    /// The offset up to which consumers may read.
    pub fn high_watermark(&self) -> Offset {
        self.high_watermark
    }

    /// The offset up to which `read_committed` consumers may read: the high watermark, or the first offset of the oldest
    /// transaction whose marker is not below the high watermark.
    pub fn last_stable_offset(&self) -> Offset {
        let unstable = self.producers.first_unstable_offset().unwrap_or(self.high_watermark);
        unstable.clamp(self.log_start_offset, self.high_watermark)
    }

    /// Everything before this offset survives a power loss.
    pub fn recovery_point(&self) -> Offset {
        self.recovery_point
    }

    /// The broker-wide permits for processing large batches.
    pub fn large_batches(&self) -> Arc<tokio::sync::Semaphore> {
        Arc::clone(&self.location.files.large_batches)
    }

    /// The values to write to the broker's checkpoint files.
    pub fn checkpoint(&self) -> LogCheckpoint {
        // A segment's batches may be durable while its indexes are not. Recovery must then start at that segment, to
        // rebuild them.
        let next = self.segments.partition_point(|segment| segment.base <= self.unsynced_base);
        let with_indexes = self.segments.get(next).map_or(self.recovery_point, |next| next.base);
        let log_start_offset = self.log_start_offset;
        mistakes::inject!(LogStartIsNotCheckpointed => let log_start_offset = self.segments[0].base);
        LogCheckpoint {
            recovery_point: self.recovery_point.min(with_indexes),
            log_start_offset,
            high_watermark: self.high_watermark,
            first_dirty_offset: self.first_dirty_offset,
        }
    }

    /// Advances the high watermark to `offset`, at most to the log end offset. Returns whether it advanced.
    pub fn update_high_watermark(&mut self, offset: Offset) -> bool {
        let bounded = offset.min(self.log_end_offset);
        let advances = bounded > self.high_watermark;
        if advances {
            self.high_watermark = bounded;
            self.producers.commit(bounded);
            self.env.expose(self);
        }
        advances
    }

    /// The bytes of all segments' batches.
    pub fn size_bytes(&self) -> u64 {
        self.segments.iter().map(|segment| segment.size_bytes).sum()
    }

    /// How many segments there are.
    pub fn segment_count(&self) -> usize {
        self.segments.len()
    }

    /// The base offsets of the segments, ascending; the last one is active.
    pub fn segment_base_offsets(&self) -> impl Iterator<Item = Offset> {
        self.segments.iter().map(|segment| segment.base)
    }

    /// Base offset and size in bytes of each segment, ascending; the last one is active.
    pub fn segments(&self) -> impl Iterator<Item = (Offset, u64)> {
        self.segments.iter().map(|segment| (segment.base, segment.size_bytes))
    }

    /// The producers that wrote to this log.
    pub fn producers(&self) -> &ProducerState {
        &self.producers
    }

    /// The leader epochs of the records here.
    pub fn leader_epochs(&self) -> &LeaderEpochs {
        &self.epochs
    }

    /// Starts `epoch` at the log end offset. A new leader calls it before its first append.
    pub fn assign_leader_epoch(&mut self, epoch: LeaderEpoch) {
        self.unsynced.epochs |= self.epochs.assign(epoch, self.log_end_offset);
    }

    /// The result of OffsetForLeaderEpoch; see [`LeaderEpochs::end_offset`].
    pub fn epoch_end_offset(&self, epoch: LeaderEpoch) -> Option<(LeaderEpoch, Offset)> {
        self.epochs.end_offset(epoch, self.log_end_offset)
    }

    /// The disk failure that left the stored state unknown, if any. The log then rejects all changes.
    pub fn failure(&self) -> Option<&StorageError> {
        match &self.state {
            LogState::Failed(error) => Some(error),
            _ => None,
        }
    }

    pub(crate) fn file_locks(&self) -> Arc<FileLocks> {
        Arc::clone(&self.file_locks)
    }

    /// The locks to wait for while the log's files are being renamed or moved.
    pub(crate) fn renaming(&self) -> Option<Arc<FileLocks>> {
        (self.is_renaming || self.is_being_taken_over()).then(|| self.file_locks())
    }

    /// Takes the log out of use; see [`crate::retire`].
    pub(crate) fn retire(&mut self) {
        self.state = LogState::Retired;
        self.file_locks.is_retired.store(true, Ordering::Relaxed);
    }

    /// Closes all files, until they are used again.
    pub(crate) fn close_files(&self) {
        self.location.files.close_log(self.location.log);
    }

    fn is_retired(&self) -> bool {
        matches!(self.state, LogState::Retired)
    }

    /// Rejects changes to a retired or failed log.
    fn check_mutable(&self) -> Result<(), LogError> {
        match &self.state {
            LogState::Healthy | LogState::Truncating => Ok(()),
            LogState::Failed(error) => Err(error.clone().into()),
            LogState::Retired => Err(LogError::NotLeader),
        }
    }

    /// Returns `error`, and fails the log if the error has left it unusable.
    pub(crate) fn handle_error(&mut self, error: StorageError) -> StorageError {
        if !error.is_log_usable && !matches!(self.state, LogState::Failed(_) | LogState::Retired) {
            tracing::error!(dir = %self.location.dir.display(), %error, "a disk error left the log in an unknown state; rejecting all writes until it is recovered at the next start");
            self.state = LogState::Failed(error.clone());
            self.write_failed_fsync_marker();
        }
        error
    }

    /// Warns the next process that the page cache may hold data that is not on disk. The marker needs no fsync: it is
    /// only lost together with the page cache.
    fn write_failed_fsync_marker(&self) {
        let _ = self.env.disk().open(&self.location.dir.join(FAILED_FSYNC_FILE_NAME), OpenMode::Create);
    }

    fn active(&mut self) -> &mut Segment {
        self.segments.last_mut().expect("a log has a segment")
    }

    /// The index of the segment that holds `offset`, or would.
    fn segment_of(&self, offset: Offset) -> usize {
        self.segments.partition_point(|segment| segment.base <= offset).saturating_sub(1)
    }

    /// The base offset of the segment that holds `offset`, or would.
    pub(crate) fn segment_base_of(&self, offset: Offset) -> Offset {
        self.segments[self.segment_of(offset)].base
    }

    fn snapshot_path(&self, offset: Offset) -> PathBuf {
        self.location.path(offset, "snapshot")
    }

    fn start_segment_age(&mut self) {
        self.active_since = self.env.now();
        let limit_ms = self.config.segment_jitter_ms.min(self.config.segment_ms);
        self.jitter_ms = if limit_ms > 0 { (self.env.random_u64() % limit_ms as u64) as i64 } else { 0 };
    }

    fn assert_invariants(&self) {
        assert!(self.log_start_offset <= self.high_watermark, "the log start passed the high watermark");
        assert!(self.high_watermark <= self.log_end_offset, "the high watermark passed the log end");
        assert!(self.recovery_point <= self.log_end_offset, "the recovery point passed the log end");
        let mut last = self.segments.iter().rev().map(|segment| segment.base);
        assert!(last.next() > last.next(), "segments are in order");
        self.env.expose(self);
    }
}

impl<E: Env> Drop for Log<E> {
    fn drop(&mut self) {
        self.close_files();
    }
}

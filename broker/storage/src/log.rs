//! The log of one partition: its segments and the state that is checkpointed with them.
//!
//! A log knows nothing of replicas or clients. Its owner advances the high watermark, supplies the leader epoch, and
//! schedules flushes, retention and the removal of files.
//!
//! The offsets always satisfy `log start <= high watermark <= log end` and `recovery point <= log end`. Every record
//! before the recovery point survives a power loss.
//!
//! # Locking
//!
//! A log is protected by its owner's lock, which is never held while waiting for the disk. A method that needs data which
//! is not in the page cache returns [`Missing`](crate::Missing). The functions in [`crate::access`] then fetch that data
//! without the lock, and retry.
//!
//! Long operations have three steps. `begin_…` runs under the lock, and copies what is needed into a job. The job runs
//! without the lock, while appends and reads continue. `finish_…` applies its result under the lock, unless the log's
//! [generation](Log::generation) shows that the result is outdated. [`FileLocks`] keeps conflicting jobs apart.
//!
//! # Modules
//!
//! | Subject | Modules |
//! |---|---|
//! | Opening | [`open`], [`listing`], [`recovery`], [`creation`] |
//! | Writing | [`append`], [`mirror`], [`transactions`], [`producer_limit`], [`space`], [`flush`] |
//! | Reading | [`read`], [`scan`], [`verification`] |
//! | Removing records | [`truncate`], [`retention`], [`cleaning`], [`replacement`] |
//! | State that follows from the batches | [`derivation`], [`rederive`], [`rebuild`] |
//! | Corrupt and lost files | [`corruption`], [`missing`], [`segment_list`], [`lost_at_open`], [`lost_in_use`] |
//! | Copies of the log | [`tiering`], [`backup`], [`relocation`] |

mod append;
mod backup;
mod cleaning;
mod corruption;
mod creation;
mod derivation;
mod flush;
mod listing;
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
use crate::log_location::LogLocation;
use crate::producer_state::ProducerState;
use crate::segment::Segment;

pub use append::AppendInfo;
pub use cleaning::Dirtiness;
pub(crate) use cleaning::{CleaningRound, LastBatch, SourceSegment};
pub(crate) use corruption::SET_ASIDE_SUFFIX;
pub use derivation::is_filler;
pub(crate) use derivation::{LostMarker, RebuiltMarker, TransactionOutcome};
pub(crate) use listing::{is_leftover, parse_offset};
pub(crate) use lost_in_use::replace_lost_files;
pub use lost_in_use::segments_without_files;
pub use open::OpenLog;
use producer_limit::ProducerLimit;
pub(crate) use read::{FoundBatch, SearchRange};
pub use read::{ReadRequest, ReadSlice};
pub(crate) use rederive::{Reach, derive_transactions};
pub(crate) use relocation::SUPERSEDES_FILE_NAME;
pub use relocation::{FutureLog, Relocation};
pub(crate) use replacement::{commit_cleaned, drop_cleaned, finish_committed};
pub(crate) use retention::scan_for_unset_timestamps;
pub use retention::{Removal, oldest_span};
use segment_list::ListState;
pub use segment_list::SegmentList;
pub(crate) use segment_list::unlist_segments;
pub use tiering::{RemoteHistory, Uploaded, locate, producers_at};
use transactions::RecentMarkers;
pub use transactions::{EpochBump, TransactionCheck, VerificationGuard};
pub(crate) use verification::{RepairRound, VerifiedBatches};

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
    /// The segments, ordered by base offset. There is at least one, and the last one is active.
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

    /// What has changed since the last flush began.
    unsynced: Unsynced,
    /// What the last flush had to write. Only its success clears this, so the next flush repeats the work of a failed one.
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
    transaction_index: bool,
    /// The offset of the oldest producer snapshot that has been written.
    snapshots_from: Option<Offset>,
}

impl Unsynced {
    fn union(self, other: Self) -> Self {
        Self {
            dir: self.dir || other.dir,
            parent: self.parent || other.parent,
            epochs: self.epochs || other.epochs,
            transaction_index: self.transaction_index || other.transaction_index,
            snapshots_from: self.snapshots_from.into_iter().chain(other.snapshots_from).min(),
        }
    }
}

/// Serializes work on the log's files that runs outside the log's lock.
///
/// An operation that waits for several locks takes them in the order `rewriting`, `deriving`, `io`.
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

/// How work that runs without the log's lock has ended, if not with an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Completion {
    Finished,
    /// The work stopped early, because the log changed meanwhile or its caller cancelled it.
    Interrupted,
}

/// Which changes a log accepts.
#[derive(Debug)]
enum LogState {
    Healthy,
    /// Appends are rejected for a short time: during a truncation, or while [`rederive`] replaces the producer state.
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
            // Forgets the upload progress, unless a backup still needs it.
            self.set_uploaded(self.uploaded());
            self.local_retention_end = Offset(0);
            // Without tiering, the records before the first local segment cannot be read.
            self.advance_log_start(self.segments[0].base.min(self.high_watermark));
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

    /// The broker-wide memory for processing large batches.
    pub fn decompression_pool(&self) -> Arc<crate::DecompressionPool> {
        Arc::clone(&self.location.files.decompression)
    }

    /// The values to write to the broker's checkpoint files.
    pub fn checkpoint(&self) -> LogCheckpoint {
        // A segment's batches may be durable while its indexes are not. Recovery must then start at that segment, to
        // rebuild them.
        let following = self.segments.partition_point(|segment| segment.base <= self.unsynced_base);
        let recovery_point = match self.segments.get(following) {
            Some(following) => self.recovery_point.min(following.base),
            None => self.recovery_point,
        };

        let log_start_offset = self.log_start_offset;
        mistakes::inject!(LogStartIsNotCheckpointed => let log_start_offset = self.segments[0].base);

        LogCheckpoint {
            recovery_point,
            log_start_offset,
            high_watermark: self.high_watermark,
            first_dirty_offset: self.first_dirty_offset,
        }
    }

    /// Advances the high watermark to `offset`, at most to the log end offset. Returns whether it advanced.
    pub fn update_high_watermark(&mut self, offset: Offset) -> bool {
        let high_watermark = offset.min(self.log_end_offset);
        if high_watermark <= self.high_watermark {
            return false;
        }

        self.high_watermark = high_watermark;
        self.producers.commit(high_watermark);
        self.env.expose(self);
        true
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
    pub(crate) fn locks_if_renaming(&self) -> Option<Arc<FileLocks>> {
        if self.is_renaming || self.is_being_taken_over() { Some(self.file_locks()) } else { None }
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

    fn is_healthy(&self) -> bool {
        matches!(self.state, LogState::Healthy)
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

    fn active(&self) -> &Segment {
        self.segments.last().expect("a log has a segment")
    }

    fn active_mut(&mut self) -> &mut Segment {
        self.segments.last_mut().expect("a log has a segment")
    }

    /// Whether the segment at `index` is the one that receives appends.
    fn is_active(&self, index: usize) -> bool {
        index + 1 == self.segments.len()
    }

    /// The offset at which the segment at `index` ends: the base offset of the next one, or the log end offset.
    fn segment_end(&self, index: usize) -> Offset {
        self.segments.get(index + 1).map_or(self.log_end_offset, |next| next.base)
    }

    /// The index of the segment that starts exactly at `base`.
    fn find_segment(&self, base: Offset) -> Option<usize> {
        self.segments.iter().position(|segment| segment.base == base)
    }

    /// The index of the segment that holds `offset`, or would.
    fn segment_index(&self, offset: Offset) -> usize {
        self.segments.partition_point(|segment| segment.base <= offset).saturating_sub(1)
    }

    /// The base offset of the segment that holds `offset`, or would.
    pub(crate) fn segment_base_for(&self, offset: Offset) -> Offset {
        self.segments[self.segment_index(offset)].base
    }

    fn snapshot_path(&self, offset: Offset) -> PathBuf {
        self.location.path(offset, "snapshot")
    }

    /// Starts measuring the age of the active segment, and draws its jitter.
    fn start_segment_age(&mut self) {
        self.active_since = self.env.now();
        let limit_ms = self.config.segment_jitter_ms.min(self.config.segment_ms);
        self.jitter_ms = if limit_ms > 0 { (self.env.random_u64() % limit_ms as u64) as i64 } else { 0 };
    }

    /// Checks the order of the offsets after a change, and shows the log to the simulator's invariant checker.
    fn assert_invariants(&self) {
        assert!(self.log_start_offset <= self.high_watermark, "the log start passed the high watermark");
        assert!(self.high_watermark <= self.log_end_offset, "the high watermark passed the log end");
        assert!(self.recovery_point <= self.log_end_offset, "the recovery point passed the log end");
        if let [.., previous, active] = &self.segments[..] {
            assert!(previous.base < active.base, "segments are in order");
        }
        assert!(!self.segments.is_empty(), "a log has a segment");

        self.env.expose(self);
    }
}

impl<E: Env> Drop for Log<E> {
    fn drop(&mut self) {
        self.close_files();
    }
}

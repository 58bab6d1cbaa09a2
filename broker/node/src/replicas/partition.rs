//! One partition on this node: its log, whether this node leads or follows, and the requests that wait for it.
//!
//! One lock protects the log and the role, so a batch is appended in the role and epoch that were checked for it. The
//! lock is never held across an await. An operation that waits for the disk checks the epoch again when it continues.
//!
//! Writes to the page cache and reads from it happen under the lock, so a disk that hangs keeps it held. The partition
//! is then *stalled*. Tasks that serve many partitions use `try_lock` and skip it. The epochs and the offsets that they
//! need even then are also kept in atomics.
//!
//! This file has the data, and the submodules have the operations. The path of a record leads through [`append`] on the
//! leader, [`replicate`] on the followers, and then [`followers`] and [`commit`] on the leader again.

mod append;
mod commit;
mod error;
mod followers;
mod locked;
mod log_start;
mod mirror;
mod reads;
mod refusals;
mod replicate;
mod role;
#[cfg(test)]
mod tests;
mod tiered;
mod transactions;

use std::sync::atomic::{AtomicI32, AtomicU32, Ordering};
use std::sync::{Arc, OnceLock};

use env::Env;
use model::{NodeId, Offset, TopicPartition, Uuid};
use parking_lot::Mutex;
use storage::{Log, LogAccess};

use super::packed::Notes;
use super::purgatory::WaiterList;
use super::read_positions::ReadPositions;
use super::watch::{Position, Watches};
use crate::context::StallLock;
use crate::logs::{ChangeEntry, ChangedLogs, LogOwner, PartitionKey};
use crate::metrics::{Gauge, TrafficCounters};
pub(crate) use append::{Acks, LeaderAppend};
pub(crate) use error::PartitionError;
pub(super) use followers::{FollowerFetch, IsrEffect, IsrProposal, IsrRequestOutcome};
use locked::PublishedOffsets;
pub(super) use locked::{Locked, Stalled, VisibleOffsets};
use refusals::Refusals;
pub(super) use replicate::FetchedRecords;
pub(crate) use role::FollowedLeader;
use role::{AtomicEpoch, Role};
pub(super) use tiered::{HistoryDownload, RecoveryProgress};

/// A replica on this broker, shared by requests, fetchers and background tasks.
pub(crate) struct Partition<E: Env> {
    pub(crate) topic_partition: TopicPartition,
    pub(crate) topic_id: Uuid,
    state: StallLock<E, PartitionState<E>>,
    published: PublishedOffsets,

    /// The epoch in which this node leads. It changes under the lock, except when a stalled leader is deposed.
    leader_epoch: AtomicEpoch,
    /// The first epoch of this node's uninterrupted leadership, if it leads. The log has not been truncated since.
    led_since: AtomicEpoch,
    /// The epoch of the leader that this node follows. It changes under the lock.
    followed_epoch: AtomicEpoch,
    /// The number of [`Truncation`](crate::replicas::truncation::Truncation)s that block appends.
    pub(super) truncation_count: AtomicU32,

    /// Requests that wait for the high watermark to advance.
    pub(crate) waiters: WaiterList,
    /// Follower fetches that wait for an append.
    pub(crate) followers: WaiterList,

    pub(crate) traffic: TrafficCounters,
    /// How many committed records this follower lacked at the leader's last response.
    pub(crate) fetch_lag: Gauge,
    /// How many fetches of this follower in a row have failed because of the leader's log.
    pub(crate) stalled_fetch_count: AtomicU32,
    /// The only leader from which this follower has copied a compacted log, until it has caught up; otherwise -1.
    pub(crate) first_copy_source: AtomicI32,

    pub(crate) read_positions: Mutex<ReadPositions>,
    /// How many reads run in tasks of their own.
    lasting_read_count: AtomicU32,
    tiered: OnceLock<Box<tiered::Tiered>>,
}

/// The state under the partition's lock.
pub(super) struct PartitionState<E: Env> {
    log: Log<E>,
    role: Role,
    /// The lowest log start offset that a restart could find; see [`log_start`].
    checkpointed_start: Offset,
    /// `min.insync.replicas`.
    isr_min: usize,
    refusals: Refusals,
    /// See [`Position::role_version`].
    role_version: u32,
    /// The position at the last release of the lock.
    position: Position,
    watches: Watches,
    change_entry: ChangeEntry,
    /// The high watermark in the last response to each follower. Empty unless consumers may read from followers.
    announced: Vec<(NodeId, Offset)>,
    pub(super) notes: Notes,
}

impl<E: Env> Partition<E> {
    /// A replica that neither leads nor follows yet.
    pub(crate) fn new(
        topic_partition: TopicPartition,
        topic_id: Uuid,
        log: Log<E>,
        changed: &Arc<ChangedLogs>,
    ) -> Self {
        let state = PartitionState {
            checkpointed_start: log.log_start_offset(),
            log,
            role: Role::Idle,
            isr_min: 1,
            refusals: Refusals::default(),
            role_version: 0,
            position: Position::default(),
            watches: Watches::default(),
            change_entry: ChangeEntry::new(changed),
            announced: Vec::new(),
            notes: Notes::default(),
        };

        Self {
            topic_partition,
            topic_id,
            state: StallLock::new(state),
            published: PublishedOffsets::default(),
            leader_epoch: AtomicEpoch::none(),
            led_since: AtomicEpoch::none(),
            followed_epoch: AtomicEpoch::none(),
            truncation_count: AtomicU32::new(0),
            waiters: WaiterList::default(),
            followers: WaiterList::default(),
            traffic: TrafficCounters::default(),
            fetch_lag: Gauge::default(),
            stalled_fetch_count: AtomicU32::new(0),
            first_copy_source: AtomicI32::new(NodeId::NONE.0),
            read_positions: Mutex::default(),
            lasting_read_count: AtomicU32::new(0),
            tiered: OnceLock::new(),
        }
    }

    /// Whether a truncation is running, or not checkpointed yet. Nothing may be appended meanwhile.
    pub(super) fn is_truncating(&self) -> bool {
        self.truncation_count.load(Ordering::Acquire) > 0
    }
}

impl<E: Env> LogAccess<E> for Partition<E> {
    fn with<R>(&self, operation: impl FnOnce(&mut Log<E>) -> R) -> R {
        operation(&mut self.lock().log)
    }
}

impl<E: Env> LogOwner<E> for Partition<E> {
    fn topic_partition(&self) -> &TopicPartition {
        &self.topic_partition
    }

    fn key(&self) -> PartitionKey {
        (self.topic_id, self.topic_partition.partition.0)
    }

    fn try_with<R>(&self, operation: impl FnOnce(&mut Log<E>) -> R) -> Option<R> {
        self.try_lock().map(|mut state| operation(&mut state.log))
    }

    fn on_flushed(&self) {
        self.lock().commit();
    }

    fn into_log(self) -> Log<E> {
        self.state.into_inner().log
    }
}

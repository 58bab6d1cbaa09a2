//! One partition on this node: its log, whether this node leads or follows, and the requests that wait for it.

mod locked;
mod log_start;
mod mirror;
mod refusals;
mod role;
mod tiered;
mod transactions;

use std::sync::atomic::{AtomicI32, AtomicU32, Ordering};
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use env::{Env, FileOf};
use model::{ErrorCode, Instant, LeaderEpoch, NodeId, Offset, TopicPartition, Uuid};
use parking_lot::Mutex;
use records::Batches;
use replication::{LeaderLog, LeaderView};
use storage::{
    AppendError, AppendInfo, LeaderEpochs, Log, LogAccess, Pages, ProducedBatch, ReadError, ReadRequest,
    ReadSlice, StorageError,
};

use super::purgatory::{FetchWaiter, WaiterList};
use super::read_positions::ReadPositions;
use super::watch::{Position, Watches};
use crate::context::{NodeContext, StallLock};
use crate::logs::{ChangeEntry, ChangedLogs, LogOwner, PartitionKey, create_files_with};
use crate::metrics::{Gauge, TrafficCounters};
use crate::raft::read_parts;
pub(super) use locked::Locked;
use locked::PublishedOffsets;
use refusals::Refusals;

/// The read size of a scan of the whole log.
const VISIT_BYTES: u64 = 1 << 20;

/// How many reads of one partition may outlive their requests.
const LASTING_READ_COUNT_MAX: u32 = 4;

/// The leader epoch of a partition that this node does not lead.
const NOT_LEADING: i32 = -1;

/// A replica on this broker, shared by requests, fetchers and background tasks.
pub(crate) struct Partition<E: Env> {
    pub(crate) topic_partition: TopicPartition,
    pub(crate) topic_id: Uuid,
    state: StallLock<E, PartitionState<E>>,
    published: PublishedOffsets,
    leader_epoch: AtomicI32,
    /// The first epoch of this node's uninterrupted leadership, if it leads. The log has not been truncated since.
    led_since: AtomicI32,
    /// The epoch of the leader that this node follows, or [`NOT_LEADING`]. Both change under the lock, except
    /// when a stalled replica is [deposed](Partition::depose).
    followed_epoch: AtomicI32,
    /// The number of [`Truncation`](crate::replicas::truncation::Truncation)s that block appends.
    pub(crate) truncation_count: AtomicU32,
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

/// The state under the partition's lock, which is held only briefly unless the disk stalls.
pub(super) struct PartitionState<E: Env> {
    log: Log<E>,
    role: Role,
    /// No restart finds a log start offset before this one; see [`log_start`].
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
}

/// This node's role for the partition.
enum Role {
    /// There is no leader, or the replica is being removed.
    Idle,
    Leader(LeaderView),
    Follower(FollowedLeader),
}

/// The leader that a follower fetches from, and its epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FollowedLeader {
    pub(crate) leader: NodeId,
    pub(crate) epoch: LeaderEpoch,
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

impl<E: Env> Partition<E> {
    pub(crate) fn new(
        partition: TopicPartition,
        topic_id: Uuid,
        log: Log<E>,
        changed: &Arc<ChangedLogs>,
    ) -> Self {
        Self {
            topic_partition: partition,
            topic_id,
            published: PublishedOffsets::default(),
            state: StallLock::new(PartitionState {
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
            }),
            leader_epoch: AtomicI32::new(NOT_LEADING),
            led_since: AtomicI32::new(NOT_LEADING),
            followed_epoch: AtomicI32::new(NOT_LEADING),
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

    /// Waits until all live replicas have deleted the records before `start`, and returns the low watermark.
    pub(crate) async fn wait_for_low_watermark(
        &self,
        env: &E,
        start: Offset,
        deadline: Instant,
        is_live: impl Fn(NodeId) -> bool + Sync,
    ) -> Result<Offset, ErrorCode> {
        let low_watermark = || {
            let state = self.lock();
            let Role::Leader(view) = &state.role else { return Some(Err(ErrorCode::NotLeaderOrFollower)) };
            let low_watermark = view.low_watermark(state.log.log_start_offset(), &is_live);
            (low_watermark >= start).then_some(Ok(low_watermark))
        };
        self.wait_until(env, deadline, low_watermark).await.unwrap_or(Err(ErrorCode::RequestTimedOut))
    }

    /// Records the outcome of an AlterPartition request that is not known to have changed the ISR. Returns `false` if the
    /// partition is stalled.
    pub(crate) fn isr_not_changed(&self, outcome: impl FnOnce(&mut LeaderView)) -> bool {
        let Some(mut state) = self.try_lock() else { return false };
        if let Role::Leader(view) = &mut state.role {
            outcome(view);
        }
        state.commit();
        true
    }

    /// Whether the high watermark covers everything that an earlier leader may have exposed to consumers.
    pub(crate) fn has_caught_up(&self) -> bool {
        let state = self.lock();
        match &state.role {
            Role::Leader(view) => view.has_caught_up(state.log.high_watermark()),
            _ => false,
        }
    }

    /// Whether the records before `end` need no further replication to be committed.
    pub(crate) fn is_committed(&self, end: Offset) -> bool {
        let state = self.lock();
        !state.is_replicated() || state.log.high_watermark() >= end
    }

    /// Waits until the records appended before `end` in `epoch` are committed, with enough replicas in sync.
    pub(crate) async fn wait_for_commit(
        &self,
        env: &E,
        epoch: LeaderEpoch,
        end: Offset,
        deadline: Instant,
    ) -> Result<(), ErrorCode> {
        let committed = || {
            // The controller may have begun another epoch with the same leader.
            if self.leader_epoch().is_none() || epoch.0 < self.led_since.load(Ordering::Acquire) {
                return Some(Err(ErrorCode::NotLeaderOrFollower));
            }
            let (is_committed, has_min_isr) = self.lock().committed(end);
            is_committed.then(|| has_min_isr.then_some(()).ok_or(ErrorCode::NotEnoughReplicasAfterAppend))
        };
        self.wait_until(env, deadline, committed).await.unwrap_or(Err(ErrorCode::RequestTimedOut))
    }

    /// Calls `check` after each change until it returns a value. Returns `None` at the deadline.
    async fn wait_until<T>(&self, env: &E, deadline: Instant, check: impl Fn() -> Option<T>) -> Option<T> {
        loop {
            let waiter = FetchWaiter::new(i64::MAX);
            self.waiters.add(&waiter);
            let found = check();
            let left = deadline.saturating_since(env.now());
            if found.is_some() || left.is_zero() {
                return found;
            }
            env::timeout(env, left, waiter.woken()).await;
        }
    }

    fn is_truncating(&self) -> bool {
        self.truncation_count.load(Ordering::Acquire) > 0
    }

    /// The epoch in which this node may append as leader.
    fn appending_epoch(&self, log: &Log<E>) -> Result<LeaderEpoch, PartitionError> {
        let epoch = self.leader_epoch().ok_or(PartitionError::NotLeader)?;
        if let Some(segment) = log.corrupt_segments().first().copied() {
            let reason = "the partition rejects produce requests until the segment is repaired".to_owned();
            let path = log.dir().join(format!("{:020}.log", segment.0));
            let corrupt = ReadError::Corrupt { path, segment, position: 0, reason };
            return Err(AppendError::from(corrupt).into());
        }
        if self.is_truncating() { Err(AppendError::Truncating.into()) } else { Ok(epoch) }
    }

    fn wake_all(&self) {
        self.waiters.wake_all();
        self.followers.wake_all();
    }

    /// The epoch in which this node leads.
    pub(crate) fn leader_epoch(&self) -> Option<LeaderEpoch> {
        Some(self.leader_epoch.load(Ordering::Acquire)).filter(|epoch| *epoch >= 0).map(LeaderEpoch)
    }

    /// Checks that this node leads, and that the client's leader epoch matches unless it is -1.
    pub(crate) fn check_leader(&self, client_epoch: i32) -> Result<LeaderEpoch, ErrorCode> {
        check_epoch(self.leader_epoch(), client_epoch)
    }

    /// Checks that this node leads or follows, and that the client's leader epoch matches unless it is -1.
    pub(crate) fn check_replica(&self, client_epoch: i32) -> Result<LeaderEpoch, ErrorCode> {
        let followed = || Some(self.followed_epoch.load(Ordering::Acquire)).filter(|epoch| *epoch >= 0);
        check_epoch(self.leader_epoch().or_else(|| followed().map(LeaderEpoch)), client_epoch)
    }

    /// Appends as leader without waiting. After `AppendError::Missing`, use [`Partition::append_waiting`]. With
    /// `needs_all` (`acks=all`), the batch is rejected while the ISR is too small.
    pub(crate) fn append_inline(
        &self,
        batch: &ProducedBatch,
        needs_all: bool,
    ) -> Result<LeaderAppend, PartitionError> {
        let mut state = self.lock();
        let appended = self
            .admit(&state, batch, needs_all)
            .and_then(|epoch| Ok((state.log.append_as_leader(batch, epoch, &Pages::default())?, epoch)));
        match appended {
            Ok((info, epoch)) => Ok(self.appended(state, batch, info, epoch)),
            Err(error @ PartitionError::Append(AppendError::Missing(_))) => Err(error),
            Err(error) => Err(state.refused(batch, error)),
        }
    }

    /// The epoch in which this node may append `batch` as leader.
    fn admit(
        &self,
        state: &PartitionState<E>,
        batch: &ProducedBatch,
        needs_all: bool,
    ) -> Result<LeaderEpoch, PartitionError> {
        let epoch = self.appending_epoch(&state.log)?;
        if needs_all {
            match state.check_replicas() {
                // Full followers still fetch markers.
                Err(PartitionError::FollowersFull) if batch.header().attributes.is_control() => {}
                checked => checked?,
            }
        }

        if !state.refusals.is_empty()
            && let Some(code) =
                state.refusals.error_for(batch.header(), state.log.producers(), state.log.env().now())
        {
            return Err(PartitionError::BehindRefusedBatch(code));
        }
        Ok(epoch)
    }

    /// Appends as leader, waiting for disk I/O if necessary.
    pub(crate) async fn append_waiting(
        self: &Arc<Self>,
        env: &E,
        batch: &ProducedBatch,
        needs_all: bool,
    ) -> Result<LeaderAppend, PartitionError> {
        self.writable(env).await?;
        let append = async {
            let epoch = self.admit(&self.lock(), batch, needs_all)?;
            let access = self.with(|log| log.reserve_access_of(batch.header()));
            create_files_with(env, self, access).await.map_err(AppendError::from)?;
            let same_epoch = || self.leader_epoch().filter(|now| *now == epoch);
            let info = storage::append_as_leader(&**self, batch, same_epoch).await?;
            Ok(self.appended(self.lock(), batch, info, epoch))
        };
        append.await.map_err(|error| self.lock().refused(batch, error))
    }

    /// Advances the high watermark after an append, and wakes the waiting requests.
    fn appended(
        &self,
        mut state: Locked<'_, E>,
        batch: &ProducedBatch,
        info: AppendInfo,
        epoch: LeaderEpoch,
    ) -> LeaderAppend {
        state.on_batch_waiting(batch, info.last_offset.plus(1));
        let visible_from = state.advance_high_watermark();
        let is_replicated = state.is_replicated();

        // The lock may have been released since the append.
        let is_deposed = self.leader_epoch() != Some(epoch);
        let awaits_followers = is_deposed || is_replicated && state.log.high_watermark() <= info.last_offset;
        mistakes::inject!(RepeatedBatchIsAnsweredAtOnce if info.is_duplicate => let awaits_followers = false);
        mistakes::inject!(AppendIsAnsweredBeforeItsCommit => let awaits_followers = false);
        drop(state);
        if is_replicated {
            self.followers.wake_all();
        }

        // A marker also makes the records of its transaction visible to `read_committed` consumers.
        let is_new_data = !info.is_duplicate && !batch.header().attributes.is_control();
        match visible_from {
            Some(from) if from == info.first_offset && is_new_data && !is_replicated => {
                self.waiters.bytes_arrived(batch.size_bytes() as i64);
            }
            // Other batches became visible too, or instead, because their flush has just completed.
            Some(_) => self.waiters.wake_all(),
            None => {}
        }

        LeaderAppend { info, epoch, awaits_followers }
    }

    /// Appends fetched records with their [epochs](storage::append_as_follower), and applies the leader's high watermark.
    /// For `precede_marker`, see [`Log::check_fetched_space`].
    pub(crate) async fn replicate(
        &self,
        following: FollowedLeader,
        (records, precede_marker): (&Bytes, bool),
        epochs: &LeaderEpochs,
        high_watermark: Offset,
        log_start: Offset,
    ) -> Result<Option<AppendInfo>, AppendError> {
        let mut info = Ok(None);
        if !records.is_empty() {
            let may_append = || self.follows(following) && !self.is_truncating();
            let append = async {
                self.with(|log| log.check_fetched_space(records, precede_marker))?;
                storage::append_as_follower(self, records, epochs, may_append).await
            };
            info = match append.await {
                // Retention needs the leader's offsets to free space.
                Err(AppendError::Storage(error)) if error.is_transient() => Err(error.into()),
                appended => Ok(Some(appended?)),
            };
        }

        let mut state = self.lock();
        if !self.follows(following) {
            return Err(AppendError::NotLeader);
        }

        self.fetch_lag.set((high_watermark.0 - state.log.log_end_offset().0).max(0));
        let end = replication::follower_high_watermark(state.log.log_end_offset(), high_watermark);
        if state.log.update_high_watermark(end) {
            drop(state);
            self.waiters.wake_all();
            state = self.lock();
        }
        mistakes::inject!(DeletedRecordsStayAtFollowers => return info);
        // Follow the leader's log start offset, up to the high watermark.
        let start = log_start.min(state.log.high_watermark());
        if start > state.log.log_start_offset() {
            let _ = state.log.delete_records(Some(start));
        }
        info
    }

    /// Reads records, waiting for disk I/O if necessary.
    pub(crate) async fn read(&self, request: &ReadRequest) -> Result<ReadSlice<FileOf<E>>, ReadError> {
        storage::read(self, request).await
    }

    /// Runs a read that may have to scan a segment, to verify it or to derive its indexes. It goes on if its client gives
    /// up, so that the client's next attempt does not start over.
    pub(crate) async fn lasting_read<T: Send + 'static, F: Future<Output = T> + Send + 'static>(
        self: &Arc<Self>,
        node: &NodeContext<E>,
        read: impl FnOnce(Arc<Self>) -> F,
    ) -> T {
        let read = Box::pin(read(Arc::clone(self)));
        let partition = Arc::clone(self);
        if self.lasting_read_count.fetch_add(1, Ordering::Relaxed) >= LASTING_READ_COUNT_MAX {
            self.lasting_read_count.fetch_sub(1, Ordering::Relaxed);
            return read.await;
        }

        let task = async move {
            let output = read.await;
            partition.lasting_read_count.fetch_sub(1, Ordering::Relaxed);
            output
        };
        node.spawn_with_output("read", task).await
    }

    /// Calls `on_batch` for each batch before `end`, in order.
    pub(crate) async fn visit(
        &self,
        end: Offset,
        mut on_batch: impl FnMut(&Bytes) + Send,
    ) -> Result<(), ReadError> {
        let mut next = self.with(|log| log.log_start_offset());
        while next < end {
            let request =
                ReadRequest { offset: next, bytes_max: VISIT_BYTES, upper_bound: end, at_least_one: true };
            let slice = self.read(&request).await?;
            let dir = || self.with(|log| log.dir().to_owned());
            let corrupt = |offset: Offset, reason: String| ReadError::Corrupt {
                path: dir(),
                segment: offset,
                position: 0,
                reason: format!("at offset {offset}: {reason}"),
            };

            let bytes = read_parts(&slice.parts).await.map_err(|error| {
                match StorageError::of("read", &dir())(error) {
                    error if error.is_unreadable() => corrupt(next, error.to_string()),
                    error => ReadError::Storage(error),
                }
            })?;
            if bytes.is_empty() {
                return Ok(());
            }

            for batch in Batches::new(&bytes) {
                let batch = batch.and_then(|batch| batch.verify_crc().map(|()| batch));
                let batch = batch.map_err(|error| corrupt(next, error.to_string()))?;
                next = batch.header.next_offset();
                on_batch(&bytes.slice_ref(batch.bytes));
            }
        }
        Ok(())
    }
}

fn check_epoch(epoch: Option<LeaderEpoch>, client_epoch: i32) -> Result<LeaderEpoch, ErrorCode> {
    let epoch = epoch.ok_or(ErrorCode::NotLeaderOrFollower)?;
    match client_epoch {
        -1 => Ok(epoch),
        known if known < epoch.0 => Err(ErrorCode::FencedLeaderEpoch),
        known if known > epoch.0 => Err(ErrorCode::UnknownLeaderEpoch),
        _ => Ok(epoch),
    }
}

/// A batch that was appended.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LeaderAppend {
    pub(crate) info: AppendInfo,
    /// The leader epoch of the append.
    pub(crate) epoch: LeaderEpoch,
    /// Whether in-sync followers still have to fetch it.
    pub(crate) awaits_followers: bool,
}

impl<E: Env> PartitionState<E> {
    fn on_role_changed(&mut self) {
        self.role_version = self.role_version.wrapping_add(1);
        self.announced.clear();
    }

    fn has_enough_in_sync(&self) -> bool {
        matches!(&self.role, Role::Leader(view) if view.has_min_isr(self.isr_min))
    }

    /// Checks that enough replicas are in sync, and have disk space, to commit a new record.
    fn check_replicas(&self) -> Result<(), PartitionError> {
        match &self.role {
            _ if !self.has_enough_in_sync() => Err(PartitionError::NotEnoughReplicas),
            Role::Leader(view) if view.lacks_space_in_isr(self.isr_min) && !self.log.may_use_reserve() => {
                Err(PartitionError::FollowersFull)
            }
            _ => Ok(()),
        }
    }

    /// Remembers a refused batch for those that its producer has sent behind it, and returns `error`.
    fn refused(&mut self, batch: &ProducedBatch, error: PartitionError) -> PartitionError {
        if matches!(error, PartitionError::NotEnoughReplicas) {
            self.on_batch_waiting(batch, self.log.log_end_offset());
        }

        // The log itself keeps the order behind a throttled first batch, without memory for each producer.
        let is_throttled = matches!(error, PartitionError::Append(AppendError::TooManyProducers { .. }));
        if is_throttled && batch.header().base_sequence == 0 {
            return error;
        }
        if !matches!(error, PartitionError::BehindRefusedBatch(_)) {
            self.refusals.record(batch.header(), error.code(), self.log.env().now());
        }
        error
    }

    fn is_replicated(&self) -> bool {
        matches!(&self.role, Role::Leader(view) if view.is_replicated())
    }

    /// Whether the records before `end` are committed, and whether the ISR is large enough.
    fn committed(&self, end: Offset) -> (bool, bool) {
        (self.log.high_watermark() >= end, self.has_enough_in_sync())
    }

    /// Advances the high watermark, and returns its previous value if it has moved.
    fn advance_high_watermark(&mut self) -> Option<Offset> {
        let Role::Leader(view) = &self.role else { return None };
        let log = &mut self.log;
        let own = LeaderLog {
            end: log.log_end_offset(),
            recovery_point: log.recovery_point(),
            is_flush_due: log.needs_flush(),
        };
        let end = view.high_watermark(own, self.isr_min)?;
        let before = log.high_watermark();
        log.update_high_watermark(end).then_some(before)
    }
}

/// Why a batch was not appended.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PartitionError {
    #[error("this node does not lead the partition")]
    NotLeader,
    #[error("fewer replicas are in sync than min.insync.replicas requires")]
    NotEnoughReplicas,
    #[error(
        "fewer in-sync replicas have free disk space than min.insync.replicas requires; delete topics, lower their \
         retention or enlarge the volumes"
    )]
    FollowersFull,
    #[error("an earlier batch of this producer was rejected with {0}; send that batch again first")]
    BehindRefusedBatch(ErrorCode),
    #[error(
        "the transaction coordinator did not confirm that the partition belongs to the transaction: {cause}"
    )]
    NotVerified { code: ErrorCode, cause: ErrorCode },
    #[error(transparent)]
    Append(#[from] AppendError),
}

impl PartitionError {
    /// The error code for the client.
    pub(crate) fn code(&self) -> ErrorCode {
        match self {
            PartitionError::NotLeader => ErrorCode::NotLeaderOrFollower,
            PartitionError::NotEnoughReplicas | PartitionError::FollowersFull => ErrorCode::NotEnoughReplicas,
            PartitionError::BehindRefusedBatch(code) | PartitionError::NotVerified { code, .. } => *code,
            PartitionError::Append(error) => error.code(),
        }
    }
}

#[cfg(test)]
mod tests;

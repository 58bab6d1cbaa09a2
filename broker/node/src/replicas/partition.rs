//! One partition on this node: its log, whether this node leads or follows, and the requests that wait for it.

mod mirror;

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicI32, AtomicU32, Ordering};
use std::time::Duration;

use bytes::Bytes;
use env::{Env, FileOf};
use image::PartitionRegistration;
use model::{BrokerEpoch, ErrorCode, Instant, LeaderEpoch, NodeId, Offset, TopicPartition, Uuid};
use parking_lot::{Mutex, MutexGuard};
use records::Batches;
use replication::{Assignment, LeaderLog, LeaderView};
use storage::{
    AppendError, AppendInfo, LeaderEpochs, Log, LogAccess, LogConfig, Pages, ProducedBatch, ReadError,
    ReadRequest, ReadSlice, StorageError,
};

use super::purgatory::{FetchWaiter, WaiterList};
use super::read_positions::ReadPositions;
use crate::logs::{LogOwner, PartitionKey, create_files};
use crate::metrics::{Gauge, TrafficCounters};
use crate::raft::read_parts;

/// How much of a log is read at once when all of it is.
const VISIT_BYTES: u64 = 1 << 20;

/// The leader epoch of a partition that this node does not lead.
const NOT_LEADING: i32 = -1;

/// See the module.
pub(crate) struct Partition<E: Env> {
    pub(crate) at: TopicPartition,
    pub(crate) topic_id: Uuid,
    kept: Mutex<Kept<E>>,
    leader_epoch: AtomicI32,
    /// The first epoch since which this node has led without a break, if it leads: nothing was cut off since.
    led_since: AtomicI32,
    /// The epoch of the leader that this node follows, or [`NOT_LEADING`]. Both change under the lock.
    followed_epoch: AtomicI32,
    /// How many [`Cut`](crate::replicas::truncation::Cut)s keep it from taking appends.
    pub(crate) cut_count: AtomicU32,
    /// Who waits for what is committed.
    pub(crate) waiters: WaiterList,
    /// Followers that wait for what is appended.
    pub(crate) followers: WaiterList,
    pub(crate) traffic: TrafficCounters,
    /// How many committed records this follower lacked when its leader answered last.
    pub(crate) fetch_lag: Gauge,
    /// How many fetches of this follower in a row have failed because of the leader's log.
    pub(crate) stalled_fetch_count: AtomicU32,
    pub(crate) read_positions: Mutex<ReadPositions>,
}

/// What is behind the partition's short lock.
struct Kept<E: Env> {
    log: Log<E>,
    role: Role,
    /// `min.insync.replicas`.
    isr_min: usize,
}

/// What this node is to the partition.
enum Role {
    /// Nobody leads, or it is about to go.
    Idle,
    Leader(LeaderView),
    Follower(Following),
}

/// Whom a follower fetches from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Following {
    pub(crate) leader: NodeId,
    pub(crate) epoch: LeaderEpoch,
}

impl<E: Env> LogAccess<E> for Partition<E> {
    fn with<R>(&self, operation: impl FnOnce(&mut Log<E>) -> R) -> R {
        operation(&mut self.kept.lock().log)
    }
}

impl<E: Env> LogOwner<E> for Partition<E> {
    fn at(&self) -> &TopicPartition {
        &self.at
    }

    fn key(&self) -> PartitionKey {
        (self.topic_id, self.at.partition.0)
    }

    fn on_flushed(&self) {
        self.commit(self.kept.lock());
    }

    fn into_log(self) -> Log<E> {
        self.kept.into_inner().log
    }
}

impl<E: Env> Partition<E> {
    pub(crate) fn new(at: TopicPartition, topic_id: Uuid, log: Log<E>) -> Self {
        Self {
            at,
            topic_id,
            kept: Mutex::new(Kept { log, role: Role::Idle, isr_min: 1 }),
            leader_epoch: AtomicI32::new(NOT_LEADING),
            led_since: AtomicI32::new(NOT_LEADING),
            followed_epoch: AtomicI32::new(NOT_LEADING),
            cut_count: AtomicU32::new(0),
            waiters: WaiterList::default(),
            followers: WaiterList::default(),
            traffic: TrafficCounters::default(),
            fetch_lag: Gauge::default(),
            stalled_fetch_count: AtomicU32::new(0),
            read_positions: Mutex::default(),
        }
    }

    /// Leads from now on, or goes on to with other replicas.
    pub(crate) fn lead(
        &self,
        own_id: NodeId,
        registration: &PartitionRegistration,
        isr_min: usize,
        now: Instant,
    ) {
        let assignment = Assignment {
            replicas: registration.replicas.clone(),
            isr: registration.isr.clone(),
            partition_epoch: registration.partition_epoch,
        };
        let epoch = registration.leader_epoch;
        let mut kept = self.kept.lock();
        let log_end = kept.log.log_end_offset();
        if !matches!(kept.role, Role::Leader(_)) {
            self.led_since.store(epoch.0, Ordering::Release);
        }
        match &mut kept.role {
            Role::Leader(view) if self.leader_epoch() == Some(epoch) => {
                view.reassign(assignment, log_end, now)
            }
            role => *role = Role::Leader(LeaderView::new(own_id, assignment, log_end, now)),
        }
        kept.isr_min = isr_min;
        kept.log.assign_leader_epoch(epoch);
        self.followed_epoch.store(NOT_LEADING, Ordering::Release);
        self.leader_epoch.store(epoch.0, Ordering::Release);
        self.commit(kept);
    }

    /// Follows a leader from now on.
    pub(crate) fn follow(&self, leader: NodeId, epoch: LeaderEpoch) {
        let mut kept = self.kept.lock();
        kept.role = Role::Follower(Following { leader, epoch });
        self.leader_epoch.store(NOT_LEADING, Ordering::Release);
        self.followed_epoch.store(epoch.0, Ordering::Release);
        drop(kept);
        self.wake_all();
    }

    /// Whom this node follows, if it does.
    pub(crate) fn following(&self) -> Option<Following> {
        match self.kept.lock().role {
            Role::Follower(following) => Some(following),
            _ => None,
        }
    }

    /// Whether this node still follows in the same epoch; also to be asked under the lock.
    pub(crate) fn follows(&self, following: Following) -> bool {
        self.followed_epoch.load(Ordering::Acquire) == following.epoch.0
    }

    /// Takes over new settings of the topic.
    pub(crate) fn reconfigure(&self, config: Arc<LogConfig>, isr_min: usize) {
        let mut kept = self.kept.lock();
        kept.log.set_config(config);
        kept.isr_min = isr_min;
        self.commit(kept);
    }

    /// A follower has what is in `log`. Whether this leader waits now for what becomes of the ISR, which the follower may join;
    /// `None` when it is no replica, or an earlier process of one.
    pub(crate) fn fetched(
        &self,
        follower: (NodeId, BrokerEpoch),
        log: Range<Offset>,
        now: Instant,
        may_join: impl FnOnce() -> bool,
    ) -> Option<bool> {
        let mut kept = self.kept.lock();
        let (high_watermark, leader_end) = (kept.log.high_watermark(), kept.log.log_end_offset());
        let Role::Leader(view) = &mut kept.role else { return None };
        let has_moved = view.fetched(follower, log, leader_end, now)?;
        let joins = view.wait_for(follower.0, high_watermark, may_join);
        self.commit(kept);
        if has_moved {
            // Who has records deleted waits for it.
            self.waiters.wake_all();
        }
        Some(joins)
    }

    /// The follower that a consumer may read from `offset` on instead of this leader, of these nodes.
    pub(crate) fn readable_follower(&self, offset: Offset, nodes: &[NodeId]) -> Option<NodeId> {
        match &self.kept.lock().role {
            Role::Leader(view) => view.readable_follower(offset, nodes),
            _ => None,
        }
    }

    /// Waits until all replicas that run have deleted what is before `start`. Where the last of them begins then.
    pub(crate) async fn deleted(
        &self,
        env: &E,
        start: Offset,
        deadline: Instant,
        runs: impl Fn(NodeId) -> bool + Sync,
    ) -> Result<Offset, ErrorCode> {
        let low_watermark = || {
            let kept = self.kept.lock();
            let Role::Leader(view) = &kept.role else { return Some(Err(ErrorCode::NotLeaderOrFollower)) };
            let all_begin_at = view.low_watermark(kept.log.log_start_offset(), &runs);
            (all_begin_at >= start).then_some(Ok(all_begin_at))
        };
        self.once(env, deadline, low_watermark).await.unwrap_or(Err(ErrorCode::RequestTimedOut))
    }

    /// What to ask the controller to make of the ISR, if it should be another one.
    pub(crate) fn next_isr(
        &self,
        lag_max: Duration,
        now: Instant,
        may_join: impl Fn(NodeId, BrokerEpoch) -> bool,
    ) -> Option<(Vec<(NodeId, BrokerEpoch)>, i32)> {
        let mut kept = self.kept.lock();
        let (high_watermark, log_end) = (kept.log.high_watermark(), kept.log.log_end_offset());
        let Role::Leader(view) = &mut kept.role else { return None };
        let next = view.next_isr(high_watermark, log_end, lag_max, now, may_join);
        // Somebody may not be waited for any more.
        self.commit(kept);
        next
    }

    /// A question to the controller has ended so, and no other ISR is known to follow from it.
    pub(crate) fn isr_not_changed(&self, outcome: fn(&mut LeaderView)) {
        let mut kept = self.kept.lock();
        if let Role::Leader(view) = &mut kept.role {
            outcome(view);
        }
        self.commit(kept);
    }

    /// Whether consumers see all that an earlier leader may have shown them.
    pub(crate) fn has_caught_up(&self) -> bool {
        let kept = self.kept.lock();
        match &kept.role {
            Role::Leader(view) => view.has_caught_up(kept.log.high_watermark()),
            _ => false,
        }
    }

    /// Whether nobody has to be waited for before what is before `end` is committed.
    pub(crate) fn is_committed(&self, end: Offset) -> bool {
        let kept = self.kept.lock();
        !kept.is_replicated() || kept.log.high_watermark() >= end
    }

    /// Waits until what was appended before `end` in `epoch` is committed, with enough replicas in sync.
    pub(crate) async fn committed(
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
            let (is_committed, has_enough) = self.kept.lock().committed(end);
            is_committed.then(|| has_enough.then_some(()).ok_or(ErrorCode::NotEnoughReplicasAfterAppend))
        };
        self.once(env, deadline, committed).await.unwrap_or(Err(ErrorCode::RequestTimedOut))
    }

    /// Looks again each time that something has changed, until there is an answer; `None` when it comes too late.
    async fn once<T>(&self, env: &E, deadline: Instant, look: impl Fn() -> Option<T>) -> Option<T> {
        loop {
            let waiter = FetchWaiter::new(i64::MAX);
            self.waiters.add(&waiter);
            let found = look();
            let left = deadline.saturating_since(env.now());
            if found.is_some() || left.is_zero() {
                return found;
            }
            env::timeout(env, left, waiter.woken()).await;
        }
    }

    fn is_being_cut(&self) -> bool {
        self.cut_count.load(Ordering::Acquire) > 0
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
        match self.is_being_cut() {
            true => Err(AppendError::Truncating.into()),
            false => Ok(epoch),
        }
    }

    /// Shows consumers what is committed by now.
    fn commit(&self, mut kept: MutexGuard<'_, Kept<E>>) {
        let shown_from = kept.commit();
        drop(kept);
        if shown_from.is_some() {
            self.waiters.wake_all();
        }
    }

    /// Stops to lead or follow: the partition goes, or the node does. What waits is ended.
    pub(crate) fn resign(&self) {
        // Under the lock, so that no append that saw the leadership is still on its way.
        let mut kept = self.kept.lock();
        kept.role = Role::Idle;
        self.leader_epoch.store(NOT_LEADING, Ordering::Release);
        self.followed_epoch.store(NOT_LEADING, Ordering::Release);
        drop(kept);
        self.wake_all();
    }

    fn wake_all(&self) {
        self.waiters.wake_all();
        self.followers.wake_all();
    }

    /// The epoch in which this node leads.
    pub(crate) fn leader_epoch(&self) -> Option<LeaderEpoch> {
        Some(self.leader_epoch.load(Ordering::Acquire)).filter(|epoch| *epoch >= 0).map(LeaderEpoch)
    }

    /// Checks that this node leads, in the epoch that the client knows if it knows one.
    pub(crate) fn check_leader(&self, client_epoch: i32) -> Result<LeaderEpoch, ErrorCode> {
        check_epoch(self.leader_epoch(), client_epoch)
    }

    /// Checks that this node leads or follows, in the epoch that the client knows if it knows one.
    pub(crate) fn check_replica(&self, client_epoch: i32) -> Result<LeaderEpoch, ErrorCode> {
        let followed = || Some(self.followed_epoch.load(Ordering::Acquire)).filter(|epoch| *epoch >= 0);
        check_epoch(self.leader_epoch().or_else(|| followed().map(LeaderEpoch)), client_epoch)
    }

    /// Appends as leader, inline. `AppendError::Missing` asks for [`Partition::append_waiting`]. A batch that `needs_all`
    /// in-sync replicas is refused while there are too few.
    pub(crate) fn append_inline(
        &self,
        batch: &ProducedBatch,
        needs_all: bool,
    ) -> Result<Written, PartitionError> {
        let mut kept = self.kept.lock();
        let epoch = self.appending_epoch(&kept.log)?;
        if needs_all && !kept.has_enough_in_sync() {
            return Err(PartitionError::NotEnoughReplicas);
        }
        let info = kept.log.append_as_leader(batch, epoch, &Pages::default())?;
        Ok(self.appended(kept, batch, info, epoch))
    }

    /// Appends as leader, waiting for what is not in memory.
    pub(crate) async fn append_waiting(
        self: &Arc<Self>,
        env: &E,
        batch: &ProducedBatch,
        needs_all: bool,
    ) -> Result<Written, PartitionError> {
        let epoch = self.with(|log| self.appending_epoch(log))?;
        if needs_all && !self.kept.lock().has_enough_in_sync() {
            return Err(PartitionError::NotEnoughReplicas);
        }
        create_files(env, self).await.map_err(AppendError::from)?;
        let same_epoch = || self.leader_epoch().filter(|now| *now == epoch);
        let info = storage::append_as_leader(&**self, batch, same_epoch).await?;
        Ok(self.appended(self.kept.lock(), batch, info, epoch))
    }

    /// Commits what an append has brought, and tells who waits.
    fn appended(
        &self,
        mut kept: MutexGuard<'_, Kept<E>>,
        batch: &ProducedBatch,
        info: AppendInfo,
        epoch: LeaderEpoch,
    ) -> Written {
        let shown_from = kept.commit();
        let is_replicated = kept.is_replicated();
        // The lock may have been let go since the append.
        let is_over = self.leader_epoch() != Some(epoch);
        let awaits_followers = is_over || is_replicated && kept.log.high_watermark() <= info.last_offset;
        mistakes::inject!(RepeatedBatchIsAnsweredAtOnce if info.is_duplicate => let awaits_followers = false);
        mistakes::inject!(AppendIsAnsweredBeforeItsCommit => let awaits_followers = false);
        drop(kept);
        if is_replicated {
            self.followers.wake_all();
        }
        match shown_from {
            Some(from) if from == info.first_offset && !info.is_duplicate && !is_replicated => {
                self.waiters.bytes_arrived(batch.size_bytes() as i64);
            }
            // More than this batch, or others, whose flush has just ended.
            Some(_) => self.waiters.wake_all(),
            None => {}
        }
        Written { info, epoch, awaits_followers }
    }

    /// Appends what the leader of this epoch has sent, with what it says of [epochs](storage::append_as_follower), and takes over what it says is committed.
    pub(crate) async fn replicate(
        &self,
        following: Following,
        records: &Bytes,
        epochs: &LeaderEpochs,
        high_watermark: Offset,
        log_start: Offset,
    ) -> Result<Option<AppendInfo>, AppendError> {
        let mut info = None;
        if !records.is_empty() {
            let may = || self.follows(following) && !self.is_being_cut();
            info = Some(storage::append_as_follower(self, records, epochs, may).await?);
        }
        let mut kept = self.kept.lock();
        if !self.follows(following) {
            return Err(AppendError::NotLeader);
        }
        self.fetch_lag.set((high_watermark.0 - kept.log.log_end_offset().0).max(0));
        let end = replication::follower_high_watermark(kept.log.log_end_offset(), high_watermark);
        if kept.log.update_high_watermark(end) {
            drop(kept);
            self.waiters.wake_all();
            kept = self.kept.lock();
        }
        mistakes::inject!(DeletedRecordsStayAtFollowers => return Ok(info));
        // What the leader has deleted goes here too, as far as it is committed.
        let start = log_start.min(kept.log.high_watermark());
        if start > kept.log.log_start_offset() {
            let _ = kept.log.delete_records(Some(start));
        }
        Ok(info)
    }

    /// Reads what consumers may see; waits when it is not in memory.
    pub(crate) async fn read(&self, request: &ReadRequest) -> Result<ReadSlice<FileOf<E>>, ReadError> {
        storage::read(self, request).await
    }

    /// Shows all batches that there are before `end` now, in order.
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
pub(crate) struct Written {
    pub(crate) info: AppendInfo,
    /// The leader's epoch in which it was.
    pub(crate) epoch: LeaderEpoch,
    /// Whether in-sync followers still have to fetch it.
    pub(crate) awaits_followers: bool,
}

impl<E: Env> Kept<E> {
    fn has_enough_in_sync(&self) -> bool {
        matches!(&self.role, Role::Leader(view) if view.has_enough(self.isr_min))
    }

    fn is_replicated(&self) -> bool {
        matches!(&self.role, Role::Leader(view) if view.is_replicated())
    }

    /// Whether all in-sync replicas have what is before `end`, and whether they are enough.
    fn committed(&self, end: Offset) -> (bool, bool) {
        (self.log.high_watermark() >= end, self.has_enough_in_sync())
    }

    /// Advances the high watermark, and returns its previous value if it has moved.
    fn commit(&mut self) -> Option<Offset> {
        let Role::Leader(view) = &self.role else { return None };
        let log = &mut self.log;
        let own = LeaderLog {
            end: log.log_end_offset(),
            recovery_point: log.recovery_point(),
            is_flush_due: log.unflushed_count() >= log.config().flush_messages,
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
    #[error("fewer replicas are in sync than min.insync.replicas asks for")]
    NotEnoughReplicas,
    #[error(transparent)]
    Append(#[from] AppendError),
}

impl PartitionError {
    /// What the client is answered.
    pub(crate) fn code(&self) -> ErrorCode {
        match self {
            PartitionError::NotLeader => ErrorCode::NotLeaderOrFollower,
            PartitionError::NotEnoughReplicas => ErrorCode::NotEnoughReplicas,
            PartitionError::Append(error) => error.code(),
        }
    }
}

#[cfg(test)]
mod tests;

//! The guard of a partition's lock, which reports changes when it is released, and what a fetch does under it.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use env::{Disk, Env};
use model::{BrokerEpoch, Instant, NodeId, Offset};
use parking_lot::MutexGuard;
use storage::Log;

use super::{FollowedLeader, Partition, PartitionError, PartitionState, Role};
use crate::context::STALL_CHECK_INTERVAL;
use crate::logs::{LogOwner, is_directory_stalled, responsive};
use crate::replicas::purgatory::WaiterList;
use crate::replicas::watch::{Changes, Interest, Position};

/// A locked partition.
pub(in crate::replicas) struct Locked<'a, E: Env> {
    partition: &'a Partition<E>,
    state: MutexGuard<'a, PartitionState<E>>,
    /// Dropped after the lock is released.
    to_wake: WakeOnDrop<'a>,
}

struct WakeOnDrop<'a>(Option<&'a WaiterList>);

impl Drop for WakeOnDrop<'_> {
    fn drop(&mut self) {
        self.0.into_iter().for_each(WaiterList::wake_all);
    }
}

/// The log start offset, last stable offset and high watermark at the last release of the lock.
#[derive(Default)]
pub(super) struct PublishedOffsets([AtomicI64; 3]);

impl<E: Env> Partition<E> {
    pub(super) fn lock(&self) -> Locked<'_, E> {
        let state = self.state.lock();
        state.log.env().disk().simulate_blocking(state.log.dir());
        self.locked(state)
    }

    /// `None` while a disk call under the lock is stalled.
    pub(in crate::replicas) fn try_lock(&self) -> Option<Locked<'_, E>> {
        let state = self.state.try_lock()?;
        (!state.log.env().disk().simulates_stall(state.log.dir())).then(|| self.locked(state))
    }

    fn locked<'a>(&'a self, state: MutexGuard<'a, PartitionState<E>>) -> Locked<'a, E> {
        Locked { partition: self, state, to_wake: WakeOnDrop(None) }
    }

    /// Runs `operation` under the lock, unless that is stalled for longer than `limit`.
    pub(crate) fn with_within<R>(&self, limit: Duration, operation: impl FnOnce(&Log<E>) -> R) -> Option<R> {
        self.state.try_lock_for(limit).map(|state| operation(&state.log))
    }

    /// Runs `operation` under the lock, unless a write would stall: this partition's lock or its whole directory does.
    pub(crate) fn if_writable<R>(&self, operation: impl FnOnce(&Log<E>) -> R) -> Option<R> {
        self.try_with(|log| (!is_directory_stalled(log)).then(|| operation(log))).flatten()
    }

    /// Waits until the lock is not stalled, without occupying a thread.
    pub(crate) async fn readable(&self, env: &E) {
        responsive(env, self).await;
    }

    /// Waits until a write would not stall, without occupying a thread. The wait ends if this node does not lead.
    pub(crate) async fn writable(&self, env: &E) -> Result<(), PartitionError> {
        while self.if_writable(|_| ()).is_none() {
            self.leader_epoch().ok_or(PartitionError::NotLeader)?;
            env.sleep(STALL_CHECK_INTERVAL).await;
        }
        Ok(())
    }

    /// The log start offset, last stable offset and high watermark, for when the lock is stalled.
    pub(in crate::replicas) fn published_offsets(&self) -> [Offset; 3] {
        self.published.0.each_ref().map(|offset| Offset(offset.load(Ordering::Acquire)))
    }
}

impl<E: Env> Locked<'_, E> {
    pub(in crate::replicas) fn log(&mut self) -> &mut Log<E> {
        &mut self.state.log
    }

    /// Reports the next change to `changes`, with `token`.
    pub(in crate::replicas) fn watch(&mut self, changes: &Arc<Changes>, interest: Interest, token: u64) {
        self.publish();
        self.state.watches.add(changes, interest, token);
    }

    /// Advances the high watermark. The requests that wait for it are woken when the lock is released.
    pub(super) fn commit(&mut self) {
        if self.state.advance_high_watermark().is_some() {
            self.to_wake.0 = Some(&self.partition.waiters);
        }
    }

    /// Records a fetch from a follower whose log covers `log`, and whose log directory may be full. Returns whether that
    /// added it to the maximal ISR, or `None` if it is not a replica or its broker epoch is stale.
    pub(in crate::replicas) fn on_follower_fetch(
        &mut self,
        follower: (NodeId, BrokerEpoch),
        (log, is_full): (Range<Offset>, bool),
        now: Instant,
        may_join: impl FnOnce() -> bool,
    ) -> Option<bool> {
        let high_watermark = self.state.log.high_watermark();
        let leader_end = self.state.log.log_end_offset();
        let Role::Leader(view) = &mut self.state.role else { return None };
        let has_start_changed = view.on_fetch(follower, log, leader_end, now)?;
        view.set_follower_full(follower.0, is_full);

        let joins = view.add_to_maximal_isr(follower.0, high_watermark, may_join);
        self.commit();
        if has_start_changed {
            // DeleteRecords requests wait for the follower's log start offset.
            self.to_wake.0 = Some(&self.partition.waiters);
        }
        Some(joins)
    }

    /// Whether the high watermark is new to a follower, which must then get a response at once. From the first call on,
    /// each commit wakes the followers' fetches.
    pub(in crate::replicas) fn announce_high_watermark(&mut self, follower: NodeId) -> bool {
        let PartitionState { log, announced, .. } = &mut *self.state;
        let high_watermark = log.high_watermark();
        let Some((_, known)) = announced.iter_mut().find(|(id, _)| *id == follower) else {
            announced.push((follower, high_watermark));
            return true;
        };
        std::mem::replace(known, high_watermark) != high_watermark
    }

    /// Whether this node leads, and the follower is in the ISR.
    pub(in crate::replicas) fn is_in_sync(&self, follower: NodeId) -> bool {
        matches!(&self.state.role, Role::Leader(view) if view.is_in_sync(follower))
    }

    /// The follower among `nodes` that a consumer should read `offset` from, instead of this leader.
    pub(in crate::replicas) fn readable_follower(&self, offset: Offset, nodes: &[NodeId]) -> Option<NodeId> {
        let Role::Leader(view) = &self.state.role else { return None };
        view.readable_follower(offset, nodes)
    }

    /// The offset up to which a follower whose log directory is full gets records, if a marker needs it to have them.
    pub(in crate::replicas) fn end_for_full_follower(&self, follower: NodeId) -> Option<Offset> {
        let Role::Leader(view) = &self.state.role else { return None };
        view.end_for_full_follower(follower, self.state.log.space().is_full(), self.state.isr_min)
    }

    /// The leader that this node follows, if any.
    pub(in crate::replicas) fn following(&self) -> Option<FollowedLeader> {
        let Role::Follower(following) = self.state.role else { return None };
        Some(following)
    }

    /// The ISR to request from the controller and the partition epoch, if a request is needed.
    pub(in crate::replicas) fn next_isr(
        &mut self,
        lag_max: Duration,
        now: Instant,
        may_join: impl Fn(NodeId, BrokerEpoch) -> bool,
    ) -> Option<(Vec<(NodeId, BrokerEpoch)>, i32)> {
        self.count_idle_fetches();
        let PartitionState { log, role, isr_min, refusals, .. } = &mut *self.state;
        refusals.remove_expired(now);
        let Role::Leader(view) = role else { return None };
        view.set_leader_full(log.space().is_full(), *isr_min, now);
        let next = view.next_isr(log.high_watermark(), log.log_end_offset(), lag_max, now, may_join);
        // The maximal ISR may have shrunk.
        self.commit();
        next
    }

    /// Whether the ISR needs no check until the partition changes.
    pub(in crate::replicas) fn is_isr_settled(&self) -> bool {
        match &self.state.role {
            Role::Leader(view) => {
                view.is_settled(self.state.log.log_end_offset()) && self.state.refusals.is_empty()
            }
            _ => true,
        }
    }

    /// Counts the fetches of the sessions that have left this partition out.
    fn count_idle_fetches(&mut self) {
        let PartitionState { role: Role::Leader(view), watches, .. } = &mut *self.state else { return };
        watches.idle_followers().for_each(|(id, fetched_at)| view.on_idle_fetch(id, fetched_at));
    }

    /// Reports what has changed since the last call.
    fn publish(&mut self) {
        let PartitionState { log, change_entry, role_version, checkpointed_start, .. } = &mut *self.state;
        // A truncation may have lowered the start.
        *checkpointed_start = log.log_start_offset().min(*checkpointed_start);
        change_entry.update(self.partition.key(), log, *role_version);

        let log = &self.state.log;
        let now = Position {
            role_version: self.state.role_version,
            log_start: log.log_start_offset(),
            log_end: log.log_end_offset(),
            high_watermark: log.high_watermark(),
            last_stable: log.last_stable_offset(),
            is_isr_settled: self.is_isr_settled(),
            announces_commits: !self.state.announced.is_empty(),
        };

        let before = std::mem::replace(&mut self.state.position, now);
        if before == now {
            return;
        }

        // In the opposite order of the reads, so that a reader never sees one offset pass the next.
        let published =
            self.partition.published.0.iter().zip([now.log_start, now.last_stable, now.high_watermark]);
        published.rev().for_each(|(published, offset)| published.store(offset.0, Ordering::Release));

        let must_announce = now.announces_commits && before.high_watermark != now.high_watermark;
        if must_announce {
            self.partition.followers.wake_all();
        }
        if must_announce || (before.log_end, before.role_version) != (now.log_end, now.role_version) {
            self.count_idle_fetches();
        }

        self.state.watches.report(self.partition.key(), &before, &now);
    }
}

impl<E: Env> Drop for Locked<'_, E> {
    fn drop(&mut self) {
        self.publish();
    }
}

impl<E: Env> std::ops::Deref for Locked<'_, E> {
    type Target = PartitionState<E>;

    fn deref(&self) -> &PartitionState<E> {
        &self.state
    }
}

impl<E: Env> std::ops::DerefMut for Locked<'_, E> {
    fn deref_mut(&mut self) -> &mut PartitionState<E> {
        &mut self.state
    }
}

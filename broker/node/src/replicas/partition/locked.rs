//! The guard of a partition's lock, which publishes all changes when it is released.
//!
//! The guard compares the partition's [`Position`] with that at the previous release. It then updates the offsets that
//! can be read without the lock, and notifies the [watches](crate::replicas::watch). So code that changes the log or the
//! role does not need to know who depends on that.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use env::{Disk, Env};
use model::Offset;
use parking_lot::MutexGuard;
use storage::Log;

use super::{Partition, PartitionError, PartitionState};
use crate::context::STALL_CHECK_INTERVAL;
use crate::logs::{LogOwner, is_directory_stalled, responsive};
use crate::replicas::purgatory::WaiterList;
use crate::replicas::watch::{Changes, Interest, Position};

/// A locked partition.
pub(in crate::replicas) struct Locked<'a, E: Env> {
    partition: &'a Partition<E>,
    state: MutexGuard<'a, PartitionState<E>>,
    /// The requests to wake. This field comes after `state`, so that they find the lock released.
    to_wake: WakeOnDrop<'a>,
}

struct WakeOnDrop<'a>(Option<&'a WaiterList>);

impl Drop for WakeOnDrop<'_> {
    fn drop(&mut self) {
        if let Some(waiters) = self.0 {
            waiters.wake_all();
        }
    }
}

/// The error of an operation that does not wait while a disk call hangs under the partition's lock.
#[derive(Debug)]
pub(in crate::replicas) struct Stalled;

/// The offsets that a fetch response reports.
#[derive(Clone, Copy)]
pub(in crate::replicas) struct VisibleOffsets {
    pub(in crate::replicas) log_start: Offset,
    pub(in crate::replicas) last_stable: Offset,
    pub(in crate::replicas) high_watermark: Offset,
}

/// The [`VisibleOffsets`] at the last release of the lock.
///
/// They are stored from the highest to the lowest, and loaded the other way round. So a reader never sees one of them
/// pass the next while they grow.
#[derive(Default)]
pub(super) struct PublishedOffsets {
    log_start: AtomicI64,
    last_stable: AtomicI64,
    high_watermark: AtomicI64,
}

impl PublishedOffsets {
    fn store(&self, position: &Position) {
        self.high_watermark.store(position.high_watermark.0, Ordering::Release);
        self.last_stable.store(position.last_stable.0, Ordering::Release);
        self.log_start.store(position.log_start.0, Ordering::Release);
    }

    fn load(&self) -> VisibleOffsets {
        let log_start = Offset(self.log_start.load(Ordering::Acquire));
        let last_stable = Offset(self.last_stable.load(Ordering::Acquire));
        let high_watermark = Offset(self.high_watermark.load(Ordering::Acquire));
        VisibleOffsets { log_start, last_stable, high_watermark }
    }
}

impl<E: Env> Partition<E> {
    /// Locks the partition. While it is stalled, this occupies a thread.
    pub(super) fn lock(&self) -> Locked<'_, E> {
        let state = self.state.lock();
        state.log.env().disk().simulate_blocking(state.log.dir());
        self.locked(state)
    }

    /// Locks the partition, unless it is stalled.
    pub(in crate::replicas) fn try_lock(&self) -> Option<Locked<'_, E>> {
        let state = self.state.try_lock()?;
        if state.log.env().disk().simulates_stall(state.log.dir()) {
            return None;
        }
        Some(self.locked(state))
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
        let state = self.try_lock()?;
        if is_directory_stalled(&state.log) {
            return None;
        }
        Some(operation(&state.log))
    }

    /// Waits until the lock is not stalled, without occupying a thread.
    pub(crate) async fn readable(&self, env: &E) {
        responsive(env, self).await;
    }

    /// Waits until a write would not stall, without occupying a thread. The wait ends if this node does not lead.
    pub(crate) async fn writable(&self, env: &E) -> Result<(), PartitionError> {
        while self.if_writable(|_| ()).is_none() {
            if self.leader_epoch().is_none() {
                return Err(PartitionError::NotLeader);
            }
            env.sleep(STALL_CHECK_INTERVAL).await;
        }
        Ok(())
    }

    /// The offsets at the last release of the lock, which can be read while the partition is stalled.
    pub(in crate::replicas) fn published_offsets(&self) -> VisibleOffsets {
        self.published.load()
    }
}

impl<E: Env> Locked<'_, E> {
    pub(in crate::replicas) fn log(&mut self) -> &mut Log<E> {
        &mut self.state.log
    }

    /// Reports the next change to `changes`, with `token`.
    pub(in crate::replicas) fn watch(&mut self, changes: &Arc<Changes>, interest: Interest, token: u64) {
        // Changes that the caller has already seen must not end the new watch.
        self.publish();
        self.state.watches.add(changes, interest, token);
    }

    pub(in crate::replicas) fn visible_offsets(&self) -> VisibleOffsets {
        VisibleOffsets {
            log_start: self.log.log_start_offset(),
            last_stable: self.log.last_stable_offset(),
            high_watermark: self.log.high_watermark(),
        }
    }

    /// Wakes the partition's `waiters` once the lock is released.
    pub(super) fn wake_waiters_on_release(&mut self) {
        self.to_wake.0 = Some(&self.partition.waiters);
    }

    /// Reports what has changed since the last call.
    fn publish(&mut self) {
        let partition = self.partition;
        let state = &mut *self.state;
        debug_assert!(
            partition.leader_epoch().is_none() || state.role.leader().is_some(),
            "only a leader has a leader epoch"
        );

        // A truncation may have lowered the log start offset.
        state.checkpointed_start = state.checkpointed_start.min(state.log.log_start_offset());
        state.change_entry.update(partition.key(), &state.log, state.role_version);

        let before = state.position;
        let after = state.current_position();
        if before == after {
            return;
        }
        state.position = after;
        partition.published.store(&after);
        state.notes.follow(&before, &after);

        let must_announce = after.announces_commits && before.high_watermark != after.high_watermark;
        if must_announce {
            partition.followers.wake_all();
        }

        // The watches of idle followers know when those last fetched. Save that before the report ends them.
        let ends_follower_watches =
            must_announce || before.log_end != after.log_end || before.role_version != after.role_version;
        if ends_follower_watches {
            state.count_idle_fetches();
        }
        state.watches.report(partition.key(), &before, &after);
    }
}

impl<E: Env> PartitionState<E> {
    fn current_position(&self) -> Position {
        Position {
            role_version: self.role_version,
            log_start: self.log.log_start_offset(),
            log_end: self.log.log_end_offset(),
            high_watermark: self.log.high_watermark(),
            last_stable: self.log.last_stable_offset(),
            is_isr_settled: self.is_isr_settled(),
            announces_commits: !self.announced.is_empty(),
        }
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

//! The leader's high watermark, and the requests that wait for the followers.
//!
//! The high watermark is computed again after each append, follower fetch, flush, and change of the ISR or the config.
//! That it has passed a write's offsets is not enough to acknowledge the write. This node must also have led without
//! interruption since the append, or another leader's records may be at those offsets.

use std::ops::Range;
use std::task::Poll;

use env::Env;
use model::{ErrorCode, Instant, LeaderEpoch, NodeId, Offset};
use replication::{LeaderLog, LeaderView};

use super::{Locked, Partition, PartitionState};
use crate::replicas::purgatory::FetchWaiter;

impl<E: Env> Partition<E> {
    /// Whether this node leads, and its high watermark covers all that an earlier leader may have exposed to consumers.
    pub(crate) fn has_caught_up(&self) -> bool {
        let state = self.lock();
        state.role.leader().is_some_and(|view| view.has_caught_up(state.log.high_watermark()))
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
        let check = || {
            if !self.has_led_since(epoch) {
                return Poll::Ready(Err(ErrorCode::NotLeaderOrFollower));
            }

            let state = self.lock();
            if state.log.high_watermark() < end {
                Poll::Pending
            } else if state.has_min_isr() {
                Poll::Ready(Ok(()))
            } else {
                Poll::Ready(Err(ErrorCode::NotEnoughReplicasAfterAppend))
            }
        };
        self.wait_until(env, deadline, check).await
    }

    /// Waits until all live replicas have deleted the records before `start`, and returns the low watermark.
    pub(crate) async fn wait_for_low_watermark(
        &self,
        env: &E,
        start: Offset,
        deadline: Instant,
        is_live: impl Fn(NodeId) -> bool + Sync,
    ) -> Result<Offset, ErrorCode> {
        let check = || {
            let state = self.lock();
            let Some(view) = state.role.leader() else {
                return Poll::Ready(Err(ErrorCode::NotLeaderOrFollower));
            };

            let low_watermark = view.low_watermark(state.log.log_start_offset(), &is_live);
            if low_watermark >= start { Poll::Ready(Ok(low_watermark)) } else { Poll::Pending }
        };
        self.wait_until(env, deadline, check).await
    }

    /// Calls `check` after each change until it is ready. Fails with REQUEST_TIMED_OUT at the deadline.
    async fn wait_until<T>(
        &self,
        env: &E,
        deadline: Instant,
        check: impl Fn() -> Poll<Result<T, ErrorCode>>,
    ) -> Result<T, ErrorCode> {
        loop {
            // Register before the check, so that no later change is missed. No number of bytes ends this wait.
            let waiter = FetchWaiter::new(i64::MAX);
            self.waiters.add(&waiter);

            let checked = check();
            let time_left = deadline.saturating_since(env.now());
            if let Poll::Ready(result) = checked {
                return result;
            }
            if time_left.is_zero() {
                return Err(ErrorCode::RequestTimedOut);
            }

            env::timeout(env, time_left, waiter.woken()).await;
        }
    }
}

impl<E: Env> Locked<'_, E> {
    /// Advances the high watermark. The requests that wait for it are woken when the lock is released.
    pub(super) fn commit(&mut self) {
        if self.advance_high_watermark().is_some() {
            self.wake_waiters_on_release();
        }
    }
}

impl<E: Env> PartitionState<E> {
    /// Advances a leader's high watermark as far as possible. Returns the offsets that this has committed, if any.
    pub(super) fn advance_high_watermark(&mut self) -> Option<Range<Offset>> {
        let view = self.role.leader()?;
        let own_log = LeaderLog {
            end: self.log.log_end_offset(),
            recovery_point: self.log.recovery_point(),
            is_flush_due: self.log.needs_flush(),
        };
        let committable_end = view.high_watermark(own_log, self.isr_min)?;

        let previous = self.log.high_watermark();
        let has_advanced = self.log.update_high_watermark(committable_end);
        if !has_advanced {
            return None;
        }
        Some(previous..self.log.high_watermark())
    }

    /// Whether this node leads, and the ISR is large enough for `min.insync.replicas`.
    pub(super) fn has_min_isr(&self) -> bool {
        self.role.leader().is_some_and(|view| view.has_min_isr(self.isr_min))
    }

    /// Whether this node leads, and has followers.
    pub(super) fn is_replicated(&self) -> bool {
        self.role.leader().is_some_and(LeaderView::is_replicated)
    }
}

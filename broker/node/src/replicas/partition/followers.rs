//! What a leader learns from the fetches of its followers, and which ISR it therefore requests.
//!
//! [`replication::LeaderView`] keeps the followers' progress and decides. The functions here give it the log's offsets
//! under the partition's lock, and advance the high watermark after each change.
//!
//! The high watermark waits for the *maximal ISR*: the ISR in the metadata, plus each follower that the controller may
//! have added since. So every replica that the controller could elect has all committed records.

use std::ops::Range;
use std::time::Duration;

use env::Env;
use model::{BrokerEpoch, ErrorCode, Instant, NodeId, Offset};

use super::{Locked, Partition, PartitionState, Role, Stalled};
use crate::replicas::FollowerId;

/// What a fetch says about its follower.
pub(in crate::replicas) struct FollowerFetch {
    pub(in crate::replicas) follower: FollowerId,
    /// The offsets that the follower's log covers.
    pub(in crate::replicas) log: Range<Offset>,
    /// Whether the follower's log directory is full.
    pub(in crate::replicas) is_full: bool,
}

/// What a follower's fetch means for the ISR.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::replicas) enum IsrEffect {
    Unchanged,
    /// The follower has caught up and is in the maximal ISR now. The controller still has to add it.
    FollowerJoins,
}

/// An ISR to request from the controller.
pub(in crate::replicas) struct IsrProposal {
    pub(in crate::replicas) isr: Vec<(NodeId, BrokerEpoch)>,
    /// The version of the partition's metadata on which the proposal is based.
    pub(in crate::replicas) partition_epoch: i32,
}

/// The end of an AlterPartition request that is not known to have changed the ISR. A change arrives with the metadata.
#[derive(Clone, Copy)]
pub(in crate::replicas) enum IsrRequestOutcome {
    /// The controller already has the proposed ISR.
    Confirmed,
    /// The controller has refused a replica of the proposal.
    Rejected,
    /// The controller has refused, at this time, to take the leadership from a leader with a full disk.
    HandoverRefused(Instant),
    /// The request may have taken effect, or may still do so.
    Unknown,
}

impl<E: Env> Partition<E> {
    pub(in crate::replicas) fn on_isr_request_ended(
        &self,
        outcome: IsrRequestOutcome,
    ) -> Result<(), Stalled> {
        let mut state = self.try_lock().ok_or(Stalled)?;
        let Role::Leader(view) = &mut state.role else { return Ok(()) };

        match outcome {
            IsrRequestOutcome::Confirmed => view.on_isr_confirmed(),
            IsrRequestOutcome::Rejected => view.on_isr_rejected(),
            IsrRequestOutcome::HandoverRefused(time) => view.on_handover_refused(time),
            IsrRequestOutcome::Unknown => view.on_isr_outcome_unknown(),
        }

        // The maximal ISR may have shrunk.
        state.commit();
        Ok(())
    }
}

impl<E: Env> Locked<'_, E> {
    /// Records a follower's progress. `may_join` says whether the controller would accept its broker into the ISR.
    ///
    /// Fails if this node does not lead, the sender has no replica, or its broker epoch is stale.
    pub(in crate::replicas) fn on_follower_fetch(
        &mut self,
        fetch: FollowerFetch,
        now: Instant,
        may_join: impl FnOnce() -> bool,
    ) -> Result<IsrEffect, ErrorCode> {
        let FollowerId { node_id, broker_epoch } = fetch.follower;
        let high_watermark = self.log.high_watermark();
        let leader_end = self.log.log_end_offset();
        let Role::Leader(view) = &mut self.role else { return Err(ErrorCode::NotLeaderOrFollower) };

        let recorded = view.on_fetch((node_id, broker_epoch), fetch.log, leader_end, now);
        let has_start_changed = recorded.ok_or(ErrorCode::NotLeaderOrFollower)?;
        view.set_follower_full(node_id, fetch.is_full);
        let joins = view.add_to_maximal_isr(node_id, high_watermark, may_join);

        self.commit();
        if has_start_changed {
            // DeleteRecords requests wait for the follower's log start offset.
            self.wake_waiters_on_release();
        }
        Ok(if joins { IsrEffect::FollowerJoins } else { IsrEffect::Unchanged })
    }

    /// The periodic check of a leader. Returns the ISR to request, if a request is needed.
    pub(in crate::replicas) fn propose_isr(
        &mut self,
        lag_max: Duration,
        now: Instant,
        may_join: impl Fn(NodeId, BrokerEpoch) -> bool,
    ) -> Option<IsrProposal> {
        self.count_idle_fetches();
        // Refused batches have no timer of their own.
        self.refusals.remove_expired(now);

        let PartitionState { log, role, isr_min, .. } = &mut **self;
        let Role::Leader(view) = role else { return None };
        view.set_leader_full(log.space().is_full(), *isr_min, now);
        let proposal = view.next_isr(log.high_watermark(), log.log_end_offset(), lag_max, now, may_join);

        // The maximal ISR may have shrunk.
        self.commit();
        proposal.map(|(isr, partition_epoch)| IsrProposal { isr, partition_epoch })
    }
}

impl<E: Env> PartitionState<E> {
    /// Whether [`Locked::propose_isr`] has nothing to do until the partition changes.
    pub(in crate::replicas) fn is_isr_settled(&self) -> bool {
        let Some(view) = self.role.leader() else { return true };
        view.is_settled(self.log.log_end_offset()) && self.refusals.is_empty()
    }

    /// Whether this node leads, and the follower is in the ISR.
    pub(in crate::replicas) fn is_in_sync(&self, follower: NodeId) -> bool {
        self.role.leader().is_some_and(|view| view.is_in_sync(follower))
    }

    /// The follower among `nodes` that a consumer should read `offset` from, instead of this leader.
    pub(in crate::replicas) fn readable_follower(&self, offset: Offset, nodes: &[NodeId]) -> Option<NodeId> {
        self.role.leader()?.readable_follower(offset, nodes)
    }

    /// The offset up to which a follower whose log directory is full gets records, if a marker needs it to have them.
    pub(in crate::replicas) fn end_for_full_follower(&self, follower: NodeId) -> Option<Offset> {
        self.role.leader()?.end_for_full_follower(follower, self.log.space().is_full(), self.isr_min)
    }

    /// Records that a follower is sent the high watermark, and returns whether that is new to it. From the first call
    /// on, each commit wakes the followers' fetches.
    pub(in crate::replicas) fn announce_high_watermark(&mut self, follower: NodeId) -> bool {
        let high_watermark = self.log.high_watermark();
        let Some((_, announced)) = self.announced.iter_mut().find(|(id, _)| *id == follower) else {
            self.announced.push((follower, high_watermark));
            return true;
        };

        let is_new = *announced != high_watermark;
        *announced = high_watermark;
        is_new
    }

    /// Credits each follower for which this partition is idle with the last fetch of its session. Such a fetch does not
    /// visit the partition, so the follower would otherwise seem to lag.
    pub(super) fn count_idle_fetches(&mut self) {
        let Role::Leader(view) = &mut self.role else { return };
        for (follower, fetched_at) in self.watches.idle_followers() {
            view.on_idle_fetch(follower, fetched_at);
        }
    }
}

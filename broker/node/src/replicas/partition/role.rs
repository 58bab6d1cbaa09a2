//! Changes of a partition's role and configuration. None waits for a stalled lock: it returns `false` instead.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use env::Env;
use image::PartitionRegistration;
use model::{Instant, LeaderEpoch, NodeId};
use replication::{Assignment, LeaderView};
use storage::LogConfig;

use super::{FollowedLeader, NOT_LEADING, Partition, Role};

impl<E: Env> Partition<E> {
    /// Becomes the leader, or updates the replicas and the ISR if this node already leads.
    pub(crate) fn lead(
        &self,
        own_id: NodeId,
        registration: &PartitionRegistration,
        isr_min: usize,
        now: Instant,
    ) -> bool {
        let assignment = Assignment {
            replicas: registration.replicas.clone(),
            isr: registration.isr.clone(),
            partition_epoch: registration.partition_epoch,
        };
        let epoch = registration.leader_epoch;
        let Some(mut state) = self.try_lock() else { return false };
        let log_end = state.log.log_end_offset();
        if self.leader_epoch().is_none() {
            self.led_since.store(epoch.0, Ordering::Release);
        }

        match &mut state.role {
            Role::Leader(view) if self.leader_epoch() == Some(epoch) => {
                view.reassign(assignment, log_end, now)
            }
            role => *role = Role::Leader(LeaderView::new(own_id, assignment, log_end, now)),
        }

        state.isr_min = isr_min;
        state.on_role_changed();
        state.log.assign_leader_epoch(epoch);
        self.followed_epoch.store(NOT_LEADING, Ordering::Release);
        self.leader_epoch.store(epoch.0, Ordering::Release);
        state.commit();
        true
    }

    /// Becomes a follower of `leader`.
    pub(crate) fn follow(&self, leader: NodeId, epoch: LeaderEpoch) -> bool {
        let following = FollowedLeader { leader, epoch };
        self.follows(following) || self.stop_leading(Role::Follower(following), epoch.0)
    }

    /// Stops leading or following.
    pub(crate) fn resign(&self) -> bool {
        self.stop_leading(Role::Idle, NOT_LEADING)
    }

    fn stop_leading(&self, role: Role, followed_epoch: i32) -> bool {
        let Some(mut state) = self.try_lock() else {
            self.depose();
            return false;
        };
        state.role = role;
        state.on_role_changed();
        self.leader_epoch.store(NOT_LEADING, Ordering::Release);
        self.followed_epoch.store(followed_epoch, Ordering::Release);
        drop(state);
        self.wake_all();
        true
    }

    /// Makes requests fail as on a former leader, although the role cannot change yet. The append that holds the lock
    /// ends as one of a leader that has not seen the new metadata, and is not acknowledged with `acks=all`.
    pub(super) fn depose(&self) {
        if self.leader_epoch.swap(NOT_LEADING, Ordering::AcqRel) != NOT_LEADING {
            self.wake_all();
        }
    }

    /// The leader that this node follows, if any.
    pub(crate) fn following(&self) -> Option<FollowedLeader> {
        self.lock().following()
    }

    /// Whether this node still follows in the same epoch. May be called under the lock.
    pub(crate) fn follows(&self, following: FollowedLeader) -> bool {
        self.followed_epoch.load(Ordering::Acquire) == following.epoch.0
    }

    /// Applies a new topic config.
    pub(crate) fn reconfigure(&self, config: Arc<LogConfig>, isr_min: usize) -> bool {
        mistakes::inject!(MetadataWaitsForAStalledPartition => drop(self.lock()));
        let Some(mut state) = self.try_lock() else { return false };
        state.log.set_config(config);
        state.isr_min = isr_min;
        state.on_role_changed();
        state.commit();
        true
    }
}

//! Whether this node leads or follows a partition, and in which epoch.
//!
//! The role is under the partition's lock. Its epoch is copied to an atomic, so that it can be checked with or without
//! the lock. No change of the role waits for a stalled lock: it fails with [`Stalled`], and the caller repeats it later.
//! A leadership still ends at once, because clearing the atomic makes all requests fail.

use std::cmp;
use std::sync::Arc;
use std::sync::atomic::{AtomicI32, Ordering};

use env::Env;
use image::PartitionRegistration;
use model::{ErrorCode, Instant, LeaderEpoch, NodeId};
use replication::{Assignment, LeaderView};
use storage::LogConfig;

use super::{Partition, PartitionState, Stalled};

/// This node's role for the partition.
pub(super) enum Role {
    /// There is no leader, this node may not lead yet, or the replica is being removed.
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

/// A leader epoch, or [`LeaderEpoch::NONE`], that can be read without the partition's lock.
pub(super) struct AtomicEpoch(AtomicI32);

/// Queries of the role. All but [`Partition::following`] take no lock, and so may be called under it.
impl<E: Env> Partition<E> {
    /// The epoch in which this node leads.
    pub(crate) fn leader_epoch(&self) -> Option<LeaderEpoch> {
        self.leader_epoch.get()
    }

    /// The epoch in which this node leads or follows; `None` if it has no role.
    pub(in crate::replicas) fn role_epoch(&self) -> Option<LeaderEpoch> {
        self.leader_epoch().or_else(|| self.followed_epoch.get())
    }

    /// Whether this node has led without interruption since `epoch`. A new epoch may have the same leader.
    pub(super) fn has_led_since(&self, epoch: LeaderEpoch) -> bool {
        self.leader_epoch().is_some() && self.led_since.load() <= epoch
    }

    /// Checks that this node leads, and that the client's epoch matches unless it is [`LeaderEpoch::NONE`].
    pub(crate) fn check_leader(&self, client_epoch: LeaderEpoch) -> Result<LeaderEpoch, ErrorCode> {
        check_epoch(self.leader_epoch(), client_epoch)
    }

    /// Like [`Partition::check_leader`], but a follower passes too.
    pub(crate) fn check_replica(&self, client_epoch: LeaderEpoch) -> Result<LeaderEpoch, ErrorCode> {
        check_epoch(self.role_epoch(), client_epoch)
    }

    /// Whether this node still follows in the same epoch.
    pub(crate) fn follows(&self, following: FollowedLeader) -> bool {
        self.followed_epoch.load() == following.epoch
    }

    /// The leader that this node follows, if any.
    pub(crate) fn following(&self) -> Option<FollowedLeader> {
        self.lock().following()
    }
}

/// Changes of the role and the config.
impl<E: Env> Partition<E> {
    /// Becomes the leader, or updates the replicas and the ISR if this node already leads.
    pub(in crate::replicas) fn lead(
        &self,
        own_id: NodeId,
        registration: &PartitionRegistration,
        isr_min: usize,
        now: Instant,
    ) -> Result<(), Stalled> {
        assert_eq!(registration.leader, own_id, "only the elected replica leads");
        let epoch = registration.leader_epoch;
        let assignment = Assignment {
            replicas: registration.replicas.clone(),
            isr: registration.isr.clone(),
            partition_epoch: registration.partition_epoch,
        };

        let mut state = self.try_lock().ok_or(Stalled)?;
        if self.leader_epoch().is_none() {
            self.led_since.store(epoch);
        }

        // What the followers have reported is valid only within one epoch.
        let log_end = state.log.log_end_offset();
        if let Role::Leader(view) = &mut state.role
            && self.leader_epoch() == Some(epoch)
        {
            view.reassign(assignment, log_end, now);
        } else {
            state.role = Role::Leader(LeaderView::new(own_id, assignment, log_end, now));
        }

        state.isr_min = isr_min;
        state.on_role_changed();
        state.log.assign_leader_epoch(epoch);
        self.followed_epoch.store(LeaderEpoch::NONE);
        self.leader_epoch.store(epoch);

        // A smaller ISR may commit more.
        state.commit();
        Ok(())
    }

    /// Becomes a follower of `leader`.
    pub(in crate::replicas) fn follow(&self, leader: NodeId, epoch: LeaderEpoch) -> Result<(), Stalled> {
        let following = FollowedLeader { leader, epoch };
        if self.follows(following) {
            return Ok(());
        }
        self.step_down(Role::Follower(following), epoch)
    }

    /// Stops leading or following.
    pub(in crate::replicas) fn resign(&self) -> Result<(), Stalled> {
        self.step_down(Role::Idle, LeaderEpoch::NONE)
    }

    /// Applies a new topic config.
    pub(in crate::replicas) fn reconfigure(
        &self,
        config: Arc<LogConfig>,
        isr_min: usize,
    ) -> Result<(), Stalled> {
        mistakes::inject!(MetadataWaitsForAStalledPartition => drop(self.lock()));
        let mut state = self.try_lock().ok_or(Stalled)?;

        state.log.set_config(config);
        state.isr_min = isr_min;
        state.on_role_changed();
        state.commit();
        Ok(())
    }

    /// Takes a role other than the leader's. Even after an error, this node no longer leads.
    fn step_down(&self, role: Role, followed_epoch: LeaderEpoch) -> Result<(), Stalled> {
        let Some(mut state) = self.try_lock() else {
            self.depose();
            return Err(Stalled);
        };

        state.role = role;
        state.on_role_changed();
        self.leader_epoch.store(LeaderEpoch::NONE);
        self.followed_epoch.store(followed_epoch);
        drop(state);

        self.wake_all();
        Ok(())
    }

    /// Makes requests fail as on a former leader, although the role cannot change yet.
    ///
    /// An append that holds the lock still completes, as it would on a leader that has not seen the new metadata. It is
    /// not acknowledged with `acks=all`.
    fn depose(&self) {
        let was_leader = self.leader_epoch.take() != LeaderEpoch::NONE;
        if was_leader {
            self.wake_all();
        }
    }

    fn wake_all(&self) {
        self.waiters.wake_all();
        self.followers.wake_all();
    }
}

impl<E: Env> PartitionState<E> {
    /// The leader that this node follows, if any.
    pub(in crate::replicas) fn following(&self) -> Option<FollowedLeader> {
        match self.role {
            Role::Follower(following) => Some(following),
            Role::Idle | Role::Leader(_) => None,
        }
    }

    fn on_role_changed(&mut self) {
        self.role_version = self.role_version.wrapping_add(1);
        self.announced.clear();
    }
}

impl Role {
    /// What the leader knows of its followers, if this is the leader's role.
    pub(super) fn leader(&self) -> Option<&LeaderView> {
        match self {
            Self::Leader(view) => Some(view),
            Self::Idle | Self::Follower(_) => None,
        }
    }
}

impl AtomicEpoch {
    pub(super) fn none() -> Self {
        Self(AtomicI32::new(LeaderEpoch::NONE.0))
    }

    fn get(&self) -> Option<LeaderEpoch> {
        let epoch = self.load();
        if epoch.0 >= 0 { Some(epoch) } else { None }
    }

    fn load(&self) -> LeaderEpoch {
        LeaderEpoch(self.0.load(Ordering::Acquire))
    }

    fn store(&self, epoch: LeaderEpoch) {
        self.0.store(epoch.0, Ordering::Release);
    }

    fn take(&self) -> LeaderEpoch {
        LeaderEpoch(self.0.swap(LeaderEpoch::NONE.0, Ordering::AcqRel))
    }
}

fn check_epoch(own_epoch: Option<LeaderEpoch>, client_epoch: LeaderEpoch) -> Result<LeaderEpoch, ErrorCode> {
    let own_epoch = own_epoch.ok_or(ErrorCode::NotLeaderOrFollower)?;
    if client_epoch == LeaderEpoch::NONE {
        return Ok(own_epoch);
    }

    match client_epoch.cmp(&own_epoch) {
        cmp::Ordering::Less => Err(ErrorCode::FencedLeaderEpoch),
        cmp::Ordering::Equal => Ok(own_epoch),
        cmp::Ordering::Greater => Err(ErrorCode::UnknownLeaderEpoch),
    }
}

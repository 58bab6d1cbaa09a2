//! Share sessions: the partitions that a member fetches from this broker.
//!
//! A member has at most one session on a broker. Each of its requests carries the next epoch, and names only the
//! partitions to add or forget. A session ends when the member closes it, or with the connection that opened it. Either
//! way the member's records are released at once, so other members need not wait for the locks to expire.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};

use controller::config::broker_settings;
use env::Env;
use model::ErrorCode;
use share::{ShareError, ShareKey};

use super::memory::MemoryCharge;
use super::{PartitionId, Shares};

/// The epoch of the request that opens a session.
pub(crate) const INITIAL_EPOCH: i32 = 0;
/// The epoch of the request that closes a session.
pub(crate) const FINAL_EPOCH: i32 = -1;

/// The memory of a session without partitions.
const SESSION_BYTES: usize = 512;
/// The memory of each partition in a session.
const PARTITION_BYTES: usize = 64;

const LIMIT_REACHED: ShareError = ShareError::new(
    ErrorCode::ShareSessionLimitReached,
    "The broker has no room for this share session. Raise group.share.max.share.sessions, or its memory limit.",
);
const NOT_FOUND: ShareError =
    ShareError::new(ErrorCode::ShareSessionNotFound, "The member has no share session.");
const WRONG_EPOCH: ShareError =
    ShareError::new(ErrorCode::InvalidShareSessionEpoch, "The share session has another epoch.");

/// A member of a share group, as it names itself in its requests.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Member {
    pub(crate) group_id: Arc<str>,
    pub(crate) id: Arc<str>,
}

impl Member {
    /// The key of the member's group in a partition.
    pub(super) fn key(&self, partition: PartitionId) -> ShareKey {
        ShareKey {
            group_id: Arc::clone(&self.group_id),
            topic_id: partition.topic_id,
            partition: partition.index,
        }
    }
}

#[derive(Default)]
pub(super) struct Sessions {
    by_member: BTreeMap<Member, Session>,
    last_owner_id: u64,
}

struct Session {
    owner_id: u64,
    /// The epoch that the next request must have.
    expected_epoch: i32,
    partitions: BTreeSet<PartitionId>,
    charge: MemoryCharge,
}

/// A guard that a connection holds. Dropping it ends the sessions that the connection has opened.
pub(crate) struct SessionOwner<E: Env> {
    shares: Weak<Shares<E>>,
    id: u64,
}

impl<E: Env> Drop for SessionOwner<E> {
    fn drop(&mut self) {
        let Some(shares) = self.shares.upgrade() else { return };

        let mut sessions = shares.sessions.lock();
        let ended: Vec<_> =
            sessions.by_member.extract_if(.., |_, session| session.owner_id == self.id).collect();
        drop(sessions);

        for (member, _) in &ended {
            shares.release_member_locks(member);
        }
    }
}

impl<E: Env> Shares<E> {
    pub(crate) fn new_session_owner(self: &Arc<Self>) -> SessionOwner<E> {
        let mut sessions = self.sessions.lock();
        sessions.last_owner_id += 1;
        SessionOwner { shares: Arc::downgrade(self), id: sessions.last_owner_id }
    }

    /// Opens an empty session. If that replaces an earlier one, the member keeps its locks.
    pub(crate) fn open_session(&self, member: &Member, owner: &SessionOwner<E>) -> Result<(), ShareError> {
        let count_max = self
            .replicas
            .node
            .setting(&self.replicas.metadata.image(), broker_settings::GROUP_SHARE_MAX_SHARE_SESSIONS);
        let sessions = &mut self.sessions.lock().by_member;
        if sessions.len() as u64 >= count_max && !sessions.contains_key(member) {
            return Err(LIMIT_REACHED);
        }

        let session = Session {
            owner_id: owner.id,
            expected_epoch: INITIAL_EPOCH,
            partitions: BTreeSet::new(),
            charge: self.memory.new_charge(),
        };
        sessions.insert(member.clone(), session);
        Ok(())
    }

    /// Applies a request to the member's session, and returns the partitions in the order in which to fetch them.
    ///
    /// [`FINAL_EPOCH`] changes nothing here: the caller closes the session after it has stored the acknowledgements.
    pub(crate) fn update_session(
        &self,
        member: &Member,
        epoch: i32,
        named: &[PartitionId],
        forgotten: &[PartitionId],
    ) -> Result<Vec<PartitionId>, ShareError> {
        let mut sessions = self.sessions.lock();
        let session = sessions.by_member.get_mut(member).ok_or(NOT_FOUND)?;
        if epoch == FINAL_EPOCH {
            return Ok(Vec::new());
        }
        if epoch != session.expected_epoch {
            return Err(WRONG_EPOCH);
        }

        session.expected_epoch = next_epoch(epoch);
        let added = session.update_partitions(named, forgotten);

        let size_bytes = SESSION_BYTES + member.group_id.len() + session.partitions.len() * PARTITION_BYTES;
        if !self.memory.allows(&session.charge, size_bytes) {
            drop(sessions);
            self.close_session(member);
            return Err(LIMIT_REACHED);
        }
        session.charge.set(size_bytes);
        let mut partitions: Vec<_> = session.partitions.iter().copied().collect();
        drop(sessions);

        // The group's offsets may have been reset while it had no members. Leaders are not notified of that, so an
        // idle share partition is loaded again when a member starts to use it.
        for id in added {
            if let Some(partition) = self.find_partition(&member.key(id)) {
                partition.close_if_idle();
            }
        }

        // Start at a random partition. Acknowledgements also advance the epoch, so rotating by epoch could starve half
        // the partitions.
        let first = self.env().random_u64() as usize % partitions.len().max(1);
        partitions.rotate_left(first);
        Ok(partitions)
    }

    /// Ends the member's session, and releases its records.
    pub(crate) fn close_session(&self, member: &Member) {
        self.sessions.lock().by_member.remove(member);
        self.release_member_locks(member);
    }

    /// Whether the session of a fetch with this epoch is still open. A session that replaces it starts at a lower epoch.
    pub(super) fn is_session_open(&self, member: &Member, fetch_epoch: i32) -> bool {
        let sessions = self.sessions.lock();
        sessions
            .by_member
            .get(member)
            .is_some_and(|session| session.expected_epoch >= next_epoch(fetch_epoch))
    }
}

impl Session {
    /// Adds and removes partitions. Returns those of `named` that the session did not have.
    fn update_partitions(&mut self, named: &[PartitionId], forgotten: &[PartitionId]) -> Vec<PartitionId> {
        let mut added = Vec::new();
        for &id in named {
            if self.partitions.insert(id) {
                added.push(id);
            }
        }

        for id in forgotten {
            self.partitions.remove(id);
        }
        added
    }
}

/// Epochs wrap around to 1, because 0 opens a session.
fn next_epoch(epoch: i32) -> i32 {
    epoch.checked_add(1).unwrap_or(1)
}

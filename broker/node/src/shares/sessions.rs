//! Share sessions: the partitions that a member fetches from this broker. A session ends with the connection that opened it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};

use env::Env;
use model::ErrorCode;
use share::{Refusal, ShareKey};

use super::{Charge, PartitionId, Shares};

/// The epoch that opens a session.
pub(crate) const INITIAL_EPOCH: i32 = 0;
/// The epoch that closes one.
pub(crate) const FINAL_EPOCH: i32 = -1;
const SESSION_BYTES: usize = 512;
const PARTITION_BYTES: usize = 64;

const FULL: Refusal = (
    ErrorCode::ShareSessionLimitReached,
    "The broker has no room for this share session. Raise group.share.max.share.sessions, or its memory limit.",
);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Member {
    pub(crate) group_id: Arc<str>,
    pub(crate) id: Arc<str>,
}

impl Member {
    pub(super) fn key(&self, (topic_id, partition): PartitionId) -> ShareKey {
        ShareKey { group_id: Arc::clone(&self.group_id), topic_id, partition }
    }
}

#[derive(Default)]
pub(super) struct Sessions {
    by_member: BTreeMap<Member, Session>,
    owner_count: u64,
}

struct Session {
    owner: u64,
    /// That of the next request.
    epoch: i32,
    partitions: BTreeSet<PartitionId>,
    charge: Charge,
}

/// Belongs to a connection. Dropping it ends the sessions that the connection has opened.
pub(crate) struct SessionOwner<E: Env>(Weak<Shares<E>>, u64);

impl<E: Env> Drop for SessionOwner<E> {
    fn drop(&mut self) {
        let Some(shares) = self.0.upgrade() else { return };
        let ended = Vec::from_iter(
            shares.sessions.lock().by_member.extract_if(.., |_, session| session.owner == self.1),
        );
        ended.iter().for_each(|(member, _)| shares.release(member));
    }
}

fn next(epoch: i32) -> i32 {
    epoch.checked_add(1).unwrap_or(1)
}

impl<E: Env> Shares<E> {
    pub(crate) fn new_owner(self: &Arc<Self>) -> SessionOwner<E> {
        let mut sessions = self.sessions.lock();
        sessions.owner_count += 1;
        SessionOwner(Arc::downgrade(self), sessions.owner_count)
    }

    /// Replaces the member's session, and keeps its locks.
    pub(crate) fn open_session(&self, member: &Member, owner: &SessionOwner<E>) -> Result<(), Refusal> {
        let count_max =
            self.replicas.node.setting(&self.replicas.metadata.image(), "group.share.max.share.sessions");
        let all = &mut self.sessions.lock().by_member;
        if all.len() as u64 >= count_max && !all.contains_key(member) {
            return Err(FULL);
        }
        all.insert(
            member.clone(),
            Session {
                owner: owner.1,
                epoch: INITIAL_EPOCH,
                partitions: BTreeSet::new(),
                charge: self.charge(),
            },
        );
        Ok(())
    }

    /// Advances the session's epoch and returns its partitions, from a random one on.
    pub(crate) fn update_session(
        &self,
        member: &Member,
        epoch: i32,
        named: &[PartitionId],
        forgotten: &[PartitionId],
    ) -> Result<Vec<PartitionId>, Refusal> {
        let mut sessions = self.sessions.lock();
        let session = sessions
            .by_member
            .get_mut(member)
            .ok_or((ErrorCode::ShareSessionNotFound, "The member has no share session."))?;
        if epoch == FINAL_EPOCH {
            return Ok(Vec::new());
        }
        if epoch != session.epoch {
            return Err((ErrorCode::InvalidShareSessionEpoch, "The share session has another epoch."));
        }
        session.epoch = next(epoch);
        let added = Vec::from_iter(named.iter().filter(|id| session.partitions.insert(**id)));
        forgotten.iter().for_each(|id| _ = session.partitions.remove(id));
        let size_bytes = SESSION_BYTES + member.group_id.len() + session.partitions.len() * PARTITION_BYTES;
        if size_bytes > session.charge.1 && !self.has_memory(size_bytes - session.charge.1) {
            drop(sessions);
            self.close_session(member);
            return Err(FULL);
        }
        session.charge.set(size_bytes);
        let mut partitions = Vec::from_iter(session.partitions.iter().copied());
        drop(sessions);
        // The group may have been empty, and reset.
        added
            .into_iter()
            .filter_map(|id| self.find(&member.key(*id)))
            .for_each(|shared| shared.close_if_idle());
        // Not by the epoch, of which acknowledgements may take every second.
        let first = self.env().random_u64() as usize % partitions.len().max(1);
        partitions.rotate_left(first);
        Ok(partitions)
    }

    /// Whether a fetch with this epoch is still of the member's session.
    pub(super) fn is_open(&self, member: &Member, epoch: i32) -> bool {
        self.sessions.lock().by_member.get(member).is_some_and(|session| session.epoch >= next(epoch))
    }

    pub(crate) fn close_session(&self, member: &Member) {
        self.sessions.lock().by_member.remove(member);
        self.release(member);
    }
}

//! Keeps the fetch sessions within their number of slots and their memory limit.
//!
//! A session that does not fit evicts others, the least recently used first. Any client may evict a session that has
//! been unused for two minutes. A follower may also evict those of consumers and of its own previous process. If all
//! these would not free enough, none is evicted, and the client fetches without a session.

use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use model::Instant;
use parking_lot::MutexGuard;

use super::{FetchSessions, NO_SESSION, Session};
use crate::replicas::ReadConditions;

/// How long a session must have been unused before any client may evict it.
pub(super) const EVICTION_IDLE: Duration = Duration::from_secs(120);

/// A session that may be evicted. The id breaks ties, so that the order does not depend on that of a hash map.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Evictable {
    last_used: Instant,
    id: i32,
    size_bytes: usize,
}

impl FetchSessions {
    /// Adds a session under a random id, and returns that. `None` if the session is empty or does not fit.
    pub(super) fn open(
        &self,
        session: Session,
        now: Instant,
        mut random_u64: impl FnMut() -> u64,
    ) -> Option<i32> {
        let admission = self.admission.lock();
        if session.is_empty() || !self.make_space(&admission, session.size_bytes, &session.conditions, now) {
            return None;
        }
        if self.len() >= self.slot_count_max {
            let oldest_id = self.evictable(&session.conditions, now).first()?.id;
            self.remove(oldest_id);
        }

        loop {
            let id = random_u64() as i32 & i32::MAX;
            let mut shard = self.shard(id);
            if id == NO_SESSION || shard.contains_key(&id) {
                continue;
            }

            self.count.fetch_add(1, Relaxed);
            self.size_bytes.fetch_add(session.size_bytes, Relaxed);
            shard.insert(id, session);
            return Some(id);
        }
    }

    pub(super) fn remove(&self, id: i32) -> Option<Session> {
        let mut shard = self.shard(id);
        let session = shard.remove(&id)?;

        self.count.fetch_sub(1, Relaxed);
        let total_bytes = self.size_bytes.fetch_sub(session.size_bytes, Relaxed);
        assert!(total_bytes >= session.size_bytes, "the memory of every session is counted");
        Some(session)
    }

    /// Counts the change of a session's size. The caller holds the lock of its shard.
    pub(super) fn count_resize(&self, bytes_before: usize, bytes_after: usize) {
        if bytes_after > bytes_before {
            self.size_bytes.fetch_add(bytes_after - bytes_before, Relaxed);
        } else if bytes_after < bytes_before {
            self.size_bytes.fetch_sub(bytes_before - bytes_after, Relaxed);
        }
    }

    /// Evicts sessions for one whose growth is already counted. Returns whether the memory limit holds.
    pub(super) fn make_space_after_growth(&self, client: &ReadConditions, now: Instant) -> bool {
        self.make_space(&self.admission.lock(), 0, client, now)
    }

    /// Evicts sessions until `needed_bytes` more fit, if that is possible. Returns whether they fit.
    fn make_space(
        &self,
        _admission: &MutexGuard<'_, ()>,
        needed_bytes: usize,
        client: &ReadConditions,
        now: Instant,
    ) -> bool {
        let used_bytes = || self.size_bytes.load(Relaxed);
        let fits = || used_bytes() + needed_bytes <= self.size_bytes_max;
        if fits() {
            return true;
        }

        let evictable = self.evictable(client, now);
        let evictable_bytes = evictable.iter().map(|session| session.size_bytes).sum();
        if used_bytes().saturating_sub(evictable_bytes) + needed_bytes > self.size_bytes_max {
            return false;
        }

        for session in evictable {
            let was_evicted = self.remove(session.id).is_some();
            if was_evicted && fits() {
                return true;
            }
        }
        false
    }

    /// The sessions that a client may evict, the least recently used first.
    fn evictable(&self, client: &ReadConditions, now: Instant) -> Vec<Evictable> {
        let mut evictable = Vec::new();
        for shard in self.shards.lock_each(0) {
            for (&id, session) in shard.iter().filter(|(_, session)| may_evict(client, session, now)) {
                evictable.push(Evictable {
                    last_used: session.last_used,
                    id,
                    size_bytes: session.size_bytes,
                });
            }
        }

        evictable.sort_unstable();
        evictable
    }
}

fn may_evict(client: &ReadConditions, session: &Session, now: Instant) -> bool {
    if now.saturating_since(session.last_used) > EVICTION_IDLE {
        return true;
    }

    let Some(follower) = client.follower else { return false };
    match session.conditions.follower {
        None => true,
        Some(owner) => owner.node_id == follower.node_id && owner.broker_epoch < follower.broker_epoch,
    }
}

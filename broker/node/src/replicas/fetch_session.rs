//! Incremental fetch sessions (KIP-227): the broker remembers which partitions a client fetches, so that requests and
//! responses name only what changed.
//!
//! A fetch passes through here twice. [`FetchSessions::begin`] applies the request to its session, and returns the
//! partitions to read. [`FetchSessions::finish`] records the results, and decides which of them the response includes.
//! No lock is held in between, so the session may be evicted, or advanced by the client's next request, meanwhile.
//!
//! A fetch reads only the session's *active* partitions. One that has nothing for the client becomes idle, and is active
//! again when the client names it or its [watch](super::watch) reports a change.

mod admission;
mod session;
#[cfg(test)]
mod tests;

use std::collections::HashMap;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Weak};

use model::{ErrorCode, Instant, Offset};
use parking_lot::{Mutex, MutexGuard};
use storage::Shards;

use super::purgatory::FetchWaiter;
use super::watch::Changes;
use super::{PartitionFetch, ReadConditions, TopicKey};
use session::Session;

/// The session id of a request or response without a session.
pub(super) const NO_SESSION: i32 = 0;
/// The session epoch of a request that opens a session.
pub(super) const INITIAL_EPOCH: i32 = 0;
/// The session epoch of a request that uses no session, or closes one.
pub(super) const FINAL_EPOCH: i32 = -1;

/// All sessions of a node. A fetch in a session locks only that session's shard.
#[derive(Debug)]
pub(crate) struct FetchSessions {
    slot_count_max: usize,
    /// The memory limit for all sessions together.
    size_bytes_max: usize,
    /// The sessions by id.
    shards: Shards<HashMap<i32, Session>>,
    /// The number of sessions. Like `size_bytes`, it changes only under the lock of the affected session's shard.
    count: AtomicUsize,
    size_bytes: AtomicUsize,
    /// The lock for opening and evicting sessions. It is taken before any shard's lock.
    admission: Mutex<()>,
}

/// The session part of a fetch request.
#[derive(Debug)]
pub(crate) struct SessionRequest<'a> {
    pub(crate) id: i32,
    pub(crate) epoch: i32,
    pub(crate) uses_topic_ids: bool,
    pub(crate) partitions: Vec<PartitionFetch>,
    pub(crate) forgotten: Vec<(TopicKey, i32)>,
    pub(crate) conditions: &'a ReadConditions,
}

/// A fetch between its beginning and its response.
#[derive(Debug)]
pub(crate) struct FetchContext {
    /// The partitions to read, in order.
    pub(crate) partitions: Vec<PartitionFetch>,
    kind: FetchKind,
}

#[derive(Debug)]
enum FetchKind {
    /// A full fetch without a session.
    Sessionless,
    /// A full fetch whose response opens a session.
    Full { uses_topic_ids: bool },
    /// A fetch of the active partitions of a session.
    Incremental(Incremental),
}

#[derive(Debug)]
struct Incremental {
    id: i32,
    /// The session's epoch until its next request, which a client may send without waiting for this one.
    epoch: i32,
    /// The position in the session of each of the context's partitions.
    positions: Vec<u64>,
    changes: Arc<Changes>,
    has_idle: bool,
}

/// Where an idle partition reports its next change to a session.
#[derive(Clone, Copy)]
pub(super) struct SessionWatcher<'a> {
    pub(super) changes: &'a Arc<Changes>,
    pub(super) token: u64,
}

/// The fields of a partition's response that decide whether an incremental response includes it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PartitionResult {
    pub(crate) error: ErrorCode,
    pub(crate) high_watermark: Offset,
    pub(crate) log_start_offset: Offset,
    pub(crate) has_records: bool,
    /// Whether the response has a diverging epoch or a preferred read replica.
    pub(crate) redirects: bool,
    pub(crate) activity: Activity,
}

/// Whether the next fetch of a session reads a partition again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Activity {
    Active,
    /// The partition has nothing for the client, and the session watches it.
    Idle,
    /// The partition was not read, because a disk call under its lock is stalled. It stays active.
    Stalled,
}

/// The session part of a fetch response.
pub(crate) struct SessionResponse {
    pub(crate) session_id: i32,
    /// Whether the response includes the partition, for each of the context's partitions.
    pub(crate) included: Vec<bool>,
}

impl FetchSessions {
    pub(crate) fn new(slot_count_max: usize, size_bytes_max: usize) -> Self {
        Self {
            slot_count_max,
            size_bytes_max,
            shards: Shards::new(slot_count_max),
            count: AtomicUsize::new(0),
            size_bytes: AtomicUsize::new(0),
            admission: Mutex::default(),
        }
    }

    /// How many sessions there are.
    pub(crate) fn len(&self) -> usize {
        self.count.load(Relaxed)
    }

    /// How often a thread has waited for another; for metrics.
    pub(crate) fn lock_wait_count(&self) -> u64 {
        self.shards.wait_count()
    }

    /// The topics of a session, and when it was last used; `None` if it does not exist.
    pub(crate) fn describe(&self, id: i32) -> Option<(Vec<TopicKey>, Instant)> {
        self.shard(id).get(&id).map(|session| (session.topics(), session.last_used))
    }

    /// Removes a session, if it exists.
    pub(crate) fn forget(&self, id: i32) {
        self.remove(id);
    }

    /// Begins a fetch. An error is the response's top-level error.
    pub(crate) fn begin(&self, request: SessionRequest<'_>, now: Instant) -> Result<FetchContext, ErrorCode> {
        let kind = match request.epoch {
            FINAL_EPOCH => FetchKind::Sessionless,
            INITIAL_EPOCH => FetchKind::Full { uses_topic_ids: request.uses_topic_ids },
            _ => return self.begin_incremental(request, now),
        };

        // A full fetch closes the session that it names.
        if request.id != NO_SESSION {
            self.remove(request.id);
        }
        Ok(FetchContext { partitions: request.partitions, kind })
    }

    /// Appends the idle partitions that have changed to those of `context`. The next change wakes `waiter`.
    pub(super) fn add_changed(&self, context: &mut FetchContext, waiter: &Arc<FetchWaiter>, now: Instant) {
        let FetchKind::Incremental(incremental) = &mut context.kind else { return };
        let mut shard = self.shard(incremental.id);
        let Some(session) = incremental.find_session(&mut shard) else { return };

        for position in session.activate_changed(Arc::downgrade(waiter), now) {
            context.partitions.push(session.fetch_at(position).clone());
            incremental.positions.push(position);
        }
    }

    /// Ends a fetch, given a result for each of its partitions.
    pub(crate) fn finish(
        &self,
        context: &FetchContext,
        conditions: &ReadConditions,
        results: &[PartitionResult],
        now: Instant,
        random_u64: impl FnMut() -> u64,
    ) -> SessionResponse {
        let partitions = &context.partitions;
        assert_eq!(results.len(), partitions.len(), "every partition of a fetch has a result");

        match &context.kind {
            FetchKind::Sessionless => SessionResponse::with_all(NO_SESSION, partitions),
            FetchKind::Full { uses_topic_ids } => {
                let mut session = Session::new(*uses_topic_ids, conditions.clone(), now);
                for (partition, result) in partitions.iter().zip(results) {
                    session.put(partition.clone());
                    session.record_result(partition, result);
                }

                let session_id = self.open(session, now, random_u64).unwrap_or(NO_SESSION);
                SessionResponse::with_all(session_id, partitions)
            }
            FetchKind::Incremental(incremental) => self.finish_incremental(incremental, partitions, results),
        }
    }

    fn begin_incremental(
        &self,
        request: SessionRequest<'_>,
        now: Instant,
    ) -> Result<FetchContext, ErrorCode> {
        let SessionRequest { id, conditions, .. } = request;
        let mut shard = self.shard(id);
        let session = shard.get_mut(&id).ok_or(ErrorCode::FetchSessionIdNotFound)?;

        let bytes_before = session.size_bytes;
        session.apply_request(request, now)?;
        session.activate_changed(Weak::new(), now);
        let context = session.context(id);

        let is_empty = session.is_empty();
        let has_grown = session.size_bytes > bytes_before;
        self.count_resize(bytes_before, session.size_bytes);
        drop(shard);

        let exceeds_memory = has_grown && !self.make_space_after_growth(conditions, now);
        if is_empty || exceeds_memory {
            // The client learns from a full response without a session id that its session is closed.
            let partitions = self.remove(id).map(Session::into_partitions).unwrap_or_default();
            return Ok(FetchContext { partitions, kind: FetchKind::Sessionless });
        }
        Ok(context)
    }

    fn finish_incremental(
        &self,
        incremental: &Incremental,
        partitions: &[PartitionFetch],
        results: &[PartitionResult],
    ) -> SessionResponse {
        let mut shard = self.shard(incremental.id);
        let Some(session) = incremental.find_session(&mut shard) else {
            // After an eviction, the client's next request gets the error.
            return SessionResponse::with_all(incremental.id, partitions);
        };

        let mut included = Vec::with_capacity(partitions.len());
        for ((partition, &position), result) in partitions.iter().zip(&incremental.positions).zip(results) {
            if result.activity == Activity::Idle {
                session.set_idle(position);
            }
            included.push(match result.activity {
                Activity::Active | Activity::Idle => session.record_result(partition, result),
                Activity::Stalled => false,
            });
        }
        SessionResponse { session_id: incremental.id, included }
    }

    fn shard(&self, id: i32) -> MutexGuard<'_, HashMap<i32, Session>> {
        self.shards.lock(id.cast_unsigned().into())
    }
}

impl FetchContext {
    /// The watcher for the partition at `index`, if the fetch is in a session.
    pub(super) fn watcher(&self, index: usize) -> Option<SessionWatcher<'_>> {
        let FetchKind::Incremental(incremental) = &self.kind else { return None };
        Some(SessionWatcher { changes: &incremental.changes, token: incremental.positions[index] })
    }

    /// Whether the request is also for partitions that it does not read yet.
    pub(super) fn has_idle(&self) -> bool {
        matches!(&self.kind, FetchKind::Incremental(incremental) if incremental.has_idle)
    }
}

impl Incremental {
    /// The session of this fetch, unless it was evicted or a later request has advanced it.
    fn find_session<'a>(&self, shard: &'a mut HashMap<i32, Session>) -> Option<&'a mut Session> {
        shard.get_mut(&self.id).filter(|session| session.expected_epoch == self.epoch)
    }
}

impl SessionResponse {
    fn with_all(session_id: i32, partitions: &[PartitionFetch]) -> Self {
        Self { session_id, included: vec![true; partitions.len()] }
    }
}

/// Epochs wrap around to 1, because 0 opens a session.
pub(super) fn next_epoch(epoch: i32) -> i32 {
    epoch.checked_add(1).unwrap_or(1)
}

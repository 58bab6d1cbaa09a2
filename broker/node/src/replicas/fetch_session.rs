//! Incremental fetch sessions (KIP-227): the broker remembers which partitions a client fetches, so that requests and
//! responses name only what changed.
//!
//! A session keeps its partitions in read order. A partition that returned records moves to the end, so that none starves
//! when responses are full. The cache has a fixed number of slots and a memory limit. When it is full, it evicts the
//! least recently used sessions that [may be evicted](Session::yields_to); otherwise the new client gets no session.
//!
//! A fetch reads only the session's *active* partitions. One that has nothing for the client becomes idle, and is active
//! again when the client names it or its [watch](super::watch) reports a change.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Weak};
use std::time::Duration;

use image::{MetadataImage, TopicImage};
use model::{BrokerEpoch, ErrorCode, Instant, NodeId, Uuid};
use parking_lot::{Mutex, MutexGuard};
use storage::Shards;

use super::purgatory::FetchWaiter;
use super::watch::Changes;

/// How long a session must have been idle before another client may take its slot.
const EVICTION_IDLE: Duration = Duration::from_secs(120);
/// The approximate memory for one partition in a session, without its topic name.
const PARTITION_BYTES: usize = 256;

/// The session epoch of a request that wants no session, or closes one.
const FINAL_EPOCH: i32 = -1;
/// The session epoch of a request that opens a session.
const INITIAL_EPOCH: i32 = 0;

/// A topic as the request's version names it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum TopicKey {
    /// Up to version 12.
    Name(Arc<str>),
    /// From version 13.
    Id(Uuid),
}

impl TopicKey {
    pub(super) fn find<'a>(&self, image: &'a MetadataImage) -> Option<&'a Arc<TopicImage>> {
        match self {
            TopicKey::Id(id) => image.topic_by_id(*id),
            TopicKey::Name(name) => image.topic(name),
        }
    }
}

/// The fetch parameters of one partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PartitionFetch {
    pub(crate) topic: TopicKey,
    pub(crate) partition: i32,
    pub(crate) current_leader_epoch: i32,
    pub(crate) fetch_offset: i64,
    pub(crate) last_fetched_epoch: i32,
    /// A follower's log start offset.
    pub(crate) log_start_offset: i64,
    pub(crate) max_bytes: i32,
}

/// The offsets that were last sent to the client for a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct CachedPartition {
    high_watermark: i64,
    log_start_offset: i64,
}

/// The fields of a partition's response that decide whether an incremental response includes it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PartitionResult {
    pub(crate) error: ErrorCode,
    pub(crate) high_watermark: i64,
    pub(crate) log_start_offset: i64,
    pub(crate) has_records: bool,
    /// Whether the response has a diverging epoch or a preferred read replica.
    pub(crate) redirects: bool,
    pub(crate) activity: Activity,
}

/// Whether the next fetch of a session reads a partition again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Activity {
    Active,
    /// It has nothing for the client, and the session watches it.
    Idle,
    /// It was not read, because a disk call under its lock is stalled.
    Stalled,
}

/// What the results of a fetch depend on besides its partitions. When that changes, no partition stays idle.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ReadConditions {
    pub(crate) reads_committed: bool,
    /// The fetching replica, or `None` for a consumer. A replica may read beyond the high watermark.
    pub(crate) follower: Option<(NodeId, BrokerEpoch)>,
    /// Whether a follower may serve the fetch.
    pub(crate) reads_followers: bool,
    /// The brokers that the client prefers to read from, if they have its offset (KIP-392).
    pub(crate) preferred_brokers: Vec<NodeId>,
    /// How often the ACLs have changed, if they apply to the client.
    pub(crate) acl_version: Option<u64>,
    /// How often a stalled partition has lost its leadership, which its watches cannot report.
    pub(crate) deposed_count: u64,
}

#[derive(Debug)]
struct Session {
    epoch: i32,
    uses_topic_ids: bool,
    conditions: ReadConditions,
    last_used: Instant,
    /// The partitions in read order, keyed by position.
    order: BTreeMap<u64, (PartitionFetch, Option<CachedPartition>)>,
    positions: BTreeMap<(TopicKey, i32), u64>,
    next_position: u64,
    /// The positions of the partitions that are not idle.
    active: BTreeSet<u64>,
    /// Its tokens are positions.
    changes: Arc<Changes>,
    /// The sum of [`PartitionFetch::size_bytes`].
    size_bytes: usize,
}

/// The partitions that a fetch request reads, and how it relates to sessions.
#[derive(Debug)]
pub(crate) struct FetchContext {
    /// In reading order.
    pub(crate) partitions: Vec<PartitionFetch>,
    kind: FetchKind,
}

#[derive(Debug)]
enum FetchKind {
    /// A full fetch without a session.
    Sessionless,
    /// A full fetch whose response opens a session.
    Full,
    /// A fetch of the active partitions of a session.
    Incremental(Incremental),
}

#[derive(Debug)]
struct Incremental {
    id: i32,
    /// The session's epoch until its next request, which a client may send without waiting for this one.
    epoch: i32,
    /// The position of each of the context's partitions.
    positions: Vec<u64>,
    changes: Arc<Changes>,
    has_idle: bool,
}

impl FetchContext {
    /// Where changes of the partition at `index` are to be reported, and with which token.
    pub(super) fn watcher(&self, index: usize) -> Option<(&Arc<Changes>, u64)> {
        let FetchKind::Incremental(session) = &self.kind else { return None };
        Some((&session.changes, session.positions[index]))
    }

    /// Whether the request is also for partitions that it does not read yet.
    pub(super) fn has_idle(&self) -> bool {
        matches!(&self.kind, FetchKind::Incremental(session) if session.has_idle)
    }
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

/// All sessions of a node. A fetch in a session locks only that session's shard.
#[derive(Debug)]
pub(crate) struct FetchSessions {
    slot_count_max: usize,
    /// The memory limit for all sessions together.
    size_bytes_max: usize,
    /// By id.
    shards: Shards<HashMap<i32, Session>>,
    /// These two change only under the lock of the session's shard.
    count: AtomicUsize,
    size_bytes: AtomicUsize,
    /// Held, before any shard's lock, to open a session or to evict some.
    admission: Mutex<()>,
}

impl FetchSessions {
    pub(crate) fn new(slot_count_max: usize, size_bytes_max: usize) -> Self {
        let shards = Shards::new(slot_count_max);
        let [count, size_bytes] = Default::default();
        Self { slot_count_max, size_bytes_max, shards, count, size_bytes, admission: Mutex::default() }
    }

    /// How many sessions there are.
    pub(crate) fn len(&self) -> usize {
        self.count.load(Relaxed)
    }

    /// How often a thread has waited for another; for metrics.
    pub(crate) fn lock_wait_count(&self) -> u64 {
        self.shards.wait_count()
    }

    /// Removes a session, if it exists.
    pub(crate) fn forget(&self, id: i32) {
        self.remove(id);
    }

    /// Finds or prepares the session of a request. An error is the response's top-level error.
    pub(crate) fn begin(&self, request: SessionRequest<'_>, now: Instant) -> Result<FetchContext, ErrorCode> {
        if request.epoch == FINAL_EPOCH || request.epoch == INITIAL_EPOCH {
            if request.id != 0 {
                self.remove(request.id);
            }
            let kind = if request.epoch == FINAL_EPOCH { FetchKind::Sessionless } else { FetchKind::Full };
            return Ok(FetchContext { partitions: request.partitions, kind });
        }

        let mut shard = self.shard(request.id);
        let Some(session) = shard.get_mut(&request.id) else {
            return Err(ErrorCode::FetchSessionIdNotFound);
        };
        if session.epoch != request.epoch {
            return Err(ErrorCode::InvalidFetchSessionEpoch);
        }
        if session.uses_topic_ids != request.uses_topic_ids {
            return Err(ErrorCode::FetchSessionTopicIdError);
        }

        let size_before = session.size_bytes;
        for partition in request.partitions {
            session.put(partition);
        }
        for key in request.forgotten {
            session.forget(&key);
        }

        session.epoch = next_epoch(session.epoch);
        session.last_used = now;
        if session.conditions != *request.conditions {
            session.conditions = request.conditions.clone();
            session.active = session.order.keys().copied().collect();
        }

        session.activate_changed(Weak::new(), now);
        let size_now = session.size_bytes;
        let positions = Vec::from_iter(session.active.iter().copied());
        let partitions = positions.iter().map(|position| session.order[position].0.clone()).collect();
        let changes = Arc::clone(&session.changes);
        let has_idle = positions.len() < session.order.len();
        let incremental = Incremental { id: request.id, epoch: session.epoch, positions, changes, has_idle };
        if size_now != size_before {
            // The difference wraps if the session has shrunk.
            self.size_bytes.fetch_add(size_now.wrapping_sub(size_before), Relaxed);
        }

        drop(shard);
        let fits = || self.make_space(&self.admission.lock(), 0, request.conditions, now);
        if size_now == 0 || size_now > size_before && !fits() {
            let closed = self.remove(request.id).into_iter().flat_map(|session| session.order.into_values());
            return Ok(FetchContext {
                partitions: closed.map(|(fetch, _)| fetch).collect(),
                kind: FetchKind::Sessionless,
            });
        }

        Ok(FetchContext { partitions, kind: FetchKind::Incremental(incremental) })
    }

    /// Appends the idle partitions that have changed to those of `context`. The next change wakes `waiter`.
    pub(super) fn add_changed(&self, context: &mut FetchContext, waiter: &Arc<FetchWaiter>, now: Instant) {
        let FetchKind::Incremental(incremental) = &mut context.kind else { return };
        let mut shard = self.shard(incremental.id);
        let session = shard.get_mut(&incremental.id);
        let Some(session) = session.filter(|session| session.epoch == incremental.epoch) else { return };
        for position in session.activate_changed(Arc::downgrade(waiter), now) {
            context.partitions.push(session.order[&position].0.clone());
            incremental.positions.push(position);
        }
    }

    /// Returns the response's session id and, for each of the context's partitions, whether the response includes it.
    pub(crate) fn finish(
        &self,
        context: &FetchContext,
        uses_topic_ids: bool,
        conditions: &ReadConditions,
        results: &[PartitionResult],
        now: Instant,
        random_u64: impl FnMut() -> u64,
    ) -> (i32, Vec<bool>) {
        let partitions = &context.partitions;
        match &context.kind {
            FetchKind::Sessionless => (0, vec![true; partitions.len()]),
            FetchKind::Full => {
                let mut session = Session::new(uses_topic_ids, conditions.clone(), now);
                for (partition, result) in partitions.iter().zip(results) {
                    session.put(partition.clone());
                    session.update_cached(&partition.key(), result);
                }
                (self.open(session, now, random_u64), vec![true; partitions.len()])
            }
            FetchKind::Incremental(Incremental { id, epoch, positions, .. }) => {
                let mut shard = self.shard(*id);
                let Some(session) = shard.get_mut(id).filter(|session| session.epoch == *epoch) else {
                    // Evicted or overtaken while the fetch waited. After an eviction, the next request gets the error.
                    return (*id, vec![true; partitions.len()]);
                };

                let included =
                    partitions.iter().zip(positions).zip(results).map(|((partition, position), result)| {
                        if result.activity == Activity::Idle {
                            session.active.remove(position);
                        }
                        result.activity != Activity::Stalled
                            && session.update_cached(&partition.key(), result)
                    });
                (*id, included.collect())
            }
        }
    }
}

impl PartitionFetch {
    fn key(&self) -> (TopicKey, i32) {
        (self.topic.clone(), self.partition)
    }

    /// Its approximate memory in a session. The topic name counts in full, even if the topic does not exist.
    fn size_bytes(&self) -> usize {
        match &self.topic {
            TopicKey::Name(name) => PARTITION_BYTES + name.len(),
            TopicKey::Id(_) => PARTITION_BYTES,
        }
    }
}

impl Session {
    fn new(uses_topic_ids: bool, conditions: ReadConditions, now: Instant) -> Self {
        Self {
            epoch: next_epoch(INITIAL_EPOCH),
            uses_topic_ids,
            conditions,
            last_used: now,
            order: BTreeMap::new(),
            positions: BTreeMap::new(),
            next_position: 0,
            active: BTreeSet::new(),
            changes: Arc::default(),
            size_bytes: 0,
        }
    }

    /// Whether it may be evicted for a session under `conditions`: it has been unused for [`EVICTION_IDLE`], or the other
    /// is a follower's and this one a consumer's, or that of the follower's previous process.
    fn yields_to(&self, conditions: &ReadConditions, now: Instant) -> bool {
        now.saturating_since(self.last_used) > EVICTION_IDLE
            || conditions.follower.is_some_and(|(id, epoch)| {
                self.conditions.follower.is_none_or(|(own_id, own_epoch)| own_id == id && own_epoch < epoch)
            })
    }

    /// Makes the idle partitions that have changed active, and returns their positions.
    fn activate_changed(&mut self, waiter: Weak<FetchWaiter>, now: Instant) -> Vec<u64> {
        let changed = self.changes.take_for_fetch(waiter, now).into_iter().map(|(_, position)| position);
        changed
            .filter(|position| self.order.contains_key(position) && self.active.insert(*position))
            .collect()
    }

    /// Adds a partition at the end, or updates it in place.
    fn put(&mut self, fetch: PartitionFetch) {
        let next_position = self.next_position;
        let position = *self.positions.entry(fetch.key()).or_insert(next_position);
        self.next_position += u64::from(position == next_position);
        self.size_bytes += fetch.size_bytes();
        let replaced = self.order.remove(&position);
        let cached = replaced.as_ref().and_then(|(_, cached)| *cached);
        self.size_bytes -= replaced.map_or(0, |(fetch, _)| fetch.size_bytes());
        self.order.insert(position, (fetch, cached));
        self.active.insert(position);
    }

    fn forget(&mut self, key: &(TopicKey, i32)) {
        let Some(position) = self.positions.remove(key) else { return };
        self.active.remove(&position);
        self.size_bytes -= self.order.remove(&position).map_or(0, |(fetch, _)| fetch.size_bytes());
    }

    /// Updates the cached offsets, and returns whether the response must include the partition.
    fn update_cached(&mut self, key: &(TopicKey, i32), result: &PartitionResult) -> bool {
        let Some(position) = self.positions.get_mut(key) else { return true };
        let Some((_, cached)) = self.order.get_mut(position) else { return true };
        let current = CachedPartition {
            high_watermark: result.high_watermark,
            log_start_offset: result.log_start_offset,
        };
        let failed = !result.error.is_none();
        let must_respond = result.has_records || result.redirects || failed || *cached != Some(current);

        // After an error, the next successful response must include the partition.
        *cached = (!failed).then_some(current);
        if result.has_records
            && let Some(entry) = self.order.remove(position)
        {
            self.active.remove(position);
            *position = self.next_position;
            self.active.insert(self.next_position);
            self.order.insert(self.next_position, entry);
            self.next_position += 1;
        }
        must_respond
    }
}

impl FetchSessions {
    fn shard(&self, id: i32) -> MutexGuard<'_, HashMap<i32, Session>> {
        self.shards.lock(id.cast_unsigned().into())
    }

    fn remove(&self, id: i32) -> Option<Session> {
        let mut shard = self.shard(id);
        let session = shard.remove(&id)?;
        self.count.fetch_sub(1, Relaxed);
        self.size_bytes.fetch_sub(session.size_bytes, Relaxed);
        Some(session)
    }

    /// The sessions that yield to one under `conditions`, least recently used first, with their sizes. Ties are broken by
    /// the id, so that the choice does not depend on the map's order.
    fn evictable(&self, conditions: &ReadConditions, now: Instant) -> Vec<(Instant, i32, usize)> {
        let mut evictable = Vec::new();
        for shard in self.shards.lock_each(0) {
            let yielding = shard.iter().filter(|(_, held)| held.yields_to(conditions, now));
            evictable.extend(yielding.map(|(id, held)| (held.last_used, *id, held.size_bytes)));
        }
        evictable.sort_unstable();
        evictable
    }

    /// Whether `size_bytes` more fit. Evicts sessions if that is enough.
    fn make_space(
        &self,
        _admission: &MutexGuard<'_, ()>,
        size_bytes: usize,
        conditions: &ReadConditions,
        now: Instant,
    ) -> bool {
        let fits = |freed: usize| {
            self.size_bytes.load(Relaxed).saturating_sub(freed) + size_bytes <= self.size_bytes_max
        };
        if fits(0) {
            return true;
        }
        let evictable = self.evictable(conditions, now);
        fits(evictable.iter().map(|(.., size_bytes)| size_bytes).sum())
            && evictable.into_iter().any(|(_, id, _)| self.remove(id).is_some() && fits(0))
    }

    /// Opens a session and returns its id, or 0 if the cache is full.
    fn open(&self, session: Session, now: Instant, mut random_u64: impl FnMut() -> u64) -> i32 {
        let admission = self.admission.lock();
        if session.order.is_empty()
            || !self.make_space(&admission, session.size_bytes, &session.conditions, now)
        {
            return 0;
        }

        if self.len() >= self.slot_count_max {
            let Some(&(_, oldest, _)) = self.evictable(&session.conditions, now).first() else { return 0 };
            self.remove(oldest);
        }

        loop {
            let id = (random_u64() & 0x7fff_ffff) as i32;
            let mut shard = self.shard(id);
            if id != 0 && !shard.contains_key(&id) {
                self.count.fetch_add(1, Relaxed);
                self.size_bytes.fetch_add(session.size_bytes, Relaxed);
                shard.insert(id, session);
                return id;
            }
        }
    }
}

/// Epochs wrap to 1: 0 would open a new session.
fn next_epoch(epoch: i32) -> i32 {
    epoch.checked_add(1).unwrap_or(1)
}

#[cfg(test)]
mod tests;

//! Incremental fetch sessions (KIP-227): the broker remembers which partitions a client fetches, so that requests and
//! responses name only what changed.
//!
//! A session keeps its partitions in read order. A partition that returned records moves to the end, so that none starves
//! when responses are full. The cache has a fixed number of slots. When it is full, it evicts the least recently used
//! session that has been idle for [`EVICTION_IDLE`], or a consumer's session in favour of a follower; otherwise the new
//! client gets no session.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use model::{ErrorCode, Instant, Uuid};
use parking_lot::Mutex;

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
}

#[derive(Debug)]
struct Session {
    epoch: i32,
    uses_topic_ids: bool,
    is_follower: bool,
    last_used: Instant,
    /// The partitions in read order, keyed by position.
    order: BTreeMap<u64, (PartitionFetch, Option<CachedPartition>)>,
    positions: BTreeMap<(TopicKey, i32), u64>,
    next_position: u64,
    /// The sum of [`PartitionFetch::size_bytes`].
    size_bytes: usize,
}

/// How a fetch request relates to sessions.
#[derive(Debug)]
pub(crate) enum FetchContext {
    /// A full fetch without a session.
    Sessionless(Vec<PartitionFetch>),
    /// A full fetch whose response opens a session.
    Full(Vec<PartitionFetch>),
    /// The session's partitions, already updated by the request.
    Incremental {
        /// The session.
        id: i32,
        /// All its partitions in reading order.
        partitions: Vec<PartitionFetch>,
    },
}

impl FetchContext {
    /// The partitions to read, in order.
    pub(crate) fn partitions(&self) -> &[PartitionFetch] {
        match self {
            FetchContext::Sessionless(partitions)
            | FetchContext::Full(partitions)
            | FetchContext::Incremental { partitions, .. } => partitions,
        }
    }
}

/// The session part of a fetch request.
#[derive(Debug)]
pub(crate) struct SessionRequest {
    pub(crate) id: i32,
    pub(crate) epoch: i32,
    pub(crate) uses_topic_ids: bool,
    pub(crate) partitions: Vec<PartitionFetch>,
    pub(crate) forgotten: Vec<(TopicKey, i32)>,
}

/// All sessions of a node.
#[derive(Debug)]
pub(crate) struct FetchSessions {
    slot_count_max: usize,
    /// The memory limit for all sessions together.
    size_bytes_max: usize,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    sessions: HashMap<i32, Session>,
    size_bytes: usize,
}

impl FetchSessions {
    pub(crate) fn new(slot_count_max: usize, size_bytes_max: usize) -> Self {
        Self { slot_count_max, size_bytes_max, state: Mutex::default() }
    }

    /// How many sessions there are.
    pub(crate) fn len(&self) -> usize {
        self.state.lock().sessions.len()
    }

    /// Removes a session, if it exists.
    pub(crate) fn forget(&self, id: i32) {
        self.state.lock().remove(id);
    }

    /// Finds or prepares the session of a request. An error is the response's top-level error.
    pub(crate) fn begin(&self, request: SessionRequest, now: Instant) -> Result<FetchContext, ErrorCode> {
        if request.epoch == FINAL_EPOCH || request.epoch == INITIAL_EPOCH {
            if request.id != 0 {
                self.state.lock().remove(request.id);
            }
            return Ok(match request.epoch {
                FINAL_EPOCH => FetchContext::Sessionless(request.partitions),
                _ => FetchContext::Full(request.partitions),
            });
        }
        let mut state = self.state.lock();
        let Some(session) = state.sessions.get_mut(&request.id) else {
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
        let partitions: Vec<_> = session.order.values().map(|(fetch, _)| fetch.clone()).collect();
        let size_now = session.size_bytes;
        state.size_bytes = state.size_bytes + size_now - size_before;
        if partitions.is_empty() || state.size_bytes > self.size_bytes_max {
            state.remove(request.id);
            return Ok(FetchContext::Sessionless(partitions));
        }
        Ok(FetchContext::Incremental { id: request.id, partitions })
    }

    /// Returns the response's session id and, for each of the context's partitions, whether the response includes it.
    pub(crate) fn finish(
        &self,
        context: &FetchContext,
        uses_topic_ids: bool,
        is_follower: bool,
        results: &[PartitionResult],
        now: Instant,
        random_u64: impl FnMut() -> u64,
    ) -> (i32, Vec<bool>) {
        match context {
            FetchContext::Sessionless(partitions) => (0, vec![true; partitions.len()]),
            FetchContext::Full(partitions) => {
                let mut session = Session::new(uses_topic_ids, is_follower, now);
                for (partition, result) in partitions.iter().zip(results) {
                    session.put(partition.clone());
                    session.update_cached(&partition.key(), result);
                }
                let id = self.state.lock().open(
                    session,
                    self.slot_count_max,
                    self.size_bytes_max,
                    now,
                    random_u64,
                );
                (id, vec![true; partitions.len()])
            }
            FetchContext::Incremental { id, partitions } => {
                let mut state = self.state.lock();
                let Some(session) = state.sessions.get_mut(id) else {
                    // Evicted while the fetch waited. The client's next request gets the error.
                    return (*id, vec![true; partitions.len()]);
                };
                let included = partitions.iter().zip(results);
                (
                    *id,
                    included
                        .map(|(partition, result)| session.update_cached(&partition.key(), result))
                        .collect(),
                )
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
    fn new(uses_topic_ids: bool, is_follower: bool, now: Instant) -> Self {
        Self {
            epoch: next_epoch(INITIAL_EPOCH),
            uses_topic_ids,
            is_follower,
            last_used: now,
            order: BTreeMap::new(),
            positions: BTreeMap::new(),
            next_position: 0,
            size_bytes: 0,
        }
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
    }

    fn forget(&mut self, key: &(TopicKey, i32)) {
        if let Some((fetch, _)) = self.positions.remove(key).and_then(|position| self.order.remove(&position))
        {
            self.size_bytes -= fetch.size_bytes();
        }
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
            *position = self.next_position;
            self.order.insert(self.next_position, entry);
            self.next_position += 1;
        }
        must_respond
    }
}

impl State {
    fn remove(&mut self, id: i32) {
        if let Some(session) = self.sessions.remove(&id) {
            self.size_bytes -= session.size_bytes;
        }
    }

    /// Opens a session and returns its id, or 0 if the cache is full.
    fn open(
        &mut self,
        session: Session,
        slot_count_max: usize,
        size_bytes_max: usize,
        now: Instant,
        mut random_u64: impl FnMut() -> u64,
    ) -> i32 {
        if session.order.is_empty() || self.size_bytes + session.size_bytes > size_bytes_max {
            return 0;
        }
        if self.sessions.len() >= slot_count_max {
            let evictable = self.sessions.iter().filter(|(_, held)| {
                now.saturating_since(held.last_used) > EVICTION_IDLE
                    || session.is_follower && !held.is_follower
            });
            // Ties are broken by the id, so that the choice does not depend on the map's order.
            let Some((&oldest, _)) = evictable.min_by_key(|(id, held)| (held.last_used, **id)) else {
                return 0;
            };
            self.remove(oldest);
        }
        loop {
            let id = (random_u64() & 0x7fff_ffff) as i32;
            if id != 0 && !self.sessions.contains_key(&id) {
                self.size_bytes += session.size_bytes;
                self.sessions.insert(id, session);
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
mod tests {
    use super::*;

    const SIZE_BYTES_MAX: usize = 64 << 20;

    fn fetch(partition: i32, offset: i64) -> PartitionFetch {
        PartitionFetch {
            topic: TopicKey::Name("t".into()),
            partition,
            current_leader_epoch: -1,
            fetch_offset: offset,
            last_fetched_epoch: -1,
            log_start_offset: -1,
            max_bytes: 1,
        }
    }

    fn request(id: i32, epoch: i32, partitions: Vec<PartitionFetch>) -> SessionRequest {
        SessionRequest { id, epoch, uses_topic_ids: false, partitions, forgotten: vec![] }
    }

    fn result(high_watermark: i64, has_records: bool) -> PartitionResult {
        PartitionResult {
            error: ErrorCode::None,
            high_watermark,
            log_start_offset: 0,
            has_records,
            redirects: false,
        }
    }

    fn open(sessions: &FetchSessions, count: i32, now: Instant, id: u64) -> i32 {
        let partitions = (0..count).map(|partition| fetch(partition, 0)).collect();
        let context = sessions.begin(request(0, 0, partitions), now).unwrap();
        let results = vec![result(0, false); count as usize];
        sessions.finish(&context, false, false, &results, now, || id).0
    }

    #[test]
    fn an_incremental_response_has_only_changes_and_rotates_partitions_with_records() {
        let sessions = FetchSessions::new(10, SIZE_BYTES_MAX);
        let now = Instant::default();
        let id = open(&sessions, 3, now, 7);
        assert_eq!(id, 7);
        let context = sessions.begin(request(id, 1, vec![]), now).unwrap();
        let results = [result(5, true), result(0, false), result(0, false)];
        let (_, included) = sessions.finish(&context, false, false, &results, now, || 1);
        assert_eq!(included, [true, false, false]);
        let context = sessions.begin(request(id, 2, vec![fetch(0, 5)]), now).unwrap();
        let order: Vec<_> = context.partitions().iter().map(|p| (p.partition, p.fetch_offset)).collect();
        assert_eq!(order, [(1, 0), (2, 0), (0, 5)]);
    }

    #[test]
    fn wrong_epochs_and_unknown_sessions_are_refused() {
        let sessions = FetchSessions::new(10, SIZE_BYTES_MAX);
        let now = Instant::default();
        let id = open(&sessions, 1, now, 7);
        assert_eq!(
            sessions.begin(request(id, 5, vec![]), now).err(),
            Some(ErrorCode::InvalidFetchSessionEpoch)
        );
        assert_eq!(sessions.begin(request(8, 1, vec![]), now).err(), Some(ErrorCode::FetchSessionIdNotFound));
        let with_ids = SessionRequest { uses_topic_ids: true, ..request(id, 1, vec![]) };
        assert_eq!(sessions.begin(with_ids, now).err(), Some(ErrorCode::FetchSessionTopicIdError));
    }

    #[test]
    fn forgetting_all_partitions_closes_the_session() {
        let sessions = FetchSessions::new(10, SIZE_BYTES_MAX);
        let now = Instant::default();
        let id = open(&sessions, 1, now, 7);
        let mut forget = request(id, 1, vec![]);
        forget.forgotten = vec![(TopicKey::Name("t".into()), 0)];
        assert!(matches!(sessions.begin(forget, now), Ok(FetchContext::Sessionless(p)) if p.is_empty()));
        assert_eq!(sessions.len(), 0);
        assert_eq!(sessions.state.lock().size_bytes, 0);
    }

    /// Unknown topics with the longest possible names must not make sessions grow without bound.
    #[test]
    fn sessions_hold_a_bounded_count_of_bytes() {
        let sessions = FetchSessions::new(1000, SIZE_BYTES_MAX);
        let now = Instant::default();
        let long = |index: usize| PartitionFetch {
            topic: TopicKey::Name(format!("{index:032767}").into()),
            ..fetch(0, 0)
        };
        let mut opened = Vec::new();
        for id in 1..=10 {
            let partitions: Vec<_> = (0..400).map(long).collect();
            let context = sessions.begin(request(0, 0, partitions), now).unwrap();
            let results = vec![result(0, false); 400];
            opened.push(sessions.finish(&context, false, false, &results, now, || id).0);
            assert!(sessions.state.lock().size_bytes <= SIZE_BYTES_MAX);
        }
        assert_eq!(opened, [1, 2, 3, 4, 5, 0, 0, 0, 0, 0]);
        // A session that grows beyond the limit is closed, and its memory is freed.
        let more: Vec<_> = (400..800).map(long).collect();
        assert!(matches!(sessions.begin(request(1, 1, more), now), Ok(FetchContext::Sessionless(_))));
        assert_eq!(sessions.len(), 4);
        // Updating and forgetting partitions keeps the accounting right.
        let again = sessions.begin(request(2, 1, (0..400).map(long).collect()), now);
        assert!(matches!(again, Ok(FetchContext::Incremental { .. })));
        let mut forget = request(2, 2, vec![]);
        forget.forgotten = (0..400).map(|index| long(index).key()).collect();
        sessions.begin(forget, now).unwrap();
        for id in 3..=5 {
            sessions.begin(request(id, -1, vec![]), now).unwrap();
        }
        assert_eq!((sessions.len(), sessions.state.lock().size_bytes), (0, 0));
    }

    #[test]
    fn a_full_cache_evicts_only_idle_sessions() {
        let sessions = FetchSessions::new(2, SIZE_BYTES_MAX);
        let now = Instant::default();
        assert_eq!(open(&sessions, 1, now, 1), 1);
        assert_eq!(open(&sessions, 1, now, 2), 2);
        assert_eq!(open(&sessions, 1, now, 3), 0);
        let later = now + EVICTION_IDLE + Duration::from_secs(1);
        assert_eq!(open(&sessions, 1, later, 3), 3);
        assert_eq!(sessions.len(), 2);
    }

    #[test]
    fn an_error_and_the_recovery_from_it_are_both_sent() {
        let sessions = FetchSessions::new(2, SIZE_BYTES_MAX);
        let now = Instant::default();
        let id = open(&sessions, 1, now, 1);
        let mut epoch = 0;
        let mut round = |result: PartitionResult| {
            epoch += 1;
            let context = sessions.begin(request(id, epoch, vec![]), now).unwrap();
            sessions.finish(&context, false, false, &[result], now, || 1).1[0]
        };
        assert!(!round(result(0, false)));
        assert!(round(PartitionResult { error: ErrorCode::KafkaStorageError, ..result(0, false) }));
        assert!(round(result(0, false)));
        assert!(!round(result(0, false)));
    }
}

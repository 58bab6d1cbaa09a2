//! One fetch session: its partitions, and what the client was last sent for each.
//!
//! Each partition has a position, and partitions are read in the order of their positions. One that returns records gets
//! a new position at the end, so that none starves when responses are full. Positions are never reused, so they also
//! serve as the tokens of the session's watches.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};

use model::{ErrorCode, Instant, Offset};

use super::{
    FetchContext, FetchKind, INITIAL_EPOCH, Incremental, PartitionResult, SessionRequest, next_epoch,
};
use crate::replicas::watch::Changes;
use crate::replicas::{FetchWaiter, PartitionFetch, ReadConditions, TopicKey};

/// The approximate memory for one partition in a session, without its topic name.
const PARTITION_BYTES: usize = 256;

#[derive(Debug)]
pub(super) struct Session {
    /// The epoch that the next request must have.
    pub(super) expected_epoch: i32,
    uses_topic_ids: bool,
    pub(super) conditions: ReadConditions,
    pub(super) last_used: Instant,
    by_position: BTreeMap<u64, CachedPartition>,
    positions: BTreeMap<(TopicKey, i32), u64>,
    next_position: u64,
    /// The positions of the partitions that are not idle.
    active: BTreeSet<u64>,
    changes: Arc<Changes>,
    /// The sum of [`PartitionFetch::size_bytes`].
    pub(super) size_bytes: usize,
}

#[derive(Debug)]
struct CachedPartition {
    fetch: PartitionFetch,
    /// `None` before the first response and after an error, so that the next response includes the partition.
    sent: Option<SentOffsets>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct SentOffsets {
    high_watermark: Offset,
    log_start_offset: Offset,
}

impl Session {
    pub(super) fn new(uses_topic_ids: bool, conditions: ReadConditions, now: Instant) -> Self {
        Self {
            expected_epoch: next_epoch(INITIAL_EPOCH),
            uses_topic_ids,
            conditions,
            last_used: now,
            by_position: BTreeMap::new(),
            positions: BTreeMap::new(),
            next_position: 0,
            active: BTreeSet::new(),
            changes: Arc::default(),
            size_bytes: 0,
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.by_position.is_empty()
    }

    pub(super) fn topics(&self) -> Vec<TopicKey> {
        let mut topics: Vec<_> = self.positions.keys().map(|(topic, _)| topic).collect();
        topics.dedup();
        topics.into_iter().cloned().collect()
    }

    pub(super) fn fetch_at(&self, position: u64) -> &PartitionFetch {
        &self.by_position[&position].fetch
    }

    pub(super) fn into_partitions(self) -> Vec<PartitionFetch> {
        self.by_position.into_values().map(|cached| cached.fetch).collect()
    }

    /// Applies an incremental request. After an error, the session is unchanged.
    pub(super) fn apply_request(
        &mut self,
        request: SessionRequest<'_>,
        now: Instant,
    ) -> Result<(), ErrorCode> {
        if request.epoch != self.expected_epoch {
            return Err(ErrorCode::InvalidFetchSessionEpoch);
        }
        if request.uses_topic_ids != self.uses_topic_ids {
            return Err(ErrorCode::FetchSessionTopicIdError);
        }

        for partition in request.partitions {
            self.put(partition);
        }
        for key in request.forgotten {
            self.forget(&key);
        }
        assert_eq!(self.positions.len(), self.by_position.len(), "every partition has one position");

        self.expected_epoch = next_epoch(self.expected_epoch);
        self.last_used = now;
        if self.conditions != *request.conditions {
            self.conditions = request.conditions.clone();
            self.active = self.by_position.keys().copied().collect();
        }
        Ok(())
    }

    /// Makes the idle partitions that have changed active, and returns their positions. The next change wakes `waiter`.
    pub(super) fn activate_changed(&mut self, waiter: Weak<FetchWaiter>, now: Instant) -> Vec<u64> {
        let changes = self.changes.take_for_fetch(waiter, now);
        let mut positions: Vec<_> = changes.into_iter().map(|change| change.token).collect();

        // A partition may have been forgotten, moved or activated since its watch began.
        positions.retain(|position| self.by_position.contains_key(position));
        positions.retain(|position| self.active.insert(*position));
        positions
    }

    /// A fetch of the active partitions.
    pub(super) fn context(&self, id: i32) -> FetchContext {
        let positions: Vec<_> = self.active.iter().copied().collect();
        let partitions = positions.iter().map(|position| self.fetch_at(*position).clone()).collect();

        let incremental = Incremental {
            id,
            epoch: self.expected_epoch,
            has_idle: positions.len() < self.by_position.len(),
            positions,
            changes: Arc::clone(&self.changes),
        };
        FetchContext { partitions, kind: FetchKind::Incremental(incremental) }
    }

    /// Adds a partition at the end, or updates it in place. Either way it becomes active.
    pub(super) fn put(&mut self, fetch: PartitionFetch) {
        let position = *self.positions.entry(fetch.key()).or_insert(self.next_position);
        self.active.insert(position);

        if let Some(cached) = self.by_position.get_mut(&position) {
            cached.fetch = fetch;
        } else {
            self.next_position += 1;
            self.size_bytes += fetch.size_bytes();
            self.by_position.insert(position, CachedPartition { fetch, sent: None });
        }
    }

    pub(super) fn set_idle(&mut self, position: u64) {
        self.active.remove(&position);
    }

    /// Records the result for a partition, and returns whether it is news that the response must include.
    pub(super) fn record_result(&mut self, fetch: &PartitionFetch, result: &PartitionResult) -> bool {
        let Some(position) = self.positions.get_mut(&fetch.key()) else { return true };
        let Some(cached) = self.by_position.get_mut(position) else { return true };

        let offsets =
            SentOffsets { high_watermark: result.high_watermark, log_start_offset: result.log_start_offset };
        let has_failed = result.error != ErrorCode::None;
        let is_news = result.has_records || result.redirects || has_failed || cached.sent != Some(offsets);
        cached.sent = if has_failed { None } else { Some(offsets) };

        // A partition with records has had its turn, and moves to the end.
        if result.has_records
            && let Some(cached) = self.by_position.remove(position)
        {
            self.active.remove(position);
            *position = self.next_position;
            self.next_position += 1;

            self.active.insert(*position);
            self.by_position.insert(*position, cached);
        }
        is_news
    }

    fn forget(&mut self, key: &(TopicKey, i32)) {
        let Some(position) = self.positions.remove(key) else { return };
        self.active.remove(&position);
        if let Some(cached) = self.by_position.remove(&position) {
            self.size_bytes -= cached.fetch.size_bytes();
        }
    }
}

impl PartitionFetch {
    pub(super) fn key(&self) -> (TopicKey, i32) {
        (self.topic.clone(), self.partition)
    }

    /// The partition's approximate memory in a session. The topic name counts in full, even if the topic does not exist.
    pub(super) fn size_bytes(&self) -> usize {
        match &self.topic {
            TopicKey::Name(name) => PARTITION_BYTES + name.len(),
            TopicKey::Id(_) => PARTITION_BYTES,
        }
    }
}

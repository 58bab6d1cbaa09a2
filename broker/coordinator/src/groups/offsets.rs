//! The committed offsets of one coordinator, built by applying records in log order.
//!
//! Transactional offsets stay pending until their marker is applied.

use std::sync::Arc;

use imbl::{OrdMap, OrdSet};
use model::{Offset, ProducerId, TimestampMs, Uuid};
use wire::OffsetCommitValue;

/// What a group committed for a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommittedOffset {
    /// The position, as the client sent it.
    pub offset: i64,
    /// The leader epoch of the record before the position; -1 if the client sent none.
    pub leader_epoch: i32,
    /// The client's metadata string.
    pub metadata: Arc<str>,
    /// When it was committed.
    pub commit_timestamp: TimestampMs,
    /// When it expires, if the client set a retention time; otherwise [`TimestampMs::NONE`].
    pub expire_timestamp: TimestampMs,
    /// The topic's id when it was committed; zero in records of older versions.
    pub topic_id: Uuid,
    /// The record's offset in the coordinator's log.
    pub recorded_at: Offset,
}

impl CommittedOffset {
    fn from_record(value: &OffsetCommitValue, recorded_at: Offset) -> Self {
        Self {
            offset: value.offset,
            leader_epoch: value.leader_epoch,
            metadata: Arc::from(value.metadata.as_str()),
            commit_timestamp: TimestampMs(value.commit_timestamp),
            expire_timestamp: TimestampMs(value.expire_timestamp),
            topic_id: value.topic_id,
            recorded_at,
        }
    }

    /// Whether it belongs to the topic with this id, and not to an earlier one of the same name. True if either id is
    /// unknown.
    pub(crate) fn belongs_to(&self, topic_id: Uuid) -> bool {
        mistakes::inject!(OffsetsOutliveTheirTopic => return true);
        self.topic_id == topic_id || [self.topic_id, topic_id].contains(&Uuid::ZERO)
    }
}

/// The offsets of one group: topic, then partition.
pub(crate) type GroupOffsets = OrdMap<Arc<str>, OrdMap<i32, CommittedOffset>>;

/// The offsets of one open transaction: group, topic, partition.
type TransactionOffsets = OrdMap<(Arc<str>, Arc<str>, i32), CommittedOffset>;

/// The producers with pending offsets in one group: topic, then partition.
type PendingProducers = OrdMap<Arc<str>, OrdMap<i32, OrdSet<ProducerId>>>;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Offsets {
    committed: OrdMap<Arc<str>, GroupOffsets>,
    /// Offsets in open transactions.
    pending: OrdMap<ProducerId, TransactionOffsets>,
    /// The same by group, topic and partition: the producers whose open transactions have an offset for each.
    pending_producers: OrdMap<Arc<str>, PendingProducers>,
}

impl Offsets {
    pub(crate) fn get(&self, group_id: &str, topic: &str, partition: i32) -> Option<&CommittedOffset> {
        self.committed.get(group_id)?.get(topic)?.get(&partition)
    }

    /// All offsets of a group.
    pub(crate) fn for_group(&self, group_id: &str) -> Option<&GroupOffsets> {
        self.committed.get(group_id)
    }

    /// Every group that has offsets, with those offsets.
    pub(crate) fn groups(&self) -> impl Iterator<Item = (&Arc<str>, &GroupOffsets)> {
        self.committed.iter()
    }

    /// The offsets after a group, topic and partition, in that order.
    pub(crate) fn after<'a>(
        &'a self,
        last: (&'a str, &'a str, i32),
    ) -> impl Iterator<Item = ((&'a str, &'a str, i32), &'a CommittedOffset)> {
        let groups = self.committed.range(Arc::<str>::from(last.0)..);
        let topics = groups
            .flat_map(|(group, topics)| topics.iter().map(move |(topic, all)| (&**group, &**topic, all)));
        let offsets = topics
            .flat_map(|(group, topic, all)| all.iter().map(move |(index, it)| ((group, topic, *index), it)));
        offsets.skip_while(move |(key, _)| *key <= last)
    }

    /// The offsets in open transactions: group, topic, partition.
    pub(crate) fn pending(&self) -> impl Iterator<Item = (&Arc<str>, &Arc<str>, i32)> {
        self.pending.values().flat_map(OrdMap::keys).map(|(group_id, topic, index)| (group_id, topic, *index))
    }

    /// One group's offsets in open transactions: topic, partition.
    pub(crate) fn pending_of_group(&self, group_id: &str) -> impl Iterator<Item = (&Arc<str>, i32)> {
        let topics = self.pending_producers.get(group_id).into_iter().flatten();
        topics.flat_map(|(topic, partitions)| partitions.keys().map(move |index| (topic, *index)))
    }

    /// Whether an open transaction commits an offset for the partition.
    pub(crate) fn is_pending(&self, group_id: &str, topic: &str, partition: i32) -> bool {
        self.producers_of(group_id, topic, partition).is_some()
    }

    fn producers_of(&self, group_id: &str, topic: &str, partition: i32) -> Option<&OrdSet<ProducerId>> {
        self.pending_producers.get(group_id)?.get(topic)?.get(&partition)
    }

    fn unindex(&mut self, group_id: &str, topic: &str, partition: i32, producer_id: ProducerId) {
        let Some(topics) = self.pending_producers.get_mut(group_id) else { return };
        let Some(partitions) = topics.get_mut(topic) else { return };
        let Some(producers) = partitions.get_mut(&partition) else { return };
        producers.remove(&producer_id);
        if producers.is_empty() {
            partitions.remove(&partition);
        }
        if partitions.is_empty() {
            topics.remove(topic);
        }
        if topics.is_empty() {
            self.pending_producers.remove(group_id);
        }
    }

    pub(crate) fn count(&self) -> usize {
        self.committed.values().flat_map(OrdMap::values).map(OrdMap::len).sum()
    }

    pub(crate) fn apply(
        &mut self,
        key: &wire::OffsetCommitKey,
        value: Option<&OffsetCommitValue>,
        recorded_at: Offset,
        producer_id: ProducerId,
    ) {
        let Some(value) = value else {
            self.remove(&key.group, &key.topic, key.partition);
            return;
        };
        let committed = CommittedOffset::from_record(value, recorded_at);
        if producer_id == ProducerId::NONE {
            self.put(&key.group, &key.topic, key.partition, committed);
        } else {
            let group_id: Arc<str> = key.group.as_str().into();
            let topic: Arc<str> = key.topic.as_str().into();
            let topics = self.pending_producers.entry(Arc::clone(&group_id)).or_default();
            topics
                .entry(Arc::clone(&topic))
                .or_default()
                .entry(key.partition)
                .or_default()
                .insert(producer_id);
            self.pending.entry(producer_id).or_default().insert((group_id, topic, key.partition), committed);
        }
    }

    /// Commits or discards a transaction's offsets. An offset that was committed later in the log, outside the
    /// transaction, takes precedence.
    pub(crate) fn end_transaction(&mut self, producer_id: ProducerId, is_commit: bool) {
        let Some(pending) = self.pending.remove(&producer_id) else { return };
        for ((group_id, topic, partition), committed) in pending {
            self.unindex(&group_id, &topic, partition, producer_id);
            let is_newer = self
                .get(&group_id, &topic, partition)
                .is_none_or(|existing| existing.recorded_at < committed.recorded_at);
            if is_commit && is_newer {
                self.put(&group_id, &topic, partition, committed);
            }
        }
    }

    fn put(&mut self, group_id: &str, topic: &str, partition: i32, committed: CommittedOffset) {
        if !self.committed.contains_key(group_id) {
            self.committed.insert(Arc::from(group_id), GroupOffsets::new());
        }
        let Some(topics) = self.committed.get_mut(group_id) else { return };
        if !topics.contains_key(topic) {
            topics.insert(Arc::from(topic), OrdMap::new());
        }
        if let Some(partitions) = topics.get_mut(topic) {
            partitions.insert(partition, committed);
        }
    }

    fn remove(&mut self, group_id: &str, topic: &str, partition: i32) {
        if let Some(topics) = self.committed.get_mut(group_id) {
            if let Some(partitions) = topics.get_mut(topic) {
                partitions.remove(&partition);
                if partitions.is_empty() {
                    topics.remove(topic);
                }
            }
            if topics.is_empty() {
                self.committed.remove(group_id);
            }
        }

        let Some(producers) = self.producers_of(group_id, topic, partition).cloned() else { return };
        let key = (Arc::from(group_id), Arc::from(topic), partition);
        for producer_id in producers {
            self.unindex(group_id, topic, partition, producer_id);
            if let Some(offsets) = self.pending.get_mut(&producer_id) {
                offsets.remove(&key);
                if offsets.is_empty() {
                    self.pending.remove(&producer_id);
                }
            }
        }
    }
}

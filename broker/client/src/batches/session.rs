//! The client's side of an incremental fetch session (KIP-227).

use std::collections::{BTreeMap, BTreeSet};

use model::{TopicPartition, Uuid};
use wire::FetchRequest;
use wire::fetch_request::{FetchPartition, FetchTopic, ForgottenTopic};

use super::routing::by_topic;

/// The partitions to fetch from one broker, and which of them the broker already knows.
#[derive(Default)]
pub(super) struct Session {
    /// 0 while the broker keeps no session.
    id: i32,
    epoch: i32,
    requested: BTreeMap<TopicPartition, (Uuid, FetchPartition)>,
    changed: BTreeSet<TopicPartition>,
    /// What the broker has, with the topic ids.
    sent: BTreeMap<TopicPartition, Uuid>,
    /// A session that the next full request closes.
    abandoned_id: i32,
    full_requests: usize,
}

impl Session {
    pub(super) fn is_empty(&self) -> bool {
        self.requested.is_empty()
    }

    pub(super) fn set(&mut self, partition: &TopicPartition, topic_id: Uuid, fetch: FetchPartition) {
        self.requested.insert(partition.clone(), (topic_id, fetch));
        self.changed.insert(partition.clone());
    }

    pub(super) fn remove(&mut self, partition: &TopicPartition) {
        if self.requested.remove(partition).is_some() {
            self.changed.insert(partition.clone());
        }
    }

    /// Whether the last request fetched the partition, and nothing about it has changed since.
    pub(super) fn is_current(&self, partition: &TopicPartition) -> bool {
        self.sent.contains_key(partition) && !self.changed.contains(partition)
    }

    /// Makes the next request a full one.
    pub(super) fn reset(&mut self) {
        self.abandoned_id = if self.id == 0 { self.abandoned_id } else { self.id };
        self.id = 0;
        self.epoch = 0;
    }

    /// Records a response without a session error.
    pub(super) fn advance(&mut self, id: i32) {
        // A throttled response is empty and has no session id, which ends the session.
        self.epoch = if id == 0 { 0 } else { self.epoch.checked_add(1).unwrap_or(1) };
        self.id = id;
    }

    /// The next request: what has changed, or everything.
    pub(super) fn request(&mut self) -> FetchRequest {
        let changed = std::mem::take(&mut self.changed);
        let is_replaced = |partition| match (self.sent.get(partition), self.requested.get(partition)) {
            (Some(old), Some((new, _))) => old != new,
            _ => false,
        };
        if self.id != 0 && changed.iter().any(is_replaced) {
            self.reset();
        }

        let mut request =
            FetchRequest { session_id: self.id, session_epoch: self.epoch, ..Default::default() };
        let mut fetched = Vec::new();
        let mut forgotten = Vec::new();
        if self.id == 0 {
            request.session_id = std::mem::take(&mut self.abandoned_id);
            self.sent = self.requested.iter().map(|(partition, (id, _))| (partition.clone(), *id)).collect();
            fetched.extend(
                self.requested.iter().map(|(partition, (id, fetch))| (partition, *id, fetch.clone())),
            );
            // A broker fills the response in this order, so each partition has to come first at times.
            self.full_requests += 1;
            let first = self.full_requests % fetched.len().max(1);
            fetched.rotate_left(first);
        } else {
            for partition in &changed {
                if let Some((id, fetch)) = self.requested.get(partition) {
                    self.sent.insert(partition.clone(), *id);
                    fetched.push((partition, *id, fetch.clone()));
                } else if let Some(id) = self.sent.remove(partition) {
                    forgotten.push((partition, id, partition.partition.0));
                }
            }
        }

        request.topics = by_topic(fetched)
            .into_iter()
            .map(|(topic, topic_id, partitions)| FetchTopic { topic, topic_id, partitions })
            .collect();
        request.forgotten_topics_data = by_topic(forgotten)
            .into_iter()
            .map(|(topic, topic_id, partitions)| ForgottenTopic { topic, topic_id, partitions })
            .collect();
        request
    }
}

#[cfg(test)]
mod tests {
    use model::PartitionIndex;

    use super::*;

    #[test]
    fn an_incremental_request_has_only_what_changed() {
        let topic_partition = |index| TopicPartition::new("t", PartitionIndex(index));
        let from = |partition, fetch_offset| FetchPartition { partition, fetch_offset, ..Default::default() };
        let mut session = Session::default();
        (0..3).for_each(|index| session.set(&topic_partition(index), Uuid::ONE, from(index, 0)));
        let full = session.request();
        assert_eq!((full.session_id, full.session_epoch, full.topics[0].partitions.len()), (0, 0, 3));

        session.advance(7);
        session.set(&topic_partition(1), Uuid::ONE, from(1, 5));
        session.remove(&topic_partition(2));
        assert_eq!([0, 1, 2].map(|index| session.is_current(&topic_partition(index))), [true, false, false]);
        let next = session.request();
        assert_eq!((next.session_id, next.session_epoch), (7, 1));
        assert_eq!(next.topics[0].partitions, [from(1, 5)]);
        assert_eq!(next.forgotten_topics_data[0].partitions, [2]);

        session.reset();
        let again = session.request();
        assert_eq!((again.session_id, again.session_epoch, again.topics[0].partitions.len()), (7, 0, 2));
    }
}

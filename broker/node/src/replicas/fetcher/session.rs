//! The follower's side of an incremental fetch session (KIP-227). It has the parameters of each partition, so that a
//! request contains only changes. The leader's side is [`crate::replicas::fetch_session`].

use std::collections::{BTreeMap, BTreeSet};

use model::ErrorCode;
use wire::fetch_request::{FetchPartition, FetchTopic, ForgottenTopic};
use wire::{FetchRequest, FetchResponse};

use crate::logs::PartitionKey;

/// The partitions to fetch from one leader, and the session that has them.
#[derive(Debug, Default)]
pub(crate) struct FollowerSession {
    /// 0 if there is no session.
    id: i32,
    /// 0 for a full fetch, which replaces the session.
    epoch: i32,
    partitions: BTreeMap<PartitionKey, FetchPartition>,
    /// Those that were changed or removed since the last request.
    changed: BTreeSet<PartitionKey>,
    /// The partition that last got records. A full fetch starts after it, so that none starves when responses are full.
    last: Option<PartitionKey>,
}

impl FollowerSession {
    pub(crate) fn is_empty(&self) -> bool {
        self.partitions.is_empty()
    }

    pub(crate) fn contains(&self, key: &PartitionKey) -> bool {
        self.partitions.contains_key(key)
    }

    /// Sets the parameters of a partition, or with `None` stops fetching it.
    pub(crate) fn set(&mut self, key: PartitionKey, fetch: Option<FetchPartition>) {
        if self.partitions.get(&key) != fetch.as_ref() {
            self.changed.insert(key);
            match fetch {
                Some(fetch) => self.partitions.insert(key, fetch),
                None => self.partitions.remove(&key),
            };
        }
    }

    /// Makes the next request a full fetch, which closes the session and opens a new one.
    pub(crate) fn reset(&mut self) {
        self.epoch = 0;
    }

    /// Records that a response has records of this partition.
    pub(crate) fn on_records(&mut self, key: PartitionKey) {
        self.last = Some(key);
    }

    /// Completes a request.
    pub(crate) fn build_request(&mut self, request: FetchRequest) -> FetchRequest {
        let mut request = FetchRequest { session_id: self.id, session_epoch: self.epoch, ..request };
        let mut keys = Vec::from_iter(std::mem::take(&mut self.changed));
        if self.epoch == 0 {
            keys = self.partitions.keys().copied().collect();
        }

        let first = keys.partition_point(|key| Some(*key) <= self.last);
        keys.rotate_left(first);
        for key in keys {
            let Some(fetch) = self.partitions.get(&key).cloned() else {
                forget(&mut request.forgotten_topics_data, &key);
                continue;
            };
            match request.topics.last_mut().filter(|topic| topic.topic_id == key.0) {
                Some(topic) => topic.partitions.push(fetch),
                None => request.topics.push(FetchTopic {
                    topic_id: key.0,
                    partitions: vec![fetch],
                    ..FetchTopic::default()
                }),
            }
        }
        request
    }

    /// Updates the session from a response. After an error, or if the leader has no session, the next request is a full
    /// fetch that opens a new one.
    pub(crate) fn on_response(&mut self, response: &FetchResponse) {
        if response.error_code != ErrorCode::None.code() || response.session_id == 0 {
            return self.reset();
        }
        self.id = response.session_id;
        self.epoch = self.epoch.checked_add(1).unwrap_or(1);
    }
}

fn forget(forgotten: &mut Vec<ForgottenTopic>, (topic_id, partition): &PartitionKey) {
    match forgotten.last_mut().filter(|topic| topic.topic_id == *topic_id) {
        Some(topic) => topic.partitions.push(*partition),
        None => forgotten.push(ForgottenTopic {
            topic_id: *topic_id,
            partitions: vec![*partition],
            ..ForgottenTopic::default()
        }),
    }
}

#[cfg(test)]
mod tests {
    use model::Uuid;

    use super::*;

    fn next_request(
        session: &mut FollowerSession,
        offsets: &[(i32, i64)],
    ) -> (Vec<(i32, i64)>, Vec<i32>, i32) {
        let fetch: BTreeMap<PartitionKey, FetchPartition> = offsets
            .iter()
            .map(|(partition, fetch_offset)| {
                let fetch = FetchPartition {
                    partition: *partition,
                    fetch_offset: *fetch_offset,
                    ..FetchPartition::default()
                };
                ((Uuid([1; 16]), *partition), fetch)
            })
            .collect();
        for key in [0, 1].map(|partition| (Uuid([1; 16]), partition)) {
            session.set(key, fetch.get(&key).cloned());
        }

        let request = session.build_request(FetchRequest::default());
        let sent = request.topics.iter().flat_map(|topic| &topic.partitions);
        let sent = sent.map(|partition| (partition.partition, partition.fetch_offset)).collect();
        let forgotten =
            request.forgotten_topics_data.into_iter().flat_map(|topic| topic.partitions).collect();
        (sent, forgotten, request.session_epoch)
    }

    fn respond(session: &mut FollowerSession, session_id: i32, error: ErrorCode) {
        session.on_response(&FetchResponse {
            session_id,
            error_code: error.code(),
            ..FetchResponse::default()
        });
    }

    #[test]
    fn only_changed_partitions_are_sent_again() {
        let mut session = FollowerSession::default();
        assert_eq!(next_request(&mut session, &[(0, 5), (1, 5)]), (vec![(0, 5), (1, 5)], vec![], 0));
        respond(&mut session, 7, ErrorCode::None);
        assert_eq!(next_request(&mut session, &[(0, 5), (1, 6)]), (vec![(1, 6)], vec![], 1));
        respond(&mut session, 7, ErrorCode::None);
        // Partition 0 backs off, and then returns.
        assert_eq!(next_request(&mut session, &[(1, 6)]), (vec![], vec![0], 2));
        respond(&mut session, 7, ErrorCode::None);
        assert_eq!(next_request(&mut session, &[(0, 5), (1, 6)]), (vec![(0, 5)], vec![], 3));
    }

    /// Otherwise each reconnection would leave a session in the leader's memory.
    #[test]
    fn a_full_fetch_closes_the_previous_session() {
        let mut session = FollowerSession::default();
        respond(&mut session, 7, ErrorCode::None);
        session.reset();
        let request = session.build_request(FetchRequest::default());
        assert_eq!((request.session_id, request.session_epoch), (7, 0));
    }

    #[test]
    fn a_lost_session_leads_to_a_full_fetch() {
        let mut session = FollowerSession::default();
        for (session_id, error) in [(0, ErrorCode::None), (0, ErrorCode::FetchSessionIdNotFound)] {
            assert_eq!(next_request(&mut session, &[(0, 5)]), (vec![(0, 5)], vec![], 0));
            respond(&mut session, 7, ErrorCode::None);
            assert_eq!(next_request(&mut session, &[(0, 5)]), (vec![], vec![], 1));
            respond(&mut session, session_id, error);
        }
    }
}

//! The follower's side of an incremental fetch session (KIP-227). It has the parameters of each partition, so that a
//! request contains only changes. The leader's side is [`crate::replicas::fetch_session`].

use std::collections::{BTreeMap, BTreeSet};

use model::ErrorCode;
use wire::fetch_request::{FetchPartition, FetchTopic, ForgottenTopic};
use wire::{FetchRequest, FetchResponse};

use crate::logs::PartitionKey;
use crate::replicas::fetch_session::{INITIAL_EPOCH, NO_SESSION, next_epoch};

/// The partitions to fetch from one leader, and the session that has them.
#[derive(Debug, Default)]
pub(crate) struct FollowerSession {
    /// The id from the leader; [`NO_SESSION`] at first.
    id: i32,
    /// The epoch of the next request. [`INITIAL_EPOCH`] makes it a full fetch, which replaces the session.
    epoch: i32,
    partitions: BTreeMap<PartitionKey, FetchPartition>,
    /// The partitions that were changed or removed since the last request.
    changed: BTreeSet<PartitionKey>,
    /// The partition that last got records. A full fetch starts after it, so that none starves when responses are full.
    last_served: Option<PartitionKey>,
}

impl FollowerSession {
    pub(crate) fn is_empty(&self) -> bool {
        self.partitions.is_empty()
    }

    pub(crate) fn contains(&self, key: &PartitionKey) -> bool {
        self.partitions.contains_key(key)
    }

    /// Adds a partition, or updates its parameters.
    pub(crate) fn insert(&mut self, key: PartitionKey, fetch: FetchPartition) {
        if self.partitions.get(&key) != Some(&fetch) {
            self.partitions.insert(key, fetch);
            self.changed.insert(key);
        }
    }

    /// Stops fetching a partition.
    pub(crate) fn remove(&mut self, key: PartitionKey) {
        if self.partitions.remove(&key).is_some() {
            self.changed.insert(key);
        }
    }

    /// Makes the next request a full fetch, which closes the session and opens a new one.
    pub(crate) fn reset(&mut self) {
        self.epoch = INITIAL_EPOCH;
    }

    /// Records that a response has records of this partition.
    pub(crate) fn on_records(&mut self, key: PartitionKey) {
        self.last_served = Some(key);
    }

    /// Completes a request with the session's fields: all partitions in a full fetch, and otherwise the changes.
    pub(crate) fn build_request(&mut self, request: FetchRequest) -> FetchRequest {
        let mut request = FetchRequest { session_id: self.id, session_epoch: self.epoch, ..request };
        let changed = std::mem::take(&mut self.changed);
        let mut keys: Vec<_> = if self.epoch == INITIAL_EPOCH {
            self.partitions.keys().copied().collect()
        } else {
            changed.into_iter().collect()
        };

        if let Some(last_served) = self.last_served {
            let first = keys.partition_point(|key| *key <= last_served);
            keys.rotate_left(first);
        }

        for key in keys {
            match self.partitions.get(&key) {
                Some(fetch) => add_fetched(&mut request.topics, key, fetch.clone()),
                None => add_forgotten(&mut request.forgotten_topics_data, key),
            }
        }
        request
    }

    /// Updates the session from a response. After an error, or if the leader has no session, the next request is a full
    /// fetch that opens a new one.
    pub(crate) fn on_response(&mut self, response: &FetchResponse) {
        if response.error_code != ErrorCode::None.code() || response.session_id == NO_SESSION {
            self.reset();
            return;
        }

        self.id = response.session_id;
        self.epoch = next_epoch(self.epoch);
    }
}

fn add_fetched(topics: &mut Vec<FetchTopic>, (topic_id, _): PartitionKey, fetch: FetchPartition) {
    match topics.last_mut() {
        Some(topic) if topic.topic_id == topic_id => topic.partitions.push(fetch),
        _ => topics.push(FetchTopic { topic_id, partitions: vec![fetch], ..FetchTopic::default() }),
    }
}

fn add_forgotten(topics: &mut Vec<ForgottenTopic>, (topic_id, index): PartitionKey) {
    match topics.last_mut() {
        Some(topic) if topic.topic_id == topic_id => topic.partitions.push(index),
        _ => topics.push(ForgottenTopic { topic_id, partitions: vec![index], ..ForgottenTopic::default() }),
    }
}

#[cfg(test)]
mod tests {
    use model::Uuid;

    use super::*;

    const FIRST: PartitionKey = (Uuid([1; 16]), 0);
    const SECOND: PartitionKey = (Uuid([1; 16]), 1);
    const SESSION_ID: i32 = 7;

    fn at_offset((_, partition): PartitionKey, fetch_offset: i64) -> FetchPartition {
        FetchPartition { partition, fetch_offset, ..FetchPartition::default() }
    }

    /// The session's part of a request.
    #[derive(Debug, PartialEq)]
    struct Sent {
        epoch: i32,
        fetched: Vec<FetchPartition>,
        forgotten: Vec<i32>,
    }

    /// Sends a request, to which the leader responds within the session.
    fn exchange(session: &mut FollowerSession) -> Sent {
        let request = session.build_request(FetchRequest::default());
        respond(session, SESSION_ID, ErrorCode::None);
        Sent {
            epoch: request.session_epoch,
            fetched: request.topics.into_iter().flat_map(|topic| topic.partitions).collect(),
            forgotten: request.forgotten_topics_data.into_iter().flat_map(|topic| topic.partitions).collect(),
        }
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
        session.insert(FIRST, at_offset(FIRST, 5));
        session.insert(SECOND, at_offset(SECOND, 5));
        let fetched = vec![at_offset(FIRST, 5), at_offset(SECOND, 5)];
        assert_eq!(exchange(&mut session), Sent { epoch: INITIAL_EPOCH, fetched, forgotten: vec![] });

        session.insert(FIRST, at_offset(FIRST, 5));
        session.insert(SECOND, at_offset(SECOND, 6));
        let fetched = vec![at_offset(SECOND, 6)];
        assert_eq!(exchange(&mut session), Sent { epoch: 1, fetched, forgotten: vec![] });

        // The first partition backs off, and then returns.
        session.remove(FIRST);
        assert_eq!(exchange(&mut session), Sent { epoch: 2, fetched: vec![], forgotten: vec![FIRST.1] });

        session.insert(FIRST, at_offset(FIRST, 5));
        let fetched = vec![at_offset(FIRST, 5)];
        assert_eq!(exchange(&mut session), Sent { epoch: 3, fetched, forgotten: vec![] });
    }

    /// Otherwise each reconnection would leave a session in the leader's memory.
    #[test]
    fn a_full_fetch_closes_the_previous_session() {
        let mut session = FollowerSession::default();
        exchange(&mut session);

        session.reset();

        let request = session.build_request(FetchRequest::default());
        assert_eq!(request.session_id, SESSION_ID);
        assert_eq!(request.session_epoch, INITIAL_EPOCH);
    }

    #[test]
    fn a_lost_session_leads_to_a_full_fetch() {
        let mut session = FollowerSession::default();
        session.insert(FIRST, at_offset(FIRST, 5));
        let full_fetch = Sent { epoch: INITIAL_EPOCH, fetched: vec![at_offset(FIRST, 5)], forgotten: vec![] };
        assert_eq!(exchange(&mut session), full_fetch);

        for error in [ErrorCode::None, ErrorCode::FetchSessionIdNotFound] {
            // Removing a partition that the session lacks is no change.
            session.remove(SECOND);
            assert_eq!(exchange(&mut session), Sent { epoch: 1, fetched: vec![], forgotten: vec![] });

            respond(&mut session, NO_SESSION, error);
            assert_eq!(exchange(&mut session), full_fetch);
        }
    }
}

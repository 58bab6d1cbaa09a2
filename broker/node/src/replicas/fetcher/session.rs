//! The follower's side of an incremental fetch session (KIP-227). It caches what was sent for each partition, so that a
//! request contains only changes. The leader's side is [`crate::replicas::fetch_session`].

use std::collections::BTreeMap;

use model::ErrorCode;
use wire::fetch_request::{FetchPartition, FetchTopic, ForgottenTopic};
use wire::{FetchRequest, FetchResponse};

use crate::logs::PartitionKey;

/// The session with one leader over one connection.
#[derive(Debug, Default)]
pub(crate) struct FollowerSession {
    /// 0 if there is no session, so that each request is a full fetch.
    id: i32,
    epoch: i32,
    sent: BTreeMap<PartitionKey, FetchPartition>,
}

impl FollowerSession {
    /// Completes a request for exactly `partitions`. Their order matters only for those that are new to the session.
    pub(crate) fn build_request(
        &mut self,
        request: FetchRequest,
        partitions: impl Iterator<Item = (PartitionKey, FetchPartition)>,
        is_fetched: impl Fn(&PartitionKey) -> bool,
    ) -> FetchRequest {
        let mut request = FetchRequest { session_id: self.id, session_epoch: self.epoch, ..request };
        self.sent.retain(|key, _| {
            if !is_fetched(key) {
                forget(&mut request.forgotten_topics_data, key);
            }
            is_fetched(key)
        });
        for (key, fetch) in partitions {
            if self.sent.get(&key) == Some(&fetch) {
                continue;
            }
            self.sent.insert(key, fetch.clone());
            match request.topics.last_mut().filter(|topic| topic.topic_id == key.0) {
                Some(topic) => topic.partitions.push(fetch),
                None => {
                    let topic =
                        FetchTopic { topic_id: key.0, partitions: vec![fetch], ..FetchTopic::default() };
                    request.topics.push(topic);
                }
            }
        }
        request
    }

    /// Updates the session from a response. After an error, or if the leader has no session, the next request is a full
    /// fetch that opens a new one.
    pub(crate) fn on_response(&mut self, response: &FetchResponse) {
        if response.error_code != ErrorCode::None.code() || response.session_id == 0 {
            *self = Self::default();
            return;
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
        let all = fetch.clone().into_iter();
        let request = session.build_request(FetchRequest::default(), all, |key| fetch.contains_key(key));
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

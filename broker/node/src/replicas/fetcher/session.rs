//! A follower's half of an incremental fetch session (KIP-227): what its leader was told of each partition, so that a round
//! says only what has changed since. The leader's half is [`crate::replicas::fetch_session`].

use std::collections::BTreeMap;

use model::ErrorCode;
use wire::fetch_request::{FetchPartition, FetchTopic, ForgottenTopic};
use wire::{FetchRequest, FetchResponse};

use crate::logs::PartitionKey;

/// What one leader remembers, over one connection.
#[derive(Debug, Default)]
pub(crate) struct FollowerSession {
    /// 0 where there is none: everything is said each time.
    id: i32,
    epoch: i32,
    told: BTreeMap<PartitionKey, FetchPartition>,
}

impl FollowerSession {
    /// Completes a request that is about `partitions`, and about no others. The order matters where the leader does not
    /// know them.
    pub(crate) fn ask(
        &mut self,
        request: FetchRequest,
        partitions: impl Iterator<Item = (PartitionKey, FetchPartition)>,
        is_wanted: impl Fn(&PartitionKey) -> bool,
    ) -> FetchRequest {
        let mut request = FetchRequest { session_id: self.id, session_epoch: self.epoch, ..request };
        self.told.retain(|key, _| {
            if !is_wanted(key) {
                forget(&mut request.forgotten_topics_data, key);
            }
            is_wanted(key)
        });
        for (key, wanted) in partitions {
            if self.told.get(&key) == Some(&wanted) {
                continue;
            }
            self.told.insert(key, wanted.clone());
            match request.topics.last_mut().filter(|topic| topic.topic_id == key.0) {
                Some(topic) => topic.partitions.push(wanted),
                None => {
                    let topic =
                        FetchTopic { topic_id: key.0, partitions: vec![wanted], ..FetchTopic::default() };
                    request.topics.push(topic);
                }
            }
        }
        request
    }

    /// Takes in what the leader says of the session. After an error, and where it keeps none, the next request says all
    /// again and asks for a new one.
    pub(crate) fn answered(&mut self, response: &FetchResponse) {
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

    fn ask(session: &mut FollowerSession, offsets: &[(i32, i64)]) -> (Vec<(i32, i64)>, Vec<i32>, i32) {
        let wanted: BTreeMap<PartitionKey, FetchPartition> = offsets
            .iter()
            .map(|(partition, fetch_offset)| {
                let wanted = FetchPartition {
                    partition: *partition,
                    fetch_offset: *fetch_offset,
                    ..FetchPartition::default()
                };
                ((Uuid([1; 16]), *partition), wanted)
            })
            .collect();
        let all = wanted.clone().into_iter();
        let request = session.ask(FetchRequest::default(), all, |key| wanted.contains_key(key));
        let said = request.topics.iter().flat_map(|topic| &topic.partitions);
        let said = said.map(|partition| (partition.partition, partition.fetch_offset)).collect();
        let forgotten =
            request.forgotten_topics_data.into_iter().flat_map(|topic| topic.partitions).collect();
        (said, forgotten, request.session_epoch)
    }

    fn answer(session: &mut FollowerSession, session_id: i32, error: ErrorCode) {
        session.answered(&FetchResponse { session_id, error_code: error.code(), ..FetchResponse::default() });
    }

    #[test]
    fn only_what_changed_is_said_again() {
        let mut session = FollowerSession::default();
        assert_eq!(ask(&mut session, &[(0, 5), (1, 5)]), (vec![(0, 5), (1, 5)], vec![], 0));
        answer(&mut session, 7, ErrorCode::None);
        assert_eq!(ask(&mut session, &[(0, 5), (1, 6)]), (vec![(1, 6)], vec![], 1));
        answer(&mut session, 7, ErrorCode::None);
        // 0 rests for a while, and comes back.
        assert_eq!(ask(&mut session, &[(1, 6)]), (vec![], vec![0], 2));
        answer(&mut session, 7, ErrorCode::None);
        assert_eq!(ask(&mut session, &[(0, 5), (1, 6)]), (vec![(0, 5)], vec![], 3));
    }

    #[test]
    fn all_is_said_again_to_a_leader_that_does_not_remember() {
        let mut session = FollowerSession::default();
        for (session_id, error) in [(0, ErrorCode::None), (0, ErrorCode::FetchSessionIdNotFound)] {
            assert_eq!(ask(&mut session, &[(0, 5)]), (vec![(0, 5)], vec![], 0));
            answer(&mut session, 7, ErrorCode::None);
            assert_eq!(ask(&mut session, &[(0, 5)]), (vec![], vec![], 1));
            answer(&mut session, session_id, error);
        }
    }
}

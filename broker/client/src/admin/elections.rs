//! Partition leader elections.

use std::collections::{BTreeMap, BTreeSet};

use env::Env;
use model::{PartitionIndex, TopicPartition};
use wire::elect_leaders_request::{ElectLeadersRequest, TopicPartitions};

use super::timeout_ms;
use crate::client::{Outcomes, Route};
use crate::error::Subject;
use crate::{Client, ClientError};

/// The type of an election, with the protocol's codes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i8)]
pub enum ElectionType {
    /// The first replica, if it is in sync.
    Preferred = 0,
    /// For partitions without a leader: any live replica, even if it is missing acknowledged records.
    Unclean = 1,
}

impl<E: Env> Client<E> {
    /// Elects leaders for the given partitions, or for all. A partition's error is returned without a retry. When
    /// electing for all partitions, the result omits those that need no election.
    pub async fn elect_leaders(
        &self,
        election: ElectionType,
        partitions: Option<&BTreeSet<TopicPartition>>,
    ) -> Result<Outcomes<TopicPartition, ()>, ClientError> {
        let topic_partitions = partitions.map(|partitions| {
            let mut by_topic: BTreeMap<&str, Vec<i32>> = BTreeMap::new();
            for tp in partitions {
                by_topic.entry(&tp.topic).or_default().push(tp.partition.0);
            }
            let topics = by_topic.into_iter();
            topics
                .map(|(topic, partitions)| TopicPartitions { topic: topic.to_owned(), partitions })
                .collect()
        });

        let request = ElectLeadersRequest {
            election_type: election as i8,
            topic_partitions,
            timeout_ms: timeout_ms(self.config().request_timeout),
        };
        let check = |response: &wire::ElectLeadersResponse| {
            ClientError::check(|| "leader election".to_owned(), response.error_code, None)
        };
        let response = self.call(Route::Controller, i16::MAX, |_| request.clone(), check).await?;
        let outcomes = response.replica_election_results.into_iter().flat_map(|topic| {
            topic.partition_result.into_iter().map(move |result| {
                let tp = TopicPartition::new(topic.topic.clone(), PartitionIndex(result.partition_id));
                let subject = || Subject::partition(&tp);
                let checked = ClientError::check(subject, result.error_code, result.error_message.as_deref());
                (tp, checked)
            })
        });
        Ok(outcomes.collect())
    }
}

//! Starting, cancelling and listing partition reassignments.

use std::collections::BTreeMap;

use env::Env;
use model::{NodeId, PartitionIndex, TopicPartition};
use wire::alter_partition_reassignments_request::{
    AlterPartitionReassignmentsRequest, ReassignablePartition, ReassignableTopic,
};
use wire::list_partition_reassignments_request::ListPartitionReassignmentsRequest;

use super::{node_ids, nodes, timeout_ms};
use crate::client::{Outcomes, Route};
use crate::error::Subject;
use crate::{Client, ClientError};

/// The most partitions in one request, which is what the controller handles at once.
const PARTITIONS_PER_REQUEST_MAX: usize = 5_000;

/// An ongoing reassignment of a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reassignment {
    /// All current replicas, including those being added and removed.
    pub replicas: Vec<NodeId>,
    /// The replicas being added.
    pub adding: Vec<NodeId>,
    /// The replicas that are removed once the new ones are in sync.
    pub removing: Vec<NodeId>,
}

impl Reassignment {
    /// The target replicas.
    pub fn target(&self) -> Vec<NodeId> {
        self.replicas.iter().copied().filter(|id| !self.removing.contains(id)).collect()
    }
}

impl<E: Env> Client<E> {
    /// Reassigns partitions to the given replicas, preferred leader first. `None` cancels an ongoing reassignment.
    /// Changing the replication factor is an error unless `allow_replication_factor_change` is set (KIP-860).
    pub async fn alter_partition_reassignments(
        &self,
        targets: &BTreeMap<TopicPartition, Option<Vec<NodeId>>>,
        allow_replication_factor_change: bool,
    ) -> Outcomes<TopicPartition, ()> {
        let mut outcomes = Vec::new();
        let keys: Vec<TopicPartition> = targets.keys().cloned().collect();
        for keys in keys.chunks(PARTITIONS_PER_REQUEST_MAX) {
            outcomes
                .extend(self.alter_some_reassignments(keys, targets, allow_replication_factor_change).await);
        }
        outcomes
    }

    async fn alter_some_reassignments(
        &self,
        keys: &[TopicPartition],
        targets: &BTreeMap<TopicPartition, Option<Vec<NodeId>>>,
        allow_replication_factor_change: bool,
    ) -> Outcomes<TopicPartition, ()> {
        let what = "AlterPartitionReassignments";
        self.each(what, Route::Controller, keys.to_vec(), |keys, limit| async move {
            let mut topics: BTreeMap<&str, Vec<ReassignablePartition>> = BTreeMap::new();
            for tp in &keys {
                topics.entry(&tp.topic).or_default().push(ReassignablePartition {
                    partition_index: tp.partition.0,
                    replicas: targets[tp].as_deref().map(node_ids),
                });
            }

            let topics = topics.into_iter();
            let request = AlterPartitionReassignmentsRequest {
                timeout_ms: timeout_ms(limit),
                allow_replication_factor_change,
                topics: topics
                    .map(|(name, partitions)| ReassignableTopic { name: name.to_owned(), partitions })
                    .collect(),
            };

            let response = self.call_once(Route::Controller, i16::MAX, |_| request.clone(), limit).await?;
            let subject = || "partition reassignment".to_owned();
            ClientError::check(subject, response.error_code, response.error_message.as_deref())?;

            let outcomes = response.responses.into_iter().flat_map(|topic| {
                topic.partitions.into_iter().map(move |partition| {
                    let tp =
                        TopicPartition::new(topic.name.clone(), PartitionIndex(partition.partition_index));
                    let message = partition.error_message.as_deref();
                    let checked =
                        ClientError::check(|| Subject::partition(&tp), partition.error_code, message);
                    (tp, checked)
                })
            });
            Ok(outcomes.collect())
        })
        .await
    }

    /// Lists the ongoing reassignments.
    pub async fn list_partition_reassignments(
        &self,
    ) -> Result<BTreeMap<TopicPartition, Reassignment>, ClientError> {
        let request = ListPartitionReassignmentsRequest {
            timeout_ms: timeout_ms(self.config().request_timeout),
            topics: None,
        };
        let check = |response: &wire::ListPartitionReassignmentsResponse| {
            let subject = || "reassignments".to_owned();
            ClientError::check(subject, response.error_code, response.error_message.as_deref())
        };
        let response = self.call(Route::Controller, i16::MAX, |_| request.clone(), check).await?;
        let moving = response.topics.into_iter().flat_map(|topic| {
            topic.partitions.into_iter().map(move |partition| {
                let tp = TopicPartition::new(topic.name.clone(), PartitionIndex(partition.partition_index));
                let reassignment = Reassignment {
                    replicas: nodes(partition.replicas),
                    adding: nodes(partition.adding_replicas),
                    removing: nodes(partition.removing_replicas),
                };
                (tp, reassignment)
            })
        });
        Ok(moving.collect())
    }
}

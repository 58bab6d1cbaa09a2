//! Adding partitions to a transaction and verifying that they were added: as the coordinator, and as a partition leader
//! that contacts the coordinator before it appends (KIP-890).

use std::collections::{BTreeMap, HashMap};

use env::Env;
use model::{ErrorCode, NodeId, ProducerEpoch, ProducerId, TopicPartition};
use transactions::{Producer, Request, TransactionVersion};
use wire::AddPartitionsToTxnRequest;
use wire::add_partitions_to_txn_request::{AddPartitionsToTxnTopic, AddPartitionsToTxnTransaction};

use super::{TRANSACTIONS_TOPIC, Transactions, partition_of, registration_of};
use crate::coordinators::batcher::Entry;

/// The partitions that a producer writes to in its current transaction.
#[derive(Clone, Copy)]
pub(crate) struct TransactionPartitions<'a> {
    pub(crate) transactional_id: &'a str,
    pub(crate) producer: Producer,
    pub(crate) partitions: &'a [TopicPartition],
    /// Whether to only check that the client has added the partitions, instead of adding them.
    pub(crate) verify_only: bool,
}

impl<E: Env> Transactions<E> {
    /// Adds or verifies partitions as the coordinator, and returns one error code for each. None is added unless all exist.
    pub(crate) async fn add_partitions(
        &self,
        registration: TransactionPartitions<'_>,
        version: TransactionVersion,
    ) -> Vec<ErrorCode> {
        let TransactionPartitions { transactional_id, producer, partitions, verify_only } = registration;
        let image = self.replicas.metadata.image();
        let exists = |partition: &TopicPartition| {
            registration_of(&image, &partition.topic, partition.partition).is_some()
        };

        if !partitions.iter().all(exists) {
            let error = |partition| {
                if exists(partition) {
                    ErrorCode::OperationNotAttempted
                } else {
                    ErrorCode::UnknownTopicOrPartition
                }
            };
            return partitions.iter().map(error).collect();
        }

        let request = if verify_only {
            Request::VerifyPartitions { producer, partitions }
        } else {
            Request::AddPartitions { producer, partitions, version }
        };
        let response = self.handle(transactional_id, request).await;
        let error = |partition| match &response {
            Ok(response) if response.unverified.contains(partition) => ErrorCode::TransactionAbortable,
            Ok(_) => ErrorCode::None,
            Err(error) => *error,
        };
        partitions.iter().map(error).collect()
    }

    /// Adds or verifies partitions as their leader, wherever the coordinator is. Returns one error code for each, in the
    /// terms of a Produce response.
    pub(crate) async fn register_partitions(
        &self,
        transactional_id: &str,
        id: ProducerId,
        epoch: ProducerEpoch,
        partitions: &[TopicPartition],
        verify_only: bool,
    ) -> Vec<ErrorCode> {
        let producer = Producer { id, epoch };
        let registration = TransactionPartitions { transactional_id, producer, partitions, verify_only };
        let node = &self.replicas.node;
        let retry_until = node.env.now() + node.config.transactions.completion_wait_max;
        let errors = loop {
            let errors = match self.coordinator_of(transactional_id) {
                None => vec![ErrorCode::CoordinatorNotAvailable; partitions.len()],
                Some(own) if own == node.config.node_id => {
                    self.add_partitions(registration, TransactionVersion::V2).await
                }
                Some(other) => self.send_registration(other, registration).await,
            };
            if verify_only
                || !errors.contains(&ErrorCode::ConcurrentTransactions)
                || node.env.now() >= retry_until
            {
                break errors;
            }
            node.env.sleep(node.config.transactions.add_partitions_backoff).await;
        };

        let for_producer = |error| match error {
            ErrorCode::ProducerFenced => ErrorCode::InvalidProducerEpoch,
            ErrorCode::ClusterAuthorizationFailed => ErrorCode::InvalidTxnState,
            error => error,
        };
        errors.into_iter().map(for_producer).collect()
    }

    fn coordinator_of(&self, transactional_id: &str) -> Option<NodeId> {
        let image = self.replicas.metadata.image();
        let partition = registration_of(&image, TRANSACTIONS_TOPIC, partition_of(transactional_id, &image)?)?;
        Some(partition.leader).filter(|leader| *leader != NodeId::NONE)
    }

    async fn send_registration(
        &self,
        coordinator: NodeId,
        registration: TransactionPartitions<'_>,
    ) -> Vec<ErrorCode> {
        let for_all = |error| vec![error; registration.partitions.len()];
        let response = match self.to_coordinators.send(coordinator, entry(registration)).await {
            Ok(response) => response,
            Err(error) => {
                tracing::debug!(%coordinator, %error, "failed to reach a transaction coordinator; the producer retries");
                return for_all(ErrorCode::NetworkException);
            }
        };

        match ErrorCode::from_code(response.error_code) {
            ErrorCode::None => {}
            error => {
                tracing::warn!(%coordinator, %error,
                    "a transaction coordinator rejected AddPartitionsToTxn; check that this broker may do CLUSTER_ACTION");
                return for_all(error);
            }
        }

        let mut errors = HashMap::new();
        let results = response.results_by_transaction.iter();
        let own = results.filter(|result| result.transactional_id == registration.transactional_id);
        for topic in own.flat_map(|result| &result.topic_results) {
            for result in &topic.results_by_partition {
                errors.insert((topic.name.as_str(), result.partition_index), result.partition_error_code);
            }
        }

        let error = |partition: &TopicPartition| {
            errors.get(&(partition.topic.as_str(), partition.partition.0)).copied()
        };
        let errors = registration.partitions.iter().map(error);
        errors.map(|error| error.map_or(ErrorCode::UnknownServerError, ErrorCode::from_code)).collect()
    }
}

impl Entry for AddPartitionsToTxnTransaction {
    type Request = AddPartitionsToTxnRequest;

    fn has_same_key(&self, other: &Self) -> bool {
        self.transactional_id == other.transactional_id
    }

    fn partition_count(&self) -> usize {
        self.topics.iter().map(|topic| topic.partitions.len()).sum()
    }

    fn request(transactions: Vec<Self>, _: i16) -> AddPartitionsToTxnRequest {
        AddPartitionsToTxnRequest { transactions, ..Default::default() }
    }
}

fn entry(registration: TransactionPartitions<'_>) -> AddPartitionsToTxnTransaction {
    // Apache Kafka requires each topic to appear once.
    let mut topics = BTreeMap::<&str, Vec<i32>>::new();
    for partition in registration.partitions {
        topics.entry(&partition.topic).or_default().push(partition.partition.0);
    }

    let topics = topics
        .into_iter()
        .map(|(name, partitions)| AddPartitionsToTxnTopic { name: name.to_owned(), partitions });
    AddPartitionsToTxnTransaction {
        transactional_id: registration.transactional_id.to_owned(),
        producer_id: registration.producer.id.0,
        producer_epoch: registration.producer.epoch.0,
        verify_only: registration.verify_only,
        topics: topics.collect(),
    }
}

//! The requests of a transactional producer to its coordinator.
//!
//! It adds its partitions itself, which every broker with transactions supports, at every `transaction.version`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use env::Env;
use model::{ErrorCode, PartitionIndex, TopicPartition, Uuid};
use wire::add_partitions_to_txn_request::AddPartitionsToTxnTopic;
use wire::{
    AddPartitionsToTxnRequest, AddPartitionsToTxnResponse, EndTxnRequest, EndTxnResponse,
    InitProducerIdRequest, InitProducerIdResponse,
};

use super::IdempotentProducer;
use super::routing::by_topic;
use crate::client::Route;
use crate::error::Subject;
use crate::{Client, ClientError};

/// Later versions are for brokers.
const ADD_PARTITIONS_VERSION: i16 = 3;
/// Later versions end each transaction with a new epoch, and need the leader to add the partitions.
const END_VERSION: i16 = 4;
/// The markers of the previous transaction usually take less than the client's backoff, so these waits come first.
const MARKER_WAITS_MS: [u64; 5] = [2, 4, 8, 16, 32];

/// One epoch of a transactional id, from [`Client::init_transactions`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransactionalProducer {
    pub(super) transactional_id: String,
    producer: IdempotentProducer,
}

impl TransactionalProducer {
    /// Its producer id and epoch, for [`super::BatchProducer::assign`].
    pub fn identity(&self) -> IdempotentProducer {
        self.producer
    }
}

/// Whether an epoch may be used for another transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Epoch {
    /// It may.
    Reusable,
    /// EndTxn was sent more than once. A delayed copy would end the next transaction, so that needs a new epoch.
    Spent,
}

fn check(transactional_id: &str, code: i16) -> Result<(), ClientError> {
    ClientError::check(|| format!("transactional id {transactional_id}"), code, None)
}

/// The error of each partition that has one, except those that were refused because of another.
fn refusals(response: &AddPartitionsToTxnResponse) -> impl Iterator<Item = (TopicPartition, ErrorCode)> {
    let results = response.results_by_topic_v3_and_below.iter().flat_map(|topic| {
        topic.results_by_partition.iter().map(|result| {
            let partition = TopicPartition::new(&topic.name, PartitionIndex(result.partition_index));
            (partition, ErrorCode::from_code(result.partition_error_code))
        })
    });
    results.filter(|(_, code)| !matches!(code, ErrorCode::None | ErrorCode::OperationNotAttempted))
}

fn concerns_partition(code: ErrorCode) -> bool {
    matches!(code, ErrorCode::TopicAuthorizationFailed | ErrorCode::UnknownTopicOrPartition)
}

impl<E: Env> Client<E> {
    /// Starts a new epoch of a transactional id. That fences its earlier producers and aborts their open transaction.
    pub async fn init_transactions(
        &self,
        transactional_id: &str,
        timeout: Duration,
    ) -> Result<TransactionalProducer, ClientError> {
        // A broker without transactions still has InitProducerId, and would refuse it less clearly.
        self.any_broker().await?.version_of::<AddPartitionsToTxnRequest>(ADD_PARTITIONS_VERSION)?;
        let build = |_| InitProducerIdRequest {
            transactional_id: Some(transactional_id.to_owned()),
            transaction_timeout_ms: i32::try_from(timeout.as_millis()).unwrap_or(i32::MAX),
            ..Default::default()
        };

        let accept = |response: &InitProducerIdResponse| check(transactional_id, response.error_code);
        let route = Route::TransactionCoordinator(transactional_id);
        let response = self.call(route, i16::MAX, build, accept).await?;
        let producer =
            IdempotentProducer { id: response.producer_id.into(), epoch: response.producer_epoch.into() };
        Ok(TransactionalProducer { transactional_id: transactional_id.to_owned(), producer })
    }

    /// Adds partitions to the producer's transaction, which begins if none is open. It returns the partitions that are
    /// unknown or not authorized; if there are any, none was added.
    pub async fn add_partitions_to_transaction(
        &self,
        producer: &TransactionalProducer,
        partitions: &BTreeSet<TopicPartition>,
    ) -> Result<BTreeMap<TopicPartition, ClientError>, ClientError> {
        let id = producer.transactional_id.as_str();
        let build = |_| {
            let topics = by_topic(
                partitions.iter().map(|partition| (partition, Uuid::ZERO, partition.partition.0)).collect(),
            );
            let topics =
                topics.into_iter().map(|(name, _, partitions)| AddPartitionsToTxnTopic { name, partitions });
            AddPartitionsToTxnRequest {
                v3_and_below_transactional_id: id.to_owned(),
                v3_and_below_producer_id: producer.producer.id.0,
                v3_and_below_producer_epoch: producer.producer.epoch.0,
                v3_and_below_topics: topics.collect(),
                ..Default::default()
            }
        };

        let mut waits = MARKER_WAITS_MS.into_iter();
        loop {
            let wait = waits.next();
            let is_early = |code| wait.is_some() && code == ErrorCode::ConcurrentTransactions;
            let accept = |response: &AddPartitionsToTxnResponse| {
                let mut codes = refusals(response).map(|(_, code)| code);
                let code = codes.find(|code| !concerns_partition(*code) && !is_early(*code));
                code.map_or(Ok(()), |code| check(id, code.code()))
            };

            let route = Route::TransactionCoordinator(id);
            let response = self.call(route, ADD_PARTITIONS_VERSION, &build, accept).await?;
            let refused: Vec<(TopicPartition, ErrorCode)> = refusals(&response).collect();
            if !refused.iter().any(|(_, code)| is_early(*code)) {
                let error = |(partition, code): (TopicPartition, ErrorCode)| {
                    let error = ClientError::broker(Subject::partition(&partition), code.code());
                    (partition, error)
                };
                return Ok(refused.into_iter().map(error).collect());
            }

            self.env().sleep(Duration::from_millis(wait.unwrap_or_default())).await;
        }
    }

    /// Commits or aborts the producer's transaction. After an error it may have ended either way.
    pub async fn end_transaction(
        &self,
        producer: &TransactionalProducer,
        commits: bool,
    ) -> Result<Epoch, ClientError> {
        let id = producer.transactional_id.as_str();
        let sent = AtomicU32::new(0);
        let build = |_| {
            sent.fetch_add(1, Ordering::Relaxed);
            EndTxnRequest {
                transactional_id: id.to_owned(),
                producer_id: producer.producer.id.0,
                producer_epoch: producer.producer.epoch.0,
                committed: commits,
            }
        };
        let accept = |response: &EndTxnResponse| check(id, response.error_code);
        self.call(Route::TransactionCoordinator(id), END_VERSION, build, accept).await?;
        Ok(if sent.into_inner() > 1 { Epoch::Spent } else { Epoch::Reusable })
    }
}

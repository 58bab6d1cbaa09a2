//! Transactions and producers (KIP-664): list, describe, find the hanging ones, and end them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use env::Env;
use futures::future::join_all;
use model::{
    CoordinatorEpoch, ErrorCode, NodeId, Offset, PartitionIndex, ProducerEpoch, ProducerId, TimestampMs,
    TopicPartition,
};
use wire::describe_producers_request::TopicRequest;
use wire::describe_producers_response::ProducerState;
use wire::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
use wire::{
    DescribeProducersRequest, DescribeTransactionsRequest, InitProducerIdRequest, ListTransactionsRequest,
    WriteTxnMarkersRequest,
};

use crate::client::{Outcomes, Route};
use crate::error::Subject;
use crate::{Client, ClientError};

/// The topic whose partitions' leaders are the transaction coordinators.
const TRANSACTIONS_TOPIC: &str = "__transaction_state";
/// The timeout that is registered when a producer is fenced. No transaction runs with it, and any broker allows it.
const FENCING_TIMEOUT_MS: i32 = 1;

/// Selects transactional ids. An empty filter selects all.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TransactionFilter {
    /// Any of these states.
    pub states: Vec<String>,
    /// Any of these producers.
    pub producer_ids: Vec<ProducerId>,
    /// Transactions that began longer ago than this.
    pub older_than: Option<Duration>,
}

/// A transactional id in a list.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ListedTransaction {
    /// The transactional id.
    pub id: String,
    /// Its producer.
    pub producer_id: ProducerId,
    /// The state of its last transaction, such as `Ongoing`.
    pub state: String,
    /// The broker that coordinates it.
    pub coordinator: NodeId,
}

/// A transactional id and its last transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DescribedTransaction {
    /// The transactional id.
    pub id: String,
    /// Its producer.
    pub producer_id: ProducerId,
    /// The producer's current epoch.
    pub producer_epoch: ProducerEpoch,
    /// The state of the transaction.
    pub state: String,
    /// The producer's `transaction.timeout.ms`.
    pub timeout_ms: i32,
    /// When the transaction began, if there has been one.
    pub start_time: Option<TimestampMs>,
    /// The partitions that still need a marker, in order.
    pub partitions: Vec<TopicPartition>,
    /// The broker that coordinates it.
    pub coordinator: NodeId,
}

/// An idempotent or transactional producer, as one partition knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ActiveProducer {
    /// The producer.
    pub id: ProducerId,
    /// Its newest epoch in the partition.
    pub epoch: ProducerEpoch,
    /// The sequence number of its last record in that epoch; -1 for none.
    pub last_sequence: i32,
    /// The timestamp of its last record or marker.
    pub last_timestamp: TimestampMs,
    /// The coordinator epoch of its last marker; -1 before the first.
    pub coordinator_epoch: CoordinatorEpoch,
    /// The first offset of its open transaction, if it has one.
    pub transaction_start: Option<Offset>,
}

/// A transaction that is open in a partition, and that no coordinator will end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HangingTransaction {
    /// The partition.
    pub partition: TopicPartition,
    /// The producer, whose `transaction_start` is set.
    pub producer: ActiveProducer,
    /// The transactional id that has this producer id now, if any.
    pub transactional_id: Option<String>,
}

impl<E: Env> Client<E> {
    /// Lists the transactional ids of all brokers, in order.
    pub async fn list_transactions(
        &self,
        filter: &TransactionFilter,
    ) -> Result<Vec<ListedTransaction>, ClientError> {
        let request = &ListTransactionsRequest {
            state_filters: filter.states.clone(),
            producer_id_filters: filter.producer_ids.iter().map(|id| id.0).collect(),
            duration_filter: filter
                .older_than
                .map_or(-1, |age| i64::try_from(age.as_millis()).unwrap_or(i64::MAX)),
            transactional_id_pattern: None,
        };

        let brokers: Vec<NodeId> = self.refresh().await?.brokers.keys().copied().collect();
        let responses = brokers.into_iter().map(|broker| async move {
            let check = |response: &wire::ListTransactionsResponse| {
                ClientError::check(|| format!("transactions of broker {broker}"), response.error_code, None)
            };
            (broker, self.call(Route::Broker(broker), i16::MAX, |_| request.clone(), check).await)
        });

        let mut transactions = Vec::new();
        for (coordinator, response) in join_all(responses).await {
            transactions.extend(response?.transaction_states.into_iter().map(|listed| ListedTransaction {
                id: listed.transactional_id,
                producer_id: ProducerId(listed.producer_id),
                state: listed.transaction_state,
                coordinator,
            }));
        }

        transactions.sort();
        transactions.dedup_by(|a, b| a.id == b.id);
        Ok(transactions)
    }

    /// Describes a transactional id. An unknown one fails with `TRANSACTIONAL_ID_NOT_FOUND`.
    pub async fn describe_transaction(&self, id: &str) -> Result<DescribedTransaction, ClientError> {
        let missing = || ClientError::NotAvailable(format!("the response is missing transactional id {id}"));
        let build = |_| DescribeTransactionsRequest { transactional_ids: vec![id.to_owned()] };
        let check = |response: &wire::DescribeTransactionsResponse| {
            let code = response.transaction_states.first().ok_or_else(missing)?.error_code;
            ClientError::check(|| format!("transactional id {id}"), code, None)
        };
        let response = self.call(Route::TransactionCoordinator(id), i16::MAX, build, check).await?;
        let described = response.transaction_states.into_iter().next().ok_or_else(missing)?;

        let mut partitions = Vec::new();
        for topic in &described.topics {
            let partition = |index: &i32| TopicPartition::new(&topic.topic, PartitionIndex(*index));
            partitions.extend(topic.partitions.iter().map(partition));
        }

        partitions.sort();
        Ok(DescribedTransaction {
            id: described.transactional_id,
            producer_id: ProducerId(described.producer_id),
            producer_epoch: ProducerEpoch(described.producer_epoch),
            state: described.transaction_state,
            timeout_ms: described.transaction_timeout_ms,
            start_time: Some(TimestampMs(described.transaction_start_time_ms)).filter(|time| time.0 >= 0),
            partitions,
            coordinator: self.transaction_coordinator(id).await?,
        })
    }

    /// The producers that the leaders of partitions know, by id.
    pub async fn describe_producers(
        &self,
        partitions: &[TopicPartition],
    ) -> Outcomes<TopicPartition, Vec<ActiveProducer>> {
        let send = |connection: crate::Connection<E>, keys: Vec<TopicPartition>, limit| async move {
            let topics = keys.chunk_by(|a, b| a.topic == b.topic).map(|for_topic| TopicRequest {
                name: for_topic[0].topic.clone(),
                partition_indexes: for_topic.iter().map(|key| key.partition.0).collect(),
            });
            let request = DescribeProducersRequest { topics: topics.collect() };

            let mut outcomes = Vec::new();
            for topic in connection.request(&request, limit).await?.topics {
                for found in topic.partitions {
                    let key = TopicPartition::new(&topic.name, PartitionIndex(found.partition_index));
                    let message = found.error_message.as_deref();
                    let checked = ClientError::check(|| Subject::partition(&key), found.error_code, message);
                    let mut producers: Vec<_> = found.active_producers.iter().map(active_producer).collect();
                    producers.sort_by_key(|producer| producer.id);
                    outcomes.push((key, checked.map(|()| producers)));
                }
            }
            Ok(outcomes)
        };
        self.each_by_leader("DescribeProducers", partitions.to_vec(), send).await
    }

    /// The hanging transactions in `partitions`. A transactional id that the client may not describe looks like an unknown
    /// one, so its transactions are reported too.
    pub async fn find_hanging_transactions(
        &self,
        partitions: &[TopicPartition],
    ) -> Result<Vec<HangingTransaction>, ClientError> {
        let open = self.open_in(partitions).await?;
        if open.is_empty() {
            return Ok(Vec::new());
        }

        self.check_transaction_coordinators().await?;
        let producer_ids: BTreeSet<ProducerId> = open.iter().map(|(_, producer)| producer.id).collect();
        let filter =
            TransactionFilter { producer_ids: producer_ids.into_iter().collect(), ..Default::default() };
        let mut known = BTreeMap::new();
        for listed in self.list_transactions(&filter).await? {
            match self.describe_transaction(&listed.id).await {
                Ok(described) => drop(known.insert(listed.producer_id, described)),
                Err(error) if error.code() == Some(ErrorCode::TransactionalIdNotFound) => {}
                Err(error) => return Err(error),
            }
        }

        let mut suspects = BTreeSet::new();
        for (partition, producer) in open {
            if !known.get(&producer.id).is_some_and(|transaction| transaction.partitions.contains(&partition))
            {
                suspects.insert((partition, producer.id, producer.transaction_start));
            }
        }

        // A transaction that ended between the requests is not hanging.
        let mut partitions: Vec<TopicPartition> =
            suspects.iter().map(|(partition, ..)| partition.clone()).collect();
        partitions.dedup();

        let mut hanging = Vec::new();
        for (partition, producer) in self.open_in(&partitions).await? {
            if suspects.contains(&(partition.clone(), producer.id, producer.transaction_start)) {
                let transactional_id = known.get(&producer.id).map(|transaction| transaction.id.clone());
                hanging.push(HangingTransaction { partition, producer, transactional_id });
            }
        }
        Ok(hanging)
    }

    /// The producers that have an open transaction in `partitions`.
    async fn open_in(
        &self,
        partitions: &[TopicPartition],
    ) -> Result<Vec<(TopicPartition, ActiveProducer)>, ClientError> {
        let mut open = Vec::new();
        for (partition, producers) in self.describe_producers(partitions).await {
            let producers = producers?.into_iter().filter(|producer| producer.transaction_start.is_some());
            open.extend(producers.map(|producer| (partition.clone(), producer)));
        }
        Ok(open)
    }

    /// Fails if a transaction coordinator is offline, whose transactions would be missing from a list.
    async fn check_transaction_coordinators(&self) -> Result<(), ClientError> {
        let metadata = self.all_topics().await?;
        let partitions =
            metadata.topics.get(TRANSACTIONS_TOPIC).map_or(&[][..], |topic| &topic.partitions[..]);
        match partitions.iter().find(|partition| !metadata.brokers.contains_key(&partition.leader)) {
            None => Ok(()),
            Some(offline) => Err(ClientError::NotAvailable(format!(
                "partition {TRANSACTIONS_TOPIC}-{} has no leader, so its transactions are unknown",
                offline.index
            ))),
        }
    }

    /// Aborts a hanging transaction by writing a marker to its partition. For a transaction that a coordinator still
    /// tracks, this would break atomicity; use [`Client::fence_producer`].
    pub async fn abort_hanging_transaction(&self, hanging: &HangingTransaction) -> Result<(), ClientError> {
        let HangingTransaction { partition, producer, .. } = hanging;
        let topic = WritableTxnMarkerTopic {
            name: partition.topic.clone(),
            partition_indexes: vec![partition.partition.0],
        };
        let marker = WritableTxnMarker {
            producer_id: producer.id.0,
            producer_epoch: producer.epoch.0,
            transaction_result: false,
            topics: vec![topic],
            coordinator_epoch: producer.coordinator_epoch.0.max(0),
            transaction_version: 0,
        };

        let request = &WriteTxnMarkersRequest { markers: vec![marker] };
        let send = |connection: crate::Connection<E>, _: Vec<TopicPartition>, limit| async move {
            let response = connection.request(request, limit).await?;
            let results =
                response.markers.iter().flat_map(|marker| &marker.topics).flat_map(|topic| &topic.partitions);
            let outcomes = results.map(|result| {
                (
                    partition.clone(),
                    ClientError::check(|| Subject::partition(partition), result.error_code, None),
                )
            });
            Ok(outcomes.collect::<Vec<_>>())
        };
        let outcomes = self.each_by_leader("WriteTxnMarkers", vec![partition.clone()], send).await;
        outcomes.into_iter().try_for_each(|(_, outcome)| outcome)
    }

    /// Fences the producer of a transactional id, and aborts its open transaction in all partitions.
    pub async fn fence_producer(&self, id: &str) -> Result<(), ClientError> {
        let build = |_| InitProducerIdRequest {
            transactional_id: Some(id.to_owned()),
            transaction_timeout_ms: FENCING_TIMEOUT_MS,
            ..Default::default()
        };
        let check = |response: &wire::InitProducerIdResponse| {
            ClientError::check(|| format!("transactional id {id}"), response.error_code, None)
        };
        self.call(Route::TransactionCoordinator(id), i16::MAX, build, check).await.map(drop)
    }
}

fn active_producer(state: &ProducerState) -> ActiveProducer {
    ActiveProducer {
        id: ProducerId(state.producer_id),
        // The field is wider than an epoch.
        epoch: ProducerEpoch(i16::try_from(state.producer_epoch).unwrap_or(-1)),
        last_sequence: state.last_sequence,
        last_timestamp: TimestampMs(state.last_timestamp),
        coordinator_epoch: CoordinatorEpoch(state.coordinator_epoch),
        transaction_start: Some(Offset(state.current_txn_start_offset)).filter(|offset| offset.0 >= 0),
    }
}

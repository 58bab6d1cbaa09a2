//! Single requests about batches, with the client's usual retries.

use std::collections::BTreeMap;

use bytes::Bytes;
use env::Env;
use model::{LeaderEpoch, Offset, PartitionIndex, ProducerId, TopicPartition, Uuid};
use wire::fetch_request::{FetchPartition, FetchTopic};
use wire::{FetchRequest, InitProducerIdRequest, InitProducerIdResponse, ProduceRequest};

use super::fetcher::{NAMED_FETCH_VERSION, PARTITION_BYTES_MAX, read};
use super::producer::{NAMED_PRODUCE_VERSION, produce_request, produce_results};
use super::routing::by_topic;
use super::{FetchPosition, IdempotentProducer};
use crate::client::{Outcomes, Route};
use crate::error::Subject;
use crate::{Client, ClientError, FetchedPartition, IsolationLevel, OffsetSpec};

/// A transaction that is neither committed nor aborted in a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OpenTransaction {
    /// Its producer.
    pub producer_id: ProducerId,
    /// Its first record.
    pub first_offset: Offset,
}

fn only<V>(
    what: &str,
    partition: &TopicPartition,
    outcomes: Outcomes<TopicPartition, V>,
) -> Result<V, ClientError> {
    let missing = || ClientError::NotAvailable(format!("the response to {what} is missing {partition}"));
    outcomes.into_iter().next().ok_or_else(missing)?.1
}

impl<E: Env> Client<E> {
    /// Gets a new producer id.
    pub async fn init_producer(&self) -> Result<IdempotentProducer, ClientError> {
        let build = |_| InitProducerIdRequest {
            transactional_id: None,
            transaction_timeout_ms: -1,
            ..Default::default()
        };
        let check = |response: &InitProducerIdResponse| {
            ClientError::check(|| "a new producer id".to_owned(), response.error_code, None)
        };
        let response = self.call(Route::Any, i16::MAX, build, check).await?;
        Ok(IdempotentProducer { id: response.producer_id.into(), epoch: response.producer_epoch.into() })
    }

    /// Writes one batch to each partition with `acks=all`, and returns its offset. A retry may write it twice.
    pub async fn produce_batches(
        &self,
        batches: &BTreeMap<TopicPartition, Bytes>,
    ) -> Outcomes<TopicPartition, Offset> {
        self.each_by_leader(
            "Produce",
            batches.keys().cloned().collect(),
            |connection, keys, limit| async move {
                let request = produce_request(keys.iter().map(|key| (key, batches[key].clone())), limit);
                let version = connection.version_of::<ProduceRequest>(NAMED_PRODUCE_VERSION)?;
                Ok(produce_results(&connection.request_at(&request, version, limit).await?)
                    .into_iter()
                    .collect())
            },
        )
        .await
    }

    /// Fetches about 1 MiB of committed batches from `offset` on, without waiting for more.
    pub async fn fetch_batches(
        &self,
        partition: &TopicPartition,
        offset: Offset,
    ) -> Result<FetchedPartition, ClientError> {
        self.fetch_batches_at(IsolationLevel::ReadCommitted, partition, offset).await
    }

    /// [`Client::fetch_batches`] at any isolation level.
    pub async fn fetch_batches_at(
        &self,
        isolation: IsolationLevel,
        partition: &TopicPartition,
        offset: Offset,
    ) -> Result<FetchedPartition, ClientError> {
        let offsets = BTreeMap::from([(partition.clone(), offset)]);
        only("Fetch", partition, self.fetch_each(isolation, &offsets).await)
    }

    /// Fetches from each partition once, without waiting for new records. A leader returns about 4 MiB, and only what it
    /// has downloaded from tiered storage, so partitions with records can be returned without any, but not all of them.
    pub async fn fetch_each(
        &self,
        isolation: IsolationLevel,
        offsets: &BTreeMap<TopicPartition, Offset>,
    ) -> Outcomes<TopicPartition, FetchedPartition> {
        self.fetch_each_up_to(isolation, offsets, PARTITION_BYTES_MAX).await
    }

    /// [`Client::fetch_each`] with at most `partition_max_bytes` of each partition, unless it is its leader's first.
    pub async fn fetch_each_up_to(
        &self,
        isolation: IsolationLevel,
        offsets: &BTreeMap<TopicPartition, Offset>,
        partition_max_bytes: i32,
    ) -> Outcomes<TopicPartition, FetchedPartition> {
        self.each_by_leader(
            "Fetch",
            offsets.keys().cloned().collect(),
            |connection, keys, limit| async move {
                let metadata = self.metadata();
                let item = |key: &TopicPartition| FetchPartition {
                    partition: key.partition.0,
                    current_leader_epoch: metadata
                        .leader(&key.topic, key.partition)
                        .map_or(-1, |(_, epoch)| epoch.0),
                    fetch_offset: offsets[key].0,
                    partition_max_bytes,
                    ..Default::default()
                };

                let topics =
                    by_topic(keys.iter().map(|key| (key, Uuid::ZERO, item(key))).collect()).into_iter();
                let request = FetchRequest {
                    isolation_level: isolation as i8,
                    max_bytes: 4 * PARTITION_BYTES_MAX,
                    rack_id: model::zones::LEADERS_ONLY_RACK.to_owned(),
                    topics: topics
                        .map(|(topic, topic_id, partitions)| FetchTopic { topic, topic_id, partitions })
                        .collect(),
                    ..Default::default()
                };

                let version = connection.version_of::<FetchRequest>(NAMED_FETCH_VERSION)?;
                let mut outcomes = Vec::new();
                for topic in connection.request_at(&request, version, limit).await?.responses {
                    for data in topic.partitions {
                        let key =
                            TopicPartition::new(topic.topic.clone(), PartitionIndex(data.partition_index));
                        let Some(&offset) = offsets.get(&key) else { continue };
                        let checked = ClientError::check(|| Subject::partition(&key), data.error_code, None);
                        let fetched = checked.and_then(|()| {
                            read(&key, &mut FetchPosition { offset, epoch: LeaderEpoch::NONE }, data).map_err(
                                |error| ClientError::Corrupt {
                                    partition: key.to_string(),
                                    reason: error.to_string(),
                                },
                            )
                        });
                        outcomes.push((key, fetched));
                    }
                }

                self.retry_pending_downloads(isolation, &mut outcomes).await;
                Ok(outcomes)
            },
        )
        .await
    }

    /// Makes a response retriable that is empty because its records are in tiered storage. Callers would take it for a gap.
    async fn retry_pending_downloads(
        &self,
        isolation: IsolationLevel,
        outcomes: &mut Outcomes<TopicPartition, FetchedPartition>,
    ) {
        let mut starts = BTreeMap::new();
        for (key, outcome) in &*outcomes {
            let Ok(fetched) = outcome else { continue };
            let end = if isolation == IsolationLevel::ReadCommitted {
                fetched.last_stable_offset
            } else {
                fetched.high_watermark
            };
            if !fetched.bytes.is_empty() {
                return;
            } else if fetched.first_offset < end {
                starts.insert(key.clone(), OffsetSpec::EarliestLocal);
            }
        }

        let mut starts = BTreeMap::from_iter(Box::pin(self.list_offsets(&starts, isolation)).await);
        for (key, outcome) in outcomes {
            *outcome = match (starts.remove(key), &*outcome) {
                (Some(Err(error)), _) if !matches!(error, ClientError::Unsupported { .. }) => Err(error),
                (Some(Ok(start)), Ok(fetched)) if Some(fetched.first_offset) < start.offset => {
                    Err(ClientError::NotAvailable(format!(
                        "the records of {key} have not arrived from tiered storage"
                    )))
                }
                _ => continue,
            };
        }
    }

    /// Lists the open transactions of a partition. Kafka supports this from version 3.0.
    pub async fn open_transactions(
        &self,
        partition: &TopicPartition,
    ) -> Result<Vec<OpenTransaction>, ClientError> {
        let described = self.describe_producers(std::slice::from_ref(partition)).await;
        let open = only("DescribeProducers", partition, described)?.into_iter().filter_map(|producer| {
            Some(OpenTransaction { producer_id: producer.id, first_offset: producer.transaction_start? })
        });
        Ok(open.collect())
    }
}

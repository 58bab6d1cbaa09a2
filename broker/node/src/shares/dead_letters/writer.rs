//! One attempt to write dead letters: find the partition, build a batch, and produce it with `acks=all`.
//!
//! The write is not idempotent, so a retry can duplicate letters. An attempt reserves memory for the worst case before
//! it reads, and returns most of that once it knows the size of its batch.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use env::Env;
use model::{ErrorCode, Offset};
use share::DeadLetter;
use tokio::sync::Semaphore;
use wire::ProduceRequest;
use wire::produce_request::{PartitionProduceData, TopicProduceData};

use super::batch::{EncodedLetters, LetterBatch, Source, Uncopied};
use super::destination::{Destination, ENABLE_KEY, batch_bytes_max, topic_to_create};
use super::{DeadLetterError, QueueConfig, source};
use crate::coordinators::{BrokerConnections, ShareStore};
use crate::logs::LogOwner;
use crate::metrics::Traffic;
use crate::replicas::{Acks, PartitionError, ReplicaManager};
use crate::shares::partition::SharePartition;

/// How long a write waits for the queue's followers.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(10);
/// The version of Produce by whose rules a local append is validated.
const PRODUCE_VERSION: i16 = 13;
/// The most writes in flight. Each may have a connection of its own.
const WRITE_COUNT_MAX: usize = 64;

/// Writes the dead letters of all share partitions of a broker.
pub(in crate::shares) struct DeadLetterWriter<E: Env> {
    replicas: Arc<ReplicaManager<E>>,
    store: Arc<ShareStore<E>>,
    connections: BrokerConnections<E>,
    /// A permit for each byte of the records that are being copied or sent.
    memory: Semaphore,
    memory_bytes: usize,
}

impl<E: Env> DeadLetterWriter<E> {
    pub(in crate::shares) fn new(replicas: &Arc<ReplicaManager<E>>, store: &Arc<ShareStore<E>>) -> Self {
        let memory_bytes = replicas.node.config.memory.share_group_bytes / 2;
        Self {
            replicas: Arc::clone(replicas),
            store: Arc::clone(store),
            connections: BrokerConnections::new(&replicas.node, &replicas.metadata, "dead-letters"),
            memory: Semaphore::new(memory_bytes),
            memory_bytes,
        }
    }

    /// Returns how many of the first `letters` can be finished. After an error, the queue may have some too.
    pub(super) async fn write(
        &self,
        partition: &SharePartition<E>,
        queue: &QueueConfig,
        letters: &[DeadLetter],
    ) -> Result<usize, DeadLetterError> {
        if partition.log.topic_partition.topic == queue.topic {
            self.report_looped(partition, queue, &Vec::from_iter(letters.iter().map(|letter| letter.offset)));
            return Ok(letters.len());
        }

        let node = &self.replicas.node;
        let destination = self.destination(&queue.topic, partition.key.partition).await?;

        let reserved_bytes = self.reservation_bytes(&partition.log.topic_partition.topic, &destination);
        let mut reserved = self.memory.acquire_many(reserved_bytes as u32).await.expect("it is never closed");
        let EncodedLetters { bytes, count, uncopied, looped } =
            self.encode(partition, queue, letters, &destination).await?;
        let Some(bytes) = bytes else {
            self.report_looped(partition, queue, &looped);
            return Ok(looped.len());
        };

        // While it waits for the queue, a write keeps only the memory of its batch. The minimum bounds the number of writes.
        let kept_bytes = bytes.len().max(self.memory_bytes / WRITE_COUNT_MAX);
        drop(reserved.split(reserved_bytes.saturating_sub(kept_bytes)));

        if destination.leader == node.config.node_id {
            self.append(&destination, &bytes).await.map_err(DeadLetterError::Refused)?;
        } else {
            self.send(&destination, bytes).await?;
        }

        node.metrics.dead_letters.written.add(count as u64);
        node.metrics.dead_letters.uncopied.add(uncopied.len() as u64);
        if let Some(Uncopied { offset, reason }) = uncopied.first() {
            tracing::warn!(group_id = &*partition.key.group_id, partition = %partition.log.topic_partition,
                offset = offset.0, count = uncopied.len(), topic = queue.topic, reason,
                "failed to copy keys and values; these dead letters have only their headers");
        }
        self.report_looped(partition, queue, &looped);
        Ok(count + looped.len())
    }

    fn report_looped(&self, partition: &SharePartition<E>, queue: &QueueConfig, offsets: &[Offset]) {
        let Some(first) = offsets.first() else { return };
        self.replicas.node.metrics.dead_letters.looped.add(offsets.len() as u64);
        tracing::warn!(group_id = &*partition.key.group_id, partition = %partition.log.topic_partition,
            offset = first.0, count = offsets.len(), topic = queue.topic,
            "finished records without new dead letters, which would loop through the queues; read them from this partition");
    }

    /// Finds the queue's partition. If the topic is missing, this may create it, but still fails: a later attempt
    /// finds it.
    async fn destination(&self, topic: &str, source_partition: i32) -> Result<Destination, DeadLetterError> {
        let node = &self.replicas.node;
        let image = self.replicas.metadata.visible_image();
        let configs = node.configs(&image);
        let found = Destination::find(&image, &configs, topic, source_partition);

        if matches!(found, Err(DeadLetterError::TopicMissing))
            && let Some(topic) = topic_to_create(&configs, topic)
        {
            self.store.create_topic(topic).await.map_err(DeadLetterError::CreationFailed)?;
        }
        found
    }

    /// The memory for one read and one batch. It is at most half of all, so that records of any size are written, and
    /// one slow queue stops no other.
    fn reservation_bytes(&self, source_topic: &str, destination: &Destination) -> usize {
        let image = self.replicas.metadata.image();
        let source_bytes = batch_bytes_max(&self.replicas.node.configs(&image), source_topic);
        let needed_bytes = source_bytes.max(source::READ_BYTES_MAX) + 2 * destination.batch_bytes_max;
        needed_bytes.min(self.memory_bytes / 2)
    }

    async fn encode(
        &self,
        partition: &SharePartition<E>,
        queue: &QueueConfig,
        letters: &[DeadLetter],
        destination: &Destination,
    ) -> Result<EncodedLetters, DeadLetterError> {
        let node = &self.replicas.node;
        let source = &partition.log.topic_partition;
        let is_queue = node.configs(&self.replicas.metadata.image()).topic_value(&source.topic, ENABLE_KEY);
        let batch = LetterBatch::new(
            Arc::clone(&partition.key.group_id),
            Source { partition: source.clone(), is_queue },
            queue.clone(),
            letters.to_vec(),
            node.env.wall_clock(),
            destination.batch_bytes_max,
        );
        if !batch.needs_originals() {
            return Ok(batch.with_headers_only());
        }

        let originals = source::read(&self.replicas, partition, letters).await?;

        // The broker's memory limit allows for only so many decompression buffers.
        let pool =
            partition.log.try_with(|log| log.decompression_pool()).ok_or(DeadLetterError::SourcePending)?;
        let buffer_bytes_max = node.config.memory.logs.buffer_bytes_max;
        let _buffer = pool.reserve(Some(buffer_bytes_max)).await;
        Ok(node.env.compute(move || batch.with_originals(&originals, buffer_bytes_max)).await)
    }

    /// Writes to a partition that this broker leads. A single broker may be unable to connect or log in to itself.
    async fn append(&self, destination: &Destination, records: &Bytes) -> Result<(), ErrorCode> {
        let ReplicaManager { node, logs, .. } = &*self.replicas;
        let partition = logs
            .table
            .by_id(destination.topic_id, destination.partition)
            .ok_or(ErrorCode::NotLeaderOrFollower)?;
        let config =
            partition.if_writable(|log| Arc::clone(log.config())).ok_or(ErrorCode::KafkaStorageError)?;
        let batch =
            storage::validate_large(&*partition, records, PRODUCE_VERSION, &config, node.env.wall_clock())
                .await
                .map_err(|error| error.code())?;

        let written = partition.append_waiting(&node.env, &batch, Acks::All).await.map_err(|error| {
            if let PartitionError::Append(error) = &error {
                logs.failures.append_failed(&partition.topic_partition, error);
            }
            error.code()
        })?;
        self.replicas.count(Some(&partition), Traffic::BytesIn, batch.size_bytes() as u64);
        self.replicas.count(Some(&partition), Traffic::MessagesIn, batch.record_count() as u64);

        let end = written.info.last_offset.plus(1);
        if written.info.has_rolled {
            logs.flush_soon(&partition);
        }
        if written.info.is_flush_due {
            logs.flush(&partition, end).await.map_err(|error| error.code())?;
        }
        if written.awaits_followers {
            partition.wait_for_commit(&node.env, written.epoch, end, node.env.now() + COMMIT_TIMEOUT).await?;
        }
        Ok(())
    }

    async fn send(&self, destination: &Destination, records: Bytes) -> Result<(), DeadLetterError> {
        let data = PartitionProduceData { index: destination.partition, records: Some(records.into()) };
        let topic = TopicProduceData {
            name: destination.topic.clone(),
            topic_id: destination.topic_id,
            partition_data: vec![data],
        };
        let request = ProduceRequest {
            acks: -1,
            timeout_ms: COMMIT_TIMEOUT.as_millis() as i32,
            topic_data: vec![topic],
            ..Default::default()
        };

        let response = self.connections.request(destination.leader, |_| request).await;
        let response = response.map_err(|error| DeadLetterError::LeaderUnreachable(error.to_string()))?;

        let partition = response.responses.first().and_then(|topic| topic.partition_responses.first());
        let partition = partition.ok_or(DeadLetterError::Refused(ErrorCode::UnknownServerError))?;
        match ErrorCode::from_code(partition.error_code) {
            ErrorCode::None => Ok(()),
            error => Err(DeadLetterError::Refused(error)),
        }
    }
}

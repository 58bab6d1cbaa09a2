//! A producer: collects records into batches, sends them to their leaders, and retries without reordering.
//!
//! The records of a partition are written in the order of the calls to [`Producer::send`]. With `acks=all`, the default,
//! each is written exactly once or its [`Delivery`] fails. Memory is bounded by [`ProducerConfig::buffer_bytes_max`], at
//! which `send` waits. `accumulator` explains how ordering and idempotence survive failures.
//!
//! A single sender task owns the connections, in-flight requests and metadata lookups. Dropping the last clone of a
//! producer stops it and fails the undelivered records, so call [`Producer::flush`] first.

mod accumulator;
mod partitioner;
mod sender;

#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use env::Env;
use model::{Offset, PartitionIndex, TimestampMs, TopicPartition};
use parking_lot::Mutex;
use records::{Compression, Header};
use tokio::sync::{Notify, Semaphore, watch};

pub use partitioner::murmur2;

use crate::{Client, ClientError};
use accumulator::{Accumulator, AccumulatorConfig, BatchResult};
use partitioner::StickyPartitioner;

/// The most bytes that a record takes in a batch in addition to its key, value and headers.
const RECORD_OVERHEAD_BYTES: usize = 36;
/// The most bytes that a header takes in addition to its key and value.
const HEADER_OVERHEAD_BYTES: usize = 10;

/// When a write is acknowledged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(i16)]
pub enum Acks {
    /// When it is sent. Lost writes go unnoticed.
    None = 0,
    /// When the leader has it.
    Leader = 1,
    /// When all in-sync replicas have it.
    All = -1,
}

/// The settings of a producer. The defaults are those of Kafka's Java producer.
#[derive(Clone, Debug)]
pub struct ProducerConfig {
    /// When a write is acknowledged. Only [`Acks::All`] is idempotent; otherwise retries may write duplicates.
    pub acks: Acks,
    /// How batches are compressed.
    pub compression: Compression,
    /// How long a batch waits for more records.
    pub linger: Duration,
    /// The largest batch before compression, unless a single record is larger.
    pub batch_bytes_max: usize,
    /// The largest request, which also limits the size of a record.
    pub request_bytes_max: usize,
    /// The most bytes of records that are queued or in flight.
    pub buffer_bytes_max: usize,
    /// The most in-flight requests per broker, at most 5.
    pub in_flight_max: usize,
    /// How long a record may take after [`Producer::send`], including retries. The time does not count in
    /// which it waits behind requests that are moving.
    pub delivery_timeout: Duration,
}

impl Default for ProducerConfig {
    fn default() -> Self {
        Self {
            acks: Acks::All,
            compression: Compression::None,
            linger: Duration::from_millis(5),
            batch_bytes_max: 16 << 10,
            request_bytes_max: 1 << 20,
            buffer_bytes_max: 32 << 20,
            in_flight_max: accumulator::IN_FLIGHT_MAX,
            delivery_timeout: Duration::from_secs(120),
        }
    }
}

/// A record to write.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProducerRecord {
    /// The topic.
    pub topic: String,
    /// The partition; with `None`, it is chosen by the key, or at random without a key.
    pub partition: Option<PartitionIndex>,
    /// The key.
    pub key: Option<Bytes>,
    /// The value.
    pub value: Option<Bytes>,
    /// The headers.
    pub headers: Vec<Header>,
    /// The timestamp; `None` for the current time.
    pub timestamp: Option<TimestampMs>,
}

/// Where a record was written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Delivered {
    /// Its partition.
    pub partition: TopicPartition,
    /// Its offset; `None` with `acks=0`, and for a duplicate whose original offset the broker no longer has.
    pub offset: Option<Offset>,
    /// Its timestamp in the log.
    pub timestamp: TimestampMs,
}

/// The pending result of sending a record.
#[derive(Clone, Debug)]
pub struct Delivery {
    partition: TopicPartition,
    index: u32,
    timestamp: TimestampMs,
    result: watch::Receiver<BatchResult>,
}

impl Delivery {
    /// The record's partition.
    pub fn partition(&self) -> &TopicPartition {
        &self.partition
    }

    /// Waits until the record is acknowledged or has failed.
    pub async fn wait(self) -> Result<Delivered, ClientError> {
        let (acked, index) = accumulator::result_of(self.result, self.index).await?;
        Ok(Delivered {
            offset: acked.base_offset.map(|base| base.plus(i64::from(index))),
            timestamp: acked.append_time.unwrap_or(self.timestamp),
            partition: self.partition,
        })
    }
}

/// A producer; clones share it.
pub struct Producer<E: Env> {
    handle: Arc<Handle<E>>,
}

impl<E: Env> Clone for Producer<E> {
    fn clone(&self) -> Self {
        Self { handle: Arc::clone(&self.handle) }
    }
}

struct Handle<E: Env> {
    shared: Arc<Shared<E>>,
}

impl<E: Env> Drop for Handle<E> {
    fn drop(&mut self) {
        self.shared.state.lock().is_closing = true;
        self.shared.wake.notify_one();
    }
}

/// The state shared by the producer's clones and its sender task.
struct Shared<E: Env> {
    client: Client<E>,
    config: ProducerConfig,
    state: Mutex<State>,
    /// Wakes the sender when there is a new batch or deadline.
    wake: Notify,
    /// The free bytes of [`ProducerConfig::buffer_bytes_max`].
    free_bytes: Semaphore,
}

struct State {
    accumulator: Accumulator,
    sticky: StickyPartitioner,
    is_closing: bool,
}

impl<E: Env> Producer<E> {
    /// A producer on `client`'s cluster; its task runs until the last clone is dropped.
    pub fn new(client: Client<E>, config: ProducerConfig) -> Producer<E> {
        let accumulator_config = AccumulatorConfig {
            idempotent: config.acks == Acks::All,
            compression: config.compression,
            linger: config.linger,
            batch_bytes_max: config.batch_bytes_max,
            request_bytes_max: config.request_bytes_max,
            delivery_timeout: config.delivery_timeout,
            backoff_min: client.config().retry_backoff_min,
            backoff_max: client.config().retry_backoff_max,
        };

        let state = State {
            accumulator: Accumulator::new(accumulator_config),
            sticky: StickyPartitioner::default(),
            is_closing: false,
        };
        let env = client.env().clone();
        let free_bytes = Semaphore::new(config.buffer_bytes_max.min(Semaphore::MAX_PERMITS));
        let shared =
            Arc::new(Shared { client, config, state: Mutex::new(state), wake: Notify::new(), free_bytes });
        env.spawn("producer", sender::run(Arc::clone(&shared)));
        Producer { handle: Arc::new(Handle { shared }) }
    }

    /// Queues a record, waiting for the metadata of a new topic and for buffer space. The [`Delivery`] reports the
    /// result. Cancel-safe: a cancelled call has not sent the record.
    pub async fn send(&self, record: ProducerRecord) -> Result<Delivery, ClientError> {
        let shared = &self.handle.shared;
        let size_bytes = record.size_bytes();
        if size_bytes > shared.config.request_bytes_max {
            let max = shared.config.request_bytes_max;
            return Err(ClientError::Invalid(format!(
                "the record has {size_bytes} bytes, which exceeds the limit of {max}"
            )));
        }

        let topic = shared.client.topic(&record.topic).await?;
        if topic.partitions.is_empty() {
            return Err(ClientError::NotAvailable(format!("topic {} has no partitions", record.topic)));
        }

        if let Some(requested) = record.partition.filter(|requested| topic.partition(*requested).is_none()) {
            let count = topic.partitions.len();
            return Err(ClientError::Invalid(format!(
                "topic {} has no partition {requested}; its partition count is {count}",
                record.topic
            )));
        }

        let reserved_bytes = size_bytes.min(shared.config.buffer_bytes_max);
        let permits = u32::try_from(reserved_bytes).unwrap_or(u32::MAX);
        let free_bytes = shared.free_bytes.acquire_many(permits).await.map_err(|_| ClientError::ShutDown)?;
        free_bytes.forget();

        let env = shared.client.env();
        let timestamp = record.timestamp.unwrap_or_else(|| env.wall_clock());
        let mut state = shared.state.lock();
        let index = match (record.partition, &record.key) {
            (Some(requested), _) => requested,
            (None, Some(key)) => partitioner::partition_of_key(key, topic.partitions.len()),
            (None, None) => {
                let switch_bytes = shared.config.batch_bytes_max;
                state.sticky.partition(&topic, size_bytes, switch_bytes, || env.random_u64())
            }
        };

        let partition = TopicPartition::new(topic.name.clone(), index);
        let (result, index, wake) =
            state.accumulator.append(&partition, &record, timestamp, reserved_bytes, env.now());
        drop(state);
        if wake {
            shared.wake.notify_one();
        }

        Ok(Delivery { partition, index, timestamp, result })
    }

    /// Sends all queued records without lingering, and waits until each is acknowledged or has failed. The deliveries
    /// report which.
    pub async fn flush(&self) {
        let shared = &self.handle.shared;
        let incomplete = {
            let mut state = shared.state.lock();
            state.accumulator.flush();
            state.accumulator.incomplete()
        };
        shared.wake.notify_one();
        accumulator::all_done(incomplete).await;
    }
}

impl ProducerRecord {
    /// An upper bound of the record's size in a batch.
    fn size_bytes(&self) -> usize {
        let length = |bytes: &Option<Bytes>| bytes.as_ref().map_or(0, Bytes::len);
        let header = |header: &Header| header.key.len() + length(&header.value) + HEADER_OVERHEAD_BYTES;
        RECORD_OVERHEAD_BYTES
            + length(&self.key)
            + length(&self.value)
            + self.headers.iter().map(header).sum::<usize>()
    }
}

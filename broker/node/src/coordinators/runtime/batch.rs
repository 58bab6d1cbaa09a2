//! The record batch of a decision, and its size limit.
//!
//! A decision is one batch, so that a failover never finds half of it. Only offset commits are limited by the topic's
//! `max.message.bytes`, because their clients can send less. The state of a large group or transaction cannot shrink, so
//! it has a higher limit. Followers, consumers and the cleaner of both Ottla and Apache Kafka read such batches.

use std::sync::Arc;
use std::time::Duration;

use env::Env;
use model::ErrorCode;
use records::{BatchBuilder, Compression};
use storage::{AppendError, LogAccess, LogConfig, ProducedBatch};

use super::{CoordinatorRuntime, StateMachine, TransactionalProducer};
use crate::coordinators::OFFSETS_TOPIC;
use crate::replicas::Partition;

/// The Produce version whose rules apply to the batches that are built here.
const PRODUCE_VERSION: i16 = 13;
/// The size limit of a batch with a coordinator's own state, unless `max.message.bytes` is higher.
const STATE_BATCH_BYTES_MAX: u64 = 16 << 20;
/// The size above which records are not compressed, because validating them under the shard's lock
/// would take too long.
const COMPRESSED_BYTES_MAX: usize = 256 << 10;
/// Under a memory limit, a batch with state may take at most the limit divided by this.
const MEMORY_LIMIT_DIVISOR: u64 = 16;
/// How often a group or transactional id whose batches are rejected again and again is logged.
const WARNING_INTERVAL: Duration = Duration::from_secs(10);

impl<E: Env, S: StateMachine> CoordinatorRuntime<E, S> {
    /// The batch to append for a decision; `None` if it has no records. Errors are logged.
    pub(super) fn batch_of(
        &self,
        partition: &Partition<E>,
        decision: &S::Decision,
        producer: Option<TransactionalProducer>,
    ) -> Result<Option<ProducedBatch>, ErrorCode> {
        let warn = |error: &dyn std::fmt::Display, remedy: &str| {
            let key = S::key_of(decision);
            if self.is_warning_due(key) {
                tracing::warn!(partition = %partition.topic_partition, key, %error,
                    "failed to store a change of the group or transactional id in `key`, which is discarded; {remedy}");
            }
        };

        let records = S::encode(decision).map_err(|error| {
            warn(&error, "use shorter ids and names");
            ErrorCode::UnknownServerError
        })?;
        if records.is_empty() {
            return Ok(None);
        }

        let now = self.node.env.wall_clock();
        let size_bytes = || {
            records
                .iter()
                .map(|(key, value)| key.len() + value.as_ref().map_or(0, |it| it.len()))
                .sum::<usize>()
        };

        let compression = if S::TOPIC == OFFSETS_TOPIC && size_bytes() <= COMPRESSED_BYTES_MAX {
            self.node.config.offsets_topic_compression
        } else {
            Compression::None
        };
        let mut builder = BatchBuilder::new().compression(compression, None);
        if let Some(producer) = producer {
            builder = builder.producer(producer.id, producer.epoch, 0).transactional(true);
        }
        for (key, value) in records {
            builder.push(now, Some(&key), value.as_deref(), &[]);
        }

        let bytes = builder.build();
        let mut config = partition.with(|log| Arc::clone(log.config()));
        if bytes.len() > config.max_message_bytes as usize && !S::is_client_data(decision) {
            let max_message_bytes = config.max_message_bytes.max(self.state_batch_bytes_max());
            config = Arc::new(LogConfig { max_message_bytes, ..LogConfig::clone(&config) });
        }

        let mut batch = ProducedBatch::validate(&bytes, PRODUCE_VERSION, &config, now).map_err(|error| {
            let remedy = match error {
                AppendError::MessageTooLarge { .. } => "raise max.message.bytes of the partition's topic",
                AppendError::RecordListTooLarge { .. } => "raise segment.bytes of the partition's topic",
                _ => "check the configs of the partition's topic",
            };
            warn(&error, remedy);
            error.code()
        })?;
        if let Some(producer) = producer {
            batch.set_from_coordinator();
            batch.set_transaction_check(producer.check);
        }
        Ok(Some(batch))
    }

    fn state_batch_bytes_max(&self) -> u32 {
        let share =
            self.node.config.memory.limit_bytes.map_or(u64::MAX, |bytes| bytes / MEMORY_LIMIT_DIVISOR);
        share.min(STATE_BATCH_BYTES_MAX) as u32
    }

    fn is_warning_due(&self, key: &str) -> bool {
        let mut last = self.last_rejected.lock();
        let now = self.node.env.now();
        let is_due = last.0 != key || now >= last.1 + WARNING_INTERVAL;
        if is_due {
            *last = (key.to_owned(), now);
        }
        is_due
    }
}

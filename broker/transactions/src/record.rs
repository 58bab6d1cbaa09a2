//! Encodes and decodes the records of `__transaction_state`.

use std::sync::Arc;

use bytes::Bytes;
use model::{ProducerEpoch, ProducerId, TimestampMs};
use wire::transaction_log_value::PartitionsSchema;
use wire::{
    DecodeError, EncodeError, TransactionLogKey, TransactionLogValue, TransactionRecordKey,
    TransactionRecordValue,
};

use crate::metadata::{Partitions, Producer, State, TransactionMetadata, TransactionVersion};

/// The whole state of a transactional id, or its deletion.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransactionRecord {
    pub(crate) transactional_id: Arc<str>,
    pub(crate) metadata: Option<TransactionMetadata>,
}

impl TransactionRecord {
    /// The record's key.
    pub fn transactional_id(&self) -> &Arc<str> {
        &self.transactional_id
    }

    /// Whether the record decides a commit or abort, so that markers must follow it.
    pub fn is_prepared(&self) -> bool {
        self.metadata.as_ref().is_some_and(|metadata| metadata.state.is_prepared())
    }

    /// Whether the record gives a new producer its epoch, which fences the earlier ones.
    pub fn is_initialization(&self) -> bool {
        self.metadata.as_ref().is_some_and(|metadata| metadata.state == State::Empty)
    }

    /// The topics of an ongoing or prepared transaction; none in any other state.
    pub fn topics(&self) -> impl Iterator<Item = &str> {
        self.metadata.iter().flat_map(|metadata| metadata.partitions.0.keys()).map(String::as_str)
    }

    /// Decodes a record's key and value.
    ///
    /// # Errors
    /// When the record is corrupt, or has an unknown key type, version or state.
    pub fn decode(key: Bytes, value: Option<Bytes>) -> Result<Self, DecodeError> {
        let key = TransactionRecordKey::decode(key)?;
        let value = value.map(|value| TransactionRecordValue::decode(key.key_type(), value)).transpose()?;
        let metadata = value.map(|TransactionRecordValue::TransactionLog(value)| metadata_of(value));
        let TransactionRecordKey::TransactionLog(key) = key;
        Ok(Self { transactional_id: key.transactional_id.into(), metadata: metadata.transpose()? })
    }

    /// The key and value, in the format of the cluster's `transaction.version`: level 0 has no tagged fields.
    ///
    /// # Errors
    /// When a name is too long for its field.
    pub fn encode(&self, cluster_version: TransactionVersion) -> Result<(Bytes, Option<Bytes>), EncodeError> {
        let key = TransactionLogKey { transactional_id: self.transactional_id.to_string() };
        let version = cluster_version.0.min(1);
        let value = self.metadata.as_ref().map(|metadata| value_of(metadata, version));
        let value = value.map(|value| TransactionRecordValue::from(value).encode(version));
        Ok((TransactionRecordKey::from(key).encode()?, value.transpose()?))
    }
}

fn metadata_of(value: TransactionLogValue) -> Result<TransactionMetadata, DecodeError> {
    // Kafka's states Dead and PrepareEpochFence exist only in its memory.
    let state = State::ALL.into_iter().find(|state| *state as i8 == value.transaction_status);
    let state = state.ok_or(DecodeError::UnknownType {
        what: "transaction state",
        number: value.transaction_status.into(),
    })?;

    let mut partitions = Partitions::default();
    for topic in value.transaction_partitions.into_iter().flatten().filter(|_| state.is_open()) {
        partitions.0.entry(topic.topic).or_default().extend(topic.partition_ids);
    }

    let producer_id = |id: i64| (id >= 0).then_some(ProducerId(id));
    Ok(TransactionMetadata {
        producer: Producer::new(value.producer_id, value.producer_epoch),
        previous_producer_id: producer_id(value.previous_producer_id),
        next_producer_id: producer_id(value.next_producer_id).filter(|_| state.is_prepared()),
        last_epoch: (value.last_producer_epoch >= 0).then_some(ProducerEpoch(value.last_producer_epoch)),
        timeout_ms: value.transaction_timeout_ms,
        state,
        partitions,
        started: TimestampMs(value.transaction_start_timestamp_ms),
        updated: TimestampMs(value.transaction_last_update_timestamp_ms),
        client_version: TransactionVersion(value.client_transaction_version),
    })
}

fn value_of(metadata: &TransactionMetadata, version: i16) -> TransactionLogValue {
    let topics = metadata
        .partitions
        .by_topic()
        .map(|(topic, partition_ids)| PartitionsSchema { topic, partition_ids });
    let mut value = TransactionLogValue {
        producer_id: metadata.producer.id.0,
        producer_epoch: metadata.producer.epoch.0,
        transaction_timeout_ms: metadata.timeout_ms,
        transaction_status: metadata.state as i8,
        transaction_partitions: (metadata.state != State::Empty).then(|| topics.collect()),
        transaction_last_update_timestamp_ms: metadata.updated.0,
        transaction_start_timestamp_ms: metadata.started.0,
        ..TransactionLogValue::default()
    };

    if version > 0 {
        value.previous_producer_id = metadata.previous_producer_id.unwrap_or(ProducerId::NONE).0;
        value.next_producer_id = metadata.next_producer_id.unwrap_or(ProducerId::NONE).0;
        value.last_producer_epoch = metadata.last_epoch.map_or(-1, |epoch| epoch.0);
        value.client_transaction_version = metadata.client_version.0;
    }
    value
}

//! Validates a produced batch and corrects it as Kafka's `LogValidator` does, before it is appended.
//!
//! This needs no lock. Compressed records are streamed, so only the codec's window is buffered. A batch that needs no
//! correction is not copied.

use bytes::{Bytes, BytesMut};
use futures::FutureExt;
use futures::future::OptionFuture;
use model::TimestampMs;
use records::{
    Batch, BatchBuilder, BatchHeader, Compression, DECOMPRESSED_BYTES_MAX, InvalidProduce, RecordRules,
    TimestampBounds, TimestampType, check_compressed_records, check_produced, check_produced_records,
    set_max_timestamp,
};

use crate::config::{BrokerCompression, LogConfig, ProduceValidation};
use crate::decompression_pool::{DecompressionPool, walk_bytes};
use crate::error::AppendError;
use crate::log::TransactionCheck;
use crate::transaction_marker::TransactionMarker;

/// The largest zstd window for inline validation. It can be the maximum, because inline validation decompresses at most
/// [`records::PAUSE_BYTES`].
pub(crate) const INLINE_WINDOW_BYTES_MAX: usize = 128 << 20;

/// The largest decompressed size of a batch that is recompressed, which is held in memory meanwhile.
const RECOMPRESSED_BYTES_MAX: usize = 16 << 20;
/// A rebuild holds the old, the new and the compressed records in buffers that grow by doubling, and then the batch.
const REBUILD_BYTES_PER_RECORD_BYTE: usize = 7;

/// A validated batch. Its offsets are assigned and its sequence number is checked when it is appended.
#[derive(Clone, Debug)]
pub struct ProducedBatch {
    pub(crate) header: BatchHeader,
    /// The whole batch, including its header.
    pub(crate) bytes: Bytes,
    /// The timestamp of all records, if the topic uses `LogAppendTime`.
    pub(crate) log_append_time: Option<TimestampMs>,
    pub(crate) origin: Origin,
    is_rebuilt: bool,
    /// Applies only to transactional data batches.
    pub(crate) transaction_check: TransactionCheck,
}

/// Who built a batch, which decides how it is checked against the producer state.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Origin {
    Client,
    /// A coordinator, whose batches have no sequence numbers.
    Coordinator,
    Marker(TransactionMarker),
}

impl ProducedBatch {
    /// The control batch of `marker`, written at `now`.
    pub fn marker(
        marker: TransactionMarker,
        config: &LogConfig,
        now: TimestampMs,
    ) -> Result<ProducedBatch, AppendError> {
        let mut bytes = BytesMut::from(marker.to_batch(now));
        set_max_timestamp(&mut bytes, config.message_timestamp_type, now);
        Ok(ProducedBatch {
            header: BatchHeader::parse(&bytes)?,
            bytes: bytes.freeze(),
            log_append_time: None,
            origin: Origin::Marker(marker),
            is_rebuilt: false,
            transaction_check: TransactionCheck::Open,
        })
    }

    /// Exempts the batch from sequence checks, because a coordinator built it on behalf of its producer.
    pub fn set_from_coordinator(&mut self) {
        self.origin = Origin::Coordinator;
    }

    /// Sets why a transactional batch may be appended; the default is [`TransactionCheck::Open`].
    pub fn set_transaction_check(&mut self, check: TransactionCheck) {
        self.transaction_check = check;
    }

    /// The header, before the log has assigned offsets.
    pub fn header(&self) -> &BatchHeader {
        &self.header
    }

    /// Validates the records that a client produced to one partition at `now`, with this version of the Produce request.
    ///
    /// Errors: `LargeRecords` if that would block the task for too long; see [`crate::validate_large`].
    pub fn validate(
        records: &Bytes,
        produce_version: i16,
        config: &LogConfig,
        now: TimestampMs,
    ) -> Result<ProducedBatch, AppendError> {
        let check =
            Self::check(records, produce_version, config, now, INLINE_WINDOW_BYTES_MAX, /* pool */ None);
        check.now_or_never().unwrap_or(Err(AppendError::LargeRecords))
    }

    /// Like [`ProducedBatch::validate`], but yields to other tasks between steps. Reading the records and rebuilding
    /// the batch each wait for their memory in `pool`.
    pub(crate) async fn check(
        records: &Bytes,
        produce_version: i16,
        config: &LogConfig,
        now: TimestampMs,
        window_bytes_max: usize,
        pool: Option<&DecompressionPool>,
    ) -> Result<ProducedBatch, AppendError> {
        let size_bytes = BatchHeader::parse(records).map_or(0, |header| header.size_bytes());
        check_size(size_bytes, config)?;
        let batch = check_produced(records, produce_version)?;
        let codec = batch.header.attributes.compression()?;
        let buffer_bytes_max = config.memory.buffer_bytes_max;
        codec.check_block_size(batch.body(), buffer_bytes_max)?;

        let recompression = config.compression.filter(|configured| configured.codec != codec);
        let summary = match record_rules(&batch, recompression, config, now)? {
            None => None,
            Some(rules) if codec == Compression::None => {
                Some(check_produced_records(&batch, batch.body(), &rules)?)
            }
            Some(rules) => {
                let _permit = OptionFuture::from(pool.map(|pool| pool.reserve(walk_bytes(&batch)))).await;
                Some(
                    check_compressed_records(&batch, &rules, DECOMPRESSED_BYTES_MAX, window_bytes_max)
                        .await?,
                )
            }
        };

        let max_timestamp = summary.map_or(batch.header.max_timestamp, |summary| summary.max_timestamp);
        // A base timestamp that belongs to no record would be mistaken for the first record's.
        let must_rebuild = summary.is_some_and(|summary| !summary.has_consecutive_offsets)
            || BatchHeader { max_timestamp, ..batch.header }.has_unset_max_timestamp();
        let rebuilt_compression = if must_rebuild {
            recompression.or(Some(BrokerCompression { codec, level: None }))
        } else {
            recompression
        };

        let mut bytes = records.slice(..batch.bytes.len());
        if let Some(compression) = rebuilt_compression {
            let needed_bytes =
                summary.and_then(|summary| rebuild_bytes(&batch, summary.size_bytes, compression));
            let _permit = OptionFuture::from(pool.map(|pool| pool.reserve(needed_bytes))).await;

            bytes = rebuild(&bytes, compression, RECOMPRESSED_BYTES_MAX.min(buffer_bytes_max))?;
            check_size(bytes.len(), config)?;
        }

        let timestamp_type = config.message_timestamp_type;
        let log_append_time = if timestamp_type == TimestampType::LogAppendTime { Some(now) } else { None };
        if log_append_time.is_some() || max_timestamp != batch.header.max_timestamp {
            let mut changed = bytes.try_into_mut().unwrap_or_else(|shared| BytesMut::from(&shared[..]));
            set_max_timestamp(&mut changed, timestamp_type, log_append_time.unwrap_or(max_timestamp));
            bytes = changed.freeze();
        }

        let header = BatchHeader::parse(&bytes)?;
        Ok(ProducedBatch {
            header,
            bytes,
            log_append_time,
            origin: Origin::Client,
            is_rebuilt: rebuilt_compression.is_some(),
            transaction_check: TransactionCheck::Open,
        })
    }

    /// Whether what follows the header differs from what the producer has sent.
    pub fn is_rebuilt(&self) -> bool {
        self.is_rebuilt
    }

    /// The length of the batch as it will be stored.
    pub fn size_bytes(&self) -> usize {
        self.bytes.len()
    }

    /// How many records there are.
    pub fn record_count(&self) -> i32 {
        self.header.record_count
    }
}

fn check_size(size_bytes: usize, config: &LogConfig) -> Result<(), AppendError> {
    if size_bytes > config.max_message_bytes as usize {
        return Err(AppendError::MessageTooLarge { size_bytes, max_bytes: config.max_message_bytes });
    }
    if size_bytes > config.segment_bytes as usize {
        return Err(AppendError::RecordListTooLarge { size_bytes, max_bytes: config.segment_bytes });
    }
    Ok(())
}

/// The rules for every record; `None` if the header is trusted instead.
fn record_rules(
    batch: &Batch<'_>,
    recompression: Option<BrokerCompression>,
    config: &LogConfig,
    now: TimestampMs,
) -> Result<Option<RecordRules>, InvalidProduce> {
    let timestamps = (config.message_timestamp_type == TimestampType::CreateTime).then(|| {
        let before_max_ms = config.message_timestamp_before_max_ms;
        let after_max_ms = config.message_timestamp_after_max_ms;
        TimestampBounds::new(now, before_max_ms, after_max_ms)
    });

    // The header bounds timestamps from above only.
    let is_age_limited = timestamps.is_some() && config.message_timestamp_before_max_ms != i64::MAX;
    let key_required = config.cleanup_policy.compact;
    let decompressed_record_bytes_max = config.max_decompressed_message_bytes;
    let reads_records = config.produce_validation == ProduceValidation::Records
        || batch.header.max_timestamp < batch.header.base_timestamp
        || key_required
        || is_age_limited
        || decompressed_record_bytes_max.is_some()
        || recompression.is_some();
    if reads_records {
        return Ok(Some(RecordRules { key_required, timestamps, decompressed_record_bytes_max }));
    }

    if let Some(bounds) = timestamps {
        bounds.check_header(&batch.header)?;
    }
    Ok(None)
}

/// The most memory that [`rebuild`] needs for a batch whose records decompress to `records_bytes`, if that is known.
fn rebuild_bytes(batch: &Batch<'_>, records_bytes: usize, compression: BrokerCompression) -> Option<usize> {
    let codec_bytes = walk_bytes(batch)?.max(compression.codec.encoder_bytes(compression.level)?);
    codec_bytes.checked_add(records_bytes * REBUILD_BYTES_PER_RECORD_BYTE)
}

/// The same records with consecutive offsets, compressed with `compression`.
fn rebuild(batch: &Bytes, compression: BrokerCompression, bytes_max: usize) -> Result<Bytes, InvalidProduce> {
    let records = records::RecordIter::new(batch, bytes_max)?;
    let header = *records.header();
    let mut builder = BatchBuilder::new()
        .compression(compression.codec, compression.level)
        .producer(header.producer_id, header.producer_epoch, header.base_sequence)
        .transactional(header.attributes.is_transactional());

    for record in records {
        let record = record?;
        builder.push(record.timestamp, record.key.as_deref(), record.value.as_deref(), &record.headers);
    }
    Ok(builder.build())
}

#[cfg(test)]
mod tests;

//! The topic-level configuration of a log, as plain values. Kafka's keys are parsed elsewhere.

use std::fmt;
use std::sync::Arc;

pub use model::retention::CleanupPolicy;
use records::{BatchHeader, Compression, TimestampType};

use crate::memory::LogMemory;

/// `compression.type` other than `producer`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BrokerCompression {
    /// The codec to which batches with another codec are recompressed.
    pub codec: Compression,
    /// `compression.<codec>.level`; `None` is the codec's default.
    pub level: Option<i32>,
}

/// `ottla.produce.validation`: how much of a produced batch is validated.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ProduceValidation {
    /// Every record, as in Kafka.
    #[default]
    Records,
    /// The header and the CRC. Records are read only if the topic's configuration or the header requires it.
    Header,
}

/// The settings of a topic with `remote.storage.enable`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tiering {
    /// `local.retention.ms`; `None` for no limit.
    pub local_retention_ms: Option<i64>,
    /// `local.retention.bytes`; `None` for no limit.
    pub local_retention_bytes: Option<u64>,
    /// `ottla.remote.upload.interval.ms`.
    pub upload_interval: std::time::Duration,
    /// `remote.log.copy.disable`.
    pub is_copy_disabled: bool,
    /// `None` if uploads are not delayed.
    pub copy_delay: Option<CopyDelay>,
}

/// Delays the uploads of a tiered topic until either limit is reached, or local retention needs them (KIP-1241).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CopyDelay {
    /// `remote.copy.lag.ms`; `None` for no limit.
    pub time: Option<std::time::Duration>,
    /// `remote.copy.lag.bytes`; `None` for no limit.
    pub bytes: Option<u64>,
}

/// Selects the batches that must be flushed before they are committed, because flushed records of other logs depend on them.
#[derive(Clone)]
pub struct FlushRule(Arc<BatchPredicate>);

type BatchPredicate = dyn Fn(&BatchHeader, &[u8]) -> bool + Send + Sync;

impl FlushRule {
    /// `selects` gets the header and the stored records of each batch, under the log's lock, on the leader and its followers.
    pub fn new(selects: impl Fn(&BatchHeader, &[u8]) -> bool + Send + Sync + 'static) -> Self {
        Self(Arc::new(selects))
    }
}

impl fmt::Debug for FlushRule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("FlushRule")
    }
}

impl PartialEq for FlushRule {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

/// Settings of one log. The defaults are Kafka's.
#[derive(Clone, Debug, PartialEq)]
pub struct LogConfig {
    /// `segment.bytes`: a segment is rolled before it grows beyond this; at most `i32::MAX`.
    pub segment_bytes: u32,
    /// `segment.ms`: a segment is rolled when a batch is this much newer than its first one.
    pub segment_ms: i64,
    /// `segment.jitter.ms`: the maximum that is subtracted from `segment_ms`, so that partitions do not roll together.
    pub segment_jitter_ms: i64,
    /// `segment.index.bytes`: a segment is rolled when one of its indexes reaches this.
    pub segment_index_bytes: u32,
    /// `index.interval.bytes`: the number of log bytes between two index entries.
    pub index_interval_bytes: u32,
    /// `retention.ms`; `None` for no limit (-1).
    pub retention_ms: Option<i64>,
    /// `retention.bytes`; `None` for no limit (-1).
    pub retention_bytes: Option<u64>,
    /// `cleanup.policy`.
    pub cleanup_policy: CleanupPolicy,
    /// `min.cleanable.dirty.ratio`: the dirty ratio above which a log is cleaned.
    pub cleanable_ratio_min: f64,
    /// `min.compaction.lag.ms`: the minimum age of a record that is cleaned.
    pub compaction_lag_min_ms: i64,
    /// `max.compaction.lag.ms`: a log is cleaned regardless of its dirty ratio once a dirty record is this old.
    pub compaction_lag_max_ms: i64,
    /// `delete.retention.ms`: how long tombstones and transaction markers are retained after they are first cleaned.
    pub delete_retention_ms: i64,
    /// `file.delete.delay.ms`: how long removed files stay under their `.deleted` names.
    pub file_delete_delay_ms: i64,
    /// `max.message.bytes`: the largest batch, as stored.
    pub max_message_bytes: u32,
    /// `max.decompressed.message.bytes`, if it is below the limit for a whole batch.
    pub max_decompressed_message_bytes: Option<u64>,
    /// `message.timestamp.type`.
    pub message_timestamp_type: TimestampType,
    /// `message.timestamp.before.max.ms`: how much older than the clock a record may be; `i64::MAX` for any age.
    pub message_timestamp_before_max_ms: i64,
    /// `message.timestamp.after.max.ms`: how much newer than the clock a record may be.
    pub message_timestamp_after_max_ms: i64,
    /// `compression.type`; `None` keeps what the producer chose (`producer`).
    pub compression: Option<BrokerCompression>,
    /// `flush.messages`: an append waits for an fsync once this many records are unflushed.
    pub flush_messages: i64,
    /// `flush.ms`: records are flushed at the latest after this time.
    pub flush_ms: i64,
    /// The batches that are flushed regardless of these two.
    pub flush_rule: Option<FlushRule>,
    /// `preallocate`: disk space for a whole segment is reserved at once instead of in steps.
    pub preallocate: bool,
    /// `producer.id.expiration.ms`: how long an idle producer's state is kept.
    pub producer_id_expiration_ms: i64,
    /// `ottla.produce.validation`.
    pub produce_validation: ProduceValidation,
    /// The broker's limits on buffers.
    pub memory: LogMemory,
    /// The only mirror link that may append as a client; producers are refused while it is set.
    pub mirror_link: Option<Arc<str>>,
    /// `None` unless the log may start before its first segment.
    pub tiering: Option<Tiering>,
    /// With `ottla.remote.backup.enable`, the topic's `ottla.remote.upload.interval.ms`.
    pub backup_interval: Option<std::time::Duration>,
    /// Whether `ottla.transport` is `bucket`. The log itself is the same either way.
    pub has_bucket_transport: bool,
}

impl LogConfig {
    /// The age at which a segment is rolled. In a compacted log, `max.compaction.lag.ms` also limits it.
    pub(crate) fn segment_ms_max(&self) -> i64 {
        if self.cleanup_policy.compact {
            self.segment_ms.min(self.compaction_lag_max_ms)
        } else {
            self.segment_ms
        }
    }

    /// Whether records must survive a power loss without relying on replicas.
    pub fn has_flush_policy(&self) -> bool {
        self.flush_messages < i64::MAX || self.flush_ms < i64::MAX || self.flush_rule.is_some()
    }

    /// Whether a batch must be flushed before it is committed, however few records are unflushed.
    pub(crate) fn must_flush(&self, header: &BatchHeader, body: &[u8]) -> bool {
        // A coordinator never repeats an acknowledged marker, so flushed records would get the outcome of a later one.
        if header.attributes.is_control() {
            return self.has_flush_policy();
        }
        self.flush_rule.as_ref().is_some_and(|FlushRule(selects)| selects(header, body))
    }
}

impl Default for LogConfig {
    fn default() -> Self {
        const DAY_MS: i64 = 24 * 60 * 60 * 1000;
        Self {
            segment_bytes: 1024 * 1024 * 1024,
            segment_ms: 7 * DAY_MS,
            segment_jitter_ms: 0,
            segment_index_bytes: 10 * 1024 * 1024,
            index_interval_bytes: 4096,
            retention_ms: Some(7 * DAY_MS),
            retention_bytes: None,
            cleanup_policy: CleanupPolicy { delete: true, compact: false },
            cleanable_ratio_min: 0.5,
            compaction_lag_min_ms: 0,
            compaction_lag_max_ms: i64::MAX,
            delete_retention_ms: DAY_MS,
            file_delete_delay_ms: 60_000,
            max_message_bytes: 1024 * 1024 + 12,
            max_decompressed_message_bytes: None,
            message_timestamp_type: TimestampType::CreateTime,
            message_timestamp_before_max_ms: i64::MAX,
            message_timestamp_after_max_ms: 60 * 60 * 1000,
            compression: None,
            flush_messages: i64::MAX,
            flush_ms: i64::MAX,
            flush_rule: None,
            preallocate: false,
            producer_id_expiration_ms: DAY_MS,
            produce_validation: ProduceValidation::default(),
            memory: LogMemory::default(),
            mirror_link: None,
            tiering: None,
            backup_interval: None,
            has_bucket_transport: false,
        }
    }
}

//! Builds a log's config from the effective config of its topic.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use controller::config::{EffectiveConfig, broker_settings, topic_settings};
use env::Env;
use image::MetadataImage;
use model::retention::limit;
use records::{Compression, TimestampType};
use storage::{
    BrokerCompression, CleanupPolicy, CopyDelay, LogConfig, LogMemory, ProduceValidation, Tiering,
};

use super::flush_rules::flush_rule;
use super::{LogManager, LogOwner};

/// The registry would give the id of a lost schema to another one, so its topic is backed up almost at once.
const SCHEMAS_TOPIC: &str = "_schemas";
const SCHEMAS_INTERVAL_MAX: Duration = Duration::from_secs(1);

impl<E: Env, P: LogOwner<E>> LogManager<E, P> {
    /// The settings of a topic's logs in `image`.
    pub(crate) fn topic_log_config(&self, image: &MetadataImage, topic: &str) -> Arc<LogConfig> {
        let configs = self.node.configs(image);
        let producer_id_expiration_ms =
            configs.broker_value(broker_settings::PRODUCER_ID_EXPIRATION_MS).into();

        let validation = self.node.config.produce_validation;
        let link = image.mirror_mark(topic).link;
        let memory = self.node.config.memory.logs.with_producers(&self.producers);
        let effective = configs.topic(topic);
        let mut config = log_config(&effective, producer_id_expiration_ms, validation, memory, link);
        if self.flushes_every_write {
            config.flush_messages = 1;
        }
        if config.flush_messages > 1 {
            config.flush_rule = flush_rule(&configs, topic);
        }

        config.has_bucket_transport =
            effective.get(topic_settings::OTTLA_TRANSPORT) == "bucket" && !model::is_internal_topic(topic);

        if configs.is_tiered(topic) {
            config.tiering = Some(tiering(&effective));
            // A broker default must not make the local records differ from the uploaded ones.
            config.cleanup_policy.compact = false;
        }

        if configs.is_backed_up(topic) {
            let limit = if topic == SCHEMAS_TOPIC { SCHEMAS_INTERVAL_MAX } else { Duration::MAX };
            config.backup_interval = Some(tiering(&effective).upload_interval.min(limit));
        }

        // Retention is off during a restore and while a retention hold lasts. Restored records keep
        // their timestamps, so retention could delete them as soon as they are back.
        if image.is_restoring() || image.is_hidden_name(topic) || configs.is_retention_held(topic) {
            config.retention_ms = None;
            config.retention_bytes = None;
        }

        self.has_timed_flushes.fetch_or(config.flush_ms < i64::MAX, Ordering::Relaxed);
        Arc::new(config)
    }
}

fn log_config(
    topic: &EffectiveConfig,
    producer_id_expiration_ms: i64,
    produce_validation: ProduceValidation,
    memory: LogMemory,
    mirror_link: &str,
) -> LogConfig {
    LogConfig {
        segment_bytes: match topic.get(topic_settings::INTERNAL_SEGMENT_BYTES) {
            Some(bytes @ 1..) => bytes.unsigned_abs(),
            _ => topic.get(topic_settings::SEGMENT_BYTES).max(0) as u32,
        },
        segment_ms: topic.get(topic_settings::SEGMENT_MS),
        segment_jitter_ms: topic.get(topic_settings::SEGMENT_JITTER_MS),
        segment_index_bytes: topic.get(topic_settings::SEGMENT_INDEX_BYTES).max(0) as u32,
        index_interval_bytes: topic.get(topic_settings::INDEX_INTERVAL_BYTES).max(0) as u32,
        retention_ms: limit(topic.get(topic_settings::RETENTION_MS)),
        retention_bytes: limit(topic.get(topic_settings::RETENTION_BYTES)).map(i64::unsigned_abs),
        cleanup_policy: CleanupPolicy::from_names(topic.get(topic_settings::CLEANUP_POLICY)),
        cleanable_ratio_min: topic.get(topic_settings::MIN_CLEANABLE_DIRTY_RATIO),
        compaction_lag_min_ms: topic.get(topic_settings::MIN_COMPACTION_LAG_MS),
        compaction_lag_max_ms: topic.get(topic_settings::MAX_COMPACTION_LAG_MS),
        delete_retention_ms: topic.get(topic_settings::DELETE_RETENTION_MS),
        file_delete_delay_ms: topic.get(topic_settings::FILE_DELETE_DELAY_MS),
        max_message_bytes: topic.get(topic_settings::MAX_MESSAGE_BYTES).max(0) as u32,
        max_decompressed_message_bytes: decompressed_record_limit(topic),
        message_timestamp_type: match topic.get(topic_settings::MESSAGE_TIMESTAMP_TYPE).as_str() {
            "LogAppendTime" => TimestampType::LogAppendTime,
            _ => TimestampType::CreateTime,
        },
        message_timestamp_before_max_ms: topic.get(topic_settings::MESSAGE_TIMESTAMP_BEFORE_MAX_MS),
        message_timestamp_after_max_ms: topic.get(topic_settings::MESSAGE_TIMESTAMP_AFTER_MAX_MS),
        compression: compression(topic),
        flush_messages: topic.get(topic_settings::FLUSH_MESSAGES),
        flush_ms: topic.get(topic_settings::FLUSH_MS),
        flush_rule: None,
        preallocate: topic.get(topic_settings::PREALLOCATE),
        producer_id_expiration_ms,
        produce_validation,
        memory,
        mirror_link: (!mirror_link.is_empty()).then(|| mirror_link.into()),
        tiering: None,
        backup_interval: None,
        has_bucket_transport: false,
    }
}

/// The upper bound of upload intervals and delays, so that adding one to a time cannot overflow.
const UPLOAD_WAIT_MAX: Duration = Duration::from_hours(24 * 365);

fn tiering(topic: &EffectiveConfig) -> Tiering {
    // -2 means the total retention, which also limits any other value.
    let local = |local, total| {
        let limits: [i64; 2] = [topic.get(local), topic.get(total)];
        limits.into_iter().filter_map(limit).min()
    };
    let interval =
        Duration::from_millis(topic.get(topic_settings::OTTLA_REMOTE_UPLOAD_INTERVAL_MS).unsigned_abs());
    Tiering {
        local_retention_ms: local(topic_settings::LOCAL_RETENTION_MS, topic_settings::RETENTION_MS),
        local_retention_bytes: local(topic_settings::LOCAL_RETENTION_BYTES, topic_settings::RETENTION_BYTES)
            .map(i64::unsigned_abs),
        upload_interval: interval.min(UPLOAD_WAIT_MAX),
        is_copy_disabled: topic.get(topic_settings::REMOTE_LOG_COPY_DISABLE),
        copy_delay: copy_delay(topic),
    }
}

fn copy_delay(topic: &EffectiveConfig) -> Option<CopyDelay> {
    // -1 stands for the local retention, which ends any delay.
    let time_ms = u64::try_from(topic.get(topic_settings::REMOTE_COPY_LAG_MS)).ok();
    let bytes = u64::try_from(topic.get(topic_settings::REMOTE_COPY_LAG_BYTES)).ok();
    if time_ms == Some(0) || bytes == Some(0) {
        return None;
    }

    Some(CopyDelay { time: time_ms.map(|ms| Duration::from_millis(ms).min(UPLOAD_WAIT_MAX)), bytes })
}

fn decompressed_record_limit(topic: &EffectiveConfig) -> Option<u64> {
    let limit = topic.get(topic_settings::MAX_DECOMPRESSED_MESSAGE_BYTES).unsigned_abs().into();
    (limit < records::DECOMPRESSED_BYTES_MAX as u64).then_some(limit)
}

fn compression(topic: &EffectiveConfig) -> Option<BrokerCompression> {
    let (codec, level) = match topic.get(topic_settings::COMPRESSION_TYPE).as_str() {
        "uncompressed" => (Compression::None, None),
        "gzip" => (Compression::Gzip, Some(topic.get(topic_settings::COMPRESSION_GZIP_LEVEL))),
        "snappy" => (Compression::Snappy, None),
        "lz4" => (Compression::Lz4, Some(topic.get(topic_settings::COMPRESSION_LZ4_LEVEL))),
        "zstd" => (Compression::Zstd, Some(topic.get(topic_settings::COMPRESSION_ZSTD_LEVEL))),
        _ => return None,
    };
    Some(BrokerCompression { codec, level })
}

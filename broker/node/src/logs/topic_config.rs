//! Builds a log's config from the effective config of its topic.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use controller::config::{ConfigValue, EffectiveConfig};
use env::Env;
use image::MetadataImage;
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
        let producer_id_expiration_ms = match configs.effective_broker("producer.id.expiration.ms") {
            Some(ConfigValue::Int(ms)) => i64::from(ms),
            Some(ConfigValue::Long(ms)) => ms,
            _ => LogConfig::default().producer_id_expiration_ms,
        };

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

        if configs.is_tiered(topic) {
            config.tiering = Some(tiering(&effective));
            // A broker default must not make the local records differ from the uploaded ones.
            config.cleanup_policy.compact = false;
        }

        if configs.is_backed_up(topic) {
            let limit = if topic == SCHEMAS_TOPIC { SCHEMAS_INTERVAL_MAX } else { Duration::MAX };
            config.backup_interval = Some(tiering(&effective).upload_interval.min(limit));
        }

        // Retention must not delete what a restore brings back.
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
    let policies = topic.list("cleanup.policy");
    let unlimited = |value: i64| (value >= 0).then_some(value);
    LogConfig {
        segment_bytes: match topic.get("internal.segment.bytes") {
            Some(ConfigValue::Int(bytes @ 1..)) => bytes.unsigned_abs(),
            _ => topic.int("segment.bytes").max(0) as u32,
        },
        segment_ms: topic.long("segment.ms"),
        segment_jitter_ms: topic.long("segment.jitter.ms"),
        segment_index_bytes: topic.int("segment.index.bytes").max(0) as u32,
        index_interval_bytes: topic.int("index.interval.bytes").max(0) as u32,
        retention_ms: unlimited(topic.long("retention.ms")),
        retention_bytes: unlimited(topic.long("retention.bytes")).map(|bytes| bytes as u64),
        cleanup_policy: CleanupPolicy {
            delete: policies.iter().any(|policy| policy == "delete"),
            compact: policies.iter().any(|policy| policy == "compact"),
        },
        cleanable_ratio_min: topic.double("min.cleanable.dirty.ratio"),
        compaction_lag_min_ms: topic.long("min.compaction.lag.ms"),
        compaction_lag_max_ms: topic.long("max.compaction.lag.ms"),
        delete_retention_ms: topic.long("delete.retention.ms"),
        file_delete_delay_ms: topic.long("file.delete.delay.ms"),
        max_message_bytes: topic.int("max.message.bytes").max(0) as u32,
        max_decompressed_message_bytes: decompressed_record_limit(topic),
        message_timestamp_type: match topic.text("message.timestamp.type") {
            "LogAppendTime" => TimestampType::LogAppendTime,
            _ => TimestampType::CreateTime,
        },
        message_timestamp_before_max_ms: topic.long("message.timestamp.before.max.ms"),
        message_timestamp_after_max_ms: topic.long("message.timestamp.after.max.ms"),
        compression: compression(topic),
        flush_messages: topic.long("flush.messages"),
        flush_ms: topic.long("flush.ms"),
        flush_rule: None,
        preallocate: topic.boolean("preallocate"),
        producer_id_expiration_ms,
        produce_validation,
        memory,
        mirror_link: (!mirror_link.is_empty()).then(|| mirror_link.into()),
        tiering: None,
        backup_interval: None,
    }
}

/// Keeps the sums of times in range.
const UPLOAD_WAIT_MAX: Duration = Duration::from_hours(24 * 365);

fn tiering(topic: &EffectiveConfig) -> Tiering {
    // -2 means the total retention, which also limits any other value.
    let local = |unit: &str| {
        let limits = ["local.", ""].map(|scope| topic.long(&format!("{scope}retention.{unit}")));
        limits.into_iter().filter(|limit| *limit >= 0).min()
    };
    let interval = Duration::from_millis(topic.long("ottla.remote.upload.interval.ms").unsigned_abs());
    Tiering {
        local_retention_ms: local("ms"),
        local_retention_bytes: local("bytes").map(i64::unsigned_abs),
        upload_interval: interval.min(UPLOAD_WAIT_MAX),
        is_copy_disabled: topic.boolean("remote.log.copy.disable"),
        copy_delay: copy_delay(topic),
    }
}

fn copy_delay(topic: &EffectiveConfig) -> Option<CopyDelay> {
    // -1 stands for the local retention, which ends any delay.
    let time_ms = u64::try_from(topic.long("remote.copy.lag.ms")).ok();
    let bytes = u64::try_from(topic.long("remote.copy.lag.bytes")).ok();
    if time_ms == Some(0) || bytes == Some(0) {
        return None;
    }

    Some(CopyDelay { time: time_ms.map(|ms| Duration::from_millis(ms).min(UPLOAD_WAIT_MAX)), bytes })
}

fn decompressed_record_limit(topic: &EffectiveConfig) -> Option<u64> {
    let limit = topic.long("max.decompressed.message.bytes").unsigned_abs();
    (limit < records::DECOMPRESSED_BYTES_MAX as u64).then_some(limit)
}

fn compression(topic: &EffectiveConfig) -> Option<BrokerCompression> {
    let (codec, level) = match topic.text("compression.type") {
        "uncompressed" => (Compression::None, None),
        "gzip" => (Compression::Gzip, Some(topic.int("compression.gzip.level"))),
        "snappy" => (Compression::Snappy, None),
        "lz4" => (Compression::Lz4, Some(topic.int("compression.lz4.level"))),
        "zstd" => (Compression::Zstd, Some(topic.int("compression.zstd.level"))),
        _ => return None,
    };
    Some(BrokerCompression { codec, level })
}

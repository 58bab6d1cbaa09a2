//! The topic keys that code reads.

#![expect(missing_docs, reason = "the table describes each key")]

use super::{Setting, TopicSetting};

pub const CLEANUP_POLICY: TopicSetting<Vec<String>> = Setting::named("cleanup.policy");
pub const COMPRESSION_GZIP_LEVEL: TopicSetting<i32> = Setting::named("compression.gzip.level");
pub const COMPRESSION_LZ4_LEVEL: TopicSetting<i32> = Setting::named("compression.lz4.level");
pub const COMPRESSION_TYPE: TopicSetting<String> = Setting::named("compression.type");
pub const COMPRESSION_ZSTD_LEVEL: TopicSetting<i32> = Setting::named("compression.zstd.level");
pub const DELETE_RETENTION_MS: TopicSetting<i64> = Setting::named("delete.retention.ms");
pub const ERRORS_DEADLETTERQUEUE_GROUP_ENABLE: TopicSetting<bool> =
    Setting::named("errors.deadletterqueue.group.enable");
pub const FILE_DELETE_DELAY_MS: TopicSetting<i64> = Setting::named("file.delete.delay.ms");
pub const FLUSH_MESSAGES: TopicSetting<i64> = Setting::named("flush.messages");
pub const FLUSH_MS: TopicSetting<i64> = Setting::named("flush.ms");
pub const FOLLOWER_REPLICATION_THROTTLED_REPLICAS: TopicSetting<Vec<String>> =
    Setting::named("follower.replication.throttled.replicas");
pub const INDEX_INTERVAL_BYTES: TopicSetting<i32> = Setting::named("index.interval.bytes");
pub const INTERNAL_SEGMENT_BYTES: TopicSetting<Option<i32>> = Setting::named("internal.segment.bytes");
pub const LEADER_REPLICATION_THROTTLED_REPLICAS: TopicSetting<Vec<String>> =
    Setting::named("leader.replication.throttled.replicas");
pub const LOCAL_RETENTION_BYTES: TopicSetting<i64> = Setting::named("local.retention.bytes");
pub const LOCAL_RETENTION_MS: TopicSetting<i64> = Setting::named("local.retention.ms");
pub const MAX_COMPACTION_LAG_MS: TopicSetting<i64> = Setting::named("max.compaction.lag.ms");
pub const MAX_DECOMPRESSED_MESSAGE_BYTES: TopicSetting<i32> =
    Setting::named("max.decompressed.message.bytes");
pub const MAX_MESSAGE_BYTES: TopicSetting<i32> = Setting::named("max.message.bytes");
pub const MESSAGE_TIMESTAMP_AFTER_MAX_MS: TopicSetting<i64> =
    Setting::named("message.timestamp.after.max.ms");
pub const MESSAGE_TIMESTAMP_BEFORE_MAX_MS: TopicSetting<i64> =
    Setting::named("message.timestamp.before.max.ms");
pub const MESSAGE_TIMESTAMP_TYPE: TopicSetting<String> = Setting::named("message.timestamp.type");
pub const MIN_CLEANABLE_DIRTY_RATIO: TopicSetting<f64> = Setting::named("min.cleanable.dirty.ratio");
pub const MIN_COMPACTION_LAG_MS: TopicSetting<i64> = Setting::named("min.compaction.lag.ms");
pub const MIN_INSYNC_REPLICAS: TopicSetting<i32> = Setting::named("min.insync.replicas");
pub const OTTLA_REMOTE_UPLOAD_INTERVAL_MS: TopicSetting<i64> =
    Setting::named("ottla.remote.upload.interval.ms");
pub const OTTLA_TRANSPORT: TopicSetting<String> = Setting::named("ottla.transport");
pub const PREALLOCATE: TopicSetting<bool> = Setting::named("preallocate");
pub const REMOTE_COPY_LAG_BYTES: TopicSetting<i64> = Setting::named("remote.copy.lag.bytes");
pub const REMOTE_COPY_LAG_MS: TopicSetting<i64> = Setting::named("remote.copy.lag.ms");
pub const REMOTE_LOG_COPY_DISABLE: TopicSetting<bool> = Setting::named("remote.log.copy.disable");
pub const REMOTE_STORAGE_ENABLE: TopicSetting<bool> = Setting::named("remote.storage.enable");
pub const RETENTION_BYTES: TopicSetting<i64> = Setting::named("retention.bytes");
pub const RETENTION_MS: TopicSetting<i64> = Setting::named("retention.ms");
pub const SEGMENT_BYTES: TopicSetting<i32> = Setting::named("segment.bytes");
pub const SEGMENT_INDEX_BYTES: TopicSetting<i32> = Setting::named("segment.index.bytes");
pub const SEGMENT_JITTER_MS: TopicSetting<i64> = Setting::named("segment.jitter.ms");
pub const SEGMENT_MS: TopicSetting<i64> = Setting::named("segment.ms");
pub const UNCLEAN_LEADER_ELECTION_ENABLE: TopicSetting<bool> =
    Setting::named("unclean.leader.election.enable");

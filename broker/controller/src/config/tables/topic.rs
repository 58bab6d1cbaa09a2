//! Topic keys.

use super::{NULL, key, value};
use crate::config::ConfigType::*;
use crate::config::{ConfigKey, Valid};

#[rustfmt::skip] // a table: one row a key
pub(super) const KEYS: &[ConfigKey] = &[
    key("cleanup.policy", List, value("delete")).valid(Valid::OneOf(&["compact", "delete"])).like(&[("log.cleanup.policy", 1)]).doc("Cleanup policy for old segments. `delete` removes them when they exceed the retention limits; `compact` keeps the latest record for each key. The two can be combined. An empty list retains all records."),
    key("compression.gzip.level", Int, value("-1")).valid(Valid::GzipLevel).like(&[("compression.gzip.level", 1)]).doc("Compression level for batches that the broker recompresses with gzip; -1 uses the codec's default."),
    key("compression.lz4.level", Int, value("9")).valid(Valid::Between(1, 17)).like(&[("compression.lz4.level", 1)]).doc("Compression level for batches that the broker recompresses with lz4."),
    key("compression.type", String, value("producer")).valid(Valid::OneOf(&["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"])).like(&[("compression.type", 1)]).doc("Compression codec of stored batches. `producer` keeps the producer's codec; any other value makes the broker recompress."),
    key("compression.zstd.level", Int, value("3")).valid(Valid::Between(-131072, 22)).like(&[("compression.zstd.level", 1)]).doc("Compression level for batches that the broker recompresses with zstd."),
    key("delete.retention.ms", Long, value("86400000")).min(0).like(&[("log.cleaner.delete.retention.ms", 1)]).doc("Retention time for tombstones in a compacted topic."),
    key("errors.deadletterqueue.group.enable", Boolean, value("false")).doc("Whether share groups may use this topic as their dead-letter queue."),
    key("file.delete.delay.ms", Long, value("60000")).min(0).like(&[("log.segment.delete.delay.ms", 1)]).doc("Time that the files of a deleted segment remain on disk, renamed, before they are removed."),
    key("flush.messages", Long, value("9223372036854775807")).min(1).like(&[("log.flush.interval.messages", 1)]).doc("The log is flushed to disk after this many records."),
    key("flush.ms", Long, value("9223372036854775807")).min(0).like(&[("log.flush.interval.ms", 1), ("log.flush.scheduler.interval.ms", 1)]).doc("The log is flushed to disk when its oldest unflushed record reaches this age."),
    key("follower.replication.throttled.replicas", List, value("")).valid(Valid::ThrottledReplicas).doc("Replicas whose replication is throttled on the follower side: `*`, or `partition:broker` pairs."),
    key("index.interval.bytes", Int, value("4096")).min(0).like(&[("log.index.interval.bytes", 1)]).doc("Approximate number of log bytes between index entries."),
    key("internal.segment.bytes", Int, NULL).internal().doc("Like `segment.bytes`, without its minimum."),
    key("leader.replication.throttled.replicas", List, value("")).valid(Valid::ThrottledReplicas).doc("Replicas whose replication is throttled on the leader side: `*`, or `partition:broker` pairs."),
    key("local.retention.bytes", Long, value("-2")).min(-2).like(&[("log.local.retention.bytes", 1)]).doc("With tiered storage, the number of bytes retained on the broker's local disk; -2 uses `retention.bytes`."),
    key("local.retention.ms", Long, value("-2")).min(-2).like(&[("log.local.retention.ms", 1)]).doc("With tiered storage, the time records are retained on the broker's local disk; -2 uses `retention.ms`."),
    key("max.compaction.lag.ms", Long, value("9223372036854775807")).min(1).like(&[("log.cleaner.max.compaction.lag.ms", 1)]).doc("Maximum time a record remains uncompacted."),
    key("max.decompressed.message.bytes", Int, value("2147483639")).valid(Valid::Between(1, 2_147_483_639)).like(&[("max.decompressed.message.bytes", 1)]).doc("Maximum size of one record of a compressed batch that a producer sends."),
    key("max.message.bytes", Int, value("1048588")).min(0).like(&[("message.max.bytes", 1)]).doc("Maximum size of a record batch as stored, after any compression."),
    key("message.timestamp.after.max.ms", Long, value("3600000")).min(0).like(&[("log.message.timestamp.after.max.ms", 1)]).doc("Maximum time by which a record's timestamp can be ahead of the broker's clock."),
    key("message.timestamp.before.max.ms", Long, value("9223372036854775807")).min(0).like(&[("log.message.timestamp.before.max.ms", 1)]).doc("Maximum time by which a record's timestamp can be behind the broker's clock."),
    key("message.timestamp.type", String, value("CreateTime")).valid(Valid::OneOf(&["CreateTime", "LogAppendTime"])).like(&[("log.message.timestamp.type", 1)]).doc("Whether a record's timestamp is set by the producer (`CreateTime`) or by the broker (`LogAppendTime`)."),
    key("min.cleanable.dirty.ratio", Double, value("0.5")).valid(Valid::BetweenFractions(0.0, 1.0)).like(&[("log.cleaner.min.cleanable.ratio", 1)]).doc("Fraction of a log that must be uncompacted (dirty) before the log cleaner compacts it."),
    key("min.compaction.lag.ms", Long, value("0")).min(0).like(&[("log.cleaner.min.compaction.lag.ms", 1)]).doc("Minimum time a record remains uncompacted."),
    key("min.insync.replicas", Int, value("1")).min(1).like(&[("min.insync.replicas", 1)]).doc("Minimum number of in-sync replicas required for a write with `acks=all` to succeed."),
    key("ottla.remote.upload.interval.ms", Long, value("300000")).min(100).like(&[("ottla.remote.upload.interval.ms", 1)]).internal().doc("With tiered storage or a backup, how long records wait for a full object before they are uploaded."),
    key("preallocate", Boolean, value("false")).like(&[("log.preallocate", 1)]).doc("Preallocates the file of a new segment at its full size."),
    key("remote.copy.lag.bytes", Long, value("-1")).min(-1).like(&[("log.remote.copy.lag.bytes", 1)]).doc("Ends the delay of `remote.copy.lag.ms` once this many bytes wait; -1 uses the local retention."),
    key("remote.copy.lag.ms", Long, value("0")).min(-1).like(&[("log.remote.copy.lag.ms", 1)]).doc("With tiered storage and without a backup, delays uploads for this long; -1 uses the local retention."),
    key("remote.log.copy.disable", Boolean, value("false")).doc("Stops copying this topic's segments to remote storage."),
    key("remote.log.delete.on.disable", Boolean, value("false")).doc("Deletes the remote segments when tiered storage is disabled for the topic."),
    key("remote.storage.enable", Boolean, value("false")).doc("Enables tiered storage, which moves the topic's old segments to remote storage."),
    key("retention.bytes", Long, value("-1")).like(&[("log.retention.bytes", 1)]).doc("Maximum size of a partition. Above it, the oldest segments are deleted; -1 means no limit."),
    key("retention.ms", Long, value("604800000")).min(-1).like(&[("log.retention.ms", 1), ("log.retention.minutes", 60_000), ("log.retention.hours", 3_600_000)]).doc("Segments whose newest record is older than this are deleted; -1 means no limit."),
    key("segment.bytes", Int, value("1073741824")).min(1048576).like(&[("log.segment.bytes", 1)]).doc("Size at which the log rolls a new segment."),
    key("segment.index.bytes", Int, value("10485760")).min(4).like(&[("log.index.size.max.bytes", 1)]).doc("Maximum size of a segment's offset index."),
    key("segment.jitter.ms", Long, value("0")).min(0).like(&[("log.roll.jitter.ms", 1), ("log.roll.jitter.hours", 3_600_000)]).doc("Maximum random jitter subtracted from `segment.ms`, so that segments do not all roll at once."),
    key("segment.ms", Long, value("604800000")).min(1).like(&[("log.roll.ms", 1), ("log.roll.hours", 3_600_000)]).doc("Age at which the log rolls a new segment, even if the active segment is not full."),
    key("unclean.leader.election.enable", Boolean, value("false")).like(&[("unclean.leader.election.enable", 1)]).doc("Allows a replica outside the ISR to be elected leader as a last resort, which can lose records."),
];

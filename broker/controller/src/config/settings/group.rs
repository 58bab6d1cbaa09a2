//! The group keys that code reads.

#![expect(missing_docs, reason = "the table describes each key")]

use super::{GroupSetting, Setting};

pub const CONSUMER_ASSIGNMENT_INTERVAL_MS: GroupSetting<i32> =
    Setting::named("consumer.assignment.interval.ms");
pub const CONSUMER_HEARTBEAT_INTERVAL_MS: GroupSetting<i32> =
    Setting::named("consumer.heartbeat.interval.ms");
pub const CONSUMER_SESSION_TIMEOUT_MS: GroupSetting<i32> = Setting::named("consumer.session.timeout.ms");
pub const ERRORS_DEADLETTERQUEUE_COPY_RECORD_ENABLE: GroupSetting<bool> =
    Setting::named("errors.deadletterqueue.copy.record.enable");
pub const ERRORS_DEADLETTERQUEUE_TOPIC_NAME: GroupSetting<String> =
    Setting::named("errors.deadletterqueue.topic.name");
pub const SHARE_ASSIGNMENT_INTERVAL_MS: GroupSetting<i32> = Setting::named("share.assignment.interval.ms");
pub const SHARE_AUTO_OFFSET_RESET: GroupSetting<String> = Setting::named("share.auto.offset.reset");
pub const SHARE_DELIVERY_COUNT_LIMIT: GroupSetting<i32> = Setting::named("share.delivery.count.limit");
pub const SHARE_HEARTBEAT_INTERVAL_MS: GroupSetting<i32> = Setting::named("share.heartbeat.interval.ms");
pub const SHARE_ISOLATION_LEVEL: GroupSetting<String> = Setting::named("share.isolation.level");
pub const SHARE_PARTITION_MAX_RECORD_LOCKS: GroupSetting<i32> =
    Setting::named("share.partition.max.record.locks");
pub const SHARE_RECORD_LOCK_DURATION_MS: GroupSetting<i32> = Setting::named("share.record.lock.duration.ms");
pub const SHARE_RENEW_ACKNOWLEDGE_ENABLE: GroupSetting<bool> =
    Setting::named("share.renew.acknowledge.enable");
pub const SHARE_SESSION_TIMEOUT_MS: GroupSetting<i32> = Setting::named("share.session.timeout.ms");
pub const STREAMS_ACCEPTABLE_RECOVERY_LAG: GroupSetting<i64> =
    Setting::named("streams.acceptable.recovery.lag");
pub const STREAMS_ASSIGNMENT_INTERVAL_MS: GroupSetting<i32> =
    Setting::named("streams.assignment.interval.ms");
pub const STREAMS_HEARTBEAT_INTERVAL_MS: GroupSetting<i32> = Setting::named("streams.heartbeat.interval.ms");
pub const STREAMS_INITIAL_REBALANCE_DELAY_MS: GroupSetting<i32> =
    Setting::named("streams.initial.rebalance.delay.ms");
pub const STREAMS_NUM_STANDBY_REPLICAS: GroupSetting<i32> = Setting::named("streams.num.standby.replicas");
pub const STREAMS_RACK_AWARE_ASSIGNMENT_TAGS: GroupSetting<Vec<String>> =
    Setting::named("streams.rack.aware.assignment.tags");
pub const STREAMS_SESSION_TIMEOUT_MS: GroupSetting<i32> = Setting::named("streams.session.timeout.ms");
pub const STREAMS_TASK_OFFSET_INTERVAL_MS: GroupSetting<i32> =
    Setting::named("streams.task.offset.interval.ms");

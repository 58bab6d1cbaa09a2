//! Group keys.

use super::{key, value};
use crate::config::ConfigType::*;
use crate::config::{ConfigKey, Valid};

#[rustfmt::skip] // a table: one row a key
pub(super) const KEYS: &[ConfigKey] = &[
    key("consumer.assignment.interval.ms", Int, value("1000")).min(0).like(&[("group.consumer.assignment.interval.ms", 1)]).doc("Minimum interval between assignment updates of this consumer group."),
    key("consumer.assignor.offload.enable", Boolean, value("true")).like(&[("group.consumer.assignor.offload.enable", 1)]).internal(),
    key("consumer.heartbeat.interval.ms", Int, value("5000")).min(1).like(&[("group.consumer.heartbeat.interval.ms", 1)]).doc("Heartbeat interval for members of this consumer group."),
    key("consumer.session.timeout.ms", Int, value("45000")).min(1).like(&[("group.consumer.session.timeout.ms", 1)]).doc("A member of this consumer group is removed if it sends no heartbeat for this long."),
    key("errors.deadletterqueue.copy.record.enable", Boolean, value("false")).doc("Whether a record in this share group's dead-letter topic has the key and value of the original."),
    key("errors.deadletterqueue.topic.name", String, value("")).doc("The topic that gets the records which this share group rejects or cannot deliver; if empty, they are only archived."),
    key("share.assignment.interval.ms", Int, value("1000")).min(0).like(&[("group.share.assignment.interval.ms", 1)]).doc("Minimum interval between assignment updates of this share group."),
    key("share.assignor.offload.enable", Boolean, value("true")).like(&[("group.share.assignor.offload.enable", 1)]).internal(),
    key("share.auto.offset.reset", String, value("latest")).valid(Valid::OffsetReset).doc("Initial offset of this share group in a partition it has not read yet: `earliest`, `latest` or `by_duration:PnDTnHnMn.nS`."),
    key("share.delivery.count.limit", Int, value("5")).min(2).like(&[("group.share.delivery.count.limit", 1)]).doc("Maximum number of delivery attempts for a record in this share group."),
    key("share.heartbeat.interval.ms", Int, value("5000")).min(1).like(&[("group.share.heartbeat.interval.ms", 1)]).doc("Heartbeat interval for members of this share group."),
    key("share.isolation.level", String, value("read_uncommitted")).valid(Valid::OneOf(&["read_committed", "read_uncommitted"])).doc("Whether this share group reads records of open and aborted transactions."),
    key("share.partition.max.record.locks", Int, value("2000")).min(100).like(&[("group.share.partition.max.record.locks", 1)]).doc("Maximum number of record locks that this share group can hold per partition."),
    key("share.record.lock.duration.ms", Int, value("30000")).min(1000).like(&[("group.share.record.lock.duration.ms", 1)]).doc("Duration of the acquisition lock that a member of this share group holds on a record."),
    key("share.renew.acknowledge.enable", Boolean, value("true")).doc("Whether members of this share group can renew the acquisition lock on a record."),
    key("share.session.timeout.ms", Int, value("45000")).min(1).like(&[("group.share.session.timeout.ms", 1)]).doc("A member of this share group is removed if it sends no heartbeat for this long."),
    key("streams.acceptable.recovery.lag", Long, value("10000")).min(0).like(&[("group.streams.acceptable.recovery.lag", 1)]).internal(),
    key("streams.assignment.interval.ms", Int, value("1000")).min(0).like(&[("group.streams.assignment.interval.ms", 1)]).doc("Minimum interval between assignment updates of this streams group."),
    key("streams.assignor.name", String, value("sticky")).valid(Valid::OneOf(&["sticky"])).like(&[("group.streams.assignors", 1)]).doc("The task assignor of this streams group."),
    key("streams.assignor.offload.enable", Boolean, value("true")).like(&[("group.streams.assignor.offload.enable", 1)]).internal(),
    key("streams.heartbeat.interval.ms", Int, value("5000")).min(1).like(&[("group.streams.heartbeat.interval.ms", 1)]).doc("Heartbeat interval for members of this streams group."),
    key("streams.initial.rebalance.delay.ms", Int, value("3000")).min(0).like(&[("group.streams.initial.rebalance.delay.ms", 1)]).doc("Time the group coordinator waits for more members to join an empty streams group before the first assignment."),
    key("streams.num.standby.replicas", Int, value("0")).min(0).like(&[("group.streams.num.standby.replicas", 1)]).doc("Number of standby replicas for each task of this streams group."),
    key("streams.num.warmup.replicas", Int, value("2")).min(0).like(&[("group.streams.num.warmup.replicas", 1)]).internal(),
    key("streams.rack.aware.assignment.tags", List, value("")).like(&[("group.streams.rack.aware.assignment.tags", 1)]).doc("The client tags, such as a zone, in which the copies of a task of this streams group should differ."),
    key("streams.session.timeout.ms", Int, value("45000")).min(1).like(&[("group.streams.session.timeout.ms", 1)]).doc("A member of this streams group is removed if it sends no heartbeat for this long."),
    key("streams.task.offset.interval.ms", Int, value("60000")).min(1).like(&[("group.streams.task.offset.interval.ms", 1)]).internal(),
];

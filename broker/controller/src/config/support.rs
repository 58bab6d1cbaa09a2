//! Which of Kafka's keys have an effect in this version.

use super::{ConfigKey, UpdateMode, broker_key, topic_keys};

/// Keys that have a description in the table but no effect in this version.
const NOT_YET: &[&str] = &[
    "background.threads",
    "controlled.shutdown.enable",
    "controller.quorum.append.linger.ms",
    "controller.quorum.request.timeout.ms",
    "initial.broker.registration.timeout.ms",
    "log.cleaner.io.buffer.size",
    "log.cleaner.threads",
    "log.local.retention.bytes",
    "log.local.retention.ms",
    "max.request.partition.size.limit",
    "metadata.log.segment.ms",
    "num.io.threads",
    "num.network.threads",
    "offsets.commit.timeout.ms",
    "queued.max.requests",
    "replica.fetch.backoff.ms",
    "replica.fetch.min.bytes",
    "replica.fetch.wait.max.ms",
    "replica.socket.timeout.ms",
    "socket.listen.backlog.size",
    "socket.receive.buffer.bytes",
    "socket.send.buffer.bytes",
];

/// Topic keys without an effect, among those that have no broker-level default.
const TOPICS_NOT_YET: &[&str] =
    &["remote.log.copy.disable", "remote.log.delete.on.disable", "remote.storage.enable"];

/// Whether a broker key has an effect in this version.
pub fn has_effect(key: &ConfigKey) -> bool {
    key.has_effect() && !NOT_YET.contains(&key.name)
}

/// Whether a topic key has an effect in this version.
pub fn topic_key_has_effect(key: &ConfigKey) -> bool {
    let defaults: Vec<_> = key.synonyms.iter().filter_map(|(name, _)| broker_key(name)).collect();
    match defaults.is_empty() {
        true => key.has_effect() && !TOPICS_NOT_YET.contains(&key.name),
        false => defaults.into_iter().any(has_effect),
    }
}

const APPLIED_LIVE: [&str; 7] = [
    "cordoned.log.dirs",
    "follower.replication.throttled.rate",
    "leader.replication.throttled.rate",
    "num.replica.fetchers",
    "producer.id.expiration.ms",
    "replica.alter.log.dirs.io.max.bytes.per.second",
    "transaction.partition.verification.enable",
];

/// Whether this version applies a dynamic update of a broker key. It does for topic defaults and [`APPLIED_LIVE`].
pub fn applies_at_run_time(key: &ConfigKey) -> bool {
    let is_topic_default =
        || topic_keys().any(|topic_key| topic_key.synonyms.iter().any(|(name, _)| *name == key.name));
    key.update != UpdateMode::ReadOnly && (APPLIED_LIVE.contains(&key.name) || is_topic_default())
}

/// Whether a group key has an effect in this version, which has neither share groups nor streams groups.
pub fn group_key_has_effect(key: &ConfigKey) -> bool {
    key.name.starts_with("consumer.")
}

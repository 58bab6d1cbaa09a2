//! Which of Kafka's keys have an effect in this version.

use image::ConfigResourceType;

use super::{ConfigKey, UpdateMode, broker_key, broker_key_of_name, group_key, topic_key, topic_keys};

/// The documentation of a key without an effect, in DescribeConfigs.
const NO_EFFECT_DOC: &str =
    "Has no effect in this version of Ottla; it is accepted for compatibility with Apache Kafka.";

/// Keys that have a description in the table but no effect in this version.
const NOT_YET: &[&str] = &[
    "background.threads",
    "controller.quorum.append.linger.ms",
    "initial.broker.registration.timeout.ms",
    "log.cleaner.io.buffer.size",
    "num.io.threads",
    "num.network.threads",
    "queued.max.requests",
];

/// Whether a broker key has an effect in this version.
pub fn has_effect(key: &ConfigKey) -> bool {
    key.has_effect() && !NOT_YET.contains(&key.name)
}

/// Whether a topic key has an effect in this version.
pub fn topic_key_has_effect(key: &ConfigKey) -> bool {
    let defaults: Vec<_> = key.synonyms.iter().filter_map(|(name, _)| broker_key(name)).collect();
    if defaults.is_empty() { key.has_effect() } else { defaults.into_iter().any(has_effect) }
}

const APPLIED_LIVE: &[&str] = &[
    "cordoned.log.dirs",
    "errors.deadletterqueue.auto.create.topics.enable",
    "errors.deadletterqueue.topic.name.prefix",
    "follower.replication.throttled.rate",
    "group.consumer.assignment.interval.ms",
    "group.share.assignment.interval.ms",
    "group.streams.assignment.interval.ms",
    "leader.replication.throttled.rate",
    "log.cleaner.backoff.ms",
    "log.cleaner.dedupe.buffer.size",
    "log.cleaner.io.max.bytes.per.second",
    "log.cleaner.threads",
    "max.connection.creation.rate",
    "max.connections",
    "max.connections.per.ip",
    "max.connections.per.ip.overrides",
    "num.recovery.threads.per.data.dir",
    "num.replica.fetchers",
    model::zones::CLIENT_ZONES_KEY,
    crate::LOG_LEVEL_KEY,
    security::topic_policy::CONFIG_KEY,
    "producer.id.expiration.ms",
    "remote.fetch.max.wait.ms",
    "remote.list.offsets.request.timeout.ms",
    "remote.log.manager.copy.max.bytes.per.second",
    "remote.log.manager.fetch.max.bytes.per.second",
    "replica.alter.log.dirs.io.max.bytes.per.second",
    "transaction.partition.verification.enable",
];

/// Whether this version applies a dynamic update of a broker key. It does for topic defaults and [`APPLIED_LIVE`].
pub fn applies_at_run_time(key: &ConfigKey) -> bool {
    let is_topic_default =
        || topic_keys().any(|topic_key| topic_key.synonyms.iter().any(|(name, _)| *name == key.name));
    key.update != UpdateMode::ReadOnly && (APPLIED_LIVE.contains(&key.name) || is_topic_default())
}

/// Whether a group key has an effect in this version.
pub fn group_key_has_effect(key: &ConfigKey) -> bool {
    key.has_effect()
}

/// Whether a broker key has its effect with the prefix `listener.name.<listener>.` too.
pub fn applies_per_listener(key: &ConfigKey) -> bool {
    key.name.starts_with("ssl.")
        || key.name.starts_with("sasl.")
        || ["connections.max.reauth.ms", "max.connection.creation.rate", "max.connections"]
            .contains(&key.name)
}

/// Whether `name` is one of Kafka's keys for this kind of resource, and has no effect in this version.
pub fn is_ignored(kind: ConfigResourceType, name: &str) -> bool {
    match kind {
        ConfigResourceType::Topic => topic_key(name).is_some_and(|key| !topic_key_has_effect(key)),
        ConfigResourceType::Group => group_key(name).is_some_and(|key| !group_key_has_effect(key)),
        ConfigResourceType::Broker => broker_key_of_name(name)
            .is_some_and(|key| !has_effect(key) || key.name != name && !applies_per_listener(key)),
        // Client metrics are not collected.
        kind => kind == ConfigResourceType::ClientMetrics,
    }
}

/// What DescribeConfigs says about the key `name`, whose description is `doc`.
pub fn documentation(kind: ConfigResourceType, name: &str, doc: &'static str) -> &'static str {
    if is_ignored(kind, name) { NO_EFFECT_DOC } else { doc }
}

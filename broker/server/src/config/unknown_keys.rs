//! The error for keys that Kafka 4.4 does not have: all of them in one message, each with where it probably comes from.

use controller::config::{broker_keys, topic_key};

use super::ConfigError;
use super::keys::OWN_KEYS;
use crate::properties::Place;

/// How many keys one message names. A file with more is not a broker's configuration.
const NAMED_MAX: usize = 500;
/// How many characters of a key or value a message shows.
const SHOWN_MAX: usize = 200;
const LISTENER_PREFIX: &str = "listener.name.";

/// Where keys come from. A pattern that ends in `*` is a prefix.
const ORIGINS: &[(&str, &[&str])] = &[
    (
        "for ZooKeeper mode, which is not supported",
        &[
            "zookeeper.*",
            "broker.id.generation.enable",
            "reserved.broker.max.id",
            "control.plane.listener.name",
            "password.encoder.*",
            "controlled.shutdown.max.retries",
            "controlled.shutdown.retry.backoff.ms",
            "leader.imbalance.per.broker.percentage",
        ],
    ),
    (
        "removed from Kafka",
        &[
            "inter.broker.protocol.version",
            "log.message.format.version",
            "log.message.downconversion.enable",
            "offsets.commit.required.acks",
            "auto.include.jmx.reporter",
            "metrics.jmx.blacklist",
            "metrics.jmx.whitelist",
            "quota.consumer.default",
            "quota.producer.default",
            "replica.lag.max.messages",
        ],
    ),
    ("replaced by listeners", &["host.name", "port"]),
    ("replaced by advertised.listeners", &["advertised.host.name", "advertised.port"]),
    ("replaced by delegation.token.secret.key", &["delegation.token.master.key"]),
    (
        "replaced by log.message.timestamp.before.max.ms and log.message.timestamp.after.max.ms",
        &["log.message.timestamp.difference.max.ms"],
    ),
    ("for Confluent Platform", &["confluent.*", "kafka.rest.*", "ldap.*"]),
    ("for Redpanda", &["redpanda*", "rpk*", "pandaproxy*", "schema_registry*", "cloud_storage_*"]),
    ("for Strimzi", &["strimzi.*", "client.quota.callback.static.*"]),
    ("for Cruise Control", &["cruise.control.*"]),
    ("for a config provider, which is not supported", &["config.providers.*"]),
    (
        "a client config",
        &[
            "acks",
            "auto.offset.reset",
            "batch.size",
            "bootstrap.servers",
            "buffer.memory",
            "client.id",
            "consumer.*",
            "enable.auto.commit",
            "enable.idempotence",
            "fetch.max.wait.ms",
            "fetch.min.bytes",
            "group.id",
            "linger.ms",
            "max.partition.fetch.bytes",
            "max.poll.*",
            "max.request.size",
            "producer.acks",
            "retries",
            "sasl.mechanism",
            "security.protocol",
            "session.timeout.ms",
        ],
    ),
];

/// What is known about an unknown key.
#[derive(Debug, PartialEq, Eq)]
enum Hint {
    Origin(&'static str),
    /// A topic config, with the broker config that is its default.
    TopicConfig(&'static str),
    NearMiss(String),
    Nothing,
}

/// The error that names these keys; `None` if there are none.
pub(super) fn error(keys: &[(&str, Place)]) -> Option<ConfigError> {
    let topic_config = |default| format!("a topic config, whose default for all topics is {default}");
    if let [(name, place)] = keys {
        let advice = match hint(name) {
            Hint::Origin(origin) => format!(": {origin}; remove it"),
            Hint::TopicConfig(default) => format!(": {}", topic_config(default)),
            Hint::NearMiss(known) => format!("; did you mean '{known}'?"),
            Hint::Nothing => "; remove it".to_owned(),
        };
        return Some(ConfigError {
            place: Some(*place),
            message: format!("unknown key '{}'{advice}", printable(name)),
        });
    }

    let described = keys.iter().take(NAMED_MAX).map(|(name, place)| {
        let advice = match hint(name) {
            Hint::Origin(origin) => format!(", {origin}"),
            Hint::TopicConfig(default) => format!(", {}", topic_config(default)),
            Hint::NearMiss(known) => format!(", did you mean '{known}'?"),
            Hint::Nothing => String::new(),
        };
        format!("'{}' ({place}{advice})", printable(name))
    });
    let more = (keys.len() > NAMED_MAX).then(|| format!("and {} more", keys.len() - NAMED_MAX));
    let list = described.chain(more).collect::<Vec<_>>().join(", ");
    let message = format!("{} unknown keys; remove or correct them: {list}", keys.len());
    (!keys.is_empty()).then_some(ConfigError { place: None, message })
}

/// Text from the file for a message: on one line, of bounded length, and with invisible characters made visible.
pub(super) fn printable(text: &str) -> String {
    let mut shown = String::new();
    for (index, character) in text.chars().enumerate() {
        match character {
            _ if index == SHOWN_MAX => return shown + "…",
            ' '..='~' => shown.push(character),
            _ if character.is_alphanumeric() => shown.push(character),
            _ => shown.extend(character.escape_default()),
        }
    }
    shown
}

fn hint(name: &str) -> Hint {
    let listener = name.strip_prefix(LISTENER_PREFIX).and_then(|rest| rest.split_once('.'));
    let key = listener.map_or(name, |(_, key)| key);
    let matches =
        |pattern: &&str| pattern.strip_suffix('*').map_or(key == *pattern, |prefix| key.starts_with(prefix));
    if let Some((origin, _)) = ORIGINS.iter().find(|(_, patterns)| patterns.iter().any(matches)) {
        return Hint::Origin(origin);
    }

    if let Some(topic_key) = topic_key(name) {
        return topic_key
            .synonyms
            .first()
            .map_or(Hint::Origin("a topic config"), |(default, _)| Hint::TopicConfig(default));
    }

    if listener.is_some() && OWN_KEYS.iter().any(|own| own.name == key) {
        return Hint::Origin("a key of the whole node, which cannot have a listener's prefix");
    }

    let prefix = printable(&name[..name.len() - key.len()]);
    near_miss(key).map_or(Hint::Nothing, |known| Hint::NearMiss(format!("{prefix}{known}")))
}

/// The known key that is at most two typing errors away (one for a short key), apart from the spelling of environment
/// variables.
fn near_miss(key: &str) -> Option<&'static str> {
    let key = key.to_lowercase().replace(['_', '-'], ".");
    let key = key.strip_prefix("kafka.cfg.").or_else(|| key.strip_prefix("kafka.")).unwrap_or(&key);
    let distance_max = if key.len() < 12 { 1 } else { 2 };
    let known = broker_keys().filter(|known| !known.internal).map(|known| known.name);
    known
        .chain(OWN_KEYS.iter().map(|known| known.name))
        .filter(|known| known.len().abs_diff(key.len()) <= distance_max)
        .map(|known| (strsim::osa_distance(key, known), known))
        .min()
        .filter(|(distance, _)| *distance <= distance_max)
        .map(|(_, known)| known)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_near_miss_gets_a_suggestion() {
        for (name, known) in [
            ("advertized.listener", "advertised.listeners"),
            ("log.dris", "log.dirs"),
            ("Node.ID", "node.id"),
            ("KAFKA_CFG_NUM_PARTITIONS", "num.partitions"),
            ("auto_create_topics_enabled", "auto.create.topics.enable"),
        ] {
            assert_eq!(hint(name), Hint::NearMiss(known.to_owned()));
        }

        for name in ["audit.topic.replication.factor", "log.retention.days", "num.threads", "rack.id", ""] {
            assert_eq!(hint(name), Hint::Nothing, "{name}");
        }

        assert!(matches!(hint("listener.name.a.super.users"), Hint::Origin(_)));
        assert_eq!(hint("fetch.min.bytes"), Hint::Origin("a client config"), "not fetch.max.bytes");
        assert_eq!(hint("listener.name.a.confluent.x"), Hint::Origin("for Confluent Platform"));
    }

    #[test]
    fn no_origin_claims_a_known_key() {
        for key in broker_keys().filter(|key| topic_key(key.name).is_none()) {
            assert!(!matches!(hint(key.name), Hint::Origin(_)), "{}", key.name);
        }
    }

    #[test]
    fn the_message_is_one_line_of_bounded_length() {
        assert_eq!(printable("a\nb\u{a0}ü"), "a\\nb\\u{a0}ü");
        let name = "k".repeat(10_000);
        let message = error(&vec![(name.as_str(), Place::Line(1)); NAMED_MAX + 7]).unwrap().message;
        assert!(message.ends_with("k…' (line 1), and 7 more") && message.len() < 120_000);
    }
}

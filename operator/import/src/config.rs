//! Broker and topic configs.

use serde_json::Value;

use crate::checks::{Checks, Scope, Support};
use crate::field::{Field, merged, object};
use crate::variables;

/// Strimzi does not pass the broker keys with these prefixes on to Kafka.
const RESERVED_PREFIXES: [&str; 17] = [
    "advertised.",
    "authorizer.",
    "broker.",
    "controller.",
    "cordoned.log.dirs",
    "host.name",
    "inter.broker.listener.name",
    "listener.",
    "listeners",
    "log.dir",
    "metadata.log.dir",
    "node.id",
    "process.roles",
    "sasl.",
    "security.",
    "ssl.",
    "super.user",
];

/// The keys with those prefixes that it does pass on.
const UNRESERVED_KEYS: [&str; 11] = [
    "broker.heartbeat.interval.ms",
    "broker.session.timeout.ms",
    "controller.quorum.election.backoff.max.ms",
    "controller.quorum.election.timeout.ms",
    "controller.quorum.fetch.timeout.ms",
    "controller.socket.timeout.ms",
    "sasl.server.max.receive.size",
    "ssl.cipher.suites",
    "ssl.enabled.protocols",
    "ssl.protocol",
    "ssl.secure.random.implementation",
];

/// The keys that only select the formats of a version of Kafka.
const VERSION_KEYS: [&str; 3] =
    ["inter.broker.protocol.version", "log.message.format.version", "message.format.version"];

/// Kafka 4 has replaced the key with this ending by one for each direction.
const TIMESTAMP_DIFFERENCE: &str = "message.timestamp.difference.max.ms";

/// The keys that Ottla reads, with integers and strings as values.
pub(crate) fn convert(config: &Field<'_>, scope: Scope, checks: &dyn Checks) -> Value {
    let mut replacements = Vec::new();
    let mut kept = Vec::new();
    for (key, field) in config.entries().into_iter().filter(|(_, field)| field.exists()) {
        let Some(text) = text(field.peek()) else {
            field.needs_edit(
                "expected a string, a number, a boolean or a list: add the key with such a value",
            );
            continue;
        };
        let value = if field.peek().is_i64() { field.peek().clone() } else { text.as_str().into() };
        if let Some(prefix @ ("" | "log.")) = key.strip_suffix(TIMESTAMP_DIFFERENCE) {
            field.mark();
            let keys = ["before", "after"].map(|side| format!("{prefix}message.timestamp.{side}.max.ms"));
            replacements.push(object(keys.iter().map(|key| (key.as_str(), value.clone()))));
        } else if is_kept(&field, scope, key, text.trim(), checks) {
            field.mark();
            kept.push((key, value));
        }
    }

    merged(replacements.into_iter().chain([object(kept)]))
}

/// The value as Strimzi gives it to Kafka.
pub(crate) fn text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Bool(_) | Value::Number(_) => Some(value.to_string()),
        Value::Array(items) => Some(items.iter().map(text).collect::<Option<Vec<_>>>()?.join(",")),
        Value::Null | Value::Object(_) => None,
    }
}

/// Whether the result has the key. If not, the reason is noted.
fn is_kept(field: &Field<'_>, scope: Scope, key: &str, value: &str, checks: &dyn Checks) -> bool {
    let is_reserved = scope == Scope::Broker
        && RESERVED_PREFIXES.iter().any(|prefix| key.starts_with(prefix))
        && !UNRESERVED_KEYS.contains(&key);
    match key {
        _ if VERSION_KEYS.contains(&key) => field.omit(),
        _ if key.starts_with("listener.name.") => {
            field.dropped("a KafkaCluster takes no config keys for single listeners");
        }
        _ if is_reserved => field.dropped("Strimzi ignores this key too"),
        _ if key.starts_with("config.providers") => field.dropped("Ottla has no config providers"),
        api::DelegationTokens::SECRET_KEY if scope == Scope::Broker && !value.is_empty() => field.needs_edit(
            "the operator generates this key and keeps it in a Secret: set spec.delegationTokens: {}, and create the \
             tokens again",
        ),
        // `cluster::authorization` handles it.
        "allow.everyone.if.no.acl.found" if scope == Scope::Broker => {}
        "principal.builder.class" if value == crate::oauth::STRIMZI_PRINCIPAL_BUILDER => field.omit(),
        "principal.builder.class" if !value.ends_with(".DefaultKafkaPrincipalBuilder") => field.needs_edit(
            "Ottla loads no Java classes, so clients can get other principals: check the names in the ACLs and in \
             superUsers",
        ),
        "create.topic.policy.class.name" | "alter.config.policy.class.name" if !value.is_empty() => field.needs_edit(
            "Ottla loads no Java classes, so this policy is not enforced: declare its rules in spec.topicPolicies",
        ),
        "client.quota.callback.class" if !value.is_empty() => field.needs_edit(
            "Ottla loads no Java classes, so these quotas are not enforced: set quotas in each KafkaUser, or defaults \
             with 'ottla quotas'",
        ),
        "remote.storage.enable" if value.eq_ignore_ascii_case("true") => {
            field.changed(
                "the KafkaCluster needs spec.remoteStorage, and the records that Kafka has tiered move only with a \
                 mirror link",
            );
            return true;
        }
        _ => match checks.support(scope, key, value) {
            Support::Read if variables::substituted(value).contains("${") => {
                field.needs_edit("Ottla has no config providers: add the key with the value of this placeholder");
            }
            Support::Read => return true,
            Support::Ignored => field.dropped("the key has no effect in Ottla"),
            Support::IgnoredDefault => field.omit(),
            Support::Unknown => field.dropped("Ottla has no such key"),
        },
    }
    false
}

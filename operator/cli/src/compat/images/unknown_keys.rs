//! Keys that Apache Kafka does not have. Kafka ignores them, and many compose files have some.
//!
//! One that sounds like security is refused, unless it is on an exact list of keys that do not protect the broker.

use server::config::is_known;

use super::configuration::Configuration;

/// An unknown key with a word that starts with one of these cannot be ignored safely.
const SECURITY_WORDS: &str = "acl auth cert credential encrypt jaas kerberos keystore ldap oauth password principal \
                              rbac sasl scram secret security ssl super tls token truststore user";

/// Keys of clients, which Kafka's own examples give to brokers. Only a listener's protocol secures it.
const CLIENT_KEYS: [&str; 3] = ["security.protocol", "sasl.mechanism", "client.sasl.mechanism"];

/// Where and how vendors' plugins send their telemetry.
const TELEMETRY_KEYS: [&str; 9] = [
    "confluent.security.event.logger.exporter.kafka.topic.replicas",
    "confluent.telemetry.api.secret",
    "confluent.telemetry.exporter._c3.api.secret",
    "confluent.telemetry.exporter_c3.api.secret",
    "confluent.telemetry.exporter-c3.api.secret",
    "confluent.telemetry.exporter.c3.api.secret",
    "confluent.telemetry.exporter.c3plusplus.api.secret",
    "confluent.telemetry.proxy.password",
    "confluent.telemetry.proxy.username",
];
/// Each of these reporters is a producer, which logs in with [`REPORTER_KEYS`].
const REPORTERS: [&str; 3] =
    ["confluent.metrics.reporter.", "confluent.monitoring.interceptor.", "cruise.control.metrics.reporter."];
const REPORTER_KEYS: [&str; 11] = [
    "sasl.jaas.config",
    "sasl.mechanism",
    "security.protocol",
    "ssl.endpoint.identification.algorithm",
    "ssl.key.password",
    "ssl.keystore.location",
    "ssl.keystore.password",
    "ssl.keystore.type",
    "ssl.truststore.location",
    "ssl.truststore.password",
    "ssl.truststore.type",
];

pub(super) fn remove(configuration: &mut Configuration) {
    let mut ignored = Vec::new();
    let mut refused = Vec::new();
    for (key, source) in configuration.sources.clone().into_iter().filter(|(key, _)| !is_known(key)) {
        let has_value = configuration.take(&key).is_some();
        if has_value && sounds_like_security(&key) && !is_harmless(&key) {
            refused.push(source);
        } else {
            ignored.push(source);
        }
    }

    if !refused.is_empty() {
        configuration.problems.push(format!(
            "unknown security settings cannot be ignored safely: {}; remove them, or use Apache Kafka's keys, such as \
             KAFKA_SSL_KEYSTORE_LOCATION or KAFKA_LISTENER_NAME_<LISTENER>_PLAIN_SASL_JAAS_CONFIG. In the name of a \
             listener or mechanism, write _ as __ and - as ___",
            refused.join(", ")
        ));
    }

    if !ignored.is_empty() {
        configuration.warnings.push(format!(
            "ignoring settings that a broker of Apache Kafka 4.4 does not have: {}",
            ignored.join(", ")
        ));
    }
}

fn sounds_like_security(key: &str) -> bool {
    key.split(['.', '_', '-']).any(|word| SECURITY_WORDS.split(' ').any(|start| word.starts_with(start)))
}

fn is_harmless(key: &str) -> bool {
    let reporter_key = REPORTERS.iter().find_map(|reporter| key.strip_prefix(reporter));
    key.starts_with("zookeeper.")
        || CLIENT_KEYS.contains(&key)
        || TELEMETRY_KEYS.contains(&key)
        || reporter_key.is_some_and(|key| REPORTER_KEYS.contains(&key))
}

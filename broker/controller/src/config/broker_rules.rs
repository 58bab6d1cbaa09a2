//! Validation of dynamic broker configs beyond type and bounds: rules that depend on the current value, on other keys, or
//! on what this broker can change at run time.

use super::{NodeConfigs, UpdateMode, broker_settings, topic_settings};

/// Thread pool sizes. One change may at most double or halve them.
const THREAD_POOLS: [&str; 10] = [
    "background.threads",
    "log.cleaner.threads",
    "num.io.threads",
    "num.network.threads",
    "num.recovery.threads.per.data.dir",
    "num.replica.fetchers",
    "remote.log.manager.copier.thread.pool.size",
    "remote.log.manager.expiration.thread.pool.size",
    "remote.log.manager.follower.thread.pool.size",
    "remote.log.reader.threads",
];
/// Connection limits, for which 0 would block every client.
const CONNECTION_LIMITS: [&str; 2] = ["max.connection.creation.rate", "max.connections"];
/// Keys that are dynamic in Kafka, but not in this broker.
const STATIC_ONLY: [&str; 4] =
    ["listener.security.protocol.map", "listeners", "principal.builder.class", "ssl.engine.factory.class"];
/// The keys of Kafka's authorizer, which is a plugin there.
const AUTHORIZER_KEYS: [&str; 2] = ["allow.everyone.if.no.acl.found", "super.users"];
/// The only accepted reporter. It stands for the HTTP metrics endpoint.
const METRIC_REPORTER: &str = "org.apache.kafka.common.metrics.JmxReporter";
/// The deduplication buffer of each cleaner thread must be larger than this.
const DEDUPE_BUFFER_BYTES_MIN: i64 = 1024 * 1024;

/// Whether `name` is a key of TLS or SASL, with or without a listener's prefix. Only `server.properties` sets those.
/// Released versions accept dynamic values of the Kerberos keys, so those are stored, and ignored.
pub fn is_security_key(name: &str) -> bool {
    super::broker_key_of_name(name)
        .filter(|key| !key.name.starts_with("sasl.kerberos."))
        .is_some_and(|key| key.name.starts_with("ssl.") || key.name.starts_with("sasl."))
}

/// Whether `name` is a key that Ottla reads only from `server.properties`, and that Kafka's table lacks. Every key in
/// Ottla's namespace counts unless the table has it, so a new static key needs no entry here.
pub fn is_own_static_key(name: &str) -> bool {
    if super::broker_key(name).is_some() {
        return false;
    }

    // A listener may be named `ottla`, and a SASL mechanism may follow its name.
    let after_listener = name.strip_prefix("listener.name.").and_then(|rest| rest.split_once('.'));
    let is_own_for_listener =
        after_listener.is_some_and(|(_, key)| key.starts_with("ottla.") || key.contains(".ottla."));
    name.starts_with("ottla.") || is_own_for_listener || AUTHORIZER_KEYS.contains(&name)
}

/// Validates that a request may give a broker key a value. A value that an earlier release has stored is no excuse, because
/// the client would take the success for an effect.
///
/// # Errors
/// A message for the client.
pub(crate) fn validate_dynamic_key(name: &str) -> Result<(), String> {
    if is_own_static_key(name) {
        return Err(format!(
            "{name} is not a dynamic config, and would have no effect; change it in server.properties or the KafkaCluster, \
             which needs a restart"
        ));
    }
    if super::broker_key_of_name(name).is_some_and(|key| key.update == UpdateMode::ReadOnly) {
        return Err(format!("{name} is read-only; change it in server.properties and restart the broker"));
    }
    Ok(())
}

/// Whether every dynamic value of `name` is refused, although Apache Kafka may accept one.
pub(super) fn is_static_only(name: &str) -> bool {
    is_security_key(name) || STATIC_ONLY.contains(&name)
}

/// The hosts and limits of `max.connections.per.ip.overrides`; `None` if it is not a list of `host:count`.
pub fn connection_overrides(value: &str) -> Option<Vec<(String, usize)>> {
    let limit = |part: &str| {
        let (host, count) = part.rsplit_once(':').filter(|(host, _)| !host.trim().is_empty())?;
        let count = usize::try_from(count.trim().parse::<i32>().ok()?).ok()?;
        Some((host.trim().trim_matches(['[', ']']).to_owned(), count))
    };
    list_items(value).map(limit).collect()
}

/// Validates a new value of a broker key by the rules that are the same on every node. Its type and bounds are already
/// checked.
///
/// # Errors
/// A message for the client.
pub(crate) fn validate_broker_change(name: &str, value: &str) -> Result<(), String> {
    if is_security_key(name) {
        // Without the value, which may be a password.
        return Err(format!(
            "{name} cannot be changed dynamically; change it in server.properties and restart the broker, or replace the \
             content of a store's file, which is reloaded automatically"
        ));
    }

    let reason = if STATIC_ONLY.contains(&name) {
        "cannot be changed dynamically; change it in server.properties and restart the broker"
    } else if CONNECTION_LIMITS.contains(&name) && value.trim().parse() == Ok(0) {
        "no client could connect"
    } else if name == "max.connections.per.ip.overrides" && connection_overrides(value).is_none() {
        "must be a list of address:count pairs"
    } else if name == "metric.reporters" && list_items(value).any(|reporter| reporter != METRIC_REPORTER) {
        "custom reporters are not supported; metrics are served over HTTP"
    } else {
        return Ok(());
    };
    Err(format!("invalid value '{value}' for {name}: {reason}"))
}

/// Validates a new value of a broker key against the other settings of the node that it applies to.
///
/// # Errors
/// A message for the client.
pub(crate) fn validate_change_for_node(
    name: &str,
    value: &str,
    configs: &NodeConfigs<'_>,
    fetcher_count: u32,
) -> Result<(), String> {
    let Ok(number) = value.trim().parse::<i64>() else { return Ok(()) };
    let reject = |reason: &str| Err(format!("invalid value '{value}' for {name}: {reason}"));
    let set = |name: &str| configs.effective_broker(name)?.as_i64();
    let current = |name: &str| set(name).unwrap_or(0);
    let has_overrides =
        || !configs.broker_value(broker_settings::MAX_CONNECTIONS_PER_IP_OVERRIDES).is_empty();

    match name {
        // The number in use then follows the worker threads. There is no lower limit, because a client that reads
        // Kafka's default of 1 may set 1 or 2.
        "num.replica.fetchers" if !configs.is_set(broker_settings::NUM_REPLICA_FETCHERS) => {
            let count_max = i64::from(fetcher_count) * 2;
            if number > count_max {
                return reject(&format!("must be at most twice the number in use, {fetcher_count}"));
            }
        }
        _ if THREAD_POOLS.contains(&name) => {
            let current = current(name);
            if number != current && (number < 1 || number < current / 2 || number > current * 2) {
                return reject(&format!("must be between half and twice the current value, {current}"));
            }
        }
        "max.connections.per.ip" if number == 0 && !has_overrides() => {
            return reject("no client could connect");
        }
        "log.cleaner.dedupe.buffer.size"
            if number / current("log.cleaner.threads").max(1) <= DEDUPE_BUFFER_BYTES_MIN =>
        {
            return reject("each cleaner thread needs more than 1 MiB");
        }
        "log.local.retention.ms" => {
            let minutes = || set("log.retention.minutes").map(|minutes| minutes.saturating_mul(60_000));
            let hours = || current("log.retention.hours").saturating_mul(3_600_000);
            let total = set("log.retention.ms").or_else(minutes).unwrap_or_else(hours);
            // -2 means the same as the total retention.
            if total > -1 && number != -2 && (number == -1 || number > total) {
                return reject(&format!("must not exceed the total retention of {total} ms"));
            }
        }
        "log.remote.copy.lag.ms" | "log.remote.copy.lag.bytes" => {
            let (unit, settings) = if name.ends_with(".ms") {
                ("ms", [topic_settings::LOCAL_RETENTION_MS, topic_settings::RETENTION_MS])
            } else {
                ("bytes", [topic_settings::LOCAL_RETENTION_BYTES, topic_settings::RETENTION_BYTES])
            };
            let defaults = configs.effective_topic(|_| None);
            let limits = settings.map(|setting| defaults.get(setting));
            if let Some(limit) = limits.into_iter().find(|limit| (0..number).contains(limit)) {
                return reject(&format!("must not exceed the local retention of {limit} {unit}"));
            }
        }
        _ => {}
    }
    Ok(())
}

/// The items of a comma-separated list.
pub(crate) fn list_items(value: &str) -> impl Iterator<Item = &str> {
    value.split(',').map(str::trim).filter(|item| !item.is_empty())
}

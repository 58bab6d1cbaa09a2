//! Validation of dynamic broker configs beyond type and bounds: rules that depend on the current value, on other keys, or
//! on what this broker can change at run time.

use super::{ConfigValue, NodeConfigs};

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
const CONNECTION_LIMITS: [&str; 3] =
    ["max.connection.creation.rate", "max.connections", "max.connections.per.ip"];
/// Keys that are dynamic in Kafka, but not in this broker.
const STATIC_ONLY: [&str; 4] =
    ["listener.security.protocol.map", "listeners", "principal.builder.class", "ssl.engine.factory.class"];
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

/// The hosts and limits of `max.connections.per.ip.overrides`; `None` if it is not a list of `host:count`.
pub fn connection_overrides(value: &str) -> Option<Vec<(String, usize)>> {
    let limit = |part: &str| {
        let (host, count) = part.rsplit_once(':').filter(|(host, _)| !host.trim().is_empty())?;
        let count = usize::try_from(count.trim().parse::<i32>().ok()?).ok()?;
        Some((host.trim().trim_matches(['[', ']']).to_owned(), count))
    };
    value.split(',').map(str::trim).filter(|part| !part.is_empty()).map(limit).collect()
}

/// Validates a new value of a broker key, whose type and bounds are already checked.
///
/// # Errors
/// A message for the client.
pub(crate) fn validate_broker_change(
    name: &str,
    value: &str,
    configs: &NodeConfigs<'_>,
) -> Result<(), String> {
    let reject = |reason: &str| Err(format!("invalid value '{value}' for {name}: {reason}"));
    let number = value.trim().parse::<i64>().ok();
    let set = |name: &str| match configs.effective_broker(name) {
        Some(ConfigValue::Int(number)) => Some(i64::from(number)),
        Some(ConfigValue::Long(number)) => Some(number),
        _ => None,
    };
    let current = |name: &str| set(name).unwrap_or(0);
    let parts = || value.split(',').map(str::trim).filter(|part| !part.is_empty());
    let has_overrides = || {
        let overrides = configs.effective_broker("max.connections.per.ip.overrides");
        matches!(overrides, Some(ConfigValue::String(text)) if !text.is_empty())
    };
    if is_security_key(name) {
        // Without the value, which may be a password.
        return Err(format!(
            "{name} cannot be changed dynamically; change it in server.properties and restart the broker, or replace the \
             content of a store's file, which is reloaded automatically"
        ));
    }
    match (name, number) {
        (_, Some(size)) if THREAD_POOLS.contains(&name) => {
            let current = current(name);
            if size != current && (size < 1 || size < current / 2 || size > current * 2) {
                return reject(&format!("must be between half and twice the current value, {current}"));
            }
        }
        ("max.connections.per.ip", Some(0)) if has_overrides() => {}
        (_, Some(0)) if CONNECTION_LIMITS.contains(&name) => return reject("no client could connect"),
        _ if STATIC_ONLY.contains(&name) => {
            return reject(
                "cannot be changed dynamically; change it in server.properties and restart the broker",
            );
        }
        ("log.cleaner.dedupe.buffer.size", Some(bytes))
            if bytes / current("log.cleaner.threads").max(1) <= DEDUPE_BUFFER_BYTES_MIN =>
        {
            return reject("each cleaner thread needs more than 1 MiB");
        }
        ("log.local.retention.ms", Some(local)) => {
            let minutes = || set("log.retention.minutes").map(|minutes| minutes.saturating_mul(60_000));
            let hours = || current("log.retention.hours").saturating_mul(3_600_000);
            let total = set("log.retention.ms").or_else(minutes).unwrap_or_else(hours);
            // -2 means the same as the total retention.
            if total > -1 && local != -2 && (local == -1 || local > total) {
                return reject(&format!("must not exceed the total retention of {total} ms"));
            }
        }
        ("max.connections.per.ip.overrides", _) if connection_overrides(value).is_none() => {
            return reject("must be a list of address:count pairs");
        }
        ("metric.reporters", _) if parts().any(|part| part != METRIC_REPORTER) => {
            return reject("custom reporters are not supported; metrics are served over HTTP");
        }
        ("cordoned.log.dirs", _) if value.trim() != "*" => {
            let file = configs.file;
            let dirs = file.get("log.dirs").or_else(|| file.get("log.dir")).map_or("", String::as_str);
            if !parts().all(|part| dirs.split(',').any(|dir| dir.trim() == part)) {
                return reject("every directory must be listed in log.dirs");
            }
        }
        _ => {}
    }
    Ok(())
}

//! The settings of a node that follow its dynamic broker configs.

use std::collections::BTreeMap;
use std::time::Duration;

use controller::config::{ConfigValue, NodeConfigs, connection_overrides};
use image::MetadataImage;
use storage::CleanerConfig;

use super::{ListenerConfig, NodeConfig};

/// The most logs that are compacted at the same time.
const CLEANER_COUNT_MAX: usize = 64;

/// Each value is that of its dynamic config, or else that of the [`NodeConfig`].
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct DynamicConfig {
    /// Over all listeners.
    pub(crate) connections: ConnectionLimits,
    /// By listener name.
    pub(crate) listener_connections: BTreeMap<String, ConnectionLimits>,
    /// `max.connections.per.ip`.
    pub(crate) connection_count_per_ip_max: usize,
    /// `max.connections.per.ip.overrides`.
    pub(crate) connection_overrides: Vec<(String, usize)>,
    /// The limits of all cleaning passes together.
    pub(crate) cleaner: CleanerConfig,
    /// `log.cleaner.threads`.
    pub(crate) cleaner_count: usize,
    /// `log.cleaner.backoff.ms`.
    pub(crate) cleaner_interval: Duration,
    /// See [`NodeConfig::recovery_concurrency`].
    pub(crate) recovery_concurrency: usize,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct ConnectionLimits {
    /// `max.connections`.
    pub(crate) count_max: usize,
    /// `max.connection.creation.rate`, per second.
    pub(crate) rate_max: Option<f64>,
}

impl DynamicConfig {
    pub(crate) fn new(config: &NodeConfig, image: &MetadataImage) -> Self {
        let configs = NodeConfigs { node: config.node_id, file: &config.static_config, image };
        let dynamic = |key: &str| usize::try_from(configs.dynamic_broker(key)?.as_i64()?).ok();
        let given = |key: &str| dynamic(key).or_else(|| config.static_config.get(key)?.trim().parse().ok());
        let rate = |count: usize| (count < i32::MAX as usize).then(|| count.max(1) as f64);
        let given_for =
            |name: &str, key: &str| given(&format!("listener.name.{}.{key}", name.to_lowercase()));
        let for_listener = |listener: &ListenerConfig| {
            let given = |key| given_for(&listener.name, key);
            let mut peers = config.listeners.iter().filter(|it| it.role == listener.role);
            let has_open_listener = peers.any(|it| given_for(&it.name, "max.connections") != Some(0));
            ConnectionLimits {
                // Nobody could connect to reopen the last listener.
                count_max: given("max.connections")
                    .filter(|count| *count > 0 || has_open_listener)
                    .unwrap_or(usize::MAX),
                rate_max: given("max.connection.creation.rate").and_then(rate),
            }
        };

        let connection_overrides = match configs.effective_broker("max.connections.per.ip.overrides") {
            Some(ConfigValue::String(text)) => connection_overrides(&text).unwrap_or_default(),
            _ => Vec::new(),
        };
        let cleaner = config.cleaner.unwrap_or_default();
        Self {
            connections: ConnectionLimits {
                count_max: dynamic("max.connections")
                    .map_or(config.connection_count_max, |count| count.min(config.socket_count_max)),
                rate_max: dynamic("max.connection.creation.rate")
                    .map_or(config.security.connection_rate_max, rate),
            },
            listener_connections: config
                .listeners
                .iter()
                .map(|it| (it.name.clone(), for_listener(it)))
                .collect(),
            connection_count_per_ip_max: match dynamic("max.connections.per.ip")
                .unwrap_or(config.connection_count_per_ip_max)
            {
                // Nobody could connect to undo the removal of the last override.
                0 if connection_overrides.is_empty() => usize::MAX,
                count => count,
            },
            connection_overrides,
            cleaner: CleanerConfig {
                key_bytes_max: dynamic("log.cleaner.dedupe.buffer.size")
                    .map_or(cleaner.key_bytes_max, |bytes| bytes as u64),
                io_bytes_per_second_max: match configs.dynamic_broker("log.cleaner.io.max.bytes.per.second") {
                    Some(ConfigValue::Double(rate)) if rate > 0.0 => rate,
                    _ => cleaner.io_bytes_per_second_max,
                },
            },
            cleaner_count: given("log.cleaner.threads").unwrap_or(1).min(CLEANER_COUNT_MAX),
            cleaner_interval: dynamic("log.cleaner.backoff.ms")
                .map_or(config.cleaner_interval, |ms| Duration::from_millis(ms as u64)),
            recovery_concurrency: dynamic("num.recovery.threads.per.data.dir")
                .map_or(config.recovery_concurrency, |count| count * config.log_dirs.len())
                .max(1),
        }
    }
}

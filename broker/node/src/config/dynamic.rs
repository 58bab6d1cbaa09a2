//! The settings of a node that follow its dynamic broker configs.

use std::collections::BTreeMap;
use std::time::Duration;

use controller::config::{BrokerSetting, NodeConfigs, SettingValue, broker_settings, connection_overrides};
use image::MetadataImage;
use model::zones::ClientZones;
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
    /// `ottla.client.zones`.
    pub(crate) client_zones: ClientZones,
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
        let dynamic = |setting| dynamic_count(&configs, setting);

        let connections = ConnectionLimits {
            count_max: dynamic(broker_settings::MAX_CONNECTIONS)
                .map_or(config.connection_count_max, |count| count.min(config.socket_count_max)),
            rate_max: dynamic(broker_settings::MAX_CONNECTION_CREATION_RATE)
                .map_or(config.security.connection_rate_max, rate_limit),
        };
        let listener_connections = config
            .listeners
            .iter()
            .map(|listener| (listener.name.clone(), listener_limits(config, &configs, listener)));

        let overrides = configs.broker_value(broker_settings::MAX_CONNECTIONS_PER_IP_OVERRIDES);
        let connection_overrides = connection_overrides(&overrides).unwrap_or_default();
        let per_ip_max =
            dynamic(broker_settings::MAX_CONNECTIONS_PER_IP).unwrap_or(config.connection_count_per_ip_max);
        // No administrator could connect to undo the removal of the last override.
        let locks_everyone_out = per_ip_max == 0 && connection_overrides.is_empty();

        let cleaner_count =
            usize::try_from(configs.broker_value(broker_settings::LOG_CLEANER_THREADS)).unwrap_or(1);
        Self {
            connections,
            listener_connections: listener_connections.collect(),
            connection_count_per_ip_max: if locks_everyone_out { usize::MAX } else { per_ip_max },
            connection_overrides,
            cleaner: cleaner_limits(config, &configs),
            cleaner_count: cleaner_count.min(CLEANER_COUNT_MAX),
            cleaner_interval: dynamic_count(&configs, broker_settings::LOG_CLEANER_BACKOFF_MS)
                .map_or(config.cleaner_interval, |ms| Duration::from_millis(ms as u64)),
            recovery_concurrency: dynamic(broker_settings::NUM_RECOVERY_THREADS_PER_DATA_DIR)
                .map_or(config.recovery_concurrency, |count| count * config.log_dirs.len())
                .max(1),
            client_zones: configs
                .broker_value(broker_settings::OTTLA_CLIENT_ZONES)
                .parse()
                .unwrap_or_default(),
        }
    }
}

fn listener_limits(
    config: &NodeConfig,
    configs: &NodeConfigs<'_>,
    listener: &ListenerConfig,
) -> ConnectionLimits {
    let own = |listener: &ListenerConfig, setting: BrokerSetting<i32>| {
        usize::try_from(configs.listener_value(&listener.name, setting)?).ok()
    };

    let mut peers = config.listeners.iter().filter(|other| other.role == listener.role);
    let has_open_listener = peers.any(|peer| own(peer, broker_settings::MAX_CONNECTIONS) != Some(0));
    let count_max = match own(listener, broker_settings::MAX_CONNECTIONS) {
        // No administrator could connect to reopen the last listener.
        Some(0) if !has_open_listener => usize::MAX,
        Some(count) => count,
        None => usize::MAX,
    };

    ConnectionLimits {
        count_max,
        rate_max: own(listener, broker_settings::MAX_CONNECTION_CREATION_RATE).and_then(rate_limit),
    }
}

fn cleaner_limits(config: &NodeConfig, configs: &NodeConfigs<'_>) -> CleanerConfig {
    let mut cleaner = config.cleaner.unwrap_or_default();
    if let Some(bytes) = dynamic_count(configs, broker_settings::LOG_CLEANER_DEDUPE_BUFFER_SIZE) {
        cleaner.key_bytes_max = bytes as u64;
    }
    if let Some(rate) = configs.dynamic_value(broker_settings::LOG_CLEANER_IO_MAX_BYTES_PER_SECOND)
        && rate > 0.0
    {
        cleaner.io_bytes_per_second_max = rate;
    }
    cleaner
}

/// A dynamic value, unless it is negative.
fn dynamic_count<T: SettingValue + TryInto<usize>>(
    configs: &NodeConfigs<'_>,
    setting: BrokerSetting<T>,
) -> Option<usize> {
    configs.dynamic_value(setting)?.try_into().ok()
}

/// Kafka's default, the largest integer, means no limit.
fn rate_limit(per_second: usize) -> Option<f64> {
    (per_second < i32::MAX as usize).then(|| per_second.max(1) as f64)
}

//! Every configuration key of Kafka 4.4.0: its type, default, bounds, how it can be changed, and what it does.
//!
//! One table is shared by the server that reads `server.properties`, the controller that validates changes, the node that
//! handles DescribeConfigs, and the reference page. A key without a description is one that Kafka defines and that has no
//! effect here. Values are parsed and validated as in Kafka: surrounding whitespace is ignored, booleans are
//! case-insensitive, and lists are comma-separated.

use std::collections::BTreeMap;
use std::sync::LazyLock;

mod backup;
mod broker_rules;
mod durability;
mod effective;
mod group_limits;
mod key;
mod settings;
mod support;
mod tables;
mod topic_rules;

pub use broker_rules::{connection_overrides, is_own_static_key, is_security_key};
pub(crate) use broker_rules::{
    list_items, validate_broker_change, validate_change_for_node, validate_dynamic_key,
};
pub use durability::{DURABILITY_KEY, FlushedTopics, is_fsync_durability};
pub use effective::{ConfigEntry, ConfigSource, EffectiveConfig, NodeConfigs, Synonym, resolve_topic_config};
pub(crate) use group_limits::DEAD_LETTER_TOPIC;
pub use group_limits::validate_group_configs;
pub use key::{ConfigDefault, ConfigKey, InvalidValue, UpdateMode, Valid, reset_duration_ms};
pub use model::{ConfigType, ConfigValue};
pub use settings::{
    BrokerSetting, GroupSetting, SettingValue, TopicSetting, broker as broker_settings,
    group as group_settings, topic as topic_settings,
};
pub use support::{
    applies_at_run_time, applies_per_listener, documentation, group_key_has_effect, has_effect, is_ignored,
    topic_key_has_effect,
};
pub use tables::{BROKER_SECURITY_KEYS, broker_keys, client_metrics_keys, group_keys, topic_keys};
pub(crate) use topic_rules::validate_tiered_topic;
pub use topic_rules::{topics_tiered_by_kafka, validate_topic_configs, validate_topic_default};

/// A topic's key by name.
pub fn topic_key(name: &str) -> Option<&'static ConfigKey> {
    topic_keys().find(|key| key.name == name)
}

/// A broker's key by name, without a `listener.name.` prefix.
pub fn broker_key(name: &str) -> Option<&'static ConfigKey> {
    static BY_NAME: LazyLock<BTreeMap<&str, &ConfigKey>> =
        LazyLock::new(|| broker_keys().map(|key| (key.name, key)).collect());
    BY_NAME.get(name).copied()
}

/// A group's key by name.
pub fn group_key(name: &str) -> Option<&'static ConfigKey> {
    group_keys().find(|key| key.name == name)
}

/// A client metrics subscription's key by name.
pub fn client_metrics_key(name: &str) -> Option<&'static ConfigKey> {
    client_metrics_keys().find(|key| key.name == name)
}

/// The key for a broker config name, after stripping any `listener.name.<listener>.` prefix and SASL mechanism; `None` if
/// there is no such key.
pub fn broker_key_of_name(name: &str) -> Option<&'static ConfigKey> {
    if let Some(key) = broker_key(name) {
        return Some(key);
    }

    let mut rest = name.strip_prefix("listener.name.")?;
    // The listener name and the SASL mechanism are one component each.
    for _ in 0..2 {
        rest = rest.split_once('.')?.1;
        if let Some(key) = broker_key(rest) {
            return Some(key);
        }
    }
    None
}

#[cfg(test)]
mod tests;

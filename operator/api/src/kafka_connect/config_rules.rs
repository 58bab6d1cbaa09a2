//! The worker configs that `spec.config` of a `KafkaConnect` may not set.

use std::collections::BTreeMap;

use crate::{ConfigValue, Violation};

/// The prefixes of the worker's own clients, and of the three that connectors get.
pub const CONNECT_CLIENT_PREFIXES: [&str; 4] = ["", "admin.", "consumer.", "producer."];

/// Kafka's providers that would read the workers' own credentials.
const FILE_PROVIDERS: [&str; 2] = [".FileConfigProvider", ".DirectoryConfigProvider"];

/// Whether a client's key is its address, trust or login.
pub fn is_connection_key(key: &str) -> bool {
    matches!(key, "bootstrap.servers" | "security.protocol")
        || ["sasl.", "ssl.key.", "ssl.keystore.", "ssl.truststore."]
            .iter()
            .any(|start| key.starts_with(start))
}

/// What to do instead, if Ottla sets this worker config.
pub fn derived_connect_key(key: &str) -> Option<&'static str> {
    let starts = |starts: &[&str]| starts.iter().any(|start| key.starts_with(start));
    Some(match key {
        "group.id" => "use spec.groupId",
        "config.storage.topic" => "use spec.configStorageTopic",
        "offset.storage.topic" => "use spec.offsetStorageTopic",
        "status.storage.topic" => "use spec.statusStorageTopic",
        "plugin.path" => "use spec.plugins, or put the plugins into /opt/kafka/plugins of spec.image",
        _ if starts(&["config.providers.secret."]) => "use spec.secrets",
        _ if starts(&["listeners", "admin.listeners", "rest.advertised."]) => {
            "remove it; status.url has the REST API"
        }
        _ if CONNECT_CLIENT_PREFIXES
            .iter()
            .filter_map(|prefix| key.strip_prefix(prefix))
            .any(is_connection_key) =>
        {
            "use spec.cluster and spec.user"
        }
        _ => return None,
    })
}

pub(super) fn violations(config: &BTreeMap<String, ConfigValue>) -> impl Iterator<Item = Violation> {
    config.iter().filter_map(|(key, value)| {
        let provider = key.strip_suffix(".class").filter(|start| start.starts_with("config.providers."));
        let reads_files = FILE_PROVIDERS.iter().any(|class| value.to_string().trim().ends_with(class));
        let paths = provider.filter(|_| reads_files).map(|start| format!("{start}.param.allowed.paths"));
        let is_unset = |paths: &String| config.get(paths).is_none_or(|it| it.to_string().trim().is_empty());
        let message = if key.is_empty() || !key.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_".contains(&byte)) {
            "a key has only letters, digits, '.', '-' and '_'".to_owned()
        } else if let Some(instead) = derived_connect_key(key) {
            format!("Ottla sets this key: {instead}")
        } else {
            let paths = paths.filter(is_unset)?;
            format!("this provider would let every connector read the workers' credentials: set {paths}, or use spec.secrets")
        };
        Some(Violation::new(format!("spec.config.{key}"), message))
    })
}

//! The configuration while it is put together, with all that is wrong with it.

use std::collections::BTreeMap;
use std::path::PathBuf;

use model::node_properties::{self, Endpoint};
use model::properties::{self, ConfigError, Place, Properties};
use security::Secret;

pub const LISTENERS: &str = "listeners";
pub const ADVERTISED: &str = "advertised.listeners";
pub const PROTOCOLS: &str = "listener.security.protocol.map";
pub const AUTHORIZER: &str = "authorizer.class.name";

/// No problem or warning contains a value that may be a password.
#[derive(Debug, Default)]
pub struct Configuration {
    pub properties: Properties,
    /// The variable or the line that set each key. Defaults have none.
    pub sources: BTreeMap<String, String>,
    /// The mounted file whose keys apply.
    pub file: Option<PathBuf>,
    pub cluster_id: Option<String>,
    /// Whether a used volume must have that id. Kafka's image formats without regard to the other spellings.
    pub requires_cluster_id: bool,
    pub initial_controllers: Option<String>,
    /// The values of `--add-scram` for an empty volume.
    pub scram_users: Vec<Secret>,
    /// The broker's `KAFKA_OPTS`, which name its JAAS file.
    pub jvm_options: String,
    pub log_level: Option<&'static str>,
    /// Whether the image builds on Kafka's sample file, which has one replica of the internal topics.
    pub has_sample_defaults: bool,
    /// Whether the node is a single broker in place of one that used ZooKeeper.
    pub replaces_zookeeper: bool,
    pub warnings: Vec<String>,
    /// The reasons not to start.
    pub problems: Vec<String>,
    /// Whether a problem has left keys unset, so that a check of the whole would only report its consequences.
    pub is_incomplete: bool,
}

impl Configuration {
    /// The value of a key, unless it is empty.
    pub fn get(&self, key: &str) -> Option<&str> {
        self.properties.get(key).map(|entry| entry.value.as_str()).filter(|value| !value.is_empty())
    }

    pub fn set(&mut self, key: &str, value: &str) {
        properties::insert(&mut self.properties, key, value, Place::CommandLine);
    }

    pub fn set_from(&mut self, source: &str, key: &str, value: &str) {
        self.set(key, value);
        self.sources.insert(key.to_owned(), source.escape_debug().to_string());
    }

    pub fn set_default(&mut self, key: &str, value: &str) {
        if self.get(key).is_none() {
            self.set(key, value);
        }
    }

    pub fn append(&mut self, key: &str, item: &str) {
        let list =
            self.get(key).map_or(item.to_owned(), |list| format!("{},{item}", list.trim_end_matches(',')));
        self.set(key, &list);
    }

    /// Removes a key, and returns its value unless that is empty.
    pub fn take(&mut self, key: &str) -> Option<String> {
        self.sources.remove(key);
        self.properties.remove(key).map(|entry| entry.value).filter(|value| !value.is_empty())
    }

    /// Adds a problem with a key, and says where the key was set.
    pub fn refuse(&mut self, key: &str, reason: &str) {
        let source = self.sources.get(key);
        self.problems.push(source.map_or(reason.to_owned(), |source| format!("{source}: {reason}")));
    }

    pub fn endpoints(&self, key: &str) -> Result<Vec<Endpoint>, ConfigError> {
        self.get(key).map_or(Ok(Vec::new()), |_| node_properties::endpoints(&self.properties, key))
    }

    /// The security protocol of each of the node's listeners and of the controllers'.
    pub fn protocols(&self) -> BTreeMap<String, String> {
        let map = node_properties::list(&self.properties, PROTOCOLS);
        let with_protocol = |listener: String| {
            let mut pairs = map.iter().filter_map(|pair| pair.split_once(':'));
            let mapped = pairs.find(|(name, _)| name.trim().eq_ignore_ascii_case(&listener));
            let protocol = mapped.map_or(listener.clone(), |(_, protocol)| protocol.trim().to_uppercase());
            (listener, protocol)
        };

        let own = self.endpoints(LISTENERS).unwrap_or_default().into_iter().map(|endpoint| endpoint.name);
        own.chain(node_properties::controller_listener_names(&self.properties)).map(with_protocol).collect()
    }
}

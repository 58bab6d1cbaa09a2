//! How a cluster's brokers interpret configs, according to the broker's own tables.

mod startup;

use std::collections::BTreeMap;

use api::{ConfigValue, KafkaCluster, RemoteStorage, Role, Violation};
use controller::config::{NodeConfigs, resolve_topic_config};
use image::MetadataImage;
use model::NodeId;
use plan::cluster::BrokerConfigs;
use render::NodeSpec;
use server::config::OWN_KEYS;

pub use startup::{invalid_value, startup_violations};

/// Config values by their keys.
pub type Configs = BTreeMap<String, String>;

/// The configuration of a cluster's brokers. The default is that of an unknown cluster, which has Kafka's defaults.
#[derive(Debug, Default)]
pub(crate) struct Brokers {
    /// The brokers' `server.properties`.
    pub(crate) file: Configs,
    image: MetadataImage,
}

impl Brokers {
    /// The brokers of a `KafkaCluster`. `remote_level` is the level of [`RemoteStorage::FEATURE`].
    pub(crate) fn new(cluster: &KafkaCluster, remote_level: i16) -> Self {
        let pool = cluster.spec.pools.iter().find(|pool| pool.roles.contains(&Role::Broker));
        let rendered =
            pool.and_then(|pool| startup::server_properties(&NodeSpec::for_pool(cluster, pool)).ok());

        // A failure to render and invalid values are ignored here, because the check of the cluster
        // reports them.
        let mut file = texts(&cluster.spec.config);
        file.extend(rendered.into_iter().flatten().map(|(key, property)| (key, property.value)));
        file.retain(|key, value| invalid_value(key, value).is_none());

        let mut image = MetadataImage::default();
        image.features.levels.insert(RemoteStorage::FEATURE.to_owned(), remote_level);
        Self { file, image }
    }

    pub(crate) fn configs(&self) -> NodeConfigs<'_> {
        NodeConfigs { node: NodeId(0), file: &self.file, image: &self.image }
    }

    /// The effective value of a key for a topic with these configs of its own.
    pub(crate) fn topic_value(&self, key: &str, own: &Configs) -> Option<String> {
        own.get(key).cloned().or_else(|| Some(resolve_topic_config(key, own, &self.file)?.0))
    }

    /// The effective value of a broker key, whether it is Kafka's or Ottla's own.
    pub(crate) fn value(&self, key: &str) -> Option<&str> {
        let kafka_default = || controller::config::broker_key(key)?.default_text();
        let own_default = || Some(OWN_KEYS.iter().find(|own| own.name == key)?.default);
        self.file.get(key).map(String::as_str).or_else(kafka_default).or_else(own_default)
    }

    pub(crate) fn number(&self, key: &str) -> Option<i64> {
        self.value(key)?.trim().parse().ok()
    }

    /// What the operator would learn from DescribeConfigs.
    pub(crate) fn described(&self) -> BrokerConfigs {
        let mut described = BrokerConfigs::default();
        for entry in self.configs().describe_broker() {
            if entry.doc.is_some_and(|text| !text.is_empty()) {
                described.effective_keys.insert(entry.name.clone());
            }
            if !entry.read_only {
                described.dynamic_keys.insert(entry.name.clone());
            }
            described.known_keys.insert(entry.name, entry.kind);
        }

        // The agent sets this key in every pod.
        described.known_keys.entry(render::RELOAD_ADDRESSES_KEY.to_owned()).or_default();
        described
    }
}

/// A violation at a key of `spec.config`.
pub fn at_key(key: &str, message: String) -> Violation {
    Violation { path: format!("spec.config.{key}"), message }
}

/// The values of a `spec.config` as Kafka writes them.
pub fn texts(config: &BTreeMap<String, ConfigValue>) -> Configs {
    config.iter().map(|(key, value)| (key.clone(), value.to_string())).collect()
}

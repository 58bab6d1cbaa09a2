//! Asks the broker's own code what it makes of converted configs.

use std::collections::BTreeMap;

use api::{KafkaCluster, KafkaTopicSpec, Violation};
use controller::config::{
    NodeConfigs, broker_key, topic_key, validate_topic_configs, validate_topic_default,
};
use import::{Scope, Support};
use model::NodeId;
use render::{Address, CertificateFiles, ListenerFacts, ListenerPaths, LocalFacts, NodeSpec};
use server::config::{OWN_KEYS, Settings, UNSUPPORTED, has_effect, topic_key_has_effect};

pub(super) fn support(scope: Scope, name: &str, value: &str) -> Support {
    let (key, is_read) = match scope {
        Scope::Broker if OWN_KEYS.iter().any(|own| own.name == name) => return Support::Read,
        Scope::Broker => (broker_key(name), has_effect as fn(&_) -> bool),
        Scope::Topic => (topic_key(name), topic_key_has_effect as fn(&_) -> bool),
    };
    match key {
        None => Support::Unknown,
        Some(key) if is_read(key) => Support::Read,
        Some(key) if value.is_empty() || key.parse(value).is_ok_and(|it| Some(it) == key.default_value()) => {
            Support::IgnoredDefault
        }
        Some(_) if UNSUPPORTED.iter().any(|(unsupported, _)| *unsupported == name) => Support::Read,
        Some(_) => Support::Ignored,
    }
}

fn at_key(key: &str, message: String) -> Violation {
    Violation { path: format!("spec.config.{key}"), message }
}

fn texts(config: &BTreeMap<String, api::ConfigValue>) -> BTreeMap<String, String> {
    config.iter().map(|(key, value)| (key.clone(), value.to_string())).collect()
}

/// Why a value of a broker key is invalid by itself.
fn invalid_value(name: &str, value: &str) -> Option<String> {
    match broker_key(name)?.parse(value) {
        Ok(_) => validate_topic_default(name, value).err(),
        Err(invalid) => Some(invalid.to_string()),
    }
}

/// Why the cluster's nodes would not start.
pub(super) fn of_cluster(cluster: &KafkaCluster) -> Vec<Violation> {
    let mut refused = BTreeMap::new();
    for (key, value) in texts(&cluster.spec.config) {
        refused.extend(invalid_value(&key, &value).map(|message| (key, message)));
    }
    let mut violations = Vec::new();
    for pool in &cluster.spec.pools {
        let mut spec = NodeSpec::of_pool(cluster, pool);
        // The broker reports one error at a time.
        loop {
            spec.config.retain(|key, _| !refused.contains_key(key));
            let Err((key, message)) = start(&spec) else { break };
            // An error that involves two keys can be at the one that has its default.
            let named = || spec.config.keys().find(|key| message.contains(*key)).cloned();
            let Some(key) = key.filter(|key| spec.config.contains_key(key)).or_else(named) else {
                violations.push(Violation {
                    path: String::new(),
                    message: format!("a node cannot start: {message}"),
                });
                break;
            };
            refused.insert(key, message);
        }
    }
    violations.extend(refused.into_iter().map(|(key, message)| at_key(&key, message)));
    violations
}

/// Renders a node's `server.properties` and reads them as the broker does. An error has its key, if it has one.
fn start(spec: &NodeSpec) -> Result<(), (Option<String>, String)> {
    let own = [render::CONTROLLER_LISTENER, render::REPLICATION_LISTENER].map(str::to_owned);
    let listeners = own.iter().chain(&spec.listeners).zip(9090..).map(|(name, port)| {
        let address = Address::new("node", port);
        (name.clone(), ListenerFacts { bind: address.clone(), advertised: address })
    });
    let facts = LocalFacts {
        node_id: NodeId(0),
        log_dirs: vec!["/var/lib/ottla/data".to_owned()],
        listeners: listeners.collect(),
        controllers: vec![Address::new("node", 9090)],
        peer_domain: None,
        certificates: Some(CertificateFiles::of_dir("/etc/ottla-certificates")),
        listener_paths: ListenerPaths::of_pod(),
        reloads_addresses: false,
        rack: None,
        http: None,
    };
    let text = render::server_properties(spec, &facts).map_err(|error| (None, error.to_string()))?;
    let properties = model::properties::parse(text.as_bytes()).map_err(|error| (None, error.to_string()))?;
    Settings::from_properties(&properties).map(drop).map_err(|error| {
        let entry = properties.iter().find(|(_, entry)| Some(entry.place) == error.place);
        (entry.map(|(key, _)| key.clone()), error.message)
    })
}

/// Why the controller would not create the topic with its configs.
pub(super) fn of_topic(topic: &KafkaTopicSpec, cluster: Option<&KafkaCluster>) -> Vec<Violation> {
    let mut violations = Vec::new();
    let mut configs = texts(&topic.config);
    configs.retain(|name, value| {
        let invalid = topic_key(name).and_then(|key| key.parse(value).err());
        violations.extend(invalid.iter().map(|invalid| at_key(name, invalid.to_string())));
        invalid.is_none()
    });
    let mut file = cluster.map(|cluster| texts(&cluster.spec.config)).unwrap_or_default();
    file.retain(|name, value| invalid_value(name, value).is_none());
    let node = NodeConfigs { node: NodeId(0), file: &file, image: &Default::default() };
    let error = validate_topic_configs(&configs, &node).err();
    violations.extend(error.map(|message| Violation { path: "spec.config".to_owned(), message }));
    violations
}

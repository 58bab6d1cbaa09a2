//! The keys that a container need not set.

use std::path::Path;

use model::node_properties::{self, Endpoint, Roles};
use model::properties::ConfigError;

use super::variables::Configuration;

const LISTENERS: &str = "listeners";
const ADVERTISED: &str = "advertised.listeners";
const PROTOCOLS: &str = "listener.security.protocol.map";
const PROTOCOLS_DEFAULT: &str = "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL";
/// With Kafka's defaults for these, groups and transactions need three brokers.
const INTERNAL_TOPICS: [&str; 3] = [
    "offsets.topic.replication.factor",
    "transaction.state.log.replication.factor",
    "transaction.state.log.min.isr",
];
/// The default log directories of Kafka's, Bitnami's and this image, each with the highest mount point of its volume.
const LOG_DIRS: [(&str, &str); 4] = [
    ("tmp/kraft-combined-logs", "tmp/kraft-combined-logs"),
    ("tmp/kafka-logs", "tmp/kafka-logs"),
    ("bitnami/kafka/data", "bitnami"),
    ("var/lib/kafka/data", ""),
];

impl Configuration {
    fn set_default(&mut self, key: &str, value: &str) {
        if self.get(key).is_none() {
            self.set(key, value);
        }
    }

    fn append(&mut self, key: &str, item: &str) {
        let list =
            self.get(key).map_or(item.to_owned(), |list| format!("{},{item}", list.trim_end_matches(',')));
        self.set(key, &list);
    }

    fn endpoints(&self, key: &str) -> Result<Vec<Endpoint>, ConfigError> {
        self.get(key).map_or(Ok(Vec::new()), |_| node_properties::endpoints(&self.properties, key))
    }
}

pub(super) fn add(configuration: &mut Configuration, root: &Path) -> Result<(), ConfigError> {
    configuration.properties.retain(|key, entry| {
        !(entry.value.is_empty() && [LISTENERS, ADVERTISED, "log.dirs"].contains(&key.as_str()))
    });

    if configuration.get("log.dir").is_none() {
        let formatted = LOG_DIRS.iter().find(|(dir, _)| root.join(dir).join("meta.properties").exists());
        let mounts = std::fs::read_to_string(root.join("proc/self/mounts")).unwrap_or_default();
        let mounts = || mounts.lines().filter_map(|line| line.split(' ').nth(1));
        let is_mounted = |dir: &str, volume: &str| {
            mounts().map(Path::new).any(|mount| {
                mount.starts_with(format!("/{volume}")) && Path::new("/").join(dir).starts_with(mount)
            })
        };
        let mounted = LOG_DIRS.iter().find(|(dir, volume)| volume.is_empty() || is_mounted(dir, volume));
        if let Some((dir, _)) = formatted.or(mounted) {
            configuration.set_default("log.dirs", &root.join(dir).to_string_lossy());
        }
    }

    if configuration.get(LISTENERS).is_none() {
        for Endpoint { name, at } in configuration.endpoints(ADVERTISED)? {
            configuration.append(LISTENERS, &format!("{name}://0.0.0.0:{}", at.port));
        }
    }

    let of_quorum = ["process.roles", "controller.quorum.voters", "controller.quorum.bootstrap.servers"];
    let is_alone = of_quorum.iter().all(|key| configuration.get(key).is_none());
    if is_alone || configuration.is_bitnami {
        INTERNAL_TOPICS.iter().for_each(|key| configuration.set_default(key, "1"));
        configuration.set_default("controller.listener.names", "CONTROLLER");
    }
    if is_alone {
        single_node(configuration)?;
    }

    let of_variable = |name: &'static str| {
        move |error: ConfigError| ConfigError { message: format!("{name}: {}", error.message), ..error }
    };
    let roles =
        node_properties::roles(&configuration.properties).map_err(of_variable("KAFKA_PROCESS_ROLES"))?;
    node_properties::node_id(&configuration.properties).map_err(of_variable("KAFKA_NODE_ID"))?;

    // Kafka lets a listener go unadvertised, and the broker does not.
    let advertised = configuration.endpoints(ADVERTISED)?;
    let controllers = node_properties::controller_listener_names(&configuration.properties);
    for Endpoint { name, at } in configuration.endpoints(LISTENERS)? {
        let is_missing = !controllers.contains(&name) && advertised.iter().all(|other| other.name != name);
        if is_missing && !advertised.is_empty() && roles != Roles::Controller {
            let host = if at.host == "0.0.0.0" || at.host.contains(':') { "" } else { &at.host };
            configuration.append(ADVERTISED, &format!("{name}://{host}:{}", at.port));
        }
    }
    Ok(())
}

/// Makes the node its own controller, on loopback.
fn single_node(configuration: &mut Configuration) -> Result<(), ConfigError> {
    configuration.set("process.roles", "broker,controller");
    if configuration.get("broker.id").is_none() {
        configuration.set_default("node.id", "1");
    }
    if configuration.get(LISTENERS).is_none() {
        configuration.set(LISTENERS, "PLAINTEXT://:9092");
        configuration.set(ADVERTISED, "PLAINTEXT://localhost:9092");
    }

    let listeners = configuration.endpoints(LISTENERS)?;
    let name = node_properties::controller_listener_names(&configuration.properties)
        .into_iter()
        .next()
        .unwrap_or_default();
    let port = match listeners.iter().find(|listener| listener.name == name) {
        Some(own) => own.at.port,
        None => {
            let is_free = |port: &u16| listeners.iter().all(|listener| listener.at.port != *port);
            let port = (9093..u16::MAX).find(is_free).unwrap_or_default();
            configuration.append(LISTENERS, &format!("{name}://127.0.0.1:{port}"));
            configuration.set_default(PROTOCOLS, PROTOCOLS_DEFAULT);
            let is_its = |entry: &&str| entry.to_uppercase().starts_with(&format!("{name}:"));
            if !node_properties::list(&configuration.properties, PROTOCOLS).iter().any(is_its) {
                configuration.append(PROTOCOLS, &format!("{name}:PLAINTEXT"));
            }
            port
        }
    };
    let id = node_properties::node_id(&configuration.properties)?;
    configuration.set("controller.quorum.voters", &format!("{id}@127.0.0.1:{port}"));
    Ok(())
}

//! The keys that a container need not set.

use model::node_properties::{self, Endpoint, Roles};
use model::properties::ConfigError;

use super::configuration::{ADVERTISED, Configuration, LISTENERS, PROTOCOLS};
use super::container::Container;
use super::debezium;
use super::volume::is_formatted;

/// A node with none of these is its own controller.
pub(super) const QUORUM_KEYS: [&str; 3] =
    ["process.roles", "controller.quorum.voters", "controller.quorum.bootstrap.servers"];
const PROTOCOLS_DEFAULT: &str = "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL";
/// With Kafka's defaults for these, groups and transactions need three brokers.
const INTERNAL_TOPICS: [&str; 3] = [
    "offsets.topic.replication.factor",
    "transaction.state.log.replication.factor",
    "transaction.state.log.min.isr",
];
pub(super) const LOG_DIR: &str = "/var/lib/kafka/data";

pub(super) fn add(container: &Container, configuration: &mut Configuration) -> Result<(), ConfigError> {
    configuration.properties.retain(|key, entry| {
        !(entry.value.is_empty() && [LISTENERS, ADVERTISED, "log.dirs"].contains(&key.as_str()))
    });

    if configuration.get("log.dir").is_none() {
        let dir = container.path(&log_dir(container, configuration));
        configuration.set_default("log.dirs", &dir.to_string_lossy());
    }

    if configuration.get(LISTENERS).is_none() {
        for Endpoint { name, at } in configuration.endpoints(ADVERTISED)? {
            configuration.append(LISTENERS, &format!("{name}://0.0.0.0:{}", at.port));
        }
    }

    let is_alone = QUORUM_KEYS.iter().all(|key| configuration.get(key).is_none());
    if is_alone || configuration.has_sample_defaults {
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

/// The first of the images' log directories that is formatted, or else the first that is on a volume.
fn log_dir(container: &Container, configuration: &Configuration) -> String {
    let debezium_dir = debezium::log_dir(container, configuration);
    // Each has the highest mount point of its volume. Ottla's own is always on a volume, which therefore says nothing.
    let dirs = [
        ("/tmp/kraft-combined-logs", Some("/tmp/kraft-combined-logs")),
        ("/tmp/kafka-logs", Some("/tmp/kafka-logs")),
        ("/bitnami/kafka/data", Some("/bitnami")),
        (LOG_DIR, None),
        (debezium_dir.as_str(), Some(debezium::highest_volume(container, configuration))),
    ];

    let formatted = dirs.iter().find(|(dir, _)| is_formatted(&container.path(dir)));
    let mounted =
        dirs.iter().find(|(dir, highest)| highest.is_some_and(|highest| container.is_mounted(dir, highest)));
    formatted.or(mounted).map_or(LOG_DIR, |(dir, _)| dir).to_owned()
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

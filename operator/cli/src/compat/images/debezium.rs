//! The variables and paths of Debezium's image. Its variables have no prefix and may be meant for another program, so
//! a `KAFKA_*` variable overrides them.

use std::path::PathBuf;

use model::node_properties;
use model::properties::Place;

use super::configuration::{ADVERTISED, Configuration, LISTENERS};
use super::container::{Container, may_exist};
use super::defaults::{LOG_DIR, QUORUM_KEYS};
use super::volume::is_formatted;

const ROLE: &str = "NODE_ROLE";
const ZOOKEEPER: &str = "ZOOKEEPER_CONNECT";
const IDS: [&str; 2] = ["NODE_ID", "BROKER_ID"];

/// The file for the node's role. Before Kafka 4, those for KRaft had a directory of their own.
pub(super) fn file(container: &Container) -> Option<PathBuf> {
    let name = container.get(ROLE).filter(|role| ["broker", "controller"].contains(role)).unwrap_or("server");
    let dirs: &[&str] = if uses_zookeeper(container) { &["config"] } else { &["config/kraft", "config"] };
    dirs.iter()
        .map(|dir| container.path(&format!("/kafka/{dir}/{name}.properties")))
        .find(|path| may_exist(path))
}

pub(super) fn log_dir(container: &Container, configuration: &Configuration) -> String {
    let id = node_properties::node_id(&configuration.properties).map_or(1, |id| id.0);
    format!("{}/{id}", container.get("KAFKA_DATA").unwrap_or("/kafka/data"))
}

/// The highest mount point that holds data. Users of other images mount scripts or certificates at `/kafka`.
pub(super) fn highest_volume(container: &Container, configuration: &Configuration) -> &'static str {
    if has_known_role(container) || configuration.replaces_zookeeper { "/kafka" } else { "/kafka/data" }
}

pub(super) fn apply(container: &Container, configuration: &mut Configuration) {
    let has_file = configuration.file.is_some() && configuration.file == file(container);
    let id_variable = id_variable(container, configuration);
    if has_file {
        // The image replaces these at every start, so the file has the address of an earlier container.
        remove_from_file(configuration, &[LISTENERS, ADVERTISED]);
    }
    if has_file && id_variable.is_some() {
        remove_from_file(configuration, &["node.id", "broker.id"]);
    }

    let has_id = configuration.get("node.id").or(configuration.get("broker.id")).is_some();
    let id_variable = id_variable.filter(|_| !has_id);
    if let Some((name, id)) = id_variable {
        configuration.set_from(name, "node.id", id);
    }

    let dir = log_dir(container, configuration);
    if has_file && (is_formatted(&container.path(&dir)) || container.is_mounted(&dir, "/kafka")) {
        remove_from_file(configuration, &["log.dirs"]);
    }

    // An id, or a role of another program, is no sign of Debezium's image unless the node has a quorum to join.
    let has_quorum = QUORUM_KEYS.iter().any(|key| configuration.get(key).is_some());
    let has_variable = has_known_role(container)
        || has_quorum && (id_variable.is_some() || container.get(ROLE).is_some())
        || [ZOOKEEPER, "ADVERTISED_HOST_NAME"].iter().any(|name| container.get(name).is_some());
    if has_file || has_variable && configuration.get("process.roles").is_none() {
        configuration.has_sample_defaults = true;
        set_roles(container, configuration);
        set_listeners(container, configuration);
        if container.get("CREATE_TOPICS").is_some() {
            configuration
                .warnings
                .push("ignoring CREATE_TOPICS; create them with kafka-topics.sh".to_owned());
        }
    }
}

fn has_known_role(container: &Container) -> bool {
    matches!(container.get(ROLE), Some("combined" | "broker" | "controller"))
}

/// The name and value of the variable with the node's id, unless it cannot be meant for this node.
fn id_variable<'a>(
    container: &'a Container,
    configuration: &mut Configuration,
) -> Option<(&'static str, &'a str)> {
    let (name, id) = IDS.into_iter().find_map(|name| Some((name, container.get(name)?)))?;
    if QUORUM_KEYS.iter().any(|key| configuration.get(key).is_some()) {
        return Some((name, id));
    }

    let reason = match id.parse::<u32>() {
        Err(_) => "it is not a number",
        // Ottla 0.3 ignored the variable.
        Ok(number) if number != 1 && has_volume_of_node_one(container, configuration) => {
            "the volume belongs to node 1"
        }
        Ok(_) => return Some((name, id)),
    };
    configuration.warnings.push(format!("ignoring {name}, because {reason}"));
    None
}

fn has_volume_of_node_one(container: &Container, configuration: &Configuration) -> bool {
    let dirs = configuration.get("log.dirs").or(configuration.get("log.dir")).unwrap_or(LOG_DIR);
    dirs.split(',').any(|dir| {
        let text =
            std::fs::read_to_string(container.path(dir.trim()).join("meta.properties")).unwrap_or_default();
        text.lines().any(|line| line == "node.id=1")
    })
}

fn uses_zookeeper(container: &Container) -> bool {
    container.get(ZOOKEEPER).is_some() && container.get("CLUSTER_ID").is_none()
}

fn remove_from_file(configuration: &mut Configuration, keys: &[&str]) {
    for key in keys {
        if configuration.properties.get(*key).is_some_and(|entry| entry.place != Place::CommandLine) {
            configuration.take(key);
        }
    }
}

fn set_roles(container: &Container, configuration: &mut Configuration) {
    if uses_zookeeper(container) {
        configuration.set_from(ZOOKEEPER, "zookeeper.connect", container.get(ZOOKEEPER).unwrap_or_default());
        return;
    }

    let roles = match container.get(ROLE).unwrap_or("combined") {
        // The defaults make it its own controller.
        "combined" if QUORUM_KEYS.iter().all(|key| configuration.get(key).is_none()) => return,
        "combined" => "broker,controller",
        role @ ("broker" | "controller") => role,
        _ => {
            configuration.problems.push(format!("{ROLE} must be combined, broker or controller"));
            return;
        }
    };
    configuration.set_default("process.roles", roles);
    if configuration.get("broker.id").is_none() {
        configuration.set_default("node.id", "1");
    }
}

fn set_listeners(container: &Container, configuration: &mut Configuration) {
    if configuration.get(LISTENERS).is_some() && container.get("ADVERTISED_HOST_NAME").is_none() {
        return;
    }

    let roles = configuration.get("process.roles").unwrap_or("broker").to_owned();
    let advertised = configuration.endpoints(ADVERTISED).unwrap_or_default();
    // The defaults derive other listeners from the advertised ones.
    if advertised.iter().any(|endpoint| endpoint.name != "PLAINTEXT") {
        return;
    }

    let mut listeners = Vec::new();
    if roles.contains("broker") {
        listeners.push(format!("PLAINTEXT://:{}", container.get("PORT").unwrap_or("9092")));

        let host = configuration.take("advertised.host.name");
        let host = host.as_deref().or(container.get("ADVERTISED_HOST_NAME")).or(container.get("HOST_NAME"));
        let host = host.filter(|host| *host != "0.0.0.0").unwrap_or_default();
        let port = configuration.take("advertised.port");
        let port = port.as_deref().or(container.get("ADVERTISED_PORT")).unwrap_or("9092");
        configuration.set_default(ADVERTISED, &format!("PLAINTEXT://{host}:{port}"));
    }
    if roles.contains("controller") {
        listeners.push(format!("CONTROLLER://:{}", container.get("CONTROLLER_PORT").unwrap_or("9093")));
    }
    configuration.set_default(LISTENERS, &listeners.join(","));
}

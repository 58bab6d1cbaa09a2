//! The variables and paths that only Bitnami's image has, apart from its users.

use std::path::PathBuf;

use server::config::is_known;

use super::configuration::Configuration;
use super::container::{Container, may_exist, read_value};
use super::variables::{self, JAAS_OPTION};

pub(super) const PREFIX: &str = "KAFKA_CFG_";
/// The variables that are read here, and are no keys.
pub(super) const VARIABLES: [&str; 3] = [MOUNTED_DIR, CONF_FILE, EXTRA_FLAGS];

const MOUNTED_DIR: &str = "KAFKA_MOUNTED_CONF_DIR";
const CONF_FILE: &str = "KAFKA_CONF_FILE";
const EXTRA_FLAGS: &str = "KAFKA_EXTRA_FLAGS";
/// The image copies the mounted directory to this one.
const INSTALLED_DIR: &str = "/opt/bitnami/kafka/config/";
/// Older names, each with the current one.
const ALIASES: [(&str, &str); 5] = [
    ("KAFKA_LOGS_DIRS", "KAFKA_LOG_DIRS"),
    ("KAFKA_SEGMENT_BYTES", "KAFKA_LOG_SEGMENT_BYTES"),
    ("KAFKA_MAX_MESSAGE_BYTES", "KAFKA_MESSAGE_MAX_BYTES"),
    ("KAFKA_BROKER_USER", "KAFKA_CLIENT_USERS"),
    ("KAFKA_BROKER_PASSWORD", "KAFKA_CLIENT_PASSWORDS"),
];

/// Replaces each `NAME_FILE` with `NAME`, and each older name with the current one.
pub(super) fn resolve_variables(container: &mut Container, configuration: &mut Configuration) {
    let has_meaning =
        |name: &str| variables::is_option(name) || variables::key_for(name).is_some_and(|key| is_known(&key));

    for (name, path) in container.variables.clone() {
        let Some(target) = name.strip_suffix("_FILE") else { continue };
        if has_meaning(&name) || !has_meaning(target) || path.trim().is_empty() {
            continue;
        }

        container.variables.remove(&name);
        match read_value(&container.path(path.trim())) {
            Ok(value) => drop(container.variables.insert(target.to_owned(), value)),
            Err(error) => configuration.problems.push(format!(
                "cannot read {}, which {name} names: {error}; mount it, readable for this user",
                path.escape_debug()
            )),
        }
    }

    let is_bitnami = container.variables.keys().any(|name| name.starts_with(PREFIX));
    configuration.has_sample_defaults |= is_bitnami;
    if is_bitnami || container.get("ALLOW_PLAINTEXT_LISTENER").is_some() {
        for (alias, name) in ALIASES {
            if let Some(value) = container.variables.remove(alias) {
                container.variables.entry(name.to_owned()).or_insert(value);
            }
        }
    }
}

/// The paths at which a `server.properties` takes the place of the variables.
pub(super) fn files(container: &Container) -> impl Iterator<Item = PathBuf> {
    let named = container.get(CONF_FILE).map(|path| container.path(path));
    mounted_dirs(container).map(|dir| dir.join("server.properties")).into_iter().chain(named)
}

pub(super) fn jaas_file(container: &Container) -> Option<PathBuf> {
    find(container, "kafka_jaas.conf")
}

/// The image passes these flags to the broker, so they override files and variables.
pub(super) fn apply_extra_flags(container: &Container, configuration: &mut Configuration) {
    let mut words = container.get(EXTRA_FLAGS).unwrap_or_default().split_whitespace();
    while let Some(word) = words.next() {
        let pair = if word == "--override" { words.next() } else { word.strip_prefix("--override=") };
        let Some((key, value)) = pair.and_then(|pair| pair.split_once('=')) else {
            configuration
                .problems
                .push(format!("{EXTRA_FLAGS} may only have --override KEY=VALUE; remove the rest"));
            return;
        };
        configuration.set_from(EXTRA_FLAGS, key, value);
    }
}

/// Finds the JAAS file and the stores in the mounted directory.
pub(super) fn apply_security_files(container: &Container, configuration: &mut Configuration) {
    if let Some(path) = jaas_file(container) {
        configuration.jvm_options += &format!(" {JAAS_OPTION}{}", path.display());
    }

    for (key, entry) in configuration.properties.clone() {
        let mounted = entry.value.strip_prefix(INSTALLED_DIR).and_then(|name| find(container, name));
        if let Some(path) = mounted.filter(|_| key.ends_with(".location")) {
            configuration.set(&key, &path.to_string_lossy());
        }
    }

    // Unless it has a file, the image configures TLS from such a store, and requires client certificates.
    let store = ["certs/kafka.keystore.jks", "certs/kafka.keystore.pem"]
        .iter()
        .find_map(|name| find(container, name));
    let is_undecided = |(listener, protocol): (&String, &String)| {
        let own_key = format!("listener.name.{}.ssl.client.auth", listener.to_lowercase());
        protocol == "SSL" && configuration.get(&own_key).or(configuration.get("ssl.client.auth")).is_none()
    };
    if let Some(store) = store
        && configuration.file.is_none()
        && configuration.protocols().iter().any(is_undecided)
    {
        configuration.problems.push(format!(
            "with {}, Bitnami's image requires client certificates; set KAFKA_CFG_SSL_CLIENT_AUTH to required or none, \
             and name the stores in KAFKA_CFG_SSL_KEYSTORE_LOCATION and KAFKA_CFG_SSL_TRUSTSTORE_LOCATION",
            store.display()
        ));
    }
}

/// The current directory for mounted configuration, and those of older images.
fn mounted_dirs(container: &Container) -> [PathBuf; 3] {
    let current = container.get(MOUNTED_DIR).unwrap_or("/bitnami/kafka/config");
    [current, "/bitnami/kafka/conf", "/opt/bitnami/kafka/conf"].map(|dir| container.path(dir))
}

fn find(container: &Container, name: &str) -> Option<PathBuf> {
    let dirs = mounted_dirs(container).into_iter().chain([container.path(INSTALLED_DIR)]);
    dirs.map(|dir| dir.join(name)).find(|path| may_exist(path))
}

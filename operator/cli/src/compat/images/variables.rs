//! From the variables of a container to the keys of `server.properties`, and to the options of the start.

use std::fs::File;

use model::properties;
use server::config::is_known;

use super::configuration::Configuration;
use super::container::{Container, read_value};
use super::{bitnami, bitnami_users};

pub(super) const JAAS_OPTION: &str = "-Djava.security.auth.login.config=";
const SECRETS_DIR: &str = "/etc/kafka/secrets";

const CLUSTER_ID: [&str; 3] = ["CLUSTER_ID", "KAFKA_CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID"];
const INITIAL_CONTROLLERS: &str = "KAFKA_INITIAL_CONTROLLERS";
const LOG_LEVEL: &str = "KAFKA_LOG4J_ROOT_LOGLEVEL";
/// These describe an image, or ask for KRaft.
const WITHOUT_MEANING: [&str; 4] = ["KAFKA_VERSION", "KAFKA_HOME", "KAFKA_ENABLE_KRAFT", "KAFKA_KRAFT_MODE"];
/// Each names a file in [`SECRETS_DIR`]: a store, or one with a password.
const SECRET_FILES: [(&str, &str); 5] = [
    ("KAFKA_SSL_KEYSTORE_FILENAME", "ssl.keystore.location"),
    ("KAFKA_SSL_KEYSTORE_CREDENTIALS", "ssl.keystore.password"),
    ("KAFKA_SSL_KEY_CREDENTIALS", "ssl.key.password"),
    ("KAFKA_SSL_TRUSTSTORE_FILENAME", "ssl.truststore.location"),
    ("KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "ssl.truststore.password"),
];
/// Kafka's JVM gets these in this order, and takes the last JAAS file.
const JVM_OPTIONS: [&str; 8] = [
    "JAVA_TOOL_OPTIONS",
    "JDK_JAVA_OPTIONS",
    "KAFKA_HEAP_OPTS",
    "KAFKA_JVM_PERFORMANCE_OPTS",
    "KAFKA_JMX_OPTS",
    "KAFKA_LOG4J_OPTS",
    "KAFKA_OPTS",
    "EXTRA_ARGS",
];
/// Shell commands from which Bitnami's and wurstmeister's images get settings, each with what replaces it.
const COMMANDS: [(&str, &str); 8] = [
    ("BROKER_ID_COMMAND", "KAFKA_NODE_ID"),
    ("CUSTOM_INIT_SCRIPT", "its keys as variables"),
    ("HOSTNAME_COMMAND", "KAFKA_ADVERTISED_LISTENERS"),
    ("KAFKA_BROKER_ID_COMMAND", "KAFKA_NODE_ID"),
    ("KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND", "KAFKA_CONTROLLER_QUORUM_VOTERS"),
    ("KAFKA_NODE_ID_COMMAND", "KAFKA_NODE_ID"),
    ("PORT_COMMAND", "KAFKA_ADVERTISED_LISTENERS"),
    ("RACK_COMMAND", "KAFKA_BROKER_RACK"),
];

/// Reads the variables that are no keys.
pub(super) fn read_options(container: &Container, configuration: &mut Configuration) {
    configuration.cluster_id = CLUSTER_ID.iter().find_map(|name| container.get(name)).map(str::to_owned);
    configuration.requires_cluster_id = container.get("CLUSTER_ID").is_some();
    configuration.initial_controllers = container.get(INITIAL_CONTROLLERS).map(str::to_owned);
    configuration.log_level = container.get(LOG_LEVEL).and_then(log_level);

    let jvm_options: Vec<&str> = JVM_OPTIONS.iter().filter_map(|name| container.get(name)).collect();
    configuration.jvm_options = jvm_options.join(" ");

    for (name, replacement) in COMMANDS.iter().filter(|(name, _)| container.get(name).is_some()) {
        configuration
            .problems
            .push(format!("{name}: Ottla runs no command from a variable; remove it, and set {replacement}"));
    }
}

/// Whether a variable has a meaning other than that of a key.
pub(super) fn is_option(name: &str) -> bool {
    let lists: [&[&str]; 5] = [
        &CLUSTER_ID,
        &JVM_OPTIONS,
        &[INITIAL_CONTROLLERS, "KAFKA_DATA"],
        &bitnami::VARIABLES,
        &bitnami_users::VARIABLES,
    ];
    lists.iter().any(|list| list.contains(&name))
        || SECRET_FILES.iter().chain(&COMMANDS).any(|(variable, _)| *variable == name)
}

pub(super) fn read_keys(container: &Container, configuration: &mut Configuration) {
    // Bitnami's image reads only its own spelling, so that comes last.
    let mut variables: Vec<_> = container.variables.iter().collect();
    variables.sort_by_key(|(name, _)| name.starts_with(bitnami::PREFIX));

    let mut for_java = Vec::new();
    for (name, value) in variables {
        if WITHOUT_MEANING.contains(&name.as_str()) || is_service_link(name, value) {
            continue;
        }

        if is_for_java(name) {
            for_java.extend(ignored_part(name, value));
        } else if !is_option(name)
            && let Some(key) = key_for(name)
        {
            let value = if is_known(&key) { unescaped(name, value) } else { Ok(value.clone()) };
            match value {
                Ok(value) => configuration.set_from(name, &key, &value),
                Err(problem) => configuration.problems.push(problem),
            }
        }
    }

    if !for_java.is_empty() {
        configuration
            .warnings
            .push(format!("Ottla has no JVM, JMX or Log4j, and ignores {}", for_java.join(", ")));
    }
}

/// Sets the paths of the stores in [`SECRETS_DIR`], and the passwords from the files there.
pub(super) fn read_secrets(container: &Container, configuration: &mut Configuration) {
    // Kafka's image lets the files override the keys only then.
    let overrides =
        container.get("KAFKA_ADVERTISED_LISTENERS").is_some_and(|listeners| listeners.contains("SSL://"));
    for (variable, key) in SECRET_FILES {
        let Some(name) = container.get(variable) else { continue };
        if !overrides && configuration.get(key).is_some() {
            continue;
        }

        let path = container.path(SECRETS_DIR).join(name.trim_start_matches('/'));
        let value = if variable.ends_with("_FILENAME") {
            File::open(&path).map(|_| path.display().to_string())
        } else {
            read_value(&path)
        };
        match value {
            Ok(value) => configuration.set_from(variable, key, &value),
            Err(error) => {
                configuration.problems.push(format!(
                    "cannot read the file that {variable} names: {error}; mount it in {SECRETS_DIR}, readable for this user"
                ));
                configuration.is_incomplete = true;
            }
        }
    }
}

/// One underscore is a dot, two are an underscore, and three are a dash.
pub(super) fn key_for(variable: &str) -> Option<String> {
    let name = match variable.strip_prefix(bitnami::PREFIX) {
        // Bitnami's image knows the two listeners that are named after a protocol with an underscore.
        Some(name) => name
            .replace("NAME_SASL_PLAINTEXT_", "NAME_SASL__PLAINTEXT_")
            .replace("NAME_SASL_SSL_PLAIN_", "NAME_SASL__SSL_PLAIN_")
            .replace("NAME_SASL_SSL_S", "NAME_SASL__SSL_S"),
        None => variable.strip_prefix("KAFKA_")?.to_owned(),
    };
    Some(name.to_lowercase().replace('_', ".").replace("...", "-").replace("..", "_"))
}

/// What a warning calls a variable for Java, unless all of it is applied.
fn ignored_part(name: &str, value: &str) -> Option<String> {
    let is_for_jvm = JVM_OPTIONS.contains(&name);
    let is_only_jaas = is_for_jvm && value.split_whitespace().all(|option| option.starts_with(JAAS_OPTION));
    if is_only_jaas || name == LOG_LEVEL && log_level(value.trim()).is_some() {
        None
    } else if is_for_jvm && value.contains(JAAS_OPTION) {
        Some(format!("{name} (except for the JAAS file)"))
    } else {
        Some(name.to_owned())
    }
}

/// Kafka's image writes a value into its file as it is, so the file's escapes apply. A line break stays in the value.
fn unescaped(variable: &str, value: &str) -> Result<String, String> {
    let mut text = "value=".to_owned();
    for line in value.replace("\r\n", "\n").split(['\n', '\r']) {
        let is_continued = (line.len() - line.trim_end_matches('\\').len()) % 2 == 1;
        text.extend([line, if is_continued { "\n" } else { "\\n" }]);
    }
    let mut parsed = properties::parse(text.as_bytes()).map_err(|error| format!("{variable}: {error}"))?;
    Ok(parsed.remove("value").map(|entry| entry.value).unwrap_or_default())
}

/// Kubernetes sets these for every Service of the namespace, such as one named `kafka` or `kafka-tls`.
fn is_service_link(name: &str, value: &str) -> bool {
    name.ends_with("_SERVICE_HOST")
        || name.contains("_SERVICE_PORT")
        || name.ends_with("_PORT") && value.contains("://")
        || name.split("_PORT_").skip(1).any(|rest| rest.starts_with(|first: char| first.is_ascii_digit()))
}

fn is_for_java(name: &str) -> bool {
    let prefixes = ["KAFKA_JMX_", "KAFKA_JVM_", "KAFKA_LOG4J", "KAFKA_TOOLS_LOG4J_"];
    prefixes.iter().any(|prefix| name.starts_with(prefix))
        || name.starts_with("KAFKA_") && name.ends_with("_OPTS")
        || ["JMX_PORT", "EXTRA_ARGS", "JAVA_OPTS", "JAVA_TOOL_OPTIONS", "KAFKA_DEBUG"].contains(&name)
}

fn log_level(name: &str) -> Option<&'static str> {
    let name = if name.eq_ignore_ascii_case("fatal") { "error" } else { name };
    ["off", "error", "warn", "info", "debug", "trace"]
        .into_iter()
        .find(|level| name.eq_ignore_ascii_case(level))
}

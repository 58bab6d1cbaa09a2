//! From the variables and mounted files of a container to the keys of `server.properties`.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{ErrorKind, Read};
use std::path::Path;

use model::properties::{self, Place, Properties, PropertiesError};
use server::config::is_known;

pub(super) const MOUNTED_FILE: &str = "mnt/shared/config/server.properties";
const SECRETS_DIR: &str = "etc/kafka/secrets";
const PASSWORD_BYTES_MAX: u64 = 64 << 10;
const BITNAMI_PREFIX: &str = "KAFKA_CFG_";
const JAAS_OPTION: &str = "-Djava.security.auth.login.config=";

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
/// An unknown key with a word that starts with one of these cannot be ignored safely.
const SECURITY_WORDS: &str = "acl auth cert credential encrypt jaas kerberos keystore ldap oauth password principal \
                              rbac sasl scram secret security ssl super tls token truststore user";

/// Keys of clients, which Kafka's own examples give to brokers. Only a listener's protocol secures it.
const CLIENT_KEYS: [&str; 2] = ["security.protocol", "sasl.mechanism"];

/// What the variables say.
#[derive(Debug, Default)]
pub(super) struct Configuration {
    pub(super) properties: Properties,
    pub(super) cluster_id: Option<String>,
    /// Whether a used volume must have that id. Kafka's image formats without regard to the other spellings.
    pub(super) requires_cluster_id: bool,
    pub(super) initial_controllers: Option<String>,
    pub(super) log_level: Option<&'static str>,
    /// Whether they are spelled for Bitnami's image.
    pub(super) is_bitnami: bool,
    pub(super) warnings: Vec<String>,
}

impl Configuration {
    /// The value of a key, unless it is empty.
    pub(super) fn get(&self, key: &str) -> Option<&str> {
        self.properties.get(key).map(|entry| entry.value.as_str()).filter(|value| !value.is_empty())
    }

    pub(super) fn set(&mut self, key: &str, value: &str) {
        properties::insert(&mut self.properties, key, value, Place::CommandLine);
    }
}

/// No error or warning contains a value, which may be a password.
pub(super) fn read(variables: &BTreeMap<String, String>, root: &Path) -> Result<Configuration, String> {
    let given = |name: &str| variables.get(name).map(|value| value.trim()).filter(|value| !value.is_empty());
    let mounted = root.join(MOUNTED_FILE);
    let mut configuration = Configuration {
        properties: match File::open(&mounted) {
            Err(error) if error.kind() == ErrorKind::NotFound => Properties::new(),
            file => (file.map_err(PropertiesError::from).and_then(properties::read))
                .map_err(|error| format!("{}: {error}", mounted.display()))?,
        },
        cluster_id: CLUSTER_ID.into_iter().find_map(given).map(str::to_owned),
        requires_cluster_id: given("CLUSTER_ID").is_some(),
        initial_controllers: given(INITIAL_CONTROLLERS).map(str::to_owned),
        log_level: given(LOG_LEVEL).and_then(log_level),
        ..Default::default()
    };

    // The further lines of a private key would be keys, so only their places are shown.
    let from_file = |(key, entry): (&String, &properties::Property)| {
        (key.clone(), format!("{} of {}", entry.place, mounted.display()))
    };
    let mut sources: BTreeMap<String, String> = configuration.properties.iter().map(from_file).collect();
    let mut for_java = Vec::new();

    // Bitnami's image reads only its own spelling, so that comes last.
    let (bitnami, others): (Vec<_>, Vec<_>) =
        variables.iter().partition(|(name, _)| name.starts_with(BITNAMI_PREFIX));
    for (name, value) in others.into_iter().chain(bitnami).map(|(name, value)| (name.as_str(), value)) {
        let is_read_elsewhere = CLUSTER_ID.contains(&name)
            || name == INITIAL_CONTROLLERS
            || name == LOG_LEVEL && configuration.log_level.is_some()
            || name == "KAFKA_OPTS" && value.split_whitespace().all(|option| option.starts_with(JAAS_OPTION))
            || SECRET_FILES.iter().any(|(variable, _)| *variable == name);
        if is_read_elsewhere || WITHOUT_MEANING.contains(&name) || is_service_link(name, value) {
            continue;
        }
        if is_for_java(name) {
            for_java.push(if value.contains(JAAS_OPTION) && name == "KAFKA_OPTS" {
                "KAFKA_OPTS (except for the JAAS file)"
            } else {
                name
            });
        } else if let Some(key) = key_of(name) {
            configuration.is_bitnami |= name.starts_with(BITNAMI_PREFIX);
            configuration.set(&key, &if is_known(&key) { unescaped(name, value)? } else { value.clone() });
            sources.insert(key, name.escape_debug().to_string());
        }
    }

    if !for_java.is_empty() {
        configuration
            .warnings
            .push(format!("Ottla has no JVM, JMX or Log4j, and ignores {}", for_java.join(", ")));
    }

    remove_unknown(&mut configuration, &sources)?;
    // Kafka's image lets the files override the keys only then.
    let overrides = given("KAFKA_ADVERTISED_LISTENERS").is_some_and(|listeners| listeners.contains("SSL://"));
    for (variable, key) in SECRET_FILES {
        if let Some(file) = given(variable).filter(|_| overrides || configuration.get(key).is_none()) {
            configuration
                .set(key, &secret(variable, &root.join(SECRETS_DIR).join(file.trim_start_matches('/')))?);
        }
    }
    Ok(configuration)
}

/// One underscore is a dot, two are an underscore, and three are a dash.
fn key_of(variable: &str) -> Option<String> {
    let name = variable.strip_prefix(BITNAMI_PREFIX).or(variable.strip_prefix("KAFKA_"))?;
    Some(name.to_lowercase().replace('_', ".").replace("...", "-").replace("..", "_"))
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

/// Kafka ignores the keys that it does not have, and many compose files have some.
fn remove_unknown(
    configuration: &mut Configuration,
    sources: &BTreeMap<String, String>,
) -> Result<(), String> {
    if configuration.get("zookeeper.connect").is_some() && configuration.get("process.roles").is_none() {
        let id = configuration.get("broker.id").and_then(|id| id.parse::<u32>().ok()).unwrap_or(1);
        return Err(format!(
            "{}: ZooKeeper is not supported; remove it and the ZooKeeper service, and use a new volume. That is enough \
             for one broker. For several, set KAFKA_PROCESS_ROLES=broker,controller KAFKA_NODE_ID={id} \
             KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER KAFKA_CONTROLLER_QUORUM_VOTERS={id}@HOST:29093,... and add \
             CONTROLLER://:29093 to KAFKA_LISTENERS and CONTROLLER:PLAINTEXT to KAFKA_LISTENER_SECURITY_PROTOCOL_MAP",
            sources["zookeeper.connect"]
        ));
    }

    let mut ignored = Vec::new();
    let mut refused = Vec::new();
    for (key, source) in sources.iter().filter(|(key, _)| !is_known(key)) {
        let is_security_word = |word: &str| SECURITY_WORDS.split(' ').any(|start| word.starts_with(start));
        let is_security = !key.starts_with("zookeeper.")
            && !CLIENT_KEYS.contains(&key.as_str())
            && key.split(['.', '_', '-']).any(is_security_word);
        if is_security && configuration.get(key).is_some() { &mut refused } else { &mut ignored }
            .push(source.as_str());
        configuration.properties.remove(key);
    }

    if !refused.is_empty() {
        return Err(format!(
            "unknown security settings cannot be ignored safely: {}; remove them, or use Apache Kafka's keys, such as \
             KAFKA_SSL_KEYSTORE_LOCATION or KAFKA_LISTENER_NAME_<LISTENER>_PLAIN_SASL_JAAS_CONFIG. In the name of a \
             listener or mechanism, write _ as __ and - as ___",
            refused.join(", ")
        ));
    }

    if !ignored.is_empty() {
        configuration.warnings.push(format!(
            "ignoring settings that a broker of Apache Kafka 4.4 does not have: {}",
            ignored.join(", ")
        ));
    }
    Ok(())
}

/// The path of a store, or the content of a file with a password.
fn secret(variable: &str, path: &Path) -> Result<String, String> {
    let failed = |error: std::io::Error| {
        format!(
            "cannot read the file that {variable} names: {error}; mount it in /{SECRETS_DIR}, readable for this user"
        )
    };
    let file = File::open(path).map_err(failed)?;
    if variable.ends_with("_FILENAME") {
        return Ok(path.display().to_string());
    }

    let mut bytes = Vec::new();
    let length = file.take(PASSWORD_BYTES_MAX + 1).read_to_end(&mut bytes).map_err(failed)?;
    let text = String::from_utf8(bytes)
        .ok()
        .filter(|text| length as u64 <= PASSWORD_BYTES_MAX && !text.contains('\0'));
    text.map(|text| text.trim_start_matches('\u{feff}').trim_ascii().to_owned()).ok_or_else(|| {
        format!(
            "{variable}: {} is not UTF-8 text of at most 64 KiB; save only the password in it, as UTF-8",
            path.display()
        )
    })
}

//! The registry's properties file. Keys that Confluent's registry has too are spelled as there.

use std::path::{Path, PathBuf};

use credentials::{ClientProperties, TlsSettings};
use env::machine::ClientAuth;
use model::node_properties::{self, HostAndPort};
use model::properties::{self, ConfigError, Properties, PropertiesError};
use security::audit::{self, AuditPolicy};
use security::sasl::Mechanism;

use crate::rules::compatibility;

const KAFKA: &str = "kafkastore.";
const LOGIN: &str = "authentication.";
const ALL_LISTENERS: &str = "authentication.all.listeners";
const OWN_KEYS: [&str; 10] = [
    audit::EVENTS_KEY,
    audit::EXCLUDED_PRINCIPALS_KEY,
    audit::FILE_KEY,
    ALL_LISTENERS,
    "listeners",
    "schema.compatibility.level",
    "kafkastore.bootstrap.servers",
    "kafkastore.topic",
    "kafkastore.topic.replication.factor",
    "authentication.bootstrap.servers",
];
/// What may follow the prefix of a client, and for TLS stand alone.
const TLS_KEYS: [&str; 2] = ["ssl.", "ottla.ssl."];
const CLIENT_KEYS: [&str; 3] = ["security.protocol", "sasl.", "client.id"];

/// The settings of a replica.
#[derive(Debug)]
pub struct Config {
    /// Where the API listens; an empty host is all addresses.
    pub address: HostAndPort,
    /// With an `https` listener, its key store.
    pub tls: Option<TlsSettings>,
    /// How to reach the cluster.
    pub kafka: ClientProperties,
    /// The topic.
    pub topic: String,
    /// Of the topic, if the registry creates it; by default the number of brokers, up to three.
    pub replication_factor: Option<i16>,
    /// The compatibility level where none is set.
    pub default_level: &'static str,
    /// Whether the brokers check callers against all their listeners.
    pub accepts_all_listeners: bool,
    /// Where callers are checked otherwise. With neither, anyone may do anything.
    pub login: Option<Login>,
    /// What the audit log records.
    pub audit: AuditPolicy,
    /// Where it is written; by default to standard output.
    pub audit_file: Option<PathBuf>,
}

/// The Kafka listener at which callers' passwords and permissions are checked.
#[derive(Debug)]
pub struct Login {
    /// Its address and TLS settings.
    pub listener: ClientProperties,
    /// Its mechanisms.
    pub mechanisms: Vec<Mechanism>,
}

impl Config {
    /// Reads a file. The error names it, and the line.
    pub fn read(path: &Path) -> Result<Config, String> {
        let properties = std::fs::File::open(path).map_err(PropertiesError::from).and_then(properties::read);
        let properties = properties.map_err(|error| format!("{}: {error}", path.display()))?;
        Self::from_properties(&properties).map_err(|error| format!("{}: {error}", path.display()))
    }

    fn from_properties(properties: &Properties) -> Result<Config, ConfigError> {
        let invalid = |key: &str, reason: &str| ConfigError::at(properties, key, format!("{key}: {reason}"));
        if let Some(key) = properties.keys().find(|key| !is_known(key)) {
            return Err(invalid(key, "the registry has no such key; remove it"));
        }

        let value = |key: &str| properties.get(key).map(|property| property.value.clone());
        let listeners = value("listeners").unwrap_or_else(|| "http://127.0.0.1:8081".to_owned());
        let listener = listeners
            .split_once("://")
            .filter(|(scheme, rest)| matches!(*scheme, "http" | "https") && !rest.contains(','));
        let (scheme, address) = listener
            .and_then(|(scheme, rest)| Some((scheme, HostAndPort::parse(rest.trim_end_matches('/'))?)))
            .ok_or_else(|| {
                invalid("listeners", "must be one address such as http://127.0.0.1:8081 or https://:8081")
            })?;

        let tls = (scheme == "https").then(|| TlsSettings::read(&value, ClientAuth::None)).transpose();
        let mut tls = tls.map_err(|error| invalid(error.key, &error.reason))?;
        let accepts_all_listeners = value(ALL_LISTENERS)
            .map_or(Ok(false), |text| text.trim().to_lowercase().parse())
            .map_err(|_| invalid(ALL_LISTENERS, "must be true or false"))?;
        if let Some(tls) = tls.as_mut().filter(|_| accepts_all_listeners) {
            tls.policy.client_auth = ClientAuth::Deferred;
        }
        if tls.as_ref().is_some_and(|tls| !tls.has_keystore()) {
            return Err(invalid("listeners", "https needs ssl.keystore.location"));
        }

        if properties.contains_key("ssl.client.auth") {
            return Err(invalid(
                "ssl.client.auth",
                "the brokers verify client certificates; replace it with authentication.all.listeners=true",
            ));
        }

        let topic = value("kafkastore.topic").unwrap_or_else(|| "_schemas".to_owned());
        model::validate_topic_name(&topic)
            .map_err(|error| invalid("kafkastore.topic", &error.to_string()))?;

        let key = "kafkastore.topic.replication.factor";
        let replication_factor = value(key).map(|text| {
            text.parse()
                .ok()
                .filter(|count| *count > 0)
                .ok_or_else(|| invalid(key, "must be a positive number"))
        });

        let key = "schema.compatibility.level";
        let level = compatibility::level(value(key).as_deref().unwrap_or("BACKWARD"))
            .map_err(|error| invalid(key, &error.message))?;
        Ok(Config {
            address,
            tls,
            kafka: client(KAFKA, prefixed(properties, KAFKA))?,
            topic,
            replication_factor: replication_factor.transpose()?,
            default_level: level,
            accepts_all_listeners,
            audit: AuditPolicy::read(&value)
                .map_err(|error| ConfigError::at(properties, error.key, error.message))?,
            audit_file: value(audit::FILE_KEY)
                .filter(|path| !path.trim().is_empty())
                .map(|path| path.trim().into()),
            login: properties
                .keys()
                .any(|key| key.starts_with(LOGIN) && key != ALL_LISTENERS)
                .then(|| login(prefixed(properties, LOGIN)))
                .transpose()?,
        })
    }
}

fn is_known(key: &str) -> bool {
    let starts_with_any = |key: &str, starts: &[&str]| starts.iter().any(|start| key.starts_with(start));
    let of_client = key.strip_prefix(KAFKA).or(key.strip_prefix(LOGIN));
    OWN_KEYS.contains(&key)
        || starts_with_any(of_client.unwrap_or(key), &TLS_KEYS)
        || of_client.is_some_and(|key| starts_with_any(key, &CLIENT_KEYS))
}

fn prefixed(properties: &Properties, prefix: &str) -> Properties {
    properties
        .iter()
        .filter_map(|(key, property)| Some((key.strip_prefix(prefix)?.to_owned(), property.clone())))
        .collect()
}

fn client(prefix: &str, properties: Properties) -> Result<ClientProperties, ConfigError> {
    let client = ClientProperties::read(&properties)
        .map_err(|error| ConfigError { message: format!("{prefix}{}", error.message), ..error })?;
    for warning in &client.warnings {
        tracing::warn!("{prefix}{warning}");
    }

    match client.bootstrap_servers {
        Some(_) => Ok(client),
        None => Err(ConfigError {
            place: None,
            message: format!("{prefix}bootstrap.servers is missing; set it to HOST:PORT of the brokers"),
        }),
    }
}

fn login(mut properties: Properties) -> Result<Login, ConfigError> {
    let invalid =
        |key: &str, reason: &str| ConfigError::at(&properties, key, format!("{LOGIN}{key}: {reason}"));
    let mechanisms = node_properties::list(&properties, "sasl.mechanism").into_iter().map(str::parse);
    let mechanisms: Vec<Mechanism> =
        mechanisms.collect::<Result<_, String>>().map_err(|reason| invalid("sasl.mechanism", &reason))?;

    if mechanisms.contains(&Mechanism::Gssapi) {
        return Err(invalid(
            "sasl.mechanism",
            "callers of the registry cannot log in with Kerberos; list a mechanism with passwords or OAuth tokens",
        ));
    }

    if mechanisms.is_empty() {
        return Err(invalid(
            "sasl.mechanism",
            "is missing; list the mechanisms of the listener, such as SCRAM-SHA-512",
        ));
    }

    let transport =
        match properties.get("security.protocol").map(|protocol| protocol.value.to_uppercase()).as_deref() {
            Some("SASL_SSL") => "SSL",
            Some("SASL_PLAINTEXT") => "PLAINTEXT",
            _ => return Err(invalid("security.protocol", "must be SASL_SSL or SASL_PLAINTEXT")),
        };

    // The credentials are each caller's.
    properties.retain(|key, _| !key.starts_with("sasl."));
    properties::insert(&mut properties, "security.protocol", transport, properties::Place::CommandLine);
    Ok(Login { listener: client(LOGIN, properties)?, mechanisms })
}

//! A node's ID, roles, directories and listeners in `server.properties`. The broker and `ottla storage` share this code,
//! so that a node starts on the directories that were formatted for it.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::NodeId;
use crate::properties::{ConfigError, Properties};

#[cfg(test)]
mod tests;

/// Kafka's default of `log.dir`.
pub const LOG_DIR_DEFAULT: &str = "/tmp/kafka-logs";
/// Kafka's default of `listeners`.
pub const LISTENERS_DEFAULT: &str = "PLAINTEXT://:9092";

/// The elements of a comma-separated list; none if the key is missing or empty.
pub fn list<'a>(properties: &'a Properties, key: &str) -> Vec<&'a str> {
    match properties.get(key).map(|entry| entry.value.trim()) {
        None | Some("") => Vec::new(),
        Some(text) => text.split(',').map(str::trim).collect(),
    }
}

/// `node.id`, or its legacy name `broker.id`.
///
/// # Errors
/// When neither is given, one is not an ID, or they differ.
pub fn node_id(properties: &Properties) -> Result<NodeId, ConfigError> {
    let error = |key, message: String| ConfigError::at(properties, key, message);
    let given = |key| {
        let Some(text) = properties.get(key).map(|entry| entry.value.trim()) else { return Ok(None) };
        let invalid = |_| error(key, format!("invalid value '{text}' for {key}: not a number of type INT"));
        text.parse::<i32>().map(Some).map_err(invalid)
    };

    let (key, id) = match (given("node.id")?, given("broker.id")?) {
        (None, None) => return Err(error("node.id", "node.id is missing".to_owned())),
        (Some(node), Some(broker)) if node != broker => {
            return Err(error("broker.id", format!("broker.id={broker} differs from node.id={node}")));
        }
        (Some(id), _) => ("node.id", id),
        (None, Some(id)) => ("broker.id", id),
    };
    if id < 0 { Err(error(key, format!("{key} must be at least 0"))) } else { Ok(NodeId(id)) }
}

/// The roles of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Roles {
    /// A broker only.
    Broker,
    /// A dedicated controller.
    Controller,
    /// Both.
    Combined,
}

/// `process.roles`.
///
/// # Errors
/// When it is missing, is empty or names an unknown role.
pub fn roles(properties: &Properties) -> Result<Roles, ConfigError> {
    const KEY: &str = "process.roles";
    let roles = list(properties, KEY);
    let unknown = roles.iter().find(|role| !["broker", "controller"].contains(role));
    let fault = match (unknown, roles.contains(&"broker"), roles.contains(&"controller")) {
        (Some(role), ..) => format!("has the unknown role '{role}'"),
        (None, true, true) => return Ok(Roles::Combined),
        (None, true, false) => return Ok(Roles::Broker),
        (None, false, true) => return Ok(Roles::Controller),
        (None, false, false) if properties.contains_key(KEY) => "is empty".to_owned(),
        (None, false, false) => "is missing".to_owned(),
    };
    Err(ConfigError::at(properties, KEY, format!("{KEY} {fault}; it must be broker, controller, or both")))
}

/// The directories of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Directories {
    /// All of them, at least one; the first holds the metadata log.
    pub all: Vec<PathBuf>,
    /// Whether the first is a `metadata.log.dir` that is not one of `log.dirs`.
    pub has_dedicated_metadata_dir: bool,
}

impl Directories {
    /// `log.dirs` (or else `log.dir`, or else Kafka's default) and `metadata.log.dir`.
    ///
    /// # Errors
    /// When the list is empty, or one log directory is inside another.
    pub fn read(properties: &Properties) -> Result<Self, ConfigError> {
        let key = if properties.contains_key("log.dirs") { "log.dirs" } else { "log.dir" };
        let names = if properties.contains_key(key) { list(properties, key) } else { vec![LOG_DIR_DEFAULT] };
        let dirs = names.into_iter().filter(|name| !name.is_empty()).map(PathBuf::from);
        Self::new(properties, key, dirs.collect())
    }

    /// Uses the log directories `all`, which come from the key or flag `source`, and the `metadata.log.dir` of
    /// `properties`.
    ///
    /// # Errors
    /// As [`Directories::read`].
    pub fn new(properties: &Properties, source: &str, mut all: Vec<PathBuf>) -> Result<Self, ConfigError> {
        let error = |message| Err(ConfigError::at(properties, source, message));
        let mut sorted = BTreeSet::new();
        all.retain(|dir| sorted.insert(dir.clone()));

        // In this order, a directory is directly followed by those inside it.
        if let Some((outer, inner)) = sorted.iter().zip(sorted.iter().skip(1)).find(|(a, b)| b.starts_with(a))
        {
            let outer = outer.display();
            let inner = inner.display();
            return error(format!("{source} names {outer} and {inner}; log directories must not be nested"));
        }

        if all.is_empty() {
            return error(format!("{source} names no directory"));
        }

        let mut has_dedicated_metadata_dir = false;
        let metadata = properties.get("metadata.log.dir").map(|entry| entry.value.trim());
        if let Some(metadata) = metadata.filter(|name| !name.is_empty()).map(PathBuf::from) {
            let listed = all.iter().position(|dir| *dir == metadata).map(|index| all.remove(index));
            has_dedicated_metadata_dir = listed.is_none();
            all.insert(0, listed.unwrap_or(metadata));
        }

        Ok(Self { all, has_dedicated_metadata_dir })
    }

    /// Finds directories that Kafka created from a UTF-8 file. It reads that as ISO 8859-1, so that the data of
    /// `/zürich` is in `/zÃ¼rich`. That name is used if only it is formatted; `exists` says whether a file exists.
    pub fn find_kafkas_spelling(mut self, exists: impl Fn(&Path) -> bool) -> Self {
        let is_formatted = |dir: &Path| exists(&dir.join("meta.properties"));
        for dir in &mut self.all {
            let Some(name) = dir.to_str().filter(|name| !name.is_ascii()) else { continue };
            let kafkas = PathBuf::from(name.bytes().map(char::from).collect::<String>());
            if !is_formatted(dir) && is_formatted(&kafkas) {
                *dir = kafkas;
            }
        }
        self
    }

    /// Checks that a node with these roles can run on the directories.
    ///
    /// # Errors
    /// When a broker has a dedicated metadata directory.
    pub fn check_supported(&self, properties: &Properties, roles: Roles) -> Result<(), ConfigError> {
        if !self.has_dedicated_metadata_dir || roles == Roles::Controller {
            return Ok(());
        }
        let message =
            "a broker does not support a metadata.log.dir that is not one of log.dirs; add it to log.dirs";
        Err(ConfigError::at(properties, "metadata.log.dir", message))
    }
}

/// `host:port`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HostAndPort {
    /// Empty for all addresses; without the brackets of IPv6.
    pub host: String,
    /// 0 is any free port.
    pub port: u16,
}

impl HostAndPort {
    /// Parses `host:port` or `[address]:port`.
    pub fn parse(text: &str) -> Option<Self> {
        let (host, port) = text.rsplit_once(':')?;
        let host = match host.strip_prefix('[') {
            Some(host) => host.strip_suffix(']')?,
            None => host,
        };
        let is_host_char = |c: char| c.is_ascii_alphanumeric() || "-%._:".contains(c);
        let is_number = !port.is_empty() && port.bytes().all(|byte| byte.is_ascii_digit());
        if !host.chars().all(is_host_char) || !is_number {
            return None;
        }
        Some(Self { host: host.to_owned(), port: port.parse().ok()? })
    }
}

/// One element of a list of listeners.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint {
    /// The listener's name, in upper case.
    pub name: String,
    /// Its address.
    pub at: HostAndPort,
}

impl Endpoint {
    /// Parses `NAME://host:port`.
    pub fn parse(text: &str) -> Option<Self> {
        let (name, at) = text.rsplit_once("://")?;
        let name = Some(name.trim().to_uppercase()).filter(|name| !name.is_empty())?;
        Some(Self { name, at: HostAndPort::parse(at)? })
    }
}

/// The elements of `listeners` or of `advertised.listeners`, whichever `key` is.
///
/// # Errors
/// When the list is given but empty, an element is malformed, or a name occurs twice.
pub fn endpoints(properties: &Properties, key: &str) -> Result<Vec<Endpoint>, ConfigError> {
    let error = |message| ConfigError::at(properties, key, message);
    let is_given = properties.contains_key(key);
    let texts = if key == "listeners" && !is_given { vec![LISTENERS_DEFAULT] } else { list(properties, key) };
    let mut names = BTreeSet::new();
    let mut endpoints = Vec::new();
    for text in texts {
        let endpoint = Endpoint::parse(text)
            .ok_or_else(|| error(format!("{key}: '{text}' is not of the form NAME://host:port")))?;
        if !names.insert(endpoint.name.clone()) {
            return Err(error(format!("{key} has listener {} twice", endpoint.name)));
        }
        endpoints.push(endpoint);
    }

    if endpoints.is_empty() && is_given { Err(error(format!("{key} is empty"))) } else { Ok(endpoints) }
}

/// `controller.listener.names` in upper case. Nodes connect to controllers on the first.
pub fn controller_listener_names(properties: &Properties) -> Vec<String> {
    let names = list(properties, "controller.listener.names").into_iter();
    names.filter(|name| !name.is_empty()).map(str::to_uppercase).collect()
}

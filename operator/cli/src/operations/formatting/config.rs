//! The `server.properties` of `ottla storage`. Only the keys that formatting needs are read, by the broker's own rules.

use std::fs::File;
use std::path::{Path, PathBuf};

use model::NodeId;
use model::node_properties::{self, Directories, Endpoint, Roles};
use model::properties::{self, ConfigError, Properties, PropertiesError};

use super::FORMAT_HELP;
use crate::terminal::failure::CommandError;

/// A node's configuration; empty when the command line names no file.
#[derive(Default)]
pub struct Config {
    path: Option<PathBuf>,
    properties: Properties,
}

impl Config {
    pub fn read(path: Option<&Path>) -> Result<Config, CommandError> {
        let Some(path) = path else { return Ok(Config::default()) };
        match File::open(path).map_err(PropertiesError::from).and_then(properties::read) {
            Ok(properties) => Ok(Config { path: Some(path.to_owned()), properties }),
            Err(error) => Err(CommandError::new(format!("{}: {error}", path.display()), "")),
        }
    }

    fn failure(&self, error: &ConfigError) -> CommandError {
        match (&self.path, error.place) {
            (Some(path), Some(_)) => CommandError::new(format!("{}: {error}", path.display()), FORMAT_HELP),
            (Some(path), None) => CommandError::usage(format!("{}: {error}", path.display()), FORMAT_HELP),
            (None, _) => CommandError::usage(error.to_string(), FORMAT_HELP),
        }
    }

    pub fn node_id(&self) -> Result<NodeId, CommandError> {
        node_properties::node_id(&self.properties).map_err(|error| self.failure(&error))
    }

    /// The node's roles; without `process.roles`, it may have both.
    pub fn roles(&self) -> Result<Roles, CommandError> {
        if !self.properties.contains_key("process.roles") {
            return Ok(Roles::Combined);
        }
        node_properties::roles(&self.properties).map_err(|error| self.failure(&error))
    }

    /// The node's directories; `instead` replaces `log.dirs` unless it is empty.
    pub fn directories(&self, instead: &[PathBuf]) -> Result<Directories, CommandError> {
        let directories = match instead {
            [] => Directories::read(&self.properties).map(|read| read.find_kafkas_spelling(Path::exists)),
            _ => Directories::new(&self.properties, "--log-dir", instead.to_vec()),
        };
        directories.map_err(|error| self.failure(&error))
    }

    /// Why `ottla-broker` cannot run on these directories although Apache Kafka can, if that is the case.
    pub fn unsupported(&self, directories: &Directories, roles: Roles) -> Option<String> {
        directories.check_supported(&self.properties, roles).err().map(|error| self.failure(&error).message)
    }

    pub fn value(&self, key: &str) -> Option<String> {
        self.properties.get(key).map(|entry| entry.value.clone())
    }

    pub fn has_bucket(&self) -> bool {
        self.value(controller::REMOTE_URL_KEY).is_some_and(|url| !url.is_empty())
    }

    pub fn has_static_voters(&self) -> bool {
        !node_properties::list(&self.properties, "controller.quorum.voters").is_empty()
    }

    /// The name of the listener on which nodes connect to controllers.
    pub fn controller_listener_name(&self) -> String {
        let names = node_properties::controller_listener_names(&self.properties);
        names.into_iter().next().unwrap_or_else(|| "CONTROLLER".to_owned())
    }

    /// That listener as it is advertised; port 9093 if the configuration has no `listeners`.
    pub fn controller_listener(&self) -> Result<Endpoint, CommandError> {
        let name = self.controller_listener_name();
        for key in ["advertised.listeners", "listeners"] {
            let endpoints =
                node_properties::endpoints(&self.properties, key).map_err(|error| self.failure(&error))?;
            if let Some(endpoint) = endpoints.into_iter().find(|endpoint| endpoint.name == name) {
                return Ok(endpoint);
            }
        }

        if self.properties.contains_key("listeners") {
            let message = format!(
                "listeners has no controller listener {name}; add it, or correct controller.listener.names"
            );
            return Err(self.failure(&ConfigError::at(&self.properties, "listeners", message)));
        }

        Ok(Endpoint { name, at: node_properties::HostAndPort { host: String::new(), port: 9093 } })
    }
}

//! The client of a script, from its bootstrap flags and client properties.

use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::time::Duration;

use clap::Args;
use client::{Client, ClientConfig};
use credentials::ClientProperties;
use env::machine::Machine;
use model::NodeId;
use model::properties::{self, Place, Properties, PropertiesError};

use super::{Error, warn_of_no_effect};
use crate::session::connect::Connect;

/// Kafka's `default.api.timeout.ms`.
const DEADLINE: Duration = Duration::from_secs(60);

/// The connection flags of the administrative scripts.
#[derive(Debug, Args)]
pub struct Bootstrap {
    /// Bootstrap brokers, separated by commas
    #[arg(long, value_name = "HOST:PORT")]
    pub bootstrap_server: Option<String>,
    /// A properties file with the client's TLS and SASL settings
    #[arg(long, value_name = "FILE")]
    pub command_config: Option<PathBuf>,
}

impl Bootstrap {
    /// A client of the brokers.
    pub fn client(&self, env: Machine) -> Result<Client<Machine>, Error> {
        self.client_with(env, |_| {})
    }

    /// A client of the brokers, whose config `change` adjusts.
    pub fn client_with(
        &self,
        env: Machine,
        change: impl FnOnce(&mut ClientConfig),
    ) -> Result<Client<Machine>, Error> {
        let address = self.bootstrap_server.as_deref();
        let address = address.ok_or_else(|| Error::usage("--bootstrap-server must be specified"))?;
        Settings::read(self.command_config.as_deref(), &[])?.client(env, address, change)
    }

    /// With `--bootstrap-controller`, a client of the controller `node` or else of the active one. Without, a client of
    /// the brokers.
    pub async fn client_or_controller(
        &self,
        env: Machine,
        controllers: Option<&str>,
        node: Option<NodeId>,
    ) -> Result<Client<Machine>, Error> {
        let Some(controllers) = controllers else { return self.client(env) };
        let mut settings = Settings::read(self.command_config.as_deref(), &[])?;
        let mut pinned =
            |address: &str| settings.client(env.clone(), address, |config| config.is_pinned = true);
        let quorum = pinned(controllers)?.describe_controllers().await?;
        let id = node.unwrap_or(quorum.controller_id);
        let Some((controller, _)) = quorum.brokers.iter().find(|(controller, _)| controller.id == id) else {
            return Err(Error::failed(format!(
                "{controllers} knows no controller {id}; for a broker, use --bootstrap-server"
            )));
        };

        pinned(&address(&controller.host, controller.port))
    }
}

/// `host:port`, with brackets around an IPv6 address.
pub fn address(host: &str, port: u16) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

/// Properties from a file and from `KEY=VALUE` flags, which take precedence.
#[derive(Debug, Default)]
pub struct Settings {
    properties: Properties,
    /// The keys from flags that nothing has read yet.
    unused: Vec<String>,
    file: Option<PathBuf>,
}

impl Settings {
    pub fn read(file: Option<&Path>, pairs: &[String]) -> Result<Self, Error> {
        let mut settings = Self { file: file.map(Path::to_owned), ..Self::default() };
        if let Some(path) = file {
            let read = std::fs::File::open(path).map_err(PropertiesError::from).and_then(properties::read);
            settings.properties =
                read.map_err(|error| Error::usage(format!("{}: {error}", path.display())))?;
        }

        for pair in pairs {
            let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
            properties::insert(&mut settings.properties, key, value, Place::CommandLine);
            settings.unused.push(key.to_owned());
        }
        Ok(settings)
    }

    pub fn into_properties(self) -> Properties {
        self.properties
    }

    /// All keys and their values.
    pub fn entries(&self) -> impl Iterator<Item = (&String, &String)> {
        self.properties.iter().map(|(key, property)| (key, &property.value))
    }

    /// A value with its surrounding white space, which counts in a separator.
    pub fn text(&mut self, key: &str) -> Option<String> {
        self.unused.retain(|unused| unused != key);
        self.properties.get(key).map(|property| property.untrimmed.clone())
    }

    /// A value that `parse` accepts. `form` says what it must be.
    pub fn parsed<T>(
        &mut self,
        key: &str,
        form: &str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Result<Option<T>, Error> {
        let invalid = |text: &str| Error::usage(format!("{key}={text} is not supported; it must be {form}"));
        self.text(key).map(|text| parse(text.trim()).ok_or_else(|| invalid(&text))).transpose()
    }

    pub fn number<T: FromStr>(&mut self, key: &str) -> Result<Option<T>, Error> {
        self.parsed(key, "a whole number that is not negative", |text| {
            text.parse().ok().filter(|_| !text.starts_with('-'))
        })
    }

    pub fn millis(&mut self, key: &str) -> Result<Option<Duration>, Error> {
        Ok(self.number(key)?.map(millis))
    }

    pub fn boolean(&mut self, key: &str) -> Result<Option<bool>, Error> {
        self.parsed(key, "true or false", |text| text.to_ascii_lowercase().parse().ok())
    }

    /// A switch of a formatter or reader, for which anything but `true` is false.
    pub fn is_true(&mut self, key: &str) -> Option<bool> {
        let text = self.text(key)?.trim().to_ascii_lowercase();
        if text != "true" && text != "false" {
            crate::terminal::failure::note(&format!(
                "warning: {key}={text} counts as false; write true or false"
            ));
        }
        Some(text == "true")
    }

    /// Fails if `key`, which would change what the script does, has a value.
    pub fn refuse(&mut self, key: &str, reason: &str) -> Result<(), Error> {
        match self.text(key).filter(|text| !text.trim().is_empty()) {
            Some(_) => Err(Error::usage(format!("{key} is not supported: {reason}; remove it"))),
            None => Ok(()),
        }
    }

    /// Names the properties from flags that were not read. A file may be shared with applications, so its other keys are
    /// not named.
    pub fn warn_of_unused(&self, reason: &str) {
        self.unused.iter().for_each(|key| warn_of_no_effect(&format!("the property {key}"), reason));
    }

    /// A client of the cluster at `address`, whose config `change` adjusts.
    pub fn client(
        &mut self,
        env: Machine,
        address: &str,
        change: impl FnOnce(&mut ClientConfig),
    ) -> Result<Client<Machine>, Error> {
        let properties = ClientProperties::read(&self.properties).map_err(|error| {
            Error::usage(match (&self.file, error.place) {
                (Some(path), Some(Place::Line(_))) => format!("{}: {error}", path.display()),
                _ => error.message,
            })
        })?;

        let is_login = |key: &str| {
            ["ssl.", "sasl.", "security.protocol", "client.id"].iter().any(|start| key.starts_with(start))
        };
        self.unused.retain(|key| !is_login(key));

        let request_timeout =
            self.millis("request.timeout.ms")?.unwrap_or(ClientConfig::default().request_timeout);
        let deadline = self.millis("default.api.timeout.ms")?.unwrap_or(DEADLINE.max(request_timeout));
        let backoff = self.millis("retry.backoff.ms")?;
        let metadata_age = self.millis("metadata.max.age.ms")?;
        let connect = Connect::new(vec![address.to_owned()], self.file.clone(), request_timeout);
        let client = connect.client_of(env, properties, |config| {
            config.deadline = deadline;
            config.retry_backoff_min = backoff.unwrap_or(config.retry_backoff_min);
            config.retry_backoff_max = config.retry_backoff_max.max(config.retry_backoff_min);
            config.metadata_age_max = metadata_age.unwrap_or(config.metadata_age_max);
            change(config);
        });
        client.map_err(|failure| Error::Usage(failure.message))
    }
}

/// A timeout. Java's `Long.MAX_VALUE` stands for none, and would overflow a clock.
pub fn millis(count: u64) -> Duration {
    const TEN_YEARS: Duration = Duration::from_secs(10 * 365 * 86_400);
    Duration::from_millis(count).min(TEN_YEARS)
}

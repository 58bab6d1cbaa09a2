//! The connection options shared by all commands that talk to a cluster, and the client built from them.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use client::{Client, ClientConfig};
use credentials::ClientProperties;
use env::Env;
use env::machine::Machine;
use model::properties::Properties;

use crate::failure::{CommandError, WITH_PROPERTIES, note};
use crate::time::parse_duration;

const DEFAULT_BOOTSTRAP: &str = "127.0.0.1:9092";
/// How long a step may overrun its timeout, so that it can still report its own, more precise error.
pub const GRACE: Duration = Duration::from_millis(500);
/// How long one address may take to respond before the next is tried too.
const CONNECT_STAGGER: Duration = Duration::from_millis(250);

/// The cluster's address, security settings and request timeout.
#[derive(Debug, Args)]
pub struct Connect {
    /// Bootstrap brokers, as host:port or PLAINTEXT://host:port, separated by commas [default: 127.0.0.1:9092]
    #[arg(short, long, env = "OTTLA_BOOTSTRAP", value_delimiter = ',', value_name = "HOST:PORT")]
    bootstrap_server: Vec<String>,
    /// A Kafka client's properties file with the TLS and SASL settings; its bootstrap.servers replaces the default
    #[arg(long, env = "OTTLA_COMMAND_CONFIG", value_name = "FILE")]
    command_config: Option<PathBuf>,
    /// Timeout of each call to the cluster, including retries
    #[arg(long, default_value = "30s", value_parser = parse_duration, value_name = "DURATION")]
    request_timeout: Duration,
}

impl Connect {
    /// For a command that parses these options itself.
    pub fn new(
        bootstrap_server: Vec<String>,
        command_config: Option<PathBuf>,
        request_timeout: Duration,
    ) -> Self {
        Self { bootstrap_server, command_config, request_timeout }
    }

    /// Creates the client, which connects on first use.
    pub fn client(&self, env: Machine) -> Result<Client<Machine>, CommandError> {
        self.client_with(env, |_| {})
    }

    /// Like [`Connect::client`], but lets `change` adjust the client config.
    pub fn client_with(
        &self,
        env: Machine,
        change: impl FnOnce(&mut ClientConfig),
    ) -> Result<Client<Machine>, CommandError> {
        self.client_of(env, self.properties()?, change)
    }

    /// Like [`Connect::client_with`], for a caller that has read the client properties itself.
    pub fn client_of(
        &self,
        env: Machine,
        properties: ClientProperties,
        change: impl FnOnce(&mut ClientConfig),
    ) -> Result<Client<Machine>, CommandError> {
        let mut config = ClientConfig {
            bootstrap: self.bootstrap(&properties)?,
            request_timeout: self.request_timeout,
            deadline: self.request_timeout,
            deadline_grace: Some(GRACE),
            connect_stagger: Some(CONNECT_STAGGER),
            // Commands that cover all topics need all of them in the cache.
            metadata_topics_max: usize::MAX,
            ..Default::default()
        };
        config.connection.client_id = "ottla-cli".to_owned();
        config.connection.connect_timeout = self.request_timeout.min(config.connection.connect_timeout);

        let env = properties.apply(env, &mut config).map_err(|error| self.invalid_properties(&error))?;
        change(&mut config);
        let client = Client::new(env.clone(), config).map_err(|error| {
            CommandError::usage(error.to_string(), "ottla topics list --bootstrap-server 127.0.0.1:9092")
        })?;
        env.spawn("report-slow-bootstrap", report_slow_bootstrap(client.clone()));
        Ok(client)
    }

    fn properties(&self) -> Result<ClientProperties, CommandError> {
        ClientProperties::read(&self.file()?).map_err(|error| self.invalid_properties(&error))
    }

    /// The entries of `--command-config`; none without it.
    pub fn file(&self) -> Result<Properties, CommandError> {
        let Some(path) = &self.command_config else { return Ok(Properties::default()) };
        let file = std::fs::File::open(path).map_err(|error| self.invalid_properties(&error))?;
        model::properties::read(file).map_err(|error| self.invalid_properties(&error))
    }

    /// The timeout of each call.
    #[cfg(feature = "schemas")]
    pub fn request_timeout(&self) -> Duration {
        self.request_timeout
    }

    fn invalid_properties(&self, reason: &dyn std::fmt::Display) -> CommandError {
        let path = self.command_config.as_deref().unwrap_or(Path::new("")).display();
        CommandError::usage(format!("--command-config {path}: {reason}"), "")
    }

    /// An address such as `SSL://host:port` is never contacted in plaintext.
    fn bootstrap(&self, properties: &ClientProperties) -> Result<Vec<String>, CommandError> {
        let mut addresses = self.bootstrap_server.clone();
        if addresses.is_empty() {
            addresses.push(properties.bootstrap_servers.as_deref().unwrap_or(DEFAULT_BOOTSTRAP).to_owned());
        }

        let is_secured = properties.tls.is_some() || properties.sasl.is_some();
        let names_protocol = |address: &&String| {
            let listener =
                address.split_once("://").map_or(String::new(), |(listener, _)| listener.to_uppercase());
            ["SSL", "TLS", "SASL"].iter().any(|protocol| listener.contains(protocol))
        };

        match addresses.iter().find(names_protocol).filter(|_| self.command_config.is_none() && !is_secured) {
            Some(address) => Err(CommandError::usage(
                format!("bootstrap address '{address}' needs TLS or SASL, but --command-config is not given"),
                WITH_PROPERTIES,
            )),
            None => Ok(addresses),
        }
    }
}

/// Describes what an interrupted call was waiting for: `subject`, and the last error that the client retried.
pub fn waiting_for(client: &Client<Machine>, subject: &str) -> String {
    match client.last_retried_error() {
        Some(error) => format!("still waiting for {subject}; last error: {error}"),
        None => format!("still waiting for {subject}"),
    }
}

/// Prints the bootstrap addresses if no broker has responded after a second.
async fn report_slow_bootstrap(client: Client<Machine>) {
    const DELAY: Duration = Duration::from_secs(1);
    client.env().sleep(DELAY).await;
    if client.metadata().brokers.is_empty() {
        let config = client.config();
        note(&format!("waiting for {}, up to {:?}", config.bootstrap.join(","), config.deadline));
    }
}

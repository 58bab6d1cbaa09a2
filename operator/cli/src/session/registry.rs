//! The options that name a schema registry, and its errors as failures.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use local::shell::quote;
use registry_client::{Config, Error, Registry, Version, code};

use crate::session::connect::{Access, Connect};
use crate::session::profiles::forwarding;
use crate::session::{announce, login};
use crate::terminal::failure::CommandError;
use crate::terminal::time::parse_duration;

/// The registry's address, for a command that also talks to the cluster.
#[derive(Debug, Args)]
pub struct RegistryUrl {
    /// The schema registry's URLs, separated by commas [default: schema.registry.url of --command-config, or
    /// http://127.0.0.1:8081]
    // A URL may have a password, so the help does not show the variable's value.
    #[arg(long, env = "OTTLA_SCHEMA_REGISTRY", hide_env_values = true, value_name = "URL")]
    schema_registry: Option<String>,
}

impl RegistryUrl {
    /// Creates the client, with the properties and the timeout of `connect`.
    pub async fn client(&self, connect: &Connect) -> Result<Registry, CommandError> {
        let selection = connect.selection()?;
        let mut properties = selection.properties.clone();
        selection.apply_registry_url(self.schema_registry.as_deref(), &mut properties);

        let url = login::get(&properties, "schema.registry.url");
        if let (None, Some(name)) = (url, &selection.profile) {
            let message = format!(
                "profile '{name}' has no schema registry: add --schema-registry URL, here or to the profile"
            );
            return Err(CommandError::usage(message, ""));
        }

        // What precedes an `@` is a login.
        let address = url.and_then(|url| url.rsplit('@').next()).unwrap_or("http://127.0.0.1:8081");
        let is_from_profile = url == login::get(&selection.properties, "schema.registry.url");
        let target = if is_from_profile { selection.describe(address) } else { address.to_owned() };

        forwarding::redirect_registry(&mut properties, connect.request_timeout()).await?;
        let lookup = |key: &str| properties.get(key).map(|property| property.value.clone());
        let registry = Registry::new(Config::read(None, &lookup, connect.request_timeout())?)?;

        announce::target("schema registry", &target);
        Ok(registry)
    }
}

/// The connection options of a command that talks only to the registry.
#[derive(Debug, Args)]
pub struct RegistryConnect {
    #[command(flatten)]
    url: RegistryUrl,
    /// A Kafka client's properties file with the schema.registry.* and basic.auth.* settings
    #[arg(long, env = "OTTLA_COMMAND_CONFIG", value_name = "FILE")]
    command_config: Option<PathBuf>,
    /// The saved address and login to use; see `ottla profiles` [env: OTTLA_PROFILE]
    #[arg(long, value_name = "NAME", value_parser = crate::session::profiles::valid_name)]
    profile: Option<String>,
    /// Timeout of each call to the schema registry
    #[arg(long, default_value = "30s", value_parser = parse_duration, value_name = "DURATION")]
    request_timeout: Duration,
}

impl RegistryConnect {
    /// Creates the client, which connects with each call.
    pub async fn client(&self) -> Result<Registry, CommandError> {
        let access = Access { profile: self.profile.clone(), ..Access::default() };
        let connect = Connect::new(Vec::new(), self.command_config.clone(), self.request_timeout);
        self.url.client(&connect.with_access(access)).await
    }
}

impl From<Error> for CommandError {
    fn from(error: Error) -> Self {
        let message = error.to_string();
        match error {
            Error::Config(_) => Self::usage(message, ""),
            Error::Timeout { .. } => Self::timeout(message, ""),
            Error::Unreachable { .. } | Error::Malformed { .. } => {
                Self::new(message, "ottla schemas list --schema-registry URL")
            }
            Error::Refused { status: 401, .. } => Self::new(
                format!("{message}; set basic.auth.user.info=USER:PASSWORD in the properties file"),
                "ottla schemas list --command-config FILE",
            ),
            Error::Refused { .. } | Error::Unusable(_) => Self::new(message, ""),
        }
    }
}

/// Converts the error of a call about `subject`, with a hint if it or its version does not exist.
pub fn about(subject: &str) -> impl Fn(Error) -> CommandError {
    move |error| match error.code() {
        Some(code::SUBJECT_NOT_FOUND) => CommandError::new(error.to_string(), "ottla schemas list --deleted"),
        Some(code::VERSION_NOT_FOUND) => CommandError::new(
            format!("subject {subject}: {error}"),
            format!("ottla schemas versions {} --deleted", quote(subject)),
        ),
        _ => error.into(),
    }
}

/// Splits `SUBJECT@VERSION`. Without a version it is the latest; a subject may contain `@`.
pub fn split_version(text: &str) -> Result<(&str, Version), String> {
    match text.rsplit_once('@') {
        Some((subject, version)) if version == "latest" || version.parse::<i64>().is_ok() => {
            Ok((subject, version.parse()?))
        }
        _ => Ok((text, Version::Latest)),
    }
}

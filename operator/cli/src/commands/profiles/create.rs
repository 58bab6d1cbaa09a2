//! `ottla profiles create`. A profile works from any directory, and is checked without contacting its brokers.

use std::path::PathBuf;

use clap::{ArgGroup, Args};
use env::machine::Machine;
use model::properties::{self, Properties};
use plan::objects::secret::{CLIENT_PROPERTIES, Secret};

use crate::session::connect::{self, Connect};
use crate::session::kubectl::Kubectl;
use crate::session::login::{self, Login};
use crate::session::profiles::{Store, forwarding, valid_name};
#[cfg(feature = "sign-in")]
use crate::session::sign_in::{self, SignInOptions};
use crate::terminal::failure::{CommandError, CommandResult, note};

/// Create a profile from options, from a properties file, or from the Secret of a KafkaUser.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("source").required(true).multiple(true))]
#[command(mut_arg("namespace", |namespace| namespace.requires("from_user")))]
#[command(mut_arg("context", |context| context.requires("from_user")))]
#[cfg_attr(feature = "sign-in", command(mut_arg("sign_in_issuer", |issuer| issuer.conflicts_with("sasl_username"))))]
#[command(after_help = "Examples:
  ottla profiles create staging --from-user shop --namespace kafka
  ottla profiles create prod -b kafka.example.com:9094 --tls-ca ca.crt --sasl-username shop
  ottla profiles create team -b kafka.example.com:9094 --tls --sign-in-issuer https://id.example.com --sign-in-client-id ottla
  ottla profiles create cloud --command-config client.properties --use")]
pub struct Create {
    /// The profile's name
    #[arg(value_parser = valid_name)]
    name: String,
    /// Bootstrap brokers, as host:port, separated by commas
    #[arg(short, long, value_delimiter = ',', value_name = "HOST:PORT", group = "source")]
    bootstrap_server: Vec<String>,
    /// Copy a Kafka client's properties file
    #[arg(long, value_name = "FILE", group = "source")]
    command_config: Option<PathBuf>,
    /// Copy the Secret of this KafkaUser, with kubectl
    #[arg(long, value_name = "NAME", group = "source", conflicts_with = "command_config")]
    from_user: Option<String>,
    #[command(flatten)]
    kubectl: Kubectl,
    /// The schema registry's URLs, separated by commas
    #[arg(long, value_name = "URL")]
    schema_registry: Option<String>,
    /// Replace the profile if it exists
    #[arg(long)]
    replace: bool,
    /// Make it the default profile
    #[arg(long = "use")]
    becomes_default: bool,
    #[command(flatten)]
    login: Login,
    #[cfg(feature = "sign-in")]
    #[command(flatten)]
    sign_in: SignInOptions,
}

pub async fn run(env: Machine, store: &Store, args: &Create) -> CommandResult {
    let name = &args.name;
    let path = store.path(name)?;
    if path.exists() && !args.replace {
        let message = format!("profile '{name}' exists: add --replace, or choose another name");
        return Err(CommandError::new(message, "ottla profiles list"));
    }

    let properties = args.properties().await?;
    if login::get(&properties, "bootstrap.servers").is_none() {
        let message = "the properties have no bootstrap.servers: add --bootstrap-server HOST:PORT";
        return Err(CommandError::usage(message, ""));
    }
    let first_command = check(env, store, name, properties.clone())?;

    #[cfg(feature = "sign-in")]
    sign_in::saved::end_before_removal(name).await?;
    store.write(name, &properties)?;
    note(&format!("saved profile '{name}' in {}", path.display()));
    if args.becomes_default {
        return super::set_default(store, Some(name));
    }
    note(&format!("Try: ottla {first_command} --profile {name}"));
    Ok(0)
}

/// Checks that a client can be created, and returns the command to try first.
#[cfg_attr(not(feature = "sign-in"), expect(unused_variables, unused_mut))]
fn check(
    env: Machine,
    store: &Store,
    name: &str,
    mut properties: Properties,
) -> Result<&'static str, CommandError> {
    #[cfg(feature = "sign-in")]
    if sign_in::settings(name, &properties)?.is_some() {
        sign_in::saved::point_at_access_token(store, name, &mut properties)?;
        return Connect::check_profile(env, name, properties).map(|()| "login");
    }
    Connect::check_profile(env, name, properties).map(|()| "topics list")
}

impl Create {
    async fn properties(&self) -> Result<Properties, CommandError> {
        let mut properties = match (&self.from_user, &self.command_config) {
            (Some(user), _) => self.read_secret(user).await?,
            (None, Some(path)) => connect::read_command_config(path)?,
            (None, None) => Properties::new(),
        };
        make_paths_absolute(&mut properties);
        self.login.apply(&mut properties)?;
        #[cfg(feature = "sign-in")]
        self.sign_in.apply(&mut properties)?;

        if !self.bootstrap_server.is_empty() {
            login::set(&mut properties, "bootstrap.servers", &self.bootstrap_server.join(","));
        }
        if let Some(url) = &self.schema_registry {
            login::set(&mut properties, "schema.registry.url", url);
        }
        if self.from_user.is_some() {
            forwarding::enable_if_needed(&mut properties, &self.kubectl).await?;
        }
        Ok(properties)
    }

    async fn read_secret(&self, user: &str) -> Result<Properties, CommandError> {
        let unusable = |reason: &str| {
            let message = format!("cannot use the Secret of KafkaUser '{user}': {reason}");
            CommandError::new(message, "kubectl get kafkausers.ottla.dev --all-namespaces")
        };

        let object = self.kubectl.get(&[&format!("secret/{user}")]).await.map_err(|failure| {
            if failure.message.contains("(NotFound)") {
                unusable(
                    "it is not in this namespace; only a ready user with a password or a certificate has one",
                )
            } else {
                failure
            }
        })?;

        let secret = Secret::from_json(&object);
        let Some(bytes) = secret.data.get(CLIENT_PROPERTIES) else {
            return Err(unusable("it has no client.properties, so Ottla's operator has not written it"));
        };
        properties::parse(bytes).map_err(|error| unusable(&format!("{CLIENT_PROPERTIES}: {error}")))
    }
}

fn make_paths_absolute(properties: &mut Properties) {
    for (key, property) in properties {
        let is_path = key.ends_with(".location") || key.ends_with(".file");
        if is_path && let Ok(path) = std::path::absolute(&property.value) {
            property.value = path.display().to_string();
            property.untrimmed = property.value.clone();
        }
    }
}

//! `ottla login`: signs a person in for a profile, and checks that its brokers accept the token.

mod loopback;

use std::time::Duration;

use admin::terminal::printable;
use clap::Args;
use client::ClientError;
use env::machine::Machine;
use sign_in::{Provider, Settings, SignInError, Tokens};

use crate::session::connect::{Access, Connect, ambient_profile};
use crate::session::profiles::{Store, valid_name};
use crate::session::sign_in::saved::SavedSignIn;
use crate::terminal::failure::{CommandError, CommandResult, note};
use crate::terminal::time::parse_duration;

/// Sign in at the identity provider of a profile, in a browser.
///
/// Later commands use the saved tokens and refresh them. `ottla profiles create` with --sign-in-issuer makes such a profile.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ottla login --profile prod
  ottla login --device")]
pub struct Login {
    #[command(flatten)]
    profile: ProfileChoice,
    /// Print a code to enter in a browser on any machine
    #[arg(long)]
    device: bool,
    /// The port of 127.0.0.1 to which the provider redirects the browser [default: any free port]
    #[arg(long, conflicts_with = "device")]
    port: Option<u16>,
    /// Only print the URL, and do not open a browser
    #[arg(long)]
    no_open: bool,
    /// How long to wait for the sign-in
    #[arg(long, default_value = "10m", value_parser = parse_duration, value_name = "DURATION")]
    timeout: Duration,
    /// Timeout of each call to the cluster, including retries
    #[arg(long, default_value = "30s", value_parser = parse_duration, value_name = "DURATION")]
    request_timeout: Duration,
}

/// The profile of `login` and `logout`.
#[derive(Debug, Args)]
pub struct ProfileChoice {
    /// The profile [default: that of `ottla profiles use`] [env: OTTLA_PROFILE]
    #[arg(long, value_name = "NAME", value_parser = valid_name)]
    profile: Option<String>,
}

impl ProfileChoice {
    /// The profile's name, and its provider.
    pub fn read(&self, store: &Store) -> Result<(String, Settings), CommandError> {
        let name = match &self.profile {
            Some(name) => Some(name.clone()),
            None => ambient_profile()?,
        };
        let Some(name) = name else {
            return Err(CommandError::usage(
                "no profile is chosen: add --profile NAME",
                "ottla profiles list",
            ));
        };

        let Some(settings) = crate::session::sign_in::settings(&name, &store.read(&name)?)? else {
            let message = format!(
                "profile '{name}' has no identity provider: create it with --sign-in-issuer and --sign-in-client-id"
            );
            return Err(CommandError::usage(message, "ottla profiles create --help"));
        };
        Ok((name, settings))
    }
}

pub async fn run(env: Machine, args: Login) -> CommandResult {
    let store = Store::locate()?;
    let (name, settings) = args.profile.read(&store)?;
    let provider = Provider::discover(&settings).await?;

    let tokens = tokio::time::timeout(args.timeout, args.sign_in(provider)).await.map_err(|_| {
        let message = format!("the sign-in was not completed within {:?}", args.timeout);
        CommandError::timeout(message, format!("ottla login --profile {name} --device"))
    })??;
    SavedSignIn::new(store, &name, settings).replace(&tokens)?;
    if tokens.refresh.is_none() {
        note(&format!(
            "warning: the provider gave no refresh token, so the sign-in ends in {:?}; the profile may need \
             --sign-in-scope offline_access",
            tokens.lifetime
        ));
    }

    let access = Access { profile: Some(name.clone()), ..Access::default() };
    let client = Connect::new(Vec::new(), None, args.request_timeout).with_access(access).client(env)?;
    let unconfirmed = |error: ClientError| {
        let failure = CommandError::from(error);
        let message = format!("saved the tokens, but cannot log in to the cluster: {}", failure.message);
        CommandError { message, next: format!("ottla whoami --profile {name}"), ..failure }
    };
    client.refresh().await.map_err(unconfirmed)?;

    // Only Ottla's brokers report the principal.
    match client.describe_session().await {
        Ok(session) => note(&format!("profile '{name}' is signed in as {}", printable(&session.principal))),
        Err(_) => note(&format!("profile '{name}' is signed in")),
    }
    Ok(0)
}

impl Login {
    async fn sign_in(&self, provider: Provider) -> Result<Tokens, CommandError> {
        if !self.device {
            return loopback::sign_in(&provider, self).await;
        }

        let attempt = provider.start_on_device().await?;
        note(&format!(
            "Open {} and enter the code {}",
            printable(attempt.url()),
            printable(attempt.user_code())
        ));
        Ok(provider.finish_on_device(&attempt).await?)
    }
}

impl From<SignInError> for CommandError {
    fn from(error: SignInError) -> Self {
        Self::new(printable(&error.to_string()), "")
    }
}

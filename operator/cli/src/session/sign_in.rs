//! Signing in at an identity provider: its options, and the tokens that `ottla login` saves for a profile.

pub mod saved;

use std::path::PathBuf;

use clap::Args;
use model::properties::Properties;
use sign_in::{CA_KEY, CLIENT_ID_KEY, ISSUER_KEY, SCOPES_KEY, Settings};

use crate::session::login;
use crate::terminal::failure::CommandError;

const HEADING: &str = "Sign-in";
const MECHANISM: &str = "OAUTHBEARER";

/// The identity provider. The options become client properties.
#[derive(Debug, Args)]
pub struct SignInOptions {
    /// Sign in at this OpenID Connect provider
    #[arg(long, value_name = "URL", requires = "sign_in_client_id", help_heading = HEADING)]
    sign_in_issuer: Option<String>,
    /// The id of a public client of that provider
    #[arg(long, value_name = "ID", requires = "sign_in_issuer", help_heading = HEADING)]
    sign_in_client_id: Option<String>,
    /// A scope to request besides openid; may be repeated
    #[arg(long, value_name = "NAME", requires = "sign_in_issuer", help_heading = HEADING)]
    sign_in_scope: Vec<String>,
    /// Verify the provider with the CA certificates in this PEM file
    #[arg(long, value_name = "FILE", requires = "sign_in_issuer", help_heading = HEADING)]
    sign_in_ca: Option<PathBuf>,
}

impl SignInOptions {
    /// Whether the options are given.
    #[cfg(feature = "console")]
    pub fn is_given(&self) -> bool {
        self.sign_in_issuer.is_some()
    }

    /// Writes the options into `properties`, in place of any other SASL login.
    pub fn apply(&self, properties: &mut Properties) -> Result<(), CommandError> {
        let (Some(issuer), Some(client_id)) = (&self.sign_in_issuer, &self.sign_in_client_id) else {
            return Ok(());
        };

        let protocol = login::get(properties, "security.protocol").unwrap_or_default().to_uppercase();
        let protocol = if protocol.contains("SSL") { "SASL_SSL" } else { "SASL_PLAINTEXT" };
        properties.retain(|key, _| !key.starts_with("sasl.") && key != SCOPES_KEY && key != CA_KEY);
        login::set(properties, "security.protocol", protocol);
        login::set(properties, "sasl.mechanism", MECHANISM);

        login::set(properties, ISSUER_KEY, issuer);
        login::set(properties, CLIENT_ID_KEY, client_id);
        if !self.sign_in_scope.is_empty() {
            login::set(properties, SCOPES_KEY, &self.sign_in_scope.join(" "));
        }
        if let Some(path) = &self.sign_in_ca {
            login::set(properties, CA_KEY, &login::read_pem("--sign-in-ca", path)?);
        }

        read(properties).map(drop).map_err(|reason| {
            let reason = reason.replace(ISSUER_KEY, "--sign-in-issuer");
            CommandError::usage(reason.replace(CLIENT_ID_KEY, "--sign-in-client-id"), "")
        })
    }
}

/// The provider of a profile; `None` if it logs in otherwise.
pub fn settings(profile: &str, properties: &Properties) -> Result<Option<Settings>, CommandError> {
    if login::get(properties, "sasl.mechanism") != Some(MECHANISM) {
        return Ok(None);
    }
    read(properties).map_err(|reason| CommandError::usage(format!("profile '{profile}': {reason}"), ""))
}

fn read(properties: &Properties) -> Result<Option<Settings>, String> {
    let lookup = |key: &str| login::get(properties, key).map(str::to_owned);
    Settings::read(&lookup).map_err(|error| format!("{}: {}", error.key, error.reason))
}

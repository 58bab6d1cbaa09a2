//! The options for TLS and SASL. They become Kafka client properties, which replace those of a file or a profile.
//!
//! No option takes a password, because other users of the machine can read a command line.

use std::io::{IsTerminal, Read};
use std::path::{Path, PathBuf};

use clap::Args;
use model::properties::{self, Place, Properties};

use crate::terminal::failure::CommandError;

const PASSWORD_VARIABLE: &str = "OTTLA_SASL_PASSWORD";
const HEADING: &str = "Login";

/// The options for TLS and SASL.
#[derive(Clone, Debug, Default, Args)]
pub struct Login {
    /// Log in as this user. The password comes from --sasl-password-file, OTTLA_SASL_PASSWORD or a prompt
    #[arg(long, value_name = "NAME", help_heading = HEADING)]
    sasl_username: Option<String>,
    /// A file with that user's password on one line
    #[arg(long, value_name = "FILE", requires = "sasl_username", help_heading = HEADING)]
    sasl_password_file: Option<PathBuf>,
    /// The SASL mechanism [default: SCRAM-SHA-512]
    #[arg(long, value_name = "NAME", requires = "sasl_username", help_heading = HEADING)]
    #[arg(value_parser = ["SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN"], ignore_case = true)]
    sasl_mechanism: Option<String>,
    /// Use TLS, and trust the system's root certificates
    #[arg(long, help_heading = HEADING)]
    tls: bool,
    /// Use TLS, and trust the CA certificates in this PEM file
    #[arg(long, value_name = "FILE", help_heading = HEADING)]
    tls_ca: Option<PathBuf>,
    /// Use TLS, and present the certificate chain in this PEM file
    #[arg(long, value_name = "FILE", requires = "tls_client_key", help_heading = HEADING)]
    tls_client_cert: Option<PathBuf>,
    /// The private key of that certificate, in a PEM file
    #[arg(long, value_name = "FILE", requires = "tls_client_cert", help_heading = HEADING)]
    tls_client_key: Option<PathBuf>,
}

impl Login {
    /// Whether any option is given.
    pub fn is_given(&self) -> bool {
        self.sasl_username.is_some() || self.requests_tls()
    }

    /// Writes the options into `properties`. TLS or SASL that these already have is never turned off.
    pub fn apply(&self, properties: &mut Properties) -> Result<(), CommandError> {
        if !self.is_given() {
            return Ok(());
        }

        let protocol = get(properties, "security.protocol").unwrap_or_default().to_uppercase();
        let transport = if self.requests_tls() || protocol.contains("SSL") { "SSL" } else { "PLAINTEXT" };
        let prefix = if self.sasl_username.is_some() || protocol.contains("SASL") { "SASL_" } else { "" };
        set(properties, "security.protocol", &format!("{prefix}{transport}"));

        if let Some(path) = &self.tls_ca {
            properties.retain(|key, _| !key.starts_with("ssl.truststore."));
            set(properties, "ssl.truststore.type", "PEM");
            set(properties, "ssl.truststore.certificates", &read_pem("--tls-ca", path)?);
        }

        if let (Some(chain), Some(key)) = (&self.tls_client_cert, &self.tls_client_key) {
            properties.retain(|key, _| !key.starts_with("ssl.key"));
            set(properties, "ssl.keystore.type", "PEM");
            set(properties, "ssl.keystore.certificate.chain", &read_pem("--tls-client-cert", chain)?);
            set(properties, "ssl.keystore.key", &read_pem("--tls-client-key", key)?);
        }

        match &self.sasl_username {
            Some(user) => self.apply_password(user, properties),
            None => Ok(()),
        }
    }

    fn requests_tls(&self) -> bool {
        self.tls || self.tls_ca.is_some() || self.tls_client_cert.is_some()
    }

    fn apply_password(&self, user: &str, properties: &mut Properties) -> Result<(), CommandError> {
        let takes_password = |mechanism: &&str| *mechanism == "PLAIN" || mechanism.starts_with("SCRAM-");
        let configured = get(properties, "sasl.mechanism").filter(takes_password);
        let mechanism =
            self.sasl_mechanism.as_deref().or(configured).unwrap_or("SCRAM-SHA-512").to_uppercase();
        let jaas_config = plan::kinds::users::jaas_config(&mechanism, user, &self.password(user)?);

        properties.retain(|key, _| !key.starts_with("sasl."));
        set(properties, "sasl.mechanism", &mechanism);
        set(properties, "sasl.jaas.config", &jaas_config);
        Ok(())
    }

    fn password(&self, user: &str) -> Result<String, CommandError> {
        if let Some(path) = &self.sasl_password_file {
            return match crate::session::password::read_password(path) {
                Ok(password) => Ok(password.expose().to_owned()),
                Err(reason) => Err(CommandError::usage(format!("--sasl-password-file: {reason}"), "")),
            };
        }
        if let Some(password) = crate::session::variables::variable(PASSWORD_VARIABLE) {
            return Ok(password);
        }

        let missing = || {
            let message = format!(
                "--sasl-username needs a password: add --sasl-password-file FILE, or set {PASSWORD_VARIABLE}"
            );
            CommandError::usage(message, "")
        };
        if !std::io::stderr().is_terminal() {
            return Err(missing());
        }
        match rpassword::prompt_password(format!("Password of {user}: ")) {
            Ok(password) if !password.is_empty() => Ok(password),
            _ => Err(missing()),
        }
    }
}

/// The value of a key, unless it is missing or empty.
pub fn get<'a>(properties: &'a Properties, key: &str) -> Option<&'a str> {
    properties.get(key).map(|property| property.value.as_str()).filter(|value| !value.is_empty())
}

/// Sets a key from the command line.
pub fn set(properties: &mut Properties, key: &str, value: &str) {
    properties::insert(properties, key, value, Place::CommandLine);
}

/// The text of the PEM file that `option` names.
pub fn read_pem(option: &str, path: &Path) -> Result<String, CommandError> {
    let invalid = |reason: &dyn std::fmt::Display| {
        CommandError::usage(format!("{option} {}: {reason}", path.display()), "")
    };

    let mut bytes = Vec::new();
    let file = std::fs::File::open(path).map_err(|error| invalid(&error))?;
    file.take(properties::BYTES_MAX as u64 + 1).read_to_end(&mut bytes).map_err(|error| invalid(&error))?;
    if bytes.len() > properties::BYTES_MAX {
        return Err(invalid(&"it is larger than 1 MiB; name a file with only the certificates or the key"));
    }

    match credentials::text::decode(&bytes) {
        Ok(text) if text.contains("-----BEGIN ") => Ok(text),
        _ => Err(invalid(
            &"it is not in PEM format; name a PKCS#12 or JKS store in the file of --command-config",
        )),
    }
}

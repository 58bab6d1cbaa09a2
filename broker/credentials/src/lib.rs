//! Turns Kafka's `ssl.*` and `sasl.*` keys into working credentials on this machine, and keeps them current.
//!
//! The broker, the command line and the agent read the same keys through it. No error or log line shows a secret.

mod aws;
mod client_properties;
mod endpoint;
mod file;
mod jaas_file;
mod jvm_options;
mod jwks;
mod kerberos;
mod login;
mod oauth;
mod options;
mod password;
mod serials;
#[cfg(test)]
mod tests;
pub mod text;
mod tls;
mod tokens;

pub use aws::AwsSettings;
pub use client_properties::ClientProperties;
pub use endpoint::Endpoint;
pub use file::read as read_small_file;
pub use jaas_file::JaasFile;
pub use jwks::JwksSettings;
pub use kerberos::{KerberosSettings, KeytabSource, ListenerKeytab};
pub use login::{client_login, jaas_entry};
pub use password::{PASSWORD_BYTES_MAX, password_in};
pub use serials::RefusedSerials;
pub use tls::{KEY_LOCATION, ReloadingTls, SharedTls, TlsSettings};

/// Finds the value of a key such as `ssl.keystore.location`. A broker also looks under its listener's prefix.
pub type Lookup<'a> = &'a dyn Fn(&str) -> Option<String>;

/// A key whose value is wrong or missing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyError {
    /// The key, without a listener's prefix.
    pub key: &'static str,
    /// What is wrong, and what to do.
    pub reason: String,
}

impl KeyError {
    /// An error about `key`.
    pub fn new(key: &'static str, reason: impl Into<String>) -> Self {
        Self { key, reason: reason.into() }
    }
}

/// The value of a key, unless it is empty.
fn given(lookup: Lookup<'_>, key: &str) -> Option<String> {
    lookup(key).filter(|value| !value.is_empty())
}

/// The value of one of this process's environment variables.
fn process_variable(name: &str) -> Option<String> {
    std::env::var(name).ok()
}

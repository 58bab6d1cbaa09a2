//! At which identity providers the clusters of each namespace may sign people in.
//!
//! A sign-in sends the person's access token to the cluster's brokers. On a shared console, whoever may create a
//! `KafkaCluster` could otherwise name the company's provider in it, and collect tokens that other clusters accept.

use std::str::FromStr;

/// The identity providers that a `KafkaCluster` may name for the console.
#[derive(Clone, Debug)]
pub enum Providers {
    /// The person who started the console has chosen its clusters.
    Any,
    /// Only these, each for one namespace.
    Granted(Vec<ProviderGrant>),
}

/// Lets the clusters of one namespace sign people in at one provider. Written as `NAMESPACE=ISSUER`.
#[derive(Clone, Debug)]
pub struct ProviderGrant {
    namespace: String,
    issuer: String,
}

impl Providers {
    /// The issuer is compared as text, as the `iss` of a token is.
    pub(crate) fn allow(&self, namespace: &str, issuer: &str) -> bool {
        match self {
            Self::Any => true,
            Self::Granted(grants) => grants.iter().any(|it| it.namespace == namespace && it.issuer == issuer),
        }
    }
}

impl FromStr for ProviderGrant {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (namespace, issuer) = text.split_once('=').unwrap_or_default();
        if namespace.is_empty() || !(issuer.starts_with("https://") || issuer.starts_with("http://")) {
            return Err("write it as NAMESPACE=ISSUER, such as kafka=https://id.example.com/realms/company");
        }
        Ok(Self { namespace: namespace.to_owned(), issuer: issuer.to_owned() })
    }
}

//! The keys of a listener for ServiceAccounts.
//!
//! The API server's issuer and signing keys are in a file that the broker reloads, so a change of either restarts no pod.

use api::{KafkaCluster, Listener};
use serde::{Deserialize, Serialize};

use crate::{ListenerFile, ListenerPaths};

/// How a listener validates the tokens of ServiceAccounts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ServiceAccounts {
    /// The audience that a token must have.
    pub audience: String,
    /// Replaces the issuer in [`ListenerFile::SigningKeys`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    issuer: Option<String>,
    /// Replaces that file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    jwks_url: Option<String>,
    /// Whether [`ListenerFile::JwksCas`] verifies that URL.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    has_ca: bool,
}

impl ServiceAccounts {
    /// `None` for a listener with another authentication.
    pub(crate) fn from_listener(cluster: &KafkaCluster, listener: &Listener) -> Option<Self> {
        let authentication = listener.service_accounts()?;
        Some(Self {
            audience: cluster.token_audience(listener)?,
            issuer: authentication.issuer.clone(),
            jwks_url: authentication.jwks_url.clone(),
            has_ca: authentication.ca.is_some(),
        })
    }

    /// Takes the issuer and the keys from [`ListenerFile::SigningKeys`], whatever the resource says.
    pub fn use_key_file(&mut self) {
        self.issuer = None;
        self.jwks_url = None;
        self.has_ca = false;
    }

    /// The file that the broker needs to get the keys.
    pub(crate) fn file(&self) -> Option<ListenerFile> {
        if self.jwks_url.is_none() {
            return Some(ListenerFile::SigningKeys);
        }
        self.has_ca.then_some(ListenerFile::JwksCas)
    }

    /// The listener's keys, without their prefix.
    pub(crate) fn entries(&self, listener: &str, paths: &ListenerPaths) -> Vec<(&'static str, String)> {
        let key_file = || format!("file:{}", paths.file(listener, ListenerFile::SigningKeys));
        let mut entries = vec![
            ("ottla.sasl.oauthbearer.service.accounts", "true".to_owned()),
            ("sasl.oauthbearer.jwks.endpoint.url", self.jwks_url.clone().unwrap_or_else(key_file)),
            ("sasl.oauthbearer.expected.audience", self.audience.clone()),
        ];

        if let Some(issuer) = &self.issuer {
            entries.push(("sasl.oauthbearer.expected.issuer", issuer.clone()));
        }
        if self.has_ca {
            let path = paths.file(listener, ListenerFile::JwksCas);
            entries.push(("ottla.sasl.oauthbearer.jwks.truststore.location", path));
        }
        entries
    }
}

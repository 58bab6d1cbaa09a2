//! Signing in to the console at the identity provider of a listener, and its rules.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{KafkaClusterSpec, ListenerAuthentication, ListenerAuthenticationType};
use crate::Violation;
use crate::rule::{Rule, check};

/// The client with which the console signs people in at the listener's issuer, by OpenID Connect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SignIn {
    /// Id of a public client that may redirect to the path `/sign-in` of the console.
    #[schemars(length(min = 1, max = 256))]
    pub client_id: String,
    /// The scopes to request besides `openid`, such as `offline_access`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16), inner(length(min = 1, max = 256)), extend("x-kubernetes-list-type" = "set"))]
    pub scopes: Vec<String>,
    /// The CA certificates that verify the issuer, in PEM format, instead of the public roots. The console may not
    /// read what `ca` names.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 16384))]
    pub ca_certificates: Option<String>,
}

pub(super) const AUTHENTICATION: &[Rule<ListenerAuthentication>] = &[
    Rule {
        field: "signIn",
        message: "people can sign in only at a listener of type oauth whose issuer is an https:// or http:// URL",
        cel: "!has(self.signIn) || self.type == 'oauth' && has(self.issuer) && \
              (self.issuer.startsWith('https://') || self.issuer.startsWith('http://'))",
        holds: |authentication| {
            let issuer = authentication.issuer.as_deref().unwrap_or_default();
            let is_url = issuer.starts_with("https://") || issuer.starts_with("http://");
            authentication.sign_in.is_none()
                || authentication.kind == ListenerAuthenticationType::OAuth && is_url
        },
    },
    Rule {
        field: "signIn",
        message: "caCertificates takes the certificates themselves in PEM format, without a private key",
        cel: "!has(self.signIn) || !has(self.signIn.caCertificates) || \
              self.signIn.caCertificates.contains('BEGIN CERTIFICATE') && !self.signIn.caCertificates.contains('PRIVATE KEY')",
        holds: |authentication| {
            let pem = authentication.sign_in.as_ref().and_then(|sign_in| sign_in.ca_certificates.as_ref());
            pem.is_none_or(|pem| pem.contains("BEGIN CERTIFICATE") && !pem.contains("PRIVATE KEY"))
        },
    },
];

/// Adds the violations.
pub(super) fn check_spec(spec: &KafkaClusterSpec, violations: &mut Vec<Violation>) {
    for (index, listener) in spec.listeners.iter().enumerate() {
        if let Some(authentication) = &listener.authentication {
            let path = format!("spec.listeners[{index}].authentication");
            check(AUTHENTICATION, &path, authentication, violations);
        }
    }
}

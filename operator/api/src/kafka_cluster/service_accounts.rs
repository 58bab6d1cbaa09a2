//! Listeners at which pods log in with the tokens of their ServiceAccounts, and their rules.

use super::{KafkaClusterSpec, Listener, ListenerAuthentication, ListenerAuthenticationType};
use crate::rule::{Rule, check};
use crate::{KafkaCluster, Violation};

impl KafkaCluster {
    /// The audience that tokens must have at `listener`, if it is for ServiceAccounts.
    pub fn token_audience(&self, listener: &Listener) -> Option<String> {
        let given = listener.service_accounts()?.audience.clone();
        let namespace = self.metadata.namespace.as_deref().unwrap_or("default");

        Some(given.unwrap_or_else(|| format!("ottla.dev/{namespace}/{}", self.metadata.name)))
    }
}

impl KafkaClusterSpec {
    /// Whether a listener is for ServiceAccounts.
    pub fn accepts_service_accounts(&self) -> bool {
        self.listeners.iter().any(|listener| listener.service_accounts().is_some())
    }
}

impl Listener {
    /// The listener's authentication, if its type is `service-account`.
    pub fn service_accounts(&self) -> Option<&ListenerAuthentication> {
        let authentication = self.authentication.as_ref()?;
        (authentication.kind == ListenerAuthenticationType::ServiceAccount).then_some(authentication)
    }

    /// Whether the listener verifies tokens with the operator's copy of the API server's keys.
    pub fn uses_api_server_keys(&self) -> bool {
        self.service_accounts().is_some_and(|authentication| authentication.jwks_url.is_none())
    }
}

pub(super) const AUTHENTICATION: &[Rule<ListenerAuthentication>] = &[
    Rule {
        field: "jwksUrl",
        message: "keys from a URL do not name their issuer: set issuer too, or remove jwksUrl to use the keys of this \
                  Kubernetes cluster",
        cel: "self.type != 'service-account' || !has(self.jwksUrl) || has(self.issuer)",
        holds: |authentication| {
            authentication.kind != ListenerAuthenticationType::ServiceAccount
                || authentication.jwks_url.is_none()
                || authentication.issuer.is_some()
        },
    },
    Rule {
        field: "userNameClaim",
        message: "the user name of a ServiceAccount is always the subject of its token: remove the field",
        cel: "self.type != 'service-account' || !has(self.userNameClaim)",
        holds: |authentication| {
            authentication.kind != ListenerAuthenticationType::ServiceAccount
                || authentication.user_name_claim.is_none()
        },
    },
    Rule {
        field: "audience",
        message: "this is the API server's audience, so the brokers would get tokens that also work there: remove the \
                  field, or choose a name such as kafka.example.com",
        cel: "self.type != 'service-account' || !has(self.audience) || \
              !(self.audience.startsWith('https://kubernetes.default') || has(self.issuer) && self.audience == self.issuer)",
        holds: |authentication| {
            let Some(audience) = &authentication.audience else { return true };
            let is_for_api_server = audience.starts_with("https://kubernetes.default")
                || authentication.issuer.as_ref() == Some(audience);
            authentication.kind != ListenerAuthenticationType::ServiceAccount || !is_for_api_server
        },
    },
];

pub(super) const SPEC: &[Rule<KafkaClusterSpec>] = &[Rule {
    field: "listeners",
    message: "every pod can log in at a listener with the authentication service-account, so the cluster needs ACLs: \
              set spec.authorization: {type: simple}",
    cel: "has(self.authorization) || \
          self.listeners.all(listener, !has(listener.authentication) || listener.authentication.type != 'service-account')",
    holds: |spec| spec.authorization.is_some() || !spec.accepts_service_accounts(),
}];

/// Adds the violations.
pub(super) fn check_spec(spec: &KafkaClusterSpec, violations: &mut Vec<Violation>) {
    check(SPEC, "spec", spec, violations);

    for (index, listener) in spec.listeners.iter().enumerate() {
        if let Some(authentication) = &listener.authentication {
            check(
                AUTHENTICATION,
                &format!("spec.listeners[{index}].authentication"),
                authentication,
                violations,
            );
        }
    }
}

//! What users need to know of their cluster.

use api::{KafkaClusterSpec, ListenerAuthenticationType, ListenerStatus, UserAuthenticationType};

use super::{KafkaUser, SealKey};
use crate::Reason;
use crate::managed::Verdict;
use crate::pki::CertifiedKey;
use crate::security_names;

/// What users need to know of their cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClusterFacts {
    /// Whether the spec has `authorization`.
    pub has_authorization: bool,
    /// Whether the brokers deny the requests that no ACL allows.
    pub enforces_acls: bool,
    /// The listeners for clients.
    pub listeners: Vec<UserListener>,
    /// The CA that signs client certificates.
    pub clients_ca: Option<CertifiedKey>,
    /// The Secrets that the cluster uses or may come to use.
    pub secret_names: Vec<String>,
}

/// A listener, as its clients see it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UserListener {
    /// Its spec.
    pub spec: api::Listener,
    /// Its `bootstrap.servers`; `None` while the address or the CA is not known.
    pub bootstrap: Option<String>,
    /// The CA certificates that verify it, in PEM format; empty for public roots.
    pub certificates: String,
}

impl ClusterFacts {
    /// The facts of the cluster `name`, whose listeners have these statuses.
    pub fn new(
        name: &str,
        spec: &KafkaClusterSpec,
        statuses: &[ListenerStatus],
        clients_ca: Option<CertifiedKey>,
    ) -> Self {
        let listener = |spec: &api::Listener| {
            let status = statuses.iter().find(|status| status.name == spec.name);
            let needs_ca = spec.uses_listener_ca();
            let status = status.filter(|status| !(needs_ca && status.certificates.is_empty()));
            let pem = |status: &ListenerStatus| -> String {
                status.certificates.iter().flat_map(|certificate| [certificate.trim_end(), "\n"]).collect()
            };
            UserListener {
                spec: spec.clone(),
                bootstrap: status
                    .map(|status| status.bootstrap.clone())
                    .filter(|address| !address.is_empty()),
                certificates: status.map(pem).unwrap_or_default(),
            }
        };
        let mut secret_names = vec![
            format!("{name}-identity"),
            format!("{name}-certificates"),
            SealKey::secret_name(name),
            security_names::listener_ca(name),
            security_names::listener_ca_certificates(name),
            security_names::clients_ca(name),
            security_names::clients_ca_certificates(name),
            security_names::listener_files(name),
        ];
        for listener in &spec.listeners {
            secret_names.push(security_names::cert_manager_certificate(name, &listener.name));
            secret_names.extend(listener.certificate.as_ref().and_then(|source| source.secret_name.clone()));
            let ca = listener.authentication.as_ref().and_then(|authentication| authentication.ca.as_ref());
            secret_names.extend(ca.map(|source| source.secret_name.clone()));
        }
        Self {
            has_authorization: spec.authorization.is_some(),
            enforces_acls: spec.authorization.as_ref().is_some_and(|authorization| authorization.enforce),
            listeners: spec.listeners.iter().map(listener).collect(),
            clients_ca,
            secret_names,
        }
    }

    /// The listener for a user's Secret; `None` if none accepts the user.
    pub(super) fn listener_of(&self, user: &KafkaUser) -> Result<Option<&UserListener>, Verdict> {
        use {ListenerAuthenticationType as Listener, UserAuthenticationType as User};
        let accepts = |listener: &&UserListener| {
            matches!(
                (user.spec.authentication_type(), listener.spec.authentication_type()),
                (Some(User::ScramSha512), Some(Listener::ScramSha512 | Listener::Plain))
                    | (Some(User::ScramSha256), Some(Listener::ScramSha256 | Listener::Plain))
                    | (Some(User::Tls), Some(Listener::Tls))
            )
        };
        let mut accepting = self.listeners.iter().filter(accepts);
        let cluster = &user.spec.cluster;
        let found = match &user.spec.listener {
            None => accepting.min_by_key(|UserListener { spec, .. }| {
                (spec.distance(), !spec.tls, spec.authentication_type() == Some(Listener::Plain))
            }),
            Some(name) => Some(accepting.find(|listener| listener.spec.name == *name).ok_or_else(|| {
                let message = format!(
                    "spec.listener: KafkaCluster '{cluster}' has no listener '{name}' that accepts this user's type of \
                     authentication: name another one, or remove the field"
                );
                Verdict::stalled(Reason::NoListener, message)
            })?),
        };
        match found {
            Some(UserListener { spec, bootstrap: None, .. }) => Err(Verdict::reconciling(
                Reason::ClusterNotReady,
                format!(
                    "waiting for the address and CA of listener '{}' of KafkaCluster '{cluster}'",
                    spec.name
                ),
            )),
            found => Ok(found),
        }
    }
}

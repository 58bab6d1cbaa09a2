//! What users need to know of their cluster.

use api::{KafkaClusterSpec, ListenerAuthenticationType, ListenerStatus, UserAuthenticationType};

use super::{ManagedUser, SealKey};
use crate::Reason;
use crate::objects::pki::CertifiedKey;
use crate::objects::security_names;
use crate::objects::verdict::Verdict;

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
    /// The schema registry, if one is deployed.
    pub registry: Option<UserRegistry>,
    /// The file from which a client reads the token of its ServiceAccount.
    pub token_file: String,
    /// `None` unless the backup keeps the users' credentials.
    pub secret_backup: Option<crate::objects::secret_backup::SecretBackup>,
}

/// A schema registry, as its clients see it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UserRegistry {
    /// Its `schema.registry.url`.
    pub url: String,
    /// The same outside Kubernetes, if it is exposed.
    pub external_url: Option<String>,
    /// Whether an Ingress terminates TLS at that URL.
    pub is_tls_terminated: bool,
    /// The CA certificates that verify it, in PEM format; empty without TLS.
    pub certificates: String,
    /// Whether it accepts the logins of all listeners, and not only those of `authentication`.
    pub accepts_all_listeners: bool,
    /// How it checks its callers; `None` if it requires no login.
    pub authentication: Option<ListenerAuthenticationType>,
}

impl UserRegistry {
    /// The URL for the clients of `listener`, and the registry's CA certificates if their TLS ends at the registry.
    pub(super) fn endpoint(&self, listener: Option<&UserListener>) -> (&str, &str) {
        use api::ListenerType::{ClusterIp, Internal};
        let is_outside = listener.is_some_and(|listener| !matches!(listener.spec.kind, Internal | ClusterIp));
        match self.external_url.as_ref().filter(|_| is_outside) {
            Some(url) if self.is_tls_terminated => (url, ""),
            url => (url.unwrap_or(&self.url), &self.certificates),
        }
    }

    /// Whether the user, who has `listener`, can log in with its credentials.
    pub(super) fn accepts(&self, user: &ManagedUser, listener: Option<&UserListener>) -> bool {
        accepts(self.authentication, user)
            || self.accepts_all_listeners && self.authentication.is_some() && listener.is_some()
    }
}

/// Whether a listener with this authentication accepts the credentials that the operator makes for a user.
fn accepts(listener: Option<ListenerAuthenticationType>, user: &ManagedUser) -> bool {
    use {ListenerAuthenticationType as Listener, UserAuthenticationType as User};
    matches!(
        (user.spec.authentication_type(), listener),
        (Some(User::ScramSha512), Some(Listener::ScramSha512 | Listener::Plain))
            | (Some(User::ScramSha256), Some(Listener::ScramSha256 | Listener::Plain))
            | (Some(User::Tls), Some(Listener::Tls))
            | (Some(User::ServiceAccount), Some(Listener::ServiceAccount))
    )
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
    /// Whether the brokers get it only with their next restart.
    pub is_pending: bool,
}

impl UserListener {
    fn new(spec: &api::Listener, statuses: &[ListenerStatus]) -> Self {
        let status = statuses.iter().find(|status| status.name == spec.name);
        let needs_ca = spec.uses_listener_ca();
        let status = status.filter(|status| !(needs_ca && status.certificates.is_empty()));
        let pem = |status: &ListenerStatus| -> String {
            status.certificates.iter().flat_map(|certificate| [certificate.trim_end(), "\n"]).collect()
        };
        Self {
            spec: spec.clone(),
            bootstrap: status.map(|status| status.bootstrap.clone()).filter(|address| !address.is_empty()),
            certificates: status.map(pem).unwrap_or_default(),
            is_pending: false,
        }
    }

    /// Whether the listener accepts the credentials that the operator makes for a user.
    pub fn accepts(&self, user: &ManagedUser) -> bool {
        accepts(self.spec.authentication_type(), user)
    }

    /// What its clients wait for while it has no `bootstrap`.
    pub(crate) fn awaited(&self) -> String {
        if self.is_pending {
            format!("the rolling restart that gives the brokers listener '{}'", self.spec.name)
        } else {
            format!("the address and CA of listener '{}'", self.spec.name)
        }
    }
}

impl ClusterFacts {
    /// The facts of the cluster `name`, whose listeners have these statuses.
    pub fn new(
        name: &str,
        spec: &KafkaClusterSpec,
        statuses: &[ListenerStatus],
        clients_ca: Option<CertifiedKey>,
    ) -> Self {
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
        secret_names.extend(spec.delegation_tokens.as_ref().map(|_| security_names::delegation_tokens(name)));
        secret_names.extend(crate::rules::secret_access::cluster_credentials(spec));

        for listener in &spec.listeners {
            secret_names.push(security_names::cert_manager_certificate(name, &listener.name));
            let ca = listener.authentication.as_ref().and_then(|authentication| authentication.ca.as_ref());
            secret_names.extend(ca.map(|source| source.secret_name.clone()));
        }

        Self {
            has_authorization: spec.authorization.is_some(),
            enforces_acls: spec.authorization.as_ref().is_some_and(|authorization| authorization.enforce),
            listeners: spec.listeners.iter().map(|listener| UserListener::new(listener, statuses)).collect(),
            clients_ca,
            secret_names,
            registry: None,
            token_file: crate::objects::service_accounts::POD_TOKEN_FILE.to_owned(),
            secret_backup: None,
        }
    }

    /// Whether a listener takes groups from its tokens.
    pub(super) fn reads_groups(&self) -> bool {
        let mut logins = self.listeners.iter().filter_map(|listener| listener.spec.authentication.as_ref());
        logins.any(|login| login.groups_claim.is_some())
    }

    /// Puts the listeners that the brokers serve first. Those of the spec that differ from them become pending.
    pub(crate) fn serve(&mut self, served: &[api::Listener], statuses: &[ListenerStatus]) {
        let pending = std::mem::take(&mut self.listeners).into_iter().filter(|it| !served.contains(&it.spec));
        let pending = pending.map(|it| UserListener { bootstrap: None, is_pending: true, ..it });
        self.listeners = served.iter().map(|spec| UserListener::new(spec, statuses)).chain(pending).collect();
        self.listeners.shrink_to_fit();
    }

    /// The listener for a user's Secret; `None` if none accepts the user.
    ///
    /// # Errors
    /// The listener that the user names does not accept it, or the listener has no address yet.
    pub fn listener_of(&self, user: &ManagedUser) -> Result<Option<&UserListener>, Verdict> {
        let kind = user.cluster_kind();
        use ListenerAuthenticationType as Listener;
        let mut accepting = self.listeners.iter().filter(|it| accepts(it.spec.authentication_type(), user));
        let cluster = &user.spec.cluster;
        let found = match &user.spec.listener {
            None => accepting.min_by_key(|UserListener { spec, is_pending, .. }| {
                (*is_pending, spec.distance(), !spec.tls, spec.authentication_type() == Some(Listener::Plain))
            }),
            Some(name) => Some(accepting.find(|listener| listener.spec.name == *name).ok_or_else(|| {
                let message = format!(
                    "spec.listener: {kind} '{cluster}' has no listener '{name}' that accepts this user's type of \
                     authentication: name another one, or remove the field"
                );
                Verdict::stalled(Reason::NoListener, message)
            })?),
        };

        match found {
            Some(listener) if listener.bootstrap.is_none() => Err(Verdict::reconciling(
                Reason::ClusterNotReady,
                format!("waiting for {} of {kind} '{cluster}'", listener.awaited()),
            )),
            None if user.spec.service_account_name().is_some() => Err(Verdict::stalled(
                Reason::NoListener,
                format!(
                    "spec.authentication.type: {kind} '{cluster}' accepts no ServiceAccounts: add a listener with \
                     authentication.type service-account"
                ),
            )),
            found => Ok(found),
        }
    }
}

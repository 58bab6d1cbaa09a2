//! How a node authenticates, authorizes and throttles its clients.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use client::Sasl;
use security::Principal;
use security::acl::AuthorizerConfig;
use security::certificate::Serial;
use security::delegation::TokenKey;
use security::mapping::MappingRules;
use security::oauth::{KeyFetches, KeySet};
use security::sasl::{Mechanism, ServerConfig};
use tokio::sync::watch;

/// The security settings of a node. The default authenticates and authorizes nothing.
#[derive(Clone, Debug)]
pub struct SecurityConfig {
    /// `None` without `authorizer.class.name`: everything is allowed.
    pub authorizer: Option<AuthorizerConfig>,
    /// By listener name, for the listeners with TLS or SASL.
    pub listeners: BTreeMap<String, Arc<ListenerSecurity>>,
    /// How this node logs in to other brokers.
    pub broker_login: Option<Sasl>,
    /// How this node logs in to controllers.
    pub controller_login: Option<Sasl>,
    /// `delegation.token.secret.key`; `None` disables delegation tokens.
    pub token_key: Option<TokenKey>,
    /// `ottla.cluster.started.ms`: the claims of users must have been confirmed for this start of the cluster.
    pub started_ms: i64,
    /// `ottla.authentication.timeout.ms`: the time for the TLS handshake and the SASL login together.
    pub authentication_timeout: Duration,
    /// `ottla.max.unauthenticated.connections`, for each listener.
    pub unauthenticated_count_max: usize,
    /// `sasl.server.max.receive.size`: the largest request before the login.
    pub unauthenticated_bytes_max: usize,
    /// `connection.failed.authentication.delay.ms`.
    pub failed_authentication_delay: Duration,
    /// `max.connection.creation.rate`, for each second.
    pub connection_rate_max: Option<f64>,
    /// How quotas are measured.
    pub quota_windows: QuotaWindows,
}

impl Default for SecurityConfig {
    fn default() -> Self {
        let second = Duration::from_secs(1);
        Self {
            authorizer: None,
            listeners: BTreeMap::new(),
            broker_login: None,
            controller_login: None,
            token_key: None,
            started_ms: 0,
            authentication_timeout: 30 * second,
            unauthenticated_count_max: 2048,
            unauthenticated_bytes_max: 512 << 10,
            failed_authentication_delay: second / 10,
            connection_rate_max: None,
            quota_windows: QuotaWindows { window: second, burst: 10 * second, mutation_burst: 11 * second },
        }
    }
}

/// The time spans of `quota.window.*` and `controller.quota.window.*`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct QuotaWindows {
    /// The longest delay for request time or for a new connection.
    pub window: Duration,
    /// An idle client may use its quota for this long a time at once.
    pub burst: Duration,
    /// The same for controller mutations.
    pub mutation_burst: Duration,
}

/// How one listener finds the principal of a connection. The watched values change while the node runs.
#[derive(Debug, Default)]
pub struct ListenerSecurity {
    /// `ottla.internal.listeners`: every peer but the schema registry is the reserved super user. The listener must
    /// require certificates.
    pub is_internal: bool,
    /// `ssl.principal.mapping.rules`.
    pub mapping_rules: MappingRules,
    /// Client certificates that are refused, also on open connections.
    pub refused_serials: watch::Sender<BTreeSet<Serial>>,
    /// The SASL mechanisms and their credentials.
    pub sasl: ServerConfig,
    /// `connections.max.reauth.ms`, where it is above 0.
    pub session_lifetimes: BTreeMap<Mechanism, Duration>,
    /// The keys of the JWKS endpoint.
    pub signing_keys: watch::Sender<KeySet>,
    /// The fetches that tokens with other keys have asked for.
    pub key_fetches: watch::Sender<KeyFetches>,
    /// The trust store of a listener that asks for client certificates, once it is loaded.
    pub client_trust: OnceLock<Box<dyn ClientTrust>>,
}

/// Verifies a client's certificates outside a handshake.
pub trait ClientTrust: std::fmt::Debug + Send + Sync {
    /// `chain` is in DER, leaf first.
    ///
    /// # Errors
    /// Why a handshake would refuse it.
    fn verify(&self, chain: &[&[u8]]) -> Result<(), String>;
}

impl ListenerSecurity {
    /// Asks for the signing keys to be fetched again, and returns the number of this request in [`KeyFetches`].
    pub(crate) fn request_signing_keys(&self) -> u64 {
        self.key_fetches.send_modify(|fetches| fetches.requested += 1);
        self.key_fetches.borrow().requested
    }

    /// The principal of a verified certificate with this subject.
    pub(crate) fn principal_of(&self, subject: &str) -> Result<Principal, String> {
        if self.is_internal {
            return Ok(Principal::for_internal_peer(subject));
        }
        let unmapped = || format!("none of ssl.principal.mapping.rules matches the subject {subject:?}");
        let user = self.mapping_rules.apply(subject).ok_or_else(unmapped)?;

        self.sasl.service_accounts.check(&user)?;
        Ok(Principal::user(&user))
    }
}

#[cfg(test)]
mod tests {
    use security::service_account::ServiceAccountNames;

    use super::*;

    #[test]
    fn a_certificate_is_not_mapped_to_a_reserved_name() {
        const SUBJECT: &str = "CN=system:serviceaccount:store:web";
        let mapping_rules = MappingRules::parse("RULE:^CN=(.*)$/$1/").unwrap();
        let mut listener = ListenerSecurity { mapping_rules, ..Default::default() };
        assert!(listener.principal_of(SUBJECT).is_ok());

        listener.sasl.service_accounts = ServiceAccountNames::Refused;
        assert!(listener.principal_of(SUBJECT).unwrap_err().contains("is reserved"));
        assert_eq!(listener.principal_of("CN=shop"), Ok(Principal::user("shop")));
    }
}

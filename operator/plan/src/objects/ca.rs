//! The lifecycle of a long-lived certificate authority (CA): the listener CA or the clients CA.
//!
//! A CA is replaced in three steps, so that a peer which updates its trust store once is never refused:
//!
//! 1. The new CA is published beside the old one, which still signs.
//! 2. After a delay the new CA signs, and the old one's key is discarded.
//! 3. After another delay the old CA is removed from the published bundle.
//!
//! Each delay starts only when the previous step has been stored everywhere.

mod import;

use std::collections::BTreeMap;

use api::{CaStatus, KafkaCluster, Listener, ListenerAuthenticationType};
use jiff::{SignedDuration, Timestamp};

use crate::objects::pki::{CertificateInfo, CertifiedKey, PkiError};
use crate::objects::security_names::{self, CA_CERTIFICATE, CA_KEY};
pub(crate) use import::Origin;

const VALID_DAYS: u32 = 3650;
/// A replacement starts this long before the CA expires: longer than the longest overlap.
const REPLACED_BEFORE: SignedDuration = SignedDuration::from_hours(24 * 730);
/// The new CA signs at the latest this long before the old one expires.
const SWITCHED_BEFORE: SignedDuration = SignedDuration::from_hours(24);
/// How long brokers may take to load a new trust store.
const BROKER_RELOAD: SignedDuration = SignedDuration::from_mins(5);

const NEXT_CERTIFICATE: &str = "next-ca.crt";
const NEXT_KEY: &str = "next-ca.key";
const PREVIOUS_CERTIFICATE: &str = "previous-ca.crt";
const STEP_TIME: &str = "step-time";
const REQUEST: &str = "request";
const IMPORTED_FROM: &str = "imported-from";
const IMPORTED_CERTIFICATE: &str = "imported-ca.crt";

/// What a CA signs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CaRole {
    /// The certificates of client listeners.
    Listener,
    /// Client certificates.
    Clients,
}

impl CaRole {
    /// Both roles.
    pub const ALL: [CaRole; 2] = [CaRole::Listener, CaRole::Clients];

    /// The role's name in statuses and subjects.
    pub fn name(self) -> &'static str {
        match self {
            CaRole::Listener => "listener",
            CaRole::Clients => "clients",
        }
    }

    /// The annotation of a `KafkaCluster` whose every new value requests a replacement.
    pub fn annotation(self) -> &'static str {
        match self {
            CaRole::Listener => "ottla.dev/replace-listener-ca",
            CaRole::Clients => "ottla.dev/replace-clients-ca",
        }
    }

    /// The name of the Secret with the CA's key and state.
    pub fn private_secret(self, cluster: &str) -> String {
        match self {
            CaRole::Listener => security_names::listener_ca(cluster),
            CaRole::Clients => security_names::clients_ca(cluster),
        }
    }

    /// The name of the Secret with the CA's bundle.
    pub fn public_secret(self, cluster: &str) -> String {
        match self {
            CaRole::Listener => security_names::listener_ca_certificates(cluster),
            CaRole::Clients => security_names::clients_ca_certificates(cluster),
        }
    }

    /// Whether a listener or the schema registry of the cluster needs this CA.
    pub fn is_needed(self, cluster: &KafkaCluster) -> bool {
        cluster.spec.listeners.iter().any(|listener| self.is_used_by(listener))
            || self == CaRole::Listener && cluster.spec.registry_has_tls()
    }

    /// Whether this listener needs the CA.
    pub fn is_used_by(self, listener: &Listener) -> bool {
        match self {
            CaRole::Listener => listener.uses_listener_ca(),
            CaRole::Clients => listener.authentication_type() == Some(ListenerAuthenticationType::Tls),
        }
    }
}

/// A CA and the state of its replacement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ca {
    role: CaRole,
    signer: CertifiedKey,
    not_after: Timestamp,
    phase: Phase,
    /// When the current phase was first seen to be stored everywhere.
    since: Option<Timestamp>,
    /// The last value of [`CaRole::annotation`] that was acted on.
    request: Option<String>,
    /// The last import that was acted on.
    origin: Option<Origin>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Phase {
    Steady,
    /// The next CA is trusted, but does not sign yet.
    Publishing(CertifiedKey),
    /// The certificate of the previous CA is still trusted.
    Retiring(String),
}

impl Ca {
    /// Creates a CA for a cluster.
    ///
    /// # Errors
    /// If no key can be generated.
    pub fn new(role: CaRole, cluster: &KafkaCluster, now: Timestamp) -> Result<Self, PkiError> {
        let request = cluster.metadata.annotations.get(role.annotation()).cloned();
        Self::with_signer(role, generate(role, cluster, now)?, Phase::Steady, request)
    }

    fn with_signer(
        role: CaRole,
        signer: CertifiedKey,
        phase: Phase,
        request: Option<String>,
    ) -> Result<Self, PkiError> {
        let not_after = CertificateInfo::parse(&signer.certificate)?.not_after;
        Ok(Self { role, signer, not_after, phase, since: None, request, origin: None })
    }

    /// Reads what [`Self::to_entries`] wrote.
    ///
    /// # Errors
    /// If a key or certificate is missing or malformed.
    pub fn from_entries(role: CaRole, entries: &BTreeMap<String, String>) -> Result<Self, PkiError> {
        let text = |key: &str| entries.get(key).map_or("", String::as_str);
        let phase = match (entries.get(NEXT_CERTIFICATE), entries.get(PREVIOUS_CERTIFICATE)) {
            (Some(next), _) => Phase::Publishing(CertifiedKey::parse(next, text(NEXT_KEY))?),
            (None, Some(previous)) => Phase::Retiring(crate::objects::pki::certificates(previous)?.concat()),
            (None, None) => Phase::Steady,
        };
        let signer = CertifiedKey::parse(text(CA_CERTIFICATE), text(CA_KEY))?;
        let ca = Self::with_signer(role, signer, phase, entries.get(REQUEST).cloned())?;
        let origin = entries.get(IMPORTED_FROM).map(|source| Origin {
            source: source.clone(),
            certificate: text(IMPORTED_CERTIFICATE).to_owned(),
        });
        Ok(Self { since: text(STEP_TIME).parse().ok(), origin, ..ca })
    }

    /// The whole state, including the private keys, as the entries of a Secret.
    pub fn to_entries(&self) -> BTreeMap<String, String> {
        let mut entries = vec![(CA_CERTIFICATE, &self.signer.certificate), (CA_KEY, &self.signer.key)];
        match &self.phase {
            Phase::Steady => {}
            Phase::Publishing(next) => {
                entries.extend([(NEXT_CERTIFICATE, &next.certificate), (NEXT_KEY, &next.key)])
            }
            Phase::Retiring(previous) => entries.push((PREVIOUS_CERTIFICATE, previous)),
        }

        if let Some(origin) = &self.origin {
            entries.extend([(IMPORTED_FROM, &origin.source), (IMPORTED_CERTIFICATE, &origin.certificate)]);
        }

        let since = self.since.map(|since| since.to_string());
        entries.extend(since.as_ref().map(|since| (STEP_TIME, since)));
        entries.extend(self.request.as_ref().map(|request| (REQUEST, request)));
        entries.into_iter().map(|(key, value)| (key.to_owned(), value.clone())).collect()
    }

    /// The CA that signs.
    pub fn signer(&self) -> &CertifiedKey {
        &self.signer
    }

    /// The certificates to trust; the signer's comes first.
    pub fn bundle(&self) -> String {
        let other = match &self.phase {
            Phase::Steady => "",
            Phase::Publishing(next) => &next.certificate,
            Phase::Retiring(previous) => previous,
        };
        format!("{}{other}", self.signer.certificate)
    }

    /// The state after at most one step. `is_stored` says whether the bundle, and all that is derived from this
    /// state, has been stored. A request during a replacement waits for its end.
    ///
    /// # Errors
    /// If no key can be generated.
    pub fn advanced(
        &self,
        cluster: &KafkaCluster,
        now: Timestamp,
        is_stored: bool,
    ) -> Result<Self, PkiError> {
        let left = self.not_after.duration_since(now);
        let is_due = self.next_step(cluster).is_some_and(|time| now >= time);
        let with_phase = |phase| Self { phase, since: None, ..self.clone() };
        let with_origin = |ca| Self { origin: self.origin.clone(), ..ca };
        match &self.phase {
            Phase::Publishing(next) if (is_stored && is_due) || left <= SWITCHED_BEFORE => {
                let phase = Phase::Retiring(self.signer.certificate.clone());
                Self::with_signer(self.role, next.clone(), phase, self.request.clone()).map(with_origin)
            }
            _ if !left.is_positive() => Self::new(self.role, cluster, now).map(with_origin),
            Phase::Steady => {
                let request = cluster.metadata.annotations.get(self.role.annotation());
                if left > self.replaced_before()
                    && request.is_none_or(|request| Some(request) == self.request.as_ref())
                {
                    return Ok(self.clone());
                }
                let phase = Phase::Publishing(generate(self.role, cluster, now)?);
                Ok(Self { request: request.or(self.request.as_ref()).cloned(), ..with_phase(phase) })
            }
            Phase::Retiring(_) if is_due => Ok(with_phase(Phase::Steady)),
            _ => Ok(Self { since: self.since.or(is_stored.then_some(now)), ..self.clone() }),
        }
    }

    /// The start of the replacement of a CA that another cluster has too. Clients keep working during the usual overlap, but
    /// a clients CA signs nothing more, because the other cluster would accept that certificate.
    ///
    /// # Errors
    /// If no key can be generated.
    pub fn separated(&self, cluster: &KafkaCluster, now: Timestamp) -> Result<Self, PkiError> {
        let own = generate(self.role, cluster, now)?;
        let (signer, phase) = match self.role {
            CaRole::Clients => (own, Phase::Retiring(self.signer.certificate.clone())),
            CaRole::Listener => (self.signer.clone(), Phase::Publishing(own)),
        };
        Self::with_signer(self.role, signer, phase, self.request.clone())
    }

    /// When the current phase of a replacement ends.
    fn next_step(&self, cluster: &KafkaCluster) -> Option<Timestamp> {
        let overlap = SignedDuration::from_mins(cluster.spec.ca_overlap_minutes());
        let delay = match (&self.phase, self.role) {
            (Phase::Steady, _) => return None,
            // Only the brokers have to trust it.
            (Phase::Publishing(_), CaRole::Clients) => overlap.min(BROKER_RELOAD),
            _ => overlap,
        };
        self.since?.checked_add(delay).ok()
    }

    /// The CA's entry in the cluster's status.
    pub fn status(&self, cluster: &KafkaCluster) -> CaStatus {
        let phase = match self.phase {
            Phase::Steady => "Steady",
            Phase::Publishing(_) => "PublishingNew",
            Phase::Retiring(_) => "RetiringOld",
        };
        CaStatus {
            name: self.role.name().to_owned(),
            not_after: self.not_after.to_string(),
            phase: phase.to_owned(),
            next_step: self.next_step(cluster).map(|time| time.to_string()),
        }
    }
}

fn generate(role: CaRole, cluster: &KafkaCluster, now: Timestamp) -> Result<CertifiedKey, PkiError> {
    // Some TLS libraries find an issuer by its name alone, so CAs in one bundle need different names. A common name has at
    // most 64 characters.
    let unique = crate::objects::pki::random_password()?;
    let name = format!("{} {} CA {}", cluster.metadata.name, role.name(), &unique[..8]);
    CertifiedKey::new_ca(&name, now, VALID_DAYS)
}

//! A CA that another program has made.
//!
//! Each certificate is imported once. So a spec that keeps naming it undoes no later replacement, and its Secrets can be
//! deleted. A renewal with the same key takes effect at once; any other CA arrives by the three steps of a replacement.

use api::{ImportedCa, KafkaCluster};
use jiff::{SignedDuration, Timestamp};

use super::{Ca, CaRole, Phase, REPLACED_BEFORE};
use crate::objects::pki::{self, CertificateInfo, CertifiedKey, PkiError};

/// An imported CA is kept for as long as possible, because its clients may trust nothing else. Strimzi renews its own 30
/// days before they expire, which must come first.
const IMPORTED_REPLACED_BEFORE: SignedDuration = SignedDuration::from_hours(24 * 28);

/// What was imported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Origin {
    /// The names of its Secrets.
    pub(crate) source: String,
    /// Its certificate or chain.
    pub(crate) certificate: String,
}

impl CaRole {
    /// The CA that the spec imports for this role.
    pub fn import(self, cluster: &KafkaCluster) -> Option<&ImportedCa> {
        let authorities = cluster.spec.certificate_authorities.as_ref()?;
        match self {
            CaRole::Listener => authorities.listener.as_deref(),
            CaRole::Clients => authorities.clients.as_deref(),
        }
    }
}

impl Ca {
    /// The CA with this origin and private key, as the first one of a cluster.
    pub(crate) fn imported(
        role: CaRole,
        cluster: &KafkaCluster,
        origin: Origin,
        key: &str,
        now: Timestamp,
    ) -> Result<Self, PkiError> {
        let mut chain = pki::certificates(&origin.certificate)?;
        if role == CaRole::Clients {
            // Trusting its issuers would admit the clients of all their other CAs.
            chain.truncate(1);
        }

        let signer = CertifiedKey::parse(&chain.concat(), key)?;
        signer.check_ca(now)?;

        let request = cluster.metadata.annotations.get(role.annotation()).cloned();
        Ok(Self { origin: Some(origin), ..Self::with_signer(role, signer, Phase::Steady, request)? })
    }

    /// The last import that was acted on.
    pub(crate) fn origin(&self) -> Option<&Origin> {
        self.origin.as_ref()
    }

    /// The state that takes in a newly [imported](Self::imported) CA; `None` while it must wait for a replacement to end.
    pub(crate) fn with_import(&self, imported: Ca, now: Timestamp) -> Option<Self> {
        let Ca { signer, not_after, origin, .. } = imported;
        let renews = |certificate: &str| is_same_ca(certificate, &signer.certificate);
        let mut next = Self { origin, ..self.clone() };

        if renews(&self.signer.certificate) {
            let was_expiring = self.not_after.duration_since(now) <= IMPORTED_REPLACED_BEFORE;
            if was_expiring && not_after > self.not_after && matches!(self.phase, Phase::Publishing(_)) {
                next.phase = Phase::Steady;
                next.since = None;
            }
            return Some(Self { signer, not_after, ..next });
        }

        match &self.phase {
            Phase::Publishing(published) if renews(&published.certificate) => {
                next.phase = Phase::Publishing(signer);
            }
            // The renewal of a CA that the cluster has replaced does not bring it back.
            _ if self.origin.as_ref().is_some_and(|origin| renews(&origin.certificate)) => {}
            Phase::Steady | Phase::Publishing(_) => {
                next.phase = Phase::Publishing(signer);
                next.since = None;
            }
            Phase::Retiring(_) => return None,
        }
        Some(next)
    }

    /// How long before the signer expires its replacement starts.
    pub(super) fn replaced_before(&self) -> SignedDuration {
        let is_imported = self
            .origin
            .as_ref()
            .is_some_and(|origin| is_same_ca(&origin.certificate, &self.signer.certificate));
        if is_imported { IMPORTED_REPLACED_BEFORE } else { REPLACED_BEFORE }
    }
}

fn is_same_ca(one: &str, other: &str) -> bool {
    let [Ok(one), Ok(other)] = [one, other].map(CertificateInfo::parse) else { return false };
    one.has_identity_of(&other)
}

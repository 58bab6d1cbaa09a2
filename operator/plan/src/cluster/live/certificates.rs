//! The node certificates, with which a cluster's nodes and the operator authenticate each other.
//!
//! All of them present the same certificate. Its CA signs only that and the schema registry's client certificate, because
//! the CA's key is discarded after signing. So the certificate proves membership of the cluster, host names need no
//! verification, and a renewal always brings a new CA.
//!
//! It takes three steps, during which every node trusts every certificate in use. First, the new CA is
//! trusted alongside the old one. Once all nodes trust it, they present the new certificate. Once all present it, the old
//! CA is dropped.
//!
//! Only an expired certificate, which no node trusts anyway, is replaced in one step. So is one that was copied from
//! another cluster, whose nodes would accept it.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Secret;
use render::CertificateFiles;

use super::{pods, stale};
use crate::cluster::Facts;
use crate::cluster::names::{NEXT_VALID_UNTIL, Names, RENEW_CERTIFICATES, VALID_UNTIL};
use crate::objects::object::{ObjectExt, secret_bytes};
use crate::objects::pki::CertificateInfo;
use crate::{Kind, ObjectId};

/// A newly issued certificate. All texts are PEM.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Issued {
    /// A private key and its certificate.
    pub keystore: String,
    /// The same for the schema registry.
    pub registry_keystore: String,
    /// The certificate of the CA that signed them.
    pub authority: String,
    /// When all expire, in RFC 3339.
    pub valid_until: String,
}

/// How long before expiry a certificate is renewed: about half of its lifetime.
const RENEWED_BEFORE: SignedDuration = SignedDuration::from_hours(24 * 185);

/// The key store and the trusted CAs of a cluster's nodes. All texts are PEM.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certificates {
    /// The private key and the certificate that they present.
    pub keystore: String,
    /// The CA that signed it, and a second one during a rotation.
    pub authorities: Vec<String>,
    /// When the certificate expires, in RFC 3339.
    pub valid_until: String,
    /// The key store to present once all nodes trust the newest CA, and its expiry.
    pub next: Option<(String, String)>,
    /// The key store of the schema registry; `None` if an operator before 0.3.0 issued the nodes'.
    pub registry_keystore: Option<String>,
    /// The one that belongs to `next`.
    pub next_registry_keystore: Option<String>,
    /// The last value of [`RENEW_CERTIFICATES`] that was acted on.
    pub renewal_request: Option<String>,
}

/// The next step of a rotation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Nothing for now.
    None,
    /// New certificates are due: see [`Certificates::renewed`].
    Renew,
    /// The old ones have expired: see [`Certificates::first`].
    Replace,
    /// Probe all nodes with these credentials; once all accept them, call [`Certificates::advanced`].
    Probe {
        /// The key store that the probe presents.
        keystore: String,
        /// The CAs that the probe trusts.
        truststore: String,
    },
}

impl Certificates {
    /// The first certificates of a cluster.
    pub fn first(issued: Issued, asked: Option<String>) -> Self {
        let Issued { keystore, registry_keystore, authority, valid_until } = issued;
        Self {
            keystore,
            authorities: vec![authority],
            valid_until,
            next: None,
            registry_keystore: Some(registry_keystore),
            next_registry_keystore: None,
            renewal_request: asked,
        }
    }

    /// The certificates in the cluster's Secret.
    pub fn stored(facts: &Facts) -> Option<Self> {
        let id = ObjectId::new(Kind::Secret, Names(&facts.cluster).certificates());
        let secret = facts.own_as::<Secret>(&id)?;
        let data = |key: &str| {
            String::from_utf8(secret_bytes(secret, key)?.to_vec()).ok().filter(|text| !text.is_empty())
        };

        /// Begins each certificate of a file.
        const BEGIN: &str = "-----BEGIN";
        let authorities = data(TRUSTSTORE)?;
        let authorities = authorities.split(BEGIN).skip(1).map(|rest| format!("{BEGIN}{rest}"));
        let keystore = data(KEYSTORE)?;

        // A copied certificate is dropped at once, unless this cluster's nodes already depend on it.
        let is_copied = belongs_to_other_cluster(facts, &keystore);
        if is_copied && !pods::all(facts).any(|(_, pod)| pods::is_ready(pod) && !stale::is_copied(facts, pod))
        {
            return None;
        }

        Some(Self {
            registry_keystore: data(REGISTRY_KEYSTORE).filter(|own| *own != keystore),
            next_registry_keystore: data(NEXT_REGISTRY_KEYSTORE),
            keystore,
            authorities: authorities.collect(),
            // Without a recorded expiry, a renewal is due.
            valid_until: secret.annotation(VALID_UNTIL).filter(|_| !is_copied).unwrap_or_default().to_owned(),
            next: data(NEXT_KEYSTORE)
                .map(|next| (next, secret.annotation(NEXT_VALID_UNTIL).unwrap_or_default().to_owned())),
            renewal_request: secret.annotation(RENEW_CERTIFICATES).map(str::to_owned),
        })
    }

    /// All trusted CAs.
    pub fn truststore(&self) -> String {
        self.authorities.concat()
    }

    /// Whether a rotation is in progress.
    pub fn is_rotating(&self) -> bool {
        self.authorities.len() > 1
    }

    /// The next step at `now`. `asked` is the value of the resource's [`RENEW_CERTIFICATES`] annotation.
    pub fn step(&self, now: &str, asked: Option<&String>) -> Step {
        let time = |text: &str| text.parse::<Timestamp>().ok();
        let left = time(now).zip(time(&self.valid_until)).map(|(now, end)| end.duration_since(now));
        if left.is_some_and(|left| !left.is_positive()) {
            return Step::Replace;
        }
        if let Some((next, _)) = &self.next {
            return Step::Probe { keystore: next.clone(), truststore: self.truststore() };
        }
        if let [_, .., newest] = &self.authorities[..] {
            return Step::Probe { keystore: self.keystore.clone(), truststore: newest.clone() };
        }

        let is_due = left.is_none_or(|left| left <= RENEWED_BEFORE);
        let is_requested = asked.is_some() && asked != self.renewal_request.as_ref();
        if is_due || is_requested { Step::Renew } else { Step::None }
    }

    /// [`Certificates::step`] for a cluster, whose schema registry may need a certificate from a new CA.
    pub fn step_of(&self, facts: &Facts) -> Step {
        let spec = &facts.cluster.spec;
        let needs_registry = spec.enabled_registry().is_some() && spec.state == api::ClusterState::Running;
        match self.step(&facts.now, facts.cluster.metadata.annotations.get(RENEW_CERTIFICATES)) {
            Step::None if needs_registry && self.registry_keystore.is_none() => Step::Renew,
            step => step,
        }
    }

    /// Starts a rotation: the new CA is trusted now, and its certificate is presented later.
    pub fn renewed(mut self, issued: Issued, asked: Option<String>) -> Self {
        self.authorities.push(issued.authority);
        Self {
            next: Some((issued.keystore, issued.valid_until)),
            next_registry_keystore: Some(issued.registry_keystore),
            renewal_request: asked,
            ..self
        }
    }

    /// Advances the rotation after all nodes have accepted the probe.
    pub fn advanced(mut self) -> Self {
        match self.next.take() {
            Some((keystore, valid_until)) => {
                Self { keystore, valid_until, registry_keystore: self.next_registry_keystore.take(), ..self }
            }
            None => Self { authorities: self.authorities.split_off(self.authorities.len() - 1), ..self },
        }
    }
}

/// Whether a key store was issued for a cluster with another namespace or name. Its subject is `nodes of NAMESPACE/NAME since
/// TIME`.
fn belongs_to_other_cluster(facts: &Facts, keystore: &str) -> bool {
    let Ok(info) = CertificateInfo::parse(keystore) else { return false };
    let cluster =
        info.common_name.strip_prefix("nodes of ").and_then(|rest| rest.split(' ').next()?.split_once('/'));
    let metadata = &facts.cluster.metadata;
    cluster.is_some_and(|(namespace, name)| {
        Some(namespace) != metadata.namespace.as_deref() || name != metadata.name
    })
}

/// The Secret's keys. No pod mounts the next key stores.
pub(in crate::cluster) const KEYSTORE: &str = CertificateFiles::KEYSTORE;
pub(in crate::cluster) const TRUSTSTORE: &str = CertificateFiles::TRUSTSTORE;
pub(in crate::cluster) const NEXT_KEYSTORE: &str = "next-node.pem";
pub(in crate::cluster) const REGISTRY_KEYSTORE: &str = CertificateFiles::REGISTRY_KEYSTORE;
pub(in crate::cluster) const NEXT_REGISTRY_KEYSTORE: &str = "next-schema-registry.pem";

/// Whether certificates are stored. Pods need them to start; any will do, as consecutive steps trust each other.
pub(in crate::cluster) fn are_stored(facts: &Facts) -> bool {
    Certificates::stored(facts).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn issued(name: &str, valid_until: &str) -> Issued {
        let pem = |what: &str| format!("-----BEGIN {what}-----\n{name}\n-----END {what}-----\n");
        Issued {
            keystore: pem("KEY"),
            registry_keystore: pem("REGISTRY KEY"),
            authority: pem("CERTIFICATE"),
            valid_until: valid_until.to_owned(),
        }
    }

    /// At each step every node trusts every certificate in use, even if it is one step behind.
    #[test]
    fn nodes_trust_each_other_throughout_a_rotation() {
        let first = issued("a", "2026-12-31T00:00:00Z");
        let second = issued("b", "2027-06-30T00:00:00Z");
        let before = Certificates::first(first.clone(), None);
        assert_eq!(before.step("2026-06-28T23:59:59Z", None), Step::None);
        assert_eq!(before.step("2026-06-29T00:00:00Z", None), Step::Renew);

        let mut steps = vec![before.clone(), before.renewed(second.clone(), None)];
        let now = "2026-06-29T00:00:01Z";
        while let Step::Probe { keystore, truststore } = steps.last().unwrap().step(now, None) {
            let last = steps.last().unwrap().clone();
            // Only a node that has taken this step accepts the probe.
            let earlier = &steps[steps.len() - 2];
            assert!(!earlier.truststore().contains(&second.authority) || earlier.keystore != keystore);
            assert!(last.truststore().contains(&truststore));
            steps.push(last.advanced());
        }
        assert_eq!(*steps.last().unwrap(), Certificates::first(second.clone(), None));
        assert_eq!(steps.len(), 4);
        let authority_of =
            |shown: &str| if *shown == *first.keystore { &first } else { &second }.authority.clone();
        for pair in steps.windows(2) {
            for (one, other) in [(&pair[0], &pair[1]), (&pair[1], &pair[0])] {
                assert!(other.truststore().contains(&authority_of(&one.keystore)), "{one:?} to {other:?}");
            }
        }
    }

    #[test]
    fn a_new_annotation_value_requests_one_renewal() {
        let value = |text: &str| Some(text.to_owned());
        let certificates = Certificates::first(issued("a", "2026-12-31T00:00:00Z"), value("1"));
        let step = |asked: Option<String>| certificates.step("2026-01-01T00:00:00Z", asked.as_ref());
        assert_eq!([step(None), step(value("1")), step(value("2"))], [Step::None, Step::None, Step::Renew]);
    }

    /// After such a long outage, a rotation would wait forever for nodes to accept an expired certificate.
    #[test]
    fn expired_certificates_are_replaced_immediately() {
        let certificates = Certificates::first(issued("a", "2026-12-31T00:00:00Z"), None);
        let changing = certificates.clone().renewed(issued("b", "2027-12-31T00:00:00Z"), None);
        for certificates in [certificates, changing] {
            assert_eq!(certificates.step("2026-12-31T00:00:00Z", None), Step::Replace);
        }
    }
}

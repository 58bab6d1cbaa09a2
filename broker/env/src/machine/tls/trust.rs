//! Which certificates a trust store vouches for. `webpki` builds and verifies the chains; the rest are Java's rules.

use std::net::IpAddr;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use tokio_rustls::rustls::pki_types::{CertificateDer, SignatureVerificationAlgorithm, UnixTime};
use tokio_rustls::rustls::{CertificateError, DistinguishedName, Error, OtherError, RootCertStore};
use webpki::{EndEntityCert, ExtendedKeyUsageValidator, KeyPurposeId, KeyPurposeIdIter, VerifiedPath};
use x509_parser::prelude::{
    FromDer, GeneralName, GeneralSubtree, ParsedExtension, X509Certificate, X509Version,
};
use x509_parser::public_key::PublicKey;

use super::TlsError;

/// The shortest RSA key that `webpki` verifies.
const RSA_BITS_MIN: usize = 2048;
const ANY_PURPOSE: KeyPurposeId<'static> = KeyPurposeId::new(&[0x55, 0x1d, 0x25, 0]);

/// The system's root certificates, or Mozilla's where it has none.
pub(super) static SYSTEM: LazyLock<TrustStore> = LazyLock::new(|| {
    let mut anchors = RootCertStore::empty();
    anchors.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    if anchors.is_empty() {
        anchors.add_parsable_certificates(webpki_root_certs::TLS_SERVER_ROOT_CERTS.iter().cloned());
    }
    TrustStore { entries: Vec::new(), subjects: Vec::new(), anchors }
});

/// Every entry vouches for itself. Only CAs and self-signed version 1 roots vouch for what they sign.
#[derive(Debug)]
pub(super) struct TrustStore {
    entries: Vec<CertificateDer<'static>>,
    subjects: Vec<DistinguishedName>,
    anchors: RootCertStore,
}

/// What a certificate is presented for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    Server,
    Client,
}

/// Why a certificate is refused, and what to do.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct UntrustedCertificate(String);

impl TrustStore {
    pub(super) fn new(entries: Vec<CertificateDer<'static>>) -> Result<Self, TlsError> {
        let mut subjects = Vec::new();
        let mut anchors = RootCertStore::empty();
        for der in &entries {
            let Ok(entry) = parse(der) else { continue };
            subjects.push(DistinguishedName::from(entry.subject().as_raw().to_vec()));
            anchors.add_parsable_certificates(may_sign(&entry).then(|| der.clone()));
        }
        if subjects.is_empty() && !entries.is_empty() {
            return Err(TlsError::Certificate("truststore"));
        }
        Ok(Self { entries, subjects, anchors })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// The subjects of all entries, by which a client chooses its certificate.
    pub(super) fn subjects(&self) -> &[DistinguishedName] {
        &self.subjects
    }

    pub(super) fn verify(
        &self,
        der: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        purpose: Purpose,
        algorithms: &[&dyn SignatureVerificationAlgorithm],
        now: UnixTime,
    ) -> Result<(), Error> {
        let leaf = parse(der)?;
        check_validity(&leaf, now)?;
        if has_short_key(&leaf) {
            return Err(refusal(&leaf, "has an RSA key below 2048 bits; reissue it with a longer key"));
        }
        if self.entries.contains(der) {
            return Ok(());
        }

        // `webpki` looks neither at the key usage of CAs nor at the common name, which makes the principal.
        let check_issuers = |path: &VerifiedPath<'_>| {
            path.intermediate_certificates().try_for_each(|issuer| match parse(&issuer.der()) {
                Ok(issuer) if !permits_common_name(&issuer, &leaf) => {
                    Err(webpki::Error::NameConstraintViolation)
                }
                Ok(issuer) if may_sign(&issuer) => Ok(()),
                _ => Err(webpki::Error::EndEntityUsedAsCa),
            })
        };

        let verified = EndEntityCert::try_from(der).and_then(|certificate| {
            let anchors = &self.anchors.roots;
            let check = Some(&check_issuers as &dyn Fn(&VerifiedPath<'_>) -> _);
            certificate
                .verify_for_usage(algorithms, anchors, intermediates, now, purpose, None, check)
                .map(drop)
        });
        verified.map_err(|error| self.explain(error, &leaf, intermediates, purpose))?;
        if purpose == Purpose::Client { check_client_usage(&leaf) } else { Ok(()) }
    }

    /// Whether a verified server certificate names `host` in its common name. As in Java, that counts only if it lists no
    /// DNS names.
    pub(super) fn vouches_for_common_name(
        &self,
        der: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        host: &str,
    ) -> bool {
        let Ok(leaf) = parse(der) else { return false };
        if !common_dns_name(&leaf).is_some_and(|name| matches_host(name, host)) {
            return false;
        }

        // `verify` has applied only the intermediate CAs' name constraints to the common name.
        let sent: Vec<_> = intermediates.iter().filter_map(|der| parse(der).ok()).collect();
        let has_signed = |entry: &X509Certificate<'_>| {
            sent.iter().chain([&leaf]).any(|signed| signed.issuer().as_raw() == entry.subject().as_raw())
        };
        let roots: Vec<_> =
            self.entries.iter().filter_map(|der| parse(der).ok()).filter(has_signed).collect();
        roots.iter().chain(&sent).all(|issuer| permits_dns_name(issuer, host))
    }

    fn explain(
        &self,
        error: webpki::Error,
        leaf: &X509Certificate<'_>,
        intermediates: &[CertificateDer<'_>],
        purpose: Purpose,
    ) -> Error {
        use webpki::Error as Pki;
        let sent: Vec<_> = intermediates.iter().filter_map(|der| parse(der).ok()).collect();
        let entries: Vec<_> = self.entries.iter().filter_map(|der| parse(der).ok()).collect();
        let has_signed = |issuer: &&X509Certificate<'_>| {
            sent.iter().chain([leaf]).any(|signed| signed.issuer().as_raw() == issuer.subject().as_raw())
        };
        let mut issuers = entries.iter().chain(&sent).filter(has_signed);
        let is_spelled_otherwise = |issuer: &X509Certificate<'_>| {
            let name = issuer.subject();
            let mut named = sent.iter().chain([leaf]).map(|signed| signed.issuer());
            named.any(|it| {
                it.as_raw() != name.as_raw() && it.to_string().eq_ignore_ascii_case(&name.to_string())
            })
        };

        let reason = match error {
            Pki::UnknownIssuer if entries.iter().chain(&sent).any(is_spelled_otherwise) => {
                "has its issuer's name in another case or encoding than the CA's own certificate; reissue it with \
                 the CA's certificate that is in use"
            }
            Pki::UnknownIssuer if entries.iter().filter(has_signed).any(|entry| !may_sign(entry)) => {
                "is signed by an entry of the trust store that is no CA; reissue it from a CA with \
                 basicConstraints=CA:TRUE, or add this very certificate to the trust store"
            }
            Pki::InvalidSignatureForPublicKey if issuers.any(has_short_key) => {
                "is signed by a CA with an RSA key below 2048 bits; reissue it from a CA with a longer key"
            }
            Pki::UnknownIssuer => return CertificateError::UnknownIssuer.into(),
            Pki::InvalidSignatureForPublicKey => return CertificateError::BadSignature.into(),
            Pki::CertExpired { .. } | Pki::CertNotValidYet { .. } => {
                "has an intermediate CA that has expired or is not valid yet; renew that CA's certificate"
            }
            Pki::NameConstraintViolation => {
                "is outside the name constraints of a CA, or those are on other names than DNS names and IP \
                 addresses, which is not supported; reissue it within them, or from a CA without such constraints"
            }
            Pki::UnsupportedCertVersion => {
                "or its intermediate CA is X.509 version 1; reissue it with an extension, such as extendedKeyUsage"
            }
            Pki::CaUsedAsEndEntity => {
                "is marked as a CA; reissue it with basicConstraints=CA:FALSE, or add this very certificate to the \
                 trust store"
            }
            Pki::EndEntityUsedAsCa => {
                "is signed by a certificate without basicConstraints=CA:TRUE or the key usage keyCertSign; reissue \
                 it from a CA"
            }
            Pki::UnsupportedCriticalExtension => {
                "or its intermediate CA has a critical extension that is not supported, such as \
                 certificatePolicies; reissue it with that extension not marked as critical"
            }
            Pki::RequiredEkuNotFoundContext(_) if purpose == Purpose::Client => {
                "or its intermediate CA lacks the extended key usage clientAuth; reissue it with that usage"
            }
            Pki::RequiredEkuNotFoundContext(_) => {
                "or its intermediate CA lacks the extended key usage serverAuth; reissue it with that usage"
            }
            Pki::UnsupportedSignatureAlgorithmContext(_)
            | Pki::UnsupportedSignatureAlgorithmForPublicKeyContext(_) => {
                "or its intermediate CA has a signature algorithm that is not supported, such as SHA-1 or DSA; \
                 reissue it with SHA-256 and an RSA, ECDSA or Ed25519 key"
            }
            other => &format!("cannot be verified ({other}); reissue it"),
        };
        refusal(leaf, reason)
    }
}

impl ExtendedKeyUsageValidator for Purpose {
    fn validate(&self, listed: KeyPurposeIdIter<'_, '_>) -> Result<(), webpki::Error> {
        let (oid, required) = match self {
            Self::Server => (&[0x2b, 6, 1, 5, 5, 7, 3, 1], webpki::KeyUsage::server_auth()),
            Self::Client => (&[0x2b, 6, 1, 5, 5, 7, 3, 2], webpki::KeyUsage::client_auth()),
        };
        let listed: Vec<_> = listed.collect::<Result<_, _>>()?;
        if listed.is_empty() || listed.contains(&KeyPurposeId::new(oid)) || listed.contains(&ANY_PURPOSE) {
            return Ok(());
        }

        let present = listed.iter().map(KeyPurposeId::to_decoded_oid).collect();
        Err(webpki::Error::RequiredEkuNotFoundContext(webpki::RequiredEkuNotFoundContext {
            required,
            present,
        }))
    }
}

pub(super) fn parse<'a>(der: &'a CertificateDer<'_>) -> Result<X509Certificate<'a>, Error> {
    X509Certificate::from_der(der).map(|(_, parsed)| parsed).map_err(|_| CertificateError::BadEncoding.into())
}

fn refusal(certificate: &X509Certificate<'_>, reason: &str) -> Error {
    let subject: String = certificate.subject().to_string().chars().take(200).collect();
    let refusal = UntrustedCertificate(format!("the certificate of '{}' {reason}", subject.escape_debug()));
    CertificateError::Other(OtherError(Arc::new(refusal))).into()
}

fn may_sign(certificate: &X509Certificate<'_>) -> bool {
    if certificate.version() == X509Version::V1 {
        return certificate.subject().as_raw() == certificate.issuer().as_raw();
    }
    let usage = certificate.key_usage();
    certificate.is_ca() && usage.is_ok_and(|usage| usage.is_none_or(|usage| usage.value.key_cert_sign()))
}

/// As in Java, a common name that could be a DNS name counts as one, unless the certificate lists its DNS names.
fn common_dns_name<'a>(leaf: &'a X509Certificate<'_>) -> Option<&'a str> {
    let listed = leaf.subject_alternative_name().ok().flatten();
    let lists_names = listed
        .is_some_and(|it| it.value.general_names.iter().any(|name| matches!(name, GeneralName::DNSName(_))));
    if lists_names {
        return None;
    }

    let name = leaf.subject().iter_common_name().last()?.as_str().ok()?;
    let labels = name.strip_prefix("*.").unwrap_or(name);
    let is_dns_name = labels.bytes().all(|it| it.is_ascii_alphanumeric() || b".-".contains(&it))
        && name.parse::<IpAddr>().is_err();
    is_dns_name.then_some(name)
}

/// A wildcard stands for the first label alone.
fn matches_host(name: &str, host: &str) -> bool {
    match (name.strip_prefix("*."), host.split_once('.')) {
        (Some(domain), Some((_, host_domain))) => domain.eq_ignore_ascii_case(host_domain),
        (Some(_), None) => false,
        (None, _) => name.eq_ignore_ascii_case(host),
    }
}

fn permits_common_name(issuer: &X509Certificate<'_>, leaf: &X509Certificate<'_>) -> bool {
    let name = common_dns_name(leaf).filter(|name| !name.starts_with('*'));
    name.is_none_or(|name| permits_dns_name(issuer, name))
}

fn permits_dns_name(issuer: &X509Certificate<'_>, name: &str) -> bool {
    let Ok(Some(constraints)) = issuer.name_constraints() else { return true };
    let name = format!(".{}", name.to_lowercase());
    let matches = |subtrees: &Option<Vec<GeneralSubtree<'_>>>| -> Vec<bool> {
        let domains = subtrees.iter().flatten().filter_map(|subtree| match subtree.base {
            GeneralName::DNSName(domain) => Some(domain.trim_start_matches('.').to_lowercase()),
            _ => None,
        });
        domains.map(|domain| domain.is_empty() || name.ends_with(&format!(".{domain}"))).collect()
    };
    let permitted = matches(&constraints.value.permitted_subtrees);
    (permitted.is_empty() || permitted.contains(&true))
        && !matches(&constraints.value.excluded_subtrees).contains(&true)
}

fn has_short_key(certificate: &X509Certificate<'_>) -> bool {
    let Ok(PublicKey::RSA(key)) = certificate.public_key().parsed() else { return false };
    let mut bytes = key.modulus.iter().skip_while(|byte| **byte == 0);
    bytes.next().is_none_or(|first| first.ilog2() as usize + 1 + bytes.count() * 8 < RSA_BITS_MIN)
}

fn check_validity(certificate: &X509Certificate<'_>, time: UnixTime) -> Result<(), CertificateError> {
    let validity = certificate.validity();
    let [not_before, not_after] = [validity.not_before, validity.not_after].map(|bound| {
        UnixTime::since_unix_epoch(Duration::from_secs(bound.timestamp().try_into().unwrap_or(0)))
    });
    if time < not_before {
        return Err(CertificateError::NotValidYetContext { time, not_before });
    }
    if time > not_after { Err(CertificateError::ExpiredContext { time, not_after }) } else { Ok(()) }
}

fn check_client_usage(leaf: &X509Certificate<'_>) -> Result<(), Error> {
    if !leaf.key_usage().is_ok_and(|usage| usage.is_none_or(|usage| usage.value.digital_signature())) {
        return Err(refusal(leaf, "lacks the key usage digitalSignature; reissue it with that usage"));
    }
    let excludes_clients = |extension: &ParsedExtension<'_>| matches!(extension, ParsedExtension::NSCertType(kind) if !kind.ssl_client());
    if leaf.extensions().iter().any(|extension| excludes_clients(extension.parsed_extension())) {
        return Err(refusal(leaf, "has an nsCertType without client; reissue it without that extension"));
    }
    Ok(())
}

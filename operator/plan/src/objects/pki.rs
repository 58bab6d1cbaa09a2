//! X.509 for client listeners: certificate authorities (CAs), the certificates that they issue, and PKCS#12 stores.
//!
//! Keys and salts are random, so callers keep what is returned here and pass it to a plan as a fact. All texts are PEM.

mod issuer;
#[cfg(test)]
pub(crate) mod strimzi;

use std::collections::BTreeMap;
use std::fmt;
use std::net::IpAddr;
use std::time::Duration;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use jiff::{SignedDuration, Timestamp};
use p12_keystore::{KeyStore, KeyStoreEntry, PrivateKey, PrivateKeyChain};
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, KeyPair,
    KeyUsagePurpose, date_time_ymd,
};
use x509_parser::extensions::{GeneralName, ParsedExtension};

pub(crate) use issuer::is_signed_by;

/// A certificate is valid from this long before it is issued, for clocks that are behind.
const CLOCK_SKEW: SignedDuration = SignedDuration::from_hours(24);
/// Stores get generated passwords, which gain nothing from a slow key derivation.
const PKCS12_ITERATIONS: u32 = 2048;
/// The limit of a given chain, key or CA bundle. Copies of them must fit into one Secret and into the status.
const ENTRY_BYTES_MAX: usize = 256 << 10;
const CERTIFICATE: &str = "CERTIFICATE";

/// Why a key or certificate cannot be read or made. It never contains key material.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PkiError(String);

impl fmt::Display for PkiError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for PkiError {}

fn failed<E: fmt::Display>(what: &'static str) -> impl Fn(E) -> PkiError {
    move |error| PkiError(format!("{what}: {error}"))
}

/// A certificate, or a chain that starts with it, and its private key.
#[derive(Clone, PartialEq, Eq)]
pub struct CertifiedKey {
    /// The certificate or chain.
    pub certificate: String,
    /// The private key.
    pub key: String,
}

impl fmt::Debug for CertifiedKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CertifiedKey").field("certificate", &self.certificate).finish_non_exhaustive()
    }
}

/// What a certificate is issued for.
#[derive(Clone, Copy, Debug)]
pub enum Usage<'a> {
    /// A TLS client.
    Client,
    /// Both ends of connections between nodes, which verify no names.
    Node,
    /// A TLS server with these DNS names and IP addresses.
    Server(&'a [String]),
    /// Such a server that is also a client of its peers.
    Peer(&'a [String]),
}

/// The brokers know the schema registry by a common name that starts with this.
pub const REGISTRY_COMMON_NAME: &str = security::Principal::REGISTRY_COMMON_NAME;

impl CertifiedKey {
    /// Creates a self-signed CA that can sign only leaf certificates.
    ///
    /// # Errors
    /// If no key can be generated.
    pub fn new_ca(common_name: &str, now: Timestamp, valid_days: u32) -> Result<Self, PkiError> {
        let mut params = params(ca_subject(common_name), now, days_after(now, valid_days));
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        let key = KeyPair::generate().map_err(failed("failed to generate a key"))?;
        let certificate = params.self_signed(&key).map_err(failed("failed to sign the CA certificate"))?;
        Ok(Self { certificate: certificate.pem(), key: key.serialize_pem() })
    }

    /// Reads a certificate chain and its unencrypted PKCS#8, PKCS#1 or SEC1 key, and drops all other text.
    ///
    /// # Errors
    /// If either cannot be read, or the key does not belong to the first certificate.
    pub fn parse(chain: &str, key: &str) -> Result<Self, PkiError> {
        let certificate = certificates(chain)?.concat();
        let (label, der) = ["PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY"]
            .into_iter()
            .find_map(|label| Some((label, blocks(key, label).ok()?.into_iter().next()?)))
            .ok_or_else(|| PkiError("no unencrypted private key in PEM format was found".to_owned()))?;
        let key = pem(label, &der);
        let pair = KeyPair::from_pem(&key).map_err(failed("the private key cannot be used"))?;
        if pair.public_key_raw() != CertificateInfo::parse(&certificate)?.public_key {
            return Err(PkiError("the private key does not belong to the first certificate".to_owned()));
        }
        Ok(Self { certificate, key })
    }

    /// Issues a certificate with the subject `CN=common_name` and a new PKCS#8 key from this CA.
    /// The certificate expires no later than the CA.
    ///
    /// # Errors
    /// If the CA cannot be read, or a DNS name is not ASCII.
    pub fn issue(
        &self,
        common_name: &str,
        usage: Usage<'_>,
        now: Timestamp,
        valid_days: u32,
    ) -> Result<Self, PkiError> {
        let ca = CertificateInfo::parse(&self.certificate)?;
        let issuer = self.issuer()?;

        let mut subject = DistinguishedName::new();
        subject.push(DnType::CommonName, common_name);
        let mut params = params(subject, now, days_after(now, valid_days).min(ca.not_after));
        params.is_ca = IsCa::ExplicitNoCa;
        params.use_authority_key_identifier_extension = true;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = match usage {
            Usage::Client => vec![ExtendedKeyUsagePurpose::ClientAuth],
            Usage::Node => vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth],
            Usage::Server(names) | Usage::Peer(names) => {
                let named = CertificateParams::new(names).map_err(failed("invalid host name"))?;
                params.subject_alt_names = named.subject_alt_names;
                let client = matches!(usage, Usage::Peer(_)).then_some(ExtendedKeyUsagePurpose::ClientAuth);
                [ExtendedKeyUsagePurpose::ServerAuth].into_iter().chain(client).collect()
            }
        };
        let key = KeyPair::generate().map_err(failed("failed to generate a key"))?;
        let certificate =
            params.signed_by(&key, &issuer).map_err(failed("failed to sign the certificate"))?;

        // A peer may trust only the root above an intermediate CA.
        let mut chain = certificate.pem();
        if ca.subject != ca.issuer {
            chain += &self.certificate;
        }
        Ok(Self { certificate: chain, key: key.serialize_pem() })
    }

    /// A PKCS#12 key store with the PKCS#8 key and its chain under `alias`.
    ///
    /// # Errors
    /// If the key or a certificate cannot be read.
    pub fn to_pkcs12(&self, alias: &str, password: &str) -> Result<Vec<u8>, PkiError> {
        let der = blocks(&self.key, "PRIVATE KEY")?.into_iter().next().unwrap_or_default();
        let key = PrivateKey::from_der(&der).map_err(failed("the private key is not in PKCS#8 format"))?;
        let chain =
            PrivateKeyChain::new(alias.as_bytes().to_vec(), key, store_certificates(&self.certificate)?);
        let mut store = KeyStore::new();
        store.add_entry(alias, KeyStoreEntry::PrivateKeyChain(chain));
        write_store(&store, password)
    }
}

/// A PKCS#12 trust store with the certificates of `bundle`, under the aliases `ca`, `ca-1`, `ca-2`, …
///
/// # Errors
/// If a certificate cannot be read.
pub fn pkcs12_truststore(bundle: &str, password: &str) -> Result<Vec<u8>, PkiError> {
    let mut store = KeyStore::new();
    for (index, certificate) in store_certificates(bundle)?.into_iter().enumerate() {
        let alias = if index == 0 { "ca".to_owned() } else { format!("ca-{index}") };
        store.add_entry(&alias, KeyStoreEntry::Certificate(certificate));
    }
    write_store(&store, password)
}

fn store_certificates(text: &str) -> Result<Vec<p12_keystore::Certificate>, PkiError> {
    let read =
        |der: &Vec<u8>| p12_keystore::Certificate::from_der(der).map_err(failed("invalid certificate"));
    blocks(text, CERTIFICATE)?.iter().map(read).collect()
}

fn write_store(store: &KeyStore, password: &str) -> Result<Vec<u8>, PkiError> {
    let writer = store.writer(password).encryption_iterations(PKCS12_ITERATIONS);
    writer.mac_iterations(PKCS12_ITERATIONS).write().map_err(failed("failed to write the PKCS#12 store"))
}

/// A password of 32 random letters and digits.
///
/// # Errors
/// If the system provides no randomness.
pub fn random_password() -> Result<String, PkiError> {
    let mut password = String::new();
    while password.len() < 32 {
        let mut bytes = [0; 256];
        aws_lc_rs::rand::fill(&mut bytes).map_err(failed("failed to generate a password"))?;
        password.extend(bytes.into_iter().filter(u8::is_ascii_alphanumeric).map(char::from));
    }
    password.truncate(32);
    Ok(password)
}

/// The parsed fields of a certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CertificateInfo {
    /// The subject's common name; empty if it has none.
    pub common_name: String,
    /// The whole subject as brokers print it, which is the holder's user name unless a rule maps it to another.
    pub distinguished_name: Option<String>,
    /// The serial number in lower-case hexadecimal, without leading zeros.
    pub serial: String,
    /// The start of the validity period.
    pub not_before: Timestamp,
    /// The end of the validity period.
    pub not_after: Timestamp,
    /// The DNS names and IP addresses among the subject alternative names.
    pub names: Vec<String>,
    public_key: Vec<u8>,
    subject: Vec<u8>,
    issuer: Vec<u8>,
    key_id: Option<Vec<u8>>,
    issuer_key_id: Option<Vec<u8>>,
}

impl CertificateInfo {
    /// Reads the first certificate of `text`.
    ///
    /// # Errors
    /// If there is none, or it is malformed.
    pub fn parse(text: &str) -> Result<Self, PkiError> {
        Self::from_der(blocks(text, CERTIFICATE)?.first().ok_or_else(no_certificate)?)
    }

    fn from_der(der: &[u8]) -> Result<Self, PkiError> {
        let (_, certificate) =
            x509_parser::parse_x509_certificate(der).map_err(failed("invalid certificate"))?;
        // Certificates without an expiry have the last second of 9999, which is beyond `Timestamp`.
        let time = |seconds: i64| Timestamp::from_second(seconds).unwrap_or(Timestamp::MAX);
        let common_name = certificate.subject().iter_common_name().find_map(|name| name.as_str().ok());

        let mut info = Self {
            common_name: common_name.unwrap_or_default().to_owned(),
            distinguished_name: security::certificate::CertificateIdentity::parse(der)
                .map(|identity| identity.subject),
            serial: certificate.serial.to_str_radix(16),
            not_before: time(certificate.validity().not_before.timestamp()),
            not_after: time(certificate.validity().not_after.timestamp()),
            names: Vec::new(),
            public_key: certificate.public_key().subject_public_key.data.to_vec(),
            subject: certificate.subject().as_raw().to_vec(),
            issuer: certificate.issuer().as_raw().to_vec(),
            key_id: None,
            issuer_key_id: None,
        };

        for extension in certificate.extensions() {
            match extension.parsed_extension() {
                ParsedExtension::SubjectKeyIdentifier(id) => info.key_id = Some(id.0.to_vec()),
                ParsedExtension::AuthorityKeyIdentifier(id) => {
                    info.issuer_key_id = id.key_identifier.as_ref().map(|id| id.0.to_vec());
                }
                ParsedExtension::SubjectAlternativeName(names) => {
                    info.names.extend(names.general_names.iter().filter_map(host));
                }
                _ => {}
            }
        }
        Ok(info)
    }

    /// Whether the certificate names the key of `ca` as its issuer's. The signature is not verified.
    pub fn is_issued_by(&self, ca: &CertificateInfo) -> bool {
        ca.key_id.is_some() && self.issuer_key_id == ca.key_id
    }

    /// Whether both certificates have the same subject and key, as after a renewal.
    pub(crate) fn has_identity_of(&self, other: &CertificateInfo) -> bool {
        self.subject == other.subject && self.public_key == other.public_key
    }

    /// Whether a client that dials `host`, a DNS name or an IP address, accepts the certificate's names.
    pub fn covers(&self, host: &str) -> bool {
        if let Ok(address) = host.parse::<IpAddr>() {
            return self.names.iter().any(|name| name.parse() == Ok(address));
        }
        let parent = host.split_once('.').map(|(_, parent)| parent);
        self.names.iter().any(|name| match name.strip_prefix("*.") {
            Some(domain) => parent.is_some_and(|parent| parent.eq_ignore_ascii_case(domain)),
            None => name.eq_ignore_ascii_case(host),
        })
    }
}

fn host(name: &GeneralName<'_>) -> Option<String> {
    match name {
        GeneralName::DNSName(name) => Some((*name).to_owned()),
        GeneralName::IPAddress(bytes) => {
            let v4 = <[u8; 4]>::try_from(*bytes).map(IpAddr::from);
            v4.or_else(|_| <[u8; 16]>::try_from(*bytes).map(IpAddr::from)).ok().map(|ip| ip.to_string())
        }
        _ => None,
    }
}

/// The certificates of a bundle, each as its own PEM text. Keys and other text are dropped.
///
/// # Errors
/// If there is none, or one is malformed.
pub fn certificates(bundle: &str) -> Result<Vec<String>, PkiError> {
    let found = blocks(bundle, CERTIFICATE)?;
    if found.is_empty() {
        return Err(no_certificate());
    }
    found.iter().map(|der| CertificateInfo::from_der(der).map(|_| pem(CERTIFICATE, der))).collect()
}

/// The certificate and key in the entries `tls.crt` and `tls.key` of a Secret, and the CAs in `ca.crt` if it has any.
///
/// # Errors
/// If an entry is missing or malformed, or the certificate is not valid at `now`.
pub fn server_certificate(
    secret: &BTreeMap<String, String>,
    now: Timestamp,
) -> Result<(CertifiedKey, Option<String>), PkiError> {
    let certified = CertifiedKey::parse(entry(secret, "tls.crt")?, entry(secret, "tls.key")?)?;
    let CertificateInfo { not_before, not_after, .. } = CertificateInfo::parse(&certified.certificate)?;
    if now < not_before || now > not_after {
        return Err(PkiError(format!("the certificate is valid only from {not_before} to {not_after}")));
    }
    let has_cas = secret.get("ca.crt").is_some_and(|cas| !cas.trim().is_empty());
    Ok((certified, has_cas.then(|| ca_bundle(secret, "ca.crt")).transpose()?))
}

/// The certificates in an entry of a Secret, without any other text.
///
/// # Errors
/// If the entry is missing or malformed.
pub fn ca_bundle(secret: &BTreeMap<String, String>, key: &str) -> Result<String, PkiError> {
    let found = certificates(entry(secret, key)?).map_err(|error| PkiError(format!("{key}: {error}")))?;
    Ok(found.concat())
}

/// An entry of a Secret, if it is small enough to be copied.
pub(crate) fn entry<'a>(secret: &'a BTreeMap<String, String>, key: &str) -> Result<&'a str, PkiError> {
    match secret.get(key) {
        Some(text) if text.len() <= ENTRY_BYTES_MAX => Ok(text),
        Some(_) => Err(PkiError(format!("{key} is larger than {} KiB", ENTRY_BYTES_MAX >> 10))),
        None => Err(PkiError(format!("it has no key {key} with PEM text"))),
    }
}

fn no_certificate() -> PkiError {
    PkiError("no certificate in PEM format was found".to_owned())
}

/// The contents of the PEM blocks with this label.
fn blocks(text: &str, label: &str) -> Result<Vec<Vec<u8>>, PkiError> {
    let begin = format!("-----BEGIN {label}-----");
    let end = format!("-----END {label}-----");
    let decode = |rest: &str| {
        let body: String = rest.split_once(&end)?.0.split_whitespace().collect();
        BASE64_STANDARD.decode(body).ok()
    };
    let decoded: Option<Vec<Vec<u8>>> = text.split(&begin).skip(1).map(decode).collect();
    decoded.ok_or_else(|| PkiError(format!("a PEM block of type {label} is truncated or not Base64")))
}

fn pem(label: &str, der: &[u8]) -> String {
    let lines: String = der.chunks(48).map(|line| BASE64_STANDARD.encode(line) + "\n").collect();
    format!("-----BEGIN {label}-----\n{lines}-----END {label}-----\n")
}

fn ca_subject(common_name: &str) -> DistinguishedName {
    let mut subject = DistinguishedName::new();
    subject.push(DnType::OrganizationName, "Ottla");
    subject.push(DnType::CommonName, common_name);
    subject
}

fn days_after(now: Timestamp, days: u32) -> Timestamp {
    now.checked_add(SignedDuration::from_hours(24 * i64::from(days))).unwrap_or(Timestamp::MAX)
}

fn params(subject: DistinguishedName, now: Timestamp, until: Timestamp) -> CertificateParams {
    let time = |time: Timestamp| {
        date_time_ymd(1970, 1, 1) + Duration::from_secs(time.as_second().try_into().unwrap_or_default())
    };
    let mut params = CertificateParams::default();
    params.distinguished_name = subject;
    params.not_before = time(now.checked_sub(CLOCK_SKEW).unwrap_or(now));
    params.not_after = time(until);
    params
}

#[cfg(test)]
mod tests {
    use p12_keystore::Pkcs12ImportPolicy;

    use super::*;

    fn now() -> Timestamp {
        "2026-01-01T12:00:00Z".parse().unwrap()
    }

    #[test]
    fn a_certificate_has_its_names_and_does_not_outlive_its_ca() {
        let ca = CertifiedKey::new_ca("ca", now(), 10).unwrap();
        let names = ["*.demo.svc", "localhost", "10.0.0.1", "fd00::1"].map(str::to_owned);
        let issued = ca.issue("demo", Usage::Server(&names), now(), 365).unwrap();
        let info = CertificateInfo::parse(&issued.certificate).unwrap();
        assert_eq!((info.common_name.as_str(), &info.names[..]), ("demo", &names[..]));
        assert_eq!(info.not_after.to_string(), "2026-01-11T12:00:00Z");

        for host in ["a.demo.svc", "LOCALHOST", "10.0.0.1", "fd00:0::1"] {
            assert!(info.covers(host), "{host}");
        }
        for host in ["demo.svc", "a.b.demo.svc", "10.0.0.2"] {
            assert!(!info.covers(host), "{host}");
        }

        let namesake = CertifiedKey::new_ca("ca", now(), 10).unwrap();
        let issued_by =
            |ca: &CertifiedKey| info.is_issued_by(&CertificateInfo::parse(&ca.certificate).unwrap());
        assert_eq!((issued_by(&ca), issued_by(&namesake)), (true, false));
    }

    #[test]
    fn a_key_must_belong_to_its_certificate() {
        let [one, other] = ["a", "b"].map(|name| CertifiedKey::new_ca(name, now(), 1).unwrap());
        let both = format!("Bag Attributes\n{}{}", one.key, one.certificate).replace('\n', "\r\n");
        assert_eq!(CertifiedKey::parse(&both, &both), Ok(one.clone()));
        let error = |chain: &str, key: &str| CertifiedKey::parse(chain, key).unwrap_err().to_string();
        assert!(error(&one.certificate, &other.key).contains("does not belong"));
        assert!(error(&one.certificate, "").contains("no unencrypted private key"));
        assert!(error(&one.key, &one.key).contains("no certificate"));
        assert!(error(&one.certificate[..100], &one.key).contains("truncated"));
        assert!(!format!("{one:?}").contains("PRIVATE"));
    }

    #[test]
    fn a_corrupt_byte_or_a_truncation_anywhere_is_survived() {
        let ca = CertifiedKey::new_ca("ca", now(), 1).unwrap();
        let names = ["localhost", "10.0.0.1"].map(str::to_owned);
        let issued = ca.issue("demo", Usage::Server(&names), now(), 1).unwrap();
        let der = blocks(&issued.certificate, CERTIFICATE).unwrap().remove(0);
        for index in 0..der.len() {
            assert!(certificates(&pem(CERTIFICATE, &der[..index])).is_err(), "{index}");
            for byte in [0, 0x7f, 0xff] {
                let mut corrupt = der.clone();
                corrupt[index] = byte;
                let _ = CertificateInfo::from_der(&corrupt).map(|info| info.covers("localhost"));
            }
        }

        let huge = BTreeMap::from([("ca.crt".to_owned(), ca.certificate.repeat(1000))]);
        assert_eq!(ca_bundle(&huge, "ca.crt").unwrap_err().to_string(), "ca.crt is larger than 256 KiB");
    }

    /// Brokers accept as issuers only CAs with keyCertSign, and only client certificates with digitalSignature.
    #[test]
    fn certificates_have_the_constraints_and_key_usages_that_brokers_require() {
        let rights = |text: &str| {
            let der = blocks(text, CERTIFICATE).unwrap().remove(0);
            let (_, certificate) = x509_parser::parse_x509_certificate(&der).unwrap();
            let usage = certificate.key_usage().unwrap().unwrap().value;
            (certificate.is_ca(), usage.key_cert_sign(), usage.digital_signature())
        };
        let ca = CertifiedKey::new_ca("ca", now(), 1).unwrap();
        assert_eq!(rights(&ca.certificate), (true, true, false));
        for usage in [Usage::Client, Usage::Node, Usage::Server(&[])] {
            assert_eq!(rights(&ca.issue("a", usage, now(), 1).unwrap().certificate), (false, false, true));
        }
    }

    #[test]
    fn stores_open_with_their_password() {
        let [ca, next] = ["a", "b"].map(|name| CertifiedKey::new_ca(name, now(), 1).unwrap());
        let password = random_password().unwrap();
        assert_eq!(password.len(), 32);
        let open =
            |bytes: Vec<u8>| KeyStore::from_pkcs12(&bytes, &password, Pkcs12ImportPolicy::Strict).unwrap();
        let user = ca.issue("alice", Usage::Client, now(), 1).unwrap();
        let keys = open(user.to_pkcs12("alice", &password).unwrap());
        assert_eq!(keys.private_key_chain().unwrap().1.certs()[0].subject(), "CN=alice");
        let bundle = ca.certificate + &next.certificate;
        assert_eq!(open(pkcs12_truststore(&bundle, &password).unwrap()).entries_len(), 2);
    }
}

//! For tests: keys and certificates that differ from the operator's own as Strimzi's do. The stage `adoption` uses OpenSSL's.

use rcgen::{DnValue, KeyIdMethod, PKCS_RSA_SHA512};

use super::*;

/// An RSA CA that is valid for a year.
pub(crate) fn ca(now: Timestamp) -> CertifiedKey {
    renewed(&KeyPair::generate_for(&PKCS_RSA_SHA512).unwrap().serialize_pem(), now)
}

/// The CA with this key and a new validity period.
pub(crate) fn renewed(key: &str, now: Timestamp) -> CertifiedKey {
    let pair = KeyPair::from_pem(key).unwrap();
    let mut subject = DistinguishedName::new();
    subject.push(DnType::OrganizationName, DnValue::PrintableString("io.strimzi".try_into().unwrap()));
    subject.push(DnType::CommonName, "cluster-ca v0");

    let mut params = params(subject, now, days_after(now, 365));
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_identifier_method = KeyIdMethod::Sha512;
    CertifiedKey { certificate: params.self_signed(&pair).unwrap().pem(), key: key.to_owned() }
}

/// A client certificate without an authority key identifier.
pub(crate) fn user(ca: &CertifiedKey, name: &str, now: Timestamp) -> CertifiedKey {
    let mut subject = DistinguishedName::new();
    subject.push(DnType::CommonName, name);

    let key = KeyPair::generate().unwrap();
    let certificate =
        params(subject, now, days_after(now, 200)).signed_by(&key, &ca.issuer().unwrap()).unwrap();
    CertifiedKey { certificate: certificate.pem(), key: key.serialize_pem() }
}

#[test]
fn an_rsa_ca_in_either_key_format_issues_under_its_exact_name() {
    const PKCS8_HEADER_BYTES: usize = 26;
    let now = "2026-01-01T00:00:00Z".parse().unwrap();
    let original = ca(now);
    let ca_info = CertificateInfo::parse(&original.certificate).unwrap();
    let pkcs1 =
        pem("RSA PRIVATE KEY", &blocks(&original.key, "PRIVATE KEY").unwrap()[0][PKCS8_HEADER_BYTES..]);

    for key in [&original.key, &pkcs1] {
        let imported = CertifiedKey::parse(&original.certificate, key).unwrap();
        let issued = imported.issue("app", Usage::Client, now, 1).unwrap().certificate;
        let info = CertificateInfo::parse(&issued).unwrap();

        assert_eq!(info.issuer, ca_info.subject);
        assert!(info.is_issued_by(&ca_info) && is_signed_by(&issued, &original));
        assert!(!is_signed_by(&issued, &ca(now)));
    }
}

#[test]
fn a_corrupt_byte_anywhere_in_an_imported_ca_is_survived() {
    let now = "2026-01-01T00:00:00Z".parse().unwrap();
    let ca = renewed(&KeyPair::generate().unwrap().serialize_pem(), now);
    assert_eq!(ca.check_ca(now), Ok(()));

    let der = blocks(&ca.certificate, CERTIFICATE).unwrap().remove(0);
    for index in 0..der.len() {
        for byte in [0, b'?', 0x7f, 0xff] {
            let mut corrupt = der.clone();
            corrupt[index] = byte;
            _ = CertifiedKey { certificate: pem(CERTIFICATE, &corrupt), ..ca.clone() }.check_ca(now);
        }
    }
}

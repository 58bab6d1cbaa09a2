//! A CA as the issuer of certificates, whichever program has made it.
//!
//! TLS libraries find an issuer by the bytes of its name and by its key identifier, so both are taken from the CA's
//! certificate. A CA whose name cannot be reproduced is refused before it is used.

use aws_lc_rs::signature::{self, UnparsedPublicKey, VerificationAlgorithm};
use jiff::Timestamp;
use rcgen::{CertificateParams, DistinguishedName, DnType, DnValue, Issuer, KeyIdMethod, KeyPair};
use x509_parser::der_parser::asn1_rs::Tag;
use x509_parser::parse_x509_certificate;
use x509_parser::x509::X509Name;

use super::{CERTIFICATE, CertificateInfo, CertifiedKey, PkiError, Usage, blocks, failed, no_certificate};

static ALGORITHMS: [&dyn VerificationAlgorithm; 10] = [
    &signature::ECDSA_P256_SHA256_ASN1,
    &signature::RSA_PKCS1_2048_8192_SHA512,
    &signature::RSA_PKCS1_2048_8192_SHA384,
    &signature::RSA_PKCS1_2048_8192_SHA256,
    &signature::ECDSA_P256_SHA384_ASN1,
    &signature::ECDSA_P256_SHA512_ASN1,
    &signature::ECDSA_P384_SHA256_ASN1,
    &signature::ECDSA_P384_SHA384_ASN1,
    &signature::ECDSA_P384_SHA512_ASN1,
    &signature::ECDSA_P521_SHA512_ASN1,
];

impl CertifiedKey {
    /// Checks that peers which trust this CA would accept what it issues at `now`.
    pub(crate) fn check_ca(&self, now: Timestamp) -> Result<(), PkiError> {
        let der = first_certificate(&self.certificate)?;
        let (_, certificate) = parse_x509_certificate(&der).map_err(failed("invalid certificate"))?;
        let usage = certificate.key_usage().map_err(failed("invalid key usage"))?;
        if !certificate.is_ca() || usage.is_some_and(|usage| !usage.value.key_cert_sign()) {
            return Err(PkiError("the certificate lacks CA:TRUE or the key usage keyCertSign".to_owned()));
        }

        let CertificateInfo { not_before, not_after, subject, key_id, .. } = CertificateInfo::from_der(&der)?;
        if now < not_before || now >= not_after {
            return Err(PkiError(format!("the certificate is valid only from {not_before} to {not_after}")));
        }
        if key_id.is_none() {
            return Err(PkiError("the certificate has no subject key identifier".to_owned()));
        }

        let trial = self.issue("trial", Usage::Client, now, 1)?;
        if CertificateInfo::parse(&trial.certificate)?.issuer != subject {
            return Err(unsupported_subject());
        }
        if !is_signed_by(&trial.certificate, self) {
            return Err(PkiError("the key is neither RSA nor ECDSA".to_owned()));
        }
        Ok(())
    }

    pub(super) fn issuer(&self) -> Result<Issuer<'static, KeyPair>, PkiError> {
        let der = first_certificate(&self.certificate)?;
        let (_, certificate) = parse_x509_certificate(&der).map_err(failed("invalid certificate"))?;

        let mut params = CertificateParams::default();
        params.distinguished_name = copy_name(certificate.subject()).ok_or_else(unsupported_subject)?;
        if let Some(key_id) = CertificateInfo::from_der(&der)?.key_id {
            params.key_identifier_method = KeyIdMethod::PreSpecified(key_id);
        }

        let key = KeyPair::from_pem(&self.key).map_err(failed("the CA's private key cannot be used"))?;
        Ok(Issuer::new(params, key))
    }
}

/// Whether the first certificate of `text` has a valid signature of the CA.
pub(crate) fn is_signed_by(text: &str, ca: &CertifiedKey) -> bool {
    let Ok(ca) = CertificateInfo::parse(&ca.certificate) else { return false };
    let Ok(der) = first_certificate(text) else { return false };
    let Ok((_, certificate)) = parse_x509_certificate(&der) else { return false };

    ALGORITHMS.iter().any(|algorithm| {
        let key = UnparsedPublicKey::new(*algorithm, &ca.public_key);
        key.verify(certificate.tbs_certificate.as_ref(), &certificate.signature_value.data).is_ok()
    })
}

fn first_certificate(text: &str) -> Result<Vec<u8>, PkiError> {
    blocks(text, CERTIFICATE)?.into_iter().next().ok_or_else(no_certificate)
}

/// rcgen's own conversion panics on an empty set of attributes, and its writer on an invalid object identifier.
fn copy_name(name: &X509Name<'_>) -> Option<DistinguishedName> {
    let mut copy = DistinguishedName::new();
    for attribute in name.iter_attributes() {
        let oid: Vec<u64> = attribute.attr_type().iter()?.collect();
        if !matches!(oid[..], [0..=2, 0..40, ..]) {
            return None;
        }

        let text = attribute.as_str().ok()?;
        let value = match attribute.attr_value().tag() {
            Tag::Utf8String => DnValue::Utf8String(text.to_owned()),
            // The writer also panics on this character.
            Tag::PrintableString if !text.contains('?') => DnValue::PrintableString(text.try_into().ok()?),
            Tag::Ia5String => DnValue::Ia5String(text.try_into().ok()?),
            _ => return None,
        };
        copy.push(DnType::from_oid(&oid), value);
    }
    Some(copy)
}

fn unsupported_subject() -> PkiError {
    let message = "the subject repeats or combines attributes, or has one that is not a UTF8String, PrintableString or \
                   IA5String, which is not supported";
    PkiError(message.to_owned())
}

//! TLS errors with their usual cause and remedy.

use std::io;

use tokio_rustls::rustls::{AlertDescription, CertificateError, Error};

/// Adds the remedy to an error of rustls.
pub(super) fn explain(error: io::Error) -> io::Error {
    match error.get_ref().and_then(|inner| inner.downcast_ref()) {
        Some(inner) => io::Error::new(io::ErrorKind::InvalidData, describe(inner)),
        None => error,
    }
}

/// The same for a client's handshake. A plaintext listener closes the connection, but so does a broker that is stopping.
pub(super) fn explain_connect(error: io::Error) -> io::Error {
    match error.kind() {
        kind @ (io::ErrorKind::UnexpectedEof | io::ErrorKind::ConnectionReset) => io::Error::new(
            kind,
            "the connection was closed during the TLS handshake; check that the listener uses TLS",
        ),
        _ => explain(error),
    }
}

pub(super) fn describe(error: &Error) -> String {
    use {AlertDescription as Alert, CertificateError as Certificate};
    let advice = match error {
        Error::InvalidCertificate(Certificate::UnknownIssuer | Certificate::BadSignature) => {
            "add the CA that signed the peer's certificate to the trust store"
        }
        Error::InvalidCertificate(
            Certificate::NotValidForName | Certificate::NotValidForNameContext { .. },
        ) => {
            "connect by one of the certificate's subject alternative names (its common name, if it has none), or add this one to it"
        }
        Error::InvalidCertificate(Certificate::ExpiredContext { .. }) => "reissue the peer's certificate",
        Error::InvalidCertificate(Certificate::Other(other)) => {
            return match other.to_string().as_str() {
                // These two also come from this side's own certificate.
                "UnsupportedCertVersion" => "X.509 version 1 certificates are not supported; reissue it with an extension such as subjectAltName".to_owned(),
                "UnsupportedCriticalExtension" => "a certificate has a critical extension that is not supported, such as certificatePolicies; reissue it with that extension not marked as critical".to_owned(),
                reason => format!("invalid peer certificate: {reason}"),
            };
        }
        Error::AlertReceived(Alert::CertificateRequired) | Error::NoCertificatesPresented => {
            "the listener requires a client certificate; set ssl.keystore.location on the client, with a \
             certificate from a trusted CA and an RSA, ECDSA (P-256, P-384, P-521) or Ed25519 key, and reissue any other"
        }
        Error::PeerIncompatible(_)
        | Error::AlertReceived(Alert::ProtocolVersion | Alert::HandshakeFailure) => {
            "the two sides have no TLS version or cipher suite in common that fits the server's key; compare \
             their ssl.enabled.protocols and ssl.cipher.suites"
        }
        Error::AlertReceived(
            Alert::UnknownCA
            | Alert::BadCertificate
            | Alert::CertificateUnknown
            | Alert::DecryptError
            | Alert::CertificateExpired,
        ) => {
            "the peer refused this side's certificate; check its issuer, its validity period and the peer's log"
        }
        Error::InvalidMessage(_) => "the peer does not speak TLS; check security.protocol",
        Error::InconsistentKeys(_) => "the private key does not belong to the first certificate",
        _ => return error.to_string(),
    };
    format!("{error}; {advice}")
}

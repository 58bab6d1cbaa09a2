//! The certificates for mutual TLS between nodes: one certificate for all nodes, and the CA that signed it.

use std::path::Path;

use anyhow::Result;
use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};

/// PEM texts.
pub struct Certificates {
    /// A private key and its certificate.
    pub keystore: String,
    /// The CA, which signs no other certificate.
    pub truststore: String,
}

impl Certificates {
    pub fn issue() -> Result<Certificates> {
        let mut ca = CertificateParams::default();
        ca.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate()?;
        let truststore = ca.self_signed(&key)?.pem();
        let issuer = Issuer::new(ca, key);
        let key = KeyPair::generate()?;
        let node = CertificateParams::default().signed_by(&key, &issuer)?;
        Ok(Certificates { keystore: key.serialize_pem() + &node.pem(), truststore })
    }

    /// Writes the files with the names that they have in a pod.
    pub fn write(&self, dir: &Path) -> Result<()> {
        std::fs::create_dir_all(dir)?;
        std::fs::write(dir.join("node.pem"), &self.keystore)?;
        std::fs::write(dir.join("authorities.pem"), &self.truststore)?;
        Ok(())
    }
}

/// The `server.properties` entries with which a listener accepts only peers that have the certificates in `dir`.
pub fn settings(listener: &str, dir: &Path) -> Vec<(String, String)> {
    let file = |name: &str| dir.join(name).display().to_string();
    let keys = [
        ("keystore.type", "PEM".to_owned()),
        ("keystore.location", file("node.pem")),
        ("truststore.type", "PEM".to_owned()),
        ("truststore.location", file("authorities.pem")),
        ("client.auth", "required".to_owned()),
        ("endpoint.identification.algorithm", String::new()),
    ];
    keys.map(|(key, value)| (format!("listener.name.{listener}.ssl.{key}"), value)).into()
}

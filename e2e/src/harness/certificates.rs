//! By what the nodes of a cluster know each other: one certificate for all of them, and the authority that signed it.

use std::path::Path;

use anyhow::Result;
use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};

/// Texts in PEM.
pub struct Certificates {
    /// A private key and its certificate.
    pub keystore: String,
    /// The authority, which signs for nobody else.
    pub truststore: String,
}

impl Certificates {
    pub fn issue() -> Result<Certificates> {
        let mut authority = CertificateParams::default();
        authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate()?;
        let truststore = authority.self_signed(&key)?.pem();
        let (issuer, key) = (Issuer::new(authority, key), KeyPair::generate()?);
        let node = CertificateParams::default().signed_by(&key, &issuer)?;
        Ok(Certificates { keystore: key.serialize_pem() + &node.pem(), truststore })
    }

    /// Writes them as the files that a pod has.
    pub fn write(&self, dir: &Path) -> Result<()> {
        std::fs::create_dir_all(dir)?;
        std::fs::write(dir.join("node.pem"), &self.keystore)?;
        std::fs::write(dir.join("authorities.pem"), &self.truststore)?;
        Ok(())
    }
}

/// The lines of `server.properties` by which a listener lets in only who has the certificates in `dir`.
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

//! A certificate authority for the listeners and the clients.

use std::net::Ipv4Addr;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::Result;
use rcgen::{BasicConstraints, CertificateParams, DistinguishedName, DnType, IsCa, Issuer, KeyPair};

use super::listeners::PASSWORD;
use crate::harness::process;

pub struct Authority {
    issuer: Issuer<'static, KeyPair>,
    /// Its certificate in PEM.
    pub certificate: String,
}

impl Authority {
    pub fn new(name: &str) -> Result<Authority> {
        let mut params = CertificateParams::default();
        params.distinguished_name = subject(name);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate()?;
        let certificate = params.self_signed(&key)?.pem();
        Ok(Authority { issuer: Issuer::new(params, key), certificate })
    }

    /// A private key and its certificate in PEM, for 127.0.0.1 and the subject `CN=NAME,OU=apps`.
    pub fn issue(&self, name: &str) -> Result<String> {
        self.issue_for(name, Ipv4Addr::LOCALHOST)
    }

    /// Like [`Authority::issue`], for another address.
    pub fn issue_for(&self, name: &str, address: Ipv4Addr) -> Result<String> {
        let mut params = CertificateParams::new([address.to_string()])?;
        params.distinguished_name = subject(name);
        let key = KeyPair::generate()?;
        Ok(key.serialize_pem() + &params.signed_by(&key, &self.issuer)?.pem())
    }

    /// Atomically writes a broker's key store in PKCS#12, protected by [`PASSWORD`].
    pub fn write_pkcs12(&self, path: &Path) -> Result<()> {
        let pem = path.with_extension("source");
        let new = path.with_extension("new");
        std::fs::write(&pem, self.issue("broker")?)?;
        let mut openssl = Command::new("openssl");
        openssl.args(["pkcs12", "-export", "-passout", &format!("pass:{PASSWORD}"), "-in"]).arg(pem);
        process::run("openssl", openssl.arg("-out").arg(&new), Duration::from_secs(60))?
            .success("openssl")?;
        Ok(std::fs::rename(new, path)?)
    }
}

/// RFC 2253 prints the attributes in the reverse of this order.
fn subject(name: &str) -> DistinguishedName {
    let mut subject = DistinguishedName::new();
    subject.push(DnType::OrganizationalUnitName, "apps");
    subject.push(DnType::CommonName, name);
    subject
}

//! The TLS versions and cipher suites that a side offers, by Java's names.

use tokio_rustls::rustls::crypto::aws_lc_rs::DEFAULT_CIPHER_SUITES;
use tokio_rustls::rustls::version::{TLS12, TLS13};
use tokio_rustls::rustls::{SupportedCipherSuite, SupportedProtocolVersion};

const VERSIONS: [(&str, &SupportedProtocolVersion); 2] = [("TLSv1.2", &TLS12), ("TLSv1.3", &TLS13)];

/// Cipher suites in the order of preference, which also decide the versions. By default, all that are supported.
#[derive(Clone, Debug, PartialEq)]
pub struct TlsAlgorithms {
    pub(super) suites: Vec<SupportedCipherSuite>,
}

impl Default for TlsAlgorithms {
    fn default() -> Self {
        Self { suites: DEFAULT_CIPHER_SUITES.to_vec() }
    }
}

impl TlsAlgorithms {
    /// Keeps the versions with these names; `None` if no cipher suite remains. An empty list keeps all.
    pub fn with_versions(mut self, names: &[&str]) -> Option<Self> {
        let is_named = |suite: &SupportedCipherSuite| {
            VERSIONS.iter().any(|(name, version)| *version == suite.version() && names.contains(name))
        };
        self.suites.retain(|suite| names.is_empty() || is_named(suite));
        (!self.suites.is_empty()).then_some(self)
    }

    /// Keeps the cipher suites with these names, in that order; `None` if none remains. An empty list keeps all.
    pub fn with_suites(mut self, names: &[&str]) -> Option<Self> {
        let rank = |suite: &SupportedCipherSuite| names.iter().position(|name| *name == suite_name(suite));
        self.suites.retain(|suite| names.is_empty() || rank(suite).is_some());
        self.suites.sort_by_key(rank);
        (!self.suites.is_empty()).then_some(self)
    }

    /// The names of the versions that have a cipher suite.
    pub fn version_names(&self) -> Vec<&'static str> {
        self.versions().map(|(name, _)| name).collect()
    }

    /// The names of the cipher suites.
    pub fn suite_names(&self) -> Vec<String> {
        self.suites.iter().map(suite_name).collect()
    }

    pub(super) fn versions(&self) -> impl Iterator<Item = (&'static str, &'static SupportedProtocolVersion)> {
        VERSIONS
            .into_iter()
            .filter(|(_, version)| self.suites.iter().any(|suite| suite.version() == *version))
    }
}

fn suite_name(suite: &SupportedCipherSuite) -> String {
    suite.suite().as_str().unwrap_or_default().replace("TLS13_", "TLS_")
}

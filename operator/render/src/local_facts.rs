//! What only the place where a node runs can say about it.

use std::collections::BTreeMap;
use std::fmt;

use model::NodeId;

use crate::ListenerPaths;

/// A host and a port.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Address {
    /// A name or an address; an IPv6 address without brackets.
    pub host: String,
    /// The port.
    pub port: u16,
}

impl Address {
    /// A host and a port.
    pub fn new(host: impl Into<String>, port: u16) -> Self {
        Self { host: host.into(), port }
    }

    /// Reads `host:port`, an IPv6 address in brackets; `None` when it is not of that form.
    pub fn parse(text: &str) -> Option<Self> {
        let (host, port) = text.rsplit_once(':')?;
        let host = match host.strip_prefix('[') {
            Some(host) => host.strip_suffix(']')?,
            None => host,
        };
        (!host.is_empty()).then_some(())?;
        Some(Self::new(host, port.parse().ok()?))
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.host.contains(':') {
            true => write!(f, "[{}]:{}", self.host, self.port),
            false => write!(f, "{}:{}", self.host, self.port),
        }
    }
}

/// Where a listener is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListenerFacts {
    /// What the node binds.
    pub bind: Address,
    /// What others are told.
    pub advertised: Address,
}

/// By what a node knows others, as files in PEM.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CertificateFiles {
    /// What it shows: a private key and its certificate.
    pub keystore: String,
    /// The authorities that it believes.
    pub truststore: String,
}

impl CertificateFiles {
    /// The name of the keystore in a pod's directory of certificates, and in their Secret.
    pub const KEYSTORE: &str = "node.pem";
    /// The same of the truststore.
    pub const TRUSTSTORE: &str = "authorities.pem";

    /// The files of a pod with this directory of certificates.
    pub fn of_dir(dir: &str) -> Self {
        Self {
            keystore: format!("{dir}/{}", Self::KEYSTORE),
            truststore: format!("{dir}/{}", Self::TRUSTSTORE),
        }
    }
}

/// What only the place where a node runs can say about it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LocalFacts {
    /// The node's id.
    pub node_id: NodeId,
    /// The directories of its logs: absolute paths without commas, which would separate two.
    pub log_dirs: Vec<String>,
    /// The listeners of the spec, by their names there, [`crate::CONTROLLER_LISTENER`] on a controller, and
    /// [`crate::REPLICATION_LISTENER`] where nodes have certificates.
    pub listeners: BTreeMap<String, ListenerFacts>,
    /// The controllers of the cluster, as this node reaches them.
    pub controllers: Vec<Address>,
    /// By what nodes know each other. `None` for an unsecured cluster on one machine: nodes talk in plain text, brokers by a listener
    /// of clients.
    pub certificates: Option<CertificateFiles>,
    /// Where the files of secured listeners are.
    pub listener_paths: ListenerPaths,
    /// The broker's rack, where it has one.
    pub rack: Option<String>,
    /// Where metrics and health are served; nowhere when `None`.
    pub http: Option<Address>,
}

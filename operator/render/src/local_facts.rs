//! The settings of a node that are known only where it runs.

use std::collections::BTreeMap;
use std::fmt;

use model::NodeId;

use crate::{ListenerPaths, TokenKey};

/// A host and a port.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Address {
    /// A host name or IP address; an IPv6 address has no brackets.
    pub host: String,
    /// The port.
    pub port: u16,
}

impl Address {
    /// A host and a port.
    pub fn new(host: impl Into<String>, port: u16) -> Self {
        Self { host: host.into(), port }
    }

    /// Parses `host:port`, with an IPv6 address in brackets; `None` if the text has another form.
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
        if self.host.contains(':') {
            write!(f, "[{}]:{}", self.host, self.port)
        } else {
            write!(f, "{}:{}", self.host, self.port)
        }
    }
}

/// The addresses of a listener.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListenerFacts {
    /// The address that the node binds.
    pub bind: Address,
    /// The address that the node advertises.
    pub advertised: Address,
}

/// The PEM files with which nodes authenticate each other.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CertificateFiles {
    /// The node's private key and certificate.
    pub keystore: String,
    /// The CA certificates that the node trusts.
    pub truststore: String,
}

impl CertificateFiles {
    /// The name of the keystore in a pod's directory of certificates, and in their Secret.
    pub const KEYSTORE: &str = "node.pem";
    /// The name of the schema registry's keystore, whose certificate has the same CA and only the registry's permissions.
    pub const REGISTRY_KEYSTORE: &str = "schema-registry.pem";
    /// The name of the truststore in the same places.
    pub const TRUSTSTORE: &str = "authorities.pem";

    /// The files of a schema registry with this directory of certificates.
    pub fn for_registry(dir: &str) -> Self {
        Self { keystore: format!("{dir}/{}", Self::REGISTRY_KEYSTORE), ..Self::from_dir(dir) }
    }

    /// The files of a pod with this directory of certificates.
    pub fn from_dir(dir: &str) -> Self {
        Self {
            keystore: format!("{dir}/{}", Self::KEYSTORE),
            truststore: format!("{dir}/{}", Self::TRUSTSTORE),
        }
    }
}

/// The settings of a node that are known only where it runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LocalFacts {
    /// The node's id.
    pub node_id: NodeId,
    /// Its log directories: absolute paths without commas, since `log.dirs` is a comma-separated list.
    pub log_dirs: Vec<String>,
    /// The listeners of the spec, by their names there, [`crate::CONTROLLER_LISTENER`] on a controller, and
    /// [`crate::REPLICATION_LISTENER`] where nodes have certificates.
    pub listeners: BTreeMap<String, ListenerFacts>,
    /// The controllers of the cluster, as this node reaches them.
    pub controllers: Vec<Address>,
    /// The DNS domain of all nodes of the cluster, if they have one. Addresses outside it are those of another cluster.
    pub peer_domain: Option<String>,
    /// The node's certificate files. `None` for an unsecured cluster on one machine, whose nodes connect in plaintext and
    /// whose brokers replicate over a client listener.
    pub certificates: Option<CertificateFiles>,
    /// Where the files of secured listeners are.
    pub listener_paths: ListenerPaths,
    /// The key of delegation tokens, if the spec enables them.
    pub token_key: Option<TokenKey>,
    /// The start of the cluster for which the claim of an owned user must be confirmed before that user can log in.
    pub started_ms: Option<i64>,
    /// Whether the advertised addresses in the file may change while the broker runs.
    pub reloads_addresses: bool,
    /// The broker's rack, where it has one.
    pub rack: Option<String>,
    /// The address for metrics and health checks; `None` disables them.
    pub http: Option<Address>,
}

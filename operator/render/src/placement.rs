//! The addresses and cluster identity that the operator passes to the agents of a pool, as versioned JSON that an older
//! reader either understands or rejects. Together with the pod's own name and address, it gives the [`LocalFacts`].

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use model::NodeId;
use serde::{Deserialize, Serialize};

use crate::node_spec::newer_version;
use crate::{
    Address, CONTROLLER_LISTENER, CertificateFiles, ListenerFacts, LocalFacts, REPLICATION_LISTENER,
};

/// The newest version that this crate writes and reads. It changes by the rule of [`crate::NODE_SPEC_VERSION`].
pub const PLACEMENT_VERSION: u32 = 4;

/// The version of a placement without assigned addresses, which readers of this version would ignore.
const DERIVED_ADDRESSES_VERSION: u32 = 3;

/// The addresses and cluster identity of a pool's nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Placement {
    /// The oldest reader version that understands this placement.
    pub version: u32,
    /// The Kafka cluster id.
    pub cluster_id: String,
    /// The nodes that have been running before, for which an empty volume means lost data.
    #[serde(default)]
    pub formed_nodes: BTreeSet<i32>,
    /// When the cluster last started from nothing, in milliseconds since 1970. See [`LocalFacts::started_ms`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub started_ms: Option<i64>,
    /// The node whose broker must not start (`spec.fencedBroker`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fenced_node: Option<i32>,
    /// The DNS suffix that turns a pod's name into its host name, such as `demo-pods.ns.svc`.
    pub domain: String,
    /// The port of the metadata quorum.
    pub controller_port: u16,
    /// The port of the inter-broker listener.
    pub replication_port: u16,
    /// The port for metrics and health checks.
    pub http_port: u16,
    /// The listeners of the spec, by their names.
    pub listeners: BTreeMap<String, ListenerPlacement>,
    /// The controllers, `host:port` each.
    pub controllers: Vec<String>,
    /// The value of `ottla storage format --initial-controllers`, each as `id@…`. Any other node joins the quorum later.
    #[serde(default)]
    pub initial_controllers: Vec<String>,
}

/// The ports and addresses of a listener.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ListenerPlacement {
    /// The port that the node binds.
    pub port: u16,
    /// The advertised NodePort of each node, by node id. If empty, the listener advertises the pod's host name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub node_ports: BTreeMap<i32, u16>,
    /// The advertised `host:port` of nodes, by node id. It takes precedence over the pod's name and the node port.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub addresses: BTreeMap<i32, String>,
    /// The type of the Kubernetes node's address that the operator adds to `addresses` once the pod is scheduled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node_address_type: Option<String>,
    /// A checksum of the settings from which the operator assigns the addresses, if it does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<String>,
}

impl ListenerPlacement {
    /// The address that is assigned to a node; `None` if it has none, or a malformed one.
    pub fn address(&self, node_id: i32) -> Option<Address> {
        let Address { host, port } = Address::parse(self.addresses.get(&node_id)?)?;
        Some(Address::new(api::canonical_host(&host)?, port))
    }

    /// Whether the operator has yet to supply the address of this node's Kubernetes node.
    pub fn awaits_node_address(&self, node_id: i32) -> bool {
        self.node_address_type.is_some() && !self.addresses.contains_key(&node_id)
    }
}

/// The pod in which a node runs.
#[derive(Clone, Debug)]
pub struct Pod<'a> {
    /// Its name, which ends in the node's id.
    pub name: &'a str,
    /// The address of the Kubernetes node that it runs on.
    pub host_ip: IpAddr,
    /// The directories of the node's logs, one on each volume.
    pub log_dirs: &'a [&'a str],
    /// Its node certificate and the CAs that it trusts.
    pub certificates: CertificateFiles,
}

/// Why a placement cannot be read or applied to a pod.
#[derive(Debug, thiserror::Error)]
pub enum PlacementError {
    /// Not JSON, or a field is missing or has the wrong type.
    #[error("not a placement: {0}")]
    Malformed(#[from] serde_json::Error),
    /// The placement needs a newer reader. The operator recognizes this message in the termination message of an agent.
    #[error(
        "placement version {found} is newer than {PLACEMENT_VERSION}, the newest that this version understands"
    )]
    TooNew {
        /// Its version.
        found: u32,
    },
    /// The pod's name does not end in a node id.
    #[error("the pod's name '{0}' does not end in '-' and a number, as those of a StatefulSet do")]
    PodName(String),
    /// A controller's address cannot be parsed.
    #[error("controllers: '{0}' is not of the form host:port")]
    Controller(String),
    /// The address that is assigned to this node cannot be parsed.
    #[error("listeners.{listener}.addresses: the address of node {node_id} is not of the form host:port")]
    Address {
        /// The listener.
        listener: String,
        /// The node.
        node_id: NodeId,
    },
    /// The listener is exposed through NodePorts, but this node has none.
    #[error(
        "listeners.{listener}.nodePorts has no port for node {node_id}, so the broker has no address to advertise"
    )]
    NoNodePort {
        /// The listener.
        listener: String,
        /// The node.
        node_id: NodeId,
    },
}

impl Placement {
    /// Reads a placement as [`crate::NodeSpec::from_json`] reads a spec.
    ///
    /// # Errors
    /// [`PlacementError::Malformed`] and [`PlacementError::TooNew`].
    pub fn from_json(text: &str) -> Result<Placement, PlacementError> {
        match newer_version(text, PLACEMENT_VERSION)? {
            Some(found) => Err(PlacementError::TooNew { found }),
            None => Ok(serde_json::from_str(text)?),
        }
    }

    /// The placement as JSON. Equal placements give the same text.
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("a placement serializes to JSON")
    }

    /// Whether the operator assigns the addresses of a listener.
    pub fn has_assigned_addresses(&self) -> bool {
        self.listeners.values().any(|listener| listener.source.is_some())
    }

    /// Sets the oldest version that understands the listeners.
    pub fn update_version(&mut self) {
        self.version =
            if self.has_assigned_addresses() { PLACEMENT_VERSION } else { DERIVED_ADDRESSES_VERSION };
    }

    /// The address that a node advertises on one of the listeners; `None` if it is malformed or has no node port.
    pub fn advertised(
        &self,
        listener: &ListenerPlacement,
        node_id: NodeId,
        pod_name: &str,
        host_ip: IpAddr,
    ) -> Option<Address> {
        if listener.addresses.contains_key(&node_id.0) {
            listener.address(node_id.0)
        } else if listener.node_ports.is_empty() {
            Some(Address::new(format!("{pod_name}.{}", self.domain), listener.port))
        } else {
            listener.node_ports.get(&node_id.0).map(|port| Address::new(host_ip.to_string(), *port))
        }
    }

    /// The facts of the node in `pod`. The node binds all addresses of the pod. The rack is not set, because it arrives
    /// later.
    ///
    /// # Errors
    /// [`PlacementError`] when the placement does not fit the pod.
    pub fn local_facts(&self, pod: &Pod<'_>) -> Result<LocalFacts, PlacementError> {
        let node_id = node_id(pod.name)?;
        let host_name = format!("{}.{}", pod.name, self.domain);
        let at = |port, advertised| ListenerFacts { bind: Address::new("", port), advertised };
        let mut listeners = BTreeMap::new();
        for (name, listener) in &self.listeners {
            let advertised = self.advertised(listener, node_id, pod.name, pod.host_ip).ok_or_else(|| {
                if listener.addresses.contains_key(&node_id.0) {
                    PlacementError::Address { listener: name.clone(), node_id }
                } else {
                    PlacementError::NoNodePort { listener: name.clone(), node_id }
                }
            })?;
            listeners.insert(name.clone(), at(listener.port, advertised));
        }

        for (name, port) in
            [(CONTROLLER_LISTENER, self.controller_port), (REPLICATION_LISTENER, self.replication_port)]
        {
            listeners.insert(name.to_owned(), at(port, Address::new(&host_name, port)));
        }

        let controllers = self
            .controllers
            .iter()
            .map(|text| Address::parse(text).ok_or_else(|| PlacementError::Controller(text.clone())));
        Ok(LocalFacts {
            node_id,
            log_dirs: pod.log_dirs.iter().map(|dir| (*dir).to_owned()).collect(),
            listeners,
            controllers: controllers.collect::<Result<_, _>>()?,
            peer_domain: Some(self.domain.clone()),
            certificates: Some(pod.certificates.clone()),
            listener_paths: crate::ListenerPaths::for_pod(),
            token_key: None,
            started_ms: self.started_ms,
            reloads_addresses: true,
            rack: None,
            http: Some(Address::new("", self.http_port)),
        })
    }
}

/// The name of the pod's volume with this index, from 0. It is also the prefix of the PVC's name.
pub fn volume_name(volume: u8) -> String {
    match volume {
        0 => "data".to_owned(),
        _ => format!("data{volume}"),
    }
}

/// A pod's ordinal is its node id, because the StatefulSet's ordinals start at the pool's `firstNodeId`.
fn node_id(pod_name: &str) -> Result<NodeId, PlacementError> {
    let ordinal = pod_name.rsplit_once('-').map(|(_, ordinal)| ordinal);
    ordinal
        .filter(|ordinal| ordinal.bytes().all(|byte| byte.is_ascii_digit()))
        .and_then(|ordinal| ordinal.parse().ok())
        .map(NodeId)
        .ok_or_else(|| PlacementError::PodName(pod_name.to_owned()))
}

#[cfg(test)]
mod tests;

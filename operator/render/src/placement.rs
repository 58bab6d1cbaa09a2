//! What the operator tells the agents of a pool about where their nodes are, as JSON that an older reader understands
//! or refuses; with what a pod knows of itself it gives the [`LocalFacts`].

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use model::NodeId;
use serde::{Deserialize, Serialize};

use crate::node_spec::newer_version;
use crate::{
    Address, CONTROLLER_LISTENER, CertificateFiles, ListenerFacts, LocalFacts, REPLICATION_LISTENER,
};

/// The version that this crate writes, and the newest that it reads; as [`crate::NODE_SPEC_VERSION`].
pub const PLACEMENT_VERSION: u32 = 3;

/// Where the nodes of one pool are.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Placement {
    /// The oldest version whose readers understand it.
    pub version: u32,
    /// Kafka's id of the cluster.
    pub cluster_id: String,
    /// The nodes that have served already: an empty volume of theirs has lost its data.
    #[serde(default)]
    pub formed_nodes: BTreeSet<i32>,
    /// The node whose process shall not start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fenced_node: Option<i32>,
    /// What a pod's name becomes its host name with, as `demo-pods.ns.svc`.
    pub domain: String,
    /// The port of the metadata quorum.
    pub controller_port: u16,
    /// The port by which brokers replicate.
    pub replication_port: u16,
    /// The port of metrics and health.
    pub http_port: u16,
    /// The listeners of the spec, by their names.
    pub listeners: BTreeMap<String, ListenerPlacement>,
    /// The controllers, `host:port` each.
    pub controllers: Vec<String>,
    /// What `ottla storage format --initial-controllers` takes, `id@…` each; a node that is not among them joins.
    #[serde(default)]
    pub initial_controllers: Vec<String>,
}

/// Where a listener is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ListenerPlacement {
    /// The port that the node binds.
    pub port: u16,
    /// What clients are told: the node's port of the Kubernetes node, by node id; the pod's name when there is none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub node_ports: BTreeMap<i32, u16>,
}

/// What a pod knows of itself.
#[derive(Clone, Debug)]
pub struct Pod<'a> {
    /// Its name, which ends in the node's id.
    pub name: &'a str,
    /// The address of the Kubernetes node that it runs on.
    pub host_ip: IpAddr,
    /// The directories of the node's logs, one on each volume.
    pub log_dirs: &'a [&'a str],
    /// By what it knows other nodes.
    pub certificates: CertificateFiles,
}

/// Why a placement cannot be followed.
#[derive(Debug, thiserror::Error)]
pub enum PlacementError {
    /// Not JSON, or a field is missing or of the wrong kind.
    #[error("not a placement: {0}")]
    Malformed(#[from] serde_json::Error),
    /// Written for newer readers.
    #[error(
        "placement version {found} is newer than {PLACEMENT_VERSION}, the newest that this version understands"
    )]
    TooNew {
        /// Its version.
        found: u32,
    },
    /// The pod's name says no node id.
    #[error("the pod's name '{0}' does not end in '-' and a number, as those of a StatefulSet do")]
    PodName(String),
    /// A controller's address cannot be read.
    #[error("controllers: '{0}' is not of the form host:port")]
    Controller(String),
    /// Clients come by a port of the Kubernetes nodes, but this node has none.
    #[error(
        "listeners.{listener}.nodePorts has no port for node {node_id}, so clients could not be told one"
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

    /// The placement as JSON, the same text for the same placement.
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("plain values with text keys")
    }

    /// What `pod` says about its node. It binds all addresses of the pod. In which rack it is, the pod is told later.
    ///
    /// # Errors
    /// [`PlacementError`] when the placement does not fit the pod.
    pub fn local_facts(&self, pod: &Pod<'_>) -> Result<LocalFacts, PlacementError> {
        let node_id = node_id(pod.name)?;
        let host_name = format!("{}.{}", pod.name, self.domain);
        let at = |port, advertised| ListenerFacts { bind: Address::new("", port), advertised };
        let mut listeners = BTreeMap::new();
        for (name, listener) in &self.listeners {
            let advertised = if listener.node_ports.is_empty() {
                Address::new(&host_name, listener.port)
            } else {
                let Some(port) = listener.node_ports.get(&node_id.0) else {
                    return Err(PlacementError::NoNodePort { listener: name.clone(), node_id });
                };
                Address::new(pod.host_ip.to_string(), *port)
            };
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
            certificates: Some(pod.certificates.clone()),
            listener_paths: crate::ListenerPaths::of_pod(),
            rack: None,
            http: Some(Address::new("", self.http_port)),
        })
    }
}

/// The name of a pod's volume, with which that of its claim begins; they count from 0.
pub fn volume_name(volume: u8) -> String {
    match volume {
        0 => "data".to_owned(),
        _ => format!("data{volume}"),
    }
}

/// A pod's ordinal is its node's id: the StatefulSet counts from the pool's first.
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

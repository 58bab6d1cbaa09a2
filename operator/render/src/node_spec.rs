//! The desired configuration of a pool's nodes, as versioned JSON that an older reader either understands or rejects.

use std::collections::{BTreeMap, BTreeSet};

use api::{BucketTransport, Durability, KafkaCluster, ListenerType, Pool, Restore, Role};
use serde::{Deserialize, Serialize};

use crate::{NodeAudit, NodeRemote, NodeSecurity};

/// The newest version that this crate writes and reads.
///
/// A field that an older reader may ignore is added without a new version. A change that it must not ignore needs one.
/// Version 2 added [`NodeSpec::security`], version 3 listeners that refuse TLS 1.2 or accept any audience, version 4
/// Kerberos and delegation tokens, version 5 [`NodeSpec::remote`], version 6 the backup and [`NodeSpec::restore`],
/// version 7 the bucket's proxy and KMS key, a restore that is exact or conditional, ends at a time or names a pin,
/// [`NodeSpec::fsync`], [`NodeSpec::audit`] and listeners for ServiceAccounts, version 8 the groups and the further
/// checks of OAuth tokens, and version 9 [`NodeSpec::transport`].
pub const NODE_SPEC_VERSION: u32 = 9;

/// The listener of the metadata quorum; no listener of a cluster has this name.
pub const CONTROLLER_LISTENER: &str = "controller";

/// The inter-broker listener of nodes that have certificates; no listener of a cluster has this name.
pub const REPLICATION_LISTENER: &str = "replication";

/// The desired configuration of a pool's nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct NodeSpec {
    /// The oldest reader version that understands this spec.
    pub version: u32,
    /// The cluster's name.
    pub cluster_name: String,
    /// The nodes' `process.roles`.
    pub roles: BTreeSet<NodeRole>,
    /// The names of the brokers' listeners, as in the resource, in its order; at least one.
    pub listeners: Vec<String>,
    /// The listener that is the inter-broker listener if the nodes have no certificates.
    pub inter_broker_listener: String,
    /// The number of brokers in the whole cluster, which limits the replication factor of the internal topics.
    pub broker_count: u32,
    /// The key of the Kubernetes node label that gives a broker's rack, if rack awareness is on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rack: Option<String>,
    /// Keys of `server.properties` that the user set.
    #[serde(default)]
    pub config: BTreeMap<String, String>,
    /// TLS, authentication and authorization.
    #[serde(default, skip_serializing_if = "NodeSecurity::is_empty")]
    pub security: NodeSecurity,
    /// The bucket of tiered storage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remote: Option<NodeRemote>,
    /// What a new cluster restores from that bucket.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restore: Option<Restore>,
    /// Whether the brokers flush every write. Controllers always do.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub fsync: bool,
    /// What the audit log records, if the resource says so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub audit: Option<NodeAudit>,
    /// The brokers' bucket transport.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub transport: Option<BucketTransport>,
}

/// The role of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum NodeRole {
    /// Stores partitions and serves clients.
    Broker,
    /// Is a voter in the KRaft quorum.
    Controller,
}

/// Why a node spec cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum NodeSpecError {
    /// Not JSON, or a field is missing or has the wrong type.
    #[error("not a node spec: {0}")]
    Malformed(#[from] serde_json::Error),
    /// The spec needs a newer reader. The operator recognizes this message in the termination message of an agent.
    #[error(
        "node spec version {found} is newer than {NODE_SPEC_VERSION}, the newest that this version understands"
    )]
    TooNew {
        /// Its version.
        found: u32,
    },
}

impl NodeSpec {
    /// The spec of the nodes of `pool`, which is one of the cluster's pools. The cluster must be valid.
    pub fn for_pool(cluster: &KafkaCluster, pool: &Pool) -> NodeSpec {
        let spec = &cluster.spec;
        let internal = spec.listeners.iter().find(|listener| listener.kind == ListenerType::Internal);
        let inter_broker = internal.or(spec.listeners.first());
        let rack = spec.rack.as_ref().filter(|_| pool.roles.contains(&Role::Broker));
        let security = NodeSecurity::for_cluster(cluster, pool.roles.contains(&Role::Broker));
        let remote = NodeRemote::from_spec(spec, pool.roles.contains(&Role::Broker));
        let remote_version = match &remote {
            Some(remote) if remote.storage.has_proxy_or_kms_key() => 7,
            Some(_) if spec.restore.as_deref().is_some_and(Restore::needs_immutable_points) => 7,
            Some(_) if spec.has_backup() || spec.restore.is_some() => 6,
            Some(_) => 5,
            None => 1,
        };

        let fsync = spec.durability == Some(Durability::Fsync) && pool.roles.contains(&Role::Broker);
        let fsync_version = if fsync { 7 } else { 1 };
        let audit = NodeAudit::from_spec(spec);
        let audit_version = if audit.is_some() { 7 } else { 1 };
        let transport = spec.bucket_transport.clone().filter(|_| pool.roles.contains(&Role::Broker));
        let transport_version = if transport.is_some() { 9 } else { 1 };
        NodeSpec {
            version: security
                .version()
                .max(remote_version)
                .max(fsync_version)
                .max(audit_version)
                .max(transport_version),
            transport,
            audit,
            fsync,
            restore: spec.restore.as_deref().cloned(),
            remote,
            security,
            cluster_name: cluster.metadata.name.clone(),
            roles: pool.roles.iter().map(|role| NodeRole::from(*role)).collect(),
            listeners: spec.listeners.iter().map(|listener| listener.name.clone()).collect(),
            inter_broker_listener: inter_broker.map(|listener| listener.name.clone()).unwrap_or_default(),
            broker_count: cluster.broker_count(),
            rack: rack.map(|rack| rack.topology_key.clone()),
            config: spec.config.iter().map(|(key, value)| (key.clone(), value.to_string())).collect(),
        }
    }

    /// The default `min.insync.replicas`: 2 with three or more brokers, otherwise 1.
    pub fn default_min_isr(&self) -> u32 {
        self.broker_count.clamp(1, 3).saturating_sub(1).max(1)
    }

    /// Parses a spec written by this release, an older one or a newer one. Unknown fields are ignored.
    ///
    /// # Errors
    /// [`NodeSpecError`].
    pub fn from_json(text: &str) -> Result<NodeSpec, NodeSpecError> {
        match newer_version(text, NODE_SPEC_VERSION)? {
            Some(found) => Err(NodeSpecError::TooNew { found }),
            None => Ok(serde_json::from_str(text)?),
        }
    }

    /// The spec as JSON. Equal specs give the same text.
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("a node spec serializes to JSON")
    }
}

/// The version of a JSON text, if it is newer than `known`. Check it first, because a newer version may lack this
/// version's fields.
pub(crate) fn newer_version(text: &str, known: u32) -> serde_json::Result<Option<u32>> {
    #[derive(Deserialize)]
    struct Version {
        version: u32,
    }
    let Version { version } = serde_json::from_str(text)?;
    Ok((version > known).then_some(version))
}

impl From<Role> for NodeRole {
    fn from(role: Role) -> Self {
        match role {
            Role::Broker => NodeRole::Broker,
            Role::Controller => NodeRole::Controller,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const JSON: &str = r#"{"version":1,"clusterName":"demo","roles":["broker"],"listeners":["a"],"interBrokerListener":"a","brokerCount":1,"config":{"x":"y"}}"#;

    #[test]
    fn the_json_is_stable_and_round_trips() {
        let with_rack = JSON.replace(r#""config""#, r#""rack":"zone","config""#);
        for text in [JSON, &with_rack] {
            assert_eq!(NodeSpec::from_json(text).unwrap().to_json(), text);
        }
    }

    #[test]
    fn a_newer_writer_may_add_fields_but_not_change_the_rest() {
        let more = JSON.replacen('{', r#"{"later":{"a":[1]},"#, 1);
        assert_eq!(NodeSpec::from_json(&more).unwrap(), NodeSpec::from_json(JSON).unwrap());
        let newer = r#"{"version":10,"everything":"else"}"#;
        assert!(matches!(NodeSpec::from_json(newer), Err(NodeSpecError::TooNew { found: 10 })));
        for bad in ["", "{}", r#"{"version":1}"#, &JSON.replace("[\"broker\"]", "[\"witness\"]")] {
            assert!(matches!(NodeSpec::from_json(bad), Err(NodeSpecError::Malformed(_))), "{bad}");
        }
    }
}

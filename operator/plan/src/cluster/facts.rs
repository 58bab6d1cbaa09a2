//! What is observed of a cluster.

use std::collections::{BTreeMap, BTreeSet};

use api::{FeatureStatus, KafkaCluster, KafkaClusterStatus};

use super::{Assessment, BrokerConfigs, Certificates, Exposure, NodeNetworks, ServiceAccountFacts};
use crate::objects::event::ObjectEvent;
use crate::{NamespacePolicy, Objects};

/// The observed state of a cluster.
#[derive(Clone, Debug)]
pub struct Facts {
    /// The desired cluster, plus the nodes that are [`leaving`](Self::leaving). Its namespace is always set.
    pub cluster: KafkaCluster,
    /// Nodes that were removed from the spec. They keep running until they have no replicas and are not voters.
    pub leaving: BTreeSet<i32>,
    /// Nodes of [`super::nodes_with_new_volumes`] whose data exists on other nodes, so that they may start with an empty volume.
    pub starting_empty: BTreeSet<i32>,
    /// The size of the replicas of each node with new volumes that [needs it](super::needs_replica_bytes).
    pub replica_bytes: BTreeMap<i32, u64>,
    /// Those of the [`super::unschedulable_volumes`] that are local to a deleted Kubernetes Node, each with its name.
    pub deleted_machines: BTreeMap<String, String>,
    /// Those of the [`super::empty_volumes`] that are local to one Kubernetes node, each with its name.
    pub wiped_machines: BTreeMap<String, String>,
    /// The resource's UID.
    pub uid: String,
    /// The resource's `metadata.generation`.
    pub generation: i64,
    /// The stored status.
    pub status: KafkaClusterStatus,
    /// The operator's own image, which new clusters get; see [`Facts::image`].
    pub operator_image: String,
    /// Whether running clusters without `spec.image` are upgraded to the operator's image.
    pub upgrades_clusters: bool,
    /// Image pull Secrets in the cluster's namespace, in addition to those of its ServiceAccount.
    pub image_pull_secrets: Vec<String>,
    /// The namespace of the operator's pods.
    pub operator_namespace: String,
    /// The live objects of [`super::object_ids`], the Services, PVCs and StatefulSets with the cluster's label, and all
    /// PDBs of the namespace.
    pub objects: Objects,
    /// The labels of the Kubernetes nodes in [`super::nodes_of_rackless_pods`], if they could be read.
    pub node_labels: BTreeMap<String, BTreeMap<String, String>>,
    /// All Nodes with a zone; `None` unless the cluster detects the zones of its clients.
    pub node_networks: Option<NodeNetworks>,
    /// What else was observed for the listeners.
    pub exposure: Exposure,
    /// What was observed for the listeners for ServiceAccounts.
    pub service_accounts: ServiceAccountFacts,
    /// What the cluster's namespace requires of new pods.
    pub namespace_policy: NamespacePolicy,
    /// A random cluster ID, used if the cluster is new.
    pub new_cluster_id: String,
    /// The node certificates. No pods are created without them.
    pub certificates: Option<Certificates>,
    /// The configuration that a broker reports; `None` if no broker is reachable.
    pub configs: Option<BrokerConfigs>,
    /// The feature levels that a broker reports; `None` if no broker is reachable.
    pub features: Option<BTreeMap<String, FeatureStatus>>,
    /// The group ids for each of the [`super::strandable_group_types`], or why the brokers did not list them.
    pub strandable_groups: Result<BTreeMap<String, Vec<String>>, String>,
    /// What follows from the newest probe of the nodes; `None` before the first.
    pub health: Option<Assessment>,
    /// The Kubernetes events about the [`super::event_subjects`], oldest first.
    pub events: Vec<ObjectEvent>,
    /// The desired replication factor of each topic whose partitions may have a different one.
    pub replication_factors: BTreeMap<String, usize>,
    /// Config keys that the brokers refused to change, with their error messages.
    pub refused_configs: BTreeMap<String, String>,
    /// Whether there are [`super::defaults_to_check`] that the brokers could not check.
    pub has_unchecked_defaults: bool,
    /// What this reconciliation has done about the secrets in the bucket.
    pub secret_restore: Option<api::SecretRestoreStatus>,
    /// The time in RFC 3339.
    pub now: String,
}

/// The facts that need no request beyond the `KafkaCluster` itself. See [`Facts`] for the fields.
#[derive(Clone, Debug)]
#[allow(missing_docs)]
pub struct Inputs {
    /// The resource as it is stored, without nodes that are being removed.
    pub cluster: KafkaCluster,
    pub uid: String,
    pub generation: i64,
    pub status: KafkaClusterStatus,
    pub operator_image: String,
    pub upgrades_clusters: bool,
    pub image_pull_secrets: Vec<String>,
    /// The namespace of the operator's pods.
    pub operator_namespace: String,
    pub new_cluster_id: String,
    pub replication_factors: BTreeMap<String, usize>,
    pub now: String,
}

impl Facts {
    /// The `spec.inheritedMetadata` that is in effect. A mistake in it must not restart the workers of other resources.
    pub(in crate::cluster) fn inherited_metadata(&self) -> Option<&api::ExtraMetadata> {
        let desired = self.cluster.spec.inherited_metadata.as_ref();
        let is_valid = desired.is_none_or(|metadata| metadata.violations("").is_empty());

        if is_valid && !self.cluster.spec.paused { desired } else { self.status.inherited_metadata.as_ref() }
    }

    /// The settings of what is written even while the spec is invalid or paused.
    pub(in crate::cluster) fn workload_settings(&self) -> crate::rules::workload::Settings {
        crate::rules::workload::Settings::switches_of(&self.cluster.spec)
            .with_metadata(self.inherited_metadata())
    }

    /// The facts that follow from a resource and its live objects, with nothing known from the brokers. Nodes that still
    /// run although the spec no longer has them become [`leaving`](Self::leaving), and add names to [`super::object_ids`].
    pub fn new(inputs: Inputs, objects: Objects) -> Self {
        let mut facts = Self {
            cluster: inputs.cluster,
            uid: inputs.uid,
            generation: inputs.generation,
            status: inputs.status,
            operator_image: inputs.operator_image,
            upgrades_clusters: inputs.upgrades_clusters,
            image_pull_secrets: inputs.image_pull_secrets,
            operator_namespace: inputs.operator_namespace,
            new_cluster_id: inputs.new_cluster_id,
            replication_factors: inputs.replication_factors,
            now: inputs.now,
            objects,
            leaving: BTreeSet::new(),
            starting_empty: BTreeSet::new(),
            replica_bytes: BTreeMap::new(),
            deleted_machines: BTreeMap::new(),
            wiped_machines: BTreeMap::new(),
            node_labels: BTreeMap::new(),
            node_networks: None,
            exposure: Exposure::default(),
            service_accounts: ServiceAccountFacts::default(),
            namespace_policy: NamespacePolicy::default(),
            certificates: None,
            configs: None,
            features: None,
            strandable_groups: Ok(BTreeMap::new()),
            health: None,
            events: Vec::new(),
            refused_configs: BTreeMap::new(),
            has_unchecked_defaults: false,
            secret_restore: None,
        };
        facts.retain_running_nodes();
        facts
    }
}

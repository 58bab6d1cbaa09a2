//! What the kinds that belong to a cluster have in common: their metadata, and the availability of their
//! cluster.

use api::Condition;

use crate::Health;
use crate::Reason;
use crate::objects::verdict::{Approach, Verdict};

/// The `kind` of a Kafka cluster that Ottla does not run.
pub const EXTERNAL_KIND: &str = "KafkaExternalCluster";

/// A resource that belongs to a cluster, with the metadata that planning needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Managed<Spec, Status> {
    /// The resource's namespace.
    pub namespace: String,
    /// The resource's name.
    pub name: String,
    /// When it was created, in seconds since 1970.
    pub created_at: i64,
    /// `metadata.generation`.
    pub generation: i64,
    /// Whether it has a `deletionTimestamp`.
    pub is_deleting: bool,
    /// Whether it has the finalizer of its kind.
    pub has_finalizer: bool,
    /// The value of its kind's annotation for requesting an action.
    pub request: Option<String>,
    /// The desired state.
    pub spec: Spec,
    /// The last status that was written.
    pub status: Status,
}

impl<Spec: Clone, Status: Default> Managed<Spec, Status> {
    /// A resource of a manifest, as the operator sees it when it is new.
    pub fn declared(resource: &api::Resource<Spec>) -> Self {
        Self {
            namespace: resource.metadata.namespace.clone().unwrap_or_default(),
            name: resource.metadata.name.clone(),
            created_at: 0,
            generation: 1,
            is_deleting: false,
            has_finalizer: true,
            request: None,
            spec: resource.spec.clone(),
            status: Status::default(),
        }
    }
}

/// The fields that every spec has.
pub trait ManagedSpec {
    /// `spec.cluster`.
    fn cluster(&self) -> &str;
    /// `spec.clusterNamespace`.
    fn cluster_namespace(&self) -> Option<&str>;
}

/// The fields that every status has.
pub trait ManagedStatus {
    /// `status.observedGeneration`.
    fn observed_generation(&self) -> i64;
    /// `status.conditions`.
    fn conditions(&self) -> &[Condition];
    /// `status.externalCluster`, if the kind has that field.
    fn external_cluster(&self) -> Option<&api::ExternalBinding> {
        None
    }
}

/// The state of a resource's cluster, as far as it is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClusterAvailability {
    /// The clusters have not been listed yet.
    Unknown,
    /// There is none of that name.
    Missing,
    /// It is being deleted, alone or with its namespace.
    Deleting,
    /// Its brokers cannot be reached.
    Unreachable,
    /// Its brokers cannot be reached, and `spec.state` is `Stopped`.
    Stopped,
    /// Its brokers can be reached.
    Reachable,
}

impl<Spec: ManagedSpec, Status: ManagedStatus> Managed<Spec, Status> {
    /// The namespace of its cluster.
    pub fn cluster_namespace(&self) -> &str {
        self.spec.cluster_namespace().unwrap_or(&self.namespace)
    }

    /// Whether it is in another namespace than its cluster, and so needs a grant.
    pub fn is_foreign(&self) -> bool {
        self.cluster_namespace() != self.namespace
    }

    /// Whether the status has this condition with the value `True`.
    pub fn has_condition(&self, kind: &str) -> bool {
        self.status.conditions().iter().any(|one| one.kind == kind && one.status == "True")
    }

    /// Whether the status says that the current spec is applied.
    pub fn is_ready(&self) -> bool {
        self.status.observed_generation() == self.generation
            && self.has_condition("Ready")
            && !self.is_suspended()
    }

    /// Whether the status is `Ready` only because the cluster is stopped.
    pub fn is_suspended(&self) -> bool {
        let is_stopped = |one: &Condition| one.reason == Reason::ClusterStopped.as_str();
        self.has_condition("Ready") && self.status.conditions().iter().any(is_stopped)
    }

    /// The kind of the cluster that its status is about, for messages.
    pub(crate) fn cluster_kind(&self) -> &'static str {
        if self.status.external_cluster().is_some() { EXTERNAL_KIND } else { "KafkaCluster" }
    }

    /// The namespace of its cluster, worded for messages.
    pub(crate) fn cluster_location(&self) -> String {
        match self.spec.cluster_namespace() {
            Some(namespace) => format!("namespace '{namespace}'"),
            None => "this namespace".to_owned(),
        }
    }

    /// The name of another resource in this one's messages: with its namespace, if that differs.
    pub(crate) fn name_of(&self, other: &Self) -> String {
        if other.namespace == self.namespace {
            other.name.clone()
        } else {
            format!("{}/{}", other.namespace, other.name)
        }
    }

    /// The verdict on a resource whose cluster is stopped.
    pub(crate) fn stopped(&self) -> Verdict {
        self.stopped_with(self.spec.cluster())
    }

    /// The verdict on a resource that depends on the stopped `KafkaCluster` with this name.
    pub fn stopped_with(&self, cluster: &str) -> Verdict {
        let stopped = format!("KafkaCluster '{cluster}' is stopped: set its spec.state to Running");
        if self.is_deleting {
            return Verdict::reconciling(
                Reason::ClusterStopped,
                format!("{stopped} to delete this resource"),
            );
        }

        let message = format!("{stopped} to use this resource, and to apply any change of it");
        Verdict { health: Health::Suspended, reason: Reason::ClusterStopped, message }
    }

    /// The approach for a resource that depends only on the availability of its cluster.
    pub(crate) fn approach_cluster(&self, cluster: ClusterAvailability) -> Approach {
        let name = self.spec.cluster();
        let kind = self.cluster_kind();
        match cluster {
            ClusterAvailability::Reachable => Approach::Reconcile,
            ClusterAvailability::Unknown => Approach::Skip,
            // The brokers may only be restarting.
            ClusterAvailability::Unreachable if self.is_ready() => Approach::Skip,
            ClusterAvailability::Unreachable => Approach::Report(Verdict::reconciling(
                Reason::ClusterNotReady,
                format!("waiting for the brokers of {kind} '{name}' to respond"),
            )),
            ClusterAvailability::Stopped => Approach::Report(self.stopped()),
            ClusterAvailability::Missing => Approach::Report(Verdict::reconciling(
                Reason::ClusterNotFound,
                format!(
                    "there is no {kind} '{name}' in {}: create it, or correct spec.cluster",
                    self.cluster_location()
                ),
            )),
            ClusterAvailability::Deleting => Approach::Report(Verdict::reconciling(
                Reason::ClusterDeleted,
                format!(
                    "{kind} '{name}' is being deleted: this resource has no effect until it is created again"
                ),
            )),
        }
    }
}

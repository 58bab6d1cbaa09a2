//! Ties a resource's status to one Kafka cluster.
//!
//! A status says what the resource owns. With external clusters, the Kafka behind `spec.cluster` can change: the spec is
//! edited for a move, or a cluster is created again with another address or kind. The resource then loses its finalizer
//! and its status before any request is sent for it, and continues like a new one. Nothing is deleted on either side.

use api::{ExternalBinding, KafkaGroupStatus, KafkaSchemaStatus, KafkaTopicStatus, KafkaUserStatus};

use super::{name_taken, not_connected};
use crate::Reason;
use crate::objects::verdict::Verdict;
use crate::rules::managed::{Managed, ManagedSpec, ManagedStatus};

/// What a resource's `spec.cluster` names now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target<'a> {
    /// No cluster.
    Missing,
    /// A `KafkaCluster`.
    Own,
    /// A `KafkaExternalCluster`.
    External {
        /// `None` until the operator has connected to it once.
        cluster_id: Option<&'a str>,
    },
}

/// What to do about a resource before its status is trusted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BindingStep {
    /// The status is about the cluster that the spec names.
    Continue,
    /// Start anew in this external cluster.
    Bind(ExternalBinding),
    /// Start anew in the `KafkaCluster`, once that has the resource's data.
    Move,
    /// Remove the finalizer of the deleted resource, which owns nothing in this cluster.
    Release,
    /// Report this. The status stays, so the edit can be undone.
    Wait(Verdict),
}

/// A status with the field `externalCluster`.
pub trait BoundStatus {
    /// The status of a resource that owns nothing yet.
    fn new(binding: Option<ExternalBinding>) -> Self;
}

impl<Spec: ManagedSpec, Status: ManagedStatus> Managed<Spec, Status> {
    /// Compares the cluster of the status with that of the spec.
    pub fn binding_step(&self, target: Target<'_>) -> BindingStep {
        let name = self.spec.cluster();
        let namespace = self.cluster_namespace();
        let bound = self.status.external_cluster();
        let has_same_name = bound.is_some_and(|bound| bound.name == name && bound.namespace == namespace);

        let is_same_cluster = match (bound, target) {
            (None, Target::Missing | Target::Own) => true,
            (None, Target::External { .. }) | (Some(_), Target::Own) => false,
            (Some(_), Target::Missing | Target::External { cluster_id: None }) => has_same_name,
            (Some(bound), Target::External { cluster_id: Some(id) }) => {
                has_same_name && bound.cluster_id == id
            }
        };
        if is_same_cluster {
            return BindingStep::Continue;
        }
        if self.is_deleting {
            return BindingStep::Release;
        }

        match target {
            Target::Missing => {
                let message = format!(
                    "there is no KafkaCluster '{name}' in {} to move to: create it, or correct spec.cluster",
                    self.cluster_location()
                );
                BindingStep::Wait(Verdict::reconciling(Reason::ClusterNotFound, message))
            }
            // Creating a cluster must not move anything. Only an edit of the resource does.
            Target::Own if has_same_name => BindingStep::Wait(name_taken(name)),
            Target::Own => BindingStep::Move,
            Target::External { cluster_id: None } => BindingStep::Wait(not_connected(name)),
            Target::External { cluster_id: Some(id) } => BindingStep::Bind(ExternalBinding {
                name: name.to_owned(),
                namespace: namespace.to_owned(),
                cluster_id: id.to_owned(),
            }),
        }
    }

    /// The verdict on a resource that cannot move yet. `until` says what it waits for.
    pub fn move_pending(&self, until: &str) -> Verdict {
        let message = format!("the move to KafkaCluster '{}' waits until {until}", self.spec.cluster());
        Verdict::reconciling(Reason::MovePending, message)
    }
}

impl BoundStatus for KafkaTopicStatus {
    fn new(binding: Option<ExternalBinding>) -> Self {
        Self { external_cluster: binding.map(Box::new), ..Self::default() }
    }
}

impl BoundStatus for KafkaUserStatus {
    fn new(binding: Option<ExternalBinding>) -> Self {
        Self { external_cluster: binding.map(Box::new), ..Self::default() }
    }
}

impl BoundStatus for KafkaGroupStatus {
    fn new(binding: Option<ExternalBinding>) -> Self {
        Self { external_cluster: binding.map(Box::new), ..Self::default() }
    }
}

impl BoundStatus for KafkaSchemaStatus {
    fn new(binding: Option<ExternalBinding>) -> Self {
        Self { external_cluster: binding.map(Box::new), ..Self::default() }
    }
}

//! A Kafka cluster that Ottla does not run: what its resources may do there.
//!
//! Another team runs the cluster in production, so the plans of all kinds keep to these rules:
//!
//! 1. What exists is changed only by a resource that has created or adopted it.
//! 2. Nothing is deleted unless `spec.allowDeletion` lists it.
//! 3. In mode `Observe`, nothing is written.
//! 4. Ownership is stored only in the resource's status, and counts only for the cluster id that is stored with it.
//!
//! [`BindingStep`] decides the last rule for all kinds. Each kind has the others in its module `external`.

mod binding;
#[cfg(test)]
mod tests;

use api::{Deletable, ExternalMode, KafkaExternalClusterSpec};

use crate::objects::verdict::{ResourceEvent, Verdict};
use crate::{Health, Reason};
pub use binding::{BindingStep, BoundStatus, Target};

/// The `kind` of the resources.
pub const KIND: &str = super::managed::EXTERNAL_KIND;

/// The most differences that a message lists.
const LISTED_MAX: usize = 10;

/// What the resources of an external cluster know about it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct External {
    /// The cluster's spec.
    pub spec: KafkaExternalClusterSpec,
    /// Whether the operator has failed to connect, or refuses to.
    pub is_failing: bool,
}

impl External {
    /// Whether nothing may be written.
    pub fn is_observed(&self) -> bool {
        self.spec.mode() == ExternalMode::Observe
    }

    /// Why a resource may not delete what it owns. `denial` is set if the cluster no longer accepts the resource.
    pub fn deletion_refusal(&self, what: Deletable, denial: Option<&Verdict>) -> Option<String> {
        if denial.is_some_and(|denial| denial.reason == Reason::ReservedName) {
            return Some("the user is reserved".to_owned());
        }
        if self.is_observed() {
            return Some("the cluster's spec.mode is Observe".to_owned());
        }
        (!self.spec.allows_deletion(what)).then(|| format!("the cluster's spec.allowDeletion lacks {what:?}"))
    }
}

/// The verdict on an external cluster, and on its resources, while a `KafkaCluster` has its name.
pub fn name_taken(cluster: &str) -> Verdict {
    let message = format!(
        "a KafkaCluster has the name of {KIND} '{cluster}', whose resources therefore have no effect: give one of the \
         two another name"
    );
    Verdict::stalled(Reason::ClusterNameTaken, message)
}

/// The verdict on a resource whose cluster cannot be used.
pub fn not_connected(cluster: &str) -> Verdict {
    let message = format!("the operator is not connected to {KIND} '{cluster}': see its condition Ready");
    Verdict::reconciling(Reason::ClusterNotReady, message)
}

/// The verdict on a resource whose topic, user, group or subject `owner` manages through another external cluster.
pub fn taken(reason: Reason, owner: &str) -> Verdict {
    let message = format!(
        "{owner} already manages this name, through another {KIND} for the same Kafka: change that resource instead, or \
         delete it"
    );
    Verdict::stalled(reason, message)
}

/// The verdict on a resource whose CRD, named by its plural, drops `status.externalCluster`.
pub fn crd_outdated(plural: &str) -> Verdict {
    let message = format!(
        "the CRD {plural}.ottla.dev is too old for a {KIND}: apply the CRDs of this operator's version"
    );
    Verdict::stalled(Reason::NotPossible, message)
}

/// The verdict on a request that the login may not send. `needs` names the permissions of the resource's kind.
pub fn permission_denied(cluster: &str, needs: &str, error: &str) -> Verdict {
    let message = format!("the login of {KIND} '{cluster}' lacks a permission: allow it {needs} ({error})");
    Verdict::stalled(Reason::PermissionDenied, message)
}

/// The verdict on a request that the cluster does not offer or accept. `subject` is what the request was for.
pub fn request_refused(cluster: &str, subject: &str, error: &str) -> Verdict {
    let message = format!(
        "{KIND} '{cluster}' refused a request for {subject}: correct the spec, or remove from it what this cluster does \
         not offer ({error})"
    );
    Verdict::stalled(Reason::KafkaRefuses, message)
}

/// The event of a deleted resource that leaves behind what it would have deleted in a `KafkaCluster`.
pub fn kept(cluster: &str, cause: &str) -> ResourceEvent {
    let note = format!("the resource is deleted, but nothing is deleted in {KIND} '{cluster}': {cause}");
    ResourceEvent { is_warning: true, reason: Reason::DeletionNotAllowed, note }
}

/// The event of a resource that starts anew in another cluster.
pub fn left(former: &api::ExternalBinding) -> ResourceEvent {
    let note = format!(
        "the resource has left the Kafka cluster {} of {KIND} '{}', and has deleted nothing there",
        former.cluster_id, former.name
    );
    ResourceEvent { is_warning: false, reason: Reason::Moved, note }
}

/// The verdict in mode `Observe`, given what mode `Manage` would do.
pub(crate) fn observed(cluster: &str, changes: &[String]) -> Verdict {
    if changes.is_empty() {
        return Verdict::ready(format!("{KIND} '{cluster}' matches the spec, and is only observed"));
    }

    let message = format!(
        "{KIND} '{cluster}' differs from the spec, and is only observed: correct the spec, or set the cluster's \
         spec.mode to Manage; not applied: {}",
        listed(changes)
    );
    Verdict::stalled(Reason::ObserveOnly, message)
}

/// The verdict on a resource that is applied, except that `extras` remain in Kafka.
pub(crate) fn not_deleted(cluster: &str, what: Deletable, extras: &[String]) -> Verdict {
    let message = format!(
        "Kafka has more than the spec: add it to the spec, delete it in Kafka, or add {what:?} to spec.allowDeletion \
         of {KIND} '{cluster}'; not deleted: {}",
        listed(extras)
    );

    // A permission that was withdrawn in Git must not look revoked.
    let health = if what == Deletable::Configs { Health::Ready } else { Health::Stalled };
    Verdict { health, reason: Reason::DeletionNotAllowed, message }
}

/// The verdict on a field that works only in a `KafkaCluster`.
pub fn needs_ottla(field: &str, cluster: &str, instead: &str) -> Verdict {
    let message =
        format!("{field} needs Ottla's brokers in a KafkaCluster, but '{cluster}' is a {KIND}: {instead}");
    Verdict::stalled(Reason::NeedsOttla, message)
}

fn listed(items: &[String]) -> String {
    match items.split_at_checked(LISTED_MAX) {
        Some((first, rest)) if !rest.is_empty() => format!("{}, and {} more", first.join(", "), rest.len()),
        _ => items.join(", "),
    }
}

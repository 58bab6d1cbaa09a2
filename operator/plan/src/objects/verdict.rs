//! What a plan concludes about a resource: its health, how to go on with it, and the events to publish.

use api::{Condition, Violation};

use crate::{Health, Reason};

/// The health of a resource and its cause, from which its conditions are built.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// The health.
    pub health: Health,
    /// The reason of the conditions.
    pub reason: Reason,
    /// The condition's message: the cause, and what to do next.
    pub message: String,
}

impl Verdict {
    /// Kafka matches the spec.
    pub fn ready(message: impl Into<String>) -> Self {
        Self { health: Health::Ready, reason: Reason::Ready, message: message.into() }
    }

    /// Kafka does not match the spec yet, but will without intervention.
    pub fn reconciling(reason: Reason, message: impl Into<String>) -> Self {
        Self { health: Health::Reconciling, reason, message: message.into() }
    }

    /// Kafka does not match the spec, and will not until a user acts.
    pub fn stalled(reason: Reason, message: impl Into<String>) -> Self {
        Self { health: Health::Stalled, reason, message: message.into() }
    }

    /// The resource waits, because the resources of `kind` in a watched namespace are unknown.
    pub fn unlisted(kind: &str, namespace: &str) -> Self {
        let message = format!(
            "waiting until the operator can list the {kind} resources in namespace '{namespace}', on which this \
             resource may depend: restore the operator's Role there, or remove the namespace from watchNamespaces"
        );
        Self::reconciling(Reason::NamespaceNotListed, message)
    }

    /// A field of the spec cannot be applied.
    pub fn refused(reason: Reason, violation: &Violation) -> Self {
        Self::stalled(reason, violation.to_string())
    }

    /// The conditions that replace `previous`. `now` is in RFC 3339.
    pub(crate) fn conditions(&self, previous: &[Condition], generation: i64, now: &str) -> Vec<Condition> {
        crate::conditions(previous, self.health, self.reason.as_str(), &self.message, generation, now)
    }
}

/// What to do about a resource before any request to Kafka.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Approach {
    /// Do nothing until something changes.
    Skip,
    /// Write this to the status, and continue when something changes.
    Report(Verdict),
    /// Compare the spec with Kafka, and apply the differences.
    Reconcile,
    /// Delete what the resource owns in Kafka, then remove the finalizer.
    Delete,
    /// Remove the finalizer and change nothing in Kafka. The text says why, for the log.
    Release(String),
}

/// A Kubernetes event to publish.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResourceEvent {
    /// Whether its type is `Warning`.
    pub is_warning: bool,
    /// The reason of the event.
    pub reason: Reason,
    /// The event's message.
    pub note: String,
}

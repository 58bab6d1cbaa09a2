//! The Kubernetes events that the reconciler has read.

use crate::ObjectId;

/// A Kubernetes event about an object that the operator has written, or about one of its pods.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObjectEvent {
    /// The object that it is about.
    pub subject: ObjectId,
    /// Its reason, such as `FailedCreate`.
    pub reason: String,
    /// Its message.
    pub note: String,
}

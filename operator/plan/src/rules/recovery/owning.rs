//! What a kind must say about its resources, so that Kafka can record what they own.

use super::Ownership;
use crate::Reason;
use crate::rules::managed::{Managed, ManagedSpec, ManagedStatus};

/// On a `KafkaSchema`: `true` takes a restored subject that belonged to another resource. On a `KafkaGroup`, it
/// takes a group with whatever configs that has.
pub const ADOPT: &str = "ottla.dev/adopt";

/// A resource whose ownership Kafka records.
pub trait Owning {
    /// What the keys of its kind start with.
    const PREFIX: &str;
    /// The reason if another resource has its name.
    const TAKEN: Reason;
    /// Whether an entry outlives its resource, so that the next resource of that namespace takes back what it names.
    /// The entries of other kinds serve only a restored cluster.
    const IS_REMEMBERED: bool = false;

    /// The key of the name that it declares.
    fn owner_key(&self) -> String;

    /// Whether it has taken that name.
    fn has_claimed(&self) -> bool;

    /// What to record for it.
    fn ownership(&self) -> Option<Ownership>;

    /// An entry with only its name and namespace.
    fn identity(&self) -> Ownership;

    /// Whether it would take what exists without having been told to adopt it.
    fn takes_existing(&self) -> bool {
        false
    }
}

impl<Spec: ManagedSpec, Status: ManagedStatus> Managed<Spec, Status> {
    /// An entry with only the name and namespace of this resource.
    pub(crate) fn as_owner(&self) -> Ownership {
        Ownership {
            namespace: self.is_foreign().then(|| self.namespace.clone()),
            name: self.name.clone(),
            ..Ownership::default()
        }
    }
}

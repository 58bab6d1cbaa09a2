//! What a kind must say about its resources, so that the backup can record what they own.

use super::Ownership;
use crate::Reason;
use crate::rules::managed::{Managed, ManagedSpec, ManagedStatus};

/// On a `KafkaSchema`: `true` takes a restored subject that belonged to another resource. On a `KafkaGroup`, it
/// takes a group with whatever configs that has.
pub const ADOPT: &str = "ottla.dev/adopt";

/// A resource whose ownership the backup records.
pub trait Owning {
    /// What the keys of its kind start with.
    const PREFIX: &str;
    /// The reason if another resource has its name.
    const TAKEN: Reason;

    /// The key of the name that it declares.
    fn owner_key(&self) -> String;

    /// Whether it has taken that name.
    fn has_claimed(&self) -> bool;

    /// What to record for it.
    fn ownership(&self) -> Option<Ownership>;

    /// Whether it has the name and namespace of `owner`.
    fn is_named_by(&self, owner: &Ownership) -> bool;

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

    /// Whether this resource has the name and namespace of `owner`.
    pub(crate) fn has_name_of(&self, owner: &Ownership) -> bool {
        owner.name == self.name
            && owner.namespace.as_deref().unwrap_or(self.cluster_namespace()) == self.namespace
    }
}

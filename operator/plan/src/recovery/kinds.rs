//! What topics, users, schemas and groups record as their own.

use super::{Inheritance, Ownership};
use crate::Reason;
use crate::groups::KafkaGroup;
use crate::managed::{Managed, ManagedSpec, ManagedStatus};
use crate::schemas::KafkaSchema;
use crate::topics::{KafkaTopic, LiveTopic, TopicAction};
use crate::users::KafkaUser;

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
    fn as_owner(&self) -> Ownership {
        Ownership {
            namespace: self.is_foreign().then(|| self.namespace.clone()),
            name: self.name.clone(),
            ..Ownership::default()
        }
    }

    fn is(&self, owner: &Ownership) -> bool {
        owner.name == self.name
            && owner.namespace.as_deref().unwrap_or(self.cluster_namespace()) == self.namespace
    }
}

impl Owning for KafkaTopic {
    const PREFIX: &str = "topic/";
    const TAKEN: Reason = Reason::TopicTaken;

    fn owner_key(&self) -> String {
        format!("{}{}", Self::PREFIX, self.topic_name())
    }

    fn has_claimed(&self) -> bool {
        self.has_finalizer
    }

    fn ownership(&self) -> Option<Ownership> {
        let id = self.status.topic_id.clone().filter(|_| self.has_claimed())?;
        let inherited_config = self.status.inherited_config.clone();
        Some(Ownership { topic_id: Some(id), inherited_config, ..self.as_owner() })
    }

    fn is_named_by(&self, owner: &Ownership) -> bool {
        self.is(owner)
    }
}

impl KafkaTopic {
    /// Like [`Self::next`], but it adopts the very topic that it owned in the backup.
    pub fn next_with(&self, live: Option<&LiveTopic>, inheritance: &Inheritance) -> TopicAction {
        let owned = inheritance.ownership(self).and_then(|owner| owner.topic_id.as_ref());
        if live.is_none_or(|live| owned != Some(&live.id)) {
            return self.next(live);
        }
        let mut adopting = self.clone();
        adopting.spec.adopt = true;
        adopting.next(live)
    }
}

impl Owning for KafkaUser {
    const PREFIX: &str = "user/";
    const TAKEN: Reason = Reason::UserTaken;

    fn owner_key(&self) -> String {
        format!("{}{}", Self::PREFIX, self.principal_name())
    }

    fn has_claimed(&self) -> bool {
        self.is_owner()
    }

    fn ownership(&self) -> Option<Ownership> {
        // A link's user is named after a UID, which no resource has again. It is recorded so that a restore suspends it.
        self.has_claimed().then(|| Ownership {
            parts: self.status.managed.clone(),
            has_certificate: !self.status.certificates.is_empty(),
            ..self.as_owner()
        })
    }

    fn is_named_by(&self, owner: &Ownership) -> bool {
        self.is(owner)
    }
}

impl Owning for KafkaSchema {
    const PREFIX: &str = "subject/";
    const TAKEN: Reason = Reason::SubjectTaken;

    fn owner_key(&self) -> String {
        format!("{}{}", Self::PREFIX, self.subject())
    }

    fn has_claimed(&self) -> bool {
        self.status.id.is_some()
    }

    fn ownership(&self) -> Option<Ownership> {
        self.has_claimed().then(|| self.as_owner())
    }

    fn is_named_by(&self, owner: &Ownership) -> bool {
        self.is(owner)
    }

    fn takes_existing(&self) -> bool {
        self.request.as_deref() != Some("true")
    }
}

impl Owning for KafkaGroup {
    const PREFIX: &str = "group/";
    const TAKEN: Reason = Reason::GroupConfigsTaken;

    fn owner_key(&self) -> String {
        format!("{}{}", Self::PREFIX, self.group_id())
    }

    fn has_claimed(&self) -> bool {
        self.is_owner()
    }

    fn ownership(&self) -> Option<Ownership> {
        self.has_claimed().then(|| self.as_owner())
    }

    fn is_named_by(&self, owner: &Ownership) -> bool {
        self.is(owner)
    }

    fn takes_existing(&self) -> bool {
        !self.adopts()
    }
}

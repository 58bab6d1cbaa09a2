//! What a `KafkaTopic` records as its own, so that it owns the same after a restore.

use super::{LiveTopic, ManagedTopic, TopicAction};
use crate::Reason;
use crate::rules::recovery::{Inheritance, Ownership, Owning};

impl Owning for ManagedTopic {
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
        self.has_name_of(owner)
    }
}

impl ManagedTopic {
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

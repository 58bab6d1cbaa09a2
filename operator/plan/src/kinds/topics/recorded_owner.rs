//! What a `KafkaTopic` records as its own, so that it owns the same when it returns, or after a restore.

use super::ManagedTopic;
use crate::Reason;
use crate::rules::recovery::{Ownership, Owning};

impl Owning for ManagedTopic {
    const PREFIX: &str = "topic/";
    const TAKEN: Reason = Reason::TopicTaken;
    const IS_REMEMBERED: bool = true;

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

    fn identity(&self) -> Ownership {
        self.as_owner()
    }
}

//! What a `KafkaGroup` records as its own, so that it owns the same after a restore.

use super::ManagedGroup;
use crate::Reason;
use crate::rules::recovery::{Ownership, Owning};

impl Owning for ManagedGroup {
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

    fn identity(&self) -> Ownership {
        self.as_owner()
    }

    fn takes_existing(&self) -> bool {
        !self.adopts()
    }
}

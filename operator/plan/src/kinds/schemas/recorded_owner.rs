//! What a `KafkaSchema` records as its own, so that it owns the same after a restore.

use super::ManagedSchema;
use crate::Reason;
use crate::rules::recovery::{Ownership, Owning};

impl Owning for ManagedSchema {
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

    fn identity(&self) -> Ownership {
        self.as_owner()
    }

    fn takes_existing(&self) -> bool {
        self.request.as_deref() != Some("true")
    }
}

//! What a `KafkaUser` records as its own, so that it owns the same when it returns, or after a restore.

use super::ManagedUser;
use crate::Reason;
use crate::rules::recovery::{Ownership, Owning};

impl Owning for ManagedUser {
    const PREFIX: &str = security::claims::USER_PREFIX;
    const TAKEN: Reason = Reason::UserTaken;
    const IS_REMEMBERED: bool = true;

    fn owner_key(&self) -> String {
        format!("{}{}", Self::PREFIX, self.principal_name())
    }

    fn has_claimed(&self) -> bool {
        self.is_owner()
    }

    fn ownership(&self) -> Option<Ownership> {
        // A link's user is named after a UID, which no resource has again. It is recorded so that a restore suspends it.
        let mut ownership = Ownership {
            parts: self.status.managed.clone(),
            is_retained: self.is_retained(),
            ..self.as_owner()
        };
        ownership.add_certificates(&self.status.certificates);
        self.has_claimed().then_some(ownership)
    }

    fn identity(&self) -> Ownership {
        self.as_owner()
    }
}

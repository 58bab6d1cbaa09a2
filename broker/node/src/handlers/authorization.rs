//! Authorization of requests: the permissions that each API requires, and the ACLs that grant them.
//!
//! Dispatch routes only requests that implement [`RequiredRights`], so an API without a declaration does not compile.

mod access;
mod cluster;
mod configs;
mod group_kinds;
mod groups;
mod mirror;
mod partitions;
mod producers;
mod topics;
mod transaction_coordinator;

pub(crate) use access::{Access, AccessControl};

/// Declares what a principal needs for a request. It is not called without an authorizer, or for super users.
pub(crate) trait RequiredRights: wire::Request {
    /// Checks the permissions, and removes from the request every resource for which one is missing.
    fn authorize(&mut self, access: &Access) -> Verdict<Self::Response>;
}

/// Changes a handler's response: adds the errors of removed resources, or hides what the principal may not see.
pub(crate) type Amendment<R> = Box<dyn FnOnce(&mut R, &Access) + Send>;

/// What happens to a request.
pub(crate) enum Verdict<R> {
    /// The handler runs.
    Allow,
    /// The handler does not run; this is the response.
    Deny(R),
    /// The handler runs with what is left of the request, and its response is amended.
    Amend(Amendment<R>),
}

impl<R> Verdict<R> {
    fn amend(amendment: impl FnOnce(&mut R, &Access) + Send + 'static) -> Self {
        Self::Amend(Box::new(amendment))
    }

    fn allow_if(is_allowed: bool, denial: impl FnOnce() -> R) -> Self {
        if is_allowed { Self::Allow } else { Self::Deny(denial()) }
    }

    /// Appends `denied` to a list in the response.
    fn append<T: Send + 'static>(denied: Vec<T>, list: fn(&mut R) -> &mut Vec<T>) -> Self
    where
        R: 'static,
    {
        if denied.is_empty() {
            Self::Allow
        } else {
            Self::amend(move |response, _| list(response).extend(denied))
        }
    }
}

/// Removes the items for which `denial` has a result, and returns those results.
fn remove_denied<T, D>(items: &mut Vec<T>, mut denial: impl FnMut(&T) -> Option<D>) -> Vec<D> {
    let mut denied = Vec::new();
    items.retain(|item| denial(item).map(|result| denied.push(result)).is_none());
    denied
}

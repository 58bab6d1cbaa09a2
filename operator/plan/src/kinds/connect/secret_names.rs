//! The names of the workers' two Secrets.
//!
//! `NAME-connect` is also a natural name for the workers' `KafkaUser`, or for a Secret of their connectors. If the usual
//! name is taken, the operator uses an alternative, and keeps using it.

use super::{Live, ManagedConnect};
use crate::objects::object::ObjectExt;
use crate::{Kind, ObjectId};

fn alternative(usual: &str) -> String {
    format!("{usual}-ottla")
}

impl ManagedConnect {
    /// Every name that one of the two Secrets can have.
    pub fn possible_secret_names(&self) -> Vec<String> {
        let usual = [self.rest_name(), self.workers_name()];
        usual.into_iter().flat_map(|name| [alternative(&name), name]).collect()
    }

    /// The Secret with the workers' configuration.
    pub(super) fn workers_secret(&self, live: &Live) -> String {
        choose(self.workers_name(), live)
    }

    /// The Secret with the certificates of the REST API.
    pub(super) fn rest_secret(&self, live: &Live) -> String {
        choose(self.rest_name(), live)
    }
}

fn choose(usual: String, live: &Live) -> String {
    let find = |name: &str| live.objects.get(&ObjectId::new(Kind::Secret, name));
    let alternative = alternative(&usual);

    let has_alternative = find(&alternative).is_some_and(|secret| live.owns(secret));
    // Kubernetes is about to delete the Secret of a former resource, which has the same label.
    let is_taken =
        find(&usual).is_some_and(|secret| !live.owns(secret) && secret.label(super::CONNECT).is_none());
    if has_alternative || is_taken { alternative } else { usual }
}

//! What Kafka has, and no resource declares: for `status.unmanaged`.

use std::collections::{BTreeMap, BTreeSet};

use api::{NamedCount, UnmanagedStatus};
use security::acl::{Acl, WILDCARD};

use crate::kinds::topics::ManagedTopic;
use crate::kinds::users::ManagedUser;
use crate::rules::state_topics;

/// The passwords and ACLs in Kafka.
#[derive(Debug, Default)]
pub struct StoredAccess {
    /// The users with a SCRAM credential.
    pub with_password: BTreeSet<String>,
    /// All ACLs; `None` if the brokers have no authorizer.
    pub acls: Option<BTreeSet<Acl>>,
    /// The users of whose credentials or ACLs one is suspended.
    pub suspended: BTreeSet<String>,
}

/// Counts those of the `existing` topics that no resource names.
pub fn topics<'a>(
    existing: impl Iterator<Item = &'a str>,
    resources: impl Iterator<Item = &'a ManagedTopic>,
) -> UnmanagedStatus {
    let declared: BTreeSet<&str> = resources.map(ManagedTopic::topic_name).collect();
    let is_internal = |name: &str| name.starts_with("__") || state_topics::contents(name).is_some();
    let names = existing.filter(|name| !is_internal(name) && !declared.contains(name));
    UnmanagedStatus { topics: Some(NamedCount::of(names)), ..UnmanagedStatus::default() }
}

/// Counts the users and ACLs that no resource declares.
pub fn users<'a>(stored: &StoredAccess, resources: impl Iterator<Item = &'a ManagedUser>) -> UnmanagedStatus {
    let mut declares_acls = BTreeMap::<String, bool>::new();
    for user in resources {
        *declares_acls.entry(user.principal_name()).or_default() |= user.spec.authorization.is_some();
    }

    let mut users: BTreeSet<&str> = stored.with_password.iter().map(String::as_str).collect();
    users.extend(stored.acls.iter().flatten().filter_map(user_of));
    users.retain(|name| *name != WILDCARD && !declares_acls.contains_key(*name));

    let is_declared = |acl: &&Acl| user_of(acl).is_some_and(|name| declares_acls.get(name) == Some(&true));
    UnmanagedStatus {
        topics: None,
        retained_topics: None,
        users: Some(NamedCount::of(users)),
        acls: stored.acls.as_ref().map(|acls| NamedCount::of(acls.iter().filter(|acl| !is_declared(acl)))),
        suspended_users: Some(NamedCount::of(&stored.suspended)),
    }
}

/// The name of an ACL's principal as [`ManagedUser::principal_name`] has it, if that is a user or a group.
pub fn user_of(acl: &Acl) -> Option<&str> {
    let principal = acl.principal.as_str();
    principal.strip_prefix("User:").or(principal.starts_with("Group:").then_some(principal))
}

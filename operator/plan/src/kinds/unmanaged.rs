//! What Kafka has, and no resource declares: for `status.unmanaged`.

use std::collections::{BTreeMap, BTreeSet};

use api::{NamedCount, UnmanagedStatus};
use security::acl::{Acl, Permission, WILDCARD};
use security::claims::{Claim, ClaimEnd, USER_PREFIX};

use crate::Reason;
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
    /// The users whose password a resource has set.
    pub with_resource_password: BTreeSet<String>,
    /// The entries of users among the resource owners.
    pub owners: BTreeMap<String, String>,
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

/// Counts the users and ACLs that no resource declares, in a cluster that last started from nothing at `started_ms`.
pub fn users<'a>(
    stored: &StoredAccess,
    started_ms: i64,
    resources: impl Iterator<Item = &'a ManagedUser>,
) -> UnmanagedStatus {
    let mut declares_acls = BTreeMap::<String, bool>::new();
    for user in resources {
        *declares_acls.entry(user.principal_name()).or_default() |= user.spec.authorization.is_some();
    }

    let mut users: BTreeSet<&str> = stored.with_password.iter().map(String::as_str).collect();
    users.extend(stored.acls.iter().flatten().filter_map(user_of));
    users.retain(|name| *name != WILDCARD && !declares_acls.contains_key(*name));

    let with_allow = stored.acls.iter().flatten().filter(|acl| acl.permission == Permission::Allow);
    let with_allow = BTreeSet::from_iter(with_allow.filter_map(user_of));
    let has_access = |name: &str| {
        (stored.with_password.contains(name) || with_allow.contains(name)) && !stored.suspended.contains(name)
    };
    // The brokers put off the logins of an unconfirmed claim until it is suspended.
    let is_unreleased = |name: &str| match stored.owners.get(&format!("{USER_PREFIX}{name}")) {
        Some(entry) => Claim::parse(entry)
            .is_some_and(|claim| claim.end != Some(ClaimEnd::Released) && !claim.is_unconfirmed(started_ms)),
        None => stored.with_resource_password.contains(name),
    };
    let unclaimed = NamedCount::of(users.iter().filter(|name| has_access(name) && is_unreleased(name)));

    let is_declared = |acl: &&Acl| user_of(acl).is_some_and(|name| declares_acls.get(name) == Some(&true));
    UnmanagedStatus {
        topics: None,
        retained_topics: None,
        users: Some(NamedCount::of(users)),
        acls: stored.acls.as_ref().map(|acls| NamedCount::of(acls.iter().filter(|acl| !is_declared(acl)))),
        suspended_users: Some(NamedCount::of(&stored.suspended)),
        unclaimed_users: Some(unclaimed),
    }
}

/// The warnings about the users that have been suspended, or found unclaimed, between two statuses of a cluster.
pub fn new_warnings(before: Option<&UnmanagedStatus>, after: &UnmanagedStatus) -> Vec<(Reason, String)> {
    let added = |before: Option<&NamedCount>, after: Option<&NamedCount>| {
        let is_new = |name: &&String| before.is_none_or(|before| !before.names.contains(name));
        let names = Vec::from_iter(after?.names.iter().filter(is_new).map(String::as_str));
        (!names.is_empty()).then(|| names.join(", "))
    };

    // After a restore, the users that are about to be claimed are suspended too.
    let undeclared = after.suspended_users.clone().map(|mut suspended| {
        suspended.names.retain(|name| after.users.as_ref().is_some_and(|users| users.names.contains(name)));
        suspended
    });
    let suspended = added(before.and_then(|it| it.suspended_users.as_ref()), undeclared.as_ref()).map(|names| {
        let message = format!(
            "these users are suspended, because their KafkaUser resources are gone; apply a resource to give one access \
             again: {names}"
        );
        (Reason::UsersSuspended, message)
    });

    let unclaimed = added(before.and_then(|it| it.unclaimed_users.as_ref()), after.unclaimed_users.as_ref());
    let unclaimed = unclaimed.map(|names| {
        let message = format!(
            "these users still have access, although their KafkaUser resources are gone; apply a resource with adopt: \
             true for each, and delete it to revoke the user, or with deletionPolicy: Retain to keep it: {names}"
        );
        (Reason::UsersUnclaimed, message)
    });
    suspended.into_iter().chain(unclaimed).collect()
}

/// The name of an ACL's principal as [`ManagedUser::principal_name`] has it, if that is a user or a group.
pub fn user_of(acl: &Acl) -> Option<&str> {
    let principal = acl.principal.as_str();
    principal.strip_prefix("User:").or(principal.starts_with("Group:").then_some(principal))
}

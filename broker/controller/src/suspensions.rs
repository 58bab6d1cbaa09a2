//! Which logins and ALLOW ACLs are suspended, and when that ends.
//!
//! What a `KafkaUser` owned is declared in Git, and is in force only while a resource claims it. A recovery point has the
//! users of its time, also those that were revoked since, so a restore suspends them all. The operator suspends one whose
//! deletion it has missed. A credential is in force again once its password is set, and an ALLOW once it is created again.
//! No old password works in between, because the request that ends a suspension also replaces the credential. A DENY is
//! never suspended.
//!
//! Kafka stores nothing for a client certificate, so its suspension ends when the user's owner is recorded again.

use std::collections::BTreeSet;

use image::{ConfigResource, ConfigResourceType, MetadataImage, Suspendable};
use model::Uuid;
use security::Principal;
use security::acl::{Acl, Permission};
use security::claims::{Claim, ClaimEnd, RESOURCE_ITERATIONS, USER_PREFIX};
use wire::{ConfigRecord, MetadataRecord};

use crate::restore::config_record;
use crate::{VersionedRecord, acl_of};

/// The users whose credentials and ACLs belong to a resource.
#[derive(Debug, Default)]
pub struct OwnedUsers {
    /// The users that have an entry among the owners, whatever that says.
    recorded: BTreeSet<String>,
    with_credentials: BTreeSet<String>,
    with_acls: BTreeSet<String>,
    with_certificates: BTreeSet<String>,
}

impl OwnedUsers {
    /// Takes note of a saved record, if that names the owner of a user.
    pub fn add(&mut self, record: &MetadataRecord) {
        if let MetadataRecord::Config(config) = record
            && let Some(user) = owned_user(config)
            && let Some(claim) = config.value.as_deref().and_then(Claim::parse)
        {
            self.add_claim(user, &claim);
        }
    }

    fn add_claim(&mut self, user: &str, claim: &Claim) {
        self.recorded.insert(user.to_owned());
        if claim.end == Some(ClaimEnd::Released) {
            return;
        }

        self.with_credentials.extend(claim.owns_credentials().then(|| user.to_owned()));
        self.with_acls.extend(claim.owns_acls().then(|| user.to_owned()));
        self.with_certificates.extend(claim.has_certificate.then(|| user.to_owned()));
    }

    /// The record that suspends a saved one, if a resource owned that. It must be written first.
    pub fn suspension_of(&self, record: &MetadataRecord) -> Option<MetadataRecord> {
        mistakes::inject!(RestoredUsersAreNotSuspended => return None);
        let subject = match record {
            MetadataRecord::UserScramCredential(it) if self.owns_credential(&it.name, it.iterations) => {
                Suspendable::Credential(it.mechanism, &it.name)
            }
            MetadataRecord::AccessControlEntry(it) if self.owns_allow(&it.principal, it.permission_type) => {
                Suspendable::Acl(it.id)
            }
            MetadataRecord::Config(it) => Suspendable::Certificates(
                owned_user(it).filter(|user| self.with_certificates.contains(*user))?,
            ),
            _ => return None,
        };
        Some(mark(subject, "restored").0)
    }

    /// The points of `ottla up` have no owners up to 0.5.0, so only the iteration count shows that a resource set a password.
    fn owns_credential(&self, user: &str, iterations: i32) -> bool {
        self.with_credentials.contains(user)
            || iterations == RESOURCE_ITERATIONS && !self.recorded.contains(user)
    }

    fn owns_allow(&self, principal: &str, permission_code: i8) -> bool {
        Permission::from_code(permission_code) == Permission::Allow
            && Principal::parse(principal).is_some_and(|principal| {
                principal.account_name().is_some_and(|name| self.with_acls.contains(name))
            })
    }
}

/// The records that suspend what a claim owns of a user, unless that is suspended already.
pub(crate) fn suspend(image: &MetadataImage, user: &str, claim: &Claim) -> Vec<VersionedRecord> {
    let mut owned = OwnedUsers::default();
    owned.add_claim(user, claim);

    let mut subjects = Vec::from_iter(claim.has_certificate.then_some(Suspendable::Certificates(user)));
    for (mechanism, name) in image.scram.keys().filter(|(_, name)| owned.with_credentials.contains(name)) {
        subjects.push(Suspendable::Credential(*mechanism, name));
    }
    for (id, _) in image.acls.iter().filter(|(_, acl)| owned.owns_allow(&acl.principal, acl.permission_type))
    {
        subjects.push(Suspendable::Acl(*id));
    }

    subjects.retain(|subject| !image.is_suspended(*subject));
    subjects.into_iter().map(|subject| mark(subject, "unclaimed")).collect()
}

fn mark(subject: Suspendable<'_>, cause: &str) -> VersionedRecord {
    config_record(ConfigResource::suspensions(), &subject.key(), Some(cause))
}

/// The user whose owner a record names.
fn owned_user(config: &ConfigRecord) -> Option<&str> {
    config.name.strip_prefix(USER_PREFIX).filter(|_| is_of(config, &ConfigResource::resource_owners()))
}

/// Whether a saved record suspends something, because the original cluster was itself restored.
pub fn is_suspension(record: &MetadataRecord) -> bool {
    matches!(record, MetadataRecord::Config(config) if is_of(config, &ConfigResource::suspensions()))
}

fn is_of(config: &ConfigRecord, resource: &ConfigResource) -> bool {
    ConfigResourceType::from_id(config.resource_type) == resource.kind
        && config.resource_name == resource.name
}

/// The record that ends a suspension, if there is one. It must follow the record that replaces or deletes its subject.
pub(crate) fn end(image: &MetadataImage, subject: Suspendable<'_>) -> Option<VersionedRecord> {
    image.is_suspended(subject).then(|| config_record(ConfigResource::suspensions(), &subject.key(), None))
}

/// The ACL with this id, as the authorizer gets it.
///
/// A suspended one gets a principal that no client can have. Leaving it out would open its resource to everyone under
/// `allow.everyone.if.no.acl.found`.
pub fn effective_acl(image: &MetadataImage, id: Uuid) -> Option<Acl> {
    let mut acl = acl_of(image.acls.get(&id)?);
    if image.is_suspended(Suspendable::Acl(id)) {
        acl.principal.insert_str(0, "Suspended:");
    }
    Some(acl)
}

#[cfg(test)]
mod tests {
    use wire::AccessControlEntryRecord;

    use super::*;

    #[test]
    fn the_allows_of_a_group_that_a_resource_owned_are_suspended() {
        let owner = r#"{"parts":["acls"]}"#;
        let mut owned = OwnedUsers::default();
        owned.add(&config_record(ConfigResource::resource_owners(), "user/Group:ops", Some(owner)).0);

        let is_suspended = |principal: &str, permission: Permission| {
            let acl = AccessControlEntryRecord {
                principal: principal.to_owned(),
                permission_type: permission.code(),
                ..Default::default()
            };
            owned.suspension_of(&acl.into()).is_some()
        };
        assert!(is_suspended("Group:ops", Permission::Allow));
        assert!(!is_suspended("Group:ops", Permission::Deny));
        assert!(!is_suspended("User:ops", Permission::Allow));
    }
}

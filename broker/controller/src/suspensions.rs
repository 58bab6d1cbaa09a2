//! Which restored logins and ACLs are suspended, and when that ends.
//!
//! A recovery point has the users of its time, also those that were revoked since. What a `KafkaUser` owned is declared in
//! Git, so a restore under the operator leaves it to the resources: a credential is in force again once its password is
//! set, and an ALLOW once it is created again. No old password works in between, because the request that ends a
//! suspension also replaces the credential. A DENY is never suspended.
//!
//! A client certificate returns with its CA, if the operator has backed that up. Kafka stores nothing for it, so its
//! suspension ends when the operator records the user's owner again.

use std::collections::BTreeSet;

use image::{ConfigResource, ConfigResourceType, MetadataImage, Suspendable};
use model::Uuid;
use security::Principal;
use security::acl::{Acl, Permission};
use wire::{ConfigRecord, MetadataRecord};

use crate::restore::config_record;
use crate::{VersionedRecord, acl_of};

/// How the keys of users begin among the resource owners.
const USER_PREFIX: &str = "user/";

/// The users whose credentials and ACLs belonged to a resource, by the owners in recovery points.
#[derive(Debug, Default)]
pub struct OwnedUsers {
    with_credentials: BTreeSet<String>,
    with_acls: BTreeSet<String>,
}

impl OwnedUsers {
    /// Takes note of a saved record, if that names the owner of a user.
    pub fn add(&mut self, record: &MetadataRecord) {
        let MetadataRecord::Config(config) = record else { return };
        let Some(user) = config.name.strip_prefix(USER_PREFIX) else { return };
        if !is_of(config, &ConfigResource::resource_owners()) {
            return;
        }

        // An owner is compact JSON whose other values are Kubernetes names, so none of them can contain this text.
        let rest = config.value.as_deref().and_then(|owner| owner.split_once(r#""parts":["#));
        let parts = rest.and_then(|(_, rest)| rest.split(']').next()).unwrap_or_default();
        if parts.contains(r#""credentials""#) {
            self.with_credentials.insert(user.to_owned());
        }
        if parts.contains(r#""acls""#) {
            self.with_acls.insert(user.to_owned());
        }
    }

    /// The users' names.
    pub fn names(&self) -> Vec<String> {
        self.with_credentials.union(&self.with_acls).cloned().collect()
    }

    /// The record that suspends a saved one, if a resource owned that. It must be written first.
    pub fn suspension_of(&self, record: &MetadataRecord) -> Option<MetadataRecord> {
        mistakes::inject!(RestoredUsersAreNotSuspended => return None);
        let subject = match record {
            MetadataRecord::UserScramCredential(it) if self.with_credentials.contains(&it.name) => {
                Suspendable::Credential(it.mechanism, &it.name)
            }
            MetadataRecord::AccessControlEntry(it)
                if Permission::from_code(it.permission_type) == Permission::Allow
                    && self.owns_acls_of(&it.principal) =>
            {
                Suspendable::Acl(it.id)
            }
            MetadataRecord::Config(it)
                if is_of(it, &ConfigResource::resource_owners())
                    && it.value.as_ref().is_some_and(|owner| owner.contains(r#""hasCertificate":true"#)) =>
            {
                Suspendable::Certificates(it.name.strip_prefix(USER_PREFIX)?)
            }
            _ => return None,
        };
        Some(config_record(ConfigResource::suspensions(), &subject.key(), Some("restored")).0)
    }

    fn owns_acls_of(&self, principal: &str) -> bool {
        Principal::parse(principal).is_some_and(|principal| {
            principal.account_name().is_some_and(|name| self.with_acls.contains(name))
        })
    }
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

/// The record that ends the suspension of a user's certificates, if the key of a resource owner names such a user.
pub(crate) fn end_for_owner(image: &MetadataImage, key: &str) -> Option<VersionedRecord> {
    end(image, Suspendable::Certificates(key.strip_prefix(USER_PREFIX)?))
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

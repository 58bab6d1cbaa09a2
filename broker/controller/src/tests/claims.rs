use image::{ConfigResource, Suspendable};
use security::acl::Permission;
use security::claims::{RESOURCE_ITERATIONS, Revocation};
use wire::alter_resource_owners_request::AlteredResourceOwner;
use wire::{AccessControlEntryRecord, AlterResourceOwnersRequest, UserScramCredentialRecord};

use super::*;

const CLAIMED: &str = r#"{"parts":["credentials","acls"],"hasCertificate":true}"#;
const SUSPENDED: &str = r#"{"parts":["credentials","acls"],"hasCertificate":true,"end":"suspended"}"#;
const RELEASED: &str = r#"{"parts":["credentials","acls"],"hasCertificate":true,"end":"released"}"#;

impl World {
    pub(super) fn alter_owner(&mut self, key: &str, owner: Option<&str>, revocation: Revocation) {
        let owner = owner.map(str::to_owned);
        let owners = vec![AlteredResourceOwner { key: key.to_owned(), owner, revocation: revocation.code() }];
        let response = self
            .append(decide_alter_resource_owners(&self.context(), &AlterResourceOwnersRequest { owners }));
        assert_eq!(response.error_message, None);
    }

    /// Whether the password, the certificates, the ALLOW and the DENY of the user `shop` are suspended.
    fn suspended(&self) -> [bool; 4] {
        let [allow, deny] = [1, 2].map(|id| Suspendable::Acl(acl_id(id)));
        [Suspendable::Credential(2, "shop"), Suspendable::Certificates("shop"), allow, deny]
            .map(|subject| self.image.is_suspended(subject))
    }
}

fn acl_id(number: u64) -> Uuid {
    Uuid::from_random(|| number)
}

fn credential(name: &str, iterations: i32) -> MetadataRecord {
    UserScramCredentialRecord { name: name.to_owned(), mechanism: 2, iterations, ..Default::default() }.into()
}

fn with_shop() -> World {
    let acl = |id, permission: Permission| {
        let principal = "User:shop".to_owned();
        AccessControlEntryRecord {
            id: acl_id(id),
            principal,
            permission_type: permission.code(),
            ..Default::default()
        }
    };
    let records =
        [credential("shop", 4096), acl(1, Permission::Allow).into(), acl(2, Permission::Deny).into()];

    let mut world = World::new();
    world.append(Decision { records: records.map(|record| (record, 0)).into(), response: () });
    world
}

#[test]
fn a_suspension_keeps_denials_and_only_a_claim_ends_that_of_the_certificates() {
    let mut world = with_shop();
    world.alter_owner("user/shop", Some(CLAIMED), Revocation::Nothing);
    world.alter_owner("user/shop", Some(SUSPENDED), Revocation::Access);
    assert_eq!(world.suspended(), [true, true, true, false]);

    world.alter_owner("user/shop", Some(SUSPENDED), Revocation::Nothing);
    assert_eq!(world.suspended(), [true, true, true, false]);
    world.alter_owner("user/shop", Some(CLAIMED), Revocation::Nothing);
    assert_eq!(world.suspended(), [true, false, true, false]);
}

#[test]
fn a_user_that_was_released_or_deleted_meanwhile_is_not_suspended() {
    for owner in [Some(RELEASED), None] {
        let mut world = with_shop();
        world.alter_owner("user/shop", owner, Revocation::Nothing);
        world.alter_owner("user/shop", Some(SUSPENDED), Revocation::Access);
        assert_eq!(world.suspended(), [false; 4]);
    }
}

#[test]
fn a_restore_suspends_the_password_that_a_resource_has_set_unless_it_was_released() {
    let mut owned = OwnedUsers::default();
    owned.add(
        &crate::restore::config_record(ConfigResource::resource_owners(), "user/kept", Some(RELEASED)).0,
    );

    let is_suspended = |name, iterations| owned.suspension_of(&credential(name, iterations)).is_some();
    assert!(is_suspended("unrecorded", RESOURCE_ITERATIONS));
    assert!(!is_suspended("by-hand", 4096) && !is_suspended("kept", RESOURCE_ITERATIONS));
}

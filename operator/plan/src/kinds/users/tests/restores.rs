//! Users that are restored without their status.

use security::quota::QuotaKind;

use super::ownership::approach;
use super::*;
use crate::objects::pki::Usage;
use crate::rules::managed::ClusterAvailability;
use crate::rules::recovery::tests::inherited;

/// A ready user and its Secret, as a backup tool restores them.
fn restored(namespace: &str, authentication: &str) -> World {
    let rule = acls("{resource: {type: topic, name: shop.a}, operations: [Read]}");
    let mut world = World::new(user(namespace, "shop.app", &format!("{authentication}, {rule}")));
    assert_eq!(world.reconcile().0, "Ready");
    world.user.status = KafkaUserStatus::default();
    world.edit_secret(|secret| secret.owners.clear());
    world
}

#[test]
fn a_restored_user_keeps_its_password_or_certificate() {
    for (namespace, authentication) in [("kafka", SCRAM), ("kafka", TLS), ("shop", SCRAM), ("shop", TLS)] {
        for steps in 1..=5 {
            let mut world = restored(namespace, authentication);
            let before = (world.secret().data.clone(), world.account.clone(), world.password.clone());
            assert_eq!(world.plan().unwrap().secret.unwrap().owners, [UID]);
            world.reconcile_steps(steps);
            assert_eq!(world.reconcile().0, "Ready", "{namespace} {authentication}");
            assert!((world.secret().data.clone(), world.account.clone(), world.password.clone()) == before);
            assert_eq!(world.user.status.certificates.len(), usize::from(authentication == TLS));
            world.assert_settled();
        }
    }
}

#[test]
fn a_user_that_is_restored_without_its_secret_reports_its_new_password() {
    let mut world = restored("kafka", SCRAM);
    world.secrets.clear();
    assert_eq!(world.reconcile(), ("Ready", Some("PasswordChanged")));
    assert_eq!(world.password, Some(world.text("password")));
}

#[test]
fn a_restored_user_that_is_deleted_before_its_first_reconciliation_loses_its_access() {
    for (namespace, authentication) in [("kafka", SCRAM), ("kafka", TLS), ("shop", SCRAM), ("shop", TLS)] {
        let mut world = restored(namespace, authentication);
        world.reconcile();
        let owned = std::mem::take(&mut world.user.status);
        world.edit_secret(|secret| secret.owners.clear());
        world.user.is_deleting = true;

        let step = |cluster| approach(&world.user, cluster, &world.grants, &[]);
        assert_eq!(step(ClusterAvailability::Unreachable), "ClusterNotReady");
        assert_eq!(step(ClusterAvailability::Reachable), "delete");

        let claim = world.claim_for_deletion().unwrap();
        assert_eq!(claim.username, owned.username);
        assert_eq!((claim.managed, claim.certificates), (owned.managed, owned.certificates));
    }
}

#[test]
fn a_deleted_user_that_only_looks_restored_deletes_nothing() {
    let mut world = restored("shop", SCRAM);
    world.user.is_deleting = true;
    let owner = World::ready(SCRAM).user;
    assert_eq!(approach(&world.user, ClusterAvailability::Reachable, &world.grants, &[&owner]), "release");
    assert_eq!(approach(&world.user, ClusterAvailability::Reachable, &Grants::default(), &[]), "release");

    world.account.quotas.insert(QuotaKind::Fetch, 5.0);
    assert_eq!(world.claim_for_deletion(), None);
}

#[test]
fn a_forged_restore_takes_nothing_over() {
    let mut world = restored("shop", SCRAM);
    world.account.quotas.insert(QuotaKind::Fetch, 5.0);
    assert_eq!(world.reconcile().0, "UserExists");

    let mut world = restored("shop", SCRAM);
    world.account.credentials.values_mut().for_each(|iterations| *iterations = 4096);
    assert_eq!(world.reconcile().0, "UserExists");

    // The name of the CA is right, but not its key.
    let mut world = restored("shop", TLS);
    let ca = CertifiedKey::new_ca("clients", world.now, 10).unwrap();
    let forged = ca.issue("shop.app", Usage::Client, world.now, 10).unwrap();
    world.edit_secret(|secret| {
        secret.set("user.crt", forged.certificate.as_str());
        secret.set("user.key", forged.key.as_str());
    });
    assert_eq!(world.reconcile().0, "UserExists");
}

#[test]
fn the_owner_in_a_backup_gets_back_only_its_own_parts() {
    for (namespace, has_secret) in [("kafka", false), ("shop", false), ("shop", true)] {
        let mut world = restored(namespace, SCRAM);
        world.reconcile();
        let inheritance = inherited(&world.user);
        let password = world.password.clone();
        (world.user.status, world.user.has_finalizer) = Default::default();
        world.edit_secret(|secret| secret.owners.clear());
        world.secrets.retain(|_, _| has_secret);
        world.account.quotas.insert(QuotaKind::Fetch, 5.0);
        assert_eq!(world.reconcile().0, "UserExists");

        world.inheritance = inheritance;
        assert_eq!(world.reconcile(), ("Ready", (!has_secret).then_some("PasswordChanged")));
        assert_eq!(world.password, Some(world.text("password")));
        assert_eq!((world.password == password, world.account.quotas.len()), (has_secret, 1));
    }
}

#[test]
fn a_user_that_looks_restored_yields_to_the_owner_in_the_backup() {
    let mut world = restored("shop", SCRAM);
    let mut owner = user("kafka", "shop.app", SCRAM);
    owner.status.username = Some("shop.app".to_owned());
    world.inheritance = inherited(&owner);
    assert_eq!(world.reconcile().0, "UserExists");
}

#[test]
fn saved_credentials_return_with_every_certificate_that_must_be_revoked_later() {
    for (namespace, authentication) in [("kafka", SCRAM), ("kafka", TLS), ("shop", TLS)] {
        let mut world = World::new(user(namespace, "shop.app", authentication));
        world.user.request = Some("1".to_owned());
        world.reconcile();
        // The certificate is renewed, and the first one is still valid.
        world.wait_days(340);
        world.reconcile();
        let (secret, status) = (world.secret().clone(), world.user.status.clone());
        assert_eq!(status.certificates.len(), if authentication == TLS { 2 } else { 0 });

        let saved = SavedCredentials::parse(&SavedCredentials::to_text(&secret, &status)).unwrap();
        world.user.status = KafkaUserStatus::default();
        let (user, in_place) = saved.restore(&world.user);
        world.user = user;
        world.secrets.insert("shop.app".to_owned(), in_place);

        assert_eq!(world.reconcile().0, "Ready");
        assert_eq!(world.user.status.certificates, status.certificates);
        for key in ["password", "user.crt", "user.key"] {
            assert_eq!(world.secret().data.get(key), secret.data.get(key), "{key}");
        }
    }
}

#[test]
fn a_user_states_again_what_a_restore_has_suspended() {
    let rule = acls("{resource: {type: topic, name: a}, operations: [Read]}");
    let mut world = World::ready(&format!("{SCRAM}, {rule}"));
    world.account.suspended_credentials = world.account.credentials.keys().copied().collect();
    world.account.suspended_acls = world.account.acls.clone().unwrap();

    let changes = world.plan().unwrap().changes;
    assert!(changes.set_credential.is_some());
    assert_eq!((changes.create_acls.len(), changes.delete_acls.len()), (1, 0));
}

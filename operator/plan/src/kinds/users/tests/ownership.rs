use api::UserPart;
use security::quota::QuotaKind;
use security::scram::ScramMechanism;

use super::*;
use crate::objects::secret::Secret;
use crate::objects::verdict::Approach;
use crate::rules::managed::ClusterAvailability;

pub(super) fn approach(
    user: &ManagedUser,
    cluster: ClusterAvailability,
    grants: &Grants,
    rivals: &[&ManagedUser],
) -> &'static str {
    match user.approach(cluster, user.denial(grants), rivals) {
        Approach::Skip => "skip",
        Approach::Report(verdict) => verdict.reason.as_str(),
        Approach::Reconcile => "reconcile",
        Approach::Delete => "delete",
        Approach::Release(_) => "release",
    }
}

/// What a user that was made by hand may have, one part each.
fn made_by_hand() -> [Account; 3] {
    let empty = Account { acls: Some(BTreeSet::new()), ..Account::default() };
    [
        Account { credentials: [(ScramMechanism::Sha256, 4096)].into(), ..empty.clone() },
        World::ready(&acls("{resource: {type: cluster}, operations: [All]}")).account,
        Account { quotas: [(QuotaKind::Fetch, 5.0)].into(), ..empty },
    ]
}

#[test]
fn a_secret_that_the_resource_does_not_own_is_never_written() {
    for spec in [SCRAM, TLS] {
        for owners in [vec![], vec!["an earlier resource".to_owned()]] {
            let mut world = World::new(user("kafka", "app", spec));
            world.secrets.insert("app".to_owned(), Secret { owners, ..secret_with("password", "theirs") });
            assert_eq!(world.plan().unwrap_err().reason.as_str(), "SecretExists");
        }

        // Not even before the cluster has created them.
        for name in ["demo-clients-ca", "demo-cluster-ca-cert", "demo-identity", "demo-scram-tls", "own"] {
            assert_eq!(World::new(user("kafka", name, spec)).reconcile().0, "SecretExists", "{name}");
        }

        let mut world = World::ready(spec);
        world.edit_secret(|secret| secret.owners = vec!["another controller".to_owned()]);
        let plan = world.plan().unwrap();
        assert_eq!(
            (plan.verdict.reason.as_str(), plan.secret, plan.changes),
            ("SecretExists", None, Changes::default())
        );
    }
}

#[test]
fn no_user_takes_the_name_of_a_super_user() {
    let grants = World::ready("").grants;
    for (namespace, name, spec, is_reserved) in [
        ("kafka", "admin", SCRAM, true),
        ("kafka", "other", "userName: admin", true),
        ("kafka", "root", TLS, true),
        ("kafka", "other", "userName: CN=root", true),
        ("kafka", "other", "userName: ANONYMOUS", true),
        ("kafka", "other", "userName: '*'", true),
        ("shop", "shop.admin", SCRAM, true),
        ("kafka", "root", SCRAM, false),
        ("kafka", "admin", TLS, false),
    ] {
        let reason = user(namespace, name, spec).denial(&grants).map(|verdict| verdict.reason.as_str());
        assert_eq!(reason, is_reserved.then_some("ReservedName"), "{name} {spec}");
    }
}

#[test]
fn a_cluster_can_allow_super_users_in_its_own_namespace_only() {
    let spec = CLUSTER.replace("type: simple,", "type: simple, allowSuperUserResources: true,");
    let mut grants = Grants::from(&api::from_yaml::<KafkaClusterSpec>(&spec).unwrap());
    let for_link = "ottla-mirror-00000000-0000-0000-0000-000000000000-source";
    grants.super_users.push(for_link.to_owned());

    for (namespace, name, spec, is_reserved) in [
        ("kafka", "admin", SCRAM, false),
        ("kafka", "root", TLS, false),
        ("kafka", "other", "userName: ANONYMOUS", true),
        ("kafka", "other", "userName: '*'", true),
        ("kafka", &format!("{for_link}.kafka"), &format!("userName: {for_link}"), true),
        ("shop", "shop.admin", SCRAM, true),
    ] {
        let reason = user(namespace, name, spec).denial(&grants).map(|verdict| verdict.reason.as_str());
        assert_eq!(reason, is_reserved.then_some("ReservedName"), "{name} {spec}");
    }

    let mut world = World { grants, ..World::new(user("kafka", "admin", SCRAM)) };
    assert_eq!(world.reconcile(), ("Ready", None));
}

#[test]
fn a_user_that_was_made_by_hand_is_neither_changed_nor_deleted() {
    for account in made_by_hand() {
        for (namespace, spec) in
            [("kafka", SCRAM), ("kafka", "quotas: {}"), ("shop", "adopt: true, quotas: {}")]
        {
            let mut world =
                World { account: account.clone(), ..World::new(user(namespace, "shop.app", spec)) };
            // The creator of a resource can set the finalizer, but not the status.
            world.user.has_finalizer = true;
            assert_eq!(world.plan().unwrap_err().reason.as_str(), "UserExists");
            world.user.is_deleting = true;
            assert_eq!(world.claim_for_deletion(), None);
        }
    }
}

#[test]
fn adoption_takes_over_only_the_declared_parts() {
    let [credentials, rights, quotas] = made_by_hand();
    let account = Account { acls: rights.acls, quotas: quotas.quotas, ..credentials };
    let spec = format!("adopt: true, {}", acls("{resource: {type: topic, name: a}, operations: [Read]}"));
    let mut world = World { account: account.clone(), ..World::new(user("kafka", "app", &spec)) };
    assert_eq!(world.reconcile(), ("Ready", Some("Adopted")));
    assert_eq!(world.acls(), ["ALLOW User:app from * to READ TOPIC:LITERAL:a"]);
    assert_eq!((&world.account.credentials, &world.account.quotas), (&account.credentials, &account.quotas));
    assert_eq!(world.user.status.managed, [UserPart::Acls]);
    world.assert_settled();

    world.change(&format!("{SCRAM}, {}", acls("")));
    assert_eq!(world.reconcile().0, "UserExists");
    assert!(
        world.acls().is_empty()
            && world.secrets.is_empty()
            && world.account.credentials == account.credentials
    );
    world.user.spec.adopt = true;
    assert_eq!(world.reconcile(), ("Ready", Some("Adopted")));
    assert_eq!(world.account.credentials, [(ScramMechanism::Sha512, ITERATIONS)].into());
}

#[test]
fn a_creation_that_was_interrupted_continues() {
    let spec = format!(
        "{SCRAM}, quotas: {{producerByteRate: 1}}, {}",
        acls("{resource: {type: cluster}, operations: [Describe]}")
    );
    for steps in 1..=4 {
        let mut world = World::new(user("kafka", "app", &spec));
        world.reconcile_steps(steps);
        assert_eq!(world.reconcile().0, "Ready");
        assert_eq!((world.password.clone(), world.acls().len()), (Some(world.text("password")), 1));
        world.assert_settled();
    }
}

#[test]
fn one_resource_owns_a_principal() {
    let World { user: owner, grants, .. } = World::ready(SCRAM);
    let older = ManagedUser { created_at: -1, ..user("kafka", "other", "userName: app, adopt: true") };
    let approach =
        |user, rivals: &[&ManagedUser]| approach(user, ClusterAvailability::Reachable, &grants, rivals);
    assert_eq!((approach(&owner, &[&older]), approach(&older, &[&owner])), ("reconcile", "UserTaken"));
    let deleting = ManagedUser { is_deleting: true, ..owner.clone() };
    assert_eq!((approach(&deleting, &[&older]), approach(&older, &[&deleting])), ("delete", "UserTaken"));
    let deleted = ManagedUser { has_finalizer: false, ..deleting.clone() };
    assert_eq!((approach(&deleted, &[&older]), approach(&older, &[&deleted])), ("skip", "reconcile"));
    let first = ManagedUser { created_at: -1, ..owner.clone() };
    assert_eq!(approach(&deleting, &[&first]), "release", "of two owners only the first deletes");
}

#[test]
fn deletion_in_every_state_of_the_cluster() {
    let World { user, grants, .. } = World::ready(SCRAM);
    let user = ManagedUser { is_deleting: true, ..user };
    for (cluster, expected) in [
        (ClusterAvailability::Unknown, "skip"),
        (ClusterAvailability::Missing, "release"),
        (ClusterAvailability::Deleting, "release"),
        (ClusterAvailability::Unreachable, "ClusterNotReady"),
        (ClusterAvailability::Stopped, "ClusterStopped"),
        (ClusterAvailability::Reachable, "delete"),
    ] {
        assert_eq!(approach(&user, cluster, &grants, &[]), expected);
    }
}

#[test]
fn a_user_stays_ready_while_brokers_restart_but_not_while_they_are_stopped() {
    let World { user, grants, .. } = World::ready(SCRAM);
    assert_eq!(approach(&user, ClusterAvailability::Unreachable, &grants, &[]), "skip");
    assert_eq!(approach(&user, ClusterAvailability::Stopped, &grants, &[]), "ClusterStopped");
}

#[test]
fn revoking_a_grant_deletes_its_users() {
    let mut world = World::new(user("shop", "shop.app", SCRAM));
    assert_eq!(approach(&world.user, ClusterAvailability::Reachable, &Grants::default(), &[]), "NotGranted");
    world.reconcile();

    let mut narrowed = world.grants.clone();
    let mut promoted = world.grants.clone();
    narrowed.user_namespaces[0].prefixes.remove(0);
    promoted.super_users.push("shop.app".to_owned());

    for grants in [Grants::default(), narrowed, promoted] {
        for is_deleting in [false, true] {
            let user = ManagedUser { is_deleting, ..world.user.clone() };
            assert_eq!(approach(&user, ClusterAvailability::Reachable, &grants, &[]), "delete");
        }
    }

    assert_eq!(
        approach(&world.user, ClusterAvailability::Unreachable, &Grants::default(), &[]),
        "NotGranted"
    );
}

#[test]
fn a_status_outside_the_clusters_namespace_counts_only_as_the_operator_sealed_it() {
    let new_key = || SealKey::from_secret(&SealKey::new_secret("demo").unwrap().into()).unwrap();
    let key = new_key();
    let mut world = World::new(user("shop", "shop.app", TLS));
    assert!(!world.user.needs_seal() && !World::ready(TLS).user.needs_seal());

    world.reconcile();
    assert!(world.user.needs_seal() && !key.verifies(UID, &world.user.status));
    key.seal(UID, &mut world.user.status);

    let status = &world.user.status;
    assert!(
        key.verifies(UID, status)
            && !key.verifies("another resource", status)
            && !new_key().verifies(UID, status)
    );

    let edits: [fn(&mut KafkaUserStatus); 3] = [
        |status| status.username = Some("billing".to_owned()),
        |status| status.managed.push(UserPart::Quotas),
        |status| status.certificates[0].serial_number = "1".to_owned(),
    ];
    for edit in edits {
        let mut edited = status.clone();
        edit(&mut edited);
        assert!(!key.verifies(UID, &edited));
    }
}

#[test]
fn a_stored_seal_stays_valid() {
    let key = SealKey::from_secret(&secret_with("key", "0123456789abcdef0123456789abcdef")).unwrap();
    let status = "{username: a, managed: [acls], certificates: [{serialNumber: '1f', notAfter: '2027-01-01T00:00:00Z'}], \
                  seal: 'D3UqOIa4UGwr2vLOAXzEpPZ6/SbT1nwqhwshNGpA6Sg='}";
    assert!(key.verifies(UID, &api::from_yaml(status).unwrap()));
}

#[test]
fn a_status_from_before_a_revocation_does_not_verify() {
    let mut secret = secret_with("key", "key");
    let mut world = World::new(user("shop", "shop.app", SCRAM));
    world.reconcile();

    let mut saved = Vec::new();
    for _ in 0..2 {
        let key = SealKey::from_secret(&secret).unwrap();
        key.seal(UID, &mut world.user.status);
        assert!(key.verifies(UID, &world.user.status));
        saved.push(world.user.status.clone());
        secret.data.extend(Secret::from_json(&key.invalidation(&[UID])).data);
        let key = SealKey::from_secret(&secret).unwrap();
        assert!(saved.iter().all(|status| !key.verifies(UID, status)));
    }
}

#[test]
fn an_older_status_outranks_no_owner_that_has_a_better_right() {
    let owner = |namespace: &str, created_at| {
        let mut world = World::new(ManagedUser { created_at, ..user(namespace, "shop.app", SCRAM) });
        world.reconcile();
        world.user
    };
    let restored = owner("shop", 0);
    let grants = World::ready("").grants;

    for is_deleting in [false, true] {
        let denied = ManagedUser { is_deleting, ..restored.clone() };
        let expected = if is_deleting { "release" } else { "NotGranted" };
        assert_eq!(
            approach(&denied, ClusterAvailability::Reachable, &Grants::default(), &[&owner("other", 1)]),
            expected
        );
    }

    assert_eq!(
        approach(&restored, ClusterAvailability::Reachable, &grants, &[&owner("kafka", 1)]),
        "UserTaken"
    );
}

#[test]
fn only_adoption_waits_for_a_namespace_that_may_have_a_rival() {
    let World { user: mut new, grants, .. } = World::new(user("kafka", "shop.app", SCRAM));
    assert!(!new.needs_namespace("shop", &grants));
    new.spec.adopt = true;
    assert!(new.needs_namespace("shop", &grants));
    assert!(!new.needs_namespace("unrelated", &grants));
    let mut owner = ManagedUser { is_deleting: true, ..World::ready(SCRAM).user };
    owner.spec.adopt = true;
    assert!(!owner.needs_namespace("shop", &grants));
}

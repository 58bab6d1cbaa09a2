//! `maxQuotas` and `maxUsers`.

use security::quota::QuotaKind::{Fetch, Produce};

use super::*;

fn tenant(spec: &str) -> World {
    let mut world = World::new(user("shop", "shop.app", spec));
    limit(&mut world, "{producerByteRate: 100, consumerByteRate: 200}");
    world
}

fn limit(world: &mut World, quotas: &str) {
    world.grants.user_namespaces[0].max_quotas = Some(api::from_yaml(quotas).unwrap());
}

#[test]
fn a_user_without_quotas_follows_the_maximum() {
    let mut world = tenant("");
    assert_eq!(world.reconcile(), ("Ready", None));
    assert_eq!(world.account.quotas, [(Produce, 100.0), (Fetch, 200.0)].into());

    limit(&mut world, "{producerByteRate: 50}");
    assert_eq!(world.reconcile(), ("Ready", None));
    world.account.quotas.clear();
    assert_eq!(world.reconcile(), ("Ready", Some("Drift")));
    assert_eq!(world.account.quotas, [(Produce, 50.0)].into());

    limit(&mut world, "{}");
    assert_eq!(world.reconcile(), ("Ready", None));
    assert!(world.account.is_empty());
}

#[test]
fn a_quota_above_the_maximum_refuses_a_new_user_and_caps_an_existing_one() {
    let mut world = tenant("authentication: {type: scram-sha-512}, quotas: {producerByteRate: 101}");
    assert_eq!(world.reconcile(), ("QuotaNotGranted", None));
    assert!(world.account.is_empty());

    limit(&mut world, "{producerByteRate: 101}");
    assert_eq!(world.reconcile(), ("Ready", None));

    limit(&mut world, "{producerByteRate: 50}");
    assert_eq!(world.reconcile(), ("QuotaNotGranted", None));
    assert_eq!(world.account.quotas, [(Produce, 50.0)].into());
    assert_eq!(world.account.credentials.len(), 1);
}

#[test]
fn the_limits_cover_the_users_of_links_but_not_the_namespace_of_the_cluster() {
    let World { mut grants, user: app, .. } = tenant("");
    grants.user_namespaces[0].max_users = Some(1);
    let for_link = user("kafka", "ottla-mirror-00000000-0000-0000-0000-000000000000-source.shop", "");
    let own = user("kafka", "shop.own", "");
    assert_eq!(for_link.effective_quotas(&grants), grants.user_namespaces[0].max_quotas);
    assert_eq!(own.effective_quotas(&grants), None);

    let mut counts = UserCounts::default();
    assert_eq!(counts.admit(&own, &grants), Ok(()));
    assert_eq!(counts.admit(&for_link, &grants), Ok(()));
    assert_eq!(counts.admit(&app, &grants).unwrap_err().reason.as_str(), "TooManyUsers");
}

#[test]
fn a_tenant_gets_no_permission_to_change_policies_or_quotas() {
    let mut world = tenant(&acls("{resource: {type: cluster}, operations: [AlterConfigs]}"));
    assert_eq!(world.reconcile(), ("AclNotGranted", None));
    assert!(world.account.is_empty());
}

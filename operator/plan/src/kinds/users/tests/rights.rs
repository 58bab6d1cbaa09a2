use api::UserPart;
use security::quota::QuotaKind;
use security::scram::ScramMechanism;

use super::*;

const READ_SHOP: &str = "{resource: {type: topic, name: shop., patternType: prefix}, operations: [Read]}";
const READ_CART: &str = "{resource: {type: group, name: cart.a}, operations: [Read]}";

#[test]
fn rules_become_kafkas_acls() {
    let world = World::ready(&acls(
        "{resource: {type: topic, name: a, patternType: prefixed}, operations: [Read, Write, Read]},
         {resource: {type: topic, name: a, patternType: prefix}, operations: [Read]},
         {resource: {type: cluster}, operations: [DescribeConfigs], type: deny, host: 'FD00::1'},
         {resource: {type: transactionalId, name: '*'}, operations: [All], host: 10.0.0.1}",
    ));

    let expected = [
        "ALLOW User:app from * to READ TOPIC:PREFIXED:a",
        "ALLOW User:app from * to WRITE TOPIC:PREFIXED:a",
        "DENY User:app from fd00:0:0:0:0:0:0:1 to DESCRIBE_CONFIGS CLUSTER:LITERAL:kafka-cluster",
        "ALLOW User:app from 10.0.0.1 to ALL TRANSACTIONAL_ID:LITERAL:*",
    ];
    assert_eq!(world.acls(), expected);
    world.assert_settled();
}

#[test]
fn drift_is_reported_and_corrected() {
    let spec = format!(
        "{SCRAM}, {}, quotas: {{producerByteRate: 10, controllerMutationRate: 0.1}}",
        acls(READ_SHOP)
    );
    let drifts: [fn(&mut Account); 7] = [
        |account| account.acls = Some(BTreeSet::new()),
        |account| account.acls = World::ready(&acls(&format!("{READ_SHOP}, {READ_CART}"))).account.acls,
        |account| account.quotas.extend([(QuotaKind::Produce, 11.0)]),
        |account| account.quotas.extend([(QuotaKind::Fetch, 1.0)]),
        |account| account.credentials.clear(),
        |account| account.credentials.extend([(ScramMechanism::Sha512, 4096)]),
        |account| account.credentials.extend([(ScramMechanism::Sha256, 4096)]),
    ];
    for drift in drifts {
        let mut world = World::ready(&spec);
        let before = world.account.clone();
        drift(&mut world.account);
        assert_eq!(world.reconcile(), ("Ready", Some("Drift")));
        assert_eq!(world.account, before);
    }

    let mut world = World::ready(&spec);
    world.change(SCRAM);
    assert_eq!(world.reconcile(), ("Ready", None), "a new spec is no drift");
    assert!(world.acls().is_empty() && world.account.quotas.is_empty());
    assert_eq!(world.user.status.managed, [UserPart::Credentials]);
    world.account.quotas.insert(QuotaKind::Fetch, 1.0);
    world.assert_settled();
}

#[test]
fn a_user_lives_beside_its_application_within_the_grant() {
    let mut world = World::new(user(
        "shop",
        "shop.app",
        &format!("{SCRAM}, {}", acls(&format!("{READ_SHOP}, {READ_CART}"))),
    ));
    assert_eq!((world.user.denial(&world.grants), world.reconcile().0), (None, "Ready"));
    assert_eq!(world.secret().to_object(&world.user, UID).metadata.namespace.as_deref(), Some("shop"));

    for (namespace, name, spec) in
        [("other", "shop.app", ""), ("shop", "app", ""), ("shop", "shop.app", "userName: app")]
    {
        assert_eq!(user(namespace, name, spec).denial(&world.grants).unwrap().reason.as_str(), "NotGranted");
    }
    world.grants.user_namespaces[0].prefixes.push("C".to_owned());
    assert!(user("shop", "a", "userName: CN=billing").denial(&world.grants).is_some());

    for resource in [
        "{type: cluster}",
        "{type: topic, name: '*'}",
        "{type: topic, name: shop, patternType: prefix}",
        "{type: group, name: billing.shop.}",
        "{type: transactionalId, name: s, patternType: prefixed}",
    ] {
        for kind in ["allow", "deny"] {
            let rules =
                format!("{READ_SHOP}, {{resource: {resource}, operations: [Describe], type: {kind}}}");
            let verdict = World::new(user("shop", "shop.app", &acls(&rules))).plan().unwrap_err();
            assert!(
                verdict.reason.as_str() == "AclNotGranted" && verdict.message.contains("acls[1]"),
                "{verdict:?}"
            );
        }
    }
}

#[test]
fn a_narrowed_grant_withdraws_acls_whatever_else_is_wrong() {
    let rules = acls(&format!("{READ_SHOP}, {READ_CART}"));
    let mut world = World::new(user("shop", "shop.app", &format!("{SCRAM}, {rules}")));
    world.reconcile();
    world.grants.user_namespaces[0].prefixes.pop();
    world.account.quotas.insert(QuotaKind::Fetch, 1.0);
    world.change(&format!("{}, {rules}, quotas: {{}}", given("missing", "key")));
    assert_eq!(world.reconcile().0, "AclNotGranted");
    assert_eq!(world.acls(), ["ALLOW User:shop.app from * to READ TOPIC:PREFIXED:shop."]);
    assert_eq!((world.account.credentials.len(), world.account.quotas.len()), (1, 1));

    world.change(&acls(&format!(
        "{READ_SHOP}, {{resource: {{type: topic, name: '*'}}, operations: [Read], type: deny}}"
    )));
    assert_eq!(world.reconcile().0, "AclNotGranted");
    assert_eq!(world.acls(), [""; 0], "a denial that is left out takes the rights that it limits along");
}

#[test]
fn acls_wait_for_an_authorizer_and_the_rest_does_not() {
    let mut world = World::new(user("kafka", "app", &format!("{SCRAM}, {}", acls(READ_SHOP))));
    world.account.acls = None;
    world.cluster.has_authorization = false;
    assert_eq!(world.reconcile().0, "AuthorizationDisabled");
    assert!(world.password.is_some() && world.user.status.managed == [UserPart::Credentials]);
    world.cluster.has_authorization = true;
    assert_eq!(world.reconcile().0, "AuthorizationPending");
    world.account.acls = Some(BTreeSet::new());
    assert_eq!((world.reconcile(), world.acls().len()), (("Ready", None), 1));
}

#[test]
fn only_a_user_of_the_clusters_namespace_gets_rights_on_tokens() {
    let rules = acls(
        "{resource: {type: delegationToken, name: shop.}, operations: [Describe]},
         {resource: {type: user, name: 'User:Alice_Smith'}, operations: [CreateTokens]}",
    );
    let expected = [
        "ALLOW User:HOST$ from * to DESCRIBE DELEGATION_TOKEN:LITERAL:shop.",
        "ALLOW User:HOST$ from * to CREATE_TOKENS USER:LITERAL:User:Alice_Smith",
    ];
    assert_eq!(World::ready(&format!("userName: HOST$, {rules}")).acls(), expected);

    let mut world = World::new(user("shop", "shop.app", &rules));
    world.grants.user_namespaces[0].prefixes.push("User".to_owned());
    assert_eq!((world.reconcile().0, world.acls().len()), ("AclNotGranted", 0));
}

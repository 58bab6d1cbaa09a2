//! Users that log in with the token of a ServiceAccount.

use super::*;
use crate::Reason;
use crate::objects::secret::CLIENT_PROPERTIES;

const WEB: &str = "authentication: {type: service-account, serviceAccountName: web}";
const PRINCIPAL: &str = "system:serviceaccount:shop:web";

/// A tenant's user, whose name is outside the grant's prefixes, in a cluster with a listener for it.
fn reading(topic: &str) -> World {
    let rule = format!("{{resource: {{type: topic, name: {topic}}}, operations: [Read]}}");
    let mut world = World::new(user("shop", "app", &format!("{WEB}, {}", acls(&rule))));

    world.cluster.listeners[2].spec.authentication = Some(api::from_yaml("{type: service-account}").unwrap());
    world.grants.accepts_service_accounts = true;
    world
}

#[test]
fn the_principal_has_the_resources_namespace_and_the_secret_no_credential() {
    let mut world = reading("shop.orders");
    assert!(world.user.denial(&world.grants).is_none());
    assert_eq!(world.reconcile(), ("Ready", None));

    assert_eq!(world.user.status.username.as_deref(), Some(PRINCIPAL));
    assert!(world.account.credentials.is_empty());
    assert_eq!(
        Vec::from_iter(world.secret().data.keys().cloned()).join(" "),
        "bootstrap.servers ca.crt ca.p12 ca.password client.properties sasl.jaas.config sasl.mechanism \
         security.protocol username"
    );
    assert!(world.text(CLIENT_PROPERTIES).contains("url=file:/var/run/secrets/kafka/token\n"));
}

#[test]
fn it_needs_a_listener_and_a_grant_and_stays_within_the_prefixes() {
    assert_eq!(World::new(user("kafka", "app", WEB)).reconcile().0, "NoListener");

    let mut world = reading("billing");
    assert_eq!(world.reconcile().0, "AclNotGranted");
    assert_eq!(user("bank", "app", WEB).denial(&world.grants).unwrap().reason, Reason::NotGranted);

    world.grants.super_users.push(PRINCIPAL.to_owned());
    assert_eq!(world.user.denial(&world.grants).unwrap().reason, Reason::ReservedName);
}

#[test]
fn the_names_are_reserved_only_in_a_cluster_with_the_listener() {
    let with_listener = reading("shop.orders").grants;
    for authentication in [SCRAM, ""] {
        let other = user("kafka", "other", &format!("userName: '{PRINCIPAL}', {authentication}"));

        assert!(other.denial(&Grants::default()).is_none());
        assert_eq!(other.denial(&with_listener).unwrap().reason, Reason::ReservedName);
    }
}

#[test]
fn a_resource_from_a_backup_gets_its_acls_back() {
    let mut world = reading("shop.orders");
    world.reconcile();

    world.user.status = KafkaUserStatus::default();
    world.edit_secret(|secret| secret.owners.clear());
    assert_eq!(world.reconcile(), ("Ready", Some("Adopted")));
}

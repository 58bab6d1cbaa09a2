//! The adoption of Strimzi's Secrets.

use super::*;
use crate::objects::pki::{CertificateInfo, strimzi};

const LOGIN: &str =
    r#"org.apache.kafka.common.security.scram.ScramLoginModule required username="app" password="old";"#;

fn adopting(authentication: &str) -> World {
    let mut world = World::new(user("kafka", "app", &format!("adopt: true, {authentication}")));
    world.edit_secret(|secret| {
        secret.labels = [("strimzi.io/kind".to_owned(), "KafkaUser".to_owned())].into()
    });
    world
}

fn with_password() -> World {
    let mut world = adopting(SCRAM);
    world.edit_secret(|secret| {
        secret.set("password", "old");
        secret.set("sasl.jaas.config", LOGIN);
    });
    world
}

fn with_certificate(common_name: &str) -> World {
    let mut world = adopting(TLS);
    let ca = strimzi::ca(world.now);
    let issued = strimzi::user(&ca, common_name, world.now);
    world.cluster.clients_ca = Some(ca);

    world.edit_secret(|secret| {
        secret.set("user.crt", issued.certificate);
        secret.set("user.key", issued.key);
        secret.set("user.p12", "the store");
        secret.set("user.password", "its password");
    });
    world
}

#[test]
fn an_adopted_secret_keeps_its_values_wherever_the_operator_is_killed() {
    for steps in 1..=5 {
        for mut world in [with_password(), with_certificate("app")] {
            let before = world.secret().clone();
            world.reconcile_steps(steps);
            assert_eq!(world.reconcile().0, "Ready");

            assert!(before.data.iter().all(|(key, value)| world.secret().data[key] == *value));
            assert_eq!(world.password.as_deref(), before.password());
            assert!(!world.secret().labels.contains_key("strimzi.io/kind"));
            world.assert_settled();
        }
    }
}

#[test]
fn an_adopted_certificate_can_be_revoked() {
    let mut world = with_certificate("app");
    let serial = CertificateInfo::parse(&world.text("user.crt")).unwrap().serial;
    world.reconcile();

    world.user.request = Some("1".to_owned());
    world.reconcile();
    assert!(world.refused.contains(&serial));
}

#[test]
fn no_other_secret_is_adopted() {
    let check = |mut world: World, change: fn(&mut World), cause: &str| {
        change(&mut world);
        let message = world.plan().unwrap_err().message;
        assert!(message.contains(cause), "{message}");
    };

    check(with_password(), |world| world.user.spec.adopt = false, "not overwritten");
    check(with_password(), |world| world.user.namespace = "shop".to_owned(), "not overwritten");
    check(with_password(), |world| world.edit_secret(|secret| secret.labels.clear()), "not overwritten");
    check(
        with_password(),
        |world| world.edit_secret(|secret| secret.owners.push("strimzi".to_owned())),
        "kubectl patch -n kafka secret app",
    );
    check(
        with_password(),
        |world| world.user.spec.user_name = Some("other".to_owned()),
        "no password of User:other",
    );
    check(with_password(), |world| world.cluster.secret_names.push("app".to_owned()), "may not read it");
    check(with_certificate("other"), |_| {}, "no certificate and key of User:CN=app");
    check(
        with_certificate("app"),
        |world| world.cluster.clients_ca = Some(strimzi::ca(world.now)),
        "has not signed",
    );
}

#[test]
fn an_exported_user_is_ready_only_where_it_can_log_in() {
    let rules = acls("{resource: {type: topic, name: orders}, operations: [Read]}");
    let exported = format!("adopt: true, expectsPassword: true, {rules}");

    let mut source = World::new(user("kafka", "app", &exported));
    source.account.credentials.insert(security::scram::ScramMechanism::Sha256, 4096);
    assert_eq!(source.reconcile().0, "Ready");
    assert_eq!(source.account.credentials.len(), 1, "the password stays");

    let mut target = World::new(user("kafka", "app", &exported));
    assert_eq!(target.reconcile().0, "PasswordNotFound");
    assert_eq!(target.account.acls, source.account.acls);

    target.change(&format!("{exported}, {SCRAM}"));
    assert_eq!(target.reconcile().0, "Ready");
}

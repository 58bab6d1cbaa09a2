//! CAs that another program has made.

use super::security::{MUTUAL, SCRAM, cluster};
use super::*;
use crate::objects::pki::{self, CertifiedKey, strimzi};

const DAY: i64 = 24 * 60;

fn import(role: &str) -> String {
    format!(
        "certificateAuthorities: {{{role}: {{ca: {{secretName: old-cert}}, privateKey: {{secretName: old}}}}}}"
    )
}

impl World {
    fn give_ca(&mut self, ca: &CertifiedKey) {
        self.give("old-cert", &[("ca.crt", &ca.certificate)]);
        self.give("old", &[("ca.key", &ca.key)]);
    }

    fn presents_certificate_of(&self, ca: &CertifiedKey) -> bool {
        pki::is_signed_by(&self.entry("demo-listeners", "apps.pem"), ca)
    }
}

fn serving(listener: &str, role: &str) -> (World, CertifiedKey) {
    let mut world = World::secured(cluster(listener, &import(role)));
    let ca = strimzi::ca(world.time());
    world.give_ca(&ca);

    world.settle();
    world.start_secured_pod();
    world.settle();
    (world, ca)
}

#[test]
fn an_imported_ca_outlives_its_secrets() {
    let (mut world, ca) = serving(SCRAM, "listener");
    let first = world.presented();
    world.facts.objects.retain(|id, _| !id.name.starts_with("old"));

    world.annotate(RENEW_CERTIFICATES, "1");
    world.after_minutes(330 * DAY);
    assert!(world.presented() != first && world.presents_certificate_of(&ca));
    assert_eq!(world.published(), ca.certificate);
    assert_eq!(world.health(), "True Ready -");
}

#[test]
fn an_imported_clients_ca_signs_for_users_and_its_issuers_are_not_trusted() {
    let (mut world, ca) = serving(MUTUAL, "clients");
    let root = CertifiedKey::new_ca("root", world.time(), 1000).unwrap();
    world.give("old-cert", &[("ca.crt", &(ca.certificate.clone() + &root.certificate))]);
    world.after_minutes(1);

    assert_eq!(world.entry("demo-clients-ca-cert", "ca.crt"), ca.certificate);
    assert_eq!(clients_ca(&world.facts), Some(ca));
}

#[test]
fn an_expiring_import_is_replaced_and_does_not_come_back() {
    let (mut world, ca) = serving(SCRAM, "listener");
    world.after_minutes(337 * DAY);
    assert_eq!(world.phases(), ["PublishingNew"]);
    world.after_minutes(26 * DAY);
    assert!(world.presents_certificate_of(&ca));

    world.after_minutes(DAY);
    assert!(!world.presents_certificate_of(&ca));
    world.after_minutes(31 * DAY);
    assert_eq!(certificate_step(&world.facts).problems, []);

    world.give_ca(&strimzi::renewed(&ca.key, world.time()));
    world.after_minutes(1);
    assert_eq!(world.phases(), ["Steady"]);
}

#[test]
fn a_renewal_of_the_original_is_followed_and_ends_the_replacement() {
    let (mut world, ca) = serving(SCRAM, "listener");
    world.after_minutes(340 * DAY);

    let renewed = strimzi::renewed(&ca.key, world.time());
    world.give_ca(&renewed);
    world.after_minutes(0);
    assert_eq!(world.published(), renewed.certificate);
    assert!(world.presented().not_after.duration_since(world.time()).as_mins() > 300 * DAY);
}

#[test]
fn a_running_cluster_publishes_an_import_before_it_signs() {
    let mut world = World::serving(cluster(SCRAM, ""));
    let own = world.published();
    let ca = strimzi::ca(world.time());
    world.give_ca(&ca);
    world.facts.cluster = cluster(SCRAM, &import("listener"));

    world.after_minutes(0);
    assert_eq!(world.published(), own + &ca.certificate);
    assert!(!world.presents_certificate_of(&ca));

    world.after_minutes(30 * DAY);
    world.after_minutes(30 * DAY);
    assert_eq!(world.published(), ca.certificate);
}

#[test]
fn no_ca_is_generated_in_place_of_an_unusable_import() {
    let mut world = World::secured(cluster(SCRAM, &import("listener")));
    world.settle();
    assert_eq!(world.health(), "False SecretNotFound Stalled");

    let ca = strimzi::ca(world.time());
    let leaf = strimzi::user(&ca, "app", world.time());
    for (unusable, cause) in [
        (CertifiedKey { key: leaf.key.clone(), ..ca.clone() }, "does not belong"),
        (strimzi::renewed(&ca.key, "2020-01-01T00:00:00Z".parse().unwrap()), "valid only from"),
        (leaf, "CA:TRUE"),
    ] {
        world.give_ca(&unusable);
        world.settle();
        assert!(world.message().contains(cause), "{}", world.message());
        assert!(!world.has(Kind::Secret, "demo-cluster-ca"));
    }
}

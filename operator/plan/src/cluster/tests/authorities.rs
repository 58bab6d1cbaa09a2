//! The replacement of the listener CA and the clients CA.

use p12_keystore::{KeyStore, Pkcs12ImportPolicy};

use super::security::{MUTUAL, SCRAM, cluster};
use super::*;
use crate::objects::object::ObjectExt;
use crate::objects::pki::{self, CertificateInfo};

const DAY: i64 = 24 * 60;

fn trusts(bundle: &str, certificate: &CertificateInfo) -> bool {
    let cas = pki::certificates(bundle).unwrap();
    cas.iter().any(|ca| certificate.is_issued_by(&CertificateInfo::parse(ca).unwrap()))
}

impl World {
    pub(super) fn published(&self) -> String {
        self.entry("demo-cluster-ca-cert", "ca.crt")
    }

    pub(super) fn phases(&self) -> Vec<&str> {
        self.facts.status.certificate_authorities.iter().map(|ca| ca.phase.as_str()).collect()
    }
}

/// A client that loads the bundle once, at any time during the first overlap, is never refused.
#[test]
fn a_new_listener_ca_is_published_before_it_is_used_and_the_old_one_is_dropped() {
    let mut world = World::serving(cluster(SCRAM, ""));
    let old = world.published();
    let old_certificate = world.presented();
    let password = world.entry("demo-cluster-ca-cert", "ca.password");
    world.annotate("ottla.dev/replace-listener-ca", "1");
    world.after_minutes(0);
    let both = world.published();
    assert_eq!(world.facts.status.listeners[0].certificates.concat(), both);
    assert_eq!(
        world.facts.status.certificate_authorities[0].next_step.as_deref(),
        Some("2026-01-31T00:00:00Z")
    );
    let store = world.bytes("demo-cluster-ca-cert", "ca.p12");
    assert_eq!(
        KeyStore::from_pkcs12(&store, &password, Pkcs12ImportPolicy::Strict).unwrap().entries_len(),
        2
    );
    assert!(needs_polling(&world.facts));

    world.after_minutes(30 * DAY - 1);
    assert_eq!((world.presented(), world.phases()), (old_certificate.clone(), vec!["PublishingNew"]));
    world.after_minutes(1);
    assert!(trusts(&both, &world.presented()) && !trusts(&old, &world.presented()));
    world.after_minutes(30 * DAY - 1);
    assert!(trusts(&world.published(), &old_certificate));
    assert_eq!((world.health().as_str(), world.phases()), ("True Ready -", vec!["RetiringOld"]));

    world.after_minutes(1);
    assert!(!trusts(&world.published(), &old_certificate) && trusts(&world.published(), &world.presented()));
    world.after_minutes(90 * DAY);
    assert_eq!(world.phases(), ["Steady"]);
}

#[test]
fn the_old_clients_ca_stops_being_trusted() {
    let mut world = World::serving(cluster(MUTUAL, "certificateAuthorities: {overlap: 1h}"));
    let old = clients_ca(&world.facts).unwrap();
    let trusted = |world: &World| world.entry("demo-listeners", "apps-clients.crt");
    world.annotate("ottla.dev/replace-clients-ca", "1");
    world.after_minutes(0);

    let both = trusted(&world);
    assert_eq!(
        (clients_ca(&world.facts).as_ref(), world.phases()),
        (Some(&old), vec!["Steady", "PublishingNew"])
    );

    world.after_minutes(5);
    let new = clients_ca(&world.facts).unwrap();
    assert_eq!(both, old.certificate.clone() + &new.certificate);

    world.after_minutes(59);
    assert!(trusted(&world).contains(&old.certificate));
    world.after_minutes(1);
    assert_eq!(trusted(&world), new.certificate);
    assert_eq!(world.entry("demo-clients-ca-cert", "ca.crt"), new.certificate);
}

#[test]
fn the_overlap_starts_only_once_the_bundle_is_stored() {
    let mut world = World::serving(cluster(SCRAM, ""));
    let old = world.presented().serial;
    world.annotate("ottla.dev/replace-listener-ca", "1");
    for day in ["01-01", "01-02", "03-01", "05-01"] {
        world.facts.now = format!("2026-{day}T00:00:00Z");
        let mut objects = certificate_step(&world.facts).objects;
        objects.retain(|(id, _)| id.name != "demo-cluster-ca-cert");
        world.carry_out(&Plan { objects, ..Plan::default() });
    }
    world.after_minutes(0);
    assert_eq!((world.presented().serial, world.phases()), (old, vec!["PublishingNew"]));
}

#[test]
fn a_new_clients_ca_signs_nothing_until_every_listener_trusts_it() {
    let mut world = World::serving(cluster(MUTUAL, ""));
    let old = clients_ca(&world.facts);
    world.facts.cluster = cluster("tls: true, authentication: {type: tls, ca: {secretName: missing}}", "");
    world.annotate("ottla.dev/replace-clients-ca", "1");
    for _ in 0..3 {
        world.after_minutes(DAY);
    }
    assert_eq!((clients_ca(&world.facts), world.health().as_str()), (old, "False SecretNotFound Stalled"));
}

#[test]
fn a_ca_is_replaced_before_it_expires_and_at_once_if_it_has() {
    let mut world = World::serving(cluster(SCRAM, ""));
    let first = world.published();
    // A client that reloads its trust store every 25 days, for twelve years.
    for _ in 0..175 {
        let trusted = world.published();
        world.after_minutes(25 * DAY);
        assert!(trusts(&trusted, &world.presented()) && world.presented().not_after > world.time());
    }
    assert!(!world.published().contains(&first));

    world.after_minutes(11 * 365 * DAY);
    assert!(trusts(&world.published(), &world.presented()) && world.presented().not_after > world.time());
    assert_eq!(world.phases(), ["Steady"]);
}

#[test]
fn a_corrupt_ca_is_reported_and_not_replaced() {
    let mut world = World::serving(cluster(SCRAM, ""));
    let published = world.published();
    let presented = world.presented();
    world.edit(Kind::Secret, "demo-cluster-ca")["data"]["ca.key"] = json!("");
    world.after_minutes(1);
    assert_eq!(world.health(), "False InvalidCertificate Stalled");
    assert_eq!((world.published(), world.presented()), (published, presented));
}

#[test]
fn the_cas_stay_as_long_as_the_volumes_and_serve_a_cluster_that_returns() {
    let mut world = World::serving(cluster(MUTUAL, ""));
    world.after_minutes(0);
    let (listener_ca, old_clients_ca) = (world.published(), clients_ca(&world.facts).unwrap());

    for name in ["demo-cluster-ca", "demo-cluster-ca-cert", "demo-clients-ca", "demo-clients-ca-cert"] {
        let secret = &world.facts.objects[&ObjectId::new(Kind::Secret, name)];
        let kinds = Vec::from_iter(secret.owners().iter().map(|owner| owner.kind.as_str()));
        assert!(kinds.starts_with(&["KafkaCluster", "PersistentVolumeClaim"]), "{name}: {kinds:?}");
    }

    world.facts.uid = "the UID of the returning cluster".to_owned();
    assert_eq!(clients_ca(&world.facts).unwrap().certificate, old_clients_ca.certificate);
    assert_eq!(world.published(), listener_ca);
}

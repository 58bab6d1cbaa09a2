use api::IssuedCertificate;

use super::refused::{RefusedList, Serial};
use super::*;
use crate::objects::pki::CertificateInfo;

impl World {
    fn certificate(&self) -> CertificateInfo {
        CertificateInfo::parse(&self.text("user.crt")).unwrap()
    }

    fn refuses(&self, certificate: &CertificateInfo) -> bool {
        Serial::parse_list(&self.refused).0.contains(&Serial::parse(&certificate.serial).unwrap())
    }

    fn clients_ca(&self) -> &str {
        &self.cluster.clients_ca.as_ref().unwrap().certificate
    }
}

#[test]
fn one_secret_has_all_that_a_certificate_client_needs() {
    let world =
        World::ready(&format!("{TLS}, {}", acls("{resource: {type: topic, name: a}, operations: [Read]}")));
    assert_eq!(
        (world.certificate().common_name, world.user.status.username.clone()),
        ("app".into(), Some("CN=app".into()))
    );
    assert_eq!(world.acls(), ["ALLOW User:CN=app from * to READ TOPIC:LITERAL:a"]);
    assert_eq!(world.text("ca.crt"), world.listener_ca.certificate.clone() + world.clients_ca());
    let properties = world.properties();
    assert_eq!(
        (properties["bootstrap.servers"].as_str(), properties["security.protocol"].as_str()),
        ("demo:4", "SSL")
    );
    assert_eq!(properties["ssl.truststore.certificates"], world.listener_ca.certificate);
    assert_eq!(properties["ssl.keystore.key"], world.text("user.key"));
    assert_eq!(properties["ssl.keystore.certificate.chain"], world.text("user.crt"));
    let store = &world.secret().data["user.p12"];
    p12_keystore::KeyStore::from_pkcs12(
        store,
        &world.text("user.password"),
        p12_keystore::Pkcs12ImportPolicy::Strict,
    )
    .unwrap();
    world.assert_settled();

    let public = World::ready(&format!("{TLS}, listener: given"));
    assert!(
        !public.properties().contains_key("ssl.truststore.type"),
        "the client's own roots verify that listener"
    );
    assert!(World::ready("authentication: {type: tls-external}").secrets.is_empty());
}

#[test]
fn a_certificate_is_renewed_in_time_and_the_old_one_stays_valid() {
    let mut world = World::ready("authentication: {type: tls, validityDays: 10, renewalDays: 3}");
    let first = world.certificate();
    let password = world.text("user.password");
    world.wait_days(6);
    world.assert_settled();
    world.wait_days(1);
    assert_eq!(world.reconcile(), ("Ready", Some("CertificateRenewed")));
    assert!(
        world.certificate() != first && !world.refuses(&first) && world.text("user.password") == password
    );
    assert_eq!(world.user.status.certificates.len(), 2);
    world.wait_days(5);
    world.reconcile();
    assert_eq!(world.user.status.certificates.len(), 1, "the expired one is forgotten");

    let mut world = World::ready(TLS);
    world.change("authentication: {type: tls, validityDays: 10, renewalDays: 3}");
    assert_eq!(world.reconcile(), ("Ready", Some("CertificateRenewed")));
    world.assert_settled();
}

#[test]
fn a_forced_renewal_refuses_the_old_certificate_wherever_the_operator_is_killed() {
    let renewals: [fn(&mut World); 3] = [
        |world| world.user.request = Some("1".to_owned()),
        |world| world.secrets.clear(),
        |world| {
            world.edit_secret(|secret| {
                secret.annotations.extend([("strimzi.io/force-renew".into(), "true".into())])
            })
        },
    ];
    for (renew, steps) in renewals.into_iter().flat_map(|renew| (1..=5).map(move |steps| (renew, steps))) {
        let mut world = World::ready(TLS);
        let leaked = world.certificate();
        renew(&mut world);
        world.reconcile_steps(steps);
        assert_eq!(world.reconcile().0, "Ready");
        assert!(world.refuses(&leaked) && !world.refuses(&world.certificate()), "after {steps} steps");
        assert_eq!(world.user.status.certificates.len(), 1);
        world.assert_settled();
    }
}

#[test]
fn deletion_refuses_every_unexpired_certificate_of_the_user_and_no_other() {
    let mut world = World::ready(TLS);
    let first = world.certificate();
    world.wait_days(340);
    world.reconcile();
    let second = world.certificate();
    let other = World::ready(TLS);
    world.edit_secret(|secret| secret.data = other.secret().data.clone());
    world.refuse(&mut world.user.revoked(Vec::new(), world.now));
    assert!(world.refuses(&first) && world.refuses(&second) && !world.refuses(&other.certificate()));

    world.reconcile();
    assert!(world.certificate() != other.certificate() && !world.refuses(&other.certificate()));
}

#[test]
fn a_certificate_of_a_ca_that_is_gone_is_issued_again() {
    let mut world = World::ready(TLS);
    world.cluster.clients_ca = Some(CertifiedKey::new_ca("clients", world.now, 20).unwrap());
    assert_eq!(world.reconcile(), ("Ready", Some("CertificateRenewed")));
    assert!(world.certificate().is_issued_by(&CertificateInfo::parse(world.clients_ca()).unwrap()));
    assert!(world.text("ca.crt").ends_with(world.clients_ca()));
    // It expires with its CA, so it is due for renewal from the start.
    world.assert_settled();
}

#[test]
fn a_new_listener_ca_reaches_the_secret_without_new_credentials() {
    for spec in [SCRAM, TLS] {
        let mut world = World::ready(spec);
        let before = world.secret().clone();
        let next = CertifiedKey::new_ca("next", world.now, 1).unwrap().certificate;
        world.cluster.listeners.iter_mut().for_each(|listener| listener.certificates += &next);
        assert_eq!(world.plan().unwrap().changes, Changes::default());
        assert_eq!(world.reconcile(), ("Ready", None));

        let changed = before.data.iter().filter(|(key, value)| world.secret().data[*key] != **value);
        assert_eq!(
            changed.map(|(key, _)| key).collect::<Vec<_>>(),
            ["ca.crt", "ca.p12", "client.properties"]
        );
        world.assert_settled();
    }
}

#[test]
fn the_refused_list_keeps_other_lines_and_drops_expired_ones() {
    let mut world = World::ready(TLS);
    let first = world.certificate();
    let by_hand = format!("# by hand\nserial=00{} # lost laptop\n", first.serial.to_uppercase());
    world.refused = by_hand.clone();
    assert_eq!(world.reconcile(), ("Ready", Some("CertificateRenewed")));
    let second = world.certificate();
    world.change("authentication: {type: tls-external}");
    world.reconcile();
    assert_eq!(world.refused, format!("{by_hand}{} # CN=app expires 2027-01-01T00:00:00Z\n", second.serial));
    world.wait_days(367);
    assert_eq!(RefusedList::parse(&world.refused, world.now).text(), by_hand);
}

#[test]
fn a_certificate_needs_a_listener_and_its_ca() {
    let mut world = World::new(user("kafka", "app", TLS));
    world.cluster.clients_ca = None;
    assert_eq!(world.reconcile().0, "ClusterNotReady");
    world.cluster.listeners.truncate(3);
    assert_eq!(world.reconcile().0, "NoListener");
}

/// Revokes up to `count` certificates that are valid for two years. Returns how many the list took.
fn revoke_many(world: &mut World, principal: &str, tenant: Option<&str>, count: usize) -> usize {
    let mut list = RefusedList::parse(&world.refused, world.now);
    let certificate = |index| IssuedCertificate {
        serial_number: format!("7{:039x}", world.refused.len() * 100_000 + index),
        not_after: "2028-01-01T00:00:00Z".to_owned(),
        revoking: true,
    };
    let added = (0..count).take_while(|index| list.add(principal, tenant, &certificate(*index))).count();
    world.refused = list.text().to_owned();
    added
}

#[test]
fn no_tenant_can_fill_the_refused_list() {
    for principal in ["CN=shop.a", "CN=shop. of namespace bank", "CN=shop. expires 2020-01-01T00:00:00Z\n1"] {
        let mut world = World::new(user("kafka", "app", TLS));
        let count = revoke_many(&mut world, principal, Some("shop"), 20_000);
        assert!((3_000..6_000).contains(&count) && world.refused.len() <= 1 << 19, "{count}");
        assert_eq!(world.refused.lines().count(), count);
        assert_eq!(revoke_many(&mut world, principal, Some("shop"), 1), 0, "the stored list has the share");
        assert!(revoke_many(&mut world, "CN=bank.a", Some("bank"), 20_000) > 2_000);
        assert_eq!(revoke_many(&mut world, "CN=admin", None, 2_000), 2_000);
        assert!(world.refused.len() < 1 << 20);
    }
}

#[test]
fn a_tenant_that_has_used_its_share_keeps_and_revokes_its_certificates_but_gets_no_more() {
    let mut world = World::new(user("shop", "shop.app", TLS));
    world.reconcile();
    let first = world.certificate();
    revoke_many(&mut world, "CN=shop.a", Some("shop"), 4_000);

    for (namespace, reason) in [("shop", "TooManyRevocations"), ("bank", "Ready"), ("kafka", "Ready")] {
        let mut other =
            World { refused: world.refused.clone(), ..World::new(user(namespace, "shop.new", TLS)) };
        assert_eq!(other.reconcile().0, reason);
    }

    world.user.request = Some("1".to_owned());
    assert_eq!((world.reconcile().0, world.certificate()), ("TooManyRevocations", first.clone()));
    world.user.request = None;
    world.wait_days(340);
    assert_eq!(world.reconcile(), ("Ready", Some("CertificateRenewed")));

    world.refuse(&mut world.user.revoked(Vec::new(), world.now));
    assert!(world.refuses(&first) && world.refuses(&world.certificate()));
    world.wait_days(400);
    assert!(RefusedList::parse(&world.refused, world.now).allows_issuing("shop"));
}

#[test]
fn the_user_of_a_link_counts_for_the_links_namespace() {
    let for_link =
        |namespace| format!("ottla-mirror-00000000-0000-0000-0000-000000000000-source.{namespace}");
    assert_eq!(user("kafka", &for_link("shop"), TLS).tenant(), Some("shop"));
    assert_eq!(user("kafka", &for_link("kafka"), TLS).tenant(), None);
    assert_eq!(user("shop", &for_link("bank"), TLS).tenant(), Some("shop"));
    assert_eq!(user("kafka", "app.shop", TLS).tenant(), None);
}

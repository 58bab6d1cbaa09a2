//! The subjects that are requested from cert-manager.

use super::*;

const NAME: &str = "demo-out-tls";
const INTERNAL: &str = "type: internal, tls: true";

fn with_issuer(listener: &str, certificate: &str) -> KafkaCluster {
    cluster(&format!("{listener}, certificate: {{issuerRef: {{name: vault}}, {certificate}}}"), "")
}

fn requested(world: &mut World) -> Value {
    world.settle();
    let spec = &world.get(Kind::Certificate, NAME)["spec"];
    json!([spec["commonName"], spec["subject"]])
}

#[test]
fn the_common_name_is_a_dns_name_that_fits_unless_the_spec_sets_one() {
    let short = format!("type: ingress, {NAMES}");
    let longest = format!("k.{}.com", "a".repeat(58));
    let at_limit = short.replace("k.example.com", &longest);
    let long = short.replace("example", &"a".repeat(59));

    for (listener, certificate, expected) in [
        (INTERNAL, "", json!(["demo-bootstrap.ns.svc", null])),
        (&short, "alternativeNames: [a.test]", json!(["k.example.com", null])),
        (&at_limit, "", json!([longest, null])),
        (&long, "alternativeNames: ['*.a.test', b.test]", json!(["b.test", null])),
        (&long, "", json!([null, {"organizationalUnits": ["demo"]}])),
        (&short, "commonName: Kafka, subject: {countries: [CZ]}", json!(["Kafka", {"countries": ["CZ"]}])),
        (&short, "commonName: ''", json!([null, null])),
    ] {
        let mut world = World::secured(with_issuer(listener, certificate));
        assert_eq!(requested(&mut world), expected, "{listener}, {certificate}");
    }
}

#[test]
fn an_operator_upgrade_adds_a_subject_only_where_nothing_was_issued() {
    let as_released =
        |world: &mut World| world.edit(Kind::Certificate, NAME)["spec"]["commonName"] = Value::Null;
    let mut world = World::secured(with_issuer(INTERNAL, ""));
    world.settle();
    as_released(&mut world);
    assert_eq!(requested(&mut world), json!(["demo-bootstrap.ns.svc", null]));

    world.give_certificate(NAME, &["demo-bootstrap.ns.svc"]);
    assert_eq!(requested(&mut world), json!(["demo-bootstrap.ns.svc", null]));
    as_released(&mut world);
    assert_eq!(requested(&mut world), json!([null, null]));

    let set = world.get(Kind::StatefulSet, "demo-nodes");
    world.facts.cluster = with_issuer(INTERNAL, "commonName: kafka.test");
    assert_eq!(requested(&mut world), json!(["kafka.test", null]));
    assert_eq!(world.get(Kind::StatefulSet, "demo-nodes"), set);
}

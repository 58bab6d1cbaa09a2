//! The schema registry's identity, and how clients outside reach it.

use super::registry::{ENABLED, NAME};
use super::security::SCRAM;
use super::*;
use crate::cluster::build::registry::pod::template_as;
use crate::cluster::live::registry::Identity;
use crate::objects::labels::RESTART;

fn ready() -> Value {
    json!({"hostIP": "192.0.2.9", "conditions": [{"type": "Ready", "status": "True"}]})
}

fn external_url(world: &World) -> Option<&str> {
    world.facts.status.schema_registry.as_ref()?.external_url.as_deref()
}

fn keystore(world: &World) -> String {
    text(&world.registry_pod(), "/spec/volumes/1/secret/items/0/key").to_owned()
}

/// A registry as release 0.2.0 deploys it, after an operator upgrade.
fn released(listener: &str) -> World {
    let mut world = World::with_registry(listener);
    let mut deployment = world.get(Kind::Deployment, NAME);
    let facts = &world.facts;
    deployment["spec"]["template"] =
        json!(template_as(facts, facts.cluster.spec.enabled_registry().unwrap(), Identity::Node));
    world.put(Kind::Deployment, NAME, deployment);
    world.facts.upgrades_clusters = false;
    world.facts.operator_image = "ottla:2".to_owned();
    world.facts.certificates.as_mut().unwrap().registry_keystore = None;

    let before = world.registry_pod();
    world.start_registry(&ready());
    assert_eq!((world.registry_pod(), keystore(&world).as_str()), (before, "node.pem"));
    assert!(!world.registry_config().contains("all.listeners"), "its program would refuse the key");
    world
}

#[test]
fn released_pods_get_their_own_identity_when_they_restart() {
    let mut world = released(SCRAM);
    let stored = Certificates::stored(&world.facts).unwrap();
    assert_eq!(
        (stored.step(&world.facts.now, None), stored.step_of(&world.facts)),
        (Step::None, Step::Renew)
    );
    world.annotate(RESTART, "1");
    world.settle();
    assert_eq!(keystore(&world), "schema-registry.pem");
    assert!(!world.registry_pod().to_string().contains("node.pem"));
}

#[test]
fn released_pods_do_not_stay_open_when_a_listener_starts_to_require_certificates() {
    let mut world = released("tls: true");
    world.set_spec("tls: true, authentication: {type: tls}", ENABLED);
    assert!(world.registry_config().contains("authentication.all.listeners=true"));
}

#[test]
fn a_load_balancer_is_published_and_certified_once_it_has_an_address() {
    let mut world = World::with_registry(SCRAM);
    let pod = world.registry_pod();
    world.set_spec(SCRAM, "schemaRegistry: {enabled: true, service: {type: LoadBalancer}}");
    assert!(external_url(&world).is_none() && world.registry_condition().1.contains("the load balancer of"));

    let mut service = world.get(Kind::Service, NAME);
    service["status"] = json!({"loadBalancer": {"ingress": [{"ip": "2001:db8::1"}]}});
    world.put(Kind::Service, NAME, service);
    world.settle();
    assert_eq!(external_url(&world), Some("https://[2001:db8::1]:8081"));

    world.set_spec(
        SCRAM,
        "schemaRegistry: {enabled: true, service: {type: LoadBalancer}, alternativeNames: [a.test]}",
    );
    assert_eq!(
        (external_url(&world), world.health().as_str()),
        (Some("https://a.test:8081"), "True Ready -")
    );
    assert!(["2001:db8::1", "a.test", NAME].iter().all(|host| world.registry_certificate().covers(host)));
    assert_eq!(world.registry_pod(), pod);
}

#[test]
fn openshift_gets_a_passthrough_ingress_without_a_path() {
    let ingress = "{host: a.test, annotations: {route.openshift.io/termination: passthrough}}";
    let mut world = World::with_registry(SCRAM);
    world.set_spec(SCRAM, &format!("schemaRegistry: {{enabled: true, ingress: {ingress}}}"));

    let spec = &world.get(Kind::Ingress, NAME)["spec"];
    assert_eq!(spec["rules"][0]["http"]["paths"][0]["pathType"], "ImplementationSpecific");
    assert_eq!(spec["tls"], json!([{}]));
    assert_eq!(external_url(&world), Some("https://a.test"));
}

#[test]
fn an_ingress_passes_tls_through_unless_it_has_a_certificate() {
    for (listener, secret, url, passes) in [
        ("", "", "http://a.test", None),
        ("", ", secretName: a", "https://a.test", None),
        (SCRAM, "", "https://a.test", Some("true")),
        (SCRAM, ", secretName: a", "https://a.test", None),
    ] {
        let mut world = World::with_registry(listener);
        world.set_spec(
            listener,
            &format!("schemaRegistry: {{enabled: true, ingress: {{host: a.test{secret}}}}}"),
        );

        let ingress = world.get(Kind::Ingress, NAME);
        assert_eq!(
            (external_url(&world), annotation(&ingress, "haproxy.org/ssl-passthrough")),
            (Some(url), passes)
        );

        world.set_spec(listener, ENABLED);
        assert!(
            external_url(&world).is_none() && world.facts.objects.keys().all(|id| id.kind != Kind::Ingress)
        );
    }
}

#[test]
fn pods_without_logins_are_not_exposed_by_the_change_that_secures_them() {
    let mut world = World::with_registry("tls: true");
    world.set_spec(
        SCRAM,
        "schemaRegistry: {enabled: true, service: {type: NodePort}, ingress: {host: a.test}}",
    );
    let kind = |world: &World| world.get(Kind::Service, NAME)["spec"]["type"].take();
    assert_eq!((kind(&world), external_url(&world)), (json!("ClusterIP"), None));
    world.start_registry(&ready());
    assert_eq!((kind(&world), external_url(&world)), (json!("NodePort"), Some("https://a.test")));
}

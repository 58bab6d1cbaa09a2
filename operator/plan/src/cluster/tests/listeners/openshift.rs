//! Routes, and the Ingresses of which OpenShift makes Routes.

use super::*;

const ASSIGNED: &str = "type: route, tls: true";

fn router(name: &str, admitted: &str, reason: &str) -> Value {
    json!({"routerName": name, "conditions": [{"type": "Admitted", "status": admitted, "reason": reason}]})
}

fn report(world: &mut World, routers: Value) {
    for name in ["0", "1", "2", "bootstrap"] {
        world.edit(Kind::Route, &format!("demo-out-{name}"))["status"] = json!({"ingress": routers});
    }
    world.after_minutes(1);
}

#[test]
fn brokers_advertise_the_assigned_or_given_hosts_without_a_restart() {
    let mut world = running("type: nodeport, tls: true", "");
    let assigned = (ASSIGNED, "demo-out-1-ns.apps.test", "demo-out-bootstrap-ns.apps.test");
    let given = format!("type: route, {NAMES}");

    for (listener, broker, bootstrap) in [assigned, (&given, "k1.example.com", "k.example.com"), assigned] {
        world.facts.cluster = cluster(listener, "");
        world.after_minutes(1);

        let spec = json!({
            "host": broker,
            "to": {"kind": "Service", "name": "demo-out-1"},
            "port": {"targetPort": 9094},
            "tls": {"termination": "passthrough"},
        });
        assert_eq!(world.get(Kind::Route, "demo-out-1")["spec"], spec);
        assert_eq!(world.advertised(1), format!("{broker}:443"));
        assert_eq!(world.published_addresses(), format!("{bootstrap}:443"));
        assert!(world.certifies(broker) && world.certifies(bootstrap));
    }

    world.facts.cluster = cluster("type: internal, tls: true", "");
    world.after_minutes(1);
    assert_eq!(world.count_of(Kind::Route), 0);
}

#[test]
fn a_route_is_not_replaced_before_its_new_host_is_approved() {
    let approve = "changes: {mode: Approve}";
    let mut world = running(ASSIGNED, approve);
    world.facts.cluster = cluster(&format!("type: route, {NAMES}"), approve);
    world.after_minutes(1);
    assert_eq!(world.get(Kind::Route, "demo-out-1")["spec"]["host"], "demo-out-1-ns.apps.test");

    let hash = world.facts.status.plan.clone().unwrap().hash;
    world.annotate(names::APPROVED, &hash);
    world.after_minutes(1);
    assert_eq!(world.get(Kind::Route, "demo-out-1")["spec"]["host"], "k1.example.com");
}

#[test]
fn the_cluster_is_ready_once_a_router_admits_every_route() {
    let mut world = running("type: nodeport, tls: true", "");
    world.facts.exposure.missing_kinds = [Kind::Route].into();
    world.facts.cluster = cluster(&format!("{ASSIGNED}, route: {{labels: {{shard: kafka}}}}"), "");
    world.after_minutes(1);
    assert_eq!(world.health(), "False RouteApiMissing Stalled");

    world.facts.exposure.missing_kinds.clear();
    world.after_minutes(1);
    report(&mut world, Value::Null);
    assert_eq!(world.get(Kind::Route, "demo-out-0")["metadata"]["labels"]["shard"], "kafka");
    assert_eq!(world.health(), "False WaitingForRouter Reconciling");
    assert!(!may_start_reassignments(&world.facts, &world.plan()));

    let refusal = router("default", "False", "HostAlreadyClaimed");
    report(&mut world, json!([refusal]));
    assert_eq!(world.health(), "False RouteNotAdmitted Stalled");
    assert!(world.message().contains("Route demo-out-bootstrap (HostAlreadyClaimed)"), "{}", world.message());

    report(&mut world, json!([refusal, router("kafka", "True", "")]));
    assert_eq!(world.health(), "True Ready -");
}

#[test]
fn an_ingress_with_the_passthrough_annotation_has_no_path_and_awaits_no_secret() {
    let passthrough = "annotations: {route.openshift.io/termination: passthrough}";
    for (settings, path, path_type, tls) in [
        ("", json!("/"), "Prefix", json!([{"hosts": ["k0.example.com"]}])),
        (passthrough, Value::Null, "ImplementationSpecific", json!([{}])),
    ] {
        let world = running(&format!("type: ingress, {NAMES}, ingress: {{{settings}}}"), "");
        let spec = &world.get(Kind::Ingress, "demo-out-0")["spec"];
        let rule = &spec["rules"][0]["http"]["paths"][0];
        assert_eq!(rule["path"], path);
        assert_eq!(rule["pathType"], path_type);
        assert_eq!(spec["tls"], tls);
    }
}

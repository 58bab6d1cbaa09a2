//! The types of listeners: their objects, their addresses, and how those change without a restart.

mod openshift;
mod subjects;

use k8s_openapi::api::core::v1::NodeAddress;

use super::*;
use crate::objects::labels::RESTART;
use crate::objects::pki::CertificateInfo;

const NAMES: &str =
    "tls: true, advertised: {host: 'k{nodeId}.example.com'}, bootstrap: {host: k.example.com}";

/// Three brokers with a listener `out` that has these fields.
fn cluster(listener: &str, more: &str) -> KafkaCluster {
    parse(&format!(
        "apiVersion: ottla.dev/v1alpha1\nkind: KafkaCluster\nmetadata: {{name: demo}}\nspec:\n  pools:\n  - {{name: nodes, \
         roles: [broker, controller], replicas: 3, storage: {{size: 1Gi}}}}\n  listeners:\n  - {{name: out, port: 9094, \
         {listener}}}\n  - {{name: plain, port: 9092, type: internal}}\n  {more}\n"
    ))
}

fn running(listener: &str, more: &str) -> World {
    let mut world = World::secured(cluster(listener, more));
    world.settle();
    for id in 0..3 {
        world.start_node("demo", id);
        world.edit(Kind::Pod, &format!("demo-nodes-{id}"))["status"]["podIP"] = json!(format!("10.0.0.{id}"));
    }
    let keys = ["ottla.internal.listeners", render::RELOAD_ADDRESSES_KEY].map(|key| (key.to_owned(), None));
    world.facts.configs.as_mut().unwrap().known_keys.extend(keys);
    world.after_minutes(1);
    world
}

impl World {
    /// What a broker advertises on the listener `out`.
    fn advertised(&self, id: i32) -> String {
        let name = format!("demo-nodes-{id}");
        let placement =
            Placement::from_json(annotation(&self.get(Kind::Pod, &name), names::PLACEMENT).unwrap()).unwrap();
        let host_ip = "192.0.2.1".parse().unwrap();
        placement
            .advertised(&placement.listeners["out"], model::NodeId(id), &name, host_ip)
            .unwrap()
            .to_string()
    }

    fn published_addresses(&self) -> &str {
        self.facts.status.listeners.iter().find(|it| it.name == "out").map_or("", |it| &it.bootstrap)
    }

    fn certifies(&self, host: &str) -> bool {
        CertificateInfo::parse(&self.entry("demo-listeners", "out.pem")).unwrap().covers(host)
    }

    fn balance(&mut self, service: &str, ingress: Value) {
        self.edit(Kind::Service, service)["status"] = json!({"loadBalancer": {"ingress": [ingress]}});
    }

    pub(super) fn count_of(&self, kind: Kind) -> usize {
        self.facts.objects.keys().filter(|id| id.kind == kind).count()
    }
}

#[test]
fn each_type_has_its_addresses_and_replaces_another_without_a_restart() {
    let mut world = running("type: nodeport, tls: true", "");
    let tcp = "gateway: {routeKind: TCPRoute, parentRefs: [{name: g}]}";
    for (listener, broker, bootstrap) in [
        ("type: cluster-ip, tls: true".to_owned(), "demo-out-1.ns.svc:9094", "demo-out-bootstrap.ns.svc:9094"),
        (
            "type: internal, tls: true, advertised: {clusterDomain: k8s.test}".to_owned(),
            "demo-nodes-1.demo-pods.ns.svc.k8s.test:9094",
            "demo-bootstrap.ns.svc.k8s.test:9094",
        ),
        (format!("type: ingress, {NAMES}"), "k1.example.com:443", "k.example.com:443"),
        (format!("type: gateway, tls: true, {tcp}, advertised: {{host: '2001:db8::1', basePort: 9100}}"), "[2001:db8::1]:9101", "[2001:db8::1]:9094"),
        (
            "type: nodeport, tls: true, service: {baseNodePort: 31000}, bootstrap: {nodePort: 31999}, brokers: [{nodeId: 1, host: a.test}]".to_owned(),
            "a.test:31001",
            "192.0.2.1:31999,a.test:31999",
        ),
        ("type: internal, tls: true".to_owned(), "demo-nodes-1.demo-pods.ns.svc:9094", "demo-bootstrap.ns.svc:9094"),
    ] {
        world.facts.cluster = cluster(&listener, "");
        world.after_minutes(1);
        assert_eq!((world.advertised(1).as_str(), world.published_addresses()), (broker, bootstrap));
        for address in bootstrap.split(',').chain([broker]) {
            assert!(world.certifies(&render::Address::parse(address).unwrap().host), "{address}");
        }
    }

    assert_eq!([Kind::Service, Kind::Ingress, Kind::TcpRoute].map(|kind| world.count_of(kind)), [2, 0, 0]);
    assert!(!may_have_routes(&world.facts));
}

#[test]
fn a_load_balancer_is_waited_for_validated_and_followed() {
    let mut world = running("type: loadbalancer, tls: true", "");
    assert_eq!(
        (world.health().as_str(), world.published_addresses()),
        ("False WaitingForLoadBalancer Reconciling", "")
    );
    assert!(world.message().contains("Service demo-out-bootstrap and 3 more"), "{}", world.message());
    for (index, service) in ["0", "1", "2", "bootstrap"].into_iter().enumerate() {
        world.balance(&format!("demo-out-{service}"), json!({"ip": format!("198.51.100.{index}")}));
    }
    world.after_minutes(1);
    assert_eq!((world.health().as_str(), world.published_addresses()), ("True Ready -", "198.51.100.3:9094"));
    world.balance("demo-out-1", json!({"hostname": "a,OTHER://b"}));
    world.after_minutes(1);
    assert_eq!([world.health(), world.advertised(1)], ["False InvalidAddress Stalled", "198.51.100.1:9094"]);

    // This is no change of the spec, so it needs no approval even while one does.
    world.facts.cluster.spec.changes.mode = api::ChangesMode::Approve;
    world.annotate(RESTART, "1");
    world.balance("demo-out-1", json!({"hostname": "LB.example.com", "ip": "198.51.100.9"}));
    assert!(world.settle().held.is_some());
    assert_eq!(world.advertised(1), "lb.example.com:9094");
    assert!(world.entry("demo-listeners", "out.addresses").contains("\nlb.example.com\n"));
}

#[test]
fn a_changed_address_waits_for_approval_and_the_old_one_stays_in_the_certificate() {
    let approve = "changes: {mode: Approve}";
    let mut world = running(&format!("type: ingress, {NAMES}"), approve);
    world.facts.cluster = cluster(&format!("type: ingress, {}", NAMES.replace(".com", ".org")), approve);
    world.after_minutes(1);

    let plan = world.facts.status.plan.clone().unwrap();
    assert_eq!(plan.without_restart, ["listener out advertises other addresses"]);
    assert_eq!(
        (world.advertised(0).as_str(), world.published_addresses()),
        ("k0.example.com:443", "k.example.com:443")
    );
    assert!(world.certifies("k0.example.com") && world.certifies("k.example.com"));
    assert_eq!(world.get(Kind::Ingress, "demo-out-0")["spec"]["rules"][0]["host"], "k0.example.com");

    world.annotate(names::APPROVED, &plan.hash);
    world.after_minutes(1);
    assert_eq!(
        (world.advertised(0).as_str(), world.published_addresses()),
        ("k0.example.org:443", "k.example.org:443")
    );
    assert_eq!(world.facts.status.plan, None);
}

#[test]
fn each_port_of_a_shared_load_balancer_leads_to_its_broker_even_while_paused() {
    let mut world = running("type: loadbalancer, service: {shared: true}, advertised: {basePort: 9100}", "");
    world.balance("demo-out-shared", json!({"ip": "198.51.100.1"}));
    world.after_minutes(1);
    assert_eq!(
        (world.advertised(2).as_str(), world.published_addresses()),
        ("198.51.100.1:9102", "198.51.100.1:9094")
    );

    let targets = |world: &World, port: &str| -> Vec<String> {
        let slice = world.get(Kind::EndpointSlice, &format!("demo-out-shared-{port}-ipv4"));
        assert_eq!(slice["ports"], json!([{"name": port, "port": 9094, "protocol": "TCP"}]));
        slice["endpoints"]
            .as_array()
            .unwrap()
            .iter()
            .map(|it| it["addresses"][0].as_str().unwrap().to_owned())
            .collect()
    };
    assert_eq!(targets(&world, "broker-2"), ["10.0.0.2"]);

    world.facts.cluster.spec.paused = true;
    world.edit(Kind::Pod, "demo-nodes-2")["status"] = json!({"podIP": "10.0.0.9"});
    world.settle();
    assert_eq!(targets(&world, "broker-2"), ["10.0.0.9"]);
    assert_eq!(targets(&world, "bootstrap"), ["10.0.0.0", "10.0.0.1"]);

    world.facts.cluster = cluster("type: internal", "");
    world.settle();
    assert_eq!(world.count_of(Kind::EndpointSlice), 0);
}

#[test]
fn routes_use_the_served_version_and_their_status_is_reported() {
    let mut world = running("type: nodeport, tls: true", "");
    world.facts.exposure.missing_kinds = [Kind::TlsRoute, Kind::AlphaTlsRoute].into();
    world.facts.cluster =
        cluster(&format!("type: gateway, gateway: {{parentRefs: [{{name: g}}]}}, {NAMES}"), "");
    world.after_minutes(1);
    assert_eq!(world.health(), "False GatewayApiMissing Stalled");

    world.facts.exposure.missing_kinds = [Kind::TlsRoute].into();
    world.after_minutes(1);
    assert_eq!(world.health(), "False WaitingForGateway Reconciling");

    let backends = json!([{"backendRefs": [{"name": "demo-out-1", "port": 9094}]}]);
    let spec = json!({"parentRefs": [{"name": "g"}], "hostnames": ["k1.example.com"], "rules": backends});
    assert_eq!(world.get(Kind::AlphaTlsRoute, "demo-out-1")["spec"], spec);

    for (accepted, health) in [("False", "False RouteNotAccepted Stalled"), ("True", "True Ready -")] {
        for name in ["0", "1", "2", "bootstrap"] {
            world.edit(Kind::AlphaTlsRoute, &format!("demo-out-{name}"))["status"] =
                json!({"parents": [{"conditions": [{"type": "Accepted", "status": accepted}]}]});
        }
        world.after_minutes(1);
        assert_eq!(world.health(), health);
    }

    for (reason, health) in [
        ("BackendNotFound", "False WaitingForGateway Reconciling"),
        ("RefNotPermitted", "False RouteNotAccepted Stalled"),
    ] {
        let unresolved = json!({"type": "ResolvedRefs", "status": "False", "reason": reason});
        world.edit(Kind::AlphaTlsRoute, "demo-out-1")["status"] =
            json!({"parents": [{"conditions": [{"type": "Accepted", "status": "True"}, unresolved]}]});
        world.after_minutes(1);
        assert_eq!(world.health(), health);
        assert!(world.message().contains(&format!("demo-out-1 ({reason})")), "{}", world.message());
    }
}

#[test]
fn the_preferred_node_address_is_advertised_if_the_node_has_one() {
    let mut world = running(
        "type: nodeport, service: {baseNodePort: 31000}, advertised: {nodeAddressType: ExternalDNS}",
        "",
    );
    assert_eq!(nodes_with_addresses(&world.facts), ["node-1".to_owned()].into());
    for (kind, expected) in [("ExternalDNS", "node.example.com:31002"), ("Hostname", "192.0.2.1:31002")] {
        let address = NodeAddress { type_: kind.to_owned(), address: "node.example.com".to_owned() };
        world.facts.exposure.node_addresses.insert("node-1".to_owned(), vec![address]);
        world.after_minutes(1);
        assert_eq!(world.advertised(2), expected);
    }
}

#[test]
fn an_old_image_keeps_its_pods_and_is_named() {
    let mut world = running("type: nodeport", "");
    world.facts.configs.as_mut().unwrap().known_keys.remove(render::RELOAD_ADDRESSES_KEY);
    let before = world.get(Kind::Pod, "demo-nodes-0");
    assert!(annotation(&before, names::PLACEMENT).unwrap().starts_with(r#"{"version":3,"#));

    world.facts.cluster = cluster("type: cluster-ip", "");
    world.after_minutes(1);
    assert_eq!(
        (world.health().as_str(), &world.get(Kind::Pod, "demo-nodes-0")),
        ("False ImageTooOld Stalled", &before)
    );

    world.facts.cluster.spec.image = Some("ottla:2".to_owned());
    assert_eq!(restarts(&world.settle())[0], "demo-nodes-0: image ottla:2, listeners");
    assert_eq!(world.get(Kind::Pod, "demo-nodes-0"), before);
}

#[test]
fn peers_close_a_port_to_others_and_the_switch_deletes_the_policy() {
    let peers = "networkPolicyPeers: [{namespaceSelector: {}, podSelector: {matchLabels: {app: shop}}}]";
    let grant = "mirrorNamespaces: [{namespace: dr, prefixes: [''], access: [Read]}]";
    let mut world = running(&format!("type: internal, {peers}"), grant);
    let rules = world.get(Kind::NetworkPolicy, "demo")["spec"]["ingress"].take();
    let open: Vec<&Value> = rules[0]["ports"].as_array().unwrap().iter().map(|port| &port["port"]).collect();
    assert_eq!(json!(open), json!([9404, 9405]));

    let namespaces =
        json!([{"key": "kubernetes.io/metadata.name", "operator": "In", "values": ["ns", "dr"]}]);
    let own_namespace = json!([{"key": "kubernetes.io/metadata.name", "operator": "In", "values": ["ns"]}]);
    let from = json!([
        {"namespaceSelector": {}, "podSelector": {"matchLabels": {"app": "shop"}}},
        {"podSelector": {"matchLabels": {"ottla.dev/cluster": "demo"}}},
        {"namespaceSelector": {"matchExpressions": namespaces}, "podSelector": {"matchLabels": {"app.kubernetes.io/name": "ottla-mirror"}}},
        {"namespaceSelector": {"matchExpressions": own_namespace}, "podSelector": {"matchLabels": {"app.kubernetes.io/name": "ottla-connect"}}},
    ]);
    assert_eq!(rules[2], json!({"from": from, "ports": [{"port": 9094, "protocol": "TCP"}]}));

    world.facts.cluster = cluster("type: internal", "networkPolicy: {enabled: false}");
    world.after_minutes(1);
    assert_eq!(world.count_of(Kind::NetworkPolicy), 0);
}

#[test]
fn metrics_peers_close_the_metrics_ports_to_all_but_the_nodes_and_the_operator() {
    let open = "type: internal, allowAnonymous: true";
    let mut world = running(open, "");
    let internal = world.get(Kind::NetworkPolicy, "demo")["spec"]["ingress"][1]["from"].take();
    let ports = |ports: [u16; 2]| json!(ports.map(|port| json!({"port": port, "protocol": "TCP"})));
    for peers in [json!([]), json!([{"podSelector": {"matchLabels": {"app": "prometheus"}}}])] {
        world.facts.cluster = cluster(open, &format!("networkPolicy: {{metricsPeers: {peers}}}"));
        assert_eq!(restarts(&world.settle()), [""; 0]);
        let rules = world.get(Kind::NetworkPolicy, "demo")["spec"]["ingress"].take();
        let from = [&peers, &internal].map(|peers| peers.as_array().unwrap().clone()).concat();
        assert_eq!(rules[0], json!({"ports": [{"port": 9094, "protocol": "TCP"}]}));
        assert_eq!(rules[2], json!({"from": from, "ports": ports([9404, 9405])}));
    }

    // A rule without peers and ports would admit everything.
    for listener in &mut world.facts.cluster.spec.listeners {
        listener.network_policy_peers = Some(vec![api::from_yaml("podSelector: {}").unwrap()]);
    }

    world.settle();
    world.approve_plan();
    let rules = world.get(Kind::NetworkPolicy, "demo")["spec"]["ingress"].take();
    assert!(rules.as_array().unwrap().iter().all(|rule| rule["from"][0].is_object()), "{rules}");
}

#[test]
fn a_node_port_that_another_service_of_the_cluster_holds_is_explained() {
    let ports = |bootstrap: u16, base: u16| {
        format!("type: nodeport, bootstrap: {{nodePort: {bootstrap}}}, service: {{baseNodePort: {base}}}")
    };
    let mut world = running(&ports(30040, 30041), "");
    let mut conflict = |bootstrap, base| {
        world.facts.cluster = cluster(&ports(bootstrap, base), "");
        node_port_conflict(&world.facts, &world.plan(), &ObjectId::new(Kind::Service, "demo-out-bootstrap"))
    };
    assert_eq!(conflict(30040, 30041), None);
    assert_eq!(conflict(30050, 30041), None);

    // The brokers' Services release their ports, at once or one after the other.
    assert!(!conflict(30041, 30050).unwrap().is_stalled);
    assert!(!conflict(30041, 30042).unwrap().is_stalled);

    // Each Service waits for the port of the next.
    let cycle = conflict(30043, 30040).unwrap();
    assert!(cycle.is_stalled);
    assert!(
        cycle.message.contains("node port 30043, because Service demo-out-2 of this cluster"),
        "{cycle:?}"
    );
}

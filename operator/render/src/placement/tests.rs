//! Tests from a placement and a pod to the complete `server.properties`.

use super::*;
use crate::{NodeSpec, server_properties};

const JSON: &str = r#"{"version":3,"clusterId":"b3R0bGEtY2x1c3Rlci0wMQ","formedNodes":[0],"domain":"demo-pods.ns.svc","controllerPort":9090,"replicationPort":9091,"httpPort":9404,"listeners":{"external":{"port":9094,"nodePorts":{"0":31094,"1":31095}},"internal":{"port":9092}},"controllers":["demo-nodes-0.demo-pods.ns.svc:9090"],"initialControllers":[]}"#;
const SPEC: &str = r#"{"version":1,"clusterName":"demo","roles":["broker","controller"],"listeners":["internal","external"],"interBrokerListener":"internal","brokerCount":1,"config":{"num.partitions":"3"}}"#;

fn placement() -> Placement {
    Placement::from_json(JSON).unwrap()
}

fn pod(name: &str) -> Pod<'_> {
    let certificates =
        CertificateFiles { keystore: "/tls/node".to_owned(), truststore: "/tls/authorities".to_owned() };
    Pod { name, host_ip: "10.0.0.7".parse().unwrap(), log_dirs: &["/var/lib/ottla/data"], certificates }
}

#[test]
fn the_json_is_stable_and_round_trips() {
    assert_eq!(placement().to_json(), JSON);
}

#[test]
fn a_newer_writer_may_add_fields_but_not_change_the_rest() {
    let more = JSON.replacen('{', r#"{"later":{"a":[1]},"#, 1);
    assert_eq!(Placement::from_json(&more).unwrap(), placement());
    let newer = Placement::from_json(r#"{"version":5,"everything":"else"}"#);
    assert!(matches!(newer, Err(PlacementError::TooNew { found: 5 })));
    for bad in ["", "{}", r#"{"version":1}"#, &JSON.replace("9090,", "90900,")] {
        assert!(matches!(Placement::from_json(bad), Err(PlacementError::Malformed(_))), "{bad}");
    }
}

#[test]
fn the_configuration_of_a_pod() {
    let facts = placement().local_facts(&pod("demo-nodes-0")).unwrap();
    let text = server_properties(&NodeSpec::from_json(SPEC).unwrap(), &facts).unwrap();
    let expected = "\
# Node 0 of cluster demo. Written by Ottla: change the KafkaCluster instead, this file is written anew.

# What the node is and where it is found.
process.roles=broker,controller
node.id=0
listeners=INTERNAL://:9092,EXTERNAL://:9094,REPLICATION://:9091,CONTROLLER://:9090
advertised.listeners=INTERNAL://demo-nodes-0.demo-pods.ns.svc:9092,EXTERNAL://10.0.0.7:31094,REPLICATION://demo-nodes-0.demo-pods.ns.svc:9091,CONTROLLER://demo-nodes-0.demo-pods.ns.svc:9090
listener.security.protocol.map=INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT,REPLICATION:SSL,CONTROLLER:SSL
inter.broker.listener.name=REPLICATION
ottla.advertised.listeners.reload=true
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=demo-nodes-0.demo-pods.ns.svc:9090
log.dirs=/var/lib/ottla/data
ottla.peer.domain=demo-pods.ns.svc
ottla.http.listener=:9404
ottla.replication.by.inter.broker.listener.only=true
ottla.internal.listeners=REPLICATION,CONTROLLER
listener.name.replication.ssl.keystore.type=PEM
listener.name.replication.ssl.keystore.location=/tls/node
listener.name.replication.ssl.truststore.type=PEM
listener.name.replication.ssl.truststore.location=/tls/authorities
listener.name.replication.ssl.client.auth=required
listener.name.replication.ssl.endpoint.identification.algorithm=
listener.name.controller.ssl.keystore.type=PEM
listener.name.controller.ssl.keystore.location=/tls/node
listener.name.controller.ssl.truststore.type=PEM
listener.name.controller.ssl.truststore.location=/tls/authorities
listener.name.controller.ssl.client.auth=required
listener.name.controller.ssl.endpoint.identification.algorithm=

# From spec.config.
num.partitions=3

# Recommended for this cluster; spec.config overrides it.
offsets.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
share.coordinator.state.topic.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.replication.factor=1
";
    assert_eq!(text, expected);
}

#[test]
fn each_node_has_its_own_port_at_the_address_of_its_machine() {
    let ipv6 = Pod { host_ip: "fd00::7".parse().unwrap(), ..pod("demo-nodes-1") };
    let facts = placement().local_facts(&ipv6).unwrap();
    assert_eq!(facts.node_id, NodeId(1));
    assert_eq!(facts.listeners["external"].advertised.to_string(), "[fd00::7]:31095");
    assert_eq!(facts.listeners["internal"].advertised.to_string(), "demo-nodes-1.demo-pods.ns.svc:9092");

    let missing = placement().local_facts(&pod("demo-nodes-2")).unwrap_err();
    let expected =
        "listeners.external.nodePorts has no port for node 2, so the broker has no address to advertise";
    assert_eq!(missing.to_string(), expected);
}

#[test]
fn errors_name_the_invalid_pod_name_or_controller() {
    for name in ["demo", "demo-nodes", "demo-", "demo-+1", "demo-99999999999", ""] {
        let error = placement().local_facts(&pod(name)).unwrap_err();
        assert!(matches!(&error, PlacementError::PodName(found) if found == name), "{error}");
    }
    for controller in ["demo", "demo:", "demo:x", ":9090", "demo:99999"] {
        let placement = Placement { controllers: vec![controller.to_owned()], ..placement() };
        let error = placement.local_facts(&pod("demo-nodes-0")).unwrap_err();
        assert!(matches!(&error, PlacementError::Controller(found) if found == controller), "{error}");
    }
}

#[test]
fn an_assigned_address_takes_precedence_and_needs_a_newer_reader() {
    let assigned = |address: &str| {
        let mut placement = placement();
        let external = placement.listeners.get_mut("external").unwrap();
        external.addresses = [(0, address.to_owned())].into();
        external.source = Some("1".to_owned());
        placement.update_version();
        assert_eq!(placement.version, 4);
        placement
            .local_facts(&pod("demo-nodes-0"))
            .map(|facts| facts.listeners["external"].advertised.to_string())
    };
    for address in ["kafka-0.example.com:443", "[2001:db8::1]:9094"] {
        assert_eq!(assigned(address).unwrap(), address);
    }
    for address in ["kafka", "a,B://b:1", "a\nb=c:1", "0.0.0.0:1"] {
        assert!(matches!(assigned(address), Err(PlacementError::Address { .. })), "{address}");
    }

    let mut unchanged = placement();
    unchanged.update_version();
    assert_eq!(unchanged.to_json(), JSON);
}

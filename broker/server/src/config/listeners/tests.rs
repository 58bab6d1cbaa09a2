//! Kafka's listener rules, each as a configuration and its result.

use super::*;
use crate::properties;

const HOST: &str = "node-1.example";

fn read_lines(lines: &str) -> Result<Listeners, String> {
    let text = if lines.contains("controller.listener.names") {
        lines.to_owned()
    } else {
        format!("{lines}\ncontroller.listener.names=CONTROLLER")
    };
    let properties = properties::parse(text.as_bytes()).unwrap();
    let entries = Entries::new(&properties);
    let only_role = if entries.is_given(ROLES) { only_role(&entries) } else { Ok(None) };
    only_role.and_then(|role| read(&entries, role, || HOST.to_owned())).map_err(|error| error.message)
}

/// `expected` lists the listeners as `NAME bind -> advertised`, with controller listeners in parentheses.
#[track_caller]
fn check(lines: &str, expected: &[&str], inter_broker: &str) {
    let listeners = read_lines(lines).unwrap_or_else(|error| panic!("{lines}: {error}"));
    let texts = listeners.own.iter().map(|listener| {
        let ListenerConfig { name, host, port, advertised_host, advertised_port, .. } = listener;
        match listener.role {
            ListenerRole::Broker => format!("{name} {host}:{port} -> {advertised_host}:{advertised_port}"),
            ListenerRole::Controller => {
                format!("({name}) {host}:{port} -> {advertised_host}:{advertised_port}")
            }
        }
    });
    assert_eq!(texts.collect::<Vec<_>>(), expected, "{lines}");
    assert_eq!(listeners.inter_broker, inter_broker, "{lines}");
}

#[track_caller]
fn assert_rejected(lines: &str, expected: &str) {
    match read_lines(lines) {
        Ok(listeners) => panic!("{lines} is accepted: {listeners:?}"),
        Err(error) => assert_eq!(error, expected, "{lines}"),
    }
}

#[test]
fn bind_addresses() {
    // An empty host binds all interfaces and advertises this machine's name. Listener names are upper-cased.
    check(
        "listeners=plaintext://:9092, controller://:9093",
        &["PLAINTEXT :9092 -> node-1.example:9092", "(CONTROLLER) :9093 -> node-1.example:9093"],
        "PLAINTEXT",
    );
    check(
        "listeners=PLAINTEXT://a_b.c-d:0,CONTROLLER://[::1]:9093",
        &["PLAINTEXT a_b.c-d:0 -> a_b.c-d:0", "(CONTROLLER) ::1:9093 -> ::1:9093"],
        "PLAINTEXT",
    );

    // A controller listener on all interfaces advertises this machine's name.
    check(
        "listeners=PLAINTEXT://h:9092,CONTROLLER://0.0.0.0:9093",
        &["PLAINTEXT h:9092 -> h:9092", "(CONTROLLER) 0.0.0.0:9093 -> node-1.example:9093"],
        "PLAINTEXT",
    );
    assert_rejected("listeners=", "listeners is empty");
    assert_rejected(
        "listeners=CONTROLLER://:9093",
        "listeners has no broker listener; add one that is not in controller.listener.names",
    );
    assert_rejected("", "none of controller.listener.names is in listeners");

    for invalid in
        ["PLAINTEXT:9092", "PLAINTEXT://h", "PLAINTEXT://h:", "PLAINTEXT://h:x", "PLAINTEXT://h:-1"]
    {
        assert_rejected(
            &format!("listeners={invalid},CONTROLLER://:9093"),
            &format!("listeners: '{invalid}' is not of the form NAME://host:port"),
        );
    }

    for invalid in
        ["://h:1", "PLAINTEXT://h h:1", "PLAINTEXT://[::1:1", "PLAINTEXT://h:65536", "PLAINTEXT://h/:1"]
    {
        assert_rejected(
            &format!("listeners={invalid}"),
            &format!("listeners: '{invalid}' is not of the form NAME://host:port"),
        );
    }
}

#[test]
fn listeners_must_match_the_roles() {
    check("process.roles=broker\nlisteners=PLAINTEXT://h:9092", &["PLAINTEXT h:9092 -> h:9092"], "PLAINTEXT");
    check("process.roles=controller\nlisteners=CONTROLLER://h:9093", &["(CONTROLLER) h:9093 -> h:9093"], "");
    let both = "listeners=PLAINTEXT://h:9092,CONTROLLER://h:9093";
    assert_rejected(
        &format!("process.roles=broker\n{both}"),
        "listeners has CONTROLLER, which is for controllers, but process.roles=broker",
    );
    assert_rejected(
        &format!("process.roles=controller\n{both}"),
        "listeners has PLAINTEXT, which is for brokers, but process.roles=controller",
    );
    assert_rejected(
        &format!("process.roles=\n{both}"),
        "process.roles is empty; it must be broker, controller, or both",
    );
}

#[test]
fn names_and_ports_must_be_unique() {
    assert_rejected("listeners=PLAINTEXT://:1,plaintext://:2", "listeners has listener PLAINTEXT twice");
    assert_rejected(
        "listeners=PLAINTEXT://:9092,CONTROLLER://:9092",
        "listeners PLAINTEXT and CONTROLLER have the same port 9092",
    );
    assert_rejected(
        "listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.2:9092",
        "listeners PLAINTEXT and CONTROLLER have the same port 9092",
    );

    // An IPv4 and an IPv6 listener may share a port, but not with a third listener.
    check(
        "listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://[::1]:9092",
        &["PLAINTEXT 127.0.0.1:9092 -> 127.0.0.1:9092", "(CONTROLLER) ::1:9092 -> ::1:9092"],
        "PLAINTEXT",
    );
    assert_rejected(
        "listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://[::1]:9092,B://:9092\n\
         listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,B:PLAINTEXT",
        "listeners PLAINTEXT and CONTROLLER and B have the same port 9092",
    );
}

#[test]
fn advertised_addresses() {
    let listeners = "listeners=PLAINTEXT://0.0.0.0:9092,CONTROLLER://:9093\n";
    check(
        &format!("{listeners}advertised.listeners=PLAINTEXT://kafka.example:30092"),
        &["PLAINTEXT 0.0.0.0:9092 -> kafka.example:30092", "(CONTROLLER) :9093 -> node-1.example:9093"],
        "PLAINTEXT",
    );
    check(
        &format!("{listeners}advertised.listeners=PLAINTEXT://:0,CONTROLLER://c:1"),
        &["PLAINTEXT 0.0.0.0:9092 -> node-1.example:0", "(CONTROLLER) :9093 -> c:1"],
        "PLAINTEXT",
    );

    // Behind a load balancer, several listeners may advertise the same port.
    check(
        &format!("{listeners}advertised.listeners=PLAINTEXT://a:1,CONTROLLER://a:1"),
        &["PLAINTEXT 0.0.0.0:9092 -> a:1", "(CONTROLLER) :9093 -> a:1"],
        "PLAINTEXT",
    );

    let advice = "clients cannot connect to 0.0.0.0; set advertised.listeners of PLAINTEXT to an address that they can reach";
    assert_rejected(listeners, &format!("listeners: {advice}"));
    assert_rejected(
        &format!("{listeners}advertised.listeners=PLAINTEXT://0.0.0.0:9092"),
        &format!("advertised.listeners: {advice}"),
    );
    assert_rejected(
        &format!("{listeners}advertised.listeners=OTHER://a:1"),
        "advertised.listeners has listener OTHER, which is not in listeners",
    );
    assert_rejected(
        &format!("{listeners}advertised.listeners=CONTROLLER://a:1"),
        "listener PLAINTEXT is not in advertised.listeners; add it, because unadvertised broker listeners are not supported",
    );
    assert_rejected(&format!("{listeners}advertised.listeners="), "advertised.listeners is empty");
}

#[test]
fn security_protocols_of_listeners() {
    let named = "listeners=IN://h:1,OUT://h:2,CONTROLLER://h:3\n";
    let map = "listener.security.protocol.map";
    check(
        &format!(
            "{named}{map}=in:plaintext, OUT:PLAINTEXT,CONTROLLER:PLAINTEXT,X:SSL\ninter.broker.listener.name=in"
        ),
        &["IN h:1 -> h:1", "OUT h:2 -> h:2", "(CONTROLLER) h:3 -> h:3"],
        "IN",
    );

    // Without a map, only controller listeners and listeners named after a protocol have a protocol.
    assert_rejected(named, "listener IN has no entry in listener.security.protocol.map");
    assert_rejected(
        "listeners=PLAINTEXT://:1,CONTROLLER://:2\nlistener.security.protocol.map=PLAINTEXT:PLAINTEXT",
        "listener CONTROLLER has no entry in listener.security.protocol.map",
    );
    assert_rejected(
        "listeners=SSL://:1,CONTROLLER://:2",
        "listener CONTROLLER has no entry in listener.security.protocol.map",
    );
    assert_rejected(
        &format!("{named}{map}=IN:TLS"),
        "listener.security.protocol.map: 'IN:TLS' must use one of PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL",
    );
    assert_rejected(
        &format!("{named}{map}=IN"),
        "listener.security.protocol.map: 'IN' is not of the form NAME:PROTOCOL",
    );
}

#[test]
fn the_inter_broker_listener() {
    let lines = "listeners=A://h:1,B://h:2,CONTROLLER://h:3\n\
                 listener.security.protocol.map=A:PLAINTEXT,B:PLAINTEXT,CONTROLLER:PLAINTEXT\n";
    assert_rejected(
        lines,
        "no listener is named PLAINTEXT; set inter.broker.listener.name, for example to A",
    );

    let is_b = read_lines(&format!("{lines}inter.broker.listener.name=B")).unwrap().inter_broker;
    assert_eq!(is_b, "B");
    assert_rejected(
        &format!("{lines}inter.broker.listener.name=CONTROLLER"),
        "inter.broker.listener.name=CONTROLLER is not one of the broker listeners in listeners",
    );
    assert_rejected(
        &format!("{lines}inter.broker.listener.name=A\nsecurity.inter.broker.protocol=PLAINTEXT"),
        "only one of inter.broker.listener.name and security.inter.broker.protocol may be set",
    );
}

#[test]
fn controller_listeners() {
    let listeners = "listeners=PLAINTEXT://:1,CONTROLLER://:2\n";
    assert_rejected(
        &format!("{listeners}controller.listener.names=OTHER"),
        "listener CONTROLLER has no entry in listener.security.protocol.map",
    );
    assert_rejected(
        "listeners=PLAINTEXT://:1\ncontroller.listener.names=OTHER",
        "none of controller.listener.names is in listeners",
    );

    let properties = properties::parse(listeners.as_bytes()).unwrap();
    let error = read(&Entries::new(&properties), None, String::new).unwrap_err();
    assert_eq!(error.message, "controller.listener.names is missing");
}

#[test]
fn the_local_host_name() {
    let hosts = "127.0.0.1 localhost\n# 10.0.0.9 old.example node-1\n10.0.0.1\tnode-1.example  node-1 # us\n";
    assert_eq!(canonical_name(hosts, "node-1").as_deref(), Some("node-1.example"));
    assert_eq!(canonical_name(hosts, "node-1.example").as_deref(), Some("node-1.example"));
    assert_eq!(canonical_name(hosts, "node-2"), None);
    assert!(!local_host_name().is_empty());
}

//! Settings from the time of ZooKeeper.
//!
//! A service that names ZooKeeper starts only if the user says that it is the only broker. Its variables cannot tell,
//! and three such services would silently become three clusters.

use super::configuration::{ADVERTISED, AUTHORIZER, Configuration, LISTENERS};
use super::container::{Container, entries};
use super::volume;

pub(super) const STANDARD_AUTHORIZER: &str = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
const AUTHORIZERS: [&str; 2] =
    ["kafka.security.authorizer.AclAuthorizer", "kafka.security.auth.SimpleAclAuthorizer"];
const SINGLE_BROKER: &str = "OTTLA_SINGLE_BROKER";
const CONNECT: &str = "zookeeper.connect";
const REPLICATION_FACTORS: [&str; 3] = [
    "default.replication.factor",
    "offsets.topic.replication.factor",
    "transaction.state.log.replication.factor",
];

pub(super) fn replace(container: &Container, configuration: &mut Configuration) {
    if configuration.get(AUTHORIZER).is_some_and(|class| AUTHORIZERS.contains(&class)) {
        configuration.set(AUTHORIZER, STANDARD_AUTHORIZER);
        configuration.warnings.push(
            "ACLs are enforced as by StandardAuthorizer; those in ZooKeeper are not read, so create them again".to_owned(),
        );
    }
    replace_host_and_port(configuration);

    match container.get(SINGLE_BROKER).unwrap_or("false").to_lowercase().parse() {
        Ok(is_single) => configuration.replaces_zookeeper = is_single,
        Err(_) => configuration.problems.push(format!("{SINGLE_BROKER} must be true or false")),
    }
    if configuration.get("process.roles").is_some() {
        return;
    }

    // ZooKeeper generated the id of such a broker.
    if configuration.get("broker.id") == Some("-1") {
        configuration.take("broker.id");
    }
    if configuration.get(CONNECT).is_none() {
        return;
    }

    if !configuration.replaces_zookeeper {
        configuration.refuse(CONNECT, &advice(configuration));
    }
    configuration.take(CONNECT);

    for key in REPLICATION_FACTORS {
        let count = configuration.get(key).and_then(|count| count.parse::<u16>().ok());
        if let Some(count @ 2..) = count {
            configuration
                .refuse(key, &format!("{key} needs {count} brokers; for {SINGLE_BROKER}=true, set it to 1"));
        }
    }

    // wurstmeister's log directory is named after the container.
    if configuration.get("log.dirs").is_none() {
        let dirs = entries(&container.path("/kafka"));
        configuration.problems.extend(dirs.iter().filter_map(|dir| volume::check_is_kraft(dir).err()));
    }
}

fn advice(configuration: &Configuration) -> String {
    let id = configuration.get("broker.id").or(configuration.get("node.id"));
    let id = id.and_then(|id| id.parse::<u32>().ok()).unwrap_or(1);
    format!(
        "ZooKeeper is not supported. If this is the only broker, set {SINGLE_BROKER}=true. For several, set \
         KAFKA_PROCESS_ROLES=broker,controller KAFKA_NODE_ID={id} KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER \
         KAFKA_CONTROLLER_QUORUM_VOTERS={id}@HOST:29093,... and add CONTROLLER://:29093 to KAFKA_LISTENERS and \
         CONTROLLER:PLAINTEXT to KAFKA_LISTENER_SECURITY_PROTOCOL_MAP"
    )
}

/// Before Kafka 3, these keys described the one listener of a broker without `listeners`.
fn replace_host_and_port(configuration: &mut Configuration) {
    if configuration.get(LISTENERS).or(configuration.get(ADVERTISED)).is_some() {
        return;
    }
    let Some(host) = configuration.take("advertised.host.name") else { return };

    let bound_host = configuration.take("host.name").unwrap_or_default();
    let port = configuration.take("port").unwrap_or("9092".to_owned());
    configuration.set(LISTENERS, &format!("PLAINTEXT://{bound_host}:{port}"));

    let port = configuration.take("advertised.port").unwrap_or(port);
    configuration.set(ADVERTISED, &format!("PLAINTEXT://{host}:{port}"));
}

//! The variables of other images than Apache Kafka's.

use security::jaas::JaasEntry;

use super::*;

const SASL: &str = "KAFKA_CFG_LISTENERS=PLAINTEXT://:9092,SASL_PLAINTEXT://:9094";

#[test]
fn bitnamis_users_get_exactly_their_passwords() {
    let key = "listener.name.sasl_plaintext.plain.sasl.jaas.config";
    let users = format!(r#"{SASL}|KAFKA_CLIENT_USERS=a,b|KAFKA_CLIENT_PASSWORDS=x"\y;z"#);
    let configuration = valid(&users);
    let entry = JaasEntry::parse(configuration.get(key).unwrap()).unwrap();
    let logins: Vec<_> =
        entry.with_prefix("user_").map(|(name, password)| (name, password.expose())).collect();
    assert_eq!(logins, [("a", r#"x"\y"#), ("b", "z")]);
    assert_eq!(configuration.scram_users.len(), 4);

    let own_entry = format!("{users}|KAFKA_CFG_LISTENER_NAME_SASL_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG=own");
    assert_eq!(configured(&own_entry, &[]).get(key), Some("own"));
    assert_eq!(configured(&users, &[("bitnami/kafka/config/kafka_jaas.conf", "")]).get(key), None);
    assert_refused(&format!("{SASL}|KAFKA_CLIENT_USERS=a"), &[], "give each user one password");
}

#[test]
fn debeziums_role_selects_the_listeners() {
    for (node, listeners) in [
        ("NODE_ROLE=combined|NODE_ID=2", "PLAINTEXT://:9092,CONTROLLER://:9093"),
        ("NODE_ROLE=controller|BROKER_ID=2", "CONTROLLER://:9093"),
        ("NODE_ROLE=broker|NODE_ID=3", "PLAINTEXT://:9092"),
    ] {
        let configuration = valid(&format!("{node}|KAFKA_CONTROLLER_QUORUM_VOTERS=2@localhost:9093"));
        assert_eq!(configuration.get("listeners"), Some(listeners));
    }

    assert_refused(
        "NODE_ROLE=worker|KAFKA_CONTROLLER_QUORUM_VOTERS=2@localhost:9093",
        &[],
        "NODE_ROLE must be",
    );
    assert_eq!(valid(&format!("{NODE}|NODE_ROLE=worker|NODE_ID=7")).get("node.id"), Some("2"));
}

#[test]
fn a_service_with_zookeeper_is_a_single_broker_only_if_it_says_so() {
    for name in ["KAFKA_ZOOKEEPER_CONNECT", "KAFKA_CFG_ZOOKEEPER_CONNECT", "ZOOKEEPER_CONNECT"] {
        let service = format!("{name}=localhost:2181|KAFKA_BROKER_ID=-1|KAFKA_ADVERTISED_HOST_NAME=kafka");
        assert_refused(&service, &[], "OTTLA_SINGLE_BROKER=true");

        let single = format!("{service}|OTTLA_SINGLE_BROKER=true");
        assert_eq!(valid(&single).get("advertised.listeners"), Some("PLAINTEXT://kafka:9092"));
        assert_refused(&format!("{single}|KAFKA_DEFAULT_REPLICATION_FACTOR=3"), &[], "needs 3 brokers");
        assert_refused(&single, &[("kafka/kafka-logs-a/meta.properties", "version=0")], "is in ZooKeeper");
    }
}

#[test]
fn zookeepers_authorizer_enforces() {
    let configuration = valid("KAFKA_AUTHORIZER_CLASS_NAME=kafka.security.authorizer.AclAuthorizer");
    let settings = server::config::Settings::from_properties(&configuration.properties).unwrap();
    let authorizer = settings.node.security.authorizer.unwrap();
    assert!(!authorizer.only_logs_denials && !authorizer.allows_resources_without_acls);
}

#[test]
fn only_the_listed_telemetry_keys_are_ignored() {
    for name in ["KAFKA_CONFLUENT_METRICS_REPORTER_SASL_JAAS_CONFIG", "KAFKA_CONFLUENT_TELEMETRY_API_SECRET"]
    {
        assert!(valid(&format!("{name}=hidden")).warnings[0].ends_with(name));
    }
    for name in
        ["KAFKA_CONFLUENT_METRICS_REPORTER_SUPER_USERS", "KAFKA_CONFLUENT_AUTHORIZER_ACCESS_RULE_PROVIDERS"]
    {
        assert_refused(&format!("{name}=hidden"), &[], name);
    }
}

#[test]
fn variables_of_other_programs_change_nothing() {
    for variables in ["NODE_ROLE=worker", "NODE_ID=runner-7", "BROKER_ID=1|PORT=3000"] {
        assert_eq!(
            valid(variables).get("advertised.listeners"),
            Some("PLAINTEXT://localhost:9092"),
            "{variables}"
        );
    }

    let released_volume = [("var/lib/kafka/data/meta.properties", "version=1\nnode.id=1\n")];
    assert_eq!(with_files("BROKER_ID=2", &released_volume).unwrap().get("node.id"), Some("1"));
    assert_eq!(valid("BROKER_ID=2").get("node.id"), Some("2"));
}

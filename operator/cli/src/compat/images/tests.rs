mod files;
mod vendors;

use crate::compat::images::{Configuration, Container, configure, name_and_value, validation, volume};

const NODE: &str = "KAFKA_NODE_ID=2|KAFKA_PROCESS_ROLES=broker,controller|KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER|\
                    KAFKA_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093";

/// The variables are separated by `|`.
fn configured(variables: &str, files: &[(&str, &str)]) -> Configuration {
    let root = tempfile::tempdir().unwrap();
    for (path, content) in files.iter().map(|(path, content)| (root.path().join(path), content)) {
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, content).unwrap();
    }

    let variables = variables.split('|').filter_map(|pair| name_and_value(pair).ok()).collect();
    configure(&mut Container { variables, root: root.path().to_owned() }, None)
}

/// The error has one problem on each line.
fn with_files(variables: &str, files: &[(&str, &str)]) -> Result<Configuration, String> {
    let configuration = configured(variables, files);
    if configuration.problems.is_empty() { Ok(configuration) } else { Err(configuration.problems.join("\n")) }
}

#[track_caller]
fn assert_refused(variables: &str, files: &[(&str, &str)], expected: &str) {
    let error = with_files(variables, files).unwrap_err();
    assert!(error.contains(expected), "{error}");
}

/// A configuration that the broker accepts.
fn valid(variables: &str) -> Configuration {
    let configuration = with_files(variables, &[]).unwrap();
    server::config::Settings::from_properties(&configuration.properties).unwrap();
    configuration
}

#[test]
fn without_roles_it_is_a_single_node() {
    assert_eq!(valid("").get("advertised.listeners"), Some("PLAINTEXT://localhost:9092"));
    let derived = valid("KAFKA_BROKER_ID=7|KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:9093");
    assert_eq!(derived.get("listeners"), Some("PLAINTEXT://0.0.0.0:9093,CONTROLLER://127.0.0.1:9094"));
    assert_eq!(derived.get("controller.quorum.voters"), Some("7@127.0.0.1:9094"));
    let replicas = |variables: &str| valid(variables).get("offsets.topic.replication.factor").is_some();
    assert_eq!(["", NODE, &NODE.replace("KAFKA_", "KAFKA_CFG_")].map(replicas), [true, false, true]);
}

#[test]
fn names_and_values_follow_kafkas_image() {
    let variables = "KAFKA_LISTENER_NAME_SASL__SSL_SCRAM___SHA___512_SASL_JAAS_CONFIG=a \\\r\n  b\nnode.id=9\\u00e9\n|\
                     KAFKA_CFG_NUM_PARTITIONS=3|KAFKA_NUM_PARTITIONS=2|KAFKA_SSL_KEY_CREDENTIALS=key|KAFKA_KRAFT_CLUSTER_ID=x";
    let files = [
        ("mnt/shared/config/server.properties", "num.partitions=1\nbroker.rack=a"),
        ("etc/kafka/secrets/key", "\u{feff}se\\cret\r\n"),
        ("bitnami/kafka/data/meta.properties", ""),
    ];

    let configuration = with_files(variables, &files).unwrap();
    for (key, value) in [
        ("listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config", "a b\nnode.id=9é"),
        ("num.partitions", "3"),
        ("broker.rack", "a"),
        ("ssl.key.password", "se\\cret"),
    ] {
        assert_eq!(configuration.get(key), Some(value));
    }

    assert!(configuration.get("log.dirs").unwrap().ends_with("/bitnami/kafka/data"));
    assert_eq!((configuration.cluster_id.as_deref(), configuration.warnings.len()), (Some("x"), 0));
}

#[test]
fn only_what_is_safe_to_ignore_is_ignored() {
    let links = "KAFKA_PORT=tcp://10.0.0.1:9092|KAFKA_SERVICE_PORT_TLS=9093|KAFKA_SSL_PORT_9093_TCP_ADDR=10.0.0.1|\
                 KAFKA_JMX_SERVICE_HOST=10.0.0.1|KAFKA_OPTS=-Djava.security.auth.login.config=/a";
    assert_eq!(valid(links).warnings, [""; 0]);

    let ignored = "KAFKA_HEAP_OPTS=-Xmx1g|KAFKA_JMX_PORT=1|KAFKA_CREATE_TOPICS=a:1:1|\
                   KAFKA_SECURITY_PROTOCOL=SSL|KAFKA_ZOOKEEPER_CONNECT=unused";
    let [java, unknown] = &valid(&format!("{NODE}|{ignored}")).warnings[..] else {
        panic!("not two warnings")
    };

    assert!(java.ends_with("KAFKA_HEAP_OPTS, KAFKA_JMX_PORT") && unknown.contains("KAFKA_CREATE_TOPICS"));
    for (variable, expected) in [
        ("KAFKA_CLIENT_PASSWORDS", "security"),
        ("KAFKA_SSL_CLIENT_AUTHENTICATION", "security"),
        ("KAFKA_AUTHORISER_CLASS_NAME", "security"),
        ("KAFKA_CFG_ZOOKEEPER_CONNECT", "KAFKA_PROCESS_ROLES=broker,controller"),
        ("KAFKA_SSL_KEY_CREDENTIALS", "/etc/kafka/secrets"),
    ] {
        let error = with_files(&format!("{variable}=hidden"), &[]).unwrap_err();
        assert!(error.contains(variable) && error.contains(expected) && !error.contains("hidden"), "{error}");
    }
}

#[test]
fn a_controller_founds_a_quorum_only_if_it_names_no_other() {
    let quorum = |more: &str| {
        volume::quorum(&valid(&format!("{NODE}|KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS={more}"))).ok()
    };
    assert_eq!(quorum("127.0.0.1:9093").as_deref(), Some("--standalone"));
    assert_eq!(["", "127.0.0.1:9094", "127.0.0.1:9093,127.0.0.1:9094"].map(quorum), [None, None, None]);
    let joining = quorum("127.0.0.1:9094|KAFKA_CONTROLLER_QUORUM_AUTO_JOIN_ENABLE=true");
    assert_eq!(joining.as_deref(), Some("--no-initial-controllers"));
}

#[test]
fn the_default_log_directory_is_on_the_mounted_volume() {
    for (mount, dir) in [
        ("/bitnami", "/bitnami/kafka/data"),
        ("/tmp/kafka-logs", "/tmp/kafka-logs"),
        ("/kafka/data", "/kafka/data/1"),
        ("/kafka", "/var/lib/kafka/data"),
        ("/bitnami/kafka/config", "/var/lib/kafka/data"),
        ("/tmp", "/var/lib/kafka/data"),
    ] {
        let configuration =
            with_files("", &[("proc/self/mounts", &format!("a / b\na {mount} b\n"))]).unwrap();
        assert!(configuration.get("log.dirs").unwrap().ends_with(dir), "{mount}");
    }
}

#[test]
fn one_refusal_names_all_problems() {
    let variables = [
        "KAFKA_ZOOKEEPER_CONNECT=unused",
        "KAFKA_AUTHORIZER_CLASS_NAME=com.example.Authorizer",
        "KAFKA_CONFIG_PROVIDERS=file",
        "KAFKA_CREATE_TOPIC_POLICY_CLASS_NAME=com.example.Policy",
        "KAFKA_INTER_BROKER_LISTENER_NAME=MISSING",
        "KAFKA_NUM_PARTITIONS=many",
        "KAFKA_TLS_TYPE=PEM",
        "RACK_COMMAND=hostname",
    ];
    let mut configuration = configured(&variables.join("|"), &[]);
    validation::check(&mut configuration);

    let problems = configuration.problems;
    assert_eq!(problems.len(), variables.len(), "{problems:#?}");
    for (name, _) in variables.map(|pair| name_and_value(pair).unwrap()) {
        assert!(problems.iter().any(|problem| problem.contains(&name)), "{name}: {problems:#?}");
    }
}

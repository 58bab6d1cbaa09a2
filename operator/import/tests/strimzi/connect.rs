//! `KafkaConnect` and `KafkaConnector`.

use super::*;

const SERVERS: &str = "bootstrapServers: 'shop-kafka-bootstrap:9093'";

fn connect(spec: &str) -> String {
    document("KafkaConnect", "shop", &format!("{SERVERS}, {spec}"))
}

fn specs(input: &str) -> Vec<Value> {
    let result = import(input);
    assert_eq!(fields(&result, FieldOutcome::NeedsEdit), [""; 0], "{}", result.manifest);
    resources(&result).iter().map(|it| it["spec"].clone()).collect()
}

#[test]
fn the_group_and_topics_are_kept_from_fields_configs_and_defaults() {
    let spec = &specs(&connect(
        "groupId: g, config: {offset.storage.topic: o}, authentication: {type: scram-sha-512, username: u}",
    ))[0];
    let names =
        ["cluster", "user", "groupId", "configStorageTopic", "offsetStorageTopic", "statusStorageTopic"];
    assert_eq!(
        json!(names.map(|it| &spec[it])),
        json!(["shop", "u", "g", "connect-cluster-configs", "o", "connect-cluster-status"])
    );
    assert_eq!(spec["config"], json!({"consumer.isolation.level": "read_uncommitted"}));
}

#[test]
fn the_cluster_is_found_only_in_a_service_of_strimzi() {
    let at = |servers: &str| document("KafkaConnect", "c", &format!("bootstrapServers: '{servers}'"));
    for servers in
        ["my-kafka-kafka-bootstrap.k.svc.cluster.local:9092", "SSL://a-0.my-kafka-kafka-brokers.k:1,b:1"]
    {
        let spec = &specs(&at(servers))[0];
        assert_eq!((&spec["cluster"], &spec["clusterNamespace"]), (&json!("my-kafka"), &json!("k")));
    }
    for servers in ["broker.example.com:9092", "a-kafka-bootstrap.example.com:443"] {
        assert!(fields(&import(&at(servers)), FieldOutcome::NeedsEdit).contains(&"spec.bootstrapServers"));
    }
}

#[test]
fn artifacts_with_a_checksum_become_plugins() {
    let build = |artifact: &str| {
        connect(&format!(
            "build: {{output: {{image: built}}, plugins: [{{name: p, artifacts: [{artifact}]}}]}}"
        ))
    };
    let sum = "a".repeat(128);
    let plugins = &specs(&build(&format!("{{type: tgz, url: 'https://example.com/p', sha512sum: {sum}}}")))
        [0]["plugins"];
    assert_eq!(*plugins, json!([{"name": "p", "url": "https://example.com/p", "sha512": sum}]));

    for artifact in ["{type: zip, url: 'https://example.com/p'}", "{type: maven, group: g}"] {
        assert!(import(&build(artifact)).manifest.contains("set spec.image to built"));
    }
}

#[test]
fn placeholders_read_the_same_secrets() {
    let workers = connect(
        "config: {config.providers: 'secrets,file', config.providers.secrets.class: io.strimzi.kafka.KubernetesSecretConfigProvider, \
         config.providers.file.class: org.apache.kafka.common.config.provider.FileConfigProvider}, \
         externalConfiguration: {volumes: [{name: db, secret: {secretName: old}}]}",
    );
    let connector = document(
        "KafkaConnector",
        "c",
        "class: C, pause: true, config: {tasks.max: 2, a: 'x${secrets:ns/db:pw}${topic}', b: false}",
    );

    let all = specs(&(connector.clone() + &workers));
    let config = json!({"a": "x${secret:/secrets/db:pw}${topic}", "b": "false"});
    assert_eq!(
        all[0],
        json!({"connect": "shop", "class": "C", "tasksMax": 2, "state": "Paused", "adopt": true, "config": config})
    );
    assert_eq!(
        (&all[1]["secrets"], &all[1]["config"]["config.providers"]),
        (&json!(["db", "old"]), &json!("file"))
    );
    assert_eq!(
        all[1]["config"]["config.providers.file.param.allowed.paths"],
        "/opt/kafka/external-configuration/db"
    );
    assert_eq!(fields(&import(&connector), FieldOutcome::NeedsEdit), ["spec.config.a"]);
}

#[test]
fn a_listener_still_admits_the_workers() {
    let peers = "networkPolicyPeers: [{podSelector: {matchLabels: {strimzi.io/name: shop-connect}}}]";
    let all = specs(&[kafka(peers, "", ""), pool("a", 1, "broker, controller", ""), connect("")].concat());
    assert_eq!(
        all[0]["listeners"][0]["networkPolicyPeers"][0]["podSelector"],
        json!({"matchLabels": {"ottla.dev/connect": "shop"}})
    );
}

#[test]
fn strimzis_addresses_and_files_in_a_connector_need_an_edit() {
    let config = "a: 'shop-kafka-bootstrap:9092', b: /tmp/kafka/cluster.truststore.p12, c: /tmp/own";
    let input = connect("") + &document("KafkaConnector", "c", &format!("class: C, config: {{{config}}}"));
    assert_eq!(fields(&import(&input), FieldOutcome::NeedsEdit), ["spec.config.a", "spec.config.b"]);
}

#[test]
fn maven_artifacts_log_levels_and_metrics_are_kept() {
    let spec = &specs(&connect(
        "build: {plugins: [{name: p, artifacts: [{type: maven, group: g, artifact: a, version: 1.2.3}, \
           {type: maven, group: g, artifact: b, version: '1.10', repository: 'https://example.com/m'}]}]}, \
         logging: {type: inline, loggers: {rootLogger.level: warn, logger.d.name: io.debezium, logger.d.level: DEBUG, \
           log4j.logger.org.example: 'TRACE, CONSOLE', logger.unnamed.level: INFO}}, \
         metricsConfig: {type: jmxPrometheusExporter, valueFrom: {configMapKeyRef: {name: m, key: k}}}",
    ))[0];

    assert_eq!(spec["plugins"][0], json!({"name": "p", "maven": "g:a:1.2.3"}));
    assert_eq!(spec["plugins"][1]["repositories"], json!(["https://example.com/m", api::MAVEN_CENTRAL]));
    assert_eq!(
        spec["logging"],
        json!({"level": "WARN", "loggers": {"io.debezium": "DEBUG", "org.example": "TRACE"}})
    );
    assert_eq!(spec["metrics"], json!({"enabled": true}));
}

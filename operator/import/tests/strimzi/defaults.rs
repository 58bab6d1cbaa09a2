//! The result has the original's value wherever Ottla's default differs.

use super::*;

fn first_spec(input: &str) -> Value {
    let result = import(input);
    assert_eq!(fields(&result, FieldOutcome::NeedsEdit), [""; 0], "{:?}", result.notes);
    resources(&result)[0]["spec"].take()
}

fn cluster(brokers: u32, fields: &str, spec: &str) -> Value {
    first_spec(
        &[kafka("", fields, spec), pool("b", brokers, "broker", ""), pool("c", 1, "controller", "")].concat(),
    )
}

#[test]
fn brokers_get_kafkas_defaults_unless_the_key_is_set() {
    let expected = json!({
        "default.replication.factor": 1,
        "min.insync.replicas": 1,
        "broker.heartbeat.interval.ms": 2000,
        "broker.session.timeout.ms": 20000,
        "controller.quorum.election.backoff.max.ms": 1000,
        "controller.quorum.election.timeout.ms": 1000,
        "controller.quorum.fetch.timeout.ms": 2000,
    });
    assert_eq!(cluster(3, "config: {broker.session.timeout.ms: 20000}", "")["config"], expected);
    assert_eq!(
        cluster(1, "", "")["config"],
        json!({"default.replication.factor": 1, "min.insync.replicas": 1})
    );

    let min_isr = |config| cluster(2, config, "")["config"]["transaction.state.log.min.isr"].take();
    assert_eq!(min_isr("config: {transaction.state.log.replication.factor: 2}"), 2);
    assert_eq!(min_isr("config: {transaction.state.log.replication.factor: 1}"), Value::Null);
}

#[test]
fn timestamps_are_limited_as_under_the_original_version() {
    let limits = |fields| {
        let config = cluster(1, fields, "")["config"].take();
        json!([config["log.message.timestamp.before.max.ms"], config["log.message.timestamp.after.max.ms"]])
    };
    assert_eq!(limits("version: 4.0.0"), json!([null, null]));
    assert_eq!(limits("version: 3.9.0"), json!([null, "9223372036854775807"]));
    assert_eq!(limits("version: 3.9.0, config: {log.message.timestamp.difference.max.ms: 5}"), json!([5, 5]));
}

#[test]
fn the_operator_restarts_rebalances_and_opens_ports_as_strimzi_does() {
    let settings = |spec: Value| json!([spec["changes"], spec["rebalance"], spec["networkPolicy"]]);
    let plain = json!([{"allowUnavailable": true}, {"mode": "Off"}, {"metricsPeers": []}]);
    assert_eq!(settings(cluster(3, "", "")), plain);
    let others = "kafkaExporter: {}, cruiseControl: {autoRebalance: [{mode: add-brokers}]}";
    assert_eq!(settings(cluster(1, "", others)), json!([null, null, null]));
}

#[test]
fn volumes_are_deleted_only_if_strimzi_deletes_all() {
    let policy = |storages: [&str; 2]| {
        let pool = |name, role, storage| {
            document("KafkaNodePool", name, &format!("replicas: 1, roles: [{role}], storage: {{{storage}}}"))
        };
        let input =
            [kafka("", "", ""), pool("b", "broker", storages[0]), pool("c", "controller", storages[1])];
        first_spec(&input.concat())["deletionPolicy"].take()
    };
    assert_eq!(policy(["type: ephemeral", "type: ephemeral"]), "Delete");
    assert_eq!(policy(["type: ephemeral", "type: persistent-claim, size: 1Gi"]), Value::Null);
}

#[test]
fn node_ports_advertise_an_external_address() {
    let address_type = |configuration: &str| {
        let listener = kafka(configuration, "", "").replace("type: internal", "type: nodeport");
        let mut spec = first_spec(&(listener + &pool("nodes", 1, "broker, controller", "")));
        spec["listeners"][0]["advertised"]["nodeAddressType"].take()
    };
    assert_eq!(address_type(""), "ExternalIP");
    assert_eq!(address_type("configuration: {preferredNodePortAddressType: Hostname}"), "Hostname");
    assert_eq!(
        address_type("configuration: {brokers: [{broker: 0, advertisedHost: a.example.com}]}"),
        Value::Null
    );
}

#[test]
fn pods_keep_their_labels_resources_and_placement() {
    let fields = "resources: {limits: {ephemeral-storage: 1Gi}}, template: {pod: {
        metadata: {labels: {app.kubernetes.io/name: mine}}, securityContext: {runAsUser: 0}, affinity: {nodeAffinity: {
          preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: {}}],
          requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: a, operator: Exists}]}]}}}}}";
    let brokers = pool("b", 1, "broker", fields).replace("labels: {strimzi", "labels: {team: data, strimzi");
    let input = [kafka("", "rack: {topologyKey: zone}", ""), brokers, pool("c", 1, "controller", "")];
    let pools = first_spec(&input.concat())["pools"].take();
    let template = &pools[0]["template"];
    assert_eq!(template["metadata"], json!({"labels": {"team": "data"}}));
    assert_eq!(template["spec"]["securityContext"], json!({"runAsUser": 0, "runAsNonRoot": false}));
    assert_eq!(
        template["spec"]["containers"][0]["resources"],
        json!({"limits": {"ephemeral-storage": "1Gi"}})
    );

    let affinity = &template["spec"]["affinity"];
    assert_eq!(
        affinity["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]["nodeSelectorTerms"],
        json!([{"matchExpressions": [{"key": "a", "operator": "Exists"}, {"key": "zone", "operator": "Exists"}]}])
    );
    assert_eq!(affinity["podAntiAffinity"], json!({"preferredDuringSchedulingIgnoredDuringExecution": []}));
    assert_eq!(pools[1]["template"], Value::Null, "controllers have no rack");
}

#[test]
fn a_link_gets_mirror_makers_defaults() {
    let spec = first_spec(&mirror_maker("sourceConnector: {}, checkpointConnector: {}", ""));
    assert_eq!(spec["topics"]["exclude"], json!([r"mm2.*\.internal", r".*\.replica", "__.*"]));
    assert_eq!(
        json!([spec["onGap"], spec["groups"]["intervalSeconds"], spec["workers"]["replicas"]]),
        json!(["Skip", 60, 3])
    );
    let spec = first_spec(&mirror_maker(
        "sourceConnector: {config: {consumer.auto.offset.reset: none}}",
        "version: 3.9.0",
    ));
    assert_eq!(json!([spec["onGap"], spec["topics"]["exclude"][0]]), json!([null, r".*[\-\.]internal"]));
}

#[test]
fn what_strimzi_accepts_is_written_as_ottla_accepts_it() {
    let topic = first_spec(&document("KafkaTopic", "t", "config: {cleanup.policy: [compact, delete]}"));
    assert_eq!(topic["config"], json!({"cleanup.policy": "compact,delete"}));
    let acl = "{resource: {type: cluster, name: kafka-cluster, patternType: literal}, operations: [Alter]}";
    let user =
        first_spec(&document("KafkaUser", "u", &format!("authorization: {{type: simple, acls: [{acl}]}}")));
    assert_eq!(user["authorization"]["acls"][0]["resource"], json!({"type": "cluster"}));

    let spec = cluster(1, "authorization: {type: simple, superUsers: [a, 'User:b', a]}", "");
    assert_eq!(spec["authorization"]["superUsers"], json!(["a"]));

    // A node pool without nodes, and ZooKeeper beside node pools.
    let zookeeper = "zookeeper: {replicas: 3, storage: {type: ephemeral}}";
    let spec = first_spec(
        &[kafka("", "", zookeeper), pool("b", 1, "broker", ""), pool("z", 0, "broker", "")].concat(),
    );
    let names: Vec<&Value> = spec["pools"].as_array().unwrap().iter().map(|pool| &pool["name"]).collect();
    assert_eq!(names, ["b", "controllers"]);
}

#[test]
fn topics_of_a_watched_namespace_find_their_cluster() {
    let cluster = kafka("", "", "entityOperator: {topicOperator: {watchedNamespace: apps}}")
        + &pool("nodes", 1, "broker, controller", "");
    let input = cluster.replace("metadata: {", "metadata: {namespace: kafka, ")
        + &document("KafkaTopic", "t", "").replace("metadata: {", "metadata: {namespace: apps, ");
    let [cluster, topic] = &resources(&import(&input))[..] else { panic!("two resources") };
    assert_eq!(cluster["spec"]["topicNamespaces"], json!(["apps"]));
    assert_eq!(cluster["spec"]["adoptionNamespaces"], json!(["apps"]));
    assert_eq!(topic["spec"]["clusterNamespace"], "kafka");
}

#[test]
fn a_listener_without_a_login_stays_as_open_as_it_was() {
    const PEERS: &str = "networkPolicyPeers: [{podSelector: {matchLabels: {app: shop}}}]";
    for (kind, fields, is_allowed) in [
        ("internal", "", true),
        ("internal", PEERS, false),
        ("nodeport", "", true),
        ("nodeport", PEERS, true),
        ("nodeport", "authentication: {type: scram-sha-512}", false),
    ] {
        let input = kafka(fields, "", "").replace("type: internal", &format!("type: {kind}"));
        let spec = first_spec(&(input + &pool("nodes", 1, "broker, controller", "")));
        assert_eq!(spec["listeners"][0]["allowAnonymous"] == true, is_allowed, "{kind} {fields}");
    }
}

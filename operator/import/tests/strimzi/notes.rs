//! Which differences get a note, which need an edit, and the reasons.

use super::*;

const READ_RULE: &str = "resource: {type: topic, name: a}, operations: [Read]";

fn nodes() -> String {
    pool("nodes", 1, "broker, controller", "")
}

/// The outcome and the message of the only note on a field that ends like this.
fn note_on(input: &str, field: &str) -> (FieldOutcome, String) {
    let all = import(input).notes;
    let mut notes = all.iter().filter(|note| note.at.field.as_deref().is_some_and(|it| it.ends_with(field)));
    let (Some(note), None) = (notes.next(), notes.next()) else { panic!("{field}: {all:?}") };
    (note.outcome, note.at.message.clone())
}

#[test]
fn what_changes_no_behaviour_is_only_listed_in_a_comment() {
    let fields = "version: 4.3.1, metadataVersion: 4.3-IV0, jvmOptions: {-Xmx: 1g}, readinessProbe: {}, \
                  config: {inter.broker.protocol.version: '3.9', allow.everyone.if.no.acl.found: true}";
    let other = "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}}\n";
    let result =
        import(&[&kafka("", fields, "entityOperator: {topicOperator: {}}"), &nodes(), other].concat());
    let [note] = &result.notes[..] else { panic!("{:?}", result.notes) };
    assert!(note.at.message.contains("shop-bootstrap instead of shop-kafka-bootstrap"), "{note}");
    for name in ["spec.kafka.version", "spec.entityOperator", "acl.found", "ConfigMap settings"] {
        assert!(result.manifest.contains(name), "{name}");
    }
}

#[test]
fn lost_access_durability_or_scheduling_needs_an_edit() {
    let oauth = |more: &str| {
        let fields = format!("type: oauth, jwksEndpointUri: 'https://id', validIssuerUri: id, {more}");
        kafka(&format!("authentication: {{{fields}}}"), "", "") + &nodes()
    };
    let cluster = |fields: &str| kafka("", fields, "") + &nodes();
    let user = |spec: &str| document("KafkaUser", "app", spec);
    let storage =
        |more: &str| kafka("", "", "") + &nodes().replace("size: 1Gi", &format!("size: 1Gi, {more}"));
    let connector = |config: &str| mirror_maker(&format!("sourceConnector: {{config: {{{config}}}}}"), "");
    let volumes = "{type: jbod, volumes: [{type: persistent-claim, size: 1Gi, class: a}, {type: persistent-claim, size: 1Gi}]}";

    for (input, field) in [
        (
            cluster("authorization: {type: simple}, config: {allow.everyone.if.no.acl.found: 'true'}"),
            "acl.found",
        ),
        (cluster("config: {principal.builder.class: com.example.Builder}"), "builder.class"),
        (cluster("config: {log.retention.ms: '${env:RETENTION}'}"), "retention.ms"),
        (cluster("authorization: {type: simple, superUsers: [a, 'Group:admins']}"), "superUsers[1]"),
        (cluster("quotas: {type: kafka, producerByteRate: 1}"), "kafka.quotas"),
        (cluster("config: {client.quota.callback.class: com.example.Quotas}"), "callback.class"),
        (user("quotas: {producerBytesRate: 1}"), "producerBytesRate"),
        (user("authorization: {type: simple, rules: [{type: deny}]}"), "rules"),
        (
            user(&format!("authorization: {{type: simple, acls: [{{{READ_RULE}, hosts: [192.0.2.1]}}]}}")),
            "hosts",
        ),
        (
            user("").replace("labels:", "annotations: {strimzi.io/pause-reconciliation: 'true'}, labels:"),
            "pause-reconciliation",
        ),
        (cluster("tieredStorage: {type: custom}"), "tieredStorage"),
        (cluster("tolerations: [{key: a}]"), "tolerations"),
        (
            kafka("authentication: {type: tls}", "", "clientsCa: {generateCertificateAuthority: false}")
                + &nodes(),
            "clientsCa",
        ),
        (kafka("", "", "clusterCa: {generateCertificateAuthority: false}") + &nodes(), "clusterCa"),
        (
            kafka("", "", "") + &pool("nodes", 1, "broker, controller", "template: {perPodService: {}}"),
            "perPodService",
        ),
        (
            kafka("", "", "") + &nodes().replace("{type: persistent-claim, size: 1Gi}", volumes),
            "storage.type",
        ),
        (oauth("enablePlain: true"), "enablePlain"),
        (oauth("userNamePrefix: a"), "userNamePrefix"),
        (oauth("tlsTrustedCertificates: [{secretName: a}, {secretName: b}]"), "tlsTrustedCertificates[1]"),
        (storage("selector: {disk: fast}"), "selector"),
        (storage("overrides: [{broker: 0, class: a}]"), "overrides"),
        (connector("topic.filter.class: com.example.Filter"), "filter.class"),
        (connector("producer.override.sasl.mechanism: PLAIN"), "sasl.mechanism"),
        (connector("config.properties.exclude: retention.ms"), "properties.exclude"),
    ] {
        assert_eq!(note_on(&input, field).0, FieldOutcome::NeedsEdit, "{field}");
    }

    for input in
        [oauth("enablePlain: false"), connector("config.properties.exclude: 'a, min\\.insync\\.replicas'")]
    {
        assert_eq!(fields(&import(&input), FieldOutcome::NeedsEdit), [""; 0], "{input}");
    }
}

#[test]
fn notes_give_the_true_reason() {
    let overridden = kafka("", "template: {pod: {priorityClassName: low}}", "")
        + &pool("nodes", 1, "broker, controller", "template: {pod: {priorityClassName: high}}");
    let with_secret = mirror_maker("sourceConnector: {}", "")
        .replace("'a:1'", "'a:1', tls: {trustedCertificates: [{secretName: a-ca, certificate: ca.crt}]}");
    let config = |config: &str| kafka("", &format!("config: {{{config}}}"), "") + &nodes();
    let monitor = "---\n{apiVersion: monitoring.coreos.com/v1, kind: PodMonitor, metadata: {name: m}, spec: {selector: \
                   {matchLabels: {strimzi.io/kind: Kafka}}}}\n";

    for (input, reason) in [
        (overridden, "spec.kafka.template.pod: dropped: every node pool overrides it"),
        (config("controller.quota.window.num: 5"), "window.num: dropped: Strimzi ignores this key too"),
        (with_secret, "ottla.dev/mirror-credentials=true: add it to a-ca"),
        (mirror_maker("sourceConnector: {config: {replication.factor: 3}}", ""), "does not get 3 replicas"),
        (config("") + monitor, "selects by Strimzi's labels"),
    ] {
        let notes = import(&input).notes;
        assert!(notes.iter().any(|note| note.to_string().contains(reason)), "{reason}: {notes:?}");
    }

    let tls = "ssl.enabled.protocols: TLSv1.2, ssl.cipher.suites: TLS_AES_256_GCM_SHA384";
    let kept = resources(&import(&config(tls)))[0]["spec"]["config"].take();
    assert_eq!(
        [&kept["ssl.enabled.protocols"], &kept["ssl.cipher.suites"]],
        ["TLSv1.2", "TLS_AES_256_GCM_SHA384"]
    );
}

#[test]
fn a_client_certificate_that_nothing_reissues_needs_an_edit() {
    let cluster = |spec: &str| kafka("authentication: {type: tls}", "", spec) + &nodes();
    let managed = cluster("entityOperator: {userOperator: {}}");
    let user = |kind: &str| document("KafkaUser", "u", &format!("authentication: {{type: {kind}}}"));
    let for_listener = "listeners[0].authentication.type";
    let for_user = "spec.authentication.type";

    for (input, field, expected) in [
        (managed.clone() + &user("tls-external"), for_user, FieldOutcome::NeedsEdit),
        (user("tls-external"), for_user, FieldOutcome::NeedsEdit),
        (cluster(""), for_listener, FieldOutcome::NeedsEdit),
        (cluster("") + &user("tls"), for_listener, FieldOutcome::Changed),
        (managed.clone(), for_listener, FieldOutcome::Changed),
    ] {
        let (outcome, message) = note_on(&input, field);
        assert_eq!(outcome, expected, "{input}");
        assert!(message.contains("new clients CA") && message.contains("shop-clients-ca-cert"), "{message}");
    }

    for input in [managed + &user("tls"), kafka("", "", "") + &nodes() + &user("tls-external")] {
        assert_eq!(fields(&import(&input), FieldOutcome::NeedsEdit), [""; 0], "{input}");
    }
}

#[test]
fn the_note_on_an_ephemeral_volume_has_the_size_of_the_result() {
    for (claim, limit, size) in
        [("100Gi", "", "100Gi"), ("1Gi", "", "10Gi"), ("1Gi", "sizeLimit: 2Gi", "2Gi")]
    {
        let volumes = format!("[{{type: persistent-claim, size: {claim}}}, {{type: ephemeral, {limit}}}]");
        let jbod = format!("type: jbod, volumes: {volumes}");
        let input = kafka("", "", "") + &nodes().replace("type: persistent-claim, size: 1Gi", &jbod);
        assert!(note_on(&input, "volumes[1]").1.contains(&format!("2 PVCs of {size}")), "{input}");
        assert_eq!(resources(&import(&input))[0]["spec"]["pools"][0]["storage"]["size"], size);
    }
}

#[test]
fn gssapi_is_converted_or_the_note_says_what_to_set() {
    let jaas = r#"'com.sun.security.auth.module.Krb5LoginModule required keyTab="/opt/keys/k.keytab" principal="broker/host@CORP";'"#;
    let listener = |config: &str| {
        let fields = format!(
            "authentication: {{type: custom, sasl: true, secrets: [{{secretName: keys, key: k.keytab}}], \
             listenerConfig: {{sasl.enabled.mechanisms: GSSAPI, gssapi.sasl.jaas.config: {jaas}, {config}}}}}"
        );
        kafka(&fields, "", "") + &nodes()
    };
    let result = import(&listener("sasl.kerberos.principal.to.local.rules: 'RULE:[1:$1], DEFAULT'"));
    let expected = serde_json::json!({
        "type": "kerberos", "realm": "CORP", "keytab": {"secretName": "keys", "key": "k.keytab"},
        "serviceName": "broker", "principalToLocalRules": ["RULE:[1:$1]", "DEFAULT"],
    });
    assert_eq!(resources(&result)[0]["spec"]["listeners"][0]["authentication"], expected);
    assert_eq!(fields(&result, FieldOutcome::NeedsEdit), [""; 0]);

    let login =
        format!("'a:1', authentication: {{type: custom, sasl: true, config: {{sasl.jaas.config: {jaas}}}}}");
    for (input, field, says) in [
        (listener("ssl.client.auth: required"), "listenerConfig", "{type: kerberos, realm"),
        (listener("").replace("/opt/keys", "/mnt"), "jaas.config", "authentication.keytab"),
        (listener("").replace("GSSAPI", "'GSSAPI,PLAIN'"), "mechanisms", "add a listener"),
        (mirror_maker("", "").replace("'a:1'", &login), "authentication", r#"principal: "broker/host@CORP""#),
        (
            kafka("", "config: {delegation.token.secret.key: a}", "") + &nodes(),
            "secret.key",
            "delegationTokens",
        ),
    ] {
        let (outcome, message) = note_on(&input, field);
        assert!(outcome == FieldOutcome::NeedsEdit && message.contains(says), "{field}: {message}");
    }
}

#[test]
fn tiered_storage_names_its_bucket_but_no_secret_and_topics_keep_their_key() {
    for (config, says) in [
        (
            "storage.s3.bucket.name: b, storage.s3.region: eu, storage.aws.secret.access.key: hunter2",
            r#"region: "eu""#,
        ),
        ("storage.gcs.bucket.name: b", "gs://b/ottla/"),
        ("storage.azure.container.name: b, storage.azure.endpoint.url: 'https://a?sig=hunter2'", "account:"),
        ("", "s3://BUCKET/"),
    ] {
        let field =
            format!("tieredStorage: {{type: custom, remoteStorageManager: {{config: {{{config}}}}}}}");
        let (_, message) = note_on(&(kafka("", &field, "") + &nodes()), "tieredStorage");
        assert!(message.contains(says) && !message.contains("hunter2"), "{message}");
    }
    let result = import(&document("KafkaTopic", "t", "config: {remote.storage.enable: true}"));
    assert_eq!(resources(&result)[0]["spec"]["config"]["remote.storage.enable"], "true");
}

#[test]
fn a_route_listener_stays_one_and_needs_no_hosts() {
    let template = "template: {perPodRoute: {metadata: {labels: {shard: kafka}}}}";
    for (configuration, host) in
        [("", None), ("configuration: {hostTemplate: 'k{nodeId}.test'}", Some("k{nodeId}.test"))]
    {
        let input = kafka(configuration, template, "").replace("type: internal", "type: route") + &nodes();
        let result = import(&input);
        assert_eq!(fields(&result, FieldOutcome::NeedsEdit), [""; 0]);

        let listener = &resources(&result)[0]["spec"]["listeners"][0];
        assert_eq!(listener["type"], "route");
        assert_eq!(listener["route"]["labels"]["shard"], "kafka");
        assert_eq!(listener["advertised"]["host"].as_str(), host);
    }
}

#[test]
fn a_policy_class_points_to_topic_policies() {
    for key in ["create.topic.policy.class.name", "alter.config.policy.class.name"] {
        let input = kafka("", &format!("config: {{{key}: com.example.Policy}}"), "") + &nodes();
        assert!(note_on(&input, key).1.contains("spec.topicPolicies"), "{key}");
    }
}

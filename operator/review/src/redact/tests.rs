//! Every secret here contains `zq`, and nothing else does.

use serde_json::{Value, json};

use super::*;

/// An object and a log after both passes.
fn filtered(mut object: Value, log: &str) -> (Value, String) {
    let mut fields = FieldFilter::default();
    fields.apply(&mut object);
    let filter = fields.into_text_filter();
    filter.apply_to_strings(&mut object);

    let log = filter.apply(log);
    assert!(!format!("{object}{log}").contains("zq"), "{object:#}\n{log}");
    (object, log)
}

#[test]
fn a_config_keeps_only_known_harmless_values_and_the_others_vanish_from_messages() {
    let config = json!({
        "retention.ms": 1000,
        "topics": "orders",
        "poll.interval.ms": "50",
        "pin": 1234,
        "ssl.key.password": "zq1",
        "vendor.licence": "zq2-of-any-name",
        "listener.name.a.plain.sasl.jaas.config": "a.Module required user_bob=\"zq3-of-bob\";",
        "connection.url": "postgres://bob:zq4@db/shop",
        "database": "warehouse",
    });
    let object = json!({"metadata": {"name": "warehouse"}, "spec": {"config": config}, "status": {"message": "'zq1' is wrong"}});

    let (object, log) = filtered(object, "warehouse refused zq2-of-any-name, zq3-of-bob and zq4");

    let config = &object["spec"]["config"];
    assert_eq!(config["retention.ms"], 1000);
    assert_eq!([&config["topics"], &config["poll.interval.ms"], &config["pin"]], ["orders", "50", HIDDEN]);
    assert_eq!(log, "warehouse refused [hidden], [hidden] and [hidden]");
}

#[test]
fn a_pod_keeps_its_structure() {
    let embedded =
        |password: &str| json!({"roles": ["broker"], "config": {"db.password": password}}).to_string();
    let pod = json!({
        "metadata": {"annotations": {
            "kubectl.kubernetes.io/last-applied-configuration": embedded("zq-earlier"),
            "ottla.dev/node-spec": embedded("zq1"),
            "example.com/note": "zq2",
        }},
        "spec": {"containers": [
            {"command": ["ottla-broker", "server.properties"], "env": [{"name": "X", "value": "zq3"}]},
            {"args": ["--password", "zq4"], "livenessProbe": {"httpGet": {"httpHeaders": [{"name": "X", "value": "zq5"}]}}},
        ]},
        "status": {"containerStatuses": [{"lastState": {"terminated": {"exitCode": 1, "message": "zq6"}}}]},
    });

    let (pod, _) = filtered(pod, "tried zq-earlier and zq4");

    assert_eq!(pod["spec"]["containers"][0]["command"][1], "server.properties");
    assert!(pod["metadata"]["annotations"]["ottla.dev/node-spec"].as_str().unwrap().contains("broker"));
}

#[test]
fn credentials_that_no_object_has_are_hidden_for_their_form() {
    for secret in [
        "-----BEGIN EC PRIVATE KEY-----\nzq\n-----END EC PRIVATE KEY-----",
        r"key=-----BEGIN PRIVATE KEY-----\nzq",
        &"zq".repeat(32),
        "bearer eyJhbGciOiJub25lIn0.zq.zq",
        "a.PlainLoginModule required user_bob=\"zq\";",
        "https://zq@host/ amqp://bob:zq/zq@host https://host/a.zip?sig=zq",
        r#"{"client_secret": "zq \" zq"}"#,
        "password: 'zq zq'",
        r#"error="password=\"zq zq\"""#,
        "Authorization: Basic zq",
        "task 0 failed: DataException: cannot convert {card=zq}",
    ] {
        let (_, log) = filtered(Value::Null, &format!("[first]\n{secret}\n[last]"));
        assert!(log.starts_with("[first]\n") && log.ends_with("[last]"), "{log}");
    }
}

#[test]
fn an_ordinary_line_is_unchanged() {
    let line =
        r#"INFO listening url=http://[::1]:9404/metrics client_id="ottla-operator KafkaTopic/shop/orders@3""#;
    assert_eq!(filtered(Value::Null, line).1, line);
}

#[test]
fn a_workers_log_keeps_no_message() {
    let log = "[2027-01-02 10:00:00,000] ERROR record zq (org.apache.Task)\n\tvendor.key = zq\n\
               org.apache.DataException: zq\n\tat org.apache.Task.run(Task.java:7)\nzq\n";
    let expected = "[2027-01-02 10:00:00,000] ERROR [hidden] (org.apache.Task)\n\
                    org.apache.DataException\n\tat org.apache.Task.run(Task.java:7)\n";
    assert_eq!(outline_java_log(log), expected);
}

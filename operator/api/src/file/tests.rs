use super::*;

mod kubectl;

const GOOD: &str = "\
# a comment
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  config: {num.partitions: 3, auto.create.topics.enable: \"false\"}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec:
  cluster: demo
  partitions: 3
";

fn errors_of(text: &str) -> Vec<String> {
    read_documents("f.yaml", text).unwrap_err().iter().map(ToString::to_string).collect()
}

/// The errors of [`GOOD`] after one replacement.
fn edited(from: &str, to: &str) -> Vec<String> {
    assert!(GOOD.contains(from), "{from}");
    errors_of(&GOOD.replacen(from, to, 1))
}

#[test]
fn a_valid_file_is_read() {
    let documents = read_documents("f.yaml", GOOD).unwrap();
    assert_eq!(documents.len(), 2);
    let AnyResource::KafkaCluster(cluster) = &documents[0].resource else { panic!("{documents:?}") };
    assert_eq!(cluster.spec.config["num.partitions"].to_string(), "3");
    assert_eq!(cluster.spec.pools[0].storage.size.bytes(), 1 << 30);
    let AnyResource::KafkaTopic(topic) = &documents[1].resource else { panic!("{documents:?}") };
    assert_eq!((topic.spec.partitions, topic.spec.replicas), (3, None));
    let error = documents[1].place.error_at("spec.cluster", "no");
    assert_eq!(error.to_string(), "f.yaml:16: spec.cluster: no");
}

#[test]
fn errors_name_file_line_and_field() {
    let [error] = &edited("partitions: 3\n", "partitons: 3\n")[..] else { panic!() };
    assert!(error.starts_with("f.yaml:17: spec.partitons: "), "{error}");
    assert!(error.contains("partitions"), "{error}");

    let [error] = &edited("partitions: 3\n", "partitions: many\n")[..] else { panic!() };
    assert!(error.starts_with("f.yaml:17: spec.partitions: "), "{error}");
    assert!(error.ends_with("expected an integer"), "{error}");

    let [error] = &edited("port: 9092", "port: 99999")[..] else { panic!() };
    assert!(
        error.starts_with("f.yaml:9: spec.listeners[0].port: must be 1 to 65535, but is 99999"),
        "{error}"
    );

    let [error] = &edited("size: 1Gi", "size: big")[..] else { panic!() };
    assert!(error.starts_with("f.yaml:7: spec.pools[0].storage"), "{error}");
    assert!(error.contains("10Gi"), "{error}");

    let [error] = &edited("  cluster: demo\n", "  cluster: [demo\n")[..] else { panic!() };
    assert!(error.starts_with("f.yaml:1"), "{error}");
}

#[test]
fn rule_violations_include_advice() {
    let check = |from: &str, to: &str, start: &str, fragment: &str| {
        let errors = edited(from, to);
        assert!(errors[0].starts_with(start) && errors[0].contains(fragment), "{errors:?}");
    };
    check("replicas: 1", "replicas: 2", "f.yaml:6: spec.pools: ", "1, 3 or 5");
    check(
        "type: internal}",
        "type: gateway}\n  - {name: b, port: 9093, type: internal}",
        "f.yaml:9: spec.listeners[0].gateway: ",
        "needs gateway.parentRefs",
    );
    check("num.partitions: 3", "node.id: 3", "f.yaml:10: spec.config.node.id: ", "set by Ottla");
    check("partitions: 3\n", "partitions: 0\n", "f.yaml:17: spec.partitions: ", "1 to");
    check(
        "cluster: demo",
        "cluster: demo\n  topicName: a/b",
        "f.yaml:17: spec.topicName: ",
        "letters, digits",
    );
    check(
        "cluster: demo",
        "cluster: demo\n  topicName: __consumer_offsets",
        "f.yaml:17: spec.topicName: ",
        "internal topic",
    );
    check(
        "num.partitions: 3",
        "security.inter.broker.protocol: PLAINTEXT",
        "f.yaml:10: spec.config.sec",
        "set by Ottla",
    );
    check(
        "num.partitions: 3",
        "listener.name.internal.max.connections: 3",
        "f.yaml:10: spec.config.listener.name.internal.max.connections: ",
        "not supported",
    );
    check(
        "kind: KafkaTopic",
        "kind: KafkaMirror",
        "f.yaml:13: kind: ",
        "KafkaMirrorLink, KafkaConnect, KafkaConnector or KafkaExternalCluster",
    );
    check("name: orders", "name: Orders", "f.yaml:14: metadata.name: ", "lower-case");
    check("v1alpha1", "v2", "f.yaml:2: apiVersion: ", "use ottla.dev/v1alpha1");
}

#[test]
fn all_violations_of_a_document_are_reported() {
    let text = GOOD.replace("replicas: 1", "replicas: 2").replace("port: 9092", "port: 9090");
    assert_eq!(errors_of(&text).len(), 2);
}

#[test]
fn errors_use_manifest_terms_and_not_parser_terms() {
    let check = |from: &str, to: &str, expected: &str| assert_eq!(edited(from, to), [expected]);
    check(
        "  partitions: 3\n",
        "  partitions: 3\n  partitions: 4\n",
        "f.yaml:18: spec.partitions: 'partitions' is also on line 17: remove one",
    );
    check(
        "type: internal}",
        "type: internal, tls: {}}",
        "f.yaml:9: spec.listeners[0].tls: expected true or false",
    );
    check(
        "type: internal}",
        "type: internal, authentication: {type: scram}}",
        "f.yaml:9: spec.listeners[0].authentication.type: unknown value 'scram': use one of scram-sha-512, scram-sha-256, plain, \
         tls, oauth, kerberos, service-account",
    );
}

/// `cargo verify crds` checks that an API server rejects the same files with the same messages, except those marked
/// `stalled`, which it leaves to the operator.
#[test]
fn local_validation_rejects_what_the_api_server_rejects() {
    let rules: String = crate::crds().map(|crd| crd.to_string()).concat();
    let mut count = 0;
    for entry in std::fs::read_dir("../../e2e/data/invalid").unwrap() {
        let file = entry.unwrap().path();
        let name = file.file_stem().unwrap().to_string_lossy().into_owned();
        let text = std::fs::read_to_string(&file).unwrap();
        let (outcome, expected) = text.lines().next().and_then(|line| line.split_once(": ")).expect(&name);
        let (field, message) = expected.split_once(": ").expect(&name);
        let errors = match read_documents(&name, &text) {
            Ok(_) => panic!("{name} is accepted"),
            Err(errors) => errors,
        };

        // As in `spec.config[node.id]`, which is `spec.config.node.id` here.
        let field = match field.split_once(".config[") {
            Some((parent, key)) if !key.starts_with(char::is_numeric) => {
                format!("{parent}.config.{}", key.trim_end_matches(']'))
            }
            _ => field.to_owned(),
        };

        // The fields inside an invalid value are not checked, so the error may be at the enclosing field.
        let parent = field.rsplit_once('.').map(|(parent, _)| parent);
        let is_at_field =
            |error: &&FileError| error.field.as_deref() == parent || error.to_string().contains(&field);
        let reported = errors.iter().find(is_at_field);
        assert!(reported.is_some(), "{name} is refused, but not at {field}: {errors:?}");

        // Where the API server gives general advice on quotes, the message here shows the value itself in quotes.
        if message.ends_with("in quotes") {
            assert!(reported.is_some_and(|e| e.message.contains("in quotes, as \"")), "{name}: {errors:?}");
        } else if outcome == "# stalled" || rules.contains(message) {
            assert!(
                reported.is_some_and(|e| e.message.contains(message)),
                "{name} has no error with «{message}»: {errors:?}"
            );
        }
        count += 1;
    }
    assert!(count >= 40, "{count} files");
}

#[test]
fn local_validation_accepts_what_the_api_server_accepts() {
    for dir in ["e2e/data/valid", "examples"] {
        for entry in std::fs::read_dir(format!("../../{dir}")).unwrap() {
            let file = entry.unwrap().path();
            if file.is_dir() {
                continue;
            }
            let name = file.display().to_string();
            read_documents(&name, &std::fs::read_to_string(&file).unwrap()).unwrap();
        }
    }
}

//! Files as kubectl, kustomize and Helm write them.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::*;

fn parse(bytes: impl Into<Vec<u8>>) -> Result<Manifest, Vec<FileError>> {
    ManifestFile { name: "f.yaml".to_owned(), bytes: bytes.into() }.parse()
}

fn resources(text: &str) -> Vec<AnyResource> {
    read_documents("f.yaml", text).unwrap().into_iter().map(|document| document.resource).collect()
}

/// The cluster and the topic of [`GOOD`].
fn objects() -> [Value; 2] {
    let objects = GOOD.split("---\n").map(|text| crate::from_yaml(text).unwrap());
    objects.collect::<Vec<_>>().try_into().unwrap()
}

fn topic_config(config: &str) -> BTreeMap<String, String> {
    let [_, AnyResource::KafkaTopic(topic)] = &resources(&format!("{GOOD}  config:{config}\n"))[..] else {
        panic!("no topic")
    };
    topic.spec.config.iter().map(|(key, value)| (key.clone(), value.to_string())).collect()
}

#[track_caller]
fn assert_refused(errors: &[String], start: &str, fragment: &str) {
    assert!(errors.len() == 1 && errors[0].starts_with(start) && errors[0].contains(fragment), "{errors:?}");
}

#[test]
fn lists_are_flattened() {
    let [cluster, topic] = objects();
    let list = |items| json!({"apiVersion": "v1", "kind": "List", "metadata": {"resourceVersion": ""}, "items": items});
    let topics = |items| json!({"apiVersion": crate::API_VERSION, "kind": "KafkaTopicList", "items": items});
    let untyped = json!({"metadata": topic["metadata"], "spec": topic["spec"]});
    for object in [
        list(json!([cluster, topic])),
        json!({"apiVersion": "config.kubernetes.io/v1", "kind": "ResourceList", "items": [cluster, topic]}),
        json!({"apiVersion": "v1", "kind": "list", "items": [cluster, topic]}),
        list(json!([list(json!([cluster])), list(json!([])), list(json!(null)), topics(json!([topic]))])),
        list(json!([cluster, topics(json!(null)), topics(json!([untyped]))])),
    ] {
        for text in [crate::to_yaml(&object).unwrap(), object.to_string(), format!("{object:#}")] {
            assert_eq!(resources(&text), resources(GOOD), "{text}");
        }
    }

    assert_eq!(resources(&format!("{cluster:#}\n{topic}\n")), resources(GOOD));
    assert_refused(&errors_of(&list(topic.clone()).to_string()), "f.yaml:1: items: ", "expected a list");
    assert_refused(&errors_of(&json!([topic]).to_string()), "f.yaml:1: ", "'kind: List'");
}

#[test]
fn errors_in_lists_and_json_have_their_line() {
    let [cluster, mut topic] = objects();
    topic["spec"]["partitions"] = 0.into();
    let list = json!({"apiVersion": "v1", "kind": "List", "items": [cluster, topic]});
    for text in [crate::to_yaml(&list).unwrap(), format!("{list:#}"), format!("{cluster:#}{topic:#}")] {
        let line =
            text.lines().position(|line| line.contains("partitions") && line.ends_with(": 0")).unwrap();
        assert_refused(&errors_of(&text), &format!("f.yaml:{}: spec.partitions: ", line + 1), "must be 1 to");
    }
}

#[test]
fn status_and_server_metadata_are_ignored() {
    let live = "metadata:
  name: orders
  namespace: ''
  annotations: null
  labels: {}
  creationTimestamp: 2026-03-04T05:06:07Z
  deletionTimestamp: null
  finalizers: [ottla.dev/topic]
  generation: 3
  managedFields:
  - {manager: kubectl, fieldsV1: {'f:spec': {.: {}}}}
  ownerReferences: []
  resourceVersion: '4711'
  uid: 11111111-2222-4333-8444-555555555555
status: {conditions: [{type: Ready, status: 'True'}], ofANewerOperator: 1}";
    assert_eq!(resources(&GOOD.replace("metadata: {name: orders}", live)), resources(GOOD));

    let typo = edited("{name: orders}", "{name: orders, lables: {}}");
    assert_refused(&typo, "f.yaml:14: metadata.lables: ", "'labels'");
    assert_refused(&errors_of(&format!("{GOOD}config: {{}}\n")), "f.yaml:18: config: ", "unknown field");
}

#[test]
fn objects_of_other_groups_are_skipped_with_a_note() {
    let strimzi = "---\napiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaTopic\nspec: {a: 1, a: 2}\n";
    let others = format!("---\napiVersion: v1\nkind: Namespace\n{strimzi}{strimzi}");
    let manifest =
        parse(format!("{GOOD}{others}---\n{{apiVersion: example.com/v1, kind: AllowList}}")).unwrap();
    assert_eq!(manifest.documents.len(), 2);
    assert_eq!(
        manifest.skipped.iter().map(ToString::to_string).collect::<Vec<_>>(),
        [
            "f.yaml:19: skipped 1 Namespace object (v1): not a resource of Ottla",
            "f.yaml:22: skipped 2 KafkaTopic objects (kafka.strimzi.io/v1beta2): not a resource of Ottla",
            "f.yaml:30: skipped 1 AllowList object (example.com/v1): not a resource of Ottla",
        ]
    );
    assert_refused(
        &errors_of(&others),
        "f.yaml:2: there is no resource",
        "2 KafkaTopic objects (kafka.strimzi.io",
    );
    assert_refused(&errors_of("# nothing\n---\n"), "f.yaml:1: there is no resource", "ottla example");
}

#[test]
fn a_mistyped_resource_is_refused_and_not_skipped() {
    for typo in ["v1alpha1", "ottla.dev", "ottla.io/v1alpha1", "otla.dev/v1alpha1", "Ottla.dev/v1alpha1"] {
        assert_refused(
            &edited("ottla.dev/v1alpha1", typo),
            "f.yaml:2: apiVersion: ",
            "use ottla.dev/v1alpha1",
        );
    }

    assert_refused(
        &edited("KafkaTopic", "Topic"),
        "f.yaml:13: kind: ",
        "use KafkaCluster, KafkaTopic, KafkaUser, KafkaGroup, KafkaSchema, KafkaMirrorLink, KafkaConnect, KafkaConnector or KafkaExternalCluster",
    );
    assert_refused(&edited("kind: KafkaTopic\n", ""), "f.yaml:12: kind: ", "needs this field");
    assert_refused(&edited("---\n", ""), "f.yaml:12: kind: ", "put '---' between");
    assert_refused(
        &errors_of(&format!("Pulled a chart\n---\n{GOOD}")),
        "f.yaml:1: ",
        "not a Kubernetes object",
    );
}

#[test]
fn null_is_the_same_as_leaving_a_field_out() {
    let text = format!("{GOOD}  replicas:\n  adopt: ~\n  drift: null\n  config:\n    # retention.ms: 1\n");
    assert_eq!(resources(&text), resources(GOOD));
    for config in [" {}", " {retention.ms: null}", "\n    retention.ms:"] {
        assert_eq!(topic_config(config), BTreeMap::new());
    }
    for metadata in ["{name: }", "{}", ""] {
        assert_refused(&edited("{name: orders}", metadata), "f.yaml:14: metadata.name: ", "is missing");
    }

    assert_refused(
        &edited("  listeners:\n", "  listeners:\n  -\n"),
        "f.yaml:9: spec.listeners[0]: ",
        "is empty",
    );
}

#[test]
fn a_topic_takes_config_values_in_every_form() {
    for (written, expected) in [
        ("6.048e+08", "604800000"),
        ("9223372036854775807", "9223372036854775807"),
        ("0.1", "0.1"),
        ("1e-7", "0.0000001"),
        ("false", "false"),
        ("Yes", "true"),
        ("'yes'", "yes"),
        ("''", ""),
        ("[compact, delete]", "compact,delete"),
    ] {
        assert_eq!(topic_config(&format!(" {{key: {written}}}"))["key"], expected);
    }

    let nested = errors_of(&format!("{GOOD}  config:\n    retention:\n      ms: 1\n"));
    assert_refused(&nested, "f.yaml:19: spec.config.retention: ", "'retention.ms: 1000'");
    let latin1 = parse([GOOD.as_bytes(), b"  config: {a: gr\xf6\xdfe}"].concat()).unwrap_err();
    assert_refused(&[latin1[0].to_string()], "f.yaml:18: spec.config.a: ", "UTF-8");
}

#[test]
fn a_config_value_of_a_cluster_needs_no_quotes() {
    for (written, quoted) in [("off", "\"false\""), ("0.9", "\"0.9\""), ("[a, b]", "\"a,b\"")] {
        assert_eq!(
            resources(&GOOD.replace("\"false\"", written)),
            resources(&GOOD.replace("\"false\"", quoted))
        );
    }
}

#[test]
fn the_advice_for_a_value_of_the_wrong_type_works() {
    assert_eq!(resources(&GOOD.replace("partitions: 3", "partitions: 3e0")), resources(GOOD));
    let off = edited("  pools:", "  rebalance: {mode: Off}\n  pools:");
    assert_refused(&off, "f.yaml:6: spec.rebalance.mode: ", "write \"Off\"");
    assert_refused(&edited("name: orders", "name: 2026"), "f.yaml:14: metadata.name: ", "put it in quotes");
    assert_refused(&edited("cluster: demo", "cluster: no"), "f.yaml:16: spec.cluster: ", "put it in quotes");
}

#[test]
fn keys_may_be_repeated_where_nothing_is_lost() {
    let labels = GOOD.replace("{name: orders}", "{name: orders, labels: {a: b, a: c}}");
    let [_, AnyResource::KafkaTopic(topic)] = &resources(&labels)[..] else { panic!("no topic") };
    assert_eq!(topic.metadata.labels["a"], "c");
    assert_eq!(topic_config(" {a: 1, a: 1}")["a"], "1");
    assert_eq!(topic_config(" {<<: {a: 1}, a: 2}")["a"], "2");
}

#[test]
fn the_last_of_thousands_of_topics_is_read() {
    let topic = |number| {
        format!(
            "---\napiVersion: ottla.dev/v1alpha1\nkind: KafkaTopic\nmetadata: {{name: t{number}}}\nspec: {{cluster: demo}}\n"
        )
    };
    let documents = read_documents("f.yaml", &(0..2000).map(topic).collect::<String>()).unwrap();
    assert_eq!(documents.len(), 2000);
    assert_eq!(documents[1999].place.error_at("spec.cluster", "").line, 10_000);
}

#[test]
fn the_number_of_errors_is_limited() {
    let fields: String = (0..1000).map(|number| format!("  field{number}: 1\n")).collect();
    assert_eq!(errors_of(&format!("{GOOD}{fields}")).len(), 50);
}

#[test]
fn an_endless_file_and_a_directory_are_refused() {
    let errors = ManifestFile::read(Path::new("/dev/zero")).unwrap().parse().unwrap_err();
    assert_eq!(errors[0].to_string(), "/dev/zero:1: the file is larger than the limit of 32 MiB: split it");
    let error = ManifestFile::read(Path::new("src")).unwrap_err().to_string();
    assert!(error.starts_with("cannot read src: it is a directory"), "{error}");
}

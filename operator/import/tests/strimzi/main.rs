//! Conversions of whole manifests. `UPDATE_GOLDEN=1` rewrites `converted.yaml`.

mod connect;
mod defaults;
mod notes;
mod oauth;
mod selectors;
mod service_accounts;
mod successor;
mod variables;

use api::{AnyResource, FileError, ManifestFile, Violation, read_documents};
use ottla_import::{Checks, FieldOutcome, Import, Scope, Support, strimzi};
use serde_json::{Value, json};

const INPUT: &str = include_str!("../strimzi.yaml");

/// Refuses nothing. The tests of the command line run the real checks.
struct Lenient;

impl Checks for Lenient {
    fn support(&self, _: Scope, key: &str, _: &str) -> Support {
        if key.starts_with("unknown") { Support::Unknown } else { Support::Read }
    }

    fn refusals(&self, _: &[AnyResource]) -> Vec<(usize, Violation)> {
        Vec::new()
    }
}

fn try_import(bytes: &[u8]) -> Result<Import, Vec<FileError>> {
    strimzi(&[ManifestFile { name: "strimzi.yaml".to_owned(), bytes: bytes.to_vec() }], &Lenient)
}

fn import(text: &str) -> Import {
    try_import(text.as_bytes()).expect("the input is readable")
}

fn edited(old: &str, new: &str) -> Import {
    assert!(INPUT.contains(old), "{old}");
    import(&INPUT.replacen(old, new, 1))
}

fn resources(import: &Import) -> Vec<Value> {
    let file = ManifestFile { name: String::new(), bytes: import.manifest.clone().into() };
    file.objects().expect("the result is YAML").iter().map(api::Place::to_json).collect()
}

fn fields(import: &Import, outcome: FieldOutcome) -> Vec<&str> {
    let notes = import.notes.iter().filter(|note| note.outcome == outcome);
    notes.map(|note| note.at.field.as_deref().unwrap_or_default()).collect()
}

/// A resource of Strimzi as a YAML document. It belongs to the cluster `shop`.
fn document(kind: &str, name: &str, spec: &str) -> String {
    format!(
        "---\n{{apiVersion: kafka.strimzi.io/v1, kind: {kind}, metadata: {{name: {name}, labels: {{strimzi.io/cluster: \
         shop}}}}, spec: {{{spec}}}}}\n"
    )
}

fn pool(name: &str, replicas: u32, roles: &str, more: &str) -> String {
    let storage = "storage: {type: persistent-claim, size: 1Gi}";
    document("KafkaNodePool", name, &format!("replicas: {replicas}, roles: [{roles}], {storage}, {more}"))
}

/// The `Kafka` named `shop`, with more fields of its listener, of `spec.kafka` and of `spec`.
fn kafka(listener: &str, kafka: &str, spec: &str) -> String {
    let listener = format!("{{name: a, port: 9092, type: internal, tls: true, {listener}}}");
    document("Kafka", "shop", &format!("kafka: {{listeners: [{listener}], {kafka}}}, {spec}"))
}

/// The `KafkaMirrorMaker2` named `copy`, with more fields of its mirror and of `spec`.
fn mirror_maker(mirror: &str, spec: &str) -> String {
    let mirror = format!("{{source: {{alias: a, bootstrapServers: 'a:1'}}, {mirror}}}");
    let target = "target: {alias: b, bootstrapServers: 'b:1'}";
    document("KafkaMirrorMaker2", "copy", &format!("{target}, mirrors: [{mirror}], {spec}"))
}

#[test]
fn all_five_kinds_become_valid_resources() {
    let result = import(INPUT);
    let path = "tests/converted.yaml";
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(path, &result.manifest).unwrap();
    }
    assert_eq!(result.manifest, std::fs::read_to_string(path).unwrap());
    assert_eq!(read_documents("", &result.manifest).unwrap().len(), 4);
    assert_eq!(fields(&result, FieldOutcome::NeedsEdit), [""; 0]);
}

#[test]
fn a_new_field_in_any_mapping_is_either_copied_or_listed() {
    fn pointers(value: &Value, at: &str, found: &mut Vec<String>) {
        if let Value::Object(fields) = value {
            found.push(at.to_owned());
            for (key, inner) in fields.iter().filter(|(key, _)| *key != "status") {
                pointers(inner, &format!("{at}/{}", key.replace('/', "~1")), found);
            }
        }
        for (index, item) in value.as_array().into_iter().flatten().enumerate() {
            pointers(item, &format!("{at}/{index}"), found);
        }
    }

    let objects = resources(&Import { manifest: INPUT.to_owned(), ..Import::default() });
    let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
    let mut found = Vec::new();
    pointers(&list["items"], "/items", &mut found);
    assert!(found.len() > 70);

    for pointer in found {
        let mut list = list.clone();
        list.pointer_mut(&pointer).unwrap()["novelty"] = json!("x");
        let result = import(&list.to_string());
        let path = pointer.splitn(4, '/').nth(3).unwrap_or("-").replace('/', ".");
        let mut dropped = fields(&result, FieldOutcome::Dropped);
        let omissions = result.manifest.lines().filter(|line| line.contains(": not needed from "));
        dropped.extend(omissions.flat_map(|line| line.rsplit(": ").next().unwrap().split(", ")));
        let is_parent_dropped =
            dropped.iter().any(|it| path.starts_with(&it.replace('[', ".").replace(']', "")));
        assert!(result.manifest.contains("novelty") || is_parent_dropped, "{pointer}");
    }
}

#[test]
fn security_that_cannot_be_converted_is_never_weakened() {
    for authentication in
        ["{type: custom, sasl: true}", "{type: oauth, introspectionEndpointUri: x}", "{}", "tls"]
    {
        let result = edited("authentication: {type: tls}", &format!("authentication: {authentication}"));
        assert!(
            fields(&result, FieldOutcome::NeedsEdit).contains(&"spec.kafka.listeners[0]"),
            "{authentication}"
        );

        let listeners = resources(&result)[0]["spec"]["listeners"].take();
        assert_eq!(listeners[1]["type"], "internal");
        for listener in listeners.as_array().unwrap() {
            assert_eq!(
                (&listener["tls"], &listener["authentication"]["type"]),
                (&json!(true), &json!("scram-sha-512"))
            );
        }
    }

    let result = edited("{type: simple, superUsers", "{type: custom, superUsers");
    assert_eq!(fields(&result, FieldOutcome::NeedsEdit), ["spec.kafka.authorization"]);
    assert_eq!(resources(&result)[0]["spec"]["authorization"]["type"], "simple");
}

#[test]
fn the_audience_check_and_tls_1_3_only_are_kept() {
    let cases = [
        ("", json!([null, true])),
        ("checkAudience: false", json!([null, true])),
        ("checkAudience: true", json!(["kafka", null])),
        ("checkAudience: ture", json!(["kafka", null])),
    ];

    for (check, expected) in cases {
        let oauth = format!(
            "type: oauth, jwksEndpointUri: 'https://id', validIssuerUri: id, clientId: kafka, {check}"
        );
        let result = edited("authentication: {type: tls}", &format!("authentication: {{{oauth}}}"));
        let converted = resources(&result)[0]["spec"]["listeners"][0]["authentication"].take();
        assert_eq!(json!([converted["audience"], converted["allowUnverifiedAudience"]]), expected, "{check}");
    }

    let result = edited("log.dirs: /data", "ssl.enabled.protocols: TLSv1.3");
    assert_eq!(resources(&result)[0]["spec"]["config"]["ssl.enabled.protocols"], "TLSv1.3");
}

#[test]
fn a_zookeeper_cluster_gets_controllers() {
    let result = import(
        "{apiVersion: kafka.strimzi.io/v1beta2, kind: Kafka, metadata: {name: old}, spec: {
           kafka: {replicas: 4, listeners: [{name: plain, port: 9092, type: internal, tls: false}],
                   storage: {type: persistent-claim, size: 5Gi, deleteClaim: true}},
           zookeeper: {replicas: 3, storage: {type: persistent-claim, size: 1Gi, deleteClaim: true}}}}",
    );

    let spec = resources(&result)[0]["spec"].take();
    let pools = json!([
        {"name": "kafka", "roles": ["broker"], "replicas": 4, "storage": {"size": "5Gi"}},
        {"name": "controllers", "roles": ["controller"], "replicas": 3, "firstNodeId": 1000, "storage": {"size": "1Gi"}},
    ]);
    assert_eq!((&spec["pools"], &spec["deletionPolicy"]), (&pools, &json!("Delete")));
    assert_eq!(fields(&result, FieldOutcome::Changed), ["metadata.name", "spec.zookeeper"]);
    assert_eq!(result.notes.len(), 2);
}

#[test]
fn mirrors_of_the_older_form_become_one_link_each() {
    let result = import(
        "{apiVersion: kafka.strimzi.io/v1beta2, kind: KafkaMirrorMaker2, metadata: {name: m}, spec: {
           connectCluster: c,
           clusters: [{alias: a, bootstrapServers: 'a:1'}, {alias: B_2, bootstrapServers: 'b:1', tls: {}},
                      {alias: c, bootstrapServers: 'c:1', config: {
                        offset.storage.topic: progress, exactly.once.source.support: enabled}}],
           mirrors: [{sourceCluster: a, targetCluster: c, sourceConnector: {}, heartbeatConnector: {config: {}}},
                     {sourceCluster: B_2, targetCluster: c, sourceConnector: {pause: true}}]}}",
    );
    assert_eq!(read_documents("", &result.manifest).unwrap().len(), 2);

    let [first, second] = &resources(&result)[..] else { panic!("two links") };
    assert_eq!([&first["metadata"]["name"], &second["metadata"]["name"]], ["m-a-c", "m-b-2-c"]);
    let take_over = json!({"offsetsTopic": "progress", "connector": "a->c.MirrorSourceConnector"});
    assert_eq!(first["spec"]["mirrorMaker2"]["takeOver"], take_over);
    assert_eq!(first["spec"]["mirrorMaker2"]["exactlyOnce"], true);
    assert_eq!(first["spec"]["groups"], json!({"include": []}));
    assert_eq!(second["spec"]["source"], json!({"bootstrapServers": "b:1", "tls": {}}));
    assert_eq!(second["spec"]["state"], "Paused");
}

#[test]
fn what_ottla_would_refuse_needs_an_edit() {
    for (old, new, message) in [
        ("port: 9093", "port: 9404", "reserved by Ottla"),
        ("replicas: 3\n  roles: [controller]", "replicas: 2\n  roles: [controller]", "1, 3 or 5"),
        ("name: quorum, namespace: kafka", "name: quorum, namespace: other", "quorum was not converted"),
        (
            "name: orders, namespace: kafka, labels: {strimzi.io/cluster: shop}",
            "name: orders",
            "label is missing",
        ),
        ("19000 + {nodeId}", "2 * {nodeId}", "only PORT"),
        ("replicas: 3\n  roles: [broker]", "replicas: 2147483647\n  roles: [broker]", "replicas"),
        ("kind: KafkaUser", "kind: kafkauser", "not a kind of Strimzi"),
        ("broker: 7", "broker: 8", "no broker"),
        (
            "  replicas: 2\n  target:",
            "  template: {pod: {volumes: [{name: v, secret: {secretName: s}}]}}\n  target:",
            "cannot refer to a Secret",
        ),
    ] {
        let notes = edited(old, new).notes;
        let is_it = |note: &ottla_import::Note| {
            note.outcome == FieldOutcome::NeedsEdit && note.at.message.contains(message)
        };
        assert!(notes.iter().any(is_it), "{new}: {notes:?}");
    }
}

#[test]
fn text_of_the_input_stays_text() {
    let text = "off\nkind: x\u{85}\u{2028}\u{1b}# \"y\"";
    for text in [text, "off", "1e3", "0x10", "null", "a: b", "", "12:30", "~", "<<"] {
        let annotations = json!({"example.com/a": text});
        let topic = json!({"apiVersion": "kafka.strimzi.io/v1", "kind": "KafkaTopic", "spec": {text: 1},
            "metadata": {"name": "t", "labels": {"strimzi.io/cluster": "c"}, "annotations": annotations}});
        let escaped = topic.to_string().replace('\u{85}', "\\u0085").replace('\u{2028}', "\\u2028");
        let result = import(&escaped);
        assert_eq!(resources(&result)[0]["metadata"]["annotations"], annotations);
        assert_eq!(result.notes.len(), 1);
        assert!(!result.notes[0].to_string().contains(char::is_control));
    }
}

#[test]
fn the_encoding_does_not_matter() {
    let windows = format!("\u{feff}{}", INPUT.replace('\n', "\r\n"));
    let utf16: Vec<u8> = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert_eq!(import(&INPUT.replace("replicas: 3", "replicas: '3'")), import(INPUT));
    assert_eq!(import(&windows), import(INPUT));
    assert_eq!(try_import(&utf16).unwrap(), import(INPUT));
}

#[test]
fn unusable_input_is_refused() {
    let keys: Vec<String> = (0..=5000).map(|number| format!("k{number}: 1")).collect();
    for (input, message) in [
        (String::new(), "no resource of kafka.strimzi.io"),
        (format!("{INPUT}---\n{INPUT}"), "is also at strimzi.yaml:1"),
        (INPUT.replace("partitions: 12", "partitions: 12\n  partitions: 6"), "is also on line"),
        (INPUT.replace("team: data", &keys.join(", ")), "more than 5000 keys"),
    ] {
        let errors = try_import(input.as_bytes()).unwrap_err();
        assert!(errors[0].message.contains(message), "{errors:?}");
    }
}

//! `ottla check`.

use std::fs;

use ottla_review::check::{Severity, check};
use ottla_review::{Manifests, Role};

use crate::repository::{Repository, assert_lines, file, shop};

fn findings(manifests: &Manifests) -> Vec<String> {
    check(manifests, &Manifests::default()).iter().map(|finding| finding.at_line.to_string()).collect()
}

#[track_caller]
fn expect(repository: &Repository, expected: &[&str]) {
    assert_lines(&findings(&repository.read(Role::Reviewed)), expected);
}

/// The errors of each manifest in a directory, by its path.
fn errors_in(directory: &str) -> Vec<(String, Vec<String>)> {
    let paths = fs::read_dir(format!("../../{directory}")).unwrap().map(|entry| entry.unwrap().path());
    let checked =
        paths.filter(|path| path.extension().is_some_and(|extension| extension == "yaml")).map(|path| {
            let manifests =
                Manifests::read(&[api::ManifestFile::read(&path).unwrap()], "default", Role::Reviewed);
            let found = check(&manifests, &Manifests::default())
                .into_iter()
                .filter(|finding| finding.severity == Severity::Error);
            let errors = found.map(|finding| finding.at_line).chain(manifests.unreadable);
            (path.display().to_string(), errors.map(|error| error.to_string()).collect())
        });
    checked.collect()
}

#[test]
fn the_examples_pass_and_what_the_api_server_refuses_does_not() {
    expect(&shop(), &[]);

    let errors = errors_in("examples").into_iter().flat_map(|(_, errors)| errors);
    assert_lines(&Vec::from_iter(errors), &[]);

    let accepted = errors_in("e2e/data/invalid").into_iter().filter(|(_, errors)| errors.is_empty());
    assert_lines(&Vec::from_iter(accepted.map(|(path, _)| path)), &[]);
}

#[test]
fn no_mistake_hides_another() {
    let text = "\
a: [
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: a}
spec:
  cluster: main
  partitions: 0
  config:
    retension.ms: 1
    segment.ms: soon
---
just text
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: B}
spec: {cluster: main, replica: 1}
";
    let manifests = Manifests::read(&[file(text)], "shop", Role::Reviewed);
    assert_eq!(Vec::from_iter(manifests.unreadable.iter().map(|error| error.line)), [1, 13]);
    assert_lines(
        &findings(&manifests),
        &[
            "f.yaml:7: spec.cluster: …--with",
            "f.yaml:8: spec.partitions",
            "f.yaml:10: spec.config.retension.ms: …did you mean 'retention.ms'",
            "f.yaml:11: spec.config.segment.ms",
            "f.yaml:17: metadata.name",
            "f.yaml:18: spec.replica: unknown field",
        ],
    );
}

#[test]
fn two_owners() {
    let shop = shop();
    expect(&shop.set("payments", "spec/topicName", "orders"), &["f.yaml:4: spec.topicName: …also declares"]);
    expect(
        &shop.set("orders", "spec/topicName", "a.b").set("payments", "spec/topicName", "a_b"),
        &["…differ only in"],
    );
    expect(
        &shop.with("KafkaTopic", "orders", "{cluster: main}"),
        &["f.yaml:3: …declared again at f.yaml:15"],
    );
    expect(&shop.with("KafkaUser", "b", "{cluster: main, userName: connect}"), &["…also declares the user"]);
    expect(&shop.with("KafkaGroup", "b", "{cluster: main, groupId: queue}"), &["…also declares the group"]);
    expect(
        &shop.with("KafkaSchema", "b", r#"{cluster: main, subject: money, schema: '"int"'}"#),
        &["…the subject"],
    );
}

#[test]
fn what_no_api_server_finds() {
    for (name, path, value, expected) in [
        ("main", "spec/config/num.partitons", "1", "…num.partitons: unknown broker config"),
        ("main", "spec/config/num.partitions", "0", "…num.partitions: invalid value"),
        ("main", "spec/features/share.version", "9", "…levels 0 to 2"),
        ("main", "spec/changes/windows", "[{cron: '99 * * * *', duration: 1h}]", "…cron"),
        (
            "main",
            "spec/topicPolicies",
            "[{name: a, config: [{name: nope, max: 1}]}]",
            "…topicPolicies[0].config[0]",
        ),
        (
            "main",
            "spec/topicPolicies",
            "[{name: a, prefixes: [o], partitions: {max: 3}}]",
            "f.yaml:3: spec.partitions: …policy 'a'",
        ),
        ("main", "spec/topicPolicies", "[{name: a, partitions: {max: 24}}]", "…offset.storage.partitions"),
        ("orders", "spec/replicas", "6", "…the cluster has 5"),
        ("orders", "spec/cluster", "mian", "…only 'shop/main'"),
        ("orders", "spec/config/remote.storage.enable", "true", "…needs a bucket"),
        ("billing", "spec/authentication/type", "scram-sha-256", "…no listener"),
        ("store.app", "spec/userName", "other", "…outside this namespace's grant"),
        ("queue", "spec/config/share.auto.offset.reset", "soon", "…invalid value"),
        ("orders-value", "spec/schema", "'{'", "…spec.schema"),
        ("orders-value", "spec/references/0/subject", "orders-value", "…spec.references"),
        ("copy", "spec/topics/include", "['(']", "…spec.topics.include"),
        ("copy", "spec/configs/set/retension.ms", "1", "…did you mean"),
        (
            "connect",
            "spec/authentication/password/valueFrom/secretKeyRef",
            "{name: database, key: pw}",
            "…no key 'pw'",
        ),
        ("workers", "spec/user", "null", "…needs a login"),
        ("workers", "spec/secrets", "null", "…cannot read Secret 'database'"),
    ] {
        expect(&shop().set(name, path, value), &[expected]);
    }
}

#[test]
fn a_file_that_sops_has_encrypted_is_accepted() {
    let encrypted = shop().set("database", "stringData/password", "'ENC[AES256_GCM,data:x]'");
    expect(&encrypted.set("database", "sops/version", "'3'").set("orders", "sops/version", "'3'"), &[]);
}

#[test]
fn each_forbidden_key_of_a_cluster_is_reported() {
    let keys = shop().set("main", "spec/config", "{ssl.key.password: a, ssl.keystore.password: b}");
    expect(&keys, &["…spec.config.ssl.key.password: ", "…spec.config.ssl.keystore.password: "]);
}

#[test]
fn an_exported_user_of_a_certificate_needs_no_listener() {
    let without_mutual_tls = shop()
        .only(&["main", "billing"])
        .set("main", "spec/schemaRegistry", "null")
        .without_item("main", "spec/listeners", 1)
        .set("billing", "spec/authentication", "{type: tls-external}");
    let severities = |adopt| {
        let manifests = without_mutual_tls.set("billing", "spec/adopt", adopt).read(Role::Reviewed);
        Vec::from_iter(check(&manifests, &Manifests::default()).iter().map(|finding| finding.severity))
    };

    assert_eq!(severities("true"), [Severity::Warning]);
    assert_eq!(severities("false"), [Severity::Error]);
}

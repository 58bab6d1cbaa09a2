use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::*;
use crate::kinds::links::ManagedLink;
use crate::kinds::users::ClusterFacts;

const PASSWORD: Reader<'_> = Reader::Password { key: "key" };
const CONNECTORS: Reader<'_> = Reader::Connectors { user: Some("workers") };
const CONNECT_POD: Reader<'_> = Reader::ConnectPod { user: Some("workers") };
const READERS: [Reader<'_>; 4] = [PASSWORD, CONNECTORS, CONNECT_POD, Reader::Link];

fn rules(bucket_login: Value) -> SecretRules {
    let broker = json!({"name": "broker", "envFrom": [{"secretRef": {"name": "variables"}}]});
    let cluster = json!({
        "pools": [{
            "name": "nodes",
            "roles": ["broker", "controller"],
            "replicas": 1,
            "storage": {"size": "1Gi"},
            "template": {"spec": {"containers": [broker]}},
        }],
        "listeners": [{"name": "tls", "port": 9093, "type": "internal", "certificate": {"secretName": "listener"}}],
        "remoteStorage": {
            "url": "s3://bucket",
            "credentials": bucket_login,
            "proxy": {"url": "http://proxy:3128", "secretName": "proxy"},
            "ca": {"secretName": "company-ca"},
        },
    });
    let side = |secret: &str| {
        json!({
            "bootstrapServers": "old:9092",
            "tls": {"ca": {"name": "company-ca", "key": "ca.crt"}},
            "authentication": {"type": "plain", "username": "a", "password": {"name": secret, "key": "key"}},
        })
    };
    let spec = json!({"mode": "OffsetPreserving", "source": side("old-kafka"), "target": side("workers")});
    let link = json!({"apiVersion": "", "kind": "", "metadata": {"name": "dr"}, "spec": spec});

    let cluster = ClusterFacts::new("c", &serde_json::from_value(cluster).unwrap(), &[], None);
    let mut rules = SecretRules::new(cluster.secret_names);
    let link = ManagedLink::declared(&serde_json::from_value(link).unwrap());
    rules.add_link(&link.name, &link.spec);
    rules
}

fn usual_rules() -> SecretRules {
    rules(json!({"secretName": "bucket"}))
}

fn secret(labels: Value) -> Secret {
    Secret::from_json(&json!({"metadata": {"labels": labels}}))
}

fn labelled() -> Secret {
    secret(json!({CREDENTIALS_LABEL: "true", READABLE_LABEL: "true"}))
}

/// The readers that may read a Secret.
fn admitted(rules: &SecretRules, name: &str, secret: &Secret) -> Vec<Reader<'static>> {
    READERS.into_iter().filter(|reader| rules.check(*reader, "spec", name, Some(secret)).is_ok()).collect()
}

#[test]
fn no_kind_reads_the_credentials_of_a_cluster() {
    for name in ["bucket", "proxy", "listener", "c-identity", "c-clients-ca"] {
        assert_eq!(admitted(&usual_rules(), name, &labelled()), [], "{name}");
    }

    let from_variables = rules(json!({"type": "environment"}));
    assert_eq!(admitted(&from_variables, "variables", &labelled()), []);
}

#[test]
fn only_links_read_the_credentials_of_a_link() {
    assert_eq!(admitted(&usual_rules(), "old-kafka", &labelled()), [Reader::Link]);
    assert_eq!(admitted(&usual_rules(), "dr-mirror", &secret(json!({LINK: "dr"}))), []);

    // A user without credentials can have any name, and does not own the Secret of that name.
    assert_eq!(admitted(&usual_rules(), "workers", &labelled()), [Reader::Link]);
}

#[test]
fn every_kind_reads_a_shared_ca_and_ordinary_secrets() {
    for name in ["company-ca", "variables", "shop-db"] {
        assert_eq!(admitted(&usual_rules(), name, &labelled()), READERS, "{name}");
    }
}

#[test]
fn a_required_label_applies_to_all_but_what_connect_knows_anyway() {
    let mut rules = usual_rules();
    assert_eq!(admitted(&rules, "shop-db", &Secret::default()), [PASSWORD, CONNECTORS, CONNECT_POD]);

    rules.require_label();
    assert_eq!(admitted(&rules, "shop-db", &Secret::default()), []);
    assert_eq!(admitted(&rules, "shop-db", &labelled()), READERS);
    assert!(rules.check(CONNECT_POD, "spec", "created-later", None).is_err());

    let generated = secret(json!({MANAGED_BY.0: MANAGED_BY.1}));
    assert_eq!(admitted(&rules, "workers", &generated), [CONNECTORS, CONNECT_POD]);
    assert_eq!(admitted(&rules, "c-cluster-ca-cert", &generated), [CONNECTORS, CONNECT_POD]);
    assert_eq!(admitted(&rules, "another-user", &generated), []);
}

#[test]
fn the_secrets_of_a_template_are_found_in_volumes_and_variables() {
    let template = json!({"spec": {
        "imagePullSecrets": [{"name": "only-for-the-kubelet"}],
        "volumes": [{"secret": {"secretName": "a"}}, {"projected": {"sources": [{"secret": {"name": "b"}}]}}],
        "initContainers": [{"envFrom": [{"secretRef": {"name": "c"}}, {"configMapRef": {"name": "map"}}]}],
        "containers": [{"env": [{"valueFrom": {"secretKeyRef": {"name": "d", "key": "key"}}}]}],
    }});

    let found = template_secrets(Some(&serde_json::from_value(template).unwrap()));
    assert_eq!(Vec::from_iter(found), ["a", "b", "c", "d"]);
}

/// A value with every field of `schema`, in which each string is its own path. Adds those that may name a Secret to
/// `candidates`.
fn filled(schema: &Value, path: &str, candidates: &mut BTreeSet<String>) -> Value {
    if let Some(fields) = schema["properties"].as_object() {
        let fill = |(name, field): (&String, &Value)| {
            (name.clone(), filled(field, &format!("{path}.{name}"), candidates))
        };
        return Value::Object(fields.iter().map(fill).collect());
    }
    if schema["items"].is_object() {
        return json!([filled(&schema["items"], path, candidates)]);
    }

    let description = schema["description"].as_str().unwrap_or_default();
    let is_free_text = schema["type"] == "string" && schema["enum"].is_null();
    if is_free_text && (description.contains("Secret") || path.to_lowercase().contains("secret")) {
        candidates.insert(path.to_owned());
    }
    path.into()
}

#[test]
fn every_field_of_a_cluster_and_a_link_that_names_a_secret_is_found() {
    for kind in ["KafkaCluster", "KafkaExternalCluster", "KafkaMirrorLink"] {
        let crd = api::crds().into_iter().find(|crd| crd["spec"]["names"]["kind"] == kind).unwrap();
        let schema = &crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"];

        let mut expected = BTreeSet::new();
        let spec = filled(schema, "spec", &mut expected);
        expected.retain(|path| !path.ends_with(".key") && !path.contains(".ca."));

        assert!(!expected.is_empty());
        assert_eq!(references::credentials(&spec), expected);
    }
}

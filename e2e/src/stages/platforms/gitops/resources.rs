//! Ottla's resources under repeated applies and `kubectl replace`, their health, and the Secrets that they name.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::{apply_twice, file, wait_reason};
use crate::harness::lab::{Lab, text};
use crate::harness::monitoring::health_checks;

pub fn manifest(kind: &str, name: &str, spec: Value) -> String {
    let object =
        json!({"apiVersion": "ottla.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec});
    format!("---\n{object}\n")
}

/// A cluster of one node, whose topics have 5 partitions by default.
pub fn cluster(name: &str) -> String {
    manifest("KafkaCluster", name, cluster_spec())
}

pub fn cluster_spec() -> Value {
    json!({
        "pools": [{"name": "nodes", "roles": ["broker", "controller"], "replicas": 1, "storage": {"size": "1Gi"}}],
        "listeners": [
            {"name": "internal", "port": 9092, "type": "internal"},
            {"name": "external", "port": 9094, "type": "nodeport", "allowAnonymous": true},
        ],
        "config": {"num.partitions": 5},
    })
}

pub fn user(name: &str, cluster: &str) -> String {
    manifest("KafkaUser", name, json!({"cluster": cluster, "authentication": {"type": "scram-sha-512"}}))
}

pub fn change(lab: &Lab, resource: &str, spec: Value) -> Result<()> {
    lab.kubectl(&["patch", resource, "--type=merge", "-p", &json!({"spec": spec}).to_string()]).map(drop)
}

/// Waits for a reason, and runs the Argo CD health check on the resource.
pub fn health(lab: &Lab, resource: &str, reason: &str, expected: &str) -> Result<()> {
    let mut object = wait_reason(lab, resource, reason)?;
    if let Some(dir) = std::env::var_os("OTTLA_RECORD") {
        object["metadata"]["annotations"] = json!({});
        let name = format!("{expected}-{}-{reason}.json", text(&object, "/kind"));
        fs::write(Path::new(&dir).join(name), format!("{object:#}\n"))?;
    }
    health_checks::expect(lab.context, &object, expected)
}

pub fn all_kinds(lab: &Lab) -> Result<()> {
    let link =
        json!({"source": {"cluster": "main"}, "target": {"cluster": "standby"}, "mode": "OffsetPreserving"});
    let members = manifest("KafkaTopic", "orders", json!({"cluster": "main", "partitions": 2}))
        + &user("shop", "main")
        + &manifest("KafkaMirrorLink", "copy", link);
    lab.apply(&members)?;
    for resource in ["okt/orders", "oku/shop", "okml/copy"] {
        health(lab, resource, "ClusterNotFound", "Progressing")?;
    }
    let all = cluster("main") + &cluster("standby") + &members;
    lab.apply(&all)?;
    let resources = ["okc/main", "okc/standby", "okt/orders", "oku/shop", "okml/copy"];
    for resource in resources {
        health(lab, resource, "Ready", "Healthy")?;
    }
    let path = file(lab, &all)?;
    apply_twice(lab, &path)?;

    let identity = || -> Result<Value> {
        let topic = lab.get("okt/orders")?;
        let secret = lab.get("secret/shop")?;
        Ok(json!([
            topic["status"]["topicId"],
            secret["data"],
            lab.get("pod/main-nodes-0")?["metadata"]["uid"]
        ]))
    };
    let before = identity()?;
    lab.kubectl(&["replace", "-f", &path])?;
    for resource in resources {
        if !resource.starts_with("okc") {
            lab.wait_until(resource, "to get its finalizer back", |found| {
                found["metadata"]["finalizers"].is_array()
            })?;
        }
        wait_reason(lab, resource, "Ready")?;
    }
    ensure!(identity()? == before, "kubectl replace changed the topic, the password or the pod");

    change(lab, "okt/orders", json!({"partitions": 1}))?;
    health(lab, "okt/orders", "NotPossible", "Degraded")?;
    change(lab, "okml/copy", json!({"state": "Paused"}))?;
    health(lab, "okml/copy", "Paused", "Suspended")?;
    change(lab, "okml/copy", json!({"state": "FailedOver"}))?;
    health(lab, "okml/copy", "FailedOver", "Healthy")?;
    change(lab, "okc/standby", json!({"paused": true, "config": {"num.partitions": 6}}))?;
    health(lab, "okc/standby", "Paused", "Suspended")?;
    change(lab, "okc/standby", json!({"paused": false, "config": {"num.partitoins": 6}}))?;
    health(lab, "okc/standby", "InvalidConfiguration", "Degraded")?;
    change(
        lab,
        "okc/standby",
        json!({"state": "Stopped", "config": {"num.partitoins": null, "num.partitions": 5}}),
    )?;
    health(lab, "okc/standby", "Stopped", "Suspended")?;

    // A replaced user owns its principal again even while its brokers are down.
    change(lab, "okc/main", json!({"state": "Stopped"}))?;
    wait_reason(lab, "okc/main", "Stopped")?;
    for resource in ["okt/orders", "oku/shop"] {
        health(lab, resource, "ClusterStopped", "Suspended")?;
        // This is what Flux waits for.
        lab.wait(resource, "condition=Ready")?;
    }
    lab.kubectl(&["replace", "-f", &file(lab, &user("shop", "main"))?])?;
    lab.wait_until("oku/shop", "to get its finalizer back", |found| {
        found["metadata"]["finalizers"].is_array()
    })
    .map(drop)
}

pub fn partitions(lab: &Lab) -> Result<()> {
    let topic = |name: &str| {
        manifest(
            "KafkaTopic",
            name,
            json!({"cluster": "main", "adopt": name == "legacy", "deletionPolicy": "Delete"}),
        )
    };
    let expect = |name: &str, count: u32| -> Result<()> {
        let found = wait_reason(lab, &format!("okt/{name}"), "Ready")?;
        ensure!(found["status"]["partitions"] == count && found["spec"]["partitions"].is_null(), "{found}");
        Ok(())
    };

    // The CRD of earlier releases stored its default in the resource.
    let old = manifest("KafkaTopic", "old", json!({"cluster": "main", "partitions": 1}));
    lab.apply(&(cluster("main") + &topic("fresh") + &old))?;
    expect("fresh", 5)?;
    lab.wait_ready("okc/main")?;
    lab.ottla("main", &["topics", "create", "legacy", "--partitions", "3"], "")?;
    lab.apply(&topic("legacy"))?;
    expect("legacy", 3)?;
    lab.wait_ready("okt/old")?;
    lab.kubectl(&["replace", "-f", &file(lab, &topic("old"))?])?;
    expect("old", 1)?;
    lab.kubectl(&["delete", "okt/old", "--timeout=120s"])?;

    let topics = lab.ottla("main", &["topics", "list", "-o", "name"], "")?.stdout;
    ensure!(topics.lines().eq(["topic/fresh", "topic/legacy"]), "the topics are {topics}");
    Ok(())
}

/// Checks the API server's audit log of everything that the operator has done so far.
pub fn secrets(lab: &Lab) -> Result<()> {
    for name in ["bystander", "taken", "unlabelled"] {
        lab.kubectl(&["create", "secret", "generic", name, "--from-literal=password=secret"])?;
    }
    let link = |name: &str, secret: &str| {
        let login = json!({"type": "scram-sha-512", "username": "a", "password": {"name": secret, "key": "password"}});
        let source = json!({"bootstrapServers": "main-bootstrap:9092", "authentication": login});
        let spec = json!({"source": source, "target": {"cluster": "main"}, "mode": "OffsetPreserving"});
        manifest("KafkaMirrorLink", name, spec)
    };
    lab.apply(&(cluster("main") + &user("taken", "main") + &link("copy", "unlabelled")))?;
    health(lab, "oku/taken", "SecretExists", "Degraded")?;
    health(lab, "okml/copy", "SecretNotLabelled", "Degraded")?;

    let log = fs::read_to_string(lab.kubernetes.instance.log_of("audit"))?;
    let mut names = BTreeSet::new();
    // The last line may be incomplete.
    for event in log.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok()) {
        if text(&event, "/user/username").ends_with(":ottla") {
            ensure!(["get", "create", "patch"].contains(&text(&event, "/verb")), "{event}");
            if text(&event, "/objectRef/namespace") == lab.namespace {
                names.insert(text(&event, "/objectRef/name").to_owned());
            }
        }
    }
    let expected = ["copy-mirror", "main-certificates", "main-identity", "taken", "unlabelled"];
    ensure!(names.iter().eq(expected), "the operator requested the Secrets {names:?}");
    Ok(())
}

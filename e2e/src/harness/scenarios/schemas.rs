//! `KafkaSchema` against the registry of a running cluster.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::harness::lab::{LIMIT, Lab, text};
use crate::harness::monitoring::health_checks;
use crate::harness::wait;

/// Needs the cluster `main` with a ready registry. Its subjects start with `git-`, and it leaves no resource behind.
pub fn lifecycle(lab: &Lab) -> Result<()> {
    changes(lab)?;
    grants(lab)?;
    deletions(lab)
}

fn changes(lab: &Lab) -> Result<()> {
    let references = json!([{"name": "Money", "subject": "git-money"}]);
    apply(lab, "git-order", json!({"schema": record("Order", "Money"), "references": references}))?;
    expect(lab, "git-order", "ReferenceNotFound", "Progressing", None)?;

    let money =
        |kind| apply(lab, "git-money", json!({"schema": record("Money", kind), "deletionPolicy": "Delete"}));
    money("int")?;

    let first = expect(lab, "git-money", "Ready", "Healthy", Some(1))?;
    expect(lab, "git-order", "Ready", "Healthy", Some(1))?;
    money("string")?;

    let refused = expect(lab, "git-money", "IncompatibleSchema", "Degraded", Some(1))?;
    ensure!(text(&refused, "/conditions/0/message").contains("TYPE_MISMATCH"), "no reason: {refused}");
    money("long")?;
    expect(lab, "git-money", "Ready", "Healthy", Some(2))?;
    money("int")?;

    let reverted = expect(lab, "git-money", "OlderVersion", "Healthy", Some(1))?;
    ensure!(reverted["id"] == first["id"] && reverted["latestVersion"] == 2, "after a revert: {reverted}");
    let renamed = apply(lab, "git-money", json!({"subject": "git-other", "schema": "\"int\""}));
    ensure!(
        renamed.is_err_and(|error| format!("{error:#}").contains("cannot be renamed")),
        "a subject was renamed"
    );
    Ok(())
}

fn grants(lab: &Lab) -> Result<()> {
    let team = lab.in_namespace("schemas-team");
    lab.kubectl(&["create", "namespace", &team.namespace])?;
    apply(&team, "git-team", json!({"clusterNamespace": lab.namespace, "schema": "\"int\""}))?;
    expect(&team, "git-team", "NotGranted", "Degraded", None)?;

    let grant = |namespaces: Value| {
        let patch = json!({"spec": {"topicNamespaces": namespaces}}).to_string();
        lab.kubectl(&["patch", "kafkacluster/main", "--type=merge", "--patch", &patch])
    };
    grant(json!([team.namespace]))?;
    expect(&team, "git-team", "Ready", "Healthy", Some(1))?;
    lab.kubectl(&["delete", "namespace", &team.namespace, "--wait=false"])?;
    grant(Value::Null).map(drop)
}

/// A subject that was kept still has its version numbers, and one that was deleted continues after them.
fn deletions(lab: &Lab) -> Result<()> {
    let delete = |name| lab.kubectl(&["delete", "kafkaschema", name, "--timeout=60s"]).map(drop);
    apply(lab, "renamed", json!({"subject": "git-money", "schema": record("Money", "long")}))?;
    expect(lab, "renamed", "SubjectTaken", "Degraded", None)?;
    delete("git-money")?;
    expect(lab, "renamed", "Ready", "Healthy", Some(2))?;

    for (policy, version) in [("Retain", 1), ("Delete", 1), ("Retain", 2)] {
        apply(
            lab,
            "git-note",
            json!({"schema": "\"string\"", "compatibility": "FULL", "deletionPolicy": policy}),
        )?;
        expect(lab, "git-note", "Ready", "Healthy", Some(version))?;
        delete("git-note")?;
    }
    delete("--all")
}

/// An Avro record with one field of this type.
fn record(name: &str, kind: &str) -> String {
    json!({"type": "record", "name": name, "fields": [{"name": "value", "type": kind}]}).to_string()
}

fn apply(lab: &Lab, name: &str, mut spec: Value) -> Result<()> {
    spec["cluster"] = "main".into();
    let object = json!({"apiVersion": "ottla.dev/v1alpha1", "kind": "KafkaSchema", "metadata": {"name": name}, "spec": spec});
    lab.apply(&object.to_string())
}

/// Waits until the current spec has this reason, checks Argo CD's health and the version, and returns the status.
fn expect(lab: &Lab, name: &str, reason: &str, health: &str, version: Option<i64>) -> Result<Value> {
    let mut found = Value::Null;
    let waited = wait::until_slowly(&format!("KafkaSchema {name} to report {reason}"), LIMIT, || {
        found = lab.get(&format!("kafkaschema/{name}"))?;
        let is_current = found["status"]["observedGeneration"] == found["metadata"]["generation"];
        Ok((is_current && text(&found, "/status/conditions/0/reason") == reason).then_some(()))
    });
    waited.with_context(|| found["status"].to_string())?;
    health_checks::expect(lab.context, &found, health)?;
    let status = found["status"].take();
    ensure!(status["version"].as_i64() == version, "{name} does not have the version {version:?}: {status}");
    Ok(status)
}

//! A platform with a slow API server and with policies of its own.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::resources::{change, cluster};
use super::{flux, wait_reason};
use crate::harness::lab::{LIMIT, Lab, text};
use crate::harness::process::Process;
use crate::harness::wait;

pub fn slow_leases(lab: &Lab) -> Result<()> {
    let dir = lab.context.scratch("webhook")?;
    let file = dir.join("client.json");
    let _webhook =
        Process::spawn("webhook", flux::driver(lab)?.args(["delay", "3500ms"]).arg(&file), &dir.join("log"))?;
    let client: Value = wait::until("the webhook", LIMIT, || {
        Ok(serde_json::from_slice(&std::fs::read(&file).unwrap_or_default()).ok())
    })?;
    let webhook = json!({
        "name": "slow.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None", "clientConfig": client,
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": lab.namespace}},
        "rules": [{"apiGroups": ["*"], "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"], "resources": ["leases"]}],
    });

    let configuration = json!({
        "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
        "metadata": {"name": "slow"}, "webhooks": [webhook],
    });
    lab.apply(&configuration.to_string())?;

    let install = |lease: &str| {
        let values = format!("watchNamespaces={{{}}},crds.enabled=false,{lease}", lab.namespace);
        lab.helm(&["install", "slow", &lab.chart(), "--wait", "--set", &values])
    };
    let refused = install("lease.renewDeadlineSeconds=15");
    ensure!(
        refused.as_ref().is_err_and(|error| format!("{error:#}").contains("must be less than")),
        "{refused:?}"
    );

    install("lease.durationSeconds=40,lease.renewDeadlineSeconds=30")?;
    let mut renewals = BTreeSet::new();
    wait::until_slowly("three renewals", LIMIT, || {
        let lease = lab.get("lease/ottla-operator")?;
        ensure!(lease["spec"]["leaseDurationSeconds"] == 40, "{lease}");
        renewals.insert(text(&lease, "/spec/renewTime").to_owned());
        Ok((renewals.len() > 3).then_some(()))
    })?;

    let log = lab.kubectl(&["logs", "deployment/slow-ottla"])?;
    ensure!(log.contains("became the leader") && !log.contains("leader election lease; retrying"), "{log}");
    lab.kubectl(&["delete", "validatingwebhookconfiguration/slow"]).map(drop)
}

pub fn budgets(lab: &Lab) -> Result<()> {
    let names_budget = |reason| -> Result<()> {
        let found = wait_reason(lab, "okc/main", reason)?;
        ensure!(text(&found, "/status/conditions/0/message").contains(" platform "), "{found}");
        Ok(())
    };
    lab.apply(&cluster("main"))?;
    wait_reason(lab, "okc/main", "Ready")?;
    lab.kubectl(&["create", "pdb", "platform", "--selector=ottla.dev/cluster=main", "--min-available=1"])?;
    names_budget("BudgetConflict")?;
    lab.kubectl(&["create", "quota", "budgets", "--hard=count/poddisruptionbudgets.policy=0"])?;
    change(lab, "okc/main", json!({"podDisruptionBudget": {"enabled": false}}))?;
    wait_reason(lab, "okc/main", "Ready")?;

    let before = lab.get("pod/main-nodes-0")?;
    lab.kubectl(&["annotate", "okc/main", "ottla.dev/restart=1"])?;
    names_budget("WaitingForBudget")?;
    lab.kubectl(&["delete", "pdb/platform"])?;
    lab.wait_until("pod/main-nodes-0", "to restart", |pod| {
        pod["metadata"]["uid"] != before["metadata"]["uid"]
    })?;
    wait_reason(lab, "okc/main", "Ready").map(drop)
}

/// No storage driver here applies the class, so only the PVC is checked.
pub fn volume_attributes(lab: &Lab) -> Result<()> {
    lab.apply(&cluster("main"))?;
    wait_reason(lab, "okc/main", "Ready")?;
    let patch =
        json!([{"op": "add", "path": "/spec/pools/0/storage/volumeAttributesClassName", "value": "gold"}]);
    lab.kubectl(&["patch", "okc/main", "--type=json", "-p", &patch.to_string()])?;
    let is_supported = lab.kubectl(&["get", "volumeattributesclasses"]).is_ok();
    wait_reason(lab, "okc/main", if is_supported { "Ready" } else { "VolumeNotModified" })?;
    let pvc = lab.get("pvc/data-main-nodes-0")?;
    ensure!((pvc["spec"]["volumeAttributesClassName"] == "gold") == is_supported, "{pvc}");
    Ok(())
}

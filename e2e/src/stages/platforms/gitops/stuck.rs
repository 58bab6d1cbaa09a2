//! An admission webhook that never responds makes the operator's requests hang.

use std::net::{SocketAddr, TcpListener};
use std::process::Command;

use anyhow::{Context as _, Result};
use serde_json::json;

use super::resources::{cluster, health};
use super::wait_reason;
use crate::harness::clients::http;
use crate::harness::lab::{LIMIT, Lab, NAMESPACE, text};
use crate::harness::{process, wait};

pub fn hanging_webhook(lab: &Lab) -> Result<()> {
    // Connections wait in its backlog.
    let silent = TcpListener::bind("127.0.0.1:0")?;
    let webhook = json!({
        "name": "silent.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None", "timeoutSeconds": 30,
        "clientConfig": {"url": format!("https://{}", silent.local_addr()?)},
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": lab.namespace}},
        "rules": [{"apiGroups": ["networking.k8s.io"], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["networkpolicies"]}],
    });
    let configuration = json!({
        "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
        "metadata": {"name": "silent"}, "webhooks": [webhook],
    });
    lab.apply(&configuration.to_string())?;
    let home = lab.in_namespace(NAMESPACE);
    home.install(&["--set", "timeouts.reconcileSeconds=4"])?;
    lab.apply(&cluster("main"))?;
    health(lab, "okc/main", "ReconcileTimeout", "Progressing")?;
    let address = SocketAddr::new(text(&lab.operator()?, "/status/podIP").parse()?, 8080);
    wait::until_slowly("/healthz to fail", LIMIT, || {
        Ok(http::get(address, "/healthz").is_err_and(|error| error.to_string().contains("503")).then_some(()))
    })
    .with_context(|| lab.describe())?;

    home.install(&["--set", "timeouts.requestSeconds=5"])?;
    lab.wait_until("okc/main", "to name the request", |found| {
        text(found, "/status/conditions/0/message")
            .contains("did not respond to PATCH /apis/networking.k8s.io")
    })?;
    follow_runbook(lab)?;
    lab.kubectl(&["delete", "validatingwebhookconfiguration/silent"])?;
    wait_reason(lab, "okc/main", "Ready").map(drop)
}

/// Runs every command of the runbook.
fn follow_runbook(lab: &Lab) -> Result<()> {
    let page = std::fs::read_to_string(lab.context.root().join("docs/runbooks/stuck-operator.md"))?;
    let script: String = page.split("```sh\n").skip(1).filter_map(|rest| rest.split("```").next()).collect();
    let kubectl = lab.kubernetes.kubectl_path();
    let path = format!("{}:/usr/bin:/bin", kubectl.parent().context("kubectl has no directory")?.display());
    let mut bash = Command::new("bash");
    bash.args(["-eux", "-c", &script]).env("PATH", path).env("KUBECONFIG", lab.kubernetes.kubeconfig());
    bash.env("NAMESPACE", NAMESPACE).env("OPERATOR", "ottla");
    process::run("the runbook", &mut bash, LIMIT * 2)?.success("the runbook").map(drop)
}

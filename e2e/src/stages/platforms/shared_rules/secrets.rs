//! The Secrets that a `KafkaUser` and a `KafkaConnect` may read.

use anyhow::{Result, ensure};
use serde_json::json;

use super::apply;
use crate::harness::lab::cluster::{create, expect, manifest};
use crate::harness::lab::{Lab, NAMESPACE};

pub(super) fn run(lab: &Lab) -> Result<()> {
    for name in ["bucket", "old-kafka", "shop-db"] {
        lab.kubectl(&["create", "secret", "generic", name, "--from-literal=key=value"])?;
    }
    let listener = json!({"name": "apps", "port": 9093, "type": "internal", "tls": true, "authentication": {"type": "scram-sha-512"}});
    create(lab, json!({}), json!({"listeners": [listener]}), &[])?;
    apply(lab, "KafkaUser", "workers", json!({"cluster": "c", "authentication": {"type": "scram-sha-512"}}))?;

    // Neither gets a pod: the cluster is stopped, and the link's Secret lacks its label.
    let bucket = json!({"url": "s3://records", "endpoint": "http://127.0.0.1:1", "credentials": {"secretName": "bucket"}});
    lab.apply(&manifest("stopped", json!({}), json!({"state": "Stopped", "remoteStorage": bucket})))?;
    let login = json!({"type": "plain", "username": "a", "password": {"name": "old-kafka", "key": "key"}});
    let source = json!({"bootstrapServers": "127.0.0.1:1", "authentication": login});
    apply(
        lab,
        "KafkaMirrorLink",
        "in",
        json!({"mode": "OffsetPreserving", "source": source, "target": {"cluster": "c"}}),
    )?;
    lab.wait("okc/stopped", "jsonpath={.status.observedGeneration}=1")?;

    for (secret, owner) in [("bucket", "KafkaCluster"), ("old-kafka", "KafkaMirrorLink 'in'")] {
        name_everywhere(lab, secret)?;
        expect_everywhere(lab, "Ready=False", &["Forbidden", secret, owner])?;
    }
    ensure!(lab.find("secret/app")?.is_none(), "the user has got a password");

    name_everywhere(lab, "shop-db")?;
    expect_everywhere(lab, "Ready=True", &[])?;

    lab.in_namespace(NAMESPACE).install(&["--set", "requireSecretLabel=true"])?;
    expect_everywhere(lab, "Ready=False SecretNotLabelled", &["shop-db"])?;
    lab.kubectl(&["label", "secret/shop-db", "ottla.dev/readable=true"])?;
    expect_everywhere(lab, "Ready=True", &[])
}

/// Names a Secret as a password, in `spec.secrets`, and in a pod template.
fn name_everywhere(lab: &Lab, secret: &str) -> Result<()> {
    let password = json!({"valueFrom": {"secretKeyRef": {"name": secret, "key": "key"}}});
    let authentication = json!({"type": "scram-sha-512", "password": password});
    apply(lab, "KafkaUser", "app", json!({"cluster": "c", "authentication": authentication}))?;

    let listed = json!({"cluster": "c", "user": "workers", "replicas": 0, "secrets": ["workers", secret]});
    apply(lab, "KafkaConnect", "listed", listed)?;

    let template = json!({"spec": {"volumes": [{"name": "keys", "secret": {"secretName": secret}}]}});
    apply(
        lab,
        "KafkaConnect",
        "mounted",
        json!({"cluster": "c", "user": "workers", "replicas": 0, "template": template}),
    )
}

fn expect_everywhere(lab: &Lab, start: &str, parts: &[&str]) -> Result<()> {
    ["oku/app", "okcon/listed", "okcon/mounted"]
        .iter()
        .try_for_each(|resource| expect(lab, resource, start, parts))
}

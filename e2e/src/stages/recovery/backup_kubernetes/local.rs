//! `restore.ifBackupExists` and a topic's `restore` under `ottla up`, which must treat them as the operator does.

use anyhow::{Result, ensure};
use rustix::process::Signal;

use crate::harness::context::Context;
use crate::harness::ottla::up::Up;

pub fn same_fields(context: &Context) -> Result<()> {
    let dir = context.scratch("up")?;
    let bucket = context.scratch("bucket")?;
    let start = |data_dir: &str, restore: &str, topic_fields: &str| {
        let file = dir.join("shop.yaml");
        std::fs::write(&file, manifest(&format!("file://{}", bucket.display()), restore, topic_fields))?;
        Up::start(context, &file, &dir.join(data_dir))
    };
    let conditional = "{ifBackupExists: true}";

    let first_day = start("data", conditional, "config: {retention.ms: -1}")?;
    first_day.ottla(&["produce", "orders"], "a\nb\n")?;
    first_day.ottla(&["backups", "create"], "")?;
    first_day.ottla(&["topics", "delete", "orders", "--yes"], "")?;
    first_day.stop(Signal::TERM)?;

    let refusal =
        start("data", conditional, "restore: {topic: unknown}").err().map(|error| format!("{error:#}"));
    ensure!(
        refusal.as_ref().is_some_and(|text| text.contains("RecoveryPointNotFound")),
        "the refusal is {refusal:?}"
    );

    has_topic(start("data", conditional, "restore: {}")?)?;
    has_topic(start("data", conditional, "")?)?;

    // Only Kafka tells a new data directory that the retention was inherited.
    has_topic(start("rebuilt", conditional, "")?)?;

    let refusal = start("empty", "null", "").err().map(|error| format!("{error:#}"));
    ensure!(
        refusal.as_ref().is_some_and(|text| text.contains("BucketOwnedByOtherCluster")),
        "the refusal of an empty cluster on the backup is {refusal:?}"
    );
    Ok(())
}

/// Checks the records and the restored config, and stops the cluster.
fn has_topic(up: Up) -> Result<()> {
    let records = up.ottla(&["consume", "orders", "--from-beginning", "--exit-at-end"], "")?.stdout;
    ensure!(records == "a\nb\n", "the records are {records:?}");

    let configs = up.ottla(&["configs", "describe", "topic", "orders"], "")?.stdout;
    ensure!(configs.contains("retention.ms"), "the restored retention was reset: {configs}");
    up.stop(Signal::TERM)
}

fn manifest(url: &str, restore: &str, topic_fields: &str) -> String {
    format!(
        "apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {{name: shop}}
spec:
  pools: [{{name: nodes, roles: [broker, controller], replicas: 1, storage: {{size: 1Gi}}}}]
  listeners: [{{name: internal, port: 9092, type: internal}}]
  remoteStorage: {{url: '{url}', backup: true}}
  restore: {restore}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {{name: orders}}
spec: {{cluster: shop, partitions: 1, {topic_fields}}}
"
    )
}

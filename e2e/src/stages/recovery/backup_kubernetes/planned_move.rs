//! A cluster is stopped and restored. Its upload interval is a day, so only requested points have its records.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::MAIN;
use super::manifests::{cluster, wait};
use crate::harness::lab::resources::{apply, patch, records};
use crate::harness::lab::{Lab, text};
use crate::harness::servers::minio::{BUCKET, Minio};

const KEEP_DAILY: &str = "ottla.remote.backup.keep.daily";

/// Creates the cluster with ten records, and pins a point that has them.
pub fn requested_point(lab: &Lab, minio: &Minio) -> Result<()> {
    let mut original = spec(minio, Value::Null);
    original["config"][KEEP_DAILY] = 7.into();
    apply(lab, "KafkaCluster", "main", &original)?;
    lab.wait_ready(MAIN)?;
    lab.wait(MAIN, "condition=BackupReady")?;

    lab.ottla("main", &["topics", "create", "orders", "--partitions=1"], "")?;
    lab.produce("main", "orders", &records(0..10))?;
    lab.kubectl(&["annotate", MAIN, "ottla.dev/backup=first"])?;
    lab.wait(MAIN, "jsonpath={.status.backupRequest.state}=Complete")?;

    let status = lab.get(MAIN)?["status"].take();
    ensure!(status["features"]["ottla.remote.version"]["level"] == 2, "the status is {status}");
    lab.ottla("main", &["backups", "pin", "first", "--point", text(&status, "/backupRequest/point")], "")
        .map(drop)
}

/// Adds ten records, and restores both points.
pub fn stop_and_restore(lab: &Lab, minio: &Minio) -> Result<()> {
    lab.produce("main", "orders", &records(10..20))?;
    patch(lab, MAIN, &json!({"state": "Stopped"}))?;
    wait(lab, MAIN, "Stopped")?;

    let status = lab.get(MAIN)?["status"].take();
    ensure!(status["backupBeforeStop"]["state"] == "Complete", "the status is {status}");

    for (name, restore, count) in [
        ("pinned", json!({"point": "pin:first", "exact": true}), 10),
        ("moved", json!({"takeOver": true}), 20),
    ] {
        let resource = format!("kafkacluster/{name}");
        apply(lab, "KafkaCluster", name, &spec(minio, restore))?;
        lab.wait_ready(&resource)?;

        let restored = lab.consume(name, "orders")?;
        ensure!(restored == records(0..count), "{name} does not have exactly the first {count} records");
        lab.wait(&resource, &format!("jsonpath={{.status.restore.inheritedConfig[0]}}={KEEP_DAILY}"))?;
    }
    Ok(())
}

/// It has the feature level of a manifest that was written for 0.3.0.
fn spec(minio: &Minio, restore: Value) -> Value {
    let mut spec = cluster(minio, 1, restore);
    spec["remoteStorage"]["url"] = format!("s3://{BUCKET}/moving").into();
    spec["config"]["ottla.remote.upload.interval.ms"] = 86_400_000.into();
    spec["features"] = json!({"ottla.remote.version": 1});
    spec
}

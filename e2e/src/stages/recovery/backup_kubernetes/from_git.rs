//! One set of manifests for the first day and for every disaster, and the takeovers that must not happen unasked.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::manifests::{cluster, namespace, stall, wait};
use super::{MAIN, destroy};
use crate::harness::lab::resources::{apply, patch, records};
use crate::harness::lab::{Lab, text};
use crate::harness::servers::minio::{BUCKET, Minio};

const ORDERS: &str = "kafkatopic/orders";

/// Starts on an empty bucket. Returns a recovery point with the first ten records.
pub fn first_day(git: &Lab, minio: &Minio) -> Result<String> {
    sync(git, minio, conditional())?;
    git.wait_ready(MAIN)?;
    wait(git, ORDERS, "Ready")?;

    let status = git.get(MAIN)?["status"].take();
    ensure!(status["restore"].is_null() && !status.to_string().contains("Restore"), "the status is {status}");

    git.produce("main", "orders", &records(0..10))?;
    write_point(git)
}

pub fn rebuilds(git: &Lab, minio: &Minio) -> Result<()> {
    for count in [20, 30] {
        git.produce("main", "orders", &records(count - 10..count))?;
        write_point(git)?;
        destroy(git)?;

        sync(git, minio, conditional())?;
        wait(git, ORDERS, "Restoring")?;
        wait(git, MAIN, "Ready")?;
        wait(git, ORDERS, "Ready")?;
        ensure!(
            git.consume("main", "orders")? == records(0..count),
            "the topic lacks some of {count} records"
        );
        git.wait_reason(MAIN, "Restored", "RestoreComplete")?;
    }
    Ok(())
}

pub fn without_restore(git: &Lab, minio: &Minio) -> Result<()> {
    let empty = &git.in_namespace("empty");
    sync(empty, minio, Value::Null)?;
    empty.wait(MAIN, "condition=Ready=False")?;
    let unready_since = || {
        empty.kubectl(&[
            "get",
            MAIN,
            r#"-o=jsonpath={.status.conditions[?(@.type=="Ready")].lastTransitionTime}"#,
        ])
    };
    let created = unready_since()?;

    let message = stall(empty, MAIN, "BucketOwnedByOtherCluster")?;
    ensure!(message.contains("ifBackupExists"), "the message is: {message}");
    ensure!(unready_since()? == created, "the cluster was ready for a moment");

    wait(empty, ORDERS, "WaitingForBucket")?;
    ensure!(
        !empty.ottla("main", &["topics", "list"], "")?.stdout.contains("orders"),
        "the topic was created"
    );

    if git.context.full() {
        patch(empty, MAIN, &json!({"remoteStorage": {"url": format!("s3://{BUCKET}/empty")}}))?;
        wait(empty, ORDERS, "Ready")?;
    }
    destroy(empty)
}

/// The manifests are applied to a second namespace while the first still runs. Then they name an old point.
pub fn stalls(git: &Lab, minio: &Minio, first_point: &str) -> Result<()> {
    let twin = &git.in_namespace("twin");
    sync(twin, minio, conditional())?;
    stall(twin, MAIN, "BucketInUse")?;
    write_point(git).context("the owner has lost its bucket")?;
    destroy(git)?;

    let old = json!({"ifBackupExists": null, "takeOver": true, "point": first_point, "exact": true});
    patch(twin, MAIN, &json!({"restore": old}))?;
    let message = stall(twin, MAIN, "RecoveryPointSuperseded")?;

    let generation = advised_generation(&message).with_context(|| format!("no generation in: {message}"))?;
    patch(twin, MAIN, &json!({"remoteStorage": {"takeoverGeneration": generation}}))?;
    wait(twin, MAIN, "Ready")?;
    ensure!(twin.consume("main", "orders")? == records(0..10), "the topic is not that of the first point");
    write_point(twin)?;
    destroy(twin)
}

/// The first number after the field's name.
fn advised_generation(message: &str) -> Option<u32> {
    let (_, rest) = message.split_once("takeoverGeneration")?;
    rest.split(|character: char| !character.is_ascii_digit()).find_map(|number| number.parse().ok())
}

fn conditional() -> Value {
    json!({"ifBackupExists": true})
}

/// Creates the namespace and everything in it. No periodic recovery point is written while the stage runs.
fn sync(lab: &Lab, minio: &Minio, restore: Value) -> Result<()> {
    let mut spec = cluster(minio, 1, restore);
    spec["remoteStorage"]["url"] = format!("s3://{BUCKET}/git").into();
    spec["config"]["ottla.remote.upload.interval.ms"] = 3_600_000.into();

    namespace(lab, &lab.namespace)?;
    apply(lab, "KafkaCluster", "main", &spec)?;
    apply(lab, "KafkaTopic", "orders", &json!({"cluster": "main", "partitions": 1}))
}

/// Requests a recovery point, and returns its name.
pub fn write_point(lab: &Lab) -> Result<String> {
    let value = format!("after-{}", text(&lab.get(MAIN)?, "/metadata/resourceVersion"));
    lab.kubectl(&["annotate", "--overwrite", MAIN, &format!("ottla.dev/backup={value}")])?;
    lab.wait(MAIN, &format!("jsonpath={{.status.backupRequest.value}}={value}"))?;
    lab.wait(MAIN, "jsonpath={.status.backupRequest.state}=Complete")?;
    Ok(text(&lab.get(MAIN)?, "/status/backupRequest/point").to_owned())
}

//! Volumes that fill up.

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use crate::harness::lab::cluster::{
    CLUSTER, RECORD_BYTES, create, ensure_contains, ensure_records, expect, follow, produce,
};
use crate::harness::lab::{LIMIT, Lab};
use crate::harness::wait;

const PAGE: &str = "full-disk.md";
/// The share of a volume that is still usable when it is nearly full.
const NEARLY_FULL: f64 = 0.16;

/// A broker's gauge `ottla_log_dir_<name>`.
fn gauge(lab: &Lab, broker: u32, name: &str) -> Result<f64> {
    let path = format!("/api/v1/namespaces/{}/pods/c-nodes-{broker}:9404/proxy/metrics", lab.namespace);
    let metrics = lab.kubectl(&["get", "--raw", &path])?;
    let prefix = format!("ottla_log_dir_{name}{{");
    let line = metrics.lines().find(|line| line.starts_with(&prefix));
    Ok(line
        .and_then(|line| line.rsplit(' ').next())
        .with_context(|| format!("no metric {prefix}"))?
        .parse()?)
}

/// The share of a broker's volume that records can still use.
fn usable(lab: &Lab, broker: u32) -> Result<f64> {
    Ok((gauge(lab, broker, "free_bytes")? - gauge(lab, broker, "reserved_bytes")?)
        / gauge(lab, broker, "total_bytes")?)
}

/// Writes to the topic `hog` until a broker's volume is nearly full.
fn fill_nearly(lab: &Lab, broker: u32) -> Result<()> {
    let total_bytes = gauge(lab, broker, "total_bytes")?;
    wait::until_slowly("the volume to be nearly full", LIMIT, || {
        let before = usable(lab, broker)?;
        let is_grown = gauge(lab, broker, "total_bytes")? > total_bytes;
        if before < NEARLY_FULL || is_grown {
            return Ok(Some(()));
        }
        // Half of the rest, because the file system allocates ahead of a growing file. For the same reason, a write
        // may leave the free space unchanged.
        let bytes = ((before - NEARLY_FULL) / 2.0 + 0.02) * total_bytes;
        produce(lab, bytes as u64 / RECORD_BYTES, "hog")?;
        Ok(None)
    })
}

/// Writes to the topic `hog` until its records are rejected and the volume of one of the brokers is full.
fn fill(lab: &Lab, brokers: &[u32]) -> Result<()> {
    let mut error = None;
    wait::until_slowly("the volume to be full", LIMIT, || {
        error = produce(lab, 25_000, "hog --request-timeout 5s").err();
        let full: f64 = brokers.iter().map(|broker| gauge(lab, *broker, "full")).sum::<Result<_>>()?;
        Ok((error.is_some() && full > 0.0).then_some(()))
    })
    .with_context(|| format!("the producer's error: {error:?}{}", lab.describe()))
}

pub fn one_full(lab: &Lab) -> Result<()> {
    let topics = [("hog", json!({"partitions": 1, "replicas": 1})), ("t", json!({"partitions": 6}))];
    create(lab, json!({"replicas": 3, "storage": {"size": "200Mi"}}), json!({}), &topics)?;
    expect(lab, CLUSTER, "StorageHealthy=True", &[])?;
    produce(lab, 2000, "hog")?;
    let broker = wait::until_slowly("the broker of the large topic", LIMIT, || {
        let shares = (0..3).map(|broker| usable(lab, broker)).collect::<Result<Vec<_>>>()?;
        Ok((0..3).find(|id| shares.iter().any(|other| shares[*id as usize] < other - 0.05)))
    })?;
    let claim = format!("PVC data-c-nodes-{broker}");

    fill_nearly(lab, broker)?;
    expect(lab, CLUSTER, "StorageHealthy=False VolumeNearlyFull", &[&claim])?;
    expect(lab, CLUSTER, "Ready=True", &[])?;
    wait::until_slowly("a warning event that names the PVC", LIMIT, || {
        let events = lab.kubectl(&["events", "--for", CLUSTER, "--types=Warning"])?;
        Ok(events
            .lines()
            .any(|line| line.contains("VolumeNearlyFull") && line.contains(&claim))
            .then_some(()))
    })?;

    fill(lab, &[broker])?;
    expect(lab, CLUSTER, "Stalled=True VolumeFull", &[&claim, "storage.size"])?;
    expect(lab, CLUSTER, "Available=False VolumeFull", &["hog"])?;
    (0..6).try_for_each(|partition| produce(lab, 50, &format!("t -p {partition}")))?;
    lab.wait_ready("kafkatopic/t")?;
    let found = follow(lab, PAGE, "Find the volume", &format!("pod=c-nodes-0 broker={broker}"))?;
    ensure_contains(&found, &[&claim, "VolumeFull", "hog"])?;
    follow(lab, PAGE, "Delete a topic", "topic=hog")?;
    ensure_records(lab, "t", 300)
}

pub fn all_full(lab: &Lab) -> Result<()> {
    let topics = [("hog", json!({"partitions": 3})), ("t", json!({"partitions": 3}))];
    create(lab, json!({"replicas": 3, "storage": {"size": "200Mi"}}), json!({}), &topics)?;
    produce(lab, 10, "t")?;
    fill(lab, &[0, 1, 2])?;
    // Writes stop once two volumes are full; the third is at least nearly full.
    expect(lab, CLUSTER, "Stalled=True VolumeFull", &["data-c-nodes-0", "data-c-nodes-1", "data-c-nodes-2"])?;
    expect(lab, CLUSTER, "Available=False", &["hog"])?;
    follow(lab, PAGE, "Lower a topic's retention", "topic=hog retention=1000")?;
    produce(lab, 10, "t")?;
    ensure_records(lab, "t", 20)
}

pub fn growing(lab: &Lab) -> Result<()> {
    let ensure_size = |size: &str| {
        let claim = lab.get("pvc/data-c-nodes-0")?;
        let sizes =
            [&claim["spec"]["resources"]["requests"]["storage"], &claim["status"]["capacity"]["storage"]];
        ensure!(sizes == [size, size], "the PVC requests and has {sizes:?} instead of {size}");
        Ok(())
    };
    create(lab, json!({"storage": {"size": "100Mi"}}), json!({}), &[("hog", json!({"partitions": 1}))])?;
    let pod = lab.get("pod/c-nodes-0")?["metadata"]["uid"].clone();
    fill(lab, &[0])?;
    expect(lab, CLUSTER, "Stalled=True VolumeFull", &["PVC data-c-nodes-0"])?;
    follow(lab, PAGE, "Enlarge the volumes", "size=160Mi")?;
    ensure_size("160Mi")?;

    fill_nearly(lab, 0)?;
    expect(lab, CLUSTER, "StorageHealthy=False VolumeNearlyFull", &["PVC data-c-nodes-0"])?;
    follow(lab, PAGE, "Let the volumes grow automatically", "size=300Mi")?;
    lab.wait_ready(CLUSTER)?;
    ensure_size("240Mi")?;

    fill_nearly(lab, 0)?;
    lab.wait("pvc/data-c-nodes-0", "jsonpath={.status.capacity.storage}=300Mi")?;
    fill(lab, &[0])?;
    expect(lab, CLUSTER, "Stalled=True VolumeFull", &["PVC data-c-nodes-0", "storage.autoExpand.maxSize"])?;
    ensure!(lab.get("pod/c-nodes-0")?["metadata"]["uid"] == pod, "the broker was restarted");
    ensure_size("300Mi")
}

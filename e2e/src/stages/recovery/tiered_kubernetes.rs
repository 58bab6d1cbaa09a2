//! The stage `tiered-kubernetes`: `spec.remoteStorage`, with MinIO on this host.

use std::net::SocketAddr;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::harness::clients::http;
use crate::harness::context::Context;
use crate::harness::kubernetes::Version;
use crate::harness::lab::bucket::{start_minio, storage};
use crate::harness::lab::resources::{apply, patch, records};
use crate::harness::lab::{Lab, text};
use crate::harness::scenarios::runner;
use crate::harness::servers::minio::{ACCESS_KEY, BUCKET, Minio, SECRET_KEY};
use crate::harness::tally::Tally;
use crate::harness::wait::eventually;

const CLUSTER: &str = "kafkacluster/main";
const TOPIC: &str = "kafkatopic/events";
const BROKER: &str = "pod/main-brokers-0";
const CONDITION: &str = "RemoteStorageReady";

pub fn run(context: &Context) -> Result<Tally> {
    type Step = fn(&Lab, &mut Minio) -> Result<()>;
    let steps: [(&str, Step); 9] = [
        ("wrong credentials and a wrong bucket are named, and a new key restarts no pod", mistakes),
        ("records leave the disk, and the alerts and dashboards have their metrics", records_move),
        ("changes that would strand records are held", holds),
        ("a new broker gets a replica without the remote records", scales),
        ("a rolling restart ends while the store is down", outage),
        ("a cluster that is applied again on its PVCs goes on uploading", applied_again),
        ("on PVCs that name no owner, it reads, and uploads after a takeover", takeover),
        ("the bucket can be removed once no topic is tiered", removal),
        ("a topic and an existing cluster name the next step", addition),
    ];
    runner::in_lab(context, Version::selected()?, |lab, checks| {
        crate::harness::scenarios::installs(lab)?;
        let mut minio = start_minio(lab)?;
        for (name, step) in steps {
            // Each continues from the one before.
            step(lab, &mut minio).context(name).with_context(|| lab.describe())?;
            checks.check(name, Ok(()));
        }
        Ok(())
    })
}

fn mistakes(lab: &Lab, minio: &mut Minio) -> Result<()> {
    apply_cluster(lab, 1, &storage(minio, "mistyped"))?;
    lab.wait_ready(CLUSTER)?;
    lab.wait_reason(CLUSTER, CONDITION, "InvalidBucketCredentials")?;

    let before = container(lab)?;
    for (key, reason) in [
        (SECRET_KEY, "BucketNotFound"),
        ("wrong", "InvalidBucketCredentials"),
        (SECRET_KEY, "BucketNotFound"),
    ] {
        let data = json!({"AWS_ACCESS_KEY_ID": ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": key});
        let secret =
            json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "keys"}, "stringData": data});
        lab.apply(&secret.to_string())?;
        // A change of the pod makes the kubelet update its files now, and not within a minute.
        lab.kubectl(&["annotate", "--overwrite", BROKER, &format!("example.com/expected={reason}")])?;
        lab.wait_reason(CLUSTER, CONDITION, reason)?;
    }

    ensure!(container(lab)? == before, "the broker was restarted");
    apply_cluster(lab, 1, &storage(minio, BUCKET))?;
    lab.wait_ready(CLUSTER)?;
    lab.wait_reason(CLUSTER, CONDITION, "AsWanted")
}

fn records_move(lab: &Lab, _: &mut Minio) -> Result<()> {
    let config = json!({"remote.storage.enable": true, "local.retention.ms": 1000});
    apply(
        lab,
        "KafkaTopic",
        "events",
        &json!({"cluster": "main", "partitions": 1, "replicas": 1, "config": config}),
    )?;
    lab.wait_ready(TOPIC)?;
    lab.produce("main", "events", &records(0..1000))?;
    are_remote(lab, 1000)?;

    let metrics =
        http::get(SocketAddr::new(text(&lab.get(BROKER)?, "/status/podIP").parse()?, 9404), "/metrics")?;
    for file in ["rules/alerts.yaml", "dashboards/cluster.json", "dashboards/topics.json"] {
        for rest in std::fs::read_to_string(format!("{}/{file}", lab.chart()))?.split("ottla_remote_").skip(1)
        {
            let name = rest.split('{').next().unwrap_or_default();
            ensure!(
                metrics.contains(&format!("\nottla_remote_{name}{{")),
                "{file} needs ottla_remote_{name}"
            );
        }
    }
    Ok(())
}

fn holds(lab: &Lab, minio: &mut Minio) -> Result<()> {
    let before = container(lab)?;
    let cluster = lab.get(CLUSTER)?;
    let (repository, _) = text(&cluster, "/status/image").rsplit_once(':').context("the image has no tag")?;
    for change in [
        json!({"remoteStorage": null}),
        json!({"remoteStorage": storage(minio, "other")}),
        json!({"image": format!("{repository}:0.2.0")}),
        json!({"remoteStorage": null, "features": {"ottla.remote.version": 0}}),
    ] {
        patch(lab, CLUSTER, &change)?;
        lab.wait_reason(CLUSTER, "SpecReady", "RemoteStorageInUse")?;
        if change.get("features").is_some() {
            lab.wait_reason(CLUSTER, "FeaturesReady", "FeatureRefused")?;
        }
        patch(
            lab,
            CLUSTER,
            &json!({"remoteStorage": storage(minio, BUCKET), "image": null, "features": null}),
        )?;
        lab.wait_ready(CLUSTER)?;
    }

    for (value, reason) in [(None, "NotPossible"), (Some(true), "Ready")] {
        patch(lab, TOPIC, &json!({"config": {"remote.storage.enable": value}}))?;
        lab.wait_reason(TOPIC, "Ready", reason)?;
    }

    ensure!(container(lab)? == before, "the broker was restarted");
    are_remote(lab, 1000)
}

fn scales(lab: &Lab, minio: &mut Minio) -> Result<()> {
    apply_cluster(lab, 2, &storage(minio, BUCKET))?;
    lab.wait_ready(CLUSTER)?;
    patch(lab, TOPIC, &json!({"replicas": 2}))?;
    lab.wait(TOPIC, "jsonpath={.status.replicas}=2")?;
    lab.wait_ready(CLUSTER)?;
    are_remote(lab, 1000)
}

fn outage(lab: &Lab, minio: &mut Minio) -> Result<()> {
    minio.stop()?;
    lab.produce("main", "events", &records(1000..2000))?;
    lab.wait_reason(CLUSTER, CONDITION, "BucketUnreachable")?;
    let before = container(lab)?;
    patch(lab, CLUSTER, &json!({"config": {"ottla.remote.delete.delay.ms": 3_600_000}}))?;
    lab.wait_ready(CLUSTER)?;
    ensure!(container(lab)? != before, "the broker was not restarted");
    minio.restart()?;
    lab.wait_reason(CLUSTER, CONDITION, "AsWanted")?;
    are_remote(lab, 2000)
}

fn applied_again(lab: &Lab, minio: &mut Minio) -> Result<()> {
    lab.kubectl(&["delete", CLUSTER, "--cascade=foreground"])?;
    apply_cluster(lab, 2, &storage(minio, BUCKET))?;
    lab.wait_ready(CLUSTER)?;
    lab.wait_reason(CLUSTER, CONDITION, "AsWanted")?;
    lab.produce("main", "events", &records(2000..3000))?;
    are_remote(lab, 3000)
}

fn takeover(lab: &Lab, minio: &mut Minio) -> Result<()> {
    lab.kubectl(&["delete", CLUSTER, "--cascade=foreground"])?;
    // PVCs that were created again for the same volumes lack this, and so do those that an operator of 0.4.0 left.
    lab.kubectl(&["annotate", "pvc", "--all", "ottla.dev/bucket-owner-"])?;
    apply_cluster(lab, 2, &storage(minio, BUCKET))?;
    lab.wait_ready(CLUSTER)?;
    lab.wait_reason(CLUSTER, CONDITION, "BucketOwnedByOtherCluster")?;
    lab.produce("main", "events", &records(3000..4000))?;
    ensure!(lab.consume("main", "events")? == records(0..4000), "the reader has other records");
    patch(lab, CLUSTER, &json!({"remoteStorage": {"takeoverGeneration": 2}}))?;
    lab.wait_ready(CLUSTER)?;
    lab.wait_reason(CLUSTER, CONDITION, "AsWanted")?;
    are_remote(lab, 4000)
}

fn removal(lab: &Lab, _: &mut Minio) -> Result<()> {
    patch(
        lab,
        TOPIC,
        &json!({"config": {"remote.storage.enable": false, "remote.log.delete.on.disable": true}}),
    )?;
    patch(lab, CLUSTER, &json!({"remoteStorage": null, "features": {"ottla.remote.version": 0}}))?;
    lab.wait_ready(CLUSTER)?;
    let status = lab.get(CLUSTER)?["status"].to_string();
    ensure!(!status.contains(CONDITION) && !status.contains("remoteLocation"), "the status is {status}");
    Ok(())
}

fn addition(lab: &Lab, minio: &mut Minio) -> Result<()> {
    patch(
        lab,
        TOPIC,
        &json!({"config": {"remote.storage.enable": true, "remote.log.delete.on.disable": null}}),
    )?;
    lab.wait_reason(TOPIC, "Ready", "RemoteStorageNotEnabled")?;
    patch(
        lab,
        CLUSTER,
        &json!({"remoteStorage": storage(minio, &format!("{BUCKET}/again")), "features": null}),
    )?;
    lab.wait_ready(CLUSTER)?;
    lab.wait_reason(CLUSTER, CONDITION, "RemoteStorageNotEnabled")?;
    patch(lab, CLUSTER, &json!({"features": {"ottla.remote.version": 1}}))?;
    lab.wait_ready(TOPIC)?;
    lab.produce("main", "events", &records(0..10))?;
    are_remote(lab, 10)
}

/// The controller has a pod of its own, because it needs the URL but gets no credentials.
fn apply_cluster(lab: &Lab, brokers: u32, storage: &Value) -> Result<()> {
    let spec = json!({
        "pools": [
            {"name": "brokers", "roles": ["broker"], "replicas": brokers, "storage": {"size": "1Gi"}},
            {"name": "voters", "roles": ["controller"], "replicas": 1, "firstNodeId": 100, "storage": {"size": "1Gi"}},
        ],
        "listeners": [
            {"name": "internal", "port": 9092, "type": "internal"},
            {"name": "external", "port": 9094, "type": "nodeport", "allowAnonymous": true},
        ],
        "config": {"log.initial.task.delay.ms": 0, "log.retention.check.interval.ms": 1000},
        "changes": {"allowUnavailable": true},
        "remoteStorage": storage,
    });
    apply(lab, "KafkaCluster", "main", &spec)
}

/// The ID of the first broker's container, which changes with every restart.
fn container(lab: &Lab) -> Result<String> {
    lab.kubectl(&["get", BROKER, "-o=jsonpath={.status.containerStatuses[*].containerID}"])
}

/// Waits until nothing is local, and checks that a consumer gets exactly the first `count` records.
fn are_remote(lab: &Lab, count: u32) -> Result<()> {
    eventually("the records to leave the disk", || {
        let topics: Value = serde_json::from_str(
            &lab.ottla("main", &["topics", "describe", "events", "-o=json"], "")?.stdout,
        )?;
        let sizes = &topics["items"][0]["tiered"];
        ensure!(sizes["localBytes"] == 0 && sizes["remoteBytes"].as_u64() > Some(0), "the sizes are {sizes}");
        Ok(())
    })?;
    let read = lab.consume("main", "events")?;
    ensure!(read == records(0..count), "a consumer got {} records instead of {count}", read.len());
    Ok(())
}

//! Replicas that are copied: for a scale-down, for balance, and to a volume that replaces a lost one.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::harness::lab::cluster::{
    CLUSTER, FIRST_POD, create, ensure_contains, ensure_records, expect, manifest, ottla, produce,
};
use crate::harness::lab::{Lab, text};
use crate::harness::process;

/// One controller, and brokers from ID 0 whose volumes can be expanded.
fn spec(brokers: u32, rebalance: &str) -> Value {
    json!({
        "pools": [
            {"name": "nodes", "roles": ["broker"], "replicas": brokers, "storage": expandable()},
            {"name": "quorum", "roles": ["controller"], "replicas": 1, "firstNodeId": 100, "storage": {"size": "100Mi"}},
        ],
        "config": {"default.replication.factor": 1, "min.insync.replicas": 1},
        "rebalance": {"mode": rebalance},
    })
}

fn expandable() -> Value {
    json!({"size": "100Mi", "autoExpand": {"maxSize": "1Gi"}})
}

fn capacity(lab: &Lab, pvc: &str) -> Result<String> {
    Ok(text(&lab.get(pvc)?, "/status/capacity/storage").to_owned())
}

pub fn expanded_first(lab: &Lab) -> Result<()> {
    lab.kubectl(&["create", "quota", "storage", "--hard=requests.storage=300Mi"])?;
    let topic = ("t", json!({"partitions": 2, "replicas": 1}));
    create(lab, json!({}), spec(2, "OnScale"), &[topic])?;
    let write =
        |count| (0..2).try_for_each(|partition| produce(lab, count, &format!("t -z none -p {partition}")));
    write(4000)?;

    lab.apply(&manifest("c", json!({}), spec(1, "OnScale")))?;
    expect(
        lab,
        CLUSTER,
        "Stalled=True Refused",
        &["exceeded quota", "no replica is copied until PVC data-c-nodes-0"],
    )?;
    ensure_contains(text(&lab.get(CLUSTER)?, "/status/plan/withoutRestart/0"), &["data-c-nodes-0 grows to"])?;
    write(1)?;
    expect(lab, CLUSTER, "Available=True", &[])?;

    lab.kubectl(&["delete", "quota", "storage"])?;
    lab.wait("pod/c-nodes-1", "delete")?;
    lab.wait_ready(CLUSTER)?;
    ensure!(capacity(lab, "pvc/data-c-nodes-0")? != "100Mi", "the volume was not expanded");
    let warnings = lab.kubectl(&["events", "--for", CLUSTER, "--types=Warning"])?;
    ensure!(!warnings.contains("VolumeFull"), "a volume was full:\n{warnings}");
    ensure_records(lab, "t", 8002)
}

pub fn remembered(lab: &Lab) -> Result<()> {
    create(lab, json!({}), spec(2, "Off"), &[])?;
    ottla(lab, FIRST_POD, "topics create t --replica-assignment 0,0,0,0,0,0,0,0")?;
    lab.apply(&manifest("c", json!({}), spec(2, "Always")))?;
    lab.wait(CLUSTER, "jsonpath={.status.balancingHistory.cooldowns[0].topic}=t")?;
    lab.wait_ready(CLUSTER)?;

    // A copy for traffic needs 30 minutes of measurements, so the scenario records two itself. One has expired.
    let mut history = lab.get(CLUSTER)?["status"]["balancingHistory"].take();
    let recent = json!({"bytes": 1000, "until": history["cooldowns"][0]["until"]});
    let expired = json!({"bytes": 2000, "until": "2020-01-01T00:00:00Z"});
    let patch = json!({"status": {"balancingHistory": {"trafficCopies": [expired, recent]}}}).to_string();
    lab.scale_operator(0)?;
    let patched = lab.kubectl(&["patch", CLUSTER, "--subresource=status", "--type=merge", "-p", &patch]);
    lab.scale_operator(1)?;
    patched?;

    lab.wait(CLUSTER, "jsonpath={.status.balancingHistory.trafficCopies[0].bytes}=1000")?;
    history["trafficCopies"] = json!([recent]);
    let resumed = &lab.get(CLUSTER)?["status"]["balancingHistory"];
    ensure!(*resumed == history, "the history is {resumed} instead of {history}");
    Ok(())
}

pub fn replaced(lab: &Lab) -> Result<()> {
    let mut storage = expandable();
    storage["autoReplace"] = json!({"afterSeconds": 10});
    let apart = json!({
        "maxSkew": 1,
        "topologyKey": "kubernetes.io/hostname",
        "whenUnsatisfiable": "DoNotSchedule",
        "labelSelector": {"matchLabels": {"ottla.dev/cluster": "c"}},
    });
    let pool = json!({"replicas": 3, "storage": storage, "template": {"spec": {"topologySpreadConstraints": [apart]}}});
    create(lab, pool, json!({}), &[("t", json!({"partitions": 1}))])?;

    // The volumes have grown, and hold more than fits on a new one.
    for id in 0..3 {
        let pvc = format!("pvc/data-c-nodes-{id}");
        lab.kubectl(&[
            "patch",
            &pvc,
            "-p",
            r#"{"spec": {"resources": {"requests": {"storage": "250Mi"}}}}"#,
        ])?;
        lab.wait(&pvc, "jsonpath={.status.capacity.storage}=250Mi")?;
    }
    produce(lab, 11_000, "t -z none")?;

    let (id, machine) = broker_apart_from_operator(lab)?;
    ottla(lab, FIRST_POD, &format!("topics create only-here --replica-assignment {id}"))?;
    lab.kubernetes.node(&machine).stop()?;
    let while_stopped = replace(lab, id, &machine);
    lab.kubernetes.node(&machine).start()?;
    while_stopped?;
    ensure_records(lab, "t", 11_000)
}

/// A machine returns under its name with an empty disk, as after a repair.
pub fn wiped(lab: &Lab) -> Result<()> {
    let storage = json!({"size": "500Mi", "autoReplace": {"afterSeconds": 10}});
    create(lab, json!({"replicas": 3, "storage": storage}), json!({}), &[("t", json!({"partitions": 1}))])?;
    produce(lab, 10, "t")?;

    let (id, machine) = broker_apart_from_operator(lab)?;
    let pvc = format!("pvc/data-c-nodes-{id}");
    let before = lab.get(&pvc)?;
    let volume = lab.get(&format!("pv/{}", text(&before, "/spec/volumeName")))?;
    let disk = Path::new(text(&volume, "/spec/local/path")).file_name().context("the volume has no path")?;
    let image = lab.kubernetes.node(&machine).disks().join(disk);

    lab.kubernetes.node(&machine).stop()?;
    let formatted = process::run(
        "mkfs.xfs",
        Command::new("mkfs.xfs").args(["-q", "-f", "-K"]).arg(image),
        Duration::from_secs(60),
    );
    lab.kubernetes.node(&machine).start()?;
    formatted?.success("format the disk")?;

    lab.wait(CLUSTER, &format!("jsonpath={{.status.lostVolumes[0].machine}}={machine}"))?;
    lab.wait_ready(CLUSTER)?;
    ensure!(lab.get(&pvc)?["metadata"]["uid"] != before["metadata"]["uid"], "the PVC was not replaced");
    expect(lab, CLUSTER, "ReplicasSpread=True", &[])?;
    ensure_records(lab, "t", 10)
}

/// The ID and the machine of a broker that neither the operator nor the scenario's clients depend on.
fn broker_apart_from_operator(lab: &Lab) -> Result<(u32, String)> {
    let operator = lab.operator()?;
    let pods = [lab.get("pod/c-nodes-1")?, lab.get("pod/c-nodes-2")?];
    let mut machines = (1..).zip(pods.iter().map(|pod| text(pod, "/spec/nodeName").to_owned()));
    machines
        .find(|(_, machine)| machine != text(&operator, "/spec/nodeName"))
        .context("the brokers share a machine")
}

fn replace(lab: &Lab, id: u32, machine: &str) -> Result<()> {
    let pvc = format!("pvc/data-c-nodes-{id}");
    let uid = lab.get(&pvc)?["metadata"]["uid"].take();
    lab.kubectl(&["delete", "node", machine])?;
    lab.wait(CLUSTER, &format!("jsonpath={{.status.lostVolumes[0].machine}}={machine}"))?;
    expect(lab, CLUSTER, "Stalled=True VolumeLost", &["only-here-0", machine])?;
    ensure!(lab.get(&pvc)?["metadata"]["uid"] == uid, "the only replica of a partition was deleted");

    ottla(lab, FIRST_POD, "topics delete only-here --yes")?;
    lab.wait_ready(CLUSTER)?;
    expect(lab, CLUSTER, "ReplicasInSync=True", &[])?;
    ensure!(lab.get(&pvc)?["metadata"]["uid"] != uid, "the PVC was not replaced");

    let events = lab.kubectl(&["events", "--for", CLUSTER])?;
    ensure!(!events.contains("VolumeFull"), "the new volume was full:\n{events}");
    ensure_contains(&events, &["VolumeReplaced", "VolumeExpanded"])
}

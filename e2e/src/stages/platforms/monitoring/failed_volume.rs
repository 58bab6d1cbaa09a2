//! A broker's second volume fails under it.

use std::process::Command;

use anyhow::{Context as _, Result, ensure};

use super::scrape;
use crate::harness::lab::{LIMIT, Lab};
use crate::harness::{process, wait};

pub const ALERT: &str = "OfflineLogDirectoryCount";
const PVC: &str = "data1-c-nodes-0";

const MANIFEST: &str = "
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: c}
spec:
  pools: [{name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi, volumes: 2}}]
  listeners:
  - {name: internal, port: 9092, type: internal}
  - {name: external, port: 9094, type: nodeport, allowAnonymous: true}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: t}
spec: {cluster: c, partitions: 2}
";

pub fn is_reported(lab: &Lab) -> Result<()> {
    // The alert needs only the operator's series.
    let prometheus = scrape::start(lab)?;
    lab.apply(MANIFEST)?;
    ["kafkacluster/c", "kafkatopic/t"].iter().try_for_each(|resource| lab.wait_ready(resource))?;
    // Each volume has one of the partitions.
    let produce = || {
        ["0", "1"].iter().try_for_each(|partition| {
            lab.ottla("c", &["produce", "t", "--partition", partition, "--request-timeout", "3s"], "record\n")
                .map(drop)
        })
    };
    produce()?;
    let volume =
        format!("/proc/{}/root/var/lib/ottla-1", lab.process(&lab.get("pod/c-nodes-0")?, "broker")?.pid());
    process::run("xfs_io", Command::new("xfs_io").args(["-x", "-c", "shutdown", &volume]), LIMIT)?
        .success("xfs_io")?;
    ensure!(produce().is_err(), "the failed volume accepted a record");

    lab.wait("kafkacluster/c", r#"jsonpath={.status.conditions[?(@.type=="Stalled")].reason}=VolumeFailed"#)?;
    let labels = format!(
        r#"namespace="{}", kafka_cluster="c", pod="c-nodes-0", persistentvolumeclaim="{PVC}""#,
        lab.namespace
    );
    prometheus.wait(&format!(r#"ALERTS{{alertname="{ALERT}", alertstate="firing", {labels}}}"#))?;
    // The kubelet has tried to restart the container by now.
    wait::until_slowly("the restart to fail", LIMIT, || {
        Ok(lab.get("pod/c-nodes-0")?.pointer("/status/containerStatuses/0/state/waiting").map(drop))
    })?;
    let status = lab.get("kafkacluster/c")?["status"].take();
    let conditions = status["conditions"].as_array().context("the status has no conditions")?;
    let names_pvc =
        |one: &serde_json::Value| one["type"] == "Stalled" && one["message"].to_string().contains(PVC);
    ensure!(
        conditions.iter().any(names_pvc) && status["failedVolumes"][0]["pvc"] == PVC,
        "the status is {status}"
    );
    Ok(())
}

//! Volumes that are not provisioned, attached, mounted or expanded.

use std::fs;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use crate::harness::lab::cluster::{
    CLUSTER, FIRST_POD, create_topic, ensure_contains, ensure_records, expect, follow, manifest, produce,
};
use crate::harness::lab::{LIMIT, Lab};
use crate::harness::wait;

const PAGE: &str = "volume-problems.md";
const NOT_EXPANDED: &str = "A volume is not expanded";
const CLAIM: &str = "data-c-nodes-0";

fn apply(lab: &Lab, name: &str, size: &str, class: &str) -> Result<()> {
    lab.apply(&manifest(name, json!({"storage": {"size": size, "class": class}}), json!({})))
}

fn create_class(lab: &Lab, name: &str, provisioner: &str, can_expand: bool) -> Result<()> {
    let class = json!({
        "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": name},
        "provisioner": provisioner, "volumeBindingMode": "WaitForFirstConsumer", "allowVolumeExpansion": can_expand,
    });
    lab.apply(&class.to_string())
}

pub fn typos(lab: &Lab) -> Result<()> {
    let expect_missing =
        |class| expect(lab, CLUSTER, "Stalled=True StorageClassNotFound", &[CLAIM, class, "storage.class"]);
    create_class(lab, "fixed", "ottla.dev/e2e-disk", false)?;
    apply(lab, "c", "1Ti", "local-dsik")?;
    expect_missing("local-dsik")?;
    ensure_contains(
        &follow(lab, PAGE, "Find the cause", "")?,
        &["StorageClassNotFound", "Pending", "local-disk"],
    )?;

    // The PVC outlives its cluster, with both typos.
    lab.kubectl(&["delete", CLUSTER, "--cascade=foreground"])?;
    apply(lab, "c", "2Gi", "fxied")?;
    expect_missing("fxied")?;
    apply(lab, "c", "1Gi", "fxied")?;
    follow(lab, PAGE, "The storage class is wrong", "class=fixed")?;
    let claim = lab.get(&format!("pvc/{CLAIM}"))?;
    ensure!(claim["status"]["capacity"]["storage"] == "1Gi", "the PVC has {}", claim["status"]);
    create_topic(lab, "t", json!({}))?;
    produce(lab, 10, "t")?;

    let pod = lab.get("pod/c-nodes-0")?["metadata"]["uid"].clone();
    apply(lab, "c", "2Gi", "fixed")?;
    expect(lab, CLUSTER, "Stalled=True", &[CLAIM, "resize"])?;
    follow(lab, PAGE, NOT_EXPANDED, "size=1Gi")?;
    // What has taken effect cannot be changed.
    for (size, class, error) in [("512Mi", "fixed", "shrink"), ("1Gi", "local-disk", "class")] {
        let refusal =
            apply(lab, "c", size, class).err().with_context(|| format!("{size} of {class} is accepted"))?;
        ensure_contains(&format!("{refusal:#}"), &["is invalid", error])?;
    }
    ensure!(lab.get("pod/c-nodes-0")?["metadata"]["uid"] == pod, "the broker was restarted");
    ensure_records(lab, "t", 10)
}

/// The test Kubernetes has no CSI driver, so this writes the errors of an attacher and a resizer into the objects.
pub fn failing(lab: &Lab) -> Result<()> {
    let path = lab.context.scratch("local-volume")?.join("disk");
    let node = json!({"key": "kubernetes.io/hostname", "operator": "In", "values": ["node-1"]});
    let affinity = json!({"required": {"nodeSelectorTerms": [{"matchExpressions": [node]}]}});
    with_static_volume(lab, "c", json!({"local": {"path": path}, "nodeAffinity": affinity}))?;
    with_static_volume(lab, "d", json!({"csi": {"driver": "absent.ottla.dev", "volumeHandle": "d"}}))?;
    let attachment = wait::until_slowly("a VolumeAttachment", LIMIT, || {
        Ok(lab.kubectl(&["get", "volumeattachments", "-o", "name"])?.lines().next().map(str::to_owned))
    })?;
    patch_status(
        lab,
        &attachment,
        json!({"attached": false, "attachError": {"message": "the disk is in use"}}),
    )?;

    let stalled = "Stalled=True VolumeNotMounted";
    expect(lab, CLUSTER, stalled, &[FIRST_POD, "node-1", "does not exist"])?;
    ensure_contains(&follow(lab, PAGE, "A volume is not mounted", "pod=c-nodes-0")?, &["FailedMount"])?;
    fs::create_dir(&path)?;
    expect(lab, "kafkacluster/d", stalled, &["d-nodes-0", "the disk is in use"])?;
    follow(lab, PAGE, "Wait for a repaired volume", "")?;

    apply(lab, "c", "2Gi", "static-c")?;
    expect(lab, CLUSTER, "Ready=False Resizing", &[CLAIM, "1Gi to 2Gi"])?;
    let error =
        json!({"type": "ControllerResizeError", "status": "True", "message": "the array has no capacity"});
    patch_status(lab, &format!("pvc/{CLAIM}"), json!({"conditions": [error]}))?;
    expect(lab, CLUSTER, "Stalled=True ResizeFailed", &[CLAIM, "the array has no capacity"])?;
    expect(lab, CLUSTER, "Available=True", &[])?;
    follow(lab, PAGE, NOT_EXPANDED, "size=1Gi").map(drop)
}

/// Creates a cluster, and the only volume of its StorageClass. `spec` has the volume's source.
fn with_static_volume(lab: &Lab, cluster: &str, mut spec: Value) -> Result<()> {
    let name = format!("static-{cluster}");
    create_class(lab, &name, "kubernetes.io/no-provisioner", true)?;
    spec["capacity"] = json!({"storage": "1Gi"});
    spec["accessModes"] = json!(["ReadWriteOnce"]);
    spec["storageClassName"] = json!(name);
    let volume =
        json!({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name}, "spec": spec});
    lab.apply(&volume.to_string())?;
    apply(lab, cluster, "1Gi", &name)
}

fn patch_status(lab: &Lab, object: &str, status: Value) -> Result<()> {
    let patch = json!({"status": status}).to_string();
    lab.kubectl(&["patch", object, "--subresource=status", "--type=merge", "-p", &patch]).map(drop)
}

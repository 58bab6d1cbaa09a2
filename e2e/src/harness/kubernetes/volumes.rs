//! The volume provisioner: local PersistentVolumes on loop-mounted files, so that a volume has a real size, belongs to
//! one node, and obeys `fsGroup`. It uses XFS because growing a mounted ext4 needs CAP_SYS_RESOURCE, which test VMs and
//! containers often withhold from root.
//!
//! A PVC gets its volume once the scheduler has chosen a node (`WaitForFirstConsumer`). Expansion is online: first the
//! file, then the filesystem, then the capacity of the PV and of the PVC. A released volume is deleted if its reclaim
//! policy says so.

use std::fs::{self, File};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use serde_json::{Value, json};

use super::instance::Instance;
use super::node::Node;

pub const CLASS: &str = "local-disk";
const PROVISIONER: &str = "ottla.dev/e2e-disk";
const PROVISIONED_BY: &str = "pv.kubernetes.io/provisioned-by";
const LIMIT: Duration = Duration::from_secs(60);
const MIB: u64 = 1 << 20;

/// The default StorageClass.
pub fn storage_class() -> String {
    json!({
        "apiVersion": "storage.k8s.io/v1",
        "kind": "StorageClass",
        "metadata": {
            "name": CLASS,
            "annotations": {"storageclass.kubernetes.io/is-default-class": "true"},
        },
        "provisioner": PROVISIONER,
        "volumeBindingMode": "WaitForFirstConsumer",
        "reclaimPolicy": "Delete",
        "allowVolumeExpansion": true,
    })
    .to_string()
}

/// Provisions, expands and deletes volumes. `objects` holds all current PVCs, PVs and StorageClasses. Failures are
/// logged, and retried at the next call.
pub fn reconcile(instance: &Instance, nodes: &[Node], objects: &[Value]) {
    let volumes: Vec<&Value> = for_kind(objects, "PersistentVolume")
        .filter(|volume| volume["metadata"]["annotations"][PROVISIONED_BY] == PROVISIONER)
        .collect();
    for claim in for_kind(objects, "PersistentVolumeClaim") {
        // A PVC may be bound to a volume that was provisioned for another PVC.
        let name = claim["spec"]["volumeName"].as_str().map_or_else(|| volume_name(claim), str::to_owned);
        let result = match volumes.iter().find(|volume| text(volume, "/metadata/name") == name) {
            Some(volume) => grow(instance, nodes, claim, volume),
            None => provision(instance, nodes, claim, objects),
        };
        log_failure("PVC", claim, result);
    }
    for volume in volumes {
        let should_delete = text(volume, "/status/phase") == "Released"
            && text(volume, "/spec/persistentVolumeReclaimPolicy") == "Delete"
            && volume["metadata"]["deletionTimestamp"].is_null();
        if should_delete {
            log_failure("volume", volume, delete(instance, nodes, volume));
        }
    }
}

fn log_failure(what: &str, object: &Value, done: Result<()>) {
    if let Err(error) = done {
        eprintln!("{what} {}: {error:#}", text(object, "/metadata/name"));
    }
}

/// Provisions the volume of a pending PVC.
fn provision(instance: &Instance, nodes: &[Node], claim: &Value, objects: &[Value]) -> Result<()> {
    let annotations = &claim["metadata"]["annotations"];
    let is_ours = annotations["volume.kubernetes.io/storage-provisioner"] == PROVISIONER;
    let Some(node_name) = annotations["volume.kubernetes.io/selected-node"].as_str() else { return Ok(()) };
    if !is_ours || !claim["spec"]["volumeName"].is_null() || !claim["metadata"]["deletionTimestamp"].is_null()
    {
        return Ok(());
    }
    let class_name = text(claim, "/spec/storageClassName");
    let class = for_kind(objects, "StorageClass")
        .find(|class| text(class, "/metadata/name") == class_name)
        .with_context(|| format!("no StorageClass {class_name}"))?;
    let node = running(nodes, node_name)?;
    let name = volume_name(claim);
    let bytes = size(text(claim, "/spec/resources/requests/storage"))?;

    let image = node.disks().join(&name);
    if !image.exists() {
        // Use a temporary name until it holds a filesystem, because a node mounts all disks when it starts.
        let temporary = instance.dir().join(&name);
        File::create(&temporary)?.set_len(bytes)?;
        let temporary_text = temporary.display().to_string();
        // mkfs.xfs needs `--unsupported` below 300 MiB.
        node.run("mkfs.xfs", &["-q", "-f", "-K", "--unsupported", &temporary_text])?;
        fs::rename(&temporary, &image)?;
        if let Err(error) = node.mount(&name) {
            fs::remove_file(&image)?;
            return Err(error);
        }
    }
    instance.apply(
        &json!({
            "apiVersion": "v1",
            "kind": "PersistentVolume",
            "metadata": {"name": name, "annotations": {PROVISIONED_BY: PROVISIONER}},
            "spec": {
                "capacity": {"storage": quantity(bytes)},
                "accessModes": claim["spec"]["accessModes"],
                "persistentVolumeReclaimPolicy": class["reclaimPolicy"],
                "storageClassName": class_name,
                "volumeMode": "Filesystem",
                "local": {"path": node.volumes().join(&name)},
                "claimRef": {
                    "apiVersion": "v1",
                    "kind": "PersistentVolumeClaim",
                    "namespace": claim["metadata"]["namespace"],
                    "name": claim["metadata"]["name"],
                    "uid": claim["metadata"]["uid"],
                },
                "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{
                    "key": "kubernetes.io/hostname", "operator": "In", "values": [node_name],
                }]}]}},
            },
        })
        .to_string(),
    )
}

/// Expands the volume of a PVC that requests more than it has.
fn grow(instance: &Instance, nodes: &[Node], claim: &Value, volume: &Value) -> Result<()> {
    let expected = size(text(claim, "/spec/resources/requests/storage"))?;
    let name = text(volume, "/metadata/name");
    if text(claim, "/status/phase") != "Bound" {
        return Ok(());
    }

    if size(text(volume, "/spec/capacity/storage"))? < expected {
        let node = running(nodes, node_of(volume))?;
        let image = node.disks().join(name);
        let image_text = image.display().to_string();
        File::options().write(true).open(&image)?.set_len(expected)?;

        let found = node
            .run("losetup", &["--list", "--noheadings", "--output", "NAME", "--associated", &image_text])?;
        let device = found.stdout.trim();
        if device.is_empty() {
            bail!("{image_text} is not mounted");
        }

        node.run("losetup", &["--set-capacity", device])?;
        node.run("xfs_growfs", &[&node.volumes().join(name).display().to_string()])?;
        let patch = json!({"spec": {"capacity": {"storage": quantity(expected)}}});
        kubectl(instance, &["patch", "persistentvolume", name, "--type=merge", "-p", &patch.to_string()])?;
    }

    if size(text(claim, "/status/capacity/storage"))? < expected {
        let patch = json!({"status": {
            "capacity": {"storage": quantity(expected)},
            "allocatedResources": null,
            "allocatedResourceStatuses": null,
            "conditions": [],
        }});
        let namespace = text(claim, "/metadata/namespace");
        let name = text(claim, "/metadata/name");
        let patch = patch.to_string();
        let arguments = ["patch", "persistentvolumeclaim", name, "-n", namespace, "--subresource=status"];
        kubectl(instance, &[&arguments[..], &["--type=merge", "-p", &patch]].concat())?;
    }
    Ok(())
}

/// Removes a volume and its disk.
fn delete(instance: &Instance, nodes: &[Node], volume: &Value) -> Result<()> {
    let name = text(volume, "/metadata/name");
    let node = nodes.iter().find(|node| node.name() == node_of(volume)).context("its node is unknown")?;
    let image = node.disks().join(name);
    let target = node.volumes().join(name);
    if node.is_running() && image.exists() {
        node.run("umount", &[&target.display().to_string()])?;
    }

    for removed in [fs::remove_file(&image), fs::remove_dir(&target)] {
        if let Err(error) = removed
            && error.kind() != std::io::ErrorKind::NotFound
        {
            return Err(error.into());
        }
    }

    kubectl(instance, &["delete", "persistentvolume", name, "--wait=false"])
}

fn running<'a>(nodes: &'a [Node], name: &str) -> Result<&'a Node> {
    let node = nodes.iter().find(|node| node.name() == name).with_context(|| format!("no node {name}"))?;
    if !node.is_running() {
        bail!("{name} is stopped");
    }
    Ok(node)
}

fn kubectl(instance: &Instance, arguments: &[&str]) -> Result<()> {
    instance.kubectl(arguments, Stdio::null(), LIMIT)?.success("kubectl").map(drop)
}

/// The name contains the PVC's uid, so that a recreated PVC gets a new volume.
fn volume_name(claim: &Value) -> String {
    format!("pvc-{}", text(claim, "/metadata/uid"))
}

fn node_of(volume: &Value) -> &str {
    text(volume, "/spec/nodeAffinity/required/nodeSelectorTerms/0/matchExpressions/0/values/0")
}

fn for_kind<'a>(objects: &'a [Value], kind: &'static str) -> impl Iterator<Item = &'a Value> {
    objects.iter().filter(move |object| object["kind"] == kind)
}

fn text<'a>(object: &'a Value, pointer: &str) -> &'a str {
    object.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}

/// Parses a Kubernetes quantity into bytes, rounded up to whole MiB.
fn size(quantity: &str) -> Result<u64> {
    let digits = quantity.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(quantity.len());
    let (number, suffix) = quantity.split_at(digits);
    let number: f64 = number.parse().with_context(|| format!("'{quantity}' is not a size"))?;
    let power = |base: u64, exponent: u32| base.pow(exponent) as f64;
    let unit = match suffix {
        "" => 1.0,
        "k" => power(1000, 1),
        "M" => power(1000, 2),
        "G" => power(1000, 3),
        "T" => power(1000, 4),
        "Ki" => power(1024, 1),
        "Mi" => power(1024, 2),
        "Gi" => power(1024, 3),
        "Ti" => power(1024, 4),
        "m" => 0.001,
        _ => bail!("'{quantity}' is not a size"),
    };
    Ok(((number * unit) as u64).div_ceil(MIB) * MIB)
}

/// Formats whole MiB as a Kubernetes quantity.
fn quantity(bytes: u64) -> String {
    format!("{}Mi", bytes / MIB)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_written_as_they_are_read() {
        assert_eq!(size(&quantity(5 * MIB)).unwrap(), 5 * MIB);
    }

    #[test]
    fn sizes_are_read() {
        assert_eq!(size("1Gi").unwrap(), 1 << 30);
        assert_eq!(size("64Mi").unwrap(), 64 * MIB);
        assert_eq!(size("1.5Gi").unwrap(), 1536 * MIB);
        assert_eq!(size("1G").unwrap(), 954 * MIB);
        assert_eq!(size("1073741824").unwrap(), 1 << 30);
        for bad in ["", "Gi", "1Q", "1.2.3Gi"] {
            assert!(size(bad).is_err(), "{bad}");
        }
    }
}

//! Volume expansion, several volumes per broker, and volumes under the wrong cluster, as after a restored backup or a
//! renamed PVC.

use std::collections::BTreeMap;
use std::fs;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::{CLAIM, CLUSTER, POD, delete_cluster, manifest};
use crate::harness::lab::{LIMIT, Lab, NAMESPACE, text};
use crate::harness::wait;

const OTHER: &str = "other";
const OTHER_CLAIM: &str = "data-other-nodes-0";

/// A volume with another cluster's data is bound to a PVC that looks correct. The agent checks the volume itself and
/// refuses it. With the right volume the cluster recovers.
pub fn foreign(lab: &Lab) -> Result<()> {
    let written = lab.consume(CLUSTER, "greetings")?;
    let manifest = manifest(lab)?;
    let cluster = manifest.split("\n---\n").next().context("no document")?;
    lab.apply(&cluster.replace(CLUSTER, OTHER))?;
    lab.wait_ready(&format!("kafkacluster/{OTHER}"))?;
    let other_id = text(&lab.get(&format!("kafkacluster/{OTHER}"))?, "/status/clusterId").to_owned();
    ensure!(!other_id.is_empty(), "the other cluster has no id");
    delete_cluster(lab, OTHER)?;
    delete_cluster(lab, CLUSTER)?;

    let claim = lab.get(&format!("pvc/{CLAIM}"))?;
    let own = release(lab, CLAIM)?;
    let foreign = release(lab, OTHER_CLAIM)?;
    let before = files(&foreign)?;
    bind(lab, &claim, &foreign)?;
    lab.apply(cluster)?;
    wait::until_slowly("the refusal of the volume", LIMIT, || {
        let status = lab.get(&format!("kafkacluster/{CLUSTER}"))?["status"].clone();
        let conditions = status["conditions"].as_array().cloned().unwrap_or_default();
        let names_other_cluster = |one: &Value| {
            one["type"] == "Ready" && one["status"] == "False" && text(one, "/message").contains(&other_id)
        };
        Ok(conditions.iter().any(names_other_cluster).then_some(()))
    })
    .with_context(|| lab.describe())?;
    let after = files(&foreign)?;
    ensure!(before == after, "the foreign volume changed from {before:?} to {after:?}");

    delete_cluster(lab, CLUSTER)?;
    lab.kubectl(&["delete", &format!("pvc/{CLAIM}")])?;
    bind(lab, &claim, &own)?;
    lab.apply(&manifest)?;
    lab.wait_ready(&format!("kafkacluster/{CLUSTER}"))?;
    let read = lab.consume(CLUSTER, "greetings")?;
    ensure!(read == written, "wrote {written:?}, but read back {read:?}");
    Ok(())
}

/// A larger size in the spec expands the volume without a restart.
pub fn expanded(lab: &Lab) -> Result<()> {
    const SIZE: &str = "11Gi";
    let uid = || Ok::<_, anyhow::Error>(text(&lab.get(POD)?, "/metadata/uid").to_owned());
    let pod = uid()?;
    let before = size_bytes(lab)?;
    let change = json!([{"op": "replace", "path": "/spec/pools/0/storage/size", "value": SIZE}]).to_string();
    lab.kubectl(&["patch", &format!("kafkacluster/{CLUSTER}"), "--type=json", "-p", &change])?;
    lab.wait(&format!("pvc/{CLAIM}"), &format!("jsonpath={{.status.capacity.storage}}={SIZE}"))?;

    let after = size_bytes(lab)?;
    ensure!(after > before, "the file system had {before} bytes and now has {after}");
    lab.wait_ready(&format!("kafkacluster/{CLUSTER}"))?;
    ensure!(uid()? == pod, "the pod was restarted");
    Ok(())
}

/// One of a broker's two volumes holds all the data. With `rebalance.mode: Always` the status announces a move, the other
/// volume gets half, and a restarted pod finds the data there.
pub fn levelled(lab: &Lab) -> Result<()> {
    const NAME: &str = "twofold";
    let resource = format!("kafkacluster/{NAME}");
    let manifest = manifest(lab)?.replace(CLUSTER, NAME);
    let cluster = manifest.split("\n---\n").next().context("no document")?;
    lab.apply(&(cluster.replace("storage: {", "storage: {volumes: 2, ") + "\n  deletionPolicy: Delete\n"))?;
    lab.wait_ready(&resource)?;
    // New logs go to the volumes in turn.
    for topic in ["a", "b", "c", "d"] {
        lab.ottla(NAME, &["topics", "create", topic, "--partitions", "1"], "")?;
    }
    let written = vec!["x".repeat(1 << 10); 3 << 10];
    let mebibytes = || -> Result<Vec<u64>> {
        let node: Value =
            serde_json::from_str(&lab.ottla(NAME, &["nodes", "describe", "0", "-o", "json"], "")?.stdout)?;
        let dirs =
            node["items"][0]["logDirs"].as_array().with_context(|| format!("no directories in {node}"))?;
        Ok(dirs.iter().filter_map(|dir| Some(dir["bytes"].as_u64()? >> 20)).collect())
    };
    for topic in ["a", "c"] {
        lab.ottla(NAME, &["produce", topic, "--compression", "none"], &(written.join("\n") + "\n"))?;
    }
    ensure!(mebibytes()? == [6, 0], "the volumes have {:?} MiB", mebibytes()?);

    let change = json!({"spec": {"rebalance": {"mode": "Always", "bytesPerSecond": "1Mi"}}}).to_string();
    lab.kubectl(&["patch", &resource, "--type=merge", "-p", &change])?;
    lab.wait(&resource, "jsonpath={.status.plan.moves.bytes}")?;
    lab.wait_ready(&resource)?;
    let throttles = lab.ottla(NAME, &["configs", "describe", "broker", "default"], "")?.stdout;
    ensure!(!throttles.contains("log.dirs.io"), "a throttle is left: {throttles}");
    lab.kubectl(&["delete", &format!("pod/{NAME}-nodes-0")])?;
    wait::until_slowly("the broker to be back", LIMIT, || Ok(mebibytes().ok()))?;
    ensure!(mebibytes()? == [3, 3], "the volumes have {:?} MiB", mebibytes()?);
    for topic in ["a", "c"] {
        ensure!(lab.consume(NAME, topic)? == written, "{topic} has other records");
    }
    delete_cluster(lab, NAME)?;
    lab.wait(&format!("pvc/data1-{NAME}-nodes-0"), "delete")
}

/// Under `deletionPolicy: Delete`, the records survive the deletion of the StatefulSet, but not that of the cluster.
pub fn stateful_set_deleted(lab: &Lab) -> Result<()> {
    const NAME: &str = "disposable";
    let pod = format!("pod/{NAME}-nodes-0");
    let claim = format!("pvc/data-{NAME}-nodes-0");
    let manifest = manifest(lab)?.replace(CLUSTER, NAME);
    let cluster = manifest.split("\n---\n").next().context("no document")?;
    lab.apply(&format!("{cluster}\n  deletionPolicy: Delete\n"))?;
    lab.wait_ready(&format!("kafkacluster/{NAME}"))?;
    let written = ["kept".to_owned()];
    lab.ottla(NAME, &["topics", "create", "t", "--partitions", "1"], "")?;
    lab.produce(NAME, "t", &written)?;

    let uid = |object: &Value| object["metadata"]["uid"].clone();
    let old_pod = uid(&lab.get(&pod)?);
    let old_claim = uid(&lab.get(&claim)?);
    lab.kubectl(&["delete", &format!("statefulset/{NAME}-nodes")])?;
    wait::until_slowly("a new pod", LIMIT, || Ok(lab.find(&pod)?.filter(|pod| uid(pod) != old_pod)))?;
    lab.wait_ready(&pod)?;
    ensure!(uid(&lab.get(&claim)?) == old_claim, "the PVC was deleted with the StatefulSet");
    let read = wait::until_slowly("the broker to be reachable", LIMIT, || Ok(lab.consume(NAME, "t").ok()))?;
    ensure!(read == written, "wrote {written:?}, read back {read:?}");

    delete_cluster(lab, NAME)?;
    lab.wait(&claim, "delete")
}

/// The size of the broker's file system, from its agent's metrics.
fn size_bytes(lab: &Lab) -> Result<f64> {
    let pod = POD.trim_start_matches("pod/");
    let page = format!("/api/v1/namespaces/{NAMESPACE}/pods/{pod}:9405/proxy/metrics");
    let page = lab.kubectl(&["get", "--raw", &page])?;
    let size =
        page.lines().find_map(|line| line.strip_prefix(r#"ottla_agent_volume_size_bytes{volume="data"} "#));
    Ok(size.with_context(|| format!("no size in {page}"))?.parse()?)
}

/// Deletes a PVC and makes its volume available to any other.
fn release(lab: &Lab, claim: &str) -> Result<Value> {
    let name = text(&lab.get(&format!("pvc/{claim}"))?, "/spec/volumeName").to_owned();
    let volume = format!("pv/{name}");
    lab.kubectl(&["patch", &volume, "-p", r#"{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}"#])?;
    lab.kubectl(&["delete", &format!("pvc/{claim}")])?;
    lab.wait(&volume, "jsonpath={.status.phase}=Released")?;
    lab.kubectl(&["patch", &volume, "-p", r#"{"spec":{"claimRef":null}}"#])?;
    lab.get(&volume)
}

/// Creates a copy of the PVC `like` that is bound to `volume`.
fn bind(lab: &Lab, like: &Value, volume: &Value) -> Result<()> {
    let metadata = &like["metadata"];
    let annotations = metadata["annotations"].as_object().into_iter().flatten();
    let ours: BTreeMap<_, _> = annotations.filter(|(name, _)| name.starts_with("ottla.dev/")).collect();
    let claim = json!({
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {
            "name": metadata["name"],
            "namespace": NAMESPACE,
            "labels": metadata["labels"],
            "annotations": ours,
        },
        "spec": {
            "accessModes": like["spec"]["accessModes"],
            "resources": like["spec"]["resources"],
            "storageClassName": like["spec"]["storageClassName"],
            "volumeName": volume["metadata"]["name"],
        },
    });
    lab.apply(&claim.to_string())
}

/// The files of a volume that no pod uses, each with its length and a hash of its content.
fn files(volume: &Value) -> Result<BTreeMap<PathBuf, (usize, u64)>> {
    let path = text(volume, "/spec/local/path").trim_start_matches('/');
    // It is mounted in the namespace of its node alone, where any process of the node sees it.
    let mut roots = fs::read_dir("/proc")?.flatten().map(|process| process.path().join("root").join(path));
    let root = roots.find(|root| root.join("data").exists()).context("the volume is not mounted")?;
    let mut files = BTreeMap::new();
    collect(&root, Path::new(""), &mut files)?;
    ensure!(files.keys().any(|file| file.ends_with("meta.properties")), "there are only {files:?}");
    Ok(files)
}

fn collect(root: &Path, below: &Path, files: &mut BTreeMap<PathBuf, (usize, u64)>) -> Result<()> {
    for entry in fs::read_dir(root.join(below))? {
        let entry = entry?;
        let name = below.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            collect(root, &name, files)?;
        } else {
            let content = fs::read(entry.path())?;
            let mut hasher = DefaultHasher::new();
            content.hash(&mut hasher);
            files.insert(name, (content.len(), hasher.finish()));
        }
    }
    Ok(())
}

//! What can and cannot delete PVCs, and which pods can be evicted together, with Kubernetes' own garbage collector and
//! controllers. Each scenario creates its own clusters. Their pods never become ready, so no broker is involved.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::{LIMIT, ReconciledCluster};
use crate::harness::kubernetes::operator_fixture::NAMESPACE;
use crate::harness::wait;

const PVC: &str = "persistentvolumeclaim";
const PDB: &str = "poddisruptionbudget";

fn pool(name: &str, roles: &[&str], first_node_id: i32, replicas: u32) -> Value {
    json!({"name": name, "roles": roles, "firstNodeId": first_node_id, "replicas": replicas, "storage": {"size": "1Gi"}})
}

fn combined(name: &str, replicas: u32) -> Value {
    pool(name, &["broker", "controller"], 0, replicas)
}

fn uid(object: &Value) -> Value {
    object["metadata"]["uid"].clone()
}

fn owner_kinds(object: &Value) -> Vec<&str> {
    let owners = object["metadata"]["ownerReferences"].as_array().into_iter().flatten();
    owners.filter_map(|owner| owner["kind"].as_str()).collect()
}

impl ReconciledCluster {
    fn apply_cluster(&self, name: &str, policy: &str, pools: &[Value]) -> Result<()> {
        let listeners = json!([{"name": "internal", "port": 9092, "type": "internal"}]);
        let cluster = json!({
            "apiVersion": "ottla.dev/v1alpha1",
            "kind": "KafkaCluster",
            "metadata": {"name": name, "namespace": NAMESPACE},
            "spec": {"deletionPolicy": policy, "pools": pools, "listeners": listeners},
        });
        self.fixture.kubernetes().apply(&cluster.to_string())
    }

    fn patch(&self, kind: &str, name: &str, patch: &Value, options: &[&str]) -> Result<()> {
        let patch = patch.to_string();
        self.fixture
            .kubectl(&[&["patch", kind, name, "--type=merge", "-p", &patch], options].concat())
            .map(drop)
    }

    /// Waits for a pod and marks it `Running`. The StatefulSet controller recreates the PVCs of a `Pending` pod.
    fn run_pod(&self, name: &str) -> Result<Value> {
        let pod = self.wait("pod", name, |pod| pod["metadata"]["deletionTimestamp"].is_null())?;
        self.patch("pod", name, &json!({"status": {"phase": "Running"}}), &["--subresource=status"])?;
        Ok(pod)
    }

    fn wait_owners(&self, claim: &str, kinds: &[&str]) -> Result<Value> {
        self.wait(PVC, claim, |claim| owner_kinds(claim) == kinds)
    }

    /// Waits until the cluster is stalled for this reason, and returns the message.
    fn wait_stalled(&self, cluster: &str, reason: &str) -> Result<String> {
        let message = |cluster: &Value| {
            let mut conditions = cluster["status"]["conditions"].as_array()?.iter();
            let stalled = conditions.find(|one| one["type"] == "Stalled" && one["reason"] == reason)?;
            Some(stalled["message"].as_str()?.to_owned())
        };
        message(&self.wait("kafkacluster", cluster, |cluster| message(cluster).is_some())?)
            .context("no message")
    }

    /// Creates a cluster with one node, and annotates its PVC as if a broker had run on it.
    fn create_with_data(&self, cluster: &str, pool: &str) -> Result<Value> {
        self.apply_cluster(cluster, "Retain", &[combined(pool, 1)])?;
        self.run_pod(&format!("{cluster}-{pool}-0"))?;
        let claim = format!("data-{cluster}-{pool}-0");
        self.fixture.kubectl(&["annotate", PVC, &claim, "ottla.dev/formed=true"])?;
        self.object(PVC, &claim)
    }

    /// Deletes a cluster, and waits until the garbage collector has deleted its dependents.
    fn delete_in_foreground(&self, cluster: &str) -> Result<()> {
        self.fixture.kubectl(&["delete", "kafkacluster", cluster, "--cascade=foreground"])?;
        let selector = format!("--selector=ottla.dev/cluster={cluster}");
        wait::until_slowly("the deletion of the cluster's objects", LIMIT, || {
            Ok(self
                .fixture
                .kubectl(&["get", "statefulset,pod,secret", &selector, "-o", "name"])?
                .is_empty()
                .then_some(()))
        })
    }

    /// Fails if a PVC was deleted, or changed in what the operator could change.
    fn ensure_unchanged(&self, before: &Value) -> Result<()> {
        let now = self.object(PVC, before["metadata"]["name"].as_str().context("no name")?)?;
        let fields = ["uid", "deletionTimestamp", "ownerReferences", "labels", "annotations"];
        let is_same = fields.iter().all(|field| now["metadata"][field] == before["metadata"][field]);
        ensure!(is_same && now["spec"] == before["spec"], "the PVC changed from {before} to {now}");
        Ok(())
    }
}

pub fn stateful_set_deleted(reconciled: &mut ReconciledCluster) -> Result<()> {
    const CLAIM: &str = "data-owned-nodes-0";
    let apply = |policy| reconciled.apply_cluster("owned", policy, &[combined("nodes", 1)]);
    apply("Delete")?;
    reconciled.run_pod("owned-nodes-0")?;
    let claim = reconciled.wait_owners(CLAIM, &["KafkaCluster"])?;
    let options = &claim["metadata"]["annotations"]["argocd.argoproj.io/sync-options"];
    ensure!(options == "Prune=false,Delete=false", "the PVC has the Argo CD sync options {options}");
    for cascade in ["--cascade=background", "--cascade=foreground", "--cascade=orphan"] {
        let before = uid(&reconciled.object("statefulset", "owned-nodes")?);
        reconciled.fixture.kubectl(&["delete", "statefulset", "owned-nodes", cascade, "--wait=false"])?;
        let set = uid(&reconciled.wait("statefulset", "owned-nodes", |set| uid(set) != before)?);
        reconciled.wait("pod", "owned-nodes-0", |pod| pod["metadata"]["ownerReferences"][0]["uid"] == set)?;
        reconciled.run_pod("owned-nodes-0")?;
        reconciled.ensure_unchanged(&claim).context(cascade)?;
    }

    reconciled.fixture.kubectl(&["delete", "kafkacluster", "owned", "--cascade=orphan"])?;
    apply("Delete")?;
    ensure!(
        uid(&reconciled.wait_owners(CLAIM, &["KafkaCluster"])?) == uid(&claim),
        "orphan deletion deleted the PVC"
    );
    apply("Retain")?;
    let claim = reconciled.wait_owners(CLAIM, &[])?;
    reconciled.delete_in_foreground("owned")?;
    reconciled.ensure_unchanged(&claim)?;

    apply("Delete")?;
    reconciled.run_pod("owned-nodes-0")?;
    reconciled.wait_owners(CLAIM, &["KafkaCluster"])?;
    reconciled.delete_in_foreground("owned")?;
    reconciled.wait_gone(PVC, CLAIM)
}

/// Earlier operator versions implement `deletionPolicy: Delete` with the StatefulSet's `whenDeleted: Delete`.
pub fn migrated(reconciled: &mut ReconciledCluster) -> Result<()> {
    const CLAIM: &str = "data-old-nodes-0";
    reconciled.apply_cluster("old", "Retain", &[combined("nodes", 1)])?;
    let pod = reconciled.run_pod("old-nodes-0")?;
    reconciled.fixture.stop_operator()?;
    let downgraded = give_pvc_to_stateful_set(reconciled, CLAIM);
    reconciled.fixture.start_operator()?;
    let before = downgraded?;

    reconciled.wait_owners(CLAIM, &["KafkaCluster"])?;
    reconciled.wait(PVC, CLAIM, |claim| {
        claim["metadata"]["annotations"]["argocd.argoproj.io/sync-options"].is_string()
    })?;
    let set = reconciled.object("statefulset", "old-nodes")?;
    let retention = &set["spec"]["persistentVolumeClaimRetentionPolicy"];
    ensure!(retention["whenDeleted"] == "Retain", "the StatefulSet has {retention}");
    ensure!(set["spec"]["template"] == before["spec"]["template"], "the pod template changed");
    ensure!(uid(&reconciled.object("pod", "old-nodes-0")?) == uid(&pod), "the pod was restarted");
    reconciled.delete_in_foreground("old")?;
    reconciled.wait_gone(PVC, CLAIM)
}

/// Returns the StatefulSet.
fn give_pvc_to_stateful_set(reconciled: &ReconciledCluster, claim: &str) -> Result<Value> {
    reconciled.apply_cluster("old", "Delete", &[combined("nodes", 1)])?;
    reconciled.fixture.kubectl(&["annotate", PVC, claim, "argocd.argoproj.io/sync-options-"])?;
    // The field has to belong to the operator's server-side apply, so the whole spec is applied in its name.
    let mut set = reconciled.object("statefulset", "old-nodes")?;
    set["spec"]["persistentVolumeClaimRetentionPolicy"]["whenDeleted"] = json!("Delete");

    let metadata = &set["metadata"];
    let manifest = json!({
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "metadata": {"name": "old-nodes", "labels": metadata["labels"], "ownerReferences": metadata["ownerReferences"]},
        "spec": set["spec"],
    });

    let file = tempfile::NamedTempFile::new()?;
    std::fs::write(&file, manifest.to_string())?;
    reconciled.fixture.kubectl(&[
        "apply",
        "--server-side",
        "--field-manager=ottla-operator",
        "-f",
        &file.path().to_string_lossy(),
    ])?;
    reconciled.wait_owners(claim, &["StatefulSet"])?;
    Ok(set)
}

pub fn name_collision(reconciled: &mut ReconciledCluster) -> Result<()> {
    const SET: &str = "shop-eu-nodes";
    let claim = reconciled.create_with_data("shop", "eu-nodes")?;
    let set = reconciled.object("statefulset", SET)?;
    let mut larger = combined("nodes", 1);
    larger["storage"]["size"] = json!("5Gi");
    reconciled.apply_cluster("shop-eu", "Delete", &[larger])?;
    let message = reconciled.wait_stalled("shop-eu", "NameTaken")?;
    ensure!(message.contains("belongs to KafkaCluster shop,") && !message.contains("data-"), "{message}");
    ensure!(reconciled.object("statefulset", SET)?["spec"] == set["spec"], "the StatefulSet of shop changed");

    reconciled.delete_in_foreground("shop")?;
    // The objects of `shop` trigger no reconciliation of `shop-eu`, which would otherwise be retried after 10 s.
    reconciled.fixture.kubectl(&["annotate", "kafkacluster", "shop-eu", "example.com/retry=1"])?;
    let message = reconciled.wait_stalled("shop-eu", "ForeignVolume")?;
    ensure!(message.contains("data-shop-eu-nodes-0"), "{message}");
    ensure!(reconciled.find("statefulset", SET)?.is_none(), "shop-eu mounts the PVC of shop");
    reconciled.delete_in_foreground("shop-eu")?;
    reconciled.ensure_unchanged(&claim)
}

pub fn renamed_pool(reconciled: &mut ReconciledCluster) -> Result<()> {
    let claim = reconciled.create_with_data("renamed", "nodes")?;
    reconciled.fixture.kubectl(&["delete", "kafkacluster", "renamed"])?;
    reconciled.apply_cluster("renamed", "Delete", &[combined("main", 1)])?;
    let message = reconciled.wait_stalled("renamed", "OrphanedVolume")?;
    ensure!(message.contains("data-renamed-nodes-0") && message.contains("pool nodes"), "{message}");
    ensure!(reconciled.find("statefulset", "renamed-main")?.is_none(), "the cluster starts without its data");
    reconciled.delete_in_foreground("renamed")?;
    reconciled.ensure_unchanged(&claim)?;

    reconciled.apply_cluster("renamed", "Retain", &[combined("nodes", 1)])?;
    let id = &claim["metadata"]["annotations"]["ottla.dev/cluster-id"];
    reconciled.wait("kafkacluster", "renamed", |cluster| cluster["status"]["clusterId"] == *id)?;
    reconciled.delete_in_foreground("renamed")
}

/// The volume has no driver, so it is never expanded. Kubernetes 1.31 refuses any lower request.
pub fn expansion_lowered(reconciled: &mut ReconciledCluster) -> Result<()> {
    const CLAIM: &str = "data-lowered-nodes-0";
    const VOLUME: &str = "
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: lowered}
provisioner: kubernetes.io/no-provisioner
allowVolumeExpansion: true
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: lowered}
spec:
  storageClassName: lowered
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  csi: {driver: absent.ottla.dev, volumeHandle: lowered}
";
    let apply = |size: &str| {
        let mut pool = combined("nodes", 1);
        pool["storage"] = json!({"size": size, "class": "lowered"});
        reconciled.apply_cluster("lowered", "Delete", &[pool])
    };
    let wait_request = |size: &str| {
        reconciled.wait(PVC, CLAIM, |claim| claim["spec"]["resources"]["requests"]["storage"] == size)
    };
    reconciled.fixture.kubernetes().apply(VOLUME)?;
    apply("1Gi")?;
    let pod = reconciled.run_pod("lowered-nodes-0")?;
    reconciled
        .wait("kafkacluster", "lowered", |cluster| cluster["status"]["pools"][0]["boundSize"] == "1Gi")?;
    apply("3Gi")?;
    wait_request("3Gi")?;

    apply("2Gi")?;
    if reconciled.fixture.kubernetes().version().minor >= 32 {
        wait_request("2Gi")?;
    } else {
        let message = reconciled.wait_stalled("lowered", "Refused")?;
        ensure!(message.contains(CLAIM) && message.contains("Kubernetes 1.32"), "{message}");
    }

    apply("1Gi")?;
    reconciled.wait("kafkacluster", "lowered", |cluster| {
        let mut conditions = cluster["status"]["conditions"].as_array().into_iter().flatten();
        cluster["status"]["observedGeneration"] == cluster["metadata"]["generation"]
            && conditions.all(|one| one["reason"] != "Refused" && one["reason"] != "Resizing")
    })?;
    ensure!(uid(&reconciled.object("pod", "lowered-nodes-0")?) == uid(&pod), "the pod was restarted");
    reconciled.delete_in_foreground("lowered")
}

pub fn mixed_voters(reconciled: &mut ReconciledCluster) -> Result<()> {
    let mut pools = vec![pool("quorum", &["controller"], 100, 1), pool("brokers", &["broker"], 200, 1)];
    reconciled.apply_cluster("mixed", "Retain", &pools)?;
    reconciled.wait(PDB, "mixed-controllers", |_| true)?;
    pools.push(combined("both", 2));
    reconciled.apply_cluster("mixed", "Retain", &pools)?;
    reconciled.wait_gone(PDB, "mixed-controllers")?;

    // Without the operator, pods can be ready although no broker runs.
    let pods = ["mixed-both-0", "mixed-both-1", "mixed-quorum-100", "mixed-brokers-200"];
    pods.iter().try_for_each(|pod| reconciled.wait("pod", pod, |_| true).map(drop))?;
    reconciled.fixture.stop_operator()?;
    let evicted = evict_two_voters(reconciled, &pods).and(reconciled.delete_in_foreground("mixed"));
    reconciled.fixture.start_operator()?;
    evicted
}

fn evict_two_voters(reconciled: &ReconciledCluster, pods: &[&str]) -> Result<()> {
    let ready = json!({"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}});
    for pod in pods {
        // The operator may have just restarted it for the new number of brokers.
        reconciled.run_pod(pod)?;
        reconciled.patch("pod", pod, &ready, &["--subresource=status"])?;
    }

    reconciled.wait(PDB, "mixed", |pdb| pdb["status"]["currentHealthy"] == pods.len())?;
    let evict = |pod: &str| {
        let file = tempfile::NamedTempFile::new()?;
        let eviction = json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}});
        std::fs::write(&file, eviction.to_string())?;
        let path = format!("/api/v1/namespaces/{NAMESPACE}/pods/{pod}/eviction");
        reconciled.fixture.kubectl(&["create", "--raw", &path, "-f", &file.path().to_string_lossy()])
    };
    evict("mixed-quorum-100")?;

    let refusal = evict("mixed-both-0").err().context("two of three voters were evicted")?;
    ensure!(format!("{refusal:#}").contains("disruption budget"), "{refusal:#}");
    Ok(())
}

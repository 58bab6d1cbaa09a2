//! Models of the built-in Kubernetes controllers: StatefulSet, disruption (PDB), PVC protection, Deployment and the
//! garbage collector.

use std::sync::Arc;

use env::Env;
use serde_json::{Value, json};

use crate::call::{DEPLOYMENT, KINDS, Kind, PDB, POD, PVC, SERVICE_ACCOUNT, STATEFUL_SET, Verb};
use crate::harness::Harness;
use crate::object::{
    fields, is_ready, is_terminating, list, name, number, ordinal, ordinals, selects, text, uid,
};
use crate::{pod, worker};

/// Starts the controllers. Each reacts to changes after its own random delay.
pub fn start(harness: &Arc<Harness>) {
    spawn_controller(harness, STATEFUL_SET, stateful_set);
    spawn_controller(harness, PDB, pdb);
    spawn_controller(harness, PVC, pvc);
}

/// Also starts the controllers that only links and deleted resources need.
pub fn start_all(harness: &Arc<Harness>) {
    start(harness);
    spawn_controller(harness, DEPLOYMENT, deployment);
    harness.env.spawn("garbage collector", collect_garbage(Arc::clone(harness)));
}

fn spawn_controller(harness: &Arc<Harness>, kind: Kind, reconcile: fn(&Arc<Harness>, &Value)) {
    let env = &harness.env;
    let harness = Arc::clone(harness);
    env.spawn(kind.plural, async move {
        loop {
            harness.pause(if harness.one_in(20) { 500..3000 } else { 10..300 }).await;
            let change = harness.change();
            harness.all(kind).iter().for_each(|object| reconcile(&harness, object));
            change.await;
        }
    });
}

/// Reconciles a StatefulSet with the policies `Parallel` and `OnDelete` that retains its PVCs.
fn stateful_set(harness: &Arc<Harness>, set: &Value) {
    for pod_name in ordinals(set).map(|id| format!("{}-{id}", name(set))) {
        let templates = list(&set["spec"]["volumeClaimTemplates"]).iter();
        let pvcs = templates.map(|template| (format!("{}-{pod_name}", name(template)), template));
        let waits =
            pvcs.clone().any(|(name, _)| harness.get(PVC, &name).as_deref().is_some_and(is_terminating));
        if harness.get(POD, &pod_name).is_some() || waits {
            continue;
        }

        let pvcs = pvcs.map(|(name, template)| {
            harness.get(PVC, &name).unwrap_or_else(|| harness.create(PVC, &name, template.clone()))
        });
        let log_dirs = pvcs.map(|pvc| format!("/{}", volume_of(&pvc))).collect();
        let template = &set["spec"]["template"];
        let mut pod = json!({
            "metadata": template["metadata"],
            // Only the fields that are read somewhere.
            "spec": {
                "nodeName": format!("node-{}", ordinal(&pod_name)),
                "serviceAccountName": template["spec"]["serviceAccountName"],
                "terminationGracePeriodSeconds": template["spec"]["terminationGracePeriodSeconds"],
                "containers": [{"name": "broker", "image": template["spec"]["containers"][0]["image"]}],
            },
        });
        pod["metadata"]["ownerReferences"] = json!([{"apiVersion": STATEFUL_SET.api_version, "kind": STATEFUL_SET.name, "name": name(set), "uid": uid(set)}]);
        if harness.get(SERVICE_ACCOUNT, text(&pod["spec"]["serviceAccountName"])).is_some() {
            let pod = harness.create(POD, &pod_name, pod);
            harness.env.spawn("pod", pod::run(Arc::clone(harness), pod, log_dirs));
        }
    }

    let pods = pods_of(harness, set);
    for pod in pods.iter().filter(|pod| !is_terminating(pod) && !ordinals(set).contains(&ordinal(name(pod))))
    {
        harness.write(Verb::Delete, POD, name(pod), json!({}));
    }

    let ready_count = pods.iter().filter(|pod| is_ready(pod)).count();
    update_status(harness, STATEFUL_SET, set, json!({"replicas": pods.len(), "readyReplicas": ready_count}));
}

/// Reconciles the Deployment of a link's workers, without a ReplicaSet in between. Old pods stop before new ones start.
fn deployment(harness: &Arc<Harness>, deployment: &Value) {
    let template = &deployment["spec"]["template"];
    let hash = text(&template["metadata"]["annotations"]["ottla.dev/revision"]);
    let pods = pods_of(harness, deployment);

    for pod in pods.iter().filter(|pod| pod["metadata"]["labels"]["pod-template-hash"] != hash) {
        harness.write(Verb::Delete, POD, name(pod), json!({}));
    }
    if pods.len() < number(&deployment["spec"]["replicas"]) as usize {
        let mut pod = template.clone();
        let replica_set = format!("{}-{hash}", name(deployment));
        pod["metadata"]["labels"]["pod-template-hash"] = json!(hash);
        pod["metadata"]["ownerReferences"] = json!([{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": replica_set, "uid": uid(deployment)}]);

        let pod_name = format!("{}-{}", name(deployment), harness.api.lock().history.len());
        let pod = harness.create(POD, &pod_name, pod);
        harness.env.spawn("worker", worker::run(Arc::clone(harness), pod));
    }

    let ready_count = pods.iter().filter(|pod| is_ready(pod)).count();
    update_status(
        harness,
        DEPLOYMENT,
        deployment,
        json!({"replicas": pods.len(), "readyReplicas": ready_count}),
    );
}

/// Deletes the objects whose owners are all gone.
async fn collect_garbage(harness: Arc<Harness>) {
    loop {
        harness.pause(100..1000).await;
        let change = harness.change();
        let uids = harness.api.lock().uids();

        for kind in KINDS {
            for object in harness.all(kind).iter().filter(|object| !is_terminating(object)) {
                let owners = list(&object["metadata"]["ownerReferences"]);
                if !owners.is_empty() && owners.iter().all(|owner| !uids.contains(text(&owner["uid"]))) {
                    harness.write(Verb::Delete, kind, name(object), json!({}));
                }
            }
        }
        change.await;
    }
}

/// Reconciles a PDB with `maxUnavailable`.
fn pdb(harness: &Arc<Harness>, pdb: &Value) {
    let pods = pods_of(harness, pdb);
    let sets = harness.all(STATEFUL_SET).into_iter().filter(|set| pods.iter().any(|pod| selects(set, pod)));
    let expected: usize = sets.map(|set| ordinals(&set).len()).sum();
    let desired = expected.saturating_sub(number(&pdb["spec"]["maxUnavailable"]) as usize);
    let healthy = pods.iter().filter(|pod| is_ready(pod)).count();
    let allowed = if expected == 0 { 0 } else { healthy.saturating_sub(desired) };
    let status = json!({"currentHealthy": healthy, "desiredHealthy": desired, "disruptionsAllowed": allowed});
    update_status(harness, PDB, pdb, status);
}

/// Removes the finalizer `kubernetes.io/pvc-protection` of a deleted PVC once its pod is gone.
fn pvc(harness: &Arc<Harness>, pvc: &Value) {
    if is_terminating(pvc) && harness.get(POD, pod_of(pvc)).is_none() {
        harness.write(Verb::Merge, PVC, name(pvc), json!({"metadata": {"finalizers": null}}));
    }
}

/// The name of the pod that mounts a PVC.
pub fn pod_of(pvc: &Value) -> &str {
    name(pvc).split_once('-').expect("the name of a StatefulSet's PVC").1
}

/// The volume of a PVC: the one that it names, or else a new one of its own.
pub fn volume_of(pvc: &Value) -> &str {
    pvc["spec"]["volumeName"].as_str().unwrap_or(uid(pvc))
}

fn pods_of(harness: &Harness, owner: &Value) -> Vec<Arc<Value>> {
    harness.all(POD).into_iter().filter(|pod| selects(owner, pod)).collect()
}

/// Writes the status if it has changed.
fn update_status(harness: &Harness, kind: Kind, object: &Value, mut status: Value) {
    status["observedGeneration"] = object["metadata"]["generation"].clone();
    if fields(&status).any(|(field, value)| object["status"][field] != *value) {
        harness.write(Verb::MergeStatus, kind, name(object), json!({"status": status}));
    }
}

//! Kubernetes' own controllers: of StatefulSets, of disruption budgets, and the one that keeps claims while pods use them.

use std::sync::Arc;

use env::Env;
use serde_json::{Value, json};

use crate::call::{ACCOUNT, BUDGET, CLAIM, Kind, POD, SET, Verb};
use crate::harness::Lab;
use crate::object::{fields, is_going, is_ready, list, name, number, ordinal, ordinals, selects, text, uid};
use crate::pod;

/// Starts them. Each follows changes with a delay of its own.
pub fn start(lab: &Arc<Lab>) {
    follow(lab, SET, stateful_set);
    follow(lab, BUDGET, budget);
    follow(lab, CLAIM, claim);
}

fn follow(lab: &Arc<Lab>, kind: Kind, look: fn(&Arc<Lab>, &Value)) {
    let (env, lab) = (&lab.env, Arc::clone(lab));
    env.spawn(kind.plural, async move {
        loop {
            lab.pause(if lab.one_in(20) { 500..3000 } else { 10..300 }).await;
            let change = lab.change();
            lab.all(kind).iter().for_each(|object| look(&lab, object));
            change.await;
        }
    });
}

/// One with the policies `Parallel` and `OnDelete`, which retains claims.
fn stateful_set(lab: &Arc<Lab>, set: &Value) {
    for pod_name in ordinals(set).map(|id| format!("{}-{id}", name(set))) {
        let templates = list(&set["spec"]["volumeClaimTemplates"]).iter();
        let claims = templates.map(|template| (format!("{}-{pod_name}", name(template)), template));
        let waits = claims.clone().any(|(name, _)| lab.get(CLAIM, &name).as_deref().is_some_and(is_going));
        if lab.get(POD, &pod_name).is_some() || waits {
            continue;
        }
        let claims = claims.map(|(name, template)| {
            lab.get(CLAIM, &name).unwrap_or_else(|| lab.create(CLAIM, &name, template.clone()))
        });
        let log_dirs = claims.map(|claim| format!("/{}", uid(&claim))).collect();
        let template = &set["spec"]["template"];
        let mut pod = json!({
            "metadata": template["metadata"],
            // No more of the spec than anybody looks at.
            "spec": {
                "nodeName": format!("node-{}", ordinal(&pod_name)),
                "serviceAccountName": template["spec"]["serviceAccountName"],
                "terminationGracePeriodSeconds": template["spec"]["terminationGracePeriodSeconds"],
                "containers": [{"name": "broker", "image": template["spec"]["containers"][0]["image"]}],
            },
        });
        pod["metadata"]["ownerReferences"] =
            json!([{"apiVersion": SET.api_version, "kind": SET.name, "name": name(set), "uid": uid(set)}]);
        if lab.get(ACCOUNT, text(&pod["spec"]["serviceAccountName"])).is_some() {
            let pod = lab.create(POD, &pod_name, pod);
            lab.env.spawn("pod", pod::run(Arc::clone(lab), pod, log_dirs));
        }
    }
    let pods = pods_of(lab, set);
    for pod in pods.iter().filter(|pod| !is_going(pod) && !ordinals(set).contains(&ordinal(name(pod)))) {
        lab.write(Verb::Delete, POD, name(pod), json!({}));
    }
    let ready_count = pods.iter().filter(|pod| is_ready(pod)).count();
    report(lab, SET, set, json!({"replicas": pods.len(), "readyReplicas": ready_count}));
}

/// One with `maxUnavailable`.
fn budget(lab: &Arc<Lab>, budget: &Value) {
    let pods = pods_of(lab, budget);
    let sets = lab.all(SET).into_iter().filter(|set| pods.iter().any(|pod| selects(set, pod)));
    let expected: usize = sets.map(|set| ordinals(&set).len()).sum();
    let desired = expected.saturating_sub(number(&budget["spec"]["maxUnavailable"]) as usize);
    let healthy = pods.iter().filter(|pod| is_ready(pod)).count();
    let allowed = if expected == 0 { 0 } else { healthy.saturating_sub(desired) };
    let status = json!({"currentHealthy": healthy, "desiredHealthy": desired, "disruptionsAllowed": allowed});
    report(lab, BUDGET, budget, status);
}

fn claim(lab: &Arc<Lab>, claim: &Value) {
    let (_, pod) = name(claim).split_once('-').expect("of a StatefulSet");
    if is_going(claim) && lab.get(POD, pod).is_none() {
        lab.write(Verb::Merge, CLAIM, name(claim), json!({"metadata": {"finalizers": null}}));
    }
}

fn pods_of(lab: &Lab, owner: &Value) -> Vec<Arc<Value>> {
    lab.all(POD).into_iter().filter(|pod| selects(owner, pod)).collect()
}

/// Writes a status that says something new.
fn report(lab: &Lab, kind: Kind, object: &Value, mut status: Value) {
    status["observedGeneration"] = object["metadata"]["generation"].clone();
    if fields(&status).any(|(field, value)| object["status"][field] != *value) {
        lab.write(Verb::MergeStatus, kind, name(object), json!({"status": status}));
    }
}

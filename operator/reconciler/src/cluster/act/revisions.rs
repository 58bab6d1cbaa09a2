//! Records on pods and StatefulSets that their newest revision is rolled out. Only dashboards and alerts read that, so a
//! failure is logged and does not affect the cluster's status.

use env::Env;
use kube::api::Patch;
use plan::cluster::Facts;
use plan::{Kind, ObjectExt};
use serde_json::json;

use crate::apply::objects;
use crate::catalog::Key;
use crate::cluster::Worker;
use crate::cluster::write::{merge, params};
use crate::resources::for_kind;

/// Labels the pods. The StatefulSet controller then counts them, which triggers the reconciliation that completes the
/// StatefulSet's status.
pub(super) async fn record<E: Env>(worker: &Worker<E>, key: &Key, facts: &Facts) {
    for change in plan::cluster::revised_pods(facts) {
        log(key, &change.id.name, merge(worker, key, facts, &change).await.err());
    }
    let sets = objects(&worker.context, &key.namespace, &for_kind(Kind::StatefulSet));
    for (set, revision) in plan::cluster::rolled_out_sets(facts) {
        let patch = json!({
            "metadata": {"resourceVersion": set.resource_version()},
            "status": {"currentRevision": revision},
        });
        log(key, set.name(), sets.patch_status(set.name(), &params(), &Patch::Merge(patch)).await.err());
    }
}

fn log(key: &Key, object: &str, error: Option<kube::Error>) {
    // An object that was changed or deleted meanwhile triggers another reconciliation.
    let is_outdated =
        |error: &kube::Error| matches!(error, kube::Error::Api(status) if [404, 409].contains(&status.code));
    if let Some(error) = error.filter(|error| !is_outdated(error)) {
        tracing::warn!(cluster = key.name, object, %error, "failed to record a rolled out revision; retrying");
    }
}

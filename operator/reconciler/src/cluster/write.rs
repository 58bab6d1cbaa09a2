//! Writes to a cluster's Kubernetes objects. Each names the resource version that was observed.

use env::Env;
use kube::api::{DeleteParams, Patch, PatchParams, Preconditions};
use plan::cluster::{Concern, Facts, ObjectChange, Plan, Problem};
use plan::{Kind, Object, ObjectExt, ObjectId, Reason};
use serde_json::json;

use super::Worker;
use crate::apply::{FIELD_MANAGER, objects, to_object};
use crate::catalog::Key;
use crate::resources::for_kind;

/// Applies an object, unless that would terminate pods, and puts the result into `facts`. Returns whether it changed.
pub(super) async fn write<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &mut Facts,
    id: &ObjectId,
    desired: &Object,
) -> kube::Result<bool> {
    let live = facts.objects.get(id);
    if plan::cluster::scales_down(live, desired) {
        tracing::error!(cluster = key.name, object = %id, "skipped a write that would terminate pods without a safety check; this is a bug in the operator, please report it");
        return Ok(false);
    }
    let Some(written) = worker.applied.apply(&worker.context, key, id, desired, live).await? else {
        return Ok(false);
    };

    let has_changed = live.map(Object::resource_version) != Some(written.resource_version());
    if has_changed {
        tracing::info!(cluster = key.name, object = %id, "applied an object");
    }
    facts.objects.insert(id.clone(), written);
    Ok(has_changed)
}

/// Deletes an object without brokers or data, if it is still as it was observed, and removes it from `facts`.
pub(super) async fn remove<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &mut Facts,
    id: &ObjectId,
) -> kube::Result<()> {
    let live = facts.objects.get(id);
    let has_nodes = match live {
        Some(Object::StatefulSet(set)) => set.spec.as_ref().and_then(|spec| spec.replicas) != Some(0),
        _ if plan::cluster::is_disposable(id.kind) => false,
        _ => !matches!(
            id.kind,
            Kind::EndpointSlice | Kind::PodDisruptionBudget | Kind::Certificate | Kind::Deployment
        ),
    };

    let correction = plan::cluster::correction(facts, id);
    if has_nodes && !plan::cluster::is_stale(facts, id) && correction.is_none() {
        let message = "the operator refused its own plan to delete it without a safety check; this is a bug, please report it";
        let status = kube::core::Status { code: 400, message: message.to_owned(), ..Default::default() };
        return Err(kube::Error::Api(status.boxed()));
    }

    let resource_version = live.and_then(|live| live.meta().resource_version.clone());
    let preconditions = Some(Preconditions { resource_version, uid: None });
    let api = objects(&worker.context, &key.namespace, &for_kind(id.kind));
    if correction.is_some_and(|correction| correction.keeps_pods) {
        // The StatefulSet exists until the garbage collector has released its pods.
        let response =
            api.delete(&id.name, &DeleteParams { preconditions, ..DeleteParams::orphan() }).await?;
        tracing::info!(cluster = key.name, object = %id, "deleted an object, and kept its pods");
        match response.left() {
            Some(terminating) => facts.objects.insert(id.clone(), to_object(id.kind, &terminating)?),
            None => facts.objects.remove(id),
        };
        return Ok(());
    }

    api.delete_opt(&id.name, &DeleteParams { preconditions, ..DeleteParams::default() }).await?;
    tracing::info!(cluster = key.name, object = %id, "deleted an object");
    facts.objects.remove(id);
    Ok(())
}

/// Patches an object if it is still as it was observed, and returns the result.
pub(super) async fn merge<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    facts: &Facts,
    change: &ObjectChange,
) -> kube::Result<Object> {
    let id = &change.id;
    let mut patch = change.patch.to_json();
    if let Some(live) = facts.objects.get(id) {
        patch["metadata"]["resourceVersion"] = json!(live.meta().resource_version);
    }
    let api = objects(&worker.context, &key.namespace, &for_kind(id.kind));
    to_object(id.kind, &api.patch(&id.name, &params(), &Patch::Merge(patch)).await?)
}

/// The problem for a failed [`write()`] of one of the plan's objects.
pub(super) fn write_problem(facts: &Facts, plan: &Plan, id: &ObjectId, error: &kube::Error) -> Problem {
    let is_allocated =
        matches!(error, kube::Error::Api(status) if status.message.contains("already allocated"));
    let conflict = is_allocated.then(|| plan::cluster::node_port_conflict(facts, plan, id)).flatten();
    let mut problem = conflict
        .unwrap_or_else(|| problem(&id.to_string(), error).concerning(Concern::for_object(facts, id)));
    if id.kind == Kind::PodDisruptionBudget
        && matches!(problem.reason, Reason::Refused | Reason::FieldConflict)
    {
        problem.message += "; to run without it, set spec.podDisruptionBudget.enabled to false";
    }

    if id.kind == Kind::Route && problem.message.contains("no more than 63 characters") {
        problem.message += "; set shorter hosts in the listener's bootstrap.host and advertised.host";
    }
    problem
}

/// The problem for a failed request, with the API server's message. For a conflict, that names the field and its manager.
pub(super) fn problem(what: &str, error: &kube::Error) -> Problem {
    match error {
        kube::Error::Api(status) => {
            let cause = status.message.trim();
            let (is_stalled, reason, next) = match status.code {
                409 if status.reason == "Conflict" && cause.starts_with("Apply failed") => (
                    true,
                    Reason::FieldConflict,
                    ": revert the change with that field manager, or leave the field to the operator",
                ),
                403 if cause.contains("being terminated") => (false, Reason::NamespaceTerminating, ""),
                422 if cause.contains("storage: Forbidden: field can not be less than previous value") => (
                    true,
                    Reason::Refused,
                    "; lowering a PVC's request needs Kubernetes 1.32 or later: restore the previous storage.size, \
                     or set it to the PVC's capacity",
                ),
                // Server-side apply reports an unknown field as an internal error.
                500 if cause.contains("field not declared in schema") => (
                    true,
                    Reason::Refused,
                    "; the API server does not know this field: remove it from the spec, or upgrade Kubernetes",
                ),
                403 | 422 | 400 => (true, Reason::Refused, ""),
                _ => (false, Reason::ApiServer, ""),
            };
            let message = format!("{what}: {cause}{next}");
            if is_stalled { Problem::stalled(reason, message) } else { Problem::transient(reason, message) }
        }
        error => Problem::transient(Reason::ApiServer, format!("{what}: {error}")),
    }
}

pub(super) fn params() -> PatchParams {
    PatchParams { field_manager: Some(FIELD_MANAGER.to_owned()), ..PatchParams::default() }
}

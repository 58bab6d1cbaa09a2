//! Writes of a resource's finalizer and status. The write of a decision names the version that it is based on, so
//! that it takes no effect on a resource that has changed since.

use std::sync::Arc;

use env::Env;
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};

use super::{Kind, Report, Requeue, Resource};
use crate::apply::{FIELD_MANAGER, replacing, to_value};
use crate::context::Context;
use crate::resources::RawResource;

/// The resource after a write, or the report that has it retried.
pub(crate) type Written<K> = Result<Arc<Resource<K>>, Box<Report<K>>>;

/// Adds the finalizer unless the resource has it.
pub(crate) async fn add_finalizer<E: Env, K: Kind>(
    context: &Context<E>,
    resource: Arc<Resource<K>>,
) -> Written<K> {
    set_finalizer(context, resource, /* is_desired */ true).await
}

/// Records the resource's namespace on it unless it has that record, so that a copy in another namespace is recognized.
pub(crate) async fn record_namespace<E: Env, K: Kind>(
    context: &Context<E>,
    resource: Arc<Resource<K>>,
) -> Written<K> {
    if resource.home_namespace.is_some() {
        return Ok(resource);
    }
    let body =
        json!({"metadata": {"annotations": {(plan::kinds::links::HOME_NAMESPACE): resource.key.namespace}}});
    let outcome = patch(context, &resource, /* is_status */ false, body).await;
    written(resource, outcome)
}

/// Adds or removes the finalizer.
pub(super) async fn set_finalizer<E: Env, K: Kind>(
    context: &Context<E>,
    resource: Arc<Resource<K>>,
    is_desired: bool,
) -> Written<K> {
    if resource.object.has_finalizer == is_desired {
        return Ok(resource);
    }
    let others = resource.finalizers.iter().map(String::as_str).filter(|one| *one != K::FINALIZER);
    let finalizers: Vec<&str> = others.chain(is_desired.then_some(K::FINALIZER)).collect();
    let body = json!({"metadata": {"finalizers": finalizers}});
    let outcome = patch(context, &resource, /* is_status */ false, body).await;
    written(resource, outcome)
}

/// Replaces the status unless it is the same.
pub(crate) async fn set_status<E: Env, K: Kind>(
    context: &Context<E>,
    resource: Arc<Resource<K>>,
    status: &K::Status,
) -> Written<K> {
    if *status == resource.object.status {
        return Ok(resource);
    }
    let outcome = async {
        let status = replacing(&to_value(&resource.object.status)?, to_value(status)?);
        patch(context, &resource, /* is_status */ true, json!({"metadata": {}, "status": status})).await
    };
    let outcome = outcome.await;
    written(resource, outcome)
}

/// Adds a fact about Kafka to the status, even if the resource has changed, because it could not be observed again.
pub(crate) async fn record_in_status<E: Env, K: Kind>(
    context: &Context<E>,
    resource: Arc<Resource<K>>,
    fields: Value,
) -> Written<K> {
    let api = context.namespaced::<RawResource>(&resource.key.namespace, &K::api_resource());
    let params = PatchParams { field_manager: Some(FIELD_MANAGER.to_owned()), ..PatchParams::default() };
    let body = Patch::Merge(json!({"metadata": {"uid": resource.uid}, "status": fields}));

    let outcome = api.patch_status(&resource.key.name, &params, &body).await;
    let newest = written(Arc::clone(&resource), outcome)?;
    if newest.has_same_desired_state(&resource) {
        Ok(newest)
    } else {
        Err(Box::new(Report::unchanged(newest, Requeue::InProgress)))
    }
}

fn written<K: Kind>(resource: Arc<Resource<K>>, outcome: kube::Result<RawResource>) -> Written<K> {
    match outcome {
        Ok(raw) => return Ok(Resource::from_raw(raw).map_or(resource, Arc::new)),
        Err(kube::Error::Api(status)) if matches!(status.code, 404 | 409) => {
            tracing::debug!(kind = K::NAME, %resource, "the resource changed during its reconciliation");
        }
        Err(error) => tracing::warn!(%resource, %error, "failed to write a {}; retrying", K::NAME),
    }
    Err(Box::new(Report::unchanged(resource, Requeue::Failed)))
}

async fn patch<E: Env, K: Kind>(
    context: &Context<E>,
    resource: &Resource<K>,
    is_status: bool,
    mut patch: Value,
) -> kube::Result<RawResource> {
    patch["metadata"]["resourceVersion"] = resource.version.to_string().into();
    patch["metadata"]["uid"] = resource.uid.clone().into();
    let api = context.namespaced::<RawResource>(&resource.key.namespace, &K::api_resource());
    let params = PatchParams { field_manager: Some(FIELD_MANAGER.to_owned()), ..PatchParams::default() };
    let name = &resource.key.name;
    let patch = Patch::Merge(&patch);
    if is_status {
        api.patch_status(name, &params, &patch).await
    } else {
        api.patch(name, &params, &patch).await
    }
}

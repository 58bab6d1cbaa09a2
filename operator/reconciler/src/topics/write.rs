//! What is written of a `KafkaTopic`: its finalizer and its status. Every write names the version that it is about, so
//! that nothing is decided on a resource that has changed since.

use env::Env;
use kube::api::{Patch, PatchParams};
use plan::topics::FINALIZER;
use serde_json::{Value, json};

use super::resource::Resource;
use crate::apply::{FIELD_MANAGER, replacing, to_value};
use crate::context::Context;
use crate::resources::{KafkaTopic, kafka_topics};

/// Makes a resource the owner of its topic, or no longer.
pub(super) async fn set_owner<E: Env>(
    context: &Context<E>,
    resource: &Resource,
    is_owner: bool,
) -> kube::Result<Resource> {
    let others = resource.finalizers.iter().filter(|finalizer| *finalizer != FINALIZER);
    let mut finalizers: Vec<&str> = others.map(String::as_str).collect();
    if is_owner {
        finalizers.push(FINALIZER);
    }
    patch(context, resource, false, json!({"metadata": {"finalizers": finalizers}})).await
}

/// Writes a status in place of the one that the resource has.
pub(super) async fn set_status<E: Env>(
    context: &Context<E>,
    resource: &Resource,
    status: &api::KafkaTopicStatus,
) -> kube::Result<Resource> {
    let status = replacing(&to_value(&resource.topic.status)?, to_value(status)?);
    patch(context, resource, true, json!({"metadata": {}, "status": status})).await
}

async fn patch<E: Env>(
    context: &Context<E>,
    resource: &Resource,
    is_status: bool,
    mut patch: Value,
) -> kube::Result<Resource> {
    patch["metadata"]["resourceVersion"] = resource.version.to_string().into();
    patch["metadata"]["uid"] = resource.uid.clone().into();
    let api = context.namespaced::<KafkaTopic>(&resource.key.namespace, &kafka_topics());
    let params = PatchParams { field_manager: Some(FIELD_MANAGER.to_owned()), ..PatchParams::default() };
    let (name, patch) = (&resource.key.name, Patch::Merge(&patch));
    let written = match is_status {
        true => api.patch_status(name, &params, &patch).await?,
        false => api.patch(name, &params, &patch).await?,
    };
    Ok(Resource::of(written).unwrap_or_else(|| resource.clone()))
}

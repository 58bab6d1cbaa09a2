//! Reads and writes the Kubernetes objects of a link.

use api::kafka_mirror_link::Side;
use env::Env;
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use kube::api::{ApiResource, DeleteParams, DynamicObject, ListParams, ObjectMeta, Preconditions};
use plan::Reason;
use plan::kinds::links::{Files, WorkerObjects};
use plan::objects::labels::LINK;
use plan::objects::verdict::Verdict;
use plan::{Kind, Object, ObjectExt};
use serde_json::Value;

use super::Resource;
use crate::apply::{enforce, objects, to_object, to_value};
use crate::catalog::Key;
use crate::context::Context;
use crate::managed::visible;
use crate::resources::{for_kind, own};

pub(super) fn kafka_users() -> ApiResource {
    own("KafkaUser", "kafkausers")
}

pub(super) async fn get(api: &Api<DynamicObject>, name: &str) -> kube::Result<Option<Value>> {
    api.get_opt(name).await?.as_ref().map(to_value).transpose()
}

/// Deletes exactly this object, unless it is being deleted already.
pub(crate) async fn delete(api: &Api<DynamicObject>, object: &ObjectMeta) -> kube::Result<()> {
    if object.is_terminating() {
        return Ok(());
    }
    let params = DeleteParams::background()
        .preconditions(Preconditions { uid: object.uid.clone(), resource_version: None });
    match api.delete(object.name(), &params).await {
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(()),
        deleted => deleted.map(drop),
    }
}

/// Reads the workers' live objects.
pub(super) async fn observe<E: Env>(
    context: &Context<E>,
    resource: &Resource,
) -> kube::Result<WorkerObjects> {
    let name = resource.object.workers_name();
    let namespace = &resource.key.namespace;
    let name = &name;
    let get = |kind| async move {
        let found = objects(context, namespace, &for_kind(kind)).get_opt(name).await?;
        found.map(|object| to_object(kind, &object)).transpose()
    };
    let pods: Api<Pod> = Api::namespaced(context.kube.clone(), namespace);

    // The API server's cache is recent enough for pods.
    let labelled = ListParams::default().labels(&format!("{LINK}={}", resource.key.name)).match_any();
    let (secret, network_policy, deployment, pods) = futures::try_join!(
        get(Kind::Secret),
        get(Kind::NetworkPolicy),
        get(Kind::Deployment),
        pods.list(&labelled)
    )?;

    let mut live =
        WorkerObjects { secret, network_policy, deployment, pods: pods.items, ..WorkerObjects::default() };
    live.settings = resource.object.workload_settings(|side| {
        super::sides::cluster(context, resource, side).map(|cluster| cluster.grants.workloads.clone())
    });
    if live.follow_policy(&resource.uid) {
        live.policy = crate::namespace_policy::read(context, namespace).await?;
    }
    Ok(live)
}

/// Writes the workers' objects in order. Returns the Deployment.
pub(super) async fn run_workers<E: Env>(
    context: &Context<E>,
    resource: &Resource,
    desired: &[Object],
    live: &WorkerObjects,
) -> kube::Result<Option<Object>> {
    let mut deployment = None;
    for object in desired {
        let kind = object.kind();
        let api = objects(context, &resource.key.namespace, &for_kind(kind));
        let written = enforce(&api, object, live.get(kind)).await?;
        if kind == Kind::Deployment {
            deployment = Some(written);
        }
    }

    if let Some(object) = live.switched_off(&resource.uid) {
        delete(&objects(context, &resource.key.namespace, &for_kind(object.kind())), object.meta()).await?;
    }
    Ok(deployment)
}

/// Deletes the workers, and the credentials that they had.
pub(super) async fn stop_workers<E: Env>(
    context: &Context<E>,
    resource: &Resource,
    live: &WorkerObjects,
) -> kube::Result<()> {
    let api = |kind| objects(context, &resource.key.namespace, &for_kind(kind));
    if let Some(deployment) = live.own(Kind::Deployment, &resource.uid) {
        delete(&api(Kind::Deployment), deployment.meta()).await?;
        tracing::info!(%resource, "stopped the workers of a link");
    }
    if let Some(secret) = live.own(Kind::Secret, &resource.uid) {
        let emptied = resource.object.workers_secret(&resource.uid, &Files::new(), &live.settings);
        enforce(&api(Kind::Secret), &emptied, Some(secret)).await?;
    }
    Ok(())
}

/// Deletes the link's users in all namespaces, except those of the `kept` sides, and those that it had before it was
/// restored from a backup. Returns the clusters of the deleted
/// users that still exist and are not stalled.
pub(super) async fn delete_users<E: Env>(
    context: &Context<E>,
    resource: &Resource,
    kept: &[Side],
) -> kube::Result<Vec<Key>> {
    let link = &resource.object;
    let labelled = ListParams::default().labels(&format!("{LINK}={}", resource.key.name));
    let mut clusters = Vec::new();
    for api in context.watched::<DynamicObject>(&kafka_users()) {
        let users = match api.list(&labelled).await {
            // Without the CRD there are no users.
            Err(kube::Error::Api(status)) if status.code == 404 => None,
            listed => visible(listed.map(Some))?,
        };
        for user in users.into_iter().flatten() {
            let namespace = user.metadata.namespace.clone().unwrap_or_default();
            if link.is_former_user(&resource.uid, user.metadata.name()) {
                // Its credentials are deleted in Kafka only once it owns them again.
                if user.data["status"]["username"].is_string() {
                    delete(&objects(context, &namespace, &kafka_users()), &user.metadata).await?;
                }
                continue;
            }

            let is_named = |side: &Side| user.metadata.name == Some(link.user_name(&resource.uid, *side));
            let Some(side) = Side::BOTH.into_iter().find(is_named) else { continue };
            if kept.contains(&side) && link.cluster_of(side).is_some_and(|(desired, _)| desired == namespace)
            {
                continue;
            }

            delete(&objects(context, &namespace, &kafka_users()), &user.metadata).await?;
            let user = user.data;
            let mut conditions = user["status"]["conditions"].as_array().into_iter().flatten();
            if conditions.all(|condition| condition["type"] != "Stalled") {
                clusters.push(Key {
                    namespace,
                    name: user["spec"]["cluster"].as_str().unwrap_or_default().to_owned(),
                });
            }
        }
    }
    Ok(clusters)
}

/// The verdict on a request to the API server that failed.
pub(crate) fn failed(error: &kube::Error) -> Verdict {
    match error {
        kube::Error::Api(status) if matches!(status.code, 400 | 403 | 413 | 422) => Verdict::stalled(
            Reason::ApiServerRefuses,
            format!("the API server rejected a request for this resource: {}", status.message),
        ),
        _ => Verdict::reconciling(
            Reason::ApiServerFails,
            format!("a request to the API server failed; retrying: {error}"),
        ),
    }
}

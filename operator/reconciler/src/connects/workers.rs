//! Reads and writes the workers' objects, and restarts one outdated pod.

use env::Env;
use futures::future::try_join_all;
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use kube::api::{DeleteParams, EvictParams, ListParams, Patch, PatchParams, Preconditions};
use plan::kinds::connect::{Inputs, Live};
use plan::kinds::links::Runtime;
use plan::objects::verdict::{ResourceEvent, Verdict};
use plan::{Kind, ObjectExt, Reason};
use serde_json::json;

use super::Resource;
use crate::apply::{FIELD_MANAGER, enforce, objects, to_object};
use crate::cluster::diagnosis::events_about;
use crate::context::Context;
use crate::links::objects::delete;
use crate::managed::publish_event;
use crate::resources::for_kind;

pub(super) async fn update<E: Env>(
    context: &Context<E>,
    resource: &Resource,
    inputs: Result<&Inputs, &Verdict>,
) -> kube::Result<(Verdict, Live)> {
    let mut live = observe(context, resource).await?;
    let options = &context.options;
    let runtime = Runtime {
        image: &options.image,
        upgrades: options.upgrade_clusters,
        image_pull_secrets: &options.image_pull_secrets,
    };
    let api = |kind| objects(context, &resource.key.namespace, &for_kind(kind));

    for pod in live.lost_workers() {
        replace(context, resource, pod).await?;
    }
    for object in live.switched_off() {
        delete(&api(object.kind()), object.meta()).await?;
    }

    let (desired, problem) = resource.object.desired(&live, inputs, &runtime);
    for object in &desired {
        let written = enforce(&api(object.kind()), object, live.objects.get(&object.id())).await?;
        live.objects.insert(object.id(), written);
    }
    if let Some(check) = resource.object.finished_check(&live, &desired) {
        delete(&api(check.kind()), check.meta()).await?;
    }
    let inputs = match problem.as_ref().map_or(inputs, Err) {
        Ok(inputs) => inputs,
        Err(verdict) => return Ok((verdict.clone(), live)),
    };
    live.external_cluster = inputs.external_cluster.clone();

    if let Some((set, revision)) = live.stateful_set().zip(live.completed_revision()) {
        let patch = json!({"metadata": {"resourceVersion": set.resource_version()}, "status": {"currentRevision": revision}});
        let params = PatchParams { field_manager: Some(FIELD_MANAGER.to_owned()), ..PatchParams::default() };
        api(Kind::StatefulSet).patch_status(set.name(), &params, &Patch::Merge(patch)).await?;
    }
    let deferred = match live.next_restart(&resource.object) {
        Some(pod) => restart(context, resource, pod).await?,
        None => None,
    };
    Ok((deferred.unwrap_or_else(|| resource.object.verdict(&live, inputs)), live))
}

async fn observe<E: Env>(context: &Context<E>, resource: &Resource) -> kube::Result<Live> {
    let connect = &resource.object;
    let namespace = &resource.key.namespace;
    let gets = connect.object_ids().into_iter().map(|id| async move {
        let found = objects(context, namespace, &for_kind(id.kind)).get_opt(&id.name).await?;
        found.map(|object| Ok((id.clone(), to_object(id.kind, &object)?))).transpose()
    });
    let pods = Api::<Pod>::namespaced(context.kube.clone(), namespace);
    let labelled = ListParams::default().labels(&connect.selector());
    let (found, workers, policy) = futures::try_join!(
        try_join_all(gets),
        pods.list(&labelled),
        crate::namespace_policy::read(context, namespace)
    )?;

    let uid = resource.uid.clone();
    let objects = found.into_iter().flatten().collect();
    let mut live =
        Live { uid, objects, pods: workers.items, policy, now: context.timestamp(), ..Live::default() };
    live.external_cluster = connect.status.external_cluster.clone();
    live.settings = connect.workload_settings(&context.clusters.workload_settings(&resource.cluster()));
    if live.objects.contains_key(&connect.check_id()) {
        live.check_pods = pods.list(&ListParams::default().labels(&connect.check_selector())).await?.items;
    }

    Ok(Live { events: events_about(context, &resource.key, live.event_subjects()).await, ..live })
}

/// Deletes a pod without waiting for its kubelet, so that the StatefulSet creates it again.
async fn replace<E: Env>(context: &Context<E>, resource: &Resource, pod: &Pod) -> kube::Result<()> {
    let preconditions = Preconditions { uid: pod.metadata.uid.clone(), resource_version: None };
    let params = DeleteParams::default().grace_period(0).preconditions(preconditions);
    let pods: Api<Pod> = Api::namespaced(context.kube.clone(), &resource.key.namespace);
    match pods.delete(pod.name(), &params).await {
        Ok(_) => {}
        Err(kube::Error::Api(status)) if status.code == 404 => return Ok(()),
        Err(error) => return Err(error),
    }

    let node = pod.spec.as_ref().and_then(|spec| spec.node_name.as_deref()).unwrap_or_default();
    let note = format!(
        "replaced worker pod {}, because Kubernetes node {node} has not confirmed its termination",
        pod.name()
    );
    tracing::info!(%resource, "{note}");
    publish_event(context, resource, &ResourceEvent { is_warning: true, reason: Reason::NodeLost, note })
        .await;
    Ok(())
}

/// Returns why the restart waits, if it does.
async fn restart<E: Env>(
    context: &Context<E>,
    resource: &Resource,
    pod: &Pod,
) -> kube::Result<Option<Verdict>> {
    let preconditions = Preconditions { uid: pod.metadata.uid.clone(), resource_version: None };
    let params = EvictParams {
        delete_options: Some(DeleteParams::default().preconditions(preconditions)),
        ..EvictParams::default()
    };
    match Api::<Pod>::namespaced(context.kube_once.clone(), &resource.key.namespace)
        .evict(pod.name(), &params)
        .await
    {
        Ok(_) => {
            let note = format!(
                "worker pod {} restarts, on request or because the spec, a Secret or its certificate has changed",
                pod.name()
            );
            tracing::info!(%resource, "{note}");
            publish_event(
                context,
                resource,
                &ResourceEvent { is_warning: false, reason: Reason::PodRestarts, note },
            )
            .await;
            Ok(None)
        }
        Err(kube::Error::Api(status)) if status.code == 429 => {
            let message = format!("the restart of worker pod {} waits: {}", pod.name(), status.message);
            Ok(Some(Verdict::reconciling(Reason::WorkersRestarting, message)))
        }
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(None),
        Err(error) => Err(error),
    }
}

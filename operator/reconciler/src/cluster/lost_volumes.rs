//! `storage.autoReplace`: finds the local volumes that are lost, and takes the steps that `plan` decides.

use api::LostVolume;
use client::Client;
use env::Env;
use gate::MayStartEmpty;
use k8s_openapi::api::core::v1::{Node, PersistentVolume};
use kube::Api;
use kube::api::{DeleteParams, ListParams, Preconditions};
use plan::cluster::{Concern, Facts, Machine, Problem, Replacement};
use plan::{Kind, ObjectExt, ObjectId, Reason};

use super::observe::Resource;
use super::volumes::may_start_empty;
use super::write::problem;
use crate::apply::objects;
use crate::catalog::Key;
use crate::context::Context;
use crate::resources::{for_kind, kafka_clusters};

/// Fills in [`Facts::deleted_machines`] and [`Facts::wiped_machines`], and returns the first failure. A volume that cannot be
/// checked is not lost.
pub(super) async fn observe<E: Env>(context: &Context<E>, facts: &mut Facts) -> Option<Problem> {
    let mut first = None;
    let mut failed = |volume: &str, error| {
        first.get_or_insert_with(|| unread(&format!("find the Node of PersistentVolume {volume}"), &error));
    };

    for volume in plan::cluster::unschedulable_volumes(facts) {
        match deleted_machine(&context.kube, &volume).await {
            Ok(machine) => facts.deleted_machines.extend(machine.map(|machine| (volume, machine))),
            Err(error) => failed(&volume, error),
        }
    }
    for volume in plan::cluster::empty_volumes(facts) {
        match machine(&context.kube, &volume).await {
            Ok(machine) => facts.wiped_machines.extend(machine.map(|machine| (volume, machine.name))),
            Err(error) => failed(&volume, error),
        }
    }
    first
}

fn unread(action: &str, error: &kube::Error) -> Problem {
    let mut problem =
        problem(&format!("storage.autoReplace failed to {action}"), error).concerning(Concern::Storage);
    if matches!(error, kube::Error::Api(status) if status.code == 403) {
        problem.message += ": set readNodes=true in the values of the operator's chart";
    }
    problem
}

/// The machine of a PersistentVolume, if that is local.
async fn machine(kube: &kube::Client, volume: &str) -> kube::Result<Option<Machine>> {
    let volume = Api::<PersistentVolume>::all(kube.clone()).get_opt(volume).await?;
    Ok(volume.as_ref().and_then(Machine::from_volume))
}

/// The machine of a local PersistentVolume, if it has no Node.
async fn deleted_machine(kube: &kube::Client, volume: &str) -> kube::Result<Option<String>> {
    let Some(Machine { label, name }) = machine(kube, volume).await? else { return Ok(None) };

    let by_name = ListParams::default().fields(&format!("metadata.name={name}"));
    let by_label = label.map(|label| ListParams::default().labels(&format!("{label}={name}")));
    for selector in [by_name].into_iter().chain(by_label) {
        let nodes = Api::<Node>::all(kube.clone()).list_metadata(&selector).await?;
        if !nodes.items.is_empty() {
            return Ok(None);
        }
    }
    Ok(Some(name))
}

/// Takes the next step for each lost volume, and returns what they wait for.
pub(super) async fn replace<E: Env>(
    context: &Context<E>,
    key: &Key,
    resource: &Resource,
    facts: &Facts,
    client: Option<&Client<E>>,
) -> Vec<Problem> {
    let mut problems = Vec::new();
    for step in plan::cluster::replacements(facts) {
        let result = match step {
            Replacement::Wait(problem) => Err(problem),
            Replacement::DeletePvc { node_id, volume } => {
                match may_delete(context, facts, client, node_id, &volume).await {
                    Ok(proof) => delete_pvc(context, key, resource, facts, &volume, proof).await,
                    Err(problem) => Err(problem),
                }
            }
            Replacement::DeletePod(pod) => delete(context, key, facts, &pod).await,
        };
        problems.extend(result.err().map(|problem| problem.concerning(Concern::Storage)));
    }
    problems
}

/// Checks that other nodes have all of a node's data, and that its new volume has a Kubernetes node to go to.
async fn may_delete<E: Env>(
    context: &Context<E>,
    facts: &Facts,
    client: Option<&Client<E>>,
    node_id: i32,
    volume: &LostVolume,
) -> Result<MayStartEmpty, Problem> {
    let proof = may_start_empty(client, node_id).await.map_err(|refusal| unproven(volume, &refusal))?;

    let machines = Api::<Node>::all(context.kube.clone()).list(&ListParams::default()).await;
    let machines = machines.map_err(|error| unread("list the Nodes", &error))?;
    plan::cluster::awaited_machine(facts, node_id, volume, &machines.items).map_or(Ok(proof), Err)
}

fn unproven(LostVolume { pvc, machine, .. }: &LostVolume, refusal: &gate::StopRefusal) -> Problem {
    let message = format!(
        "the volume of PVC {pvc} on Kubernetes node {machine} is lost, and is not replaced until other nodes have all of \
         its data: {refusal}; see docs/operations/replace-a-volume.md"
    );
    Problem::stalled(Reason::VolumeLost, message)
}

async fn delete_pvc<E: Env>(
    context: &Context<E>,
    key: &Key,
    resource: &Resource,
    facts: &Facts,
    volume: &LostVolume,
    _proof: MayStartEmpty,
) -> Result<(), Problem> {
    let LostVolume { pvc, pod, machine, .. } = volume;
    delete(context, key, facts, &ObjectId::new(Kind::PersistentVolumeClaim, pvc)).await?;

    let note = format!(
        "storage.autoReplace deleted PVC {pvc}, whose volume on Kubernetes node {machine} is lost; pod {pod} gets a new \
         volume, and copies its data from the other nodes"
    );
    context.events.warning(&resource.object, &kafka_clusters(), Reason::VolumeReplaced.as_str(), &note).await;
    Ok(())
}

/// Deletes an object if it is still as it was observed.
async fn delete<E: Env>(
    context: &Context<E>,
    key: &Key,
    facts: &Facts,
    id: &ObjectId,
) -> Result<(), Problem> {
    let Some(live) = facts.objects.get(id).map(ObjectExt::meta) else { return Ok(()) };
    let preconditions =
        Preconditions { uid: live.uid.clone(), resource_version: live.resource_version.clone() };
    let params = DeleteParams::default().preconditions(preconditions);

    let api = objects(context, &key.namespace, &for_kind(id.kind));
    api.delete_opt(&id.name, &params)
        .await
        .map_err(|error| problem(&format!("failed to replace {id}"), &error))?;
    tracing::info!(cluster = key.name, object = %id, "deleted an object to replace a lost volume");
    Ok(())
}

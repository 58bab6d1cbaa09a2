//! The registry's PodDisruptionBudget and Deployment, and the list of its objects.

pub(in crate::cluster) mod pod;

use api::{ClusterState, SchemaRegistry};
use k8s_openapi::api::apps::v1::{Deployment, RollingUpdateDeployment};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::exposure::narrowing;
use super::exposure::registry::{service, workload};
use crate::cluster::Facts;
use crate::cluster::change::ObjectChange;
use crate::cluster::live::listeners::Files;
use crate::cluster::live::registry::{Security, active_pods, awaited, id};
use crate::cluster::names::Names;
use crate::objects::labels::RESTART;
use crate::objects::object::{Object, ObjectExt, Patch};
use crate::rules::workload::UnreadyEviction;
use crate::{Kind, ObjectId};

pub(super) fn deployment(facts: &Facts, registry: &SchemaRegistry) -> Deployment {
    let cluster = &facts.cluster;
    // Pods with other security settings stop whether or not the new ones become ready. A quota may not admit an additional
    // pod, so only a single replica relies on one.
    let is_security_changed =
        active_pods(facts).any(|(_, pod)| Security::from_pod(pod) != Security::desired(cluster));
    let max_unavailable = match (is_security_changed, registry.replicas) {
        (true, _) => IntOrString::String("100%".into()),
        (false, 1) => IntOrString::Int(0),
        (false, _) => IntOrString::Int(1),
    };
    let rolling_update = RollingUpdateDeployment {
        max_unavailable: Some(max_unavailable),
        max_surge: Some(IntOrString::Int(1)),
    };

    let replicas = if cluster.spec.state == ClusterState::Stopped { 0 } else { registry.replicas };
    let mut deployment =
        workload(cluster).deployment(replicas, rolling_update, pod::template(facts, registry));
    if let Some(request) = pod::restart(facts) {
        deployment.metadata.annotations.get_or_insert_default().insert(RESTART.to_owned(), request);
    }
    deployment
}

/// The registry's objects, as far as they can be built.
pub(super) fn desired(facts: &Facts) -> Vec<Object> {
    let cluster = &facts.cluster;
    let Some(registry) = cluster.spec.enabled_registry() else { return Vec::new() };
    let mut all = vec![service(facts, registry)];
    all.extend(narrowing::registry_policy(facts, registry).map(Object::from));
    all.extend(workload(cluster).budget(UnreadyEviction::Always).map(Object::from));
    // Another owner's Service would get the passwords of the registry's users.
    if facts.own(&id(cluster, Kind::Service)).is_some() && awaited(facts).is_none() {
        all.push(deployment(facts, registry).into());
    }
    all
}

/// On the registry's pods: the versions of the Secrets that they mount.
const FILES_VERSION: &str = "ottla.dev/registry-files";

/// Annotates the pods whose Secrets have changed, so that the kubelet updates their files at once. A rotation of the node
/// certificates waits only for the nodes.
pub(super) fn refreshes(facts: &Facts) -> Vec<ObjectChange> {
    let secrets = [ObjectId::new(Kind::Secret, Names(&facts.cluster).certificates()), Files::id(facts)];
    let versions: Vec<&str> =
        secrets.iter().filter_map(|id| Some(facts.own(id)?.resource_version())).collect();
    let version = versions.join(",");
    let stale = active_pods(facts).filter(|(_, pod)| pod.annotation(FILES_VERSION) != Some(version.as_str()));
    stale
        .map(|(id, _)| ObjectChange { id: id.clone(), patch: Patch::annotate(FILES_VERSION, &version) })
        .collect()
}

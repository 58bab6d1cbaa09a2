//! A cluster's schema registry: a Deployment behind a Service.
//!
//! It changes together with the nodes' pod templates, so it never has security settings that still wait for approval.
//! Nothing else waits for it. Its pods do not have the cluster's label, which selects the nodes.

mod objects;
mod pod;
pub(super) mod status;

use api::{KafkaCluster, ListenerAuthenticationType};
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::Pod;
use render::{ListenerFile, NodeSpec, REGISTRY_LISTENER};
use serde::{Deserialize, Serialize};

use super::build::certificates;
use super::build::listeners::Files;
use super::compare::add_object;
use super::decide::Allowed;
use super::names::{NODE_SPEC, Names};
use super::{Facts, ObjectChange, Plan, pods};
use crate::object::{ObjectExt, Patch, StringMap, string_map};
use crate::pod_spec::deployment::{is_active_pod_of, pod_template};
use crate::{Kind, ObjectId};
pub(super) use pod::violations;

/// On the registry's pods: the name of their cluster.
pub const REGISTRY: &str = "ottla.dev/schema-registry";
/// On the registry's pods: their [`Security`] as JSON.
const SECURITY: &str = "ottla.dev/registry-security";
/// On the registry's pods: the versions of the Secrets that they mount.
const FILES_VERSION: &str = "ottla.dev/registry-files";
/// The port of the probes and metrics.
const HTTP_PORT: u16 = 9407;

/// What a registry requires of its callers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Security {
    tls: bool,
    authentication: Option<ListenerAuthenticationType>,
}

impl Security {
    fn desired(cluster: &KafkaCluster) -> Self {
        let login = cluster.spec.registry_login_listener();
        Self {
            tls: cluster.spec.registry_has_tls(),
            authentication: login.and_then(|it| it.authentication_type()),
        }
    }

    fn of(pod: &impl ObjectExt) -> Self {
        pod.annotation(SECURITY).and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default()
    }
}

fn id(cluster: &KafkaCluster, kind: Kind) -> ObjectId {
    ObjectId::new(kind, Names(cluster).registry())
}

/// The registry's objects, whether or not it is enabled.
pub(super) fn ids(cluster: &KafkaCluster) -> [ObjectId; 4] {
    [Kind::Service, Kind::NetworkPolicy, Kind::PodDisruptionBudget, Kind::Deployment]
        .map(|kind| id(cluster, kind))
}

/// The objects to read, with the pods that have the label [`REGISTRY`]; none if the cluster has no registry and had none.
pub fn registry_ids(facts: &Facts) -> Vec<ObjectId> {
    // The Service is listed with the cluster's. It is created first and deleted last.
    let is_present = facts.cluster.spec.enabled_registry().is_some()
        || facts.status.schema_registry.is_some()
        || facts.own(&id(&facts.cluster, Kind::Service)).is_some();
    ids(&facts.cluster).into_iter().filter(|_| is_present).collect()
}

/// Selects the registry's pods.
pub(super) fn selector(cluster: &KafkaCluster) -> StringMap {
    string_map([(REGISTRY, cluster.metadata.name.as_str())])
}

fn deployment(facts: &Facts) -> Option<&Deployment> {
    facts.own_as(&id(&facts.cluster, Kind::Deployment))
}

/// The pods of the Deployment that are not terminating.
fn active_pods(facts: &Facts) -> impl Iterator<Item = (&ObjectId, &Pod)> {
    let of =
        move |deployment| facts.objects_of::<Pod>().filter(move |(_, pod)| is_active_pod_of(deployment, pod));
    deployment(facts).into_iter().flat_map(of)
}

/// Whether the spec, the Deployment or a pod needs the registry's certificate.
pub(super) fn uses_certificate(facts: &Facts) -> bool {
    facts.cluster.spec.registry_has_tls()
        || deployment(facts).and_then(pod_template).is_some_and(|pod| Security::of(pod).tls)
        || active_pods(facts).any(|(_, pod)| Security::of(pod).tls)
}

/// What the Deployment waits for before it gets the settings of the spec, apart from held changes.
fn awaited(facts: &Facts) -> Option<String> {
    let (spec, files) = (&facts.cluster.spec, Files::stored(facts));
    let with_tls = spec.registry_login_listener().filter(|listener| listener.tls).map(|it| it.name.as_str());
    let mut with_tls = with_tls.into_iter().chain(spec.registry_has_tls().then_some(REGISTRY_LISTENER));
    if !certificates::are_stored(facts)
        || with_tls.any(|name| files.get(name, ListenerFile::Keystore).is_none())
    {
        return Some("its certificates".to_owned());
    }
    // The registry is not opened before the brokers are.
    let (id, _) = pods::all(facts).find(|(_, pod)| {
        let running = pod.annotation(NODE_SPEC).and_then(|text| NodeSpec::from_json(text).ok());
        running.is_some_and(|NodeSpec { security, .. }| {
            let requires_logins = security.authorization.is_some()
                || security.listeners.values().any(|listener| listener.authentication.is_some());
            requires_logins && !spec.requires_logins() || !security.is_empty() && !spec.is_secured()
        })
    })?;
    Some(format!("the restart of pod {}, which still has stricter security settings", id.name))
}

/// Adds the writes and deletions of the registry's objects.
pub(super) fn plan(facts: &Facts, allowed: &Allowed, plan: &mut Plan) {
    let cluster = &facts.cluster;
    let allowed = &Allowed { updates: allowed.updates && allowed.creates, ..*allowed };
    let Some(registry) = cluster.spec.enabled_registry() else {
        // One at a time, so that the pods are deleted before their NetworkPolicy.
        let remaining = ids(cluster).into_iter().rev().find(|id| facts.own(id).is_some());
        let is_due =
            |id: &ObjectId| allowed.updates && facts.own(id).is_some_and(|live| !live.is_terminating());
        return plan.deletions.extend(remaining.filter(is_due));
    };
    // A registry that has been deployed gets its missing objects back even while changes are held.
    if !allowed.updates && facts.status.schema_registry.is_none() {
        return;
    }
    add_object(facts, objects::service(cluster), allowed, plan);
    match objects::network_policy(cluster) {
        Some(policy) => add_object(facts, policy.into(), allowed, plan),
        None => {
            let id = id(cluster, Kind::NetworkPolicy);
            let is_due = allowed.updates && facts.own(&id).is_some_and(|live| !live.is_terminating());
            plan.deletions.extend(is_due.then_some(id));
        }
    }
    add_object(facts, objects::budget(cluster).into(), allowed, plan);
    // Another owner's Service would get the passwords of the registry's users.
    if facts.own(&id(cluster, Kind::Service)).is_some() && awaited(facts).is_none() {
        add_object(facts, objects::deployment(facts, registry).into(), allowed, plan);
    }
}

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

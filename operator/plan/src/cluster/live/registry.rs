//! A cluster's schema registry: a Deployment behind a Service.
//!
//! It changes together with the nodes' pod templates, so it never has security settings that still wait for approval.
//! Nothing else waits for it. Its pods do not have the cluster's label, which selects the nodes.

use api::{KafkaCluster, ListenerAuthenticationType};
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{Pod, PodTemplateSpec};
use render::{CertificateFiles, ListenerFile, NodeSpec, REGISTRY_LISTENER};
use serde::{Deserialize, Serialize};

use super::listeners::Files;
use super::{certificates, pods};
use crate::cluster::names::{NODE_SPEC, Names};
use crate::cluster::{Facts, Problem};
use crate::objects::object::{ObjectExt, StringMap, string_map};
use crate::objects::pod_spec::deployment::{is_active_pod_of, pod_template, refusal, was_oom_killed};
use crate::rules::workload::pod_state::{PodFailure, PodState};
use crate::{Kind, ObjectId, Reason};

/// On the registry's pods: the name of their cluster.
pub const REGISTRY: &str = "ottla.dev/schema-registry";
/// On the registry's pods: their [`Security`] as JSON.
pub(in crate::cluster) const SECURITY: &str = "ottla.dev/registry-security";

/// What a registry requires of its callers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::cluster) struct Security {
    pub(in crate::cluster) tls: bool,
    pub(in crate::cluster) authentication: Option<ListenerAuthenticationType>,
}

impl Security {
    pub(in crate::cluster) fn desired(cluster: &KafkaCluster) -> Self {
        let any = || cluster.spec.listeners.iter().find(|listener| listener.authentication.is_some());
        let login = cluster.spec.registry_login_listener().or_else(any);
        Self {
            tls: cluster.spec.registry_has_tls(),
            authentication: login.and_then(|it| it.authentication_type()),
        }
    }

    pub(in crate::cluster) fn from_pod(pod: &impl ObjectExt) -> Self {
        pod.annotation(SECURITY).and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default()
    }
}

/// As whom the registry's pods connect to the brokers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::cluster) enum Identity {
    /// With the registry's certificate.
    Own,
    /// With the nodes', as the pods of release 0.2.0 do. Those also check callers at only one listener.
    Node,
}

impl Identity {
    pub(in crate::cluster) fn from_template(pod: &PodTemplateSpec) -> Self {
        let volumes = pod.spec.iter().flat_map(|spec| spec.volumes.iter().flatten());
        let own = volumes.filter(|volume| volume.name == "certificates");
        let mut files = own.filter_map(|volume| volume.secret.as_ref()?.items.as_ref()).flatten();
        if files.any(|file| file.key == Self::Node.keystore()) { Self::Node } else { Self::Own }
    }

    pub(in crate::cluster) fn keystore(self) -> &'static str {
        match self {
            Self::Own => CertificateFiles::REGISTRY_KEYSTORE,
            Self::Node => CertificateFiles::KEYSTORE,
        }
    }
}

pub(in crate::cluster) fn id(cluster: &KafkaCluster, kind: Kind) -> ObjectId {
    ObjectId::new(kind, Names(cluster).registry())
}

/// The registry's objects, whether or not it is enabled.
pub(in crate::cluster) fn ids(cluster: &KafkaCluster) -> [ObjectId; 4] {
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
pub(in crate::cluster) fn selector(cluster: &KafkaCluster) -> StringMap {
    string_map([(REGISTRY, cluster.metadata.name.as_str())])
}

pub(in crate::cluster) fn deployment(facts: &Facts) -> Option<&Deployment> {
    facts.own_as(&id(&facts.cluster, Kind::Deployment))
}

/// The pods of the Deployment that are not terminating.
pub(in crate::cluster) fn active_pods(facts: &Facts) -> impl Iterator<Item = (&ObjectId, &Pod)> {
    let of =
        move |deployment| facts.objects_of::<Pod>().filter(move |(_, pod)| is_active_pod_of(deployment, pod));
    deployment(facts).into_iter().flat_map(of)
}

/// Whether the spec, the Deployment or a pod needs the registry's certificate.
pub(in crate::cluster) fn uses_certificate(facts: &Facts) -> bool {
    facts.cluster.spec.registry_has_tls()
        || deployment(facts).and_then(pod_template).is_some_and(|pod| Security::from_pod(pod).tls)
        || active_pods(facts).any(|(_, pod)| Security::from_pod(pod).tls)
}

/// The replication factor of `_schemas` in a cluster with enough brokers.
const TOPIC_REPLICAS_MAX: u32 = 3;

/// What the Deployment waits for before it gets the settings of the spec, apart from held changes.
pub(in crate::cluster) fn awaited(facts: &Facts) -> Option<String> {
    if super::restore::unfinished(facts).is_some() {
        return Some("the end of the restore".to_owned());
    }
    let spec = &facts.cluster.spec;
    let files = Files::stored(facts);
    let with_tls = spec.registry_login_listener().filter(|listener| listener.tls).map(|it| it.name.as_str());
    let mut with_tls = with_tls.into_iter().chain(spec.registry_has_tls().then_some(REGISTRY_LISTENER));
    if !certificates::are_stored(facts)
        || with_tls.any(|name| files.get(name, ListenerFile::Keystore).is_none())
    {
        return Some("its certificates".to_owned());
    }

    // The registry creates its topic with as many replicas as there are brokers at that moment.
    let is_new = deployment(facts).is_none() && facts.status.schema_registry.is_none();
    let replica_count = facts.cluster.broker_count().min(TOPIC_REPLICAS_MAX);
    if is_new && replica_count > 1 && pods::ready_brokers(facts).len() < replica_count as usize {
        return Some(format!("{replica_count} ready brokers, for the replicas of its topic"));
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

pub(in crate::cluster) const CONTAINER: &str = "registry";
/// On the pods: a checksum of what restarts them.
pub(in crate::cluster) const REVISION: &str = "ottla.dev/revision";

/// The pods that run the Deployment's present template.
pub(in crate::cluster) fn current_pods(facts: &Facts) -> impl Iterator<Item = &Pod> {
    let revision = deployment(facts).and_then(pod_template).and_then(|pod| pod.annotation(REVISION));
    active_pods(facts).map(|(_, pod)| pod).filter(move |pod| pod.annotation(REVISION) == revision)
}

/// Why a pod does not start, if one does not.
pub(in crate::cluster) fn failure(facts: &Facts) -> Option<Problem> {
    let failing = current_pods(facts).find_map(|pod| {
        let PodState::Failing { reason, details } = crate::rules::workload::pod_state::pod_state(pod) else {
            return None;
        };
        let cause = if was_oom_killed(pod, CONTAINER) {
            "(OOMKilled): raise the memory in spec.schemaRegistry.resources".to_owned()
        } else {
            format!("({}): {details}", reason.as_str())
        };
        let message = format!("schema registry pod {} is not running {cause}", pod.name());
        // The scheduler retries as soon as a Kubernetes node has capacity.
        let is_stalled = reason != PodFailure::Unschedulable;
        Some(Problem { is_stalled, ..Problem::stalled(Reason::RegistryFailing, message) })
    });
    failing.or_else(|| {
        let message =
            format!("a pod of the schema registry cannot be created: {}", refusal(deployment(facts)?)?);
        Some(Problem::stalled(Reason::RegistryFailing, message))
    })
}

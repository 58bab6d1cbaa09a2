//! The registry as it is deployed: its status, its condition, and what its users need to know.

use api::{ClusterState, Condition, SchemaRegistry, SchemaRegistryStatus};
use render::{ListenerFile, REGISTRY_LISTENER};

use crate::cluster::build::exposure::registry::{awaited_address, external_url, is_tls_terminated};
use crate::cluster::live::listeners::Files;
use crate::cluster::live::pods;
use crate::cluster::live::registry::{
    Identity, Security, active_pods, awaited, current_pods, deployment, failure, id,
};
use crate::cluster::names::Names;
use crate::cluster::{Facts, Problem};
use crate::kinds::users::UserRegistry;
use crate::objects::object::ObjectExt;
use crate::objects::pki;
use crate::objects::pod_spec::deployment::pod_template;
use crate::rules::workload::lost_node;
use crate::{Kind, Reason};

/// The type of the registry's condition.
const CONDITION: &str = "SchemaRegistryReady";

/// For `status.schemaRegistry`; `None` without a Deployment behind the cluster's own Service.
pub(in crate::cluster) fn status(facts: &Facts) -> Option<SchemaRegistryStatus> {
    let names = Names(&facts.cluster);
    facts.own(&id(&facts.cluster, Kind::Service))?;
    let spec = deployment(facts)?.spec.as_ref()?;
    let tls = Security::from_pod(&spec.template).tls;
    let stored = Files::stored(facts);
    let stored =
        stored.get(REGISTRY_LISTENER, ListenerFile::ServerCas).and_then(|cas| pki::certificates(cas).ok());

    // The Secret is not read once the spec has no security settings.
    let published = || Some(facts.status.schema_registry.as_ref()?.certificates.clone());
    let scheme = if tls { "https" } else { "http" };
    Some(SchemaRegistryStatus {
        url: format!("{scheme}://{}.{}.svc:{}", names.registry(), names.namespace(), SchemaRegistry::PORT),
        external_url: external_url(facts, scheme),
        replicas: spec.replicas.unwrap_or(1).unsigned_abs(),
        ready_replicas: active_pods(facts).filter(|(_, pod)| pods::is_ready(pod)).count() as u32,
        certificates: stored.or_else(published).filter(|_| tls).unwrap_or_default(),
    })
}

/// For the users' Secrets.
pub(in crate::cluster) fn for_users(facts: &Facts) -> Option<UserRegistry> {
    let SchemaRegistryStatus { url, external_url, certificates, .. } = status(facts)?;
    let pod = pod_template(deployment(facts)?)?;
    Some(UserRegistry {
        url,
        external_url,
        is_tls_terminated: is_tls_terminated(facts),
        accepts_all_listeners: Identity::from_template(pod) == Identity::Own,
        certificates: certificates.iter().flat_map(|certificate| [certificate.trim_end(), "\n"]).collect(),
        authentication: Security::from_pod(pod).authentication,
    })
}

/// What keeps the enabled registry of a running cluster from being ready.
pub(in crate::cluster) fn problem(facts: &Facts) -> Option<Problem> {
    let spec = &facts.cluster.spec;
    let desired = spec.enabled_registry().filter(|_| spec.state == ClusterState::Running)?.replicas;
    let waiting = |message: String| Some(Problem::transient(Reason::RegistryPending, message));
    if let Some(awaited) = awaited(facts) {
        return waiting(format!("the schema registry is waiting for {awaited}"));
    }
    let is_applied = |status: SchemaRegistryStatus| {
        let security = deployment(facts).and_then(pod_template).map(Security::from_pod);
        status.replicas == u32::from(desired) && security == Some(Security::desired(&facts.cluster))
    };
    if !status(facts).is_some_and(is_applied) {
        let name = Names(&facts.cluster).registry();
        return waiting(format!(
            "Deployment {name} of the schema registry does not match the spec yet, because the cluster's changes are \
             paused, held or blocked"
        ));
    }
    if let Some(message) = lost_node::awaited_replacement(active_pods(facts).map(|(_, pod)| pod)) {
        return Some(Problem::transient(Reason::NodeLost, message));
    }

    failure(facts)
        .or_else(|| {
            let ready = current_pods(facts).filter(|pod| pods::is_ready(pod)).count();
            let cause = match current_pods(facts).find(|pod| !pods::is_ready(pod)) {
                Some(pod) => {
                    format!(
                        "pod {} is starting, and is ready once it has read the topic _schemas",
                        pod.name()
                    )
                }
                None => "waiting for Kubernetes to create a pod".to_owned(),
            };
            let message = format!("{ready} of {desired} schema registry pods are ready; {cause}");
            (ready < usize::from(desired)).then(|| Problem::transient(Reason::RegistryStarting, message))
        })
        .or_else(|| waiting(format!("the schema registry is waiting for {}", awaited_address(facts)?)))
}

/// The condition of an enabled registry.
pub(in crate::cluster) fn condition(facts: &Facts) -> Option<Condition> {
    facts.cluster.spec.enabled_registry()?;
    let (reason, message) = match (problem(facts), facts.cluster.spec.state) {
        (Some(problem), _) => (problem.reason, problem.message),
        (None, ClusterState::Stopped) => {
            (Reason::Stopped, "the schema registry stops with the cluster".to_owned())
        }
        (None, ClusterState::Running) => (Reason::Ready, "all schema registry pods are ready".to_owned()),
    };

    let previous = &facts.status.conditions;
    let is_ready = reason == Reason::Ready;
    Some(crate::condition(
        previous,
        CONDITION,
        is_ready,
        reason.as_str(),
        &message,
        facts.generation,
        &facts.now,
    ))
}

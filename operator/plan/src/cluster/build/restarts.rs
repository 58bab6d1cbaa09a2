//! Which pods need a restart.
//!
//! A pod is deleted only after the stored status has announced it with its [reasons](super::restart_reasons), and after its
//! StatefulSet has the new template. So a user sees every restart first, and the replacement is never out of date.

use api::{ClusterState, Pool, Role};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{LocalObjectReference, Pod, PodTemplateSpec};

use super::restart_reasons::{RestartReason, pull_secrets, reasons};
use crate::cluster::Facts;
use crate::cluster::live::configuration::running_spec;
use crate::cluster::live::pods::{find, is_broker_running, is_ready};
use crate::cluster::live::restore;
use crate::cluster::names::{BROKER, NODE_SPEC, Names, PLACEMENT, node_ids};
use crate::objects::object::{Object, ObjectExt, StatefulSetExt, TypedObject};
use crate::rules::workload::pod_state::{PodState, pod_state};
use crate::{Kind, ObjectId};

/// A pod that needs a restart.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Restart {
    /// The pod's name.
    pub pod: String,
    /// The pod's UID, which distinguishes it from a replacement with the same name.
    pub uid: String,
    /// The pod's observed `resourceVersion`.
    pub resource_version: String,
    /// The pod's Kafka node ID.
    pub node_id: i32,
    /// Whether the node has the broker role.
    pub is_broker: bool,
    /// Whether the node has the controller role.
    pub is_controller: bool,
    /// Whether its broker runs, ready or not.
    pub is_running: bool,
    /// Whether the pod is ready, and its cluster is not being restored.
    pub is_ready: bool,
    /// Whether the pod is failing, is to be unfenced, or is being restored.
    pub is_failing: bool,
    /// Whether its broker was the only one when it started.
    pub was_alone: bool,
    /// Whether the live StatefulSet already has the desired template.
    pub has_template: bool,
    /// Why it needs a restart.
    pub reasons: Vec<RestartReason>,
}

impl Restart {
    /// Whether the pod gets another image, which may turn out not to work.
    pub fn has_new_image(&self) -> bool {
        self.reasons.iter().any(|reason| matches!(reason, RestartReason::Image { .. }))
    }

    /// The reasons in one line.
    pub fn reasons(&self) -> String {
        self.reasons.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
    }
}

/// Whether a pod may be deleted now: the stored status announces the restart, and the replacement will be up to date.
pub fn may_restart(facts: &Facts, restart: &Restart) -> bool {
    let reasons: Vec<String> = restart.reasons.iter().map(ToString::to_string).collect();
    let mut announcements = facts.status.plan.iter().flat_map(|plan| &plan.restarts);
    let announcement = announcements.find(|announcement| announcement.pod == restart.pod);
    let is_announced = announcement.is_some_and(|announcement| announcement.reasons == reasons);

    is_announced && restart.has_template && facts.own_stateful_sets().all(is_observed)
}

/// Whether the StatefulSet controller has seen the current spec, and so creates pods from it.
fn is_observed(set: &StatefulSet) -> bool {
    set.status.as_ref().and_then(|status| status.observed_generation) == set.metadata.generation
}

/// The pods that differ from the planned StatefulSets.
pub(in crate::cluster) fn restarts(facts: &Facts, planned: &[Object]) -> Vec<Restart> {
    facts.cluster.spec.pools.iter().flat_map(|pool| pool_restarts(facts, pool, planned)).collect()
}

fn pool_restarts(facts: &Facts, pool: &Pool, planned: &[Object]) -> Vec<Restart> {
    let names = Names(&facts.cluster);
    let id = ObjectId::new(Kind::StatefulSet, names.stateful_set(pool));
    let Some(planned) = planned.iter().find(|object| object.id() == id).and_then(template) else {
        return Vec::new();
    };
    let live = facts.objects.get(&id).and_then(template);
    let has_template = live.is_some_and(|live| restart_inputs(live) == restart_inputs(planned));

    // The pods of a restore count as failing, so that a correction does not wait for the restore that needs it.
    let is_restoring = restore::is_restoring(facts);

    let mut restarts = Vec::new();
    for node_id in node_ids(pool) {
        let name = names.pod(pool, node_id);
        let Some(pod) = find(facts, &name).filter(|pod| !is_stopping(facts, node_id, pod)) else { continue };

        let reasons = reasons(facts, node_id, &name, pod, planned);
        if reasons.is_empty() {
            continue;
        }

        let is_failing = matches!(pod_state(pod), PodState::Failing { .. })
            || is_restoring
            || is_stuck_on_template(facts, pod, &reasons)
            || reasons.contains(&RestartReason::Unfence);
        restarts.push(Restart {
            pod: name.clone(),
            uid: pod.uid().to_owned(),
            resource_version: pod.resource_version().to_owned(),
            node_id,
            is_broker: pool.roles.contains(&Role::Broker),
            is_controller: pool.roles.contains(&Role::Controller),
            is_running: is_broker_running(pod),
            is_ready: is_ready(pod) && !is_restoring,
            is_failing,
            was_alone: running_spec(facts, &name).is_some_and(|spec| spec.broker_count <= 1),
            has_template,
            reasons,
        });
    }
    restarts
}

/// A pod that is about to be removed only needs to run, with whatever settings.
fn is_stopping(facts: &Facts, node_id: i32, pod: &Pod) -> bool {
    let is_leaving = facts.cluster.spec.state == ClusterState::Stopped || facts.leaving.contains(&node_id);
    pod.is_terminating() || (is_leaving && is_broker_running(pod))
}

/// Whether a pod's template has changed while the pod is not starting. A pod that waits for a missing ConfigMap or for
/// an init container reports no failure.
fn is_stuck_on_template(facts: &Facts, pod: &Pod, reasons: &[RestartReason]) -> bool {
    const START_TIME_MAX: SignedDuration = SignedDuration::from_secs(120);
    let times = pod.metadata.creation_timestamp.as_ref().zip(facts.now.parse::<Timestamp>().ok());
    !is_broker_running(pod)
        && reasons.iter().any(|reason| matches!(reason, RestartReason::Template { .. }))
        && times.is_some_and(|(created, now)| now.duration_since(created.0) > START_TIME_MAX)
}

fn template(set: &Object) -> Option<&PodTemplateSpec> {
    StatefulSet::from_object(set)?.template()
}

/// The parts of a template that can require a restart.
fn restart_inputs(template: &PodTemplateSpec) -> ([Option<&str>; 3], &[LocalObjectReference]) {
    let annotations = [BROKER, NODE_SPEC, PLACEMENT].map(|name| template.annotation(name));
    (annotations, pull_secrets(template.spec.as_ref()))
}

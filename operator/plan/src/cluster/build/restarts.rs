//! Which pods need a restart, and why.
//!
//! The settings that were requested for a pod, which it carries in annotations, are compared with the desired ones, so
//! changes by admission webhooks cause no restart. Other template changes wait for the next restart, so an operator
//! upgrade restarts no pod.

use std::collections::BTreeSet;
use std::fmt;

use api::{ClusterState, Role};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{LocalObjectReference, Pod, PodSpec, PodTemplateSpec};
use render::{NodeRole, NodeSpec, Placement};

use super::exposure::placement;
use crate::cluster::Facts;
use crate::cluster::live::configuration::{is_live_in, running_spec};
use crate::cluster::live::fence::is_fenced;
use crate::cluster::live::pods::{BrokerRequest, PodState, find, is_broker_running, is_ready, state};
use crate::cluster::live::{restore, rollout};
use crate::cluster::names::{BROKER, NODE_SPEC, Names, PLACEMENT, RESTART, node_ids};
use crate::object::{Object, ObjectExt, StatefulSetExt, TypedObject};
use crate::{Kind, ObjectId};

/// Why a pod needs a restart, most urgent first.
///
/// [`may_restart`] compares the displayed texts with those in the stored status.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RestartReason {
    /// Its broker became `spec.fencedBroker`.
    Fence,
    /// Its broker is no longer `spec.fencedBroker`.
    Unfence,
    /// Its volume was replaced.
    Volume,
    /// The image changed.
    Image {
        /// The new image.
        to: String,
    },
    /// The pod is failing and lacks an image pull Secret.
    ImagePullSecrets,
    /// Listeners, their ports or addresses.
    Listeners,
    /// TLS or authentication of a listener.
    ListenerSecurity,
    /// The authorizer's settings.
    Authorization,
    /// Delegation tokens are enabled or disabled.
    DelegationTokens,
    /// `spec.durability`.
    Durability,
    /// The bucket, or how the brokers log in to it.
    RemoteStorage,
    /// A correction of an unfinished restore, or its takeover.
    Restore,
    /// A key that the broker reads only when it starts, or that is removed.
    Configuration {
        /// The key.
        key: String,
    },
    /// The pools of the cluster.
    Pools,
    /// The node label that names its rack.
    Rack,
    /// The broker's resource requests or limits.
    Resources,
    /// The pool's `template`.
    Template {
        /// Its parts that changed, such as `labels` or `tolerations`.
        parts: Vec<String>,
    },
    /// The restart annotation requests it.
    Requested,
    /// `kubectl rollout restart` requests it.
    Rollout,
}

impl fmt::Display for RestartReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            RestartReason::Fence => f.write_str("its broker is fenced"),
            RestartReason::Unfence => f.write_str("its broker is no longer fenced"),
            RestartReason::Volume => f.write_str("a new volume"),
            RestartReason::Image { to } => write!(f, "image {to}"),
            RestartReason::ImagePullSecrets => f.write_str("imagePullSecrets"),
            RestartReason::Listeners => f.write_str("listeners"),
            RestartReason::ListenerSecurity => f.write_str("listener security"),
            RestartReason::Authorization => f.write_str("authorization"),
            RestartReason::DelegationTokens => f.write_str("delegation tokens"),
            RestartReason::Configuration { key } => write!(f, "config {key}"),
            RestartReason::RemoteStorage => f.write_str("remote storage"),
            RestartReason::Durability => f.write_str("durability"),
            RestartReason::Restore => f.write_str("restore"),
            RestartReason::Pools => f.write_str("pools"),
            RestartReason::Rack => f.write_str("rack"),
            RestartReason::Resources => f.write_str("resources"),
            RestartReason::Template { parts } => write!(f, "template ({})", parts.join(", ")),
            RestartReason::Requested => f.write_str("requested by the restart annotation"),
            RestartReason::Rollout => f.write_str("requested by kubectl rollout restart"),
        }
    }
}

/// A pod that needs a restart.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Restart {
    /// Its name.
    pub pod: String,
    /// Its UID, which distinguishes it from a replacement with the same name.
    pub uid: String,
    /// Its observed `resourceVersion`.
    pub resource_version: String,
    /// Its Kafka node ID.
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
    let mut announced = facts.status.plan.iter().flat_map(|plan| &plan.restarts);
    let announced = announced.find(|announced| announced.pod == restart.pod);
    let reasons = restart.reasons.iter().map(ToString::to_string);
    let is_announced = announced.is_some_and(|announced| reasons.eq(announced.reasons.iter().cloned()));
    let is_observed = |set: &StatefulSet| {
        set.status.as_ref().and_then(|status| status.observed_generation) == set.metadata.generation
    };
    restart.has_template && is_announced && facts.own_stateful_sets().all(is_observed)
}

/// The pods that differ from the planned StatefulSets.
pub(in crate::cluster) fn restarts(facts: &Facts, planned: &[Object]) -> Vec<Restart> {
    let mut restarts = Vec::new();
    // A correction must not wait for the restore that needs it.
    let is_restoring = restore::is_restoring(facts);
    for pool in &facts.cluster.spec.pools {
        let names = Names(&facts.cluster);
        let id = ObjectId::new(Kind::StatefulSet, names.stateful_set(pool));
        let planned = planned.iter().find(|object| object.id() == id);
        let Some(planned) = planned.and_then(template) else { continue };
        let has_template = facts
            .objects
            .get(&id)
            .and_then(template)
            .is_some_and(|live| restart_inputs(live) == restart_inputs(planned));

        for node_id in node_ids(pool) {
            let name = names.pod(pool, node_id);
            let Some(pod) = find(facts, &name) else { continue };
            // A pod that is about to be removed only needs to run, with whatever settings.
            let leaves =
                facts.cluster.spec.state == ClusterState::Stopped || facts.leaving.contains(&node_id);
            let is_stopping = pod.is_terminating() || (leaves && is_broker_running(pod));
            let reasons = if is_stopping { Vec::new() } else { reasons(facts, node_id, &name, pod, planned) };

            if !reasons.is_empty() {
                restarts.push(Restart {
                    pod: name.clone(),
                    uid: pod.uid().to_owned(),
                    resource_version: pod.resource_version().to_owned(),
                    node_id,
                    is_broker: pool.roles.contains(&Role::Broker),
                    is_controller: pool.roles.contains(&Role::Controller),
                    is_running: is_broker_running(pod),
                    is_ready: is_ready(pod) && !is_restoring,
                    is_failing: matches!(state(pod), PodState::Failing { .. })
                        || is_restoring
                        || is_stuck_on_template(facts, pod, &reasons)
                        || reasons.contains(&RestartReason::Unfence),
                    was_alone: running_spec(facts, &name).is_some_and(|spec| spec.broker_count <= 1),
                    has_template,
                    reasons,
                });
            }
        }
    }
    restarts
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

fn pull_secrets(spec: Option<&PodSpec>) -> &[LocalObjectReference] {
    spec.and_then(|spec| spec.image_pull_secrets.as_deref()).unwrap_or_default()
}

/// The parts of a template that can require a restart.
fn restart_inputs(template: &PodTemplateSpec) -> ([Option<&str>; 3], &[LocalObjectReference]) {
    let annotations = [BROKER, NODE_SPEC, PLACEMENT].map(|name| template.annotation(name));
    (annotations, pull_secrets(template.spec.as_ref()))
}

/// Why a pod needs a restart to match `template`.
pub(in crate::cluster) fn reasons(
    facts: &Facts,
    node_id: i32,
    name: &str,
    pod: &Pod,
    template: &PodTemplateSpec,
) -> Vec<RestartReason> {
    let mut reasons = Vec::new();
    let running = BrokerRequest::from_pod(pod).unwrap_or_default();
    let desired = BrokerRequest::from_pod(template).unwrap_or_default();
    if running.image != desired.image {
        reasons.push(RestartReason::Image { to: desired.image.unwrap_or_default() });
    }

    // Admission adds the ServiceAccount's pull Secrets.
    let has = pull_secrets(pod.spec.as_ref());
    let wants = pull_secrets(template.spec.as_ref());
    if wants.iter().any(|secret| !has.contains(secret)) && matches!(state(pod), PodState::Failing { .. }) {
        reasons.push(RestartReason::ImagePullSecrets);
    }
    if running.resources != desired.resources {
        reasons.push(RestartReason::Resources);
    }

    let parts: BTreeSet<&String> = running.template.keys().chain(desired.template.keys()).collect();
    let parts = parts.into_iter().filter(|part| running.template.get(*part) != desired.template.get(*part));
    let parts: Vec<String> = parts.cloned().collect();
    if !parts.is_empty() {
        reasons.push(RestartReason::Template { parts });
    }

    let is_requested = desired.restart.is_some() && running.restart != desired.restart;
    if is_requested || pod.annotation(RESTART).is_some() {
        reasons.push(RestartReason::Requested);
    }

    let mut pools = facts.cluster.spec.pools.iter().filter(|pool| node_ids(pool).any(|id| id == node_id));
    if pools.any(|pool| rollout::is_due(facts, pool, pod)) {
        reasons.push(RestartReason::Rollout);
    }

    match (is_fenced(pod, node_id), is_fenced(template, node_id)) {
        (false, true) => reasons.push(RestartReason::Fence),
        (true, false) => reasons.push(RestartReason::Unfence),
        // It restarts anyway when it is unfenced.
        (true, true) if !is_broker_running(pod) && !matches!(state(pod), PodState::Failing { .. }) => {
            return Vec::new();
        }
        _ => {}
    }

    let placed = |text: Option<&str>| Placement::from_json(text?).ok();
    let spec = template.annotation(NODE_SPEC).and_then(|text| NodeSpec::from_json(text).ok());
    // Annotations that this version cannot parse come from a newer operator, and cause no restart.
    if let (Some(running), Some(desired), Some(was), Some(is)) = (
        running_spec(facts, name),
        spec,
        placed(pod.annotation(PLACEMENT)),
        placed(template.annotation(PLACEMENT)),
    ) {
        if was.formed_nodes.contains(&node_id) && !is.formed_nodes.contains(&node_id) {
            reasons.push(RestartReason::Volume);
        }
        if running.listeners != desired.listeners || placement::needs_restart(facts, pod, node_id, &was, &is)
        {
            reasons.push(RestartReason::Listeners);
        }

        let mut common = running.listeners.iter().filter(|name| desired.listeners.contains(name));
        if common.any(|name| running.security.listeners.get(name) != desired.security.listeners.get(name)) {
            reasons.push(RestartReason::ListenerSecurity);
        }
        if running.security.authorization != desired.security.authorization {
            reasons.push(RestartReason::Authorization);
        }
        if running.security.delegation_tokens != desired.security.delegation_tokens {
            reasons.push(RestartReason::DelegationTokens);
        }

        // Controllers apply the default replication factor, and reject one that exceeds the number of brokers.
        let replicas = |spec: &NodeSpec| {
            let is_controller = spec.roles.contains(&NodeRole::Controller);
            is_controller.then_some(spec.broker_count.clamp(1, 3))
        };

        // A changed list of controllers needs no restart, because the initial controllers are never removed.
        if (&running.roles, replicas(&running)) != (&desired.roles, replicas(&desired)) {
            reasons.push(RestartReason::Pools);
        }
        if running.fsync != desired.fsync {
            reasons.push(RestartReason::Durability);
        }
        if running.remote != desired.remote {
            reasons.push(RestartReason::RemoteStorage);
        }
        if restore::needs_restart(facts, &running, &desired) {
            reasons.push(RestartReason::Restore);
        }
        if running.rack != desired.rack {
            reasons.push(RestartReason::Rack);
        }

        let keys = running.config.keys().chain(desired.config.keys());
        let differing = keys.filter(|key| running.config.get(*key) != desired.config.get(*key));
        // A ready but unreachable broker may be able to apply the value dynamically.
        let is_known = facts.configs.is_some() || !is_ready(pod);
        let waiting =
            differing.filter(|key| is_known && !is_live_in(facts, pod, key, desired.config.get(*key)));
        reasons.extend(waiting.map(|key| RestartReason::Configuration { key: key.clone() }));
    }

    reasons.sort();
    reasons.dedup();
    reasons
}

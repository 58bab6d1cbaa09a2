//! Which pods must start again, and why.
//!
//! Compared is what a pod was asked to be, which it carries in its annotations, with what is asked now: what admission
//! has made of it besides is nobody's reason. The rest of a new template waits for the next restart, so that a new
//! operator restarts no pod.

use std::fmt;

use api::{ClusterState, Role};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{LocalObjectReference, Pod, PodSpec, PodTemplateSpec};
use render::{NodeRole, NodeSpec, Placement};

use super::Facts;
use super::configuration::{is_live, running_spec};
use super::fence::is_fenced;
use super::names::{BROKER, NODE_SPEC, Names, PLACEMENT, RESTART, node_ids};
use super::pod_template::BrokerRequest;
use super::pods::{PodState, find, is_ready, runs, state};
use crate::object::{Object, ObjectExt, StatefulSetExt, TypedObject};
use crate::{Kind, ObjectId};

/// Why a pod must start again, most urgent first.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RestartReason {
    /// Its broker shall not run.
    Fence,
    /// Its broker shall run again.
    Unfence,
    /// Its volume is a new one.
    Volume,
    /// Another image.
    Image {
        /// The new one.
        to: String,
    },
    /// Secrets for the image, of a pod that has not got it.
    ImagePullSecrets,
    /// Listeners, their ports or addresses.
    Listeners,
    /// TLS or authentication of a listener.
    ListenerSecurity,
    /// The authorizer's settings.
    Authorization,
    /// A key that the broker reads only when it starts, or that is removed.
    Configuration {
        /// The key.
        key: String,
    },
    /// The pools of the cluster.
    Pools,
    /// Where its rack comes from.
    Rack,
    /// What the broker may use.
    Resources,
    /// Somebody wants it.
    Asked,
}

impl fmt::Display for RestartReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            RestartReason::Fence => f.write_str("its broker is fenced"),
            RestartReason::Unfence => f.write_str("its broker is fenced no more"),
            RestartReason::Volume => f.write_str("a new volume"),
            RestartReason::Image { to } => write!(f, "image {to}"),
            RestartReason::ImagePullSecrets => f.write_str("imagePullSecrets"),
            RestartReason::Listeners => f.write_str("listeners"),
            RestartReason::ListenerSecurity => f.write_str("listener security"),
            RestartReason::Authorization => f.write_str("authorization"),
            RestartReason::Configuration { key } => write!(f, "config {key}"),
            RestartReason::Pools => f.write_str("pools"),
            RestartReason::Rack => f.write_str("rack"),
            RestartReason::Resources => f.write_str("resources"),
            RestartReason::Asked => f.write_str("somebody asked for it"),
        }
    }
}

/// A pod that must start again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Restart {
    /// Its name.
    pub pod: String,
    /// Its unique id: the next pod of that name is not meant.
    pub uid: String,
    /// The pod as it was looked at.
    pub resource_version: String,
    /// Kafka's id of its node.
    pub node_id: i32,
    /// Whether the node keeps partitions.
    pub is_broker: bool,
    /// Whether the node votes on metadata.
    pub is_controller: bool,
    /// Whether its broker runs, ready or not.
    pub runs: bool,
    /// Whether it serves.
    pub is_ready: bool,
    /// Whether it does not get on.
    pub fails: bool,
    /// Whether its broker was the only one when it started.
    pub was_alone: bool,
    /// Whether the pod that takes its place will be as it shall be.
    pub has_template: bool,
    /// Why.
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

/// Whether a pod may be ended now: the last status has said so, and the pod that takes its place will be the new one.
pub fn may_restart(facts: &Facts, restart: &Restart) -> bool {
    let mut told = facts.status.plan.iter().flat_map(|plan| &plan.restarts);
    let told = told.find(|told| told.pod == restart.pod);
    let reasons = restart.reasons.iter().map(ToString::to_string);
    let is_told = told.is_some_and(|told| reasons.eq(told.reasons.iter().cloned()));
    let is_seen = |set: &StatefulSet| {
        set.status.as_ref().and_then(|status| status.observed_generation) == set.metadata.generation
    };
    restart.has_template && is_told && facts.own_stateful_sets().all(is_seen)
}

/// The pods that are not as the planned StatefulSets say.
pub(super) fn restarts(facts: &Facts, planned: &[Object]) -> Vec<Restart> {
    let mut restarts = Vec::new();
    for pool in &facts.cluster.spec.pools {
        let names = Names(&facts.cluster);
        let id = ObjectId::new(Kind::StatefulSet, names.stateful_set(pool));
        let planned = planned.iter().find(|object| object.id() == id);
        let Some(planned) = planned.and_then(template) else { continue };
        let has_template =
            facts.objects.get(&id).and_then(template).is_some_and(|live| told(live) == told(planned));
        for node_id in node_ids(pool) {
            let name = names.pod(pool, node_id);
            let Some(pod) = find(facts, &name) else { continue };
            // One that leaves needs to run, however.
            let leaves =
                facts.cluster.spec.state == ClusterState::Stopped || facts.leaving.contains(&node_id);
            let is_going = pod.is_terminating() || (leaves && runs(pod));
            let reasons = if is_going { Vec::new() } else { reasons(facts, node_id, &name, pod, planned) };
            if !reasons.is_empty() {
                restarts.push(Restart {
                    pod: name.clone(),
                    uid: pod.uid().to_owned(),
                    resource_version: pod.resource_version().to_owned(),
                    node_id,
                    is_broker: pool.roles.contains(&Role::Broker),
                    is_controller: pool.roles.contains(&Role::Controller),
                    runs: runs(pod),
                    is_ready: is_ready(pod),
                    fails: matches!(state(pod), PodState::Failing { .. })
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

fn template(set: &Object) -> Option<&PodTemplateSpec> {
    StatefulSet::of(set)?.template()
}

fn pull_secrets(spec: Option<&PodSpec>) -> &[LocalObjectReference] {
    spec.and_then(|spec| spec.image_pull_secrets.as_deref()).unwrap_or_default()
}

/// All that a template tells a pod.
fn told(template: &PodTemplateSpec) -> ([Option<&str>; 3], &[LocalObjectReference]) {
    let annotations = [BROKER, NODE_SPEC, PLACEMENT].map(|name| template.annotation(name));
    (annotations, pull_secrets(template.spec.as_ref()))
}

fn reasons(
    facts: &Facts,
    node_id: i32,
    name: &str,
    pod: &Pod,
    template: &PodTemplateSpec,
) -> Vec<RestartReason> {
    let mut reasons = Vec::new();
    let running = BrokerRequest::of(pod).unwrap_or_default();
    let wanted = BrokerRequest::of(template).unwrap_or_default();
    if running.image != wanted.image {
        reasons.push(RestartReason::Image { to: wanted.image.unwrap_or_default() });
    }
    // Admission adds those of the ServiceAccount.
    let (has, wants) = (pull_secrets(pod.spec.as_ref()), pull_secrets(template.spec.as_ref()));
    if wants.iter().any(|secret| !has.contains(secret)) && matches!(state(pod), PodState::Failing { .. }) {
        reasons.push(RestartReason::ImagePullSecrets);
    }
    if running.resources != wanted.resources {
        reasons.push(RestartReason::Resources);
    }
    let is_asked = wanted.restart.is_some() && running.restart != wanted.restart;
    if is_asked || pod.annotation(RESTART).is_some() {
        reasons.push(RestartReason::Asked);
    }
    match (is_fenced(pod, node_id), is_fenced(template, node_id)) {
        (false, true) => reasons.push(RestartReason::Fence),
        (true, false) => reasons.push(RestartReason::Unfence),
        // It restarts anyway before it serves again.
        (true, true) if !runs(pod) && !matches!(state(pod), PodState::Failing { .. }) => return Vec::new(),
        _ => {}
    }
    let placed = |text: Option<&str>| Placement::from_json(text?).ok();
    let spec = template.annotation(NODE_SPEC).and_then(|text| NodeSpec::from_json(text).ok());
    // A pod that was told something that this version cannot read comes from a newer one; it is left alone.
    if let (Some(running), Some(wanted), Some(was), Some(is)) = (
        running_spec(facts, name),
        spec,
        placed(pod.annotation(PLACEMENT)),
        placed(template.annotation(PLACEMENT)),
    ) {
        // What is told of the other nodes' ports, a node makes no use of.
        let own = |placement: &Placement| -> Vec<(String, u16, Option<u16>)> {
            let listeners = placement.listeners.iter();
            listeners
                .map(|(name, at)| (name.clone(), at.port, at.node_ports.get(&node_id).copied()))
                .collect()
        };
        if was.formed_nodes.contains(&node_id) && !is.formed_nodes.contains(&node_id) {
            reasons.push(RestartReason::Volume);
        }
        if running.listeners != wanted.listeners || own(&was) != own(&is) {
            reasons.push(RestartReason::Listeners);
        }
        let mut common = running.listeners.iter().filter(|name| wanted.listeners.contains(name));
        if common.any(|name| running.security.listeners.get(name) != wanted.security.listeners.get(name)) {
            reasons.push(RestartReason::ListenerSecurity);
        }
        if running.security.authorization != wanted.security.authorization {
            reasons.push(RestartReason::Authorization);
        }
        // Controllers decide how many replicas a new topic has, and more than there are brokers they would refuse.
        let replicas = |spec: &NodeSpec| {
            let is_controller = spec.roles.contains(&NodeRole::Controller);
            is_controller.then_some(spec.broker_count.clamp(1, 3))
        };
        // Of controllers it knows enough as long as the first ones stay, which they do.
        if (&running.roles, replicas(&running)) != (&wanted.roles, replicas(&wanted)) {
            reasons.push(RestartReason::Pools);
        }
        if running.rack != wanted.rack {
            reasons.push(RestartReason::Rack);
        }
        let keys = running.config.keys().chain(wanted.config.keys());
        let differing = keys.filter(|key| running.config.get(*key) != wanted.config.get(*key));
        // A broker that serves but cannot be asked may well be able to take a value live.
        let is_known = facts.configs.is_some() || !is_ready(pod);
        let waiting = differing.filter(|key| is_known && !is_live(facts, key, wanted.config.get(*key)));
        reasons.extend(waiting.map(|key| RestartReason::Configuration { key: key.clone() }));
    }
    reasons.sort();
    reasons.dedup();
    reasons
}

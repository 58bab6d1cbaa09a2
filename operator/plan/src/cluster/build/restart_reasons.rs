//! Why a pod needs a restart.
//!
//! The settings that were requested for a pod, which it carries in annotations, are compared with the desired ones, so
//! changes by admission webhooks cause no restart. Other template changes wait for the next restart, so an operator
//! upgrade restarts no pod.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use k8s_openapi::api::core::v1::{LocalObjectReference, Pod, PodSpec, PodTemplateSpec, ResourceRequirements};
use render::{NodeRole, NodeSpec, Placement};

use super::exposure::placement;
use crate::cluster::Facts;
use crate::cluster::live::configuration::{is_live_in, running_spec};
use crate::cluster::live::fence::is_fenced;
use crate::cluster::live::pods::{BrokerRequest, is_broker_running, is_ready};
use crate::cluster::live::{restore, rollout};
use crate::cluster::names::{NODE_SPEC, PLACEMENT, node_ids};
use crate::objects::labels::RESTART;
use crate::objects::object::ObjectExt;
use crate::rules::workload::pod_state::{PodState, pod_state};

/// Why a pod needs a restart, most urgent first.
///
/// [`may_restart`](crate::cluster::may_restart) compares the displayed texts with those in the stored status.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RestartReason {
    /// The pod's broker became `spec.fencedBroker`.
    Fence,
    /// The pod's broker is no longer `spec.fencedBroker`.
    Unfence,
    /// The pod's volume was replaced.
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
    /// `spec.audit`.
    Audit,
    /// `spec.durability`.
    Durability,
    /// The bucket, or how the brokers log in to it.
    RemoteStorage,
    /// `spec.bucketTransport`.
    BucketTransport,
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
        /// The parts that changed, such as `labels` or `tolerations`.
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
            RestartReason::BucketTransport => f.write_str("bucket transport"),
            RestartReason::Audit => f.write_str("audit log"),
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

/// Why the pod `name` needs a restart to match `template`, most urgent first.
pub(in crate::cluster) fn reasons(
    facts: &Facts,
    node_id: i32,
    name: &str,
    pod: &Pod,
    template: &PodTemplateSpec,
) -> Vec<RestartReason> {
    let was_fenced = is_fenced(pod, node_id);
    let will_be_fenced = is_fenced(template, node_id);
    if was_fenced && will_be_fenced && !is_broker_running(pod) && !is_failing(pod) {
        // The pod restarts anyway when it is unfenced.
        return Vec::new();
    }

    let mut reasons = container_changes(pod, template);
    if was_fenced != will_be_fenced {
        reasons.push(if will_be_fenced { RestartReason::Fence } else { RestartReason::Unfence });
    }

    let mut pools = facts.cluster.spec.pools.iter().filter(|pool| node_ids(pool).any(|id| id == node_id));
    if pools.any(|pool| rollout::is_due(facts, pool, pod)) {
        reasons.push(RestartReason::Rollout);
    }

    // Annotations that this version cannot parse come from a newer operator, and cause no restart.
    if let Some(running) = running_spec(facts, name)
        && let Some(Ok(desired)) = template.annotation(NODE_SPEC).map(NodeSpec::from_json)
        && let Some(Ok(running_placement)) = pod.annotation(PLACEMENT).map(Placement::from_json)
        && let Some(Ok(desired_placement)) = template.annotation(PLACEMENT).map(Placement::from_json)
    {
        reasons.extend(placement_changes(facts, node_id, pod, &running_placement, &desired_placement));
        reasons.extend(node_changes(facts, &running, &desired));
        reasons.extend(config_changes(facts, pod, &running, &desired));
    }

    reasons.sort();
    reasons.dedup();
    reasons
}

fn container_changes(pod: &Pod, template: &PodTemplateSpec) -> Vec<RestartReason> {
    let running = BrokerRequest::from_pod(pod).unwrap_or_default();
    let desired = BrokerRequest::from_pod(template).unwrap_or_default();

    let mut reasons = Vec::new();
    if running.image != desired.image {
        reasons.push(RestartReason::Image { to: desired.image.unwrap_or_default() });
    }
    if running.resources.as_ref().map(amounts) != desired.resources.as_ref().map(amounts) {
        reasons.push(RestartReason::Resources);
    }

    // Admission adds the ServiceAccount's pull Secrets, so additional ones are no change.
    let running_secrets = pull_secrets(pod.spec.as_ref());
    let lacks_a_secret =
        pull_secrets(template.spec.as_ref()).iter().any(|secret| !running_secrets.contains(secret));
    if lacks_a_secret && is_failing(pod) {
        reasons.push(RestartReason::ImagePullSecrets);
    }

    let mut parts: BTreeSet<&String> = running.template.keys().chain(desired.template.keys()).collect();
    parts.retain(|part| running.template.get(*part) != desired.template.get(*part));
    if !parts.is_empty() {
        reasons.push(RestartReason::Template { parts: parts.into_iter().cloned().collect() });
    }

    let is_requested_for_cluster = desired.restart.is_some() && running.restart != desired.restart;
    if is_requested_for_cluster || pod.annotation(RESTART).is_some() {
        reasons.push(RestartReason::Requested);
    }
    reasons
}

/// The requests and the limits by value, so that `1Gi` equals `1024Mi`.
fn amounts(resources: &ResourceRequirements) -> [BTreeMap<&String, String>; 2] {
    let by_value =
        |text: &str| api::thousandths(text).map_or_else(|| text.to_owned(), |value| format!("{value}m"));

    [&resources.requests, &resources.limits].map(|quantities| {
        quantities.iter().flatten().map(|(name, quantity)| (name, by_value(&quantity.0))).collect()
    })
}

fn placement_changes(
    facts: &Facts,
    node_id: i32,
    pod: &Pod,
    running: &Placement,
    desired: &Placement,
) -> Vec<RestartReason> {
    let mut reasons = Vec::new();
    if running.formed_nodes.contains(&node_id) && !desired.formed_nodes.contains(&node_id) {
        reasons.push(RestartReason::Volume);
    }
    if placement::needs_restart(facts, pod, node_id, running, desired) {
        reasons.push(RestartReason::Listeners);
    }
    reasons
}

fn node_changes(facts: &Facts, running: &NodeSpec, desired: &NodeSpec) -> Vec<RestartReason> {
    let mut kept_listeners = running.listeners.iter().filter(|name| desired.listeners.contains(name));
    let has_other_security = kept_listeners
        .any(|name| running.security.listeners.get(name) != desired.security.listeners.get(name));

    // Controllers apply the default replication factor, and reject one that exceeds the number of brokers. A changed list of
    // controllers needs no restart, because the initial controllers are never removed.
    let has_other_replication_factor = running.roles.contains(&NodeRole::Controller)
        && running.broker_count.clamp(1, 3) != desired.broker_count.clamp(1, 3);

    let checks = [
        (RestartReason::Listeners, running.listeners != desired.listeners),
        (RestartReason::ListenerSecurity, has_other_security),
        (RestartReason::Authorization, running.security.authorization != desired.security.authorization),
        (
            RestartReason::DelegationTokens,
            running.security.delegation_tokens != desired.security.delegation_tokens,
        ),
        (RestartReason::Audit, running.audit != desired.audit),
        (RestartReason::Durability, running.fsync != desired.fsync),
        (RestartReason::RemoteStorage, running.remote != desired.remote),
        (RestartReason::BucketTransport, running.transport != desired.transport),
        (RestartReason::Restore, restore::needs_restart(facts, running, desired)),
        (RestartReason::Pools, running.roles != desired.roles || has_other_replication_factor),
        (RestartReason::Rack, running.rack != desired.rack),
    ];
    checks.into_iter().filter(|(_, applies)| *applies).map(|(reason, _)| reason).collect()
}

/// The changed keys that the running broker has not applied dynamically.
fn config_changes(facts: &Facts, pod: &Pod, running: &NodeSpec, desired: &NodeSpec) -> Vec<RestartReason> {
    // A ready broker whose configs could not be read may be able to apply the values.
    if facts.configs.is_none() && is_ready(pod) {
        return Vec::new();
    }

    let mut reasons = Vec::new();
    for key in running.config.keys().chain(desired.config.keys()) {
        let value = desired.config.get(key);
        if running.config.get(key) != value && !is_live_in(facts, pod, key, value) {
            reasons.push(RestartReason::Configuration { key: key.clone() });
        }
    }
    reasons
}

fn is_failing(pod: &Pod) -> bool {
    matches!(pod_state(pod), PodState::Failing { .. })
}

pub(super) fn pull_secrets(spec: Option<&PodSpec>) -> &[LocalObjectReference] {
    spec.and_then(|spec| spec.image_pull_secrets.as_deref()).unwrap_or_default()
}

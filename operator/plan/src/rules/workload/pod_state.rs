//! The state of a pod, with the message from the scheduler, the kubelet or the container.

use k8s_openapi::api::core::v1::{ContainerStatus, Pod};

use super::lost_node;
use crate::objects::object::{ObjectExt, PodExt, termination_messages};

/// The state of a pod.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PodState {
    /// The pod is ready.
    Ready,
    /// The pod is starting; the text says what it waits for.
    Starting(String),
    /// The pod is terminating.
    Stopping,
    /// The pod is not becoming ready.
    Failing {
        /// What keeps it from running.
        reason: PodFailure,
        /// The error message from the scheduler, the kubelet or the container.
        details: String,
    },
}

/// The reason that the scheduler or the kubelet reports for a pod that cannot run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PodFailure {
    /// No Kubernetes node fits the pod. The scheduler keeps retrying.
    Unschedulable,
    /// Any other reason. The set is open, because third-party schedulers have their own.
    Other(String),
}

impl PodFailure {
    /// The reason as Kubernetes spells it.
    pub(crate) fn as_str(&self) -> &str {
        match self {
            PodFailure::Unschedulable => "Unschedulable",
            PodFailure::Other(reason) => reason,
        }
    }
}

/// Container waiting reasons that indicate a permanent or repeated failure.
const FAILURES: [&str; 7] = [
    "ImagePullBackOff",
    "InvalidImageName",
    "ErrImageNeverPull",
    "CreateContainerConfigError",
    "CreateContainerError",
    "RunContainerError",
    "CrashLoopBackOff",
];

pub(crate) fn pod_state(pod: &Pod) -> PodState {
    if pod.is_terminating() {
        return PodState::Stopping;
    }
    if pod.condition("Ready", "True").is_some() {
        return PodState::Ready;
    }
    if lost_node::has_unready_node(pod) {
        let node = pod.node_name().unwrap_or_default();
        return PodState::Starting(format!("its Kubernetes node {node} is not ready"));
    }

    if let Some(scheduled) = pod.condition("PodScheduled", "False") {
        let reason = match scheduled.reason.as_deref().unwrap_or_default() {
            "Unschedulable" => PodFailure::Unschedulable,
            other => PodFailure::Other(other.to_owned()),
        };
        return PodState::Failing { reason, details: scheduled.message.clone().unwrap_or_default() };
    }

    for container in pod.init_container_statuses().iter().chain(pod.container_statuses()) {
        let Some(state) = &container.state else { continue };
        let waiting = state.waiting.as_ref().and_then(|waiting| waiting.reason.as_deref());
        if let Some(reason) = waiting.filter(|reason| FAILURES.contains(reason)) {
            return PodState::Failing {
                reason: PodFailure::Other(reason.to_owned()),
                details: failure_message(container),
            };
        }
        if state.terminated.as_ref().is_some_and(|terminated| terminated.exit_code != 0) {
            return PodState::Starting(failure_message(container));
        }
    }

    PodState::Starting("waiting for its containers to become ready".to_owned())
}

/// Why a container is not running: its termination message, or else the kubelet's message.
fn failure_message(container: &ContainerStatus) -> String {
    let reported = termination_messages(container).map(str::trim).find(|details| !details.is_empty());
    let details = reported.or_else(|| container.state.as_ref()?.waiting.as_ref()?.message.as_deref());
    // The last line has the cause.
    let line = details.and_then(|details| details.lines().last());
    format!("{}: {}", container.name, line.unwrap_or("no error message was reported"))
}

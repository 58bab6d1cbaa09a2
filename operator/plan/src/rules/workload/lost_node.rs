//! Recognizes a pod whose Kubernetes node is lost. It reads only the pod, because the operator may lack the permission to
//! read Nodes.
//!
//! Kubernetes first marks such a pod as not ready, and evicts it when its toleration ends. The pod then stays terminating,
//! since no kubelet confirms that. A Deployment replaces it all the same, but a StatefulSet does not.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Pod;

use crate::objects::object::{ObjectExt, PodExt};

/// How long after the grace period a kubelet may take to confirm a termination.
const TERMINATION_TIMEOUT: SignedDuration = SignedDuration::from_secs(60);

/// Whether Kubernetes has marked the pod as not ready because of its node.
///
/// The node controller changes only the condition `Ready`. A kubelet would give a reason, or change `ContainersReady` too.
pub(crate) fn has_unready_node(pod: &Pod) -> bool {
    let Some(unready) = pod.condition("Ready", "False") else { return false };
    let has_reason = unready.reason.as_ref().is_some_and(|reason| !reason.is_empty());

    !has_reason && pod.condition("ContainersReady", "True").is_some()
}

/// The status message for the first of some pods without state whose node is not ready.
pub(crate) fn awaited_replacement<'a>(pods: impl IntoIterator<Item = &'a Pod>) -> Option<String> {
    let pod = pods.into_iter().find(|pod| has_unready_node(pod))?;
    Some(format!(
        "Kubernetes node {} of pod {} is not ready; the pod is replaced once Kubernetes has evicted it, by default \
         after 5 minutes. To replace it now, run {}",
        pod.node_name().unwrap_or_default(),
        pod.name(),
        forced_deletion(pod)
    ))
}

/// The status message for a pod that is stuck terminating, if it is.
pub(crate) fn stuck_terminating(pod: &Pod, now: Timestamp) -> Option<String> {
    let due = pod.metadata.deletion_timestamp.as_ref()?.0;
    if now.duration_since(due) <= TERMINATION_TIMEOUT {
        return None;
    }

    Some(format!(
        "pod {} should have terminated at {due}, but Kubernetes node {} has not confirmed it: if that node is \
         permanently lost, run {}",
        pod.name(),
        pod.node_name().unwrap_or_default(),
        forced_deletion(pod)
    ))
}

/// Whether a StatefulSet's pod may be deleted without its kubelet, so that another one starts.
pub(crate) fn is_replaceable(pod: &Pod, now: Timestamp) -> bool {
    let Some(due) = &pod.metadata.deletion_timestamp else { return false };

    // The pod may still run, and two pods must not write to one volume.
    let mut volumes = pod.spec.iter().flat_map(|spec| spec.volumes.iter().flatten());
    let has_state = volumes.any(|volume| volume.persistent_volume_claim.is_some());
    // Only a finalizer keeps such a pod.
    let is_deleted = pod.metadata.deletion_grace_period_seconds == Some(0);
    if has_state || is_deleted {
        return false;
    }

    has_unready_node(pod) && now >= due.0 || stuck_terminating(pod, now).is_some()
}

fn forced_deletion(pod: &Pod) -> String {
    let namespace = pod.metadata.namespace.as_deref().unwrap_or_default();
    format!("kubectl delete pod {} --force --grace-period=0 -n {namespace}", pod.name())
}

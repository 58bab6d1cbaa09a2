//! The workers' live objects, and which pod restarts next.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;

use super::{CONNECT, ManagedConnect};
use crate::objects::event::ObjectEvent;
use crate::objects::labels::MANAGED_BY;
use crate::objects::object::{Object, ObjectExt, PodExt, StatefulSetExt, TypedObject};
use crate::objects::verdict::Verdict;
use crate::rules::workload::pod_state::{PodState, pod_state};
use crate::rules::workload::{self, lost_node};
use crate::{Kind, NamespacePolicy, ObjectId, Objects, Reason};

/// What Kubernetes has of one `KafkaConnect`.
#[derive(Clone, Default)]
pub struct Live {
    /// The resource's UID.
    pub uid: String,
    /// Those of [`ManagedConnect::object_ids`] that exist, whoever owns them.
    pub objects: Objects,
    /// The pods with its label.
    pub pods: Vec<Pod>,
    /// The pods of [`ManagedConnect::check_selector`], while the check's Deployment exists.
    pub check_pods: Vec<Pod>,
    /// About the [`Live::event_subjects`], oldest first.
    pub events: Vec<ObjectEvent>,
    /// What the namespace requires of new pods.
    pub policy: NamespacePolicy,
    /// The result of [`ManagedConnect::workload_settings`].
    pub settings: workload::Settings,
    /// The external cluster that the StatefulSet connects to.
    pub external_cluster: Option<Box<api::ExternalBinding>>,
    /// When they were read.
    pub now: Timestamp,
}

pub(super) fn is_ready(pod: &Pod) -> bool {
    pod_state(pod) == PodState::Ready
}

impl Live {
    /// An object from a backup has no owner.
    pub(super) fn owns(&self, object: &Object) -> bool {
        let is_labelled = object.label(MANAGED_BY.0) == Some(MANAGED_BY.1) && object.label(CONNECT).is_some();
        object.is_owned_by(&self.uid) || object.owners().is_empty() && is_labelled
    }

    /// The workers' StatefulSet, if the resource owns it.
    pub fn stateful_set(&self) -> Option<&StatefulSet> {
        self.objects.values().filter(|object| self.owns(object)).find_map(StatefulSet::from_object)
    }

    pub(super) fn workers(&self) -> impl Iterator<Item = &Pod> {
        let set = self.stateful_set();
        self.pods.iter().filter(move |pod| set.is_some_and(|set| pod.is_owned_by(set.uid())))
    }

    /// The objects to delete, because their kind is switched off.
    pub fn switched_off(&self) -> impl Iterator<Item = &Object> {
        self.objects
            .values()
            .filter(|object| self.owns(object) && self.settings.is_switched_off(object.kind()))
    }

    /// The workers to delete without their kubelet, because their Kubernetes node is lost. If one still runs, Connect's
    /// group protocol keeps it and its replacement from being assigned the same task.
    pub fn lost_workers(&self) -> impl Iterator<Item = &Pod> {
        self.workers().filter(|pod| lost_node::is_replaceable(pod, self.now))
    }

    /// The verdict while a worker's Kubernetes node is lost.
    pub(super) fn lost_node(&self) -> Option<Verdict> {
        let mut kept = self.workers().filter(|pod| !lost_node::is_replaceable(pod, self.now));
        if let Some(message) = kept.find_map(|pod| lost_node::stuck_terminating(pod, self.now)) {
            return Some(Verdict::stalled(Reason::NodeLost, message));
        }

        let message = lost_node::awaited_replacement(self.workers())?;
        Some(Verdict::reconciling(Reason::NodeLost, message))
    }

    pub(super) fn desired_count(&self) -> usize {
        self.stateful_set().and_then(StatefulSet::replicas).unwrap_or_default() as usize
    }

    /// The revision of the pod template; `None` until Kubernetes has seen its last change.
    fn revision(&self) -> Option<&str> {
        let set = self.stateful_set()?;
        set.status
            .as_ref()
            .filter(|it| it.observed_generation == set.metadata.generation)?
            .update_revision
            .as_deref()
    }

    /// The pods that have the current template, and the others.
    pub(super) fn current_and_outdated(&self) -> Option<(Vec<&Pod>, Vec<&Pod>)> {
        let revision = self.revision()?;
        Some(self.workers().partition(|pod| pod.label("controller-revision-hash") == Some(revision)))
    }

    /// The revision to record as the StatefulSet's current one, which Kubernetes does not do under `OnDelete`.
    pub fn completed_revision(&self) -> Option<&str> {
        let recorded = self.stateful_set()?.status.as_ref()?.current_revision.as_deref();
        let (_, outdated) = self.current_and_outdated()?;
        self.revision().filter(|revision| outdated.is_empty() && Some(*revision) != recorded)
    }

    /// The objects, with their UIDs, whose events may say why a pod is missing or has no sandbox.
    pub fn event_subjects(&self) -> Vec<(ObjectId, String)> {
        let short = self.stateful_set().filter(|_| self.workers().count() < self.desired_count());
        let mounting = self.workers().find(|pod| pod.node_name().is_some() && pod.pod_ip().is_none());
        let subjects =
            [(Kind::StatefulSet, short.map(|it| it.meta())), (Kind::Pod, mounting.map(|it| it.meta()))];
        subjects
            .into_iter()
            .filter_map(|(kind, it)| Some((ObjectId::new(kind, it?.name()), it?.uid().to_owned())))
            .collect()
    }

    /// The error with which the API server refused a missing pod at the last attempt.
    pub(super) fn refusal(&self) -> Option<&str> {
        let last = self.events.iter().rfind(|event| event.subject.kind == Kind::StatefulSet)?;
        let is_refused = ["forbidden", "denied", "is invalid"].iter().any(|word| last.note.contains(word));
        (last.reason == "FailedCreate" && is_refused).then_some(&last.note)
    }

    /// The outdated pod to evict now. One that runs waits until all restarted ones are ready, so a bad change stops at
    /// the first.
    pub fn next_restart(&self, connect: &ManagedConnect) -> Option<&Pod> {
        let (current, outdated) = self.current_and_outdated()?;
        let runs_nothing = |pod: &&&Pod| {
            !pod.is_terminating()
                && (pod.phase() == Some("Pending") || matches!(pod_state(pod), PodState::Failing { .. }))
        };
        if let Some(pod) = outdated.iter().find(runs_nothing) {
            return Some(pod);
        }

        let has_tasks_again = |pod: &&Pod| {
            let created = pod.metadata.creation_timestamp.as_ref();
            is_ready(pod)
                && created.is_none_or(|time| {
                    self.now.duration_since(time.0)
                        >= SignedDuration::from_secs(connect.reassignment_seconds())
                })
        };

        let is_calm = self.workers().count() == self.desired_count()
            && current.iter().all(has_tasks_again)
            && !outdated.iter().any(|pod| pod.is_terminating());
        outdated
            .into_iter()
            .filter(|_| is_calm)
            .min_by_key(|pod| (is_ready(pod), std::cmp::Reverse(pod.name())))
    }
}

//! Why a pod is missing, does not start or keeps failing, and why a PVC does not have its size. Kubernetes reports most of
//! these causes only in events.

use api::Pool;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{ContainerStatus, PersistentVolumeClaim, Pod};

use super::pvcs::{capacity, is_unused, requested};
use super::{
    budgets, corrections, failed_volumes, health, lost_volumes, pods, terminating_pvcs, volume_attributes,
};
use crate::cluster::names::{Names, node_ids};
use crate::cluster::{Concern, Facts, Problem};
use crate::objects::event::ObjectEvent;
use crate::objects::object::{ObjectExt, PodExt};
use crate::{Kind, ObjectId, Reason};

/// How many objects' events one reconciliation reads. More failing objects usually have the same cause.
const SUBJECT_COUNT_MAX: usize = 8;
/// How long provisioning, attaching or mounting a volume may fail before a person must act. Kubernetes retries them, and
/// a volume that moves to another machine fails to attach until it is detached.
const VOLUME_RETRY_MAX: SignedDuration = SignedDuration::from_secs(60);
/// How long the expansion of a PVC may take.
const RESIZE_MAX: SignedDuration = SignedDuration::from_mins(10);
/// How long a container must run after it was killed for memory to count as recovered.
const OOM_RECOVERY: SignedDuration = SignedDuration::from_mins(5);
/// Parts of the errors with which the API server refuses a pod or a PVC until a person acts.
const REFUSALS: [&str; 4] = ["forbidden", "denied", "is invalid", "failed calling webhook"];
/// Parts of those among them that pass by themselves.
const PASSING_REFUSALS: [&str; 3] =
    ["status unknown for quota", "error looking up service account", "being terminated"];
const POD_RUNBOOK: &str = "see docs/runbooks/pod-not-starting.md";
pub(super) const VOLUME_RUNBOOK: &str = "see docs/runbooks/volume-problems.md";

/// A node of the spec, with its pod if that exists.
struct Node<'a> {
    pool: &'a Pool,
    id: i32,
    name: String,
    pod: Option<&'a Pod>,
}

impl Node<'_> {
    fn set(&self, facts: &Facts) -> ObjectId {
        ObjectId::new(Kind::StatefulSet, Names(&facts.cluster).stateful_set(self.pool))
    }

    fn pvcs<'a>(&self, facts: &'a Facts) -> Vec<(ObjectId, &'a PersistentVolumeClaim)> {
        let ids = Names(&facts.cluster).pvcs(self.pool, self.id);
        ids.filter_map(|id| facts.own_as(&id).map(|pvc| (id, pvc))).collect()
    }

    /// The pod, if it is scheduled and has no sandbox yet, which the kubelet creates once the volumes are mounted.
    fn mounting_pod(&self) -> Option<&Pod> {
        self.pod.filter(|pod| pod.node_name().is_some() && pod.pod_ip().is_none() && !pod.is_terminating())
    }
}

/// The nodes that their StatefulSets should run.
fn nodes(facts: &Facts) -> impl Iterator<Item = Node<'_>> {
    facts.cluster.spec.pools.iter().flat_map(move |pool| {
        node_ids(pool).take(facts.running(pool).unwrap_or_default() as usize).map(move |id| {
            let name = Names(&facts.cluster).pod(pool, id);
            Node { pool, id, pod: pods::find(facts, &name), name }
        })
    })
}

/// The objects whose events may explain a problem, with their UIDs. A healthy cluster has none.
pub fn event_subjects(facts: &Facts) -> Vec<(ObjectId, String)> {
    let mut ids = Vec::new();
    for node in nodes(facts) {
        if node.pod.is_none() && !ids.contains(&node.set(facts)) {
            ids.push(node.set(facts));
        }
        ids.extend(node.mounting_pod().map(|_| ObjectId::new(Kind::Pod, &node.name)));
        let pvcs = node.pvcs(facts).into_iter();
        ids.extend(pvcs.filter(|(_, pvc)| is_unused(pvc) || is_resizing(node.pool, pvc)).map(|(id, _)| id));
    }
    let with_uid = |id: ObjectId| Some((id.clone(), facts.objects.get(&id)?.uid().to_owned()));
    ids.into_iter().filter_map(with_uid).take(SUBJECT_COUNT_MAX).collect()
}

/// The problems of the cluster's pods and volumes: for each reason, that of the first node that has it.
pub(in crate::cluster) fn problems(facts: &Facts) -> Vec<Problem> {
    let mut found = Vec::from_iter(terminating_pvcs::problem(facts));
    found.extend(failed_volumes::problem(facts));
    found.extend(health::full_volumes(facts));
    for node in nodes(facts) {
        // Its failures are those of the previous spec.
        if let Some(problem) = corrections::problem(facts, node.pool) {
            found.push(problem);
            continue;
        }

        found.extend(refused(facts, &node));
        found.extend(out_of_memory(facts, &node));
        found.extend(not_mounted(facts, &node));
        found.extend(lost_volumes::empty_volume_problem(facts, node.pool, node.id));

        for (id, pvc) in node.pvcs(facts) {
            found.extend(not_provisioned(facts, &node, &id, pvc));
            found.extend(not_resized(facts, &node, &id, pvc));
            found.extend(volume_attributes::problem(node.pool, &id, pvc));
        }
    }

    found.extend(budgets::conflict(facts));
    let mut problems: Vec<Problem> = Vec::new();
    for problem in found {
        if problems
            .iter()
            .all(|known| (known.reason, known.is_stalled) != (problem.reason, problem.is_stalled))
        {
            problems.push(problem);
        }
    }
    problems
}

/// Whether the API server refuses to create one of the cluster's pods.
pub(in crate::cluster) fn has_refused_pod(facts: &Facts) -> bool {
    nodes(facts).any(|node| refused(facts, &node).is_some())
}

/// The events about an object, newest first.
fn events<'a>(facts: &'a Facts, id: &'a ObjectId) -> impl Iterator<Item = &'a ObjectEvent> {
    facts.events.iter().rev().filter(move |event| event.subject == *id)
}

fn is_older(facts: &Facts, time: Option<Timestamp>, age: SignedDuration) -> bool {
    time.zip(facts.now.parse::<Timestamp>().ok()).is_some_and(|(time, now)| now.duration_since(time) >= age)
}

fn created_at(object: &impl ObjectExt) -> Option<Timestamp> {
    object.meta().creation_timestamp.as_ref().map(|time| time.0)
}

/// A missing pod whose creation, or that of its PVC, the API server refused at the last attempt.
fn refused(facts: &Facts, node: &Node<'_>) -> Option<Problem> {
    if node.pod.is_some() {
        return None;
    }

    let set = node.set(facts);
    let subject = format!("Pod {} ", node.name);
    let last = events(facts, &set).find(|event| event.note.contains(&subject))?;
    let error = last.note.split_once("failed error: ").map_or(last.note.as_str(), |(_, error)| error).trim();
    let has = |parts: &[&str]| parts.iter().any(|part| error.contains(part));
    (last.reason == "FailedCreate" && has(&REFUSALS) && !has(&PASSING_REFUSALS)).then(|| {
        let message = format!("pod {} cannot be created: {error}; {POD_RUNBOOK}", node.name);
        Problem::stalled(Reason::PodRefused, message).concerning(Concern::Objects)
    })
}

/// A container that the kernel killed for memory. A broker that is killed repeatedly may be ready in between.
fn out_of_memory(facts: &Facts, node: &Node<'_>) -> Option<Problem> {
    let pod = node.pod.filter(|pod| !pod.is_terminating())?;
    let is_killed = |container: &&ContainerStatus| {
        let mut states = container.state.iter().chain(&container.last_state);
        let Some(last) = states.find_map(|state| state.terminated.as_ref()) else { return false };
        let is_running = container.state.as_ref().is_some_and(|state| state.running.is_some());
        let is_recent = !is_older(facts, last.finished_at.as_ref().map(|time| time.0), OOM_RECOVERY);
        last.reason.as_deref() == Some("OOMKilled")
            && (!is_running || is_recent && (container.restart_count > 1 || !pods::is_ready(pod)))
    };

    let name = &pod.init_container_statuses().iter().chain(pod.container_statuses()).find(is_killed)?.name;
    let spec = pod.spec.as_ref();
    let mut containers =
        spec.iter().flat_map(|spec| spec.init_containers.iter().flatten().chain(&spec.containers));
    let limit = containers
        .find(|container| container.name == *name)
        .and_then(|container| container.resources.as_ref()?.limits.as_ref()?.get("memory"));
    let pool = &node.pool.name;
    let cause = match (limit, name.as_str()) {
        (Some(limit), "broker") => {
            format!("at its memory limit of {}: raise resources.limits.memory of pool {pool}", limit.0)
        }
        (Some(limit), _) => {
            format!("at its memory limit of {}: raise it in the template of pool {pool}", limit.0)
        }
        (None, _) => {
            format!(
                "because its Kubernetes node ran out of memory: set a memory request and limit in pool {pool}"
            )
        }
    };

    let message = format!(
        "container {name} of pod {} was OOMKilled {cause}; see docs/runbooks/pod-not-starting.md#out-of-memory",
        node.name
    );
    Some(Problem::stalled(Reason::OOMKilled, message).concerning(Concern::Objects))
}

/// A scheduled pod whose volume cannot be attached or mounted.
fn not_mounted(facts: &Facts, node: &Node<'_>) -> Option<Problem> {
    let pod = node.mounting_pod()?;
    let id = ObjectId::new(Kind::Pod, &node.name);
    let last = |reasons: &[&str]| events(facts, &id).find(|event| reasons.contains(&event.reason.as_str()));

    // A volume that is not attached also fails to mount, with a message that says less.
    let attach = last(&["FailedAttachVolume", "SuccessfulAttachVolume"])
        .filter(|last| last.reason.starts_with("Failed"));
    let event = attach.or_else(|| last(&["FailedMount", "FailedMapVolume"]))?;
    let message = format!(
        "pod {} cannot use a volume on Kubernetes node {}: {}; {VOLUME_RUNBOOK}",
        node.name,
        pod.node_name().unwrap_or_default(),
        event.note.trim()
    );

    let scheduled = pod.condition("PodScheduled", "True").and_then(|one| one.last_transition_time.as_ref());
    let is_stalled = is_older(facts, scheduled.map(|time| time.0).or(created_at(pod)), VOLUME_RETRY_MAX);
    Some(Problem {
        is_stalled,
        ..Problem::transient(Reason::VolumeNotMounted, message).concerning(Concern::Storage)
    })
}

/// A PVC that gets no volume.
fn not_provisioned(
    facts: &Facts,
    node: &Node<'_>,
    id: &ObjectId,
    pvc: &PersistentVolumeClaim,
) -> Option<Problem> {
    let pod = node.pod.filter(|_| is_unused(pvc))?;
    let event = events(facts, id)
        .find(|event| ["ProvisioningFailed", "FailedBinding"].contains(&event.reason.as_str()))?;
    let name = &id.name;
    let pool = &node.pool.name;
    let note = event.note.trim();
    let class = pvc.spec.as_ref().and_then(|spec| spec.storage_class_name.as_deref());
    let is_missing = note.starts_with("storageclass.") && note.ends_with("not found");
    let problem = match class {
        Some(class) if is_missing => Problem::stalled(
            Reason::StorageClassNotFound,
            format!(
                "PVC {name} needs StorageClass {class}, which does not exist: correct storage.class of pool {pool}, or \
                 create the StorageClass; {VOLUME_RUNBOOK}"
            ),
        ),
        None => pod.condition("PodScheduled", "False").map(|_| {
            let message = format!(
                "PVC {name} has no StorageClass, and Kubernetes has no default one: set storage.class of pool {pool}; \
                 {VOLUME_RUNBOOK}"
            );
            Problem::stalled(Reason::StorageClassNotFound, message)
        })?,
        Some(_) => Problem {
            is_stalled: is_older(facts, created_at(pvc), VOLUME_RETRY_MAX),
            ..Problem::transient(
                Reason::VolumeNotProvisioned,
                format!("PVC {name} gets no volume: {note}; {VOLUME_RUNBOOK}"),
            )
        },
    };
    Some(problem.concerning(Concern::Storage))
}

/// Whether a PVC has less capacity than it requests and the spec wants. A request that the spec has taken back does not
/// count: Kubernetes does not allow lowering it to the capacity.
fn is_resizing(pool: &Pool, pvc: &PersistentVolumeClaim) -> bool {
    let Some((capacity, requested)) = capacity(pvc).zip(requested(pvc)) else { return false };
    let is_automatic =
        pool.storage.auto_expand.as_ref().is_some_and(|limit| requested.bytes() <= limit.max_size.bytes());
    capacity.bytes() < requested.bytes() && (is_automatic || capacity.bytes() < pool.storage.size.bytes())
}

/// An expansion that is in progress, has failed or does not end.
fn not_resized(
    facts: &Facts,
    node: &Node<'_>,
    id: &ObjectId,
    pvc: &PersistentVolumeClaim,
) -> Option<Problem> {
    if !is_resizing(node.pool, pvc) {
        return None;
    }
    let status = pvc.status.as_ref()?;
    let condition = |kinds: &[&str]| {
        let mut conditions = status.conditions.iter().flatten();
        conditions.find(|one| kinds.contains(&one.type_.as_str()) && one.status == "True")
    };
    let what = format!("PVC {} from {} to {}", id.name, capacity(pvc)?, requested(pvc)?);
    let reported =
        condition(&["ControllerResizeError", "NodeResizeError"]).and_then(|one| one.message.as_deref());
    let mut states = status.allocated_resource_statuses.iter().flat_map(|states| states.values());
    let state = states.find(|state| state.ends_with("Infeasible") || state.ends_with("Failed"));
    let is_outcome = |event: &&ObjectEvent| {
        event.reason.ends_with("ResizeFailed")
            || ["FileSystemResizeRequired", "FileSystemResizeSuccessful", "VolumeResizeSuccessful"]
                .contains(&event.reason.as_str())
    };
    let event = events(facts, id).find(is_outcome).filter(|event| event.reason.ends_with("Failed"));
    let error = reported.or(event.map(|event| event.note.as_str())).or(state.map(String::as_str));

    // The condition has been false since the expansion began.
    let waiting = facts.status.conditions.iter().find(|one| one.kind == Concern::Storage.condition());
    let waiting = waiting
        .filter(|one| matches!(Reason::parse(&one.reason), Some(Reason::Resizing | Reason::ResizeFailed)));
    let began =
        condition(&["Resizing", "FileSystemResizePending"]).and_then(|one| one.last_transition_time.as_ref());
    let since = began.map(|time| time.0).or_else(|| waiting?.last_transition_time.parse().ok());
    let cause = match error {
        Some(error) => error.trim().to_owned(),
        None if !is_older(facts, since, RESIZE_MAX) => {
            return Some(
                Problem::transient(Reason::Resizing, format!("expanding {what}"))
                    .concerning(Concern::Storage),
            );
        }
        None if condition(&["FileSystemResizePending"]).is_some() => format!(
            "its file system grows only when it is mounted again: run ottla restart {} --pod {}",
            facts.cluster.metadata.name, node.name
        ),
        None => format!("its storage driver has not finished within {} minutes", RESIZE_MAX.as_mins()),
    };
    let message = format!("failed to expand {what}: {cause}; {VOLUME_RUNBOOK}");
    Some(Problem::stalled(Reason::ResizeFailed, message).concerning(Concern::Storage))
}

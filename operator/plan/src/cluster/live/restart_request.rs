//! The restart that the annotation [`RESTART`] requests. Flux removes what kubectl has set, so a restart that has begun
//! outlasts the annotation.

use k8s_openapi::api::apps::v1::StatefulSet;

use super::pods::{self, BrokerRequest};
use crate::cluster::Facts;
use crate::cluster::names::Names;
use crate::objects::labels::RESTART;
use crate::objects::object::{ObjectExt, StatefulSetExt};
use crate::{Kind, ObjectId};

/// The value of the annotation that requests nothing, and ends a restart that has begun.
pub const CANCEL_RESTART: &str = "cancel";

/// The value that all pods are to have started with.
pub(in crate::cluster) fn value(facts: &Facts) -> Option<String> {
    match facts.cluster.metadata.annotations.get(RESTART) {
        Some(value) => (value != CANCEL_RESTART).then(|| value.clone()),
        None => from_templates(facts).filter(|value| has_begun(facts, value)),
    }
}

/// Describes the restart that the pod templates still have, although it is no longer requested.
pub fn cancelled_restart(facts: &Facts) -> Option<String> {
    let cancelled = from_templates(facts).filter(|_| value(facts).is_none())?;
    let left = pods::all(facts).filter(|(_, pod)| !has_restarted(*pod, &cancelled));
    let left: Vec<&str> = left.map(|(id, _)| id.name.as_str()).collect();
    (!left.is_empty()).then(|| {
        format!(
            "the annotation {RESTART} was removed or set to '{CANCEL_RESTART}', so these pods are not restarted: {}",
            left.join(", ")
        )
    })
}

/// The value on which the live StatefulSets agree.
fn from_templates(facts: &Facts) -> Option<String> {
    let pools = facts.cluster.spec.pools.iter().filter(|pool| pool.replicas > 0);
    let ids = pools.map(|pool| ObjectId::new(Kind::StatefulSet, Names(&facts.cluster).stateful_set(pool)));
    let mut values = ids.filter_map(|id| facts.own_as::<StatefulSet>(&id)?.template()).map(for_pod);
    let first = values.next()??;
    values.all(|value| value.as_ref() == Some(&first)).then_some(first)
}

fn for_pod(pod: &impl ObjectExt) -> Option<String> {
    BrokerRequest::from_pod(pod)?.restart
}

fn has_restarted(pod: &impl ObjectExt, value: &str) -> bool {
    pod.is_terminating() || for_pod(pod).as_deref() == Some(value)
}

fn has_begun(facts: &Facts, value: &str) -> bool {
    pods::desired_pods(facts).any(|pod| pod.is_none_or(|pod| has_restarted(pod, value)))
}

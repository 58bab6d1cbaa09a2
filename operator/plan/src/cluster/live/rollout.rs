//! `kubectl rollout restart` on a pool's StatefulSet, which only changes an annotation of its pod template.

use api::Pool;
use k8s_openapi::api::apps::v1::StatefulSet;

use crate::cluster::Facts;
use crate::cluster::names::Names;
use crate::objects::object::{ObjectExt, StatefulSetExt};
use crate::{Kind, ObjectId};

const RESTARTED_AT: &str = "kubectl.kubernetes.io/restartedAt";

fn live<'a>(facts: &'a Facts, pool: &Pool) -> Option<&'a str> {
    let id = ObjectId::new(Kind::StatefulSet, Names(&facts.cluster).stateful_set(pool));
    facts.own_as::<StatefulSet>(&id)?.template()?.annotation(RESTARTED_AT)
}

/// The value that the annotation had when the status first recorded it. Older operators left such pods running.
pub(in crate::cluster) fn ignored<'a>(facts: &'a Facts, pool: &Pool) -> &'a str {
    let status = facts.status.pools.iter().find(|status| status.name == pool.name);
    status
        .and_then(|status| status.ignored_restarted_at.as_deref())
        .or_else(|| live(facts, pool))
        .unwrap_or_default()
}

/// The value of the annotation, if it requests a restart of the pods that lack it.
pub(in crate::cluster) fn requested<'a>(facts: &'a Facts, pool: &Pool) -> Option<&'a str> {
    let is_in_spec =
        pool.template.as_ref().is_some_and(|it| serde_json::json!(it).to_string().contains(RESTARTED_AT));
    live(facts, pool).filter(|value| *value != ignored(facts, pool) && !is_in_spec)
}

/// Whether a pod of the pool has started before the request.
pub(in crate::cluster) fn is_due(facts: &Facts, pool: &Pool, pod: &impl ObjectExt) -> bool {
    requested(facts, pool).is_some_and(|value| pod.annotation(RESTARTED_AT) != Some(value))
}

//! Reports a StatefulSet as rolled out once none of its pods needs a restart.
//!
//! The pod template also changes in ways that concern only future pods, such as the list of formed nodes. Kubernetes takes
//! each change for an update that is still to be rolled out, and under `OnDelete` it never advances
//! `status.currentRevision`. Alerts such as `KubeStatefulSetUpdateNotRolledOut` would then fire on a healthy cluster.

use k8s_openapi::api::apps::v1::StatefulSet;

use crate::cluster::Facts;
use crate::cluster::build::restart_reasons;
use crate::cluster::change::ObjectChange;
use crate::cluster::live::pods;
use crate::cluster::names::{Names, node_ids};
use crate::objects::object::{ObjectExt, Patch, StatefulSetExt, string_map};
use crate::objects::pod_spec::template::SAFE_TO_EVICT;
use crate::{Kind, ObjectId};

/// The label by which the StatefulSet controller counts updated pods.
const REVISION: &str = "controller-revision-hash";

/// The patches that give the newest revision to the ready pods that need no restart to match their StatefulSet.
pub fn revised_pods(facts: &Facts) -> Vec<ObjectChange> {
    let mut changes = Vec::new();
    // Whether a config change needs a restart is known only from a broker.
    for pool in facts.cluster.spec.pools.iter().filter(|_| facts.configs.is_some()) {
        let names = Names(&facts.cluster);
        let set = facts.own_as::<StatefulSet>(&ObjectId::new(Kind::StatefulSet, names.stateful_set(pool)));
        let Some((template, revision)) = set.and_then(|set| set.template().zip(update_revision(facts, set)))
        else {
            continue;
        };

        for node_id in node_ids(pool) {
            let name = names.pod(pool, node_id);
            let Some(pod) = pods::find(facts, &name) else { continue };
            if pod.label(REVISION) == Some(revision)
                || !pods::is_ready(pod)
                || !restart_reasons::reasons(facts, node_id, &name, pod, template).is_empty()
            {
                continue;
            }

            // The pods of an earlier release lack this annotation.
            let evictable =
                template.annotation(SAFE_TO_EVICT).filter(|_| pod.annotation(SAFE_TO_EVICT).is_none());
            let patch = Patch::Metadata {
                uid: pod.metadata.uid.clone(),
                labels: string_map([(REVISION, revision)]),
                annotations: string_map(evictable.map(|volumes| (SAFE_TO_EVICT, volumes))),
            };
            changes.push(ObjectChange { id: ObjectId::new(Kind::Pod, name), patch });
        }
    }
    changes
}

/// The StatefulSets whose pods all have the newest revision, each with that revision, if it is not the current one yet.
pub fn rolled_out_sets(facts: &Facts) -> Vec<(&StatefulSet, &str)> {
    let sets = facts.own_stateful_sets().filter_map(|set| {
        let revision = update_revision(facts, set)?;
        let status = set.status.as_ref()?;
        let is_rolled_out = status.updated_replicas.unwrap_or_default() == set.replicas()?;
        (is_rolled_out && status.current_revision.as_deref() != Some(revision)).then_some((set, revision))
    });
    sets.collect()
}

/// The revision of the StatefulSet's present template. A paused cluster is not changed.
fn update_revision<'a>(facts: &Facts, set: &'a StatefulSet) -> Option<&'a str> {
    let status =
        set.status.as_ref().filter(|status| status.observed_generation == set.metadata.generation)?;
    status.update_revision.as_deref().filter(|_| !facts.cluster.spec.paused)
}

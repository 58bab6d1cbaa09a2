//! Recognizes a cluster for which there is nothing to do. Only its reconciliation may rely on the [index](super::index).
//!
//! Restarts and reassignments begin only if the stored status announces them, which that of a settled cluster does not.

use api::{ClusterState, KafkaClusterSpec};
use env::Env;
use plan::cluster::{CertificateStep, Plan};

use super::observe::{Observed, Resource};
use super::{Worker, status};
use crate::catalog::Key;

/// Whether the stored status says that the current spec has been carried out completely.
pub(super) fn was_settled(resource: &Resource, spec: &KafkaClusterSpec) -> bool {
    let status = &resource.status;
    let is_in_spec = |name: &String| spec.pools.iter().any(|pool| pool.name == *name);

    spec.state == ClusterState::Running
        && status.observed_generation == resource.generation()
        && status::is(status, "Ready")
        && status.plan.is_none()
        && status.pools.iter().all(|pool| is_in_spec(&pool.name))
}

/// Whether all nodes are ready and stay, and the plans change nothing.
pub(super) fn is_settled<E: Env>(
    worker: &Worker<E>,
    key: &Key,
    observed: &Observed<E>,
    listener_plan: &CertificateStep,
    plan: &Plan,
) -> bool {
    let facts = &observed.facts;
    let keeps_nodes =
        plan::cluster::are_all_ready(facts) && facts.leaving.is_empty() && observed.removable.is_empty();

    // Every field is named, so that a new kind of change cannot be overlooked here.
    let Plan {
        changes,
        configs,
        objects,
        deletions,
        features,
        restarts,
        held,
        narrowings,
        cluster_id: _,
        may_scale: _,
        may_change_voters: _,
        problems: _,
    } = plan;
    let has_no_steps = changes.is_empty()
        && configs.is_empty()
        && deletions.is_empty()
        && features.is_empty()
        && restarts.is_empty()
        && held.is_none()
        && narrowings.is_empty()
        && listener_plan.deletions.is_empty();

    let mut desired = objects.iter().chain(&listener_plan.objects);
    keeps_nodes
        && has_no_steps
        && desired.all(|(id, object)| worker.applied.is_current(key, id, object, facts.objects.get(id)))
}

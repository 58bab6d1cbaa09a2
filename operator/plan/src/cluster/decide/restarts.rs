//! Which of the pods that need a restart get one.
//!
//! A running pod is never deleted if a quota or LimitRange of its namespace would refuse the replacement.

use api::Pool;
use k8s_openapi::api::apps::v1::StatefulSet;

use super::Pods;
use crate::Reason;
use crate::cluster::build::Desired;
use crate::cluster::build::pod_settings::set_id;
use crate::cluster::names::node_ids;
use crate::cluster::{Concern, Facts, Problem, Restart};
use crate::objects::object::{StatefulSetExt, TypedObject};
use crate::objects::pod_spec::policy::MissingLimit;

/// The restarts that a plan lists. Running pods whose replacements the namespace would refuse get a problem instead.
pub(in crate::cluster) fn listed(
    facts: &Facts,
    desired: &Desired,
    allowed: Pods,
) -> (Vec<Restart>, Vec<Problem>) {
    let mut restarts = desired.restarts.clone();
    restarts.retain(|restart| match allowed {
        Pods::None => false,
        Pods::Failing => restart.is_failing,
        Pods::All => true,
    });

    let mut problems = Vec::new();
    for (index, pool) in facts.cluster.spec.pools.iter().enumerate() {
        let Some(MissingLimit { container, resource, required_by }) = missing_limit(facts, desired, pool)
        else {
            continue;
        };

        let runs_in_pool =
            |restart: &Restart| restart.is_running && node_ids(pool).any(|id| id == restart.node_id);
        if !restarts.iter().any(runs_in_pool) {
            continue;
        }
        restarts.retain(|restart| !runs_in_pool(restart));

        let field = match container.as_str() {
            "broker" => format!("spec.pools[{index}].resources.limits.{resource}"),
            _ => format!("the limit in spec.pools[{index}].template"),
        };
        let message = format!(
            "the pods of pool {} are not restarted, because {required_by} would refuse new ones: it requires \
             limits.{resource} for container {container}; set {field}",
            pool.name
        );
        problems.push(Problem::stalled(Reason::Refused, message).concerning(Concern::Restarts));
    }
    (restarts, problems)
}

/// A limit that the namespace requires, and that the pool's desired pods lack.
fn missing_limit(facts: &Facts, desired: &Desired, pool: &Pool) -> Option<MissingLimit> {
    let id = set_id(facts, pool);
    let object = desired.objects.iter().find(|object| object.id() == id)?;
    let template = StatefulSet::from_object(object)?.template()?;
    facts.namespace_policy.missing_limit(template.spec.as_ref()?)
}

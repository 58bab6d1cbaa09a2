//! Which of the pods that need a restart get one.

use k8s_openapi::api::apps::v1::StatefulSet;

use super::Pods;
use crate::Reason;
use crate::cluster::build::Desired;
use crate::cluster::build::pod_settings::set_id;
use crate::cluster::names::node_ids;
use crate::cluster::{Concern, Facts, Problem, Restart};
use crate::object::{StatefulSetExt, TypedObject};
use crate::pod_spec::policy::MissingLimit;

/// The restarts that a plan lists. Running pods whose replacements the namespace would refuse get a problem instead.
pub(in crate::cluster) fn listed(
    facts: &Facts,
    desired: &Desired,
    allowed: Pods,
) -> (Vec<Restart>, Vec<Problem>) {
    let mut restarts = desired.restarts.clone();
    let mut problems = Vec::new();
    restarts.retain(|restart| allowed == Pods::All || allowed == Pods::Failing && restart.is_failing);

    for (index, pool) in facts.cluster.spec.pools.iter().enumerate() {
        let id = set_id(facts, pool);
        let set = desired.objects.iter().find(|object| object.id() == id).and_then(StatefulSet::from_object);
        let missing =
            set.and_then(|set| facts.namespace_policy.missing_limit(set.template()?.spec.as_ref()?));
        let Some(MissingLimit { container, resource, required_by }) = missing else { continue };
        let count = restarts.len();
        restarts.retain(|restart| !restart.is_running || node_ids(pool).all(|id| id != restart.node_id));
        if restarts.len() == count {
            continue;
        }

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

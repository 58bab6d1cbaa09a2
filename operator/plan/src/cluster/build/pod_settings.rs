//! What a pool's `template` and the namespace's policy change in the pool's pods.

use api::{Pool, Violation};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{EnvVar, PodSpec, PodTemplateSpec};
use render::{Placement, volume_name};

use super::pod_template::{START_SECONDS_MAX, pod_spec};
use crate::cluster::names::{Names, node_ids};
use crate::cluster::{Concern, Facts, Plan, Problem};
use crate::object::{Object, StatefulSetExt, TypedObject};
use crate::pod_spec::policy::{AGENT_LIMITS, Defaults, MAIN_LIMITS, MissingLimit, existing_limits};
use crate::pod_spec::template::{self, Target};
use crate::{Kind, ObjectId, Reason};

/// The shortest grace period in which a broker can hand over its leaderships and close its logs.
const GRACE_SECONDS_MIN: i64 = 10;
/// The default wait of the preStop hook. It gets at most a third of the grace period.
const PRE_STOP_SECONDS: i64 = 20;

/// The violations in the pod specs of the pools' templates.
pub(in crate::cluster) fn violations(facts: &Facts) -> Vec<Violation> {
    let mut violations = Vec::new();
    for (index, pool) in facts.cluster.spec.pools.iter().enumerate() {
        let Some(template) = &pool.template else { continue };
        let pvcs: Vec<String> = (0..pool.storage.volumes).map(volume_name).collect();
        let target = Target {
            path: &format!("spec.pools[{index}]"),
            resources: pool.resources.as_ref(),
            pod: &pod_spec(facts, pool, START_SECONDS_MAX),
            claims: &pvcs,
            grace_seconds_min: GRACE_SECONDS_MIN,
            may_read_secrets: true,
        };
        violations.extend(template::violations(template, &target));
    }
    violations
}

/// Applies the pool's template and the namespace's policy to the operator's pod template.
pub(in crate::cluster) fn apply(
    facts: &Facts,
    pool: &Pool,
    placement: &Placement,
    pod: &mut PodTemplateSpec,
) {
    let (policy, template) = (&facts.namespace_policy, pool.template.as_ref());
    policy.fit_user(pod.spec.get_or_insert_default());
    template::apply(pod, template);
    let spec = pod.spec.get_or_insert_default();
    fit_pre_stop(spec);

    // A broker that has run without a limit may need more than the default, so only its user gives it one.
    let has_run = node_ids(pool).any(|id| placement.formed_nodes.contains(&id));
    let live = facts.own_as::<StatefulSet>(&set_id(facts, pool)).filter(|_| has_run);
    let live = live.and_then(|set| set.template()?.spec.as_ref()?.containers.first());
    let limits = live.map_or(MAIN_LIMITS, |broker| existing_limits(broker, MAIN_LIMITS));
    let broker = Defaults { container: "broker", limits, resources: pool.resources.as_ref() };
    policy.fit_resources(spec, &broker, template);
    policy.fit_resources(
        spec,
        &Defaults { container: "agent", limits: AGENT_LIMITS, resources: None },
        template,
    );
}

/// Shortens the wait of the preStop hook for a short grace period. An older agent ignores the variable.
fn fit_pre_stop(spec: &mut PodSpec) {
    // Without the field, Kubernetes uses 30 s.
    let seconds = spec.termination_grace_period_seconds.unwrap_or(30) / 3;
    if let Some(broker) = spec.containers.first_mut().filter(|_| seconds < PRE_STOP_SECONDS) {
        let name = "OTTLA_PRE_STOP_SECONDS".to_owned();
        broker.env.get_or_insert_default().push(EnvVar {
            name,
            value: Some(seconds.to_string()),
            value_from: None,
        });
    }
}

/// Drops the restarts of running pods whose replacements the namespace would refuse, and reports why.
pub(in crate::cluster) fn keep_irreplaceable_pods(facts: &Facts, planned: &[Object], plan: &mut Plan) {
    for (index, pool) in facts.cluster.spec.pools.iter().enumerate() {
        let id = set_id(facts, pool);
        let set = planned.iter().find(|object| object.id() == id).and_then(StatefulSet::of);
        let missing =
            set.and_then(|set| facts.namespace_policy.missing_limit(set.template()?.spec.as_ref()?));
        let Some(MissingLimit { container, resource, required_by }) = missing else { continue };
        let count = plan.restarts.len();
        plan.restarts.retain(|restart| !restart.is_running || node_ids(pool).all(|id| id != restart.node_id));
        if plan.restarts.len() == count {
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
        plan.problems.push(Problem::stalled(Reason::Refused, message).of(Concern::Restarts));
    }
}

fn set_id(facts: &Facts, pool: &Pool) -> ObjectId {
    ObjectId::new(Kind::StatefulSet, Names(&facts.cluster).stateful_set(pool))
}

//! What a pool's `template` and the namespace's policy change in the pool's pods.

use api::Pool;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{EnvVar, PodSpec, PodTemplateSpec};
use render::Placement;

use crate::cluster::Facts;
use crate::cluster::names::{Names, node_ids};
use crate::objects::object::StatefulSetExt;
use crate::objects::pod_spec::policy::{AGENT_LIMITS, Defaults, MAIN_LIMITS, existing_limits};
use crate::objects::pod_spec::template;
use crate::{Kind, ObjectId};

/// The default wait of the preStop hook. It gets at most a third of the grace period.
const PRE_STOP_SECONDS: i64 = 20;

/// Applies the pool's template and the namespace's policy to the operator's pod template.
pub(in crate::cluster) fn apply(
    facts: &Facts,
    pool: &Pool,
    placement: &Placement,
    pod: &mut PodTemplateSpec,
) {
    let policy = &facts.namespace_policy;
    let template = pool.template.as_ref();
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

pub(in crate::cluster) fn set_id(facts: &Facts, pool: &Pool) -> ObjectId {
    ObjectId::new(Kind::StatefulSet, Names(&facts.cluster).stateful_set(pool))
}

//! The violations in users' pod templates.

use api::Violation;
use render::volume_name;

use crate::cluster::live::registry::Identity;
use crate::cluster::own_pods::node::START_SECONDS_MAX;
use crate::cluster::own_pods::registry::PRE_STOP_SECONDS;
use crate::cluster::{Facts, own_pods};
use crate::objects::pod_spec::template::{self, Target};

/// The shortest grace period in which a broker can hand over its leaderships and close its logs.
const GRACE_SECONDS_MIN: i64 = 10;

/// The violations in the pod specs of the pools' templates.
pub(in crate::cluster) fn for_pools(facts: &Facts) -> Vec<Violation> {
    let mut violations = Vec::new();
    for (index, pool) in facts.cluster.spec.pools.iter().enumerate() {
        let Some(template) = &pool.template else { continue };
        let pvcs: Vec<String> = (0..pool.storage.volumes).map(volume_name).collect();
        let target = Target {
            path: &format!("spec.pools[{index}]"),
            resources: pool.resources.as_ref(),
            pod: &own_pods::node::pod_spec(facts, pool, START_SECONDS_MAX),
            claims: &pvcs,
            grace_seconds_min: GRACE_SECONDS_MIN,
            may_read_secrets: true,
        };
        violations.extend(template::violations(template, &target));
    }
    violations
}

/// The violations in the pod spec of `spec.schemaRegistry.template`.
pub(in crate::cluster) fn for_registry(facts: &Facts) -> Vec<Violation> {
    let Some(registry) = facts.cluster.spec.enabled_registry() else { return Vec::new() };
    let Some(template) = &registry.template else { return Vec::new() };
    let target = Target {
        path: "spec.schemaRegistry",
        resources: registry.resources.as_ref(),
        pod: &own_pods::registry::pod_spec(facts, registry, "", Identity::Own),
        claims: &[],
        grace_seconds_min: PRE_STOP_SECONDS + 1,
        may_read_secrets: true,
    };
    template::violations(template, &target)
}

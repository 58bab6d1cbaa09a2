//! When the cluster last started from nothing: after it was created, also on old volumes, or after `state: Stopped`.
//!
//! Users may have been deleted while it was away, so its brokers let an owned user log in only once the operator has
//! [confirmed its claim](crate::kinds::users::claims) for that start. A pod that restarts has the same start as before,
//! and so never waits for the operator.

use api::ClusterState;
use jiff::Timestamp;
use k8s_openapi::api::apps::v1::StatefulSet;

use super::{pods, stale};
use crate::cluster::Facts;
use crate::objects::object::StatefulSetExt;

/// The start that the pods are to get, in milliseconds since 1970; 0 for a cluster that 0.5.0 has started.
pub(in crate::cluster) fn desired_ms(facts: &Facts) -> i64 {
    let has_replicas = facts.own_stateful_sets().any(|set| set.replicas() > Some(0));
    if has_replicas || facts.cluster.spec.state == ClusterState::Stopped {
        return in_templates_ms(facts);
    }

    // The claims are confirmed for the last start, so a clock that was set back must not repeat that.
    let now_ms = facts.now.parse::<Timestamp>().map_or(0, Timestamp::as_millisecond);
    now_ms.max(in_templates_ms(facts) + 1)
}

/// The latest start that a broker may have. A pod outlives a StatefulSet that is being replaced.
pub(in crate::cluster) fn latest_ms(facts: &Facts) -> i64 {
    let in_pods = pods::all(facts).filter_map(|(_, pod)| stale::placement(pod)?.started_ms);
    in_pods.fold(in_templates_ms(facts), i64::max)
}

fn in_templates_ms(facts: &Facts) -> i64 {
    let start = |set: &StatefulSet| stale::placement(set.template()?)?.started_ms;
    facts.own_stateful_sets().filter_map(start).max().unwrap_or(0)
}

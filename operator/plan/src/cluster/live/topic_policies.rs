//! Whether the brokers enforce `spec.topicPolicies`, which they store as one cluster-wide default.
//!
//! The operator manages that default from when the spec first has a policy until it has removed the last, which
//! `status.topicPolicies` records. At other times it leaves the default alone. Like the grants, policies wait for no
//! approval or window. Invalid ones leave the previous policies in force.

use std::collections::{BTreeMap, BTreeSet};

use api::{ClusterState, Condition, TopicPoliciesStatus};
use render::NodeSpec;

use super::{image, pods, restore};
use crate::Reason;
use crate::cluster::names::NODE_SPEC;
use crate::cluster::{Concern, Facts, Problem};
use crate::objects::object::{ObjectExt, StatefulSetExt};
use crate::rules::policies::{self, CONFIG_KEY, ClusterPolicies, Policies};
use crate::rules::retention_defaults::RetentionDefaults;

const READY: &str = "TopicPoliciesReady";
const COMPLIANT: &str = "TopicsCompliant";
/// How many violations the condition names.
const NAMED_MAX: usize = 5;

/// How the brokers' policies compare with the spec.
pub(in crate::cluster) enum Enforcement {
    /// They match, or the operator does not manage them.
    Settled,
    /// They differ, and no broker is ready for a change.
    WaitingForBrokers,
    /// The default needs this value; `None` removes it.
    Outdated(Option<String>),
    Blocked(Problem),
}

pub(in crate::cluster) fn enforcement(facts: &Facts) -> Enforcement {
    let Some(status) = status(facts) else { return Enforcement::Settled };
    let desired = match policies::from_spec(&facts.cluster.spec) {
        Ok(policies) => (!policies.is_empty()).then(|| policies.to_json()),
        Err(violation) => return blocked(Problem::stalled(Reason::InvalidSpec, violation.to_string())),
    };
    if status.enforced_hash == desired.as_deref().map(hash) {
        return Enforcement::Settled;
    }

    let is_stopped = facts.cluster.spec.state == ClusterState::Stopped;
    let is_restoring = restore::status(facts).is_some_and(|restore| !restore.is_complete());
    if is_stopped || is_restoring || pods::ready_brokers(facts).is_empty() {
        return Enforcement::WaitingForBrokers;
    }

    let Some(key_type) = facts.configs.as_ref().and_then(|configs| configs.known_keys.get(CONFIG_KEY)) else {
        let message = "cannot apply spec.topicPolicies: the brokers do not respond; retrying";
        return blocked(Problem::transient(Reason::BrokerUnreachable, message));
    };

    // An older node would store the value, and ignore it. During an upgrade, the active controller may be one.
    let may_be_ignored = key_type.is_none() || live_value(facts).is_none() && has_mixed_images(facts);
    if desired.is_some() && may_be_ignored {
        return blocked(too_old(facts));
    }

    match facts.refused_configs.get(CONFIG_KEY) {
        Some(error) => blocked(refused(facts, error)),
        None => Enforcement::Outdated(desired),
    }
}

/// The defaults that the spec changes, if that could delete records of a protected topic. No pod template gets them before
/// the controller has checked them, because it would not see the change of a file.
pub fn defaults_to_check(facts: &Facts) -> BTreeMap<String, String> {
    let config = facts.cluster.spec.config.iter().map(|(key, value)| (key.clone(), value.to_string()));
    let desired = RetentionDefaults::from_config(&config.collect());

    let mut values = BTreeMap::new();
    for template in facts.own_stateful_sets().filter_map(StatefulSetExt::template) {
        let Some(spec) = template.annotation(NODE_SPEC).and_then(|json| NodeSpec::from_json(json).ok())
        else {
            continue;
        };
        let live = RetentionDefaults::from_config(&spec.config);
        if desired.may_keep_less_than(&live) {
            values.extend(desired.differing_from(&live));
        }
    }

    if values.is_empty() || for_resources(facts).rules.restricts_deletion() {
        values
    } else {
        BTreeMap::new()
    }
}

/// Whether the brokers would check a change against the spec's policies, and not against earlier ones.
pub fn has_current_policies(facts: &Facts) -> bool {
    facts.configs.is_some() && matches!(enforcement(facts), Enforcement::Settled)
}

/// For `status.topicPolicies`.
pub(in crate::cluster) fn status(facts: &Facts) -> Option<TopicPoliciesStatus> {
    let stored = facts.status.topic_policies.as_ref();
    let enforced_hash = match &facts.configs {
        Some(_) => live_value(facts).map(hash),
        None => stored.and_then(|stored| stored.enforced_hash.clone()),
    };

    let is_declared = !facts.cluster.spec.topic_policies.is_empty();
    let may_remain = enforced_hash.is_some() || facts.configs.is_none();
    (is_declared || stored.is_some() && may_remain).then_some(TopicPoliciesStatus { enforced_hash })
}

/// What the cluster's resources need to know.
pub(in crate::cluster) fn for_resources(facts: &Facts) -> ClusterPolicies {
    let mut policies = ClusterPolicies::from(&facts.cluster.spec);
    policies.is_pending = !matches!(enforcement(facts), Enforcement::Settled);
    if policies.rules.is_empty() {
        policies.rules = live_value(facts).and_then(|json| Policies::parse(json).ok()).unwrap_or_default();
    }
    policies
}

/// The condition of a cluster with managed policies.
pub(in crate::cluster) fn condition(facts: &Facts) -> Option<Condition> {
    if status(facts).is_none() {
        return restored_condition(facts);
    }

    let enforcement = enforcement(facts);
    let is_enforced = matches!(enforcement, Enforcement::Settled);
    let (reason, message) = match enforcement {
        Enforcement::Settled => (Reason::AsWanted, "the brokers enforce spec.topicPolicies".to_owned()),
        Enforcement::Blocked(problem) => (problem.reason, problem.message),
        Enforcement::Outdated(_) if facts.cluster.spec.paused => {
            (Reason::Paused, "the change of spec.topicPolicies waits, because spec.paused is true".to_owned())
        }
        Enforcement::Outdated(_) | Enforcement::WaitingForBrokers => {
            (Reason::PoliciesPending, "spec.topicPolicies is applied once the brokers are ready".to_owned())
        }
    };

    let previous = &facts.status.conditions;
    Some(crate::objects::conditions::condition(
        previous,
        READY,
        is_enforced,
        reason.as_str(),
        &message,
        facts.generation,
        &facts.now,
    ))
}

/// The condition of a cluster with policies from its backup that the spec lacks. They stay, because they protect records.
fn restored_condition(facts: &Facts) -> Option<Condition> {
    restore::status(facts)?;
    live_value(facts)?;

    let message = format!(
        "the brokers enforce topic policies from the restored backup, which spec.topicPolicies lacks: declare them there, \
         or remove them with: ottla configs delete broker default {CONFIG_KEY}"
    );
    let reason = Reason::PoliciesNotInSpec.as_str();
    Some(crate::objects::conditions::condition(
        &facts.status.conditions,
        READY,
        false,
        reason,
        &message,
        facts.generation,
        &facts.now,
    ))
}

/// The condition that warns of the `violations` of existing topics.
pub(in crate::cluster) fn compliance(facts: &Facts, violations: &[String]) -> Condition {
    let count = violations.len();
    let (reason, message) = if count == 0 {
        (Reason::AsWanted, "no topic violates spec.topicPolicies".to_owned())
    } else {
        let named = violations[..count.min(NAMED_MAX)].join("; ");
        let more = if count > NAMED_MAX { "; see 'ottla status -b BROKER' for more" } else { "" };
        (Reason::PolicyViolation, format!("{count} violation(s): {named}{more}"))
    };

    let previous = &facts.status.conditions;
    crate::objects::conditions::condition(
        previous,
        COMPLIANT,
        count == 0,
        reason.as_str(),
        &message,
        facts.generation,
        &facts.now,
    )
}

fn too_old(facts: &Facts) -> Problem {
    let image = facts.image();
    if !is_upgraded(facts) {
        let message = format!("spec.topicPolicies is not enforced until all nodes run image {image}");
        return Problem::transient(Reason::PoliciesPending, message);
    }

    let message = format!(
        "spec.topicPolicies is not enforced, because image {image} is too old for it: set spec.image to a newer image, or \
         remove spec.topicPolicies"
    );
    Problem::stalled(Reason::ImageTooOld, message)
}

/// The controller also refuses valid policies until every node has registered with a release that knows them.
fn refused(facts: &Facts, error: &str) -> Problem {
    let message = format!("spec.topicPolicies is not applied: {error}");
    if is_upgraded(facts) && pods::are_all_ready(facts) {
        Problem::stalled(Reason::InvalidConfiguration, message)
    } else {
        Problem::transient(Reason::PoliciesPending, message)
    }
}

fn blocked(problem: Problem) -> Enforcement {
    Enforcement::Blocked(problem.concerning(Concern::Configuration))
}

fn is_upgraded(facts: &Facts) -> bool {
    pods::all(facts).all(|(_, pod)| image::requested(pod) == Some(facts.image()))
}

fn has_mixed_images(facts: &Facts) -> bool {
    let images: BTreeSet<_> = pods::all(facts).map(|(_, pod)| image::requested(pod)).collect();
    images.len() > 1
}

fn live_value(facts: &Facts) -> Option<&str> {
    facts.configs.as_ref()?.defaults.get(CONFIG_KEY).map(String::as_str)
}

fn hash(json: &str) -> String {
    let digest = aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, json.as_bytes());
    digest.as_ref().iter().take(8).map(|byte| format!("{byte:02x}")).collect()
}

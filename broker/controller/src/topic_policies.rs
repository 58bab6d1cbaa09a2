//! Enforces the topic policies of [`security::topic_policy`], which are stored as one cluster-wide broker config.
//!
//! Every decision that creates, changes or deletes a topic, or changes its defaults, passes its result through a
//! [`PolicyCheck`], after all of Kafka's own checks.
//!
//! Three things do not: the restore of a whole cluster, the cancellation of a topic's restore, and the
//! cancellation of a reassignment. Each returns to an earlier state.
//!
//! Stored policies that this release cannot read refuse every change that a policy could refuse, until they are replaced.

mod check;
mod losses;
mod resolve;
mod state;
mod validation;

use std::collections::{BTreeMap, BTreeSet};

use image::{ConfigResource, MetadataImage};
use security::topic_policy::{CONFIG_KEY, InvalidPolicies};

use crate::ApiError;
use crate::config::NodeConfigs;
pub(crate) use check::PolicyCheck;
pub(crate) use resolve::target_replica_count;
pub use resolve::{DeclaredTopic, resolve_policy_topic};
pub use state::{PolicyJournal, PolicyState};
pub(crate) use validation::check_new_value;
pub use validation::{POLICY_FEATURE, check_policy_support, validate_topic_policies};

/// Whether policies are stored, readable or not.
pub fn has_topic_policies(image: &MetadataImage) -> bool {
    !stored_json(image).is_empty()
}

/// Checks DeleteRecords, which the partition's leader decides without the controller.
///
/// # Errors
/// A policy forbids it.
pub fn check_record_deletion(
    state: &PolicyState,
    configs: NodeConfigs<'_>,
    topic: &str,
) -> Result<(), ApiError> {
    let mut check = PolicyCheck::on_node(state, configs);
    let verdict = check.deletion(topic);
    check.write_journal();
    verdict
}

/// For each policy, the number of topics that violate it plus the number of its totals that are exceeded.
///
/// # Errors
/// The stored policies cannot be read.
pub fn count_policy_violations(
    state: &PolicyState,
    configs: NodeConfigs<'_>,
) -> Result<BTreeMap<String, usize>, InvalidPolicies> {
    let policies = state.policies(configs.image)?;
    if policies.is_empty() {
        return Ok(BTreeMap::new());
    }

    let mut counts: BTreeMap<String, usize> =
        policies.iter().map(|policy| (policy.name.clone(), 0)).collect();
    let keys = policies.rule_config_names();
    for topic in configs.image.topics.by_id.values().filter(|topic| policies.applies_to(&topic.name)) {
        let violations = policies.violations(&resolve::existing_topic(&configs, &keys, topic));
        let violated: BTreeSet<String> = violations.into_iter().map(|violation| violation.policy).collect();
        for policy in violated {
            *counts.entry(policy).or_default() += 1;
        }
    }

    for violation in policies.exceeded_totals(&state.totals(configs.image)) {
        *counts.entry(violation.policy).or_default() += 1;
    }
    Ok(counts)
}

/// Empty without policies.
fn stored_json(image: &MetadataImage) -> &str {
    let defaults = image.configs.get(&ConfigResource::cluster_default());
    defaults.and_then(|defaults| defaults.get(CONFIG_KEY)).map_or("", |json| json.trim())
}

//! What a cluster's topic policies no longer protect.
//!
//! A policy guards topics that no manifest declares too, so its reach is compared, and not only the declared topics.

use std::collections::BTreeSet;

use model::retention::Loss;
use security::topic_policy::{Action, Policy};

use super::{Fleets, Lines, Pair};
use crate::Reason;
use crate::fleet::Cluster;
use crate::input::Kind;
use crate::report::listed;

/// Adds a line for each policy that stays, but no longer applies to some names or values. A removed one has its own rule.
pub(super) fn add_narrowed_policies(fleets: Fleets<'_>, clusters: Pair<&Cluster<'_>>, lines: &mut Lines<'_>) {
    for old in clusters.old.policies.iter().filter(|policy| policy.action == Action::Deny) {
        let Some(new) = clusters.new.policies.iter().find(|new| new.name == old.name) else { continue };
        let field = |name: &str| format!("spec.topicPolicies[{}].{name}", old.name);

        for key in newly_bounded_keys(old, new) {
            let message = format!(
                "policy {} now allows changes of {key} that delete records, within the new rule",
                old.name
            );
            lines.add(Reason::ProtectionRemoved, &field(&format!("config[{key}]")), message);
        }

        let lost = lost_prefixes(old, new);
        let has_other_exception = new.except_pattern.is_some() && new.except_pattern != old.except_pattern;
        if lost.is_empty() && !has_other_exception {
            continue;
        }

        let consequence = if old.allow_deletion == Some(false) {
            deletable_topics(fleets, clusters)
        } else {
            String::new()
        };
        if !lost.is_empty() {
            let names = if old.prefixes.is_empty() {
                format!("other topics than those that start with {}", listed(new.prefixes.clone()))
            } else {
                format!("all topics that start with {}", listed(lost))
            };
            let message = format!("policy {} no longer applies to {names}{consequence}", old.name);
            lines.add(Reason::ProtectionRemoved, &field("prefixes"), message);
        }
        // Whether one pattern matches more than another cannot be told from a few names.
        if has_other_exception {
            let message =
                format!("policy {} has another exception, and may exempt more{consequence}", old.name);
            lines.add(Reason::ProtectionRemoved, &field("exceptPattern"), message);
        }
    }
}

/// The keys by which a protected topic could not be made to keep less, and now can.
fn newly_bounded_keys(old: &Policy, new: &Policy) -> BTreeSet<&'static str> {
    if old.allow_deletion != Some(false) || new.allow_deletion != Some(false) {
        return BTreeSet::new();
    }
    let keys = Loss::ALL.map(Loss::key).into_iter();
    keys.filter(|key| old.lower_bound(key).is_none() && new.lower_bound(key).is_some()).collect()
}

/// The old prefixes under which `new` does not cover every name. No prefix at all stands for the empty one.
fn lost_prefixes(old: &Policy, new: &Policy) -> Vec<String> {
    if new.prefixes.is_empty() {
        return Vec::new();
    }

    let mut prefixes = if old.prefixes.is_empty() { vec![String::new()] } else { old.prefixes.clone() };
    prefixes.retain(|prefix| !new.prefixes.iter().any(|wider| prefix.starts_with(wider)));
    prefixes
}

/// The clause that lists the declared topics whose deletion only the old policies refuse.
fn deletable_topics(fleets: Fleets<'_>, clusters: Pair<&Cluster<'_>>) -> String {
    let names = fleets.old.members(&clusters.old.entry.id, Kind::Topic).map(|entry| entry.kafka_name());
    let loses_protection = |name: &String| {
        let is_protected = clusters
            .map(|cluster| security::topic_policy::refusal(&cluster.policies.check_deletion(name)).is_some());
        is_protected.old && !is_protected.new
    };

    let names: Vec<String> = names.filter(loses_protection).collect();
    if names.is_empty() { String::new() } else { format!("; these can be deleted: {}", listed(names)) }
}

//! Topic policies and `maxUsers`. Their verdict depends on what exists, because an existing violation may stay.

use api::DriftMode;
use controller::{DeclaredTopic, resolve_policy_topic};
use plan::Reason;
use plan::topics::{KafkaTopic, Topic};
use plan::users::UserCounts;
use security::topic_policy::{self, Action, Rule, Totals, Usage, Violation};

use super::{Finding, Findings};
use crate::fleet::{Cluster, Fleet};
use crate::input::{Entry, Kind};

/// What the controller and the operator say when `new` is applied where `old` exists.
pub(crate) fn findings(old: &Fleet<'_>, new: &Fleet<'_>) -> Vec<Finding> {
    let mut all = Vec::new();
    for cluster in new.clusters.values() {
        all.extend(admit_users(old, new, cluster));
        if cluster.policies.is_empty() {
            continue;
        }

        let mut totals = remaining_totals(old, new, cluster);
        for entry in new.members(&cluster.entry.id, Kind::Topic) {
            all.extend(admit_topic(old, entry, cluster, &mut totals));
        }
    }
    all
}

/// A topic as the cluster's policies see it.
pub(crate) fn resolved(cluster: &Cluster<'_>, name: &str, topic: &Topic) -> topic_policy::Topic {
    let declared = DeclaredTopic {
        name,
        partitions: topic.requested_partitions().map(i64::from),
        replicas: topic.replication_factor.map(i64::from),
        configs: &topic.configs,
    };
    resolve_policy_topic(&cluster.policies, &declared, &cluster.brokers.file)
}

/// The totals of the existing topics that the change does not delete.
pub(crate) fn remaining_totals(old: &Fleet<'_>, new: &Fleet<'_>, cluster: &Cluster<'_>) -> Totals {
    let mut totals = cluster.policies.totals([]);
    for entry in old.members(&cluster.entry.id, Kind::Topic) {
        let name = entry.kafka_name();
        let remains = new.counterpart(entry).is_some()
            || entry.spec_text("deletionPolicy") == Some("Retain")
            || topic_policy::refusal(&cluster.policies.check_deletion(&name)).is_some();

        if remains && let Some(topic) = old.applied_topic(entry) {
            cluster.policies.count(
                &mut totals,
                &name,
                Usage::growth(None, &resolved(cluster, &name, &topic)),
            );
        }
    }
    totals
}

/// Judges a creation or a change, and counts it if it is allowed.
fn admit_topic(old: &Fleet<'_>, entry: &Entry, cluster: &Cluster<'_>, totals: &mut Totals) -> Vec<Finding> {
    let Some(resource) = entry.topic() else { return Vec::new() };
    let name = entry.kafka_name();

    let existing = old.counterpart(entry).and_then(|before| old.applied_topic(before));
    let resource = cluster.state_topics.protect_resource(&resource, existing.as_ref()).unwrap_or(resource);
    let desired = existing
        .as_ref()
        .map_or_else(|| Topic::from(&resource.spec), |existing| updated(existing, &resource));

    // Both have the new defaults, because a changed default is always allowed.
    let before = existing.map(|topic| resolved(cluster, &name, &topic));
    let after = resolved(cluster, &name, &desired);
    let violations = cluster.policies.check(before.as_ref(), &after, totals);
    if topic_policy::refusal(&violations).is_none() {
        cluster.policies.count(totals, &name, Usage::growth(before.as_ref(), &after));
    }

    let mut findings = Findings::new(entry);
    for violation in violations {
        let path = violated_field(entry, &violation);
        if violation.action == Action::Warn {
            findings.warning(Reason::PolicyViolation, &path, violation.to_string());
        } else if before.is_none() && resource.spec.adopt {
            let message =
                format!("{violation}; this is refused unless the adopted topic has that violation already");
            findings.warning(Reason::PolicyViolation, &path, message);
        } else {
            findings.error(Reason::PolicyViolation, &path, violation.to_string());
        }
    }
    findings.list
}

/// An existing topic with a new spec. It keeps what the spec leaves open or ignores.
pub(crate) fn updated(existing: &Topic, resource: &KafkaTopic) -> Topic {
    let is_ignored = |key: &str| resource.spec.drift.mode_of(key) == DriftMode::Ignore;
    let desired = Topic::from(&resource.spec).with_live_values(existing, is_ignored);

    Topic {
        partition_count: desired.requested_partitions().unwrap_or(existing.partition_count),
        replication_factor: desired.replication_factor.or(existing.replication_factor),
        configs: desired.configs,
    }
}

fn violated_field(entry: &Entry, violation: &Violation) -> String {
    match &violation.rule {
        Rule::Partitions | Rule::TotalPartitions => "spec.partitions".to_owned(),
        Rule::Replicas => "spec.replicas".to_owned(),
        Rule::Config(key) => format!("spec.config.{key}"),
        Rule::Name | Rule::TotalTopics | Rule::Deletion => entry.name_path(),
    }
}

fn admit_users(old: &Fleet<'_>, new: &Fleet<'_>, cluster: &Cluster<'_>) -> Vec<Finding> {
    let users = new.members(&cluster.entry.id, Kind::User).filter_map(|entry| Some((entry, entry.user()?)));
    let granted = users.filter(|(_, user)| user.denial(&cluster.grants).is_none());
    let (existing, added): (Vec<_>, Vec<_>) = granted.partition(|(entry, _)| old.get(&entry.id).is_some());

    let mut counts = UserCounts::default();
    for (_, user) in &existing {
        counts.add(user);
    }

    let mut all = Vec::new();
    for (entry, user) in added {
        let mut findings = Findings::new(entry);
        findings.stalls(counts.admit(&user, &cluster.grants).err());
        all.extend(findings.list);
    }
    all
}

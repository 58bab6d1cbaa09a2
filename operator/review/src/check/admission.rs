//! Topic policies, `maxUsers`, new listeners, and the mode of an external cluster. Their verdict depends on what exists, because an
//! existing violation may stay.

use api::kafka_mirror_link::{LinkState, Side};
use api::mirror_worker::state_topic;
use api::{AnyResource, DriftMode};
use controller::{DeclaredTopic, resolve_policy_topic};
use model::retention::Loss;
use plan::Reason;
use plan::kinds::connect::ManagedConnect;
use plan::kinds::topics::ManagedTopic;
use plan::kinds::users::UserCounts;
use plan::objects::topic::Topic;
use security::topic_policy::{self, Action, Rule, Totals, Usage, Violation};

use super::{Finding, Findings};
use crate::fleet::{Cluster, Fleet};
use crate::input::{Entry, Kind};

/// The findings of the controller's and the operator's limits, when `new` is applied where `old`
/// exists.
pub(crate) fn findings(old: &Fleet<'_>, new: &Fleet<'_>) -> Vec<Finding> {
    let mut all = Vec::new();
    for cluster in new.all_clusters() {
        all.extend(admit_users(old, new, cluster));
        if cluster.policies.is_empty() {
            continue;
        }

        let mut totals = remaining_totals(old, new, cluster);
        for entry in new.members(&cluster.entry.id, Kind::Topic) {
            all.extend(admit_topic(old, entry, cluster, &mut totals));
        }

        // The policies of an external cluster apply only to `KafkaTopic`s.
        if cluster.is_external() {
            continue;
        }

        let connects =
            new.with_kind(Kind::Connect).filter(|entry| entry.parent().as_ref() == Some(&cluster.entry.id));
        for entry in connects.filter(|entry| old.get(&entry.id).is_none()) {
            all.extend(admit_storage_topics(new, entry, cluster, &mut totals));
        }
    }

    all.extend(new.with_kind(Kind::Link).flat_map(|entry| admit_copies(old, new, entry)));
    all.extend(new.with_kind(Kind::Cluster).flat_map(|entry| admit_listeners(old, entry)));
    let external_clusters = new.with_kind(Kind::ExternalCluster);
    all.extend(
        external_clusters.filter(|entry| old.get(&entry.id).is_none()).flat_map(admit_external_cluster),
    );
    all
}

/// A topic as the cluster's policies see it.
pub(crate) fn resolved(cluster: &Cluster<'_>, name: &str, topic: &Topic) -> topic_policy::Topic {
    resolved_with(cluster, cluster, name, topic)
}

/// A topic as the cluster's policies see it, with the defaults that another state of the cluster has.
fn resolved_with(
    cluster: &Cluster<'_>,
    defaults: &Cluster<'_>,
    name: &str,
    topic: &Topic,
) -> topic_policy::Topic {
    let declared = DeclaredTopic {
        name,
        partitions: topic.requested_partitions().map(i64::from),
        replicas: topic.replication_factor.map(i64::from),
        configs: &topic.configs,
    };
    resolve_policy_topic(&cluster.policies, &declared, &defaults.brokers.file)
}

/// The totals of the existing topics that the change does not delete.
pub(crate) fn remaining_totals(old: &Fleet<'_>, new: &Fleet<'_>, cluster: &Cluster<'_>) -> Totals {
    let mut totals = cluster.policies.totals([]);
    for entry in old.members(&cluster.entry.id, Kind::Topic) {
        let name = entry.kafka_name();
        let remains = new.counterpart(entry).is_some()
            || entry.spec_text("deletionPolicy").is_none_or(|policy| policy == "Retain")
            || old
                .external_for(entry)
                .is_some_and(|cluster| !cluster.spec.allows_deletion(api::Deletable::Topics))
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

/// Checks the creation or change of a topic against the policies, and adds it to `totals` if it is
/// allowed.
fn admit_topic(old: &Fleet<'_>, entry: &Entry, cluster: &Cluster<'_>, totals: &mut Totals) -> Vec<Finding> {
    let Some(resource) = entry.topic() else { return Vec::new() };
    let name = entry.kafka_name();

    let existing = old.counterpart(entry).and_then(|before| old.applied_topic(before));
    let resource = cluster.state_topics.protect_resource(&resource, existing.as_ref()).unwrap_or(resource);
    let desired = existing
        .as_ref()
        .map_or_else(|| Topic::from(&resource.spec), |existing| updated(existing, &resource));

    // Both states are resolved with the new defaults, because no rule refuses a changed default,
    // which must not look like a change of the topic.
    let before = existing.as_ref().map(|topic| resolved(cluster, &name, topic));
    let after = resolved(cluster, &name, &desired);
    let mut violations = cluster.policies.check_rules(before.as_ref(), &after, totals);

    // Only `allowDeletion` does, so it compares with what the topic has kept so far.
    let old_cluster = old.all_clusters().find(|old| old.entry.id == cluster.entry.id).unwrap_or(cluster);
    if let Some(existing) = &existing {
        let kept = resolved_with(cluster, old_cluster, &name, existing);
        violations.extend(cluster.policies.check_losses(&kept, &after));
    }
    let own_value_of = |topic: &Topic, loss: Loss| topic.configs.get(loss.key()).cloned();
    let own_values = existing
        .as_ref()
        .map(|existing| Loss::ALL.map(|loss| (own_value_of(existing, loss), own_value_of(&desired, loss))));
    let keeps_own_values = own_values.iter().flatten().all(|(old, new)| old == new);
    let compares_with_default = own_values.iter().flatten().any(|(old, new)| old.is_some() != new.is_some());

    if topic_policy::refusal(&violations).is_none() {
        cluster.policies.count(totals, &name, Usage::growth(before.as_ref(), &after));
    }

    let mut of_topic = Findings::new(entry);
    let mut of_cluster = Findings::new(cluster.entry);
    for violation in violations {
        let is_loss = violation.rule == Rule::Deletion;
        let findings = if is_loss && keeps_own_values { &mut of_cluster } else { &mut of_topic };

        let path = violated_field(entry, &violation);
        if cluster.is_external()
            && (rests_on_default(&desired, &violation) || is_loss && compares_with_default)
        {
            let message =
                format!("{violation}; the external cluster may have another default, so set the value");
            findings.unknown(crate::Reason::DependsOnLiveState, &path, message);
        } else if violation.action == Action::Warn {
            findings.warning(Reason::PolicyViolation, &path, violation.to_string());
        } else if before.is_none() && resource.spec.adopt {
            let message =
                format!("{violation}; this is refused unless the adopted topic has that violation already");
            findings.warning(Reason::PolicyViolation, &path, message);
        } else {
            findings.error(Reason::PolicyViolation, &path, violation.to_string());
        }
    }
    [of_topic.list, of_cluster.list].concat()
}

fn admit_listeners(old: &Fleet<'_>, entry: &Entry) -> Vec<Finding> {
    let Some(AnyResource::KafkaCluster(cluster)) = &entry.resource else { return Vec::new() };
    let old_spec = match old.get(&entry.id).and_then(|old| old.resource.as_ref()) {
        Some(AnyResource::KafkaCluster(old)) => Some(&old.spec),
        _ => None,
    };

    let mut violations = cluster.spec.new_listener_violations(old_spec);
    let rests_on_placeholder = |path: &str| {
        let listener = path.trim_end_matches("authentication");
        ["type", "allowAnonymous"].iter().any(|field| entry.is_unresolved(&format!("{listener}{field}")))
    };
    violations.retain(|violation| !rests_on_placeholder(&violation.path));

    let mut findings = Findings::new(entry);
    findings.violations(Reason::InvalidSpec, violations);
    findings.list
}

fn admit_external_cluster(entry: &Entry) -> Vec<Finding> {
    let mut findings = Findings::new(entry);
    if let Some(AnyResource::KafkaExternalCluster(cluster)) = &entry.resource
        && !entry.is_unresolved("spec.mode")
    {
        findings.violations(Reason::InvalidSpec, cluster.spec.creation_violations());
    }
    findings.list
}

/// Checks the topics that new Connect workers create, as far as no `KafkaTopic` declares them.
fn admit_storage_topics(
    fleet: &Fleet<'_>,
    entry: &Entry,
    cluster: &Cluster<'_>,
    totals: &mut Totals,
) -> Vec<Finding> {
    let Some(connect) = entry.connect() else { return Vec::new() };

    let mut findings = Findings::new(entry);
    for (name, topic) in connect.requested_topics(cluster.grants.broker_count) {
        if fleet.topic(&cluster.entry.id, &name).is_some() {
            continue;
        }

        let topic = resolved(cluster, &name, &topic);
        match topic_policy::refusal(&cluster.policies.check(None, &topic, totals)) {
            Some(refusal) => findings.stalls([ManagedConnect::refused_by_policy(&refusal)]),
            None => cluster.policies.count(totals, &name, Usage::growth(None, &topic)),
        }
    }
    findings.list
}

/// Checks the names and partitions of a link's state topic, and of the copies of the source's
/// declared topics. Replicas and configs are not checked, because the workers choose them from what
/// both clusters report.
fn admit_copies(old: &Fleet<'_>, new: &Fleet<'_>, entry: &Entry) -> Vec<Finding> {
    let Some(link) = entry.link() else { return Vec::new() };
    let Some(target) = new.link_cluster(&link, Side::Target).filter(|target| !target.policies.is_empty())
    else {
        return Vec::new();
    };
    let old_link = old.get(&entry.id).and_then(Entry::link);

    let refusal = |name: &str, before: Option<&Topic>, after: &Topic| {
        let before = before.map(|topic| resolved(target, name, topic));
        let mut violations = target.policies.check(
            before.as_ref(),
            &resolved(target, name, after),
            &target.policies.totals([]),
        );
        violations.retain(|violation| matches!(violation.rule, Rule::Name | Rule::Partitions));
        topic_policy::refusal(&violations)
    };

    let mut refusals = Vec::new();
    if old_link.is_none() {
        refusals.extend(refusal(
            &state_topic(&link.id()),
            None,
            &Topic { partition_count: 1, ..Topic::default() },
        ));
    }

    let names = link.mirror_maker2_names();
    for source in new
        .link_cluster(&link, Side::Source)
        .into_iter()
        .flat_map(|source| new.members(&source.entry.id, Kind::Topic))
    {
        let Some(after) = new.applied_topic(source) else { continue };
        let name = source.kafka_name();
        let copy = names.as_ref().map_or_else(|| name.clone(), |names| names.target_name(&name));

        // Compiling the filters is slow, so they are consulted last.
        let is_mirrored = link.spec.settings.state_of(&name) == LinkState::Mirroring;
        if !is_mirrored
            || refusal(&copy, None, &after).is_none()
            || !mirror::selects_topic(&link.spec.settings, &name)
        {
            continue;
        }

        let was_copied =
            old_link.as_ref().is_some_and(|old| mirror::selects_topic(&old.spec.settings, &name));
        let before = if was_copied {
            old.counterpart(source).and_then(|before| old.applied_topic(before))
        } else {
            None
        };
        refusals.extend(refusal(&copy, before.as_ref(), &after));
    }

    let mut findings = Findings::new(entry);
    for refusal in refusals {
        findings.error(
            Reason::PolicyViolation,
            "spec.target",
            format!("the target refuses a topic of the link: {refusal}"),
        );
    }
    findings.list
}

/// An existing topic after a new spec is applied. The topic keeps the values that the spec leaves
/// open or ignores.
pub(crate) fn updated(existing: &Topic, resource: &ManagedTopic) -> Topic {
    let is_ignored = |key: &str| resource.spec.drift.mode_of(key) == DriftMode::Ignore;
    let desired = Topic::from(&resource.spec).with_live_values(existing, is_ignored);

    Topic {
        partition_count: desired.requested_partitions().unwrap_or(existing.partition_count),
        replication_factor: desired.replication_factor.or(existing.replication_factor),
        configs: desired.configs,
    }
}

fn rests_on_default(topic: &Topic, violation: &Violation) -> bool {
    match &violation.rule {
        Rule::Partitions => topic.requested_partitions().is_none(),
        Rule::Replicas => topic.replication_factor.is_none(),
        Rule::Config(key) => !topic.configs.contains_key(key),
        Rule::Name | Rule::TotalTopics | Rule::TotalPartitions | Rule::Deletion => false,
    }
}

fn violated_field(entry: &Entry, violation: &Violation) -> String {
    match &violation.rule {
        Rule::Partitions | Rule::TotalPartitions => "spec.partitions".to_owned(),
        Rule::Replicas => "spec.replicas".to_owned(),
        Rule::Config(key) => format!("spec.config.{key}"),
        Rule::Deletion => "spec.config".to_owned(),
        Rule::Name | Rule::TotalTopics => entry.name_path(),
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

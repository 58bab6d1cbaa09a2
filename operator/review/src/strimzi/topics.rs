//! What the Topic Operator does when a `KafkaTopic`, or the defaults of its cluster, change.
//!
//! The operator takes over a topic that exists, and removes the configs that the resource lacks. It deletes the topic of
//! every managed resource that is deleted, even if that is paused, or another resource declares the same topic.

use std::collections::BTreeSet;

use super::fields::FieldChange;
use super::lines::Lines;
use super::nodes::Nodes;
use super::resource::{CLUSTER_LABEL, KAFKA, MANAGED, POOL, Resource, integer, is_unresolved_text};
use super::side::{Cluster, Side};
use crate::Reason;
use crate::brokers::{Brokers, Configs};
use crate::compare::Pair;
use crate::compare::retention::{self, Effective, Loss};
use crate::report::config_value;

const MIN_ISR: &str = "min.insync.replicas";

/// The configs that neither delete records which the topic should keep, nor make Kafka reject any.
const HARMLESS_PREFIXES: [&str; 10] = [
    "compression.",
    "file.delete.delay.ms",
    "flush.",
    "index.interval.bytes",
    "local.retention.",
    "max.compaction.lag.ms",
    "min.cleanable.dirty.ratio",
    "preallocate",
    "remote.storage.enable",
    "segment.",
];

type Clusters<'a> = Pair<Option<&'a Cluster<'a>>>;

pub(super) fn creation(lines: &mut Lines<'_>) {
    if lines.resource.is_managed() {
        lines.add(Reason::Created, "", "is created, or taken over if Kafka has it");
    } else {
        lines.add(
            Reason::Created,
            "",
            format!("is declared with {MANAGED}: \"false\", so Kafka is not changed"),
        );
    }
}

/// The line of a deleted resource. The old manifest decides, because no tool applies a resource that it prunes.
pub(super) fn removal<'a>(sides: Pair<&Side<'a>>, lines: &mut Lines<'a>) {
    let topic = lines.resource;
    let clusters = sides.map(|side| side.cluster_for(topic));
    let kept = format!("KafkaTopic '{}' is removed and the topic is kept", topic.name());
    let deleted = "the topic and its records are deleted";
    let advice = format!("to keep them, commit the annotation {MANAGED}: \"false\" first");

    // A tool may apply the cluster before or after it prunes, so its protection counts only if both sides have it.
    let is_deletion_disabled =
        clusters.old.is_some_and(Cluster::keeps_topics) && clusters.new.is_none_or(Cluster::keeps_topics);
    let is_unwatched = topic.cluster_label().is_none()
        || clusters
            .old
            .is_some_and(|old| !old.watches(topic) && !clusters.new.is_some_and(|new| new.watches(topic)));
    let successor = sides
        .new
        .namesakes(topic)
        .iter()
        .find(|other| other.kafka_name() == topic.kafka_name() && other.key() != topic.key());

    if clusters.old.is_some_and(|cluster| loses_volumes(cluster, sides.new)) {
        lines.add(Reason::TopicDeleted, "", format!("{deleted}: its cluster's volumes are deleted"));
    } else if !topic.is_managed() {
        lines.add(Reason::Kept, "", format!("{kept}: it has {MANAGED}: \"false\""));
    } else if is_deletion_disabled {
        let message = format!(
            "{kept} while its cluster has delete.topic.enable: false; its finalizer blocks the resource's deletion"
        );
        lines.add(Reason::Kept, "", message);
    } else if is_unwatched {
        let message = format!(
            "is removed, and no Topic Operator of the input selects it by its namespace and {CLUSTER_LABEL}; a standalone one would delete its records"
        );
        lines.add(Reason::DependsOnLiveState, "", message);
    } else if let Some(successor) = successor {
        let message = format!("{deleted}, although KafkaTopic '{}' declares it: {advice}", successor.name());
        lines.add(Reason::TopicDeleted, "", message);
    } else {
        lines.add(Reason::TopicDeleted, "", format!("{deleted}: {advice}"));
    }
}

/// Whether the change removes a cluster together with the data of its brokers.
fn loses_volumes<'a>(cluster: &Cluster<'a>, new: &Side<'a>) -> bool {
    let is_lost = |nodes: Nodes<'a>| {
        let is_pool_kept = nodes.resource.kind() == POOL && new.get(nodes.resource.key()).is_some();
        nodes.has_ephemeral_volume() || (nodes.deletion().is_some() && !is_pool_kept)
    };
    let kafka = cluster.kafka;
    new.get((KAFKA, kafka.namespace(), kafka.name())).is_none() && Nodes::in_cluster(cluster).any(is_lost)
}

pub(super) fn update(topics: Pair<Resource<'_>>, clusters: Clusters<'_>, lines: &mut Lines<'_>) {
    if topics.map(Resource::is_managed).differs() {
        lines.take_key("metadata.annotations", MANAGED);
        let path = format!("metadata.annotations.{MANAGED}");
        if topics.new.is_managed() {
            let message = "is managed again, so removing the resource would delete the topic";
            lines.add(Reason::ProtectionRemoved, &path, message);
            let message =
                "Strimzi applies the whole spec, and removes the configs that were set in other ways";
            lines.add(Reason::DependsOnLiveState, "spec", message);
        } else {
            lines.add(
                Reason::Changed,
                &path,
                "is no longer managed, so removing the resource would keep the topic",
            );
        }
    }

    if !topics.new.is_managed() {
        if !lines.take("spec").is_empty() {
            lines.add(
                Reason::Changed,
                "spec",
                "its spec changes, and is not applied while it is not managed",
            );
        }
        // The topic keeps the configs that it had, and still follows its cluster's defaults.
        return update_configs(Pair { old: topics.old, new: topics.old }, clusters, lines);
    }

    lines.take("spec.topicName");
    let names = topics.map(Resource::kafka_name);
    if names.differs() && (is_unresolved_text(names.old) || is_unresolved_text(names.new)) {
        lines.add_unresolved("spec.topicName");
    } else if names.differs() {
        let message = format!(
            "Strimzi cannot rename the topic '{}': keep that name, or declare the new topic in another resource",
            names.old
        );
        lines.add(Reason::TransitionRefused, "spec.topicName", message);
    }

    for field in lines.take("spec.partitions") {
        update_partitions(field, clusters, lines);
    }
    for field in lines.take("spec.replicas") {
        update_replicas(field, clusters, lines);
    }
    update_configs(topics, clusters, lines);
}

fn update_partitions<'a>(field: FieldChange<'a>, clusters: Clusters<'_>, lines: &mut Lines<'a>) {
    let change = format!("partitions {}", field.transition());
    let counts = field.values.map(integer);
    let default = clusters.old.and_then(|cluster| cluster.brokers.number("num.partitions"));

    match (counts.old, counts.new) {
        _ if field.values.new.is_null() => {
            lines.add_at(Reason::Changed, &field, format!("{change}: the topic keeps its partitions"));
        }
        (Some(old), Some(new)) if new < old => {
            let message =
                format!("{change}: Kafka cannot remove partitions, so keep {old}, or create another topic");
            lines.add_at(Reason::TransitionRefused, &field, message);
        }
        (None, Some(new)) if field.values.old.is_null() && default.is_none_or(|default| new <= default) => {
            let message = format!(
                "{change}: Strimzi adds partitions if the topic has fewer, and refuses if it has more"
            );
            lines.add_at(Reason::DependsOnLiveState, &field, message);
        }
        (old, Some(_)) if old.is_some() || field.values.old.is_null() => {
            let message = format!("{change}: keys map to other partitions, and none can be removed again");
            lines.add_at(Reason::PartitionsAdded, &field, message);
        }
        _ => lines.give_back(field),
    }
}

fn update_replicas<'a>(field: FieldChange<'a>, clusters: Clusters<'_>, lines: &mut Lines<'a>) {
    let change = format!("replicas {}", field.transition());
    let lacks_cruise_control =
        clusters.new.is_some_and(|cluster| cluster.kafka.get("spec.cruiseControl").is_null());

    match field.values.and_then(integer) {
        _ if field.values.new.is_null() => {
            lines.add_at(Reason::Changed, &field, format!("{change}: the topic keeps its replicas"));
        }
        None if field.values.old.is_null() && !field.is_unresolved() => {
            let message = format!(
                "{change}: if the topic has another number, Strimzi needs Cruise Control to change it"
            );
            lines.add_at(Reason::DependsOnLiveState, &field, message);
        }
        None => lines.give_back(field),
        Some(_) if lacks_cruise_control => {
            let message = format!(
                "{change}: Strimzi needs Cruise Control for this, so add spec.cruiseControl to the Kafka, or reassign the partitions first"
            );
            lines.add_at(Reason::TransitionRefused, &field, message);
        }
        Some(counts) if counts.new == 1 => {
            lines.add_at(
                Reason::DurabilityLowered,
                &field,
                format!("{change}: one lost volume loses records"),
            );
        }
        Some(_) => {
            let message = format!("{change}: Cruise Control reassigns the partitions");
            lines.add_at(Reason::PartitionsReassigned, &field, message);
        }
    }
}

fn update_configs(topics: Pair<Resource<'_>>, clusters: Clusters<'_>, lines: &mut Lines<'_>) {
    // Without its cluster on one side, a topic is compared against the defaults of the other side.
    let clusters = Pair { old: clusters.old.or(clusters.new), new: clusters.new.or(clusters.old) };
    let fields = lines.take("spec.config");
    let has_other_defaults = clusters.map(|cluster| cluster.map(|cluster| &cluster.configs)).differs();
    if fields.is_empty() && !has_other_defaults {
        return;
    }

    let own = topics.map(|topic| topic.configs("spec.config"));
    let mut lost_keys = BTreeSet::new();
    for loss in losses(own.clone(), clusters) {
        lost_keys.insert(loss.key);
        lines.add(loss.reason, &format!("spec.config.{}", loss.key), loss.message);
    }

    let compared_keys = retention::keys();
    for field in fields {
        let key = field.key();
        let values = own.as_ref().map(|configs| configs.get(key));
        if lost_keys.contains(key) || !values.differs() {
            continue;
        }

        let is_inherited = |(value, cluster): (Option<&String>, Option<&Cluster<'_>>)| {
            value.is_none() && cluster.is_none_or(|cluster| cluster.lacks_default(key))
        };
        let lacks_default = values.zip(clusters).map(is_inherited);
        let printed = values.map(|value| value.map_or("unset".to_owned(), |value| config_value(key, value)));
        let change = format!("{key} {} -> {}", printed.old, printed.new);
        let numbers = values.zip(clusters).and_then(|(value, cluster)| number(key, value, cluster));

        if field.is_unresolved() {
            lines.add_unresolved(&field.position);
        } else if HARMLESS_PREFIXES.iter().any(|prefix| key.starts_with(prefix)) {
            lines.add_at(Reason::Changed, &field, change);
        } else if !compared_keys.contains(key) && key != "max.message.bytes" {
            lines.give_back(field);
        } else if (lacks_default.old || lacks_default.new) && clusters.new.is_none() {
            let message = format!("{change}: the default of its Kafka is not known, so add that with --with");
            lines.add_at(Reason::ResourceMissing, &field, message);
        } else if lacks_default.old || lacks_default.new {
            let message = format!("{change}: the default of its Kafka has a ${{VARIABLE}} or is invalid");
            lines.add_at(Reason::UnresolvedValue, &field, message);
        } else if let Some(risk) = numbers.and_then(|numbers| risk(key, numbers, topics.new)) {
            lines.add_at(Reason::RiskIntroduced, &field, format!("{change}: {risk}"));
        } else {
            lines.add_at(Reason::Changed, &field, change);
        }
    }
}

/// What a topic with these configs of its own loses. A missing cluster has Kafka's defaults.
pub(super) fn losses(mut own: Pair<Configs>, clusters: Clusters<'_>) -> Vec<Loss> {
    // Kafka's default must not stand in for one that is not known, or it would report a loss that may not happen.
    for (configs, cluster) in [(&mut own.old, clusters.old), (&mut own.new, clusters.new)] {
        let Some(cluster) = cluster else { continue };
        for key in retention::keys().into_iter().filter(|key| cluster.lacks_default(key)) {
            configs.entry(key.to_owned()).or_insert_with(|| "unknown".to_owned());
        }
    }

    let unknown = Brokers::default();
    let brokers = clusters.map(|cluster| cluster.map_or(&unknown, |cluster| &cluster.brokers));
    retention::losses(own.as_ref().zip(brokers).map(|(own, brokers)| Effective { own, brokers }))
}

/// The effective value of a numeric config.
fn number(key: &str, own: Option<&String>, cluster: Option<&Cluster<'_>>) -> Option<i64> {
    let value = own.cloned().or_else(|| cluster?.brokers.topic_value(key, &Configs::new()))?;
    value.trim().parse().ok()
}

/// How a config change that loses no records can make producers fail.
fn risk(key: &str, values: Pair<i64>, topic: Resource<'_>) -> Option<&'static str> {
    let needs_all_replicas =
        integer(topic.get("spec.replicas")).is_none_or(|replicas| values.new >= replicas);
    match key {
        MIN_ISR if values.new > values.old && needs_all_replicas => {
            Some("producers with acks=all can fail while one broker is down")
        }
        "max.message.bytes" if values.new < values.old => Some("Kafka rejects larger batches"),
        _ => None,
    }
}

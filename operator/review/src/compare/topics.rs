//! What the operator does to a topic, assuming that the topic is as its old resource left it.

use std::collections::BTreeMap;

use api::{Deletable, DriftMode, KafkaTopicStatus};
use model::retention::Loss;
use plan::kinds::topics::{Change, DefaultConfigs, LiveTopic, ManagedTopic, Risk, TopicAction, partitions};
use plan::objects::topic::Topic;
use plan::rules::recovery::Inheritance;

use super::retention::{self, Effective};
use super::{Fleets, Lines, Pair, external, limits};
use crate::brokers::Brokers;
use crate::check::{admission, risks};
use crate::fleet::OwnCluster;
use crate::input::Entry;
use crate::{Backup, Reason};

const UNKNOWN_DEFAULT_ADVICE: &str =
    "add its cluster with --with and without variables, or look up the topic's present value yourself";

pub(super) fn creation(fleets: Fleets<'_>, lines: &mut Lines<'_>) {
    let Some(resource) = lines.entry.topic() else { return };

    if resource.spec.adopt {
        add_adoption(fleets, "if it exists", lines);
    } else if resource.spec.restore.is_some() {
        lines.add(
            Reason::Created,
            "spec.restore",
            "is restored from the backup; 'ottla backups restore' previews that",
        );
    } else {
        let count = fleets.new.applied_topic(lines.entry).and_then(|topic| topic.requested_partitions());
        let size = count.map(|count| format!(" with {}", partitions(count))).unwrap_or_default();
        lines.add(Reason::Created, "", format!("is created{size}"));
    }
}

fn add_adoption(fleets: Fleets<'_>, condition: &str, lines: &mut Lines<'_>) {
    let effect = if external::keeps(fleets, lines.entry, Deletable::Configs) {
        "the configs of the spec are set, and its others are kept"
    } else {
        "configs that the spec lacks are reset, which can shorten its retention; those from a restore or a link are kept"
    };
    lines.add(Reason::DependsOnLiveState, "spec.adopt", format!("adopts the topic {condition}: {effect}"));
}

pub(super) fn update(fleets: Fleets<'_>, entries: Pair<&Entry>, lines: &mut Lines<'_>) {
    // The defaults of an external cluster are not known.
    let clusters = fleets.zip(entries).and_then(|(fleet, entry)| fleet.own_cluster_for(entry));
    let has_other_defaults =
        clusters.is_some_and(|clusters| clusters.map(|cluster| &cluster.resource.spec.config).differs());
    if !lines.has_changed_fields() && !has_other_defaults && entries.old.id == entries.new.id {
        return;
    }

    let Some(before) = fleets.old.applied_topic(entries.old) else {
        lines.explain("spec");
        return creation(fleets, lines);
    };
    let Some(after) = apply(fleets, entries, &before, lines) else { return };
    let topics = Pair { old: &before, new: &after };

    // The field is usually added because the resource has stalled, so the topic is not as that resource has left it.
    let adopts = entries.map(|entry| entry.topic().is_some_and(|topic| topic.spec.adopt));
    if adopts.new && !adopts.old && entries.old.id == entries.new.id {
        add_adoption(fleets, "unless it owns it already", lines);
    }

    add_losses(fleets, entries.old, clusters, topics, lines);
    if let Some(clusters) = clusters {
        let known = risks(topics.old, clusters.old);
        let is_new = |risk: &Risk| {
            known.iter().all(|known| std::mem::discriminant(known) != std::mem::discriminant(risk))
        };
        let is_a_loss = |risk: &Risk| matches!(risk, Risk::UncleanElection);
        for risk in
            risks(topics.new, clusters.new).into_iter().filter(|risk| is_new(risk) && !is_a_loss(risk))
        {
            lines.add(Reason::RiskIntroduced, "", risk.to_string());
        }
    }
}

/// Runs the operator's plan, and returns the topic after it; `None` if it is refused.
fn apply(fleets: Fleets<'_>, entries: Pair<&Entry>, before: &Topic, lines: &mut Lines<'_>) -> Option<Topic> {
    let cluster = fleets.new.cluster_for(entries.new);
    let live = LiveTopic { id: "id".to_owned(), topic: before.clone(), copy_of: None };
    let mut resource = entries.new.topic()?;
    resource.has_finalizer = entries.old.id == entries.new.id;
    resource.status.topic_id = resource.has_finalizer.then(|| live.id.clone());

    // The old partition count is only assumed here, so a lower one is reported as unknown. A
    // refusal cannot be overridden, so none may rest on an assumed number.
    let requested = resource.spec.partitions;
    if !entries.old.has_count("partitions") && (1..before.partition_count).contains(&requested) {
        let message = format!(
            "partitions become {requested}: that is refused if the topic was created with the present default, {}",
            before.partition_count
        );
        lines.add(Reason::DependsOnLiveState, "spec.partitions", message);
        resource.spec.partitions = before.partition_count;
    }

    let protected = cluster.map_or_else(
        || Ok(resource.clone()),
        |cluster| cluster.state_topics.protect_resource(&resource, Some(before)),
    );

    // Kafka remembers the namespace that owned the topic, unless the cluster is an external one.
    let is_beside_former = entries.old.id.namespace == entries.new.id.namespace;
    let next = |protected: ManagedTopic| match fleets.new.own_cluster_for(entries.new) {
        Some(own) if is_beside_former => protected.take_back(&live, &default_configs(&own.brokers)),
        _ if fleets.new.external_for(entries.new).is_none() && is_beside_former => {
            protected.take_back(&live, &DefaultConfigs::new())
        }
        _ => {
            let denial =
                cluster.and_then(|it| protected.adoption_denial(&live, &it.grants, &Inheritance::default()));
            denial.map_or_else(|| protected.next(Some(&live)), TopicAction::Refuse)
        }
    };
    let changes = match protected.map_or_else(TopicAction::Refuse, next) {
        TopicAction::Change(changes, _) => changes,
        TopicAction::Keep(_) => Vec::new(),
        TopicAction::Refuse(verdict) => {
            lines.refuse(&verdict);
            return None;
        }
        TopicAction::Create(_) => unreachable!("an existing topic is not created"),
    };

    let mut after = Topic { configs: before.configs.clone(), ..admission::updated(before, &resource) };
    for change in changes {
        match change {
            Change::Grow { from, to } => add_growth(from, to, lines),
            Change::Resize { .. } if fleets.new.external_for(entries.new).is_some() => {
                let message = "the operator reassigns no partitions in an external cluster: this is refused unless the \
                               topic has that many replicas already";
                lines.add(Reason::DependsOnLiveState, "spec.replicas", message);
            }
            Change::Resize { from: Some(from), to } => {
                let message = format!("replicas {from} -> {to}: all its partitions are reassigned");
                lines.add(Reason::PartitionsReassigned, "spec.replicas", message);
                if to == 1 {
                    let message = "with one replica, the loss of one disk loses acknowledged records";
                    lines.add_loss(Reason::DurabilityLowered, "spec.replicas", message, Backup::NotCovered);
                }
            }
            Change::Resize { from: None, to } => {
                let message =
                    format!("replicas become {to}, which reassigns its partitions if it has another number");
                lines.add(Reason::DependsOnLiveState, "spec.replicas", message);
                if to == 1 {
                    lines.add_not_reviewed(UNKNOWN_DEFAULT_ADVICE);
                }
            }
            Change::Set { key, value, .. } => drop(after.configs.insert(key, value)),
            Change::Reset { .. } if external::keeps(fleets, entries.new, Deletable::Configs) => {}
            Change::Reset { key, .. } => drop(after.configs.remove(&key)),
        }
    }

    explain_unapplied(&resource, Pair { old: before, new: &after }, lines);
    Some(after)
}

fn default_configs(brokers: &Brokers) -> DefaultConfigs {
    let default =
        |loss: Loss| Some((loss.key().to_owned(), brokers.topic_value(loss.key(), &BTreeMap::new())?));
    Loss::ALL.into_iter().filter_map(default).collect()
}

fn add_growth(from: i32, to: i32, lines: &mut Lines<'_>) {
    if from == api::KafkaTopicSpec::DEFAULT_PARTITIONS {
        let message =
            format!("partitions become {to}: more than it has would remap keys, and fewer are refused");
        lines.add(Reason::DependsOnLiveState, "spec.partitions", message);
    } else {
        let message = format!(
            "partitions {from} -> {to}: keys map to other partitions, and the number cannot be lowered"
        );
        lines.add(Reason::PartitionsAdded, "spec.partitions", message);
    }
}

/// Explains the keys that change in the spec, but not in Kafka.
fn explain_unapplied(resource: &ManagedTopic, topics: Pair<&Topic>, lines: &mut Lines<'_>) {
    for key in resource.spec.config.keys().chain(topics.old.configs.keys()) {
        let field = format!("spec.config.{key}");
        if topics.map(|topic| topic.configs.get(key)).differs() || !lines.is_unexplained(&field) {
            continue;
        }

        let is_other_spelling =
            resource.spec.config.contains_key(key) && resource.spec.drift.mode_of(key) == DriftMode::Enforce;
        if is_other_spelling {
            lines.explain(&field);
        } else {
            lines.add(
                Reason::Changed,
                &field,
                format!("{key} changes in the spec, but the topic keeps its value"),
            );
        }
    }
}

fn add_losses(
    fleets: Fleets<'_>,
    old: &Entry,
    clusters: Option<Pair<&OwnCluster<'_>>>,
    topics: Pair<&Topic>,
    lines: &mut Lines<'_>,
) {
    let kafkas = Brokers::default();
    let brokers = clusters
        .map_or(Pair { old: &kafkas, new: &kafkas }, |clusters| clusters.map(|cluster| &cluster.brokers));
    let effective = topics.zip(brokers).map(|(topic, brokers)| Effective { own: &topic.configs, brokers });

    let backup = retention::backup(fleets, old.parent(), Some(&old.kafka_name()));
    for loss in retention::losses(effective) {
        lines.add_loss(loss.reason, &format!("spec.config.{}", loss.key), &loss.message, loss.backup(backup));
    }
    for (reason, key, message) in limits::changes(effective) {
        lines.add(reason, &format!("spec.config.{key}"), message);
    }
    if matches!(backup, Backup::Covered { .. } | Backup::Unknown)
        && let Some(message) = retention::rarer_backup(effective)
    {
        lines.add(Reason::BackupReduced, &format!("spec.config.{}", retention::UPLOAD_INTERVAL), message);
    }

    // A change that is harmless under Kafka's defaults need not be under the real ones. Those are
    // unknown for an external or unresolved cluster, and for a restored topic, which has the
    // defaults of its backup.
    let has_known_defaults = clusters.is_some_and(|clusters| {
        !clusters.old.entry.is_unresolved("spec.config") && !clusters.new.entry.is_unresolved("spec.config")
    });
    let is_restored = !old.object["spec"]["restore"].is_null()
        || !old.status::<KafkaTopicStatus>().inherited_config.is_empty();
    if has_known_defaults && !is_restored {
        return;
    }

    for key in retention::keys() {
        let field = format!("spec.config.{key}");
        let is_unlimited = topics.new.configs.get(key).is_some_and(|value| value == "-1");
        if lines.is_unexplained(&field)
            && topics.map(|topic| topic.configs.contains_key(key)).differs()
            && !is_unlimited
        {
            let message =
                format!("{key} changes to or from a default that is not known, which may delete records");
            lines.add(Reason::DependsOnLiveState, &field, message);
            lines.add_not_reviewed(UNKNOWN_DEFAULT_ADVICE);
        }
    }
}

//! The names and values of `spec.config`, from the broker's tables.

use api::ConfigValue;
use controller::config::{ConfigKey, group_key, group_keys, topic_key, topic_keys, validate_group_configs};
use plan::kinds::groups::{LiveQueue, QUEUE_TOPIC_KEY};
use plan::{Health, Reason};
use serde::Deserialize;

use super::Findings;
use crate::brokers::{invalid_value, texts};
use crate::fleet::{Fleet, OwnCluster};
use crate::input::Kind;

/// The most keys that are checked. No kind may have this many.
const KEYS_MAX: usize = 1000;

/// Checks each key by itself. This needs no readable resource, so another mistake does not hide these.
pub(super) fn check_keys(fleet: &Fleet<'_>, findings: &mut Findings<'_>) {
    let entry = findings.entry;
    let spec = &entry.object["spec"];

    // A link's configs are checked only if its target is given as a cluster resource, because
    // another Kafka may know other keys.
    let is_link_to_ottla = entry.id.kind == Kind::Link && spec["target"]["cluster"].is_string();
    let (path, configs) = if is_link_to_ottla {
        ("spec.configs.set", &spec["configs"]["set"])
    } else {
        ("spec.config", &spec["config"])
    };

    for (name, value) in configs.as_object().into_iter().flatten().take(KEYS_MAX) {
        // The schema's check reports a value of another shape.
        let Ok(value) = ConfigValue::deserialize(value).map(|value| value.to_string()) else { continue };

        let invalid = |key: &ConfigKey| key.parse(&value).err().map(|error| error.to_string());
        let message = match entry.id.kind {
            Kind::Topic | Kind::Link => {
                topic_key(name).map_or_else(|| Some(unknown("topic", name, topic_keys())), invalid)
            }
            Kind::Group => {
                group_key(name).map_or_else(|| Some(unknown("group", name, group_keys())), invalid)
            }
            Kind::Cluster => invalid_value(name, &value).or_else(|| plan::cluster::unknown_key_error(name)),
            _ => None,
        };
        let Some(message) = message else { continue };

        let field = format!("{path}.{name}");
        if fleet.external_for(entry).is_some() {
            let message =
                format!("the external cluster may accept this, but a KafkaCluster would not: {message}");
            findings.warning(Reason::InvalidConfiguration, &field, message);
        } else {
            findings.error(Reason::InvalidConfiguration, &field, message);
        }
    }
}

pub(super) fn check_group(fleet: &Fleet<'_>, findings: &mut Findings<'_>) {
    let Some(group) = findings.entry.group() else { return };
    let Some(cluster) = fleet.cluster_for(findings.entry) else { return };

    findings.stalls(group.denial(&cluster.grants).or_else(|| group.config_refusal(&cluster.grants)));

    let Some(cluster) = fleet.own_cluster_for(findings.entry) else { return };
    if !findings.has_error_in("spec.config")
        && let Err(message) = validate_group_configs(&texts(&group.spec.config), &cluster.brokers.configs())
    {
        findings.error(Reason::KafkaRefuses, "spec.config", message);
    }

    if let Some(topic) = group.dead_letter_topic() {
        check_queue(fleet, cluster, topic, findings);
    }
}

/// Checks a dead-letter queue as far as the manifests describe it.
fn check_queue(fleet: &Fleet<'_>, cluster: &OwnCluster<'_>, topic: String, findings: &mut Findings<'_>) {
    const NEEDED_LEVEL: i16 = 2;

    let path = format!("spec.config.{QUEUE_TOPIC_KEY}");
    let level = cluster.resource.spec.features.get("share.version");
    if level.is_none() {
        let message = "the queue needs share.version 2, which a new cluster lacks: set it in spec.features of the KafkaCluster";
        findings.warning(Reason::DeadLetterQueueNotReady, &path, message);
    }

    let declared = fleet.topic(&cluster.entry.id, &topic).filter(|entry| !entry.is_unresolved("spec.config"));
    let broker_value = |key: &str| Some((key.to_owned(), cluster.brokers.value(key)?.to_owned()));
    let queue = LiveQueue {
        topic,
        topic_configs: declared.and_then(|entry| Some(texts(&entry.topic()?.spec.config))),
        broker_configs: LiveQueue::BROKER_KEYS.into_iter().filter_map(broker_value).collect(),
        share_version: level.map_or(NEEDED_LEVEL, |level| i16::from(*level)),
    };

    // The topic may exist without a manifest, so the operator's wait for it is no mistake.
    if let Some(verdict) = queue.problem().filter(|verdict| verdict.health == Health::Stalled) {
        findings.error(verdict.reason, &path, verdict.message);
    }
}

pub(crate) fn unknown(kind: &str, name: &str, mut known: impl Iterator<Item = &'static ConfigKey>) -> String {
    let is_meant = |key: &&ConfigKey| {
        let is_typo =
            key.name.len().abs_diff(name.len()) <= 2 && strsim::damerau_levenshtein(key.name, name) <= 2;
        is_typo || key.synonyms.iter().any(|(broker_key, _)| *broker_key == name)
    };

    match known.find(is_meant) {
        Some(key) => format!("unknown {kind} config: did you mean '{}'?", key.name),
        None => format!(
            "unknown {kind} config: remove it, or look up its name in docs/reference/configuration.md"
        ),
    }
}

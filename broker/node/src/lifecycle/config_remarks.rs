//! Logs the configs that are set, but that this broker does not act on.

use std::collections::BTreeSet;

use controller::config::{
    DURABILITY_KEY, NodeConfigs, broker_key_of_name, is_fsync_durability, is_ignored, topic_settings,
};
use image::{ConfigResourceType, MetadataDelta, MetadataImage};

/// Says what remains to be done in a cluster that got its bucket later.
pub(super) fn log_unused_bucket(configs: &NodeConfigs<'_>) {
    if configs.has_bucket() && !configs.is_tiering_enabled() {
        tracing::warn!(
            "tiered storage is not enabled in this cluster yet; once every node has the bucket, run: {}",
            controller::ENABLE_REMOTE_COMMAND
        );
    }
    if !configs.has_bucket() && configs.requests_backup() {
        tracing::warn!(
            "nothing is backed up although {} is true; set ottla.remote.url",
            controller::BACKUP_KEY
        );
    }
}

/// Warns if active brokers have another `ottla.durability` than this one.
pub(super) fn log_other_durabilities(image: &MetadataImage, has_fsync: bool) {
    let active = image.cluster.brokers.values().filter(|broker| !broker.fenced);
    let others = active.filter(|broker| controller::runs_with_fsync(broker) == Some(!has_fsync));
    let others = Vec::from_iter(others.map(|broker| broker.id.0));
    if !others.is_empty() {
        tracing::warn!(brokers = ?others, has_fsync,
            "other brokers have another {DURABILITY_KEY}, so a power loss can lose acknowledged records; set the same on all");
    }
}

/// Logs the keys that have been set between two images.
pub(super) fn log(before: &NodeConfigs<'_>, now: &NodeConfigs<'_>, delta: &MetadataDelta) {
    let mut ignored = BTreeSet::new();
    for resource in &delta.configs {
        let kind = resource.kind;
        let name = &resource.name;
        if kind == ConfigResourceType::Topic
            && now.is_tiered_by_kafka(name)
            && !before.is_tiered_by_kafka(name)
        {
            tracing::error!(
                topic = name,
                "Apache Kafka's tiered storage, which Ottla cannot read, was enabled; this broker neither leads nor follows \
                 the topic, and will not start again. Delete it, or disable its tiered storage on an Apache Kafka controller"
            );
        }

        if kind == ConfigResourceType::Topic && is_fsync_durability(now.file) {
            log_conflicts_with_durability(now, name);
        }

        let earlier = before.image.config(resource);
        let is_broker = kind == ConfigResourceType::Broker;
        let has_no_effect =
            |key: &str| is_ignored(kind, key) || is_broker && broker_key_of_name(key).is_none();
        let set = now.image.configs.get(resource).into_iter().flatten();
        let new = set.filter(|(key, value)| earlier.get(*key) != Some(value)).map(|(key, _)| key);
        ignored.extend(new.filter(|key| has_no_effect(key)));
    }
    if !ignored.is_empty() {
        tracing::info!(keys = ?ignored, "dynamic configs are stored, but have no effect in this version");
    }
}

/// Warns about the configs of a topic that ask for less than the broker's durability.
fn log_conflicts_with_durability(configs: &NodeConfigs<'_>, topic: &str) {
    if configs.topic_value(topic, topic_settings::FLUSH_MESSAGES) != 1 {
        tracing::warn!(
            topic,
            "ignoring the topic's flush.messages, because {DURABILITY_KEY}=fsync flushes every write; remove it from the topic"
        );
    }
    if configs.topic_value(topic, topic_settings::UNCLEAN_LEADER_ELECTION_ENABLE) {
        tracing::warn!(
            topic,
            "the topic can lose acknowledged records despite {DURABILITY_KEY}=fsync, because a replica that lacks them may \
             become its leader; set unclean.leader.election.enable to false"
        );
    }
}

//! When tiered storage may be switched on and off, for a cluster and for a topic. The topic rules are those of Kafka 4.3.1.

use std::collections::BTreeMap;

use image::{ConfigResource, MetadataImage};

use crate::VersionedRecord;
use crate::config::{NodeConfigs, validate_tiered_topic};

/// From level 1 on, topics may be tiered. Only a node with a bucket supports it, because a leader without one would announce
/// its first local offset as the log start, and its successor would delete the records before that.
pub const REMOTE_FEATURE: &str = "ottla.remote.version";

/// From this level on, recovery points are immutable, and the bucket's owner has a random identity. A broker of 0.3.0 would
/// delete the objects of such points, and cannot join a cluster that has this level.
pub const IMMUTABLE_POINTS_LEVEL: i16 = 2;

/// The static key that names a node's bucket.
pub const REMOTE_URL_KEY: &str = "ottla.remote.url";

/// Enables tiered storage and immutable recovery points in an existing cluster.
pub const ENABLE_REMOTE_COMMAND: &str = "ottla features upgrade ottla.remote.version=2";

/// Why the feature cannot change to `level`. The level decides whose remote records a topic has.
pub(crate) fn check_level_change(configs: &NodeConfigs<'_>, level: i16) -> Result<(), String> {
    let current = configs.image.features.level(REMOTE_FEATURE);
    if current > 0 && level > current {
        return Ok(());
    }
    if level > 0 && level < current {
        return Err(format!(
            "the bucket has objects of level {current}, which older releases cannot read; it can only be lowered to 0, \
             after the backup and tiered storage are turned off"
        ));
    }

    if level == 0 && configs.image.is_restoring() {
        return Err(crate::RESTORING.to_owned());
    }
    if level == 0 && configs.image.hidden_topics().next().is_some() {
        return Err(
            "a topic is being restored; wait for it, or cancel it with `ottla backups restore --cancel`"
                .to_owned(),
        );
    }
    if level == 0 && configs.has_backup() {
        return Err(format!("the cluster is backed up; first set {}=false", crate::BACKUP_KEY));
    }
    let mut enabled = configs.image.topics.by_name.keys().filter(|name| configs.has_remote_storage(name));
    let Some(first) = enabled.next() else { return Ok(()) };
    let topics = match enabled.count() {
        0 => format!("topic {first} is"),
        more => format!("topic {first} and {more} more are"),
    };
    Err(match level {
        0 => format!(
            "{topics} tiered; first set remote.storage.enable=false and remote.log.delete.on.disable=true, which \
             deletes the records that are only in the bucket"
        ),
        _ => format!(
            "{topics} tiered by Apache Kafka, whose remote records Ottla cannot read; copy the cluster with a \
             mirror link instead"
        ),
    })
}

/// Checks the step from a topic's current configuration, if it exists, to `new`.
pub(crate) fn check_topic_change(
    topic: &str,
    new: &BTreeMap<String, String>,
    configs: &NodeConfigs<'_>,
) -> Result<(), String> {
    let is_set = |key| new.get(key).is_some_and(|text| text.trim().eq_ignore_ascii_case("true"));
    if !is_set("remote.storage.enable") {
        if configs.is_tiered(topic) && !is_set("remote.log.delete.on.disable") {
            return Err("disabling remote.storage.enable deletes the remote records, so it requires \
                 remote.log.delete.on.disable=true; to keep them and only stop uploads, set remote.log.copy.disable=true".to_owned());
        }
        return Ok(());
    }

    if !configs.is_tiering_enabled() {
        return Err(format!(
            "remote.storage.enable cannot be true until tiered storage is enabled for the cluster; once every node has \
             the bucket, run: {ENABLE_REMOTE_COMMAND}"
        ));
    }

    if model::is_internal_topic(topic) {
        return Err(format!("remote.storage.enable cannot be true for the internal topic {topic}"));
    }

    distinct_views(*configs).try_for_each(|view| {
        validate_tiered_topic(&view.effective_topic(|key| new.get(key).map(String::as_str)))
    })
}

/// Checks that changed broker defaults make no tiered topic invalid.
pub(crate) fn check_default_change(
    records: &[VersionedRecord],
    configs: &NodeConfigs<'_>,
) -> Result<(), String> {
    if !configs.is_tiering_enabled() {
        return Ok(());
    }

    let mut image = MetadataImage::clone(configs.image);
    records.iter().for_each(|(record, _)| image.apply(record));
    for after in distinct_views(NodeConfigs { image: &image, ..*configs }) {
        let before = NodeConfigs { node: after.node, ..*configs };
        if before.effective_topic(|_| None) == after.effective_topic(|_| None) {
            continue;
        }
        for topic in image.topics.by_name.keys().filter(|topic| after.is_tiered(topic)) {
            if let Err(reason) = validate_tiered_topic(&after.topic(topic))
                && validate_tiered_topic(&before.topic(topic)).is_ok()
            {
                return Err(format!(
                    "the tiered topic {topic} would inherit an invalid value, so set its own first: {reason}"
                ));
            }
        }
    }
    Ok(())
}

/// The configuration as each broker with dynamic values of its own sees it, and as one of the others does.
fn distinct_views(configs: NodeConfigs<'_>) -> impl Iterator<Item = NodeConfigs<'_>> {
    let brokers = configs.image.cluster.brokers.keys().copied();
    let (own, plain): (Vec<_>, Vec<_>) =
        brokers.partition(|id| configs.image.configs.contains_key(&ConfigResource::broker(*id)));
    own.into_iter().chain(plain.first().copied()).map(move |node| NodeConfigs { node, ..configs })
}

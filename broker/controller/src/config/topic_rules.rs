//! Validation of a topic's configuration as a whole.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use super::effective::scaled;
use super::{ConfigKey, EffectiveConfig, NodeConfigs, topic_key, topic_keys, topic_settings};

/// Validates a topic's complete dynamic configuration together with the node's defaults. The mirror mark has its own
/// rules.
///
/// # Errors
/// A message for the client, to be sent with INVALID_CONFIG. Unknown keys are rejected, and so is tiered storage on a
/// node without a bucket.
pub fn validate_topic_configs(
    configs: &BTreeMap<String, String>,
    node: &NodeConfigs<'_>,
) -> Result<(), String> {
    for (name, value) in configs.iter().filter(|(name, _)| !wire::is_mirror_config(name)) {
        let key = topic_key(name).ok_or_else(|| format!("unknown topic config name: {name}"))?;
        key.parse(value).map_err(|error| error.to_string())?;
    }

    let effective = node.effective_topic(|name| configs.get(name).map(String::as_str));
    if effective.get(topic_settings::REMOTE_STORAGE_ENABLE) {
        if !node.has_bucket() {
            return Err("tiered storage is not available on this cluster, so remote.storage.enable cannot be true; give it a \
                 bucket with spec.remoteStorage, or with ottla.remote.url on every node".into());
        }
        validate_tiered_topic(&effective)?;
    }

    let min = effective.get(topic_settings::MIN_COMPACTION_LAG_MS);
    let max = effective.get(topic_settings::MAX_COMPACTION_LAG_MS);
    if min > max {
        return Err(format!("min.compaction.lag.ms ({min}) is larger than max.compaction.lag.ms ({max})"));
    }
    Ok(())
}

/// The rules between the values of a tiered topic.
pub(crate) fn validate_tiered_topic(topic: &EffectiveConfig) -> Result<(), String> {
    /// A local retention that equals the total one.
    const AS_TOTAL: i64 = -2;
    if topic.get(topic_settings::CLEANUP_POLICY).iter().any(|policy| policy == "compact") {
        return Err(
            "remote.storage.enable cannot be true for a compacted topic; set cleanup.policy=delete".into()
        );
    }

    for (local_key, total_key, lag_key) in [
        (
            topic_settings::LOCAL_RETENTION_BYTES,
            topic_settings::RETENTION_BYTES,
            topic_settings::REMOTE_COPY_LAG_BYTES,
        ),
        (
            topic_settings::LOCAL_RETENTION_MS,
            topic_settings::RETENTION_MS,
            topic_settings::REMOTE_COPY_LAG_MS,
        ),
    ] {
        let local = topic.get(local_key);
        let total = topic.get(total_key);
        if total >= 0 && (local == -1 || local > total) {
            let local = if local == -1 { "-1, no limit".to_owned() } else { local.to_string() };
            return Err(format!("{local_key} ({local}) must not be more than {total_key} ({total})"));
        }
        if topic.get(topic_settings::REMOTE_LOG_COPY_DISABLE) && local != AS_TOTAL && local != total {
            return Err(format!(
                "with remote.log.copy.disable=true new records stay on the disks, so {local_key} ({local}) must be -2 or \
                 equal to {total_key} ({total})"
            ));
        }

        let on_disks = if local == AS_TOTAL { total } else { local };
        let lag = topic.get(lag_key);
        if on_disks >= 0 && lag > on_disks {
            return Err(format!("{lag_key} ({lag}) must not be more than the local retention ({on_disks})"));
        }
    }
    Ok(())
}

/// The topics whose remote records only Apache Kafka can read.
pub fn topics_tiered_by_kafka(configs: &NodeConfigs<'_>) -> Vec<String> {
    let names = configs.image.topics.by_name.keys();
    names.filter(|name| configs.is_tiered_by_kafka(name)).map(ToString::to_string).collect()
}

/// Validates a broker value that is the default of a topic key: converted to that key's unit, topics must accept it. Any
/// other key passes.
///
/// # Errors
/// A message for the client.
pub fn validate_topic_default(name: &str, value: &str) -> Result<(), String> {
    /// For each broker key that gives a topic key its default: that key, and the factor between their units.
    static DEFAULTS: LazyLock<BTreeMap<&str, (&ConfigKey, i64)>> = LazyLock::new(|| {
        let from_key =
            |key: &'static ConfigKey| key.synonyms.iter().map(move |(name, factor)| (*name, (key, *factor)));
        topic_keys().flat_map(from_key).collect()
    });

    let Some((topic_key, factor)) = DEFAULTS.get(name) else { return Ok(()) };
    let invalid = |reason: &str| Err(format!("invalid value '{value}' for {name}: {reason}"));
    if topic_key.name == "retention.ms" && value.trim().parse() == Ok(0) {
        return invalid("must be at least 1, or -1 for no limit");
    }

    topic_key.parse(&scaled(value, *factor)).map_or_else(|error| invalid(&error.reason), |_| Ok(()))
}

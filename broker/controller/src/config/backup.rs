//! What the configuration says about the backup: whether it is on, which topics it has, and whose retention is held.

use std::time::Duration;

use image::retention_hold_key;
use model::retention::{self, CleanupPolicy, Retention};

use super::{EffectiveConfig, NodeConfigs, broker_settings, topic_settings};
use crate::{IMMUTABLE_POINTS_LEVEL, REMOTE_FEATURE};

impl NodeConfigs<'_> {
    /// Whether `ottla.remote.backup.enable` is set, although the feature level may be too low for it.
    pub fn requests_backup(&self) -> bool {
        self.broker_value(broker_settings::OTTLA_REMOTE_BACKUP_ENABLE)
    }

    /// Whether the cluster is backed up.
    pub fn has_backup(&self) -> bool {
        self.is_tiering_enabled() && self.requests_backup()
    }

    /// Whether every node keeps the objects that a recovery point names.
    pub fn has_immutable_points(&self) -> bool {
        self.image.features.level(REMOTE_FEATURE) >= IMMUTABLE_POINTS_LEVEL
    }

    /// Whether the backup has this topic's records. No point may have a part of a topic that is being restored.
    pub fn is_backed_up(&self, topic: &str) -> bool {
        self.backs_up_name(topic) && !self.image.is_hidden_name(topic)
    }

    /// Whether the backup takes the topics with this name, including one that was deleted.
    pub fn backs_up_name(&self, topic: &str) -> bool {
        if !self.has_backup() || model::is_internal_topic(topic) {
            return false;
        }
        !self.backup_exclusions().iter().any(|pattern| matches_pattern(topic, pattern))
    }

    /// The patterns of the topics that the backup leaves out.
    pub fn backup_exclusions(&self) -> Vec<String> {
        // At level 1, a broker of 0.3.0 may write the points, and would wait for those topics.
        if !self.has_immutable_points() {
            return Vec::new();
        }
        self.broker_value(broker_settings::OTTLA_REMOTE_BACKUP_EXCLUDE_TOPICS)
    }

    /// The retention that a topic's configs give it on this node, whether or not it is held.
    pub fn retention(&self, topic: &str) -> Retention {
        Retention::from_configs(
            CleanupPolicy::from_names(self.topic_value(topic, topic_settings::CLEANUP_POLICY)),
            self.topic_value(topic, topic_settings::RETENTION_MS),
            self.topic_value(topic, topic_settings::RETENTION_BYTES),
        )
    }

    /// Whether a restore has suspended this topic's retention. No config lifts a hold here: only the backup's coordinator
    /// can find out whether a limit keeps the records, and it then removes the hold.
    pub fn is_retention_held(&self, topic: &str) -> bool {
        let topic = self.image.topic(topic);
        topic.is_some_and(|topic| self.image.backup_text(&retention_hold_key(topic.id)).is_some())
    }

    /// After how long a retention hold ends by itself; `None` if it never does. Any broker may become the backup's
    /// coordinator, so the longest value counts.
    pub fn retention_hold_duration(&self) -> Option<Duration> {
        let mut longest_ms = 0;
        for &node in self.image.cluster.brokers.keys().chain([&self.node]) {
            let configs = NodeConfigs { node, ..*self };
            let value = configs.broker_value(broker_settings::OTTLA_REMOTE_RESTORE_RETENTION_HOLD_MS);
            longest_ms = longest_ms.max(retention::limit(value)?);
        }
        Some(Duration::from_millis(longest_ms.unsigned_abs()))
    }
}

impl EffectiveConfig {
    /// The retention of a topic with this config.
    pub fn retention(&self) -> Retention {
        Retention::from_configs(
            CleanupPolicy::from_names(self.get(topic_settings::CLEANUP_POLICY)),
            self.get(topic_settings::RETENTION_MS),
            self.get(topic_settings::RETENTION_BYTES),
        )
    }
}

/// Whether `name` is `pattern`, with any characters in place of each `*`.
fn matches_pattern(name: &str, pattern: &str) -> bool {
    let Some((prefix, pattern)) = pattern.split_once('*') else { return name == pattern };
    let (middle, suffix) = pattern.rsplit_once('*').unwrap_or(("", pattern));

    let Some(rest) = name.strip_prefix(prefix).and_then(|rest| rest.strip_suffix(suffix)) else {
        return false;
    };
    middle.split('*').try_fold(rest, |rest, part| Some(rest.split_once(part)?.1)).is_some()
}

#[cfg(test)]
mod tests {
    use super::matches_pattern;

    #[test]
    fn a_star_stands_for_any_characters() {
        for pattern in ["app-a-log", "*", "app-*", "*-log", "app*log", "*a-*o*", "app-a-log*", "a**g"] {
            assert!(matches_pattern("app-a-log", pattern), "{pattern}");
        }
        for pattern in ["", "app", "app.a.log", "*app", "app-a*a-log", "*log*app*"] {
            assert!(!matches_pattern("app-a-log", pattern), "{pattern}");
        }
    }
}

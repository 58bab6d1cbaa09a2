//! Which topics have a flush policy: by `flush.messages` or `flush.ms`, or all of them by [`DURABILITY_KEY`].

use std::collections::{BTreeMap, BTreeSet};

use image::ConfigResourceType;

use super::{NodeConfigs, TopicSetting, topic_settings};

/// The static broker key that says what an acknowledgement promises.
pub const DURABILITY_KEY: &str = "ottla.durability";

const FLUSH_KEYS: [TopicSetting<i64>; 2] = [topic_settings::FLUSH_MESSAGES, topic_settings::FLUSH_MS];

/// The topics that may have a flush policy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FlushedTopics {
    /// The broker's default is to flush.
    All,
    /// At least one topic.
    Named(BTreeSet<String>),
}

impl FlushedTopics {
    /// Whether `topic` is one of them.
    pub fn contains(&self, topic: &str) -> bool {
        match self {
            Self::All => true,
            Self::Named(names) => names.contains(topic),
        }
    }
}

/// Whether a `server.properties` demands that all in-sync replicas flush every write before it is acknowledged.
pub fn is_fsync_durability(file: &BTreeMap<String, String>) -> bool {
    file.get(DURABILITY_KEY).is_some_and(|value| value.trim() == "fsync")
}

impl NodeConfigs<'_> {
    /// Whether a topic has a flush policy.
    pub fn has_flush_policy(&self, topic: &str) -> bool {
        let is_set = |key| self.topic_value(topic, key) < i64::MAX;
        is_fsync_durability(self.file) || FLUSH_KEYS.into_iter().any(is_set)
    }

    /// The topics that have a flush policy, if there are any.
    pub fn flushed_topics(&self) -> Option<FlushedTopics> {
        let defaults = self.effective_topic(|_| None);
        if FLUSH_KEYS.into_iter().any(|key| defaults.get(key) < i64::MAX) {
            return Some(FlushedTopics::All);
        }

        let mut names = BTreeSet::new();
        for (resource, own) in &self.image.configs {
            let has_key = FLUSH_KEYS.into_iter().any(|key| own.contains_key(key.name()));
            if resource.kind == ConfigResourceType::Topic && has_key && self.has_flush_policy(&resource.name)
            {
                names.insert(resource.name.clone());
            }
        }
        (!names.is_empty()).then_some(FlushedTopics::Named(names))
    }
}

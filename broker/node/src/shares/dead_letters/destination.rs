//! Decides which partition gets a dead letter, and whether its topic may be used as a queue.
//!
//! Brokers write dead letters with their own permissions, so a topic must opt in with a config.

use controller::config::{BrokerSetting, NodeConfigs, TopicSetting, broker_settings, topic_settings};
use image::{ConfigResource, MetadataImage};
use model::{ErrorCode, NodeId, PartitionIndex, Uuid};
use wire::create_topics_request::{CreatableTopic, CreatableTopicConfig};

use super::DeadLetterError;

pub(super) const ENABLE_KEY: TopicSetting<bool> = topic_settings::ERRORS_DEADLETTERQUEUE_GROUP_ENABLE;
pub(super) const PREFIX_KEY: BrokerSetting<String> =
    broker_settings::ERRORS_DEADLETTERQUEUE_TOPIC_NAME_PREFIX;

/// The partition of a queue that gets the dead letters of one source partition.
pub(super) struct Destination {
    pub(super) topic: String,
    pub(super) topic_id: Uuid,
    pub(super) partition: i32,
    pub(super) leader: NodeId,
    pub(super) batch_bytes_max: usize,
}

impl Destination {
    pub(super) fn find(
        image: &MetadataImage,
        configs: &NodeConfigs<'_>,
        name: &str,
        source_partition: i32,
    ) -> Result<Self, DeadLetterError> {
        if name.starts_with("__") {
            return Err(DeadLetterError::ReservedName);
        }
        let prefix = configs.broker_value(PREFIX_KEY);
        if !name.starts_with(&prefix) {
            return Err(DeadLetterError::LacksPrefix(prefix));
        }

        let topic = image.topic(name).ok_or(DeadLetterError::TopicMissing)?;
        if !configs.topic_value(name, ENABLE_KEY) {
            return Err(DeadLetterError::NotEnabled);
        }
        let overrides = image.config(&ConfigResource::topic(name));
        if overrides.get(wire::MIRROR_LINK_CONFIG).is_some_and(|link| !link.is_empty()) {
            return Err(DeadLetterError::MirrorTopic);
        }

        let partition = source_partition % topic.partitions.len().max(1) as i32;
        let leader =
            topic.partitions.get(&PartitionIndex(partition)).map_or(NodeId::NONE, |state| state.leader);
        if leader == NodeId::NONE {
            return Err(DeadLetterError::Refused(ErrorCode::LeaderNotAvailable));
        }

        Ok(Self {
            topic: name.to_owned(),
            topic_id: topic.id,
            partition,
            leader,
            batch_bytes_max: batch_bytes_max(configs, name),
        })
    }
}

/// The largest batch that a topic accepts.
pub(super) fn batch_bytes_max(configs: &NodeConfigs<'_>, topic: &str) -> usize {
    let limit = |setting: TopicSetting<i32>| configs.topic_value(topic, setting).unsigned_abs() as usize;
    limit(topic_settings::MAX_MESSAGE_BYTES).min(limit(topic_settings::SEGMENT_BYTES))
}

/// The topic to create for a queue that has none, if the broker's configs allow that.
pub(super) fn topic_to_create(configs: &NodeConfigs<'_>, name: &str) -> Option<CreatableTopic> {
    if !configs.broker_value(broker_settings::ERRORS_DEADLETTERQUEUE_AUTO_CREATE_TOPICS_ENABLE) {
        return None;
    }

    let config = |name: &str, value: &str| CreatableTopicConfig {
        name: name.to_owned(),
        value: Some(value.to_owned()),
    };
    Some(CreatableTopic {
        name: name.to_owned(),
        num_partitions: -1,
        replication_factor: -1,
        assignments: Vec::new(),
        configs: vec![config(ENABLE_KEY.name(), "true"), config("message.timestamp.type", "CreateTime")],
    })
}

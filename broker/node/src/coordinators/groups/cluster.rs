//! The metadata as the group coordinator sees it.

use std::time::Duration;

use controller::config::{GroupSetting, NodeConfigs, broker_settings, group_settings};
use coordinator::{
    ClusterMetadata, ConsumerGroupSettings, GroupKind, KindSettings, StreamsSettings, TopicInfo, TopicLookup,
};
use image::{MetadataImage, TopicsImage};
use model::{ErrorCode, Uuid};

/// The keys that each type of group has under its own prefix.
struct TimingSettings {
    session_timeout: GroupSetting<i32>,
    heartbeat_interval: GroupSetting<i32>,
    assignment_interval: GroupSetting<i32>,
}

const CONSUMER_TIMING: TimingSettings = TimingSettings {
    session_timeout: group_settings::CONSUMER_SESSION_TIMEOUT_MS,
    heartbeat_interval: group_settings::CONSUMER_HEARTBEAT_INTERVAL_MS,
    assignment_interval: group_settings::CONSUMER_ASSIGNMENT_INTERVAL_MS,
};
const SHARE_TIMING: TimingSettings = TimingSettings {
    session_timeout: group_settings::SHARE_SESSION_TIMEOUT_MS,
    heartbeat_interval: group_settings::SHARE_HEARTBEAT_INTERVAL_MS,
    assignment_interval: group_settings::SHARE_ASSIGNMENT_INTERVAL_MS,
};
const STREAMS_TIMING: TimingSettings = TimingSettings {
    session_timeout: group_settings::STREAMS_SESSION_TIMEOUT_MS,
    heartbeat_interval: group_settings::STREAMS_HEARTBEAT_INTERVAL_MS,
    assignment_interval: group_settings::STREAMS_ASSIGNMENT_INTERVAL_MS,
};

/// The topics and group configs of a metadata image.
pub(crate) struct ImageCluster<'a> {
    pub(super) topics: &'a TopicsImage,
    pub(super) configs: NodeConfigs<'a>,
}

impl ClusterMetadata for ImageCluster<'_> {
    fn topics(&self) -> &TopicsImage {
        self.topics
    }

    fn group_settings(&self, group_id: &str) -> ConsumerGroupSettings {
        self.timing(group_id, &CONSUMER_TIMING)
    }

    fn kind_settings(&self, kind: GroupKind, group_id: &str) -> KindSettings {
        let (timing, size_max) = match kind {
            GroupKind::Share => (&SHARE_TIMING, broker_settings::GROUP_SHARE_MAX_SIZE),
            GroupKind::Streams => (&STREAMS_TIMING, broker_settings::GROUP_STREAMS_MAX_SIZE),
        };
        KindSettings {
            timing: self.timing(group_id, timing),
            size_max: self.configs.broker_value(size_max).unsigned_abs() as usize,
        }
    }

    fn streams_settings(&self, group_id: &str) -> StreamsSettings {
        let configs = &self.configs;
        let standby_count = configs.group_value(group_id, group_settings::STREAMS_NUM_STANDBY_REPLICAS);
        StreamsSettings {
            location_tags: configs.group_value(group_id, group_settings::STREAMS_RACK_AWARE_ASSIGNMENT_TAGS),
            acceptable_recovery_lag: configs
                .group_value(group_id, group_settings::STREAMS_ACCEPTABLE_RECOVERY_LAG),
            task_offset_interval_ms: configs
                .group_value(group_id, group_settings::STREAMS_TASK_OFFSET_INTERVAL_MS),
            standby_count: standby_count.unsigned_abs() as usize,
            initial_delay: self.millis(group_id, group_settings::STREAMS_INITIAL_REBALANCE_DELAY_MS),
        }
    }
}

impl ImageCluster<'_> {
    fn millis(&self, group_id: &str, setting: GroupSetting<i32>) -> Duration {
        Duration::from_millis(self.configs.group_value(group_id, setting).unsigned_abs().into())
    }

    fn timing(&self, group_id: &str, settings: &TimingSettings) -> ConsumerGroupSettings {
        let session_timeout = self.millis(group_id, settings.session_timeout);
        let assignment_interval = self.millis(group_id, settings.assignment_interval);

        let heartbeat = self.millis(group_id, settings.heartbeat_interval);
        let heartbeat_interval = if heartbeat < session_timeout { heartbeat } else { session_timeout / 3 };
        ConsumerGroupSettings { session_timeout, heartbeat_interval, assignment_interval }
    }
}

/// Looks up topics in a metadata image.
pub(crate) struct ImageTopics<'a>(pub(crate) &'a MetadataImage);

impl TopicLookup for ImageTopics<'_> {
    fn by_name(&self, name: &str) -> Result<TopicInfo, ErrorCode> {
        self.0.topic(name).map(|topic| info(topic)).ok_or(ErrorCode::UnknownTopicOrPartition)
    }

    fn by_id(&self, id: Uuid) -> Result<TopicInfo, ErrorCode> {
        self.0.topic_by_id(id).map(|topic| info(topic)).ok_or(ErrorCode::UnknownTopicId)
    }
}

fn info(topic: &image::TopicImage) -> TopicInfo {
    TopicInfo { name: topic.name.to_string(), id: topic.id, partition_count: topic.partitions.len() as i32 }
}

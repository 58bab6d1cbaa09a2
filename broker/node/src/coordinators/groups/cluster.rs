//! The metadata as the group coordinator sees it.

use std::time::Duration;

use controller::config::NodeConfigs;
use coordinator::{
    ClusterMetadata, ConsumerGroupSettings, GroupKind, KindSettings, StreamsSettings, TopicInfo, TopicLookup,
};
use image::{MetadataImage, TopicsImage};
use model::{ConfigValue, ErrorCode, Uuid};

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
        self.timing(
            group_id,
            [
                "consumer.session.timeout.ms",
                "consumer.heartbeat.interval.ms",
                "consumer.assignment.interval.ms",
            ],
        )
    }

    fn kind_settings(&self, kind: GroupKind, group_id: &str) -> KindSettings {
        let keys = ["session.timeout", "heartbeat.interval", "assignment.interval"]
            .map(|key| format!("{}.{key}.ms", kind.name()));
        KindSettings {
            timing: self.timing(group_id, keys.each_ref().map(String::as_str)),
            size_max: number(self.configs.effective_broker(&format!("group.{}.max.size", kind.name())))
                as usize,
        }
    }

    fn streams_settings(&self, group_id: &str) -> StreamsSettings {
        let value = |key| self.configs.group_value(group_id, key);
        let Some(ConfigValue::List(location_tags)) = value("streams.rack.aware.assignment.tags") else {
            unreachable!("the tags are a list with a default");
        };
        let Some(ConfigValue::Long(acceptable_recovery_lag)) = value("streams.acceptable.recovery.lag")
        else {
            unreachable!("the recovery lag is a long with a default");
        };

        StreamsSettings {
            location_tags,
            acceptable_recovery_lag,
            task_offset_interval_ms: number(value("streams.task.offset.interval.ms")) as i32,
            standby_count: number(value("streams.num.standby.replicas")) as usize,
            initial_delay: self.millis(group_id, "streams.initial.rebalance.delay.ms"),
        }
    }
}

/// The value of an integer config that has a default.
pub(crate) fn number(value: Option<ConfigValue>) -> u32 {
    match value {
        Some(ConfigValue::Int(number)) => number.unsigned_abs(),
        other => unreachable!("{other:?} is not an integer"),
    }
}

impl ImageCluster<'_> {
    fn millis(&self, group_id: &str, key: &str) -> Duration {
        Duration::from_millis(number(self.configs.group_value(group_id, key)).into())
    }

    fn timing(&self, group_id: &str, keys: [&str; 3]) -> ConsumerGroupSettings {
        let [session_timeout, heartbeat, assignment_interval] = keys.map(|key| self.millis(group_id, key));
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

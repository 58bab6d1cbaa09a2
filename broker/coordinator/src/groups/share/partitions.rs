//! The partitions for which a group has state with the share coordinators, and the requests that change them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use image::TopicImage;
use model::Uuid;
use wire::ShareGroupStatePartitionMetadataValue as Record;
use wire::share_group_state_partition_metadata_value::{TopicInfo, TopicPartitionsInfo};

use crate::protocol::partitions::{Partition, Partitions, by_topic, for_topic};

/// Requests to the share coordinators, which the caller sends once their decision is committed.
#[derive(Debug, Default)]
pub struct StateChange {
    /// The group.
    pub group_id: Arc<str>,
    /// Higher than that of any earlier change.
    pub state_epoch: i32,
    /// The partitions to initialize, with their start offsets. With -1, `share.auto.offset.reset` decides.
    pub initialized: BTreeMap<Partition, i64>,
    /// The partitions whose state is deleted.
    pub deleted: Partitions,
    pub(crate) deletes_group: bool,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct StatePartitions {
    pub(crate) initialized: Partitions,
    pub(crate) initializing: Partitions,
    pub(crate) deleting: BTreeSet<Uuid>,
    /// Of all three.
    pub(crate) names: BTreeMap<Uuid, String>,
}

pub(crate) fn in_topic(partitions: &Partitions, topic_id: Uuid) -> impl Iterator<Item = Partition> {
    partitions.range((topic_id, 0)..=(topic_id, i32::MAX)).copied()
}

pub(crate) fn all_of(topic: &TopicImage) -> impl Iterator<Item = Partition> {
    topic.partitions.keys().map(|index| (topic.id, index.0))
}

impl StatePartitions {
    pub(crate) fn from_record(record: &Record) -> Self {
        let flat = |topics: &[TopicPartitionsInfo]| {
            topics.iter().flat_map(|it| for_topic(it.topic_id, &it.partitions)).collect()
        };
        let names = record
            .initialized_topics
            .iter()
            .chain(&record.initializing_topics)
            .map(|it| (it.topic_id, it.topic_name.clone()));
        Self {
            initialized: flat(&record.initialized_topics),
            initializing: flat(&record.initializing_topics),
            deleting: record.deleting_topics.iter().map(|it| it.topic_id).collect(),
            names: names
                .chain(record.deleting_topics.iter().map(|it| (it.topic_id, it.topic_name.clone())))
                .collect(),
        }
    }

    /// Without the topics that have no name.
    pub(crate) fn to_record(&self) -> Record {
        let named = |(topic_id, partitions)| {
            Some(TopicPartitionsInfo { topic_id, topic_name: self.names.get(&topic_id)?.clone(), partitions })
        };
        let deleting = self
            .deleting
            .iter()
            .filter_map(|id| Some(TopicInfo { topic_id: *id, topic_name: self.names.get(id)?.clone() }));
        Record {
            initializing_topics: by_topic(&self.initializing).into_iter().filter_map(named).collect(),
            initialized_topics: by_topic(&self.initialized).into_iter().filter_map(named).collect(),
            deleting_topics: deleting.collect(),
        }
    }

    /// The partitions of a topic that have no state, with their start offsets. Added partitions have only new records.
    pub(crate) fn missing<'a>(&'a self, topic: &'a TopicImage) -> impl Iterator<Item = (Partition, i64)> {
        let start_offset = if in_topic(&self.initialized, topic.id).next().is_some() { 0 } else { -1 };
        all_of(topic)
            .filter(|partition| !self.initialized.contains(partition))
            .map(move |partition| (partition, start_offset))
    }
}

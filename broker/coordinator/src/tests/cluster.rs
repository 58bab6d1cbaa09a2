//! The metadata that tests give to consumer groups.

use image::{PartitionRegistration, TopicImage, TopicsImage};
use model::{LeaderEpoch, NodeId, PartitionIndex};

use super::*;

pub(crate) struct Cluster {
    pub(crate) topics: TopicsImage,
    pub(crate) settings: ConsumerGroupSettings,
    pub(crate) streams: StreamsSettings,
}

impl Cluster {
    /// The same topics as [`Topics`], and no interval between assignments.
    pub(crate) fn new() -> Self {
        let settings = ConsumerGroupSettings { assignment_interval: Duration::ZERO, ..Default::default() };
        let streams = StreamsSettings { standby_count: 1, ..Default::default() };
        let mut cluster = Self { topics: TopicsImage::default(), settings, streams };
        for topic in ["t", "u"].map(topic) {
            cluster.put_topic(&topic.name, topic.partition_count);
        }
        cluster
    }

    /// Creates or resizes a topic. Its id comes from the first letter of its name.
    pub(crate) fn put_topic(&mut self, name: &str, partition_count: i32) {
        let partition = Arc::new(PartitionRegistration {
            replicas: Vec::new(),
            directories: Vec::new(),
            isr: Vec::new(),
            removing_replicas: Vec::new(),
            adding_replicas: Vec::new(),
            leader: NodeId::NONE,
            leader_epoch: LeaderEpoch::NONE,
            partition_epoch: 0,
            leader_recovery_state: 0,
            elr: Vec::new(),
            last_known_elr: Vec::new(),
        });

        let partitions =
            (0..partition_count).map(|index| (PartitionIndex(index), Arc::clone(&partition))).collect();
        let id = topic(name).id;
        self.topics.by_name.insert(Arc::from(name), id);
        self.topics.by_id.insert(id, Arc::new(TopicImage { id, name: Arc::from(name), partitions }));
    }

    pub(crate) fn delete_topic(&mut self, name: &str) {
        self.topics.by_name.remove(name);
        self.topics.by_id.remove(&topic(name).id);
    }
}

impl ClusterMetadata for Cluster {
    fn topics(&self) -> &TopicsImage {
        &self.topics
    }

    fn group_settings(&self, _: &str) -> ConsumerGroupSettings {
        self.settings
    }

    fn kind_settings(&self, _: GroupKind, _: &str) -> KindSettings {
        KindSettings { timing: self.settings, size_max: 10 }
    }

    fn streams_settings(&self, _: &str) -> StreamsSettings {
        self.streams.clone()
    }
}

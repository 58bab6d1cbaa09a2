//! The internal topics of the coordinators.

use wire::create_topics_request::{CreatableTopic, CreatableTopicConfig};

use super::{OFFSETS_TOPIC, TRANSACTIONS_TOPIC};
use crate::config::NodeConfig;

fn config(name: &str, value: String) -> CreatableTopicConfig {
    CreatableTopicConfig { name: name.to_owned(), value: Some(value) }
}

/// The transaction state topic as Kafka makes it.
pub(crate) fn transactions_topic(node_config: &NodeConfig) -> CreatableTopic {
    let settings = &node_config.transactions;
    CreatableTopic {
        name: TRANSACTIONS_TOPIC.to_owned(),
        num_partitions: settings.topic_partition_count,
        replication_factor: settings.topic_replication_factor,
        assignments: Vec::new(),
        configs: vec![
            config("cleanup.policy", "compact".to_owned()),
            config("compression.type", "uncompressed".to_owned()),
            config("min.insync.replicas", settings.topic_isr_min.to_string()),
            config("segment.bytes", settings.topic_segment_bytes.to_string()),
            config("unclean.leader.election.enable", "false".to_owned()),
        ],
    }
}

/// The offsets topic as Kafka makes it.
pub(crate) fn offsets_topic(node_config: &NodeConfig) -> CreatableTopic {
    CreatableTopic {
        name: OFFSETS_TOPIC.to_owned(),
        num_partitions: node_config.offsets_topic_partition_count,
        replication_factor: node_config.offsets_topic_replication_factor,
        assignments: Vec::new(),
        configs: vec![
            config("cleanup.policy", "compact".to_owned()),
            config("compression.type", "producer".to_owned()),
            config("segment.bytes", node_config.offsets_topic_segment_bytes.to_string()),
        ],
    }
}

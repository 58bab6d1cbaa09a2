//! The internal topics of the coordinators.

use wire::create_topics_request::{CreatableTopic, CreatableTopicConfig};

use super::{OFFSETS_TOPIC, SHARE_TOPIC, TRANSACTIONS_TOPIC};
use crate::config::NodeConfig;
use crate::context::NodeContext;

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

/// The state topic of share groups. By default it has as many replicas as the offsets topic, which fit the cluster.
pub(crate) fn share_topic<E: env::Env>(node: &NodeContext<E>) -> CreatableTopic {
    let key = |name| format!("share.coordinator.state.topic.{name}");
    let setting = |name| node.setting(&Default::default(), &key(name));
    let own = |name| node.config.static_config.contains_key(&key(name)).then(|| setting(name) as i16);
    let replication_factor =
        own("replication.factor").unwrap_or(node.config.offsets_topic_replication_factor);
    CreatableTopic {
        name: SHARE_TOPIC.to_owned(),
        num_partitions: setting("num.partitions") as i32,
        replication_factor,
        assignments: Vec::new(),
        configs: vec![
            config("cleanup.policy", "delete".to_owned()),
            config("compression.type", "producer".to_owned()),
            config(
                "min.insync.replicas",
                own("min.isr").unwrap_or((replication_factor - 1).clamp(1, 2)).to_string(),
            ),
            // Only pruning may delete records.
            config("retention.bytes", "-1".to_owned()),
            config("retention.ms", "-1".to_owned()),
            config("segment.bytes", setting("segment.bytes").to_string()),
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

//! The internal topics of the coordinators.

use controller::config::{BrokerSetting, broker_settings};
use wire::create_topics_request::{CreatableTopic, CreatableTopicConfig};

use super::{OFFSETS_TOPIC, SHARE_TOPIC, TRANSACTIONS_TOPIC};
use crate::config::NodeConfig;
use crate::context::NodeContext;

fn config(name: &str, value: String) -> CreatableTopicConfig {
    CreatableTopicConfig { name: name.to_owned(), value: Some(value) }
}

/// The transaction state topic, with the configs that Kafka gives it.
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
    let image = Default::default();
    let configs = node.configs(&image);
    let configured = |setting: BrokerSetting<i16>| {
        configs.file.contains_key(setting.name()).then(|| configs.broker_value(setting))
    };

    let replication_factor = configured(broker_settings::SHARE_COORDINATOR_STATE_TOPIC_REPLICATION_FACTOR)
        .unwrap_or(node.config.offsets_topic_replication_factor);
    let isr_min = configured(broker_settings::SHARE_COORDINATOR_STATE_TOPIC_MIN_ISR)
        .unwrap_or((replication_factor - 1).clamp(1, 2));
    let segment_bytes = configs.broker_value(broker_settings::SHARE_COORDINATOR_STATE_TOPIC_SEGMENT_BYTES);

    CreatableTopic {
        name: SHARE_TOPIC.to_owned(),
        num_partitions: configs.broker_value(broker_settings::SHARE_COORDINATOR_STATE_TOPIC_NUM_PARTITIONS),
        replication_factor,
        assignments: Vec::new(),
        configs: vec![
            config("cleanup.policy", "delete".to_owned()),
            config("compression.type", "producer".to_owned()),
            config("min.insync.replicas", isr_min.to_string()),
            // Only pruning may delete records. Retention would delete the only snapshot of an idle
            // key.
            config("retention.bytes", "-1".to_owned()),
            config("retention.ms", "-1".to_owned()),
            config("segment.bytes", segment_bytes.to_string()),
        ],
    }
}

/// The offsets topic, with the configs that Kafka gives it.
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

//! A topic as a spec declares it, or as Kafka has it.

use std::collections::BTreeMap;

use api::KafkaTopicSpec;

/// The desired or actual state of a topic.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Topic {
    /// The number of partitions. A desired state may leave it open; see [`Topic::requested_partitions`].
    pub partition_count: i32,
    /// The replication factor. In an actual state, `None` means that the partitions differ. In a desired state it accepts
    /// any number, and a new topic gets the brokers' default.
    pub replication_factor: Option<i16>,
    /// The configs set on the topic itself.
    pub configs: BTreeMap<String, String>,
}

impl From<&KafkaTopicSpec> for Topic {
    fn from(spec: &KafkaTopicSpec) -> Self {
        Topic {
            partition_count: spec.partitions,
            replication_factor: spec.replicas,
            configs: spec.config.iter().map(|(key, value)| (key.clone(), value.to_string())).collect(),
        }
    }
}

impl Topic {
    /// The desired number of partitions. `None` accepts any number, and a new topic gets the brokers' default.
    pub fn requested_partitions(&self) -> Option<i32> {
        Some(self.partition_count).filter(|count| *count != KafkaTopicSpec::DEFAULT_PARTITIONS)
    }

    /// This topic, with the values of `live` for each key that `follows` selects: a config key, `partitions` or
    /// `replicas`.
    pub fn with_live_values(&self, live: &Topic, follows: impl Fn(&str) -> bool) -> Topic {
        let configs_in = |topic: &Topic, follows_here: bool| -> BTreeMap<String, String> {
            let configs = topic.configs.iter().filter(|(key, _)| follows(key) == follows_here);
            configs.map(|(key, value)| (key.clone(), value.clone())).collect()
        };
        let mut configs = configs_in(self, false);
        configs.extend(configs_in(live, true));
        Topic {
            partition_count: if follows("partitions") { live.partition_count } else { self.partition_count },
            replication_factor: self.replication_factor.filter(|_| !follows("replicas")),
            configs,
        }
    }
}

//! The storage topics that new workers create, and that a topic policy may refuse.

use std::collections::BTreeMap;

use api::KafkaTopicSpec;

use super::ManagedConnect;
use crate::Reason;
use crate::objects::topic::Topic;
use crate::objects::verdict::Verdict;

/// For each storage topic, the prefix of its settings and Kafka Connect's default number of partitions.
const STORAGE: [(&str, i32); 3] = [("config.storage.", 1), ("offset.storage.", 25), ("status.storage.", 5)];

impl ManagedConnect {
    /// The topics as the workers request them, each with its name.
    pub fn requested_topics(&self, broker_count: usize) -> Vec<(String, Topic)> {
        let settings = self.settings(
            /* connection */ &BTreeMap::new(),
            broker_count,
            /* secrets_directory */ "",
        );

        let mut topics = Vec::new();
        for (name, (prefix, default_count)) in self.storage_topics().into_iter().zip(STORAGE) {
            let own = settings
                .iter()
                .filter_map(|(key, value)| Some((key.strip_prefix(prefix)?.to_owned(), value.clone())));
            let mut configs: BTreeMap<String, String> = own.collect();
            configs.remove("topic");
            configs.insert("cleanup.policy".to_owned(), "compact".to_owned());

            // -1 leaves a count to the brokers.
            let partition_count = match configs.remove("partitions") {
                Some(count) => count.parse().unwrap_or(KafkaTopicSpec::DEFAULT_PARTITIONS),
                None => default_count,
            };
            let replicas = configs.remove("replication.factor").and_then(|count| count.parse().ok());
            let replication_factor = replicas.filter(|count| *count != -1);

            topics.push((name, Topic { partition_count, replication_factor, configs }));
        }
        topics
    }

    /// The verdict on workers that may not create one of these topics.
    pub fn refused_by_policy(refusal: &str) -> Verdict {
        let message = format!(
            "the workers cannot create a storage topic: {refusal}; change its name or its settings in spec.config, such \
             as offset.storage.partitions, or have the policy changed"
        );
        Verdict::stalled(Reason::PolicyViolation, message)
    }
}

//! Checks the storage topics of new workers against the cluster's topic policies, because refused workers would only crash.

use std::collections::BTreeMap;

use client::{Client, ClientError, CreateTopic};
use env::Env;
use model::ErrorCode;
use plan::Reason;
use plan::connect::KafkaConnect;
use plan::managed::{Grants, Verdict};
use plan::topics::policies;

/// For each storage topic, the prefix of its settings and Kafka Connect's default number of partitions.
const STORAGE: [(&str, i32); 3] = [("config.storage.", 1), ("offset.storage.", 25), ("status.storage.", 5)];

/// Fails if the workers do not exist yet, and may not create their topics.
pub(super) async fn check<E: Env>(
    client: &Client<E>,
    connect: &KafkaConnect,
    grants: &Grants,
) -> Result<(), Verdict> {
    let has_workers = connect.status.group_id.is_some();
    if has_workers {
        return Ok(());
    }
    if grants.policies.is_pending {
        return Err(policies::pending(&connect.spec.cluster));
    }

    let mut topics = storage_topics(connect, grants.broker_count);
    topics.retain(|topic| grants.policies.rules.applies_to(&topic.name));
    if topics.is_empty() {
        return Ok(());
    }

    // The workers report any other error themselves.
    for (_, outcome) in client.create_topics(&topics, /* validate_only */ true).await {
        if let Err(ClientError::Broker(response)) = outcome
            && response.code == ErrorCode::PolicyViolation
        {
            let message = format!(
                "the workers cannot create a storage topic: {}; change its name or its settings in spec.config, such as \
                 offset.storage.partitions, or have the policy changed",
                response.message.unwrap_or_else(|| response.code.to_string())
            );
            return Err(Verdict::stalled(Reason::PolicyViolation, message));
        }
    }
    Ok(())
}

/// The topics as the workers request them.
fn storage_topics(connect: &KafkaConnect, broker_count: usize) -> Vec<CreateTopic> {
    let settings = connect.settings(
        /* connection */ &BTreeMap::new(),
        broker_count,
        /* secrets_directory */ "",
    );

    let mut topics = Vec::new();
    for (name, (prefix, default_count)) in connect.storage_topics().into_iter().zip(STORAGE) {
        let own = settings
            .iter()
            .filter_map(|(key, value)| Some((key.strip_prefix(prefix)?.to_owned(), value.clone())));
        let mut configs: BTreeMap<String, String> = own.collect();
        configs.remove("topic");
        configs.insert("cleanup.policy".to_owned(), "compact".to_owned());

        let partition_count =
            configs.remove("partitions").map_or(Some(default_count), |count| count.parse().ok());
        let replication_factor = configs.remove("replication.factor").and_then(|count| count.parse().ok());
        topics.push(CreateTopic {
            name,
            partition_count,
            replication_factor,
            assignments: Vec::new(),
            configs,
        });
    }
    topics
}

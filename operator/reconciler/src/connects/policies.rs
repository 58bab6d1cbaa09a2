//! Checks the storage topics of new workers against the cluster's topic policies, because refused workers would only crash.

use client::{Client, ClientError, CreateTopic};
use env::Env;
use model::ErrorCode;
use plan::kinds::connect::ManagedConnect;
use plan::objects::topic::Topic;
use plan::objects::verdict::Verdict;
use plan::rules::grants::Grants;
use plan::rules::policies;

/// Fails if the workers do not exist yet, and may not create their topics.
pub(super) async fn check<E: Env>(
    client: &Client<E>,
    connect: &ManagedConnect,
    grants: &Grants,
) -> Result<(), Verdict> {
    let has_workers = connect.status.group_id.is_some();
    // The policies of an external cluster apply only to `KafkaTopic`s.
    if has_workers || grants.external.is_some() {
        return Ok(());
    }
    if grants.policies.is_pending {
        return Err(policies::pending(&connect.spec.cluster));
    }

    let mut topics = Vec::from_iter(connect.requested_topics(grants.broker_count).into_iter().map(request));
    topics.retain(|topic| grants.policies.rules.applies_to(&topic.name));
    if topics.is_empty() {
        return Ok(());
    }

    // The workers report any other error themselves.
    for (_, outcome) in client.create_topics(&topics, /* validate_only */ true).await {
        if let Err(ClientError::Broker(response)) = outcome
            && response.code == ErrorCode::PolicyViolation
        {
            let refusal = response.message.unwrap_or_else(|| response.code.to_string());
            return Err(ManagedConnect::refused_by_policy(&refusal));
        }
    }
    Ok(())
}

fn request((name, topic): (String, Topic)) -> CreateTopic {
    CreateTopic {
        name,
        partition_count: topic.requested_partitions(),
        replication_factor: topic.replication_factor,
        assignments: Vec::new(),
        configs: topic.configs,
    }
}

//! The brokers' defaults for new topics.

use client::{Client, CreateTopic};
use env::Env;

/// How many partitions a new topic gets if its request sets no count; 1 if the brokers do not
/// report it. The controller limits the partitions of one request, so callers size their requests
/// by this.
pub async fn default_partition_count<E: Env>(client: &Client<E>) -> i32 {
    let probe = CreateTopic {
        name: "ottla-default-partitions-probe".to_owned(),
        partition_count: None,
        replication_factor: Some(1),
        assignments: Vec::new(),
        configs: Default::default(),
    };
    client.preview_topic(probe).await.map_or(1, |topic| topic.partition_count.max(1))
}

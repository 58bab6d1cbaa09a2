//! The health of a partition's replicas, and the log directories that hold them.

use std::collections::BTreeMap;
use std::time::Duration;

use client::{Client, ConfigResource, LogDir, Metadata, Partition};
use env::Env;
use futures::future::join_all;
use model::NodeId;
use serde::Serialize;

use crate::unread::{Unread, within};

/// The log directories of each active broker.
pub type LogDirs = BTreeMap<NodeId, Result<Vec<LogDir>, Unread>>;

/// A partition's health, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Health {
    /// All replicas are in the ISR.
    InSync,
    /// In sync by the metadata, but one of its brokers did not respond.
    Unknown,
    /// A replica is outside the ISR.
    UnderReplicated,
    /// Writes with `acks=all` fail.
    BelowMinIsr,
    /// The partition has no leader.
    Offline,
}

impl Health {
    /// The replicas that a reassignment is still adding do not count as out of sync.
    pub fn from_metadata(partition: &Partition, adding_count: usize, min_isr: Option<usize>) -> Self {
        if partition.leader == NodeId::NONE {
            Self::Offline
        } else if partition.isr.len() + adding_count >= partition.replicas.len() {
            Self::InSync
        } else if min_isr.is_some_and(|min_isr| partition.isr.len() < min_isr) {
            Self::BelowMinIsr
        } else {
            Self::UnderReplicated
        }
    }
}

/// Describes the log directories. Each broker has `limit` to respond.
pub async fn log_dirs<E: Env>(client: &Client<E>, metadata: &Metadata, limit: Duration) -> LogDirs {
    let for_broker = |id: NodeId| async move {
        let request = async {
            match client.describe_log_dirs(&[id]).await.pop() {
                Some((_, dirs)) => {
                    dirs.map_err(|error| Unread::from(error).needing("Describe on the cluster"))
                }
                None => Err(Unread::Failed("the broker's response is empty".to_owned())),
            }
        };
        (id, within(client, limit, request).await)
    };
    join_all(metadata.brokers.keys().copied().map(for_broker)).await.into_iter().collect()
}

/// `min.insync.replicas` of the topics that have a replica out of sync, as far as it can be described.
pub async fn min_isr<E: Env>(
    client: &Client<E>,
    metadata: &Metadata,
    limit: Duration,
) -> BTreeMap<String, usize> {
    let resources: Vec<ConfigResource> = (metadata.topics.values())
        .filter(|topic| {
            topic.partitions.iter().any(|partition| partition.isr.len() < partition.replicas.len())
        })
        .map(|topic| ConfigResource::topic(&topic.name))
        .collect();
    let keys = ["min.insync.replicas".to_owned()];
    let request = client.describe_configs(&resources, Some(&keys), /* with_documentation */ false);
    let described = env::timeout(client.env(), limit, Box::pin(request)).await.unwrap_or_default();

    described
        .into_iter()
        .filter_map(|(topic, entries)| {
            Some((topic.name, entries.ok()?.first()?.value.as_ref()?.parse().ok()?))
        })
        .collect()
}

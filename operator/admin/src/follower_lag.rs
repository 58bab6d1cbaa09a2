//! Why replicas are outside their ISRs, as their brokers explain it.

use std::collections::BTreeSet;
use std::time::Duration;

use client::{Client, FollowerLag, Metadata};
use env::Env;
use futures::future::join_all;
use model::NodeId;

const TIME_MAX: Duration = Duration::from_secs(2);

/// The explanations of the live brokers that have such a replica, failures first. A broker gives none if it does not
/// respond, is not Ottla, or denies the user Describe on the cluster; so an empty list does not mean that all is in sync.
pub async fn read<E: Env>(client: &Client<E>, metadata: &Metadata) -> Vec<FollowerLag> {
    let partitions = metadata.topics.values().flat_map(|topic| &topic.partitions);
    let behind: BTreeSet<NodeId> = partitions
        .flat_map(|partition| partition.replicas.iter().filter(|id| !partition.isr.contains(id)))
        .filter(|id| metadata.brokers.contains_key(id))
        .copied()
        .collect();

    let describe = |id| env::timeout(client.env(), TIME_MAX, client.describe_follower_lag(id));
    let responses = join_all(behind.into_iter().map(describe)).await;
    let mut lags: Vec<FollowerLag> =
        responses.into_iter().filter_map(|response| response?.ok()).flatten().collect();
    lags.sort_by_key(|lag| !lag.is_failing);
    lags
}

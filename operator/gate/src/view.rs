//! The part of a cluster's state that decides whether nodes may stop.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use client::{Client, ClientError, ConfigResource, Quorum, QuorumReplica};
use env::Env;
use model::{NodeId, TimestampMs, TopicPartition};

use crate::Stop;

const MIN_ISR_KEY: &str = "min.insync.replicas";

/// A controller counts as caught up if it was at the end of the metadata log this recently. The value is Kafka's default
/// for `controller.quorum.fetch.timeout.ms`.
const CAUGHT_UP_WITHIN: Duration = Duration::from_secs(2);

/// A partition with a replica on one of the nodes that are to stop.
#[derive(Clone, Debug)]
pub(crate) struct Partition {
    pub(crate) topic_partition: TopicPartition,
    pub(crate) replicas: BTreeSet<NodeId>,
    pub(crate) in_sync: BTreeSet<NodeId>,
    /// The topic's `min.insync.replicas`.
    pub(crate) needed: usize,
}

impl Partition {
    /// Whether the partition has enough replicas to stay writable without one of them.
    pub(crate) fn has_spare_replica(&self) -> bool {
        self.replicas.len() > self.needed
    }
}

/// The affected partitions and the quorum, as the brokers report them.
#[derive(Clone, Debug, Default)]
pub(crate) struct View {
    pub(crate) partitions: Vec<Partition>,
    /// The voters, and whether each has caught up.
    pub(crate) voters: BTreeMap<NodeId, bool>,
}

impl View {
    /// Reads the partitions of the nodes in `stop`, and the quorum.
    pub(crate) async fn read<E: Env>(client: &Client<E>, stop: &Stop) -> Result<View, ClientError> {
        let partitions =
            if stop.includes_brokers { partitions(client, &stop.nodes).await? } else { Vec::new() };
        Ok(View { partitions, voters: voters(client).await? })
    }
}

/// The voters, and whether each has caught up.
pub(crate) async fn voters<E: Env>(client: &Client<E>) -> Result<BTreeMap<NodeId, bool>, ClientError> {
    let quorum = client.describe_quorum().await?;
    let is_caught_up = is_caught_up(&quorum);
    Ok(quorum.voters.iter().map(|voter| (voter.id, is_caught_up(voter))).collect())
}

/// Returns a predicate: whether a replica of the metadata log was recently at the log's end.
pub(crate) fn is_caught_up(quorum: &Quorum) -> impl Fn(&QuorumReplica) -> bool + use<> {
    let leader = quorum.leader;
    let leader_replica = quorum.voters.iter().find(|voter| voter.id == leader);
    // The leader's own entry serves as the current time. All of these times are from the leader's
    // clock, which may differ from this machine's.
    let now_ms = leader_replica.map_or(TimestampMs::NONE, |voter| voter.last_caught_up).0;
    move |replica| {
        let behind_ms = now_ms.saturating_sub(replica.last_caught_up.0);
        replica.id == leader || u128::try_from(behind_ms).is_ok_and(|ms| ms <= CAUGHT_UP_WITHIN.as_millis())
    }
}

/// The partitions with a replica on one of `nodes`.
pub(crate) async fn partitions<E: Env>(
    client: &Client<E>,
    nodes: &BTreeSet<NodeId>,
) -> Result<Vec<Partition>, ClientError> {
    let metadata = client.all_topics().await?;
    let affected = metadata.topics.iter().filter(|(_, topic)| {
        topic.partitions.iter().any(|partition| partition.replicas.iter().any(|id| nodes.contains(id)))
    });
    let affected: BTreeMap<&String, _> = affected.collect();
    let resources: Vec<ConfigResource> = affected.keys().map(|name| ConfigResource::topic(*name)).collect();

    let mut partitions = Vec::new();
    for (resource, entries) in client
        .describe_configs(&resources, Some(&[MIN_ISR_KEY.to_owned()]), /* with_documentation */ false)
        .await
    {
        let value =
            entries?.into_iter().find(|entry| entry.name == MIN_ISR_KEY).and_then(|entry| entry.value);
        let needed = value.and_then(|value| value.parse().ok()).ok_or_else(|| {
            ClientError::NotAvailable(format!("no broker reported {MIN_ISR_KEY} of {resource}"))
        })?;
        let Some((name, topic)) = affected.get_key_value(&resource.name) else { continue };

        // A partition without a leader is already unavailable.
        let led = topic.partitions.iter().filter(|partition| partition.leader != NodeId::NONE);
        let all = led.map(|partition| Partition {
            topic_partition: TopicPartition::new((*name).clone(), partition.index),
            replicas: partition.replicas.iter().copied().collect(),
            in_sync: partition.isr.iter().copied().collect(),
            needed,
        });
        partitions.extend(all.filter(|partition| !partition.replicas.is_disjoint(nodes)));
    }
    Ok(partitions)
}

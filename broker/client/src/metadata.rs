//! The client's cached cluster metadata: brokers, topics, partitions and their leaders. It is immutable and replaced as a
//! whole, and may be stale at any time.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use model::{ErrorCode, Instant, LeaderEpoch, NodeId, PartitionIndex, Uuid};
use wire::metadata_response::{MetadataResponse, MetadataResponseTopic};

use crate::ClientConfig;

/// A broker's address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Broker {
    /// Its id.
    pub id: NodeId,
    /// Its advertised host.
    pub host: String,
    /// Its advertised port.
    pub port: u16,
    /// Its rack, if it has one.
    pub rack: Option<String>,
}

/// A topic with its partitions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Topic {
    /// Its name.
    pub name: String,
    /// Its id; zero if the broker is too old to report it.
    pub id: Uuid,
    /// Whether it is an internal topic, such as `__consumer_offsets`.
    pub is_internal: bool,
    /// Its partitions in index order, without gaps.
    pub partitions: Vec<Partition>,
    /// When this metadata was requested.
    pub fetched_at: Instant,
    /// Since when every response has had a lower leader epoch than the cached one for some partition.
    has_lower_epochs_since: Option<Instant>,
}

/// A partition of a topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Partition {
    /// Its index.
    pub index: PartitionIndex,
    /// Its leader; [`NodeId::NONE`] when it has none.
    pub leader: NodeId,
    /// The leader's epoch.
    pub leader_epoch: LeaderEpoch,
    /// Assigned replicas, the preferred leader first.
    pub replicas: Vec<NodeId>,
    /// The in-sync replicas.
    pub isr: Vec<NodeId>,
    /// Replicas that are offline.
    pub offline: Vec<NodeId>,
}

/// A snapshot of the cluster's metadata.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Metadata {
    /// The cluster's id.
    pub cluster_id: Option<String>,
    /// The broker that controller requests are sent to; with KRaft, any live broker, which forwards them.
    pub controller_id: Option<NodeId>,
    /// The brokers that are alive.
    pub brokers: BTreeMap<NodeId, Broker>,
    /// The topics fetched so far.
    pub topics: BTreeMap<String, Arc<Topic>>,
}

impl Metadata {
    /// The leader of a partition and its epoch; `None` when the topic, the partition or its leader is not known.
    pub fn leader(&self, topic: &str, partition: PartitionIndex) -> Option<(NodeId, LeaderEpoch)> {
        let partition = self.topics.get(topic)?.partition(partition)?;
        (partition.leader != NodeId::NONE).then_some((partition.leader, partition.leader_epoch))
    }

    /// This metadata with a response merged in. The brokers are replaced, and the response's topics are updated, or
    /// removed if they have an error. `complete` means that the response has all topics. Only the most recently
    /// fetched topics are kept.
    pub(crate) fn merged(
        &self,
        response: MetadataResponse,
        complete: bool,
        config: &ClientConfig,
        now: Instant,
    ) -> Metadata {
        let brokers = response.brokers.into_iter().filter_map(|broker| {
            let id = NodeId(broker.node_id);
            let port = u16::try_from(broker.port).ok()?;
            Some((id, Broker { id, host: broker.host, port, rack: broker.rack }))
        });
        let mut topics = if complete { BTreeMap::new() } else { self.topics.clone() };
        for topic in response.topics {
            let Some(name) = topic.name.clone() else { continue };
            match ErrorCode::from_code(topic.error_code) {
                ErrorCode::None | ErrorCode::LeaderNotAvailable => {
                    let mut topic = Topic::from_response(name.clone(), topic, now);
                    if let Some(known) = self.topics.get(&name) {
                        topic.keep_newer_leaders(known, config.lower_epochs_after);
                    }
                    topics.insert(name, Arc::new(topic));
                }
                _ => {
                    topics.remove(&name);
                }
            }
        }

        while topics.len() > config.metadata_topics_max {
            let oldest =
                topics.iter().min_by_key(|(_, topic)| topic.fetched_at).map(|(name, _)| name.clone());
            if let Some(name) = oldest {
                topics.remove(&name);
            }
        }

        Metadata {
            cluster_id: response.cluster_id.or_else(|| self.cluster_id.clone()),
            controller_id: (response.controller_id >= 0).then_some(NodeId(response.controller_id)),
            brokers: brokers.collect(),
            topics,
        }
    }

    /// This metadata with a new leader for a partition; `None` if the epoch is not newer or the leader is unknown.
    pub(crate) fn with_leader(
        &self,
        topic: &str,
        partition: PartitionIndex,
        leader: NodeId,
        epoch: LeaderEpoch,
    ) -> Option<Metadata> {
        let known = self.topics.get(topic)?.partition(partition)?;
        let is_newer = known.leader_epoch < epoch && self.brokers.contains_key(&leader);
        is_newer
            .then(|| self.with_partition(topic, Partition { leader, leader_epoch: epoch, ..known.clone() }))
    }

    /// This metadata without a leader for a partition; `None` if it already has none.
    pub(crate) fn without_leader(&self, topic: &str, partition: PartitionIndex) -> Option<Metadata> {
        let known = self.topics.get(topic)?.partition(partition)?;
        let is_known = known.leader != NodeId::NONE;
        is_known.then(|| self.with_partition(topic, Partition { leader: NodeId::NONE, ..known.clone() }))
    }

    fn with_partition(&self, topic: &str, partition: Partition) -> Metadata {
        let mut metadata = self.clone();
        if let Some(topic) = metadata.topics.get_mut(topic)
            && let Some(place) = Arc::make_mut(topic).partitions.get_mut(partition.index.0 as usize)
        {
            *place = partition;
        }
        metadata
    }
}

impl Topic {
    /// One of its partitions.
    pub fn partition(&self, index: PartitionIndex) -> Option<&Partition> {
        self.partitions.get(usize::try_from(index.0).ok()?)
    }

    /// Keeps the cached state of partitions that have a newer leader epoch than this response. A broker that was
    /// partitioned from the cluster may still report itself as leader, and lack records that consumers have read
    /// (KIP-320).
    fn keep_newer_leaders(&mut self, known: &Topic, limit: Duration) {
        let since = known.has_lower_epochs_since.unwrap_or(self.fetched_at);
        if known.id != self.id || self.fetched_at.saturating_since(since) >= limit {
            return;
        }
        for (partition, known) in self.partitions.iter_mut().zip(&known.partitions) {
            if known.leader_epoch > partition.leader_epoch {
                *partition = known.clone();
                self.has_lower_epochs_since = Some(since);
            }
        }
    }

    fn from_response(name: String, topic: MetadataResponseTopic, fetched_at: Instant) -> Topic {
        let nodes = |ids: Vec<i32>| ids.into_iter().map(NodeId).collect();
        let mut partitions: Vec<Partition> = topic
            .partitions
            .into_iter()
            .map(|partition| Partition {
                index: PartitionIndex(partition.partition_index),
                leader: NodeId(partition.leader_id),
                leader_epoch: LeaderEpoch(partition.leader_epoch),
                replicas: nodes(partition.replica_nodes),
                isr: nodes(partition.isr_nodes),
                offline: nodes(partition.offline_replicas),
            })
            .collect();
        partitions.sort_by_key(|partition| partition.index);

        // Partitions are looked up by position, so those after a gap in the indexes cannot be used.
        let contiguous =
            partitions.iter().enumerate().take_while(|(index, p)| p.index.0 as usize == *index).count();
        partitions.truncate(contiguous);
        Topic {
            name,
            id: topic.topic_id,
            is_internal: topic.is_internal,
            partitions,
            fetched_at,
            has_lower_epochs_since: None,
        }
    }
}

#[cfg(test)]
mod tests {
    use wire::metadata_response::MetadataResponsePartition;

    use super::*;

    /// A Metadata response for a topic with one partition.
    fn response(topic_id: Uuid, leader: i32, epoch: i32) -> MetadataResponse {
        let partition =
            MetadataResponsePartition { leader_id: leader, leader_epoch: epoch, ..Default::default() };
        let topic = MetadataResponseTopic {
            name: Some("t".to_owned()),
            topic_id,
            partitions: vec![partition],
            ..Default::default()
        };
        MetadataResponse { topics: vec![topic], ..Default::default() }
    }

    #[test]
    fn a_lasting_lower_epoch_is_accepted_on_request() {
        let config = ClientConfig { lower_epochs_after: Duration::from_secs(10), ..ClientConfig::default() };
        let mut known = Metadata::default();
        for (seconds, reported, expected) in
            [(0, 5, 5), (20, 4, 5), (25, 5, 5), (31, 4, 5), (40, 4, 5), (41, 4, 4)]
        {
            let now = Instant::default() + Duration::from_secs(seconds);
            known =
                known.merged(response(Uuid([1; 16]), 1, reported), /* complete */ false, &config, now);
            assert_eq!(
                known.leader("t", PartitionIndex(0)).unwrap().1,
                LeaderEpoch(expected),
                "at {seconds} s"
            );
        }
    }

    #[test]
    fn a_stale_leader_epoch_is_ignored() {
        let leader_after = |responses: &[MetadataResponse]| {
            let merge = |known: Metadata, response: &MetadataResponse| {
                known.merged(
                    response.clone(),
                    /* complete */ false,
                    &ClientConfig::default(),
                    Instant::default(),
                )
            };
            responses.iter().fold(Metadata::default(), merge).leader("t", PartitionIndex(0)).unwrap()
        };

        let topic = Uuid([1; 16]);
        let other = Uuid([2; 16]);
        assert_eq!(
            leader_after(&[response(topic, 1, 5), response(topic, 2, 4)]),
            (NodeId(1), LeaderEpoch(5))
        );
        assert_eq!(
            leader_after(&[response(topic, 1, 5), response(topic, 2, 6)]),
            (NodeId(2), LeaderEpoch(6))
        );
        assert_eq!(
            leader_after(&[response(topic, 1, 5), response(other, 2, 0)]),
            (NodeId(2), LeaderEpoch(0))
        );
    }
}

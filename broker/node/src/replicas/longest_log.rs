//! Finds the longest log after all replicas that had every committed record have crashed.
//!
//! Each of them may have lost its last records, but if any still has them all, the longest does. The controller elects
//! one of them as *recovering*. That replica serves no requests until it has the log end offsets of all the others. If its
//! own log is the longest, it reports that it has recovered. Otherwise it hands the leadership to the longest, which
//! repeats the comparison. See `docs/decisions/0013-the-longest-log-leads.md`.
//!
//! With `ottla.durability=fsync` it need not wait for all: a majority of its last ISR will do, if they have
//! [proofs](super::fsync_proofs) that they have lost nothing.
//!
//! The same task also reports the end of a [recovery from the bucket](super::remote_recovery), with the same request.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use client::ClientError;
use controller::decide_alter_partition;
use env::Env;
use futures::future::join_all;
use image::{LEADER_RECOVERED, LEADER_RECOVERING, MetadataImage, PartitionRegistration, TopicImage};
use model::{ErrorCode, LeaderEpoch, NodeId, Offset, PartitionIndex, TopicPartition};
use replication::ProvenEnd;
use storage::LogAccess;
use tokio::sync::Notify;
use wire::alter_partition_request::{BrokerState, PartitionData, TopicData};
use wire::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use wire::{AlterPartitionRequest, ListOffsetsRequest, ListOffsetsResponse};

use super::fsync_proofs::FsyncProofs;
use super::peers::connect;
use super::remote_recovery::RemoteRecovery;
use super::{ANY_REPLICA, LATEST, Logs, PROVEN_END, Partition};
use crate::context::{NodeContext, PeerFailures};
use crate::logs::LogOwner;
use crate::raft::{ControllerChannel, MetadataCache};

/// The timeout of a request for another broker's log end offsets.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);
const RETRY_BACKOFF: Duration = Duration::from_millis(100);
/// How often to warn about partitions that are still waiting.
const WARNING_INTERVAL: Duration = Duration::from_secs(10);

/// What one broker has reported about the ends of its logs.
struct LogEnds {
    offsets: BTreeMap<TopicPartition, Offset>,
    /// Only of the replicas that have a proof.
    proven: BTreeMap<TopicPartition, ProvenEnd>,
}

/// Compares the log ends of the partitions for which the controller has chosen this broker.
pub(super) struct LogComparison<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    logs: Arc<Logs<E>>,
    remote_recovery: Option<Arc<RemoteRecovery<E>>>,
    proofs: Arc<FsyncProofs<E>>,
    controller: Arc<ControllerChannel<E>>,
    /// Notified when a partition waits for a comparison.
    pub(super) due: Notify,
    failures: PeerFailures,
}

impl<E: Env> LogComparison<E> {
    pub(super) fn new(
        node: &Arc<NodeContext<E>>,
        metadata: &Arc<MetadataCache>,
        logs: &Arc<Logs<E>>,
        remote_recovery: Option<Arc<RemoteRecovery<E>>>,
        proofs: &Arc<FsyncProofs<E>>,
        controller: &Arc<ControllerChannel<E>>,
    ) -> Self {
        Self {
            node: Arc::clone(node),
            metadata: Arc::clone(metadata),
            logs: Arc::clone(logs),
            remote_recovery,
            proofs: Arc::clone(proofs),
            controller: Arc::clone(controller),
            due: Notify::new(),
            failures: PeerFailures::new("log-comparison"),
        }
    }

    /// Runs until the node stops.
    pub(super) async fn run(self: Arc<Self>) {
        loop {
            self.due.notified().await;
            self.repeat_until_done().await;
        }
    }

    /// Repeats the comparison until the metadata shows that no partition needs it.
    async fn repeat_until_done(&self) {
        let env = &self.node.env;
        let mut next_warning = env.now() + WARNING_INTERVAL;

        loop {
            let others = self.compare_logs().await;
            if others.is_empty() && !self.has_unreported_recovery() {
                return;
            }

            if env.now() >= next_warning && !others.is_empty() {
                next_warning = env.now() + WARNING_INTERVAL;
                let brokers = Vec::from_iter(others.iter().map(NodeId::to_string)).join(",");
                tracing::warn!(%brokers,
                    "partitions are offline after all their replicas crashed; waiting for these brokers to report their log end \
                    offsets, for the controller, or for the bucket. Start the brokers, or run an unclean leader election, which may lose records");
            }
            env.sleep(RETRY_BACKOFF).await;
        }
    }

    /// Reports the longest log to the controller, for each partition whose replicas have all responded. The result
    /// arrives with the metadata. Returns the brokers that were queried.
    async fn compare_logs(&self) -> BTreeSet<NodeId> {
        let image = self.metadata.image();
        let others = self.brokers_to_query(&image);
        let ends = self.query_all(&image, &others).await;

        let topics = self.proposals(&image, &ends);
        if !topics.is_empty() {
            self.send_proposals(topics).await;
        }
        others
    }

    fn brokers_to_query(&self, image: &MetadataImage) -> BTreeSet<NodeId> {
        let mut brokers = BTreeSet::new();
        for (topic, index, registration) in image.topics.partitions() {
            if self.must_compare(registration) {
                brokers.extend(registration.last_known_elr.iter().copied());
                brokers.extend(self.witnesses(topic, index));
            }
        }
        brokers
    }

    /// The other members of this replica's last ISR; none unless it has a proof.
    fn witnesses(&self, topic: &TopicImage, index: PartitionIndex) -> Vec<NodeId> {
        let partition = self.logs.table.by_id(topic.id, index.0);
        partition.map(|partition| self.witnesses_of(&partition)).unwrap_or_default()
    }

    fn witnesses_of(&self, partition: &Partition<E>) -> Vec<NodeId> {
        let mut isr = self.proofs.last_isr(partition).unwrap_or_default();
        isr.retain(|id| *id != self.node.config.node_id);
        isr
    }

    /// The log end offsets of those brokers that respond.
    async fn query_all(
        &self,
        image: &MetadataImage,
        brokers: &BTreeSet<NodeId>,
    ) -> BTreeMap<NodeId, LogEnds> {
        let results = join_all(brokers.iter().map(|broker| self.query(image, *broker))).await;

        let mut ends_by_broker = BTreeMap::new();
        for (&broker, result) in brokers.iter().zip(results) {
            self.failures.record(broker, &result, self.node.env.now());
            match result {
                Ok(ends) => {
                    ends_by_broker.insert(broker, ends);
                }
                Err(error) => {
                    tracing::debug!(broker = broker.0, %error, "failed to get a broker's log end offsets");
                }
            }
        }
        ends_by_broker
    }

    /// Another broker's log end offsets for the partitions under comparison that it has open.
    async fn query(&self, image: &MetadataImage, broker: NodeId) -> Result<LogEnds, ClientError> {
        let for_ends = self.list_offsets_request(image, LATEST, |_, _, registration| {
            registration.last_known_elr.contains(&broker)
        });
        let for_proofs = self.list_offsets_request(image, PROVEN_END, |topic, index, _| {
            self.witnesses(topic, index).contains(&broker)
        });
        let send = async {
            let connection = connect(&self.node, &self.metadata, broker).await?;
            let ask = async |request: &ListOffsetsRequest| {
                if request.topics.is_empty() {
                    return Ok(BTreeMap::new());
                }
                connection.request(request, REQUEST_TIMEOUT).await.map(|response| log_ends(&response))
            };

            let offsets =
                ask(&for_ends).await?.into_iter().map(|(partition, end)| (partition, end.offset)).collect();
            Ok(LogEnds { offsets, proven: ask(&for_proofs).await? })
        };

        match env::timeout(&self.node.env, REQUEST_TIMEOUT, send).await {
            Some(ends) => ends,
            None => Err(ClientError::NotAvailable("the request timed out".to_owned())),
        }
    }

    /// A request for those partitions under comparison that `is_wanted` selects.
    fn list_offsets_request(
        &self,
        image: &MetadataImage,
        timestamp: i64,
        is_wanted: impl Fn(&TopicImage, PartitionIndex, &PartitionRegistration) -> bool,
    ) -> ListOffsetsRequest {
        let mut topics = Vec::new();
        for topic in image.topics.by_id.values() {
            let mut partitions = Vec::new();
            for (index, registration) in topic.partitions.iter() {
                if self.must_compare(registration) && is_wanted(topic, *index, registration) {
                    partitions.push(ListOffsetsPartition {
                        partition_index: index.0,
                        timestamp,
                        ..ListOffsetsPartition::default()
                    });
                }
            }

            if !partitions.is_empty() {
                topics.push(ListOffsetsTopic { name: topic.name.to_string(), partitions });
            }
        }
        ListOffsetsRequest { replica_id: ANY_REPLICA, topics, ..ListOffsetsRequest::default() }
    }

    /// The proposals for all partitions that wait and can be decided.
    fn proposals(&self, image: &MetadataImage, ends: &BTreeMap<NodeId, LogEnds>) -> Vec<TopicData> {
        let mut topics = Vec::new();
        for topic in image.topics.by_id.values() {
            let mut partitions = Vec::new();
            for (&index, registration) in topic.partitions.iter() {
                let is_waiting = self.must_compare(registration)
                    || self.has_recovered_from_bucket(topic, index, registration);
                if is_waiting && let Some(partition) = self.logs.table.by_id(topic.id, index.0) {
                    partitions.extend(self.propose_longest(image, &partition, registration, ends));
                }
            }

            if !partitions.is_empty() {
                topics.push(TopicData { topic_id: topic.id, partitions });
            }
        }
        topics
    }

    /// Proposes the replica with the longest log as the only one in the ISR. `None` if the partition must wait.
    fn propose_longest(
        &self,
        image: &MetadataImage,
        partition: &Arc<Partition<E>>,
        registration: &PartitionRegistration,
        ends: &BTreeMap<NodeId, LogEnds>,
    ) -> Option<PartitionData> {
        let own_id = self.node.config.node_id;
        let own_end = partition.with(|log| log.log_end_offset());
        let other_ends = registration.last_known_elr.iter().map(|broker| {
            let end = ends.get(broker).and_then(|ends| ends.offsets.get(&partition.topic_partition));
            (*broker, end.copied())
        });
        let (leader, end) = replication::longest_log((own_id, own_end), other_ends)
            .or_else(|| self.longest_proven(image, partition, ends))?;

        // Compare with the bucket first. Once the controller has the result, nothing shows that records may be lost.
        if leader == own_id
            && let Some(recovery) = &self.remote_recovery
            && recovery.poll_recovered(image, partition, registration).is_pending()
        {
            return None;
        }

        if registration.is_comparing_logs() {
            tracing::info!(partition = %partition.topic_partition, broker = leader.0, %end,
                "found the longest log after all replicas crashed");
        }

        let broker_epoch = image.cluster.brokers.get(&leader)?.epoch.0;
        Some(PartitionData {
            partition_index: partition.topic_partition.partition.0,
            leader_epoch: registration.leader_epoch.0,
            new_isr_with_epochs: vec![BrokerState { broker_id: leader.0, broker_epoch }],
            // Another broker repeats the comparison, because it may have crashed again by then.
            leader_recovery_state: if leader == own_id { LEADER_RECOVERED } else { LEADER_RECOVERING },
            partition_epoch: registration.partition_epoch,
            ..PartitionData::default()
        })
    }

    /// The longest log among a majority of the last ISR, if those replicas have proofs.
    fn longest_proven(
        &self,
        image: &MetadataImage,
        partition: &Partition<E>,
        ends: &BTreeMap<NodeId, LogEnds>,
    ) -> Option<(NodeId, Offset)> {
        let own = (self.node.config.node_id, self.proofs.proven_end(partition)?);
        let others = Vec::from_iter(self.witnesses_of(partition).into_iter().map(|broker| {
            // The controller would refuse a handover to a broker that is fenced.
            let is_active = image.cluster.brokers.get(&broker).is_some_and(|it| it.is_active());
            let end = ends.get(&broker).and_then(|ends| ends.proven.get(&partition.topic_partition));
            (broker, end.copied().filter(|_| is_active))
        }));
        replication::longest_proven_log(own, &others)
    }

    async fn send_proposals(&self, topics: Vec<TopicData>) {
        let request = AlterPartitionRequest {
            broker_id: self.node.config.node_id.0,
            broker_epoch: self.node.epoch().0,
            topics,
        };

        let response = self.controller.request(&request, |context| decide_alter_partition(context, &request));
        if let Err(error) = response.await {
            tracing::debug!(%error, "failed to report the longest logs to the controller");
        }
    }

    fn must_compare(&self, registration: &PartitionRegistration) -> bool {
        registration.leader == self.node.config.node_id && registration.is_comparing_logs()
    }

    fn has_unreported_recovery(&self) -> bool {
        let image = self.metadata.image();
        let mut partitions = image.topics.partitions();
        partitions
            .any(|(topic, index, registration)| self.has_recovered_from_bucket(topic, index, registration))
    }

    /// Whether this broker leads a partition with records in the bucket, which the metadata still shows as recovering.
    /// Until that is reported, each restart would wait for the bucket, and a restore could not end.
    fn has_recovered_from_bucket(
        &self,
        topic: &TopicImage,
        index: PartitionIndex,
        registration: &PartitionRegistration,
    ) -> bool {
        if registration.leader_recovery_state != LEADER_RECOVERING {
            return false;
        }
        let Some(partition) = self.logs.table.by_id(topic.id, index.0) else { return false };
        if partition.leader_epoch() != Some(registration.leader_epoch) {
            return false;
        }

        let is_being_restored = self.metadata.is_hidden(topic.id);
        is_being_restored || partition.try_with(|log| log.config().is_in_bucket()).unwrap_or(false)
    }
}

fn log_ends(response: &ListOffsetsResponse) -> BTreeMap<TopicPartition, ProvenEnd> {
    let mut ends = BTreeMap::new();
    for topic in &response.topics {
        for result in topic.partitions.iter().filter(|result| result.error_code == ErrorCode::None.code()) {
            let partition = TopicPartition::new(&*topic.name, PartitionIndex(result.partition_index));
            ends.insert(
                partition,
                ProvenEnd { epoch: LeaderEpoch(result.leader_epoch), offset: Offset(result.offset) },
            );
        }
    }
    ends
}

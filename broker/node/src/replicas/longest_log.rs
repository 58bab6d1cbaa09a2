//! All replicas that had every committed record of a partition have crashed, and some may have lost the last ones. Whom the
//! controller has chosen of them serves nobody before it has asked the others where their logs end; the longest one leads
//! (`docs/decisions/0013-the-longest-log-leads.md`).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use client::ClientError;
use controller::decide_alter_partition;
use env::Env;
use futures::future::join_all;
use image::{LEADER_RECOVERED, LEADER_RECOVERING, MetadataImage, PartitionRegistration, TopicImage};
use model::{NodeId, Offset, PartitionIndex, TopicPartition};
use storage::LogAccess;
use tokio::sync::Notify;
use wire::alter_partition_request::{BrokerState, PartitionData, TopicData};
use wire::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use wire::{AlterPartitionRequest, ListOffsetsRequest};

use super::peers::connect;
use super::{ANY_REPLICA, LATEST, Logs};
use crate::context::NodeContext;
use crate::raft::{ControllerChannel, MetadataCache};

/// How long another broker may take to say where its logs end, and the pause before it is asked again.
const ANSWER_LIMIT: Duration = Duration::from_secs(2);
const RETRY: Duration = Duration::from_millis(100);
/// How often it is said that partitions wait.
const WARNING_INTERVAL: Duration = Duration::from_secs(10);

/// Where the logs of one broker end.
type Ends = BTreeMap<TopicPartition, Offset>;

/// Compares the log ends of the partitions for which the controller has chosen this broker.
pub(super) struct LogComparison<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    logs: Arc<Logs<E>>,
    controller: Arc<ControllerChannel<E>>,
    /// Notified when a partition waits for a comparison.
    pub(super) due: Notify,
}

impl<E: Env> LogComparison<E> {
    pub(super) fn new(
        node: &Arc<NodeContext<E>>,
        metadata: &Arc<MetadataCache>,
        logs: &Arc<Logs<E>>,
        controller: &Arc<ControllerChannel<E>>,
    ) -> Self {
        Self {
            node: Arc::clone(node),
            metadata: Arc::clone(metadata),
            logs: Arc::clone(logs),
            controller: Arc::clone(controller),
            due: Notify::new(),
        }
    }

    /// Goes on until the node ends.
    pub(super) async fn run(self: Arc<Self>) {
        loop {
            self.due.notified().await;
            let mut warn_at = self.node.env.now() + WARNING_INTERVAL;
            loop {
                let others = self.compare_logs().await;
                if others.is_empty() {
                    break;
                }
                if self.node.env.now() >= warn_at {
                    warn_at = self.node.env.now() + WARNING_INTERVAL;
                    tracing::warn!(brokers = ?others,
                        "partitions whose replicas have all crashed wait for these brokers to say where their logs end, or \
                         for the controller. An unclean election ends that, and may lose records");
                }
                self.node.env.sleep(RETRY).await;
            }
        }
    }

    /// Tells the controller who has the longest log, of each partition where all have answered; what becomes of it comes with
    /// the metadata. Returns who was asked.
    async fn compare_logs(self: &Arc<Self>) -> BTreeSet<NodeId> {
        let (image, own_id) = (self.metadata.image(), self.node.config.node_id);
        let others: BTreeSet<NodeId> = (image.topics.partitions())
            .filter(|(.., partition)| self.compares(partition))
            .flat_map(|(.., partition)| partition.last_known_elr.iter().copied())
            .collect();
        let answers = join_all(others.iter().map(|other| self.log_ends(&image, *other))).await;
        let mut ends: BTreeMap<NodeId, Ends> = BTreeMap::new();
        for (other, answer) in others.iter().zip(answers) {
            match answer {
                Ok(answer) => drop(ends.insert(*other, answer)),
                Err(error) => tracing::debug!(broker = other.0, %error, "ask where logs end"),
            }
        }
        let verdict = |topic: &TopicImage, index: PartitionIndex, partition: &PartitionRegistration| {
            let own = self.logs.table.by_id(topic.id, index.0)?;
            let end_of =
                |other: &NodeId| (*other, ends.get(other).and_then(|ends| ends.get(&own.at)).copied());
            let own_end = own.with(|log| log.log_end_offset());
            let (leader, end) =
                replication::longest_log((own_id, own_end), partition.last_known_elr.iter().map(end_of))?;
            tracing::info!(partition = %own.at, broker = leader.0, %end, "the longest log after a crash of all");
            let broker_epoch = image.cluster.brokers.get(&leader)?.epoch.0;
            Some(PartitionData {
                partition_index: index.0,
                leader_epoch: partition.leader_epoch.0,
                new_isr_with_epochs: vec![BrokerState { broker_id: leader.0, broker_epoch }],
                // Another one looks for itself: it may have crashed again by then.
                leader_recovery_state: if leader == own_id { LEADER_RECOVERED } else { LEADER_RECOVERING },
                partition_epoch: partition.partition_epoch,
                ..PartitionData::default()
            })
        };
        let topics = image.topics.by_id.values().map(|topic| {
            let waiting = topic.partitions.iter().filter(|(_, partition)| self.compares(partition));
            let partitions = waiting.filter_map(|(index, partition)| verdict(topic, *index, partition));
            TopicData { topic_id: topic.id, partitions: partitions.collect() }
        });
        let topics: Vec<TopicData> = topics.filter(|topic| !topic.partitions.is_empty()).collect();
        if !topics.is_empty() {
            let request =
                AlterPartitionRequest { broker_id: own_id.0, broker_epoch: self.node.epoch().0, topics };
            let asked =
                self.controller.request(&request, |context| decide_alter_partition(context, &request));
            if let Err(error) = asked.await {
                tracing::debug!(%error, "tell the controller of the longest logs");
            }
        }
        others
    }

    fn compares(&self, partition: &PartitionRegistration) -> bool {
        partition.leader == self.node.config.node_id && partition.is_comparing_logs()
    }

    /// Those that are to be compared, as far as another broker has them open.
    async fn log_ends(&self, image: &MetadataImage, other: NodeId) -> Result<Ends, ClientError> {
        let topics = image.topics.by_id.values().map(|topic| {
            let asked = (topic.partitions.iter())
                .filter(|(_, partition)| {
                    self.compares(partition) && partition.last_known_elr.contains(&other)
                })
                .map(|(index, _)| ListOffsetsPartition {
                    partition_index: index.0,
                    timestamp: LATEST,
                    ..ListOffsetsPartition::default()
                });
            ListOffsetsTopic { name: topic.name.to_string(), partitions: asked.collect() }
        });
        let topics = topics.filter(|topic| !topic.partitions.is_empty()).collect();
        let request = ListOffsetsRequest { replica_id: ANY_REPLICA, topics, ..ListOffsetsRequest::default() };
        let ask =
            async { connect(&self.node, &self.metadata, other).await?.request(&request, ANSWER_LIMIT).await };
        let response = env::timeout(&self.node.env, ANSWER_LIMIT, ask).await;
        let response = response.ok_or_else(|| ClientError::NotAvailable("no answer".to_owned()))??;
        let ends = response.topics.iter().flat_map(|topic| {
            let answers = topic.partitions.iter().filter(|answer| answer.error_code == 0);
            answers.map(|answer| {
                (
                    TopicPartition::new(&*topic.name, PartitionIndex(answer.partition_index)),
                    Offset(answer.offset),
                )
            })
        });
        Ok(ends.collect())
    }
}

//! Log comparison, after all replicas that had every committed record have crashed and may have lost their last records.
//! The replica that the controller elects serves no requests until it has the others' log end offsets; the longest log
//! leads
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
use super::remote_recovery::RemoteRecovery;
use super::{ANY_REPLICA, LATEST, Logs};
use crate::context::{NodeContext, PeerFailures};
use crate::logs::LogOwner;
use crate::raft::{ControllerChannel, MetadataCache};

/// The timeout of a request for another broker's log end offsets, and the backoff before a retry.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);
const RETRY_BACKOFF: Duration = Duration::from_millis(100);
/// How often to warn about partitions that are still waiting.
const WARNING_INTERVAL: Duration = Duration::from_secs(10);

/// The log end offsets of one broker.
type LogEnds = BTreeMap<TopicPartition, Offset>;

/// Compares the log ends of the partitions for which the controller has chosen this broker.
pub(super) struct LogComparison<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    logs: Arc<Logs<E>>,
    remote_recovery: Option<Arc<RemoteRecovery<E>>>,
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
        controller: &Arc<ControllerChannel<E>>,
    ) -> Self {
        Self {
            node: Arc::clone(node),
            metadata: Arc::clone(metadata),
            logs: Arc::clone(logs),
            remote_recovery,
            controller: Arc::clone(controller),
            due: Notify::new(),
            failures: PeerFailures::new("log-comparison"),
        }
    }

    /// Runs until the node stops.
    pub(super) async fn run(self: Arc<Self>) {
        loop {
            self.due.notified().await;
            let mut warn_at = self.node.env.now() + WARNING_INTERVAL;
            loop {
                let others = self.compare_logs().await;
                if others.is_empty()
                    && self
                        .metadata
                        .image()
                        .topics
                        .partitions()
                        .all(|(topic, index, it)| !self.has_read_bucket((topic, index, it)))
                {
                    break;
                }

                if self.node.env.now() >= warn_at && !others.is_empty() {
                    warn_at = self.node.env.now() + WARNING_INTERVAL;
                    tracing::warn!(brokers = ?others,
                        "partitions are offline after all their replicas crashed; waiting for these brokers to report their log end \
                        offsets, for the controller, or for the bucket. Start the brokers, or run an unclean leader election, which may lose records");
                }

                self.node.env.sleep(RETRY_BACKOFF).await;
            }
        }
    }

    /// Reports the longest log to the controller, for each partition whose replicas have all responded. The result
    /// arrives with the metadata. Returns the brokers that were queried.
    async fn compare_logs(self: &Arc<Self>) -> BTreeSet<NodeId> {
        let image = self.metadata.image();
        let own_id = self.node.config.node_id;
        let others: BTreeSet<NodeId> = (image.topics.partitions())
            .filter(|(.., partition)| self.must_compare(partition))
            .flat_map(|(.., partition)| partition.last_known_elr.iter().copied())
            .collect();
        let results = join_all(others.iter().map(|other| self.log_ends(&image, *other))).await;

        let mut ends: BTreeMap<NodeId, LogEnds> = BTreeMap::new();
        for (other, result) in others.iter().zip(results) {
            self.failures.record(*other, &result, self.node.env.now());
            match result {
                Ok(result) => drop(ends.insert(*other, result)),
                Err(error) => {
                    tracing::debug!(broker = other.0, %error, "failed to get a broker's log end offsets")
                }
            }
        }

        let elect_longest = |topic: &TopicImage, index: PartitionIndex, partition: &PartitionRegistration| {
            let own = self.logs.table.by_id(topic.id, index.0)?;
            let end_of = |other: &NodeId| {
                (*other, ends.get(other).and_then(|ends| ends.get(&own.topic_partition)).copied())
            };
            let own_end = own.with(|log| log.log_end_offset());
            let (leader, end) =
                replication::longest_log((own_id, own_end), partition.last_known_elr.iter().map(end_of))?;

            // Once the controller has the result, nothing shows that records may have been lost.
            if leader == own_id
                && self.remote_recovery.as_ref().is_some_and(|it| !it.allows(&image, &own, partition))
            {
                return None;
            }

            if partition.is_comparing_logs() {
                tracing::info!(partition = %own.topic_partition, broker = leader.0, %end, "found the longest log after all replicas crashed");
            }

            let broker_epoch = image.cluster.brokers.get(&leader)?.epoch.0;
            Some(PartitionData {
                partition_index: index.0,
                leader_epoch: partition.leader_epoch.0,
                new_isr_with_epochs: vec![BrokerState { broker_id: leader.0, broker_epoch }],
                // Another broker repeats the comparison, because it may have crashed again by then.
                leader_recovery_state: if leader == own_id { LEADER_RECOVERED } else { LEADER_RECOVERING },
                partition_epoch: partition.partition_epoch,
                ..PartitionData::default()
            })
        };

        let topics = image.topics.by_id.values().map(|topic| {
            let waiting = topic.partitions.iter().filter(|(index, partition)| {
                self.must_compare(partition) || self.has_read_bucket((topic, **index, partition))
            });
            let partitions = waiting.filter_map(|(index, partition)| elect_longest(topic, *index, partition));
            TopicData { topic_id: topic.id, partitions: partitions.collect() }
        });

        let topics: Vec<TopicData> = topics.filter(|topic| !topic.partitions.is_empty()).collect();
        if !topics.is_empty() {
            let request =
                AlterPartitionRequest { broker_id: own_id.0, broker_epoch: self.node.epoch().0, topics };
            let requested =
                self.controller.request(&request, |context| decide_alter_partition(context, &request));
            if let Err(error) = requested.await {
                tracing::debug!(%error, "failed to report the longest logs to the controller");
            }
        }
        others
    }

    /// Whether a partition serves here and still counts as recovering, so that each restart would wait for the bucket, or
    /// its restore could not end.
    fn has_read_bucket(
        &self,
        (topic, index, partition): (&TopicImage, PartitionIndex, &PartitionRegistration),
    ) -> bool {
        partition.leader_recovery_state == LEADER_RECOVERING
            && self.logs.table.by_id(topic.id, index.0).is_some_and(|own| {
                own.leader_epoch() == Some(partition.leader_epoch)
                    && (self.metadata.is_hidden(topic.id)
                        || own.try_with(|log| log.config().is_in_bucket()) == Some(true))
            })
    }

    fn must_compare(&self, partition: &PartitionRegistration) -> bool {
        partition.leader == self.node.config.node_id && partition.is_comparing_logs()
    }

    /// Another broker's log end offsets for the partitions under comparison that it has open.
    async fn log_ends(&self, image: &MetadataImage, other: NodeId) -> Result<LogEnds, ClientError> {
        let topics = image.topics.by_id.values().map(|topic| {
            let requested = (topic.partitions.iter())
                .filter(|(_, partition)| {
                    self.must_compare(partition) && partition.last_known_elr.contains(&other)
                })
                .map(|(index, _)| ListOffsetsPartition {
                    partition_index: index.0,
                    timestamp: LATEST,
                    ..ListOffsetsPartition::default()
                });
            ListOffsetsTopic { name: topic.name.to_string(), partitions: requested.collect() }
        });

        let topics = topics.filter(|topic| !topic.partitions.is_empty()).collect();
        let request = ListOffsetsRequest { replica_id: ANY_REPLICA, topics, ..ListOffsetsRequest::default() };
        let send = async {
            connect(&self.node, &self.metadata, other).await?.request(&request, REQUEST_TIMEOUT).await
        };
        let response = env::timeout(&self.node.env, REQUEST_TIMEOUT, send).await;
        let response =
            response.ok_or_else(|| ClientError::NotAvailable("the request timed out".to_owned()))??;
        let ends = response.topics.iter().flat_map(|topic| {
            let results = topic.partitions.iter().filter(|result| result.error_code == 0);
            results.map(|result| {
                (
                    TopicPartition::new(&*topic.name, PartitionIndex(result.partition_index)),
                    Offset(result.offset),
                )
            })
        });
        Ok(ends.collect())
    }
}

//! Keeps the ISRs of the partitions that this node leads as they should be: it asks the controller (AlterPartition).

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use controller::decide_alter_partition;
use env::Env;
use image::MetadataImage;
use model::{BrokerEpoch, ErrorCode, NodeId, Uuid};
use replication::LeaderView;
use tokio::sync::Notify;
use wire::alter_partition_request::{BrokerState, PartitionData, TopicData};
use wire::{AlterPartitionRequest, AlterPartitionResponse, alter_partition_response};

use super::{Logs, Partition};
use crate::context::NodeContext;
use crate::raft::{ControllerChannel, MetadataCache, RecordError};

/// How often ISRs are looked at.
const LOOK_INTERVAL: Duration = Duration::from_millis(500);

/// Sends the ISR changes of all partitions that this broker leads.
pub(super) struct IsrUpdater<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    logs: Arc<Logs<E>>,
    controller: Arc<ControllerChannel<E>>,
    /// Notified when a follower has caught up, so that it joins without delay.
    pub(super) due: Notify,
}

impl<E: Env> IsrUpdater<E> {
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
            env::timeout(&self.node.env, LOOK_INTERVAL, self.due.notified()).await;
            let changes = self.isr_changes();
            if changes.is_empty() {
                continue;
            }
            let answered = self.alter_partition(self.alter_partition_request(&changes)).await;
            // What was changed comes with the metadata; for the rest a new request is made.
            let answers = answered.iter().filter(|response| response.error_code == 0);
            let answers = answers.flat_map(|response| &response.topics).flat_map(|topic| {
                let of_partition = |answer: &alter_partition_response::PartitionData| {
                    let key = (topic.topic_id, answer.partition_index);
                    (key, (ErrorCode::from_code(answer.error_code), answer.partition_epoch))
                };
                topic.partitions.iter().map(of_partition)
            });
            let answers: HashMap<(Uuid, i32), (ErrorCode, i32)> = answers.collect();
            for Change { partition, partition_epoch, .. } in &changes {
                let answer = answers.get(&(partition.topic_id, partition.at.partition.0)).copied();
                let answer = match answer {
                    // Apache Kafka's controllers write nothing where the leader was alone and stays so.
                    Some((ErrorCode::None, epoch)) if epoch == *partition_epoch => {
                        partition.isr_not_changed(LeaderView::decided);
                        continue;
                    }
                    Some((ErrorCode::None, _)) => continue,
                    answer => answer.map(|(error, _)| error),
                };
                self.node.metrics.isr_updates_failed.add(1);
                tracing::debug!(partition = %partition.at, ?answer, "the controller did not change the ISR");
                // Other errors come from a controller that knows more, or less, than this leader.
                partition.isr_not_changed(match answer {
                    Some(ErrorCode::IneligibleReplica) => LeaderView::refused,
                    _ => LeaderView::unanswered,
                });
            }
        }
    }

    async fn alter_partition(
        self: &Arc<Self>,
        request: AlterPartitionRequest,
    ) -> Result<AlterPartitionResponse, RecordError> {
        if self.node.env.buggify(8) {
            // It is given up, and arrives all the same: at once, or behind later ones.
            self.alter_partition_late(request, 1 << (self.node.env.random_u64() % 12));
            return Err(RecordError::NotLeader);
        }
        let response =
            self.controller.request(&request, |context| decide_alter_partition(context, &request)).await?;
        let mut answers = response.topics.iter().flat_map(|topic| &topic.partitions);
        if self.node.env.buggify(2)
            && response.error_code == 0
            && answers.all(|answer| answer.error_code == 0)
        {
            // What was granted arrives once more.
            self.alter_partition_late(request, self.node.env.random_u64() % 16_000);
        }
        Ok(response)
    }

    fn alter_partition_late(self: &Arc<Self>, request: AlterPartitionRequest, delay_ms: u64) {
        let this = Arc::clone(self);
        self.node.spawn("alter-partition", async move {
            this.node.env.sleep(Duration::from_millis(delay_ms)).await;
            let _ =
                this.controller.request(&request, |context| decide_alter_partition(context, &request)).await;
        });
    }

    fn isr_changes(&self) -> Vec<Change<E>> {
        let (lag_max, now) = (self.node.config.cluster.replica_lag_max, self.node.env.now());
        let image = self.metadata.image();
        let all = self.logs.table.all().into_iter();
        let changes = all.filter_map(|partition| {
            let epoch = partition.leader_epoch()?;
            let (isr, partition_epoch) =
                partition.next_isr(lag_max, now, |node, epoch| may_join(&image, node, epoch))?;
            Some(Change { partition, leader_epoch: epoch.0, isr, partition_epoch })
        });
        changes.collect()
    }

    fn alter_partition_request(&self, changes: &[Change<E>]) -> AlterPartitionRequest {
        let state =
            |(id, epoch): &(NodeId, BrokerEpoch)| BrokerState { broker_id: id.0, broker_epoch: epoch.0 };
        let mut topics: Vec<TopicData> = Vec::new();
        for change in changes {
            let data = PartitionData {
                partition_index: change.partition.at.partition.0,
                leader_epoch: change.leader_epoch,
                new_isr_with_epochs: change.isr.iter().map(state).collect(),
                partition_epoch: change.partition_epoch,
                ..PartitionData::default()
            };
            let topic_id: Uuid = change.partition.topic_id;
            // Those of a topic come one after the other.
            match topics.last_mut() {
                Some(topic) if topic.topic_id == topic_id => topic.partitions.push(data),
                _ => topics.push(TopicData { topic_id, partitions: vec![data] }),
            }
        }
        AlterPartitionRequest {
            broker_id: self.node.config.node_id.0,
            broker_epoch: self.node.epoch().0,
            topics,
        }
    }
}

/// Whether the controller would take a broker's process into an ISR.
pub(super) fn may_join(image: &MetadataImage, node: NodeId, epoch: BrokerEpoch) -> bool {
    let broker = image.cluster.brokers.get(&node);
    broker.is_some_and(|broker| broker.is_active() && [broker.epoch, BrokerEpoch(-1)].contains(&epoch))
}

/// What an ISR should become.
struct Change<E: Env> {
    partition: Arc<Partition<E>>,
    leader_epoch: i32,
    isr: Vec<(NodeId, BrokerEpoch)>,
    partition_epoch: i32,
}

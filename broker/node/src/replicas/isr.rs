//! Shrinks and expands the ISRs of the partitions that this broker leads, with AlterPartition requests.

use std::collections::{BTreeMap, BTreeSet, HashMap};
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

use super::watch::{Changes, Interest};
use super::{Logs, Partition};
use crate::context::NodeContext;
use crate::logs::{LogOwner, PartitionKey};
use crate::raft::{ControllerChannel, MetadataCache, RecordError};

/// How often the ISRs are checked.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// Tells a leader what became of its request.
type ResponseCallback = Box<dyn Fn(&mut LeaderView) + Send>;
/// The outcomes for stalled partitions, which make no further request meanwhile.
type Undelivered<E> = BTreeMap<PartitionKey, (Arc<Partition<E>>, ResponseCallback)>;

/// Sends the ISR changes of all partitions that this broker leads.
pub(super) struct IsrUpdater<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    logs: Arc<Logs<E>>,
    controller: Arc<ControllerChannel<E>>,
    /// Notified when a follower has caught up, so that it joins without delay.
    pub(super) due: Notify,
    /// The partitions whose ISR is no longer settled, and those that this broker has begun to lead.
    pub(super) changes: Arc<Changes>,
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
            changes: Arc::default(),
        }
    }

    /// Runs until the node stops.
    pub(super) async fn run(self: Arc<Self>) {
        let mut unsettled = BTreeSet::new();
        let mut undelivered = Undelivered::new();
        loop {
            env::timeout(&self.node.env, CHECK_INTERVAL, self.due.notified()).await;
            undelivered.retain(|_, (partition, outcome)| !partition.isr_not_changed(&**outcome));
            let changes = self.isr_changes(&mut unsettled, &undelivered);
            if changes.is_empty() {
                continue;
            }

            let response = self.alter_partition(self.alter_partition_request(&changes)).await;
            // Accepted changes arrive with the metadata. The others are requested again.
            let results = response.iter().filter(|response| response.error_code == 0);
            let results = results.flat_map(|response| &response.topics).flat_map(|topic| {
                let for_partition = |result: &alter_partition_response::PartitionData| {
                    let key = (topic.topic_id, result.partition_index);
                    (key, (ErrorCode::from_code(result.error_code), result.partition_epoch))
                };
                topic.partitions.iter().map(for_partition)
            });

            let results: HashMap<(Uuid, i32), (ErrorCode, i32)> = results.collect();
            for IsrChange { partition, partition_epoch, isr, .. } in &changes {
                let mut deliver = |outcome: ResponseCallback| {
                    if !partition.isr_not_changed(&*outcome) {
                        undelivered.insert(partition.key(), (Arc::clone(partition), outcome));
                    }
                };
                let hands_over = isr.iter().all(|(id, _)| *id != self.node.config.node_id);
                let result =
                    results.get(&(partition.topic_id, partition.topic_partition.partition.0)).copied();
                let result = match result {
                    // Apache Kafka's controllers write no record if the ISR was and remains only the leader.
                    Some((ErrorCode::None, epoch)) if epoch == *partition_epoch => {
                        deliver(Box::new(LeaderView::on_isr_confirmed));
                        continue;
                    }
                    Some((ErrorCode::None, _)) => continue,
                    Some((ErrorCode::NewLeaderElected, _)) if hands_over => {
                        tracing::info!(partition = %partition.topic_partition,
                            "handed the leadership over and left the ISR, because the log directory is full");
                        continue;
                    }
                    Some((ErrorCode::InvalidRequest, _)) if hands_over => {
                        tracing::warn!(partition = %partition.topic_partition,
                            "the controller refused to take the leadership from this broker, whose log directory is full; \
                            retrying later. Free disk space, or upgrade the controllers");
                        let now = self.node.env.now();
                        deliver(Box::new(move |view| view.on_handover_refused(now)));
                        continue;
                    }
                    result => result.map(|(error, _)| error),
                };
                self.node.metrics.isr_updates_failed.add(1);
                tracing::debug!(partition = %partition.topic_partition, ?result, "the controller did not change the ISR");

                // Other errors mean that the controller's metadata is newer or older than this leader's.
                deliver(Box::new(match result {
                    Some(ErrorCode::IneligibleReplica) => LeaderView::on_isr_rejected,
                    _ => LeaderView::on_isr_outcome_unknown,
                }));
            }
        }
    }

    async fn alter_partition(
        self: &Arc<Self>,
        request: AlterPartitionRequest,
    ) -> Result<AlterPartitionResponse, RecordError> {
        if self.node.env.buggify(8) {
            // Simulates a request that times out but still arrives, immediately or after later ones.
            self.alter_partition_late(request, 1 << (self.node.env.random_u64() % 12));
            return Err(RecordError::NotLeader);
        }

        let response =
            self.controller.request(&request, |context| decide_alter_partition(context, &request)).await?;
        let mut results = response.topics.iter().flat_map(|topic| &topic.partitions);
        if self.node.env.buggify(2)
            && response.error_code == 0
            && results.all(|result| result.error_code == 0)
        {
            // Simulates a duplicate of a successful request.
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

    /// Checks the partitions that may need another ISR. Those that are settled are watched instead from then on.
    fn isr_changes(
        &self,
        unsettled: &mut BTreeSet<PartitionKey>,
        undelivered: &Undelivered<E>,
    ) -> Vec<IsrChange<E>> {
        let lag_max = self.node.config.cluster.replica_lag_max;
        let now = self.node.env.now();
        let image = self.metadata.image();
        unsettled.extend(self.changes.take().into_iter().map(|(key, _)| key));
        if self.logs.dirs.is_any_full() {
            unsettled.extend(self.logs.table.all().iter().map(|partition| partition.key()));
        }

        let mut changes = Vec::new();
        unsettled.retain(|(topic_id, index)| {
            let Some(partition) = self.logs.table.by_id(*topic_id, *index) else { return false };
            let Some(epoch) = partition.leader_epoch() else { return false };
            let Some(mut locked) =
                partition.try_lock().filter(|_| !undelivered.contains_key(&partition.key()))
            else {
                return true;
            };

            if let Some((isr, partition_epoch)) =
                locked.next_isr(lag_max, now, |node, epoch| may_join(&image, node, epoch))
            {
                changes.push(IsrChange {
                    partition: Arc::clone(&partition),
                    leader_epoch: epoch.0,
                    isr,
                    partition_epoch,
                });
            }

            let is_settled = locked.is_isr_settled();
            if is_settled {
                locked.watch(&self.changes, Interest::Isr, 0);
            }
            !is_settled
        });
        changes
    }

    fn alter_partition_request(&self, changes: &[IsrChange<E>]) -> AlterPartitionRequest {
        let state =
            |(id, epoch): &(NodeId, BrokerEpoch)| BrokerState { broker_id: id.0, broker_epoch: epoch.0 };
        let mut topics: Vec<TopicData> = Vec::new();
        for change in changes {
            let data = PartitionData {
                partition_index: change.partition.topic_partition.partition.0,
                leader_epoch: change.leader_epoch,
                new_isr_with_epochs: change.isr.iter().map(state).collect(),
                partition_epoch: change.partition_epoch,
                ..PartitionData::default()
            };

            let topic_id: Uuid = change.partition.topic_id;
            // The partitions of a topic are consecutive.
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

/// Whether the controller would accept this incarnation of a broker into an ISR.
pub(super) fn may_join(image: &MetadataImage, node: NodeId, epoch: BrokerEpoch) -> bool {
    let broker = image.cluster.brokers.get(&node);
    broker.is_some_and(|broker| broker.is_active() && [broker.epoch, BrokerEpoch(-1)].contains(&epoch))
}

/// A proposed ISR for one partition.
struct IsrChange<E: Env> {
    partition: Arc<Partition<E>>,
    leader_epoch: i32,
    isr: Vec<(NodeId, BrokerEpoch)>,
    partition_epoch: i32,
}

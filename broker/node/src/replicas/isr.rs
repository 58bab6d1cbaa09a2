//! Shrinks and expands the ISRs of the partitions that this broker leads, with AlterPartition requests.
//!
//! One task works in rounds. It collects a proposal from each partition that needs another ISR, sends all in one request,
//! and passes the outcomes back. An accepted ISR takes effect only when it arrives with the metadata. Any other proposal
//! is made again in a later round if it is still needed.
//!
//! A leader whose disk is full may propose an ISR without itself, which hands the leadership over.
//!
//! A round visits only *unsettled* partitions. One whose ISR cannot change by the mere passing of time is
//! [watched](super::watch) instead.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use controller::decide_alter_partition;
use env::Env;
use image::MetadataImage;
use model::{BrokerEpoch, ErrorCode, LeaderEpoch, NodeId};
use tokio::sync::Notify;
use wire::alter_partition_request::{BrokerState, PartitionData, TopicData};
use wire::{AlterPartitionRequest, AlterPartitionResponse, alter_partition_response};

use super::partition::{IsrProposal, IsrRequestOutcome, Stalled};
use super::watch::{Changes, Interest, NO_TOKEN};
use super::{Logs, Partition};
use crate::context::NodeContext;
use crate::logs::{LogOwner, PartitionKey};
use crate::raft::{ControllerChannel, MetadataCache, RecordError};

/// How often the ISRs are checked.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// The broker epoch of a follower whose fetches state none.
const UNKNOWN_BROKER_EPOCH: BrokerEpoch = BrokerEpoch(-1);

/// The outcomes that stalled partitions have not taken yet. Those partitions make no further request meanwhile.
type Undelivered<E> = BTreeMap<PartitionKey, (Arc<Partition<E>>, IsrRequestOutcome)>;
type PartitionResponse = alter_partition_response::PartitionData;

/// One partition of a request.
struct IsrChange<E: Env> {
    partition: Arc<Partition<E>>,
    leader_epoch: LeaderEpoch,
    proposal: IsrProposal,
}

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
            undelivered.retain(|_, (partition, outcome)| partition.on_isr_request_ended(*outcome).is_err());

            let changes = self.collect_changes(&mut unsettled, &undelivered);
            if changes.is_empty() {
                continue;
            }

            let response = self.alter_partition(self.alter_partition_request(&changes)).await;
            let results = results_by_partition(response);
            for change in &changes {
                let partition = &change.partition;
                let Some(outcome) = self.interpret(change, results.get(&partition.key())) else { continue };
                if let Err(Stalled) = partition.on_isr_request_ended(outcome) {
                    let previous = undelivered.insert(partition.key(), (Arc::clone(partition), outcome));
                    assert!(previous.is_none(), "a partition takes each outcome before its next request");
                }
            }
        }
    }

    /// What a leader must learn from the controller's response; `None` if the change will arrive with the metadata.
    fn interpret(
        &self,
        change: &IsrChange<E>,
        response: Option<&PartitionResponse>,
    ) -> Option<IsrRequestOutcome> {
        let partition = &change.partition.topic_partition;
        let result = response.map(|response| ErrorCode::from_code(response.error_code));
        let has_same_epoch =
            response.is_some_and(|response| response.partition_epoch == change.proposal.partition_epoch);
        let hands_over = change.proposal.isr.iter().all(|(id, _)| *id != self.node.config.node_id);

        match result {
            // Apache Kafka's controllers write no record if the ISR was and remains only the leader.
            Some(ErrorCode::None) if has_same_epoch => Some(IsrRequestOutcome::Confirmed),
            Some(ErrorCode::None) => None,
            Some(ErrorCode::NewLeaderElected) if hands_over => {
                tracing::info!(%partition,
                    "handed the leadership over and left the ISR, because the log directory is full");
                None
            }
            Some(ErrorCode::InvalidRequest) if hands_over => {
                tracing::warn!(%partition,
                    "the controller refused to take the leadership from this broker, whose log directory is full; \
                    retrying later. Free disk space, or upgrade the controllers");
                Some(IsrRequestOutcome::HandoverRefused(self.node.env.now()))
            }
            _ => {
                self.node.metrics.isr_updates_failed.add(1);
                tracing::debug!(%partition, ?result, "the controller did not change the ISR");

                if result == Some(ErrorCode::IneligibleReplica) {
                    Some(IsrRequestOutcome::Rejected)
                } else {
                    // The response is lost, or the controller's metadata is newer or older than this leader's.
                    Some(IsrRequestOutcome::Unknown)
                }
            }
        }
    }

    /// Sends a request. In the simulator, it is sometimes delayed or duplicated.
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
    fn collect_changes(
        &self,
        unsettled: &mut BTreeSet<PartitionKey>,
        undelivered: &Undelivered<E>,
    ) -> Vec<IsrChange<E>> {
        let lag_max = self.node.config.cluster.replica_lag_max;
        let now = self.node.env.now();
        let image = self.metadata.image();

        unsettled.extend(self.changes.take().into_iter().map(|change| change.partition));
        if self.logs.dirs.is_any_full() {
            // No watch reports that a directory has become full.
            unsettled.extend(self.logs.table.all().iter().map(|partition| partition.key()));
        }

        let mut changes = Vec::new();
        unsettled.retain(|(topic_id, index)| {
            let Some(partition) = self.logs.table.by_id(*topic_id, *index) else { return false };
            let Some(leader_epoch) = partition.leader_epoch() else { return false };

            // A stalled partition stays unsettled.
            let Some(mut locked) = partition.try_lock() else { return true };
            if undelivered.contains_key(&partition.key()) {
                return true;
            }

            if let Some(proposal) =
                locked.propose_isr(lag_max, now, |node, epoch| may_join(&image, node, epoch))
            {
                changes.push(IsrChange { partition: Arc::clone(&partition), leader_epoch, proposal });
            }

            let is_settled = locked.is_isr_settled();
            if is_settled {
                locked.watch(&self.changes, Interest::Isr, NO_TOKEN);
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
                leader_epoch: change.leader_epoch.0,
                new_isr_with_epochs: change.proposal.isr.iter().map(state).collect(),
                partition_epoch: change.proposal.partition_epoch,
                ..PartitionData::default()
            };

            let topic_id = change.partition.topic_id;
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
    let Some(broker) = image.cluster.brokers.get(&node) else { return false };
    broker.is_active() && (epoch == broker.epoch || epoch == UNKNOWN_BROKER_EPOCH)
}

/// The results in a response. A request that has failed as a whole has none.
fn results_by_partition(
    response: Result<AlterPartitionResponse, RecordError>,
) -> HashMap<PartitionKey, PartitionResponse> {
    let topics = match response {
        Ok(response) if response.error_code == ErrorCode::None.code() => response.topics,
        _ => Vec::new(),
    };

    let mut results = HashMap::new();
    for topic in topics {
        for result in topic.partitions {
            results.insert((topic.topic_id, result.partition_index), result);
        }
    }
    results
}

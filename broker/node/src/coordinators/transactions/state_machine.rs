//! Adapts the transaction coordinator to the runtime, and queues each transaction that it prepares for its markers.

use std::collections::HashMap;
use std::sync::Arc;

use bytes::Bytes;
use coordinator::{Now, RecordPosition, RequestToken};
use env::Env;
use model::{ErrorCode, Instant, Offset, PartitionIndex, ProducerId};
use tokio::sync::{mpsc, watch};
use transactions::{
    Decision, Response, TransactionConfig, TransactionCoordinator, TransactionRecord, TransactionVersion,
};
use wire::{DecodeError, EncodeError};

use super::TRANSACTIONS_TOPIC;
use crate::coordinators::runtime::{EncodedRecord, StateMachine};
use crate::raft::MetadataCache;

type Reply = (RequestToken, Result<Response, ErrorCode>);

/// What all shards of a broker share.
#[derive(Clone)]
pub(crate) struct ShardContext {
    pub(super) config: Arc<TransactionConfig>,
    pub(super) metadata: Arc<MetadataCache>,
    pub(super) prepared: mpsc::UnboundedSender<Arc<Completion>>,
}

/// The coordinator of one partition.
pub(crate) struct TransactionShard {
    pub(super) coordinator: TransactionCoordinator,
    context: ShardContext,
    partition: PartitionIndex,
    completions: HashMap<Arc<str>, Arc<Completion>>,
}

/// A prepared transaction whose markers are being written. A completion is valid only while its
/// shard holds this same allocation, so that a task from before a change of leader never acts on a
/// later transaction.
pub(super) struct Completion {
    pub(super) transactional_id: Arc<str>,
    /// The partition of `__transaction_state` that stores the transaction. It cannot be computed
    /// from the id, which hashes to another one if partitions were added to the topic since.
    pub(super) partition: PartitionIndex,
    /// The time until which requests wait for the completion. Later ones fail at once, so that one
    /// unavailable partition does not delay the other transactions on a connection again and again.
    pub(super) wait_until: Instant,
    /// When the transaction was prepared or loaded.
    pub(super) since: Instant,
    is_complete: watch::Sender<bool>,
}

/// A decision, with its response and the `transaction.version` and time at which it was made.
pub(crate) struct ShardDecision {
    decision: Decision,
    reply: Option<Reply>,
    cluster_version: TransactionVersion,
    decided: Instant,
}

impl Completion {
    /// Returns when the transaction is complete, or at `wait_until`.
    pub(super) async fn wait(&self, env: &impl Env) {
        env::timeout(env, self.wait_until.saturating_since(env.now()), self.completed()).await;
    }

    /// Returns when all markers are committed. That never happens if another broker has become the coordinator.
    pub(super) async fn completed(&self) {
        let mut is_complete = self.is_complete.subscribe();
        let _ = is_complete.wait_for(|is_complete| *is_complete).await;
    }
}

impl TransactionShard {
    pub(super) fn cluster_version(&self) -> TransactionVersion {
        TransactionVersion(self.context.metadata.image().features.level(controller::TRANSACTION_FEATURE))
    }

    pub(super) fn decision(&self, decision: Decision, reply: Option<Reply>, now: Now) -> ShardDecision {
        ShardDecision { decision, reply, cluster_version: self.cluster_version(), decided: now.instant }
    }

    pub(super) fn completion(&self, transactional_id: &str) -> Option<&Arc<Completion>> {
        self.completions.get(transactional_id)
    }

    /// The transactions that are committed, and still lack markers.
    pub(super) fn unfinished_commits(&self) -> Vec<Arc<Completion>> {
        let commits = self
            .coordinator
            .prepared()
            .filter(|id| self.coordinator.markers(id).is_some_and(|it| it.is_commit));
        commits.filter_map(|id| self.completion(id).cloned()).collect()
    }

    /// Whether `completion` is still to be carried out for this shard.
    pub(super) fn awaits(&self, completion: &Arc<Completion>) -> bool {
        self.completion(&completion.transactional_id).is_some_and(|own| Arc::ptr_eq(own, completion))
    }

    fn start_completion(&mut self, transactional_id: Arc<str>, now: Instant) {
        let completion = Arc::new(Completion {
            transactional_id: Arc::clone(&transactional_id),
            partition: self.partition,
            wait_until: now + self.context.config.completion_wait_max,
            since: now,
            is_complete: watch::Sender::new(false),
        });
        self.completions.insert(transactional_id, Arc::clone(&completion));
        // The receiver is gone only when the node stops; the next coordinator then writes the markers.
        let _ = self.context.prepared.send(completion);
    }
}

impl StateMachine for TransactionShard {
    const TOPIC: &'static str = TRANSACTIONS_TOPIC;

    type Config = ShardContext;
    type Decision = ShardDecision;
    type Held = Reply;
    type Response = Result<Response, ErrorCode>;

    fn empty(context: &ShardContext, partition: PartitionIndex) -> Self {
        let coordinator = TransactionCoordinator::new(Arc::clone(&context.config));
        Self { coordinator, context: context.clone(), partition, completions: HashMap::new() }
    }

    fn replay(&mut self, key: Bytes, value: Option<Bytes>, _: RecordPosition) -> Result<(), DecodeError> {
        TransactionRecord::decode(key, value).map(|record| self.coordinator.apply(record))
    }

    /// Does nothing, because this topic's own records are never part of a transaction.
    fn replay_marker(&mut self, _: ProducerId, _: bool) {}

    fn on_loaded(&mut self, now: Now) {
        self.coordinator.on_loaded(now.instant, now.wall);
        mistakes::inject!(PreparedTransactionsAreNotResumed => return);
        for id in self.coordinator.prepared().cloned().collect::<Vec<_>>() {
            self.start_completion(id, now.instant);
        }
    }

    /// Returns no responses. No request waits in this state machine: each response is already
    /// waiting for its commit.
    fn on_unloaded(self) -> Vec<Reply> {
        Vec::new()
    }

    fn encode(decided: &ShardDecision) -> Result<Vec<EncodedRecord>, EncodeError> {
        decided.decision.records().iter().map(|record| record.encode(decided.cluster_version)).collect()
    }

    fn key_of(decided: &ShardDecision) -> &str {
        decided.decision.records().first().map_or("", |record| record.transactional_id())
    }

    fn is_client_data(_: &ShardDecision) -> bool {
        false
    }

    fn on_appended(&mut self, decided: ShardDecision, _: Offset) -> Option<Reply> {
        for record in decided.decision.records() {
            if record.is_prepared() {
                self.start_completion(Arc::clone(record.transactional_id()), decided.decided);
            } else if let Some(completion) = self.completions.remove(record.transactional_id()) {
                completion.is_complete.send_replace(true);
            }
        }
        self.coordinator.accept(decided.decision, decided.decided);
        decided.reply
    }

    fn on_append_failed(&mut self, decided: ShardDecision, now: Now) {
        self.coordinator.discard(decided.decision, now.instant);
    }

    fn responses((token, response): Reply, committed: Result<(), ErrorCode>) -> Vec<Reply> {
        vec![(token, committed.map_err(write_error).and(response))]
    }

    fn deadline(&self) -> Option<Instant> {
        self.coordinator.next_deadline()
    }

    fn on_deadline(&self, now: Now) -> Option<ShardDecision> {
        let decision = self.coordinator.on_timer(now.instant, now.wall, self.cluster_version())?;
        Some(self.decision(decision, None, now))
    }
}

/// The error for a client whose record could not be appended or committed.
pub(super) fn write_error(error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::NotCoordinator | ErrorCode::NotLeaderOrFollower | ErrorCode::KafkaStorageError => {
            ErrorCode::NotCoordinator
        }
        ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge | ErrorCode::UnknownServerError => {
            ErrorCode::UnknownServerError
        }
        _ => ErrorCode::CoordinatorNotAvailable,
    }
}

//! The transaction coordinator on the shared runtime: one state machine for each partition of `__transaction_state`.

mod completion;
mod pause;
mod registration;
mod state_machine;

use std::sync::Arc;

use controller::config::broker_settings;
use env::Env;
use image::MetadataImage;
use model::{ErrorCode, PartitionIndex};
use parking_lot::Mutex;
use tokio::sync::mpsc;
use transactions::{Context, ListFilter, Request, RequestOutcome, Response, TransactionCounts};
use wire::add_partitions_to_txn_request::AddPartitionsToTxnTransaction;
use wire::write_txn_markers_request::WritableTxnMarker;
use wire::{describe_transactions_response, list_transactions_response};

use super::batcher::RequestBatcher;
use super::deleted_topics::DeletedTopics;
use super::producer_ids::ProducerIds;
use super::runtime::{CoordinatorRuntime, Shard, WriteError};
use crate::replicas::ReplicaManager;
use pause::CommitGate;
use state_machine::{Completion, ShardContext, TransactionShard, write_error};

pub(crate) use registration::TransactionPartitions;

/// The topic whose partitions' leaders coordinate transactions.
pub(crate) const TRANSACTIONS_TOPIC: &str = "__transaction_state";

/// The transactional ids whose partitions this broker leads, and its connections to the other coordinators.
pub(crate) struct Transactions<E: Env> {
    replicas: Arc<ReplicaManager<E>>,
    producer_ids: Arc<ProducerIds<E>>,
    deleted_topics: Arc<DeletedTopics<E>>,
    pub(super) runtime: Arc<CoordinatorRuntime<E, TransactionShard>>,
    /// The transactions that need markers; taken by the task that sends them.
    prepared: Mutex<Option<mpsc::UnboundedReceiver<Arc<Completion>>>>,
    /// Markers have their own connections. A broker responds in order, and adding a partition may
    /// wait for a marker, so on a shared connection the marker could queue behind the request that
    /// waits for it.
    to_leaders: Arc<RequestBatcher<E, WritableTxnMarker>>,
    to_coordinators: Arc<RequestBatcher<E, AddPartitionsToTxnTransaction>>,
    commit_gate: CommitGate,
}

impl<E: Env> Transactions<E> {
    pub(super) fn new(
        replicas: &Arc<ReplicaManager<E>>,
        producer_ids: &Arc<ProducerIds<E>>,
        deleted_topics: &Arc<DeletedTopics<E>>,
    ) -> Self {
        let ReplicaManager { node, metadata, .. } = &**replicas;
        let (sender, receiver) = mpsc::unbounded_channel();
        let context = ShardContext {
            config: Arc::new(node.config.transactions.clone()),
            metadata: Arc::clone(metadata),
            prepared: sender,
        };

        Self {
            replicas: Arc::clone(replicas),
            producer_ids: Arc::clone(producer_ids),
            deleted_topics: Arc::clone(deleted_topics),
            runtime: Arc::new(CoordinatorRuntime::new(replicas, context)),
            prepared: Mutex::new(Some(receiver)),
            to_leaders: RequestBatcher::new(node, metadata, "txn-marker-sender"),
            to_coordinators: RequestBatcher::new(node, metadata, "add-partitions-to-txn"),
            commit_gate: CommitGate::default(),
        }
    }

    /// Handles a request, and returns once its result is committed.
    ///
    /// A producer usually begins its next transaction while the markers of the previous one are being written. Its
    /// request waits for them briefly, which is faster than `CONCURRENT_TRANSACTIONS` and the client's backoff.
    pub(crate) async fn handle(&self, id: &str, request: Request<'_>) -> Result<Response, ErrorCode> {
        let node = &self.replicas.node;
        request.validate(id, &node.config.transactions)?;
        let shard = self.shard_of(id).await?;
        let mut unused_producer_id = None;
        loop {
            let mut needs_producer_id = false;
            let mut completing = None;
            let mut is_paused = false;
            let written = self.runtime.write(&shard, |state, token, now| {
                // The gate is checked under the shard's lock. A pause closes the gate and then
                // takes that lock, so it finds every commit that has passed here. With a check
                // before the lock, a commit could be decided after the pause has listed the
                // unfinished ones, and the recovery point could have its marker in only some
                // partitions.
                let is_commit = matches!(request, Request::End { is_commit: true, .. });
                mistakes::inject!(CommitsAreNotPaused => let is_commit = false);
                if is_commit && self.commit_gate.is_closed(now.instant) {
                    is_paused = true;
                    return state.decision(Default::default(), None, now);
                }

                let cluster_version = state.cluster_version();
                let context = Context { now: now.wall, cluster_version, unused_producer_id };
                let RequestOutcome::Decided(decision, response) =
                    state.coordinator.decide(id, request, &context)
                else {
                    needs_producer_id = true;
                    return state.decision(Default::default(), None, now);
                };

                if response == Err(ErrorCode::ConcurrentTransactions) {
                    completing = state.completion(id).filter(|it| now.instant < it.wait_until).cloned();
                }

                state.decision(decision, completing.is_none().then_some((token, response)), now)
            });

            let pending = written.await.map_err(|error| match error {
                WriteError::Loading => ErrorCode::CoordinatorLoadInProgress,
                WriteError::Append(error) => write_error(error),
            })?;
            if is_paused {
                self.commit_gate.opened(&node.env).await;
            } else if needs_producer_id {
                unused_producer_id = Some(self.producer_ids.next_for_client().await?);
            } else if let Some(completion) = completing {
                completion.wait(&node.env).await;
            } else {
                return pending.response().await.unwrap_or(Err(ErrorCode::NotCoordinator));
            }
        }
    }

    /// The committed state of a transactional id.
    pub(crate) async fn describe(
        &self,
        id: &str,
    ) -> Result<describe_transactions_response::TransactionState, ErrorCode> {
        if id.is_empty() {
            return Err(ErrorCode::InvalidRequest);
        }
        self.runtime.read(&*self.shard_of(id).await?, |state| state.coordinator.describe(id)).await?
    }

    /// The transactional ids of this broker that match `filter`.
    pub(crate) async fn list(
        &self,
        filter: &ListFilter,
    ) -> Result<Vec<list_transactions_response::TransactionState>, ErrorCode> {
        let lists = self.runtime.read_all(|state| state.coordinator.list(filter)).await?;
        Ok(lists.into_iter().flatten().collect())
    }

    /// The figures for metrics.
    pub(crate) fn counts(&self) -> TransactionCounts {
        let mut counts = TransactionCounts::default();
        self.runtime.for_each_idle(|state| state.coordinator.count(&mut counts));
        counts
    }

    /// Whether `transaction.partition.verification.enable` is set. The config can change at run
    /// time.
    pub(crate) fn verifies_partitions(&self) -> bool {
        let image = self.replicas.metadata.image();
        let configs = self.replicas.node.configs(&image);
        configs.broker_value(broker_settings::TRANSACTION_PARTITION_VERIFICATION_ENABLE)
    }

    async fn shard_of(&self, id: &str) -> Result<Arc<Shard<E, TransactionShard>>, ErrorCode> {
        self.runtime.shard_of(id, &self.replicas.metadata.image()).await
    }
}

/// The partition of [`TRANSACTIONS_TOPIC`] that stores a transactional id, once that topic exists.
fn partition_of(id: &str, image: &MetadataImage) -> Option<PartitionIndex> {
    image.topic(TRANSACTIONS_TOPIC).map(|topic| model::group_partition(id, topic.partitions.len() as i32))
}

fn registration_of<'a>(
    image: &'a MetadataImage,
    topic: &str,
    partition: PartitionIndex,
) -> Option<&'a image::PartitionRegistration> {
    image.topic(topic)?.partitions.get(&partition).map(Arc::as_ref)
}

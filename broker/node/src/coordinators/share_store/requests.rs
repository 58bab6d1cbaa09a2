//! Takes an operation to its share coordinator, on whichever broker that is.
//!
//! A coordinator on this broker is called directly. Operations of one kind and group for another broker share a request.
//! They are retried while the coordinator moves or loads. If a response is lost, only reads and writes are retried,
//! because a late duplicate of those does no harm.

use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use coordinator::StateChange;
use env::Env;
use futures::StreamExt;
use model::{ErrorCode, NodeId, Offset};
use share::{Operation, OperationResult, ShareKey, StateApi};
use wire::create_topics_request::CreatableTopic;

use super::{SHARE_TOPIC, ShareStore};
use crate::context::NodeContext;
use crate::coordinators::batcher::{Entry, RequestBatcher};
use crate::coordinators::share_topic;
use crate::raft::MetadataCache;

const RETRY_BACKOFF: Duration = Duration::from_millis(50);
const CONCURRENT_OPERATIONS: usize = 256;
/// How long a [`StateChange`] may take: less than the time after which the group coordinator begins another.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(15);

/// An operation that waits to be sent in a request of type `R`.
struct QueuedOperation<R> {
    key: ShareKey,
    operation: Operation,
    request_type: PhantomData<R>,
}

impl<R: StateApi> Entry for QueuedOperation<R> {
    type Request = R;

    fn has_same_key(&self, other: &Self) -> bool {
        self.key == other.key
    }

    fn combines_with(&self, other: &Self) -> bool {
        self.key.group_id == other.key.group_id
    }

    /// The weight of this entry in a request. A state batch takes as much memory as a partition, so
    /// it counts as one.
    fn partition_count(&self) -> usize {
        if let Operation::Write(change) = &self.operation { 1 + change.batches.len() } else { 1 }
    }

    fn request(entries: Vec<Self>, _: i16) -> R {
        let mut operations = Vec::from_iter(entries.into_iter().map(|entry| (entry.key, entry.operation)));
        operations.sort_by(|(left, _), (right, _)| left.cmp(right));
        R::from_operations(&operations)
    }
}

type Batcher<E, R> = Arc<RequestBatcher<E, QueuedOperation<R>>>;

pub(super) struct Batchers<E: Env> {
    initialize: Batcher<E, wire::InitializeShareGroupStateRequest>,
    read: Batcher<E, wire::ReadShareGroupStateRequest>,
    write: Batcher<E, wire::WriteShareGroupStateRequest>,
    delete: Batcher<E, wire::DeleteShareGroupStateRequest>,
    summary: Batcher<E, wire::ReadShareGroupStateSummaryRequest>,
}

impl<E: Env> Batchers<E> {
    pub(super) fn new(node: &Arc<NodeContext<E>>, metadata: &Arc<MetadataCache>) -> Self {
        const PURPOSE: &str = "share-state";
        Self {
            initialize: RequestBatcher::new(node, metadata, PURPOSE),
            read: RequestBatcher::new(node, metadata, PURPOSE),
            write: RequestBatcher::new(node, metadata, PURPOSE),
            delete: RequestBatcher::new(node, metadata, PURPOSE),
            summary: RequestBatcher::new(node, metadata, PURPOSE),
        }
    }
}

async fn send<E: Env, R: StateApi>(
    batcher: &Batcher<E, R>,
    broker: NodeId,
    key: &ShareKey,
    operation: &Operation,
) -> OperationResult {
    let entry = QueuedOperation { key: key.clone(), operation: operation.clone(), request_type: PhantomData };
    match batcher.send(broker, entry).await {
        Ok(response) => R::result_for(&response, key),
        Err(error) => {
            tracing::debug!(%broker, error, "failed to reach a share coordinator");
            Err(ErrorCode::NetworkException)
        }
    }
}

impl<E: Env> ShareStore<E> {
    /// Runs an operation at its coordinator. After `timeout` it fails with COORDINATOR_NOT_AVAILABLE, but may still
    /// take effect.
    pub(crate) async fn call(
        &self,
        key: &ShareKey,
        operation: &Operation,
        timeout: Duration,
    ) -> OperationResult {
        let attempts = Box::pin(self.attempt_with_retries(key, operation));
        let result = env::timeout(&self.node.env, timeout, attempts).await;
        result.unwrap_or(Err(ErrorCode::CoordinatorNotAvailable))
    }

    async fn attempt_with_retries(&self, key: &ShareKey, operation: &Operation) -> OperationResult {
        // An administrator may have deleted the topic.
        self.require_topic().await.map_err(|_| ErrorCode::CoordinatorNotAvailable)?;

        let discards_state = matches!(operation, Operation::Initialize { .. } | Operation::Delete);
        loop {
            match self.attempt(key, operation).await {
                // The lost request could arrive after its retry, and undo what has happened since.
                Err(ErrorCode::NetworkException) if discards_state => {
                    return Err(ErrorCode::CoordinatorNotAvailable);
                }
                Err(error) if self.is_retriable(error, key) => {}
                result => return result,
            }
            self.node.env.sleep(RETRY_BACKOFF).await;
        }
    }

    fn is_retriable(&self, error: ErrorCode, key: &ShareKey) -> bool {
        match error {
            ErrorCode::NetworkException
            | ErrorCode::NotCoordinator
            | ErrorCode::CoordinatorNotAvailable
            | ErrorCode::CoordinatorLoadInProgress => true,
            // The coordinator's metadata may lag behind this broker's.
            ErrorCode::UnknownTopicOrPartition => self.partition_exists(key),
            _ => false,
        }
    }

    async fn attempt(&self, key: &ShareKey, operation: &Operation) -> OperationResult {
        let broker = self.find_coordinator(key).ok_or(ErrorCode::CoordinatorNotAvailable)?;
        if broker == self.node.config.node_id {
            return self.handle(key, operation).await;
        }

        let batchers = &self.batchers;
        match operation {
            Operation::Initialize { .. } => send(&batchers.initialize, broker, key, operation).await,
            Operation::Read { .. } => send(&batchers.read, broker, key, operation).await,
            Operation::Write(_) => send(&batchers.write, broker, key, operation).await,
            Operation::Delete => send(&batchers.delete, broker, key, operation).await,
            Operation::ReadSummary => send(&batchers.summary, broker, key, operation).await,
        }
    }

    fn find_coordinator(&self, key: &ShareKey) -> Option<NodeId> {
        let image = self.metadata.image();
        let topic = image.topic(SHARE_TOPIC)?;
        let index = model::group_partition(&key.to_string(), topic.partitions.len() as i32);
        match topic.partitions.get(&index)?.leader {
            NodeId::NONE => None,
            leader => Some(leader),
        }
    }

    /// Runs operations concurrently, with one timeout for all. The results are in the order of the operations.
    async fn call_all(
        &self,
        operations: Vec<(ShareKey, Operation)>,
        timeout: Duration,
    ) -> Vec<OperationResult> {
        let deadline = self.node.env.now() + timeout;
        let calls = futures::stream::iter(operations).map(|(key, operation)| async move {
            self.call(&key, &operation, deadline.saturating_since(self.node.env.now())).await
        });
        calls.buffered(CONCURRENT_OPERATIONS).collect().await
    }

    /// The state of each key without its batches, in the order of the keys.
    pub(crate) async fn summaries(&self, keys: &[ShareKey], timeout: Duration) -> Vec<OperationResult> {
        let operations = keys.iter().map(|key| (key.clone(), Operation::ReadSummary)).collect();
        self.call_all(operations, timeout).await
    }

    /// Carries out what a group coordinator has decided. The error is a message.
    pub(crate) async fn apply(&self, change: &StateChange) -> Result<(), String> {
        self.require_topic().await.map_err(|error| {
            format!("failed to create {SHARE_TOPIC}; check share.coordinator.state.topic.replication.factor: {error}")
        })?;

        let key =
            |&(topic_id, partition)| ShareKey { group_id: Arc::clone(&change.group_id), topic_id, partition };
        let mut operations = Vec::new();
        for partition in &change.deleted {
            operations.push((key(partition), Operation::Delete));
        }
        for (partition, &start_offset) in &change.initialized {
            let initialize =
                Operation::Initialize { state_epoch: change.state_epoch, start_offset: Offset(start_offset) };
            operations.push((key(partition), initialize));
        }

        for result in self.call_all(operations, CHANGE_TIMEOUT).await {
            result.map_err(|error| {
                format!(
                    "failed to write to {SHARE_TOPIC}; check that it has enough replicas in sync: {error}"
                )
            })?;
        }
        Ok(())
    }

    async fn require_topic(&self) -> Result<(), String> {
        if self.metadata.image().topic(SHARE_TOPIC).is_some() {
            return Ok(());
        }
        self.create_topic(share_topic(&self.node)).await
    }

    /// Creates a topic that share groups need, unless it exists. The error is a message.
    pub(crate) async fn create_topic(&self, topic: CreatableTopic) -> Result<(), String> {
        let request = wire::CreateTopicsRequest { topics: vec![topic], ..Default::default() };
        let sent = self.controller.request(&request, |context| {
            controller::decide_create_topics(context, &request, &mut || self.node.env.random_u64())
        });
        let response = sent.await.map_err(|error| error.to_string())?;

        for topic in response.topics {
            match ErrorCode::from_code(topic.error_code) {
                ErrorCode::None | ErrorCode::TopicAlreadyExists => {}
                error => return Err(topic.error_message.unwrap_or(error.to_string())),
            }
        }
        Ok(())
    }
}

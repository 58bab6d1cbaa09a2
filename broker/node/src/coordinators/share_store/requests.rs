//! Takes an operation to its share coordinator, on whichever broker that is.

use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use coordinator::StateChange;
use env::Env;
use futures::StreamExt;
use model::{ErrorCode, NodeId};
use share::{Operation, Outcome, ShareKey, StateApi};
use wire::create_topics_request::CreatableTopic;

use super::{SHARE_TOPIC, ShareStore};
use crate::context::NodeContext;
use crate::coordinators::batcher::{Entry, RequestBatcher};
use crate::coordinators::share_topic;
use crate::raft::MetadataCache;

const RETRY_BACKOFF: Duration = Duration::from_millis(50);
const CONCURRENT_OPERATIONS: usize = 256;
/// Less than the time after which the group coordinator begins another change.
const CHANGE_LIMIT: Duration = Duration::from_secs(15);

struct Call<R>((ShareKey, Operation), PhantomData<R>);

impl<R: StateApi> Entry for Call<R> {
    type Request = R;

    fn has_same_key(&self, other: &Self) -> bool {
        self.0.0 == other.0.0
    }

    fn combines_with(&self, other: &Self) -> bool {
        self.0.0.group_id == other.0.0.group_id
    }

    /// A state batch takes as much memory as a partition.
    fn partition_count(&self) -> usize {
        if let Operation::Write(change) = &self.0.1 { 1 + change.batches.len() } else { 1 }
    }

    fn request(entries: Vec<Self>, _: i16) -> R {
        let mut operations = Vec::from_iter(entries.into_iter().map(|call| call.0));
        operations.sort_by(|a, b| a.0.cmp(&b.0));
        R::of(&operations)
    }
}

type Batcher<E, R> = Arc<RequestBatcher<E, Call<R>>>;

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
) -> Outcome {
    let response = batcher.send(broker, Call((key.clone(), operation.clone()), PhantomData)).await;
    let response =
        response.inspect_err(|error| tracing::debug!(%broker, error, "failed to reach a share coordinator"));
    R::outcome(&*response.map_err(|_| ErrorCode::NetworkException)?, key)
}

impl<E: Env> ShareStore<E> {
    /// Retries for up to `limit`, and then fails with COORDINATOR_NOT_AVAILABLE. The operation may still take effect.
    pub(crate) async fn call(&self, key: &ShareKey, operation: &Operation, limit: Duration) -> Outcome {
        use ErrorCode::*;
        let attempts = async {
            // An administrator may have deleted it.
            self.require_topic().await.map_err(|_| CoordinatorNotAvailable)?;
            loop {
                match self.attempt(key, operation).await {
                    // The first request could arrive after the second, and undo what has happened since.
                    Err(NetworkException)
                        if matches!(operation, Operation::Initialize { .. } | Operation::Delete) =>
                    {
                        return Err(CoordinatorNotAvailable);
                    }
                    Err(
                        NetworkException
                        | NotCoordinator
                        | CoordinatorNotAvailable
                        | CoordinatorLoadInProgress,
                    ) => {}
                    Err(UnknownTopicOrPartition) if self.exists(key) => {}
                    outcome => return outcome,
                }
                self.node.env.sleep(RETRY_BACKOFF).await;
            }
        };
        env::timeout(&self.node.env, limit, Box::pin(attempts)).await.unwrap_or(Err(CoordinatorNotAvailable))
    }

    async fn attempt(&self, key: &ShareKey, operation: &Operation) -> Outcome {
        let leader = self.metadata.image().topic(SHARE_TOPIC).and_then(|topic| {
            Some(
                topic
                    .partitions
                    .get(&model::group_partition(&key.to_string(), topic.partitions.len() as i32))?
                    .leader,
            )
        });
        let broker = leader.filter(|id| *id != NodeId::NONE).ok_or(ErrorCode::CoordinatorNotAvailable)?;
        let batchers = &self.batchers;
        match operation {
            _ if broker == self.node.config.node_id => self.handle(key, operation).await,
            Operation::Initialize { .. } => send(&batchers.initialize, broker, key, operation).await,
            Operation::Read { .. } => send(&batchers.read, broker, key, operation).await,
            Operation::Write(_) => send(&batchers.write, broker, key, operation).await,
            Operation::Delete => send(&batchers.delete, broker, key, operation).await,
            Operation::ReadSummary => send(&batchers.summary, broker, key, operation).await,
        }
    }

    /// The outcomes in the same order, within one limit for all.
    async fn call_all(&self, operations: Vec<(ShareKey, Operation)>, limit: Duration) -> Vec<Outcome> {
        let deadline = self.node.env.now() + limit;
        let calls = futures::stream::iter(operations).map(|(key, operation)| async move {
            self.call(&key, &operation, deadline.saturating_since(self.node.env.now())).await
        });
        calls.buffered(CONCURRENT_OPERATIONS).collect().await
    }

    pub(crate) async fn summaries(&self, keys: &[ShareKey], limit: Duration) -> Vec<Outcome> {
        self.call_all(keys.iter().map(|key| (key.clone(), Operation::ReadSummary)).collect(), limit).await
    }

    /// Carries out what a group coordinator has decided. The error is a message.
    pub(crate) async fn apply(&self, change: &StateChange) -> Result<(), String> {
        self.require_topic().await.map_err(|error| {
            format!("failed to create {SHARE_TOPIC}; check share.coordinator.state.topic.replication.factor: {error}")
        })?;
        let key =
            |&(topic_id, partition)| ShareKey { group_id: Arc::clone(&change.group_id), topic_id, partition };
        let mut operations = Vec::from_iter(change.deleted.iter().map(|it| (key(it), Operation::Delete)));
        for (partition, &start_offset) in &change.initialized {
            operations.push((
                key(partition),
                Operation::Initialize { state_epoch: change.state_epoch, start_offset },
            ));
        }
        let mut errors = self.call_all(operations, CHANGE_LIMIT).await.into_iter().filter_map(Result::err);
        errors.next().map_or(Ok(()), |error| {
            Err(format!(
                "failed to write to {SHARE_TOPIC}; check that it has enough replicas in sync: {error}"
            ))
        })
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
        sent.await.map_err(|error| error.to_string())?.topics.into_iter().try_for_each(|it| {
            match ErrorCode::from_code(it.error_code) {
                ErrorCode::None | ErrorCode::TopicAlreadyExists => Ok(()),
                error => Err(it.error_message.unwrap_or(error.to_string())),
            }
        })
    }
}

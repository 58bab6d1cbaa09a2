//! The group coordinator on the shared runtime: one state machine for each partition of `__consumer_offsets`.

mod backup;
mod cluster;
mod misplaced;
mod saved_offsets;

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use coordinator::{
    Decision, GroupCoordinator, GroupCoordinatorConfig, GroupCounts, GroupRecord, GroupRequest,
    GroupResponse, Job, Now, PendingReplies, RecordPosition, Reply, RequestContext, RequestToken,
    StateChange, error_of_append,
};
use env::Env;
use image::MetadataImage;
use model::{ErrorCode, Instant, Offset, PartitionIndex, ProducerId, Uuid};
use wire::{DecodeError, EncodeError};

use super::ShareStore;
use super::deleted_topics::DeletedTopics;
use super::runtime::{CoordinatorRuntime, EncodedRecord, Shard, StateMachine, WriteError};
use crate::context::NodeContext;
use crate::raft::{Applying, MetadataCache};
use crate::replicas::{Partition, ReplicaManager};
use cluster::ImageCluster;
pub(crate) use cluster::ImageTopics;
use misplaced::OffsetMover;
use saved_offsets::NotedOffsets;

/// The topic that stores groups and offsets.
pub(crate) const OFFSETS_TOPIC: &str = "__consumer_offsets";

/// The groups whose partitions this broker leads.
pub(crate) struct Groups<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    pub(super) runtime: Arc<CoordinatorRuntime<E, GroupCoordinator>>,
    pub(crate) store: Arc<ShareStore<E>>,
    deleted_topics: Arc<DeletedTopics<E>>,
    /// The offsets at the cut of the last recovery point, until they are saved.
    noted: parking_lot::Mutex<NotedOffsets>,
}

/// The client that sent a request, as recorded for group members.
pub(crate) struct Caller<'a> {
    pub(crate) version: i16,
    pub(crate) client_id: &'a str,
    pub(crate) client_host: String,
    /// Builds the filter of the topics that the client may describe, which its regular expression may match.
    pub(crate) topic_filter: &'a (dyn Fn() -> TopicFilter + Sync),
    /// Called with the state on which the request is about to be decided, under the shard's lock.
    pub(crate) before_decision: &'a (dyn Fn(&GroupCoordinator, &GroupRequest) + Sync),
}

/// A predicate for whether a client may describe a topic.
pub(crate) type TopicFilter = Box<dyn Fn(&str) -> bool + Send>;

impl<E: Env> Groups<E> {
    pub(super) fn new(
        replicas: &ReplicaManager<E>,
        store: Arc<ShareStore<E>>,
        deleted_topics: &Arc<DeletedTopics<E>>,
    ) -> Self {
        let ReplicaManager { node, metadata, .. } = replicas;
        let runtime = Arc::new(CoordinatorRuntime::new(replicas, Arc::new(node.config.groups.clone())));
        Self {
            node: Arc::clone(node),
            metadata: Arc::clone(metadata),
            runtime,
            store,
            deleted_topics: Arc::clone(deleted_topics),
            noted: Default::default(),
        }
    }

    /// Loads a partition of the offsets topic, and then moves the offsets that belong to another one.
    pub(super) fn on_elected(&self, partition: &Arc<Partition<E>>) {
        self.runtime.on_elected(partition, |shard| OffsetMover::new(self).run(shard));
    }

    /// Handles a request that may change the group `group_id`. Once it is decided, the request is dropped and `on_decided` is
    /// called, because the response may wait for as long as a client likes.
    pub(crate) async fn handle(
        &self,
        group_id: &str,
        caller: &Caller<'_>,
        request: GroupRequest,
        image: &MetadataImage,
        on_decided: impl FnOnce(),
    ) -> GroupResponse {
        match self.runtime.shard_of(group_id, image).await {
            Ok(shard) => self.handle_at(&shard, caller, request, image, on_decided).await,
            Err(error) => request.failed(caller.version, error),
        }
    }

    async fn handle_at(
        &self,
        shard: &Arc<Shard<E, GroupCoordinator>>,
        caller: &Caller<'_>,
        request: GroupRequest,
        image: &MetadataImage,
        on_decided: impl FnOnce(),
    ) -> GroupResponse {
        let env = &self.node.env;
        let random = u128::from(env.random_u64()) << 64 | u128::from(env.random_u64());
        let mut jobs = Vec::new();
        let mut change = None;
        let written = self.runtime.write(shard, |coordinator, token, now| {
            let Caller { version, client_id, client_host, .. } = caller;
            let cluster = &self.cluster(image);
            let context =
                RequestContext { token, version: *version, client_id, client_host, random, cluster };
            (caller.before_decision)(coordinator, &request);
            let mut decision = coordinator.decide(&context, &request, now, &ImageTopics(image));
            jobs = decision.take_jobs();
            change = decision.take_state_change();
            decision
        });

        let pending = match written.await {
            Ok(pending) => pending,
            Err(WriteError::Loading) => {
                return request.failed(caller.version, ErrorCode::CoordinatorLoadInProgress);
            }
            Err(WriteError::Append(error)) => return request.append_failed(caller.version, error),
        };
        for job in jobs {
            self.start_job(shard, job, (caller.topic_filter)());
        }

        // A heartbeat does not wait for the change, because the member learns of its partitions
        // with a later one.
        let changed = change
            .map(|change| self.start_change(shard, change))
            .filter(|_| !matches!(request, GroupRequest::ShareGroupHeartbeat(_)));
        let abandoned = request.failed(caller.version, ErrorCode::NotCoordinator);
        drop(request);
        on_decided();

        let mut response = pending.response().await.unwrap_or(abandoned);
        if let Some(changed) = changed
            && let Err(message) = changed.await
        {
            response.fail(ErrorCode::CoordinatorNotAvailable);
            return response.with_message(message);
        }
        response
    }

    /// Changes the stored state of a share group, and records the result. The change starts only
    /// once the group's record of the intent is committed. Otherwise the next coordinator could
    /// know nothing of state that was already initialized or deleted.
    fn start_change(
        &self,
        shard: &Arc<Shard<E, GroupCoordinator>>,
        change: StateChange,
    ) -> futures::future::BoxFuture<'static, Result<(), String>> {
        let store = Arc::clone(&self.store);
        let runtime = Arc::clone(&self.runtime);
        let shard = Arc::clone(shard);
        Box::pin(self.node.spawn_with_output("share-state-change", async move {
            let is_awaited = || runtime.read(&shard, |coordinator| coordinator.awaits_change(&change));
            let unrecorded = || Err(format!("failed to write to {OFFSETS_TOPIC}"));
            let applied =
                if is_awaited().await == Ok(true) { store.apply(&change).await } else { unrecorded() };
            let mut has_succeeded = Some(applied.is_ok());
            runtime
                .write_each(&shard, |coordinator, now| {
                    coordinator.on_state_changed(&change, has_succeeded.take()?, now)
                })
                .await;
            applied.inspect_err(|error| {
                tracing::warn!(
                    group_id = &*change.group_id,
                    error,
                    "failed to change the state of a share group; its client retries"
                );
            })?;
            if is_awaited().await == Ok(false) { Ok(()) } else { unrecorded() }
        }))
    }

    /// Runs a job outside the shard's lock, and records its result. If that fails, a later heartbeat starts it again.
    fn start_job(&self, shard: &Arc<Shard<E, GroupCoordinator>>, job: Job, may_describe: TopicFilter) {
        let env = self.node.env.clone();
        let runtime = Arc::clone(&self.runtime);
        let shard = Arc::clone(shard);
        self.node.spawn("group-job", async move {
            let mut result = Some(env.compute(move || job.run(may_describe)).await);
            let record =
                |coordinator: &GroupCoordinator, now| Some(coordinator.on_job_result(&result.take()?, now));
            runtime.write_each(&shard, record).await;
        });
    }

    pub(super) fn cluster<'a>(&'a self, image: &'a MetadataImage) -> ImageCluster<'a> {
        ImageCluster { topics: &image.topics, configs: self.node.configs(image) }
    }

    /// Reads from the coordinator of `group_id`.
    pub(crate) async fn with_coordinator<R>(
        &self,
        group_id: &str,
        image: &MetadataImage,
        read: impl FnOnce(&GroupCoordinator) -> R,
    ) -> Result<R, ErrorCode> {
        self.runtime.read(&*self.runtime.shard_of(group_id, image).await?, read).await
    }

    /// Reads from all coordinators, in order of partition.
    pub(crate) async fn each_coordinator<R>(
        &self,
        read: impl Fn(&GroupCoordinator) -> R,
    ) -> Result<Vec<R>, ErrorCode> {
        self.runtime.read_all(read).await
    }

    /// The number of groups in each state, for metrics.
    pub(crate) fn counts(&self) -> GroupCounts {
        let mut sum = GroupCounts::default();
        self.runtime.for_each_idle(|coordinator| {
            let counts = coordinator.counts();
            sum.total += counts.total;
            sum.empty += counts.empty;
            sum.preparing_rebalance += counts.preparing_rebalance;
            sum.completing_rebalance += counts.completing_rebalance;
            sum.stable += counts.stable;
            sum.consumer.iter_mut().zip(counts.consumer).for_each(|(sum, count)| *sum += count);
            sum.share += counts.share;
            sum.streams += counts.streams;
            sum.offsets += counts.offsets;
        });
        sum
    }

    /// Deletes the offsets of deleted topics, with a task for each partition because one may be stalled. A backup keeps
    /// them for a restore. The image `before` still has the topics.
    pub(crate) fn on_topics_deleted(
        &self,
        topics: BTreeMap<String, Uuid>,
        before: &Arc<MetadataImage>,
        applying: &Applying,
    ) {
        let is_backed_up = self.deleted_topics.has_description(&topics);
        let topics = Arc::new(topics);
        for shard in self.runtime.shards() {
            let runtime = Arc::clone(&self.runtime);
            let topics = Arc::clone(&topics);
            let applying = applying.clone();
            let deleted_topics = Arc::clone(&self.deleted_topics);
            let before = Arc::clone(before);
            self.node.spawn("delete-offsets", async move {
                let mut committed = None;
                if is_backed_up {
                    committed = runtime.read(&shard, GroupCoordinator::offsets_snapshot).await.ok();
                }

                let next = |coordinator: &GroupCoordinator, now| {
                    Some(coordinator.on_topics_deleted(&topics))
                        .filter(|decision| !decision.records().is_empty())
                        .or_else(|| coordinator.forget_shared_topics(&topics, now))
                };
                runtime.write_each(&shard, next).await;
                drop(applying);

                if let Some(committed) = committed {
                    deleted_topics.store_offsets(&committed, &topics, &before).await;
                }
            });
        }
    }
}

impl StateMachine for GroupCoordinator {
    const TOPIC: &'static str = OFFSETS_TOPIC;

    type Config = Arc<GroupCoordinatorConfig>;
    type Decision = Decision;
    type Held = PendingReplies;
    type Response = GroupResponse;

    fn empty(config: &Self::Config, _: PartitionIndex) -> Self {
        Self::new(Arc::clone(config))
    }

    fn replay(
        &mut self,
        key: Bytes,
        value: Option<Bytes>,
        position: RecordPosition,
    ) -> Result<(), DecodeError> {
        GroupRecord::decode(key, value).map(|record| self.apply(&record, position))
    }

    fn replay_marker(&mut self, producer_id: ProducerId, is_commit: bool) {
        self.apply_end_transaction(producer_id, is_commit);
    }

    fn on_loaded(&mut self, now: Now) {
        self.start(now);
    }

    fn on_unloaded(self) -> Vec<(RequestToken, GroupResponse)> {
        by_token(self.stop())
    }

    fn encode(decision: &Decision) -> Result<Vec<EncodedRecord>, EncodeError> {
        decision.records().iter().map(|record| record.encode()).collect()
    }

    fn key_of(decision: &Decision) -> &str {
        decision.records().first().map_or("", GroupRecord::group_id)
    }

    fn is_client_data(decision: &Decision) -> bool {
        decision.records().iter().any(|record| matches!(record, GroupRecord::Offset { value: Some(_), .. }))
    }

    fn on_appended(&mut self, decision: Decision, first_offset: Offset) -> Option<PendingReplies> {
        Some(self.accept(decision, first_offset)).filter(|held| !held.is_empty())
    }

    fn on_append_failed(&mut self, decision: Decision, now: Now) {
        self.abort(decision, now);
    }

    fn responses(
        held: PendingReplies,
        committed: Result<(), ErrorCode>,
    ) -> Vec<(RequestToken, GroupResponse)> {
        by_token(match committed {
            Ok(()) => held.release(),
            Err(error) => held.fail(error_of_append(error, /* is_offset_commit */ false)),
        })
    }

    fn deadline(&self) -> Option<Instant> {
        self.next_deadline()
    }

    fn next_timer_retention(&self) -> Option<std::time::Duration> {
        self.next_retention()
    }

    fn on_deadline(&self, now: Now) -> Option<Decision> {
        self.on_timer(now)
    }
}

fn by_token(replies: Vec<Reply>) -> Vec<(RequestToken, GroupResponse)> {
    replies.into_iter().map(|reply| (reply.token, reply.response)).collect()
}

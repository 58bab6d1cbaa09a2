//! The controller role: turns decisions of the `controller` crate into committed records while this node leads the quorum.

mod duties;
mod liveness;

use std::sync::Arc;

use controller::{Context, Decision, Heartbeats, PolicyState};
use env::Env;
use image::MetadataImage;
use model::{Offset, PartitionIndex, TopicPartition};
use parking_lot::Mutex;
use storage::{AppendError, StorageError};
use wire::ControllerRegistrationRequest;

use super::log::Recorded;
use super::{METADATA_TOPIC, MetadataCache, MetadataChange, MetadataLog, RecordError, Records};
use crate::context::NodeContext;
use liveness::ReachableBrokers;

/// Reports a failed write to the log directory.
type OnStorageError = Box<dyn Fn(&TopicPartition, &StorageError) + Send + Sync>;

/// Decides for the cluster while this node leads the quorum. Otherwise decisions fail with [`RecordError::NotLeader`].
pub(crate) struct ActiveController<E: Env> {
    node: Arc<NodeContext<E>>,
    raft: Arc<MetadataLog<E>>,
    metadata: Arc<MetadataCache>,
    /// The brokers' sessions.
    pub(crate) heartbeats: Mutex<Heartbeats>,
    policies: PolicyState,
    reachable_brokers: ReachableBrokers,
    on_storage_error: OnStorageError,
}

impl<E: Env> ActiveController<E> {
    pub(crate) fn new(
        node: Arc<NodeContext<E>>,
        raft: Arc<MetadataLog<E>>,
        metadata: Arc<MetadataCache>,
        on_storage_error: OnStorageError,
    ) -> Self {
        let session_timeout = node.config.cluster.broker_session_timeout;
        let heartbeats =
            Heartbeats::at_leadership(&MetadataImage::default(), session_timeout, Offset(0), node.env.now());
        let heartbeats = Mutex::new(heartbeats);
        let reachable_brokers = ReachableBrokers::default();
        Self {
            node,
            raft,
            metadata,
            heartbeats,
            policies: PolicyState::default(),
            reachable_brokers,
            on_storage_error,
        }
    }

    /// Starts the tasks of a node with the controller role. `bootstrap` is what an empty metadata log begins with.
    pub(crate) fn start(self: &Arc<Self>, bootstrap: Records, registration: ControllerRegistrationRequest) {
        self.node.spawn_reserved("controller", Arc::clone(self).run(bootstrap, registration));
        self.node.spawn_reserved("track-brokers", Arc::clone(self).track_brokers());
        if self.node.config.security.token_key.is_some() {
            self.node.spawn_reserved("expire-tokens", Arc::clone(self).remove_expired_tokens());
        }
        if let Some(idle_max) = self.node.config.metadata_idle_max {
            self.node.spawn_reserved("no-op", Arc::clone(self).write_when_idle(idle_max));
        }
    }

    /// Runs a decision as the active controller, and waits until its records are committed. This node may not act on them yet.
    pub(crate) async fn decide<R>(
        &self,
        decide: impl FnOnce(&Context<'_>) -> Decision<R>,
    ) -> Result<R, RecordError> {
        self.await_commit(
            self.raft.decide(|image, next_offset| self.run_decision(image, next_offset, decide)),
        )
        .await
    }

    /// As [`ActiveController::decide`], and calls `on_appended` before it waits for the commit.
    pub(crate) async fn decide_and_report<R>(
        &self,
        decide: impl FnOnce(&Context<'_>) -> Decision<R>,
        on_appended: impl FnOnce(MetadataChange),
    ) -> Result<R, RecordError> {
        let decide = |image: &MetadataImage, next_offset| self.run_decision(image, next_offset, decide);
        let appended = self.raft.decide_and_compare(decide).map(|(response, recorded, change)| {
            on_appended(change);
            (response, recorded)
        });
        self.await_commit(appended).await
    }

    /// As [`ActiveController::decide`], for the first decision of a new leader of the quorum.
    async fn activate<R>(&self, decide: impl FnOnce(&Context<'_>) -> Decision<R>) -> Result<R, RecordError> {
        self.await_commit(
            self.raft.activate(|image, next_offset| self.run_decision(image, next_offset, decide)),
        )
        .await
    }

    fn run_decision<R>(
        &self,
        image: &MetadataImage,
        next_offset: Offset,
        decide: impl FnOnce(&Context<'_>) -> Decision<R>,
    ) -> (Records, R) {
        let node = self.node.config.node_id;
        let file = &self.node.config.static_config;
        let now = self.node.env.now();
        let decision = decide(&Context { node, image, file, next_offset, now, policies: &self.policies });

        self.node.policy_reporter.report(self.policies.take_journal(), now);
        self.node.metrics.count_elections(image, &decision.records);
        (decision.records, decision.response)
    }

    async fn await_commit<R>(&self, outcome: Result<(R, Recorded), RecordError>) -> Result<R, RecordError> {
        if let Err(RecordError::Append(AppendError::Storage(error))) = &outcome {
            let partition = TopicPartition { topic: METADATA_TOPIC.to_owned(), partition: PartitionIndex(0) };
            (self.on_storage_error)(&partition, error);
        }
        let (response, recorded) = outcome?;
        mistakes::inject!(ControllerWaitsForItsBroker => self.raft.applied_from(Offset(0)).await);
        if self.raft.committed(recorded).await { Ok(response) } else { Err(RecordError::NotLeader) }
    }
}

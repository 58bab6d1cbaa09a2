//! The stored state of share groups: this broker's share coordinators, and the way to those of the others.

mod requests;
mod state_machine;

use std::sync::Arc;
use std::time::Duration;

use coordinator::{Now, error_of_append};
use env::Env;
use model::{ErrorCode, PartitionIndex};
use share::{Operation, Outcome, ShareCoordinator, ShareKey};
use storage::LogAccess;

use super::runtime::{CoordinatorRuntime, Shard, WriteError};
use crate::context::NodeContext;
use crate::logs::LogOwner;
use crate::raft::{ControllerChannel, MetadataCache};
use crate::replicas::{Logs, Partition, ReplicaManager};
use requests::Batchers;
use state_machine::Decision;

/// The topic that stores it.
pub(crate) const SHARE_TOPIC: &str = "__share_group_state";

pub(crate) struct ShareStore<E: Env> {
    node: Arc<NodeContext<E>>,
    metadata: Arc<MetadataCache>,
    logs: Arc<Logs<E>>,
    controller: Arc<ControllerChannel<E>>,
    pub(super) runtime: Arc<CoordinatorRuntime<E, ShareCoordinator>>,
    batchers: Batchers<E>,
}

impl<E: Env> ShareStore<E> {
    pub(super) fn new(replicas: &ReplicaManager<E>, controller: &Arc<ControllerChannel<E>>) -> Arc<Self> {
        let ReplicaManager { node, metadata, logs, .. } = replicas;
        let update_count =
            node.setting(&metadata.image(), "share.coordinator.snapshot.update.records.per.snapshot");
        Arc::new(Self {
            node: Arc::clone(node),
            metadata: Arc::clone(metadata),
            logs: Arc::clone(logs),
            controller: Arc::clone(controller),
            runtime: Arc::new(CoordinatorRuntime::new(replicas, update_count as usize)),
            batchers: Batchers::new(node, metadata),
        })
    }

    pub(super) fn on_elected(self: &Arc<Self>, partition: &Arc<Partition<E>>) {
        self.runtime.on_elected(partition, |shard| {
            let this = Arc::clone(self);
            let shard = Arc::downgrade(&shard);
            async move {
                let interval_ms = this.node.setting(&this.metadata.image(), "share.coordinator.state.topic.prune.interval.ms");
                loop {
                    this.node.env.sleep(Duration::from_millis(interval_ms)).await;
                    let Some(shard) = shard.upgrade() else { return };
                    if let Err(error) = this.prune(&shard).await {
                        tracing::debug!(partition = %shard.partition().topic_partition, %error, "failed to prune the state of share groups; retrying later");
                    }
                }
            }
        });
    }

    fn exists(&self, key: &ShareKey) -> bool {
        self.metadata
            .image()
            .topic_by_id(key.topic_id)
            .is_some_and(|topic| topic.partitions.contains_key(&PartitionIndex(key.partition)))
    }

    /// Handles an operation as its key's coordinator.
    pub(crate) async fn handle(&self, key: &ShareKey, operation: &Operation) -> Outcome {
        let image = self.metadata.image();
        let shard = self.runtime.shard_of(&key.to_string(), &image).await?;
        if !self.exists(key) {
            return Err(ErrorCode::UnknownTopicOrPartition);
        }
        let written = self.runtime.write(&shard, |state, token, now| {
            let (record, outcome) = state.decide(key, operation, now.wall);
            Decision { record, reply: Some((token, outcome)) }
        });
        let state = match written.await {
            Ok(pending) => pending.response().await.ok_or(ErrorCode::NotCoordinator)??,
            Err(WriteError::Loading) => return Err(ErrorCode::CoordinatorLoadInProgress),
            Err(WriteError::Append(error)) => return Err(error_of_append(error, false)),
        };
        if self.node.is_restoring(&image) {
            Box::pin(self.logs.flush_all(shard.partition())).await.map_err(|_| ErrorCode::NotCoordinator)?;
        }
        Ok(state)
    }

    /// Forgets deleted topics, repeats old snapshots, and deletes the records before the oldest one.
    async fn prune(&self, shard: &Shard<E, ShareCoordinator>) -> Result<(), ErrorCode> {
        let (mut keys, cold_end) = self
            .runtime
            .read(shard, |state| (Vec::from_iter(state.keys().cloned()).into_iter(), state.cold_end()))
            .await?;
        let next = |state: &ShareCoordinator, now: Now| {
            let record = keys.find_map(|key| {
                if self.exists(&key) {
                    state.refresh(&key, cold_end, now.wall)
                } else {
                    state.decide(&key, &Operation::Delete, now.wall).0
                }
            });
            record.is_some().then_some(Decision { record, reply: None })
        };
        self.runtime.write_each(shard, next).await;
        let start = self.runtime.read(shard, ShareCoordinator::needed_from).await?;
        let partition = shard.partition();
        if partition.try_with(|log| log.log_start_offset() < start) == Some(true) {
            // A power loss must not take the new snapshots once the old ones are gone.
            self.logs.flush_all(partition).await.map_err(|_| ErrorCode::KafkaStorageError)?;
            partition.check_leader(-1)?;
            partition.with(|log| log.delete_records(Some(start))).map_err(|error| error.code())?;
        }
        Ok(())
    }
}

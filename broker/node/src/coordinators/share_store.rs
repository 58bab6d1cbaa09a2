//! The stored state of share groups: this broker's share coordinators, and the client for those of other brokers.
//!
//! The leader of each partition of `__share_group_state` coordinates the keys that hash to it. [`ShareStore::call`]
//! takes an operation to that broker, where [`ShareStore::handle`] responds once its effect is committed.
//!
//! The topic has neither retention nor compaction. Each coordinator prunes its own log, and deletes a record only when
//! the snapshot that replaces it is committed and flushed.

mod requests;
mod state_machine;

use std::sync::{Arc, Weak};
use std::time::Duration;

use controller::config::broker_settings;
use coordinator::{Now, error_of_append};
use env::Env;
use model::{ErrorCode, LeaderEpoch, PartitionIndex};
use share::{Operation, OperationResult, ShareCoordinator, ShareKey, StateDecision};
use storage::LogAccess;

use super::runtime::{CoordinatorRuntime, Shard, WriteError};
use crate::context::NodeContext;
use crate::logs::LogOwner;
use crate::raft::{ControllerChannel, MetadataCache};
use crate::replicas::{Logs, Partition, ReplicaManager};
use requests::Batchers;
use state_machine::Decision;

/// The topic that stores the state of share groups.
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
        let updates_per_snapshot = node.setting(
            &metadata.image(),
            broker_settings::SHARE_COORDINATOR_SNAPSHOT_UPDATE_RECORDS_PER_SNAPSHOT,
        );
        Arc::new(Self {
            node: Arc::clone(node),
            metadata: Arc::clone(metadata),
            logs: Arc::clone(logs),
            controller: Arc::clone(controller),
            runtime: Arc::new(CoordinatorRuntime::new(replicas, updates_per_snapshot as usize)),
            batchers: Batchers::new(node, metadata),
        })
    }

    /// Starts to coordinate a partition of `__share_group_state` that this broker now leads.
    pub(super) fn on_elected(self: &Arc<Self>, partition: &Arc<Partition<E>>) {
        self.runtime.on_elected(partition, |shard| Arc::clone(self).prune_loop(Arc::downgrade(&shard)));
    }

    fn partition_exists(&self, key: &ShareKey) -> bool {
        self.metadata
            .image()
            .topic_by_id(key.topic_id)
            .is_some_and(|topic| topic.partitions.contains_key(&PartitionIndex(key.partition)))
    }

    /// Handles an operation as its key's coordinator.
    pub(crate) async fn handle(&self, key: &ShareKey, operation: &Operation) -> OperationResult {
        let image = self.metadata.image();
        let shard = self.runtime.shard_of(&key.to_string(), &image).await?;
        if !self.partition_exists(key) {
            return Err(ErrorCode::UnknownTopicOrPartition);
        }

        let written = self.runtime.write(&shard, |state, token, now| {
            let StateDecision { record, result } = state.decide(key, operation, now.wall);
            Decision { record, reply: Some((token, result)) }
        });
        let state = match written.await {
            Ok(pending) => pending.response().await.ok_or(ErrorCode::NotCoordinator)??,
            Err(WriteError::Loading) => return Err(ErrorCode::CoordinatorLoadInProgress),
            Err(WriteError::Append(error)) => {
                return Err(error_of_append(error, /* is_offset_commit */ false));
            }
        };

        if self.node.is_restoring(&image) {
            Box::pin(self.logs.flush_all(shard.partition())).await.map_err(|_| ErrorCode::NotCoordinator)?;
        }
        Ok(state)
    }

    async fn prune_loop(self: Arc<Self>, shard: Weak<Shard<E, ShareCoordinator>>) {
        let interval_ms = self.node.setting(
            &self.metadata.image(),
            broker_settings::SHARE_COORDINATOR_STATE_TOPIC_PRUNE_INTERVAL_MS,
        );
        loop {
            self.node.env.sleep(Duration::from_millis(interval_ms)).await;

            let Some(shard) = shard.upgrade() else { return };
            if let Err(error) = self.prune(&shard).await {
                tracing::debug!(partition = %shard.partition().topic_partition, %error,
                    "failed to prune the state of share groups; retrying later");
            }
        }
    }

    /// Deletes the records that no key needs.
    async fn prune(&self, shard: &Shard<E, ShareCoordinator>) -> Result<(), ErrorCode> {
        self.supersede_old_records(shard).await?;

        let first_needed = self.runtime.read(shard, ShareCoordinator::first_needed_offset).await?;
        let partition = shard.partition();
        let Some(log_start) = partition.try_with(|log| log.log_start_offset()) else { return Ok(()) };
        if log_start >= first_needed {
            return Ok(());
        }

        // The log is flushed before its start advances. Otherwise a power loss could lose the new
        // snapshots after the old ones are deleted, and their keys would have no state.
        self.logs.flush_all(partition).await.map_err(|_| ErrorCode::KafkaStorageError)?;
        partition.check_leader(LeaderEpoch::NONE)?;
        partition.with(|log| log.delete_records(Some(first_needed))).map_err(|error| error.code())?;
        Ok(())
    }

    /// Writes a tombstone for each key of a deleted topic, and a new snapshot for each key whose last one is cold.
    async fn supersede_old_records(&self, shard: &Shard<E, ShareCoordinator>) -> Result<(), ErrorCode> {
        let list_keys = |state: &ShareCoordinator| (Vec::from_iter(state.keys().cloned()), state.cold_end());
        let (keys, cold_end) = self.runtime.read(shard, list_keys).await?;

        let mut remaining_keys = keys.into_iter();
        let next_decision = |state: &ShareCoordinator, now: Now| {
            let record = remaining_keys.find_map(|key| {
                if self.partition_exists(&key) {
                    state.repeat_cold_snapshot(&key, cold_end, now.wall)
                } else {
                    state.decide(&key, &Operation::Delete, now.wall).record
                }
            })?;
            Some(Decision { record: Some(record), reply: None })
        };
        self.runtime.write_each(shard, next_decision).await;
        Ok(())
    }
}

//! Applies new metadata to this broker's replicas: opens and removes them, and gives them their roles and configs.
//!
//! The central step is [`Assigner::assign`]. It compares one partition with the metadata and does what is missing, so it
//! can be repeated at any time. It runs for each partition that a metadata delta names.
//!
//! Nothing here waits for a disk, so that no partition holds up the metadata of others. Logs are opened and removed by
//! [other tasks](disk_work), and a partition that cannot take its role yet is *postponed*. In both cases the partition is
//! assigned again later, by the metadata of that time.
//!
//! Every caller of `assign` holds the lock `logs.unopened`, so older metadata is never applied after newer.

mod configs;
mod disk_work;
mod roles;
mod truncations;

use std::collections::BTreeSet;
use std::sync::Arc;

use env::Env;
use image::{MetadataDelta, MetadataImage, PartitionRegistration, TopicChange, TopicImage};
use model::{TopicPartition, Uuid};
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::changes::log_changes;
use super::partition::Stalled;
use super::{Partition, ReplicaManager};
use crate::context::{STALL_CHECK_INTERVAL, Turn};
use crate::logs::{LogOwner, Opening, PartitionKey, ShutdownState};
use crate::raft::Applying;
use configs::TopicConfig;

/// Receives each partition's role changes, so that it can keep state in the partitions that this broker leads.
pub(crate) trait LeadershipListener<E: Env>: Send + Sync {
    /// Whether the state of this broker's last leadership is out of use, so that it may lead again.
    fn may_lead(&self, partition: &Partition<E>) -> bool;

    /// This broker has become the leader.
    fn on_elected(&self, partition: &Arc<Partition<E>>);

    /// This broker has stopped leading, or the replica is being removed.
    fn on_resigned(&self, partition: &Partition<E>);
}

/// Gives this broker's replicas the roles that the metadata assigns to them.
pub(crate) struct Assigner<E: Env> {
    replicas: Arc<ReplicaManager<E>>,
    listener: Arc<dyn LeadershipListener<E>>,
    /// The partitions whose role or configuration is behind the metadata.
    postponed: Mutex<BTreeSet<PartitionKey>>,
    has_postponed: Notify,
    /// The partitions that are being truncated for a mirror link.
    truncating: Arc<Mutex<BTreeSet<PartitionKey>>>,
}

/// One pass over some partitions: the metadata to apply, and the disk work that the pass has found so far.
pub(crate) struct AssignmentChanges<E: Env> {
    image: Arc<MetadataImage>,
    /// What is known about the logs that existed at the last shutdown.
    shutdown_state: Arc<ShutdownState>,
    /// A token that all disk work of this pass holds, so that the caller can wait for its end.
    applying: Option<Applying>,
    /// The config that was needed last. The partitions of a topic come one after another, and share it.
    cached_config: Option<TopicConfig>,
    openings: Vec<Opening>,
    removals: Vec<Removal<E>>,
}

/// A replica whose files are to be deleted.
struct Removal<E: Env> {
    topic_partition: TopicPartition,
    /// `None` if the log could not be opened.
    partition: Option<Arc<Partition<E>>>,
}

/// The metadata of a partition that has a replica on this broker.
struct AssignedReplica {
    topic: Arc<TopicImage>,
    registration: Arc<PartitionRegistration>,
}

/// The error of a replica that cannot take its role yet, and must be postponed.
struct NotReady;

impl From<Stalled> for NotReady {
    fn from(_: Stalled) -> Self {
        Self
    }
}

impl<E: Env> AssignmentChanges<E> {
    pub(crate) fn new(
        image: Arc<MetadataImage>,
        shutdown_state: Arc<ShutdownState>,
        applying: Option<Applying>,
    ) -> Self {
        Self {
            image,
            shutdown_state,
            applying,
            cached_config: None,
            openings: Vec::new(),
            removals: Vec::new(),
        }
    }
}

impl<E: Env> Assigner<E> {
    pub(crate) fn new(replicas: Arc<ReplicaManager<E>>, listener: Arc<dyn LeadershipListener<E>>) -> Self {
        Self {
            replicas,
            listener,
            postponed: Mutex::default(),
            has_postponed: Notify::new(),
            truncating: Arc::default(),
        }
    }

    /// The first step for a delta: takes the replicas of deleted topics out of service. The caller holds
    /// `logs.unopened` over both steps, and publishes the new image between them.
    pub(crate) async fn apply_deletions(&self, changes: &mut AssignmentChanges<E>, delta: &MetadataDelta) {
        let mut turn = Turn::default();
        for deleted in delta.topics.iter().filter(|topic| matches!(topic.change, TopicChange::Deleted)) {
            for index in Vec::from_iter(deleted.topic.partitions.keys().copied()) {
                turn.step().await;
                self.remove_obsolete(changes, &TopicPartition::new(&*deleted.topic.name, index), None);
            }
        }
    }

    /// The second step for a delta: applies all other changes since the image `before`.
    pub(crate) async fn apply_changes(
        self: &Arc<Self>,
        mut changes: AssignmentChanges<E>,
        before: &MetadataImage,
        delta: &MetadataDelta,
    ) {
        let mut turn = Turn::default();
        self.replicas.fetchers.resize(&changes.image);

        // Roles come before configs: a smaller `min.insync.replicas` would let a former leader commit alone.
        self.apply_partition_changes(&mut changes, delta, &mut turn).await;
        self.apply_config_changes(&mut changes, before, delta, &mut turn).await;

        self.start_disk_work(changes);
    }

    /// Brings postponed partitions up to date as soon as they are ready. Runs until the node stops.
    pub(crate) async fn catch_up(self: Arc<Self>) {
        let ReplicaManager { node, logs, .. } = &*self.replicas;
        loop {
            self.has_postponed.notified().await;
            node.env.sleep(STALL_CHECK_INTERVAL).await;

            let _exclusive = logs.unopened.hold().await;
            if node.is_stopping() {
                return;
            }

            let mut changes = self.current_changes(None);
            let postponed = std::mem::take(&mut *self.postponed.lock());
            for (topic_id, index) in postponed {
                let Some(partition) = logs.table.by_id(topic_id, index) else { continue };
                self.assign(&mut changes, &partition.topic_partition);
                self.reconfigure(&mut changes, &partition);
            }
            self.start_disk_work(changes);
        }
    }

    /// Begins a pass with the newest metadata.
    fn current_changes(&self, applying: Option<Applying>) -> AssignmentChanges<E> {
        AssignmentChanges::new(self.replicas.metadata.image(), Arc::default(), applying)
    }

    async fn apply_partition_changes(
        &self,
        changes: &mut AssignmentChanges<E>,
        delta: &MetadataDelta,
        turn: &mut Turn,
    ) {
        for changed in &delta.topics {
            let topic = &changed.topic;
            match &changed.change {
                TopicChange::Deleted => {}
                TopicChange::Created => {
                    for index in Vec::from_iter(topic.partitions.keys().copied()) {
                        turn.step().await;
                        self.assign(changes, &TopicPartition::new(&*topic.name, index));
                    }
                }
                TopicChange::Partitions(partitions) => {
                    for (index, before, after) in partitions {
                        turn.step().await;
                        let topic_partition = TopicPartition::new(&*topic.name, *index);
                        if let Some(before) = before {
                            self.report_change(&topic_partition, before, after);
                        }
                        self.assign(changes, &topic_partition);
                    }
                }
            }
        }
    }

    fn report_change(
        &self,
        partition: &TopicPartition,
        before: &PartitionRegistration,
        after: &PartitionRegistration,
    ) {
        let own_id = self.replicas.node.config.node_id;
        if after.leader == own_id {
            self.replicas.node.metrics.isr_changed(before, after);
        }
        if before.replicas.contains(&own_id) || after.replicas.contains(&own_id) {
            log_changes(own_id, partition, before, after);
        }
    }

    /// Makes the replica with this name what the metadata says, or begins to.
    fn assign(&self, changes: &mut AssignmentChanges<E>, topic_partition: &TopicPartition) {
        let logs = &self.replicas.logs;
        let assigned = self.assigned_replica(&changes.image, topic_partition);
        let assigned_topic_id = assigned.as_ref().map(|assigned| assigned.topic.id);
        self.remove_obsolete(changes, topic_partition, assigned_topic_id);

        let Some(assigned) = assigned else { return };
        if logs.unopened.is_busy(topic_partition) {
            // The task that is opening or removing a log of this name assigns the partition when it is done.
            return;
        }

        let Some(partition) = logs.table.at(topic_partition) else {
            self.queue_opening(changes, topic_partition, assigned);
            return;
        };
        self.replicas.fsync_proofs.note(&changes.image, &partition, &assigned.registration);
        if let Err(NotReady) = self.apply_role(&changes.image, &partition, &assigned.registration) {
            self.postpone(&partition);
        }
    }

    fn assigned_replica(&self, image: &MetadataImage, partition: &TopicPartition) -> Option<AssignedReplica> {
        let topic = image.topic(&partition.topic)?;
        let registration = topic.partitions.get(&partition.partition)?;
        if !registration.replicas.contains(&self.replicas.node.config.node_id) {
            return None;
        }
        Some(AssignedReplica { topic: Arc::clone(topic), registration: Arc::clone(registration) })
    }

    fn queue_opening(
        &self,
        changes: &mut AssignmentChanges<E>,
        topic_partition: &TopicPartition,
        assigned: AssignedReplica,
    ) {
        let unopened = &self.replicas.logs.unopened;
        let AssignedReplica { topic, registration } = assigned;
        let index = topic_partition.partition;
        let config = self.topic_config(changes, topic.id, &topic.name).log;

        // A log that failed to open before keeps the shutdown state of that attempt.
        let earlier_state = unopened.shutdown_state_of(&topic, index);
        let shutdown_state = earlier_state.unwrap_or_else(|| Arc::clone(&changes.shutdown_state));

        unopened.set_busy(topic_partition, /* is_busy */ true);
        changes.openings.push(Opening { topic, index, registration, config, shutdown_state });
    }

    /// Takes the replica with this name out of service and queues its removal, unless it has the assigned topic id.
    fn remove_obsolete(
        &self,
        changes: &mut AssignmentChanges<E>,
        topic_partition: &TopicPartition,
        assigned_topic_id: Option<Uuid>,
    ) {
        let logs = &self.replicas.logs;
        let partition = logs.table.at(topic_partition);
        let local_topic_id = match &partition {
            Some(partition) => Some(partition.topic_id),
            None => logs.unopened.topic_id_of(topic_partition),
        };
        let is_obsolete = local_topic_id.is_some() && local_topic_id != assigned_topic_id;
        if !is_obsolete || logs.unopened.is_busy(topic_partition) {
            return;
        }

        if let Some(partition) = &partition {
            logs.table.remove(partition.topic_id, topic_partition.partition.0);
            // If the partition is stalled, the task that removes it makes it resign.
            _ = self.resign(partition);
        }

        logs.unopened.remove(topic_partition);
        logs.unopened.set_busy(topic_partition, /* is_busy */ true);
        changes.removals.push(Removal { topic_partition: topic_partition.clone(), partition });
    }

    fn postpone(&self, partition: &Partition<E>) {
        self.postponed.lock().insert(partition.key());
        self.has_postponed.notify_one();
    }
}

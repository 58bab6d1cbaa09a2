//! Applies new metadata to this broker's replicas: leads, follows, reconfigures, opens and removes partitions.
//!
//! Nothing here waits for a disk, so that no partition holds up the metadata of others. Logs are opened and removed by
//! [other tasks](disk_work), and a partition whose lock is stalled is postponed. Either is compared with the newest
//! metadata once it is ready. All these steps hold `logs.unopened`.

mod disk_work;
mod truncations;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use controller::config::ConfigValue;
use env::Env;
use image::{
    ConfigResourceType, MetadataDelta, MetadataImage, PartitionRegistration, TopicChange, TopicImage,
};
use model::{NodeId, PartitionIndex, TopicPartition, Uuid};
use parking_lot::Mutex;
use storage::LogConfig;
use tokio::sync::Notify;

use super::changes::log_changes;
use super::{Partition, ReplicaManager};
use crate::context::{STALL_CHECK_INTERVAL, Turn};
use crate::logs::{LogOwner, Opening, PartitionKey, ShutdownState, TOPICS_WITH_FLUSH_RULES};
use crate::raft::Applying;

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
    /// The partitions that are being truncated at their truncations.
    truncating: Arc<Mutex<BTreeSet<PartitionKey>>>,
}

/// The changes for one image, and the disk work that they need.
pub(crate) struct Changes<E: Env> {
    image: Arc<MetadataImage>,
    /// Describes the logs that existed at the last shutdown.
    shutdown_state: Arc<ShutdownState>,
    applying: Option<Applying>,
    /// The config and `min.insync.replicas` of the last topic.
    config: Option<(Uuid, Arc<LogConfig>, usize)>,
    openings: Vec<Opening>,
    /// With their partition, if they are open.
    removals: Vec<(TopicPartition, Option<Arc<Partition<E>>>)>,
}

impl<E: Env> Changes<E> {
    pub(crate) fn new(
        image: Arc<MetadataImage>,
        shutdown_state: Arc<ShutdownState>,
        applying: Option<Applying>,
    ) -> Self {
        Self { image, shutdown_state, applying, config: None, openings: Vec::new(), removals: Vec::new() }
    }
}

/// Callers of the two steps of a delta hold `logs.unopened`, and publish the new image between them.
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

    /// The first step: takes the replicas of deleted topics out of service.
    pub(crate) async fn apply_deletions(&self, changes: &mut Changes<E>, delta: &MetadataDelta) {
        let mut turn = Turn::default();
        for topic in delta.topics.iter().filter(|topic| matches!(topic.change, TopicChange::Deleted)) {
            for index in Vec::from_iter(topic.topic.partitions.keys().copied()) {
                turn.step().await;
                self.remove_unless(changes, &TopicPartition::new(&*topic.topic.name, index), None);
            }
        }
    }

    /// The second step: all other changes since the image `before`.
    pub(crate) async fn apply_changes(
        self: &Arc<Self>,
        mut changes: Changes<E>,
        before: &MetadataImage,
        delta: &MetadataDelta,
    ) {
        let replicas = &self.replicas;
        let image = Arc::clone(&changes.image);
        let mut turn = Turn::default();
        replicas.fetchers.resize(&image);

        for topic in &delta.topics {
            let changed: Vec<_> = match &topic.change {
                TopicChange::Deleted => continue,
                TopicChange::Created => topic.topic.partitions.keys().map(|index| (*index, None)).collect(),
                TopicChange::Partitions(partitions) => partitions
                    .iter()
                    .map(|(index, before, now)| (*index, before.as_ref().zip(Some(now))))
                    .collect(),
            };
            for (index, change) in changed {
                turn.step().await;
                if let Some((before, now)) = change {
                    self.report_change(&topic.topic, index, before, now);
                }
                self.assign(&mut changes, &TopicPartition::new(&*topic.topic.name, index));
            }
        }

        // Only after former leaders have resigned: a smaller `min.insync.replicas` would let one of them commit alone.
        for partition in self.reconfigured(before, &image, delta) {
            turn.step().await;
            let is_tiered =
                |image| replicas.node.configs(image).is_tiered_by_kafka(&partition.topic_partition.topic);
            if is_tiered(before) != is_tiered(&image) {
                self.assign(&mut changes, &partition.topic_partition);
            }
            self.reconfigure(&mut changes, &partition);
        }

        if !delta.configs.is_empty() {
            // A topic may accept data loss now.
            replicas.logs.failures.retry_repairs();
        }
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
            for partition in postponed.into_iter().filter_map(|key| logs.table.by_id(key.0, key.1)) {
                self.assign(&mut changes, &partition.topic_partition);
                self.reconfigure(&mut changes, &partition);
            }
            self.start_disk_work(changes);
        }
    }

    fn current_changes(&self, applying: Option<Applying>) -> Changes<E> {
        Changes::new(self.replicas.metadata.image(), Arc::default(), applying)
    }

    fn report_change(
        &self,
        topic: &TopicImage,
        index: PartitionIndex,
        before: &PartitionRegistration,
        now: &PartitionRegistration,
    ) {
        let own_id = self.replicas.node.config.node_id;
        if now.leader == own_id {
            self.replicas.node.metrics.isr_changed(before, now);
        }
        if before.replicas.contains(&own_id) || now.replicas.contains(&own_id) {
            log_changes(own_id, &TopicPartition::new(&*topic.name, index), before, now);
        }
    }

    /// The topic and the registration of a partition that has a replica on this broker.
    fn assigned(
        &self,
        image: &MetadataImage,
        partition: &TopicPartition,
    ) -> Option<(Arc<TopicImage>, Arc<PartitionRegistration>)> {
        let topic = image.topic(&partition.topic)?;
        let registration = topic.partitions.get(&partition.partition)?;
        let is_here = registration.replicas.contains(&self.replicas.node.config.node_id);
        is_here.then(|| (Arc::clone(topic), Arc::clone(registration)))
    }

    /// Makes the replica with this name what the metadata says, or begins to.
    fn assign(&self, changes: &mut Changes<E>, topic_partition: &TopicPartition) {
        let logs = &self.replicas.logs;
        let assigned = self.assigned(&changes.image, topic_partition);
        self.remove_unless(changes, topic_partition, assigned.as_ref().map(|(topic, _)| topic.id));

        let Some((topic, registration)) = assigned.filter(|_| !logs.unopened.is_busy(topic_partition)) else {
            return;
        };

        if let Some(partition) = logs.table.at(topic_partition) {
            if !self.lead_or_follow(&changes.image, &partition, &registration) {
                self.postpone(&partition);
            }
            return;
        }

        let index = topic_partition.partition;
        let (config, _) = self.config_of(changes, topic.id, &topic.name);
        let shutdown_state = logs
            .unopened
            .shutdown_state_of(&topic, index)
            .unwrap_or_else(|| Arc::clone(&changes.shutdown_state));
        logs.unopened.set_busy(topic_partition, true);
        changes.openings.push(Opening { topic, index, registration, config, shutdown_state });
    }

    /// Takes the replica with this name out of service, unless it belongs to the topic `kept`.
    fn remove_unless(&self, changes: &mut Changes<E>, topic_partition: &TopicPartition, kept: Option<Uuid>) {
        let logs = &self.replicas.logs;
        let partition = self.replicas.logs.table.at(topic_partition);
        let topic_id =
            partition.as_ref().map(|it| it.topic_id).or_else(|| logs.unopened.topic_id_of(topic_partition));
        if topic_id.is_none() || topic_id == kept || logs.unopened.is_busy(topic_partition) {
            return;
        }
        if let Some(partition) = &partition {
            logs.table.remove(partition.topic_id, topic_partition.partition.0);
            self.stop_leading(partition, || partition.resign());
        }

        logs.unopened.remove(topic_partition);
        logs.unopened.set_busy(topic_partition, true);
        changes.removals.push((topic_partition.clone(), partition));
    }

    /// Gives a partition the role that the metadata assigns to this broker. Returns `false` if it must be postponed.
    fn lead_or_follow(
        &self,
        image: &MetadataImage,
        partition: &Arc<Partition<E>>,
        registration: &PartitionRegistration,
    ) -> bool {
        if !self.apply_mirror_truncation(image, partition, registration) {
            return false;
        }

        let replicas = &self.replicas;
        let node = &self.replicas.node;
        let topic = &partition.topic_partition.topic;
        let own_id = node.config.node_id;

        // Its first local offset must not reach other brokers as the log start offset.
        let leader =
            if node.configs(image).is_tiered_by_kafka(topic) { NodeId::NONE } else { registration.leader };

        // A leadership of this broker's previous process does not count: it may have had records that this one lacks.
        let is_elected = leader == own_id && node.is_registered_in(image);
        if is_elected && registration.is_comparing_logs() {
            replicas.log_comparison.due.notify_one();
        } else if is_elected {
            if replicas.remote_recovery.as_ref().is_some_and(|it| !it.allows(image, partition, registration))
            {
                if partition.check_replica(-1).is_ok() {
                    partition.resign();
                }
                return false;
            }

            let was_leader = partition.leader_epoch().is_some();
            // A new leader must not accept writes after a link has drained the old one. The mark is not applied earlier,
            // because a deposed leader would then confirm a log end that is not final.
            let leads = self.listener.may_lead(partition)
                && partition.try_with(|log| log.set_mirror_link(image.mirror_mark(topic).link)).is_some()
                && (was_leader || forget_restored_producers(image, partition))
                && partition.lead(own_id, registration, self.isr_min(image, topic), node.env.now());
            if leads && !was_leader {
                replicas.isr.changes.add(partition.key());
                replicas.logs.flush_if_needed(partition);
                self.listener.on_elected(partition);
            }

            if leads
                && replicas.remote.is_some()
                && registration.leader_recovery_state == image::LEADER_RECOVERING
            {
                replicas.log_comparison.due.notify_one();
            }
            return leads;
        }

        if [NodeId::NONE, own_id].contains(&leader) {
            return self.stop_leading(partition, || partition.resign());
        }

        let follows = self.stop_leading(partition, || partition.follow(leader, registration.leader_epoch));
        if follows {
            replicas.fetchers.fetch(partition, leader);
        }
        follows
    }

    /// Runs a change after which this broker does not lead, even if the change returns `false`.
    fn stop_leading(&self, partition: &Partition<E>, change: impl FnOnce() -> bool) -> bool {
        let was_leader = partition.leader_epoch().is_some();
        let is_done = change();
        mistakes::inject!(FormerCoordinatorGoesOn => return is_done);
        if was_leader {
            self.replicas.deposed_count.fetch_add(u64::from(!is_done), Ordering::Release);
            self.listener.on_resigned(partition);
        }
        is_done
    }

    fn postpone(&self, partition: &Partition<E>) {
        self.postponed.lock().insert(partition.key());
        self.has_postponed.notify_one();
    }

    /// The open partitions whose configs may have changed.
    fn reconfigured(
        &self,
        before: &MetadataImage,
        image: &MetadataImage,
        delta: &MetadataDelta,
    ) -> Vec<Arc<Partition<E>>> {
        let table = &self.replicas.logs.table;
        let level = |image: &MetadataImage| image.features.level(controller::REMOTE_FEATURE);
        if level(before) != level(image)
            || before.is_restoring() != image.is_restoring()
            || !before.hidden_topics().eq(image.hidden_topics())
            || !before.retention_holds().eq(image.retention_holds())
            || delta.configs.iter().any(|resource| resource.kind == ConfigResourceType::Broker)
        {
            return table.all();
        }

        let topics = delta.configs.iter().filter(|resource| resource.kind == ConfigResourceType::Topic);
        let mut names: BTreeSet<&str> = topics.map(|resource| resource.name.as_str()).collect();
        let is_flushed = |image, topic| self.replicas.node.configs(image).has_flush_policy(topic);
        if names.iter().any(|topic| is_flushed(before, topic) != is_flushed(image, topic)) {
            names.extend(TOPICS_WITH_FLUSH_RULES);
        }

        names
            .into_iter()
            .filter_map(|name| image.topic(name))
            .flat_map(|topic| table.for_topic(topic.id))
            .collect()
    }

    /// Applies its topic's config to a partition, unless its role is outdated.
    fn reconfigure(&self, changes: &mut Changes<E>, partition: &Arc<Partition<E>>) {
        if self.postponed.lock().contains(&partition.key()) {
            return;
        }
        let (config, isr_min) = self.config_of(changes, partition.topic_id, &partition.topic_partition.topic);
        if partition.reconfigure(config, isr_min) {
            self.replicas.logs.flush_if_needed(partition);
        } else {
            self.postpone(partition);
        }
    }

    fn config_of(&self, changes: &mut Changes<E>, id: Uuid, topic: &str) -> (Arc<LogConfig>, usize) {
        let Changes { image, config, .. } = changes;
        config.take_if(|(known, ..)| *known != id);
        let (_, config, isr_min) = config.get_or_insert_with(|| {
            (id, self.replicas.logs.topic_log_config(image, topic), self.isr_min(image, topic))
        });
        (Arc::clone(config), *isr_min)
    }

    /// `min.insync.replicas` of a topic.
    fn isr_min(&self, image: &MetadataImage, topic: &str) -> usize {
        match self.replicas.node.configs(image).topic_value(topic, "min.insync.replicas") {
            Some(ConfigValue::Int(count)) => usize::try_from(count).unwrap_or(1),
            _ => 1,
        }
    }
}

/// Returns `false` if the partition is stalled.
fn forget_restored_producers<E: Env>(image: &MetadataImage, partition: &Partition<E>) -> bool {
    let Some(restore) = image.topic_restore(partition.topic_id) else { return true };
    partition.try_with(|log| log.forget_restored_producers(restore.first_epoch)).is_some()
}

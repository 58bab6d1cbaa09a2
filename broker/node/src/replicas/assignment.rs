//! Applies new metadata to this broker's replicas: opens, leads, follows, reconfigures and removes partitions.

use std::sync::Arc;

use controller::config::ConfigValue;
use env::Env;
use futures::StreamExt;
use image::{
    ConfigResourceType, MetadataDelta, MetadataImage, PartitionRegistration, TopicChange, TopicImage,
};
use model::{NodeId, PartitionIndex, TopicPartition, Uuid};
use storage::{LogAccess, LogConfig};

use super::changes::log_changes;
use super::truncation::Truncation;
use super::{Partition, ReplicaManager};
use crate::logs::{LogOwner, LogPlacement, Opening, ShutdownState};

/// Receives each partition's role changes, so that it can keep state in the partitions that this broker leads.
pub(crate) trait LeadershipListener<E: Env>: Sync {
    /// This broker has become the leader.
    fn on_elected(&self, partition: &Arc<Partition<E>>);

    /// This broker has stopped leading, or the replica is being removed.
    fn on_resigned(&self, partition: &Partition<E>) -> impl Future<Output = ()> + Send;
}

/// Replicas that are no longer assigned to this broker.
struct Removed<E: Env> {
    opened: Vec<Arc<Partition<E>>>,
    unopened: Vec<TopicPartition>,
}

impl<E: Env> Default for Removed<E> {
    fn default() -> Self {
        Self { opened: Vec::new(), unopened: Vec::new() }
    }
}

/// Callers of the two steps of a delta hold `logs.unopened`, and publish the new image between them.
impl<E: Env> ReplicaManager<E> {
    /// The first step: removes the replicas of deleted topics.
    pub(crate) async fn apply_deletions(&self, delta: &MetadataDelta, listener: &impl LeadershipListener<E>) {
        let mut removed = Removed::default();
        for topic in delta.topics.iter().filter(|topic| matches!(topic.change, TopicChange::Deleted)) {
            removed.opened.extend(self.logs.table.remove_topic(topic.topic.id));
            removed.unopened.extend(self.logs.unopened.remove_topic(topic.topic.id));
        }
        self.remove(removed, listener).await;
    }

    /// The second step: all other changes. `shutdown_state` describes the logs that existed at the last shutdown.
    pub(crate) async fn apply_changes(
        &self,
        image: &MetadataImage,
        delta: &MetadataDelta,
        shutdown_state: Arc<ShutdownState>,
        listener: &impl LeadershipListener<E>,
    ) {
        self.fetchers.resize(image);
        let mut changed = Vec::new();
        for topic in &delta.topics {
            match &topic.change {
                TopicChange::Deleted => {}
                TopicChange::Created => {
                    changed.extend(
                        topic.topic.partitions.keys().map(|index| (Arc::clone(&topic.topic), *index)),
                    );
                }
                TopicChange::Partitions(partitions) => {
                    for (index, before, now) in partitions {
                        changed.push((Arc::clone(&topic.topic), *index));
                        if let Some(before) = before {
                            self.report_change(&topic.topic, *index, before, now);
                        }
                    }
                }
            }
        }
        self.open_and_assign(image, changed, shutdown_state, listener).await;
        // Only after former leaders have resigned: a smaller `min.insync.replicas` would let one of them commit alone.
        self.reconfigure(image, delta);
        if !delta.configs.is_empty() {
            // A topic may accept data loss now.
            self.logs.failures.retry_repairs();
        }
    }

    fn report_change(
        &self,
        topic: &TopicImage,
        index: PartitionIndex,
        before: &PartitionRegistration,
        now: &PartitionRegistration,
    ) {
        let own_id = self.node.config.node_id;
        if now.leader == own_id {
            self.node.metrics.isr_changed(before, now);
        }
        if before.replicas.contains(&own_id) || now.replicas.contains(&own_id) {
            log_changes(own_id, &TopicPartition::new(&*topic.name, index), before, now);
        }
    }

    /// Retries the logs that could not be opened: a random one first, and the others if that succeeds. Trying all at once
    /// could recover each of them in vain.
    pub(crate) async fn retry_unopened(&self, listener: &impl LeadershipListener<E>) {
        let (env, unopened) = (&self.node.env, &self.logs.unopened);
        let _exclusive = unopened.hold().await;
        let mut others = unopened.due(env.now());
        if others.is_empty() || self.node.is_stopping() {
            return;
        }
        let one = others.swap_remove((env.random_u64() % others.len() as u64) as usize);
        let image = self.metadata.image();
        for batch in [vec![one], others] {
            let partitions = batch
                .iter()
                .filter_map(|at| Some((Arc::clone(image.topic(&at.topic)?), at.partition)))
                .collect();
            self.open_and_assign(&image, partitions, Arc::default(), listener).await;
            if batch.iter().any(|at| unopened.contains(at)) {
                return;
            }
        }
    }

    async fn open_and_assign(
        &self,
        image: &MetadataImage,
        changed: Vec<(Arc<TopicImage>, PartitionIndex)>,
        shutdown_state: Arc<ShutdownState>,
        listener: &impl LeadershipListener<E>,
    ) {
        let logs = &self.logs;
        let mut configs: Option<(Uuid, Arc<LogConfig>)> = None;
        let mut openings = Vec::new();
        let mut removed = Removed::default();
        for (topic, index) in changed {
            let Some(registration) = topic.partitions.get(&index).cloned() else { continue };
            if !registration.replicas.contains(&self.node.config.node_id) {
                removed.opened.extend(logs.table.remove(topic.id, index.0));
                removed.unopened.extend(logs.unopened.remove(&topic, index));
                continue;
            }
            if let Some(partition) = logs.table.by_id(topic.id, index.0) {
                self.lead_or_follow(image, &partition, &registration, listener).await;
                continue;
            }
            let config = match &configs {
                Some((id, config)) if *id == topic.id => Arc::clone(config),
                _ => logs.topic_log_config(image, &topic.name),
            };
            configs = Some((topic.id, Arc::clone(&config)));
            let shutdown_state =
                logs.unopened.shutdown_state_of(&topic, index).unwrap_or_else(|| Arc::clone(&shutdown_state));
            openings.push(Opening { topic, index, registration, config, shutdown_state });
        }
        let (placement, opens_any) = (LogPlacement::new(), !openings.is_empty());
        let opened = futures::stream::iter(openings)
            .map(|opening| self.open(&placement, opening, listener))
            .buffer_unordered(self.node.config.recovery_concurrency.max(1));
        opened.for_each(|()| std::future::ready(())).await;
        if opens_any && logs.dirs.all.len() > 1 {
            logs.dirs.report_due.notify_one();
            logs.dirs.move_due.notify_one();
        }
        self.remove(removed, listener).await;
    }

    async fn open(&self, placement: &LogPlacement, opening: Opening, listener: &impl LeadershipListener<E>) {
        let new_partition = |at, log| Partition::new(at, opening.topic.id, log);
        let Some(partition) = self.logs.open(placement, &opening, new_partition).await else { return };
        // Only once it is in the table: a checkpoint must find it in one of the two.
        let is_late = self.logs.unopened.remove(&opening.topic, opening.index).is_some();
        if is_late && !opening.shutdown_state.is_clean {
            // Startup has already checkpointed the recovery of the other logs.
            self.truncations.defer(Truncation::begin(&partition));
        }
        self.lead_or_follow(&self.metadata.image(), &partition, &opening.registration, listener).await;
    }

    /// Gives a partition the role that the metadata assigns to this broker.
    async fn lead_or_follow(
        &self,
        image: &MetadataImage,
        partition: &Arc<Partition<E>>,
        registration: &PartitionRegistration,
        listener: &impl LeadershipListener<E>,
    ) {
        let (own_id, was_leader) = (self.node.config.node_id, partition.leader_epoch().is_some());
        // A leadership of this broker's previous process does not count: it may have had records that this one lacks.
        let is_elected = registration.leader == own_id && self.node.is_registered_in(image);
        if is_elected && registration.is_comparing_logs() {
            self.log_comparison.due.notify_one();
        } else if is_elected {
            let isr_min = self.isr_min(image, &partition.at.topic);
            // A new leader must not accept writes after a link has drained the old one. The mark is not applied earlier,
            // because a deposed leader would then confirm a log end that is not final.
            partition.with(|log| log.set_mirror_link(image.mirror_mark(&partition.at.topic).link));
            partition.lead(own_id, registration, isr_min, self.node.env.now());
            if !was_leader {
                self.isr.changes.add(partition.key());
                listener.on_elected(partition);
            }
            return;
        }
        if [NodeId::NONE, own_id].contains(&registration.leader) {
            partition.resign();
        } else {
            partition.follow(registration.leader, registration.leader_epoch);
            self.fetchers.fetch(partition, registration.leader);
        }
        mistakes::inject!(FormerCoordinatorGoesOn => return);
        if was_leader {
            listener.on_resigned(partition).await;
        }
    }

    /// Takes partitions out of service at once, and deletes their files later.
    async fn remove(&self, removed: Removed<E>, listener: &impl LeadershipListener<E>) {
        if removed.opened.is_empty() && removed.unopened.is_empty() {
            return;
        }
        for partition in &removed.opened {
            partition.resign();
            listener.on_resigned(partition).await;
        }
        self.logs.remove(removed.opened, removed.unopened).await;
    }

    /// Applies changed configs to the logs.
    fn reconfigure(&self, image: &MetadataImage, delta: &MetadataDelta) {
        let all_changed = delta.configs.iter().any(|resource| resource.kind == ConfigResourceType::Broker);
        if all_changed {
            let mut current: Option<(Uuid, Arc<LogConfig>)> = None;
            for partition in self.logs.table.all() {
                let config = match &current {
                    Some((id, config)) if *id == partition.topic_id => Arc::clone(config),
                    _ => self.logs.topic_log_config(image, &partition.at.topic),
                };
                current = Some((partition.topic_id, Arc::clone(&config)));
                partition.reconfigure(config, self.isr_min(image, &partition.at.topic));
            }
            return;
        }
        for resource in &delta.configs {
            if resource.kind != ConfigResourceType::Topic {
                continue;
            }
            let Some(topic) = image.topic(&resource.name) else { continue };
            let config = self.logs.topic_log_config(image, &topic.name);
            let isr_min = self.isr_min(image, &topic.name);
            for partition in self.logs.table.of_topic(topic.id) {
                partition.reconfigure(Arc::clone(&config), isr_min);
            }
        }
    }

    /// `min.insync.replicas` of a topic.
    fn isr_min(&self, image: &MetadataImage, topic: &str) -> usize {
        match self.node.configs(image).topic_value(topic, "min.insync.replicas") {
            Some(ConfigValue::Int(count)) => usize::try_from(count).unwrap_or(1),
            _ => 1,
        }
    }
}

//! Applies changed configs to open replicas.
//!
//! A log's config depends on its topic's configs, the broker's defaults, and on restores and backups. A change of one
//! topic visits only the partitions that it can affect. Any other visits all.

use std::collections::BTreeSet;
use std::sync::Arc;

use controller::config::topic_settings;
use env::Env;
use image::{ConfigResourceType, MetadataDelta, MetadataImage};
use model::Uuid;
use storage::LogConfig;

use super::{Assigner, AssignmentChanges};
use crate::context::Turn;
use crate::logs::{LogOwner, TOPICS_WITH_FLUSH_RULES};
use crate::replicas::Partition;
use crate::replicas::partition::Stalled;

/// The settings of all partitions of a topic.
#[derive(Clone)]
pub(super) struct TopicConfig {
    topic_id: Uuid,
    pub(super) log: Arc<LogConfig>,
    isr_min: usize,
}

impl<E: Env> Assigner<E> {
    pub(super) async fn apply_config_changes(
        &self,
        changes: &mut AssignmentChanges<E>,
        before: &MetadataImage,
        delta: &MetadataDelta,
        turn: &mut Turn,
    ) {
        for partition in self.affected_partitions(before, &changes.image, delta) {
            turn.step().await;

            // This setting also decides whether the partition has a role.
            let topic = &partition.topic_partition.topic;
            let is_tiered_by_kafka = |image| self.replicas.node.configs(image).is_tiered_by_kafka(topic);
            if is_tiered_by_kafka(before) != is_tiered_by_kafka(&changes.image) {
                self.assign(changes, &partition.topic_partition);
            }

            self.reconfigure(changes, &partition);
        }

        if !delta.configs.is_empty() {
            // A topic may accept data loss now.
            self.replicas.logs.failures.retry_repairs();
        }
    }

    /// Applies its topic's config to a partition. A postponed partition gets it later, after its role.
    pub(super) fn reconfigure(&self, changes: &mut AssignmentChanges<E>, partition: &Arc<Partition<E>>) {
        if self.postponed.lock().contains(&partition.key()) {
            return;
        }

        let config = self.topic_config(changes, partition.topic_id, &partition.topic_partition.topic);
        match partition.reconfigure(config.log, config.isr_min) {
            Ok(()) => self.replicas.logs.flush_if_needed(partition),
            Err(Stalled) => self.postpone(partition),
        }
    }

    pub(super) fn topic_config(
        &self,
        changes: &mut AssignmentChanges<E>,
        topic_id: Uuid,
        topic: &str,
    ) -> TopicConfig {
        if let Some(cached) = &changes.cached_config
            && cached.topic_id == topic_id
        {
            return cached.clone();
        }

        let config = TopicConfig {
            topic_id,
            log: self.replicas.logs.topic_log_config(&changes.image, topic),
            isr_min: self.isr_min(&changes.image, topic),
        };
        changes.cached_config = Some(config.clone());
        config
    }

    /// `min.insync.replicas` of a topic.
    pub(super) fn isr_min(&self, image: &MetadataImage, topic: &str) -> usize {
        usize::try_from(
            self.replicas.node.configs(image).topic_value(topic, topic_settings::MIN_INSYNC_REPLICAS),
        )
        .unwrap_or(1)
    }

    /// The open partitions whose configs may have changed.
    fn affected_partitions(
        &self,
        before: &MetadataImage,
        after: &MetadataImage,
        delta: &MetadataDelta,
    ) -> Vec<Arc<Partition<E>>> {
        let table = &self.replicas.logs.table;
        if affects_all_topics(before, after, delta) {
            return table.all();
        }

        let topics = delta.configs.iter().filter(|resource| resource.kind == ConfigResourceType::Topic);
        let mut names: BTreeSet<&str> = topics.map(|resource| resource.name.as_str()).collect();

        // Whether some internal topics are flushed depends on the flush policies of the other topics.
        let is_flushed = |image, topic| self.replicas.node.configs(image).has_flush_policy(topic);
        if names.iter().any(|topic| is_flushed(before, topic) != is_flushed(after, topic)) {
            names.extend(TOPICS_WITH_FLUSH_RULES);
        }

        let topics = names.into_iter().filter_map(|name| after.topic(name));
        topics.flat_map(|topic| table.for_topic(topic.id)).collect()
    }
}

fn affects_all_topics(before: &MetadataImage, after: &MetadataImage, delta: &MetadataDelta) -> bool {
    let remote_level = |image: &MetadataImage| image.features.level(controller::REMOTE_FEATURE);
    remote_level(before) != remote_level(after)
        || before.is_restoring() != after.is_restoring()
        || before.hidden_topics().ne(after.hidden_topics())
        || before.retention_holds().ne(after.retention_holds())
        || delta.configs.iter().any(|resource| resource.kind == ConfigResourceType::Broker)
}

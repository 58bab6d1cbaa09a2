//! The changes between two images, so that a node processes only those.
//!
//! Images share unchanged structure, so the cost depends on the number of changes, not on the size of the cluster.

use std::sync::Arc;

use imbl::ordmap::DiffItem;
use model::{NodeId, PartitionIndex};

use crate::{ConfigResource, MetadataImage, PartitionRegistration, TopicImage};

/// The differences between two images; each list is in the order of its keys.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct MetadataDelta {
    /// Topics that were created, deleted or changed.
    pub topics: Vec<TopicDelta>,
    /// Resources whose configuration changed, including deleted topics.
    pub configs: Vec<ConfigResource>,
    /// Features whose finalized level changed.
    pub features: Vec<String>,
    /// Brokers whose registration was added, removed or changed, including by fencing.
    pub brokers: Vec<NodeId>,
    /// Controllers whose registration was added, removed or changed.
    pub controllers: Vec<NodeId>,
    /// Whether a client quota changed.
    pub client_quotas: bool,
    /// Whether an access control entry, a SCRAM credential or a delegation token changed.
    pub security: bool,
}

/// The change to one topic.
#[derive(Clone, Debug, PartialEq)]
pub struct TopicDelta {
    /// The topic's new state, or its last state if it was deleted.
    pub topic: Arc<TopicImage>,
    /// The change.
    pub change: TopicChange,
}

/// How a topic changed.
#[derive(Clone, Debug, PartialEq)]
pub enum TopicChange {
    /// It was created.
    Created,
    /// It was deleted.
    Deleted,
    /// These partitions were added or changed: the old state (`None` if added) and the new one.
    Partitions(Vec<(PartitionIndex, Option<Arc<PartitionRegistration>>, Arc<PartitionRegistration>)>),
}

impl MetadataDelta {
    /// From `old` to `new`.
    pub fn between(old: &MetadataImage, new: &MetadataImage) -> MetadataDelta {
        let mut topics = Vec::new();
        for item in old.topics.by_id.diff(&new.topics.by_id) {
            let (topic, change) = match item {
                DiffItem::Add(_, topic) => (topic, TopicChange::Created),
                DiffItem::Remove(_, topic) => (topic, TopicChange::Deleted),
                DiffItem::Update { old: (_, before), new: (_, topic) } => (topic, partitions(before, topic)),
            };
            topics.push(TopicDelta { topic: topic.clone(), change });
        }
        MetadataDelta {
            topics,
            configs: changed_keys(&old.configs, &new.configs),
            features: changed_keys(&old.features.levels, &new.features.levels),
            brokers: changed_keys(&old.cluster.brokers, &new.cluster.brokers),
            controllers: changed_keys(&old.cluster.controllers, &new.cluster.controllers),
            client_quotas: old.client_quotas.diff(&new.client_quotas).next().is_some(),
            security: old.acls.diff(&new.acls).next().is_some()
                || old.scram.diff(&new.scram).next().is_some()
                || old.delegation_tokens.diff(&new.delegation_tokens).next().is_some(),
        }
    }

    /// Whether there is no change to process. Producer id blocks and NoOps do not count.
    pub fn is_empty(&self) -> bool {
        *self == MetadataDelta::default()
    }
}

fn partitions(before: &TopicImage, now: &TopicImage) -> TopicChange {
    let mut changed = Vec::new();
    for item in before.partitions.diff(&now.partitions) {
        match item {
            DiffItem::Add(index, partition) => changed.push((*index, None, partition.clone())),
            DiffItem::Update { old: (index, before), new: (_, partition) } => {
                changed.push((*index, Some(before.clone()), partition.clone()));
            }
            // No record removes a single partition.
            DiffItem::Remove(..) => {}
        }
    }
    TopicChange::Partitions(changed)
}

fn changed_keys<K: Ord + Clone, V: PartialEq + Clone>(
    old: &imbl::OrdMap<K, V>,
    new: &imbl::OrdMap<K, V>,
) -> Vec<K> {
    old.diff(new)
        .map(|item| match item {
            DiffItem::Add(key, _) | DiffItem::Remove(key, _) => key.clone(),
            DiffItem::Update { new: (key, _), .. } => key.clone(),
        })
        .collect()
}

//! Resolves the defaults of a topic for the policies, alike on a controller and without a cluster.

use std::collections::{BTreeMap, BTreeSet};

use image::{ConfigResource, MetadataImage, PartitionRegistration, TopicImage};
use model::NodeId;
use security::topic_policy::{Policies, Source, Sourced, Topic};

use crate::config::{ConfigSource, NodeConfigs, broker_settings};

/// A topic as a manifest or a request declares it.
#[derive(Clone, Copy, Debug)]
pub struct DeclaredTopic<'a> {
    /// The topic's name.
    pub name: &'a str,
    /// The number of partitions; `None` for `num.partitions`.
    pub partitions: Option<i64>,
    /// The replication factor; `None` for `default.replication.factor`.
    pub replicas: Option<i64>,
    /// The topic's own configs.
    pub configs: &'a BTreeMap<String, String>,
}

/// The topic that a controller with these broker configs would check.
pub fn resolve_policy_topic(
    policies: &Policies,
    declared: &DeclaredTopic<'_>,
    broker_configs: &BTreeMap<String, String>,
) -> Topic {
    let configs = NodeConfigs { node: NodeId::NONE, file: broker_configs, image: &MetadataImage::default() };
    declared_topic(&configs, &policies.config_names(), declared)
}

pub(super) fn declared_topic(
    configs: &NodeConfigs<'_>,
    keys: &BTreeSet<&str>,
    declared: &DeclaredTopic<'_>,
) -> Topic {
    let own_or = |own: Option<i64>, default: i64| match own {
        Some(value) => Sourced { value, source: Source::Topic },
        None => Sourced { value: default, source: Source::Default },
    };
    let partitions =
        own_or(declared.partitions, configs.broker_value(broker_settings::NUM_PARTITIONS).into());
    let replicas =
        own_or(declared.replicas, configs.broker_value(broker_settings::DEFAULT_REPLICATION_FACTOR).into());

    Topic {
        name: declared.name.to_owned(),
        partitions,
        replicas: Sourced { value: replicas.value..=replicas.value, source: replicas.source },
        configs: effective_configs(configs, keys, |key| declared.configs.get(key)),
    }
}

pub(super) fn existing_topic(configs: &NodeConfigs<'_>, keys: &BTreeSet<&str>, topic: &TopicImage) -> Topic {
    let replica_counts = || topic.partitions.values().map(|partition| target_replica_count(partition));
    let fewest = replica_counts().min().unwrap_or(0);
    let most = replica_counts().max().unwrap_or(0);
    let own = configs.image.config(&ConfigResource::topic(&*topic.name));

    Topic {
        name: topic.name.to_string(),
        partitions: Sourced { value: topic.partitions.len() as i64, source: Source::Topic },
        replicas: Sourced { value: fewest..=most, source: Source::Topic },
        configs: effective_configs(configs, keys, |key| own.get(key)),
    }
}

/// The values of `keys` for a topic whose own values `own` returns.
pub(super) fn effective_configs<'a>(
    configs: &NodeConfigs<'_>,
    keys: &BTreeSet<&str>,
    own: impl Fn(&str) -> Option<&'a String>,
) -> BTreeMap<String, Sourced<String>> {
    let resolve = |key: &str| {
        let (value, source) = configs.resolve(key, own(key))?;
        let source = if source == ConfigSource::Topic { Source::Topic } else { Source::Default };
        Some((key.to_owned(), Sourced { value, source }))
    };
    keys.iter().copied().filter_map(resolve).collect()
}

/// The number of replicas once a reassignment is complete.
pub(crate) fn target_replica_count(partition: &PartitionRegistration) -> i64 {
    partition.replicas.iter().filter(|id| !partition.removing_replicas.contains(id)).count() as i64
}

//! Strimzi's resources that exist at one time, by what they stand for in Kafka.

use std::collections::BTreeMap;

use controller::config::topic_key;

use super::resource::{KAFKA, Key, POOL, Resource, TOPIC, USER, integer, is_unresolved_text, items, text};
use crate::brokers::{Brokers, Configs, invalid_value};
use crate::input::{Entry, Id, Role};

/// The namespace and the name of a `Kafka`.
pub(super) type ClusterId<'a> = (&'a str, &'a str);

#[derive(Default)]
pub(super) struct Side<'a> {
    pub(super) resources: BTreeMap<Key<'a>, Resource<'a>>,
    /// The declarations that a later one with the same key replaces.
    pub(super) replaced: BTreeMap<Key<'a>, Vec<Resource<'a>>>,
    /// The objects that are not Strimzi's, of which Secrets and Namespaces matter.
    pub(super) others: BTreeMap<&'a Id, &'a Entry>,
    clusters: BTreeMap<ClusterId<'a>, Cluster<'a>>,
    /// The namespace of the `Kafka` that watches a kind, by that kind, the watched namespace and the cluster's name.
    watchers: BTreeMap<Key<'a>, &'a str>,
    /// The `KafkaTopic`s by their cluster and their topic's name, in which Kafka does not tell `.` from `_`.
    topics: BTreeMap<(ClusterId<'a>, String), Vec<Resource<'a>>>,
}

/// A `Kafka` with its node pools.
pub(super) struct Cluster<'a> {
    pub(super) kafka: Resource<'a>,
    pub(super) pools: Vec<Resource<'a>>,
    /// `spec.kafka.config` as it is written.
    pub(super) configs: Configs,
    /// The brokers, with those of the configs that are valid and resolved.
    pub(super) brokers: Brokers,
    /// The number of brokers; `None` if the input does not show it.
    pub(super) broker_count: Option<i64>,
}

impl<'a> Side<'a> {
    /// Of several objects with one key, the last counts.
    pub(super) fn new(
        strimzi: impl IntoIterator<Item = &'a Entry>,
        others: impl IntoIterator<Item = &'a Entry>,
    ) -> Self {
        let others = others.into_iter().map(|entry| (&entry.id, entry)).collect();
        let mut side = Self { others, ..Self::default() };
        for resource in strimzi.into_iter().map(|entry| Resource { entry }) {
            let earlier = side.resources.insert(resource.key(), resource);
            if let Some(earlier) = earlier.filter(|earlier| earlier.entry.role == Role::Reviewed) {
                side.replaced.entry(resource.key()).or_default().push(earlier);
            }
        }

        for kafka in side.with_kind(KAFKA).into_iter().filter(|kafka| kafka.unreadable().is_none()) {
            side.clusters.insert((kafka.namespace(), kafka.name()), Cluster::new(kafka));
            for kind in [TOPIC, USER] {
                if let Some(watched) = kafka.get(operator_path(kind))["watchedNamespace"].as_str() {
                    side.watchers.insert((kind, watched, kafka.name()), kafka.namespace());
                }
            }
        }

        for pool in side.with_kind(POOL) {
            if let Some(cluster) = side.cluster_id(pool).and_then(|id| side.clusters.get_mut(&id)) {
                cluster.pools.push(pool);
            }
        }
        for cluster in side.clusters.values_mut() {
            cluster.broker_count = cluster.count_brokers();
        }

        for topic in side.with_kind(TOPIC) {
            if let Some(id) = side.cluster_id(topic) {
                side.topics.entry((id, topic.kafka_name().replace('.', "_"))).or_default().push(topic);
            }
        }
        side
    }

    pub(super) fn get(&self, key: Key<'a>) -> Option<Resource<'a>> {
        self.resources.get(&key).copied()
    }

    /// The `Kafka` that a resource is or belongs to, whether or not the input has it.
    pub(super) fn cluster_id(&self, resource: Resource<'a>) -> Option<ClusterId<'a>> {
        if resource.kind() == KAFKA {
            return Some((resource.namespace(), resource.name()));
        }

        let name = resource.cluster_label().filter(|_| resource.has_rules())?;
        let watcher = self.watchers.get(&(resource.kind(), resource.namespace(), name));
        Some((watcher.copied().unwrap_or(resource.namespace()), name))
    }

    pub(super) fn cluster_for(&self, resource: Resource<'a>) -> Option<&Cluster<'a>> {
        self.clusters.get(&self.cluster_id(resource)?)
    }

    /// The `KafkaTopic`s of the cluster of `topic` whose topics have its name, or one that Kafka cannot tell from it.
    pub(super) fn namesakes(&self, topic: Resource<'a>) -> &[Resource<'a>] {
        let key = self.cluster_id(topic).map(|id| (id, topic.kafka_name().replace('.', "_")));
        key.and_then(|key| self.topics.get(&key)).map_or(&[], Vec::as_slice)
    }

    /// A `Kafka` in this namespace, which a label that matches none was probably meant to name.
    pub(super) fn any_cluster_in(&self, namespace: &'a str) -> Option<ClusterId<'a>> {
        let first = self.clusters.range((namespace, "")..).next();
        first.map(|(id, _)| *id).filter(|id| id.0 == namespace)
    }

    fn with_kind(&self, kind: &str) -> Vec<Resource<'a>> {
        self.resources.values().copied().filter(|resource| resource.kind() == kind).collect()
    }
}

impl<'a> Cluster<'a> {
    fn new(kafka: Resource<'a>) -> Self {
        let configs = kafka.configs("spec.kafka.config");

        let mut brokers = Brokers::default();
        brokers.file.clone_from(&configs);
        brokers.file.retain(|key, value| !is_unresolved_text(value) && invalid_value(key, value).is_none());
        Self { kafka, pools: Vec::new(), configs, brokers, broker_count: None }
    }

    /// Whether the brokers are those of `spec.kafka.replicas` and `spec.kafka.storage`, which node pools replace.
    pub(super) fn has_own_nodes(&self) -> bool {
        let has_pools = self.kafka.entry.annotation("strimzi.io/node-pools") == Some("enabled");
        !has_pools && !self.kafka.get("spec.kafka.replicas").is_null()
    }

    /// Whether the cluster's Entity Operator manages this topic or user.
    pub(super) fn watches(&self, resource: Resource<'_>) -> bool {
        let operator = self.kafka.get(operator_path(resource.kind()));
        let watched = operator["watchedNamespace"].as_str().unwrap_or(self.kafka.namespace());
        !operator.is_null() && (watched == resource.namespace() || is_unresolved_text(watched))
    }

    /// Whether the brokers' default of a topic config is unresolved or invalid.
    pub(super) fn lacks_default(&self, key: &str) -> bool {
        let synonyms = topic_key(key).map_or(&[][..], |key| key.synonyms);
        let first_set = synonyms.iter().find(|(name, _)| self.configs.contains_key(*name));
        first_set.is_some_and(|(name, _)| !self.brokers.file.contains_key(*name))
    }

    /// Whether Kafka refuses to delete topics.
    pub(super) fn keeps_topics(&self) -> bool {
        self.configs
            .get("delete.topic.enable")
            .is_some_and(|value| value.trim().eq_ignore_ascii_case("false"))
    }

    /// Whether the brokers run Kafka 4 or later; `None` if that depends on Strimzi's version.
    pub(super) fn runs_kafka_4(&self) -> Option<bool> {
        let version = text(self.kafka.get("spec.kafka.version"));
        match version.split('.').next().and_then(|major| major.parse::<u32>().ok()) {
            Some(major) => Some(major >= 4),
            None if !self.kafka.get("spec.zookeeper").is_null() => Some(false),
            None => (self.kafka.get("apiVersion") == "kafka.strimzi.io/v1").then_some(true),
        }
    }

    fn count_brokers(&self) -> Option<i64> {
        if self.pools.is_empty() {
            return integer(self.kafka.get("spec.kafka.replicas")).filter(|_| self.has_own_nodes());
        }

        let mut count = 0_i64;
        for pool in &self.pools {
            let roles = items(pool.get("spec.roles"));
            if !roles.iter().all(|role| role == "controller") {
                count = count.saturating_add(integer(pool.get("spec.replicas"))?);
            }
        }
        // The pools of brokers may be in another repository.
        (count > 0).then_some(count)
    }
}

/// The field of a `Kafka` that deploys the operator of topics or of users.
pub(super) fn operator_path(kind: &str) -> &'static str {
    if kind == TOPIC { "spec.entityOperator.topicOperator" } else { "spec.entityOperator.userOperator" }
}

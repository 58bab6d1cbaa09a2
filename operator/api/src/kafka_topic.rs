//! `KafkaTopic`: one topic of a cluster.

mod restore;

use std::collections::BTreeMap;
use std::sync::LazyLock;

use model::{InvalidTopicName, is_internal_topic, validate_topic_name};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::config_value::{AnyConfigValue, without_nulls};
use crate::rule::{Rule, Transition, check, validations};
use crate::schema::{schema_of, schema_violations};
use crate::{ConfigValue, DeletionPolicy, KafkaTopic, Violation};

pub use restore::TopicRestore;

/// Desired state of a Kafka topic.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(SPEC, &[])))]
pub struct KafkaTopicSpec {
    /// Name of the `KafkaCluster` or `KafkaExternalCluster` that the topic belongs to. Immutable once the topic
    /// exists in a `KafkaCluster`.
    #[schemars(length(min = 1, max = 253))]
    pub cluster: String,
    /// Namespace of the `KafkaCluster`, if it differs from this resource's. The cluster must allow this
    /// resource's namespace in its `spec.topicNamespaces` or `spec.userNamespaces`. Immutable once the topic exists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    pub cluster_namespace: Option<String>,
    /// Name of the topic in Kafka. Defaults to `metadata.name`; set it for a name that is valid in Kafka but
    /// not in Kubernetes. Immutable once the topic exists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 249))]
    pub topic_name: Option<String>,
    /// Number of partitions. It can be increased, but not decreased. Without it, a new topic gets the cluster's
    /// `num.partitions`, and an existing topic keeps its partitions.
    #[serde(default = "default_partitions", skip_serializing_if = "is_default_partitions")]
    #[schemars(range(min = 1, max = 100_000))]
    pub partitions: i32,
    /// Replication factor. Defaults to the cluster's `default.replication.factor`, which is 3 in a cluster of
    /// three or more brokers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1000))]
    pub replicas: Option<i16>,
    /// Topic configuration, for example `retention.ms`. A value is a string, a number, a boolean or a list.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty", deserialize_with = "without_nulls")]
    #[schemars(with = "BTreeMap<String, AnyConfigValue>", extend("maxProperties" = 100))]
    pub config: BTreeMap<String, ConfigValue>,
    /// If true, the resource adopts an existing Kafka topic of the same name and updates it to match this
    /// spec. With `drift.mode: Observe`, the adopted topic is left unchanged until the spec changes. A topic that
    /// a resource of this namespace has owned needs it only if the spec would delete records.
    #[serde(default)]
    pub adopt: bool,
    /// How the operator handles drift: changes made to the topic directly in Kafka.
    #[serde(default, skip_serializing_if = "Drift::is_default")]
    pub drift: Drift,
    /// What happens to the topic and its records when the `KafkaTopic` is deleted. Defaults to `Retain`.
    #[serde(default, skip_serializing_if = "is_retain")]
    pub deletion_policy: DeletionPolicy,
    /// Restores the topic from the cluster's backup instead of creating it empty. `{}` restores the newest state of the
    /// topic with the same name. It has no effect while the resource's topic exists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restore: Option<Box<TopicRestore>>,
    /// The ID of a deleted topic of this name, which a new, empty topic may replace. While the backup has the deleted
    /// topic, the resource stalls with the reason `TopicInBackup` until it has this field or `restore`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 40))]
    pub replaces: Option<String>,
}

/// How the operator handles drift: changes made to a topic directly in Kafka.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Drift {
    /// Drift mode for all settings that are not listed in `keys`.
    #[serde(default)]
    pub mode: DriftMode,
    /// Drift modes for individual settings: keys of `config`, `partitions` and `replicas`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 100))]
    pub keys: BTreeMap<String, DriftMode>,
}

/// How the operator handles a change made directly in Kafka.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum DriftMode {
    /// The change is reverted.
    #[default]
    Enforce,
    /// The change is reported in the status, and is kept until the spec changes.
    Observe,
    /// The change is kept. The value in the spec applies only when the topic is created.
    Ignore,
}

impl Drift {
    fn is_default(&self) -> bool {
        *self == Drift::default()
    }

    /// The drift mode of this key.
    pub fn mode_of(&self, key: &str) -> DriftMode {
        self.keys.get(key).copied().unwrap_or(self.mode)
    }
}

fn is_retain(policy: &DeletionPolicy) -> bool {
    *policy == DeletionPolicy::Retain
}

impl KafkaTopicSpec {
    /// The value of `partitions` in a spec that does not set it. As in Kafka's protocol, it leaves the number to the brokers.
    pub const DEFAULT_PARTITIONS: i32 = -1;
}

const fn default_partitions() -> i32 {
    KafkaTopicSpec::DEFAULT_PARTITIONS
}

fn is_default_partitions(partitions: &i32) -> bool {
    *partitions == default_partitions()
}

pub(crate) const TOPIC: &[Rule<KafkaTopic>] = &[Rule {
    field: "metadata.name",
    message: "a topic name has at most 249 characters: set a shorter one in spec.topicName",
    cel: "has(self.spec.topicName) || size(self.metadata.name) <= 249",
    holds: |topic| topic.spec.topic_name.is_some() || topic.metadata.name.len() <= 249,
}];

/// These fields can be corrected as long as the topic has not been created.
pub(crate) const TOPIC_CHANGES: &[Transition<KafkaTopic>] = &[
    Transition {
        field: "spec.cluster",
        message: "a topic cannot move to another cluster: restore the previous value, or create another KafkaTopic",
        cel: "self.spec.cluster == oldSelf.spec.cluster || !has(oldSelf.status) || !has(oldSelf.status.topicId) || \
              has(oldSelf.status.externalCluster)",
        holds: |change| {
            change.new.spec.cluster == change.old.spec.cluster
                || !change.status_has("topicId")
                || change.is_external()
        },
    },
    Transition {
        field: "spec.clusterNamespace",
        message: "a topic cannot move to another cluster: restore the previous value, or create another KafkaTopic",
        cel: "(has(self.spec.clusterNamespace) ? self.spec.clusterNamespace : '') == \
              (has(oldSelf.spec.clusterNamespace) ? oldSelf.spec.clusterNamespace : '') || \
              !has(oldSelf.status) || !has(oldSelf.status.topicId) || \
              has(oldSelf.status.externalCluster)",
        holds: |change| {
            change.new.spec.cluster_namespace == change.old.spec.cluster_namespace
                || !change.status_has("topicId")
                || change.is_external()
        },
    },
    Transition {
        field: "spec.topicName",
        message: "a topic cannot be renamed: restore the previous name, or create another KafkaTopic",
        cel: "(has(self.spec.topicName) ? self.spec.topicName : self.metadata.name) == \
              (has(oldSelf.spec.topicName) ? oldSelf.spec.topicName : self.metadata.name) || \
              !has(oldSelf.status) || !has(oldSelf.status.topicId)",
        holds: |change| change.new.topic_name() == change.old.topic_name() || !change.status_has("topicId"),
    },
];

const SPEC: &[Rule<KafkaTopicSpec>] = &[
    Rule {
        field: "topicName",
        message: "use letters, digits, '.', '_' and '-', and not '.' or '..' alone",
        cel: "!has(self.topicName) || self.topicName.matches('^[a-zA-Z0-9._-]*$') && !(self.topicName in ['.', '..'])",
        holds: |spec| match spec.topic_name.as_deref().map(validate_topic_name) {
            // The schema has bounds for these.
            None | Some(Ok(()) | Err(InvalidTopicName::Empty | InvalidTopicName::TooLong(_))) => true,
            Some(Err(InvalidTopicName::Dots | InvalidTopicName::Character(_))) => false,
        },
    },
    Rule {
        field: "topicName",
        message: "this is an internal topic of Kafka: use another name",
        cel: "!has(self.topicName) || \
              !(self.topicName in ['__consumer_offsets', '__transaction_state', '__share_group_state'])",
        holds: |spec| !spec.topic_name.as_deref().is_some_and(is_internal_topic),
    },
    Rule {
        field: "replaces",
        message: "use the topic ID of 22 characters that the resource's status names",
        cel: "!has(self.replaces) || self.replaces.matches('^[A-Za-z0-9_-]{22}$')",
        holds: |spec| spec.replaces.as_deref().is_none_or(restore::is_topic_id),
    },
];

/// The schema of a topic's spec.
pub(crate) static SCHEMA: LazyLock<Value> = LazyLock::new(schema_of::<KafkaTopicSpec>);

/// Validates a topic.
pub(crate) fn violations(topic: &KafkaTopic) -> Vec<Violation> {
    let mut violations = schema_violations(&SCHEMA, "spec", &topic.spec);
    check(TOPIC, "", topic, &mut violations);
    check(SPEC, "spec", &topic.spec, &mut violations);
    if let Some(restore) = &topic.spec.restore {
        check(restore::RULES, "spec.restore", restore, &mut violations);
    }
    violations
}

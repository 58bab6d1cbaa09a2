//! The parts that all resource kinds share.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::kafka_mirror_link::{self, KafkaMirrorLinkSpec};
use crate::{
    KafkaClusterSpec, KafkaConnectSpec, KafkaConnectorSpec, KafkaGroupSpec, KafkaSchemaSpec, KafkaTopicSpec,
    KafkaUserSpec, Role, Violation, kafka_cluster, kafka_connect, kafka_schema, kafka_topic, kafka_user,
};

/// The group and version of all resources.
pub const API_VERSION: &str = "ottla.dev/v1alpha1";

/// The part of Kubernetes' object metadata that Ottla uses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ObjectMeta {
    /// The resource's name.
    pub name: String,
    /// The namespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
    /// Labels, for selection.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
    /// Annotations, for tools.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub annotations: BTreeMap<String, String>,
}

/// A resource: its metadata and its spec.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Resource<S> {
    /// Always [`API_VERSION`].
    pub api_version: String,
    /// The kind.
    pub kind: String,
    /// Name and labels.
    pub metadata: ObjectMeta,
    /// The desired state.
    pub spec: S,
}

/// A Kafka cluster.
pub type KafkaCluster = Resource<KafkaClusterSpec>;
/// A topic of a cluster.
pub type KafkaTopic = Resource<KafkaTopicSpec>;
/// A user of a cluster.
pub type KafkaUser = Resource<KafkaUserSpec>;
/// The configs of a group of a cluster.
pub type KafkaGroup = Resource<KafkaGroupSpec>;
/// A link between two clusters.
pub type KafkaMirrorLink = Resource<KafkaMirrorLinkSpec>;
/// A subject of a cluster's schema registry.
pub type KafkaSchema = Resource<KafkaSchemaSpec>;
/// A group of Kafka Connect workers.
pub type KafkaConnect = Resource<KafkaConnectSpec>;
/// A connector of such a group.
pub type KafkaConnector = Resource<KafkaConnectorSpec>;

/// A resource of any kind.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
#[expect(clippy::large_enum_variant, reason = "only files are read into it")]
pub enum AnyResource {
    /// A cluster.
    KafkaCluster(KafkaCluster),
    /// A cluster that Ottla does not run.
    KafkaExternalCluster(Box<crate::KafkaExternalCluster>),
    /// A topic.
    KafkaTopic(KafkaTopic),
    /// A user.
    KafkaUser(KafkaUser),
    /// A group's configs.
    KafkaGroup(KafkaGroup),
    /// A link.
    KafkaMirrorLink(Box<KafkaMirrorLink>),
    /// A schema.
    KafkaSchema(KafkaSchema),
    /// Connect workers.
    KafkaConnect(Box<KafkaConnect>),
    /// A connector.
    KafkaConnector(KafkaConnector),
}

impl KafkaCluster {
    /// The total number of nodes in all pools.
    pub fn node_count(&self) -> u32 {
        self.spec.pools.iter().map(|pool| pool.replicas).sum()
    }

    /// The number of nodes with the broker role.
    pub fn broker_count(&self) -> u32 {
        let brokers = self.spec.pools.iter().filter(|pool| pool.roles.contains(&Role::Broker));
        brokers.map(|pool| pool.replicas).sum()
    }

    /// Validates the cluster, without looking up other resources.
    pub fn violations(&self) -> Vec<Violation> {
        kafka_cluster::violations(self)
    }
}

impl KafkaTopic {
    /// The topic's name in Kafka.
    pub fn topic_name(&self) -> &str {
        self.spec.topic_name.as_ref().unwrap_or(&self.metadata.name)
    }

    /// Validates the topic, without looking up other resources.
    pub fn violations(&self) -> Vec<Violation> {
        kafka_topic::violations(self)
    }
}

impl AnyResource {
    /// Validates the resource, without looking up other resources.
    pub fn violations(&self) -> Vec<Violation> {
        let (metadata, violations) = match self {
            AnyResource::KafkaCluster(cluster) => (&cluster.metadata, cluster.violations()),
            AnyResource::KafkaExternalCluster(cluster) => (&cluster.metadata, cluster.spec.violations()),
            AnyResource::KafkaTopic(topic) => (&topic.metadata, topic.violations()),
            AnyResource::KafkaUser(user) => (&user.metadata, kafka_user::violations(user)),
            AnyResource::KafkaGroup(group) => (&group.metadata, group.spec.violations()),
            AnyResource::KafkaMirrorLink(link) => (&link.metadata, kafka_mirror_link::violations(link)),
            AnyResource::KafkaSchema(schema) => (&schema.metadata, kafka_schema::violations(schema)),
            AnyResource::KafkaConnect(connect) => (&connect.metadata, kafka_connect::violations(connect)),
            AnyResource::KafkaConnector(connector) => (&connector.metadata, connector.spec.violations()),
        };
        name_violation(&metadata.name).into_iter().chain(violations).collect()
    }

    /// Validates a manifest. That also has the rules which the operator does not apply to a stored resource.
    pub(crate) fn manifest_violations(&self) -> Vec<Violation> {
        let mut violations = self.violations();
        if let AnyResource::KafkaCluster(cluster) = self {
            violations.extend(cluster.spec.admission_violations());
        }
        violations
    }
}

/// The API server checks `metadata.name` itself, so this rule has no CEL counterpart.
fn name_violation(name: &str) -> Option<Violation> {
    let message =
        "use at most 253 lower-case letters, digits, '-' and '.', starting and ending with a letter or digit";
    (!is_object_name(name)).then(|| Violation::new("metadata.name", message))
}

/// Whether a Kubernetes object can have this name.
pub(crate) fn is_object_name(name: &str) -> bool {
    let inside =
        |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-' || byte == b'.';
    let edge =
        |byte: Option<&u8>| byte.is_some_and(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit());
    let bytes = name.as_bytes();
    bytes.len() <= 253 && bytes.iter().copied().all(inside) && edge(bytes.first()) && edge(bytes.last())
}

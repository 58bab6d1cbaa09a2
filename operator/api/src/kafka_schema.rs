//! `KafkaSchema`: one subject of a cluster's schema registry.

mod rules;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::rule::validations;
use crate::status::not_observed;
use crate::{Condition, DeletionPolicy};
pub(crate) use rules::{CHANGES, SCHEMA, violations};

/// Desired state of a subject in the schema registry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::SPEC, &[])))]
pub struct KafkaSchemaSpec {
    /// Name of the `KafkaCluster` or `KafkaExternalCluster` whose schema registry has the subject. Immutable once
    /// the schema is registered in a `KafkaCluster`.
    #[schemars(length(min = 1, max = 253))]
    pub cluster: String,
    /// Namespace of the `KafkaCluster`, if it differs from this resource's. The cluster must allow this
    /// resource's namespace in its `spec.topicNamespaces` or `spec.userNamespaces`. Immutable once the schema
    /// is registered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    pub cluster_namespace: Option<String>,
    /// The subject, such as `orders-value` for the values of the topic `orders`. Defaults to `metadata.name`.
    /// Immutable once the schema is registered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 1024))]
    pub subject: Option<String>,
    /// The language of the schema.
    #[serde(default, rename = "type")]
    pub kind: SchemaType,
    /// The text of the schema. A text that the subject does not have yet becomes its next version.
    #[schemars(length(min = 1, max = 1_048_576))]
    pub schema: String,
    /// The schemas of other subjects that the text uses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100))]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]))]
    pub references: Vec<SchemaReference>,
    /// The subject's compatibility level, which is set before the text is registered. Without it, the subject
    /// keeps a level that was set by other means, or else has the registry's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub compatibility: Option<Compatibility>,
    /// If true, the registry normalizes the text, as for serializers with `normalize.schemas=true`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub normalize: bool,
    /// The value of `status.lostId`, to accept that the registry no longer has the schema under that id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub accept_lost_id: Option<i32>,
    /// What happens to the subject when the `KafkaSchema` is deleted. A deletion is soft: consumers can still
    /// read the schemas by their ids.
    #[serde(default)]
    pub deletion_policy: DeletionPolicy,
}

/// A schema language.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum SchemaType {
    /// Apache Avro.
    #[default]
    Avro,
    /// JSON Schema.
    Json,
    /// Protocol Buffers.
    Protobuf,
}

impl SchemaType {
    /// The name in a spec and in the registry's API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Avro => "AVRO",
            Self::Json => "JSON",
            Self::Protobuf => "PROTOBUF",
        }
    }
}

/// Which changes of its schema a subject accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Compatibility {
    /// Every change is accepted.
    None,
    /// The new schema can read the records of the latest version.
    Backward,
    /// The new schema can read the records of all versions.
    BackwardTransitive,
    /// The latest version can read the records of the new schema.
    Forward,
    /// All versions can read the records of the new schema.
    ForwardTransitive,
    /// Both `BACKWARD` and `FORWARD`.
    Full,
    /// Both `BACKWARD_TRANSITIVE` and `FORWARD_TRANSITIVE`.
    FullTransitive,
}

impl Compatibility {
    /// The name in a spec and in the registry's API.
    pub fn name(self) -> &'static str {
        match self {
            Self::None => "NONE",
            Self::Backward => "BACKWARD",
            Self::BackwardTransitive => "BACKWARD_TRANSITIVE",
            Self::Forward => "FORWARD",
            Self::ForwardTransitive => "FORWARD_TRANSITIVE",
            Self::Full => "FULL",
            Self::FullTransitive => "FULL_TRANSITIVE",
        }
    }
}

/// The use of another subject's schema.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SchemaReference {
    /// What the text calls the schema: the full name of an Avro type, a `$ref`, or the path of an import.
    #[schemars(length(min = 1, max = 1024))]
    pub name: String,
    /// The subject that has the schema.
    #[schemars(length(min = 1, max = 1024))]
    pub subject: String,
    /// The version in that subject. Without it, the reference follows the latest version: each new one also
    /// gives this resource's subject a new version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 2_147_483_647))]
    pub version: Option<i32>,
}

/// Observed state of a `KafkaSchema`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct KafkaSchemaStatus {
    /// The `metadata.generation` that this status is based on; -1 until the first reconciliation.
    #[serde(default = "not_observed")]
    pub observed_generation: i64,
    /// Status conditions. `Ready` is always present, `Reconciling` while a change is in progress, and
    /// `Stalled` when manual intervention is required.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
    /// The subject in the registry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<String>,
    /// The id of the schema, which records carry. While a change waits or is refused, it is that of the
    /// previous text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<i32>,
    /// The version of the subject that has this id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<i32>,
    /// The latest version of the subject. It is above `version` after a revert, or if a client has registered
    /// another schema.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub latest_version: Option<i32>,
    /// True if the subject's compatibility level comes from this resource, and is therefore removed with
    /// `spec.compatibility`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub owns_compatibility: bool,
    /// A checksum of the text that has `id`, and of its cluster's id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub checksum: Option<String>,
    /// An id that the text had before the registry lost it. The resource is stalled until the text has this id again,
    /// or `spec.acceptLostId` names it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lost_id: Option<i32>,
    /// The `KafkaExternalCluster` that this status is about. While it is set, `spec.cluster` can be changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_cluster: Option<Box<crate::ExternalBinding>>,
}

//! `KafkaGroup`: the configs of one consumer group, share group or streams group.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::config_value::{AnyConfigValue, without_nulls};
use crate::rule::{Rule, Transition, check, validations};
use crate::schema::{schema_of, schema_violations};
use crate::status::not_observed;
use crate::{Condition, ConfigValue, KafkaGroup, Violation};

/// Desired configs of a group. The resource never creates or deletes the group, and never changes its offsets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(SPEC, &[])))]
pub struct KafkaGroupSpec {
    /// Name of the group's `KafkaCluster` or `KafkaExternalCluster`. Immutable once the configs are applied in a
    /// `KafkaCluster`.
    #[schemars(length(min = 1, max = 253))]
    pub cluster: String,
    /// Namespace of the `KafkaCluster`, if it differs from this resource's. The cluster must allow this
    /// resource's namespace in its `spec.userNamespaces`. Immutable once the configs are applied.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    pub cluster_namespace: Option<String>,
    /// The `group.id` of the consumers. Defaults to `metadata.name`. Immutable once the configs are applied.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 1024))]
    pub group_id: Option<String>,
    /// Group configuration, for example `share.auto.offset.reset`. A value is a string, a number, a boolean or
    /// a list. A key that is not listed has its default. The configs stay when the resource is deleted.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty", deserialize_with = "without_nulls")]
    #[schemars(with = "BTreeMap<String, AnyConfigValue>", extend("maxProperties" = 100))]
    pub config: BTreeMap<String, ConfigValue>,
}

/// Observed state of a `KafkaGroup`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct KafkaGroupStatus {
    /// The `metadata.generation` that this status is based on; -1 until the first reconciliation.
    #[serde(default = "not_observed")]
    pub observed_generation: i64,
    /// Status conditions. `Ready` is always present, `Reconciling` while a change is in progress, and
    /// `Stalled` when manual intervention is required.
    #[serde(default)]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
    /// The group, once this resource has applied its configs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group_id: Option<String>,
    /// The `KafkaExternalCluster` that this status is about. While it is set, `spec.cluster` can be changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_cluster: Option<Box<crate::ExternalBinding>>,
}

const MOVED: &str =
    "a group cannot move to another cluster: restore the previous value, or create another KafkaGroup";

/// These fields can be corrected as long as no config has been applied.
pub(crate) const CHANGES: &[Transition<KafkaGroup>] = &[
    Transition {
        field: "spec.cluster",
        message: MOVED,
        cel: "self.spec.cluster == oldSelf.spec.cluster || !has(oldSelf.status) || !has(oldSelf.status.groupId) || \
              has(oldSelf.status.externalCluster)",
        holds: |change| {
            change.new.spec.cluster == change.old.spec.cluster
                || !change.status_has("groupId")
                || change.is_external()
        },
    },
    Transition {
        field: "spec.clusterNamespace",
        message: MOVED,
        cel: "(has(self.spec.clusterNamespace) ? self.spec.clusterNamespace : '') == \
              (has(oldSelf.spec.clusterNamespace) ? oldSelf.spec.clusterNamespace : '') || \
              !has(oldSelf.status) || !has(oldSelf.status.groupId) || \
              has(oldSelf.status.externalCluster)",
        holds: |change| {
            change.new.spec.cluster_namespace == change.old.spec.cluster_namespace
                || !change.status_has("groupId")
                || change.is_external()
        },
    },
    Transition {
        field: "spec.groupId",
        message: "a group cannot be renamed: restore the previous id, or create another KafkaGroup",
        cel: "(has(self.spec.groupId) ? self.spec.groupId : self.metadata.name) == \
              (has(oldSelf.spec.groupId) ? oldSelf.spec.groupId : self.metadata.name) || \
              !has(oldSelf.status) || !has(oldSelf.status.groupId)",
        holds: |change| {
            change.keeps(|group| group.spec.group_id.as_ref().unwrap_or(&group.metadata.name))
                || !change.status_has("groupId")
        },
    },
];

const SPEC: &[Rule<KafkaGroupSpec>] = &[Rule {
    field: "groupId",
    message: "a group id has no control characters: remove the line break or tab",
    cel: "!has(self.groupId) || !self.groupId.matches('[[:cntrl:]]')",
    holds: |spec| !spec.group_id.as_ref().is_some_and(|id| id.contains(|c: char| c.is_ascii_control())),
}];

/// The OpenAPI schema of the spec.
pub(crate) static SCHEMA: LazyLock<Value> = LazyLock::new(schema_of::<KafkaGroupSpec>);

impl KafkaGroupSpec {
    /// Validates the spec. Only the brokers know the keys of `config`.
    pub fn violations(&self) -> Vec<Violation> {
        let mut violations = schema_violations(&SCHEMA, "spec", self);
        check(SPEC, "spec", self, &mut violations);
        violations
    }
}

//! The ACLs of a `KafkaUser`.
//!
//! The CRD has no defaults inside this list, which has no merge keys. Argo CD predicts a server-side apply without
//! defaults, and would report the user as out of sync forever. The types fill them in instead.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::rules;
use crate::rule::validations;

/// The rights of a user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct UserAuthorization {
    /// The authorizer.
    #[serde(rename = "type")]
    pub kind: UserAuthorizationType,
    /// All ACLs of the user. The operator deletes any other ACL of the user's principal.
    #[serde(default)]
    #[schemars(length(max = 1000), extend("x-kubernetes-list-type" = "atomic"))]
    pub acls: Vec<AclRule>,
}

/// The authorizer that a user's rights are written for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum UserAuthorizationType {
    /// Kafka's ACLs.
    Simple,
}

/// Allows or denies operations on the resources that match a pattern.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::ACL, &[])))]
pub struct AclRule {
    /// Whether the rule allows or denies. Defaults to `allow`.
    #[serde(rename = "type", default)]
    #[schemars(extend("default" = null))]
    pub kind: AclRuleType,
    /// The resources that the rule applies to.
    pub resource: AclResource,
    /// The IP address of the client, as the broker sees it. Defaults to `*`, every address. A subnet such as
    /// `10.0.0.0/8` needs `metadata.version` 32.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 49))]
    pub host: Option<String>,
    /// The operations.
    #[schemars(length(min = 1, max = 16), extend("x-kubernetes-list-type" = "atomic"))]
    pub operations: Vec<AclOperation>,
}

/// Whether an ACL allows or denies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum AclRuleType {
    /// The operations are allowed.
    #[default]
    Allow,
    /// The operations are denied, even if another ACL allows them.
    Deny,
}

/// The resources that an ACL applies to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(rules::ACL_RESOURCE, &[])))]
pub struct AclResource {
    /// The type of the resources.
    #[serde(rename = "type")]
    pub kind: AclResourceType,
    /// A name, a prefix, or `*` for all resources of the type. The type `cluster` has no name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 255))]
    pub name: Option<String>,
    /// How `name` is compared. Defaults to `literal`.
    #[serde(default)]
    #[schemars(extend("default" = null))]
    pub pattern_type: AclPatternType,
}

/// The type of resource that an ACL protects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum AclResourceType {
    /// Topics.
    Topic,
    /// Consumer groups.
    Group,
    /// The cluster.
    Cluster,
    /// Transactional IDs.
    TransactionalId,
    /// Delegation tokens, by their IDs.
    DelegationToken,
    /// Users as the owners of delegation tokens, with names such as `User:alice`.
    User,
}

/// How the name of an ACL's resource is compared.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum AclPatternType {
    /// The resource has exactly this name.
    #[default]
    Literal,
    /// The resource's name starts with this name.
    Prefix,
    /// The same as `prefix`.
    Prefixed,
}

/// An operation on a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum AclOperation {
    /// Consume from a topic, or be a member of a group.
    Read,
    /// Produce to a topic, or use a transactional ID.
    Write,
    /// Create topics.
    Create,
    /// Delete a topic, its records or a group.
    Delete,
    /// Add partitions to a topic; on the cluster, change ACLs, credentials and assignments.
    Alter,
    /// Read metadata and offsets.
    Describe,
    /// Send the requests that brokers send to each other.
    ClusterAction,
    /// Change configuration.
    AlterConfigs,
    /// Read configuration.
    DescribeConfigs,
    /// Produce idempotently, which `Write` on any topic also allows.
    IdempotentWrite,
    /// Create delegation tokens that log in as a `user`.
    CreateTokens,
    /// Read the delegation tokens of a `user`, including their passwords.
    DescribeTokens,
    /// Every operation.
    All,
}

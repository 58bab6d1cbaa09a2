//! The topic policies of a `KafkaCluster`, and the rules for their shape.
//!
//! Patterns, config names and the total size cannot be checked in CEL: the operator and the brokers check those.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::rules::is_label;
use crate::rule::{Rule, check, validations};
use crate::{ConfigValue, Violation};

/// Rules for the topics with some prefixes. An existing violation may stay or shrink, but not grow.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(POLICY, &[])))]
pub struct TopicPolicy {
    /// Name of the policy, which refusals and metrics show.
    #[schemars(length(min = 1, max = 63))]
    pub name: String,
    /// The policy applies to topics whose names start with one of these. If not set, to all topics.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16), inner(length(min = 1, max = 200)))]
    #[schemars(extend("x-kubernetes-list-type" = "set"))]
    pub prefixes: Vec<String>,
    /// A regular expression. Topics whose whole name matches it are exempt from `namePattern`, `config` and
    /// `allowDeletion`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub except_pattern: Option<String>,
    /// What happens to a request that violates the policy. If not set, `Deny`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub action: Option<PolicyAction>,
    /// A regular expression that the whole name of a new topic must match.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512))]
    pub name_pattern: Option<String>,
    /// Number of partitions of each topic.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partitions: Option<CountRange>,
    /// Replication factor of each topic.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replicas: Option<CountRange>,
    /// Limits for the effective values of topic configs, including those from broker defaults.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64))]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]))]
    pub config: Vec<ConfigLimit>,
    /// Limits for all topics of the policy together.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub totals: Option<TopicTotals>,
    /// If false, requests to delete topics or records are refused, and a deleted `KafkaTopic` keeps its topic. So is every
    /// change of configs or their defaults after which a topic keeps less, unless `config` has a `min` or `oneOf` that
    /// allows the new value. The retention that a topic has still applies. Defaults to true.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub allow_deletion: Option<bool>,
}

/// What happens to a request that violates a policy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum PolicyAction {
    /// The request is refused.
    Deny,
    /// The request succeeds, and the violation is reported.
    Warn,
}

/// An inclusive range of counts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(RANGE, &[])))]
pub struct CountRange {
    /// The lowest allowed count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1_000_000))]
    pub min: Option<u32>,
    /// The highest allowed count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1_000_000))]
    pub max: Option<u32>,
}

/// The allowed values of a topic config.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = validations(CONFIG, &[])))]
pub struct ConfigLimit {
    /// Name of the topic config, for example `retention.ms`.
    #[schemars(length(min = 1, max = 128))]
    pub name: String,
    /// The lowest allowed value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub min: Option<i64>,
    /// The highest allowed value. A retention of -1 is unlimited, and exceeds every maximum.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max: Option<i64>,
    /// The only allowed values. Put booleans, decimals and comma-separated lists in quotes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32), extend("x-kubernetes-list-type" = "atomic"))]
    pub one_of: Vec<ConfigValue>,
}

/// Limits for all topics of a policy together.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct TopicTotals {
    /// The most topics.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 1_000_000_000))]
    pub topics: Option<u32>,
    /// The most partitions, not counting replicas.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 1_000_000_000))]
    pub partitions: Option<u32>,
}

const POLICY: &[Rule<TopicPolicy>] = &[
    Rule {
        field: "name",
        message: "use lower-case letters, digits and '-', starting and ending with a letter or digit",
        cel: "self.name.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$')",
        holds: |policy| is_label(&policy.name),
    },
    Rule {
        field: "prefixes",
        message: "a prefix is literal text, not a pattern: use letters, digits, '.', '_' and '-'",
        cel: "!has(self.prefixes) || self.prefixes.all(prefix, prefix.matches('^[A-Za-z0-9._-]+$'))",
        holds: |policy| {
            let mut characters = policy.prefixes.iter().flat_map(|prefix| prefix.chars());
            characters.all(|c| c.is_ascii_alphanumeric() || "._-".contains(c))
        },
    },
];

const EMPTY_RANGE: &str = "min is above max, so no value is allowed: lower min or raise max";
const IS_ORDERED: &str = "!has(self.min) || !has(self.max) || self.min <= self.max";

const RANGE: &[Rule<CountRange>] = &[Rule {
    field: "min",
    message: EMPTY_RANGE,
    cel: IS_ORDERED,
    holds: |range| range.min.zip(range.max).is_none_or(|(min, max)| min <= max),
}];

const CONFIG: &[Rule<ConfigLimit>] = &[
    Rule {
        field: "min",
        message: EMPTY_RANGE,
        cel: IS_ORDERED,
        holds: |limit| limit.min.zip(limit.max).is_none_or(|(min, max)| min <= max),
    },
    Rule {
        field: "",
        message: "this entry limits nothing: set min, max or oneOf",
        cel: "has(self.min) || has(self.max) || has(self.oneOf) && size(self.oneOf) > 0",
        holds: |limit| limit.min.is_some() || limit.max.is_some() || !limit.one_of.is_empty(),
    },
];

/// Adds the violations of `spec.topicPolicies`.
pub(crate) fn check_policies(policies: &[TopicPolicy], violations: &mut Vec<Violation>) {
    for (index, policy) in policies.iter().enumerate() {
        let path = format!("spec.topicPolicies[{index}]");
        check(POLICY, &path, policy, violations);

        for (field, range) in [("partitions", &policy.partitions), ("replicas", &policy.replicas)] {
            if let Some(range) = range {
                check(RANGE, &format!("{path}.{field}"), range, violations);
            }
        }
        for (index, limit) in policy.config.iter().enumerate() {
            check(CONFIG, &format!("{path}.config[{index}]"), limit, violations);
        }
    }
}

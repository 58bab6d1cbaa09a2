//! The policies as they are declared and stored. This JSON is in the metadata log, so every later release must read it.

use serde::{Deserialize, Serialize};

use super::InvalidPolicies;

/// The version of the format.
pub(super) const VERSION: u32 = 1;

/// The rules for a set of topics.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Policy {
    /// The name in messages and metrics.
    pub name: String,
    /// The policy covers the topics that start with one of these; all topics if there is none.
    #[serde(default, skip_serializing_if = "is_default")]
    pub prefixes: Vec<String>,
    /// Lifts `name_pattern`, `config` and `allow_deletion` for the topics that match.
    #[serde(default, skip_serializing_if = "is_default")]
    pub except_pattern: Option<String>,
    /// What a violation leads to.
    #[serde(default, skip_serializing_if = "is_default")]
    pub action: Action,
    /// A regular expression that the whole name must match.
    #[serde(default, skip_serializing_if = "is_default")]
    pub name_pattern: Option<String>,
    /// The number of partitions of each topic.
    #[serde(default, skip_serializing_if = "is_default")]
    pub partitions: Bounds,
    /// The number of replicas of each partition.
    #[serde(default, skip_serializing_if = "is_default")]
    pub replicas: Bounds,
    /// Rules for effective topic configs.
    #[serde(default, skip_serializing_if = "is_default")]
    pub config: Vec<ConfigRule>,
    /// Limits for all covered topics together.
    #[serde(default, skip_serializing_if = "is_default")]
    pub totals: TotalLimits,
    /// `false` forbids DeleteTopics, DeleteRecords, and config changes that delete records, unless `config` bounds them.
    #[serde(default, skip_serializing_if = "is_default")]
    pub allow_deletion: Option<bool>,
}

/// What happens to a change that violates a policy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Action {
    /// The change is refused.
    #[default]
    Deny,
    /// The change is made, logged and counted.
    Warn,
}

/// An inclusive range.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Bounds {
    /// The lowest value that is allowed.
    #[serde(default, skip_serializing_if = "is_default")]
    pub min: Option<i64>,
    /// The highest value that is allowed.
    #[serde(default, skip_serializing_if = "is_default")]
    pub max: Option<i64>,
}

/// The allowed values of one topic config.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ConfigRule {
    /// The topic config key.
    pub name: String,
    /// The lowest value that is allowed.
    #[serde(default, skip_serializing_if = "is_default")]
    pub min: Option<i64>,
    /// The highest value that is allowed.
    #[serde(default, skip_serializing_if = "is_default")]
    pub max: Option<i64>,
    /// The values that are allowed; any if there is none. Lists are compared as sets.
    #[serde(default, skip_serializing_if = "is_default")]
    pub one_of: Vec<String>,
}

/// The most that the topics of a policy may add up to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct TotalLimits {
    /// The number of topics.
    #[serde(default, skip_serializing_if = "is_default")]
    pub topics: Option<i64>,
    /// The number of partitions, not counting their replicas.
    #[serde(default, skip_serializing_if = "is_default")]
    pub partitions: Option<i64>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct Document {
    pub(super) version: u32,
    pub(super) policies: Vec<Policy>,
    #[serde(default, skip_serializing_if = "is_default")]
    pub(super) exempt_topics: Vec<String>,
}

/// What all versions of the document have in common.
#[derive(Deserialize)]
#[serde(expecting = "an object with the fields version and policies")]
struct Header {
    version: u32,
}

impl Policy {
    /// The rule that says how little a topic may keep by this key, if there is one. A maximum alone does not.
    pub fn lower_bound(&self, key: &str) -> Option<&ConfigRule> {
        self.config.iter().find(|rule| rule.name == key && (rule.min.is_some() || !rule.one_of.is_empty()))
    }
}

impl Action {
    /// The value in a policy.
    pub fn name(self) -> &'static str {
        match self {
            Action::Deny => "Deny",
            Action::Warn => "Warn",
        }
    }
}

impl Document {
    pub(super) fn parse(json: &str) -> Result<Self, InvalidPolicies> {
        let malformed = |error: serde_json::Error| InvalidPolicies::new("", error.to_string());

        if !json.trim_start().starts_with('{') {
            return Err(InvalidPolicies::new(
                "",
                r#"expected a JSON object such as {"version":1,"policies":[...]}"#,
            ));
        }

        let Header { version } = serde_json::from_str(json).map_err(malformed)?;
        if version != VERSION {
            let message = format!("this release reads only version {VERSION}, not {version}");
            return Err(InvalidPolicies::new("version", message));
        }

        serde_json::from_str(json).map_err(malformed)
    }
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

//! A cluster's `spec.topicPolicies` as the brokers store them, and what they mean for its resources.
//!
//! The brokers enforce them. The operator only anticipates two refusals, in the plan of a `KafkaTopic`.

use api::{ConfigLimit, CountRange, KafkaClusterSpec, PolicyAction, TopicPolicy, Violation};
use security::topic_policy::{Action, Bounds, ConfigRule, InvalidPolicies, Policy, TotalLimits};
pub use security::topic_policy::{CONFIG_KEY, Policies};

use crate::Reason;
use crate::objects::verdict::{ResourceEvent, Verdict};

/// What the resources of a cluster know of its policies.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClusterPolicies {
    /// The `spec.topicPolicies` from which the other fields follow.
    pub declared: Vec<TopicPolicy>,
    /// Those policies, or the brokers' if the spec has no valid ones.
    pub rules: Policies,
    /// Whether the brokers' policies are not yet what the spec says.
    pub is_pending: bool,
}

impl From<&KafkaClusterSpec> for ClusterPolicies {
    fn from(spec: &KafkaClusterSpec) -> Self {
        Self::new(&spec.topic_policies)
    }
}

impl ClusterPolicies {
    pub(crate) fn new(declared: &[TopicPolicy]) -> Self {
        Self { declared: declared.to_vec(), rules: compile(declared).unwrap_or_default(), is_pending: false }
    }
}

/// The policies of a cluster. Their config names are not checked, because only the brokers know those.
///
/// # Errors
/// The first field that is invalid.
pub fn from_spec(spec: &KafkaClusterSpec) -> Result<Policies, Violation> {
    compile(&spec.topic_policies)
}

/// Like [`from_spec`], for the `spec.topicPolicies` of either kind of cluster.
///
/// # Errors
/// The first field that is invalid.
pub fn compile(declared: &[TopicPolicy]) -> Result<Policies, Violation> {
    let policies = declared.iter().map(policy).collect();
    Policies::new(policies, /* exempt_topics */ Vec::new()).map_err(at_field)
}

/// Attributes an error to its field of the `KafkaCluster`.
pub fn at_field(InvalidPolicies { index, field, message }: InvalidPolicies) -> Violation {
    let path = match index {
        Some(index) => format!("spec.topicPolicies[{index}].{field}"),
        None => "spec.topicPolicies".to_owned(),
    };
    Violation { path, message }
}

/// The verdict on a resource that must not create, change or delete a topic under outdated policies.
pub fn pending(cluster: &str) -> Verdict {
    let message = format!(
        "waiting until the brokers have the current spec.topicPolicies of KafkaCluster '{cluster}': see its condition \
         TopicPoliciesReady"
    );
    Verdict::reconciling(Reason::PoliciesPending, message)
}

/// The event of a deleted resource whose topic stays because of this refusal.
pub fn retained(refusal: &str) -> ResourceEvent {
    let note = format!("the resource is deleted, but its topic and the records are kept: {refusal}");
    ResourceEvent { is_warning: true, reason: Reason::TopicRetained, note }
}

fn policy(declared: &TopicPolicy) -> Policy {
    let totals = declared.totals.as_ref().map(|totals| TotalLimits {
        topics: totals.topics.map(i64::from),
        partitions: totals.partitions.map(i64::from),
    });

    Policy {
        name: declared.name.clone(),
        prefixes: declared.prefixes.clone(),
        except_pattern: declared.except_pattern.clone(),
        action: match declared.action {
            None | Some(PolicyAction::Deny) => Action::Deny,
            Some(PolicyAction::Warn) => Action::Warn,
        },
        name_pattern: declared.name_pattern.clone(),
        partitions: declared.partitions.as_ref().map(bounds).unwrap_or_default(),
        replicas: declared.replicas.as_ref().map(bounds).unwrap_or_default(),
        config: declared.config.iter().map(config_rule).collect(),
        totals: totals.unwrap_or_default(),
        allow_deletion: declared.allow_deletion,
    }
}

fn bounds(range: &CountRange) -> Bounds {
    Bounds { min: range.min.map(i64::from), max: range.max.map(i64::from) }
}

fn config_rule(limit: &ConfigLimit) -> ConfigRule {
    let one_of = limit.one_of.iter().map(ToString::to_string).collect();
    ConfigRule { name: limit.name.clone(), min: limit.min, max: limit.max, one_of }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn policies(policy: &Value) -> Result<Policies, Violation> {
        let spec = json!({"pools": [], "listeners": [], "topicPolicies": [policy]});
        from_spec(&serde_json::from_value(spec).unwrap())
    }

    #[test]
    fn every_field_reaches_the_brokers() {
        let policy = json!({
            "name": "store", "prefixes": ["store."], "exceptPattern": "a", "action": "Warn", "namePattern": "b",
            "partitions": {"min": 1, "max": 2}, "replicas": {"min": 3, "max": 4},
            "config": [{"name": "retention.ms", "min": 5, "max": 6}, {"name": "cleanup.policy", "oneOf": ["delete"]}],
            "totals": {"topics": 7, "partitions": 8}, "allowDeletion": false,
        });

        let stored: Value = serde_json::from_str(&policies(&policy).unwrap().to_json()).unwrap();
        assert_eq!(stored["policies"], json!([policy]));
    }
}

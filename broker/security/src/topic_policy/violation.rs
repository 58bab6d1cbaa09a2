//! A violation of a policy, and the message of a refusal.

use std::fmt;

use super::{Action, Policy};

/// The most violations that one refusal spells out. It keeps the message far below the protocol's longest string.
const VIOLATIONS_SHOWN_MAX: usize = 5;

/// One rule of one policy that is not met.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The policy's name.
    pub policy: String,
    /// The policy's action.
    pub action: Action,
    /// The topic; `None` for a total that is exceeded already.
    pub topic: Option<String>,
    /// The rule.
    pub rule: Rule,
    /// The value, its source and the limit.
    pub detail: String,
}

/// A rule of a policy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Rule {
    /// `namePattern`.
    Name,
    /// `partitions`.
    Partitions,
    /// `replicas`.
    Replicas,
    /// The entry of `config` for this key.
    Config(String),
    /// `totals.topics`.
    TotalTopics,
    /// `totals.partitions`.
    TotalPartitions,
    /// `allowDeletion`.
    Deletion,
}

impl Violation {
    pub(super) fn new(policy: &Policy, topic: Option<&str>, rule: Rule, detail: String) -> Self {
        Self {
            policy: policy.name.clone(),
            action: policy.action,
            topic: topic.map(str::to_owned),
            rule,
            detail,
        }
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { policy, detail, .. } = self;
        match &self.topic {
            Some(topic) if self.rule == Rule::Deletion => {
                write!(formatter, "topic '{topic}' is protected by policy '{policy}': {detail}")
            }
            Some(topic) => write!(formatter, "topic '{topic}' violates policy '{policy}': {detail}"),
            None => write!(formatter, "policy '{policy}' is exceeded: {detail}"),
        }
    }
}

/// The message with which a change that has these violations is refused; `None` if it is allowed.
pub fn refusal(violations: &[Violation]) -> Option<String> {
    let mut denied = violations.iter().filter(|violation| violation.action == Action::Deny);
    let mut parts: Vec<String> =
        denied.by_ref().take(VIOLATIONS_SHOWN_MAX).map(Violation::to_string).collect();
    if parts.is_empty() {
        return None;
    }

    let omitted_count = denied.count();
    if omitted_count > 0 {
        parts.push(format!("and {omitted_count} more"));
    }
    Some(parts.join("; "))
}

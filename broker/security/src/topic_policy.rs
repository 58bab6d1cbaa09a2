//! Topic policies: rules for the names, partitions, replicas, configs, totals and deletion of topics.
//!
//! The controller and `ottla check` both get their verdicts here.
//!
//! - Every policy that covers a topic applies. Their order means nothing.
//! - The resulting topic is checked, with its defaults resolved, and never the request or who sent it.
//! - A violation that exists may stay or shrink. Only a new or larger one counts against a change.
//! - A policy against deletions refuses every change after which a topic keeps less, except within its own bounds.
//!
//! This module does not know which config keys exist, or their defaults. The crate `controller` does.

mod check;
mod document;
#[cfg(test)]
mod tests;
mod topic;
mod totals;
mod validation;
mod violation;

use std::collections::BTreeSet;

use model::retention::Loss;
use regex::bytes::Regex;

use document::Document;
pub use document::{Action, Bounds, ConfigRule, Policy, TotalLimits};
pub use topic::{Source, Sourced, THROTTLE_KEYS, Topic};
pub use totals::{Totals, Usage};
pub use validation::{DOCUMENT_BYTES_MAX, InvalidPolicies, NAME_BYTES_MAX, PATTERN_BYTES_MAX, POLICIES_MAX};
pub use violation::{Rule, Violation, refusal};

/// The dynamic cluster-wide broker config that holds the policies as JSON.
pub const CONFIG_KEY: &str = "ottla.topic.policies";

/// The default topic of a schema registry.
const SCHEMAS_TOPIC: &str = "_schemas";

/// The valid policies of one cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Policies {
    compiled: Vec<CompiledPolicy>,
    exempt_topics: BTreeSet<String>,
}

/// A policy with its patterns, which match whole names.
#[derive(Clone, Debug)]
struct CompiledPolicy {
    policy: Policy,
    except_pattern: Option<Regex>,
    name_pattern: Option<Regex>,
}

impl Policies {
    /// Validates policies. None of them applies to the `exempt_topics`, the coordinators' topics or `_schemas`.
    ///
    /// # Errors
    /// The first field that is invalid, or the limit that is exceeded.
    pub fn new(policies: Vec<Policy>, exempt_topics: Vec<String>) -> Result<Self, InvalidPolicies> {
        validation::check_exempt_topics(&exempt_topics)?;
        let compiled = validation::compile_all(policies)?;

        let policies = Self { compiled, exempt_topics: exempt_topics.into_iter().collect() };
        validation::check_size(&policies.to_json())?;
        Ok(policies)
    }

    /// Reads the value of [`CONFIG_KEY`].
    ///
    /// # Errors
    /// As [`Self::new`]. Also an unknown version or field, because ignoring either could drop a rule.
    pub fn parse(json: &str) -> Result<Self, InvalidPolicies> {
        validation::check_size(json)?;
        let document = Document::parse(json)?;
        Self::new(document.policies, document.exempt_topics)
    }

    /// The value for [`CONFIG_KEY`]. Equal policies give the same text.
    pub fn to_json(&self) -> String {
        let document = Document {
            version: document::VERSION,
            policies: self.iter().cloned().collect(),
            exempt_topics: self.exempt_topics.iter().cloned().collect(),
        };
        serde_json::to_string(&document).expect("the document has only structs, lists and scalars")
    }

    /// The policies, in the order of their declaration.
    pub fn iter(&self) -> impl Iterator<Item = &Policy> {
        self.compiled.iter().map(|compiled| &compiled.policy)
    }

    /// Whether there is no policy.
    pub fn is_empty(&self) -> bool {
        self.compiled.is_empty()
    }

    /// Whether any policy covers this topic.
    pub fn applies_to(&self, topic: &str) -> bool {
        self.covering(topic).next().is_some()
    }

    /// The keys that [`Topic::configs`] needs for a complete verdict on a change.
    pub fn config_names(&self) -> BTreeSet<&str> {
        let mut names = self.rule_config_names();
        if self.restricts_deletion() {
            names.extend(Loss::ALL.map(Loss::key));
        }
        names
    }

    /// Whether any policy has `allowDeletion: false`.
    pub fn restricts_deletion(&self) -> bool {
        self.iter().any(|policy| policy.allow_deletion == Some(false))
    }

    /// The keys that [`Self::violations`] needs.
    pub fn rule_config_names(&self) -> BTreeSet<&str> {
        let mut names = BTreeSet::new();
        for rule in self.iter().flat_map(|policy| &policy.config) {
            names.insert(rule.name.as_str());
            names.extend(topic::substitute_key(&rule.name));
        }
        names
    }

    /// The policies that apply to a topic.
    fn covering(&self, topic: &str) -> impl Iterator<Item = &CompiledPolicy> {
        let is_exempt = is_always_exempt(topic) || self.exempt_topics.contains(topic);
        self.compiled.iter().filter(move |compiled| !is_exempt && compiled.has_prefix_of(topic))
    }
}

impl CompiledPolicy {
    fn has_prefix_of(&self, topic: &str) -> bool {
        let prefixes = &self.policy.prefixes;
        prefixes.is_empty() || prefixes.iter().any(|prefix| topic.starts_with(prefix))
    }

    /// Whether the rules for names, configs and deletion are lifted for this topic.
    fn excepts(&self, topic: &str) -> bool {
        self.except_pattern.as_ref().is_some_and(|pattern| pattern.is_match(topic.as_bytes()))
    }
}

impl PartialEq for CompiledPolicy {
    fn eq(&self, other: &Self) -> bool {
        self.policy == other.policy
    }
}

impl Eq for CompiledPolicy {}

/// Whether a topic is exempt whatever the policies say.
pub fn is_always_exempt(topic: &str) -> bool {
    model::is_internal_topic(topic) || topic == SCHEMAS_TOPIC
}

//! Validates policies and compiles their patterns. The limits bound the time and memory that this takes on a controller.

use std::collections::BTreeSet;
use std::fmt;

use regex::bytes::{Regex, RegexBuilder};

use super::topic::RETENTION_KEYS;
use super::{Bounds, CompiledPolicy, ConfigRule, Policy, THROTTLE_KEYS};

/// The size of the JSON: the longest string of a metadata record.
pub const DOCUMENT_BYTES_MAX: usize = 32_767;
/// The number of policies of a cluster.
pub const POLICIES_MAX: usize = 64;
/// The length of a policy's name.
pub const NAME_BYTES_MAX: usize = 63;
/// The length of a pattern.
pub const PATTERN_BYTES_MAX: usize = 512;

/// The memory of one compiled pattern, and that of its cache.
const COMPILED_BYTES_MAX: usize = 128 << 10;
const PATTERN_DEPTH_MAX: u32 = 32;

/// The longest topic name.
const PREFIX_BYTES_MAX: usize = 249;

const NAME_CHARACTERS: &str = "letters, digits, '.', '_' and '-'";

/// Why policies are not accepted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct InvalidPolicies {
    /// The position of the policy; `None` for an error of the whole document.
    pub index: Option<usize>,
    /// The path inside the policy or the document, such as `config[0].max`. It may be empty for the document.
    pub field: String,
    /// What is wrong.
    pub message: String,
}

impl InvalidPolicies {
    pub(super) fn new(field: impl Into<String>, message: impl Into<String>) -> Self {
        Self { index: None, field: field.into(), message: message.into() }
    }
}

impl fmt::Display for InvalidPolicies {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(index) = self.index {
            write!(formatter, "policies[{index}].")?;
        }
        if !self.field.is_empty() {
            write!(formatter, "{}: ", self.field)?;
        }
        formatter.write_str(&self.message)
    }
}

pub(super) fn check_size(json: &str) -> Result<(), InvalidPolicies> {
    if json.len() > DOCUMENT_BYTES_MAX {
        let message = format!(
            "the policies have {} bytes as JSON, but the maximum is {DOCUMENT_BYTES_MAX}; put shared rules into one policy",
            json.len()
        );
        return Err(InvalidPolicies::new("", message));
    }
    Ok(())
}

pub(super) fn check_exempt_topics(topics: &[String]) -> Result<(), InvalidPolicies> {
    for (index, topic) in topics.iter().enumerate() {
        model::validate_topic_name(topic)
            .map_err(|error| InvalidPolicies::new(format!("exemptTopics[{index}]"), error.to_string()))?;
    }
    Ok(())
}

pub(super) fn compile_all(policies: Vec<Policy>) -> Result<Vec<CompiledPolicy>, InvalidPolicies> {
    if policies.len() > POLICIES_MAX {
        let message = format!("there are {} policies, but the maximum is {POLICIES_MAX}", policies.len());
        return Err(InvalidPolicies::new("", message));
    }

    let mut names = BTreeSet::new();
    let mut compiled = Vec::new();
    for (index, policy) in policies.into_iter().enumerate() {
        let locate = |error| InvalidPolicies { index: Some(index), ..error };
        if !names.insert(policy.name.clone()) {
            let message = format!("another policy is named '{}'; names must be unique", policy.name);
            return Err(locate(InvalidPolicies::new("name", message)));
        }
        compiled.push(compile(policy).map_err(locate)?);
    }
    Ok(compiled)
}

fn compile(policy: Policy) -> Result<CompiledPolicy, InvalidPolicies> {
    if !is_name(&policy.name, NAME_BYTES_MAX) {
        return Err(InvalidPolicies::new("name", format!("must be 1 to {NAME_BYTES_MAX} {NAME_CHARACTERS}")));
    }

    for (index, prefix) in policy.prefixes.iter().enumerate() {
        if !is_name(prefix, PREFIX_BYTES_MAX) {
            let message = format!(
                "must be the start of a topic name, of {NAME_CHARACTERS}; omit prefixes to cover all topics"
            );
            return Err(InvalidPolicies::new(format!("prefixes[{index}]"), message));
        }
    }

    check_count_bounds("partitions", policy.partitions)?;
    check_count_bounds("replicas", policy.replicas)?;
    check_at_least("totals.topics", policy.totals.topics, 0)?;
    check_at_least("totals.partitions", policy.totals.partitions, 0)?;

    let mut keys = BTreeSet::new();
    for (index, rule) in policy.config.iter().enumerate() {
        let field = format!("config[{index}]");
        if !keys.insert(&rule.name) {
            let message = format!("the policy has another rule for {}; merge the two", rule.name);
            return Err(InvalidPolicies::new(format!("{field}.name"), message));
        }
        check_config_rule(&field, rule)?;
    }

    let except_pattern = compile_pattern("exceptPattern", policy.except_pattern.as_deref())?;
    let name_pattern = compile_pattern("namePattern", policy.name_pattern.as_deref())?;
    Ok(CompiledPolicy { policy, except_pattern, name_pattern })
}

fn is_name(text: &str, bytes_max: usize) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    (1..=bytes_max).contains(&text.len()) && text.bytes().all(is_allowed)
}

fn check_count_bounds(field: &str, bounds: Bounds) -> Result<(), InvalidPolicies> {
    check_at_least(&format!("{field}.min"), bounds.min, 1)?;
    check_at_least(&format!("{field}.max"), bounds.max, bounds.min.unwrap_or(1))
}

fn check_at_least(field: &str, value: Option<i64>, lowest: i64) -> Result<(), InvalidPolicies> {
    if value.is_some_and(|value| value < lowest) {
        return Err(InvalidPolicies::new(field, format!("must be at least {lowest}")));
    }
    Ok(())
}

fn check_config_rule(field: &str, rule: &ConfigRule) -> Result<(), InvalidPolicies> {
    let key = rule.name.as_str();
    if THROTTLE_KEYS.contains(&key) {
        let message = format!("{key} cannot be restricted, because partition reassignments set it");
        return Err(InvalidPolicies::new(format!("{field}.name"), message));
    }

    if rule.min.is_none() && rule.max.is_none() && rule.one_of.is_empty() {
        return Err(InvalidPolicies::new(field, "needs min, max or oneOf"));
    }

    let has_negative_bound = [rule.min, rule.max].into_iter().flatten().any(i64::is_negative);
    if has_negative_bound && RETENTION_KEYS.contains(&key) {
        let message = format!(
            "min and max of {key} must not be negative; omit max to allow unlimited retention, or require it with \
             oneOf [\"-1\"]"
        );
        return Err(InvalidPolicies::new(field, message));
    }

    check_at_least(&format!("{field}.max"), rule.max, rule.min.unwrap_or(i64::MIN))
}

fn compile_pattern(field: &str, pattern: Option<&str>) -> Result<Option<Regex>, InvalidPolicies> {
    let Some(pattern) = pattern else { return Ok(None) };
    if !(1..=PATTERN_BYTES_MAX).contains(&pattern.len()) {
        return Err(InvalidPolicies::new(field, format!("must have 1 to {PATTERN_BYTES_MAX} bytes")));
    }

    let invalid = |error: regex::Error| {
        // The lines before the last one draw the pattern.
        let text = error.to_string();
        let reason = text.lines().last().unwrap_or_default().trim_start_matches("error: ");
        InvalidPolicies::new(field, format!("invalid regular expression: {reason}"))
    };

    // Alone first: `a)|(b` would be valid inside the group, and escape the anchors.
    build_regex(pattern).map_err(invalid)?;
    build_regex(&format!("^(?:{pattern})$")).map(Some).map_err(invalid)
}

/// Topic names are ASCII, and Unicode's classes would need far more memory.
fn build_regex(pattern: &str) -> Result<Regex, regex::Error> {
    RegexBuilder::new(pattern)
        .unicode(false)
        .size_limit(COMPILED_BYTES_MAX)
        .dfa_size_limit(COMPILED_BYTES_MAX)
        .nest_limit(PATTERN_DEPTH_MAX)
        .build()
}

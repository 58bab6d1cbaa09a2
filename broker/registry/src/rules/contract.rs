//! A schema's metadata and rules. A new version inherits those of the previous one, and a config adds to them.

use std::collections::BTreeSet;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::error::{ApiError, Result, code};
use crate::store::{Config, Content, Json, Metadata, Rule, RuleSet};

/// The property in which Confluent's clients look for the version.
const VERSION_PROPERTY: &str = "confluent:version";
/// The largest `metadata`, and the largest `ruleSet`.
const BYTES_MAX: usize = 1 << 20;

/// Metadata and rules.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Contract {
    pub metadata: Option<Json>,
    pub rule_set: Option<Json>,
}

/// The metadata of a request, as it is stored.
pub fn metadata(sent: &Json) -> Result<Json> {
    checked::<Metadata>(sent, "metadata", code::INVALID_SCHEMA)
}

/// The rules of a request, as they are stored.
pub fn rule_set(sent: &Json) -> Result<Json> {
    checked::<RuleSet>(sent, "ruleSet", code::INVALID_RULE_SET)
}

fn checked<T: Serialize + DeserializeOwned>(sent: &Json, name: &str, code: u32) -> Result<Json> {
    let too_large = || {
        ApiError::new(
            code::TOO_LARGE,
            format!(
                "The {name} exceeds the limit of {BYTES_MAX} bytes, as sent or with its defaults; shorten it"
            ),
        )
    };
    if sent.text().len() > BYTES_MAX {
        return Err(too_large());
    }
    if !sent.text().starts_with('{') {
        return Err(ApiError::new(code, format!("The {name} must be a JSON object")));
    }

    let value = serde_json::from_str::<T>(sent.text()).map_err(|error| {
        ApiError::new(code, format!("The {name} is not valid: {:.300}", error.to_string()))
    })?;
    Some(Json::from_value(&value)).filter(|stored| stored.text().len() <= BYTES_MAX).ok_or_else(too_large)
}

impl Contract {
    /// The contract of the version `number` that follows `previous`.
    pub fn completed(
        &self,
        config: &Config,
        previous: Option<&Content>,
        number: i32,
        names_version: bool,
    ) -> Self {
        let own = self.metadata.as_ref().or(previous.and_then(|content| content.metadata.as_ref()));
        let mut metadata =
            merged([config.get("defaultMetadata"), own, config.get("overrideMetadata")], merge_metadata);
        if names_version || property(metadata.as_ref(), VERSION_PROPERTY).is_some() {
            metadata = Some(with_version(metadata.as_ref(), number.to_string()));
        }
        let own = self.rule_set.as_ref().or(previous.and_then(|content| content.rule_set.as_ref()));
        let rule_set =
            merged([config.get("defaultRuleSet"), own, config.get("overrideRuleSet")], merge_rules);
        Self { metadata, rule_set }
    }

    /// Whether a stored schema has this contract. The registry sets the version property, so it does not count.
    pub fn is_that_of(&self, content: &Content) -> bool {
        let stored = content.metadata.as_ref().filter(|stored| stored.text().contains(VERSION_PROPERTY));
        let versioned =
            property(stored, VERSION_PROPERTY).map(|version| with_version(self.metadata.as_ref(), version));
        content.has_contract(versioned.as_ref().or(self.metadata.as_ref()), self.rule_set.as_ref())
    }
}

/// A property of a schema's metadata.
pub fn property(metadata: Option<&Json>, name: &str) -> Option<String> {
    metadata?.read::<Metadata>()?.properties.remove(name)
}

fn with_version(metadata: Option<&Json>, version: String) -> Json {
    let mut metadata: Metadata = metadata.and_then(Json::read).unwrap_or_default();
    metadata.properties.insert(VERSION_PROPERTY.to_owned(), version);
    Json::from_value(&metadata)
}

fn merged<T: Default + Serialize + DeserializeOwned>(
    layers: [Option<&Json>; 3],
    merge: fn(T, T) -> T,
) -> Option<Json> {
    let read = |layer: Json| layer.read().unwrap_or_default();
    layers
        .into_iter()
        .flatten()
        .cloned()
        .reduce(|lower, upper| Json::from_value(&merge(read(lower), read(upper))))
}

fn merge_metadata(mut lower: Metadata, upper: Metadata) -> Metadata {
    lower.tags.extend(upper.tags);
    lower.properties.extend(upper.properties);
    lower.sensitive.extend(upper.sensitive);
    lower.sensitive.sort();
    lower.sensitive.dedup();
    lower
}

/// The rules of `upper` replace those of the same name.
fn merge_rules(lower: RuleSet, upper: RuleSet) -> RuleSet {
    let merge = |mut lower: Vec<Rule>, upper: Vec<Rule>| {
        let replaced: BTreeSet<_> = upper.iter().map(|rule| &rule.name).collect();
        lower.retain(|rule| !replaced.contains(&rule.name));
        lower.extend(upper);
        lower
    };
    RuleSet {
        migration_rules: merge(lower.migration_rules, upper.migration_rules),
        domain_rules: merge(lower.domain_rules, upper.domain_rules),
        encoding_rules: merge(lower.encoding_rules, upper.encoding_rules),
        enable_at: upper.enable_at.or(lower.enable_at),
    }
}

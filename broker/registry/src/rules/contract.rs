//! A schema's metadata and rules. A new version inherits those of the previous one, and a config adds to them.

use serde_json::{Value, json};

use crate::error::{ApiError, Result, code};
use crate::store::{Config, Content};

/// The property in which Confluent's clients look for the version.
const VERSION_PROPERTY: &str = "confluent:version";

/// Metadata and rules.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Contract {
    pub metadata: Option<Value>,
    pub rule_set: Option<Value>,
}

impl Contract {
    /// Checks the shapes on which merging and Confluent's clients rely.
    pub fn checked(metadata: Option<Value>, rule_set: Option<Value>) -> Result<Self> {
        let has_fields = |value: &Value, is_valid: &dyn Fn(&str, &Value) -> bool| {
            value.as_object().is_some_and(|fields| {
                fields.iter().all(|(name, field)| field.is_null() || is_valid(name, field))
            })
        };
        let is_texts =
            |value: &Value| value.as_array().is_some_and(|items| items.iter().all(Value::is_string));
        let is_metadata = |name: &str, field: &Value| match name {
            "tags" => has_fields(field, &|_, tags| is_texts(tags)),
            "properties" => has_fields(field, &|_, value| !value.is_array() && !value.is_object()),
            "sensitive" => is_texts(field),
            _ => true,
        };
        let is_rules = |name: &str, field: &Value| {
            !name.ends_with("Rules")
                || field.as_array().is_some_and(|rules| rules.iter().all(|rule| rule["name"].is_string()))
        };
        if metadata.as_ref().is_some_and(|metadata| !has_fields(metadata, &is_metadata)) {
            return Err(ApiError::invalid_schema(
                "metadata must be an object with tags, properties and sensitive",
            ));
        }
        if rule_set.as_ref().is_some_and(|rules| !has_fields(rules, &is_rules)) {
            return Err(ApiError::new(
                code::INVALID_RULE_SET,
                "ruleSet must be an object with lists of rules that have names",
            ));
        }
        Ok(Self { metadata, rule_set })
    }

    /// The contract of the version `number` that follows `previous`.
    pub fn completed(
        &self,
        config: &Config,
        previous: Option<&Content>,
        number: i32,
        names_version: bool,
    ) -> Self {
        let layers = |own: &Option<Value>, inherited: Option<&Value>, default: &str, fixed: &str| {
            let layers = [config.get(default), own.as_ref().or(inherited), config.get(fixed)];
            layers.into_iter().flatten().cloned().reduce(merge)
        };
        let mut metadata = layers(
            &self.metadata,
            previous.and_then(|content| content.metadata.as_deref()),
            "defaultMetadata",
            "overrideMetadata",
        );
        if names_version || property(metadata.as_ref(), VERSION_PROPERTY).is_some() {
            metadata = Some(merge(
                metadata.unwrap_or_default(),
                json!({"properties": {VERSION_PROPERTY: number.to_string()}}),
            ));
        }
        let rule_set = layers(
            &self.rule_set,
            previous.and_then(|content| content.rule_set.as_deref()),
            "defaultRuleSet",
            "overrideRuleSet",
        );
        Self { metadata, rule_set }
    }

    /// Whether a stored schema has this contract. The registry sets the version property, so it does not count.
    pub fn is_that_of(&self, content: &Content) -> bool {
        let mut metadata = self.metadata.clone();
        if let Some(version) = property(content.metadata.as_deref(), VERSION_PROPERTY) {
            metadata =
                Some(merge(metadata.unwrap_or_default(), json!({"properties": {VERSION_PROPERTY: version}})));
        }
        content.has_contract(metadata.as_ref(), self.rule_set.as_ref())
    }
}

/// A property of a schema's metadata.
pub fn property<'a>(metadata: Option<&'a Value>, name: &str) -> Option<&'a Value> {
    metadata?.get("properties")?.get(name)
}

/// Fields of `upper` replace those of `lower`, and its rules those of the same name.
fn merge(lower: Value, upper: Value) -> Value {
    match (lower, upper) {
        (lower, Value::Null) => lower,
        (Value::Object(mut lower), Value::Object(upper)) => {
            for (name, field) in upper {
                let merged = merge(lower.remove(&name).unwrap_or_default(), field);
                lower.insert(name, merged);
            }
            Value::Object(lower)
        }
        (Value::Array(mut lower), Value::Array(upper)) => {
            let name = |item: &Value| item.get("name").unwrap_or(item).to_string();
            let replaced: std::collections::BTreeSet<String> = upper.iter().map(name).collect();
            lower.retain(|item| !replaced.contains(&name(item)));
            lower.extend(upper);
            Value::Array(lower)
        }
        (_, upper) => upper,
    }
}

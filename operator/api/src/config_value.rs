//! The values of `spec.config`.
//!
//! The API server evaluates CEL rules only on maps whose values have a type, and its only type for more than one kind
//! of scalar is int-or-string. Configs accept every form, so the operator checks their keys.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{Deserializer, Error};
use serde::{Deserialize, Serialize};
use serde_json::Value;

const LENGTH_MAX: usize = 4096;

/// The value of a configuration key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum ConfigValue {
    /// An integer without quotes.
    Number(i64),
    /// Anything else, as Kafka writes it: `true`, `0.5`, `compact,delete`.
    Text(String),
    /// A shape that only the API server accepts, such as a nested list. Validation reports it.
    Invalid(Box<Value>),
}

impl ConfigValue {
    /// Converts a scalar, or a list of scalars.
    ///
    /// # Errors
    /// Kafka has no config value of this shape; the message says what to write.
    pub(crate) fn from_json(value: &Value) -> Result<Self, &'static str> {
        match value {
            Value::Array(items) => {
                let items: Option<Vec<String>> =
                    items.iter().map(|item| Some(Self::from_scalar(item)?.to_string())).collect();
                let message =
                    "a list may contain only strings, numbers and booleans, as in [compact, delete]";
                items.map(|items| Self::Text(items.join(","))).ok_or(message)
            }
            _ => Self::from_scalar(value).ok_or(
                "expected a single value: write the whole key on one line, as in 'retention.ms: 1000'",
            ),
        }
    }

    fn from_scalar(value: &Value) -> Option<Self> {
        let text = match value {
            Value::String(text) => return Some(Self::Text(text.clone())),
            Value::Bool(value) => value.to_string(),
            // Rust prints a float without an exponent, and a whole one without a fraction.
            Value::Number(number) if number.is_f64() => number.as_f64()?.to_string(),
            Value::Number(number) => number.to_string(),
            Value::Null | Value::Array(_) | Value::Object(_) => return None,
        };
        Some(text.parse().map_or(Self::Text(text), Self::Number))
    }
}

impl fmt::Display for ConfigValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ConfigValue::Number(number) => number.fmt(f),
            ConfigValue::Text(text) => text.fmt(f),
            ConfigValue::Invalid(value) => value.fmt(f),
        }
    }
}

impl<'de> Deserialize<'de> for ConfigValue {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Self::from_json(&Value::deserialize(deserializer)?).map_err(D::Error::custom)
    }
}

impl JsonSchema for ConfigValue {
    fn schema_name() -> Cow<'static, str> {
        "ConfigValue".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "x-kubernetes-int-or-string": true,
            "maxLength": LENGTH_MAX,
            // A type error has no custom message and stops all CEL rules. Integers and strings match the second
            // alternative; for any other value the API server prints the "supported values" of the first.
            "anyOf": [
                {"enum": ["an integer or a string: put booleans, decimals and comma-separated lists in quotes"]},
                {"not": {"enum": [true, false]}, "multipleOf": 1, "maxItems": 0, "maxProperties": 0},
            ],
        })
    }
}

/// Reads whatever the API server lets through in an untyped map, so that no value makes its resource unreadable.
pub(crate) fn without_nulls<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<BTreeMap<String, ConfigValue>, D::Error> {
    let config = BTreeMap::<String, Value>::deserialize(deserializer)?;
    let read =
        |value: Value| ConfigValue::from_json(&value).unwrap_or_else(|_| ConfigValue::Invalid(value.into()));
    Ok(config
        .into_iter()
        .filter(|(_, value)| !value.is_null())
        .map(|(key, value)| (key, read(value)))
        .collect())
}

/// The schema of a [`ConfigValue`] that may also be a boolean, a decimal or a list.
pub(crate) struct AnyConfigValue<const LENGTH: usize = LENGTH_MAX>;

/// The configs of Kafka Connect hold queries, schemas and lists of tables.
pub(crate) type LongConfigValue = AnyConfigValue<{ 256 << 10 }>;

impl<const LENGTH: usize> JsonSchema for AnyConfigValue<LENGTH> {
    fn schema_name() -> Cow<'static, str> {
        "AnyConfigValue".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"x-kubernetes-preserve-unknown-fields": true, "maxLength": LENGTH, "maxProperties": 0})
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The operator reads resources as JSON from the API server.
    #[test]
    fn values_are_converted_to_what_kafka_parses() {
        let read = |json: &str| serde_json::from_str::<ConfigValue>(json).map_err(|error| error.to_string());
        for (json, expected) in [("5", 5), ("-1", -1), ("6.048e8", 604_800_000), ("1.0", 1)] {
            assert_eq!(read(json), Ok(ConfigValue::Number(expected)));
        }

        for (json, expected) in [
            ("false", "false"),
            ("0.1", "0.1"),
            ("1e-7", "0.0000001"),
            ("18446744073709551615", "18446744073709551615"),
            (r#""5""#, "5"),
            (r#"["compact", "delete"]"#, "compact,delete"),
            ("[]", ""),
        ] {
            assert_eq!(read(json), Ok(ConfigValue::Text(expected.to_owned())));
        }

        assert!(read(r#"{"ms": 1}"#).unwrap_err().contains("'retention.ms: 1000'"));
        assert!(read("[[1]]").unwrap_err().contains("[compact, delete]"));
    }

    #[test]
    fn a_null_value_of_a_topic_is_not_set() {
        let spec = r#"{"cluster": "c", "config": {"a": null, "b": 1}}"#;
        let spec: crate::KafkaTopicSpec = serde_json::from_str(spec).unwrap();
        assert_eq!(spec.config, [("b".to_owned(), ConfigValue::Number(1))].into());
    }
}

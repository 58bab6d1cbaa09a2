//! Checks values against their schema as the API server does: unknown and missing fields, types and bounds. The messages
//! are Ottla's own.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::quantity::NOT_A_QUANTITY;
use crate::template::misplaced::refusal;
use crate::{ConfigValue, Quantity, Violation};

/// The check of a value stops after this many violations.
const VIOLATIONS_MAX: usize = 50;

/// Checks `value`, located at `path`, against its schema.
pub(crate) fn schema_violations(schema: &Value, path: &str, value: &impl Serialize) -> Vec<Violation> {
    let value = serde_json::to_value(value).expect("resources serialize to JSON");
    let mut check = Check { violations: Vec::new() };
    check.value(schema, path, &value);
    check.violations
}

/// The path of a field of the object at `path`, which is empty for a whole resource.
pub(crate) fn field_path(path: &str, name: &str) -> String {
    if path.is_empty() { name.to_owned() } else { format!("{path}.{name}") }
}

struct Check {
    violations: Vec<Violation>,
}

impl Check {
    fn reject(&mut self, path: &str, message: impl Into<String>) {
        self.violations.push(Violation::new(path, message));
    }

    fn value(&mut self, schema: &Value, path: &str, value: &Value) {
        // Null counts as an absent field.
        if value.is_null() {
            return;
        }
        if let Some(message) = refusal(schema) {
            return self.reject(path, message);
        }
        if let Some(message) = wrong_type(schema, value) {
            return self.reject(path, message);
        }

        if schema["x-kubernetes-validations"][0]["message"] == NOT_A_QUANTITY
            && let Err(error) = Quantity::deserialize(value)
        {
            return self.reject(path, error.to_string());
        }

        if schema["x-kubernetes-preserve-unknown-fields"] == true && !value.is_string() {
            return;
        }

        match value {
            Value::Number(number) => {
                self.bounds(schema, path, "", number.as_i64().unwrap_or(i64::MAX), "minimum", "maximum");
            }
            Value::String(text) => {
                let length = text.chars().count() as i64;
                self.bounds(schema, path, "the length ", length, "minLength", "maxLength");
                let known = schema["enum"].as_array().into_iter().flatten().filter_map(Value::as_str);
                if schema["enum"].is_array() && known.clone().all(|known| known != text) {
                    self.reject(path, format!("unknown value '{text}': use one of {}", list(known)));
                }
            }
            Value::Array(items) => self.array(schema, path, items),
            Value::Object(fields) => self.object(schema, path, fields),
            Value::Bool(_) | Value::Null => {}
        }
    }

    fn array(&mut self, schema: &Value, path: &str, items: &[Value]) {
        self.bounds(schema, path, "the number of entries ", items.len() as i64, "minItems", "maxItems");
        let count_max = schema["maxItems"].as_u64().map_or(usize::MAX, |max| max as usize);
        for (index, item) in items.iter().enumerate().take(count_max) {
            let path = format!("{path}[{index}]");
            if item.is_null() {
                self.reject(&path, "this entry is empty: remove it");
                continue;
            }
            let key = key(schema, item);
            if key.is_some() && items[..index].iter().any(|earlier| self::key(schema, earlier) == key) {
                self.reject(&path, "duplicate entry: remove or rename it");
            }
            self.value(&schema["items"], &path, item);
        }
    }

    fn object(&mut self, schema: &Value, path: &str, fields: &Map<String, Value>) {
        self.bounds(
            schema,
            path,
            "the number of entries ",
            fields.len() as i64,
            "minProperties",
            "maxProperties",
        );

        let required = schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str);
        for name in required.filter(|name| fields.get(*name).is_none_or(Value::is_null)) {
            self.reject(&field_path(path, name), "this required field is missing");
        }

        let additional = &schema["additionalProperties"];
        for (name, value) in fields {
            if self.violations.len() >= VIOLATIONS_MAX {
                return;
            }
            let path = field_path(path, name);
            match schema["properties"].get(name) {
                Some(schema) => self.value(schema, &path, value),
                None if additional.is_object() => self.value(additional, &path, value),
                None => self.reject(&path, unknown(schema, name)),
            }
        }
    }

    fn bounds(&mut self, schema: &Value, path: &str, what: &str, count: i64, min: &str, max: &str) {
        let min = schema[min].as_i64();
        let max = schema[max].as_i64();
        if min.is_none_or(|min| min <= count) && max.is_none_or(|max| count <= max) {
            return;
        }
        let expected = match (min, max) {
            (Some(min), Some(max)) => format!("{min} to {max}"),
            (Some(min), None) => format!("at least {min}"),
            (None, max) => format!("at most {}", max.unwrap_or(i64::MAX)),
        };
        self.reject(path, format!("{what}must be {expected}, but is {count}"));
    }
}

fn wrong_type(schema: &Value, value: &Value) -> Option<String> {
    let is_integer = value.is_i64() || value.is_u64();
    if schema["x-kubernetes-int-or-string"] == true {
        let advice = || match ConfigValue::from_json(value) {
            Ok(text) => format!("expected a string or an integer: put it in quotes, as \"{text}\""),
            Err(_) if schema["x-kubernetes-validations"][0]["message"] == NOT_A_QUANTITY => {
                NOT_A_QUANTITY.to_owned()
            }
            Err(message) => message.to_owned(),
        };
        return (!value.is_i64() && !value.is_string()).then(advice);
    }

    // A config value.
    if schema["x-kubernetes-preserve-unknown-fields"] == true && schema["maxProperties"] == 0 {
        return ConfigValue::from_json(value).err().map(str::to_owned);
    }

    let (fits, expected) = match schema["type"].as_str()? {
        "integer" => (is_integer, "an integer"),
        "number" => (value.is_number(), "a number"),
        "boolean" => (value.is_boolean(), "true or false"),
        "string" => (value.is_string(), "a string"),
        "array" => (value.is_array(), "a list"),
        _ => (value.is_object(), "an object"),
    };

    let is_quoted = |text: &str| match expected {
        "an integer" => text.parse::<i64>().is_ok(),
        "a number" => text.parse::<f64>().is_ok(),
        "true or false" => text.parse::<bool>().is_ok(),
        _ => false,
    };

    let advice = match value {
        Value::String(text) if is_quoted(text) => ": remove the quotes",
        Value::Bool(false)
            if schema["enum"].as_array().is_some_and(|known| known.contains(&"Off".into())) =>
        {
            ": YAML reads Off as false, so write \"Off\""
        }
        Value::Bool(_) if expected == "a string" => {
            ": put it in quotes, since YAML reads true, false, yes, no, y, n, on and off as booleans"
        }
        Value::Number(_) if expected == "a string" => ": put it in quotes, since YAML reads it as a number",
        // Only the text of a schema may be this long.
        Value::Object(_) | Value::Array(_) if schema["maxLength"].as_u64() >= Some(1 << 20) => {
            ": write '|' after the key, and the text on the lines below it"
        }
        _ => "",
    };
    (!fits).then(|| format!("expected {expected}{advice}"))
}

/// The part of `item` that must be unique in its list; `None` if the list allows duplicates.
fn key<'a>(schema: &Value, item: &'a Value) -> Option<&'a Value> {
    match schema["x-kubernetes-list-type"].as_str()? {
        "set" => Some(item),
        "map" => item.get(schema["x-kubernetes-list-map-keys"][0].as_str()?),
        _ => None,
    }
}

fn unknown(schema: &Value, name: &str) -> String {
    let fields = || schema["properties"].as_object().into_iter().flatten();
    let known = || fields().filter(|(_, field)| refusal(field).is_none()).map(|(name, _)| name.as_str());
    let similar = known().filter(|known| known.len().abs_diff(name.len()) <= 2);
    let nearest = similar.min_by_key(|known| strsim::damerau_levenshtein(known, name));
    match nearest.filter(|nearest| strsim::damerau_levenshtein(nearest, name) <= 2) {
        Some(nearest) => format!("unknown field: did you mean '{nearest}'?"),
        None => format!("unknown field: the known fields are {}", list(known())),
    }
}

fn list<'a>(names: impl Iterator<Item = &'a str>) -> String {
    names.collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn every_violation_is_reported_at_its_field() {
        let schema = json!({"type": "object", "required": ["port"], "properties": {
            "port": {"type": "integer", "minimum": 1, "maximum": 65535},
            "name": {"type": "string", "maxLength": 3},
            "kind": {"type": "string", "enum": ["a", "b"]},
            "rest": {"type": "object", "maxProperties": 1, "additionalProperties": {"type": "integer", "minimum": 0}},
            "any": {"x-kubernetes-int-or-string": true},
            "later": {"type": "object", "x-kubernetes-preserve-unknown-fields": true},
            "list": {
                "type": "array",
                "minItems": 1,
                "x-kubernetes-list-type": "map",
                "x-kubernetes-list-map-keys": ["name"],
                "items": {"type": "object", "properties": {"name": {"type": "string", "minLength": 1}}},
            },
            "set": {"type": "array", "x-kubernetes-list-type": "set", "items": {"type": "string"}},
        }});

        let errors = |mut value: Value| {
            value.as_object_mut().unwrap().entry("port").or_insert(1.into());
            schema_violations(&schema, "spec", &value).iter().map(ToString::to_string).collect::<Vec<_>>()
        };
        let good = json!({
            "name": "äöü", "rest": {"a": 0}, "any": "true", "list": [{"name": "a"}, {"name": "b"}],
            "later": {"x": 1}, "set": null,
        });
        assert_eq!(errors(good), [""; 0]);
        assert_eq!(errors(json!({"port": null})), ["spec.port: this required field is missing"]);
        assert_eq!(errors(json!({"port": 0})), ["spec.port: must be 1 to 65535, but is 0"]);
        assert_eq!(errors(json!({"port": "1"})), ["spec.port: expected an integer: remove the quotes"]);
        assert_eq!(errors(json!({"port": 1.5})), ["spec.port: expected an integer"]);
        assert_eq!(errors(json!({"prot": 1})), ["spec.prot: unknown field: did you mean 'port'?"]);
        assert_eq!(
            errors(json!({"version": 1})),
            [
                "spec.version: unknown field: the known fields are any, kind, later, list, name, port, rest, set"
            ]
        );
        assert_eq!(errors(json!({"name": "long"})), ["spec.name: the length must be at most 3, but is 4"]);
        assert_eq!(errors(json!({"kind": "c"})), ["spec.kind: unknown value 'c': use one of a, b"]);
        assert_eq!(
            errors(json!({"any": true})),
            ["spec.any: expected a string or an integer: put it in quotes, as \"true\""]
        );
        assert_eq!(
            errors(json!({"list": []})),
            ["spec.list: the number of entries must be at least 1, but is 0"]
        );
        assert_eq!(errors(json!({"list": {}})), ["spec.list: expected a list"]);
        assert_eq!(
            errors(json!({"rest": {"a": 1, "b": -1}})),
            [
                "spec.rest: the number of entries must be at most 1, but is 2",
                "spec.rest.b: must be at least 0, but is -1"
            ]
        );

        let duplicate = "duplicate entry: remove or rename it";
        assert_eq!(
            errors(json!({"list": [{"name": "a"}, {"name": "a"}], "set": ["x", "y", "x"]})),
            [format!("spec.list[1]: {duplicate}"), format!("spec.set[2]: {duplicate}")]
        );
    }
}

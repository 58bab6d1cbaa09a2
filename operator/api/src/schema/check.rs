//! Values against their schema, as the API server checks them: unknown and missing fields, types, bounds. What is said
//! of them is said in our words.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::quantity::NOT_A_QUANTITY;
use crate::{ConfigValue, Quantity, Violation};

/// The check of a value stops after this many violations.
const VIOLATIONS_MAX: usize = 50;

/// What of `value`, which stands at `path`, does not fit its schema.
pub(crate) fn misfits(schema: &Value, path: &str, value: &impl Serialize) -> Vec<Violation> {
    let value = serde_json::to_value(value).expect("plain values with text keys");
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
    fn refuse(&mut self, path: &str, message: impl Into<String>) {
        self.violations.push(Violation::new(path, message));
    }

    fn value(&mut self, schema: &Value, path: &str, value: &Value) {
        // As if the field were not there.
        if value.is_null() {
            return;
        }
        if let Some(message) = wrong_type(schema, value) {
            return self.refuse(path, message);
        }
        if schema["x-kubernetes-validations"][0]["message"] == NOT_A_QUANTITY
            && let Err(error) = Quantity::deserialize(value)
        {
            return self.refuse(path, error.to_string());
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
                self.bounds(schema, path, "number of characters ", length, "minLength", "maxLength");
                let known = schema["enum"].as_array().into_iter().flatten().filter_map(Value::as_str);
                if schema["enum"].is_array() && known.clone().all(|known| known != text) {
                    self.refuse(path, format!("'{text}' is unknown: use {}", list(known)));
                }
            }
            Value::Array(items) => self.array(schema, path, items),
            Value::Object(fields) => self.object(schema, path, fields),
            Value::Bool(_) | Value::Null => {}
        }
    }

    fn array(&mut self, schema: &Value, path: &str, items: &[Value]) {
        self.bounds(schema, path, "number of entries ", items.len() as i64, "minItems", "maxItems");
        let count_max = schema["maxItems"].as_u64().map_or(usize::MAX, |max| max as usize);
        for (index, item) in items.iter().enumerate().take(count_max) {
            let path = format!("{path}[{index}]");
            if item.is_null() {
                self.refuse(&path, "this entry is empty: remove it");
                continue;
            }
            let key = key(schema, item);
            if key.is_some() && items[..index].iter().any(|earlier| self::key(schema, earlier) == key) {
                self.refuse(&path, "the same is there already: remove or rename one");
            }
            self.value(&schema["items"], &path, item);
        }
    }

    fn object(&mut self, schema: &Value, path: &str, fields: &Map<String, Value>) {
        self.bounds(
            schema,
            path,
            "number of entries ",
            fields.len() as i64,
            "minProperties",
            "maxProperties",
        );
        let required = schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str);
        for name in required.filter(|name| fields.get(*name).is_none_or(Value::is_null)) {
            self.refuse(&field_path(path, name), "this field is missing");
        }
        let of_all = &schema["additionalProperties"];
        for (name, value) in fields {
            if self.violations.len() >= VIOLATIONS_MAX {
                return;
            }
            let path = field_path(path, name);
            match schema["properties"].get(name) {
                Some(schema) => self.value(schema, &path, value),
                None if of_all.is_object() => self.value(of_all, &path, value),
                None => self.refuse(&path, unknown(schema, name)),
            }
        }
    }

    fn bounds(&mut self, schema: &Value, path: &str, what: &str, count: i64, min: &str, max: &str) {
        let (min, max) = (schema[min].as_i64(), schema[max].as_i64());
        if min.is_none_or(|min| min <= count) && max.is_none_or(|max| count <= max) {
            return;
        }
        let wanted = match (min, max) {
            (Some(min), Some(max)) => format!("{min} to {max}"),
            (Some(min), None) => format!("{min} or more"),
            (None, max) => format!("at most {}", max.unwrap_or(i64::MAX)),
        };
        self.refuse(path, format!("{what}{count}: use {wanted}"));
    }
}

fn wrong_type(schema: &Value, value: &Value) -> Option<String> {
    let is_whole = value.is_i64() || value.is_u64();
    if schema["x-kubernetes-int-or-string"] == true {
        let advice = || match ConfigValue::from_json(value) {
            Ok(text) => format!("a string or an integer is wanted: put it in quotes, as \"{text}\""),
            Err(_) if schema["x-kubernetes-validations"][0]["message"] == NOT_A_QUANTITY => {
                NOT_A_QUANTITY.to_owned()
            }
            Err(message) => message.to_owned(),
        };
        return (!value.is_i64() && !value.is_string()).then(advice);
    }
    // The config of a topic.
    if schema["x-kubernetes-preserve-unknown-fields"] == true && schema["maxProperties"] == 0 {
        return ConfigValue::from_json(value).err().map(str::to_owned);
    }
    let (fits, wanted) = match schema["type"].as_str()? {
        "integer" => (is_whole, "a whole number"),
        "number" => (value.is_number(), "a number"),
        "boolean" => (value.is_boolean(), "true or false"),
        "string" => (value.is_string(), "text"),
        "array" => (value.is_array(), "a list"),
        _ => (value.is_object(), "a group of fields"),
    };
    let is_quoted = |text: &str| match wanted {
        "a whole number" => text.parse::<i64>().is_ok(),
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
        Value::Bool(_) if wanted == "text" => {
            ": put it in quotes, since YAML reads true, false, yes, no, y, n, on and off as booleans"
        }
        Value::Number(_) if wanted == "text" => ": put it in quotes, since YAML reads it as a number",
        _ => "",
    };
    (!fits).then(|| format!("{wanted} is wanted{advice}"))
}

/// What no two items of the list may share; nothing when it is a list of any items.
fn key<'a>(schema: &Value, item: &'a Value) -> Option<&'a Value> {
    match schema["x-kubernetes-list-type"].as_str()? {
        "set" => Some(item),
        "map" => item.get(schema["x-kubernetes-list-map-keys"][0].as_str()?),
        _ => None,
    }
}

fn unknown(schema: &Value, name: &str) -> String {
    let known = || schema["properties"].as_object().into_iter().flat_map(Map::keys).map(String::as_str);
    let similar = known().filter(|known| known.len().abs_diff(name.len()) <= 2);
    let nearest = similar.min_by_key(|known| strsim::damerau_levenshtein(known, name));
    match nearest.filter(|nearest| strsim::damerau_levenshtein(nearest, name) <= 2) {
        Some(nearest) => format!("unknown field: is '{nearest}' meant?"),
        None => format!("unknown field: there are {}", list(known())),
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
    fn every_misfit_is_told_at_its_field() {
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
        let told = |mut value: Value| {
            value.as_object_mut().unwrap().entry("port").or_insert(1.into());
            misfits(&schema, "spec", &value).iter().map(ToString::to_string).collect::<Vec<_>>()
        };
        let good = json!({
            "name": "äöü", "rest": {"a": 0}, "any": "true", "list": [{"name": "a"}, {"name": "b"}],
            "later": {"x": 1}, "set": null,
        });
        assert_eq!(told(good), [""; 0]);
        assert_eq!(told(json!({"port": null})), ["spec.port: this field is missing"]);
        assert_eq!(told(json!({"port": 0})), ["spec.port: 0: use 1 to 65535"]);
        assert_eq!(told(json!({"port": "1"})), ["spec.port: a whole number is wanted: remove the quotes"]);
        assert_eq!(told(json!({"port": 1.5})), ["spec.port: a whole number is wanted"]);
        assert_eq!(told(json!({"prot": 1})), ["spec.prot: unknown field: is 'port' meant?"]);
        assert_eq!(
            told(json!({"version": 1})),
            ["spec.version: unknown field: there are any, kind, later, list, name, port, rest, set"]
        );
        assert_eq!(told(json!({"name": "long"})), ["spec.name: number of characters 4: use at most 3"]);
        assert_eq!(told(json!({"kind": "c"})), ["spec.kind: 'c' is unknown: use a, b"]);
        assert_eq!(
            told(json!({"any": true})),
            ["spec.any: a string or an integer is wanted: put it in quotes, as \"true\""]
        );
        assert_eq!(told(json!({"list": []})), ["spec.list: number of entries 0: use 1 or more"]);
        assert_eq!(told(json!({"list": {}})), ["spec.list: a list is wanted"]);
        assert_eq!(
            told(json!({"rest": {"a": 1, "b": -1}})),
            ["spec.rest: number of entries 2: use at most 1", "spec.rest.b: -1: use 0 or more"]
        );
        let twice = "the same is there already: remove or rename one";
        assert_eq!(
            told(json!({"list": [{"name": "a"}, {"name": "a"}], "set": ["x", "y", "x"]})),
            [format!("spec.list[1]: {twice}"), format!("spec.set[2]: {twice}")]
        );
    }
}

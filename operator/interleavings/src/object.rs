//! Accessors for Kubernetes objects in JSON.

use std::ops::Range;

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::Value;

/// The string, or an empty one if it is missing.
pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// The array, or an empty one if it is missing.
pub fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// The entries of a JSON object, or none if it is missing.
pub fn fields(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

/// The integer, or 0 if it is missing.
pub fn number(value: &Value) -> i64 {
    value.as_i64().unwrap_or_default()
}

pub fn name(object: &Value) -> &str {
    text(&object["metadata"]["name"])
}

pub fn uid(object: &Value) -> &str {
    text(&object["metadata"]["uid"])
}

/// The ordinal at the end of a pod's or PVC's name.
pub fn ordinal(name: &str) -> i32 {
    name.rsplit('-').next().and_then(|digits| digits.parse().ok()).expect("a name that ends in an ordinal")
}

/// The ordinals of a StatefulSet's pods.
pub fn ordinals(set: &Value) -> Range<i32> {
    let first = number(&set["spec"]["ordinals"]["start"]) as i32;
    first..first + number(&set["spec"]["replicas"]) as i32
}

/// Whether the object is being deleted.
pub fn is_terminating(object: &Value) -> bool {
    !object["metadata"]["deletionTimestamp"].is_null()
}

/// The condition of a type, or null.
pub fn condition<'a>(object: &'a Value, condition_type: &str) -> &'a Value {
    let mut conditions = list(&object["status"]["conditions"]).iter();
    conditions.find(|one| one["type"] == condition_type).unwrap_or(&Value::Null)
}

/// The `Ready` condition.
pub fn readiness(object: &Value) -> &Value {
    condition(object, "Ready")
}

/// The text under a key of a Secret.
pub fn secret_value(secret: &Value, key: &str) -> Option<String> {
    String::from_utf8(BASE64_STANDARD.decode(secret["data"][key].as_str()?).ok()?).ok()
}

pub fn is_ready(object: &Value) -> bool {
    readiness(object)["status"] == "True" && !is_terminating(object)
}

/// Whether the selector of a StatefulSet or PDB matches an object.
pub fn selects(owner: &Value, object: &Value) -> bool {
    let selector = &owner["spec"]["selector"];
    let labels = &object["metadata"]["labels"];
    let holds = |term: &Value| {
        assert_eq!(term["operator"], "DoesNotExist", "the model supports no other selector operator");
        labels[text(&term["key"])].is_null()
    };
    fields(&selector["matchLabels"]).all(|(key, value)| labels[key] == *value)
        && list(&selector["matchExpressions"]).iter().all(holds)
}

/// Whether the label selector of a list or watch matches an object.
pub fn has_label(object: &Value, selector: &str) -> bool {
    let labels = &object["metadata"]["labels"];
    match selector.split_once('=') {
        Some((key, value)) => key.strip_suffix('!').map_or(labels[key] == value, |key| labels[key] != value),
        None => selector.is_empty() || !labels[selector].is_null(),
    }
}

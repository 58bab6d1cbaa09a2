//! What is often asked of Kubernetes' objects.

use std::ops::Range;

use serde_json::Value;

/// A text; empty when there is none.
pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// A list; empty when there is none.
pub fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// The fields of a map; none when there is none.
pub fn fields(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

/// A number; 0 when there is none.
pub fn number(value: &Value) -> i64 {
    value.as_i64().unwrap_or_default()
}

pub fn name(object: &Value) -> &str {
    text(&object["metadata"]["name"])
}

pub fn uid(object: &Value) -> &str {
    text(&object["metadata"]["uid"])
}

/// The number that the name of a pod or a claim ends in.
pub fn ordinal(name: &str) -> i32 {
    name.rsplit('-').next().and_then(|digits| digits.parse().ok()).expect("of a StatefulSet")
}

/// Those of a StatefulSet's pods.
pub fn ordinals(set: &Value) -> Range<i32> {
    let first = number(&set["spec"]["ordinals"]["start"]) as i32;
    first..first + number(&set["spec"]["replicas"]) as i32
}

/// Whether it is being deleted.
pub fn is_going(object: &Value) -> bool {
    !object["metadata"]["deletionTimestamp"].is_null()
}

/// The condition `Ready`.
pub fn readiness(object: &Value) -> &Value {
    list(&object["status"]["conditions"]).iter().find(|one| one["type"] == "Ready").unwrap_or(&Value::Null)
}

pub fn is_ready(object: &Value) -> bool {
    readiness(object)["status"] == "True" && !is_going(object)
}

/// Whether the selector of a StatefulSet or a budget means an object.
pub fn selects(owner: &Value, object: &Value) -> bool {
    let (selector, labels) = (&owner["spec"]["selector"], &object["metadata"]["labels"]);
    let holds = |term: &Value| {
        assert_eq!(term["operator"], "DoesNotExist", "the model knows no other");
        labels[text(&term["key"])].is_null()
    };
    fields(&selector["matchLabels"]).all(|(key, value)| labels[key] == *value)
        && list(&selector["matchExpressions"]).iter().all(holds)
}

/// Whether the selector of a list or a watch means it.
pub fn has_label(object: &Value, selector: &str) -> bool {
    let labels = &object["metadata"]["labels"];
    match selector.split_once('=') {
        Some((key, value)) => labels[key] == value,
        None => selector.is_empty() || !labels[selector].is_null(),
    }
}
